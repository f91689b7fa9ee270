//! Splits delimited text into rows and cells.
//!
//! The `csv` crate takes a stray quote for the start of a cell that swallows the following rows, and does not report it. Here such
//! a quote is text. Nothing is carried from one row to the next, so any part of a file that begins with a row can be split alone.

use crate::input::bytes::normalize_newlines;
use crate::records::leftovers::is_error;
use base::limits;
use std::borrow::Cow;

/// The delimiter of a table with one column.
pub const ONE_COLUMN: u8 = b'\n';

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Dialect {
    pub delimiter: u8,
    pub quote: u8,
    /// Whether a backslash escapes a quote or a delimiter, as in the files of R and MySQL.
    pub has_escapes: bool,
}

#[derive(Default)]
pub struct Row<'a> {
    pub cells: Vec<Cow<'a, str>>,
    /// Without the line end.
    pub bytes: usize,
    pub quoted_cells: usize,
    /// Whether a cell begins with a quote that is not closed at its end.
    pub has_stray_quote: bool,
    /// The positions of the cells without quotes that may stand for a missing value.
    pub placeholders: Vec<usize>,
}

enum Quote {
    /// The positions of the closing quote, and of the end of the cell.
    Closed(usize, usize),
    Stray,
    /// More text is needed.
    Open,
}

pub fn is_line_end(byte: &u8) -> bool {
    matches!(byte, b'\n' | b'\r')
}

impl Dialect {
    /// The row at the start of `text`, or `None` if it may continue. `width` is the number of columns, if it is known.
    pub fn row(self, text: &[u8], is_end: bool, width: Option<usize>) -> Option<Row<'_>> {
        let row = self.split(text, is_end, true)?;
        // Most TSV has no quoting, and a cell that begins with a quote can be followed by one that ends with a quote.
        if self.delimiter == b'\t' && row.quoted_cells > 0 {
            let mut lines = text[..row.bytes].split(is_line_end).filter(|line| !line.is_empty());
            let fits = |line: &[u8]| Some(memchr::memchr_iter(b'\t', line).count() + 1) == width;
            if lines.clone().all(fits) && (Some(row.cells.len()) != width || lines.nth(1).is_some()) {
                return self.split(text, is_end, false);
            }
        }
        Some(row)
    }

    /// Whether a quoted cell has lines that fit the table, as if a quote that begins one row's text were closed by a later row's.
    pub fn swallows_rows(self, row: &Row<'_>) -> bool {
        let width = row.cells.len();
        let mut cells = row.cells.iter().enumerate();
        let Some((column, cell)) = cells.find(|(_, cell)| memchr::memchr(b'\n', cell.as_bytes()).is_some())
        else {
            return false;
        };
        if width < 2 || cells.any(|(_, other)| other.contains('\n')) {
            return false;
        }

        // In prose, a space follows each comma.
        let delimiter = char::from(self.delimiter);
        let looks_like_row = |line: &str, cells: usize| {
            let is_value = |value: &str| value.starts_with(|first: char| !first.is_whitespace());
            line.split(delimiter).count() == cells && line.split(delimiter).take(2).all(is_value)
        };
        let mut lines = cell.lines();
        let (Some(own), Some(last)) = (lines.next(), lines.next_back()) else { return false };
        let do_all_fit = looks_like_row(last, column + 1)
            && own.split(delimiter).count() == width - column
            && lines.clone().all(|line| looks_like_row(line, width));

        // A single line fits by chance too often, unless it begins with a number as its row does.
        let begins_with_digit = |text: &str| text.starts_with(|first: char| first.is_ascii_digit());
        let is_numbered = column > 0 && begins_with_digit(&row.cells[0]) && begins_with_digit(last);
        do_all_fit && (is_numbered || lines.next().is_some())
    }

    fn split(self, text: &[u8], is_end: bool, has_quotes: bool) -> Option<Row<'_>> {
        let mut row = Row::default();
        loop {
            let rest = &text[row.bytes..];
            let start = self.blanks(rest) + 1;
            let mut quote = None;
            if has_quotes && rest.get(start - 1) == Some(&self.quote) {
                quote = match self.closing_quote(&rest[start..], is_end) {
                    Quote::Closed(quote, end) => Some((quote, end)),
                    Quote::Open => return None,
                    Quote::Stray => {
                        row.has_stray_quote = true;
                        self.last_quote(&rest[start..])
                    }
                };
            }
            let (cell, end) = match quote {
                Some((quote, end)) => (&rest[start..start + quote], start + end),
                None => {
                    // Cells beyond the limit stay in the last one.
                    let is_last = row.cells.len() + 1 >= limits::SHEET_COLUMNS_MAX;
                    let end =
                        if is_last { Dialect { delimiter: ONE_COLUMN, ..self } } else { self }.cell_end(rest);
                    (&rest[..end], end)
                }
            };
            if row.cells.len() < limits::SHEET_COLUMNS_MAX {
                let text = self.unescaped(cell, quote.is_some());
                if quote.is_none() && matches!(cell, b"NA" | b"NULL" | b"\\N") || is_error(&text) {
                    row.placeholders.push(row.cells.len());
                }
                row.cells.push(text);
            }
            row.quoted_cells += usize::from(quote.is_some());
            row.bytes += end;
            match text.get(row.bytes) {
                None => return is_end.then_some(row),
                Some(byte) if is_line_end(byte) => return Some(row),
                Some(_) => row.bytes += 1,
            }
        }
    }

    /// The spaces around a quoted cell. A spreadsheet's extracted text has a record boundary there.
    fn blanks(self, text: &[u8]) -> usize {
        text.iter()
            .take_while(|byte| matches!(**byte, b' ' | base::RECORD_BOUNDARY) && **byte != self.delimiter)
            .count()
    }

    fn cell_end(self, text: &[u8]) -> usize {
        let is_escaped = |at: &usize| {
            let backslashes = || text[..*at].iter().rev().take_while(|byte| **byte == b'\\').count();
            self.has_escapes && !is_line_end(&text[*at]) && backslashes() % 2 == 1
        };
        memchr::memchr3_iter(self.delimiter, b'\n', b'\r', text)
            .find(|at| !is_escaped(at))
            .unwrap_or(text.len())
    }

    /// Where the cell ends, if it ends after the quote at `quote`.
    fn end_after(self, text: &[u8], quote: usize) -> Option<usize> {
        let end = quote + 1 + self.blanks(&text[quote + 1..]);
        text.get(end).is_none_or(|byte| *byte == self.delimiter || is_line_end(byte)).then_some(end)
    }

    /// `text` follows an opening quote.
    fn closing_quote(self, text: &[u8], is_end: bool) -> Quote {
        let (escape, mut at) = (if self.has_escapes { b'\\' } else { self.quote }, 0);
        while let Some(found) = text.get(at..).and_then(|rest| memchr::memchr2(self.quote, escape, rest)) {
            at += found;
            if text[at] == b'\\' || text.get(at + 1) == Some(&self.quote) {
                at += 2;
                continue;
            }
            return match self.end_after(text, at) {
                Some(end) if end == text.len() && !is_end => Quote::Open,
                Some(end) => Quote::Closed(at, end),
                None => Quote::Stray,
            };
        }
        if is_end { Quote::Stray } else { Quote::Open }
    }

    /// The end of a quoted cell whose inner quotes are not doubled. It is on the same line, before the next quoted cell.
    fn last_quote(self, text: &[u8]) -> Option<(usize, usize)> {
        let opens_cell = |at: usize| {
            text[..at].trim_ascii_end().ends_with(&[self.delimiter])
                || text[..at].ends_with(&[self.delimiter])
        };
        memchr::memchr3_iter(self.quote, b'\n', b'\r', text)
            .take_while(|at| text[*at] == self.quote && !opens_cell(*at))
            .find_map(|at| Some((at, self.end_after(text, at)?)))
    }

    fn unescaped(self, cell: &[u8], is_quoted: bool) -> Cow<'_, str> {
        let text = normalize_newlines(cell);
        let escapes = |at: usize| match text.as_bytes()[at..] {
            [b'\\', next, ..] => self.has_escapes && [b'\\', self.quote, self.delimiter].contains(&next),
            [_, next, ..] => is_quoted && next == self.quote,
            _ => false,
        };
        let (mut plain, mut copied, mut from) = (String::new(), 0, 0);
        for at in memchr::memchr2_iter(self.quote, b'\\', text.as_bytes()) {
            if at >= from && escapes(at) {
                plain.reserve(text.len() - copied);
                plain.push_str(&text[copied..at]);
                (copied, from) = (at + 1, at + 2);
            }
        }
        if copied == 0 { text } else { (plain + &text[copied..]).into() }
    }

    /// The end of the last line that is outside quotes, if all are paired. Otherwise that of the last line.
    pub fn likely_end(self, text: &[u8]) -> Option<usize> {
        let quotes = |text: &[u8]| memchr::memchr_iter(self.quote, text).count();
        let mut ends = memchr::memrchr2_iter(b'\n', b'\r', text).peekable();
        let last = *ends.peek()?;
        let (mut before, mut next) = (quotes(text), text.len());
        let end = ends.find(|end| {
            before -= quotes(&text[*end..std::mem::replace(&mut next, *end)]);
            before % 2 == 0
        });
        Some(end.unwrap_or(last) + 1)
    }

    /// The complete rows of a text, without blank lines.
    pub fn rows(self, mut text: &[u8], is_end: bool, width: Option<usize>) -> impl Iterator<Item = Row<'_>> {
        std::iter::from_fn(move || {
            let blank = text.iter().position(|byte| !is_line_end(byte))?;
            let mut row = self.row(&text[blank..], is_end, width)?;
            row.bytes += blank;
            text = &text[row.bytes..];
            Some(row)
        })
    }
}
