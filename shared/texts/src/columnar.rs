//! Readers for Parquet and Arrow. Each row becomes a nested value, so its columns are named like those of JSON.

mod arrow;
mod parquet;

use crate::formats::FileTexts;
use crate::records::{self, Name, Tree, Value};
use crate::unpack::{Budget, check_size};
use crate::writer::TextWriter;
use crate::{Kind, Refusal};
use base::limits;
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

pub fn read(output: FileTexts<'_, '_>, file: Vec<u8>, budget: &Budget) -> Result<(), Refusal> {
    let (kind, meter) = (output.kind, Meter { budget, row_bytes: 0 });
    let only = output.column().filter(|_| !output.needs_fields());
    let rows = |only: Option<&Name>, visit: Visit<'_>| match kind == Kind::Parquet {
        true => parquet::read(file, only, meter, visit),
        false => arrow::read(&file, meter, visit),
    };
    if output.wants_records() {
        return output.records(|records| {
            let mut tree = Tree::new(records);
            rows(only, &mut |row| tree.take("", row))
        });
    }
    output.whole(|out| {
        let mut names = None;
        rows(None, &mut |row| {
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

/// Text without a declared type, unlike a picture, is UTF-8.
fn bytes_as_text(bytes: &[u8]) -> &str {
    simdutf8::basic::from_utf8(bytes).unwrap_or_default()
}
