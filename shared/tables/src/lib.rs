//! Exports results as Excel workbooks, CSV or JSON.
//!
//! [`write()`] takes a word list as an iterator, since it can have millions of rows. Other results are a [`Sheet`], which
//! an iterator can continue. Both write to any [`io::Write`], so the command line and the browser share this code.
//!
//! Words come from untrusted texts, so CSV output is [escaped](escape_formulas) against formula injection.

#![warn(missing_docs)]

mod sheet;
mod workbook;

pub use sheet::{Cell, Sheet};
pub use workbook::ROWS_MAX;

pub use base::formulas::escape as escape_formulas;
use measures::per_million;
use serde::{Deserialize, Serialize, Serializer as _};
use std::borrow::Cow;
use std::io;
use words::{CountReport, ReportWord};

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

/// An export file format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Format {
    /// An Excel workbook. Cells are typed, so a spreadsheet never mistakes a word for a date or formula.
    Workbook,
    /// CSV for spreadsheets: UTF-8 with a byte order mark, CRLF line endings and [escaped](escape_formulas) formulas.
    Csv,
    /// JSON, for programs.
    Json,
}

/// A word with its count.
pub type Row<'a> = (Cow<'a, [u8]>, u64);

impl Format {
    /// All formats.
    pub const ALL: [Format; 3] = [Format::Workbook, Format::Csv, Format::Json];

    /// The file extension, without the dot.
    pub const fn extension(self) -> &'static str {
        match self {
            Format::Workbook => "xlsx",
            Format::Csv => "csv",
            Format::Json => "json",
        }
    }

    /// Returns the format with this file extension, ignoring case.
    pub fn from_extension(extension: &str) -> Option<Format> {
        Format::ALL.into_iter().find(|format| format.extension().eq_ignore_ascii_case(extension))
    }
}

/// Writes a word list in the order of `rows`. Returns how many words were [escaped](escape_formulas), which only happens in CSV.
///
/// A workbook has [`ROWS_MAX`] words per worksheet, and a last one with the totals from `report`.
pub fn write<'a>(
    format: Format,
    report: &CountReport,
    rows: impl Iterator<Item = Row<'a>>,
    out: impl io::Write + Send,
) -> io::Result<u64> {
    match format {
        Format::Workbook => workbook::write(report, rows, out).map_err(io::Error::other).map(|()| 0),
        Format::Csv => write_csv(report, rows, out),
        Format::Json => {
            let top = rows.map(|(word, count)| ReportWord::new(&word, count));
            write_json(&CountReport { top: Vec::new(), ..report.clone() }, "top", top, out).map(|()| 0)
        }
    }
}

/// Writes `outline` as JSON, with `rows` in its empty array `field`.
pub fn write_json(
    outline: &impl Serialize,
    field: &str,
    rows: impl Iterator<Item = impl Serialize>,
    mut out: impl io::Write,
) -> io::Result<()> {
    // Quotes within strings are escaped, so only the field itself can match.
    let (outline, name) = (serde_json::to_string(outline)?, format!("\"{field}\":"));
    let (before, after) = outline.split_once(&format!("{name}[]")).ok_or(io::ErrorKind::InvalidInput)?;
    write!(out, "{before}{name}")?;
    serde_json::Serializer::new(&mut out).collect_seq(rows)?;
    out.write_all(after.as_bytes())
}

/// Parses a word list in the CSV form that the API and the page use: a header, then `word,count` rows. Returns `None`
/// if a row is malformed.
pub fn rows_of_csv(table: &[u8]) -> Option<Vec<Row<'static>>> {
    read_rows(table).collect()
}

/// Like [`rows_of_csv`], one row at a time. A row is `None` if it is malformed or cannot be read.
pub fn read_rows(table: impl io::Read) -> impl Iterator<Item = Option<Row<'static>>> {
    csv::Reader::from_reader(table).into_byte_records().map(|row| {
        let row = row.ok()?;
        let count = std::str::from_utf8(row.get(1)?).ok()?.parse().ok()?;
        Some((row.get(0)?.to_vec().into(), count))
    })
}

/// The header row of a word list.
fn head(report: &CountReport) -> [&'static str; 3] {
    [if report.sequence.is_some() { "phrase" } else { "word" }, "count", "per million"]
}

fn write_csv<'a>(
    report: &CountReport,
    rows: impl Iterator<Item = Row<'a>>,
    out: impl io::Write,
) -> io::Result<u64> {
    let mut out = csv_writer(out)?;
    out.write_record(head(report))?;
    let mut formulas = 0;
    for (word, count) in rows {
        let figures = [count.to_string(), per_million(count, report.total).to_string()];
        out.write_field(escape_and_count(word, &mut formulas))?;
        out.write_record(figures)?;
    }
    out.flush()?;
    Ok(formulas)
}

/// Starts a CSV file with a byte order mark, which Excel needs to recognise UTF-8.
fn csv_writer<W: io::Write>(mut out: W) -> io::Result<csv::Writer<W>> {
    out.write_all(b"\xEF\xBB\xBF")?;
    Ok(csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(out))
}

/// Escapes `text`, and increments `formulas` if that changed it.
fn escape_and_count<'a>(text: Cow<'a, [u8]>, formulas: &mut u64) -> Cow<'a, [u8]> {
    let bytes = text.len();
    let escaped = escape_formulas(text);
    *formulas += u64::from(escaped.len() > bytes);
    escaped
}
