//! Readers for Parquet and Arrow. Each row becomes a nested value, so its columns are named like those of JSON.

mod arrow;
mod pages;
mod parquet;

use crate::formats::FileTexts;
use crate::records::{self, Name, Records, Tree, Value};
use crate::source::Seekable;
use crate::unpack::{Budget, check_size};
use crate::writer::TextWriter;
use crate::{Frame, Kind, Reader, Refusal};
use arrow_array::RecordBatch;
use base::limits;
use std::cell::Cell;
use std::io;

/// The cost of a value in the decompression budget, and in memory, besides its text.
const OVERHEAD_BYTES: usize = 1;
const VALUE_BYTES: usize = 64;

type Visit<'a> = &'a mut dyn FnMut(Value) -> Result<(), Refusal>;

/// Dictionaries and runs are forms of compression, so every value counts against the budget.
struct Meter<'a> {
    budget: &'a Budget,
    row_bytes: usize,
}

impl Meter<'_> {
    fn text(&mut self, text: impl Into<String>) -> Result<Value, Refusal> {
        let text = text.into();
        self.budget.charge(text.len() + OVERHEAD_BYTES)?;
        self.row_bytes += text.len() + VALUE_BYTES;
        check_size("row", self.row_bytes, limits::FILE_BYTES_MAX)?;
        Ok(Value::Text(text))
    }

    fn member(&mut self, name: &str, value: Value) -> Result<(String, Value), Refusal> {
        self.row_bytes += name.len() + VALUE_BYTES;
        check_size("row", self.row_bytes, limits::FILE_BYTES_MAX).map(|()| (name.to_owned(), value))
    }
}

/// A table in either format.
trait Columnar {
    /// If a top-level column is named `only`, the others may be left out.
    fn rows(&self, only: Option<&Name>, meter: Meter<'_>, visit: Visit<'_>) -> Result<(), Refusal>;

    /// Passes on the cells of a top-level column of strings, without building rows. Returns `false` if `name` is no such column.
    fn strings(&self, name: &Name, budget: &Budget, records: &mut Records<'_>) -> Result<bool, Refusal>;
}

impl Frame {
    /// Takes batches that have the same schema.
    pub fn new(batches: Vec<RecordBatch>) -> Frame {
        let columns = batches.iter().flat_map(RecordBatch::columns);
        let bytes = columns.map(|column| column.get_buffer_memory_size() as u64).sum();
        Frame { batches, bytes, column: None }
    }
}

pub fn read_file(output: FileTexts<'_, '_>, file: Seekable) -> Result<(), Refusal> {
    match output.kind == Kind::Parquet {
        true => read(output, &parquet::File::open(file)?),
        false => read(output, &arrow::Batches::File(file)),
    }
}

pub fn read_frame(reader: &mut Reader<'_>, name: &str, frame: &Frame) -> Result<(), Refusal> {
    // It is no file from a stranger.
    reader.budget.credit(u64::MAX);
    read(FileTexts::new(reader, name, Kind::Arrow, &Cell::new(None)), &arrow::Batches::Memory(&frame.batches))
}

fn read(output: FileTexts<'_, '_>, table: &dyn Columnar) -> Result<(), Refusal> {
    let budget = &output.budget();
    let (only, meter) = (output.column().filter(|_| !output.needs_fields()), Meter { budget, row_bytes: 0 });
    if output.wants_records() {
        return output.records(|records| {
            if only.map_or(Ok(false), |name| table.strings(name, budget, records))? {
                return Ok(());
            }
            let mut tree = Tree::new(records);
            table.rows(only, meter, &mut |row| tree.take("", row))
        });
    }
    output.whole(|out| {
        let mut names = None;
        table.rows(None, meter, &mut |row| {
            if let (None, Value::Object(members)) = (&names, &row) {
                names = Some(members.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>());
            }
            Ok(write(&row, out)?)
        })?;
        Ok(records::table_notes(&names.unwrap_or_default()))
    })
}

fn write(value: &Value, out: &mut TextWriter<'_>) -> io::Result<()> {
    match value {
        Value::Text(text) => {
            out.push(text)?;
            out.end_record();
            out.end_line()
        }
        Value::List(values) => values.iter().try_for_each(|value| write(value, out)),
        Value::Object(members) => members.iter().try_for_each(|(_, value)| write(value, out)),
    }
}

/// The position of the only column with this name.
fn position<'a>(name: &Name, names: impl Iterator<Item = &'a str>) -> Option<usize> {
    let mut found = names.enumerate().filter(|(_, own)| name.is(own));
    found.next().filter(|_| found.next().is_none()).map(|(at, _)| at)
}

/// Text without a declared type, unlike a picture, is UTF-8.
fn bytes_as_text(bytes: &[u8]) -> &str {
    simdutf8::basic::from_utf8(bytes).unwrap_or_default()
}
