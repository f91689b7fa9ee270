//! Words that a table leaves out, such as stop words. They still count: no figure changes.

use std::borrow::Cow;
use std::collections::BTreeSet;
use words::{Mode, for_each_token};

/// Each language with its stop words, one a line.
const STOP_WORDS: &[(&str, &str)] = &include!(concat!(env!("OUT_DIR"), "/stop_words.rs"));

/// Languages that there is a list for, with the number of its words.
pub fn stop_lists() -> impl Iterator<Item = (&'static str, usize)> {
    STOP_WORDS.iter().map(|(language, words)| (*language, words.lines().count()))
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hidden(BTreeSet<Vec<u8>>);

impl Hidden {
    /// Adds the stop words of a language. Whether there is a list for it.
    pub fn add_language(&mut self, mode: Mode, language: &str) -> bool {
        let list = STOP_WORDS.iter().find(|(name, _)| name.eq_ignore_ascii_case(language.trim()));
        list.inspect(|(_, words)| self.add(mode, words.as_bytes())).is_some()
    }

    /// Adds all words of a text, as the mode has them.
    pub fn add(&mut self, mode: Mode, text: &[u8]) {
        for_each_token(mode, text, |word, _| _ = self.0.insert(with_one_apostrophe(word).into_owned()));
    }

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

/// Nobody looks which of the two a list has.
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
            assert!(hidden.add_language(mode, " English") && !hidden.add_language(mode, "klingon"));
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
    fn every_list_has_words_that_its_language_is_full_of() {
        let lists: Vec<_> = stop_lists().collect();
        assert!(lists.is_sorted() && lists.iter().all(|(_, words)| *words > 30), "{lists:?}");
        for (language, word) in [("german", "und"), ("french", "qu"), ("polish", "że"), ("japanese", "です")]
        {
            let mut hidden = Hidden::default();
            assert!(
                hidden.add_language(Mode::Words, language) && hidden.hides(word.as_bytes()),
                "{language}"
            );
        }
    }
}
