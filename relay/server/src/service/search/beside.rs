//! Words beside hits, with how often they come at all.

use search::Collocates;
use std::ops::ControlFlow;
use words::{SINGLE_THREAD, WordCounts};

/// What figures about words that stand together are computed from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Beside {
    pub hits: u64,
    /// Words in the windows of all hits.
    pub in_windows: u64,
    /// All words of the texts.
    pub total: u64,
    /// In order. Each with how often it stands to the left and to the right, and how often it comes.
    pub words: Vec<(Vec<u8>, [u64; 2], u64)>,
    counted: usize,
}

impl Beside {
    /// Those that stand there at least so often. How often they come is not known yet.
    pub fn new(found: Collocates, min: u64) -> Beside {
        let Collocates { hits, in_windows, .. } = found;
        let words = found.into_words().into_iter();
        let words = words.map(|(word, sides)| (word, sides, sides[0] + sides[1]));
        Beside {
            hits,
            in_windows,
            total: 0,
            words: words.filter(|(_, _, together)| *together >= min).collect(),
            counted: 0,
        }
    }

    /// Takes the words of a table, all in order, until it has what it wants. A word that is not there, because it is a part of one
    /// that a line end cuts, keeps the number of times that it was seen.
    pub fn count(&mut self, word: &[u8], count: u64) -> ControlFlow<()> {
        while let Some((wanted, _, known)) = self.words.get_mut(self.counted) {
            if wanted.as_slice() > word {
                return ControlFlow::Continue(());
            }
            if wanted == word {
                *known = count;
            }
            self.counted += 1;
        }
        ControlFlow::Break(())
    }

    /// The same for the words of all texts, in any order.
    pub fn count_all(&mut self, words: &WordCounts) {
        self.total = words.totals(SINGLE_THREAD).total;
        for (word, _, known) in &mut self.words {
            *known = Some(words.count(word)).filter(|count| *count > 0).unwrap_or(*known);
        }
    }
}
