//! Converts what earlier releases have stored.
//!
//! This file builds the catalogue from the data of release 0.4.0, which had versions in reserved fields and rounds in keys. A second
//! step gives the texts their identities.

mod identities;
mod reserved;

pub use identities::{Comparison, Findings};
pub use reserved::{HAND_IN, IMPORTING, REPLACED_BY, TABLE, is_derived, is_named_after_field, is_own_field};

use crate::fields::{is_same_name, named};
use crate::records::{File, Member, Place, Pupil, Reading, Round, RoundState};
use crate::{BATCH_MAX, Catalogue, FOLDER, ROUND, Text, Texts, TextsMut};
use base::ids::DocumentId;
use reserved::has_table;
use serde::{Deserialize, Serialize};

/// The key of a round is this, followed by the round's number.
pub const ROUND_KEY_PREFIX: &str = "wordraft/rounds/";

/// How far the texts of an earlier level have been converted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Conversion {
    After(Option<DocumentId>),
    /// The catalogue is complete, and the texts still have their reserved fields.
    Complete,
    /// The texts have identities instead.
    Identified,
}

/// The part of its file that a text is, if release 0.4.0 has stored it. That recorded only its name, and the file's number of texts.
pub(crate) fn part_of<'a>(text: &Text<'a>, reading: &Reading, texts_of_file: usize) -> &'a str {
    let is_renamed = !text.name.starts_with(&reading.path);
    if texts_of_file == 1 && is_renamed { "" } else { reading.part_of(text.name) }
}

/// The members that may contain a text for which none were recorded, as in releases up to 0.5.0. The next reading of its file records them.
///
/// Its part leads into an archive, to a message or a row, and after a line break to one of several namesakes.
pub(crate) fn members_at(place: &Place) -> Vec<Member> {
    let Place::Project { part, .. } = place else { return Vec::new() };
    let steps = ["/", ", message ", ", row ", "\n"].into_iter().flat_map(|step| part.match_indices(step));
    steps.map(|(end, _)| &part[..end]).chain([part.as_str()]).map(Member::at).collect()
}

impl Catalogue {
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
    pub(crate) fn convert_text(&mut self, id: DocumentId, texts: &dyn Texts) {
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
            None if by.name == FOLDER => Place::Project { path: text.name.to_owned(), part: String::new() },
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
}
