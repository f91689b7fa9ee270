//! Which texts count, as the lists of texts and fields show it. See `docs/decisions/0017-sources-and-versions.md`.
//!
//! Questions use no version that was replaced, and only one of several *copies*: equal texts that nothing tells apart.
//! The node's catalogue records the versions, and derives the reserved fields from which they are read here.

mod fingerprint;
mod imports;
pub(crate) mod tables;
#[cfg(test)]
mod tests;
mod versions;

pub use fingerprint::fingerprint;
pub use imports::{Import, StoredTable};
pub use tables::{TableNames, column_of, may_be_one_table};
pub use versions::Replacement;

use crate::authorship::AUTHOR;
use crate::state_machine::{BlockRef, Document, TextFields};
use base::ids::DocumentId;
use base::paths::{are_alike, last_part};
use catalogue::reserved;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use tables::file_of_row;

/// The field that has the table and column from which a text was read.
pub const TABLE: &str = reserved::TABLE;
/// The field that has the id of the text that took this one's place.
pub const REPLACED_BY: &str = reserved::REPLACED_BY;
/// The field that a table's first row has until all rows are stored. Its value is an [`Import`].
pub const IMPORTING: &str = reserved::IMPORTING;

static NO_FIELDS: TextFields = TextFields::new();

/// Whether a field is the user's own, and not a reserved one such as those above.
pub fn is_own_field(name: &str) -> bool {
    reserved::is_own_field(name)
}

/// The fields to show.
pub fn own_fields(fields: Option<&TextFields>) -> TextFields {
    let mut own = fields.cloned().unwrap_or_default();
    own.retain(|name, _| is_own_field(name));
    own
}

/// The texts of a room, with their fields.
pub struct Sources<'a> {
    /// Sorted by id.
    texts: Vec<&'a Document>,
    fields: &'a BTreeMap<DocumentId, TextFields>,
}

/// The end of a name, and the content. Copies agree in both.
type Content<'a> = (&'a str, &'a [BlockRef]);

fn content(text: &Document) -> Content<'_> {
    (last_part(&text.name), &text.blocks)
}

impl<'a> Sources<'a> {
    /// The texts are sorted by id.
    pub fn new(
        texts: impl IntoIterator<Item = &'a Document>,
        fields: &'a BTreeMap<DocumentId, TextFields>,
    ) -> Sources<'a> {
        Sources { texts: texts.into_iter().collect(), fields }
    }

    fn text(&self, id: DocumentId) -> Option<&'a Document> {
        self.texts.binary_search_by_key(&id, |text| text.id).ok().map(|at| self.texts[at])
    }

    fn fields_of(&self, text: &Document) -> &'a TextFields {
        self.fields.get(&text.id).unwrap_or(&NO_FIELDS)
    }

    /// Whether they are equal, and nothing says that they come from different sources.
    pub fn are_copies(&self, one: &Document, other: &Document) -> bool {
        let theirs = self.fields_of(other);
        let tells_apart =
            |(name, value): (&String, &String)| match theirs.get(name).filter(|their| *their != value) {
                None => false,
                Some(their) if name == TABLE => !may_be_one_table(their, value),
                // The fields of a file may have been corrected. Those of a row are part of it.
                Some(_) => {
                    name.eq_ignore_ascii_case(AUTHOR)
                        || name == reserved::HAND_IN
                        || is_own_field(name) && name != "group" && self.is_row(one)
                }
            };
        are_equal(one, other)
            && are_alike(&one.name, &other.name)
            && !self.fields_of(one).iter().any(tells_apart)
    }

    /// A row is named after its number or one of its cells. Version 0.3.0 stored no other sign of it.
    fn is_row(&self, text: &Document) -> bool {
        file_of_row(text).is_some() || reserved::is_named_after_field(&text.name, self.fields_of(text))
    }

    /// Those of some texts to leave out, because a copy is preferred: a `named` one, then a permanent one, one with fields, and the newest.
    /// Named texts are never left out.
    pub fn redundant(&self, texts: &[&Document], named: &BTreeSet<DocumentId>) -> BTreeSet<DocumentId> {
        let mut texts = texts.to_vec();
        texts.sort_by_cached_key(|text| {
            let is_bare = self.fields_of(text).is_empty();
            (!named.contains(&text.id), text.expires_at.is_some(), is_bare, Reverse(text.added_at), text.id)
        });

        let mut kept = Index::default();
        let mut left_out = BTreeSet::new();

        // `a` may be a copy of `x/a` or of `y/a`, but not of both. So a kept text remembers the different ones that it stands for.
        let mut stands_for = BTreeMap::<DocumentId, Vec<&Document>>::new();
        for text in texts {
            let is_original = |other: &&Document| {
                let mut copies = stands_for.get(&other.id).into_iter().flatten();
                self.are_copies(text, other) && copies.all(|copy| self.are_copies(text, copy))
            };
            let original = kept.similar(text).find(is_original);
            let Some(original) = original.filter(|_| !named.contains(&text.id)) else {
                kept.add(text);
                continue;
            };

            left_out.insert(text.id);
            let copies = stands_for.entry(original.id).or_default();
            if !copies
                .iter()
                .any(|copy| copy.name == text.name && self.fields_of(copy) == self.fields_of(text))
            {
                copies.push(text);
            }
        }
        left_out
    }

    /// These texts and all their copies, each with the one of these that it stands for.
    pub fn copies_of(&self, chosen: &BTreeSet<DocumentId>) -> BTreeMap<DocumentId, DocumentId> {
        let mut originals = Index::default();
        for text in self.texts.iter().filter(|text| chosen.contains(&text.id)) {
            originals.add(text);
        }
        let original =
            |text: &'a Document| originals.similar(text).find(|other| self.are_copies(text, other));
        self.texts.iter().filter_map(|text| Some((text.id, original(text)?.id))).collect()
    }
}

/// The numbers of words and characters.
fn length(text: &Document) -> Option<[u64; 2]> {
    let origin = text.origin.as_ref()?;
    Some([origin.words_by_space?, origin.characters?.with_spaces])
}

/// A file that a later reader has read again can differ in its marks for headings, which are bytes but not characters.
fn are_equal(one: &Document, other: &Document) -> bool {
    let reader = |text: &Document| text.origin.as_ref().map(|origin| origin.reader);
    let is_reread = reader(one) != reader(other)
        && one.bytes != other.bytes
        && length(one).is_some()
        && length(one) == length(other);
    one.blocks == other.blocks || is_reread
}

/// Finds the texts that may be equal to another.
#[derive(Default)]
struct Index<'a> {
    by_content: BTreeMap<Content<'a>, Vec<&'a Document>>,
    by_length: BTreeMap<(&'a str, Option<[u64; 2]>), &'a Document>,
}

impl<'a> Index<'a> {
    fn add(&mut self, text: &'a Document) {
        self.by_content.entry(content(text)).or_default().push(text);
        self.by_length.insert((last_part(&text.name), length(text)), text);
    }

    fn similar(&self, text: &'a Document) -> impl Iterator<Item = &'a Document> {
        let same = self.by_content.get(&content(text)).into_iter().flatten();
        same.chain(self.by_length.get(&(last_part(&text.name), length(text)))).copied()
    }
}
