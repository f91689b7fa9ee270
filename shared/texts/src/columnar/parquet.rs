//! Reads Parquet row by row.

use super::{Meter, Visit, bytes_as_text};
use crate::Refusal;
use crate::records::{Name, Value};
use crate::sheets::unix_day;
use base::limits;
use bytes::Bytes;
use parquet::file::reader::{FileReader as _, SerializedFileReader};
use parquet::record::{Field, Row};
use parquet::schema::types::Type;

fn damaged(error: impl ToString) -> Refusal {
    Refusal::damaged("Parquet file", error)
}

/// If a top-level column is named `only`, the others are not unpacked.
pub fn read(
    file: Vec<u8>,
    only: Option<&Name>,
    mut meter: Meter<'_>,
    visit: Visit<'_>,
) -> Result<(), Refusal> {
    let unpacked_max = (file.len() as u64 * limits::UNPACKED_RATIO_MAX).max(limits::UNPACKED_BYTES_MIN);
    let reader = SerializedFileReader::new(Bytes::from(file)).map_err(damaged)?;
    let schema = reader.metadata().file_metadata().schema();
    let fields: Vec<_> = schema
        .get_fields()
        .iter()
        .filter(|field| only.is_some_and(|only| only.is(field.name())))
        .cloned()
        .collect();
    // The library unpacks a page, and assembles a row's lists, before we see them.
    let chunks = reader.metadata().row_groups().iter().flat_map(|group| group.columns());
    let size = |bytes: i64, values: i64| bytes.unsigned_abs().max(values.unsigned_abs());
    if chunks.fold(0u64, |sum, chunk| sum.saturating_add(size(chunk.uncompressed_size(), chunk.num_values())))
        > unpacked_max
    {
        return Err(Refusal::TooLarge {
            what: "Parquet file",
            max: format!("{} times its size when unpacked", limits::UNPACKED_RATIO_MAX),
        });
    }
    let projection =
        (!fields.is_empty()).then(|| Type::group_type_builder(schema.name()).with_fields(fields).build());
    for row in reader.get_row_iter(projection.transpose().map_err(damaged)?).map_err(damaged)? {
        meter.row_bytes = 0;
        meter.budget.charge(1)?;
        visit(object(row.map_err(damaged)?, &mut meter)?)?;
    }
    Ok(())
}

fn object(row: Row, meter: &mut Meter<'_>) -> Result<Value, Refusal> {
    let members = row.into_columns().into_iter().map(|(name, field)| {
        let value = value(field, meter)?;
        meter.member(&name, value)
    });
    members.collect::<Result<_, _>>().map(Value::Object)
}

fn value(field: Field, meter: &mut Meter<'_>) -> Result<Value, Refusal> {
    match field {
        Field::Group(row) => object(row, meter),
        Field::ListInternal(list) => list
            .elements()
            .iter()
            .map(|item| value(item.clone(), meter))
            .collect::<Result<_, _>>()
            .map(Value::List),
        Field::MapInternal(map) => {
            let members = map
                .entries()
                .iter()
                .map(|(key, item)| Ok((key.to_string().replace('"', ""), value(item.clone(), meter)?)));
            members.collect::<Result<_, Refusal>>().map(Value::Object)
        }
        Field::Str(text) => meter.text(text),
        Field::Bytes(bytes) => meter.text(bytes_as_text(bytes.data())),
        Field::Null => meter.text(""),
        Field::Float(number) => meter.text(number.to_string()),
        Field::Double(number) => meter.text(number.to_string()),
        Field::Date(days) => meter.text(unix_day(f64::from(days) * 86_400.0)),
        Field::TimestampMillis(time) => meter.text(unix_day(time as f64 / 1e3)),
        Field::TimestampMicros(time) => meter.text(unix_day(time as f64 / 1e6)),
        other => meter.text(other.to_string()),
    }
}
