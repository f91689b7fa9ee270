//! Reads a table as the user has chosen.

use bridge::files::{Choice, field_name};
use node::state_machine::{FIELDS_MAX, TextFields, check_fields};
use texts::{Encoding, Extraction, Note, Options, TextColumn};

/// A smaller file is previewed with all its rows, since it may be a table of fields.
const WHOLE_BYTES_MAX: f64 = 4e6;

pub fn extraction(choice: &Choice, encoding: Option<&'static Encoding>) -> Extraction {
    let column = choice.column.clone().map(|name| TextColumn { name, by_row: choice.by_row });
    Extraction::new(Options { encoding, column }, choice.sheet.clone())
}

/// The wanted fields of a text that the cluster can store.
pub fn fields(choice: &Choice, cells: Vec<(String, String)>) -> TextFields {
    let is_left_out = |name: &str| {
        // In nested data, the columns next to the text lose their common path.
        choice.left_out.iter().any(|path| {
            path.strip_suffix(name).is_some_and(|start| {
                start.is_empty()
                    || start.ends_with('.')
                        && choice.column.as_ref().is_some_and(|column| column.starts_with(start))
            })
        })
    };
    let wanted = cells
        .into_iter()
        .filter(|(name, _)| !is_left_out(name) && choice.only.as_ref().is_none_or(|only| only.contains(name)))
        .map(|(name, value)| (field_name(&name), value));
    wanted.filter(|field| check_fields(&[field.clone()].into()).is_ok()).take(FIELDS_MAX).collect()
}

pub fn rows_to_preview(file_bytes: f64) -> usize {
    if file_bytes <= WHOLE_BYTES_MAX { base::limits::DOCUMENTS_MAX } else { texts::Preview::ROWS }
}

/// Whether a text with this warning has columns to choose from.
pub fn asks_for_column(note: &Note) -> bool {
    matches!(note, Note::Table | Note::Chat | Note::Annotations | Note::OneColumn { .. })
}
