//! Keyness: which words distinguish a target corpus from a reference corpus.
//!
//! Keywords are ranked by log-likelihood, because effect sizes alone favour rare words.

use crate::figures::{cells, explain_g2, g2, number, per_million};
use words::{Table, Top};

/// A word's frequencies in a target and a reference corpus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// The frequency in the target corpus.
    pub here: u64,
    /// The frequency in the reference corpus.
    pub there: u64,
    /// The size of the target corpus in words.
    pub words_here: u64,
    /// The size of the reference corpus in words.
    pub words_there: u64,
}

/// A measure of keyness.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Keyness {
    /// Log-likelihood: the evidence against chance. It is negative if the word is rarer in the target corpus.
    G2,
    /// Log-likelihood over the word's own two cells only (Rayson and Garside).
    G2TwoTerms,
    /// Effect size (Hardie): 1 is twice as frequent, 2 four times, and -1 half as frequent.
    LogRatio,
    /// %DIFF: the percentage difference in relative frequency (Gabrielatos and Marchi).
    PercentDifference,
    /// The ratio of the frequencies per million, after adding this constant to both (Kilgarriff).
    SimpleMaths(f64),
    /// Two-term G2 adjusted for corpus size (Wilson). Above 10 is very strong evidence.
    Bic,
}

impl Comparison {
    /// Computes a measure. Returns `None` if a corpus is empty, or for %DIFF if the reference corpus lacks the word.
    pub fn measure(&self, keyness: Keyness) -> Option<f64> {
        if self.words_here == 0 || self.words_there == 0 {
            return None;
        }
        let [here, there] = self.per_million();
        match keyness {
            Keyness::G2 => Some(self.sign() * g2(&self.cells())),
            Keyness::G2TwoTerms => Some(self.sign() * g2(&self.cells()[..2])),
            Keyness::LogRatio => Some(
                (self.share(self.here, self.words_here) / self.share(self.there, self.words_there)).log2(),
            ),
            Keyness::PercentDifference => (self.there > 0).then(|| (here - there) * 100.0 / there),
            Keyness::SimpleMaths(added) => Some((here + added) / (there + added)),
            Keyness::Bic => Some(g2(&self.cells()[..2]) - self.words().ln()),
        }
    }

    /// Returns the frequencies per million in the target and the reference corpus.
    pub fn per_million(&self) -> [f64; 2] {
        [per_million(self.here, self.words_here), per_million(self.there, self.words_there)]
    }

    /// Returns the formula with the values filled in.
    pub fn explain(&self, keyness: Keyness) -> Option<String> {
        let value = number(self.measure(keyness)?);
        let [here, there] = self.per_million().map(number);
        let cells = self.cells();
        let sign = if self.sign() < 0.0 { "−" } else { "" };
        Some(match keyness {
            Keyness::G2 => format!("G2 = {sign}{} = {value}", explain_g2(&cells)),
            Keyness::G2TwoTerms => format!("G2, two terms = {sign}{} = {value}", explain_g2(&cells[..2])),
            Keyness::LogRatio => {
                let [a, b] = [self.here, self.there].map(|count| number(smoothed(count)));
                let [c, d] = [self.words_here, self.words_there].map(|words| number(words as f64));
                format!("log ratio = log2(({a} / {c}) / ({b} / {d})) = {value}")
            }
            Keyness::PercentDifference => format!("%DIFF = ({here} − {there}) × 100 / {there} = {value}"),
            Keyness::SimpleMaths(added) => {
                let added = number(added);
                format!("simple maths = ({here} + {added}) / ({there} + {added}) = {value}")
            }
            Keyness::Bic => {
                format!("BIC = {} − ln({}) = {value}", number(g2(&cells[..2])), number(self.words()))
            }
        })
    }

    fn words(&self) -> f64 {
        self.words_here as f64 + self.words_there as f64
    }

    fn sign(&self) -> f64 {
        let [here, there] = self.per_million();
        if here < there { -1.0 } else { 1.0 }
    }

    fn share(&self, count: u64, words: u64) -> f64 {
        smoothed(count) / words as f64
    }

    /// The word's two counts first, then all other words'.
    fn cells(&self) -> [crate::figures::Cell; 4] {
        let other = |count: u64, words: u64| words.saturating_sub(count) as f64;
        let counts = [self.here as f64, self.there as f64];
        cells([counts, [other(self.here, self.words_here), other(self.there, self.words_there)]])
    }
}

/// Replaces a count of 0 with 0.5, so that the ratio is defined.
fn smoothed(count: u64) -> f64 {
    if count == 0 { 0.5 } else { count as f64 }
}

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

impl Keywords<String> {
    /// Returns all keywords of the target and of the reference corpus, strongest evidence first. Like `wordraft compare`, it
    /// leaves out words that occur at most once in each.
    ///
    /// ```
    /// use measures::Keywords;
    /// use words::{Mode, count_all};
    ///
    /// let count = |text: &str| count_all(Mode::Words, [text.repeat(10)]);
    /// let [sailor, farmer] = Keywords::of(&count("The sea, the sea, the ship. ")?, &count("The barn, the hay. ")?);
    ///
    /// assert_eq!(sailor.iter().map(|it| &it.word).collect::<Vec<_>>(), ["sea", "ship"]);
    /// assert_eq!((&*farmer[0].word, farmer[0].comparison.there), ("barn", 10));
    /// # Ok::<(), words::CountError>(())
    /// ```
    pub fn of(target: &Table, reference: &Table) -> [Vec<Keyword<String>>; 2] {
        let mut keywords =
            Keywords::new([target, reference].map(|table| table.totals().total), 2, usize::MAX);
        target.for_each_with(reference, |word, counts| {
            keywords.offer(counts, || String::from_utf8_lossy(word).into())
        });
        keywords.finish()
    }
}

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

    const WORD: Comparison = Comparison { here: 150, there: 60, words_here: 100_000, words_there: 200_000 };
    const NEW: Comparison = Comparison { there: 0, ..WORD };

    fn check(word: Comparison, keyness: Keyness, expected: f64, digits: i32) {
        let value = word.measure(keyness).unwrap();
        assert!((value - expected).abs() <= 0.5 * 10f64.powi(-digits), "{keyness:?}: {value}");
        assert!(word.explain(keyness).unwrap().ends_with(&format!(" = {}", number(value))));
    }

    #[test]
    fn every_measure_has_the_value_of_the_literature() {
        assert_eq!(WORD.per_million().map(f64::round), [1500.0, 300.0]);
        check(WORD, Keyness::G2TwoTerms, 126.966, 3);
        check(WORD, Keyness::G2, 127.062, 3);
        check(WORD, Keyness::LogRatio, 2.3219, 4);
        check(WORD, Keyness::PercentDifference, 400.0, 9);
        check(WORD, Keyness::SimpleMaths(1.0), 4.987, 3);
        check(WORD, Keyness::SimpleMaths(10.0), 4.871, 3);
        check(WORD, Keyness::SimpleMaths(100.0), 4.0, 9);
        check(WORD, Keyness::SimpleMaths(1000.0), 1.923, 3);
        check(WORD, Keyness::Bic, 114.35, 2);
    }

    #[test]
    fn a_word_that_is_new_has_evidence_and_size_but_no_per_cent() {
        check(NEW, Keyness::G2TwoTerms, 329.58, 2);
        check(NEW, Keyness::LogRatio, 9.2288, 4);
        assert_eq!(NEW.measure(Keyness::PercentDifference), None);
    }

    #[test]
    fn the_other_way_round_is_the_same_below_zero() {
        let other = Comparison { here: 60, there: 150, words_here: 200_000, words_there: 100_000 };
        check(other, Keyness::G2, -127.062, 3);
        check(other, Keyness::LogRatio, -2.3219, 4);
        assert_eq!(Comparison { words_there: 0, ..WORD }.measure(Keyness::G2), None);
    }

    #[test]
    fn formulas_have_the_numbers_filled_in() {
        assert_eq!(
            WORD.explain(Keyness::G2TwoTerms).unwrap(),
            "G2, two terms = 2 × (150 × ln(150 / 70) + 60 × ln(60 / 140)) = 127"
        );
        assert_eq!(
            NEW.explain(Keyness::LogRatio).unwrap(),
            "log ratio = log2((150 / 100,000) / (0.5 / 200,000)) = 9.229"
        );
    }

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
