//! Slides a window of word ids over a text. Both n-gram counters are built on this.

use super::interner::Interner;
use super::{Border, NgramLength};
use crate::edges::CountError;
use crate::engine::{KeySink, Tokenizer, count_lines, key_of};
use crate::mode::Mode;
use base::{RECORD_BOUNDARY, limits};

/// The longest n-gram of words of this size, with its spaces, still fits in a table entry.
const WORD_BYTES_MAX: usize = limits::WORD_BYTES_MAX / NgramLength::MAX as usize - 1;

/// The last five word ids.
#[derive(Debug, Default)]
pub struct Window {
    /// Four ids, with the newest in the low bits. Packed like this, they stay in registers.
    last: u128,
    fifth: u32,
    /// The number of words pushed since the last reset.
    pub words: usize,
}

impl Window {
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
    pub fn bytes(&self) -> [u8; WINDOW_BYTES] {
        let mut bytes = [0; WINDOW_BYTES];
        bytes[..16].copy_from_slice(&self.last.to_le_bytes());
        bytes[16..].copy_from_slice(&self.fifth.to_le_bytes());
        bytes
    }
}

pub const WINDOW_BYTES: usize = NgramLength::MAX as usize * size_of::<u32>();

/// Receives the window after each word.
pub trait Listener {
    fn on_word(&mut self, window: &Window, words: &Interner);
}

#[derive(Debug)]
pub struct Scanner<L> {
    pub mode: Mode,
    pub length: usize,
    reader: Tokenizer,
    pub words: Interner,
    /// The ids of the first words since the window was reset.
    first: Vec<u32>,
    numbers: Vec<u32>,
    window: Window,
    pub has_long_word: bool,
    pub bytes: u64,
    pub lines: u64,
    pub listener: L,
}

impl<L: Listener> Scanner<L> {
    pub fn new(mode: Mode, length: NgramLength, listener: L) -> Scanner<L> {
        Scanner {
            mode,
            length: length.get().into(),
            reader: Tokenizer::new(mode),
            words: Interner::new(),
            first: Vec::new(),
            numbers: Vec::new(),
            window: Window::default(),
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
        let (has_records, mut start) = (self.mode.has_records(), 0);
        let mut first = None;
        for end in memchr::memchr_iter(RECORD_BOUNDARY, if has_records { text } else { &[] }) {
            self.count_record(&text[std::mem::replace(&mut start, end + 1)..end]);
            first.get_or_insert_with(|| self.texts(self.first.iter().copied()));
        }
        self.count_record(&text[start..]);
        let last = (0..self.window.words.min(self.length - 1)).rev().map(|back| self.window.number(back));
        let has_boundary = first.is_some();
        let first = first.unwrap_or_else(|| self.texts(self.first.iter().copied()));
        Border { first, last: self.texts(last), has_boundary }
    }

    fn count_record(&mut self, text: &[u8]) {
        self.window.words = 0;
        self.first.clear();
        let mut reader = std::mem::replace(&mut self.reader, Tokenizer::new(self.mode));
        reader.keys(text, self);
        self.reader = reader;
    }

    fn texts(&self, numbers: impl Iterator<Item = u32>) -> Vec<Vec<u8>> {
        numbers.map(|number| self.words.word(number).to_vec()).collect()
    }

    /// Scans the n-grams that span two neighbouring pieces.
    pub fn link(&mut self, mut left: Border, right: Border) -> Border {
        self.window.words = 0;
        let words = left.last.iter().chain(&right.first);
        let keys: Vec<_> = words.map(|word| key_of(word).unwrap_or_else(|| [0, self.number(word)])).collect();
        self.take(&keys);
        let max = self.length - 1;
        if !left.has_boundary {
            left.first.extend(right.first);
            left.first.truncate(max);
        }
        if right.has_boundary {
            left.last.clear();
        }
        left.has_boundary |= right.has_boundary;
        left.last.extend(right.last);
        left.last.drain(..left.last.len().saturating_sub(max));
        left
    }
}

impl<L: Listener> KeySink for Scanner<L> {
    fn number(&mut self, word: &[u8]) -> u64 {
        self.has_long_word |= word.len() > WORD_BYTES_MAX;
        self.words.number(word)
    }

    fn take(&mut self, keys: &[[u64; 2]]) {
        self.words.resolve(keys, &mut self.numbers);
        self.first.extend(self.numbers.iter().take((self.length - 1).saturating_sub(self.first.len())));
        // A local variable can stay in registers.
        let mut window = std::mem::take(&mut self.window);
        for number in self.numbers.drain(..) {
            window.push(number);
            self.listener.on_word(&window, &self.words);
        }
        self.window = window;
    }
}
