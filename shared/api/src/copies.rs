//! Copies are texts with the same content and, apart from leading folders, the same name. Questions use one of them.

use base::ids::{DocumentId, Hash};
use base::time::Time;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// What the choice needs to know about a stored text.
#[derive(Clone, Debug)]
pub struct Text<'a> {
    pub id: DocumentId,
    pub name: &'a str,
    /// A [`digest`] of its blocks.
    pub content: Hash,
    pub added_at: Time,
    pub expires: bool,
}

pub fn digest(blocks: impl Iterator<Item = Hash>) -> Hash {
    Hash::of(&blocks.flat_map(|hash| *hash.as_bytes()).collect::<Vec<u8>>())
}

/// An index for finding copies, by content and the last part of the name.
#[derive(Default)]
pub struct Copies<'a>(BTreeMap<(Hash, &'a str), Vec<(&'a str, DocumentId)>>);

impl<'a> Copies<'a> {
    pub fn add(&mut self, text: &Text<'a>) {
        self.0.entry((text.content, last_part(text.name))).or_default().push((text.name, text.id));
    }

    /// The first text in the index that this one is a copy of.
    pub fn original(&self, text: &Text<'a>) -> Option<DocumentId> {
        let candidates = self.0.get(&(text.content, last_part(text.name)))?;
        candidates.iter().find(|(name, _)| are_alike(text.name, name)).map(|(_, id)| *id)
    }
}

/// The texts to leave out, because a copy is preferred: one that is `named`, then a permanent one, one with fields, and the newest.
/// Named texts are never left out.
pub fn redundant(
    mut texts: Vec<Text<'_>>,
    named: &BTreeSet<DocumentId>,
    has_fields: impl Fn(DocumentId) -> bool,
) -> BTreeSet<DocumentId> {
    texts.sort_by_cached_key(|text| {
        (!named.contains(&text.id), text.expires, !has_fields(text.id), Reverse(text.added_at), text.id)
    });
    let (mut kept, mut left_out) = (Copies::default(), BTreeSet::new());
    for text in &texts {
        if named.contains(&text.id) || kept.original(text).is_none() {
            kept.add(text);
        } else {
            left_out.insert(text.id);
        }
    }
    left_out
}

pub fn last_part(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
}

/// Whether `end` is a suffix of `path` in whole components.
pub fn is_end(end: &str, path: &str) -> bool {
    path.strip_suffix(end).is_some_and(|before| before.is_empty() || before.ends_with('/'))
}

/// Whether two names differ only in leading folders.
pub fn are_alike(one: &str, other: &str) -> bool {
    is_end(one, other) || is_end(other, one)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_with_two_identical_files_counts_once_if_it_is_added_twice() {
        let id = |number| DocumentId::from_bytes([number; 10]);
        let text = |(name, number): (&'static str, u8)| Text {
            id: id(number),
            name,
            content: Hash::of(b"the same"),
            added_at: Time::from_millis(number.into()),
            expires: false,
        };
        let texts: Vec<_> = ["f/a", "f/b", "f/a", "b", "g/a"].into_iter().zip(1..).map(text).collect();
        assert_eq!(redundant(texts.clone(), &BTreeSet::new(), |_| false), [id(1), id(2)].into());
        assert_eq!(redundant(texts.clone(), &BTreeSet::new(), |text| text == id(1)), [id(2), id(3)].into());
        assert_eq!(redundant(texts, &[id(1), id(3)].into(), |_| false), [id(2)].into());
    }
}
