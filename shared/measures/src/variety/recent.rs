//! Finds a word's previous occurrence among the last words, with hash chains through a ring, as zlib finds its matches.
//!
//! Nothing is ever deleted: a chain ends at its first position that has left the ring.

use std::hash::BuildHasher as _;

/// So few words share a chain that the first comparison nearly always decides.
const CHAINS_PER_WORD: usize = 16;

#[derive(Clone, Debug)]
pub struct Recent {
    /// The word at each position, and the position before it in its chain. The length is a power of two.
    ring: Vec<(u64, u64)>,
    /// The latest position in each chain.
    heads: Vec<u64>,
    factor: u64,
}

/// A position that is never in the ring.
const NONE: u64 = 1 << 63;

impl Recent {
    #[expect(clippy::disallowed_types, reason = "it only resists hash flooding, and no result depends on it")]
    pub fn new() -> Recent {
        let factor = std::hash::RandomState::new().hash_one(0) | 1;
        Recent { ring: Vec::new(), heads: Vec::new(), factor }
    }

    /// Grows with the text, up to the window. Returns how many words can be added to the `known` ones before the next call.
    pub fn make_room(&mut self, known: u64, window: u64, expected: usize) -> usize {
        let wanted = (known + expected.max(1) as u64).min(window).next_power_of_two() as usize;
        if wanted > self.ring.len() {
            let words = std::mem::replace(&mut self.ring, vec![(0, NONE); wanted]);
            self.heads = vec![NONE; wanted * CHAINS_PER_WORD];
            (0..known).zip(words).for_each(|(at, (word, _))| _ = self.add(word, at));
        }
        if self.ring.len() as u64 >= window { usize::MAX } else { self.ring.len() - known as usize }
    }

    /// Returns the distance to the word's previous occurrence, or more than the ring holds.
    #[inline(always)]
    pub fn add(&mut self, word: u64, at: u64) -> u64 {
        let (chain, words) = (self.chain(word), self.ring.len() as u64);
        let head = std::mem::replace(&mut self.heads[chain], at);
        let (known, before) = self.ring[(head & (words - 1)) as usize];
        let (mut since, is_same) = (at.wrapping_sub(head), known == word);
        // One branch, which is rarely taken. Whether a word has occurred cannot be predicted.
        if since | u64::from(is_same).wrapping_neg() < words {
            since = at.wrapping_sub(self.find(word, before, at));
        }
        // A repeated word replaces itself in its chain, or frequent words would make long ones.
        self.ring[(at & (words - 1)) as usize] =
            (word, std::hint::select_unpredictable(is_same & (since < words), before, head));
        since
    }

    /// Whether the word at `at` does not occur again before `end`.
    pub fn is_latest(&self, at: u64, end: u64) -> bool {
        let (word, _) = self.ring[at as usize & (self.ring.len() - 1)];
        self.find(word, self.heads[self.chain(word)], end) == at
    }

    #[inline(always)]
    fn chain(&self, word: u64) -> usize {
        (word.wrapping_mul(self.factor) >> (u64::BITS - self.heads.len().trailing_zeros())) as usize
    }

    /// Follows a chain from the position `from`.
    #[cold]
    fn find(&self, word: u64, mut from: u64, end: u64) -> u64 {
        while end.wrapping_sub(from) < self.ring.len() as u64 {
            match self.ring[from as usize & (self.ring.len() - 1)] {
                (known, _) if known == word => return from,
                (_, before) => from = before,
            }
        }
        NONE
    }
}
