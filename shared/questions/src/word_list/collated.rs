//! Selects a page of words in alphabetical order. Tables are stored in byte order, so each page takes a pass over the table.

use super::{Order, Rank, Selected, Selection};
use crate::Error;
use base::limits;
use corpus::Count;
use search::collation::compare_words;
use std::cmp::Ordering;
use std::ops::ControlFlow;

type Row = (Vec<u8>, Rank);

/// Whether a table with this many different words is listed alphabetically.
pub fn is_collated(unique: u64) -> bool {
    unique <= limits::COLLATED_WORDS_MAX
}

impl Order {
    /// Whether this order needs [`Selection::collated`] for a table with this many different words.
    pub fn is_collated(self, unique: u64) -> bool {
        self != Order::Bytes && is_collated(unique)
    }

    /// Compares words with their frequencies.
    pub(super) fn compare(self, one: (&[u8], u64), other: (&[u8], u64)) -> Ordering {
        match self {
            Order::Count => other.1.cmp(&one.1).then_with(|| compare_words(one.0, other.0)),
            Order::Word => compare_words(one.0, other.0),
            Order::Bytes => one.0.cmp(other.0),
        }
    }
}

impl Selection {
    /// Returns the first `limit` words of a count, alphabetically or with ties in that order.
    pub fn collated(&self, count: &dyn Count, limit: usize) -> Result<Selected, Error> {
        let after = self.after.map(|after| row_at(count, after)).transpose()?;
        let compare =
            |one: &Row, other: &Row| self.order.compare((&one.0, one.1.count), (&other.0, other.1.count));
        // `bound` is a word that is known to be on a later page.
        let mut rows = Vec::new();
        let mut bound = None;
        count.for_each_from(&self.prefix, 0, &mut |entry| {
            let is = |row: &Option<Row>, order| {
                row.as_ref().is_none_or(|(word, rank)| {
                    self.order.compare((entry.word, entry.count), (word, rank.count)) == order
                })
            };
            if !entry.word.starts_with(&self.prefix) {
                return if *entry.word > *self.prefix {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                };
            }
            if is(&bound, Ordering::Less) && is(&after, Ordering::Greater) && self.shows(&entry) {
                rows.push((entry.word.to_vec(), Rank::of(&entry)));
            }
            if rows.len() > limit.saturating_mul(2) {
                // The rows are nearly sorted, which makes a stable sort faster than a selection.
                rows.sort_by(compare);
                bound = rows.drain(limit..).next();
            }
            ControlFlow::Continue(())
        })?;
        let has_more = bound.is_some() || rows.len() > limit;
        rows.sort_by(compare);
        rows.truncate(limit);
        let last = rows.last().filter(|_| has_more).map(|(_, rank)| *rank);
        Ok((rows, last))
    }
}

/// Looks up the word of a cursor.
fn row_at(count: &dyn Count, rank: Rank) -> Result<Row, Error> {
    let mut word = Vec::new();
    count.for_each_from(b"", rank.offset, &mut |entry| {
        entry.word.clone_into(&mut word);
        if entry.offset < rank.offset { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok((word, rank))
}

#[cfg(test)]
mod tests {
    use super::*;
    use words::{Mode, count_all};

    #[test]
    fn pages_of_any_size_are_in_alphabetical_order() {
        let table = count_all(Mode::Words, ["zone école fin étoile fin âne danse école edge žena"]).unwrap();
        for (order, expected) in [
            (Order::Word, "âne danse école edge étoile fin žena zone"),
            (Order::Count, "école fin âne danse edge étoile žena zone"),
            (Order::Bytes, "danse edge fin zone âne école étoile žena"),
        ] {
            for limit in 1..10 {
                let mut selection = Selection {
                    prefix: Vec::new(),
                    min: 1,
                    order,
                    after: None,
                    only: None,
                    hidden: Default::default(),
                };
                let mut words = Vec::new();
                while words.is_empty() || selection.after.is_some() {
                    let (page, last) = selection.collated(&table, limit).unwrap();
                    assert!(!page.is_empty() && page.len() <= limit);
                    words.extend(page.into_iter().map(|(word, _)| String::from_utf8(word).unwrap()));
                    selection.after = last;
                }
                assert_eq!(words.join(" "), expected, "pages of {limit}");
            }
        }
    }
}
