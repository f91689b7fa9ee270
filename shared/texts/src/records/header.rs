//! Finds the header among the first rows of a table, which often begins with a title or with remarks.

mod levels;

pub(super) use levels::LEVELS_MAX;

use super::{Name, Records, surveys};
use crate::input::Remark;
use levels::IsMergedDown;

/// How many rows may precede the header.
const ROWS_ABOVE_MAX: usize = 40;
/// The header, further header rows and some records.
pub const ROWS_SEEN: usize = ROWS_ABOVE_MAX + 10;

/// Comparing a row with the header in any order takes quadratic time.
const COMPARED_COLUMNS_MAX: usize = 1024;

const BOM: char = '\u{FEFF}';

#[derive(Clone, Default)]
pub struct Header {
    /// The number of rows above it.
    pub at: usize,
    /// The position of the first record.
    pub body: usize,
    /// Empty strings if the table has no header.
    pub names: Vec<String>,
    pub labels: Vec<String>,
    /// Its rows as the file has them.
    pub lines: Vec<Vec<String>>,
}

impl Header {
    pub fn find<Cell: AsRef<str>>(rows: &[Vec<Cell>], wanted: Option<&Name>) -> Header {
        Header::find_among_merged(rows, wanted, &|_| false)
    }

    pub fn find_among_merged<Cell: AsRef<str>>(
        rows: &[Vec<Cell>],
        wanted: Option<&Name>,
        is_merged_down: IsMergedDown<'_>,
    ) -> Header {
        let rows = &rows[..rows.len().min(ROWS_SEEN)];
        let likeliest = Header::at(rows, titles(rows), is_merged_down);
        let width = rows.iter().map(Vec::len).max().unwrap_or(0);
        if let Some(wanted) = wanted {
            let by_number = wanted.index().is_some_and(|at| at < width);
            // In a table without a header, a cell may happen to be the column's number.
            let heads = |at: usize| {
                let below = |column| rows.get(at + 1).and_then(|row| row.get(column));
                let mut found = rows[at].iter().enumerate().filter(|(_, cell)| wanted.is(cell.as_ref()));
                found.any(|(column, _)| !by_number || below(column).is_some_and(|cell| !is_number(cell)))
            };
            if !by_number && likeliest.has(wanted) {
                return likeliest;
            }
            let mut candidates =
                if by_number { likeliest.at..likeliest.at + 1 } else { 0..ROWS_ABOVE_MAX + 1 };
            if let Some(at) = candidates.find(|at| *at < rows.len() && heads(*at)) {
                return Header::at(rows, at, is_merged_down);
            }
            if !by_number {
                return likeliest;
            }
        }
        if is_record(rows, likeliest.at) {
            let (at, width) = (likeliest.at, likeliest.names.len());
            return Header { at, body: at, names: vec![String::new(); width], ..Header::default() };
        }
        likeliest
    }

    fn at<Cell: AsRef<str>>(rows: &[Vec<Cell>], at: usize, is_merged_down: IsMergedDown<'_>) -> Header {
        let names = rows.get(at).map_or(Vec::new(), |row| trimmed(row));
        let mut header = Header { at, body: at + 1, names, ..Header::default() };
        let below: Vec<Vec<String>> = rows.iter().skip(at + 1).take(2).map(|row| trimmed(row)).collect();
        surveys::read_header(&mut header, &below);
        if header.body == at + 1 {
            header.body += levels::rows_of_types(&below);
        }
        if header.body == at + 1 {
            levels::join(&mut header, rows, is_merged_down);
        }

        header.lines.extend(rows.iter().take(header.body).skip(at).map(|row| trimmed(row)));
        header
    }

    pub fn has(&self, wanted: &Name) -> bool {
        !wanted.select(&self.names, &self.labels).is_empty()
    }

    /// Returns whether the records below it are wanted.
    pub fn announce(&self, records: &mut Records<'_>) -> bool {
        let is_wanted = records.columns(&self.names, &self.labels);
        // Whoever names a column knows where the table begins.
        if is_wanted && records.wanted.is_none_or(|wanted| wanted.index().is_some()) {
            let count = self.body.saturating_sub(1).max(self.at);
            (count > 0).then(|| records.note(Remark::HeaderRows { count }));
        }
        is_wanted
    }

    /// Whether a row repeats one of its rows, as in files that were joined.
    pub fn is_repeated_by(&self, row: &[impl AsRef<str>]) -> bool {
        // In a single column, only the byte order mark of a further file tells its header from an answer.
        let may_be_header = row.len() > 1 || row.first().is_some_and(|cell| cell.as_ref().starts_with(BOM));
        let repeats = |line: &Vec<String>| {
            line.len() == row.len() && line.iter().zip(row).all(|(name, cell)| name == as_name(cell.as_ref()))
        };
        may_be_header && self.lines.iter().any(repeats)
    }

    /// The header of a further file, if this row names mostly the same columns in another order. Every row is asked this.
    pub fn replaced_by(&self, row: &[impl AsRef<str>], wanted: Option<&Name>) -> Option<Header> {
        fn is_among(names: &[String], cell: &impl AsRef<str>) -> bool {
            let cell = as_name(cell.as_ref());
            !cell.is_empty() && names.iter().any(|name| name == cell)
        }
        let [first, .., last] = row else { return None };
        let is_like_header = is_among(&self.names, first) || is_among(&self.names, last);
        if !is_like_header || row.len() > COMPARED_COLUMNS_MAX || self.is_repeated_by(row) {
            return None;
        }

        // The answer to a multiple choice can equal its header, but no answer names the column of the texts.
        let known = row.iter().filter(|cell| is_among(&self.names, cell)).count();
        let is_header = match wanted {
            Some(wanted) if wanted.index().is_some() => false,
            Some(wanted) => known * 2 > row.len() && row.iter().any(|cell| wanted.is(as_name(cell.as_ref()))),
            None => known == row.len() && known == self.names.len(),
        };
        if !is_header {
            return None;
        }

        let names: Vec<String> =
            row.iter().map(|cell| super::name::shortened(as_name(cell.as_ref())).to_owned()).collect();
        let is_repetitive =
            (1..names.len()).any(|at| !names[at].is_empty() && names[..at].contains(&names[at]));
        (!is_repetitive).then(|| Header { lines: vec![names.clone()], names, labels: Vec::new(), ..*self })
    }
}

/// A cell as a header. After a byte order mark in the middle of a file, its quotes have not been removed.
#[inline]
fn as_name(cell: &str) -> &str {
    cell.strip_prefix(BOM).map_or(cell, |name| name.trim_matches('"')).trim()
}

fn trimmed(row: &[impl AsRef<str>]) -> Vec<String> {
    row.iter().map(|cell| super::name::shortened(cell.as_ref()).to_owned()).collect()
}

/// Dates and times count as numbers.
fn is_number(cell: &impl AsRef<str>) -> bool {
    let cell = cell.as_ref().trim();
    cell.starts_with(|first: char| first.is_ascii_digit()) && !cell.contains(char::is_alphabetic)
        || cell.starts_with(|first: char| first.is_ascii_digit() || "+-.".contains(first))
            && cell.parse::<f64>().is_ok()
}

/// A row with a number is a record, unless there are words below that number.
fn is_record<Cell: AsRef<str>>(rows: &[Vec<Cell>], at: usize) -> bool {
    let has_words = |cell: &Cell| !is_number(cell) && cell.as_ref().contains(char::is_alphabetic);
    let heads_words = |column: usize| rows.get(at + 1).and_then(|row| row.get(column)).is_some_and(has_words);
    rows.get(at)
        .is_some_and(|row| (0..row.len()).any(|column| is_number(&row[column]) && !heads_words(column)))
}

/// The number of leading rows that have too few cells to be the header.
fn titles<Cell: AsRef<str>>(rows: &[Vec<Cell>]) -> usize {
    let filled = |row: &Vec<Cell>| row.iter().filter(|cell| !cell.as_ref().trim().is_empty()).count();
    // The last rows are least likely to be titles.
    let mut counts: Vec<usize> = rows[rows.len() / 2..].iter().map(filled).collect();
    counts.sort_unstable();
    let usual = counts.get(counts.len() / 2).copied().unwrap_or(0);
    let is_title = |row: &Vec<Cell>| {
        let first = row.first().map_or("", |cell| cell.as_ref().trim());
        match filled(row) {
            0 => true,
            // pandas leaves the cell above its index empty.
            1 => usual > 2 || usual == 2 && !first.is_empty(),
            cells => cells <= 3 && cells * 2 < usual || first.starts_with("# ") && cells != usual,
        }
    };
    rows.iter().take(ROWS_ABOVE_MAX + 1).position(|row| !is_title(row)).unwrap_or(0)
}
