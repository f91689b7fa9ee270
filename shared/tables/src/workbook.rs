//! Writes .xlsx workbooks. Rows beyond Excel's limit continue on further worksheets, and text beyond its limit on a cell is
//! truncated.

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

/// Writes a word list, and its totals on the last worksheet.
pub fn write<'a>(
    report: &CountReport,
    rows: impl Iterator<Item = Row<'a>>,
    out: impl io::Write + Send,
) -> Result<(), XlsxError> {
    let mut workbook = Workbook::new();
    let heading = Format::new().set_bold();
    let entries = if report.sequence.is_some() { "phrases" } else { "words" };
    let columns = head(report).into_iter().zip([30, 12, 12]).collect::<Vec<_>>();
    let sheets = write_rows(&mut workbook, entries, &columns, rows, |sheet, row, (word, count)| {
        write_text(sheet, row, 0, &String::from_utf8_lossy(&word))?;
        sheet
            .write_number(row, 1, count as f64)?
            .write_number(row, 2, per_million(count, report.total))
            .map(drop)
    })?;
    write_about(workbook.add_worksheet(), report, (entries, sheets), &heading)?;
    workbook.save_to_writer(out)
}

/// Writes a workbook with these rows only, under the header of `table`.
pub fn write_sheet(
    table: &Sheet<'_>,
    rows: impl Iterator<Item = impl AsRef<[Cell]>>,
    about: &[[String; 2]],
    out: impl io::Write + Send,
) -> Result<(), XlsxError> {
    let mut workbook = Workbook::new();
    let before = Format::new().set_align(FormatAlign::Right);
    let columns = table.head.iter().copied().zip(widths(table)).collect::<Vec<_>>();
    write_rows(&mut workbook, table.name, &columns, rows, |sheet, row, cells| {
        for (column, cell) in (0..).zip(cells.as_ref()) {
            match cell {
                // The first column only names its row. In the others, a text that is cut short would be a loss.
                Cell::Text(text) if column > 0 && text.encode_utf16().nth(CELL_MAX).is_some() => {
                    return Err(XlsxError::MaxStringLengthExceeded);
                }
                Cell::Text(text) => write_text(sheet, row, column, text)?,
                Cell::Before(text) => {
                    sheet.write_string_with_format(row, column, truncate_cell(text), &before)?;
                }
                Cell::Number(number) => drop(sheet.write_number(row, column, *number)?),
                Cell::Empty => {}
            }
        }
        Ok(())
    })?;
    if !about.is_empty() {
        let sheet = workbook.add_worksheet().set_name(base::ABOUT_SHEET)?.set_column_width(0, 20)?;
        for (row, [label, text]) in (0..).zip(about) {
            write_text(sheet, row, 0, label).and_then(|()| write_text(sheet, row, 1, text))?;
        }
    }
    workbook.save_to_writer(out)
}

/// Writes the rows on the worksheets `name`, `name 2` and so on, and returns their number. `columns`: headings and widths.
fn write_rows<R>(
    workbook: &mut Workbook,
    name: &str,
    columns: &[(&str, usize)],
    rows: impl Iterator<Item = R>,
    write_row: impl Fn(&mut Worksheet, u32, R) -> Result<(), XlsxError>,
) -> Result<usize, XlsxError> {
    let (mut rows, mut sheets, heading) = (rows.peekable(), 0, Format::new().set_bold());
    while sheets == 0 || rows.peek().is_some() {
        sheets += 1;
        let sheet = add_sheet(workbook)?;
        sheet.set_name(if sheets == 1 { name.to_owned() } else { format!("{name} {sheets}") })?;
        sheet.set_freeze_panes(1, 0)?;
        for (column, (name, width)) in (0..).zip(columns) {
            sheet.set_column_width(column, *width as f64)?;
            sheet.write_string_with_format(0, column, *name, &heading)?;
        }
        (1..).zip(rows.by_ref().take(ROWS_MAX)).try_for_each(|(at, row)| write_row(sheet, at, row))?;
    }
    Ok(sheets)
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
    (entries, sheets): (&str, usize),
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
    if sheets > 1 {
        let note = format!("A sheet ends at row 1,048,576, so the {entries} are on {sheets} sheets.");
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
