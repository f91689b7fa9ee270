//! Builds an n-gram table by sorting. N-grams are packed into integers, radix-sorted, and converted to text only when
//! they are written.

use super::NgramLength;
use super::interner::{Interner, Order};
use super::window::{Listener, Scanner};
use crate::edges::CountError;
use crate::mode::Mode;
use crate::table::{Table, TableWriter, Totals};

/// A reserved id that starts each run of consecutive words.
const BEGIN: u32 = u32::MAX;

/// The memory per word during the sort, which needs two copies of each key.
const SORTING_BYTES: usize = 2 * size_of::<u128>();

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
        // As in a table's keys, all ids fit.
        let key = |numbers: &[u32]| {
            numbers.iter().fold(0, |key, number| key << (u128::BITS as usize / length) | u128::from(*number))
        };
        let runs = self.scanner.listener.0[start..].split(|number| *number == BEGIN);
        let mut keys: Vec<u128> = runs.flat_map(|run| run.windows(length)).map(key).collect();
        let total = keys.len() as u64;
        keys.sort_unstable();
        keys.dedup();
        Totals {
            total,
            unique: keys.len() as u64,
            bytes: self.scanner.bytes - bytes,
            lines: self.scanner.lines - lines,
        }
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
trait Key: Copy + Ord + Default {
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
        let (mut text, mut starts) = (Vec::new(), [0; NgramLength::MAX as usize]);
        let mut previous = None;
        for same in keys.chunk_by(|one, other| one == other) {
            let key = same[0].number();
            // Reuse the words shared with the previous n-gram.
            let common = previous.replace(key).map_or(0, |previous| {
                let different = u128::BITS - (previous ^ key).leading_zeros();
                self.length - different.div_ceil(self.word_bits) as usize
            });
            text.truncate(starts[common]);
            let others = (0..(self.length - common) as u32).rev();
            for (start, back) in starts[common..self.length].iter_mut().zip(others) {
                *start = text.len();
                let rank = (key >> (self.word_bits * back)) as u32 & ((1 << self.word_bits) - 1);
                text.extend_from_slice(self.order.word(self.words, rank, back == 0));
                if back > 0 {
                    text.push(b' ');
                }
            }
            writer.push(&text, same.len() as u64);
        }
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
    const DIGIT_BITS: u32 = 11;
    const FEW: usize = 4096;
    if keys.len() < FEW {
        return keys.sort_unstable();
    }
    let mut sorted = vec![K::default(); keys.len()];
    for shift in (0..bits).step_by(DIGIT_BITS as usize) {
        let digit = |key: K| (key.number() >> shift) as usize & ((1 << DIGIT_BITS) - 1);
        let mut places = [0; 1 << DIGIT_BITS];
        keys.iter().for_each(|key| places[digit(*key)] += 1);
        let mut end = 0;
        for place in &mut places {
            end += std::mem::replace(place, end);
        }
        for &key in keys.iter() {
            let place = &mut places[digit(key)];
            sorted[*place] = key;
            *place += 1;
        }
        std::mem::swap(keys, &mut sorted);
    }
}
