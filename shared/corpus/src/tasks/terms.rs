//! The words that a task looks for.

use serde::{Deserialize, Serialize};

/// Words or phrases, each with the number of the *term* that it counts for. A term can have several words, such as the forms of one,
/// and a word can count for several terms.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Terms {
    /// All words one after another, since a whole word list can have millions.
    letters: Vec<u8>,
    /// The length of each word, and its term.
    words: Vec<(u32, u32)>,
}

impl Terms {
    /// Collects words with their terms.
    pub fn of<'a>(words: impl IntoIterator<Item = (&'a [u8], u32)>) -> Terms {
        let mut terms = Terms::default();
        for (word, term) in words {
            terms.push(word, term);
        }
        terms
    }

    /// Lets a word count for a term.
    pub fn push(&mut self, word: &[u8], term: u32) {
        if !word.is_empty() {
            self.letters.extend_from_slice(word);
            self.words.push((word.len() as u32, term));
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.words.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&[u8], u32)> {
        let mut rest = self.letters.as_slice();
        self.words.iter().map_while(move |(length, term)| Some((rest.split_off(..*length as usize)?, *term)))
    }
}
