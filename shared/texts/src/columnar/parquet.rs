//! Reads Parquet page by page, so a file can have any size.

use super::pages::CheckedGroup;
use super::{Columnar, Meter, OVERHEAD_BYTES, Visit, bytes_as_text, position};
use crate::records::{Name, Records, Value};
use crate::sheets::unix_day;
use crate::source::Seekable;
use crate::unpack::Budget;
use crate::workers::Pending;
use crate::{Refusal, lossy};
use base::limits;
use parquet::basic::{ConvertedType, Type as PhysicalType};
use parquet::column::reader::get_typed_column_reader;
use parquet::data_type::ByteArrayType;
use parquet::file::reader::{FileReader as _, RowGroupReader as _, SerializedFileReader};
use parquet::record::{Field, Row};
use parquet::schema::types::Type;
use std::sync::Arc;

/// The text of a row group that another thread reads waits in memory. Larger groups are read as a stream.
const PART_BYTES_MAX: usize = 16 << 20;
/// The values keep their pages in memory.
const ROWS_AT_ONCE: usize = 64;

fn damaged(error: impl ToString) -> Refusal {
    Refusal::damaged("Parquet file", error)
}

#[derive(Clone)]
pub struct File(Arc<SerializedFileReader<Seekable>>);

impl File {
    pub fn open(file: Seekable) -> Result<File, Refusal> {
        let unpacked_max =
            file.size().saturating_mul(limits::UNPACKED_RATIO_MAX).max(limits::UNPACKED_BYTES_MIN);
        let reader = SerializedFileReader::new(file).map_err(damaged)?;
        // The library unpacks a page, and assembles a row's lists, before we see them.
        let chunks = reader.metadata().row_groups().iter().flat_map(|group| group.columns());
        let sizes = chunks
            .map(|chunk| chunk.uncompressed_size().unsigned_abs().max(chunk.num_values().unsigned_abs()));
        if sizes.fold(0, u64::saturating_add) > unpacked_max {
            let max = format!("{} times its size when unpacked", limits::UNPACKED_RATIO_MAX);
            return Err(Refusal::TooLarge { what: "Parquet file", max });
        }
        Ok(File(Arc::new(reader)))
    }

    fn group(&self, at: usize) -> Result<CheckedGroup<'_>, Refusal> {
        self.0.get_row_group(at).map(CheckedGroup).map_err(damaged)
    }

    fn for_each_string(
        &self,
        (group, column): (usize, usize),
        mut take: impl FnMut(&str) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        let reader = self.group(group)?.get_column_reader(column);
        let mut reader = get_typed_column_reader::<ByteArrayType>(reader.map_err(damaged)?);
        let (mut levels, mut values) = (Vec::new(), Vec::new());
        loop {
            levels.clear();
            let (rows, ..) =
                reader.read_records(ROWS_AT_ONCE, Some(&mut levels), None, &mut values).map_err(damaged)?;
            if rows == 0 {
                return Ok(());
            }
            // Missing values cost time too.
            (values.len()..rows).try_for_each(|_| take(""))?;
            values.drain(..).try_for_each(|value| take(&lossy(value.data())))?;
        }
    }
}

impl Columnar for File {
    fn rows(&self, only: Option<&Name>, mut meter: Meter<'_>, visit: Visit<'_>) -> Result<(), Refusal> {
        let schema = self.0.metadata().file_metadata().schema();
        let fields =
            schema.get_fields().iter().filter(|field| only.is_some_and(|only| only.is(field.name())));
        let fields: Vec<_> = fields.cloned().collect();
        let projection =
            (!fields.is_empty()).then(|| Type::group_type_builder(schema.name()).with_fields(fields).build());
        let projection = projection.transpose().map_err(damaged)?;
        for group in 0..self.0.num_row_groups() {
            for row in self.group(group)?.get_row_iter(projection.clone()).map_err(damaged)? {
                meter.row_bytes = 0;
                meter.budget.charge(1)?;
                visit(object(row.map_err(damaged)?, &mut meter)?)?;
            }
        }
        Ok(())
    }

    fn strings(&self, name: &Name, budget: &Budget, records: &mut Records<'_>) -> Result<bool, Refusal> {
        let (metadata, groups) = (self.0.metadata(), self.0.num_row_groups());
        let schema = metadata.file_metadata().schema_descr();
        let roots = (0..schema.num_columns()).map(|at| schema.get_column_root(at).name());
        let is_strings = |at: &usize| {
            let column = schema.column(*at);
            (column.physical_type(), column.converted_type())
                == (PhysicalType::BYTE_ARRAY, ConvertedType::UTF8)
                && (column.path().parts().len(), column.max_rep_level()) == (1, 0)
        };
        let Some(column) = position(name, roots).filter(is_strings) else { return Ok(false) };
        records.columns(&[schema.column(column).name()], &[]);
        let Some(columns) = records.for_parts().map(Arc::new) else { return Ok(false) };
        let (mut pending, mut waiting) = (Pending::new(records.workers), 0..groups);
        for group in 0..groups {
            while pending.has_room()
                && let Some(group) = waiting.next()
            {
                let bytes = usize::try_from(metadata.row_group(group).column(column).uncompressed_size());
                let (file, columns) = (self.clone(), columns.clone());
                pending.start(move || {
                    columns.read(bytes.ok().filter(|bytes| *bytes <= PART_BYTES_MAX)?, |records| {
                        let mut cost = 0;
                        let read = file.for_each_string((group, column), |text| {
                            cost += text.len() + OVERHEAD_BYTES;
                            if cost <= PART_BYTES_MAX {
                                records.text(text)
                            } else {
                                Err(Refusal::EmptyColumn)
                            }
                        });
                        read.ok().map(|()| cost)
                    })
                });
            }
            match pending.next() {
                Some((cost, part)) => {
                    budget.charge(cost).map_err(Refusal::Io).and_then(|()| records.append(part))?
                }
                None => self.for_each_string((group, column), |text| {
                    budget.charge(text.len() + OVERHEAD_BYTES)?;
                    records.text(text)
                })?,
            }
        }
        Ok(true)
    }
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
