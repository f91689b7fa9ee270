//! The doubts of a project. A project cannot wait for an answer, so they stay in the room until somebody gives one. See `docs/projects.md`.
//!
//! The planner raises them, and carries out the answers. This file has their records, and ends those that a change makes pointless.

use crate::records::{Reading, Why};
use crate::{Catalogue, Origin, Text, Texts, TextsMut};
use base::ids::DocumentId;
use base::paths::last_part;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A list has at most this many doubts. Each is compared with all new files.
const LISTED_MAX: usize = 32;

/// A doubt names at most this many new files. An answer may name any other.
const CANDIDATES_MAX: usize = 8;

/// The record of a doubt, or of what may become one. The order of the variants is part of the snapshot format.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Unsettled {
    /// The text went to the trash with its file, and may have typed fields. No unknown file has appeared since.
    Missing,
    /// An unknown file may be the next version of this text, which therefore does not expire.
    MaybeRenamed,
    /// A table was not stored. Its unused id is the key of this record.
    Waiting(Box<WaitingTable>),
}

/// A table of the project that was not stored.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WaitingTable {
    pub reading: Reading,
    pub part: String,
    pub name: String,
    /// The stored table that has many of its rows. `None` if a person has deleted the table that its file had before.
    pub rival: Option<DocumentId>,
    pub stage: Stage,
}

/// How far the doubt about a waiting table has been settled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    Open,
    /// The project has to read the file again. What the room has by then can raise another doubt.
    ReadAgain,
    /// The project has to read the file again, and the table then counts beside its rival.
    KeepBoth,
}

/// What people are asked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenDoubt {
    pub id: DocumentId,
    pub kind: DoubtKind,
    /// The name of the missing text, or of the waiting table.
    pub name: String,
    /// The ids and names of the texts that may continue the missing one, the likeliest first, or of the rival of the waiting table.
    pub candidates: Vec<(DocumentId, String)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DoubtKind {
    /// Is a new file the next version of a missing one?
    MissingFile,
    /// Does a new table replace the one that has many of its rows?
    SecondExport,
    /// Should a deleted table count again, now that its file has changed?
    DeletedTable,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct OpenDoubts {
    /// The number of all open doubts. The list may have fewer.
    pub total: usize,
    pub doubts: Vec<OpenDoubt>,
}

/// An answer to an [`OpenDoubt`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    /// The answer to a missing file needs the text that continues it.
    Yes(Option<DocumentId>),
    No,
}

impl Unsettled {
    fn waiting(&self) -> Option<&WaitingTable> {
        if let Unsettled::Waiting(table) = self { Some(table) } else { None }
    }

    fn is_open(&self) -> bool {
        match self {
            Unsettled::Missing => false,
            Unsettled::MaybeRenamed => true,
            Unsettled::Waiting(table) => table.stage == Stage::Open,
        }
    }
}

/// Finds records without going over the held texts, of which a large folder can leave very many.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct DoubtIndex {
    pub missing: BTreeSet<DocumentId>,
    waiting: BTreeSet<DocumentId>,
}

impl DoubtIndex {
    pub fn update(&mut self, id: DocumentId, record: Option<&Unsettled>) {
        self.missing.remove(&id);
        self.waiting.remove(&id);
        match record {
            Some(Unsettled::Missing) => _ = self.missing.insert(id),
            Some(Unsettled::Waiting(_)) => _ = self.waiting.insert(id),
            Some(Unsettled::MaybeRenamed) | None => {}
        }
    }
}

impl Catalogue {
    /// Every change of a record goes through here. Returns the former one.
    pub(crate) fn write_unsettled(&mut self, id: DocumentId, record: Option<Unsettled>) -> Option<Unsettled> {
        self.doubt_index.update(id, record.as_ref());
        let former = self.unsettled.remove(&id);
        if let Some(record) = record {
            self.unsettled.insert(id, record);
        }
        former
    }

    /// Whether a text of the trash must stay there until a doubt has been answered.
    pub(crate) fn is_held(&self, text: DocumentId) -> bool {
        let latest = self.source_of(text).and_then(|source| source.versions.last());
        latest.is_some_and(|latest| self.unsettled.get(latest) == Some(&Unsettled::MaybeRenamed))
            && self.why_trashed(text) != Some(Why::OldVersion)
    }

    /// Whether a text has a field that reading its file would not give again.
    pub(crate) fn has_own_fields(&self, text: &Text<'_>) -> bool {
        self.fields_to_inherit(text).values().any(|field| field.origin != Origin::Read)
    }

    pub(crate) fn waiting_tables(&self) -> impl Iterator<Item = (DocumentId, &WaitingTable)> {
        self.doubt_index.waiting.iter().filter_map(|id| Some((*id, self.unsettled.get(id)?.waiting()?)))
    }

    pub(crate) fn waiting_in(&self, path: &str) -> impl Iterator<Item = (DocumentId, &WaitingTable)> {
        self.waiting_tables().filter(move |(_, table)| table.reading.path == path)
    }

    /// Writes or removes a record. The rival of a waiting table is touched, because its identity lists that table.
    pub(crate) fn set_unsettled(
        &mut self,
        id: DocumentId,
        record: Option<Unsettled>,
        texts: &mut dyn TextsMut,
    ) {
        let former = self.write_unsettled(id, record.clone());
        for table in former.iter().chain(&record).filter_map(Unsettled::waiting) {
            table.rival.into_iter().for_each(|rival| texts.touch(rival));
        }
        if let Some(table) = record.as_ref().and_then(Unsettled::waiting) {
            self.begin_reading(&table.reading);
        }
    }

    /// Notes which of the texts that have gone with their file may have typed fields. Any table may, since the fields of its rows are not in the state.
    pub(crate) fn note_missing(&mut self, trashed: &[DocumentId], texts: &dyn Texts) {
        for &id in trashed {
            let is_latest = self.source_of(id).is_some_and(|source| source.versions.last() == Some(&id));
            let may_have_fields =
                self.table(id).is_some() || texts.text(id).is_some_and(|text| self.has_own_fields(&text));
            if is_latest && may_have_fields && self.has_identities() {
                self.write_unsettled(id, Some(Unsettled::Missing));
            }
        }
    }

    /// The missing texts, without tables, about which nothing has been asked yet.
    pub(crate) fn missing_texts(&self) -> impl Iterator<Item = DocumentId> {
        self.doubt_index.missing.iter().copied().filter(|id| self.table(*id).is_none())
    }

    /// Opens the doubts about these texts, unless they have left the trash since the plan was made.
    pub(crate) fn hold(&mut self, texts: Vec<DocumentId>) {
        for text in texts {
            if self.why_trashed(text).is_some() {
                self.write_unsettled(text, Some(Unsettled::MaybeRenamed));
            }
        }
    }

    /// Forgets the waiting tables of a file, apart from those of its latest `reading`. If the file returns, it must be read again.
    pub(crate) fn drop_waiting(&mut self, path: &str, reading: Option<&Reading>, texts: &mut dyn TextsMut) {
        let outdated = self.waiting_in(path).filter(|(_, table)| Some(&table.reading) != reading);
        let outdated: Vec<DocumentId> = outdated.map(|(id, _)| id).collect();
        for id in outdated {
            self.set_unsettled(id, None, texts);
            self.read_file_again(path);
        }
    }

    /// Lets the project read again the files that have waited beside a table which no longer counts.
    pub(crate) fn release_waiting(&mut self, rival: DocumentId) {
        if self.table(rival).is_none() {
            return;
        }

        let beside = self.waiting_tables().filter(|(_, table)| table.rival == Some(rival));
        let beside: Vec<(DocumentId, String)> =
            beside.map(|(id, table)| (id, table.reading.path.clone())).collect();
        for (id, path) in beside {
            self.write_unsettled(id, None);
            self.read_file_again(&path);
        }
    }

    /// A file that has returned with other content leaves behind the texts that it has not brought back.
    pub(crate) fn leave_behind(&mut self, path: &str) {
        let sources = self.sources_in_file(path);
        let versions: Vec<DocumentId> =
            sources.iter().flat_map(|source| self.sources[source].versions.clone()).collect();
        for text in versions {
            if self.why_trashed(text) == Some(Why::FileMissing)
                && self.has_identities()
                && let Some((_, why)) = &mut self.entry_mut(text).trashed
            {
                *why = Why::LeftFile;
            }
        }
    }

    pub(crate) fn open_doubts(&self, texts: &dyn Texts) -> OpenDoubts {
        let open = || self.unsettled.iter().filter(|(_, record)| record.is_open());
        let total = open().count();
        if total == 0 {
            return OpenDoubts::default();
        }

        let named = |text: &Text<'_>| (text.id, text.name.to_owned());
        let files = self.current_of_project(texts);
        let mut doubts = Vec::new();
        for (&id, record) in open().take(LISTED_MAX) {
            if let Some(table) = record.waiting() {
                let rival = table.rival.and_then(|rival| texts.text(rival));
                let kind = if rival.is_some() { DoubtKind::SecondExport } else { DoubtKind::DeletedTable };
                let candidates = rival.iter().map(named).collect();
                doubts.push(OpenDoubt { id, kind, name: table.name.clone(), candidates });
            } else if let Some(missing) = texts.text(id) {
                let candidates = self.successors(&missing, &files).into_iter().map(named).collect();
                doubts.push(OpenDoubt {
                    id,
                    kind: DoubtKind::MissingFile,
                    name: missing.name.to_owned(),
                    candidates,
                });
            }
        }
        OpenDoubts { total, doubts }
    }

    /// The first and the current version of each source of the project that counts.
    fn current_of_project<'a>(&self, texts: &'a dyn Texts) -> Vec<[Text<'a>; 2]> {
        let versions = |source| {
            let first = *self.sources[&source].versions.first()?;
            Some([texts.text(first)?, texts.text(self.current_version(first)?)?])
        };
        self.sources_of_project().into_iter().filter_map(versions).collect()
    }

    /// Those of the project's `files` that have appeared since a text went missing. Their names and sizes only decide the order.
    fn successors<'a, 'b>(&self, missing: &Text<'_>, files: &'a [[Text<'b>; 2]]) -> Vec<&'a Text<'b>> {
        let Some((since, _)) = self.entries.get(&missing.id).and_then(|entry| entry.trashed) else {
            return Vec::new();
        };
        let is_table = self.table(missing.id).is_some();
        let distance = |text: &Text<'_>| {
            let has_other_end = last_part(text.name) != last_part(missing.name);
            (text.name != missing.name, has_other_end, text.bytes.abs_diff(missing.bytes))
        };

        let mut nearest: Vec<&Text<'b>> = Vec::new();
        for [first, current] in files {
            if first.added_at >= since && self.table(current.id).is_some() == is_table {
                let at = nearest.partition_point(|other| distance(other) <= distance(current));
                nearest.insert(at, current);
                nearest.truncate(CANDIDATES_MAX);
            }
        }
        nearest
    }
}
