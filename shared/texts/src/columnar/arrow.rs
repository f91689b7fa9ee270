//! Reads Arrow's file format (Feather), and its stream format, in which Hugging Face saves data sets.

use super::{Meter, Visit, bytes_as_text};
use crate::Refusal;
use crate::records::Value;
use crate::sheets::unix_day;
use crate::unpack::check_size;
use arrow_array::cast::AsArray as _;
use arrow_array::types::{
    Date32Type, Date64Type, Float32Type, Float64Type, TimestampMicrosecondType, TimestampMillisecondType,
    TimestampNanosecondType, TimestampSecondType,
};
use arrow_array::{Array, ArrayRef, RecordBatch, downcast_dictionary_array, downcast_integer_array};
use arrow_ipc::reader::{FileReader, StreamReader};
use arrow_schema::{ArrowError, DataType, Fields, TimeUnit};
use base::limits;
use std::io::Cursor;

const MAGIC: &[u8] = b"ARROW1\0\0";

fn damaged(error: impl ToString) -> Refusal {
    Refusal::damaged("Arrow file", error)
}

pub fn read(file: &[u8], mut meter: Meter<'_>, visit: Visit<'_>) -> Result<(), Refusal> {
    check_sizes(file.strip_prefix(MAGIC).unwrap_or(file), &meter)?;
    let batches: Box<dyn Iterator<Item = Result<RecordBatch, ArrowError>>> = match file.starts_with(MAGIC) {
        true => Box::new(FileReader::try_new(Cursor::new(file), None).map_err(damaged)?),
        false => Box::new(StreamReader::try_new(file, None).map_err(damaged)?),
    };
    for batch in batches {
        let batch = batch.map_err(damaged)?;
        for row in 0..batch.num_rows() {
            meter.row_bytes = 0;
            meter.budget.charge(1)?;
            visit(object(batch.schema_ref().fields(), batch.columns(), row, &mut meter)?)?;
        }
    }
    Ok(())
}

/// The library allocates the size that a message states, and a failed allocation ends the process.
fn check_sizes(mut rest: &[u8], meter: &Meter<'_>) -> Result<(), Refusal> {
    let truncated = || damaged("a part of it is truncated");
    while let Some([0xFF, 0xFF, 0xFF, 0xFF, length @ ..]) =
        rest.first_chunk::<8>().filter(|head| head[4..] != [0; 4])
    {
        let (message, body) =
            rest[8..].split_at_checked(u32::from_le_bytes(*length) as usize).ok_or_else(truncated)?;
        let message = arrow_ipc::root_as_message(message).map_err(|_| damaged("a header is malformed"))?;
        let body = usize::try_from(message.bodyLength()).ok().and_then(|bytes| body.split_at_checked(bytes));
        let (body, after) = body.ok_or_else(truncated)?;
        let batch = message.header_as_record_batch().or_else(|| message.header_as_dictionary_batch()?.data());
        let buffers = batch.filter(|batch| batch.compression().is_some()).and_then(|batch| batch.buffers());
        // A compressed buffer begins with its unpacked size, or with -1.
        let sizes = buffers.iter().flatten().filter(|buffer| buffer.length() > 0).filter_map(|buffer| {
            usize::try_from(i64::from_le_bytes(
                *body.get(usize::try_from(buffer.offset()).ok()?..)?.first_chunk()?,
            ))
            .ok()
        });
        let bytes = sizes.fold(0, usize::saturating_add);
        check_size("unpacked batch of rows", bytes, limits::FILE_BYTES_MAX)?;
        meter.budget.charge(bytes / 2)?;
        rest = after;
    }
    Ok(())
}

fn object(
    fields: &Fields,
    columns: &[ArrayRef],
    row: usize,
    meter: &mut Meter<'_>,
) -> Result<Value, Refusal> {
    let members = fields.iter().zip(columns).map(|(field, column)| {
        let value = value(column, row, meter)?;
        meter.member(field.name(), value)
    });
    members.collect::<Result<_, _>>().map(Value::Object)
}

fn list(items: &dyn Array, meter: &mut Meter<'_>) -> Result<Value, Refusal> {
    meter.text("")?;
    (0..items.len()).map(|at| value(items, at, meter)).collect::<Result<_, _>>().map(Value::List)
}

fn value(array: &dyn Array, row: usize, meter: &mut Meter<'_>) -> Result<Value, Refusal> {
    if array.is_null(row) {
        return meter.text("");
    }
    let text = downcast_integer_array! {
        array => array.value(row).to_string(),
        DataType::Dictionary(..) => return downcast_dictionary_array! {
            array => value(array.values(), array.key(row).unwrap_or_default(), meter),
            _ => meter.text(""),
        },
        DataType::Struct(fields) => return object(fields, array.as_struct().columns(), row, meter),
        DataType::List(_) => return list(&array.as_list::<i32>().value(row), meter),
        DataType::LargeList(_) => return list(&array.as_list::<i64>().value(row), meter),
        DataType::FixedSizeList(..) => return list(&array.as_fixed_size_list().value(row), meter),
        DataType::Map(..) => return list(&array.as_map().value(row), meter),
        DataType::Utf8 => array.as_string::<i32>().value(row).to_owned(),
        DataType::LargeUtf8 => array.as_string::<i64>().value(row).to_owned(),
        DataType::Utf8View => array.as_string_view().value(row).to_owned(),
        DataType::Binary => bytes_as_text(array.as_binary::<i32>().value(row)).to_owned(),
        DataType::LargeBinary => bytes_as_text(array.as_binary::<i64>().value(row)).to_owned(),
        DataType::BinaryView => bytes_as_text(array.as_binary_view().value(row)).to_owned(),
        DataType::Boolean => array.as_boolean().value(row).to_string(),
        DataType::Float32 => array.as_primitive::<Float32Type>().value(row).to_string(),
        DataType::Float64 => array.as_primitive::<Float64Type>().value(row).to_string(),
        DataType::Date32 => unix_day(f64::from(array.as_primitive::<Date32Type>().value(row)) * 86_400.0),
        DataType::Date64 => unix_day(array.as_primitive::<Date64Type>().value(row) as f64 / 1e3),
        DataType::Timestamp(unit, _) => unix_day(match unit {
            TimeUnit::Second => array.as_primitive::<TimestampSecondType>().value(row) as f64,
            TimeUnit::Millisecond => array.as_primitive::<TimestampMillisecondType>().value(row) as f64 / 1e3,
            TimeUnit::Microsecond => array.as_primitive::<TimestampMicrosecondType>().value(row) as f64 / 1e6,
            TimeUnit::Nanosecond => array.as_primitive::<TimestampNanosecondType>().value(row) as f64 / 1e9,
        }),
        // Decimals, durations and the like have no words.
        _ => String::new(),
    };
    meter.text(text)
}
