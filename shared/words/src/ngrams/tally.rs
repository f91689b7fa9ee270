//! Builds an n-gram table by sorting. N-grams are packed into integers, radix-sorted, and converted to text only when
//! they are written.

use super::NgramLength;
use super::interner::{Interner, Order};
use super::window::{Listener, Scanner};
use crate::edges::CountError;
use crate::engine::Keys;
use crate::mode::Mode;
use crate::padded::BLOCK_BYTES;
use crate::table::{Table, TableWriter, Totals};
use std::ops::Shr;

/// A reserved id that starts each run of consecutive words.
const BEGIN: u32 = u32::MAX;

/// The memory per word during the sort, which needs two copies of each key.
const SORTING_BYTES: usize = 2 * size_of::<u128>();

/// Beyond this size, the set of a text's n-grams grows only if they differ.
const RESERVED_MAX: usize = 1 << 15;

/// How many n-grams are converted to text at a time.
const BATCH: usize = 64;

#[derive(Debug)]
pub struct Tally {
    pub scanner: Scanner<Stream>,
    bytes_max: usize,
    /// Tables flushed earlier to save memory.
    tables: Vec<Table>,
}

/// The ids of all words, in text order.
#[derive(Debug, Default)]
pub struct Stream(Vec<u32>);

impl Listener for Stream {
    fn on_words(&mut self, numbers: &[u32], known: usize, _: &Interner) {
        self.0.extend((known == 0 && !numbers.is_empty()).then_some(BEGIN));
        self.0.extend_from_slice(&numbers[known..]);
    }
}

impl Tally {
    pub fn new(mode: Mode, length: NgramLength, bytes_max: usize) -> Tally {
        Tally { scanner: Scanner::new(mode, length, Stream::default()), bytes_max, tables: Vec::new() }
    }

    pub fn add_text(&mut self, text: &[u8]) -> Totals {
        let Scanner { length, bytes, lines, .. } = self.scanner;
        let start = self.scanner.listener.0.len();
        self.scanner.count(text);
        let numbers = &self.scanner.listener.0[start..];
        let (mut all, mut total, mut keys) =
            (Keys::with_capacity(numbers.len().min(RESERVED_MAX)), 0, Vec::new());
        // As in a table's keys, all ids fit. The lowest bit is set, because 0 marks an empty slot.
        let word_bits = (u128::BITS - 1) / length as u32;
        let mask = u128::MAX >> (u128::BITS - word_bits * length as u32);
        for run in numbers.split(|number| *number == BEGIN) {
            let mut key = 0;
            keys.clear();
            keys.extend(run.iter().map(|number| {
                key = (key << word_bits | u128::from(*number)) & mask;
                [(key as u64) << 1 | 1, (key >> 63) as u64]
            }));
            let complete = keys.get(length - 1..).unwrap_or_default();
            total += complete.len() as u64;
            complete.chunks(RESERVED_MAX).for_each(|keys| all.add_all_to_young(keys));
        }
        let (bytes, lines) = (self.scanner.bytes - bytes, self.scanner.lines - lines);
        Totals { total, unique: all.len() as u64, bytes, lines }
    }

    /// Checks for errors, and flushes to a table if over the memory limit. Call this between pieces.
    pub fn check(&mut self) -> Result<(), CountError> {
        self.scanner.check()?;
        let numbers = self.scanner.listener.0.len();
        if numbers * SORTING_BYTES + self.scanner.words.memory_bytes() > self.bytes_max {
            let table = self.take_table();
            self.tables.push(table);
        }
        Ok(())
    }

    /// Merges everything counted into one table.
    pub fn into_table(mut self) -> Table {
        let last = self.take_table();
        if self.tables.is_empty() {
            return last;
        }
        self.tables.push(last);
        Table::merge(self.scanner.mode, &self.tables)
    }

    fn take_table(&mut self) -> Table {
        let Scanner { mode, length, words, listener, bytes, lines, .. } = &mut self.scanner;
        let words = [std::mem::replace(words, Interner::new())];
        let numbers = std::mem::take(&mut listener.0);
        let order = Order::of(&words);
        let mut writer = TableWriter::new(*mode);
        let packing = Packing { words: &words, order: &order, length: *length, word_bits: bits(order.len()) };
        match packing.bits() <= u64::BITS {
            true => packing.write::<u64>(numbers, &mut writer),
            false => packing.write::<u128>(numbers, &mut writer),
        }
        writer.into_table(std::mem::take(bytes), std::mem::take(lines))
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
    words: &'a [Interner; 1],
    order: &'a Order,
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
        let inner = self.spellings(false);
        let last = self.order.has_inner_ranks().then(|| self.spellings(true));
        let last = last.as_ref().unwrap_or(&inner);
        let (mut text, mut batch, mut spellings) = (Vec::new(), Vec::new(), Vec::new());
        let mut ngrams = keys.chunk_by(|one, other| one == other).peekable();
        while ngrams.peek().is_some() {
            batch.extend(ngrams.by_ref().take(BATCH).map(|same| (same[0], same.len(), 0)));
            // Each step has its own loop, so that cache misses overlap and no text is read while it is being written.
            for back in (0..self.length).rev() {
                let words = if back == 0 { last } else { &inner };
                spellings.extend(batch.iter().map(|(key, ..)| words[rank(*key, back) as usize]));
            }
            let stride = batch.len();
            for (at, (key, _, end)) in batch.iter_mut().enumerate() {
                for (word, back) in (0..self.length).rev().enumerate() {
                    match &spellings[word * stride + at] {
                        [.., 0] => {
                            text.extend_from_slice(self.order.word(self.words, rank(*key, back), back == 0));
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

    /// Each rank's word and a space, padded for a copy of fixed size. The last byte is the padding, or 0 if the word is too long.
    fn spellings(&self, is_last: bool) -> Vec<[u8; 16]> {
        let padded = |word: &[u8]| {
            let mut spelling = [0; 16];
            if word.len() < 15 {
                spelling[..word.len()].copy_from_slice(word);
                (spelling[word.len()], spelling[15]) = (b' ', 15 - word.len() as u8);
            }
            spelling
        };
        (0..self.order.len() as u32).map(|rank| padded(self.order.word(self.words, rank, is_last))).collect()
    }

    fn keys<K: Key>(&self, numbers: &[u32]) -> Vec<K> {
        let [inner, last] = self.order.ranks(0);
        let mask = u128::MAX >> (u128::BITS - self.bits().max(1));
        let mut keys = Vec::with_capacity(numbers.len());
        let (mut before, mut words) = (0u128, 0);
        for &number in numbers {
            if number == BEGIN {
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
