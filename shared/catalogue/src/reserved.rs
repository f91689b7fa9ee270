//! Release 0.4.0 kept versions in reserved fields, and rounds in keys. This module alone translates between those and the catalogue.
//!
//! - The reserved fields of a text are derived from its source, for those who read them.
//! - A command that sets such a field changes the catalogue accordingly.
//! - A room that reaches the catalogue's level is converted.
//!
//! The rows of tables still are texts with reserved fields, and have no entries unless they belong to a project.

use crate::fields::{is_same_name, named};
use crate::records::{File, Place, Pupil, Round, RoundState, SourceId};
use crate::texts::digest;
use crate::{BATCH_MAX, Catalogue, Origin, Text, Texts, TextsMut, Values};
use base::collections::set_of;
use base::ids::DocumentId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The table and column from which a text was read.
pub const TABLE: &str = "[wordraft] table";
/// On a table's first row, until all rows are stored.
pub const IMPORTING: &str = "[wordraft] importing";
/// The id of the next version.
pub const REPLACED_BY: &str = "[wordraft] replaced by";
/// The round and the source of a hand-in.
pub const HAND_IN: &str = "[wordraft] hand-in";

/// An ordinary field, with the name of a hand-in's round.
pub const ROUND: &str = "round";
/// An ordinary field, which tells the essays of one name apart.
pub const AUTHOR: &str = "author";

/// The name under which a project adds its texts.
pub const FOLDER: &str = "the project's folder";

/// Followed by the round's number.
pub const ROUND_KEY_PREFIX: &str = "wordraft/rounds/";

pub fn is_own_field(name: &str) -> bool {
    name != TABLE && name != IMPORTING && !is_derived(name)
}

/// Whether a field means something only in its own room, and so must not be copied to another.
pub fn is_derived(name: &str) -> bool {
    name == REPLACED_BY || name == HAND_IN
}

/// The number of the round to which a text with these values was handed in.
pub fn round_of(values: &Values) -> Option<u32> {
    values.get(HAND_IN)?.split_once(' ')?.0.parse().ok()
}

/// Whether a text with these values is an earlier version.
pub fn has_successor(values: &Values) -> bool {
    values.contains_key(REPLACED_BY)
}

/// Whether a project has added it. Below the catalogue's level, nothing else shows that.
pub(crate) fn is_from_folder(text: &Text<'_>) -> bool {
    text.by.is_some_and(|by| by.name == FOLDER)
}

fn has_table(values: &Values) -> bool {
    values.contains_key(TABLE) || values.contains_key(IMPORTING)
}

/// Whether a text was read from a table. Release 0.3.0 recorded that only in the name of a numbered row.
pub fn is_of_table(name: &str, values: &Values) -> bool {
    has_table(values) || name.contains(", row ")
}

/// Whether it may be a row that is named after one of its cells.
pub fn is_named_after_field(name: &str, values: &Values) -> bool {
    let is_name =
        |cell: &String| name.strip_prefix(cell).is_some_and(|rest| rest.is_empty() || rest.starts_with(" ("));
    values.values().any(is_name)
}

/// How far the texts of an earlier level have been converted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Conversion {
    After(Option<DocumentId>),
    Complete,
}

impl Catalogue {
    /// Brings the reserved fields of a source's versions up to date.
    pub(crate) fn derive_fields(&self, id: SourceId, texts: &mut dyn TextsMut) {
        let source = &self.sources[&id];
        let versions = self.live_versions(source);
        for (at, version) in versions.iter().enumerate() {
            let Some(known) = texts.text(*version).map(|text| text.values) else { continue };
            let mut values = known.clone();
            values.retain(|name, _| !is_derived(name));
            if let Some(next) = versions.get(at + 1) {
                values.insert(REPLACED_BY.to_owned(), next.to_string());
            }
            if let Place::HandIn { round, .. } = source.place {
                values.insert(HAND_IN.to_owned(), format!("{round} {}", id.0));
            }

            if values != *known {
                texts.set_values(*version, values);
            }
        }
    }

    /// Whether a command's `changes` to a text's fields concern the catalogue. Otherwise the text is a row.
    pub fn records(&self, text: &Text<'_>, changes: &Values) -> bool {
        self.entries.contains_key(&text.id) || !has_table(text.values) && !has_table(changes)
    }

    /// Follows a command that has set these fields of texts that it [records](Catalogue::records). They had the `former` values.
    pub fn fields_were_set(
        &mut self,
        changed: &BTreeMap<DocumentId, Values>,
        former: &BTreeMap<DocumentId, Values>,
        texts: &mut dyn TextsMut,
    ) {
        let mut touched = Vec::new();
        for (id, changes) in changed {
            // An entry without its successor would let an earlier version count again.
            if self.settings.conversion != Conversion::Complete {
                self.convert_text(*id, texts);
            }
            touched.extend(self.versions_of(*id));
            let Some(values) = texts.text(*id).map(|text| text.values) else { continue };
            let origins = &mut self.entry_mut(*id).origins;
            for name in changes.keys().filter(|name| is_own_field(name)) {
                let origin = match (origins.get(name), former.get(id).and_then(|values| values.get(name))) {
                    (Some(Origin::Read), Some(read)) => Origin::Corrected(digest(read)),
                    (Some(Origin::Corrected(read)), _) => Origin::Corrected(*read),
                    _ => Origin::Typed,
                };
                origins.insert(name.clone(), origin);
            }
            origins.retain(|name, _| values.contains_key(name));
        }

        // To restore a version, a program clears its successor, and makes it the successor of the current one.
        let successors = || changed.iter().filter_map(|(id, changes)| Some((*id, changes.get(REPLACED_BY)?)));
        for (id, _) in successors().filter(|(_, successor)| successor.is_empty()) {
            self.separate(id);
        }
        for (id, successor) in successors() {
            let Some(successor) = self.live_text(successor, texts) else { continue };
            if !self.versions_of(id).contains(&successor)
                && !matches!(self.place_of(successor), Place::HandIn { .. })
            {
                // The command has named no later version, which may be someone else's.
                self.separate(id);
                self.join(id, successor, texts);
            }
        }

        let sources = set_of(touched.into_iter().map(|text| self.enter(text)));
        for source in sources {
            self.derive_fields(source, texts);
        }
    }

    fn live_text(&self, id: &str, texts: &dyn Texts) -> Option<DocumentId> {
        id.parse().ok().filter(|id| texts.text(*id).is_some() && self.why_trashed(*id).is_none())
    }

    /// Makes `old` an earlier version of whatever `successor` has become.
    fn join(&mut self, old: DocumentId, successor: DocumentId, texts: &dyn Texts) {
        // A text without an entry may have a successor of its own, which is not converted yet.
        let mut chain = vec![old, successor];
        while let Some(last) = chain.last().filter(|last| !self.entries.contains_key(last))
            && let Some(next) = texts.text(*last).and_then(|text| text.values.get(REPLACED_BY))
            && let Some(next) = self.live_text(next, texts).filter(|next| !chain.contains(next))
        {
            chain.push(next);
        }

        for pair in chain.windows(2) {
            let versions = self.versions_of(pair[1]);
            if let Some(current) = versions.last().filter(|_| !versions.contains(&pair[0])) {
                self.supersede(pair[0], *current);
            }
        }
    }

    pub fn conversion(&self) -> Conversion {
        self.settings.conversion
    }

    /// Takes over a round from the value of its key. Must come before the texts.
    pub fn convert_round(&mut self, value: &[u8]) {
        if let Some(round) = std::str::from_utf8(value).ok().and_then(Round::from_key) {
            self.rounds.insert(round.number, round);
        }
    }

    /// Converts the next texts. It deletes nothing, and changes no field of a user.
    pub fn convert_more(&mut self, texts: &mut dyn TextsMut) {
        let Conversion::After(after) = self.settings.conversion else { return };
        let batch = texts.ids_after(after, CONVERTED_AT_ONCE);
        for id in &batch {
            self.convert_text(*id, texts);
            if let Some(entry) = self.entries.get(id) {
                self.derive_fields(entry.source, texts);
            }
        }

        let is_complete = batch.len() < CONVERTED_AT_ONCE;
        self.settings.conversion =
            if is_complete { Conversion::Complete } else { Conversion::After(batch.last().copied()) };
    }

    /// Gives a text the entry that its fields and its author imply, if they imply any.
    pub fn convert_text(&mut self, id: DocumentId, texts: &dyn Texts) {
        let Some(text) = texts.text(id).filter(|text| !has_table(text.values)) else { return };
        if let Some(successor) = text.values.get(REPLACED_BY).and_then(|id| self.live_text(id, texts)) {
            self.join(id, successor, texts);
        }

        let Some(by) = text.by.filter(|_| self.is_current(id) && *self.place_of(id) == Place::Loose) else {
            return;
        };
        let label = named(text.values, ROUND);
        let round =
            self.rounds.values().find(|round| label.is_some_and(|label| is_same_name(label, &round.name)));
        let place = match round {
            Some(round) => Place::HandIn { round: round.number, pupil: Pupil::new(by.id, by.name) },
            None if is_from_folder(&text) => {
                Place::Project { path: text.name.to_owned(), part: String::new() }
            }
            None => return,
        };

        if let Some(path) = place.path() {
            self.files.insert(path.to_owned(), File::default());
        }
        let source = self.enter(id);
        self.set_place(source, place);
    }
}

/// Most texts need no entry, so a step can be larger than an edit.
const CONVERTED_AT_ONCE: usize = 4 * BATCH_MAX;

const STATES: [(RoundState, &str); 3] =
    [(RoundState::Open, "open"), (RoundState::Closed, "closed"), (RoundState::Revealed, "revealed")];

/// The JSON of a round's key always has one form, so a tab's node needs no parser for it.
impl Round {
    fn from_key(json: &str) -> Option<Round> {
        let (number, rest) = json.strip_prefix(r#"{"number":"#)?.split_once(r#","name":""#)?;
        let (escaped, state) = rest.strip_suffix(r#""}"#)?.rsplit_once(r#"","state":""#)?;
        let (state, _) = STATES.into_iter().find(|(_, word)| *word == state)?;

        // A name has no control characters, so only quotes and backslashes are escaped.
        let mut name = String::new();
        let mut letters = escaped.chars();
        while let Some(letter) = letters.next() {
            name.push(if letter == '\\' { letters.next()? } else { letter });
        }
        Some(Round { number: number.parse().ok()?, key: None, name, state })
    }

    /// The value of its key, below the catalogue's level.
    pub fn to_key(&self) -> String {
        let name = self.name.replace('\\', r"\\").replace('"', r#"\""#);
        let state = STATES.iter().find(|(state, _)| *state == self.state).map_or("", |(_, word)| word);
        format!(r#"{{"number":{},"name":"{name}","state":"{state}"}}"#, self.number)
    }
}
