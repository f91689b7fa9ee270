//! Gathers the ids of a text's words, from which a [`Lexicon`] makes a table of n-grams.

use super::NgramLength;
use super::interner::Interner;
use super::lexicon::{BREAK, Lexicon};
use super::window::{Listener, Scanner};
use crate::edges::CountError;
use crate::engine::Keys;
use crate::mode::Mode;
use crate::table::{Table, TableWriter, Totals};

/// The memory per word during the sort, which needs two copies of each key.
const SORTING_BYTES: usize = 2 * size_of::<u128>();

/// Beyond this size, the set of a text's n-grams grows only if they differ.
const RESERVED_MAX: usize = 1 << 15;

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
        self.0.extend((known == 0 && !numbers.is_empty()).then_some(BREAK));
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
        for run in numbers.split(|number| *number == BREAK) {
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
        let lexicon = Lexicon::of_interner(*mode, std::mem::replace(words, Interner::new()));
        let mut writer = TableWriter::new(*mode);
        lexicon.write(std::mem::take(&mut listener.0), *length, &mut writer);
        writer.into_table(std::mem::take(bytes), std::mem::take(lines))
    }
}
