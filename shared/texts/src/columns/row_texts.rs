//! Turns each row of a table into a separate text, with the other columns as its fields.

use super::CellSink;
use crate::encoding::{DetectedEncoding, Evidence};
use crate::refusal::Refusal;
use crate::{Kind, Metadata, Note, TextSink};
use base::limits;
use std::borrow::Cow;
use std::cell::Cell;
use std::collections::BTreeMap;

/// Columns that supply a text's name, in order of preference.
const NAMES: [&str; 3] = ["name", "title", "id"];

/// Rows are passed on once they add up to this size. A smaller table that fails halfway therefore yields no texts.
const BUFFER_BYTES: usize = 8 << 20;

pub struct Rows<'a> {
    table: &'a str,
    kind: Kind,
    /// The table's encoding, as far as it has been read.
    encoding: &'a Cell<Option<DetectedEncoding>>,
    is_encoding_reported: bool,
    texts: &'a mut dyn TextSink,
    rows: Vec<Row>,
    buffered_bytes: usize,
    /// The number of rows with a text.
    taken: usize,
    /// How often each name has occurred, for numbering duplicates.
    names: BTreeMap<String, usize>,
    /// The number of rows skipped for having no text.
    empty: usize,
}

struct Row {
    name: String,
    text: String,
    fields: Vec<(String, String)>,
}

impl<'a> Rows<'a> {
    pub fn new(
        table: &'a str,
        kind: Kind,
        encoding: &'a Cell<Option<DetectedEncoding>>,
        texts: &'a mut dyn TextSink,
    ) -> Rows<'a> {
        let (is_encoding_reported, rows, buffered_bytes, taken, names, empty) = Default::default();
        Rows { table, kind, encoding, is_encoding_reported, texts, rows, buffered_bytes, taken, names, empty }
    }

    /// Passes on the remaining rows, if the table has been `read` to its end.
    pub fn finish(mut self, read: Result<(), Refusal>) -> Result<(), Refusal> {
        read.map_err(|cause| match (cause, self.taken - self.rows.len()) {
            (cause @ Refusal::Io(_), _) | (cause, 0) => cause,
            (cause, rows) => Refusal::Halfway { rows, cause: Box::new(cause) },
        })?;
        if self.rows.is_empty() {
            return Err(Refusal::NoText { what: "a table with nothing in this column" });
        }
        let empty = Some(self.empty).filter(|empty| *empty > 0);
        self.flush(empty.map(|empty| Note::RowsWithoutText { empty }).into_iter().collect())
    }

    /// Warnings, including that of a guessed encoding, go with one row only.
    fn flush(&mut self, mut notes: Vec<Note>) -> Result<(), Refusal> {
        self.buffered_bytes = 0;
        for Row { name, text, fields } in self.rows.drain(..) {
            let encoding = self.encoding.get().map(|found| {
                match std::mem::replace(&mut self.is_encoding_reported, true) {
                    true => DetectedEncoding { by: Evidence::Told, ..found },
                    false => found,
                }
            });
            self.texts.begin(&name, self.kind)?;
            self.texts.text(text.as_bytes())?;
            self.texts.end(Metadata { encoding, notes: std::mem::take(&mut notes), fields })?;
        }
        Ok(())
    }
}

impl CellSink for Rows<'_> {
    fn take(
        &mut self,
        row: usize,
        cell: &str,
        others: &mut dyn Iterator<Item = (&str, Cow<'_, str>)>,
    ) -> Result<(), Refusal> {
        if cell.trim().is_empty() {
            self.empty += 1;
            return Ok(());
        }
        if self.taken == limits::TABLE_TEXTS_MAX {
            return Err(Refusal::TooManyRows { max: limits::TABLE_TEXTS_MAX });
        }
        let one_line = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        let fields: Vec<(String, String)> =
            others.map(|(name, cell)| (one_line(name), one_line(&cell))).collect();
        let named = |wanted: &&str| fields.iter().find(|(name, _)| name.to_lowercase() == **wanted);
        let name = match NAMES.iter().find_map(named) {
            Some((_, name)) => name.clone(),
            None => format!("{}, row {row}", self.table),
        };
        let same = self.names.entry(name.clone()).or_default();
        *same += 1;
        let name = if *same == 1 { name } else { format!("{name} ({same})") };
        if self.buffered_bytes >= BUFFER_BYTES {
            self.flush(Vec::new())?;
        }
        self.taken += 1;
        self.buffered_bytes += cell.len() + fields.iter().map(|(_, value)| value.len()).sum::<usize>();
        self.rows.push(Row { name, text: cell.replace(char::from(base::RECORD_BOUNDARY), "\n"), fields });
        Ok(())
    }
}
