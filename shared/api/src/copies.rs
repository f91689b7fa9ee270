//! Copies are texts with the same content and, apart from leading folders, the same name. Questions use one of them.

pub use questions::selection::is_end;

use base::ids::DocumentId;
use base::time::Time;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// What the choice needs to know about a stored text.
#[derive(Clone, Debug)]
pub struct Text<'a, Block> {
    pub id: DocumentId,
    pub name: &'a str,
    pub blocks: &'a [Block],
    pub added_at: Time,
    pub expires: bool,
    pub has_fields: bool,
    /// The user has chosen this very copy.
    pub is_named: bool,
}

/// The texts to leave out, because a copy is preferred: a named one, then a permanent one, one with fields, and the newest. Named
/// texts are never left out.
pub fn redundant<Block: Ord>(mut texts: Vec<Text<'_, Block>>) -> BTreeSet<DocumentId> {
    let preference = |text: &Text<'_, Block>| {
        (!text.is_named, text.expires, !text.has_fields, Reverse(text.added_at), text.id)
    };
    let group = |one: &Text<'_, Block>, other: &Text<'_, Block>| {
        (one.blocks, last_part(one.name)).cmp(&(other.blocks, last_part(other.name)))
    };
    texts.sort_unstable_by(|one, other| group(one, other).then(preference(one).cmp(&preference(other))));
    let mut left_out = BTreeSet::new();
    for candidates in texts.chunk_by(|one, other| group(one, other).is_eq()) {
        let mut kept: Vec<&str> = Vec::new();
        for text in candidates {
            if text.is_named || !kept.iter().any(|name| are_alike(text.name, name)) {
                kept.push(text.name);
            } else {
                left_out.insert(text.id);
            }
        }
    }
    left_out
}

pub fn last_part(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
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
        let left_out = |described: u8, named: &[u8]| {
            let text = |(name, number): (&'static str, u8)| Text {
                id: id(number),
                name,
                blocks: b"the same",
                added_at: Time::from_millis(number.into()),
                expires: false,
                has_fields: number == described,
                is_named: named.contains(&number),
            };
            redundant(["f/a", "f/b", "f/a", "b", "g/a"].into_iter().zip(1..).map(text).collect())
        };
        assert_eq!(left_out(0, &[]), [id(1), id(2)].into());
        assert_eq!(left_out(1, &[]), [id(2), id(3)].into());
        assert_eq!(left_out(0, &[1, 3]), [id(2)].into());
    }
}
