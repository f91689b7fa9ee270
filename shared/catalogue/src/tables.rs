//! Tables. Each is one text of the catalogue, with a source, fields and a place like any other. Its rows are in blocks, and only their
//! latest edits are here.

use crate::{Catalogue, Reading, TextsMut};
use base::ids::{DocumentId, Hash};
use rows::{RowEdit, RowSet, TableRecord, rows_of, serial_of};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StoredTable {
    /// The hidden text that has its blocks. Members announce the blocks of a text by their positions, so each version has its own.
    pub manifest: DocumentId,
    pub record: TableRecord,
}

/// What an upload makes of a table. The upload has only the blocks that are new.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TableVersion {
    pub table: DocumentId,
    /// The manifest that it builds on. `None` for a new table.
    pub earlier: Option<DocumentId>,
    /// Without groups, the table is deleted.
    pub record: TableRecord,
    /// Its blocks, as indexes into those of the earlier manifest, followed by those of the upload.
    pub blocks: Vec<u32>,
    /// Its blocks have the edits up to this stamp. Later ones stay, as if they had come after it.
    pub folded: u64,
    /// `None` if no file was read.
    pub home: Option<Home>,
    /// Whether other rows count than before.
    pub has_other_rows: bool,
    /// Whether rows have gone to the trash, so that no result may show their words.
    pub has_lost_rows: bool,
}

/// Where a table's file is. Only the planner reads it, so it is not in the log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Home {
    File {
        /// The digest of its absolute path, if that is known.
        file: Option<Hash>,
        /// The tables with which it was compared. Its commit fails when a rival has appeared since.
        compared: Vec<DocumentId>,
        /// Whether any table with the same rows is a rival, and not only one with its name or its file.
        asks_about_rows: bool,
    },
    Project {
        reading: Reading,
        part: String,
        /// The planner reads the resemblance only if the table is new.
        resemblance: Resemblance,
    },
}

/// What the blocks of a room's tables say about a new table of its project.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Resemblance {
    /// The tables outside the trash with which it was compared.
    pub compared: Vec<DocumentId>,
    /// The table that has many of its rows. It may be in the trash.
    pub table: Option<DocumentId>,
    /// The tables in the trash whose rows have typed fields, or cannot be read.
    pub with_typed_rows: Vec<DocumentId>,
}

impl Catalogue {
    /// Includes those in the trash.
    pub fn tables(&self) -> impl Iterator<Item = DocumentId> {
        self.tables.iter().copied()
    }

    /// The tables outside the trash.
    pub fn shown_tables(&self) -> Vec<DocumentId> {
        self.tables().filter(|table| self.why_trashed(*table).is_none()).collect()
    }

    pub fn table(&self, id: DocumentId) -> Option<&StoredTable> {
        self.entries.get(&id)?.table.as_deref()
    }

    /// The table that has or had this row, unless the row was deleted since its group was written.
    pub fn table_of_row(&self, row: DocumentId) -> Option<DocumentId> {
        let table = *self.tables.range(rows_of(row)).next()?;
        self.table(table)?.record.group_of(serial_of(table, row))?;
        let is_deleted = self.row_edits.get(&row).is_some_and(|edit| edit.is_deleted)
            || self.deleted_sets(table).any(|set| set.contains(row));
        (!is_deleted && self.why_trashed(table).is_none()).then_some(table)
    }

    pub fn edits_of(&self, table: DocumentId) -> impl Iterator<Item = (&DocumentId, &RowEdit)> {
        self.row_edits.range(rows_of(table))
    }

    /// What large deletions have taken of a table since its blocks were written. Small ones are among its edits.
    pub fn deleted_sets(&self, table: DocumentId) -> impl Iterator<Item = &RowSet> {
        self.relations
            .get(&table)
            .into_iter()
            .flat_map(|relations| &relations.deleted_rows)
            .map(|(_, set)| set)
    }

    /// The rows that were deleted since the table's blocks were written. Two deletions may have named the same one.
    pub fn deleted_rows(&self, table: DocumentId) -> impl Iterator<Item = DocumentId> {
        let edited = self.edits_of(table).filter(|(_, edit)| edit.is_deleted).map(|(row, _)| *row);
        edited.chain(self.deleted_sets(table).flat_map(RowSet::rows))
    }

    /// The caller has checked that the table exists.
    pub fn delete_rows(&mut self, rows: &RowSet) {
        self.settings.last_edit += 1;
        let stamp = self.settings.last_edit;
        self.change_relations(rows.table, &|relations| relations.deleted_rows.push((stamp, rows.clone())));
    }

    pub fn last_edit(&self) -> u64 {
        self.settings.last_edit
    }

    /// The caller has checked that the row exists.
    pub fn edit_row(&mut self, row: DocumentId, change: &dyn Fn(&mut RowEdit)) {
        let mut edit = self.row_edits.get(&row).cloned().unwrap_or_default();
        change(&mut edit);
        if edit.is_deleted
            && self.brings_back_deletions()
            && let Some(table) = self.table_of_row(row)
        {
            self.read_again(table);
        }

        self.settings.last_edit += 1;
        self.row_edits.insert(row, RowEdit { stamp: self.settings.last_edit, ..edit });
    }

    pub(crate) fn drop_edits(&mut self, table: DocumentId, folded: u64) {
        let edits = self.edits_of(table).filter(|(_, edit)| edit.stamp <= folded);
        for row in edits.map(|(row, _)| *row).collect::<Vec<_>>() {
            self.row_edits.remove(&row);
        }
        self.change_relations(table, &|relations| {
            relations.deleted_rows.retain(|(stamp, _)| *stamp > folded)
        });
    }

    /// Gives a text the blocks of a table, and erases those that it had.
    pub fn set_table(&mut self, id: DocumentId, table: StoredTable, folded: u64, texts: &mut dyn TextsMut) {
        if let Some(earlier) = self.entry_mut(id).table.replace(Box::new(table)) {
            texts.erase(earlier.manifest);
        }
        self.tables.insert(id);
        self.drop_edits(id, folded);
    }
}
