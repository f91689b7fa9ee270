//! Selects a page of words from a table in byte order, in one pass, in memory that depends only on the page.

use super::Order;
use crate::{Error, Hidden, invalid_cursor};
use corpus::Count;
use std::fmt;
use std::ops::ControlFlow;
use std::str::FromStr;
use words::{Entry, Summary, Top};

/// A word's sort key in all orders, since offsets in a table follow byte order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rank {
    /// The word's frequency.
    pub count: u64,
    pub(super) offset: u64,
}

impl Rank {
    pub(super) fn of(entry: &Entry<'_>) -> Rank {
        Rank { count: entry.count, offset: entry.offset }
    }
}

impl fmt::Display for Rank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.count, self.offset)
    }
}

impl FromStr for Rank {
    type Err = Error;

    fn from_str(text: &str) -> Result<Rank, Error> {
        match text.split_once('-').map(|(count, offset)| (count.parse(), offset.parse())) {
            Some((Ok(count), Ok(offset))) => Ok(Rank { count, offset }),
            _ => Err(invalid_cursor()),
        }
    }
}

/// Which words of a count to list.
#[derive(Clone, Debug)]
pub struct Selection {
    /// Only words with this prefix.
    pub prefix: Vec<u8>,
    /// The minimum frequency.
    pub min: u64,
    /// The order of the words.
    pub order: Order,
    /// Only words after this one.
    pub after: Option<Rank>,
    /// Only words with exactly this frequency. All orders agree on them, so a page does not need the whole table.
    pub only: Option<u64>,
    /// Words to leave out.
    pub hidden: Hidden,
}

impl Selection {
    /// Returns the first `limit` words of a count. Ties are in alphabetical order, unless the count is too large for that.
    pub fn page(&self, count: &dyn Count, limit: usize) -> Result<Selected, Error> {
        if self.order.is_collated(count.totals().unique) {
            self.collated(count, limit)
        } else {
            self.uncollated(count, limit)
        }
    }

    /// Returns the first `limit` words of a count, with bytes in place of the alphabet.
    pub fn uncollated(&self, count: &dyn Count, limit: usize) -> Result<Selected, Error> {
        if let Some(shortcut) = self.shortcut()
            && let full @ (_, Some(_)) = shortcut.uncollated(count, limit)?
        {
            return Ok(full);
        }

        let mut selector = self.first(limit);
        count.for_each_from(&self.prefix, self.offset(), &mut |entry| selector.offer(entry))?;
        Ok(selector.finish())
    }

    /// The same as [`Selection::uncollated`], if the summary of the count is enough to tell it.
    pub fn in_summary(&self, summary: &Summary, limit: usize) -> Option<Selected> {
        if self.order != Order::Count || self.after.is_some() {
            return None;
        }

        let mut known: Vec<_> = summary.top.iter().collect();
        known.sort_by_key(|word| word.table_offset);
        let mut selector = self.first(limit);
        for word in known {
            let _ =
                selector.offer(Entry { word: &word.prefix, count: word.count, offset: word.table_offset });
        }
        let (words, last) = selector.finish();
        if last.is_some() || summary.top.len() as u64 >= summary.totals.unique {
            return Some((words, last));
        }

        // The summary ends with the page, and only a selection of all words is sure to go on.
        let is_all = self.prefix.is_empty() && self.min <= 1 && self.only.is_none() && self.hidden.is_empty();
        let last = words.last().map(|(_, rank)| *rank);
        (is_all && words.len() == limit).then_some((words, last))
    }

    /// Starts collecting the first `limit` words.
    pub fn first(&self, limit: usize) -> Selector<'_> {
        Selector { selection: self, limit, matches: 0, top: Top::new(limit) }
    }

    /// A cheaper selection to try first: the next words of the same frequency, which need no pass over the whole table. Most
    /// words are rare, so they usually fill the page. If they do not, this selection must be used.
    pub fn shortcut(&self) -> Option<Selection> {
        let after = self.after.filter(|_| !self.is_in_table_order())?;
        Some(Selection { only: Some(after.count), ..self.clone() })
    }

    /// The offset in the table before which no word matches.
    pub fn offset(&self) -> u64 {
        self.after.filter(|_| self.is_in_table_order()).map_or(0, |after| after.offset)
    }

    fn is_in_table_order(&self) -> bool {
        self.order != Order::Count || self.only.is_some()
    }

    pub(super) fn shows(&self, entry: &Entry<'_>) -> bool {
        entry.count >= self.min && !self.hidden.hides(entry.word)
    }

    fn matches(&self, entry: &Entry<'_>) -> bool {
        self.only.is_none_or(|count| entry.count == count)
            && self.after.is_none_or(|after| match self.order {
                Order::Word | Order::Bytes => entry.offset > after.offset,
                Order::Count => (after.count, entry.offset) > (entry.count, after.offset),
            })
            && self.shows(entry)
    }
}

/// Collects one page of a [`Selection`] from the entries of a table.
pub struct Selector<'a> {
    selection: &'a Selection,
    limit: usize,
    matches: usize,
    top: Top<(Vec<u8>, Rank)>,
}

/// The words of a page and, if more follow, the rank of the last.
pub type Selected = (Vec<(Vec<u8>, Rank)>, Option<Rank>);

impl Selector<'_> {
    /// Takes the next entry in byte order, and breaks when no later one matters.
    pub fn offer(&mut self, entry: Entry<'_>) -> ControlFlow<()> {
        let Entry { word, count, .. } = entry;
        let selection = self.selection;
        let has_prefix = word.starts_with(&selection.prefix);
        let in_order = selection.is_in_table_order();
        if has_prefix && selection.matches(&entry) {
            self.matches += 1;
            // `Top` keeps equal scores in the order of arrival.
            self.top.offer(if in_order { 1 } else { count }, || (word.to_vec(), Rank::of(&entry)));
        }
        let is_done = in_order && self.matches > self.limit || !has_prefix && *word > *selection.prefix;
        if is_done { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// Returns the page.
    pub fn finish(self) -> Selected {
        let words = self.top.finish();
        let last = words.last().filter(|_| self.matches > self.limit).map(|(_, rank)| *rank);
        (words, last)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use words::{Mode, Table};

    #[test]
    fn a_summary_gives_the_same_page_as_the_table_or_none() {
        let counts = [("a", 2), ("b", 9), ("c", 2), ("d", 1), ("e", 9), ("f", 3), ("g", 1)];
        let table = Table::of_counts(Mode::Words, counts.to_vec());

        for (without, min) in [("", 0), ("", 3), ("b", 0), ("d g", 0)] {
            let mut hidden = Hidden::default();
            hidden.add(Mode::Words, without.as_bytes());
            let selection =
                Selection { prefix: Vec::new(), min, order: Order::Count, after: None, only: None, hidden };

            for (kept, limit) in (1..9).flat_map(|kept| (1..9).map(move |limit| (kept, limit))) {
                let page = selection.in_summary(&Summary::of(&table, kept), limit);
                let expected = selection.uncollated(&table, limit).unwrap();
                let is_plain = (without, min) == ("", 0) && limit <= kept;
                assert!(page.map_or(!is_plain, |page| page == expected), "{without:?} {min} {kept} {limit}");
            }
        }
    }
}
