//! The only code that writes texts, their fields, the trash, tombstones and jobs. It keeps the sums, the indexes and a snapshot in progress up to date.

use super::apply::{Change, StateMachine};
use super::fields::TextFields;
use super::snapshot::MapEncoder;
use super::state::{Document, Job, JobState, State};
use super::sums::{Fingerprint, Sums};
use super::texts::{Trashed, content_of};
use crate::steps::{Map, map_of};
use base::codec;
use base::ids::{DocumentId, Hash, JobId};
use base::limits;
use base::time::Time;
use catalogue::migrate::is_own_field;
use catalogue::{Catalogue, Identity, IndexKey, Table};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// Secondary indexes, so that no lookup goes over all texts.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Indexes {
    /// Temporary texts, by expiry time.
    temporary: BTreeSet<(Time, DocumentId)>,
    /// By deletion time.
    tombstones: BTreeSet<(Time, DocumentId)>,
    /// The sorted texts of each job that is running or done.
    inputs: BTreeMap<JobId, Vec<DocumentId>>,
    /// The encoded size of each job that is [expendable](Job::is_expendable).
    pub(super) expendable_jobs: BTreeMap<JobId, u64>,
    /// The blocks of all results.
    tables: BTreeSet<(Hash, JobId)>,
    /// The texts by their names and their content.
    texts: BTreeSet<(IndexKey, DocumentId)>,
    /// For each field's name in lower case: how many texts spell it in each way.
    spellings: BTreeMap<String, BTreeMap<String, u32>>,
    /// The identities of the texts outside the trash.
    identities: Map<DocumentId, Identity>,
    pub(super) saved_answers: BTreeSet<DocumentId>,
}

impl Indexes {
    pub(super) fn of(state: &State) -> Indexes {
        let hidden = state.trash.values().map(|trashed| &trashed.document);
        let mut indexes = Indexes {
            saved_answers: hidden.filter(|it| it.is_saved_answer()).map(|answer| answer.id).collect(),
            temporary: state.documents.values().filter_map(expiry).collect(),
            tombstones: state.removed.iter().map(|(id, at)| (*at, *id)).collect(),
            texts: state.documents.values().flat_map(index_keys).collect(),
            identities: map_of(state.documents.keys().filter_map(|id| Some((*id, identity_of(state, *id)?)))),
            ..Indexes::default()
        };
        state.fields.all().values().for_each(|fields| indexes.add_spellings(fields));
        state.jobs.values().for_each(|job| indexes.add_job(job));
        indexes
    }

    fn add_job(&mut self, job: &Job) {
        if matches!(job.state, JobState::Running | JobState::Done(_)) {
            let mut documents = job.documents.clone();
            documents.sort_unstable();
            self.inputs.insert(job.id, documents);
        }
        self.tables.extend(table(job));
        if job.is_expendable(self.inputs_of(job.id)) {
            self.expendable_jobs.insert(job.id, codec::encoded_bytes(job) as u64);
        }
    }

    /// The sorted texts of a job that is running or done.
    pub(super) fn inputs_of(&self, job: JobId) -> &[DocumentId] {
        self.inputs.get(&job).map_or(&[], Vec::as_slice)
    }

    fn add_spellings(&mut self, fields: &TextFields) {
        for name in fields.keys() {
            *self.spellings.entry(name.to_lowercase()).or_default().entry(name.clone()).or_default() += 1;
        }
    }

    fn remove_spellings(&mut self, fields: &TextFields) {
        for name in fields.keys() {
            let lowercase = name.to_lowercase();
            let Some(spellings) = self.spellings.get_mut(&lowercase) else { continue };
            spellings.entry(name.clone()).and_modify(|texts| *texts -= 1);
            spellings.retain(|_, texts| *texts > 0);
            if spellings.is_empty() {
                self.spellings.remove(&lowercase);
            }
        }
    }

    /// The most common spelling of a field's name.
    pub fn spelling(&self, name: &str) -> Option<&str> {
        let spellings = self.spellings.get(&name.to_lowercase())?;
        spellings.iter().max_by_key(|(_, texts)| **texts).map(|(name, _)| name.as_str())
    }

    pub(super) fn texts_with(&self, key: IndexKey) -> impl Iterator<Item = DocumentId> {
        let all = (key, DocumentId::from_bytes([0; 10]))..=(key, DocumentId::from_bytes([u8::MAX; 10]));
        self.texts.range(all).map(|(_, id)| *id)
    }

    /// The texts that have expired by then.
    pub fn expired(&self, at: Time) -> impl Iterator<Item = DocumentId> {
        self.temporary.iter().take_while(move |(end, _)| *end <= at).map(|(_, id)| *id)
    }

    /// The tombstones that are no longer needed by then.
    pub fn old_tombstones(&self, at: Time) -> impl Iterator<Item = DocumentId> {
        let is_old = move |removed_at: Time| at.since(removed_at) >= limits::REMOVED_DOCUMENT_AGE_MAX;
        self.tombstones.iter().take_while(move |(removed_at, _)| is_old(*removed_at)).map(|(_, id)| *id)
    }

    /// The running and done jobs that count one of these texts.
    pub(super) fn jobs_of(&self, ids: RangeInclusive<DocumentId>) -> impl Iterator<Item = JobId> {
        let has_one = move |texts: &[DocumentId]| {
            texts.get(texts.partition_point(|id| id < ids.start())).is_some_and(|id| id <= ids.end())
        };
        self.inputs.iter().filter(move |(_, texts)| has_one(texts)).map(|(id, _)| *id)
    }

    /// The jobs whose results contain this block.
    pub fn results_with(&self, block: Hash) -> impl Iterator<Item = JobId> {
        let all = (block, JobId::from_bytes([0; 10]))..=(block, JobId::from_bytes([u8::MAX; 10]));
        self.tables.range(all).map(|(_, id)| *id)
    }
}

fn identity_of(state: &State, id: DocumentId) -> Option<Identity> {
    let is_listed = state.catalogue.has_identities() && state.documents.contains_key(&id);
    state.catalogue.identity(id).filter(|_| is_listed)
}

fn expiry(document: &Document) -> Option<(Time, DocumentId)> {
    Some((document.expires_at?, document.id))
}

fn index_keys(document: &Document) -> [(IndexKey, DocumentId); 2] {
    IndexKey::all(&document.name, content_of(&document.blocks)).map(|key| (key, document.id))
}

fn table(job: &Job) -> impl Iterator<Item = (Hash, JobId)> {
    let blocks = if let JobState::Done(result) = &job.state { result.table.as_slice() } else { &[] };
    blocks.iter().map(|block| (block.hash, job.id))
}

impl StateMachine {
    pub(crate) fn indexes(&self) -> &Indexes {
        &self.indexes
    }

    pub fn identities(&self) -> &Map<DocumentId, Identity> {
        &self.indexes.identities
    }

    /// Takes a text's identity from the catalogue, and returns whether it has changed.
    pub(super) fn update_identity(&mut self, id: DocumentId) -> bool {
        let identity = identity_of(&self.state, id);
        if self.indexes.identities.get(&id) == identity.as_ref() {
            return false;
        }
        match identity {
            Some(identity) => self.indexes.identities.insert(id, identity),
            None => self.indexes.identities.remove(&id),
        };
        true
    }

    /// Replaces any text with the same id, which must have the same expiry.
    pub(super) fn insert_document(&mut self, document: Document) {
        if let Some(encoder) = &mut self.encoder.0 {
            encoder.documents.preserve(&document.id, &self.state.documents);
        }
        self.sums.add(document.fingerprint());
        self.indexes.temporary.extend(expiry(&document));
        let keys = index_keys(&document);
        if let Some(replaced) = self.state.documents.insert(document.id, document) {
            self.sums.remove(replaced.fingerprint());
            index_keys(&replaced).iter().for_each(|key| _ = self.indexes.texts.remove(key));
        }
        self.indexes.texts.extend(keys);
    }

    /// Takes a text and its fields out of the state.
    pub(super) fn take_document(&mut self, id: DocumentId) -> Option<(Document, TextFields)> {
        if let Some(encoder) = &mut self.encoder.0 {
            encoder.documents.preserve(&id, &self.state.documents);
        }
        let document = self.state.documents.remove(&id)?;
        self.sums.remove(document.fingerprint());
        expiry(&document).iter().for_each(|expiry| _ = self.indexes.temporary.remove(expiry));
        index_keys(&document).iter().for_each(|key| _ = self.indexes.texts.remove(key));
        self.indexes.identities.remove(&id);
        Some((document, self.replace_fields(id, TextFields::new())))
    }

    /// Returns the former ones.
    fn replace_fields(&mut self, id: DocumentId, fields: TextFields) -> TextFields {
        if let Some(encoder) = &mut self.encoder.0 {
            encoder.fields.preserve(&id, self.state.fields.all());
        }
        self.indexes.add_spellings(&fields);
        let former = self.state.fields.replace(id, fields, &mut self.sums);
        self.indexes.remove_spellings(&former);
        former
    }

    /// Replaces all fields of a text.
    pub(super) fn write_fields(&mut self, id: DocumentId, fields: TextFields, changes: &mut Vec<Change>) {
        let former = self.replace_fields(id, fields);
        let fields = self.state.fields.all().get(&id);
        let is_dropped = |(name, value): (&String, &String)| {
            is_own_field(name) && fields.and_then(|fields| fields.get(name)) != Some(value)
        };
        if former.iter().any(is_dropped) && changes.last() != Some(&Change::ValueDropped) {
            changes.push(Change::ValueDropped);
        }
    }

    /// Returns what the trash had under this id.
    pub(super) fn set_trashed(&mut self, id: DocumentId, text: Option<Trashed>) -> Option<Trashed> {
        if let Some(encoder) = &mut self.encoder.0 {
            encoder.trash.preserve(&id, &self.state.trash);
        }
        let former = self.state.trash.remove(&id);
        if let Some(former) = &former {
            self.sums.remove(Fingerprint::of(TRASH, &id, former));
            self.indexes.saved_answers.remove(&id);
        }
        if let Some(text) = text {
            if text.document.is_saved_answer() {
                self.indexes.saved_answers.insert(id);
            }
            self.sums.add(Fingerprint::of(TRASH, &id, &text));
            self.state.trash.insert(id, text);
        }
        former
    }

    /// Accounts for what the catalogue has written to its tables.
    pub(super) fn record_catalogue_changes(&mut self) {
        let Catalogue { entries, sources, files, rounds, row_edits, relations, withdrawn, unsettled, .. } =
            &mut self.state.catalogue;
        let mut encoder = self.encoder.0.as_deref_mut();
        record(ENTRIES, entries, encoder.as_mut().map(|it| &mut it.entries), &mut self.sums);
        record(SOURCES, sources, encoder.as_mut().map(|it| &mut it.sources), &mut self.sums);
        record(FILES, files, encoder.as_mut().map(|it| &mut it.files), &mut self.sums);
        record(ROUNDS, rounds, encoder.as_mut().map(|it| &mut it.rounds), &mut self.sums);
        record(ROW_EDITS, row_edits, encoder.as_mut().map(|it| &mut it.row_edits), &mut self.sums);
        record(RELATIONS, relations, encoder.as_mut().map(|it| &mut it.relations), &mut self.sums);
        record(WITHDRAWN, withdrawn, encoder.as_mut().map(|it| &mut it.withdrawn), &mut self.sums);
        record(UNSETTLED, unsettled, encoder.as_mut().map(|it| &mut it.unsettled), &mut self.sums);
    }

    /// Adds the trash and the catalogue to the sums, after a snapshot was loaded.
    pub(super) fn sum_catalogue(&mut self) {
        let Catalogue { entries, sources, files, rounds, row_edits, relations, withdrawn, unsettled, .. } =
            &self.state.catalogue;
        sum(TRASH, &self.state.trash, &mut self.sums);
        sum(ENTRIES, entries, &mut self.sums);
        sum(SOURCES, sources, &mut self.sums);
        sum(FILES, files, &mut self.sums);
        sum(ROUNDS, rounds, &mut self.sums);
        sum(ROW_EDITS, row_edits, &mut self.sums);
        sum(RELATIONS, relations, &mut self.sums);
        sum(WITHDRAWN, withdrawn, &mut self.sums);
        sum(UNSETTLED, unsettled, &mut self.sums);
    }

    pub(super) fn insert_tombstone(&mut self, at: Time, id: DocumentId) {
        if let Some(encoder) = &mut self.encoder.0 {
            encoder.removed.preserve(&id, &self.state.removed);
        }
        self.sums.add(Fingerprint::of("removed", &id, &at));
        self.indexes.tombstones.insert((at, id));
        self.state.removed.insert(id, at);
    }

    pub(super) fn remove_tombstone(&mut self, id: DocumentId) {
        if let Some(encoder) = &mut self.encoder.0 {
            encoder.removed.preserve(&id, &self.state.removed);
        }
        if let Some(at) = self.state.removed.remove(&id) {
            self.sums.remove(Fingerprint::of("removed", &id, &at));
            self.indexes.tombstones.remove(&(at, id));
        }
    }

    /// Replaces any job with the same id.
    pub(super) fn insert_job(&mut self, job: Job) {
        self.take_job(job.id);
        self.sums.add(job.fingerprint());
        self.indexes.add_job(&job);
        self.state.jobs.insert(job.id, job);
    }

    pub(super) fn take_job(&mut self, id: JobId) -> Option<Job> {
        if let Some(encoder) = &mut self.encoder.0 {
            encoder.jobs.preserve(&id, &self.state.jobs);
        }
        let job = self.state.jobs.remove(&id)?;
        self.sums.remove(job.fingerprint());
        self.indexes.inputs.remove(&id);
        self.indexes.expendable_jobs.remove(&id);
        table(&job).for_each(|block| _ = self.indexes.tables.remove(&block));
        Some(job)
    }

    pub(super) fn set_job_state(&mut self, id: JobId, state: JobState) {
        if let Some(job) = self.take_job(id) {
            self.insert_job(Job { state, left_out: job.left_out.at_end(), ..job });
        }
    }
}

// The names of tables in the digest.
const TRASH: &str = "trash";
const ENTRIES: &str = "entry";
const SOURCES: &str = "source";
const FILES: &str = "file";
const ROUNDS: &str = "round";
const ROW_EDITS: &str = "row";
const RELATIONS: &str = "relations";
const WITHDRAWN: &str = "withdrawn";
const UNSETTLED: &str = "unsettled";

fn sum<K: Serialize, V: Serialize>(name: &str, table: &BTreeMap<K, V>, sums: &mut Sums) {
    for (key, value) in table {
        sums.add(Fingerprint::of(name, key, value));
    }
}

fn record<K: Clone + Ord + Serialize, V: Clone + Serialize>(
    name: &str,
    table: &mut Table<K, V>,
    mut encoder: Option<&mut MapEncoder<K, V>>,
    sums: &mut Sums,
) {
    for (key, former) in table.take_former() {
        if let Some(value) = table.get(&key) {
            sums.add(Fingerprint::of(name, &key, value));
        }
        if let Some(value) = &former {
            sums.remove(Fingerprint::of(name, &key, value));
        }
        if let Some(encoder) = &mut encoder {
            encoder.preserve_value(&key, || former);
        }
    }
}
