//! The words that are most typical of each of two texts.

use crate::keyness::{Comparison, Keyness};
use words::Top;

/// Selects the keywords of two corpora from a stream of words, keeping those with the highest log-likelihood.
#[derive(Debug)]
pub struct Keywords<W> {
    words: [u64; 2],
    count_min: u64,
    /// The keywords of the target and of the reference corpus.
    kept: [Top<Keyword<W>>; 2],
}

/// A word that is significantly more frequent in one corpus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Keyword<W> {
    /// The word.
    pub word: W,
    /// Its frequencies in both corpora.
    pub comparison: Comparison,
}

/// The critical value of G2 for p < 0.05.
pub const EVIDENCE_MIN: f64 = 3.84;

impl<W> Keywords<W> {
    /// `words` holds the corpus sizes. Keeps up to `limit` keywords per corpus, among words that occur at least
    /// `count_min` times in either.
    pub fn new(words: [u64; 2], count_min: u64, limit: usize) -> Keywords<W> {
        Keywords { words, count_min, kept: [Top::new(limit), Top::new(limit)] }
    }

    /// Offers a word with its frequency in each corpus. `word` is called only if it enters the ranking. Ties go to
    /// the earlier offer.
    pub fn offer(&mut self, [here, there]: [u64; 2], word: impl FnOnce() -> W) {
        // Most words are rare, so skip them before computing any logarithm.
        if here.max(there) < self.count_min {
            return;
        }
        let [words_here, words_there] = self.words;
        let comparison = Comparison { here, there, words_here, words_there };
        if let Some(g2) = comparison.measure(Keyness::G2).filter(|g2| g2.abs() >= EVIDENCE_MIN) {
            // Positive floats sort like their bit patterns.
            let evidence = g2.abs().to_bits();
            self.kept[usize::from(g2 < 0.0)].offer(evidence, || Keyword { word: word(), comparison });
        }
    }

    /// Returns the keywords of each corpus, strongest evidence first.
    pub fn finish(self) -> [Vec<Keyword<W>>; 2] {
        self.kept.map(Top::finish)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_text_has_its_own_words_and_common_ones_are_of_neither() {
        let words =
            [("boat", 4, 0), ("goat", 0, 3), ("hut", 0, 3), ("rare", 1, 0), ("sea", 9, 1), ("the", 50, 50)];
        let typical = |limit| {
            let mut typical = Keywords::new([100, 100], 2, limit);
            words.iter().for_each(|(word, here, there)| typical.offer([*here, *there], || *word));
            typical.finish().map(|words| words.iter().map(|found| found.word).collect::<Vec<_>>())
        };
        assert_eq!(typical(9), [vec!["sea", "boat"], vec!["goat", "hut"]]);
        assert_eq!(typical(1), [["sea"], ["goat"]]);
        assert_eq!(typical(0), [[""; 0], [""; 0]]);
    }
}
