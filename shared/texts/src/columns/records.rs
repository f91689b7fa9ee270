//! Reads one field of each record in JSON Lines or a JSON array, one record at a time.

use super::{CellSink, is_same, named, number_of, unwrapped};
use crate::refusal::Refusal;
use base::limits;
use serde::de::{self, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize as _, Deserializer as _};
use serde_json::Value;
use std::borrow::Cow;
use std::cell::Cell;
use std::fmt;
use std::io::{self, BufRead as _, BufReader, Read};

/// Sets `row_bytes` to 0 after each record.
pub fn read(
    text: impl Read,
    name: &str,
    cells: &mut dyn CellSink,
    row_bytes: &Cell<u64>,
) -> Result<(), Refusal> {
    Records { name, cells, row_bytes, row: 0, known: Vec::new(), is_found: false, refusal: None }.read(text)
}

/// Returns the key with this index in the first record, in the order of the file.
pub fn key_at(head: &str, at: usize) -> Option<String> {
    struct Keys<'a>(&'a mut Vec<String>);

    impl<'de> Visitor<'de> for Keys<'_> {
        type Value = ();

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("an object")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut record: A) -> Result<(), A::Error> {
            while let Some(key) = record.next_key()? {
                self.0.push(key);
                record.next_value::<IgnoredAny>()?;
            }
            Ok(())
        }
    }
    let mut keys = Vec::new();
    let mut json = serde_json::Deserializer::from_str(head.trim_start().trim_start_matches('['));
    let _may_be_cut_off = json.deserialize_map(Keys(&mut keys));
    keys.into_iter().nth(at)
}

/// Adds an estimate of the memory for parsed values to a record's size. Small values take far more than their text.
struct Metered<'a, R> {
    text: R,
    row_bytes: &'a Cell<u64>,
}

impl<R: Read> Read for Metered<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.row_bytes.get() > limits::FILE_BYTES_MAX {
            let max = format!("{} MB of memory", limits::FILE_BYTES_MAX >> 20);
            return Err(io::Error::other(Refusal::TooLarge { what: "JSON record", max }));
        }
        let read = self.text.read(buffer)?;
        let memory = buffer[..read].iter().map(|byte| match byte {
            b'{' => 640,
            b'[' => 128,
            b',' => 64,
            _ => 0,
        });
        self.row_bytes.set(self.row_bytes.get() + memory.sum::<u64>());
        Ok(read)
    }
}

struct Records<'a> {
    name: &'a str,
    cells: &'a mut dyn CellSink,
    row_bytes: &'a Cell<u64>,
    row: usize,
    /// The fields of a record that lacks the wanted one, for the error message.
    known: Vec<String>,
    is_found: bool,
    /// Why `cells` stopped the parser.
    refusal: Option<Refusal>,
}

impl Records<'_> {
    fn read(mut self, text: impl Read) -> Result<(), Refusal> {
        let mut text = BufReader::new(Metered { text, row_bytes: self.row_bytes });
        while let Some(&first) = text.fill_buf().map_err(unwrapped)?.first() {
            if first.is_ascii_whitespace() {
                text.consume(1);
                continue;
            }
            let mut json = serde_json::Deserializer::from_reader(&mut text);
            let read = match first {
                b'[' => json.deserialize_seq(&mut self),
                _ => Value::deserialize(&mut json).and_then(|record| self.take(record)),
            };
            read.map_err(|error| match self.refusal.take() {
                Some(refusal) => refusal,
                None if error.is_io() => unwrapped(error.into()),
                // The parser counts lines from the start of each value.
                None => Refusal::damaged(
                    "JSON file",
                    format!("record {} is malformed or incomplete", self.row + 1),
                ),
            })?;
        }
        let others = named(self.known.iter().map(String::as_str));
        if self.is_found {
            Ok(())
        } else {
            Err(Refusal::NoColumn { name: self.name.trim().to_owned(), others })
        }
    }

    fn take<E: de::Error>(&mut self, record: Value) -> Result<(), E> {
        self.row_bytes.set(0);
        let fields = match record {
            Value::Object(fields) => fields,
            Value::Array(cells) if number_of(self.name).is_some() => {
                (1..).map(|number: usize| number.to_string()).zip(cells).collect()
            }
            // The parser limits the depth.
            Value::Array(records) => return records.into_iter().try_for_each(|record| self.take(record)),
            _ => return Ok(()),
        };
        self.row += 1;
        match fields.iter().find(|(field, _)| is_same(field, self.name.trim())) {
            Some((wanted, value)) => {
                self.is_found = true;
                let others = fields.iter().filter(|(field, value)| *field != wanted && !value.is_null());
                let mut others = others.map(|(field, value)| (field.as_str(), display_value(value)));
                self.refusal = self.cells.take(self.row, &display_value(value), &mut others).err();
            }
            None => {
                if self.known.is_empty() {
                    self.known = fields.keys().cloned().collect();
                }
                // Exports often wrap their records, as in `{"messages": […]}`.
                fields.into_iter().try_for_each(|(_, inner)| self.take(inner))?;
            }
        }
        if self.refusal.is_some() { Err(E::custom("refused")) } else { Ok(()) }
    }
}

impl<'de> Visitor<'de> for &mut Records<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an array")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut records: A) -> Result<(), A::Error> {
        while let Some(record) = records.next_element()? {
            self.take(record)?;
        }
        Ok(())
    }
}

fn display_value(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Null => Cow::Borrowed(""),
        Value::String(text) => Cow::Borrowed(text),
        Value::Array(values) => values.iter().map(display_value).collect::<Vec<_>>().join("\n").into(),
        Value::Object(fields) => fields.values().map(display_value).collect::<Vec<_>>().join("\n").into(),
        other => Cow::Owned(other.to_string()),
    }
}
