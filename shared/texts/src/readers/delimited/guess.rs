//! Chooses the dialect under which the rows of a sample fit their header best, as DuckDB's sniffer and CleverCSV do.

use super::dialect::{Dialect, ONE_COLUMN, Row, is_line_end};
use crate::input::Fraction;
use crate::records::Name;
use crate::records::header::{Header, ROWS_SEEN};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// In per cent. Such a row has the right width, but another dialect may explain its quote.
const STRAY_QUOTE_FIT: usize = 80;
/// Some programs omit the empty cells at the end of a row, so it nearly fits.
const SHORT_ROW_FIT: usize = 70;
/// In prose a space follows nearly every comma, and in a table hardly any.
const SPACED_CELLS: Fraction = Fraction(4, 5);
/// The later ones win a tie, since they are rarer in prose.
const DELIMITERS: [u8; 9] = [ONE_COLUMN, b' ', b':', b'^', b',', b'|', b';', b'\t', 0x1F];
const ROWS_MAX: usize = 500;

/// Any text fits one column perfectly, so that counts as much as this share of fitting rows, in percent.
const ONE_COLUMN_FIT: usize = 60;

pub struct Guess {
    pub dialect: Dialect,
    pub header: Header,
    /// R writes no header cell above the names of its rows.
    pub has_row_names: bool,
    /// The share of the rows that fit the header, in percent.
    pub fit: usize,
    pub has_column: bool,
    /// Whether a space follows most delimiters, as in sentences.
    pub is_prose: bool,
    pub records: usize,
    /// Whether every header is in quotes, as R writes them. Then all texts are, and a bare `NA` is none.
    pub quotes_texts: bool,
    quoted_cells: usize,
}

/// The length of Excel's first line `sep=;`, and its delimiter.
pub fn declaration(sample: &[u8]) -> Option<(usize, u8)> {
    let line = sample.split(is_line_end).next()?;
    let (key, value) = line.strip_prefix(b"\"").unwrap_or(line).split_at_checked(4)?;
    let is_declaration = key.eq_ignore_ascii_case(b"sep=") && !value.iter().any(u8::is_ascii_alphanumeric);
    is_declaration.then_some((line.len(), *value.first()?))
}

impl Guess {
    pub fn of(sample: &[u8], is_whole: bool, wanted: Option<&Name>) -> Guess {
        let declared = declaration(sample);
        let sample = &sample[declared.map_or(0, |(bytes, _)| bytes)..];
        let has = |bytes: &[u8]| memchr::memmem::find(sample, bytes).is_some();
        let plain = Dialect { delimiter: ONE_COLUMN, quote: b'"', has_escapes: false };
        let mut dialects = Vec::new();
        for delimiter in
            DELIMITERS.into_iter().filter(|delimiter| *delimiter == ONE_COLUMN || has(&[*delimiter]))
        {
            let is_escaped = has(b"\\\"") || has(b"\\'") || has(&[b'\\', delimiter]);
            let is_quote =
                |quote: &u8| *quote == b'"' || has(&[delimiter, *quote]) && delimiter != ONE_COLUMN;
            for quote in b"'\"".iter().copied().filter(is_quote) {
                dialects.extend(is_escaped.then_some(Dialect { delimiter, quote, has_escapes: true }));
                dialects.push(Dialect { delimiter, quote, has_escapes: false });
            }
        }
        // A declaration is outdated if another program has saved the file since.
        let is_declared =
            |guess: &Guess| declared.is_some_and(|(_, delimiter)| delimiter == guess.dialect.delimiter);
        let rank = |guess: &Guess| {
            let Guess { has_column, fit, is_prose, quoted_cells, dialect, .. } = *guess;
            let is_common = !matches!(dialect.delimiter, b' ' | b':' | b'^');
            (has_column, fit, is_declared(guess), !is_prose, quoted_cells, is_common, guess.width())
        };
        let best = |is_candidate: &dyn Fn(&&Dialect) -> bool| {
            let guesses = dialects
                .iter()
                .filter(is_candidate)
                .map(|dialect| Guess::with(*dialect, sample, is_whole, wanted));
            guesses.filter(|guess| guess.is_plausible(wanted)).max_by_key(rank)
        };
        // A reading with the named column beats all others, and the first rows rule most out.
        let named = wanted.filter(|wanted| wanted.index().is_none()).and_then(|name| {
            best(&|dialect| {
                let header = Header::find(&first_rows(**dialect, sample, is_whole).0, wanted);
                header.has(name) || header.at == 1
            })
        });
        let best = named.filter(|guess| guess.has_column).or_else(|| best(&|_| true));
        best.unwrap_or_else(|| Guess::with(plain, sample, is_whole, wanted))
    }

    pub fn width(&self) -> usize {
        self.header.names.len()
    }

    /// Spaces and colons are in most texts, so they need more evidence.
    fn is_plausible(&self, wanted: Option<&Name>) -> bool {
        let is_named = self.has_column && wanted.is_some_and(|wanted| wanted.index().is_none());
        match self.dialect.delimiter {
            ONE_COLUMN => true,
            // R does not write these, but a column of times would look like it.
            b':' | b'^' if self.has_row_names => false,
            b' ' | b':' | b'^' => {
                self.width() > 1
                    && self.fit == 100
                    && (self.quoted_cells > self.records || is_named && self.records > 1)
            }
            _ => self.width() > 1,
        }
    }

    fn with(dialect: Dialect, sample: &[u8], is_whole: bool, wanted: Option<&Name>) -> Guess {
        let (first, is_whole) = first_rows(dialect, sample, is_whole);
        let mut header = Header::find(&first, wanted);
        let rows = |width| dialect.rows(sample, is_whole, Some(width)).take(ROWS_MAX).collect::<Vec<_>>();
        let mut all = rows(header.names.len());
        let mut has_row_names = has_row_names(header.names.len(), all.get(header.body..).unwrap_or_default());
        // Above the names and one column, the header looks like a title.
        if header.at == 1
            && all.first().is_some_and(|row| row.cells.len() == 1 && row.quoted_cells == 1)
            && self::has_row_names(1, &all[1..])
        {
            (header, has_row_names) =
                (Header { at: 0, body: 1, names: vec![first[0][0].to_string()], ..Header::default() }, true);
        }
        if has_row_names {
            header.names.insert(0, String::new());
            all = rows(header.names.len());
        }
        let (width, body) = (header.names.len(), all.get(header.body..).unwrap_or_default());
        let points = |row: &Row<'_>| match row.cells.len() {
            _ if fits(&row.cells, width) => {
                if row.has_stray_quote && dialect.delimiter != b'\t' {
                    STRAY_QUOTE_FIT
                } else {
                    100
                }
            }
            cells if (2..width).contains(&cells) => SHORT_ROW_FIT,
            _ => 0,
        };
        let later = || body.iter().flat_map(|row| &row.cells[1..]).filter(|cell| !cell.is_empty());
        let is_prose =
            SPACED_CELLS.is_exceeded(later().filter(|cell| cell.starts_with(' ')).count(), later().count());
        let mut fit = body.iter().map(points).sum::<usize>().checked_div(body.len()).unwrap_or(100);
        if dialect.delimiter == ONE_COLUMN {
            // In a question, a space follows each comma.
            let is_delimiter = |pair: &[u8]| b",;|".contains(&pair[0]) && pair[1] != b' ' || pair[0] == b'\t';
            let has_columns = header.names.iter().any(|name| name.as_bytes().windows(2).any(is_delimiter));
            fit = if has_columns { 0 } else { fit * ONE_COLUMN_FIT / 100 };
        } else if header.at > 0 && (is_prose || body.is_empty() || later().next().is_none()) {
            // The "title" is the header of a column of sentences.
            fit /= 2;
        } else if is_prose
            && dialect.delimiter == b','
            && header.names.first().is_some_and(|name| name.split(' ').count() > 3)
        {
            // Each sentence happens to have as many commas.
            fit /= 2;
        }
        let has_column = wanted.is_none_or(|wanted| header.has(wanted));
        // `'Tis` and `the others'` in a later row are apostrophes.
        let is_quoted = |row: &&Row<'_>| {
            !row.has_stray_quote
                && (dialect.quote == b'"' || !row.cells.iter().any(|cell| cell.contains('\n')))
        };
        let quoted_cells = all.iter().filter(is_quoted).map(|row| row.quoted_cells).sum();
        let quotes_texts = all.get(header.at).is_some_and(|row| row.quoted_cells == row.cells.len());
        let records = body.len();
        Guess {
            dialect,
            header,
            has_row_names,
            fit,
            has_column,
            is_prose,
            records,
            quotes_texts,
            quoted_cells,
        }
    }
}

/// Also returns whether to take the sample as whole: of a row that is longer than it, the beginning must do.
fn first_rows(dialect: Dialect, sample: &[u8], is_whole: bool) -> (Vec<Vec<Cow<'_, str>>>, bool) {
    let is_whole = is_whole || dialect.rows(sample, false, None).next().is_none();
    (dialect.rows(sample, is_whole, None).take(ROWS_SEEN).map(|row| row.cells).collect(), is_whole)
}

/// Whether a row has as many cells as the header, apart from empty ones at its end.
pub fn fits(cells: &[Cow<'_, str>], width: usize) -> bool {
    cells.get(width..).is_some_and(|extra| extra.iter().all(|cell| cell.trim().is_empty()))
}

/// Whether each row has one more cell than the header, and a unique first cell.
fn has_row_names(width: usize, body: &[Row<'_>]) -> bool {
    let mut names = BTreeSet::new();
    let mut is_named = |row: &Row<'_>| {
        let is_name = width > 1 || row.quoted_cells > 0 || row.cells[0].parse::<u64>().is_ok();
        row.cells.len() == width + 1 && is_name && names.insert(row.cells[0].to_string())
    };
    let is_cell =
        |row: &Row<'_>| row.cells.last().is_some_and(|cell| !cell.is_empty() && !cell.starts_with(' '));
    body.iter().all(&mut is_named) && body.iter().any(is_cell)
}
