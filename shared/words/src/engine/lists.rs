//! Groups the words of a batch by length, so that each hash table is updated in its own tight loop.

use super::batch::{BATCH_BYTES, Lower, zeros};
use super::simd::Simd;

/// More than the words in any batch, and a power of two, so that a mask keeps indices in bounds.
pub const WORDS_MAX: usize = BATCH_BYTES;

/// Each list has a fixed capacity, so that a word can be written to two lists and kept in one, without a branch.
#[derive(Debug)]
pub struct Lists {
    /// Words of up to 8 bytes, zero-padded.
    short: Box<[u64; WORDS_MAX]>,
    shorts: usize,
    /// Words of 9 to 16 bytes.
    middle: Box<[[u64; 2]; MIDDLE_MAX]>,
    middles: usize,
    /// The start and end offsets of the remaining words.
    others: Box<[[u16; 2]; WORDS_MAX]>,
    other: usize,
}

const MIDDLE_MAX: usize = BATCH_BYTES / 8;

impl Lists {
    pub fn new() -> Lists {
        Lists { short: zeros(), shorts: 0, middle: zeros(), middles: 0, others: zeros(), other: 0 }
    }

    /// Replaces the contents with the words of one batch.
    #[inline(always)]
    pub fn fill<S: Simd>(&mut self, simd: S, lower: &Lower, words: &[[u16; 2]]) {
        self.keep(0, 0);
        let sorted = simd.sort(lower, words, self);
        let (mut shorts, mut middles, mut other, mut long) = (self.shorts, 0, self.other, 0);
        let (short, middle, others) = (&mut *self.short, &mut *self.middle, &mut *self.others);
        for &[start, end] in &words[sorted..] {
            let length = usize::from(end - start);
            short[shorts % WORDS_MAX] = eight(lower, start.into()) & FIRST_BYTES[length % 16];
            others[other % WORDS_MAX] = [start, end];
            shorts += usize::from(length <= 8);
            other += usize::from(length > 8);
        }
        for at in 0..other {
            let [start, end] = others[at % WORDS_MAX];
            let (from, length) = (usize::from(start), usize::from(end - start));
            let last = eight(lower, from + 8) & FIRST_BYTES[(length - 8) % 16];
            middle[middles % MIDDLE_MAX] = [eight(lower, from), last];
            others[long % WORDS_MAX] = [start, end];
            middles += usize::from(length <= 16);
            long += usize::from(length > 16);
        }
        (self.shorts, self.middles, self.other) = (shorts, middles, long);
    }

    pub fn short(&self) -> &[u64] {
        &self.short[..self.shorts]
    }

    pub fn middle(&self) -> &[[u64; 2]] {
        &self.middle[..self.middles]
    }

    /// Returns the words longer than 16 bytes.
    pub fn long<'a>(&'a self, lower: &'a Lower) -> impl Iterator<Item = &'a [u8]> {
        self.others[..self.other].iter().map(|&[start, end]| &lower[start.into()..end.into()])
    }

    /// Returns the buffers for short words and for all others. Commit entries with [`Lists::keep`].
    #[inline(always)]
    pub fn all(&mut self) -> (&mut [u64; WORDS_MAX], &mut [[u16; 2]; WORDS_MAX]) {
        (&mut self.short, &mut self.others)
    }

    #[inline(always)]
    pub fn keep(&mut self, shorts: usize, others: usize) {
        (self.shorts, self.other) = (shorts, others);
    }
}

#[inline(always)]
fn eight(lower: &Lower, at: usize) -> u64 {
    lower[at % BATCH_BYTES..].first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes))
}

/// Masks for the first `n` bytes of a `u64`.
pub const FIRST_BYTES: [u64; 16] = {
    let mut bits = [u64::MAX; 16];
    let mut bytes = 0;
    while bytes < 8 {
        bits[bytes] = (1 << (8 * bytes)) - 1;
        bytes += 1;
    }
    bits
};
