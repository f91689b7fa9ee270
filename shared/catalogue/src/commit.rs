//! One atomic change: what it expects of the state, and its steps. Commits are in the log, so the meaning of a step never changes.

use crate::doubts::{Stage, Unsettled};
use crate::fields::{is_same_name, named};
use crate::migrate::{Comparison, is_own_field};
use crate::records::{File, Folder, Member, Place, Reading, Round, Why};
use crate::texts::digest;
use crate::{Catalogue, Fields, IndexKey, Origin, TableOrigin, Texts, TextsMut, Values};
use base::collections::set_of;
use base::ids::{DocumentId, Hash};
use base::time::Time;
use bytes::Bytes;
use rows::CopiedRows;
use rows::labels::Label;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use words::Mode;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Commit {
    /// All that the planner has read, with a digest of what it found.
    pub(crate) expected: Vec<(Lookup, u64)>,
    pub steps: Vec<Step>,
}

/// A part of the state that a plan can depend on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Lookup {
    /// A text with its fields and its source, or its absence.
    Text(DocumentId),
    /// Which texts have this key.
    Indexed(IndexKey),
    /// Which sources are at this place.
    Place(Place),
    File(String),
    Round(u32),
    Folder,
    Withdrawn(Hash),
    Unsettled(DocumentId),
    /// Which tables are outside the trash.
    Tables,
}

/// Add new steps at the end.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Step {
    /// Replaces all of a text's fields. An empty value is one that a person has cleared.
    Describe {
        text: DocumentId,
        fields: Fields,
    },
    Rename {
        text: DocumentId,
        name: String,
    },
    /// Makes `new` the current version of the source of `old`. If it has another source, the two become one.
    Supersede {
        old: DocumentId,
        new: DocumentId,
    },
    /// Makes an earlier version a loose source of its own.
    Separate(DocumentId),
    /// Records where a text's source is.
    Place {
        text: DocumentId,
        place: Place,
    },
    Trash {
        text: DocumentId,
        why: Why,
    },
    /// Takes a text out of the trash.
    Recover(DocumentId),
    /// Erases a text that is in the trash.
    Erase(DocumentId),
    KeepTrashFor {
        days: u16,
    },
    Round(Round),
    Follow(Folder),
    /// The project's file has this text.
    PartRead {
        text: DocumentId,
        part: String,
        reading: Reading,
    },
    /// The file has no further texts. Those of its earlier readings go to the trash.
    FileRead(Reading),
    /// The file's texts go to the trash.
    FileMissing(String),
    /// The texts that went to the trash with the file come back.
    FileReturned(String),
    /// Files have new paths, all at once. The texts of a file that one of them overwrites go to the trash.
    FilesMoved(Vec<(String, String)>),
    /// Keeps a transcript's labels beside it.
    Label {
        text: DocumentId,
        labels: Bytes,
    },
    /// The text was read from the table with this label.
    FromTable {
        text: DocumentId,
        label: Label,
        is_uncompared: bool,
    },
    /// Says which rows of a table are copies, in place of what was known.
    CopiedRows {
        table: DocumentId,
        rows: Vec<CopiedRows>,
    },
    /// A stored table takes the place of these texts, which go to the trash.
    TrashRows(Vec<DocumentId>),
    Compared(Vec<(DocumentId, Comparison)>),
    /// An unknown file may continue these texts of the trash. They stay there until somebody has said whether it does.
    Hold(Vec<DocumentId>),
    /// Holds all missing texts with typed fields, which may be too many for a list. Tables are not among them.
    HoldMissingTexts,
    /// Writes the record of a project's doubt, or removes it.
    Unsettle {
        id: DocumentId,
        record: Option<Unsettled>,
    },
    /// Lets what has this digest stay out of the project, or count again.
    Withdraw {
        digest: Hash,
        stays_out: bool,
    },
    /// Sets the room's word rules. `None` stands for the standard rules.
    WordRules(Option<Mode>),
    /// Records which members of its file contain a text of the project.
    InMembers {
        text: DocumentId,
        members: Vec<Member>,
    },
}

impl Step {
    /// The texts that it names.
    pub fn texts(&self) -> Vec<DocumentId> {
        match self {
            Step::Supersede { old, new } => vec![*old, *new],
            Step::Describe { text, .. }
            | Step::Rename { text, .. }
            | Step::Separate(text)
            | Step::Place { text, .. }
            | Step::Trash { text, .. }
            | Step::Recover(text)
            | Step::Erase(text)
            | Step::Label { text, .. }
            | Step::FromTable { text, .. }
            | Step::CopiedRows { table: text, .. }
            | Step::InMembers { text, .. }
            | Step::PartRead { text, .. } => vec![*text],
            Step::TrashRows(texts) => texts.clone(),
            Step::KeepTrashFor { .. }
            | Step::Compared(_)
            | Step::Hold(_)
            | Step::HoldMissingTexts
            | Step::Unsettle { .. }
            | Step::Withdraw { .. }
            | Step::WordRules(_)
            | Step::Round(_)
            | Step::Follow(_)
            | Step::FileRead(_)
            | Step::FileMissing(_)
            | Step::FileReturned(_)
            | Step::FilesMoved(_) => Vec::new(),
        }
    }

    /// Whether it changes the other versions of its texts too.
    pub fn changes_source(&self) -> bool {
        matches!(self, Step::Supersede { .. } | Step::Place { .. })
    }

    /// Whether a contributor may take it, provided that they have added its texts.
    pub fn is_for_contributors(&self) -> bool {
        matches!(
            self,
            Step::Describe { .. }
                | Step::Rename { .. }
                | Step::Supersede { .. }
                | Step::Separate(_)
                | Step::Label { .. }
                | Step::FromTable { .. }
                | Step::CopiedRows { .. }
                | Step::Place { place: Place::File(_), .. }
        )
    }
}

impl Catalogue {
    pub(crate) fn look_up(&self, lookup: &Lookup, texts: &dyn Texts) -> u64 {
        match lookup {
            Lookup::Text(id) => digest(&(texts.text(*id), self.entries.get(id), self.source_of(*id))),
            Lookup::Indexed(key) => digest(&texts.indexed(*key, usize::MAX)),
            Lookup::Place(place) => digest(&self.sources_at(place)),
            Lookup::File(path) => digest(&self.files.get(path)),
            Lookup::Round(number) => digest(&self.rounds.get(number)),
            Lookup::Folder => digest(&self.settings.folder),
            Lookup::Withdrawn(text) => digest(&self.withdrawn.get(text)),
            Lookup::Unsettled(id) => digest(&self.unsettled.get(id)),
            Lookup::Tables => digest(&self.shown_tables()),
        }
    }

    /// Whether the commit can be applied. `new` is the text that its command adds first.
    pub fn admits(&self, commit: &Commit, new: Option<DocumentId>, texts: &dyn Texts) -> bool {
        let is_expected = |(lookup, found): &(Lookup, u64)| self.look_up(lookup, texts) == *found;
        let exists = |id: DocumentId| Some(id) == new || texts.text(id).is_some();
        let is_possible = |step: &Step| {
            step.texts().into_iter().all(exists)
                && !self.trashed_by(step).into_iter().any(|text| texts.is_in_use(text))
        };
        commit.expected.iter().all(is_expected) && commit.steps.iter().all(is_possible)
    }

    /// The texts that a step would move to the trash.
    pub(crate) fn trashed_by(&self, step: &Step) -> Vec<DocumentId> {
        let mut sources = Vec::new();
        match step {
            Step::Trash { text, .. } => return vec![*text],
            Step::TrashRows(texts) => return texts.clone(),
            Step::FileMissing(path) => sources = self.sources_in_file(path),
            Step::FileRead(reading) => {
                let mark = Some(reading.mark());
                sources = self.sources_in_file(&reading.path);
                sources.retain(|source| self.sources[source].seen_in != mark);
            }
            Step::FilesMoved(moves) => {
                for path in overwritten(moves) {
                    sources.extend(self.sources_in_file(path));
                }
            }
            _ => {}
        }
        sources.iter().flat_map(|source| self.live_versions(&self.sources[source])).collect()
    }

    /// Applies a commit that it [admits](Catalogue::admits).
    pub fn apply(&mut self, commit: Commit, at: Time, texts: &mut dyn TextsMut) {
        let mut touched = BTreeSet::new();
        for step in commit.steps {
            // A version that is separated leaves these behind. Thousands of single rows can share one source.
            for text in step.texts().into_iter().filter(|_| !matches!(step, Step::TrashRows(_))) {
                touched.extend(self.versions_of(text));
            }

            // An earlier step may have erased it.
            if step.texts().into_iter().all(|text| texts.text(text).is_some()) {
                touched.extend(self.take_step(step, at, texts));
            }
        }

        let sources = set_of(touched.iter().filter_map(|text| Some(self.entries.get(text)?.source)));
        for source in sources {
            self.source_changed(source, texts);
        }
    }

    /// Returns the texts that it has changed without naming them.
    fn take_step(&mut self, step: Step, at: Time, texts: &mut dyn TextsMut) -> Vec<DocumentId> {
        let trashed = self.trashed_by(&step);
        let mut trash = |catalogue: &mut Catalogue, why: Why| {
            for text in &trashed {
                catalogue.put_in_trash(*text, why, at, texts);
            }
        };

        match step {
            Step::Describe { text, fields } => self.describe(text, fields, texts),
            Step::Rename { text, name } => texts.rename(text, &name),
            Step::Supersede { old, new } => self.supersede(old, new),
            Step::Separate(text) => self.separate(text),
            Step::Place { text, place } => {
                let source = self.enter(text);
                self.set_place(source, place);
            }
            Step::Trash { why, .. } => trash(self, why),
            Step::Recover(text) => {
                self.take_from_trash(text, texts);
                return vec![text];
            }
            Step::Erase(text) => self.erase(text, texts),
            Step::KeepTrashFor { days } => self.settings.trash_days = days,
            Step::WordRules(rules) => self.own_word_rules = rules,
            Step::Round(round) => self.save_round(round, texts),
            Step::Follow(folder) => self.settings.folder = Some(folder),
            Step::PartRead { text, part, reading } => self.read_part(text, part, reading),
            Step::FileRead(reading) => {
                trash(self, Why::LeftFile);
                self.end_reading(&reading, texts);
            }
            Step::FileMissing(path) => {
                trash(self, Why::FileMissing);
                if let Some(file) = self.files.get_mut(&path) {
                    file.is_missing = true;
                }
                self.note_missing(&trashed, texts);
                self.drop_waiting(&path, None, texts);
                self.forget_empty_file(&path);
            }
            Step::FileReturned(path) => return self.return_file(&path, texts),
            Step::FilesMoved(moves) => {
                trash(self, Why::Overwritten);
                for (from, to) in &moves {
                    self.drop_waiting(from, None, texts);
                    self.drop_waiting(to, None, texts);
                }
                self.move_files(&moves);
            }
            Step::Label { text, labels } => {
                self.entry_mut(text).labels = Some(labels);
                self.transcripts.insert(text);
            }
            Step::FromTable { text, label, is_uncompared } => self.relate(text, texts, &|relations| {
                relations.table = Some(TableOrigin { label: label.clone(), ..TableOrigin::default() });
                relations.is_uncompared = is_uncompared;
            }),
            Step::CopiedRows { table, rows } => {
                self.relate(table, texts, &|relations| relations.copied_rows.clone_from(&rows));
            }
            Step::InMembers { text, members } => self.set_members(text, &members),
            Step::TrashRows(_) => trash(self, Why::LeftFile),
            Step::Compared(found) => self.record_comparisons(&found, texts),
            Step::Hold(missing) => self.hold(missing),
            Step::HoldMissingTexts => self.hold(self.missing_texts().collect()),
            Step::Unsettle { id, record } => self.set_unsettled(id, record, texts),
            Step::Withdraw { digest, stays_out: true } => self.withdrawn.insert(digest, ()),
            Step::Withdraw { digest, stays_out: false } => _ = self.withdrawn.remove(&digest),
        }
        trashed
    }

    fn describe(&mut self, text: DocumentId, fields: Fields, texts: &mut dyn TextsMut) {
        let mut values = texts.text(text).map(|text| text.values.clone()).unwrap_or_default();
        values.retain(|name, _| !is_own_field(name));
        let origins = &mut self.entry_mut(text).origins;
        origins.clear();

        for (name, field) in fields.into_iter().filter(|(name, _)| is_own_field(name)) {
            origins.insert(name.clone(), field.origin);
            if !field.is_cleared() {
                values.insert(name, field.value);
            }
        }
        texts.set_values(text, values);
    }

    /// Follows a command by which a person has set these fields. The texts had the `former` values.
    pub fn fields_were_set(
        &mut self,
        changed: &BTreeMap<DocumentId, Values>,
        former: &BTreeMap<DocumentId, Values>,
        texts: &mut dyn TextsMut,
    ) {
        if !self.has_identities() {
            return self.reserved_fields_were_set(changed, former, texts);
        }

        for (id, changes) in changed {
            let origins = &mut self.entry_mut(*id).origins;
            for (name, value) in changes {
                let before = former.get(id).and_then(|values| named(values, name));
                let origin = match (named(origins, name), before) {
                    (Some(Origin::Corrected(read)), _) => Origin::Corrected(*read),
                    (Some(Origin::Read), Some(read)) => Origin::Corrected(digest(read)),
                    (None | Some(Origin::Unknown), Some(read)) if value.is_empty() => {
                        Origin::Corrected(digest(read))
                    }
                    (None | Some(Origin::Read | Origin::Typed | Origin::Unknown), _) => Origin::Typed,
                };

                origins.retain(|known, _| !is_same_name(known, name));
                if !value.is_empty() || origin != Origin::Typed {
                    origins.insert(name.clone(), origin);
                }
            }
        }
    }

    fn read_part(&mut self, text: DocumentId, part: String, reading: Reading) {
        let source = self.enter(text);
        self.set_place(source, Place::Project { path: reading.path.clone(), part });
        self.source_mut(source).seen_in = Some(reading.mark());
        self.begin_reading(&reading);
    }

    pub(crate) fn begin_reading(&mut self, reading: &Reading) {
        self.files.insert(reading.path.clone(), file_of(reading));
    }

    fn end_reading(&mut self, reading: &Reading, texts: &mut dyn TextsMut) {
        self.leave_behind(&reading.path);
        self.drop_waiting(&reading.path, Some(reading), texts);

        // A table whose doubt was settled while its file was being read has yet to be stored.
        let is_complete = !self.waiting_in(&reading.path).any(|(_, table)| table.stage != Stage::Open);
        if let Some(file) = self.files.get_mut(&reading.path) {
            *file = File { is_complete, ..file_of(reading) };
        }
    }

    fn return_file(&mut self, path: &str, texts: &mut dyn TextsMut) -> Vec<DocumentId> {
        if let Some(file) = self.files.get_mut(&path.to_owned()) {
            file.is_missing = false;
        }

        let sources = self.sources_in_file(path);
        let mut returning: Vec<DocumentId> =
            sources.iter().flat_map(|source| self.sources[source].versions.clone()).collect();
        returning.retain(|text| self.why_trashed(*text) == Some(Why::FileMissing));
        for text in &returning {
            self.take_from_trash(*text, texts);
        }
        returning
    }

    fn move_files(&mut self, moves: &[(String, String)]) {
        for path in overwritten(moves) {
            for source in self.sources_in_file(path) {
                self.set_place(source, Place::Loose);
            }
        }

        // All leave before any arrives, since files can swap their names.
        let mut arrivals = Vec::new();
        for (from, to) in moves {
            if let Some(file) = self.files.remove(from) {
                arrivals.push((to, file, self.sources_in_file(from)));
            }
        }
        for (path, file, sources) in arrivals {
            // The names of its texts, and the fields that are read from them, come with the next reading.
            self.files.insert(path.clone(), File { is_complete: false, options: None, ..file });
            for source in sources {
                if let Place::Project { part, .. } = self.sources[&source].place.clone() {
                    self.swap_place(source, Place::Project { path: path.clone(), part });
                }
            }
        }
    }
}

/// A file whose reading has begun.
fn file_of(reading: &Reading) -> File {
    File {
        content: Some(reading.content),
        options: Some(reading.options),
        is_complete: false,
        is_missing: false,
    }
}

/// The paths at which a file arrives, and from which none leaves.
fn overwritten(moves: &[(String, String)]) -> Vec<&str> {
    let left = set_of(moves.iter().map(|(from, _)| from.clone()));
    moves.iter().map(|(_, to)| to.as_str()).filter(|to| !left.contains(*to)).collect()
}
