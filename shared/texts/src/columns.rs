//! Tabular input: selects one column of a CSV file, JSON records or a worksheet.
//!
//! [`Column`] finds the header and passes each cell below it to a [`CellSink`], which makes it either a line of one text
//! or a text of its own. All table formats therefore behave alike.

use crate::encoding::{DetectedEncoding, Evidence};
use crate::refusal::Refusal;
use crate::writer::TextWriter;
use crate::{Kind, Metadata, Note, TextSink};
use base::limits;
use serde_json::Value;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// How many rows may precede the header. Tables often start with a title or empty rows.
const ROWS_ABOVE_MAX: usize = 20;
const DELIMITERS: [u8; 4] = [b',', b';', b'\t', b'|'];
/// How many column names an error message lists.
const NAMED_MAX: usize = 12;

/// Extensions of delimited text files.
const DELIMITED: [&str; 3] = ["csv", "tsv", "tab"];
const RECORDS: [&str; 2] = ["jsonl", "ndjson"];

pub fn is_table(name: &str) -> bool {
    is_delimited(name) || has_extension(name, &RECORDS)
}

/// Whether the extension is that of CSV or TSV.
pub fn is_delimited(name: &str) -> bool {
    has_extension(name, &DELIMITED)
}

fn has_extension(name: &str, extensions: &[&str]) -> bool {
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
    extensions.iter().any(|other| extension.eq_ignore_ascii_case(other))
}

/// Whether `head` looks like the start of a table with this column, whatever the file's extension.
pub fn has_column(head: &[u8], column: &str) -> bool {
    let head = String::from_utf8_lossy(head);
    let is_row = |line: &str| line.bytes().any(|byte| DELIMITERS.contains(&byte));
    head.lines().any(|line| is_row(line) && is_header(line, column))
        || head.trim_start().starts_with(['{', '[']) && head.contains(&format!("\"{}\"", column.trim()))
}

/// Receives the cells of the selected column.
pub trait CellSink {
    /// `row` counts from 1. `others` yields the row's other non-empty cells, each with its column name.
    fn take(
        &mut self,
        row: usize,
        cell: &str,
        others: &mut dyn Iterator<Item = (&str, Cow<'_, str>)>,
    ) -> Result<(), Refusal>;
}

/// Writes each cell as a line.
impl CellSink for TextWriter<'_> {
    fn take(
        &mut self,
        _: usize,
        cell: &str,
        _: &mut dyn Iterator<Item = (&str, Cow<'_, str>)>,
    ) -> Result<(), Refusal> {
        self.push(cell)?;
        Ok(self.end_line()?)
    }
}

/// Finds a column by its header in a stream of rows, then forwards its cells.
pub struct Column<'a> {
    name: &'a str,
    at: Option<usize>,
    /// The header row once it is found. Until then the likeliest candidate, for the error message.
    header: Vec<String>,
    rows: usize,
}

impl<'a> Column<'a> {
    pub fn new(name: &'a str) -> Column<'a> {
        Column { name: name.trim(), at: None, header: Vec::new(), rows: 0 }
    }

    pub fn take(&mut self, row: &[impl AsRef<str>], cells: &mut dyn CellSink) -> Result<(), Refusal> {
        self.rows += 1;
        if let Some(at) = self.at {
            let others = self.header.iter().zip(row).enumerate().filter(|(index, _)| *index != at);
            let mut others = others
                .map(|(_, (name, cell))| (name.as_str(), Cow::Borrowed(cell.as_ref())))
                .filter(|(name, cell)| !name.is_empty() && !cell.trim().is_empty());
            return cells.take(self.rows, row.get(at).map_or("", AsRef::as_ref), &mut others);
        }
        self.at = row.iter().position(|cell| is_same(cell.as_ref(), self.name));
        let names = row.iter().filter(|cell| !cell.as_ref().trim().is_empty()).count();
        if self.at.is_some() || names > self.header.len() {
            self.header = row.iter().map(|cell| cell.as_ref().trim().to_owned()).collect();
        }
        if self.at.is_none() && self.rows > ROWS_ABOVE_MAX { Err(self.missing()) } else { Ok(()) }
    }

    pub fn end(self) -> Result<(), Refusal> {
        if self.at.is_some() { Ok(()) } else { Err(self.missing()) }
    }

    fn missing(&self) -> Refusal {
        Refusal::NoColumn {
            name: self.name.to_owned(),
            others: named(self.header.iter().map(String::as_str)),
        }
    }
}

fn is_same(cell: &str, name: &str) -> bool {
    cell.trim().to_lowercase() == name.to_lowercase()
}

fn named<'a>(columns: impl Iterator<Item = &'a str>) -> String {
    let columns: Vec<&str> = columns.filter(|column| !column.is_empty()).take(NAMED_MAX).collect();
    if columns.is_empty() { "no columns".to_owned() } else { columns.join(", ") }
}

/// Reads one column of delimited text or JSON.
pub fn read(text: &str, name: &str, cells: &mut dyn CellSink) -> Result<(), Refusal> {
    if text.trim_start().starts_with(['{', '[']) {
        return records(text, name, cells);
    }
    let mut column = Column::new(name);
    for row in rows(text, text.lines().find(|line| is_header(line, name))) {
        column.take(&row?.iter().collect::<Vec<_>>(), cells)?;
    }
    column.end()
}

/// Parses delimited text. The delimiter is detected from `header`, or else from the first non-blank line.
pub fn rows(text: &str, header: Option<&str>) -> impl Iterator<Item = Result<csv::StringRecord, Refusal>> {
    let mut table = csv::ReaderBuilder::new();
    table.delimiter(delimiter_of(header.unwrap_or(text))).has_headers(false).flexible(true);
    let rows = table.from_reader(text.as_bytes()).into_records();
    rows.map(|row| row.map_err(|error| Refusal::damaged("table", error)))
}

/// Returns the most frequent delimiter in the first non-blank line.
pub fn delimiter_of(text: &str) -> u8 {
    let header = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();
    let count = |delimiter: &u8| header.bytes().filter(|byte| byte == delimiter).count();
    DELIMITERS.into_iter().rev().max_by_key(count).unwrap_or(b',')
}

fn is_header(line: &str, name: &str) -> bool {
    line.split(|letter: char| DELIMITERS.iter().any(|delimiter| letter == char::from(*delimiter)))
        .any(|cell| is_same(cell.trim().trim_matches('"'), name.trim()))
}

/// Reads one field of each record in JSON Lines or a JSON array.
fn records(text: &str, name: &str, cells: &mut dyn CellSink) -> Result<(), Refusal> {
    let (mut known, mut is_found, mut row) = (Vec::new(), false, 0);
    let mut take = |record: Value| -> Result<(), Refusal> {
        let Value::Object(fields) = record else { return Ok(()) };
        row += 1;
        match fields.iter().find(|(field, _)| is_same(field, name.trim())) {
            Some((wanted, value)) => {
                is_found = true;
                let others = fields.iter().filter(|(field, value)| *field != wanted && !value.is_null());
                let mut others = others.map(|(field, value)| (field.as_str(), display_value(value)));
                cells.take(row, &display_value(value), &mut others)?;
            }
            None if known.is_empty() => known = fields.keys().cloned().collect(),
            None => {}
        }
        Ok(())
    };
    for value in serde_json::Deserializer::from_str(text).into_iter::<Value>() {
        match value.map_err(|error| Refusal::damaged("JSON file", error))? {
            Value::Array(records) => records.into_iter().try_for_each(&mut take)?,
            record => take(record)?,
        }
    }
    match is_found {
        true => Ok(()),
        false => Err(Refusal::NoColumn {
            name: name.trim().to_owned(),
            others: named(known.iter().map(String::as_str)),
        }),
    }
}

fn display_value(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Null => Cow::Borrowed(""),
        Value::String(text) => Cow::Borrowed(text),
        other => Cow::Owned(other.to_string()),
    }
}

/// Columns that supply a text's name, in order of preference.
const NAMES: [&str; 3] = ["name", "title", "id"];

/// Turns each row into a separate text. Rows are buffered, so that a table that fails halfway yields no texts.
pub struct Rows<'a> {
    table: &'a str,
    rows: Vec<Row>,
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
    pub fn of(table: &'a str) -> Rows<'a> {
        Rows { table, rows: Vec::new(), names: BTreeMap::new(), empty: 0 }
    }

    /// Passes the buffered rows to `texts`.
    pub fn emit(
        self,
        kind: Kind,
        mut encoding: Option<DetectedEncoding>,
        texts: &mut dyn TextSink,
    ) -> Result<(), Refusal> {
        if self.rows.is_empty() {
            return Err(Refusal::NoText { what: "a table with nothing in this column" });
        }
        let empty = Some(self.empty).filter(|empty| *empty > 0);
        let mut notes: Vec<Note> = empty.map(|empty| Note::RowsWithoutText { empty }).into_iter().collect();
        for Row { name, text, fields } in self.rows {
            texts.begin(&name, kind)?;
            texts.text(text.as_bytes())?;
            // Warnings, including that of a guessed encoding, go with the first row only.
            texts.end(Metadata { encoding, notes: std::mem::take(&mut notes), fields })?;
            encoding = encoding.map(|found| DetectedEncoding { by: Evidence::Told, ..found });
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
        if self.rows.len() == limits::TABLE_TEXTS_MAX {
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
        self.rows.push(Row { name, text: cell.to_owned(), fields });
        Ok(())
    }
}

/// Replaces the delimiters of a CSV stream with tabs. Otherwise the two cells `1,1990` would be counted as one number.
pub struct CsvToTabs {
    delimiter: u8,
    at: CsvState,
}

#[derive(Clone, Copy)]
enum CsvState {
    Start,
    Middle,
    Quoted,
    /// After a closing quote. A second quote would make the pair an escape.
    Closed,
}

impl CsvToTabs {
    /// Returns `None` unless the file is delimited by commas or semicolons. `head` is its first bytes.
    pub fn of(name: &str, head: &[u8]) -> Option<CsvToTabs> {
        let delimiter = delimiter_of(&String::from_utf8_lossy(head));
        let joins_digits = matches!(delimiter, b',' | b';');
        (is_delimited(name) && joins_digits).then_some(CsvToTabs { delimiter, at: CsvState::Start })
    }

    pub fn convert(&mut self, piece: &[u8]) -> Vec<u8> {
        let mut converted = piece.to_vec();
        for byte in &mut converted {
            self.at = match (self.at, *byte) {
                (CsvState::Quoted, b'"') => CsvState::Closed,
                (CsvState::Quoted, _) | (CsvState::Start | CsvState::Closed, b'"') => CsvState::Quoted,
                (_, b'\n' | b'\r') => CsvState::Start,
                (_, other) if other == self.delimiter => {
                    *byte = b'\t';
                    CsvState::Start
                }
                _ => CsvState::Middle,
            };
        }
        converted
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Collected, text_of};

    fn column(text: &str, name: &str) -> Result<String, String> {
        text_of(|out| read(text, name, out)).map_err(|refusal| refusal.to_string())
    }

    #[test]
    fn a_column_is_found_in_any_table() {
        for table in [
            "id,Answer\n1,\"yes, please\"\n2,no\n",
            "id;answer\r\n1;yes, please\r\n2;no\r\n",
            "A survey\n\nid\tanswer\n1\tyes, please\n2\tno",
            "{\"id\":1,\"answer\":\"yes, please\"}\n{\"id\":2,\"answer\":\"no\"}\n",
            "[{\"answer\":\"yes, please\"},{\"answer\":\"no\"}]",
        ] {
            assert_eq!(column(table, " answer").as_deref(), Ok("yes, please\nno\n"), "{table}");
        }
    }

    /// Covers CSV and JSON, with stray whitespace, duplicate names and missing cells.
    #[test]
    fn each_row_may_be_a_text_with_the_other_columns_as_its_fields() {
        let expected =
            [("yes, please", "Ann", "1990"), ("no", "Ann (2)", "1991"), ("maybe", "t.csv, row 5", "")];
        for table in [
            "Year,Answer,name\n1990,\"yes, please\",Ann\n 1991 ,no,\"Ann\n\"\n1992,,Bob\n,maybe\n",
            "{\"x\":1}\n{\"Year\":1990,\"Answer\":\"yes, please\",\"name\":\"Ann\"}\n{\"Year\":1991,\"Answer\":\"no\",\"name\":\"Ann\"}\n\
             {\"Answer\":null}\n{\"Answer\":\"maybe\",\"Year\":null}",
        ] {
            let (mut texts, mut rows) = (Collected::default(), Rows::of("t.csv"));
            read(table, "answer", &mut rows).unwrap();
            rows.emit(Kind::Plain, None, &mut texts).unwrap();
            let found = texts.texts.iter().zip(&texts.fields).map(|((name, _, text), fields)| {
                let year = fields.iter().find(|(name, _)| name == "Year").map_or("", |(_, year)| year);
                (std::str::from_utf8(text).unwrap(), name.as_str(), year)
            });
            assert_eq!(found.collect::<Vec<_>>(), expected, "{table}");
            assert_eq!(texts.notes, [Note::RowsWithoutText { empty: 1 }], "{table}");
        }
        let mut empty = Rows::of("t");
        read("text,year\n,1990\n", "text", &mut empty).unwrap();
        assert!(empty.emit(Kind::Plain, None, &mut Collected::default()).is_err());
        let long = "text\n".to_owned() + &"x\n".repeat(limits::TABLE_TEXTS_MAX);
        assert!(read(&long, "text", &mut Rows::of("t")).is_ok());
        assert!(matches!(read(&(long + "x"), "text", &mut Rows::of("t")), Err(Refusal::TooManyRows { .. })));
    }

    #[test]
    fn a_table_is_known_by_its_column() {
        assert!(has_column(b"id,Answer\n1,yes\n", "answer") && has_column(b"{\"answer\":1}", "answer"));
        assert!(!has_column(b"answer\nsoon, please\n", "answer"));
    }

    #[test]
    fn a_missing_column_error_lists_the_existing_ones() {
        for table in ["id,answer\n1,yes\n", "{\"id\":1,\"answer\":2}"] {
            let message = column(table, "name").unwrap_err();
            assert!(message.contains("id") && message.contains("answer"), "{message}");
        }
    }

    #[test]
    fn delimiters_become_tabs_except_within_quotes() {
        let table = "id,year,text\n1,1990,\"two, \"\"or\"\" 1,000\"\n2,1991,6\" wide,x\n";
        let mut to_tabs = CsvToTabs::of("a.CSV", table.as_bytes()).unwrap();
        let converted: Vec<u8> =
            table.as_bytes().chunks(7).flat_map(|piece| to_tabs.convert(piece)).collect();
        let expected = "id\tyear\ttext\n1\t1990\t\"two, \"\"or\"\" 1,000\"\n2\t1991\t6\" wide\tx\n";
        assert_eq!(String::from_utf8(converted).unwrap(), expected);
        assert!(CsvToTabs::of("a.txt", table.as_bytes()).is_none());
        assert!(
            CsvToTabs::of("a.csv", b"id\tyear\n").is_none() && CsvToTabs::of("a.jsonl", b"[1,2]").is_none()
        );
    }
}
