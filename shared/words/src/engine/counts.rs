//! The combined, unsorted counts of all threads. A report needs no order, so sorting is deferred until a table is
//! requested.

use super::vocabulary::Vocabulary;
use super::{Sums, Tally, WordMap};
use crate::hyphens::HyphenatedWords;
use crate::mode::Mode;
use crate::overview::{Overview, OverviewBuilder};
use crate::table::Totals;
use std::collections::BTreeSet;

/// A unit of work that can run on any thread.
pub type Task<'a> = Box<dyn FnOnce() + Send + 'a>;

/// Runs tasks, possibly in parallel, and returns when all are done. The caller supplies it: this crate starts no threads.
pub type Pool<'a> = &'a dyn Fn(Vec<Task<'_>>);

/// A [`Pool`] that runs its tasks in order on the calling thread.
pub const SINGLE_THREAD: Pool<'static> = &|tasks| tasks.into_iter().for_each(|task| task());

/// [`make_disjoint`] uses only three threads. With more maps, each pass looks for duplicates itself, on all threads.
const DISJOINT_MAPS_MAX: usize = 4;

/// The unsorted word counts of one or more texts. There is one map per thread, so a word may be in several.
#[derive(Debug)]
pub struct WordCounts {
    pub(super) mode: Mode,
    pub(super) lists: Vec<WordMap>,
    pub(super) sums: Sums,
    /// Whether each word is known to be counted in only one map.
    pub(super) is_disjoint: bool,
}

impl WordCounts {
    /// If `is_whole` is set, the text is complete, and [hyphenated words](crate::hyphens) are resolved.
    pub(crate) fn of(mode: Mode, tallies: Vec<Tally>, is_whole: bool, pool: Pool<'_>) -> WordCounts {
        let mut sums = Sums::default();
        tallies.iter().for_each(|tally| sums += tally.sums);
        let words = tallies.into_iter().map(|tally| tally.words.expect("words were told apart")).collect();
        let mut lists = each(words, pool, |mut words: WordMap| {
            words.normalise(mode);
            if !is_whole {
                words.keep_pairs();
            }
            words
        });
        settle(&mut lists);
        let is_disjoint = lists.len() <= DISJOINT_MAPS_MAX;
        if is_disjoint {
            make_disjoint(&mut lists, pool);
        }
        WordCounts { mode, lists, sums, is_disjoint }
    }

    /// Counts a complete text on this thread.
    pub fn of_text(mode: Mode, text: &[u8]) -> WordCounts {
        let mut tally = Tally::new(mode);
        tally.count(text);
        WordCounts::of(mode, vec![tally], true, SINGLE_THREAD)
    }

    /// Returns the counts of an empty text.
    pub fn empty(mode: Mode) -> WordCounts {
        WordCounts { mode, lists: Vec::new(), sums: Sums::default(), is_disjoint: true }
    }

    /// Returns the sums taken while scanning. [`Self::totals`] has the number of words after normalisation.
    pub fn sums(&self) -> Sums {
        self.sums
    }

    /// Adds the counts of another text, which is faster than merging tables. Panics if the modes differ.
    pub fn absorb(&mut self, other: WordCounts) {
        assert_eq!(self.mode, other.mode, "only words of one mode can be put together");
        self.sums += other.sums;
        self.is_disjoint = self.lists.is_empty() && other.is_disjoint;
        let mut lists = other.lists.into_iter();
        self.lists.iter_mut().zip(&mut lists).for_each(|(list, others)| list.absorb(others));
        self.lists.extend(lists);
    }

    /// Like [`Self::absorb`], but keeps the other thread's maps separate, so later steps run one task per map.
    pub fn append(&mut self, other: WordCounts) {
        assert_eq!(self.mode, other.mode, "only words of one mode can be put together");
        self.sums += other.sums;
        self.is_disjoint = self.lists.is_empty() && other.is_disjoint;
        self.lists.extend(other.lists);
    }

    /// Returns the approximate memory use.
    pub fn memory_bytes(&self) -> usize {
        self.lists.iter().map(WordMap::memory_bytes).sum()
    }

    /// Calls `each` with every distinct word and its count, in unspecified order.
    pub fn for_each(&self, mut each: impl FnMut(&[u8], u64)) {
        (0..self.lists.len()).for_each(|list| self.visit(list, Part::ALL, &mut each));
    }

    /// Returns how often a word occurs.
    pub fn count(&self, word: &[u8]) -> u64 {
        self.lists.iter().map(|list| list.count(word)).fold(0, u64::saturating_add)
    }

    /// Computes the totals without sorting.
    pub fn totals(&self, pool: Pool<'_>) -> Totals {
        let Sums { bytes, lines, .. } = self.sums;
        let mut totals = Totals { total: 0, unique: 0, bytes, lines };
        let add = |(total, unique): &mut (u64, u64), _: &[u8], count| {
            (*total, *unique) = (total.saturating_add(count), *unique + 1);
        };
        let shares = match self.is_disjoint {
            true => self.lists.iter().map(WordMap::totals).collect(),
            false => self.fold(pool, || (0, 0), add),
        };
        for (total, unique) in shares {
            totals += Totals { total, unique, bytes: 0, lines: 0 };
        }
        totals
    }

    /// Computes an overview with the `top` most frequent words, which is faster than building a table.
    pub fn overview(&self, top: usize, pool: Pool<'_>) -> Overview {
        let all = self.fold(pool, || OverviewBuilder::new(top), OverviewBuilder::add).into_iter();
        let all = all.reduce(|mut all, more| {
            all.absorb(more);
            all
        });
        all.unwrap_or_else(|| OverviewBuilder::new(top)).finish(top, self.sums.bytes, self.sums.lines)
    }

    /// A parallel fold: passes each distinct word and its count to exactly one of the returned accumulators.
    fn fold<S: Send>(
        &self,
        pool: Pool<'_>,
        begin: impl Fn() -> S + Sync,
        add: impl Fn(&mut S, &[u8], u64) + Sync,
    ) -> Vec<S> {
        let parts = self.lists.len();
        each((0..parts).map(|part| Part { part, parts }).collect(), pool, |part| {
            let mut seen = begin();
            (0..parts).for_each(|list| self.visit(list, part, |word, count| add(&mut seen, word, count)));
            seen
        })
    }

    /// Visits the words in part of one map, skipping those in earlier maps and adding the counts from later ones. The
    /// maps have similar slot orders, so the lookups have good locality.
    fn visit(&self, at: usize, part: Part, mut add: impl FnMut(&[u8], u64)) {
        let (before, [list, after @ ..]) = self.lists.split_at(at) else { return };
        let (before, after) = if self.is_disjoint { Default::default() } else { (before, after) };
        list.for_each_in(part, |word, count| {
            if !before.iter().any(|list| list.count(word) > 0) {
                add(word, after.iter().map(|list| list.count(word)).fold(count, u64::saturating_add));
            }
        });
    }
}

/// One of several equal shares of a list.
#[derive(Clone, Copy, Debug)]
pub struct Part {
    part: usize,
    parts: usize,
}

impl Part {
    pub const ALL: Part = Part { part: 0, parts: 1 };

    pub fn is_first(self) -> bool {
        self.part == 0
    }

    /// Returns its index range in a list of this length.
    pub fn of(self, length: usize) -> std::ops::Range<usize> {
        let from = |part: usize| length * part / self.parts;
        from(self.part)..from(self.part + 1)
    }
}

/// Strips the zero padding from a packed word.
pub fn bytes(filled: &[u8; 16]) -> &[u8] {
    &filled[..16 - u128::from_le_bytes(*filled).leading_zeros() as usize / 8]
}

pub(super) fn each<T: Send, R: Send>(items: Vec<T>, pool: Pool<'_>, work: impl Fn(T) -> R + Sync) -> Vec<R> {
    let mut done: Vec<Option<R>> = items.iter().map(|_| None).collect();
    let work = &work;
    let tasks = items.into_iter().zip(&mut done);
    pool(tasks.map(|(item, done)| Box::new(move || *done = Some(work(item))) as Task<'_>).collect());
    done.into_iter().map(|done| done.expect("a pool does all its tasks")).collect()
}

/// Moves all counts of a word to the first map that has it, which saves the lookups in every later pass.
fn make_disjoint(mut lists: &mut [WordMap], pool: Pool<'_>) {
    while let [first, later @ ..] = lists {
        for list in &mut *later {
            pool(vec![
                Box::new(|| first.short.take_shared(&mut list.short)),
                Box::new(|| first.middle.take_shared(&mut list.middle)),
                Box::new(|| first.other.take_shared(&mut list.other)),
            ]);
        }
        lists = later;
    }
}

/// Rejoins hyphenated words that also occur unhyphenated.
fn settle(lists: &mut [WordMap]) {
    if lists.iter().all(|list| list.pairs.len() == 0) {
        return;
    }
    let mut cut = HyphenatedWords::default();
    for list in &mut *lists {
        let pairs = std::mem::replace(&mut list.pairs, Vocabulary::new());
        pairs.for_each(|pair, count| _ = cut.take(pair, count));
    }
    let mut stands =
        |whole: &&[u8]| lists.iter_mut().any(|list| list.count_mut(whole).is_some_and(|count| *count > 0));
    // Collecting a set would add a sorting routine to the page's download.
    let mut attested = BTreeSet::new();
    attested.extend(cut.wholes().filter(|whole| stands(whole)).map(<[u8]>::to_vec));
    for (word, mut change) in cut.changes(&attested) {
        for count in lists.iter_mut().filter_map(|list| list.count_mut(&word)) {
            let before = *count;
            *count = before.saturating_add_signed(change);
            // Carry any remainder over to the next map.
            change -= count.wrapping_sub(before) as i64;
        }
    }
}
