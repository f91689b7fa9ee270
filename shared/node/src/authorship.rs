//! Tells texts apart by their authors.

pub(crate) mod hand_ins;

use crate::identities::Identities;
use crate::state_machine::{Document, TextFields};
use base::ids::DocumentId;
pub use hand_ins::UNTITLED;
use std::collections::BTreeMap;

/// Labels such as `Ana: My holidays`, for texts that their author has added, and for those that only their authors tell apart.
pub fn labels<'a>(
    texts: impl Iterator<Item = &'a Document>,
    fields: &BTreeMap<DocumentId, TextFields>,
    identities: &Identities,
) -> BTreeMap<DocumentId, String> {
    let mut by_name: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    let pupil_of = |id: &DocumentId| Some((identities.hand_in(*id)?, author_in(fields.get(id)?)?));
    let class = hand_ins::Class::of(identities.0.keys().filter_map(pupil_of));
    let mut labels = BTreeMap::new();
    for text in texts {
        let own = fields.get(&text.id);
        match pupil_of(&text.id).and_then(|pupil| class.label(&text.name, pupil)) {
            Some(label) => _ = labels.insert(text.id, label),
            None => by_name.entry(&text.name).or_default().push((text, own.and_then(author_in))),
        }
    }

    for namesakes in by_name.values() {
        let (_, first_author) = namesakes[0];
        let differ = namesakes.iter().any(|(_, author)| *author != first_author);
        for (text, author) in namesakes {
            if let Some(author) = author.filter(|author| differ || has_added(text, author)) {
                labels.insert(text.id, format!("{author}: {}", text.name));
            }
        }
    }
    labels
}

/// Members with the same name get a suffix.
fn has_added(text: &Document, person: &str) -> bool {
    text.by.as_ref().is_some_and(|by| by.name.starts_with(person))
}

/// The field that names a text's author.
pub const AUTHOR: &str = catalogue::AUTHOR;

/// Field names are case-insensitive.
pub fn author_in(fields: &TextFields) -> Option<&str> {
    fields.iter().find(|(name, _)| name.eq_ignore_ascii_case(AUTHOR)).map(|(_, author)| author.as_str())
}
