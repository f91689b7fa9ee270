//! The first phase of a local n-gram count. N-grams are written as word ids to hash partitions, which are counted
//! once all texts have been read. No table is built.
//!
//! Each thread has an [`NgramThreadCounter`] with its own vocabulary. The caller drains the partitions in blocks, which it
//! can spill to disk.

use super::interner::Interner;
use super::window::{Listener, Scanner};
use super::{NgramEdges, NgramLength};
use crate::edges::CountError;
use crate::engine::{InstructionSet, Job, Simd, hash};
use crate::mode::Mode;
use crate::table::Totals;
use std::collections::BTreeMap;

/// A reserved word id that marks the start of a text. The text's id follows, then n-grams with one number per word.
pub(super) const TEXT: u32 = u32::MAX;
/// The same for a text whose trigrams are [packed](pack), which saves a third of the copying.
pub(super) const PACKED_TEXT: u32 = TEXT - 1;

const PACKED_BITS: u32 = 21;
/// The largest vocabulary whose ids can be packed. Tests have short texts.
const PACKED_WORDS_MAX: usize = if cfg!(test) { 8 } else { 1 << PACKED_BITS };

/// The first of the two numbers has 31 bits, so it is never a marker.
#[inline(always)]
fn pack(ids: [u32; 3]) -> [[u8; 4]; 2] {
    let packed = ids.iter().fold(0, |packed, id| packed << PACKED_BITS | u64::from(*id));
    [((packed >> 32) as u32).to_le_bytes(), (packed as u32).to_le_bytes()]
}

/// Returns the id of the word at a position.
#[inline(always)]
pub(super) fn unpack(&[high, low]: &[[u8; 4]; 2], at: usize) -> u32 {
    let packed = u64::from(u32::from_le_bytes(high)) << 32 | u64::from(u32::from_le_bytes(low));
    (packed >> (PACKED_BITS * (2 - at as u32))) as u32 % (1 << PACKED_BITS)
}

/// One multiplier per position, so that the hash depends on word order.
const FACTORS: [u32; NgramLength::MAX as usize] =
    [0x9e37_79b9, 0xbf58_476d, 0x94d0_49bb, 0xd6e8_feb9, 0xff51_afd7];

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
    /// The same for the current words.
    current: Vec<u32>,
    /// The right shift that turns a hash into a partition index.
    shift: u32,
    parts: Vec<Partition>,
}

#[derive(Clone, Debug)]
struct Partition {
    /// The marker and the text of the last n-gram.
    marker: [u32; 2],
    ngrams: Vec<[u8; 4]>,
}

impl NgramThreadCounter {
    /// Creates a counter with `parts` partitions. This must be a power of two, and the same in all threads.
    pub fn new(mode: Mode, length: NgramLength, parts: usize) -> NgramThreadCounter {
        let listener = Partitioner {
            length: length.get().into(),
            text: TEXT,
            hashes: Vec::new(),
            current: Vec::new(),
            shift: u32::BITS - parts.ilog2(),
            parts: vec![Partition { marker: [TEXT; 2], ngrams: Vec::new() }; parts],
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
        for (number, part) in parts.filter(|(_, part)| 4 * part.ngrams.len() >= bytes_min.max(1)) {
            take(number, part.ngrams.as_flattened())?;
            part.ngrams.clear();
        }
        Ok(())
    }
}

impl Listener for Partitioner {
    fn on_words(&mut self, numbers: &[u32], _: usize, words: &Interner) {
        let new = self.hashes.len() as u32..words.len() as u32;
        self.hashes.extend(new.map(|number| hash(words.word(number), 0)));
        self.current.clear();
        self.current.extend(numbers.iter().map(|number| self.hashes[*number as usize]));
        match self.length {
            2 => InstructionSet::best().run(Distribute::<2, TEXT>(self, numbers)),
            3 if words.len() <= PACKED_WORDS_MAX => {
                InstructionSet::best().run(Distribute::<3, PACKED_TEXT>(self, numbers))
            }
            3 => InstructionSet::best().run(Distribute::<3, TEXT>(self, numbers)),
            4 => InstructionSet::best().run(Distribute::<4, TEXT>(self, numbers)),
            _ => InstructionSet::best().run(Distribute::<5, TEXT>(self, numbers)),
        }
    }
}

struct Distribute<'a, const WORDS: usize, const MARKER: u32>(&'a mut Partitioner, &'a [u32]);

impl<const WORDS: usize, const MARKER: u32> Job for Distribute<'_, WORDS, MARKER> {
    type Output = ();

    #[inline(always)]
    fn run<S: Simd>(self, simd: S) {
        let Distribute(Partitioner { text, current, shift, parts, .. }, numbers) = self;
        let (marker, shift, parts) = ([MARKER, *text], *shift, parts.as_mut_slice());
        for (numbers, hashes) in numbers.windows(WORDS).zip(current.windows(WORDS)) {
            let hash = (0..WORDS).fold(0, |hash, at| hash ^ hashes[at].wrapping_mul(FACTORS[at]));
            let Partition { marker: last, ngrams } = &mut parts[(u64::from(hash) >> shift) as usize];
            if *last != marker {
                *last = marker;
                ngrams.extend_from_slice(&marker.map(u32::to_le_bytes));
            }
            // The processor does not follow so many streams by itself.
            simd.prefetch(ngrams, ngrams.len() + 16);
            if MARKER == PACKED_TEXT {
                ngrams.extend_from_slice(&pack([numbers[0], numbers[1], numbers[2]]));
            } else {
                ngrams.extend_from_slice(&std::array::from_fn::<_, WORDS, _>(|at| numbers[at].to_le_bytes()));
            }
        }
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packed_ids_read_back_and_are_no_marker() {
        let max = (1 << PACKED_BITS) - 1;
        for ids in [[max; 3], [max, 0, 1], [2, max, 0], [0, 3, max]] {
            assert_eq!([0, 1, 2].map(|at| unpack(&pack(ids), at)), ids);
            assert!(u32::from_le_bytes(pack(ids)[0]) < PACKED_TEXT);
        }
    }
}
