//! Tables in markup, which arrive as text and the ends of cells and rows.

use super::{CellSink, Column};
use crate::Refusal;
use crate::writer::TextWriter;
use base::limits;

/// Columns further right cannot be selected.
const COLUMNS_MAX: usize = 1024;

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
    /// Skips empty or merged cells.
    fn skip(&mut self, _cells: usize) {}
}

impl Layout for TextWriter<'_> {
    fn text(&mut self, text: &str) -> Result<(), Refusal> {
        Ok(self.push_collapsed(text)?)
    }

    fn end(&mut self, what: Break) -> Result<(), Refusal> {
        if what != Break::Line {
            self.end_record();
        }
        Ok(self.end_line()?)
    }
}

/// Selects a column from each table that has it.
pub struct Grid<'a> {
    column: Column<'a>,
    cells: &'a mut dyn CellSink,
    row: Vec<String>,
    row_bytes: usize,
    cell: String,
    skipped: usize,
    /// Success once any table has the column, otherwise the error of the first.
    outcome: Option<Result<(), Refusal>>,
}

impl<'a> Grid<'a> {
    pub fn new(name: &'a str, cells: &'a mut dyn CellSink) -> Grid<'a> {
        let (row, row_bytes, cell, skipped, outcome) = Default::default();
        Grid { column: Column::new(name), cells, row, row_bytes, cell, skipped, outcome }
    }

    pub fn finish(mut self) -> Result<(), Refusal> {
        self.end(Break::Table)?;
        self.outcome.unwrap_or_else(|| self.column.end())
    }
}

impl Layout for Grid<'_> {
    fn text(&mut self, text: &str) -> Result<(), Refusal> {
        self.row_bytes += text.len();
        if self.row_bytes > limits::TEXT_RECORD_BYTES_MAX {
            return Err(crate::record_too_large("row"));
        }
        self.cell.push_str(text);
        Ok(())
    }

    fn end(&mut self, what: Break) -> Result<(), Refusal> {
        if what == Break::Line {
            return self.text("\n");
        }
        if what == Break::Cell {
            let at = self.row.len() + self.skipped;
            if at < self.column.at.map_or(COLUMNS_MAX, |_| self.column.header.len()) {
                self.row.resize(at, String::new());
                self.row.push(self.cell.trim().to_owned());
                self.skipped = 0;
            }
        } else {
            if !self.row.is_empty() {
                match self.column.take(&self.row, self.cells) {
                    Err(Refusal::NoColumn { .. }) => {}
                    taken => taken?,
                }
            }
            self.row.clear();
            (self.row_bytes, self.skipped) = (0, 0);
        }
        self.cell.clear();
        if what == Break::Table && self.column.rows > 0 {
            let next = Column::new(self.column.name);
            let outcome = std::mem::replace(&mut self.column, next).end();
            if outcome.is_ok() || self.outcome.is_none() {
                self.outcome = Some(outcome);
            }
        }
        Ok(())
    }

    fn skip(&mut self, cells: usize) {
        self.skipped = self.skipped.saturating_add(cells).min(COLUMNS_MAX);
    }
}
