//! Tokenizes a text's segments in parallel and delivers the words in text order, as vocabulary richness measures need.

use crate::counter::CounterPool;
use crate::segment::Segment;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use words::{CountError, EdgeMerger, Mode, SINGLE_THREAD, Tokenizer, WordCounts};

/// Feeds the hash of each word to a listener, in text order. A word hyphenated at a line end counts as two.
#[derive(Debug)]
pub struct Reader<V> {
    mode: Mode,
    order: Mutex<Order<V>>,
    counted: Option<(CounterPool, Mutex<EdgeMerger>)>,
}

#[derive(Debug)]
struct Order<V> {
    /// The next segment to deliver. Segments that arrive early are kept in `waiting`.
    next: u64,
    waiting: BTreeMap<u64, Vec<u64>>,
    listener: V,
}

impl<V: Extend<u64>> Reader<V> {
    /// Creates a reader for one text.
    pub fn new(mode: Mode, listener: V) -> Reader<V> {
        let order = Order { next: 0, waiting: BTreeMap::new(), listener };
        Reader { mode, order: Mutex::new(order), counted: None }
    }

    /// Also builds a word list.
    pub fn counting(self) -> Reader<V> {
        let counted = Some((CounterPool::new(self.mode), Mutex::new(EdgeMerger::new(self.mode))));
        Reader { counted, ..self }
    }

    /// Adds a segment, in any order. Returns the approximate memory use of the word list in bytes.
    pub fn add(&self, segment: &Segment) -> Result<usize, CountError> {
        let words = Tokenizer::new(self.mode).hashes(segment.own());
        let mut order = self.order.lock();
        let Order { next, waiting, listener } = &mut *order;
        waiting.insert(segment.number(), words);
        while let Some(words) = waiting.remove(next) {
            listener.extend(words);
            *next += 1;
        }
        drop(order);
        let Some((counters, merger)) = &self.counted else { return Ok(0) };
        let (edges, bytes) = counters.count(segment.own())?;
        merger.lock().add(segment.number(), edges)?;
        Ok(bytes)
    }

    /// Returns the listener, and the word list if one was requested. All segments must have been added.
    pub fn finish(self) -> (V, Option<WordCounts>) {
        let order = self.order.into_inner();
        let words = self
            .counted
            .map(|(counters, merger)| merger.into_inner().find(SINGLE_THREAD, counters.into_idle()));
        (order.listener, words)
    }
}
