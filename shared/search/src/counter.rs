//! Counts the words of segments during a search, so that measures that need frequencies or text sizes take no second pass.

use crate::lanes::{CounterPool, lock};
use crate::segment::Segment;
use std::sync::{Mutex, PoisonError};
use words::{
    CountError, EdgeMerger, Edges, Mode, SINGLE_THREAD, Table, ThreadCounter, WordCounts, for_each_token,
};

/// Builds a word list from segments, which any thread may add in any order.
#[derive(Debug)]
pub struct Counter {
    mode: Mode,
    counters: CounterPool,
    /// The next piece index, and the merger.
    merger: Mutex<(u64, EdgeMerger)>,
}

/// Separates segments. No word continues across it, not even a hyphenated one.
const APART: &[u8] = b"\n\n";

impl Counter {
    /// Creates an empty counter.
    pub fn new(mode: Mode) -> Counter {
        Counter { mode, counters: CounterPool::new(mode), merger: Mutex::new((0, EdgeMerger::new(mode))) }
    }

    /// Counts a segment, and returns the approximate memory use of all threads in bytes.
    pub fn add(&self, segment: &Segment) -> Result<usize, CountError> {
        let (edges, bytes) = self.counters.count(segment.own())?;
        let apart = ThreadCounter::of_sums(self.mode).count(APART)?;
        let (next, merger) = &mut *lock(&self.merger);
        for edges in [edges, apart] {
            merger.add(*next, edges)?;
            *next += 1;
        }
        Ok(bytes)
    }

    /// Returns the counts as a sorted table.
    pub fn into_table(self) -> Table {
        self.into_words().into_table(SINGLE_THREAD)
    }

    /// Returns the counts without sorting them.
    pub fn into_words(self) -> WordCounts {
        let (_, merger) = self.merger.into_inner().unwrap_or_else(PoisonError::into_inner);
        merger.find(SINGLE_THREAD, self.counters.into_idle())
    }
}

/// Measures the length of segments in words, without building a word list.
#[derive(Debug)]
pub struct Sizes {
    mode: Mode,
    idle: Mutex<Vec<ThreadCounter>>,
}

impl Sizes {
    /// Creates an instance that any number of threads can share.
    pub fn new(mode: Mode) -> Sizes {
        Sizes { mode, idle: Mutex::default() }
    }

    /// Returns the number of words in the segment's own text.
    pub fn words(&self, segment: &Segment) -> Result<u64, CountError> {
        let mut counter = lock(&self.idle).pop().unwrap_or_else(|| ThreadCounter::of_sums(self.mode));
        let counted = |counter: &ThreadCounter| {
            EdgeMerger::of_sums(self.mode).sums(std::slice::from_ref(counter)).total
        };
        let before = counted(&counter);
        let edges = counter.count(segment.own())?;
        let mut words = counted(&counter) - before;
        lock(&self.idle).push(counter);
        let ends = match edges {
            Edges::Open(all) => [all, Vec::new()],
            Edges::Cut { head, tail } => [head, tail],
        };
        ends.iter().for_each(|end| for_each_token(self.mode, end, |_, _| words += 1));
        Ok(words)
    }
}
