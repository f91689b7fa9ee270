//! Spreadsheets (.xlsx, .xls and .ods): one line per row, with a tab after each cell.
//!
//! The reader of each format only passes cells to a [`Table`], so all formats give the same text.
//!
//! # Why not calamine
//!
//! calamine reads these formats and .xlsb, but it has no memory limit, and a failed allocation aborts the whole node. Its
//! streaming cell readers do not help, because the memory is allocated on opening. With version 0.40, each of these
//! files exhausts 1 GiB, although none decompresses to more than 1 MB:
//!
//! | File | Size | Content |
//! |---|---|---|
//! | .xlsx | 6 KB | 30,000 styles that share a font with a 100 KB name |
//! | .xlsx, .xlsb | 7 KB, 2 KB | 30,000 sheets that share a 100 KB path |
//! | .xls | 608 KB | 40,000 cells that share a 32 KB string (`max_cells` does not count bytes) |
//! | .ods | 545 bytes | one cell, repeated over 90 columns and a million rows |
//!
//! Version 0.37 fails on all but the first, and earlier ones need older versions of zip and quick-xml. Guarding
//! against such files takes a separate parser for each format. calamine also changes the text: it rounds the ID
//! 1234567890123456789 to 1234567890123456800, and joins the runs "rich " and "text" unless they have `xml:space`.

pub mod biff;
mod numbers;
pub mod ods;
pub mod ooxml;
#[cfg(test)]
mod tests;

use crate::columns::{CellSink, Column};
use crate::refusal::Refusal;
use crate::unpack::{Budget, check_size};
use crate::writer::TextWriter;
use base::limits;

const WHAT: &str = "spreadsheet";

/// What a row or cell costs in the decompression budget in addition to its text.
const OVERHEAD_BYTES: usize = 4;

/// Where the rows go.
pub enum Output<'a, 'b> {
    AllCells(&'a mut TextWriter<'b>),
    /// The column with this name, from every worksheet that has it.
    Column(&'a str, &'a mut dyn CellSink),
}

/// Assembles cells into rows. Only the current row is held in memory.
///
/// Shared strings, repeat counts and omitted cells are all forms of compression, so rows count against the budget.
pub struct Table<'a, 'b> {
    output: Output<'a, 'b>,
    budget: Budget,
    row: Vec<String>,
    row_bytes: usize,
    /// The number of rows of this worksheet that have been written.
    rows: usize,
    column: Option<Column<'a>>,
    /// Whether this worksheet has turned out to lack the column.
    is_skipping: bool,
    is_found: bool,
    /// The error of the first worksheet that lacks the column.
    missing: Option<Refusal>,
}

impl<'a, 'b> Table<'a, 'b> {
    /// Runs a format's reader. Fails if a column is requested and no worksheet has it.
    pub fn fill(
        output: Output<'a, 'b>,
        budget: Budget,
        read: impl FnOnce(&mut Self) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        let (row, row_bytes, rows, column, is_skipping, is_found, missing) = Default::default();
        let mut table =
            Table { output, budget, row, row_bytes, rows, column, is_skipping, is_found, missing };
        read(&mut table)?;
        table.missing.filter(|_| !table.is_found).map_or(Ok(()), Err)
    }

    /// Sets a cell of the current row. `column` counts from 0.
    fn set(&mut self, column: usize, text: &str) -> Result<(), Refusal> {
        if text.is_empty() {
            return Ok(());
        }
        if column >= limits::SHEET_COLUMNS_MAX {
            return Err(Refusal::TooLarge {
                what: "sheet",
                max: format!("{} columns", limits::SHEET_COLUMNS_MAX),
            });
        }
        self.row_bytes += text.len();
        check_size("row", self.row_bytes, limits::XML_BYTES_MAX)?;
        self.row.resize(self.row.len().max(column + 1), String::new());
        self.row[column] = text.replace(char::from(base::RECORD_BOUNDARY), "\n");
        Ok(())
    }

    /// Writes the current row `count` times, starting at row `number`, which counts from 0.
    fn end_row(&mut self, number: usize, count: usize) -> Result<(), Refusal> {
        let (row, bytes) = (std::mem::take(&mut self.row), std::mem::take(&mut self.row_bytes));
        if row.is_empty() {
            return Ok(());
        }
        // Empty rows matter only for the row numbers in the names of texts.
        if matches!(self.output, Output::Column(..)) {
            (self.rows..number).try_for_each(|_| self.write(&[], 0))?;
        }
        (0..count).try_for_each(|_| self.write(&row, bytes))
    }

    fn write(&mut self, row: &[String], bytes: usize) -> Result<(), Refusal> {
        self.budget.charge(bytes + (row.len() + 1) * OVERHEAD_BYTES)?;
        self.rows = self.rows.saturating_add(1);
        match &mut self.output {
            Output::AllCells(out) => {
                for cell in row {
                    if !cell.is_empty() {
                        out.push(cell)?;
                        out.end_record();
                    }
                    out.push("\t")?;
                }
                out.end_line()?;
            }
            Output::Column(..) if self.is_skipping => {}
            Output::Column(name, cells) => {
                match self.column.get_or_insert_with(|| Column::new(name)).take(row, *cells) {
                    Err(Refusal::NoColumn { .. }) => self.is_skipping = true,
                    taken => taken?,
                }
            }
        }
        Ok(())
    }

    fn end_sheet(&mut self) {
        (self.rows, self.is_skipping) = (0, false);
        let Output::Column(name, _) = self.output else { return };
        match self.column.take().unwrap_or_else(|| Column::new(name)).end() {
            Ok(()) => self.is_found = true,
            Err(refusal) => self.missing = self.missing.take().or(Some(refusal)),
        }
    }
}

/// Appends to a cell's text, which may consist of any number of XML nodes.
fn append(cell: &mut String, text: &str) -> Result<(), Refusal> {
    check_size("cell", cell.len() + text.len(), limits::XML_BYTES_MAX)?;
    cell.push_str(text);
    Ok(())
}

/// Excel's table of distinct strings, to which cells refer by index. They share one allocation.
#[derive(Default)]
struct SharedStrings {
    text: String,
    ends: Vec<u32>,
}

impl SharedStrings {
    fn push(&mut self, text: &str) -> Result<(), Refusal> {
        let bytes = self.text.len() + text.len() + size_of_val(self.ends.as_slice());
        check_size("workbook's distinct cell texts", bytes, limits::FILE_BYTES_MAX)?;
        self.text.push_str(text);
        self.ends.push(self.text.len() as u32);
        Ok(())
    }

    fn get(&self, at: usize) -> &str {
        let Some(end) = self.ends.get(at) else { return "" };
        let start = at.checked_sub(1).map_or(0, |previous| self.ends[previous]);
        &self.text[start as usize..*end as usize]
    }
}
