//! Reads a table as the user has chosen.

use bridge::files::Choice;
use texts::{Encoding, Extraction, Genre, Options, Remark, TextColumn};

/// A smaller file is previewed with all its rows, since it may be a table of fields.
const WHOLE_BYTES_MAX: f64 = 4e6;

pub fn parse(json: Option<&str>) -> Choice {
    json.and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default()
}

pub fn extraction(choice: &Choice, encoding: Option<&str>) -> Extraction {
    let encoding = encoding.and_then(|label| Encoding::for_label(label.as_bytes()));
    let column = choice.column.clone().map(|name| TextColumn { name, by_row: choice.by_row });
    Extraction::new(Options { encoding, column }, choice.sheet.clone())
        .with_genre(choice.genre.as_deref().and_then(Genre::named))
}

/// The wanted fields of a text.
pub fn fields(choice: &Choice, cells: Vec<(String, String)>) -> Vec<(String, String)> {
    cells.into_iter().filter_map(|(header, value)| Some((field_of(choice, &header)?, value))).collect()
}

/// The name of a column's field, if it is wanted.
pub fn field_of(choice: &Choice, header: &str) -> Option<String> {
    // In nested data, the columns next to the text lose their common path.
    let is_common = |start: &str| {
        start.ends_with('.') && choice.column.as_ref().is_some_and(|column| column.starts_with(start))
    };
    let is_this =
        |path: &str| path.strip_suffix(header).is_some_and(|start| start.is_empty() || is_common(start));
    // A group's headers have single spaces in place of line breaks and the like.
    let is_spaced_alike = |name: &str| name.split_whitespace().eq(header.split_whitespace());

    let is_among = |paths: &Vec<String>| paths.iter().any(|path| is_this(path) || is_spaced_alike(path));
    let is_wanted = choice.only.as_ref().is_none_or(is_among) && !is_among(&choice.left_out);
    is_wanted.then(|| header.to_owned())
}

/// Whether a file is large, and has a name that only tables have.
pub fn is_long_table(name: &str, file_bytes: f64) -> bool {
    let extension = name.rsplit_once('.').map(|(_, end)| end.to_ascii_lowercase()).unwrap_or_default();
    file_bytes > WHOLE_BYTES_MAX && ["csv", "tsv", "jsonl", "ndjson", "xlsx"].contains(&extension.as_str())
}

pub fn rows_to_preview(file_bytes: f64) -> usize {
    if file_bytes <= WHOLE_BYTES_MAX { base::limits::DOCUMENTS_MAX } else { texts::Preview::ROWS }
}

/// Whether a text with this warning has columns to choose from.
pub fn asks_for_column(note: &Remark) -> bool {
    matches!(
        note,
        Remark::Table | Remark::Chat | Remark::Annotations | Remark::Play | Remark::OneColumn { .. }
    )
}
