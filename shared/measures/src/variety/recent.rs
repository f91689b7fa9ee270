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

    /// Grows with the text, up to the window.
    pub fn reserve(&mut self, known: u64, more: usize, window: u64) {
        let wanted = known.saturating_add(more as u64).min(window).next_power_of_two() as usize;
        if wanted > self.ring.len() {
            let words = std::mem::replace(&mut self.ring, vec![(0, NONE); wanted]);
            self.heads = vec![NONE; wanted * CHAINS_PER_WORD];
            (0..known).zip(words).for_each(|(at, (word, _))| self.add(at, &[word], &mut [0]));
        }
    }

    /// Adds the words from position `first`. Writes for each the distance to its previous occurrence, or more than the ring holds.
    #[inline(never)]
    pub fn add(&mut self, first: u64, words: &[u64], distances: &mut [u64]) {
        // A separate loop, so that its cache misses overlap.
        for ((word, head), at) in words.iter().zip(&mut *distances).zip(first..) {
            let chain = self.chain(*word);
            *head = std::mem::replace(&mut self.heads[chain], at);
        }
        let (length, ring) = (self.ring.len() as u64, self.ring.as_mut_slice());
        for ((&word, distance), at) in words.iter().zip(distances).zip(first..) {
            let head = *distance;
            let (known, before) = ring[(head & (length - 1)) as usize];
            *distance = at.wrapping_sub(head);
            // Whether a word has occurred cannot be predicted. `black_box` keeps this as one branch, which is rarely taken.
            let is_collision =
                std::hint::black_box(u64::from(known != word) & u64::from(*distance < length)) != 0;
            let next = if is_collision {
                *distance = at.wrapping_sub(find(ring, word, before, at));
                head
            } else {
                // A repeated word replaces itself in its chain, or frequent words would make long ones.
                std::hint::select_unpredictable(*distance < length, before, head)
            };
            ring[(at & (length - 1)) as usize] = (word, next);
        }
    }

    /// Whether the word at `at` does not occur again before `end`.
    pub fn is_latest(&self, at: u64, end: u64) -> bool {
        let (word, _) = self.ring[at as usize & (self.ring.len() - 1)];
        find(&self.ring, word, self.heads[self.chain(word)], end) == at
    }

    #[inline(always)]
    fn chain(&self, word: u64) -> usize {
        (word.wrapping_mul(self.factor) >> (u64::BITS - self.heads.len().trailing_zeros())) as usize
    }
}

/// Follows a chain from the position `from`.
#[inline(always)]
fn find(ring: &[(u64, u64)], word: u64, mut from: u64, end: u64) -> u64 {
    while end.wrapping_sub(from) < ring.len() as u64 {
        match ring[from as usize & (ring.len() - 1)] {
            (known, _) if known == word => return from,
            (_, before) => from = before,
        }
    }
    NONE
}
