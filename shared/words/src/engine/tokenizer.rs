//! Uses the SIMD engine to yield words in text order, for n-grams and searches.

use super::batch::{BATCH_BYTES, Batch, Front};
use super::buffers::with_buffers;
use super::simd::InstructionSet;
use super::word_map::is_plain;
use super::{fold, key_of};
use crate::codec::load_le;
use crate::mode::Mode;
use crate::normalise::{for_each_normalised_at, is_normalised, trimmed};
use crate::offsets::{Visitor, for_each_token};
use crate::tokens::lowercase;
use std::ops::Range;

/// A tokenizer that reuses its buffers across texts, or across the pieces of one text.
#[derive(Debug)]
pub struct Tokenizer {
    mode: Mode,
    instructions: InstructionSet,
    scratch: Vec<u8>,
    keys: Vec<[u64; 2]>,
}

/// Receives words as [keys](key_of), many at a time.
pub trait KeySink {
    /// Returns a number for a word that has no key. `[0, number]` then stands for it.
    fn number(&mut self, word: &[u8]) -> u64;
    fn take(&mut self, keys: &[[u64; 2]]);
}

/// A batch that starts at this offset, or a range that needs the scalar tokenizer.
enum Part<'a> {
    Batch(usize, &'a Batch),
    Scalar(Range<usize>),
}

impl Tokenizer {
    /// Creates a tokenizer without allocating.
    pub fn new(mode: Mode) -> Tokenizer {
        Tokenizer { mode, instructions: InstructionSet::best(), scratch: Vec::new(), keys: Vec::new() }
    }

    /// Returns a hash of each word of a text that is complete or cut at safe cuts.
    pub fn hashes(&mut self, text: &[u8]) -> Vec<u64> {
        let mut hashes = Hashes(Vec::with_capacity(text.len() / 5));
        self.keys(text, &mut hashes);
        hashes.0
    }

    /// Like [`Tokenizer::for_each`], but no branch depends on the length of a plain word.
    pub(crate) fn keys(&mut self, text: &[u8], sink: &mut dyn KeySink) {
        let mut keys = std::mem::take(&mut self.keys);
        let (mode, instructions) = (self.mode, self.instructions);
        if mode.options().is_some() {
            self.for_each(text, |word| add_key(&mut keys, sink, word));
        } else {
            for_each_part(mode, instructions, text, &mut |part| match part {
                Part::Scalar(range) => {
                    for_each_token(mode, &text[range], |word, _| add_key(&mut keys, sink, word))
                }
                Part::Batch(_, batch) => {
                    let mut words = batch.words();
                    while let [[start, end], rest @ ..] = &words[plain_keys(batch, words, &mut keys)..] {
                        let word = &batch.lower()[usize::from(*start)..usize::from(*end)];
                        normalise(mode, word, &mut self.scratch, |word, _| add_key(&mut keys, sink, word));
                        words = rest;
                    }
                    sink.take(&keys);
                    keys.clear();
                }
            });
        }
        sink.take(&keys);
        keys.clear();
        self.keys = keys;
    }

    /// Calls `each` with every normalised word of a text that is complete or cut at safe cuts.
    pub fn for_each(&mut self, text: &[u8], mut each: impl FnMut(&[u8])) {
        match self.mode.options() {
            None => self.for_each_plain(text, |word, _| each(word)),
            Some(_) if self.mode.is_scalar() => for_each_token(self.mode, text, |word, _| each(word)),
            Some(options) => self.for_each_plain(&options.text(text), |word, _| {
                if let Some(word) = options.word(word) {
                    each(&word);
                }
            }),
        }
    }

    /// Like [`for_each_token`], but several times faster on long texts in modes without options.
    pub fn for_each_token(&mut self, text: &[u8], each: impl FnMut(&[u8], Range<usize>)) {
        match self.mode.options() {
            None => self.for_each_plain(text, each),
            Some(_) => for_each_token(self.mode, text, each),
        }
    }

    /// Tokenizes, ignoring the mode's options.
    fn for_each_plain(&mut self, text: &[u8], mut each: impl FnMut(&[u8], Range<usize>)) {
        let mode = self.mode.without_options();
        for_each_part(mode, self.instructions, text, &mut |part| match part {
            Part::Scalar(Range { start, end }) => {
                for_each_token(mode, &text[start..end], |word, at| {
                    each(word, start + at.start..start + at.end)
                });
            }
            Part::Batch(from, batch) => {
                for edges in batch.words() {
                    let [start, end] = edges.map(usize::from);
                    normalise(mode, &batch.lower()[start..end], &mut self.scratch, |word, at| {
                        each(word, from + start + at.start..from + start + at.end)
                    });
                }
            }
        });
    }
}

#[inline(never)]
fn for_each_part(mode: Mode, instructions: InstructionSet, text: &[u8], each: &mut dyn FnMut(Part<'_>)) {
    with_buffers(mode.is_words(), |buffers| {
        let (batch, mut from) = (&mut buffers.batch, 0);
        while from < text.len() {
            from += match batch.fill(instructions, mode, &text[from..]) {
                Front::Scalar(taken) => {
                    each(Part::Scalar(from..from + taken));
                    taken
                }
                Front::Batch(taken) => {
                    if !batch.doubtful.is_empty() {
                        batch.drop_non_words();
                    }
                    each(Part::Batch(from, batch));
                    taken
                }
            };
        }
    });
}

/// Calls `each` with the words that a run of a batch becomes, and their ranges in it.
#[inline(always)]
fn normalise(mode: Mode, word: &[u8], scratch: &mut Vec<u8>, mut each: impl FnMut(&[u8], Range<usize>)) {
    if mode == Mode::Ascii || word.is_ascii() || mode.is_words() && is_normalised(word) {
        return each(trimmed(mode, word), 0..word.len());
    }
    normalise_slowly(mode, word, scratch, &mut each);
}

/// Not generic, because a copy for each caller would add to the page's download.
#[inline(never)]
fn normalise_slowly(mode: Mode, word: &[u8], scratch: &mut Vec<u8>, each: Visitor<'_>) {
    match str::from_utf8(word) {
        Err(_) => each(word, 0..word.len()),
        Ok(word) if mode.is_words() => for_each_normalised_at(mode, word, scratch, each),
        Ok(word) => each(lowercase(word, scratch), 0..word.len()),
    }
}

#[inline(never)]
fn add_key(keys: &mut Vec<[u64; 2]>, sink: &mut dyn KeySink, word: &[u8]) {
    keys.push(key_of(word).unwrap_or_else(|| [0, sink.number(word)]));
    if keys.len() >= BATCH_BYTES {
        sink.take(keys);
        keys.clear();
    }
}

/// Appends the keys of the first words that need no normalising, and returns their number.
#[inline(never)]
fn plain_keys(batch: &Batch, words: &[[u16; 2]], keys: &mut Vec<[u64; 2]>) -> usize {
    let (lower, mut taken) = (batch.lower(), 0);
    let mut some = [[0; 2]; 32];
    for words in words.chunks(some.len()).take_while(|_| !batch.has_zeros) {
        let mut plain = 0;
        for (key, &[start, end]) in some.iter_mut().zip(words) {
            let length = usize::from(end - start);
            let bytes = lower[usize::from(start) % BATCH_BYTES..]
                .first_chunk()
                .map_or(0, |bytes| u128::from_le_bytes(*bytes));
            let bytes = bytes & FIRST_BYTES[length.min(17)];
            *key = [bytes as u64, (bytes >> 64) as u64];
            if !(is_plain(key[0]) & is_plain(key[1]) & (length <= 16)) {
                break;
            }
            plain += 1;
        }
        keys.extend_from_slice(&some[..plain]);
        taken += plain;
        if plain < words.len() {
            break;
        }
    }
    taken
}

/// Masks for the first `n` bytes of a key.
const FIRST_BYTES: [u128; 18] = {
    let (mut masks, mut bytes) = ([u128::MAX; 18], 0);
    while bytes < 16 {
        masks[bytes] = (1 << (8 * bytes)) - 1;
        bytes += 1;
    }
    masks
};

struct Hashes(Vec<u64>);

impl KeySink for Hashes {
    fn number(&mut self, word: &[u8]) -> u64 {
        word.chunks(8).fold(word.len() as u64, |hash, bytes| fold(hash, load_le(bytes) as u64))
    }

    fn take(&mut self, keys: &[[u64; 2]]) {
        self.0.extend(keys.iter().map(|[low, high]| fold(fold(u64::MAX, *low), *high)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::texts::{mode, text};
    use proptest::prelude::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(800))]

        #[test]
        fn batched_tokenizing_gives_the_same_offsets(texts in prop::collection::vec(text(60), 1..4), mode in mode()) {
            let mut reader = Tokenizer::new(mode);
            for text in texts {
                let (mut found, mut expected) = (Vec::new(), Vec::new());
                reader.for_each_token(&text, |word, at| found.push((word.to_vec(), at)));
                for_each_token(mode, &text, |word, at| expected.push((word.to_vec(), at)));
                let mut hashes = Hashes(Vec::new());
                for (word, _) in &expected {
                    let key = key_of(word).unwrap_or_else(|| [0, hashes.number(word)]);
                    hashes.take(&[key]);
                }
                prop_assert_eq!(reader.hashes(&text), hashes.0);
                prop_assert_eq!(found, expected);
            }
        }
    }
}
