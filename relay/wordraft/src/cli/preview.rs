//! `wordraft preview`: what is understood of files, before anything is counted.

use super::failure::Failure;
use super::output::{Output, first_columns, printable};
use super::size::{counted, thousands};
use super::text_table::{self, left, right, word};
use super::{input, reading};
use local::Settings;
use std::path::PathBuf;
use texts::{Annotation, Column, Encoding, Genre, Options, Preview, PreviewedText, Table, TextColumn};

/// Fits on a line of a terminal.
const EXAMPLES_COLUMNS: usize = 70;
const RECORDS_COLUMNS: usize = 110;

/// Show what is understood of files: their kind, sheets, columns and first records
///
/// Nothing is counted or stored, and no cluster is needed.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Files, directories, or patterns such as 'docs/**/*.csv'; - reads standard input
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Number of records to show of each table
    #[arg(long, value_name = "N", default_value_t = Preview::ROWS)]
    records: usize,
    /// Show only the tables with this column, as a count would read them
    #[arg(long, value_name = "NAME")]
    column: Option<String>,
    /// Show only this sheet of workbooks, by name or number
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// Encoding of plain texts, such as windows-1251, if it is not detected correctly
    #[arg(long, value_name = "NAME", value_parser = reading::encoding)]
    encoding: Option<&'static Encoding>,
    /// Show the files as a count would read them with --as transcript or --as prose
    #[arg(long = "as", value_name = "KIND", value_parser = |name: &str| Genre::named(name).ok_or("use transcript or prose"))]
    genre: Option<Genre>,
}

pub fn run(
    Arguments { files, records, column, sheet, encoding, genre }: Arguments,
    output: &mut Output,
) -> Result<(), Failure> {
    let options = Options { encoding, column: column.map(|name| TextColumn { name, by_row: false }) };
    let settings = Settings { reading: Some(options), ..Settings::default() };
    let (previews, refused) =
        input::read("reading", input::all(files)?, reading::Local { settings, sheet, genre }, |files| {
            files.preview(records)
        })?;
    if output.is_json() {
        output.json(&serde_json::json!({ "files": previews }))?;
        return reading::check_refused(&refused);
    }
    let mut is_first = true;
    for Preview { texts, more, refused, .. } in &previews {
        for text in texts {
            if !std::mem::take(&mut is_first) {
                output.line("")?;
            }
            write_text(text, output)?;
        }
        if *more > 0 {
            output.line(format_args!("\nand {} more", counted(*more as u64, "text")))?;
        }
        refused.iter().try_for_each(|why| output.line(format_args!("Left out: {}", printable(why))))?;
    }
    reading::check_refused(&refused)
}

fn write_text(text: &PreviewedText, output: &mut Output) -> Result<(), Failure> {
    let kind = if text.is_table && text.kind == texts::Kind::Plain.as_str() { "table" } else { &text.kind };
    let encoding = text.encoding.as_ref().map_or(String::new(), |encoding| format!(", {encoding}"));
    output.line(format_args!("{}: {kind}{encoding}", output.bold(printable(&text.name))))?;
    if !text.sheets.is_empty() {
        let names = text
            .sheets
            .iter()
            .map(|sheet| sheet.name.clone() + if sheet.is_hidden { " (hidden)" } else { "" });
        output.line(format_args!("Sheets: {}", printable(&names.collect::<Vec<_>>().join(", "))))?;
    }
    if !text.start.is_empty() {
        output.line(format_args!("Begins: {}", first_columns(&printable(&text.start), RECORDS_COLUMNS)))?;
    }
    for Annotation { name, start, .. } in &text.annotations {
        let line = format!("With --column {}: {}", quoted(name), printable(start));
        output.line(first_columns(&line, RECORDS_COLUMNS))?;
    }
    text.notes.iter().try_for_each(|note| output.line(format_args!("Note: {}", printable(note))))?;
    text.tables.iter().try_for_each(|table| write_table(table, output))?;
    let likeliest = text.tables.first().filter(|_| text.is_table);
    let Some((table, column)) =
        likeliest.and_then(|table| Some((table, table.columns.get(table.text_column?)?)))
    else {
        return Ok(());
    };
    let sheet =
        if text.sheets.len() > 1 { format!("--sheet {} ", quoted(&table.name)) } else { String::new() };
    output.line(format_args!("\nThe text is probably in: {sheet}--column {}", quoted(&column.name)))
}

fn write_table(table: &Table, output: &mut Output) -> Result<(), Failure> {
    let name = if table.name.is_empty() { String::new() } else { format!(" in {}", printable(&table.name)) };
    output.line(format_args!("\n{}{name}", counted(table.records as u64, "record")))?;
    let columns = table.columns.iter().map(
        |Column { name, label, filled, examples, field_type, is_ambiguous, .. }| {
            let name = if label.is_empty() { name.clone() } else { format!("{name} ({label})") };
            let examples = first_columns(&printable(&examples.join(" | ")), EXAMPLES_COLUMNS);
            [
                left("column", first_columns(&printable(&name), EXAMPLES_COLUMNS)),
                left("type", if *is_ambiguous { "date (ambiguous)" } else { field_type.as_str() }),
                right("filled", thousands(*filled as u64)),
                left("examples", examples),
            ]
        },
    );
    text_table::write(columns, "It has no columns.", output)?;
    // As many columns as fit, the likeliest among them.
    let width = |at: &usize| {
        table
            .rows
            .iter()
            .map(|row| &row[*at])
            .chain([&table.columns[*at].name])
            .map(|cell| cell.chars().count())
            .max()
    };
    let mut room = RECORDS_COLUMNS - text_table::WORD_COLUMNS_MAX;
    let fits = |at: &usize| {
        let needed = width(at).unwrap_or(0).min(text_table::WORD_COLUMNS_MAX) + 2;
        table.text_column == Some(*at) || room.checked_sub(needed).map(|left| room = left).is_some()
    };
    let shown: Vec<usize> = (0..table.columns.len()).filter(fits).collect();
    if table.rows.is_empty() {
        return Ok(());
    }
    output.line("")?;
    let rows = table
        .rows
        .iter()
        .map(|row| shown.iter().map(|at| word(&table.columns[*at].name, &row[*at])).collect::<Vec<_>>());
    text_table::write(rows, "", output)
}

/// For a POSIX shell.
fn quoted(name: &str) -> String {
    let is_bare = name.chars().all(|letter| letter.is_alphanumeric() || "._-".contains(letter))
        && !name.starts_with('-');
    printable(&if is_bare { name.to_owned() } else { format!("'{}'", name.replace('\'', "'\\''")) })
}
