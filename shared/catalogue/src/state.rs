//! The catalogue's tables, and the operations that keep them consistent with each other and with the texts.

use crate::doubts::{DoubtIndex, Unsettled};
use crate::migrate::{Conversion, is_own_field};
use crate::records::{Entry, File, Folder, Place, Pupil, Round, RoundState, Source, SourceId, Why};
use crate::{
    BATCH_MAX, CopySet, Field, Fields, Origin, Relations, TRASH_DAYS_DEFAULT, Table, Text, Texts, TextsMut,
};
use base::ids::{DocumentId, Hash, NodeId};
use base::time::{Duration, Time};
use bytes::Bytes;
use rows::RowEdit;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use words::Mode;

/// The tables are public so that they can be hashed and encoded in slices. Only this crate can change them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Catalogue {
    pub entries: Table<DocumentId, Entry>,
    pub sources: Table<SourceId, Source>,
    /// By their paths.
    pub files: Table<String, File>,
    /// By their numbers.
    pub rounds: Table<u32, Round>,
    /// By the ids of their rows.
    pub row_edits: Table<DocumentId, RowEdit>,
    pub(crate) settings: Settings,
    pub relations: Table<DocumentId, Relations>,
    /// The digests of the texts and tables that people have deleted from the project.
    pub withdrawn: Table<Hash, ()>,
    /// The [doubts](crate::doubts) of the project.
    pub unsettled: Table<DocumentId, Unsettled>,
    /// The word rules that a manager has chosen for the room. `None` stands for the standard rules.
    pub(crate) own_word_rules: Option<Mode>,
    #[serde(skip)]
    pub(crate) doubt_index: DoubtIndex,
    /// The entries that are tables.
    #[serde(skip)]
    pub(crate) tables: BTreeSet<DocumentId>,
    /// The entries that have labels.
    #[serde(skip)]
    pub(crate) transcripts: BTreeSet<DocumentId>,
    /// The sources that are not loose.
    #[serde(skip)]
    places: BTreeSet<(Place, SourceId)>,
    /// Oldest first.
    #[serde(skip)]
    pub(crate) trash: BTreeSet<(Time, DocumentId)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Settings {
    pub(crate) conversion: Conversion,
    /// Sets of copies take their numbers from it too.
    last_source: SourceId,
    pub(crate) trash_days: u16,
    pub(crate) folder: Option<Folder>,
    /// The stamp of the latest edit of a row.
    pub(crate) last_edit: u64,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            conversion: Conversion::After(None),
            last_source: SourceId::default(),
            trash_days: TRASH_DAYS_DEFAULT,
            folder: None,
            last_edit: 0,
        }
    }
}

impl Catalogue {
    /// Must be called after decoding.
    pub fn rebuild_indexes(&mut self) {
        for (id, source) in self.sources.iter().filter(|(_, source)| source.place != Place::Loose) {
            self.places.insert((source.place.clone(), *id));
        }
        for (id, entry) in self.entries.iter() {
            self.trash.extend(entry.trashed.map(|(since, _)| (since, *id)));
            self.tables.extend(entry.table.as_ref().map(|_| *id));
            self.transcripts.extend(entry.labels.as_ref().map(|_| *id));
        }
        for (id, record) in self.unsettled.iter() {
            self.doubt_index.update(*id, Some(record));
        }
    }

    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The room's word rules as they are stored. Only snapshots and digests need this form.
    pub fn own_word_rules(&self) -> Option<Mode> {
        self.own_word_rules
    }

    /// The word rules of each count and question that names none.
    pub fn word_rules(&self) -> Mode {
        self.own_word_rules.unwrap_or_default().current()
    }

    /// Whether nobody has stored or set anything in it.
    pub fn is_unused(&self) -> bool {
        let Settings { trash_days, folder, .. } = &self.settings;
        self.entries.is_empty()
            && self.withdrawn.is_empty()
            && self.unsettled.is_empty()
            && self.rounds.is_empty()
            && folder.is_none()
            && self.own_word_rules.is_none()
            && *trash_days == TRASH_DAYS_DEFAULT
    }

    pub(crate) fn source_of(&self, text: DocumentId) -> Option<&Source> {
        self.sources.get(&self.entries.get(&text)?.source)
    }

    pub fn place_of(&self, text: DocumentId) -> &Place {
        self.source_of(text).map_or(&Place::Loose, |source| &source.place)
    }

    /// Whether the text, or a later version of it, was handed in for a round that has not been revealed.
    pub fn is_unrevealed(&self, text: DocumentId) -> bool {
        let Place::HandIn { round, .. } = self.place_of(text) else { return false };
        self.rounds.get(round).is_none_or(|round| round.state != RoundState::Revealed)
    }

    pub fn transcripts(&self) -> &BTreeSet<DocumentId> {
        &self.transcripts
    }

    pub(crate) fn labels_of(&self, text: DocumentId) -> Option<&Bytes> {
        self.entries.get(&text)?.labels.as_ref()
    }

    pub fn why_trashed(&self, text: DocumentId) -> Option<Why> {
        Some(self.entries.get(&text)?.trashed?.1)
    }

    /// The versions of a text's source that are not in the trash. The last is the current one.
    pub fn versions_of(&self, text: DocumentId) -> Vec<DocumentId> {
        self.source_of(text).map_or_else(|| vec![text], |source| self.live_versions(source))
    }

    /// The versions in the trash of a current text. Any other text has none.
    pub fn trashed_versions(&self, text: DocumentId) -> Vec<DocumentId> {
        let source = self.source_of(text).filter(|_| self.is_current(text));
        let versions = source.into_iter().flat_map(|source| &source.versions);
        versions.copied().filter(|version| self.why_trashed(*version).is_some()).collect()
    }

    pub(crate) fn live_versions(&self, source: &Source) -> Vec<DocumentId> {
        source.versions.iter().copied().filter(|text| self.why_trashed(*text).is_none()).collect()
    }

    pub fn is_current(&self, text: DocumentId) -> bool {
        self.current_version(text) == Some(text)
    }

    /// `None` if all versions of the text's source are in the trash.
    pub(crate) fn current_version(&self, text: DocumentId) -> Option<DocumentId> {
        let Some(source) = self.source_of(text) else { return Some(text) };
        source.versions.iter().copied().rfind(|version| self.why_trashed(*version).is_none())
    }

    pub fn fields_of(&self, text: &Text<'_>) -> Fields {
        let origins = self.entries.get(&text.id).map(|entry| &entry.origins);
        let mut fields = Fields::new();
        for (name, value) in text.values.iter().filter(|(name, _)| is_own_field(name)) {
            let origin = origins.and_then(|origins| origins.get(name)).copied().unwrap_or(Origin::Unknown);
            fields.insert(name.clone(), Field { value: value.clone(), origin });
        }
        fields
    }

    /// A text's fields, and with empty values those that a person has cleared.
    pub(crate) fn fields_to_inherit(&self, text: &Text<'_>) -> Fields {
        let mut fields = self.fields_of(text);
        for (name, origin) in self.entries.get(&text.id).into_iter().flat_map(|entry| &entry.origins) {
            fields.entry(name.clone()).or_insert(Field { value: String::new(), origin: *origin });
        }
        fields
    }

    fn places_from(&self, first: Place, is_within: impl Fn(&Place) -> bool) -> Vec<SourceId> {
        let later = self.places.range((first, SourceId::default())..);
        later.take_while(|(place, _)| is_within(place)).map(|(_, source)| *source).collect()
    }

    pub(crate) fn sources_at(&self, place: &Place) -> Vec<SourceId> {
        self.places_from(place.clone(), |other| other == place)
    }

    pub(crate) fn sources_in_file(&self, path: &str) -> Vec<SourceId> {
        self.places_from(first_part(path), |place| place.path() == Some(path))
    }

    pub(crate) fn sources_of_project(&self) -> Vec<SourceId> {
        self.places_from(first_part(""), |place| place.path().is_some())
    }

    /// Whether one of a file's parts starts with `prefix`.
    pub(crate) fn has_part_with(&self, file: &str, prefix: &str) -> bool {
        let first = Place::Project { path: file.to_owned(), part: prefix.to_owned() };
        let next = self.places.range((first, SourceId::default())..).next();
        matches!(next, Some((Place::Project { path, part }, _)) if path == file && part.starts_with(prefix))
    }

    /// The identities of its hand-ins say whether a round is revealed.
    pub(crate) fn save_round(&mut self, round: Round, texts: &mut dyn TextsMut) {
        let number = round.number;
        self.rounds.insert(number, round);
        for source in self.sources_in_round(number) {
            for text in &self.sources[&source].versions {
                texts.touch(*text);
            }
        }
    }

    pub(crate) fn sources_in_round(&self, number: u32) -> Vec<SourceId> {
        let first = Place::HandIn { round: number, pupil: Pupil::FIRST };
        self.places_from(first, |place| matches!(place, Place::HandIn { round, .. } if *round == number))
    }

    pub(crate) fn sources_of_browser(&self, number: u32, browser: NodeId) -> Vec<SourceId> {
        let first = Place::HandIn { round: number, pupil: Pupil { browser, name: 0 } };
        let is_own = |place: &Place| matches!(place, Place::HandIn { round, pupil } if *round == number && pupil.browser == browser);
        self.places_from(first, is_own)
    }

    pub fn trash_period(&self) -> Duration {
        Duration::from_hours(24 * u64::from(self.settings.trash_days))
    }

    /// The next texts whose time in the trash is over.
    pub fn expired(&self, now: Time) -> Vec<DocumentId> {
        let period = self.trash_period();
        let expired = self.trash.iter().take_while(|(since, _)| now.since(*since) >= period);
        expired.map(|(_, text)| *text).filter(|text| !self.is_held(*text)).take(BATCH_MAX).collect()
    }

    /// Whether the text may be erased when the voters have run out of space.
    pub fn is_expendable(&self, text: DocumentId) -> bool {
        if self.why_trashed(text).is_some() {
            return !self.is_held(text);
        }
        self.place_of(text).path().is_some() && !self.is_current(text)
    }

    /// The texts that may make way, oldest first: those of the trash, and the earlier versions of a project.
    fn expendable_by_age(&self, texts: &dyn Texts) -> impl Iterator<Item = DocumentId> {
        let versions = std::iter::once_with(move || {
            let mut versions = BTreeSet::new();
            for source in self.sources_of_project() {
                let mut earlier = self.live_versions(&self.sources[&source]);
                earlier.pop();
                earlier.retain(|text| !texts.is_in_use(*text));
                versions.extend(earlier.into_iter().filter_map(|id| Some((texts.text(id)?.added_at, id))));
            }
            versions
        });
        self.trash.iter().copied().chain(versions.flatten()).map(|(_, id)| id).filter(|id| !self.is_held(*id))
    }

    /// Whether erasing expendable texts can free this many bytes.
    pub fn can_free(&self, texts: &dyn Texts, bytes: u64) -> bool {
        let mut freed = 0;
        self.expendable_by_age(texts).any(|id| {
            freed += texts.text(id).map_or(0, |text| text.bytes);
            freed >= bytes
        })
    }

    /// Expendable texts of about this size. Earlier versions go only once the trash is empty.
    pub fn expendable(&self, texts: &dyn Texts, bytes: u64) -> Vec<DocumentId> {
        let in_trash = self.trash.iter().filter(|(_, text)| !self.is_held(*text)).take(BATCH_MAX).count();
        let limit = if in_trash == 0 { BATCH_MAX } else { in_trash };
        let mut chosen = Vec::new();
        let mut freed = 0;
        for id in self.expendable_by_age(texts).take(limit) {
            if freed >= bytes {
                break;
            }
            freed += texts.text(id).map_or(0, |text| text.bytes);
            chosen.push(id);
        }
        chosen
    }
}

fn first_part(path: &str) -> Place {
    Place::Project { path: path.to_owned(), part: String::new() }
}

/// The operations that steps are made of.
impl Catalogue {
    fn new_source(&mut self, text: DocumentId) -> SourceId {
        self.settings.last_source.0 += 1;
        let source = Source { place: Place::Loose, versions: vec![text], seen_in: None };
        self.sources.insert(self.settings.last_source, source);
        self.settings.last_source
    }

    pub(crate) fn new_copy_set(&mut self) -> CopySet {
        self.settings.last_source.0 += 1;
        CopySet(self.settings.last_source.0)
    }

    /// Gives a text an entry, unless it has one. Returns its source.
    pub(crate) fn enter(&mut self, text: DocumentId) -> SourceId {
        if let Some(entry) = self.entries.get(&text) {
            return entry.source;
        }
        let source = self.new_source(text);
        self.entries.insert(
            text,
            Entry { source, origins: Default::default(), trashed: None, table: None, labels: None },
        );
        source
    }

    pub(crate) fn entry_mut(&mut self, text: DocumentId) -> &mut Entry {
        self.enter(text);
        self.entries.get_mut(&text).expect("it was just entered")
    }

    pub(crate) fn source_mut(&mut self, source: SourceId) -> &mut Source {
        self.sources.get_mut(&source).expect("entries and indexes name only sources that exist")
    }

    /// Returns the former place. The caller decides what becomes of that place's file.
    pub(crate) fn swap_place(&mut self, source: SourceId, place: Place) -> Place {
        let former = std::mem::replace(&mut self.source_mut(source).place, place.clone());
        self.places.remove(&(former.clone(), source));
        if place != Place::Loose {
            self.places.insert((place, source));
        }
        former
    }

    pub(crate) fn set_place(&mut self, source: SourceId, place: Place) {
        if let Some(path) = self.swap_place(source, place).path() {
            self.forget_empty_file(path);
        }
    }

    /// A path is a user's words, which must not outlast the file's texts and its waiting tables.
    pub(crate) fn forget_empty_file(&mut self, path: &str) {
        let next = self.places.range((first_part(path), SourceId::default())..).next();
        if next.is_none_or(|(place, _)| place.path() != Some(path)) && self.waiting_in(path).next().is_none()
        {
            self.files.remove(&path.to_owned());
        }
    }

    /// Makes `new` the current version of `old`'s source. If it has another source, the two become one.
    pub(crate) fn supersede(&mut self, old: DocumentId, new: DocumentId) {
        let former = self.enter(old);
        let source = self.enter(new);
        if former != source {
            let Source { place, mut versions, seen_in } = self.sources[&former].clone();
            if self.sources[&source].place == Place::Loose {
                self.set_place(source, place);
                self.source_mut(source).seen_in = seen_in;
            }
            self.remove_source(former);

            for text in &versions {
                self.entry_mut(*text).source = source;
            }
            versions.append(&mut self.source_mut(source).versions);
            self.source_mut(source).versions = versions;
        }

        let versions = &mut self.source_mut(source).versions;
        versions.retain(|text| *text != new);
        versions.push(new);
    }

    /// Makes an earlier version a loose source of its own.
    pub(crate) fn separate(&mut self, text: DocumentId) {
        if !self.is_current(text) {
            let former = self.enter(text);
            self.source_mut(former).versions.retain(|version| *version != text);
            self.entry_mut(text).source = self.new_source(text);
        }
    }

    fn remove_source(&mut self, source: SourceId) {
        self.set_place(source, Place::Loose);
        self.sources.remove(&source);
    }

    /// Lets a project read the file of this text again.
    pub(crate) fn read_again(&mut self, text: DocumentId) {
        if let Some(path) = self.place_of(text).path().map(str::to_owned) {
            self.read_file_again(&path);
        }
    }

    pub(crate) fn read_file_again(&mut self, path: &str) {
        if let Some(file) = self.files.get_mut(&path.to_owned()) {
            file.is_complete = false;
        }
    }

    /// Must be called when a text has been deleted or erased. If it was the current version, the previous one counts again.
    pub fn forget(&mut self, text: DocumentId, texts: &mut dyn TextsMut) {
        let was_current = self.is_current(text);
        if self.brings_back_deletions() && was_current || self.why_trashed(text) == Some(Why::FileMissing) {
            self.read_again(text);
        }

        self.release_waiting(text);
        self.write_unsettled(text, None);
        self.relations.remove(&text);
        let Some(Entry { source, trashed, table, .. }) = self.entries.remove(&text) else { return };
        self.transcripts.remove(&text);
        if let Some(table) = table {
            self.tables.remove(&text);
            self.drop_edits(text, u64::MAX);
            texts.erase(table.manifest);
        }
        if let Some((since, _)) = trashed {
            self.trash.remove(&(since, text));
        }
        self.source_mut(source).versions.retain(|version| *version != text);
        if self.sources[&source].versions.is_empty() {
            self.remove_source(source);
        } else if was_current || !self.has_identities() {
            self.source_changed(source, texts);
        }
    }

    /// The caller says afterwards that its source has changed.
    pub(crate) fn put_in_trash(&mut self, text: DocumentId, why: Why, at: Time, texts: &mut dyn TextsMut) {
        if self.why_trashed(text).is_none() {
            self.entry_mut(text).trashed = Some((at, why));
            self.trash.insert((at, text));
            self.release_waiting(text);
            texts.hide(text);
        }
    }

    /// The caller says afterwards that its source has changed.
    pub(crate) fn take_from_trash(&mut self, text: DocumentId, texts: &mut dyn TextsMut) {
        if let Some((since, _)) = self.entry_mut(text).trashed.take() {
            self.trash.remove(&(since, text));
            self.write_unsettled(text, None);
            texts.show(text);
        }
    }

    /// Erases a text if it is in the trash.
    pub fn erase(&mut self, text: DocumentId, texts: &mut dyn TextsMut) {
        if self.why_trashed(text).is_some() {
            texts.erase(text);
            self.forget(text, texts);
        }
    }
}
