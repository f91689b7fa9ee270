//! How the user wants a table to be read.

use node::state_machine::{FIELD_NAME_BYTES_MAX, FIELDS_MAX, TextFields, check_fields};
use serde::{Deserialize, Serialize};
use texts::{Encoding, Extraction, Note, Options, TextColumn};

/// A smaller file is previewed with all its rows, since it may be a table of fields.
const WHOLE_BYTES_MAX: f64 = 4e6;

/// It travels as JSON, so that the page's first download needs no code for it. The default is all cells as one text.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Choice {
    pub sheet: Option<String>,
    pub column: Option<String>,
    pub by_row: bool,
    /// The columns that are not wanted as fields.
    pub left_out: Vec<String>,
    /// If set, no other columns become fields. Further sheets can have columns that the user has not seen.
    pub only: Option<Vec<String>>,
}

impl Choice {
    pub fn extraction(&self, encoding: Option<&'static Encoding>) -> Extraction {
        let column = self.column.clone().map(|name| TextColumn { name, by_row: self.by_row });
        Extraction::new(Options { encoding, column }, self.sheet.clone())
    }

    /// The wanted fields of a text that the cluster can store.
    pub fn fields(&self, cells: Vec<(String, String)>) -> TextFields {
        let is_left_out = |name: &str| {
            // In nested data, the columns beside the text lose their common path.
            self.left_out.iter().any(|path| {
                path.strip_suffix(name).is_some_and(|start| {
                    start.is_empty()
                        || start.ends_with('.')
                            && self.column.as_ref().is_some_and(|column| column.starts_with(start))
                })
            })
        };
        let wanted = cells
            .into_iter()
            .filter(|(name, _)| {
                !is_left_out(name) && self.only.as_ref().is_none_or(|only| only.contains(name))
            })
            .map(|(name, value)| (field_name(&name), value));
        wanted.filter(|field| check_fields(&[field.clone()].into()).is_ok()).take(FIELDS_MAX).collect()
    }
}

/// A header as the name of a field. A survey's headers are whole questions.
pub fn field_name(header: &str) -> String {
    let name =
        header.replace(['=', '<', '>', '!', '&', ','], " ").split_whitespace().collect::<Vec<_>>().join(" ");
    if name.len() <= FIELD_NAME_BYTES_MAX {
        return name;
    }
    // The questions of a grid differ only at their ends.
    let half = (FIELD_NAME_BYTES_MAX - "…".len()) / 2;
    format!(
        "{}…{}",
        &name[..name.floor_char_boundary(half)],
        &name[name.ceil_char_boundary(name.len() - half)..]
    )
}

pub fn rows_to_preview(file_bytes: f64) -> usize {
    if file_bytes <= WHOLE_BYTES_MAX { base::limits::DOCUMENTS_MAX } else { texts::Preview::ROWS }
}

/// Whether a text with this warning has columns to choose from.
pub fn asks_for_column(note: &Note) -> bool {
    matches!(note, Note::Table | Note::Chat | Note::Annotations | Note::OneColumn { .. })
}
