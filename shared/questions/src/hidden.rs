//! Words that a table leaves out, such as stop words. They are hidden only from display: totals and measures include them.

use std::borrow::Cow;
use std::collections::BTreeSet;
use words::{Mode, WordOptions, for_each_token};

/// A set of words to leave out of tables.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hidden(BTreeSet<Vec<u8>>);

impl Hidden {
    /// Adds all words of a text, normalised by the mode. If that keeps capitals, `the` also hides `The` and `THE`.
    pub fn add(&mut self, mode: Mode, text: &[u8]) {
        for_each_token(mode, text, |word, _| {
            self.0.insert(with_one_apostrophe(word).into_owned());
            if mode.has(WordOptions::CASE) {
                let word = String::from_utf8_lossy(word);
                let (first, rest) = word.split_at(word.ceil_char_boundary(1));
                self.0.extend([first.to_uppercase() + rest, word.to_uppercase()].map(String::into_bytes));
            }
        });
    }

    /// Whether nothing is hidden.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// A phrase is hidden if it begins or ends with such a word.
    pub fn hides(&self, entry: &[u8]) -> bool {
        if self.is_empty() {
            return false;
        }
        let mut words = entry.split(|byte| *byte == b' ');
        let ends = [words.next(), words.next_back()];
        ends.into_iter().flatten().any(|word| self.0.contains(&*with_one_apostrophe(word)))
    }
}

/// Lists use straight and curly apostrophes interchangeably.
fn with_one_apostrophe(word: &[u8]) -> Cow<'_, [u8]> {
    match std::str::from_utf8(word) {
        Ok(text) if text.contains('’') => Cow::Owned(text.replace('’', "'").into_bytes()),
        _ => Cow::Borrowed(word),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_hidden_in_any_form_and_phrases_by_their_ends() {
        for mode in Mode::ALL {
            let mut hidden = Hidden::default();
            assert!(!hidden.hides(b"the"));
            hidden.add(mode, b"the of don't");
            hidden.add(mode, "Ship\nBOAT".as_bytes());
            for (entry, is_hidden) in [
                ("the", true),
                ("ship", true),
                ("boat", true),
                ("don't", true),
                ("don’t", true),
                ("sea", false),
                ("the sea", true),
                ("sea of", true),
                ("sea of stones", false),
                ("", false),
            ] {
                assert_eq!(hidden.hides(entry.as_bytes()), is_hidden, "{mode}: {entry}");
            }
        }
    }

    #[test]
    fn stop_words_are_hidden_with_capitals_too() {
        let mut hidden = Hidden::default();
        hidden.add(Mode::WordsWith(WordOptions::CASE), b"the Bill");
        assert_eq!(
            ["the", "The", "THE", "Bill", "bill"].map(|it| hidden.hides(it.as_bytes())),
            [true, true, true, true, false]
        );
    }
}
