//! Tabular input: selects one column of a CSV file, JSON records or a worksheet.
//!
//! [`Column`] finds the header and passes each cell below it to a [`CellSink`], which makes it either a line of one text
//! or a text of its own. All table formats therefore behave alike.

mod grid;
mod records;
mod row_texts;

pub use grid::{Break, Grid, Layout};
pub use row_texts::Rows;

use crate::kind::{has_extension, narrowed};
use crate::refusal::Refusal;
use crate::unpack::LargeFilePermit;
use crate::writer::TextWriter;
use base::limits;
use std::borrow::Cow;
use std::cell::Cell;
use std::io::{self, Read};

/// How many rows may precede the header. Tables often start with a title or empty rows.
const ROWS_ABOVE_MAX: usize = 20;
/// The header is looked for in this much of a table.
const HEAD_BYTES: u64 = 1 << 20;
const DELIMITERS: [u8; 4] = [b',', b';', b'\t', b'|'];
/// How many column names an error message lists.
const NAMED_MAX: usize = 12;

pub fn is_table(name: &str) -> bool {
    is_delimited(name) || has_extension(name, "json jsonl ndjson")
}

/// Whether the extension is that of CSV or TSV.
pub fn is_delimited(name: &str) -> bool {
    has_extension(name, "csv tsv tab")
}

/// The index of a column that is selected by its number.
pub fn number_of(column: &str) -> Option<usize> {
    column.trim().parse::<usize>().ok()?.checked_sub(1)
}

/// Whether `head` looks like the start of a table with this column, whatever the file's extension.
pub fn has_column(head: &[u8], column: &str) -> bool {
    let head = encoding_rs::UTF_8.decode(head).0;
    if number_of(column).is_some() {
        return head.lines().take(3).all(|line| line.contains('\t'));
    }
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
        self.end_record();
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

    /// For a table whose header is not one of its rows.
    pub fn with_header(
        name: &'a str,
        header: &[&str],
        cells: &mut dyn CellSink,
    ) -> Result<Column<'a>, Refusal> {
        let mut column = Column::new(name);
        column.take(header, cells)?;
        if column.at.is_some() { Ok(Column { rows: 0, ..column }) } else { Err(column.missing()) }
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
        // A row with a single name among several cells is a title.
        if self.at.is_none() && names >= row.len().min(2) {
            self.at = number_of(self.name).filter(|at| *at < row.len());
            // A first row with a number in it is data, so the table has no header.
            if let Some(at) = self.at
                && row.iter().any(|cell| cell.as_ref().trim().parse::<f64>().is_ok())
            {
                self.header = vec![String::new(); row.len()];
                return cells.take(self.rows, row[at].as_ref(), &mut std::iter::empty());
            }
        }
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

/// Reads one column of delimited text or JSON, row by row. `text` is UTF-8.
pub fn read(
    text: impl Read,
    name: &str,
    cells: &mut dyn CellSink,
    permit: &mut Option<LargeFilePermit>,
) -> Result<(), Refusal> {
    let (mut head, row_bytes) = (Vec::new(), Cell::new(0));
    let mut text = TableText { text, permit, row_bytes: &row_bytes, is_after_cr: false };
    text.by_ref().take(HEAD_BYTES).read_to_end(&mut head).map_err(unwrapped)?;
    let declaration = declaration_bytes(&head);
    let (start, text) = (String::from_utf8_lossy(&head), head[declaration..].chain(text));
    if start.trim_start().starts_with(['{', '[']) {
        let key = number_of(name).and_then(|at| records::key_at(&start, at));
        return records::read(text, key.as_deref().unwrap_or(name), cells, &row_bytes);
    }
    let mut column = Column::new(name);
    let is_named = declaration == 0 && number_of(name).is_none();
    for row in rows(text, start.lines().find(|line| is_named && is_header(line, name)).unwrap_or(&start)) {
        row_bytes.set(0);
        column.take(&row?.iter().collect::<Vec<_>>(), cells)?;
    }
    column.end()
}

/// The length of Excel's first line `sep=;` without its line end, or 0 if there is none.
fn declaration_bytes(head: &[u8]) -> usize {
    let line = head.split(|byte| b"\r\n".contains(byte)).next().unwrap_or_default();
    let text = line.strip_prefix(b"\"").unwrap_or(line);
    let is_declaration = text.split_at_checked(4).is_some_and(|(key, value)| {
        key.eq_ignore_ascii_case(b"sep=") && !value.iter().any(u8::is_ascii_alphanumeric)
    });
    if is_declaration { line.len() } else { 0 }
}

/// Converts CRLF and CR to LF, and limits the size of a row: after a stray quote, the rest of the file is one.
struct TableText<'a, R> {
    text: R,
    /// Acquired for a row that is as long as a large file.
    permit: &'a mut Option<LargeFilePermit>,
    /// The bytes read since the last row ended.
    row_bytes: &'a Cell<u64>,
    is_after_cr: bool,
}

impl<R: Read> Read for TableText<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.row_bytes.get() > limits::FILE_BYTES_MAX {
            let why =
                format!("a row is longer than {} MB; a quote may be missing", limits::FILE_BYTES_MAX >> 20);
            return Err(io::Error::other(Refusal::damaged("table", why)));
        }
        if self.row_bytes.get() > limits::SMALL_FILE_BYTES {
            self.permit.get_or_insert_with(LargeFilePermit::acquire);
        }
        let read = self.text.read(buffer)?;
        self.row_bytes.update(|bytes| bytes + read as u64);
        if !self.is_after_cr && !buffer[..read].contains(&b'\r') {
            return Ok(read);
        }
        let mut kept = 0;
        for at in 0..read {
            let byte = buffer[at];
            buffer[kept] = if byte == b'\r' { b'\n' } else { byte };
            kept += usize::from(!(self.is_after_cr && byte == b'\n'));
            self.is_after_cr = byte == b'\r';
        }
        // Returning 0 would mean the end.
        if kept == 0 && read > 0 { self.read(buffer) } else { Ok(kept) }
    }
}

/// Parses delimited text. The delimiter is detected from the first non-blank line of `header`.
pub fn rows<R: Read>(
    text: R,
    header: &str,
) -> impl Iterator<Item = Result<csv::StringRecord, Refusal>> + use<R> {
    let mut table = csv::ReaderBuilder::new();
    table.delimiter(delimiter_of(header)).has_headers(false).flexible(true);
    let refusal = |error: csv::Error| match (error.to_string(), error.into_kind()) {
        (_, csv::ErrorKind::Io(error)) => unwrapped(error),
        (why, _) => Refusal::damaged("table", why),
    };
    table.from_reader(text).into_records().map(move |row| row.map_err(refusal))
}

/// Recovers a refusal that a `Read` adapter has wrapped, so that the rest of an archive is still read.
pub fn unwrapped(error: io::Error) -> Refusal {
    error.downcast().unwrap_or_else(Refusal::Io)
}

/// Returns the most frequent delimiter in the first line that has any, among those that may be the header.
pub fn delimiter_of(text: &str) -> u8 {
    let header = text
        .lines()
        .take(ROWS_ABOVE_MAX)
        .find(|line| line.bytes().any(|byte| DELIMITERS.contains(&byte)))
        .unwrap_or_default();
    let count = |delimiter: &u8| header.bytes().filter(|byte| byte == delimiter).count();
    DELIMITERS.into_iter().rev().max_by_key(count).unwrap_or(b',')
}

fn is_header(line: &str, name: &str) -> bool {
    line.split(|letter: char| DELIMITERS.iter().any(|delimiter| letter == char::from(*delimiter)))
        .any(|cell| is_same(cell.trim().trim_matches('"'), name.trim()))
}

/// Ends each cell of a CSV stream with a record boundary, and replaces the delimiters with tabs.
/// Otherwise the two cells `1,1990` would be counted as one number.
pub struct CellSeparator {
    delimiter: u8,
    at: CsvState,
    /// How much of a `sep=` line is still to be dropped.
    skipped_bytes: usize,
}

#[derive(Clone, Copy)]
enum CsvState {
    Start,
    Middle,
    Quoted,
    /// After a closing quote. A second quote would make the pair an escape.
    Closed,
}

impl CellSeparator {
    /// Returns `None` unless the file is CSV or TSV. `head` is its first bytes.
    pub fn of(name: &str, head: &[u8]) -> Option<CellSeparator> {
        let head = is_delimited(name).then(|| narrowed(head))?;
        let has_tabs = has_extension(name, "tsv tab") && head.contains(&b'\t');
        let delimiter = if has_tabs { b'\t' } else { delimiter_of(&String::from_utf8_lossy(&head)) };
        Some(CellSeparator { delimiter, at: CsvState::Start, skipped_bytes: declaration_bytes(&head) })
    }

    pub fn convert(&mut self, piece: &[u8]) -> Vec<u8> {
        let skipped = self.skipped_bytes.min(piece.len());
        self.skipped_bytes -= skipped;
        let mut converted = Vec::with_capacity(piece.len() * 2);
        let mut rest = &piece[skipped..];
        while let Some(mut byte) = rest.split_off_first().copied() {
            self.at = match (self.at, byte) {
                (CsvState::Quoted, b'"') => CsvState::Closed,
                (CsvState::Start | CsvState::Closed, b'"') => CsvState::Quoted,
                // Most TSV has no quoting, so a tab ends even a cell that starts with a quote.
                (CsvState::Quoted, _) if byte != b'\t' || self.delimiter != b'\t' => CsvState::Quoted,
                (CsvState::Start, b'\n' | b'\r') => CsvState::Start,
                _ if byte == self.delimiter || matches!(byte, b'\n' | b'\r') => {
                    converted.push(base::RECORD_BOUNDARY);
                    if byte == self.delimiter {
                        byte = b'\t';
                    }
                    CsvState::Start
                }
                _ => CsvState::Middle,
            };
            converted.push(if byte == base::RECORD_BOUNDARY { b' ' } else { byte });
            if matches!(self.at, CsvState::Middle | CsvState::Quoted) {
                let is_special = |byte: &u8| (*byte <= b'\r') | (*byte == b'"') | (*byte == self.delimiter);
                let ordinary;
                (ordinary, rest) = rest.split_at(rest.iter().position(is_special).unwrap_or(rest.len()));
                converted.extend_from_slice(ordinary);
            }
        }
        converted
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Collected, text_of};
    use crate::{Kind, Note};

    fn by_row(table: impl Read, column: &str, texts: &mut Collected) -> Result<(), Refusal> {
        let encoding = Cell::new(None);
        let mut rows = Rows::new("t.csv", Kind::Plain, &encoding, texts);
        let read = read(table, column, &mut rows, &mut None);
        rows.finish(read)
    }

    #[test]
    fn a_small_table_fails_as_a_whole_and_a_large_one_is_passed_on_while_it_is_read() {
        let record = format!("{{\"text\":\"{}\"}}", "sea ".repeat(25_000));
        for (head, end) in [("", "\r\n"), ("[", ",")] {
            for (rows, passed) in [(20, 0..1), (300, 200..300)] {
                let (table, mut texts) =
                    (format!("{head}{}{{", format!("{record}{end}").repeat(rows)), Collected::default());
                let message = by_row(table.as_bytes(), "text", &mut texts).unwrap_err().to_string();
                assert!(message.contains(&format!("record {} is", rows + 1)), "{message}");
                assert_eq!(
                    message.contains(&format!("first {} rows", texts.texts.len())),
                    rows == 300,
                    "{message}"
                );
                assert!(passed.contains(&texts.texts.len()), "{} of {rows}", texts.texts.len());
            }
        }
    }

    #[test]
    fn line_ends_are_converted_wherever_a_read_ends() {
        let (text, row_bytes) = (b"a\r\n\r\nb\rc\n\r", Cell::new(0));
        for cut in 0..text.len() {
            let (pieces, mut converted) =
                (text[..cut].chain(&text[cut..=cut]).chain(&text[cut + 1..]), String::new());
            TableText { text: pieces, permit: &mut None, row_bytes: &row_bytes, is_after_cr: false }
                .read_to_string(&mut converted)
                .unwrap();
            assert_eq!(converted, "a\n\nb\nc\n\n");
        }
    }

    fn column(text: &str, name: &str) -> Result<String, String> {
        text_of(|out| read(text.as_bytes(), name, out, &mut None)).map_err(|refusal| refusal.to_string())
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
            assert_eq!(column(table, " answer").as_deref(), Ok("yes, please\x0B\nno\x0B\n"), "{table}");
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
            let mut texts = Collected::default();
            by_row(table.as_bytes(), "answer", &mut texts).unwrap();
            let found = texts.texts.iter().zip(&texts.fields).map(|((name, _, text), fields)| {
                let year = fields.iter().find(|(name, _)| name == "Year").map_or("", |(_, year)| year);
                (std::str::from_utf8(text).unwrap(), name.as_str(), year)
            });
            assert_eq!(found.collect::<Vec<_>>(), expected, "{table}");
            assert_eq!(texts.notes, [Note::RowsWithoutText { empty: 1 }], "{table}");
        }
        let read = |table: &str| by_row(table.as_bytes(), "text", &mut Collected::default());
        assert!(matches!(read("text,year\n,1990\n"), Err(Refusal::NoText { .. })));
        let long = "text\n".to_owned() + &"x\n".repeat(limits::TABLE_TEXTS_MAX);
        assert!(read(&long).is_ok());
        assert!(matches!(read(&(long + "x")), Err(Refusal::TooManyRows { .. })));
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
        let mut separator = CellSeparator::of("a.CSV", table.as_bytes()).unwrap();
        let converted: Vec<u8> =
            table.as_bytes().chunks(7).flat_map(|piece| separator.convert(piece)).collect();
        let expected = "id\tyear\ttext\n1\t1990\t\"two, \"\"or\"\" 1,000\"\n2\t1991\t6\" wide\tx\n";
        let converted = String::from_utf8(converted).unwrap();
        assert_eq!(converted, expected.replace('\t', "\x0B\t").replace('\n', "\x0B\n"));
        assert_eq!(crate::rows(&converted).unwrap(), crate::rows(table).unwrap());
        assert!(CellSeparator::of("a.txt", table.as_bytes()).is_none());
    }
}
