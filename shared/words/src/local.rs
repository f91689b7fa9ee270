//! Counts a text within one process, with one table per thread instead of one per chunk.
//!
//! Each thread feeds chunks to its own [`ThreadCounter`], and passes their open edges, in any order, to a
//! shared [`EdgeMerger`].

use super::edges::{CountError, Edges};
use super::engine::{Pool, SINGLE_THREAD, Sums, Tally, WordCounts};
use super::mode::Mode;
use super::partial::Partial;
use super::table::Table;
use std::collections::BTreeMap;

/// Counts the chunks of one thread. It is aligned to avoid false sharing.
#[derive(Debug)]
#[repr(align(128))]
pub struct ThreadCounter {
    mode: Mode,
    tally: Tally,
}

impl ThreadCounter {
    /// Creates an empty counter.
    pub fn new(mode: Mode) -> ThreadCounter {
        ThreadCounter { mode, tally: Tally::new(mode) }
    }

    /// Creates a counter that keeps only totals. Its results can only be read with [`EdgeMerger::sums`].
    pub fn of_sums(mode: Mode) -> ThreadCounter {
        ThreadCounter { mode, tally: Tally::of_sums(mode) }
    }

    /// Returns the approximate memory used by its words.
    pub fn memory_bytes(&self) -> usize {
        self.tally.memory_bytes()
    }

    /// Counts the closed text of a chunk, and returns its open edges.
    pub fn count(&mut self, chunk: &[u8]) -> Result<Edges, CountError> {
        let (edges, closed) = Edges::of(self.mode, chunk)?;
        self.tally.count(closed);
        Ok(edges)
    }
}

/// Joins and counts the edges of all chunks, which are numbered from 0 in text order. It buffers edges that arrive
/// early, and the open text since the last cut.
///
/// The methods that consume it panic if there is a gap in the chunk numbers.
#[derive(Debug)]
pub struct EdgeMerger {
    mode: Mode,
    joined: Edges,
    next: u64,
    waiting: BTreeMap<u64, Edges>,
    tally: Tally,
}

impl EdgeMerger {
    /// Creates a merger that has seen no chunks.
    pub fn new(mode: Mode) -> EdgeMerger {
        EdgeMerger::with(mode, Tally::new(mode))
    }

    /// Creates a merger for [counters that keep only totals](ThreadCounter::of_sums).
    pub fn of_sums(mode: Mode) -> EdgeMerger {
        EdgeMerger::with(mode, Tally::of_sums(mode))
    }

    fn with(mode: Mode, tally: Tally) -> EdgeMerger {
        EdgeMerger { mode, joined: Edges::Open(Vec::new()), next: 0, waiting: BTreeMap::new(), tally }
    }

    /// Adds the edges of chunk `index`. Each chunk must be added exactly once.
    pub fn add(&mut self, index: u64, edges: Edges) -> Result<(), CountError> {
        self.waiting.insert(index, edges);
        while let Some(edges) = self.waiting.remove(&self.next) {
            let joined = std::mem::replace(&mut self.joined, Edges::Open(Vec::new()));
            self.joined = joined.join(self.mode, edges, |closed| self.tally.count(closed))?;
            self.next += 1;
        }
        Ok(())
    }

    /// Ends the text and returns its table.
    pub fn finish(self, counters: Vec<ThreadCounter>) -> Table {
        self.find(SINGLE_THREAD, counters).into_table(SINGLE_THREAD)
    }

    /// Ends the text and returns its unsorted counts. Runs one task per counter on `pool`.
    pub fn find(mut self, pool: Pool<'_>, counters: Vec<ThreadCounter>) -> WordCounts {
        self.close();
        self.into_counts(counters, true, pool)
    }

    /// Like [`Self::finish`] for one part of a text: [hyphenated words](super::HyphenatedWords) stay unresolved.
    pub fn finish_part(self, counters: Vec<ThreadCounter>) -> Table {
        self.find_part(SINGLE_THREAD, counters).into_table(SINGLE_THREAD)
    }

    /// Like [`Self::find`] for one part of a text. See [`Table::rejoin_hyphenated`].
    pub fn find_part(mut self, pool: Pool<'_>, counters: Vec<ThreadCounter>) -> WordCounts {
        self.close();
        self.into_counts(counters, false, pool)
    }

    /// Ends the text and returns its totals.
    pub fn sums(mut self, counters: &[ThreadCounter]) -> Sums {
        self.close();
        let mut sums = self.tally.sums();
        counters.iter().for_each(|counter| sums += counter.tally.sums());
        sums
    }

    /// Returns a partial whose outer edges are still open.
    pub fn into_partial(mut self, counters: Vec<ThreadCounter>) -> Partial {
        let edges = std::mem::replace(&mut self.joined, Edges::Open(Vec::new()));
        Partial::from_parts(edges, self.into_counts(counters, false, SINGLE_THREAD).into_table(SINGLE_THREAD))
    }

    /// Counts the two outer edges.
    fn close(&mut self) {
        self.assert_complete();
        let joined = std::mem::replace(&mut self.joined, Edges::Open(Vec::new()));
        joined.close(|edge| self.tally.count(edge));
    }

    fn assert_complete(&self) {
        assert!(self.waiting.is_empty(), "chunks {:?} wait for an earlier one", self.waiting.keys());
    }

    fn into_counts(self, counters: Vec<ThreadCounter>, is_whole: bool, pool: Pool<'_>) -> WordCounts {
        self.assert_complete();
        let mut tallies: Vec<Tally> = counters.into_iter().map(|counter| counter.tally).collect();
        match tallies.first_mut() {
            Some(first) => first.absorb(self.tally),
            None => tallies.push(self.tally),
        }
        WordCounts::of(self.mode, tallies, is_whole, pool)
    }
}

/// Counts a text that arrives in pieces, cut anywhere.
pub fn count_all<P: AsRef<[u8]>>(
    mode: Mode,
    pieces: impl IntoIterator<Item = P>,
) -> Result<Table, CountError> {
    let mut counter = ThreadCounter::new(mode);
    let mut merger = EdgeMerger::new(mode);
    for (index, piece) in (0..).zip(pieces) {
        merger.add(index, counter.count(piece.as_ref())?)?;
    }
    Ok(merger.finish(vec![counter]))
}
