//! Tells whether two tables are equal, or may be two exports of the same data.

use crate::Digest;
use base::ids::Hash;
use foldhash::fast::FixedState;
use std::hash::BuildHasher as _;

/// Fewer rows can agree by chance, as the first answers of two surveys do.
const SHARED_ROWS_MIN: usize = 4;

/// What the comparison needs of a table.
#[derive(Debug)]
pub struct Likeness {
    /// Equal for tables with the same rows in the same order.
    pub content: Hash,
    /// The sorted keys of the rows that differ from all others. A key is a row's text if that is unique, and else includes its cells.
    distinctive: Vec<u64>,
}

impl Likeness {
    /// `rows` are in the order of their file.
    pub fn of(mut rows: Vec<Digest>) -> Likeness {
        let content = Hash::of(&FixedState::default().hash_one(&rows).to_le_bytes());

        rows.sort_unstable();
        let mut distinctive = Vec::new();
        for same_text in rows.chunk_by(|one, next| one.text == next.text) {
            if let [only] = same_text {
                distinctive.push(only.text);
                continue;
            }
            let unique = same_text.chunk_by(|one, next| one == next).filter(|equal| equal.len() == 1);
            distinctive.extend(unique.map(|row| FixedState::default().hash_one(row[0])));
        }
        distinctive.sort_unstable();
        Likeness { content, distinctive }
    }

    /// Whether both have most of the smaller one's distinctive rows, and too many for chance.
    pub fn shares_rows_with(&self, other: &Likeness) -> bool {
        self.has_most_in_common(other, SHARED_ROWS_MIN)
    }

    /// Whether two tables that have had the same place are versions of each other. The place is evidence too, so few rows suffice.
    pub fn agrees_with(&self, other: &Likeness) -> bool {
        self.content == other.content || self.has_most_in_common(other, 1)
    }

    fn has_most_in_common(&self, other: &Likeness, shared_min: usize) -> bool {
        let mut both = [&self.distinctive, &other.distinctive];
        both.sort_by_key(|keys| keys.len());
        let [smaller, larger] = both;

        let shared = smaller.iter().filter(|key| larger.binary_search(key).is_ok()).count();
        shared >= shared_min && 2 * shared > smaller.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(rows: impl IntoIterator<Item = (u64, u64)>) -> Likeness {
        Likeness::of(rows.into_iter().map(|(text, cells)| Digest { text, cells }).collect())
    }

    #[test]
    fn unique_texts_agree_whatever_their_cells_and_their_order() {
        let monday = table((0..10).map(|text| (text, 3)));
        assert!(monday.shares_rows_with(&table((0..100).rev().map(|text| (text, 40)))));
        assert!(monday.shares_rows_with(&table((4..100).map(|text| (text, 3)))));
        assert!(!monday.shares_rows_with(&table((5..100).map(|text| (text, 3)))));
    }

    #[test]
    fn repeated_answers_agree_only_with_their_cells() {
        let votes = |first_id: u64| table((0..10).map(|row| (row % 2, first_id + row)));
        assert!(votes(0).shares_rows_with(&votes(2)));
        assert!(!votes(0).shares_rows_with(&votes(100)));

        let bare = table((0..10).map(|row| (row % 2, 0)));
        assert!(!bare.shares_rows_with(&bare));
    }

    #[test]
    fn three_rows_prove_nothing() {
        let rows = |rows: u64| table((0..rows).map(|text| (text, 0)));
        assert!(!rows(3).shares_rows_with(&rows(3)));
        assert!(rows(4).shares_rows_with(&rows(4)));
    }

    #[test]
    fn at_one_place_most_of_a_few_rows_suffice() {
        let first = table([(1, 0), (2, 0)]);
        assert!(first.agrees_with(&table([(1, 0), (2, 0), (3, 0)])));
        assert!(!first.agrees_with(&table([(1, 0), (3, 0)])));
    }

    #[test]
    fn the_content_includes_the_order() {
        assert_eq!(table([(1, 0), (2, 0)]).content, table([(1, 0), (2, 0)]).content);
        assert_ne!(table([(1, 0), (2, 0)]).content, table([(2, 0), (1, 0)]).content);
    }
}
