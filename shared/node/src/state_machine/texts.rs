//! Lends the texts to the catalogue, and applies its commits.

use super::apply::{Change, Results, StateMachine};
use super::command::{Outcome, Rejection};
use super::fields::{TextFields, check_name, merge_fields};
use super::state::{Author, Document};
use crate::block::BlockRef;
use crate::state_machine::{NewText, Uploaded};
use base::collections::map_of;
use base::ids::{DocumentId, Hash};
use base::time::Time;
use catalogue::{Catalogue, Commit, IndexKey, Person, Step, Text, Texts, TextsMut};
use rows::RowSet;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Bound;

/// The state has changed since the commit was planned. Snapshots hold outcomes, so a separate variant needs a new level.
const STALE_PLAN: Rejection = Rejection::KeyConflict { current: None };

static NO_FIELDS: TextFields = TextFields::new();

/// A text in the trash, the manifest of a table, or a saved answer. To the readers of the documents it looks deleted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Trashed {
    pub document: Document,
    pub fields: TextFields,
}

pub(super) fn content_of(blocks: &[BlockRef]) -> Hash {
    Hash::of(&blocks.iter().flat_map(|block| *block.hash.as_bytes()).collect::<Vec<u8>>())
}

impl Document {
    pub(crate) fn as_text<'a>(&'a self, fields: Option<&'a TextFields>) -> Text<'a> {
        Text {
            id: self.id,
            name: &self.name,
            content: content_of(&self.blocks),
            bytes: self.bytes,
            words: self.origin.as_ref().and_then(|origin| origin.words_by_space),
            added_at: self.added_at,
            is_temporary: self.expires_at.is_some(),
            by: self.by.as_ref().map(|by| Person { id: by.id, name: &by.name }),
            values: fields.unwrap_or(&NO_FIELDS),
        }
    }
}

impl NewText {
    pub(crate) fn into_document(self, at: Time, by: Option<Author>) -> Document {
        Document::new(at, self.id, self.name, self.blocks, self.retention, self.origin, by)
    }
}

/// The state machine's texts, as the catalogue reads them.
pub(crate) struct Lent<'a>(pub &'a StateMachine);

impl<'a> Lent<'a> {
    fn find(&self, id: DocumentId) -> Option<Text<'a>> {
        let state = &self.0.state;
        match state.documents.get(&id) {
            Some(document) => Some(document.as_text(state.fields.all().get(&id))),
            None => state.trash.get(&id).map(|trashed| trashed.document.as_text(Some(&trashed.fields))),
        }
    }
}

impl Texts for Lent<'_> {
    fn text(&self, id: DocumentId) -> Option<Text<'_>> {
        self.find(id)
    }

    fn indexed(&self, key: IndexKey, limit: usize) -> Vec<DocumentId> {
        self.0.indexes.texts_with(key).take(limit).collect()
    }

    fn ids_after(&self, after: Option<DocumentId>, limit: usize) -> Vec<DocumentId> {
        let start = after.map_or(Bound::Unbounded, Bound::Excluded);
        self.0.state.documents.range((start, Bound::Unbounded)).map(|(id, _)| *id).take(limit).collect()
    }

    fn spelling(&self, field: &str) -> Option<&str> {
        self.0.indexes.spelling(field)
    }

    fn is_in_use(&self, id: DocumentId) -> bool {
        self.0.running_job_of(id).is_some()
    }
}

/// The same, while the catalogue changes them.
pub(super) struct LentMut<'a> {
    machine: &'a mut StateMachine,
    at: Time,
    changes: &'a mut Vec<Change>,
    described: Vec<DocumentId>,
    touched: Vec<DocumentId>,
}

impl Texts for LentMut<'_> {
    fn text(&self, id: DocumentId) -> Option<Text<'_>> {
        Lent(self.machine).find(id)
    }

    fn indexed(&self, key: IndexKey, limit: usize) -> Vec<DocumentId> {
        Lent(self.machine).indexed(key, limit)
    }

    fn ids_after(&self, after: Option<DocumentId>, limit: usize) -> Vec<DocumentId> {
        Lent(self.machine).ids_after(after, limit)
    }

    fn spelling(&self, field: &str) -> Option<&str> {
        self.machine.indexes.spelling(field)
    }

    fn is_in_use(&self, id: DocumentId) -> bool {
        Lent(self.machine).is_in_use(id)
    }
}

impl TextsMut for LentMut<'_> {
    fn set_values(&mut self, id: DocumentId, values: TextFields) {
        if self.machine.state.documents.contains_key(&id) {
            self.machine.write_fields(id, values, self.changes);
            self.described.push(id);
        }
    }

    fn rename(&mut self, id: DocumentId, name: &str) {
        if let Some(known) = self.machine.state.documents.get(&id) {
            self.machine.insert_document(Document { name: name.to_owned(), ..known.clone() });
            self.changes.push(Change::DocumentRenamed(id));
        }
    }

    fn touch(&mut self, id: DocumentId) {
        self.touched.push(id);
    }

    fn hide(&mut self, id: DocumentId) {
        if let Some((document, fields)) = self.machine.take_document(id) {
            self.machine.set_trashed(id, Some(Trashed { document, fields }));
            self.changes.push(Change::DocumentRemoved(id));
            self.machine.delete_results_of(self.at, self.machine.ids_of(id), self.changes);
        }
    }

    fn show(&mut self, id: DocumentId) {
        if let Some(Trashed { document, fields }) = self.machine.set_trashed(id, None) {
            self.machine.insert_document(document);
            self.changes.push(Change::DocumentAdded(id));
            self.set_values(id, fields);
        }
    }

    fn erase(&mut self, id: DocumentId) {
        if self.machine.set_trashed(id, None).is_some() {
            self.machine.insert_tombstone(self.at, id);
            self.changes.push(Change::TextErased(id));
        }
    }
}

impl StateMachine {
    pub fn catalogue(&self) -> &Catalogue {
        &self.state.catalogue
    }

    /// A text that is in the trash or outside it.
    pub(crate) fn stored_text(&self, id: DocumentId) -> Option<&Document> {
        self.state.documents.get(&id).or_else(|| self.state.trash.get(&id).map(|trashed| &trashed.document))
    }

    /// The ids of all those texts, in order.
    pub(crate) fn stored_texts(&self, after: Option<DocumentId>) -> impl Iterator<Item = DocumentId> {
        let range = (after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded);
        let mut shown = self.state.documents.range(range).map(|(id, _)| *id).peekable();
        let mut trashed = self.state.trash.range(range).map(|(id, _)| *id).peekable();
        std::iter::from_fn(move || match (shown.peek(), trashed.peek()) {
            (Some(one), Some(other)) if other < one => trashed.next(),
            _ => shown.next().or_else(|| trashed.next()),
        })
    }

    pub(crate) fn has_blocks(&self) -> bool {
        !(self.state.documents.is_empty() && self.state.trash.is_empty() && self.state.jobs.is_empty())
    }

    pub(super) fn change_catalogue(
        &mut self,
        at: Time,
        changes: &mut Vec<Change>,
        change: impl FnOnce(&mut Catalogue, &mut LentMut<'_>),
    ) {
        let mut catalogue = std::mem::take(&mut self.state.catalogue);
        let mut texts = LentMut { machine: self, at, changes, described: Vec::new(), touched: Vec::new() };
        change(&mut catalogue, &mut texts);

        let LentMut { mut described, mut touched, .. } = texts;
        self.state.catalogue = catalogue;
        self.record_catalogue_changes();

        touched.retain(|id| self.update_identity(*id));
        described.append(&mut touched);
        described.retain(|id| self.state.documents.contains_key(id));
        if !described.is_empty() {
            changes.push(Change::DocumentsDescribed(described));
        }
    }

    /// Finds the copies of the texts that the changes from position `first` on have added, renamed or described.
    pub(super) fn decide_copies(&mut self, at: Time, changes: &mut Vec<Change>, first: usize) {
        let mut arrived = Vec::new();
        let mut described: Vec<DocumentId> = Vec::new();
        for change in &changes[first..] {
            match change {
                Change::DocumentAdded(id) | Change::DocumentRenamed(id) => arrived.push(*id),
                Change::DocumentsDescribed(ids) => described.extend(ids),
                _ => {}
            }
        }
        arrived.retain(|id| self.state.documents.contains_key(id));
        if arrived.is_empty() && described.is_empty() {
            return;
        }

        self.change_catalogue(at, changes, |catalogue, texts| {
            arrived.into_iter().for_each(|id| catalogue.join_copies(id, texts));
            described.into_iter().for_each(|id| catalogue.check_author(id, texts));
        });
    }

    pub(super) fn commit(
        &mut self,
        (at, by): (Time, Option<Author>),
        uploaded: Option<Uploaded>,
        commit: Commit,
        changes: &mut Vec<Change>,
    ) -> Result<Outcome, Rejection> {
        let new = uploaded.as_ref().and_then(Uploaded::new_text);
        // A client that has repeated its upload gets the first one's text.
        let is_repeated = new.is_some_and(|id| self.state.documents.contains_key(&id));
        if is_repeated || !self.is_converted() || !self.state.catalogue.admits(&commit, new, &Lent(self)) {
            return Err(STALE_PLAN);
        }
        commit.steps.iter().try_for_each(|step| self.check_step(step))?;

        match uploaded {
            Some(Uploaded::New(text)) => self.add_document(text.into_document(at, by), changes)?,
            Some(Uploaded::WordList { text, title }) => {
                self.add_document(text.into_document(at, by).into_word_list(title), changes)?
            }
            Some(Uploaded::SavedAnswer { figures, texts }) => {
                self.save_answer(figures.into_document(at, by), texts, changes)?
            }
            Some(Uploaded::Repeated { upload, text }) => self.end_upload(at, upload, text, changes),
            Some(Uploaded::Table(manifest, version)) => {
                self.commit_table((at, by), manifest, *version, changes)?
            }
            None => {}
        }
        if commit.steps.iter().any(|step| matches!(step, Step::FilesMoved(_))) {
            changes.push(Change::ValueDropped);
        }
        self.change_catalogue(at, changes, |catalogue, texts| catalogue.apply(commit, at, texts));
        Ok(Outcome::Done)
    }

    fn check_step(&self, step: &Step) -> Result<(), Rejection> {
        match step {
            Step::Describe { fields, .. } => {
                let values = fields.iter().filter(|(_, field)| !field.is_cleared());
                let values = values.map(|(name, field)| (name.clone(), field.value.clone()));
                self.rules().check_fields(&map_of(values)).map_err(Rejection::Invalid)?;
                self.sums.check_room()
            }
            Step::Rename { name, .. } => check_name(name).map_err(Rejection::Invalid),
            Step::Recover(_) => self.check_document_limit(),
            Step::Label { labels, .. } if labels.len() > base::limits::LABELS_BYTES_MAX => {
                Err(Rejection::Invalid("a transcript has too many labels".into()))
            }
            Step::Label { .. } => self.sums.check_room(),
            _ => Ok(()),
        }
    }

    /// Sets the given fields, which count as typed, and keeps all others.
    pub(super) fn set_fields(
        &mut self,
        at: Time,
        mut texts: BTreeMap<DocumentId, TextFields>,
        changes: &mut Vec<Change>,
    ) -> Result<(), Rejection> {
        if let Some(unknown) = texts.keys().find(|id| self.text_or_table(**id).is_none()) {
            return Err(Rejection::NoDocument(*unknown));
        }
        self.sums.check_room()?;
        self.refuse_reserved_fields(&texts)?;

        let mut rows = Vec::new();
        for (id, set) in texts.iter().filter(|(id, _)| !self.state.documents.contains_key(id)) {
            let mut typed =
                self.state.catalogue.row_edits.get(id).map(|edit| edit.fields.clone()).unwrap_or_default();
            merge_fields(&mut typed, set);
            typed.retain(|name, _| catalogue::migrate::is_own_field(name));
            self.rules().check_fields(&typed).map_err(Rejection::Invalid)?;
            rows.push((*id, typed));
        }
        texts.retain(|id, _| self.state.documents.contains_key(id));

        let is_recorded = |machine: &StateMachine, id: DocumentId, set: &TextFields| {
            machine.rules().has_catalogue
                && Lent(machine).find(id).is_some_and(|text| machine.state.catalogue.records(&text, set))
        };
        let mut changed = Vec::new();
        for (id, set) in &texts {
            let fields = self.state.fields.with_changes(*id, set);
            // The derived fields take none of the user's.
            let mut limited = fields.clone();
            if is_recorded(self, *id, set) {
                limited.retain(|name, _| !catalogue::migrate::is_derived(name));
            }
            self.rules().check_fields(&limited).map_err(Rejection::Invalid)?;
            changed.push((*id, fields));
        }

        for (row, typed) in &rows {
            self.edit_row(*row, &|edit| edit.fields.clone_from(typed), changes)?;
        }
        let described = texts.keys().copied().collect();
        texts.retain(|id, set| is_recorded(self, *id, set));
        let former = map_of(texts.keys().map(|id| (*id, self.state.fields.of(*id))));
        for (id, fields) in changed {
            self.write_fields(id, fields, changes);
        }
        changes.push(Change::DocumentsDescribed(described));
        self.change_catalogue(at, changes, |catalogue, lent| {
            catalogue.fields_were_set(&texts, &former, lent)
        });
        Ok(())
    }

    /// No count holds up a deletion, so those that are running are cancelled.
    pub(super) fn delete_texts(
        &mut self,
        at: Time,
        ids: &[DocumentId],
        rows: &[RowSet],
        results: Results,
        changes: &mut Vec<Change>,
    ) {
        for &document in ids.iter().chain(rows.iter().map(|set| &set.table)) {
            self.cancel_jobs_of(at, document, changes);
        }

        for &id in ids {
            self.delete_answer(at, id, changes);
            self.evict(at, self.state.catalogue.trashed_versions(id), changes);
            let _is_gone = self.delete_document(at, id, results, changes);
        }
        for set in rows {
            self.delete_row_set(at, set, results, changes);
        }
    }

    /// Erases those of these texts that are still expendable.
    pub(super) fn evict(&mut self, at: Time, texts: Vec<DocumentId>, changes: &mut Vec<Change>) {
        for id in texts {
            if self.state.catalogue.why_trashed(id).is_some() {
                self.change_catalogue(at, changes, |catalogue, texts| catalogue.erase(id, texts));
            } else if self.state.catalogue.is_expendable(id) {
                let _is_in_use = self.delete_document(at, id, Results::Deleted, changes);
            }
        }
    }
}
