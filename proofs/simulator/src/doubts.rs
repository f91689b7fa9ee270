//! The model of which uploads raise a question, and of what each answer does. It serves texts and tables alike.
//!
//! It follows `docs/fields.md#sources-and-versions`, and knows only what its client has uploaded. No two uploads have the same content.

use crate::sabotage::UNASKED;
use base::ids::{DocumentId, Hash};
use base::rng::Rng;
use catalogue::identity::{Doubt, InDoubt, Intent};
use catalogue::{Fields, Origin, Placement};
use node::state_machine::TextFields;
use std::collections::{BTreeMap, BTreeSet};

/// The field that a person types after an upload. It must pass to later versions, and to nothing else.
pub const GRADE: &str = "grade";

/// The field that is given with each upload. Another value makes another source.
const YEAR: &str = "year";

/// What a client says about the origin of a text or a table.
#[derive(Clone, Debug)]
pub struct Source {
    pub name: String,
    /// The digest of the file's path, if the client knows that.
    pub file: Option<Hash>,
    year: u32,
}

#[derive(Clone, Debug)]
pub struct Offer {
    pub source: Source,
    pub intent: Intent,
}

/// What the room must do with an offer.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    Adds,
    Replaces(DocumentId),
    /// The room stores nothing, and names exactly these candidates.
    Asks(BTreeSet<DocumentId>),
}

/// A few uploads whose names and files no other upload has, so that their outcomes depend only on each other.
pub struct Case {
    pub names: [String; 2],
    pub files: [Hash; 2],
    /// The sources of the texts or tables that count.
    stored: BTreeMap<DocumentId, Source>,
}

impl Source {
    pub fn new(name: &str, file: Option<Hash>) -> Source {
        Source { name: name.to_owned(), file, year: 2024 }
    }

    pub fn fields(&self) -> TextFields {
        [(YEAR.to_owned(), self.year.to_string())].into()
    }

    fn has_same_file(&self, other: &Source) -> bool {
        self.file.is_some() && self.file == other.file
    }

    /// Namesakes from two known files are different sources, unless a folder in their name suggests that it has moved.
    fn is_suspect_namesake(&self, other: &Source) -> bool {
        let has_unknown_file = self.file.is_none() || other.file.is_none();
        self.name == other.name && (has_unknown_file || self.name.contains('/'))
    }
}

impl Offer {
    pub fn placement(&self) -> Placement {
        Placement::File { file: self.source.file, intent: self.intent }
    }

    pub fn given_fields(&self) -> Fields {
        Origin::Typed.of(self.source.fields())
    }

    /// Answers a question with *Replace* or *Keep both*. `None` stands for *Cancel*.
    pub fn draw_answer(&self, rng: &mut Rng) -> Option<Offer> {
        let intent = match (rng.below(5), self.intent) {
            (0, _) => return None,
            (1 | 2, _) => Intent::Replace,
            (_, Intent::Follow(_)) => Intent::Follow(InDoubt::KeepBoth),
            _ => Intent::Add(InDoubt::KeepBoth),
        };
        Some(Offer { source: self.source.clone(), intent })
    }
}

impl Effect {
    /// Checks that the room has asked exactly the question that is due, if any.
    pub fn check_question(&self, offer: &Offer, doubt: Option<&Doubt>) -> Result<(), String> {
        let name = &offer.source.name;
        let due = if let Effect::Asks(candidates) = self { Some(candidates) } else { None };
        let asked = doubt.map(|doubt| BTreeSet::from_iter(doubt.candidates.iter().map(|it| it.id)));

        match (due, asked) {
            (Some(_), None) => Err(format!("{UNASKED}, although {name} may be a new version")),
            (None, Some(_)) => Err(format!("the room has asked about {name}, whose source is known")),
            (Some(due), Some(asked)) if *due != asked => {
                Err(format!("the question about {name} has the candidates {asked:?} instead of {due:?}"))
            }
            _ => Ok(()),
        }
    }
}

impl Case {
    /// No other case of the run may have this `number`.
    pub fn new(number: u32, rng: &mut Rng) -> Case {
        let folder = if rng.below(3) == 0 { "class/" } else { "" };
        Case {
            names: ["survey", "export"].map(|name| format!("{folder}{name} {number}")),
            files: ["home", "work"].map(|disk| Hash::of(format!("{disk} {number}").as_bytes())),
            stored: BTreeMap::new(),
        }
    }

    /// Draws an upload as `documents add` or `open` makes it.
    pub fn draw_offer(&self, rng: &mut Rng) -> Offer {
        let name = self.names[usize::from(rng.below(3) == 0)].clone();
        let year = if rng.below(8) == 0 { 2025 } else { 2024 };

        // The rules do not say which of two kept texts of one file a third one continues.
        let is_shared = |file: &Hash| self.stored.values().filter(|old| old.file == Some(*file)).count() > 1;
        let file = self.files.get(rng.below(3) as usize).copied().filter(|file| !is_shared(file));

        let intent = if rng.below(2) == 0 { Intent::Add(InDoubt::Ask) } else { Intent::Follow(InDoubt::Ask) };
        Offer { source: Source { year, ..Source::new(&name, file) }, intent }
    }

    /// `shares_rows` says whether a stored table has enough of the offer's rows to be another export of the same data.
    pub fn effect_of(&self, offer: &Offer, shares_rows: impl Fn(DocumentId) -> bool) -> Effect {
        let new = &offer.source;
        let mut own = None;
        let mut candidates = BTreeSet::new();
        for (&id, old) in self.stored.iter().filter(|(_, old)| old.year == new.year) {
            if new.has_same_file(old) && new.name == old.name {
                own = Some(id);
            } else if new.has_same_file(old) || new.is_suspect_namesake(old) || shares_rows(id) {
                candidates.insert(id);
            }
        }

        match (offer.intent, own) {
            (Intent::Add(InDoubt::KeepBoth), _) | (Intent::Follow(InDoubt::KeepBoth), None) => Effect::Adds,
            (Intent::Add(InDoubt::Ask), Some(own)) => Effect::Asks([own].into()),
            (_, Some(own)) => Effect::Replaces(own),
            (intent, None) => match Vec::from_iter(&candidates)[..] {
                [] => Effect::Adds,
                [only] if intent == Intent::Replace => Effect::Replaces(*only),
                _ => Effect::Asks(candidates),
            },
        }
    }

    /// Records that an offer now counts under this `id`. A source keeps its file until an upload names another one.
    pub fn record(&mut self, id: DocumentId, offer: &Offer, effect: &Effect) {
        let mut source = offer.source.clone();
        if let Effect::Replaces(old) = effect {
            let former = self.stored.remove(old).and_then(|old| old.file);
            source.file = source.file.or(former);
        }
        self.stored.insert(id, source);
    }
}
