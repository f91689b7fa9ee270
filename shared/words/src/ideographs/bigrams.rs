//! The character bigrams that occur in dictionary words. Any other two adjacent characters have a word boundary
//! between them, so the engine can split long runs without a dictionary lookup.

use super::is_katakana;
use crate::engine::zeros;
use crate::unspaced::is_plain_ideograph;

const BITS_LOG2: u32 = 21;

/// Two characters can be split only if their flags add up to more than two `KATAKANA`.
const PLAIN: u8 = 2;
const KATAKANA: u8 = 1;

/// A hashed bit set of bigrams. It has a few false positives, and no false negatives.
pub struct Bigrams {
    bits: Box<[u64; 1 << (BITS_LOG2 - 6)]>,
    flags: Box<[u8; 1 << 16]>,
}

impl Bigrams {
    pub(super) fn new() -> Bigrams {
        let mut flags = zeros();
        for letter in ('\0'..='\u{ffff}').filter(|letter| is_plain_ideograph(*letter)) {
            flags[letter as usize] = if is_katakana(letter) { KATAKANA } else { PLAIN };
        }
        Bigrams { bits: zeros(), flags }
    }

    pub(super) fn add(&mut self, before: u16, after: u16) {
        let bit = bit(before, after);
        self.bits[bit / 64] |= 1 << (bit % 64);
    }

    /// Whether both are plain ideographs or kana, with a word boundary between them in any context.
    #[inline(always)]
    pub fn breaks_between(&self, before: u16, after: u16) -> bool {
        let bit = bit(before, after);
        let flags = self.flags[usize::from(before)] + self.flags[usize::from(after)];
        (flags > 2 * KATAKANA) & (self.bits[bit / 64] >> (bit % 64) & 1 == 0)
    }
}

#[inline(always)]
fn bit(before: u16, after: u16) -> usize {
    let pair = u32::from(before) << 16 | u32::from(after);
    (pair.wrapping_mul(0x9e37_79b9) >> (32 - BITS_LOG2)) as usize
}
