//! The first phase of a local n-gram count. N-grams are written as word ids to hash partitions, which are counted
//! once all texts have been read. No table is built.
//!
//! Each thread has an [`NgramThreadCounter`] with its own vocabulary. The caller drains the partitions in blocks, which it
//! can spill to disk.

use super::interner::Interner;
use super::window::{Listener, Scanner, WINDOW_BYTES, Window};
use super::{NgramEdges, NgramLength};
use crate::edges::CountError;
use crate::engine::hash;
use crate::mode::Mode;
use crate::table::Totals;
use std::collections::BTreeMap;

/// A reserved word id that marks the start of a text. The text's id follows.
pub(super) const TEXT: u32 = u32::MAX;

/// One multiplier per position, so that the hash depends on word order.
const FACTORS: [u64; NgramLength::MAX as usize] = [
    0x9e37_79b9_7f4a_7c15,
    0xbf58_476d_1ce4_e5b9,
    0x94d0_49bb_1331_11eb,
    0xd6e8_feb8_6659_fd93,
    0xff51_afd7_ed55_8ccd,
];

/// Distributes one thread's n-grams over hash partitions, for [`NgramPartitions`](super::NgramPartitions) to count.
#[derive(Debug)]
pub struct NgramThreadCounter {
    pub(super) scanner: Scanner<Partitioner>,
    /// The bytes and lines that this thread read of each text.
    pub(super) texts: Vec<(u32, Totals)>,
}

#[derive(Debug)]
pub(super) struct Partitioner {
    length: usize,
    text: u32,
    /// The hash of each word, by id. Unlike ids, hashes are the same in all threads.
    hashes: Vec<u32>,
    /// The right shift that turns a hash into a partition index.
    shift: u32,
    parts: Vec<Partition>,
}

#[derive(Clone, Debug)]
struct Partition {
    /// The text of the last n-gram.
    text: u32,
    ngrams: Vec<u8>,
}

impl NgramThreadCounter {
    /// Creates a counter with `parts` partitions. This must be a power of two, and the same in all threads.
    pub fn new(mode: Mode, length: NgramLength, parts: usize) -> NgramThreadCounter {
        let listener = Partitioner {
            length: length.get().into(),
            text: TEXT,
            hashes: Vec::new(),
            shift: u32::BITS - parts.ilog2(),
            parts: vec![Partition { text: TEXT, ngrams: Vec::new() }; parts],
        };
        NgramThreadCounter { scanner: Scanner::new(mode, length, listener), texts: Vec::new() }
    }

    /// Starts a text. Text ids must increase.
    pub fn begin(&mut self, text: u32) {
        self.end();
        self.scanner.listener.text = text;
        // An error in the previous text does not affect this one.
        self.scanner.has_long_word = false;
    }

    pub(super) fn end(&mut self) {
        let Scanner { bytes, lines, listener, .. } = &mut self.scanner;
        let (bytes, lines) = (std::mem::take(bytes), std::mem::take(lines));
        self.texts.push((listener.text, Totals { bytes, lines, ..Totals::default() }));
    }

    /// Records the n-grams in a piece's closed text, and returns its open edges.
    pub fn count(&mut self, piece: &[u8]) -> Result<NgramEdges, CountError> {
        NgramEdges::of(piece, &mut self.scanner)
    }

    /// Drains each partition that holds at least `bytes_min` bytes, passing its index and contents to `take`.
    pub fn take_blocks<E>(
        &mut self,
        bytes_min: usize,
        mut take: impl FnMut(usize, &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        let parts = self.scanner.listener.parts.iter_mut().enumerate();
        for (number, part) in parts.filter(|(_, part)| part.ngrams.len() >= bytes_min.max(1)) {
            take(number, &part.ngrams)?;
            part.ngrams.clear();
        }
        Ok(())
    }
}

impl Listener for Partitioner {
    #[inline(always)]
    fn on_word(&mut self, window: &Window, words: &Interner) {
        if window.number(0) as usize >= self.hashes.len() {
            let new = self.hashes.len() as u32..words.len() as u32;
            self.hashes.extend(new.map(|number| hash(words.word(number), 0)));
        }
        if window.words < self.length {
            return;
        }
        let hash = FACTORS[..self.length].iter().enumerate().fold(0u64, |hash, (back, factor)| {
            hash ^ u64::from(self.hashes[window.number(back) as usize]).wrapping_mul(*factor)
        });
        let part = &mut self.parts[((hash >> u32::BITS) >> self.shift) as usize];
        if part.text != self.text {
            part.text = self.text;
            let mut mark = [0; WINDOW_BYTES];
            mark[..4].copy_from_slice(&TEXT.to_le_bytes());
            mark[4..8].copy_from_slice(&self.text.to_le_bytes());
            put(&mut part.ngrams, mark, self.length);
        }
        put(&mut part.ngrams, window.bytes(), self.length);
    }
}

/// Appends the first `count` ids. A fixed-size copy and a truncation avoid a loop.
#[inline(always)]
fn put(out: &mut Vec<u8>, numbers: [u8; WINDOW_BYTES], count: usize) {
    let end = out.len() + count * size_of::<u32>();
    out.extend_from_slice(&numbers);
    out.truncate(end);
}

/// Joins the edges of a text's pieces. Pieces are numbered from 0 in text order, and may arrive in any order.
#[derive(Debug)]
pub struct NgramEdgeMerger {
    joined: NgramEdges,
    next: u64,
    waiting: BTreeMap<u64, NgramEdges>,
}

impl Default for NgramEdgeMerger {
    fn default() -> NgramEdgeMerger {
        NgramEdgeMerger { joined: NgramEdges::empty(), next: 0, waiting: BTreeMap::new() }
    }
}

impl NgramEdgeMerger {
    /// Adds the edges of piece `index`, and records the n-grams that span pieces in `counter`.
    pub fn add(
        &mut self,
        index: u64,
        edges: NgramEdges,
        counter: &mut NgramThreadCounter,
    ) -> Result<(), CountError> {
        self.waiting.insert(index, edges);
        while let Some(edges) = self.waiting.remove(&self.next) {
            let joined = std::mem::replace(&mut self.joined, NgramEdges::empty());
            self.joined = joined.join(edges, &mut counter.scanner)?;
            self.next += 1;
        }
        counter.scanner.check()
    }

    /// Ends the text and records its outer edges. Panics if there is a gap in the piece numbers.
    pub fn close(self, counter: &mut NgramThreadCounter) -> Result<(), CountError> {
        assert!(self.waiting.is_empty(), "pieces {:?} wait for an earlier one", self.waiting.keys());
        self.joined.close(&mut counter.scanner);
        counter.scanner.check()
    }
}
