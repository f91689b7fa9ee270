//! The best keywords of one group.

use super::Distinctive;
use measures::{Comparison, Keyword, Keywords};
use words::Top;

pub struct Ranking {
    /// The number of words in the group, and elsewhere.
    sizes: [u64; 2],
    /// How many more keywords it can hold.
    spare_rows: usize,
    best: Best,
}

enum Best {
    Significant(Keywords<String>),
    Exclusive(Top<Keyword<String>>),
}

impl Ranking {
    pub fn new(question: &Distinctive, sizes: [u64; 2]) -> Ranking {
        let best = if question.exclusive {
            Best::Exclusive(Top::new(question.top))
        } else {
            Best::Significant(Keywords::new(sizes, 0, question.top))
        };
        Ranking { sizes, spare_rows: question.top, best }
    }

    /// Whether a word with these frequencies can be a keyword. Most cannot, and this takes no logarithm.
    pub fn admits(&self, [here, there]: [u64; 2]) -> bool {
        let [words_here, words_there] = self.sizes.map(u128::from);
        match self.best {
            Best::Significant(_) => u128::from(here) * words_there > u128::from(there) * words_here,
            Best::Exclusive(_) => there == 0,
        }
    }

    /// Offers a word that it admits. Returns whether the ranking has grown.
    pub fn offer(&mut self, word: &[u8], [here, there]: [u64; 2]) -> bool {
        let mut has_entered = false;
        let mut enter = || {
            has_entered = true;
            String::from_utf8_lossy(word).into_owned()
        };
        match &mut self.best {
            Best::Significant(keywords) => keywords.offer([here, there], enter),
            Best::Exclusive(top) => {
                let [words_here, words_there] = self.sizes;
                // Among equals, a longer word says more.
                let merit = here << u16::BITS | (word.len() as u64).min(u16::MAX.into());
                top.offer(merit, || Keyword {
                    word: enter(),
                    comparison: Comparison { here, there, words_here, words_there },
                });
            }
        }

        let has_grown = has_entered && self.spare_rows > 0;
        self.spare_rows -= usize::from(has_grown);
        has_grown
    }

    pub fn finish(self) -> Vec<Keyword<String>> {
        match self.best {
            Best::Significant(keywords) => {
                let [more_frequent, _less_frequent] = keywords.finish();
                more_frequent
            }
            Best::Exclusive(top) => top.finish(),
        }
    }
}
