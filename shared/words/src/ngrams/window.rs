//! Turns a text into runs of word ids. Both n-gram counters are built on this.

use super::interner::Interner;
use super::{Border, NgramLength};
use crate::edges::CountError;
use crate::engine::{KeySink, Tokenizer, count_lines, key_of};
use crate::mode::Mode;
use base::{RECORD_BOUNDARY, limits};

/// The longest n-gram of words of this size, with its spaces, still fits in a table entry.
pub const WORD_BYTES_MAX: usize = limits::WORD_BYTES_MAX / NgramLength::MAX as usize - 1;

pub trait Listener {
    /// Receives the ids of consecutive words. The first `known` are the last of the previous call: up to n − 1, or none after a break.
    fn on_words(&mut self, numbers: &[u32], known: usize, words: &Interner);
}

#[derive(Debug)]
pub struct Scanner<L> {
    pub mode: Mode,
    pub length: usize,
    reader: Tokenizer,
    pub words: Interner,
    /// The ids of the first words of the current record.
    first: Vec<u32>,
    /// Those of its last words.
    last: Vec<u32>,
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
            last: Vec::new(),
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
            first.get_or_insert_with(|| self.texts(&self.first));
        }
        self.count_record(&text[start..]);
        let has_boundary = first.is_some();
        let first = first.unwrap_or_else(|| self.texts(&self.first));
        Border { first, last: self.texts(&self.last), has_boundary }
    }

    fn count_record(&mut self, text: &[u8]) {
        self.last.clear();
        self.first.clear();
        let mut reader = std::mem::replace(&mut self.reader, Tokenizer::new(self.mode));
        reader.keys(text, self);
        self.reader = reader;
    }

    fn texts(&self, numbers: &[u32]) -> Vec<Vec<u8>> {
        numbers.iter().map(|number| self.words.word(*number).to_vec()).collect()
    }

    /// Scans the n-grams that span two neighbouring pieces.
    pub fn link(&mut self, mut left: Border, right: Border) -> Border {
        self.last.clear();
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
        let (known, border) = (self.last.len(), self.length - 1);
        self.words.resolve(keys, &mut self.last);
        self.first.extend(self.last[known..].iter().take(border - self.first.len()));
        self.listener.on_words(&self.last, known, &self.words);
        self.last.drain(..self.last.len().saturating_sub(border));
    }
}
