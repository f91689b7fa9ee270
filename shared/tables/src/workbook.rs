//! Writes .xlsx workbooks. Data beyond Excel's limits on rows and cell length is truncated, so the export still
//! succeeds.

use super::{Cell, Row, Sheet, head};
use measures::per_million;
use rust_xlsxwriter::{Format, FormatAlign, Workbook, Worksheet, XlsxError};
use std::io;
use words::CountReport;

/// The maximum number of rows in a worksheet, excluding the header.
pub const ROWS_MAX: usize = 1_048_575;
/// The maximum length of a cell, in UTF-16 code units.
const CELL_MAX: usize = 32_767;
/// The maximum column width, in characters.
const WIDTH_MAX: usize = 60;

/// Writes a word list on one worksheet and its totals on another.
pub fn write<'a>(
    report: &CountReport,
    mut rows: impl Iterator<Item = Row<'a>>,
    out: impl io::Write + Send,
) -> Result<(), XlsxError> {
    let mut workbook = Workbook::new();
    let heading = Format::new().set_bold();
    let sheet = add_sheet(&mut workbook)?;
    let entries = if report.sequence.is_some() { "phrases" } else { "words" };
    sheet.set_name(entries)?.set_column_width(0, 30)?.set_freeze_panes(1, 0)?;
    for (column, name) in (0..).zip(head(report)) {
        sheet.write_string_with_format(0, column, name, &heading)?;
    }
    for (row, (word, count)) in (1..).zip(rows.by_ref().take(ROWS_MAX)) {
        write_text(sheet, row, 0, &String::from_utf8_lossy(&word))?;
        sheet.write_number(row, 1, count as f64)?;
        sheet.write_number(row, 2, per_million(count, report.total))?;
    }
    write_about(workbook.add_worksheet(), report, (entries, rows.count()), &heading)?;
    workbook.save_to_writer(out)
}

/// Writes a workbook with a single worksheet.
pub fn write_sheet(table: &Sheet<'_>, out: impl io::Write + Send) -> Result<(), XlsxError> {
    let mut workbook = Workbook::new();
    let heading = Format::new().set_bold();
    let before = Format::new().set_align(FormatAlign::Right);
    let sheet = add_sheet(&mut workbook)?;
    sheet.set_name(table.name)?.set_freeze_panes(1, 0)?;
    for (column, (name, width)) in (0..).zip(table.head.iter().zip(widths(table))) {
        sheet.set_column_width(column, width as f64)?;
        sheet.write_string_with_format(0, column, *name, &heading)?;
    }
    for (row, cells) in (1..).zip(table.rows.iter().take(ROWS_MAX)) {
        for (column, cell) in (0..).zip(cells) {
            match cell {
                Cell::Text(text) => write_text(sheet, row, column, text)?,
                Cell::Before(text) => {
                    sheet.write_string_with_format(row, column, truncate_cell(text), &before)?;
                }
                Cell::Number(number) => drop(sheet.write_number(row, column, *number)?),
                Cell::Empty => {}
            }
        }
    }
    workbook.save_to_writer(out)
}

/// Adds a worksheet that spills to a temporary file, so rows must be written in order.
fn add_sheet(workbook: &mut Workbook) -> Result<&mut Worksheet, XlsxError> {
    #[cfg(not(target_family = "wasm"))]
    let sheet = workbook.add_worksheet_with_constant_memory()?;
    // Wasm has no temporary files, so the worksheet stays in memory.
    #[cfg(target_family = "wasm")]
    let sheet = workbook.add_worksheet();
    Ok(sheet)
}

/// Returns each column's width in characters.
fn widths(table: &Sheet<'_>) -> impl Iterator<Item = usize> {
    let width = |cell: &Cell| match cell {
        Cell::Text(text) | Cell::Before(text) => text.chars().count(),
        Cell::Number(_) | Cell::Empty => 0,
    };
    table.head.iter().enumerate().map(move |(column, name)| {
        let cells = table.rows.iter().filter_map(|row| row.get(column)).map(width);
        // Add padding for capitals and bold text, which are wider.
        cells.chain([name.len()]).max().unwrap_or_default().clamp(8, WIDTH_MAX) + 2
    })
}

/// Writes a string cell, which is never interpreted as a number or formula.
fn write_text(sheet: &mut Worksheet, row: u32, column: u16, text: &str) -> Result<(), XlsxError> {
    sheet.write_string(row, column, truncate_cell(text)).map(drop)
}

/// Truncates `text` to [`CELL_MAX`].
fn truncate_cell(text: &str) -> String {
    let mut units = 0;
    let fits = |letter: &char| {
        units += letter.len_utf16();
        units <= CELL_MAX
    };
    text.chars().take_while(fits).collect()
}

fn write_about(
    sheet: &mut Worksheet,
    report: &CountReport,
    (entries, left_out): (&str, usize),
    heading: &Format,
) -> Result<(), XlsxError> {
    sheet.set_name("about")?.set_column_width(0, 30)?;
    write_text(sheet, 0, 0, &format!("{}: {}", report.mode, report.description()))?;
    let mut row = 2;
    let by_space = report.total_by_space.map(|words| ("words by space, as word processors count", words));
    let others = [("different", report.unique), ("lines", report.lines), ("bytes", report.bytes)];
    let names = ["characters with spaces", "characters without spaces"];
    let both = |counts: Option<words::CharacterCounts>| {
        counts.into_iter().flat_map(|counts| [counts.with_spaces, counts.without_spaces])
    };
    let characters = names.into_iter().zip(both(report.characters));
    for (name, number) in
        [(entries, report.total)].into_iter().chain(by_space).chain(others).chain(characters)
    {
        sheet.write_string(row, 0, name)?.write_number(row, 1, number as f64)?;
        row += 1;
    }
    if left_out > 0 {
        let note = format!("{left_out} more {entries} do not fit into a sheet; a .csv file has all");
        write_text(sheet, row, 0, &note)?;
    }
    if report.per_document.is_empty() {
        return Ok(());
    }
    row += 1;
    let has_characters = report.per_document.iter().any(|text| text.characters.is_some());
    let names = names.into_iter().filter(|_| has_characters);
    for (column, name) in (0..).zip(["text", entries, "different", "lines", "bytes"].into_iter().chain(names))
    {
        sheet.write_string_with_format(row, column, name, heading)?;
    }
    for text in report.per_document.iter().take(ROWS_MAX - row as usize) {
        row += 1;
        write_text(sheet, row, 0, text.name.as_deref().unwrap_or("(deleted)"))?;
        let numbers = [text.total, text.unique, text.lines, text.bytes];
        for (column, number) in (1..).zip(numbers.into_iter().chain(both(text.characters))) {
            sheet.write_number(row, column, number as f64)?;
        }
    }
    Ok(())
}
