//! Groups the words of a batch by length, so that each hash table is updated in its own tight loop.

use super::batch::{BATCH_BYTES, Lower, zeros};
use super::simd::{LANES, Simd};

/// More than the words in any batch, and a power of two, so that a mask keeps indices in bounds.
pub const WORDS_MAX: usize = BATCH_BYTES;

/// The number of words in one SIMD store, of which only some are kept.
pub const AT_ONCE: usize = 8;

#[derive(Debug)]
pub struct Lists {
    /// Words of up to 8 bytes, zero-padded.
    short: Box<[u64; WORDS_MAX + AT_ONCE]>,
    shorts: usize,
    /// The start and end offsets of all longer words.
    others: Box<[[u16; 2]; WORDS_MAX + AT_ONCE]>,
    other: usize,
    /// Words of 9 to 16 bytes.
    middle: Vec<[u64; 2]>,
    /// The start and end offsets of words longer than 16 bytes.
    long: Vec<[u16; 2]>,
}

impl Lists {
    pub fn new() -> Lists {
        Lists { short: zeros(), shorts: 0, others: zeros(), other: 0, middle: Vec::new(), long: Vec::new() }
    }

    /// Replaces the contents with the words of one batch.
    #[inline(always)]
    pub fn fill<S: Simd>(&mut self, simd: S, lower: &Lower, words: &[[u16; 2]]) {
        (self.shorts, self.other) = (0, 0);
        let sorted = simd.sort(lower, words, self);
        for &[start, end] in &words[sorted..] {
            // Branchless: write the word to both lists, and advance only one.
            let length = end.wrapping_sub(start);
            self.short[self.shorts % WORDS_MAX] =
                eight(lower, start.into()) & FIRST_BYTES[usize::from(length) % 16];
            self.others[self.other % WORDS_MAX] = [start, end];
            self.shorts += usize::from(length <= 8);
            self.other += usize::from(length > 8);
        }
        self.middle.clear();
        self.long.clear();
        for &[start, end] in &self.others[..self.other] {
            let from = usize::from(start);
            match usize::from(end) - from {
                length @ ..=16 => {
                    let last = eight(lower, from + 8) & FIRST_BYTES[(length - 8) % 16];
                    self.middle.push([eight(lower, from), last]);
                }
                _ => self.long.push([start, end]),
            }
        }
    }

    pub fn short(&self) -> &[u64] {
        &self.short[..self.shorts]
    }

    pub fn middle(&self) -> &[[u64; 2]] {
        &self.middle
    }

    /// Returns the words longer than 16 bytes.
    pub fn long<'a>(&'a self, lower: &'a Lower) -> impl Iterator<Item = &'a [u8]> {
        self.long.iter().map(|&[start, end]| &lower[start.into()..end.into()])
    }

    /// Returns the next free entries of both lists. Commit them with [`Lists::keep`].
    #[inline(always)]
    pub fn next(&mut self) -> (&mut [u64; AT_ONCE], &mut [[u16; 2]; AT_ONCE]) {
        let short = self.short[self.shorts % WORDS_MAX..].first_chunk_mut();
        let others = self.others[self.other % WORDS_MAX..].first_chunk_mut();
        short.zip(others).expect("there is room for some more than a batch has")
    }

    /// Clears both lists and returns their buffers. Commit entries with [`Lists::keep`].
    #[inline(always)]
    pub fn all(&mut self) -> (&mut [u64; WORDS_MAX], &mut [[u16; 2]; WORDS_MAX]) {
        (self.shorts, self.other) = (0, 0);
        self.short.first_chunk_mut().zip(self.others.first_chunk_mut()).expect("there is more room")
    }

    #[inline(always)]
    pub fn keep(&mut self, shorts: u32, others: u32) {
        self.shorts += shorts as usize;
        self.other += others as usize;
    }
}

#[inline(always)]
fn eight(lower: &[u8; BATCH_BYTES + LANES], at: usize) -> u64 {
    lower[at % BATCH_BYTES..].first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes))
}

/// Masks for the first `n` bytes of a `u64`.
const FIRST_BYTES: [u64; 16] = {
    let mut bits = [u64::MAX; 16];
    let mut bytes = 0;
    while bytes < 8 {
        bits[bytes] = (1 << (8 * bytes)) - 1;
        bytes += 1;
    }
    bits
};
