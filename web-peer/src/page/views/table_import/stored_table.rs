//! Finds the stored table of which a file may be the next export, so that the dialog starts from the same choices.
//!
//! This only presets controls that the user sees. Whether the file replaces that table is asked afterwards.

use crate::page::state::model::Model;
use api::TableShare;
use std::collections::BTreeSet;
use texts::{PreviewedText, Table};

/// The choices with which a stored table was imported, in terms of a new file.
#[derive(Clone, PartialEq)]
pub struct Earlier {
    pub name: String,
    pub rows: usize,
    /// The position of its sheet among the file's tables.
    pub table: usize,
    pub text_column: usize,
    pub fields: BTreeSet<usize>,
}

fn position_of(table: &Table, header: &str) -> Option<usize> {
    table.columns.iter().position(|column| column.field_name().to_lowercase() == header.to_lowercase())
}

impl Earlier {
    /// A table with the file's name comes first. Any other must have all its columns in the file.
    pub fn find(model: &Model, file: &str, text: &PreviewedText) -> Option<Earlier> {
        let mut found = Vec::new();
        for share in model.summary.iter().flat_map(|summary| &summary.tables) {
            let Some(stored) = model.documents.get(&share.id) else { continue };
            let Some(earlier) = Earlier::of(share, &stored.name, text) else { continue };
            let has_all_columns = !share.columns.is_empty() && earlier.fields.len() == share.columns.len();
            if stored.name == file || has_all_columns {
                found.push(((stored.name == file, stored.added_at), earlier));
            }
        }
        found.into_iter().max_by_key(|(preference, _)| *preference).map(|(_, earlier)| earlier)
    }

    fn of(share: &TableShare, name: &str, text: &PreviewedText) -> Option<Earlier> {
        let is_its_sheet = |table: &Table| share.sheet.as_ref() == Some(&table.name);
        let at = text.tables.iter().position(is_its_sheet).unwrap_or(0);
        let table = text.tables.get(at)?;
        Some(Earlier {
            name: name.to_owned(),
            rows: share.rows,
            table: at,
            text_column: position_of(table, share.text_columns.first()?)?,
            fields: share.columns.iter().filter_map(|header| position_of(table, header)).collect(),
        })
    }
}
