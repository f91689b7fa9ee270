//! Computes the figures of a report from words in any order, which avoids sorting the vocabulary.

use super::letters::Letters;
use super::table::{Table, Totals};
use super::top::CountedWord;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// The main figures of a count. Unlike a [`Summary`](crate::Summary), it holds whole words, and any number of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overview {
    /// The totals of the text.
    pub totals: Totals,
    /// The most frequent words, by descending count and then in byte order.
    pub top: Vec<CountedWord>,
    /// The most frequent word, if any. Ties go to the first in byte order.
    pub max: Option<CountedWord>,
    /// The least frequent word, if any. Ties go to the first in byte order.
    pub min: Option<CountedWord>,
    /// The counts by initial letter.
    pub letters: Letters,
}

impl Overview {
    /// Computes the overview of a table, with the `top` most frequent words.
    pub fn of(table: &Table, top: usize) -> Overview {
        let (mut seen, mut entries) = (OverviewBuilder::new(top), table.entries());
        while let Some(entry) = entries.next_entry() {
            seen.add(entry.word, entry.count);
        }
        seen.finish(top, table.totals().bytes, table.totals().lines)
    }
}

/// Accumulates an overview. Each distinct word must be added exactly once.
#[derive(Debug)]
pub struct OverviewBuilder {
    total: u64,
    unique: u64,
    letters: Letters,
    kept_max: usize,
    /// A min-heap of the most frequent words.
    kept: BinaryHeap<Reverse<(u64, Reverse<Vec<u8>>)>>,
    least: Option<(u64, Vec<u8>)>,
}

impl OverviewBuilder {
    /// Keeps the `top` most frequent words.
    pub fn new(top: usize) -> OverviewBuilder {
        let (letters, kept) = (Letters::default(), BinaryHeap::new());
        OverviewBuilder { total: 0, unique: 0, letters, kept_max: top.max(1), kept, least: None }
    }

    /// Adds a word with its frequency.
    pub fn add(&mut self, word: &[u8], count: u64) {
        self.total = self.total.saturating_add(count);
        self.unique += 1;
        self.letters.add(word, count);
        if self.least.as_ref().is_none_or(|(least, other)| (count, word) < (*least, other)) {
            self.least = Some((count, word.to_vec()));
        }
        self.keep(word, count);
    }

    fn keep(&mut self, word: &[u8], count: u64) {
        if self.kept.len() < self.kept_max {
            self.kept.push(Reverse((count, Reverse(word.to_vec()))));
        } else if let Some(mut last) = self.kept.peek_mut()
            && let Reverse((least, Reverse(other))) = &*last
            && (count > *least || count == *least && word < other.as_slice())
        {
            *last = Reverse((count, Reverse(word.to_vec())));
        }
    }

    /// Merges a builder that saw a disjoint set of words.
    pub(super) fn absorb(&mut self, others: OverviewBuilder) {
        self.total = self.total.saturating_add(others.total);
        self.unique += others.unique;
        self.letters += others.letters;
        self.least = self.least.take().into_iter().chain(others.least).min();
        others.kept.into_iter().for_each(|Reverse((count, Reverse(word)))| self.keep(&word, count));
    }

    /// Takes the size of the text, which the words do not tell.
    pub fn finish(self, top: usize, bytes: u64, lines: u64) -> Overview {
        let OverviewBuilder { total, unique, letters, kept, least, .. } = self;
        let counted = |(count, word)| CountedWord { word, count };
        let kept = kept.into_sorted_vec().into_iter().map(|Reverse((count, Reverse(word)))| (count, word));
        let mut words: Vec<CountedWord> = kept.map(counted).collect();
        let max = words.first().cloned();
        words.truncate(top);
        let totals = Totals { total, unique, bytes, lines };
        Overview { totals, top: words, max, min: least.map(counted), letters }
    }
}
