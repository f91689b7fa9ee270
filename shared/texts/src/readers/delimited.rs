//! Reader for CSV, TSV and their relatives. A sample decides the dialect, and every later row is checked against the header.

mod dialect;
mod guess;
mod separator;

pub use separator::CellSeparator;

use crate::input::refusal::unwrapped;
use crate::input::{Refusal, Remark};
use crate::records::header::Header;
use crate::records::{BLOCK_BYTES, Name, Records};
use base::limits;
use dialect::{ONE_COLUMN, Row, is_line_end};
use guess::{Guess, declaration, fits};
use std::io::Read;
use std::sync::Arc;

/// In per cent. Whoever names a column expects a table, so half of the rows may be irregular.
const FIT_MIN: usize = 50;
/// The dialect is chosen from this much of a table.
pub const SAMPLE_BYTES: usize = 256 << 10;

/// Whether a file that is not named as a table is one, with this column.
pub fn is_table(sample: &[u8], is_whole: bool, wanted: Option<&Name>) -> bool {
    let guess = Guess::of(sample, is_whole, wanted);
    let has_tabs = guess.dialect.delimiter == b'\t';
    let is_regular = guess.fit == 100 && !guess.is_prose && guess.header.at == 0;
    let is_likely = match wanted {
        Some(wanted) if wanted.index().is_none() => {
            guess.fit >= FIT_MIN && (guess.dialect.delimiter != b' ' || sample.starts_with(b"\""))
        }
        Some(_) => has_tabs && guess.fit >= FIT_MIN || is_regular && guess.records > 1,
        None => is_regular && guess.records > 1,
    };
    guess.has_column && guess.width() > 1 && is_likely
}

/// Splits a whole table, including its header.
pub fn all_rows(text: &[u8]) -> impl Iterator<Item = Vec<String>> {
    let guess = Guess::of(text, true, None);
    let rows = guess.dialect.rows(
        &text[declaration(text).map_or(0, |(bytes, _)| bytes)..],
        true,
        Some(guess.width()),
    );
    rows.map(|row| row.cells.iter().map(|cell| cell.trim().to_owned()).collect())
}

/// How many rows have a fault, and the number of the first.
#[derive(Default)]
struct Tally(Option<(usize, usize)>);

impl Tally {
    fn add(&mut self, row: usize) {
        self.0.get_or_insert((0, row)).0 += 1;
    }
}

#[derive(Default)]
struct Tallies {
    rows: usize,
    ragged: Tally,
    stray_quotes: Tally,
    swallowing: Tally,
}

impl Tallies {
    /// Adds those of the rows that follow.
    fn append(&mut self, next: Tallies) {
        for (tally, more) in [
            (&mut self.ragged, next.ragged),
            (&mut self.stray_quotes, next.stray_quotes),
            (&mut self.swallowing, next.swallowing),
        ] {
            if let Some((count, first)) = more.0 {
                tally.0.get_or_insert((0, self.rows + first)).0 += count;
            }
        }
        self.rows += next.rows;
    }
}

struct Table<'a, 'b> {
    records: &'a mut Records<'b>,
    guess: &'a Guess,
    /// In files that were joined, it is that of the current one.
    header: Arc<Header>,
    /// Whether a row has followed the header.
    has_other_rows: bool,
    tallies: Tallies,
}

/// `text` is UTF-8.
pub fn read(mut text: impl Read, records: &mut Records<'_>) -> Result<(), Refusal> {
    let fill = |buffer: &mut Vec<u8>, text: &mut dyn Read, bytes: usize| {
        Ok::<_, Refusal>(text.take(bytes as u64).read_to_end(buffer).map_err(unwrapped)? < bytes)
    };
    let (mut sample, mut buffer) = (Vec::new(), Vec::new());
    let is_whole = fill(&mut sample, &mut text, SAMPLE_BYTES)?;
    let guess = Arc::new(Guess::of(&sample, is_whole, records.wanted));
    if !guess.header.announce(records) {
        return refuse_quoted_rows(&guess.header, records.wanted);
    }
    let mut text = sample[declaration(&sample).map_or(0, |(bytes, _)| bytes)..].chain(text);
    let header = Arc::new(guess.header.clone());
    let mut table =
        Table { records, guess: &guess, header, has_other_rows: false, tallies: Tallies::default() };
    loop {
        // An unfinished row is split again, so the buffer grows geometrically.
        let more =
            (buffer.len() / 2).max(BLOCK_BYTES).min(limits::FILE_BYTES_MAX as usize + 1 - buffer.len());
        let is_end = fill(&mut buffer, &mut text, more)?;
        let done = table.rows(&buffer, is_end)?;
        if is_end {
            table.finish();
            return Ok(());
        }
        buffer.drain(..done);
        if !table.records.hold(buffer.len()) {
            let (row, max) = (table.tallies.rows + 1, limits::FILE_BYTES_MAX >> 20);
            return Err(Refusal::damaged(
                "table",
                format!("row {row} is longer than {max} MB; a quote may be missing"),
            ));
        }
        if table.has_other_rows && buffer.len() < BLOCK_BYTES {
            let (dialect, guess, header) = (guess.dialect, guess.clone(), table.header.clone());
            let parse = move |block: &[u8], records: &mut Records<'_>| {
                let mut table = Table {
                    records,
                    guess: &guess,
                    header: header.clone(),
                    has_other_rows: true,
                    tallies: Tallies::default(),
                };
                let is_whole = table.rows(block, false).ok()? == block.len();

                // The later blocks depend on a new header, so the reading thread has to meet it.
                (is_whole && Arc::ptr_eq(&table.header, &header)).then_some(table.tallies)
            };
            let take = |tallies| table.tallies.append(tallies);
            let failure = table.records.read_blocks(
                (&mut buffer, &mut text),
                |block| dialect.likely_end(block),
                parse,
                take,
            )?;
            failure.map_or(Ok(()), |error| Err(unwrapped(error)))?;
        }
    }
}

/// Excel saves a table like this if it has taken all of each row for one cell.
fn refuse_quoted_rows(header: &Header, wanted: Option<&Name>) -> Result<(), Refusal> {
    let mut names = header.names.iter().filter(|name| !name.is_empty());
    let (Some(only), None) = (names.next(), names.next()) else { return Ok(()) };
    let inner = Guess::of(only.as_bytes(), true, wanted);
    if !inner.has_column || inner.width() < 2 {
        return Ok(());
    }
    Err(Refusal::Unread {
        what: "a table that has each whole row in quotes, as one cell",
        hint: "use the original file, or split its first column in a spreadsheet (Data, Text to Columns) and save it again",
    })
}

impl Table<'_, '_> {
    /// Passes on the complete rows, and returns their length.
    fn rows(&mut self, text: &[u8], is_end: bool) -> Result<usize, Refusal> {
        let mut done = 0;
        while let Some(row) =
            self.guess.dialect.rows(&text[done..], is_end, Some(self.header.names.len())).next()
        {
            done += row.bytes;
            self.row(row)?;
        }
        Ok(done + text[done..].iter().take_while(|byte| is_line_end(byte)).count())
    }

    fn row(&mut self, row: Row<'_>) -> Result<(), Refusal> {
        let (Guess { dialect, .. }, Tallies { rows, ragged, stray_quotes, swallowing }) =
            (self.guess, &mut self.tallies);
        let width = self.header.names.len();
        *rows += 1;
        if row.quoted_cells > 0 && row.cells.len() == width && dialect.swallows_rows(&row) {
            swallowing.add(*rows);
        }
        let Row { mut cells, has_stray_quote, placeholders, .. } = row;

        // In files that were joined, the header returns only after other rows.
        let is_like_header = self.header.is_repeated_by(&cells);
        let is_header = if self.has_other_rows { is_like_header } else { *rows <= self.header.body };
        if is_header || fits(&cells, 0) && width > 1 {
            return Ok(());
        }
        if let Some(other) = self.header.replaced_by(&cells, self.records.wanted) {
            self.records.columns(&other.names, &other.labels);
            self.header = Arc::new(other);
            return Ok(());
        }

        self.has_other_rows |= !is_like_header;
        // Elsewhere, a quote at the start of a cell is usually part of its text.
        if has_stray_quote && dialect.quote == b'"' && !matches!(dialect.delimiter, b'\t' | ONE_COLUMN) {
            stray_quotes.add(*rows);
        }
        for at in placeholders {
            // In a field, `NA` may be Namibia and `NULL` a name, unless the file would have quoted those.
            let may_be_value = matches!(&*cells[at], "NA" | "NULL") && !self.guess.quotes_texts;
            if self.records.is_selected(at) {
                self.records.missing_value(&std::mem::take(&mut cells[at]));
            } else if !may_be_value {
                cells[at] = "".into();
            }
        }
        if !fits(&cells, width) {
            ragged.add(*rows);
            // Most often the last column is free text with an unquoted delimiter.
            if cells.len() > width && width > 0 {
                let last =
                    cells.split_off(width - 1).join(char::from(dialect.delimiter).encode_utf8(&mut [0; 4]));
                cells.push(last.into());
            }
        }
        self.records.record(*rows, &cells)
    }

    fn finish(self) {
        let columns = self.guess.width();
        let notes = [
            self.tallies.ragged.0.map(|(count, first)| Remark::RaggedRows { count, first, columns }),
            self.tallies.stray_quotes.0.map(|(count, first)| Remark::StrayQuotes { count, first }),
            self.tallies.swallowing.0.map(|(count, first)| Remark::SwallowedRows { count, first }),
            self.guess.has_row_names.then_some(Remark::RowNames),
        ];
        notes.into_iter().flatten().for_each(|note| self.records.note(note));
    }
}

/// Parses delimited text (CSV, TSV or an extracted spreadsheet) into rows of trimmed cells, skipping empty rows.
pub fn rows(text: &str) -> Result<Vec<Vec<String>>, Refusal> {
    Ok(each_row(text).collect())
}

/// Like [`rows()`], without holding them all.
pub fn each_row(text: &str) -> impl Iterator<Item = Vec<String>> {
    all_rows(text.as_bytes()).filter(|cells| cells.iter().any(|cell| !cell.is_empty()))
}
