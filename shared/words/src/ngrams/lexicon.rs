//! Texts as the ids of their words. Counting those again takes no tokenizing and no hashing.

use super::interner::{Interner, Order};
use super::packing::Spelling;
use super::window::WORD_BYTES_MAX;
use crate::engine::{KeySink, Tokenizer, key_of};
use crate::mode::Mode;
use crate::table::{Table, TableWriter};
use base::RECORD_BOUNDARY;
use std::cmp::Ordering;
use std::sync::OnceLock;

/// Stands between ids whose words make no phrase together.
pub const BREAK: u32 = u32::MAX;

/// Gives each different word an id, from 0 and in the order of their first occurrence. Frequent words thus lie together.
#[derive(Debug)]
pub struct WordIds {
    mode: Mode,
    tokenizer: Tokenizer,
    words: Interner,
}

struct Sink<'a> {
    words: &'a mut Interner,
    ids: &'a mut Vec<u32>,
}

impl KeySink for Sink<'_> {
    fn number(&mut self, word: &[u8]) -> u64 {
        self.words.number(word)
    }

    fn take(&mut self, keys: &[[u64; 2]]) {
        if !keys.is_empty() {
            self.words.resolve(keys, self.ids);
        }
    }
}

impl WordIds {
    /// The longest word that can be part of any phrase.
    pub const WORD_BYTES_MAX: usize = WORD_BYTES_MAX;

    /// Starts without words.
    pub fn new(mode: Mode) -> WordIds {
        WordIds { mode, tokenizer: Tokenizer::new(mode), words: Interner::new() }
    }

    /// Appends the ids of a whole text's words as a search finds them, with a [`BREAK`] between its records.
    pub fn add_text(&mut self, text: &[u8], ids: &mut Vec<u32>) {
        let mut sink = Sink { words: &mut self.words, ids };
        let mut start = 0;
        for end in memchr::memchr_iter(RECORD_BOUNDARY, if self.mode.has_records() { text } else { &[] }) {
            self.tokenizer.keys(&text[start..end], &mut sink);
            sink.ids.push(BREAK);
            start = end + 1;
        }
        self.tokenizer.keys(&text[start..], &mut sink);
    }

    /// Appends the ids of words that are normalised already.
    pub fn add_words<'a>(&mut self, words: impl Iterator<Item = &'a [u8]>, ids: &mut Vec<u32>) {
        let key = |word| key_of(word).unwrap_or_else(|| [0, self.words.number(word)]);
        let keys: Vec<_> = words.map(key).collect();
        // The cache of frequent words grows between calls.
        keys.chunks(1 << 10).for_each(|keys| self.words.resolve(keys, ids));
    }

    /// By id.
    pub fn words(&self) -> impl ExactSizeIterator<Item = &[u8]> {
        (0..self.words.len() as u32).map(|id| self.words.word(id))
    }

    /// Gives the words new ids in their byte order, so that a table is written in one pass. Also returns the new id for each old one.
    pub fn into_lexicon(self) -> (Lexicon, Vec<u32>) {
        let words = [self.words];
        let order = Order::of(&words);
        let sorted = Interner::of_list((0..order.len() as u32).map(|rank| order.word(&words, rank, true)));
        (Lexicon::of_interner(self.mode, sorted), order.ranks(0)[1].to_vec())
    }
}

/// Words with their ids and their byte order. It turns ids into tables.
#[derive(Debug)]
pub struct Lexicon {
    mode: Mode,
    words: [Interner; 1],
    pub(super) order: Order,
    /// Of the words within phrases, and of those at their end.
    pub(super) spellings: [OnceLock<Vec<Spelling>>; 2],
}

impl Lexicon {
    /// Unless the words are sorted, it can only [write](Lexicon::write) phrases.
    pub(super) fn of_interner(mode: Mode, words: Interner) -> Lexicon {
        let words = [words];
        Lexicon { mode, order: Order::of(&words), words, spellings: Default::default() }
    }

    /// The number of words.
    pub fn len(&self) -> usize {
        self.order.len()
    }

    /// Whether it has no words.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The word with this id.
    #[inline]
    pub fn word(&self, id: u32) -> &[u8] {
        self.words[0].word(id)
    }

    pub(super) fn ranked(&self, rank: u32, is_last: bool) -> &[u8] {
        self.order.word(&self.words, rank, is_last)
    }

    /// The id of a word.
    pub fn find(&self, word: &[u8]) -> Option<u32> {
        let mut ids = 0..self.len() as u32;
        while !ids.is_empty() {
            let middle = ids.start.midpoint(ids.end);
            match self.word(middle).cmp(word) {
                Ordering::Less => ids.start = middle + 1,
                Ordering::Equal => return Some(middle),
                Ordering::Greater => ids.end = middle,
            }
        }
        None
    }

    /// The table of the words, given the frequency of each id.
    pub fn table_of_counts(&self, counts: &[u32]) -> Table {
        let mut writer = TableWriter::new(self.mode);
        for (id, count) in (0..).zip(counts).filter(|(_, count)| **count > 0) {
            let (onwards, length) = self.words[0].text_from(id);
            writer.push_from(onwards, length, (*count).into());
        }
        writer.into_table(0, 0)
    }

    /// The table of the phrases of `length` words in a sequence of ids. With a length of 1, it has the words.
    pub fn table_of(&self, ids: Vec<u32>, length: u8) -> Table {
        let mut writer = TableWriter::new(self.mode);
        self.write(ids, length.into(), &mut writer);
        writer.into_table(0, 0)
    }
}
