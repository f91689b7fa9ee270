//! A table in a room's archive. It is one CSV file, which people can open, and from which a room gets the same rows again.
//!
//! Its columns are a row's number, its own name, its fields, its text, and the names of its typed fields, one in each line.

use super::{Entry, KIND};
use crate::input::{Container, Kind, Metadata, Refusal, RowGroup};
use crate::records::Reader;
use base::formulas::{escape_reversibly, unescape};
use base::ids::DocumentId;
use base::limits;
use csv::ByteRecord;
use rows::labels::Label;
use rows::{Builder, Cell, DownloadedTable, NewGroup, Overridden, Row, Values};
use serde::{Deserialize, Serialize};
use std::io::{self, Read, Write};

/// The columns before those of the fields, and after them.
const FIRST_HEADERS: [&str; 2] = ["row", "name"];
const LAST_HEADERS: [&str; 2] = ["text", "typed fields"];

/// Rows can have different fields, so a table has more columns than any of its rows. A cleared field counts as typed.
const COLUMNS_MAX: usize = 1024;
const TYPED_MAX: usize = COLUMNS_MAX;

/// The start of the names of fields that only the program sets.
const RESERVED: &str = "[wordraft]";

/// What the index says of a table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableEntry {
    /// The table's id in the room.
    pub id: DocumentId,
    /// The table's file, sheet and column.
    pub label: Label,
    /// The headers of the columns that have become its texts.
    pub text_columns: Vec<String>,
    /// The names of its rows' fields.
    pub columns: Vec<String>,
    /// The number of its rows.
    pub rows: usize,
}

/// Writes the file of a table, row by row.
pub struct TableWriter<'a> {
    out: csv::Writer<&'a mut dyn Write>,
    columns: &'a [String],
}

impl<'a> TableWriter<'a> {
    /// Writes the headers. Excel needs the byte order mark to recognise UTF-8.
    pub fn new(table: &'a TableEntry, out: &'a mut dyn Write) -> io::Result<TableWriter<'a>> {
        out.write_all(b"\xEF\xBB\xBF")?;
        let mut out = csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(out);
        out.write_record(table.headers().map(|header| escape_reversibly(header.as_bytes())))?;
        Ok(TableWriter { out, columns: &table.columns })
    }

    /// A cell that a typed value overrides leaves no trace, since a person may have cleared it for privacy.
    pub fn write(&mut self, table: &rows::Table, row: Row, text: &[u8]) -> io::Result<()> {
        let typed = table.typed_fields(row);
        let number = table.number(row).to_string();
        let typed_names = Vec::from_iter(typed.keys().map(String::as_str)).join("\n");
        let value = |name: &String| typed.get(name).map(String::as_str).or_else(|| table.cell(row, name));

        let first = [number.as_str(), table.own_name(row).unwrap_or_default()];
        let fields = self.columns.iter().map(|name| value(name).unwrap_or_default());
        let cells = first.into_iter().chain(fields).map(str::as_bytes).chain([text, typed_names.as_bytes()]);
        Ok(self.out.write_record(cells.map(escape_reversibly))?)
    }

    /// Writes what is left in its buffer.
    pub fn finish(mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// A row, as the file has it.
struct Line<'a> {
    number: u32,
    name: Option<String>,
    /// The values that are not typed, each with the position of its column among the fields.
    cells: Vec<(usize, String)>,
    /// An empty value has cleared its field.
    typed: Vec<(&'a str, String)>,
    text: Vec<u8>,
}

fn changed() -> Refusal {
    Refusal::damaged(KIND, "a table in it does not have the columns or the values that its index allows")
}

fn unreadable(error: csv::Error) -> Refusal {
    match error.into_kind() {
        csv::ErrorKind::Io(error) => error.into(),
        _ => changed(),
    }
}

fn is_fit_for_field(text: &str) -> bool {
    text.len() <= limits::FIELD_VALUE_BYTES_MAX && !text.contains(char::is_control)
}

impl TableEntry {
    fn headers(&self) -> impl Iterator<Item = &str> {
        FIRST_HEADERS.into_iter().chain(self.columns.iter().map(String::as_str)).chain(LAST_HEADERS)
    }

    /// Passes each row of the file to `take`, and returns their number.
    fn read<'a>(
        &'a self,
        file: &mut dyn Read,
        mut take: impl FnMut(Line<'a>) -> Result<(), Refusal>,
    ) -> Result<usize, Refusal> {
        let is_name = |name: &String| {
            name.len() <= limits::FIELD_NAME_BYTES_MAX
                && !name.contains(char::is_control)
                && !name.starts_with(RESERVED)
        };
        let are_fit = self.columns.len() <= COLUMNS_MAX && self.columns.iter().all(is_name);
        if !are_fit {
            return Err(changed());
        }

        let mut reader = csv::Reader::from_reader(file);
        let headers = reader.byte_headers().map_err(unreadable)?.iter().map(unescape);
        if !headers.eq(self.headers().map(str::as_bytes)) {
            return Err(changed());
        }

        let mut record = ByteRecord::new();
        let mut rows = 0;
        while reader.read_byte_record(&mut record).map_err(unreadable)? {
            rows += 1;
            if rows > limits::TABLE_ROWS_MAX {
                return Err(Refusal::TooManyRows { max: limits::TABLE_ROWS_MAX });
            }
            take(self.line(&record).ok_or_else(changed)?)?;
        }
        Ok(rows)
    }

    fn line(&self, record: &ByteRecord) -> Option<Line<'_>> {
        let cell = |at: usize| String::from_utf8(unescape(&record[at]).into_owned()).ok();
        let text_at = FIRST_HEADERS.len() + self.columns.len();
        let typed_names = cell(text_at + 1)?;
        let typed_names: Vec<&str> = typed_names.lines().collect();
        let name = cell(1)?;
        if typed_names.len() > TYPED_MAX
            || name.len() > limits::DOCUMENT_NAME_BYTES_MAX
            || name.contains(char::is_control)
        {
            return None;
        }

        let mut line = Line {
            number: cell(0)?.parse().ok()?,
            name: (!name.is_empty()).then_some(name),
            cells: Vec::new(),
            typed: Vec::new(),
            text: unescape(&record[text_at]).into_owned(),
        };

        for (column, header) in self.columns.iter().enumerate() {
            let value = cell(FIRST_HEADERS.len() + column).filter(|value| is_fit_for_field(value))?;
            if typed_names.contains(&header.as_str()) {
                line.typed.push((header, value));
            } else if !value.is_empty() {
                line.cells.push((column, value));
            }
        }
        Some(line)
    }

    /// A line's cells, overridden by the fields of its `table`, and those by its typed ones.
    fn fields_of(&self, line: Line<'_>, table: &Values) -> Vec<(String, String)> {
        let mut fields =
            Vec::from_iter(line.cells.into_iter().map(|(at, value)| (self.columns[at].clone(), value)));
        let typed = line.typed.into_iter().map(|(name, value)| (name.to_owned(), value));
        for (name, value) in table.clone().into_iter().chain(typed) {
            fields.retain(|(known, _)| !rows::is_same_name(known, &name));
            if !value.is_empty() {
                fields.push((name, value));
            }
        }
        fields
    }
}

/// Collects lines into groups.
struct Grouping<'a> {
    builder: Builder,
    /// The builder's number for each column of the fields.
    columns: Vec<usize>,
    /// The typed values of each row of the open group.
    typed: Vec<Vec<(&'a str, String)>>,
}

impl<'a> Grouping<'a> {
    fn new(table: &TableEntry) -> Grouping<'a> {
        let mut builder = Builder::new(str::to_owned);
        let columns = table.columns.iter().map(|header| builder.column(header)).collect();
        Grouping { builder, columns, typed: Vec::new() }
    }

    /// Returns the previous group, if that has no space for the line.
    fn push(&mut self, line: Line<'a>) -> Option<NewGroup> {
        let cells = line.cells.iter().map(|(at, written)| Cell { column: self.columns[*at], written });
        let full = self.builder.push(&line.text, line.number, line.name.as_deref(), cells);
        let full = full.map(|group| self.with_typed(group));
        self.typed.push(line.typed);
        full
    }

    fn finish(&mut self) -> Option<NewGroup> {
        self.builder.finish().map(|group| self.with_typed(group))
    }

    fn with_typed(&mut self, mut group: NewGroup) -> NewGroup {
        for (row, values) in self.typed.drain(..).enumerate() {
            for (name, value) in values {
                group.columns.set_typed(row, name, &value);
            }
        }

        // Nothing says what the file had in these cells, so no later version of it may undo the values.
        group.columns.overridden = Overridden::default();
        group
    }
}

impl Reader<'_> {
    /// Yields the table in groups, or else each of its rows as a text.
    pub(super) fn table_of_room(
        &mut self,
        entry: &Entry,
        table: &TableEntry,
        file: &mut dyn Read,
    ) -> Result<(), Refusal> {
        let rows = if self.request.in_groups {
            self.groups_of_room(entry, table, file)?
        } else {
            table.read(file, |line| {
                let name = line.name.clone().unwrap_or_else(|| rows::numbered_name(&entry.name, line.number));
                self.texts.begin(&name, Kind::Plain, Container::Download)?;
                self.texts.text(&line.text)?;
                let fields = table.fields_of(line, &entry.fields);
                Ok(self.texts.end(Metadata { fields, ..Metadata::default() })?)
            })?
        };

        if rows < table.rows {
            let why = format!("the download has only {rows} of its {} rows", table.rows);
            self.texts.refused(&entry.name, Refusal::damaged("table", why))?;
        }
        Ok(())
    }

    fn groups_of_room(
        &mut self,
        entry: &Entry,
        table: &TableEntry,
        file: &mut dyn Read,
    ) -> Result<usize, Refusal> {
        let downloaded = DownloadedTable {
            id: table.id,
            label: table.label.clone(),
            fields: entry.fields.clone(),
            word_rules: entry.word_rules.clone(),
        };
        let mut has_begun = false;
        let mut pass_on = |group: Option<NewGroup>| {
            let Some(rows) = group else { return Ok(()) };
            if !std::mem::replace(&mut has_begun, true) {
                self.texts.begin(&entry.name, Kind::Plain, Container::Download)?;
            }
            let text_columns = table.text_columns.clone();
            self.texts.rows(RowGroup { rows, text_columns, downloaded: Some(downloaded.clone()) })
        };

        let mut grouping = Grouping::new(table);
        let rows = table.read(file, |line| Ok(pass_on(grouping.push(line))?))?;
        pass_on(grouping.finish())?;
        if has_begun {
            self.texts.end(Metadata { fields: Vec::from_iter(downloaded.fields), ..Metadata::default() })?;
        }
        Ok(rows)
    }
}
