//! Slides a window of word ids over a text. Both n-gram counters are built on this.

use super::numbers::{Numbers, Waiting};
use super::{Border, SequenceLength};
use crate::edges::CountError;
use crate::engine::{InOrder, count_lines};
use crate::mode::Mode;
use base::limits;

/// The longest n-gram of words of this size, with its spaces, still fits in a table entry.
const WORD_BYTES_MAX: usize = limits::WORD_BYTES_MAX / SequenceLength::MAX as usize - 1;

/// The batch size for lookups.
const AT_ONCE: usize = 1024;

/// The last five word ids.
#[derive(Debug, Default)]
pub struct Row {
    /// Four ids, with the newest in the low bits. Packed like this, they stay in registers.
    last: u128,
    fifth: u32,
    /// The number of words pushed since the last reset.
    pub words: usize,
}

impl Row {
    #[inline(always)]
    fn push(&mut self, number: u32) {
        self.fifth = (self.last >> 96) as u32;
        self.last = self.last << 32 | u128::from(number);
        self.words += 1;
    }

    /// Returns the id `back` words before the newest.
    #[inline(always)]
    pub fn number(&self, back: usize) -> u32 {
        if back < 4 { (self.last >> (32 * back)) as u32 } else { self.fifth }
    }

    /// Encodes the ids, newest first.
    #[inline(always)]
    pub fn bytes(&self) -> [u8; ROW_BYTES] {
        let mut bytes = [0; ROW_BYTES];
        bytes[..16].copy_from_slice(&self.last.to_le_bytes());
        bytes[16..].copy_from_slice(&self.fifth.to_le_bytes());
        bytes
    }
}

pub const ROW_BYTES: usize = SequenceLength::MAX as usize * size_of::<u32>();

/// Receives the window after each word.
pub trait Listener {
    fn hear(&mut self, row: &Row, words: &Numbers);
}

#[derive(Debug)]
pub struct Rows<L> {
    pub mode: Mode,
    pub length: usize,
    reader: InOrder,
    pub words: Numbers,
    waiting: Vec<Waiting>,
    numbers: Vec<u32>,
    row: Row,
    pub has_long_word: bool,
    pub bytes: u64,
    pub lines: u64,
    pub listener: L,
}

impl<L: Listener> Rows<L> {
    pub fn new(mode: Mode, length: SequenceLength, listener: L) -> Rows<L> {
        Rows {
            mode,
            length: length.get().into(),
            reader: InOrder::new(mode),
            words: Numbers::new(),
            waiting: Vec::new(),
            numbers: Vec::new(),
            row: Row::default(),
            has_long_word: false,
            bytes: 0,
            lines: 0,
            listener,
        }
    }

    /// Fails if a word was too long for a table.
    pub fn check(&self) -> Result<(), CountError> {
        if self.has_long_word { Err(CountError::LongWord { max: WORD_BYTES_MAX }) } else { Ok(()) }
    }

    /// Scans a closed text, and returns its outermost words.
    pub fn count(&mut self, text: &[u8]) -> Border {
        self.bytes += text.len() as u64;
        self.lines += count_lines(text);
        self.row.words = 0;
        let mut first = Vec::new();
        let mut reader = std::mem::replace(&mut self.reader, InOrder::new(self.mode));
        reader.for_each(text, |word| {
            if first.len() + 1 < self.length {
                first.push(word.to_vec());
            }
            self.push(word);
        });
        self.reader = reader;
        self.settle();
        let last = (0..self.row.words.min(self.length - 1)).rev();
        Border { first, last: last.map(|back| self.words.word(self.row.number(back)).to_vec()).collect() }
    }

    /// Scans the n-grams that span two neighbouring pieces.
    pub fn link(&mut self, mut left: Border, right: Border) -> Border {
        self.row.words = 0;
        left.last.iter().chain(&right.first).for_each(|word| self.push(word));
        self.settle();
        let max = self.length - 1;
        left.first.extend(right.first);
        left.first.truncate(max);
        left.last.extend(right.last);
        left.last.drain(..left.last.len().saturating_sub(max));
        left
    }

    fn push(&mut self, word: &[u8]) {
        self.has_long_word |= word.len() > WORD_BYTES_MAX;
        self.waiting.push(self.words.ask(word));
        if self.waiting.len() == AT_ONCE {
            self.settle();
        }
    }

    fn settle(&mut self) {
        self.words.tell(&self.waiting, &mut self.numbers);
        self.waiting.clear();
        // A local variable can stay in registers.
        let mut row = std::mem::take(&mut self.row);
        for number in self.numbers.drain(..) {
            row.push(number);
            self.listener.hear(&row, &self.words);
        }
        self.row = row;
    }
}
