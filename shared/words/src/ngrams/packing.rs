//! Builds an n-gram table by sorting. N-grams are packed into integers, radix-sorted, and converted to text only when they are written.

use super::lexicon::{BREAK, Lexicon};
use crate::padded::BLOCK_BYTES;
use crate::table::TableWriter;
use std::ops::Shr;

/// How many n-grams are converted to text at a time.
const BATCH: usize = 64;

/// A word and a space, padded for a copy of fixed size. The last byte is the padding, or 0 if the word is too long.
pub type Spelling = [u8; 16];

impl Lexicon {
    /// Writes the n-grams of these ids.
    pub(super) fn write(&self, numbers: Vec<u32>, length: usize, writer: &mut TableWriter) {
        let packing = Packing { lexicon: self, length, word_bits: bits(self.len()) };
        if packing.bits() <= u64::BITS {
            packing.write::<u64>(numbers, writer);
        } else {
            packing.write::<u128>(numbers, writer);
        }
    }

    /// By rank.
    fn spellings(&self, is_last: bool) -> &[Spelling] {
        let padded = |word: &[u8]| {
            let mut spelling = [0; 16];
            if word.len() < 15 {
                spelling[..word.len()].copy_from_slice(word);
                (spelling[word.len()], spelling[15]) = (b' ', 15 - word.len() as u8);
            }
            spelling
        };
        let is_last = is_last && self.order.has_inner_ranks();
        let all = || (0..self.len() as u32).map(|rank| padded(self.ranked(rank, is_last))).collect();
        self.spellings[usize::from(is_last)].get_or_init(all)
    }
}

/// Returns enough bits to hold any smaller number.
fn bits(numbers: usize) -> u32 {
    usize::BITS - numbers.leading_zeros()
}

/// The packed ranks of an n-gram's words, with the first in the high bits.
trait Key: Copy + Ord + Default + Shr<u32, Output = Self> {
    fn of(number: u128) -> Self;
    fn number(self) -> u128;
}

impl Key for u64 {
    #[inline(always)]
    fn of(number: u128) -> u64 {
        number as u64
    }

    #[inline(always)]
    fn number(self) -> u128 {
        self.into()
    }
}

impl Key for u128 {
    #[inline(always)]
    fn of(number: u128) -> u128 {
        number
    }

    #[inline(always)]
    fn number(self) -> u128 {
        self
    }
}

struct Packing<'a> {
    lexicon: &'a Lexicon,
    length: usize,
    word_bits: u32,
}

impl Packing<'_> {
    fn bits(&self) -> u32 {
        self.word_bits * self.length as u32
    }

    fn write<K: Key>(&self, numbers: Vec<u32>, writer: &mut TableWriter) {
        let mut keys = self.keys::<K>(&numbers);
        drop(numbers);
        sort(&mut keys, self.bits());
        let mask = (1 << self.word_bits) - 1;
        let rank = |key: K, back: usize| (key >> (self.word_bits * back as u32)).number() as u32 & mask;
        let [inner, last] = [false, true].map(|is_last| self.lexicon.spellings(is_last));
        let (mut text, mut batch, mut spellings) = (Vec::new(), Vec::new(), Vec::new());
        let mut ngrams = keys.chunk_by(|one, other| one == other).peekable();
        while ngrams.peek().is_some() {
            batch.extend(ngrams.by_ref().take(BATCH).map(|same| (same[0], same.len(), 0)));
            // Each step has its own loop, so that cache misses overlap and no text is read while it is being written.
            for back in (0..self.length).rev() {
                let words = if back == 0 { last } else { inner };
                spellings.extend(batch.iter().map(|(key, ..)| words[rank(*key, back) as usize]));
            }
            let stride = batch.len();
            for (at, (key, _, end)) in batch.iter_mut().enumerate() {
                for (word, back) in (0..self.length).rev().enumerate() {
                    match &spellings[word * stride + at] {
                        [.., 0] => {
                            text.extend_from_slice(self.lexicon.ranked(rank(*key, back), back == 0));
                            text.push(b' ');
                        }
                        spelling @ [.., padding] => {
                            text.extend_from_slice(spelling);
                            text.truncate(text.len() - usize::from(*padding));
                        }
                    }
                }
                *end = text.len();
            }
            text.extend([0; BLOCK_BYTES]);
            let mut start = 0;
            for (_, count, end) in batch.drain(..) {
                writer.push_from(&text[start..], end - 1 - start, count as u64);
                start = end;
            }
            text.clear();
            spellings.clear();
        }
    }

    fn keys<K: Key>(&self, numbers: &[u32]) -> Vec<K> {
        let [inner, last] = self.lexicon.order.ranks(0);
        let mask = u128::MAX >> (u128::BITS - self.bits().max(1));
        let mut keys = Vec::with_capacity(numbers.len());
        let (mut before, mut words) = (0u128, 0);
        for &number in numbers {
            if number == BREAK {
                words = 0;
                continue;
            }
            words += 1;
            before <<= self.word_bits;
            if words >= self.length {
                keys.push(K::of((before | u128::from(last[number as usize])) & mask));
            }
            before |= u128::from(inner[number as usize]);
        }
        keys
    }
}

/// An LSD radix sort. Small inputs use a comparison sort, which is faster for them.
fn sort<K: Key>(keys: &mut Vec<K>, bits: u32) {
    const DIGIT_BITS: u32 = 12;
    const FEW: usize = 4096;
    if keys.len() < FEW || u32::try_from(keys.len()).is_err() {
        return keys.sort_unstable();
    }
    let digit = |key: K, shift: u32| (key >> shift).number() as usize & ((1 << DIGIT_BITS) - 1);
    let (mut sorted, mut counts) = (vec![K::default(); keys.len()], [0u32; 1 << DIGIT_BITS]);
    keys.iter().for_each(|key| counts[digit(*key, 0)] += 1);
    for shift in (0..bits).step_by(DIGIT_BITS as usize) {
        let (mut places, mut end) = (std::mem::replace(&mut counts, [0; 1 << DIGIT_BITS]), 0);
        for place in &mut places {
            end += std::mem::replace(place, end);
        }
        for &key in keys.iter() {
            let place = &mut places[digit(key, shift)];
            sorted[*place as usize] = key;
            *place += 1;
            counts[digit(key >> DIGIT_BITS, shift)] += 1;
        }
        std::mem::swap(keys, &mut sorted);
    }
}
