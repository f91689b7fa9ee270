//! Uses the SIMD engine to yield words in text order, for n-grams and searches.

use super::batch::{Batch, Front};
use super::simd::InstructionSet;
use crate::mode::Mode;
use crate::normalise::{for_each_normalised_at, is_normalised, trimmed};
use crate::offsets::for_each_token;
use crate::tokens::lowercase;
use std::ops::Range;

/// A tokenizer that reuses its buffers across texts, or across the pieces of one text.
#[derive(Debug)]
pub struct Tokenizer {
    mode: Mode,
    instructions: InstructionSet,
    /// Allocated on first use.
    batch: Option<Batch>,
    scratch: Vec<u8>,
}

impl Tokenizer {
    /// Creates a tokenizer without allocating.
    pub fn new(mode: Mode) -> Tokenizer {
        Tokenizer { mode, instructions: InstructionSet::best(), batch: None, scratch: Vec::new() }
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

    #[doc(hidden)] // The released name.
    pub fn for_each_place(&mut self, text: &[u8], each: impl FnMut(&[u8], Range<usize>)) {
        self.for_each_token(text, each)
    }

    /// Tokenizes, ignoring the mode's options.
    fn for_each_plain(&mut self, text: &[u8], mut each: impl FnMut(&[u8], Range<usize>)) {
        let Tokenizer { mode, instructions, batch, scratch } = self;
        let mode = mode.without_options();
        let mut from = 0;
        while from < text.len() {
            let (rest, batch) = (&text[from..], batch.get_or_insert_with(|| Batch::new(mode.is_words())));
            let taken = match batch.fill(*instructions, mode, rest) {
                Front::Scalar(taken) => {
                    for_each_token(mode, &rest[..taken], |word, at| {
                        each(word, from + at.start..from + at.end)
                    });
                    taken
                }
                Front::Batch(taken) => {
                    if !batch.doubtful.is_empty() {
                        batch.drop_non_words();
                    }
                    for edges in batch.words() {
                        let [start, end] = edges.map(usize::from);
                        let (word, at) = (&batch.lower()[start..end], from + start..from + end);
                        if mode == Mode::Ascii || word.is_ascii() || mode.is_words() && is_normalised(word) {
                            each(trimmed(mode, word), at);
                            continue;
                        }
                        match (mode, str::from_utf8(word)) {
                            (_, Err(_)) => each(word, at),
                            (Mode::Words | Mode::WordsWith(_), Ok(word)) => {
                                for_each_normalised_at(mode, word, scratch, |seen, part| {
                                    each(seen, at.start + part.start..at.start + part.end);
                                })
                            }
                            (_, Ok(word)) => each(lowercase(word, scratch), at),
                        }
                    }
                    taken
                }
            };
            from += taken;
        }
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
                prop_assert_eq!(found, expected);
            }
        }
    }
}
