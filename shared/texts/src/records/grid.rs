//! Tables whose header is one of their rows: worksheets, and the tables in documents.

use super::Records;
use super::header::{Header, ROWS_SEEN};
use crate::input::Refusal;
use base::limits;

/// The header is looked for in this much of a table.
const HEAD_BYTES: usize = 1 << 20;

/// Columns of a document's table that are further right cannot be selected.
const COLUMNS_MAX: usize = 1024;

/// Holds back the first rows of each table until its header is known.
pub struct Grid<'a, 'b> {
    pub records: &'a mut Records<'b>,
    first: Vec<Vec<String>>,
    /// The number of each of those rows, and whether it is hidden.
    places: Vec<(usize, bool)>,
    first_bytes: usize,
    header: Option<Header>,
}

impl<'a, 'b> Grid<'a, 'b> {
    pub fn new(records: &'a mut Records<'b>) -> Self {
        Grid { records, first: Vec::new(), places: Vec::new(), first_bytes: 0, header: None }
    }

    pub fn has_header(&self) -> bool {
        self.header.is_some()
    }

    /// `number` counts from 1.
    pub fn row(&mut self, number: usize, cells: &[String], is_hidden: bool) -> Result<(), Refusal> {
        let Some(header) = &self.header else {
            self.first_bytes += cells.iter().map(String::len).sum::<usize>();
            self.first.push(cells.to_vec());
            self.places.push((number, is_hidden));
            let is_enough = self.first.len() == ROWS_SEEN || self.first_bytes > HEAD_BYTES;
            return if is_enough { self.release() } else { Ok(()) };
        };
        if header.is_repeated_by(cells) {
            return Ok(());
        }
        if is_hidden {
            self.records.hidden_row();
        }
        self.records.record(number, cells)
    }

    pub fn end_table(&mut self) -> Result<(), Refusal> {
        self.release()?;
        self.header = None;
        Ok(())
    }

    fn release(&mut self) -> Result<(), Refusal> {
        let (first, places) = (std::mem::take(&mut self.first), std::mem::take(&mut self.places));
        if first.is_empty() {
            return Ok(());
        }
        let mut header = Header::find(&first, self.records.wanted);
        // A sheet omits the empty cells at the end of a row, so the records can be wider than the header.
        header.names.resize(first.iter().map(Vec::len).fold(header.names.len(), usize::max), String::new());
        header.announce(self.records);
        let mut rows = first.iter().zip(places).skip(header.body);
        (self.header, self.first_bytes) = (Some(header), 0);
        rows.try_for_each(|(cells, (number, is_hidden))| self.row(number, cells, is_hidden))
    }
}

/// The unit that has ended.
#[derive(Clone, Copy, PartialEq)]
pub enum Break {
    Line,
    Cell,
    Row,
    Table,
}

/// Receives the text of a document with tables.
pub trait Layout {
    fn text(&mut self, text: &str) -> Result<(), Refusal>;
    fn end(&mut self, what: Break) -> Result<(), Refusal>;
    /// Makes the next line a heading.
    fn heading(&mut self, _heading: base::headings::Heading) {}
    /// Skips empty or merged cells.
    fn skip(&mut self, _cells: usize) {}
}

/// Assembles the rows of a document's tables, and discards the text around them.
pub struct Cells<'a, 'b> {
    grid: Grid<'a, 'b>,
    rows: usize,
    row: Vec<String>,
    row_bytes: usize,
    cell: String,
    skipped: usize,
}

impl<'a, 'b> Cells<'a, 'b> {
    pub fn new(records: &'a mut Records<'b>) -> Self {
        let (rows, row, row_bytes, cell, skipped) = Default::default();
        Cells { grid: Grid::new(records), rows, row, row_bytes, cell, skipped }
    }
}

impl Layout for Cells<'_, '_> {
    fn text(&mut self, text: &str) -> Result<(), Refusal> {
        // This may be the text outside a table, which has no limit.
        self.row_bytes = self.row_bytes.saturating_add(text.len());
        if self.row_bytes <= limits::TEXT_RECORD_BYTES_MAX {
            self.cell.push_str(text);
        }
        Ok(())
    }

    fn end(&mut self, what: Break) -> Result<(), Refusal> {
        match what {
            Break::Line => return self.text("\n"),
            Break::Cell if self.row_bytes > limits::TEXT_RECORD_BYTES_MAX => {
                return Err(crate::input::refusal::record_too_large("row"));
            }
            Break::Cell if self.row.len() + self.skipped >= COLUMNS_MAX => {}
            Break::Cell => {
                self.row.resize(self.row.len() + std::mem::take(&mut self.skipped), String::new());
                self.row.push(self.cell.trim().to_owned());
            }
            Break::Row | Break::Table => {
                if !self.row.is_empty() {
                    self.rows += 1;
                    self.grid.row(self.rows, &std::mem::take(&mut self.row), false)?;
                }
                (self.row_bytes, self.skipped) = (0, 0);
            }
        }
        self.cell.clear();
        if what == Break::Table { self.grid.end_table() } else { Ok(()) }
    }

    fn skip(&mut self, cells: usize) {
        self.skipped = self.skipped.saturating_add(cells).min(COLUMNS_MAX);
    }
}
