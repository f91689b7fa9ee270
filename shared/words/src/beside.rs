//! Two tables side by side.

use super::table::Table;
use std::cmp::Ordering;

impl Table {
    /// Calls `each` for every word in either table, in byte order, with its counts in `self` and `other` (an outer join).
    pub fn for_each_with(&self, other: &Table, mut each: impl FnMut(&[u8], [u64; 2])) {
        let (mut here, mut there) = (self.entries(), other.entries());
        let (mut is_here, mut is_there) = (here.advance(), there.advance());
        while is_here || is_there {
            let order = match (is_here, is_there) {
                (true, true) => here.word().cmp(there.word()),
                (true, false) => Ordering::Less,
                _ => Ordering::Greater,
            };
            match order {
                Ordering::Less => each(here.word(), [here.count(), 0]),
                Ordering::Equal => each(here.word(), [here.count(), there.count()]),
                Ordering::Greater => each(there.word(), [0, there.count()]),
            }
            is_here = if order.is_le() { here.advance() } else { is_here };
            is_there = if order.is_ge() { there.advance() } else { is_there };
        }
    }

    #[doc(hidden)] // renamed to for_each_with
    pub fn beside(&self, other: &Table, each: impl FnMut(&[u8], [u64; 2])) {
        self.for_each_with(other, each)
    }
}

#[cfg(test)]
mod tests {
    use crate::{Mode, count_all};

    #[test]
    fn every_word_comes_once_with_both_counts() {
        let table = |text: &str| count_all(Mode::Words, [text.as_bytes()]).unwrap();
        let (one, other) = (table("a b b d"), table("b c d e"));
        let mut found = Vec::new();
        one.for_each_with(&other, |word, counts| found.push((word[0], counts)));
        assert_eq!(found, [(b'a', [1, 0]), (b'b', [2, 1]), (b'c', [0, 1]), (b'd', [1, 1]), (b'e', [0, 1])]);
        one.for_each_with(&table(""), |_, counts| assert_eq!(counts[1], 0));
    }
}
