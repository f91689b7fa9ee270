//! Commits the versions of tables, and applies the commands about single texts to their rows.

use super::apply::{Change, Results, StateMachine};
use super::command::Rejection;
use super::state::{Author, Body, Document};
use super::texts::Trashed;
use crate::state_machine::NewText;
use base::ids::DocumentId;
use base::limits;
use base::time::Time;
use catalogue::{Identity, StoredTable, TableVersion};
use rows::{RowEdit, RowSet};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

impl StateMachine {
    /// The texts in the trash and outside it.
    pub fn all_texts(&self) -> impl Iterator<Item = &Document> {
        self.stored_texts(None).filter_map(|id| self.stored_text(id))
    }

    /// The table whose blocks this hidden text lists, or else the text itself.
    pub fn shown_text<'a>(&'a self, text: &'a Document) -> &'a Document {
        let catalogue = self.catalogue();
        let table =
            catalogue.tables().find(|id| catalogue.table(*id).is_some_and(|table| table.manifest == text.id));
        table.and_then(|id| self.stored_text(id)).unwrap_or(text)
    }

    /// The number of documents outside the trash, whether they count or not. A table stands for its current rows.
    pub fn count_stored(&self) -> u64 {
        self.state
            .documents
            .values()
            .map(|text| if text.is_table() { self.current_rows(text.id) } else { 1 })
            .sum()
    }

    /// The number of texts and rows that a question about the whole room uses.
    ///
    /// It reads no block, so it is only an estimate if the room [has copied rows](StateMachine::has_copied_rows).
    pub fn count_texts(&self) -> u64 {
        let identity = |text: &Document| self.identities().get(&text.id);
        let is_earlier = |text: &Document| identity(text).is_some_and(|it| it.replaced_by.is_some());
        let mut texts: Vec<&Document> = self.state.documents.values().collect();
        texts.retain(|text| text.word_list().is_none() && !is_earlier(text));
        if texts.iter().any(|text| text.expires_at.is_none()) {
            texts.retain(|text| text.expires_at.is_none());
        }

        let mut sets_of_copies = BTreeSet::new();
        let mut count = 0;
        for text in texts {
            if text.is_table() {
                count += self.current_rows(text.id).saturating_sub(self.copied_rows(text.id));
                continue;
            }

            let row = identity(text).and_then(|it| it.table.as_ref()?.row);
            let repeats_row = row.is_some_and(|row| self.catalogue().table_of_row(row).is_some());
            let is_first =
                identity(text).and_then(|it| it.copies).is_none_or(|set| sets_of_copies.insert(set));
            count += u64::from(is_first && !repeats_row);
        }
        count
    }

    /// Whether a row or a text repeats a row of a table. Only blocks say whether both still count.
    pub fn has_copied_rows(&self) -> bool {
        let catalogue = self.catalogue();
        let repeats_row =
            |identity: &Identity| identity.table.as_ref().is_some_and(|table| table.row.is_some());
        catalogue.tables().any(|table| !catalogue.copied_rows(table).is_empty())
            || self.identities().values().any(repeats_row)
    }

    fn current_rows(&self, table: DocumentId) -> u64 {
        let catalogue = self.catalogue();
        let written = catalogue.table(table).map_or(0, |stored| stored.record.rows);
        let deleted = catalogue.deleted_rows(table).count();
        u64::from(written).saturating_sub(deleted as u64)
    }

    /// The number of a table's rows that repeat those of other tables outside the trash.
    fn copied_rows(&self, table: DocumentId) -> u64 {
        let runs = self.catalogue().copied_rows(table).iter();
        runs.filter(|run| self.state.documents.contains_key(&run.table)).map(|run| u64::from(run.rows)).sum()
    }

    /// A table with its manifest.
    pub(crate) fn table(&self, id: DocumentId) -> Option<(&StoredTable, &Document)> {
        let table = self.state.catalogue.table(id)?;
        Some((table, self.stored_text(table.manifest)?))
    }

    /// The text with this id, or the table that has this row.
    pub(crate) fn text_or_table(&self, id: DocumentId) -> Option<&Document> {
        let texts = &self.state.documents;
        texts.get(&id).or_else(|| texts.get(&self.state.catalogue.table_of_row(id)?))
    }

    /// The text whose blocks these are: itself, or the table of which it is the manifest.
    pub(crate) fn owner_of(&self, manifest: DocumentId) -> Option<&Document> {
        let is_owner =
            |id: &DocumentId| self.state.catalogue.table(*id).is_some_and(|table| table.manifest == manifest);
        let texts = &self.state.documents;
        texts.get(&manifest).or_else(|| texts.get(&self.state.catalogue.tables().find(is_owner)?))
    }

    /// The ids by which a job can read some of a text.
    pub(super) fn ids_of(&self, id: DocumentId) -> RangeInclusive<DocumentId> {
        if self.stored_text(id).is_some_and(Document::is_table) { rows::rows_of(id) } else { id..=id }
    }

    /// The planner has checked the version against the table, and the commit expects what it has read.
    pub(super) fn commit_table(
        &mut self,
        (at, by): (Time, Option<Author>),
        manifest: NewText,
        TableVersion { table: id, mut record, earlier, folded, has_other_rows, has_lost_rows, .. }: TableVersion,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        let manifest = manifest.into_document(at, by);
        let blocks = manifest.blocks.len();
        // A new table must not take over the row ids of another one.
        let is_free =
            || !self.is_taken(id) && !self.state.catalogue.tables().any(|other| rows::is_in_table(other, id));
        let is_valid = blocks <= limits::DOCUMENT_CHUNKS_MAX
            && record.block_starts().last() == Some(&(blocks as u32))
            && self.state.catalogue.table(id).map(|table| table.manifest) == earlier
            && !self.is_taken(manifest.id)
            && (earlier.is_some() || manifest.id != id && blocks > 0 && is_free());
        if !is_valid {
            return Err(Rejection::NoDocument(id));
        }
        if let Some(job) = self.running_job_of(id) {
            return Err(Rejection::DocumentInUse { document: id, job });
        }
        if blocks == 0 {
            self.end_upload(at, manifest.id, manifest.id, changes);
            return self.delete_document(at, id, Results::Kept, changes);
        }

        match self.state.documents.get(&id) {
            None if earlier.is_some() => return Err(Rejection::NoDocument(id)),
            None => {
                let table = Document { id, blocks: Vec::new(), body: Body::Table, ..manifest.clone() };
                self.add_document(table, changes)?;
            }
            Some(known) => {
                let origin = manifest.origin.clone().or(known.origin.clone());
                self.insert_document(Document { bytes: manifest.bytes, origin, ..known.clone() });
                changes.push(Change::DocumentRenamed(id));
            }
        }
        if has_lost_rows || has_other_rows {
            self.delete_results_of(at, if has_lost_rows { rows::rows_of(id) } else { id..=id }, changes);
        }

        for group in record.groups.iter_mut().filter(|group| group.added_at == Time::ZERO) {
            group.added_at = at;
        }
        let table = StoredTable { manifest: manifest.id, record };
        let document = Document { name: String::new(), origin: None, by: None, ..manifest };
        self.set_trashed(table.manifest, Some(Trashed { document, fields: Default::default() }));

        // An upload that was planned again may have blocks which the table does not use.
        changes.push(Change::DocumentAdded(table.manifest));
        self.end_upload(at, table.manifest, table.manifest, changes);
        self.change_catalogue(at, changes, |catalogue, texts| catalogue.set_table(id, table, folded, texts));
        Ok(())
    }

    pub(super) fn is_taken(&self, id: DocumentId) -> bool {
        self.stored_text(id).is_some() || self.state.removed.contains_key(&id)
    }

    /// Lets the members erase the blocks that only this upload has. If it was given up, a commit of it may still be on its way, and must
    /// then be refused.
    pub(super) fn end_upload(
        &mut self,
        at: Time,
        upload: DocumentId,
        text: DocumentId,
        changes: &mut Vec<Change>,
    ) {
        if !self.is_taken(text) {
            self.insert_tombstone(at, text);
        }
        changes.push(Change::UploadRepeated { upload, text });
    }

    /// Watchers learn only that its table has changed.
    pub(super) fn edit_row(
        &mut self,
        row: DocumentId,
        change: &dyn Fn(&mut RowEdit),
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        let table = self.state.catalogue.table_of_row(row).ok_or(Rejection::NoDocument(row))?;
        self.state.catalogue.edit_row(row, change);
        self.record_catalogue_changes();
        if changes.last() != Some(&Change::DocumentRenamed(table)) {
            changes.push(Change::DocumentRenamed(table));
        }
        Ok(())
    }

    pub(super) fn delete_row(
        &mut self,
        at: Time,
        row: DocumentId,
        results: Results,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        let table = self.state.catalogue.table_of_row(row).ok_or(Rejection::NoDocument(row))?;
        if let Some(job) = self.running_job_in(table..=table) {
            return Err(Rejection::DocumentInUse { document: row, job });
        }

        self.edit_row(row, &|edit| *edit = RowEdit { is_deleted: true, ..RowEdit::default() }, changes)?;
        // A count of the whole table is outdated in any case.
        self.delete_results_of(at, table..=table, changes);
        if results == Results::Deleted {
            self.delete_results_of(at, row..=row, changes);
        }
        Ok(())
    }

    /// Like [`StateMachine::delete_row`], at a cost that does not depend on the number of rows. The caller has cancelled the jobs that read them.
    pub(super) fn delete_row_set(
        &mut self,
        at: Time,
        rows: &RowSet,
        results: Results,
        changes: &mut Vec<Change>,
    ) {
        let table = rows.table;
        if !self.state.documents.contains_key(&table) || self.state.catalogue.table(table).is_none() {
            return;
        }
        self.state.catalogue.delete_rows(rows);
        self.record_catalogue_changes();
        changes.push(Change::DocumentRenamed(table));

        let mut outdated = vec![table];
        if results == Results::Deleted {
            let jobs = self.indexes.jobs_of(rows::rows_of(table)).map(|job| &self.state.jobs[&job]);
            outdated.extend(jobs.filter_map(|job| job.documents.iter().find(|row| rows.contains(**row))));
        }
        for id in outdated {
            self.delete_results_of(at, id..=id, changes);
        }
    }

    /// Whether blocks still have rows or values that were deleted. Writing them again is up to the node's host.
    pub(crate) fn has_untidy_table(&self) -> bool {
        let catalogue = &self.state.catalogue;
        let mut tables = catalogue.tables().filter(|id| self.state.documents.contains_key(id));
        tables
            .any(|id| catalogue.edits_of(id).next().is_some() || catalogue.deleted_sets(id).next().is_some())
    }
}
