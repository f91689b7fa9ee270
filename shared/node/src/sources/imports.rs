//! The rows of a table are stored one by one, so its first row says that the import is under way until the last has its fields.

use super::tables::file_of_row;
use super::{IMPORTING, Sources, may_be_one_table};
use crate::state_machine::Document;
use base::ids::DocumentId;
use base::limits;
use std::collections::BTreeMap;
use std::fmt;

/// An import that is running, or was interrupted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Import {
    /// The value that the rows get for the field [`TABLE`](super::TABLE).
    pub table: String,
    /// The number of its rows, or 0 if that is not known yet.
    pub rows: usize,
}

impl Import {
    /// The import of a table with this many rows.
    pub fn new(table: String, rows: usize) -> Import {
        Import { table, rows }
    }

    fn parse(value: &str) -> Option<Import> {
        let (rows, table) = value.split_once(' ')?;
        Some(Import { table: table.to_owned(), rows: rows.parse().ok()? })
    }

    /// Whether these rows would be of the same table. A long name has lost its start.
    pub fn is_of(&self, table: &str) -> bool {
        let is_cut = self.to_string().len() + 4 > limits::FIELD_VALUE_BYTES_MAX;
        may_be_one_table(&self.table, table) || is_cut && table.ends_with(&self.table)
    }
}

impl fmt::Display for Import {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rows = format!("{} ", self.rows);
        let excess = (rows.len() + self.table.len()).saturating_sub(limits::FIELD_VALUE_BYTES_MAX);
        write!(f, "{rows}{}", &self.table[self.table.ceil_char_boundary(excess)..])
    }
}

/// The rows of one table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoredTable {
    /// Its file, sheet and column.
    pub source: String,
    /// Its texts.
    pub rows: Vec<DocumentId>,
    /// Set while some rows are missing, or lack their fields.
    pub import: Option<Import>,
}

impl<'a> Sources<'a> {
    /// The unfinished imports, each with its first row.
    pub fn imports(&self) -> Vec<(&'a Document, Import)> {
        let import =
            |text: &&'a Document| Some((*text, Import::parse(self.fields_of(text).get(IMPORTING)?)?));
        self.texts.iter().filter_map(import).collect()
    }

    /// The tables among some texts. A single text is none, unless more are to come.
    pub fn tables(&self, texts: impl Iterator<Item = &'a Document>) -> Vec<StoredTable> {
        let imports = self.imports();
        let mut tables = BTreeMap::<&str, StoredTable>::new();
        for text in texts {
            let import = imports.iter().find(|(first, import)| self.is_imported(text, first, import));
            let import = import.map(|(_, import)| import);
            let Some(source) = import.map(|import| import.table.as_str()).or(self.table_of(text)) else {
                continue;
            };

            let new = || StoredTable { source: source.to_owned(), rows: Vec::new(), import: import.cloned() };
            tables.entry(source).or_insert_with(new).rows.push(text.id);
        }
        tables.into_values().filter(|table| table.rows.len() > 1 || table.import.is_some()).collect()
    }

    /// Whether a text is of the table that is being imported, starting with the row `first`.
    pub fn is_imported(&self, text: &Document, first: &Document, import: &Import) -> bool {
        let fields = self.fields_of(text);
        if let Some(table) = fields.get(super::TABLE) {
            return import.is_of(table);
        }

        // The latest rows have no fields yet.
        let member = |text: &Document| text.by.as_ref().map(|by| by.id);
        let kind = |text: &'_ Document| text.origin.as_ref().map(|origin| origin.kind.clone());
        let naming = |text: &'_ Document| (file_of_row(text).map(str::to_owned), text.name.contains('.'));
        let is_like_first = text.added_at >= first.added_at
            && member(text) == member(first)
            && kind(text) == kind(first)
            && naming(text) == naming(first);
        text.id == first.id || fields.is_empty() && is_like_first
    }

    /// The same, if that is no guess. A row without fields that is named after a cell could be any text.
    pub fn is_certainly_imported(&self, text: &Document, first: &Document, import: &Import) -> bool {
        let is_known = !self.fields_of(text).is_empty() || file_of_row(text).is_some();
        is_known && text.added_at >= first.added_at && self.is_imported(text, first, import)
    }
}
