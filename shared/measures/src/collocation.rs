//! Association measures: how much more often two words occur together than expected by chance.

use crate::figures::{cells, explain_g2, g2, number};

/// The frequencies of a node word and one of its collocates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Collocation {
    /// How often the collocate occurs in a window around the node word.
    pub together: u64,
    /// The corpus frequency of the node word.
    pub word: u64,
    /// The corpus frequency of the collocate.
    pub other: u64,
    /// The corpus size in words.
    pub words: u64,
    /// The number of words in all windows, which are shorter at the ends of a text. `None` disables the correction
    /// for window size, as for bigrams and in some other tools.
    pub in_windows: Option<u64>,
}

/// A measure of collocation strength.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Association {
    /// Mutual information: log2 of observed over expected frequency. It favours rare words.
    Mi,
    /// Mutual information with the observed frequency cubed, which gives frequent words more weight.
    Mi3,
    /// The t-score: confidence that there is any association. It favours frequent words.
    TScore,
    /// Log-likelihood: the evidence against chance.
    G2,
    /// logDice (Rychlý): exclusivity, independent of corpus size. 14 means that the words always occur together; only
    /// overlapping windows give more.
    LogDice,
}

impl Collocation {
    /// Computes a measure, or returns `None` if the words never occur together.
    pub fn measure(&self, association: Association) -> Option<f64> {
        if self.together == 0 {
            return None;
        }
        let (together, expected) = (self.together as f64, self.expected());
        Some(match association {
            Association::Mi => (together / expected).log2(),
            Association::Mi3 => (together.powi(3) / expected).log2(),
            Association::TScore => (together - expected) / together.sqrt(),
            Association::G2 => g2(&self.cells()),
            Association::LogDice => 14.0 + (2.0 * together / (self.word as f64 + self.other as f64)).log2(),
        })
    }

    /// Returns the co-occurrence frequency expected by chance.
    pub fn expected(&self) -> f64 {
        self.places() * self.other as f64 / self.words as f64
    }

    /// Returns the formula with the values filled in.
    pub fn explain(&self, association: Association) -> Option<String> {
        let value = number(self.measure(association)?);
        let (together, expected) = (number(self.together as f64), number(self.expected()));
        let (word, other) = (number(self.word as f64), number(self.other as f64));
        Some(match association {
            Association::Mi => format!("MI = log2({together} / {expected}) = {value}"),
            Association::Mi3 => format!("MI3 = log2({together}³ / {expected}) = {value}"),
            Association::TScore => format!("t = ({together} − {expected}) / √{together} = {value}"),
            Association::G2 => format!("G2 = {} = {value}", explain_g2(&self.cells())),
            Association::LogDice => {
                format!("logDice = 14 + log2(2 × {together} / ({word} + {other})) = {value}")
            }
        })
    }

    /// The number of positions in which the collocate could occur.
    fn places(&self) -> f64 {
        self.in_windows.unwrap_or(self.word) as f64
    }

    fn cells(&self) -> [crate::figures::Cell; 4] {
        let (together, other, places) = (self.together as f64, self.other as f64, self.places());
        let elsewhere = (self.words as f64 - places - other + together).max(0.0);
        // Overlapping windows can count a word twice, so clamp the cells at 0.
        cells([[together, (places - together).max(0.0)], [(other - together).max(0.0), elsewhere]])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEIGHBOURS: Collocation =
        Collocation { together: 30, word: 200, other: 500, words: 1_000_000, in_windows: None };
    /// Five words to each side.
    const WINDOWS: Collocation = Collocation { in_windows: Some(2000), ..NEIGHBOURS };

    fn check(words: Collocation, association: Association, expected: f64, digits: i32) {
        let value = words.measure(association).unwrap();
        assert!((value - expected).abs() <= 0.5 * 10f64.powi(-digits), "{association:?}: {value}");
        assert!(words.explain(association).unwrap().ends_with(&format!(" = {}", number(value))));
    }

    #[test]
    fn every_measure_has_the_value_of_the_literature_and_windows_have_more_places() {
        assert_eq!((NEIGHBOURS.expected(), WINDOWS.expected()), (0.1, 1.0));
        for (association, neighbours, windows, digits) in [
            (Association::Mi, 8.2288, 4.9069, 4),
            (Association::Mi3, 18.0426, 14.7207, 4),
            (Association::TScore, 5.4590, 5.2947, 4),
            (Association::G2, 288.967, 148.214, 3),
            (Association::LogDice, 10.4557, 10.4557, 4),
        ] {
            check(NEIGHBOURS, association, neighbours, digits);
            check(WINDOWS, association, windows, digits);
        }
    }

    #[test]
    fn words_that_never_cooccur_have_no_measure() {
        assert_eq!(Collocation { together: 0, ..WINDOWS }.measure(Association::Mi), None);
    }
}
