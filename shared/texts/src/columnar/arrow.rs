//! Reads Arrow's file format (Feather), and its stream format, in which Hugging Face saves data sets.

use super::{Columnar, Meter, OVERHEAD_BYTES, Visit, bytes_as_text, position};
use crate::Refusal;
use crate::records::{Name, Records, Value};
use crate::sheets::unix_day;
use crate::source::Seekable;
use crate::unpack::{Budget, check_size};
use arrow_array::cast::AsArray as _;
use arrow_array::types::{
    Date32Type, Date64Type, Float32Type, Float64Type, TimestampMicrosecondType, TimestampMillisecondType,
    TimestampNanosecondType, TimestampSecondType,
};
use arrow_array::{Array, ArrayRef, RecordBatch, downcast_dictionary_array, downcast_integer_array};
use arrow_buffer::Buffer;
use arrow_ipc::Block;
use arrow_ipc::convert::try_fb_to_schema;
use arrow_ipc::reader::{FileDecoder, StreamDecoder, read_footer_length};
use arrow_schema::{DataType, Field, Fields, TimeUnit};
use base::limits;

const MAGIC: &[u8] = b"ARROW1\0\0";

fn damaged(error: impl ToString) -> Refusal {
    Refusal::damaged("Arrow file", error)
}

/// Only one batch of a file is in memory at a time.
pub enum Batches<'a> {
    File(Seekable),
    Memory(&'a [RecordBatch]),
}

/// Returns whether to continue.
type Take<'a> = &'a mut dyn FnMut(&RecordBatch) -> Result<bool, Refusal>;

impl Batches<'_> {
    fn for_each(&self, budget: &Budget, take: Take<'_>) -> Result<(), Refusal> {
        match self {
            Batches::File(file) if file.range(0, MAGIC.len()).is_ok_and(|head| head == MAGIC) => {
                read_file(file, budget, take)
            }
            Batches::File(file) => read_stream(file, budget, take),
            Batches::Memory(batches) => {
                batches.iter().map(take).find(|goes_on| !matches!(goes_on, Ok(true))).transpose().map(drop)
            }
        }
    }
}

impl Columnar for Batches<'_> {
    fn rows(&self, _: Option<&Name>, mut meter: Meter<'_>, visit: Visit<'_>) -> Result<(), Refusal> {
        self.for_each(meter.budget, &mut |batch| {
            for row in 0..batch.num_rows() {
                meter.row_bytes = 0;
                meter.budget.charge(1)?;
                visit(object(batch.schema_ref().fields(), batch.columns(), row, &mut meter)?)?;
            }
            Ok(true)
        })
    }

    fn strings(&self, name: &Name, budget: &Budget, records: &mut Records<'_>) -> Result<bool, Refusal> {
        let mut is_found = false;
        self.for_each(budget, &mut |batch| {
            let fields = batch.schema_ref().fields();
            let Some(at) = position(name, fields.iter().map(|field| field.name().as_str())) else {
                return Ok(false);
            };
            if name.index().is_some()
                || fields.iter().enumerate().any(|(other, it)| other != at && may_have_text(it, name))
            {
                return Ok(false);
            }
            let column = batch.column(at);
            let cells: Box<dyn Iterator<Item = Option<&str>>> = match column.data_type() {
                DataType::Utf8 => Box::new(column.as_string::<i32>().iter()),
                DataType::LargeUtf8 => Box::new(column.as_string::<i64>().iter()),
                DataType::Utf8View => Box::new(column.as_string_view().iter()),
                DataType::Null => Box::new(std::iter::empty()),
                _ => return Ok(false),
            };
            is_found = is_found || records.columns(&[fields[at].name()], &[]);
            for cell in cells.flatten() {
                budget.charge(cell.len() + OVERHEAD_BYTES)?;
                records.text(cell)?;
            }
            Ok(true)
        })?;
        Ok(is_found)
    }
}

/// Whether another column could add to the text or change it, as replies and the marks of a chat do.
fn may_have_text(field: &Field, name: &Name) -> bool {
    let inside = match field.data_type() {
        DataType::Struct(fields) => fields.iter().any(|field| may_have_text(field, name)),
        DataType::List(item) | DataType::LargeList(item) | DataType::FixedSizeList(item, _) => {
            item.data_type().is_list() || item.data_type().is_nested() && may_have_text(item, name)
        }
        other => other.is_nested(),
    };
    inside || name.ends(field.name()) || crate::chats::MARKS.contains(&field.name().as_str())
}

fn range(file: &Seekable, start: u64, bytes: usize) -> Result<Vec<u8>, Refusal> {
    check_size("batch of rows", bytes, limits::FILE_BYTES_MAX)?;
    file.range(start, bytes).map_err(damaged)
}

/// The footer has the schema, and the position of each batch.
fn read_file(file: &Seekable, budget: &Budget, take: Take<'_>) -> Result<(), Refusal> {
    let (end, malformed) = (file.size().saturating_sub(10), || damaged("its footer is malformed"));
    let bytes =
        read_footer_length(range(file, end, 10)?.try_into().map_err(|_| malformed())?).map_err(damaged)?;
    let footer = range(file, end.checked_sub(bytes as u64).ok_or_else(malformed)?, bytes)?;
    let footer = arrow_ipc::root_as_footer(&footer).map_err(|_| malformed())?;
    let schema = try_fb_to_schema(footer.schema().ok_or_else(malformed)?).map_err(damaged)?;
    let mut decoder = FileDecoder::new(schema.into(), footer.version());
    let read = |block: &Block| message(file, block.offset() as u64, budget)?.ok_or_else(malformed);
    for block in footer.dictionaries().iter().flatten() {
        decoder.read_dictionary(block, &read(block)?).map_err(damaged)?;
    }
    for block in footer.recordBatches().iter().flatten() {
        let batch = decoder.read_record_batch(block, &read(block)?).map_err(damaged)?;
        if !batch.as_ref().map_or(Ok(true), &mut *take)? {
            break;
        }
    }
    Ok(())
}

fn read_stream(file: &Seekable, budget: &Budget, take: Take<'_>) -> Result<(), Refusal> {
    let (mut decoder, mut position) = (StreamDecoder::new(), 0);
    while position < file.size()
        && let Some(mut message) = message(file, position, budget)?
    {
        position += message.len() as u64;
        while !message.is_empty() {
            if !decoder.decode(&mut message).map_err(damaged)?.as_ref().map_or(Ok(true), &mut *take)? {
                return Ok(());
            }
        }
    }
    Ok(())
}

/// The message at `start` with its body, or `None` at the end of a stream.
///
/// The library allocates the sizes that a message states, and a failed allocation ends the process, so they are checked here.
fn message(file: &Seekable, start: u64, budget: &Budget) -> Result<Option<Buffer>, Refusal> {
    let malformed = || damaged("a header is malformed");
    let [0xFF, 0xFF, 0xFF, 0xFF, a, b, c, d] = range(file, start, 8)?[..] else { return Err(malformed()) };
    let header = range(file, start + 8, u32::from_le_bytes([a, b, c, d]) as usize)?;
    if header.is_empty() {
        return Ok(None);
    }
    let message = arrow_ipc::root_as_message(&header).map_err(|_| malformed())?;
    let body_bytes = usize::try_from(message.bodyLength()).map_err(|_| malformed())?;
    let whole = range(file, start, body_bytes.saturating_add(8 + header.len()))?;
    let body = &whole[8 + header.len()..];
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
    budget.charge(bytes.max(whole.len()) / 2)?;
    Ok(Some(whole.into()))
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
