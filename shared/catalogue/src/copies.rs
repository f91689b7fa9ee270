//! Decides which texts are copies of each other, when they are written. See `docs/fields.md#sources-and-versions`.
//!
//! Every member does this while it applies a command, so equal texts that arrive at the same moment need no second attempt. The rule is
//! therefore part of the log's format.

use crate::fields::named;
use crate::identity::DISTINCTIVE_WORDS_MIN;
use crate::records::Place;
use crate::relations::have_same_table;
use crate::{AUTHOR, Catalogue, CopySet, IndexKey, Text, Texts, TextsMut};
use base::ids::DocumentId;
use base::paths::are_alike;

/// A text is compared with at most this many equal ones, so that storing the same text again and again stays quick.
const COMPARED_MAX: usize = 256;

impl Catalogue {
    /// Lets a text that is new, renamed or back from the trash join its copies.
    pub fn join_copies(&mut self, id: DocumentId, texts: &mut dyn TextsMut) {
        if self.copy_set(id).is_some() {
            self.relate(id, texts, &|relations| relations.copies = None);
        }
        let Some(original) = self.find_original(id, texts) else { return };

        let set = self.copy_set(original).unwrap_or_else(|| self.new_copy_set());
        for text in [original, id] {
            self.relate(text, texts, &|relations| relations.copies = Some(set));
        }
    }

    /// Takes a text out of its set if it now has another author than its copies.
    pub fn check_author(&mut self, id: DocumentId, texts: &mut dyn TextsMut) {
        let Some((set, text)) = self.copy_set(id).zip(texts.text(id)) else { return };
        let is_other =
            |copy: &Text<'_>| self.copy_set(copy.id) == Some(set) && have_other_authors(&text, copy);
        if equal_texts(&text, texts).iter().any(is_other) {
            self.join_copies(id, texts);
        }
    }

    fn copy_set(&self, text: DocumentId) -> Option<CopySet> {
        self.relations.get(&text)?.copies
    }

    fn find_original(&self, id: DocumentId, texts: &dyn Texts) -> Option<DocumentId> {
        let text = texts.text(id).filter(|_| self.table(id).is_none() && self.why_trashed(id).is_none())?;
        let mut equal = equal_texts(&text, texts);
        equal.retain(|other| self.table(other.id).is_none());

        // `a` may be a copy of `x/a` or of `y/a`, but not of both. So a text must agree with every member of a set.
        let (copies, others): (Vec<_>, Vec<Text<'_>>) =
            equal.into_iter().partition(|other| self.are_copies(&text, other));
        let closed: Vec<CopySet> = others.iter().filter_map(|other| self.copy_set(other.id)).collect();
        let is_open = |copy: &DocumentId| self.copy_set(*copy).is_none_or(|set| !closed.contains(&set));
        copies.iter().map(|copy| copy.id).find(is_open)
    }

    /// Whether nothing says that two equal texts come from different sources.
    fn are_copies(&self, one: &Text<'_>, other: &Text<'_>) -> bool {
        let is_short = one.words.is_none_or(|words| words < DISTINCTIVE_WORDS_MIN);
        let have_other_places = match [one, other].map(|text| self.place_of(text.id)) {
            [own @ Place::HandIn { .. }, theirs @ Place::HandIn { .. }] => own != theirs,
            [own @ Place::File(_), theirs @ Place::File(_)]
            | [own @ Place::Project { .. }, theirs @ Place::Project { .. }] => is_short && own != theirs,
            _ => false,
        };

        are_alike(one.name, other.name)
            && have_same_table(self.label_of(one.id), self.label_of(other.id))
            && !have_other_places
            && !have_other_authors(one, other)
    }
}

/// The other texts with this content, whose names have the same end.
fn equal_texts<'a>(text: &Text<'_>, texts: &'a dyn Texts) -> Vec<Text<'a>> {
    let ids = texts.indexed(IndexKey::of_copy(text.name, text.content), COMPARED_MAX);
    let others = ids.into_iter().filter(|id| *id != text.id).filter_map(|id| texts.text(id));
    others.filter(|other| other.content == text.content).collect()
}

/// Other fields may have been corrected between two uploads.
fn have_other_authors(one: &Text<'_>, other: &Text<'_>) -> bool {
    named(one.values, AUTHOR).zip(named(other.values, AUTHOR)).is_some_and(|(own, theirs)| own != theirs)
}
