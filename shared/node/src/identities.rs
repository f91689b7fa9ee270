//! Which texts count. See `docs/decisions/0017-sources-and-versions.md`.
//!
//! Questions use no earlier version, and only one text of each set of copies. The catalogue has decided both when the texts were written.

use crate::state_machine::{Document, TextFields};
use base::ids::DocumentId;
use catalogue::{CopySet, HandedIn, Identity, TableOrigin};
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The identities of a room's texts. A text that has none is current, and a source of its own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Identities(pub BTreeMap<DocumentId, Identity>);

impl Identities {
    /// The current version, if this text is an earlier one.
    pub fn replaced_by(&self, text: DocumentId) -> Option<DocumentId> {
        self.0.get(&text)?.replaced_by
    }

    pub fn is_earlier(&self, text: DocumentId) -> bool {
        self.replaced_by(text).is_some()
    }

    /// Each earlier version, with the current one.
    pub fn replaced(&self) -> impl Iterator<Item = (DocumentId, DocumentId)> {
        self.0.iter().filter_map(|(text, identity)| Some((*text, identity.replaced_by?)))
    }

    pub fn table(&self, text: DocumentId) -> Option<&TableOrigin> {
        self.0.get(&text)?.table.as_ref()
    }

    pub fn hand_in(&self, text: DocumentId) -> Option<HandedIn> {
        self.0.get(&text)?.hand_in
    }

    pub fn copy_set(&self, text: DocumentId) -> Option<CopySet> {
        self.0.get(&text)?.copies
    }

    /// Those of some texts to leave out, because a copy is preferred: a `named` one, then a permanent one, one with fields, and the newest.
    /// Named texts are never left out.
    pub fn redundant(
        &self,
        texts: &[&Document],
        fields: &BTreeMap<DocumentId, TextFields>,
        named: &BTreeSet<DocumentId>,
    ) -> BTreeSet<DocumentId> {
        let mut copies = Vec::new();
        for text in texts {
            let Some(set) = self.copy_set(text.id) else { continue };
            let is_bare = fields.get(&text.id).is_none_or(TextFields::is_empty);
            let rank =
                (!named.contains(&text.id), text.expires_at.is_some(), is_bare, Reverse(text.added_at));
            copies.push((set, rank, text.id));
        }
        copies.sort_unstable();

        let others = copies.chunk_by(|one, next| one.0 == next.0).flat_map(|set| &set[1..]);
        others.map(|(.., id)| *id).filter(|id| !named.contains(id)).collect()
    }

    /// The `chosen` texts and all their copies, each with the chosen one that it stands for.
    pub fn copies_of(&self, chosen: &BTreeSet<DocumentId>) -> BTreeMap<DocumentId, DocumentId> {
        let mut originals = BTreeMap::new();
        let mut all = BTreeMap::new();
        for &text in chosen {
            all.insert(text, text);
            if let Some(set) = self.copy_set(text) {
                originals.entry(set).or_insert(text);
            }
        }

        for (text, identity) in &self.0 {
            if let Some(original) = identity.copies.and_then(|set| originals.get(&set)) {
                all.entry(*text).or_insert(*original);
            }
        }
        all
    }
}
