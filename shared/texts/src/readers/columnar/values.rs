//! Converts Arrow's arrays to text and nested values. Arrow's own formatter writes all that is neither text nor nested.

use crate::input::Refusal;
use crate::input::unpack::{Budget, check_size};
use crate::records::{Members, Value};
use arrow_array::cast::AsArray as _;
use arrow_array::types::{Int16Type, Int32Type, Int64Type, RunEndIndexType};
use arrow_array::{Array, OffsetSizeTrait, RecordBatch};
use arrow_buffer::NullBuffer;
use arrow_cast::display::{ArrayFormatter, FormatOptions};
use arrow_schema::{DataType, Fields};
use base::limits;
use std::borrow::Cow;
use std::ops::Range;

/// What a value takes in memory besides its text.
const VALUE_BYTES: usize = 64;
const UUID_BYTES: usize = 16;

/// A timestamp is its day in its own time zone, so that texts can be grouped by it.
const DAYS: FormatOptions<'static> = FormatOptions::new()
    .with_display_error(false)
    .with_datetime_format(Some("%F"))
    .with_timestamp_format(Some("%F"))
    .with_timestamp_tz_format(Some("%F"));
const TIMES: FormatOptions<'static> = FormatOptions::new()
    .with_display_error(false)
    .with_timestamp_format(Some("%T%.f"))
    .with_timestamp_tz_format(Some("%T%.f%:z"));

/// Whether a timestamp's time of day becomes a further column, `NAME.time`.
#[derive(Clone, Copy, PartialEq)]
pub enum Times {
    Add,
    Omit,
}

/// Dictionaries and runs are forms of compression, so every value counts against the budget, even an empty one.
pub fn cost_of(text: &str) -> usize {
    text.len() + 1
}

/// Accounts for the values of one row.
pub struct Meter<'a> {
    budget: &'a Budget,
    times: Times,
    row_bytes: usize,
}

impl<'a> Meter<'a> {
    pub fn new(budget: &'a Budget, times: Times) -> Self {
        Meter { budget, times, row_bytes: 0 }
    }

    fn hold(&mut self, text: &str) -> Result<(), Refusal> {
        self.row_bytes += text.len() + VALUE_BYTES;
        check_size("row", self.row_bytes, limits::FILE_BYTES_MAX)
    }

    fn text(&mut self, text: Cow<'_, str>) -> Result<Value, Refusal> {
        self.budget.charge(cost_of(&text))?;
        self.hold(&text)?;
        Ok(Value::Text(text.into_owned()))
    }
}

type ByRow<'a, T> = Box<dyn Fn(usize) -> T + 'a>;

/// An array whose type has been looked at, once for all its rows.
pub struct Converter<'a> {
    nulls: Option<&'a NullBuffer>,
    shape: Shape<'a>,
}

enum Shape<'a> {
    Empty,
    Text(ByRow<'a, Cow<'a, str>>),
    Timestamp {
        day: ArrayFormatter<'a>,
        time: ArrayFormatter<'a>,
    },
    Struct(Vec<(&'a str, Converter<'a>)>),
    List {
        range: ByRow<'a, Range<usize>>,
        items: Box<Converter<'a>>,
    },
    Map {
        range: ByRow<'a, Range<usize>>,
        keys: Box<Converter<'a>>,
        values: Box<Converter<'a>>,
    },
    /// A dictionary, runs or a union: each row refers to a row of one of the `sources`.
    Indirect {
        place: ByRow<'a, Place>,
        sources: Vec<Converter<'a>>,
    },
}

struct Place {
    source: usize,
    row: usize,
}

pub fn for_each_cell(
    column: &dyn Array,
    mut take: impl FnMut(&str) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let converter = Converter::new(column)?;
    (0..column.len()).try_for_each(|row| take(&converter.cell(row)))
}

impl<'a> Converter<'a> {
    const EMPTY: Self = Converter { nulls: None, shape: Shape::Empty };

    /// `batch` has only the `columns` with these positions among the `fields`.
    pub fn of_batch(fields: &'a Fields, columns: &[usize], batch: &'a RecordBatch) -> Result<Self, Refusal> {
        let mut members: Vec<_> = fields.iter().map(|field| (field.name().as_str(), Self::EMPTY)).collect();
        for (at, column) in columns.iter().zip(batch.columns()) {
            members[*at].1 = Converter::new(column)?;
        }
        Ok(Converter { nulls: None, shape: Shape::Struct(members) })
    }

    fn new(array: &'a dyn Array) -> Result<Self, Refusal> {
        let shape = match text_of(array) {
            Some(text) => Shape::Text(text),
            None if array.is_empty() => Shape::Empty,
            None => shape_of(array)?,
        };
        Ok(Converter { nulls: array.nulls(), shape })
    }

    /// Follows references. Returns the shape and the row that have the value.
    fn resolve(&self, row: usize) -> (&Shape<'a>, usize) {
        if self.nulls.is_some_and(|nulls| nulls.is_null(row)) {
            return (&Shape::Empty, row);
        }
        let Shape::Indirect { place, sources } = &self.shape else { return (&self.shape, row) };
        let Place { source, row } = place(row);
        sources[source].resolve(row)
    }

    /// Empty for a nested value.
    fn cell(&self, row: usize) -> Cow<'a, str> {
        match self.resolve(row) {
            (Shape::Text(text), row) => text(row),
            (Shape::Timestamp { day, .. }, row) => formatted(day, row),
            _ => "".into(),
        }
    }

    /// `None` at midnight, which is how pandas stores a date.
    fn time_of_day(&self, row: usize) -> Option<Cow<'a, str>> {
        let (Shape::Timestamp { time, .. }, row) = self.resolve(row) else { return None };
        let time = formatted(time, row);
        let is_midnight = time.strip_prefix("00:00:00").is_some_and(|rest| !rest.starts_with('.'));
        (!is_midnight).then_some(time)
    }

    pub fn value(&self, row: usize, meter: &mut Meter<'_>) -> Result<Value, Refusal> {
        match self.resolve(row) {
            (Shape::Struct(columns), row) => members(columns, row, meter).map(Value::Object),
            (Shape::List { range, items }, row) => {
                meter.text("".into())?;
                range(row).map(|at| items.value(at, meter)).collect::<Result<_, _>>().map(Value::List)
            }
            (Shape::Map { range, keys, values }, row) => {
                let mut members = Members::new();
                for at in range(row) {
                    let key = keys.cell(at);
                    meter.hold(&key)?;
                    members.push((key.into_owned(), values.value(at, meter)?));
                }
                Ok(Value::Object(members))
            }
            _ => meter.text(self.cell(row)),
        }
    }
}

fn members(columns: &[(&str, Converter<'_>)], row: usize, meter: &mut Meter<'_>) -> Result<Members, Refusal> {
    let mut members = Members::with_capacity(columns.len());
    for (name, column) in columns {
        meter.hold(name)?;
        let is_unread = matches!(column.shape, Shape::Empty);
        members.push(((*name).to_owned(), if is_unread { Value::EMPTY } else { column.value(row, meter)? }));
    }

    // They come last, so that the columns keep their numbers.
    if meter.times == Times::Add {
        for (name, column) in columns {
            if let Some(time) = column.time_of_day(row) {
                members.push((format!("{name}.time"), meter.text(time)?));
            }
        }
    }
    Ok(members)
}

fn shape_of(array: &dyn Array) -> Result<Shape<'_>, Refusal> {
    let inner = |array| Converter::new(array).map(Box::new);
    let formatter =
        |options| ArrayFormatter::try_new(array, options).map_err(|why| Refusal::damaged("table", why));

    Ok(match array.data_type() {
        DataType::Null => Shape::Empty,
        DataType::Timestamp(..) => Shape::Timestamp { day: formatter(&DAYS)?, time: formatter(&TIMES)? },
        DataType::Struct(fields) => {
            let mut members = Vec::new();
            for (field, column) in fields.iter().zip(array.as_struct().columns()) {
                members.push((field.name().as_str(), Converter::new(column)?));
            }
            Shape::Struct(members)
        }
        DataType::List(_) => list::<i32>(array)?,
        DataType::LargeList(_) => list::<i64>(array)?,
        DataType::ListView(_) => list_view::<i32>(array)?,
        DataType::LargeListView(_) => list_view::<i64>(array)?,
        DataType::FixedSizeList(_, length) => {
            let length = *length as usize;
            let range = Box::new(move |row| row * length..(row + 1) * length);
            Shape::List { range, items: inner(array.as_fixed_size_list().values())? }
        }
        DataType::Map(..) => {
            let map = array.as_map();
            Shape::Map {
                range: between(map.value_offsets()),
                keys: inner(map.keys())?,
                values: inner(map.values())?,
            }
        }
        DataType::Dictionary(..) => dictionary(array)?,
        DataType::RunEndEncoded(ends, _) => match ends.data_type() {
            DataType::Int16 => runs::<Int16Type>(array)?,
            DataType::Int32 => runs::<Int32Type>(array)?,
            _ => runs::<Int64Type>(array)?,
        },
        DataType::Union(..) => union(array)?,
        // The formatter would write `7.0` for 7, and that is another word.
        DataType::Float16 | DataType::Float32 | DataType::Float64 => {
            let formatter = formatter(&DAYS)?;
            Shape::Text(Box::new(move |row| {
                formatted(&formatter, row).trim_end_matches(".0").to_owned().into()
            }))
        }
        _ => {
            let formatter = formatter(&DAYS)?;
            Shape::Text(Box::new(move |row| formatted(&formatter, row)))
        }
    })
}

/// A date beyond the calendar is empty.
fn formatted<'a>(formatter: &ArrayFormatter<'_>, row: usize) -> Cow<'a, str> {
    formatter.value(row).try_to_string().unwrap_or_default().into()
}

fn between<O: OffsetSizeTrait>(offsets: &[O]) -> ByRow<'_, Range<usize>> {
    Box::new(move |row| offsets[row].as_usize()..offsets[row + 1].as_usize())
}

fn list<O: OffsetSizeTrait>(array: &dyn Array) -> Result<Shape<'_>, Refusal> {
    let list = array.as_list::<O>();
    Ok(Shape::List { range: between(list.value_offsets()), items: Box::new(Converter::new(list.values())?) })
}

fn list_view<O: OffsetSizeTrait>(array: &dyn Array) -> Result<Shape<'_>, Refusal> {
    let list = array.as_list_view::<O>();
    let range = move |row| {
        let start = list.value_offset(row).as_usize();
        start..start + list.value_size(row).as_usize()
    };
    Ok(Shape::List { range: Box::new(range), items: Box::new(Converter::new(list.values())?) })
}

fn dictionary(array: &dyn Array) -> Result<Shape<'_>, Refusal> {
    let dictionary = array.as_any_dictionary();
    if dictionary.values().is_empty() {
        return Ok(Shape::Empty);
    }
    let keys = dictionary.normalized_keys();
    let place = Box::new(move |row| Place { source: 0, row: keys[row] });
    Ok(Shape::Indirect { place, sources: vec![Converter::new(dictionary.values())?] })
}

fn runs<R: RunEndIndexType>(array: &dyn Array) -> Result<Shape<'_>, Refusal> {
    let runs = array.as_run::<R>();
    let place = Box::new(move |row| Place { source: 0, row: runs.get_physical_index(row) });
    Ok(Shape::Indirect { place, sources: vec![Converter::new(runs.values())?] })
}

fn union(array: &dyn Array) -> Result<Shape<'_>, Refusal> {
    let union = array.as_union();
    let ids: Vec<i8> = union.fields().iter().map(|(id, _)| id).collect();
    let sources = ids.iter().map(|id| Converter::new(union.child(*id))).collect::<Result<_, _>>()?;
    let place = move |row| Place {
        source: ids.iter().position(|id| *id == union.type_id(row)).unwrap_or_default(),
        row: union.value_offset(row),
    };
    Ok(Shape::Indirect { place: Box::new(place), sources })
}

/// `None` unless the array has strings or bytes.
fn text_of<'a>(array: &'a dyn Array) -> Option<ByRow<'a, Cow<'a, str>>> {
    Some(match array.data_type() {
        DataType::Utf8 => Box::new(move |row| array.as_string::<i32>().value(row).into()),
        DataType::LargeUtf8 => Box::new(move |row| array.as_string::<i64>().value(row).into()),
        DataType::Utf8View => Box::new(move |row| array.as_string_view().value(row).into()),
        DataType::Binary => Box::new(move |row| decoded(array.as_binary::<i32>().value(row))),
        DataType::LargeBinary => Box::new(move |row| decoded(array.as_binary::<i64>().value(row))),
        DataType::BinaryView => Box::new(move |row| decoded(array.as_binary_view().value(row))),
        DataType::FixedSizeBinary(_) => Box::new(move |row| fixed(array.as_fixed_size_binary().value(row))),
        _ => return None,
    })
}

fn has_controls(bytes: &[u8]) -> bool {
    bytes.iter().any(|byte| *byte < b'\t')
}

/// A text may have a few invalid bytes. A picture has control bytes too.
fn decoded(bytes: &[u8]) -> Cow<'_, str> {
    match simdutf8::basic::from_utf8(bytes) {
        Ok(text) => text.into(),
        Err(_) if has_controls(bytes) => "".into(),
        Err(_) => String::from_utf8_lossy(bytes),
    }
}

/// Bytes of a fixed length are a code, a UUID, or something without words, such as an interval.
fn fixed(bytes: &[u8]) -> Cow<'_, str> {
    if let Some(text) = str::from_utf8(bytes).ok().filter(|_| !has_controls(bytes)) {
        return text.into();
    }
    let Ok(uuid) = <[u8; UUID_BYTES]>::try_from(bytes) else { return "".into() };
    let digits = format!("{:032x}", u128::from_be_bytes(uuid));
    [&digits[..8], &digits[8..12], &digits[12..16], &digits[16..20], &digits[20..]].join("-").into()
}
