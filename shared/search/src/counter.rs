//! Counts the words of segments during a search, so that measures that need frequencies or text sizes take no second pass.

use crate::lanes::{Lanes, lock};
use crate::stretch::Stretch;
use std::sync::{Mutex, PoisonError};
use words::{ALONE, CountError, Edges, Found, Lane, Mode, Seam, Table, for_each_place};

/// Builds a word list from segments, which any thread may add in any order.
#[derive(Debug)]
pub struct Counter {
    mode: Mode,
    lanes: Lanes,
    /// The next piece index, and the merger.
    seam: Mutex<(u64, Seam)>,
}

/// Separates segments. No word continues across it, not even a hyphenated one.
const APART: &[u8] = b"\n\n";

impl Counter {
    /// Creates an empty counter.
    pub fn new(mode: Mode) -> Counter {
        Counter { mode, lanes: Lanes::new(mode), seam: Mutex::new((0, Seam::new(mode))) }
    }

    /// Counts a segment, and returns the approximate memory use of all threads in bytes.
    pub fn add(&self, stretch: &Stretch) -> Result<usize, CountError> {
        let (edges, bytes) = self.lanes.count(stretch.own())?;
        let apart = Lane::of_sums(self.mode).count(APART)?;
        let (next, seam) = &mut *lock(&self.seam);
        for edges in [edges, apart] {
            seam.add(*next, edges)?;
            *next += 1;
        }
        Ok(bytes)
    }

    /// Returns the counts as a sorted table.
    pub fn into_table(self) -> Table {
        self.into_words().into_table(ALONE)
    }

    /// Returns the counts without sorting them.
    pub fn into_words(self) -> Found {
        let (_, seam) = self.seam.into_inner().unwrap_or_else(PoisonError::into_inner);
        seam.find(ALONE, self.lanes.into_idle())
    }
}

/// Measures the length of segments in words, without building a word list.
#[derive(Debug)]
pub struct Sizes {
    mode: Mode,
    idle: Mutex<Vec<Lane>>,
}

impl Sizes {
    /// Creates an instance that any number of threads can share.
    pub fn new(mode: Mode) -> Sizes {
        Sizes { mode, idle: Mutex::default() }
    }

    /// Returns the number of words in the segment's own text.
    pub fn words(&self, stretch: &Stretch) -> Result<u64, CountError> {
        let mut lane = lock(&self.idle).pop().unwrap_or_else(|| Lane::of_sums(self.mode));
        let counted = |lane: &Lane| Seam::of_sums(self.mode).sums(std::slice::from_ref(lane)).total;
        let before = counted(&lane);
        let edges = lane.count(stretch.own())?;
        let mut words = counted(&lane) - before;
        lock(&self.idle).push(lane);
        let ends = match edges {
            Edges::Open(all) => [all, Vec::new()],
            Edges::Cut { head, tail } => [head, tail],
        };
        ends.iter().for_each(|end| for_each_place(self.mode, end, |_, _| words += 1));
        Ok(words)
    }
}
