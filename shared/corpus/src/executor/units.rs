//! Splits a text into the units that are counted: words, or phrases of several.

use base::RECORD_BOUNDARY;
use std::collections::VecDeque;
use words::{Mode, Tokenizer};

pub struct Units {
    pub(super) tokenizer: Tokenizer,
    has_records: bool,
    window: Window,
}

/// The last words, with a space between each two.
struct Window {
    length: usize,
    phrase: Vec<u8>,
    /// The size of each word in it.
    sizes: VecDeque<usize>,
}

impl Window {
    /// Returns the phrase that ends with this word, if there were enough before it.
    #[inline]
    fn push(&mut self, word: &[u8]) -> Option<&[u8]> {
        if self.sizes.len() == self.length
            && let Some(first) = self.sizes.pop_front()
        {
            self.phrase.drain(..=first);
        }
        if !self.sizes.is_empty() {
            self.phrase.push(b' ');
        }
        self.phrase.extend_from_slice(word);
        self.sizes.push_back(word.len());
        (self.sizes.len() == self.length).then_some(&self.phrase)
    }
}

impl Units {
    pub fn new(mode: Mode, length: u8) -> Units {
        let window = Window { length: length.into(), phrase: Vec::new(), sizes: VecDeque::new() };
        Units { tokenizer: Tokenizer::new(mode), has_records: mode.has_records(), window }
    }

    /// The hashes of the units that [`Units::for_each`] visits.
    pub fn hashes(&mut self, own: &[u8], following: &[u8]) -> Vec<u64> {
        let Units { tokenizer, has_records, window } = self;
        if window.length == 1 {
            return tokenizer.hashes(own);
        }

        let is_boundary = |byte: &u8| *has_records && *byte == RECORD_BOUNDARY;
        let mut phrases = Vec::new();
        let mut records = own.split(is_boundary).peekable();
        while let Some(record) = records.next() {
            let mut words = tokenizer.hashes(record);
            if records.peek().is_none() {
                let after = tokenizer.hashes(following.split(is_boundary).next().unwrap_or_default());
                words.extend(after.iter().take(window.length - 1));
            }
            phrases.extend(words.windows(window.length).map(hash_of_phrase));
        }
        phrases
    }

    /// Visits the units that begin in `own`. The last phrases continue in `following`, but none crosses the end of a record.
    pub fn for_each(&mut self, own: &[u8], following: &[u8], mut each: impl FnMut(&[u8])) {
        let Units { tokenizer, has_records, window } = self;
        if window.length == 1 {
            return tokenizer.for_each(own, each);
        }

        let is_boundary = |byte: &u8| *has_records && *byte == RECORD_BOUNDARY;
        for record in own.split(is_boundary) {
            window.phrase.clear();
            window.sizes.clear();
            tokenizer.for_each(record, |word| window.push(word).into_iter().for_each(&mut each));
        }

        let mut wanted = window.length - 1;
        tokenizer.for_each(following.split(is_boundary).next().unwrap_or_default(), |word| {
            if wanted > 0 {
                wanted -= 1;
                window.push(word).into_iter().for_each(&mut each);
            }
        });
    }
}

/// Combines the hashes of consecutive words. A single word keeps its hash.
#[inline]
pub fn hash_of_phrase(words: &[u64]) -> u64 {
    const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;
    words.iter().fold(0, |hash: u64, word| hash.wrapping_mul(MULTIPLIER).rotate_left(29) ^ word)
}
