//! Tables whose header is one of their rows: worksheets, and the tables in documents.

use super::Records;
use super::header::{Header, ROWS_SEEN};
use super::merged::{Merge, Merges};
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
    merges: Merges,
}

impl<'a, 'b> Grid<'a, 'b> {
    pub fn new(records: &'a mut Records<'b>) -> Self {
        Grid {
            records,
            first: Vec::new(),
            places: Vec::new(),
            first_bytes: 0,
            header: None,
            merges: Merges::default(),
        }
    }

    pub fn has_header(&self) -> bool {
        self.header.is_some()
    }

    /// Call it in the order of the rows, and before the row in which the merged cell begins.
    pub fn merge(&mut self, merge: Merge) {
        self.merges.pending.push_back(merge);
    }

    /// `number` counts from 1.
    pub fn row(&mut self, number: usize, cells: &[String], is_hidden: bool) -> Result<(), Refusal> {
        let Some(header) = &mut self.header else {
            self.first_bytes += cells.iter().map(String::len).sum::<usize>();
            self.first.push(cells.to_vec());
            self.places.push((number, is_hidden));
            let is_enough = self.first.len() == ROWS_SEEN || self.first_bytes > HEAD_BYTES;
            return if is_enough { self.release() } else { Ok(()) };
        };
        if header.is_repeated_by(cells) {
            return Ok(());
        }
        if let Some(other) = header.replaced_by(cells, self.records.wanted) {
            self.records.columns(&other.names, &other.labels);
            *header = other;
            return Ok(());
        }
        if is_hidden {
            self.records.hidden_row();
        }

        let has_labels = |column: usize| column < header.names.len() && !self.records.is_selected(column);
        match self.merges.fill(number.saturating_sub(1), cells, has_labels) {
            Some(filled) => self.records.record(number, &filled),
            None => self.records.record(number, cells),
        }
    }

    pub fn end_table(&mut self) -> Result<(), Refusal> {
        self.release()?;
        self.header = None;
        self.merges = Merges::default();
        Ok(())
    }

    fn release(&mut self) -> Result<(), Refusal> {
        let (first, places) = (std::mem::take(&mut self.first), std::mem::take(&mut self.places));
        if first.is_empty() {
            return Ok(());
        }
        let row_of = |at: usize| places[at].0.saturating_sub(1);
        let is_merged_down = |at: usize| {
            first.get(at + 1).is_some_and(|below| self.merges.join(row_of(at), row_of(at + 1), below))
        };
        let mut header = Header::find_among_merged(&first, self.records.wanted, &is_merged_down);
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

/// How a cell of a document's table is merged with others.
#[derive(Clone, Copy)]
pub struct Span {
    /// The number of its columns. The file omits the cells that it covers to its right.
    pub columns: usize,
    pub down: Down,
}

impl Default for Span {
    fn default() -> Span {
        Span { columns: 1, down: Down::Written(1) }
    }
}

/// How a cell is merged with those in other rows.
#[derive(Clone, Copy)]
pub enum Down {
    /// It spans this many rows, and the file omits the cells that it covers, as HTML does.
    Omitted(usize),
    /// It spans this many rows, or up to the next cell with a span of its own. The file has the covered cells too.
    Written(usize),
    /// A cell above covers it.
    Continued,
}

/// Receives the text of a document with tables.
pub trait Layout {
    fn text(&mut self, text: &str) -> Result<(), Refusal>;
    fn end(&mut self, what: Break) -> Result<(), Refusal>;
    /// Makes the next line a heading.
    fn heading(&mut self, _heading: base::headings::Heading) {}
    /// Says how the current cell is merged with others.
    fn span(&mut self, _span: Span) {}
    /// Says that a row of HTML is about to end, which may have no cells.
    fn close_row(&mut self) {}
    /// Says that the head, a body or the foot of a table has ended. No cell reaches beyond that.
    fn close_section(&mut self) {}
}

/// Assembles the rows of a document's tables, and discards the text around them.
pub struct Cells<'a, 'b> {
    grid: Grid<'a, 'b>,
    rows: usize,
    row: Vec<String>,
    row_bytes: usize,
    cell: String,
    span: Option<Span>,
    /// The first column that the cells of the current row have not taken.
    column: usize,
    /// For each column, the first row that no cell above covers.
    free_from: Vec<usize>,
}

impl<'a, 'b> Cells<'a, 'b> {
    pub fn new(records: &'a mut Records<'b>) -> Self {
        let (rows, row, row_bytes, cell, span, column, free_from) = Default::default();
        Cells { grid: Grid::new(records), rows, row, row_bytes, cell, span, column, free_from }
    }

    fn end_cell(&mut self) {
        while self.free_from.get(self.column).is_some_and(|row| self.rows < *row) {
            self.column += 1;
        }
        let column = self.column;
        let span = self.span.take();
        if column >= COLUMNS_MAX {
            return;
        }

        self.row.resize(column, String::new());
        self.row.push(self.cell.trim().to_owned());
        self.column = column.saturating_add(span.map_or(1, |span| span.columns.max(1))).min(COLUMNS_MAX);

        let down = span.map(|span| span.down);
        if let Some(Down::Omitted(rows @ 2..)) = down {
            self.free_from.resize(self.free_from.len().max(self.column), 0);
            self.free_from[column..self.column].fill(self.rows.saturating_add(rows));
        }
        if let Some(Down::Omitted(rows) | Down::Written(rows)) = down {
            self.grid.merge(Merge { row: self.rows, column, rows });
        }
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
            Break::Cell => self.end_cell(),
            Break::Row | Break::Table => {
                if !self.row.is_empty() {
                    self.rows += 1;
                    self.grid.row(self.rows, &std::mem::take(&mut self.row), false)?;
                }
                (self.row_bytes, self.column) = (0, 0);
            }
        }
        self.cell.clear();
        if what != Break::Table {
            return Ok(());
        }
        self.free_from.clear();
        self.grid.end_table()
    }

    fn span(&mut self, span: Span) {
        self.span = Some(span);
    }

    fn close_row(&mut self) {
        let is_covered = self.free_from.iter().any(|row| self.rows < *row);
        self.rows += usize::from(self.row.is_empty() && is_covered);
    }

    fn close_section(&mut self) {
        self.free_from.clear();
    }
}
