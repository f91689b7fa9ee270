//! The option `hyphens`: joins the parts of a compound, such as `mother-in-law`.

use super::unicode::{is_alphabetic, is_alphanumeric};
use super::unspaced::is_unspaced;
use std::ops::Range;

/// Hyphen-minus, U+2010 HYPHEN and the non-breaking hyphen. A dash does not join.
const HYPHENS: [&[u8]; 3] = [b"-", "\u{2010}".as_bytes(), "\u{2011}".as_bytes()];

/// Joins the words of a text where a single hyphen separates them.
pub(super) struct Compounds<'a, F> {
    text: &'a [u8],
    each: F,
    /// The word that the next one may continue. Empty if there is none.
    word: Vec<u8>,
    /// The offset of its last part.
    last_part: usize,
    at: Range<usize>,
}

impl<'a, F: FnMut(&[u8], Range<usize>)> Compounds<'a, F> {
    pub fn new(text: &'a [u8], each: F) -> Self {
        Compounds { text, each, word: Vec::new(), last_part: 0, at: 0..0 }
    }

    pub fn push(&mut self, next: &[u8], at: Range<usize>) {
        let follows_hyphen = self.text.get(self.at.end..at.start).is_some_and(|gap| HYPHENS.contains(&gap));
        if follows_hyphen && are_parts(&self.word[self.last_part..], next) {
            self.word.push(b'-');
        } else {
            self.finish();
            self.at.start = at.start;
        }
        (self.last_part, self.at.end) = (self.word.len(), at.end);
        self.word.extend_from_slice(next);
    }

    pub fn finish(&mut self) {
        if !self.word.is_empty() {
            (self.each)(&self.word, self.at.clone());
            self.word.clear();
        }
    }
}

/// `covid-19` is a compound, but `1914-1918` is a range.
pub(super) fn are_parts(one: &[u8], other: &[u8]) -> bool {
    let parts = [one, other].map(String::from_utf8_lossy);
    parts.iter().all(|part| part.starts_with(is_alphanumeric) && !is_unspaced(part))
        && parts.iter().any(|part| part.contains(is_alphabetic))
}
