//! What the tables may hold.
//!
//! Each file has one owner, who repeats a change until it is acknowledged. Its table therefore passes through a known series of states,
//! and every read or count must equal one of those that were possible while it ran.

use super::files::{File, Version};
use base::ids::DocumentId;
use rows::{Retired, Row, Table, Values};
use std::collections::{BTreeMap, BTreeSet};

/// Starts the names of the fields that the second person types. They are not part of a [`Content`].
pub const NOTE: &str = "note";

/// One state of a table.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Content {
    /// By their keys.
    pub lines: BTreeMap<u32, Line>,
    pub trash: BTreeSet<Version>,
    /// The fields that the owner has typed.
    pub codes: BTreeMap<Version, Values>,
    /// The rows that an import has just brought back. They may also get the fields of their other versions.
    returned: BTreeSet<Version>,
}

/// The versions of a row that are not in the trash.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Line {
    /// The latest is last.
    pub versions: Vec<Version>,
    /// Whether that one counts.
    pub is_in_file: bool,
}

#[derive(Clone, Debug)]
pub enum Change {
    Import(Vec<Version>),
    /// By a command of the log.
    Type(Version, Values),
    /// In the blocks.
    Describe(Vec<(Version, Values)>),
    Delete(Version),
    Restore(Version),
    /// From the trash.
    Erase(Version),
    DeleteTable,
}

impl Content {
    pub fn counted(&self) -> impl Iterator<Item = Version> {
        self.lines.values().filter(|line| line.is_in_file).filter_map(|line| line.versions.last().copied())
    }

    pub fn listed(&self) -> impl Iterator<Item = Version> {
        self.lines.values().flat_map(|line| line.versions.clone())
    }

    pub fn stored(&self) -> impl Iterator<Item = Version> {
        self.listed().chain(self.trash.iter().copied())
    }

    /// Whether a table in this state may be read as `seen`.
    fn explains(&self, seen: &Content) -> bool {
        let mut codes = seen.codes.clone();
        for row in &self.returned {
            let is_expected = |name: &String| self.codes.get(row).is_some_and(|own| own.contains_key(name));
            codes.entry(*row).or_default().retain(|name, _| is_expected(name));
        }
        codes.retain(|_, fields| !fields.is_empty());
        self.lines == seen.lines && self.trash == seen.trash && self.codes == codes
    }

    fn apply(&mut self, file: File, change: &Change) {
        match change {
            Change::Import(rows) => self.import(file, rows),
            Change::Type(row, fields) => self.set_codes(*row, fields.clone()),
            Change::Describe(rows) => {
                rows.iter().for_each(|(row, fields)| self.set_codes(*row, fields.clone()))
            }
            Change::Delete(row) | Change::Erase(row) => {
                self.take_out(*row);
                self.codes.remove(row);
            }
            Change::Restore(row) => self.make_current(*row),
            Change::DeleteTable => *self = Content::default(),
        }
    }

    fn import(&mut self, file: File, rows: &[Version]) {
        let is_back = |row: &Version| !self.counted().any(|counted| counted.key == row.key);
        self.returned = rows.iter().copied().filter(is_back).collect();

        for old in self.counted().filter(|old| !rows.contains(old)).collect::<Vec<_>>() {
            let successor = rows.iter().find(|new| new.key == old.key);
            if let Some((new, codes)) = successor.zip(self.codes.get(&old).cloned()) {
                self.set_codes(*new, codes);
            }

            self.lines.entry(old.key).or_default().is_in_file = false;
            if file == File::Diary {
                self.take_out(old);
                self.trash.insert(old);
            }
        }
        rows.iter().for_each(|row| self.make_current(*row));
    }

    fn set_codes(&mut self, row: Version, codes: Values) {
        self.codes.entry(row).or_default().extend(codes);
    }

    fn make_current(&mut self, row: Version) {
        self.take_out(row);
        let line = self.lines.entry(row.key).or_default();
        line.versions.push(row);
        line.is_in_file = true;
    }

    fn take_out(&mut self, row: Version) {
        self.trash.remove(&row);
        self.lines.entry(row.key).or_default().versions.retain(|version| *version != row);
        self.lines.retain(|_, line| !line.versions.is_empty());
    }
}

/// A table as a client has read it.
#[derive(Debug, Default)]
pub struct Seen {
    /// `None` if the room has no table of the file.
    pub table: Option<DocumentId>,
    pub content: Content,
    pub ids: BTreeMap<Version, DocumentId>,
    notes: BTreeSet<Note>,
}

/// A field of a row. Its value is the row's name.
pub type Note = (Version, String);

impl Seen {
    pub fn of(table: &Table) -> Result<Seen, String> {
        let mut seen = Seen { table: Some(table.id), ..Seen::default() };
        let mut by_age = BTreeMap::new();
        for row in table.rows().filter(|row| table.retirement(*row) != Some(Retired::Deleted)) {
            let version = seen.add(table, row)?;
            if matches!(table.retirement(row), Some(Retired::Trashed { .. })) {
                seen.content.trash.insert(version);
            } else if by_age.insert((version.key, successors(table, row)), (version, row)).is_some() {
                return Err(format!("the versions of {} have no order", version.name()));
            }
        }

        for (version, row) in by_age.into_values().rev() {
            let line = seen.content.lines.entry(version.key).or_default();
            line.versions.push(version);
            line.is_in_file = table.retirement(row).is_none();
        }
        Ok(seen)
    }

    /// Checks a row's name and cells, and records its id and its typed fields.
    fn add(&mut self, table: &Table, row: Row) -> Result<Version, String> {
        let mut fields = table.fields_of(row);
        let version = Version::of(&fields).ok_or(format!("a row has only the fields {fields:?}"))?;
        let cells: Values = fields.extract_if(.., |name, _| version.cells().contains_key(name)).collect();
        if cells != version.cells() || table.name_of(row) != version.name() {
            return Err(format!("{version:?} has the name or the cells of another row"));
        }
        if self.ids.insert(version, table.id_of(row)).is_some() {
            return Err(format!("{version:?} is stored twice"));
        }

        for (name, value) in fields {
            if value != version.name() {
                return Err(format!("{version:?} has the field {name} of {value}"));
            }
            if name.starts_with(NOTE) {
                self.notes.insert((version, name));
            } else {
                self.content.set_codes(version, [(name, value)].into());
            }
        }
        Ok(version)
    }
}

/// The number of a row's later versions.
fn successors(table: &Table, row: Row) -> usize {
    let next = |row: &Row| match table.retirement(*row) {
        Some(Retired::Replaced(successor)) => table.find(successor),
        _ => None,
    };
    std::iter::successors(next(&row), next).take(table.last_serial as usize).count()
}

#[derive(Default)]
pub struct Model {
    histories: BTreeMap<File, History>,
    ids: BTreeMap<Version, DocumentId>,
    /// The versions of all imports, acknowledged or not.
    written: BTreeSet<Version>,
    notes: BTreeSet<Note>,
    last_number: u32,
    /// The markers of the rows that the last read has not found.
    pub erased: Vec<String>,
    /// The rows that were deleted from the project's table, and that its file still has. They must stay out.
    pub withdrawn: Vec<Version>,
    pub checked: u64,
    /// The number of imports that have rightly raised a question.
    pub doubts: u64,
}

struct History {
    states: Vec<Content>,
    /// The index of the latest state that was acknowledged.
    acknowledged: usize,
    /// That of the latest state in which a deletion has let an earlier version count.
    revived: usize,
}

impl Default for History {
    fn default() -> History {
        History { states: vec![Content::default()], acknowledged: 0, revived: 0 }
    }
}

/// What had been acknowledged when a read or a count began.
pub struct Promises {
    states: BTreeMap<File, usize>,
    notes: BTreeSet<Note>,
}

impl Model {
    /// Never the same one twice.
    pub fn next_number(&mut self) -> u32 {
        self.last_number += 1;
        self.last_number
    }

    /// Takes back all promises.
    pub fn rewind(&mut self) {
        for file in File::ALL {
            self.histories.entry(file).or_default().acknowledged = 0;
        }
        self.ids.clear();
        self.notes.clear();
        self.withdrawn.clear();
    }

    /// The owner begins a change of the state that it has just read.
    pub fn attempt(&mut self, file: File, before: &Content, change: &Change) {
        let mut after = before.clone();
        after.apply(file, change);
        self.written.extend(after.stored());

        let history = self.histories.entry(file).or_default();
        let has_arrival = after.counted().any(|row| !before.counted().any(|known| known == row));
        history.acknowledged = history.states.len();
        history.states.extend([before.clone(), after]);
        if has_arrival && matches!(change, Change::Delete(_)) {
            history.revived = history.states.len() - 1;
        }
    }

    pub fn acknowledge(&mut self, file: File) {
        self.histories.entry(file).or_default().acknowledged += 1;
        self.checked += 1;
    }

    pub fn acknowledge_note(&mut self, note: Note) {
        self.notes.insert(note);
    }

    pub fn promises(&self) -> Promises {
        let states = self.histories.iter().map(|(file, history)| (*file, history.acknowledged)).collect();
        Promises { states, notes: self.notes.clone() }
    }

    /// The states that the table may have had since.
    pub fn states_since(&self, promises: &Promises, file: File) -> &[Content] {
        &self.histories[&file].states[promises.states[&file]..]
    }

    pub fn has_revived_since(&self, promises: &Promises, file: File) -> bool {
        self.histories[&file].revived > promises.states[&file]
    }

    pub fn check_read(&mut self, promises: &Promises, file: File, seen: &Seen) -> Result<(), String> {
        let states = self.states_since(promises, file);
        if !states.iter().any(|state| state.explains(&seen.content)) {
            return Err(format!(
                "{} was read as {:?}, which is none of {states:?}",
                file.name(),
                seen.content
            ));
        }
        if let Some(note) = promises.notes.difference(&seen.notes).next().filter(|_| file == File::Reviews) {
            return Err(format!("{note:?} was acknowledged, and is missing"));
        }
        self.checked += 1;
        seen.ids.iter().try_for_each(|(version, id)| self.check_id(*version, *id))
    }

    fn check_id(&mut self, version: Version, id: DocumentId) -> Result<(), String> {
        if let Some(known) = self.ids.get(&version) {
            return if *known == id { Ok(()) } else { Err(format!("{version:?} has changed its id")) };
        }
        if self.ids.values().any(|known| *known == id) {
            return Err(format!("{version:?} has the id of another row"));
        }
        self.ids.insert(version, id);
        Ok(())
    }

    /// No client is left, and the room has only these rows.
    pub fn conclude(&mut self, stored: &BTreeSet<Version>) {
        self.erased = self.written.difference(stored).map(|version| version.marker()).collect();
    }
}
