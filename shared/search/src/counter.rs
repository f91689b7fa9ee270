//! Counts the words of segments during a search, so that measures that need frequencies or text sizes take no second pass.

use crate::segment::Segment;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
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
        let (next, merger) = &mut *self.merger.lock();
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
        let (_, merger) = self.merger.into_inner();
        merger.find(SINGLE_THREAD, self.counters.into_idle())
    }
}

/// Measures the length of segments in words, without building a word list.
#[derive(Debug)]
pub struct Sizes {
    mode: Mode,
    idle: Pool<ThreadCounter>,
}

impl Sizes {
    /// Creates an instance that any number of threads can share.
    pub fn new(mode: Mode) -> Sizes {
        Sizes { mode, idle: Pool::default() }
    }

    /// Returns the number of words in the segment's own text.
    pub fn words(&self, segment: &Segment) -> Result<u64, CountError> {
        let counted = |counter: &ThreadCounter| {
            EdgeMerger::of_sums(self.mode).sums(std::slice::from_ref(counter)).total
        };
        let count = |counter: &mut ThreadCounter| {
            let before = counted(counter);
            counter.count(segment.own()).map(|edges| (edges, counted(counter) - before))
        };
        let (edges, mut words) = self.idle.with(|| ThreadCounter::of_sums(self.mode), count)?;
        let ends = match edges {
            Edges::Open(all) => [all, Vec::new()],
            Edges::Cut { head, tail } => [head, tail],
        };
        ends.iter().for_each(|end| for_each_token(self.mode, end, |_, _| words += 1));
        Ok(words)
    }
}

/// A pool of counters that tracks their memory.
#[derive(Debug)]
pub struct CounterPool {
    mode: Mode,
    idle: Pool<ThreadCounter>,
    /// The memory use of all counters.
    bytes: AtomicUsize,
}

impl CounterPool {
    pub fn new(mode: Mode) -> CounterPool {
        CounterPool { mode, idle: Pool::default(), bytes: AtomicUsize::new(0) }
    }

    /// Counts a text. Returns its open edges, and the approximate memory use of all counters.
    pub fn count(&self, text: &[u8]) -> Result<(Edges, usize), CountError> {
        let grow = |bytes| self.bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        let new = || {
            let counter = ThreadCounter::new(self.mode);
            grow(counter.memory_bytes());
            counter
        };
        self.idle.with(new, |counter| {
            let before = counter.memory_bytes();
            Ok((counter.count(text)?, grow(counter.memory_bytes().saturating_sub(before))))
        })
    }

    pub fn into_idle(self) -> Vec<ThreadCounter> {
        self.idle.take()
    }
}

/// Accumulators that threads share. Each caller borrows an idle one, so no lock is held while it works.
#[derive(Debug)]
pub struct Pool<T>(Mutex<Vec<T>>);

impl<T> Default for Pool<T> {
    fn default() -> Pool<T> {
        Pool(Mutex::default())
    }
}

impl<T> Pool<T> {
    /// Runs `work` with an idle accumulator, or with a `new` one.
    pub fn with<R>(&self, new: impl FnOnce() -> T, work: impl FnOnce(&mut T) -> R) -> R {
        let idle = self.0.lock().pop();
        let mut accumulator = idle.unwrap_or_else(new);
        let result = work(&mut accumulator);
        self.0.lock().push(accumulator);
        result
    }

    /// Removes and returns the idle accumulators.
    pub fn take(&self) -> Vec<T> {
        std::mem::take(&mut self.0.lock())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_is_that_of_all_threads() {
        let counters = CounterPool::new(Mode::Words);
        let count = || counters.count(b"the deep sea\n").unwrap().1;
        let one = count();
        let busy = counters.idle.take().pop();
        assert!(busy.is_some() && one > 0);
        assert_eq!((count(), count()), (2 * one, 2 * one));
    }
}
