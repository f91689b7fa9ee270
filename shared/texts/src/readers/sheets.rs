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

use crate::input::unpack::{Budget, check_size};
use crate::input::{Refusal, Remark};
use crate::readers::html;
use crate::records::leftovers::is_error;
use crate::records::writer::TextWriter;
use crate::records::{FileTexts, Grid, Merge, Records};
use base::limits;

const WHAT: &str = "spreadsheet";

/// What a row or cell costs in the decompression budget in addition to its text.
const OVERHEAD_BYTES: usize = 4;

/// Runs a format's reader, for all cells or for records.
pub fn read(
    output: FileTexts<'_, '_>,
    read: impl FnOnce(&mut Table<'_, '_>) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let (budget, sheet) = (output.budget(), output.sheet());
    if output.wants_records() {
        return output.records(|records| Table::fill(None, records, budget, read));
    }
    output.whole_with(true, |out, permit| {
        let mut nowhere = ();
        let mut records = Records::new(None, sheet, &mut nowhere, Some(permit), html::visible_text);
        Table::fill(Some(out), &mut records, budget, read)?;
        let findings = records.into_findings();
        findings.check(None, sheet)?;
        let sheets = (sheet.is_none() && findings.sheets_with_rows > 1)
            .then(|| Remark::SeveralSheets { names: findings.sheet_names() });
        let errors = findings.notes.iter().filter(|note| matches!(note, Remark::Leftovers(_))).cloned();
        Ok(crate::records::table_notes(&findings.columns).into_iter().chain(sheets).chain(errors).collect())
    })
}

/// Assembles cells into rows. Only the current row is held in memory.
///
/// Shared strings, repeat counts and omitted cells are all forms of compression, so rows count against the budget.
pub struct Table<'a, 'b> {
    /// Receives all cells. The grid then only finds the header.
    whole: Option<&'a mut dyn Whole>,
    grid: Grid<'a, 'b>,
    budget: Budget,
    row: Vec<String>,
    row_bytes: usize,
    pub is_row_hidden: bool,
    is_skipping: bool,
}

trait Whole {
    fn row(&mut self, cells: &[String]) -> std::io::Result<()>;
}

impl Whole for TextWriter<'_> {
    fn row(&mut self, cells: &[String]) -> std::io::Result<()> {
        for cell in cells {
            if !cell.is_empty() {
                self.push(cell)?;
                self.end_record();
            }
            self.push("\t")?;
        }
        self.end_line()
    }
}

impl<'a, 'b> Table<'a, 'b> {
    fn fill(
        whole: Option<&'a mut dyn Whole>,
        records: &'a mut Records<'b>,
        budget: Budget,
        read: impl FnOnce(&mut Self) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        let (row, row_bytes, is_row_hidden, is_skipping) = Default::default();
        let mut table =
            Table { whole, grid: Grid::new(records), budget, row, row_bytes, is_row_hidden, is_skipping };
        read(&mut table)?;
        table.grid.end_table()
    }

    /// Returns whether its cells are needed.
    pub fn begin_sheet(&mut self, name: &str, is_hidden: bool) -> Result<bool, Refusal> {
        self.grid.end_table()?;
        self.is_skipping = !self.grid.records.begin_sheet(name, is_hidden);
        Ok(!self.is_skipping)
    }

    /// Whether it matters which cells are merged. A text of all cells has each of them once.
    pub fn wants_merges(&self) -> bool {
        self.whole.is_none() && !self.is_skipping
    }

    /// Call it in the order of the rows, and before the row in which the merged cell begins has ended.
    pub fn merge(&mut self, merge: Merge) -> Result<(), Refusal> {
        if self.wants_merges() && merge.rows > 1 {
            // They wait in memory for their rows.
            self.budget.charge(size_of::<Merge>())?;
            self.grid.merge(merge);
        }
        Ok(())
    }

    /// Sets a cell of the current row. `column` counts from 0.
    pub fn set(&mut self, column: usize, text: &str) -> Result<(), Refusal> {
        if text.is_empty() {
            return Ok(());
        }
        if column >= limits::SHEET_COLUMNS_MAX {
            return Err(Refusal::TooLarge {
                what: "sheet",
                max: format!("{} columns", limits::SHEET_COLUMNS_MAX),
            });
        }
        if is_error(text) {
            if !self.is_skipping {
                self.grid.records.missing_value(text);
            }
            return Ok(());
        }
        self.row_bytes += text.len();
        check_size("row", self.row_bytes, limits::XML_BYTES_MAX)?;
        self.row.resize(self.row.len().max(column + 1), String::new());
        self.row[column] = text.replace(char::from(base::RECORD_BOUNDARY), "\n");
        Ok(())
    }

    /// Writes the current row `count` times, starting at row `number`, which counts from 0.
    pub fn end_row(&mut self, number: usize, count: usize) -> Result<(), Refusal> {
        let (row, bytes) = (std::mem::take(&mut self.row), std::mem::take(&mut self.row_bytes));
        if row.is_empty() {
            return Ok(());
        }
        for at in 0..count {
            self.budget.charge(bytes + (row.len() + 1) * OVERHEAD_BYTES)?;
            if self.is_skipping {
                break;
            }
            if self.whole.is_none() || !self.grid.has_header() {
                self.grid.row(number.saturating_add(at).saturating_add(1), &row, self.is_row_hidden)?;
            }
            self.whole.iter_mut().try_for_each(|whole| whole.row(&row))?;
        }
        Ok(())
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
