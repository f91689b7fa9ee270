//! Dispersion: how evenly a word is distributed over the parts of a corpus.

use crate::figures::{number, ratio};
use serde::{Deserialize, Serialize};

/// A text, or a part of one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// The size of the part in words.
    pub words: u64,
    /// The word's frequency in the part.
    pub hits: u64,
}

/// A word's frequency in each part of a corpus.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Distribution(Vec<Part>);

/// A measure of dispersion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dispersion {
    /// Deviation of proportions (Gries): 0 is even, and near 1 is concentrated in one small part.
    Dp,
    /// DP normalised to a maximum of 1 (Lijffijt and Gries).
    DpNorm,
    /// Juilland's D: 1 is even, and 0 is concentrated in one part. It discriminates poorly when there are many parts.
    JuillandD,
}

impl Distribution {
    /// Collects the parts, ignoring empty ones.
    pub fn over(parts: impl IntoIterator<Item = Part>) -> Distribution {
        Distribution(parts.into_iter().filter(|part| part.words > 0).collect())
    }

    /// Returns the number of parts that contain the word, and the number of all parts.
    pub fn range(&self) -> (usize, usize) {
        (self.0.iter().filter(|part| part.hits > 0).count(), self.0.len())
    }

    /// Computes a measure, or returns `None` if the word never occurs or there are fewer than two parts.
    pub fn measure(&self, dispersion: Dispersion) -> Option<f64> {
        let (hits, words) = self.sums();
        if hits == 0 || self.0.len() < 2 {
            return None;
        }
        Some(match dispersion {
            Dispersion::Dp => {
                let distance = |part: &Part| (ratio(part.hits, hits) - ratio(part.words, words)).abs();
                self.0.iter().map(distance).sum::<f64>() / 2.0
            }
            Dispersion::DpNorm => self.measure(Dispersion::Dp)? / (1.0 - self.smallest_share()),
            Dispersion::JuillandD => 1.0 - self.variation() / ((self.0.len() - 1) as f64).sqrt(),
        })
    }

    /// Returns the formula with the values filled in.
    pub fn explain(&self, dispersion: Dispersion) -> Option<String> {
        let value = number(self.measure(dispersion)?);
        let parts = self.0.len();
        Some(match dispersion {
            Dispersion::Dp => {
                format!(
                    "DP = half the sum, over {parts} parts, of |share of the hits − share of the words| = {value}"
                )
            }
            Dispersion::DpNorm => {
                let dp = number(self.measure(Dispersion::Dp)?);
                format!("DPnorm = {dp} / (1 − {}) = {value}", number(self.smallest_share()))
            }
            Dispersion::JuillandD => {
                format!("Juilland's D = 1 − {} / √({parts} − 1) = {value}", number(self.variation()))
            }
        })
    }

    fn sums(&self) -> (u64, u64) {
        self.0.iter().fold((0, 0), |(hits, words), part| (hits + part.hits, words + part.words))
    }

    fn smallest_share(&self) -> f64 {
        let smallest = self.0.iter().map(|part| part.words).min().unwrap_or_default();
        ratio(smallest, self.sums().1)
    }

    /// The coefficient of variation of the word's relative frequencies.
    fn variation(&self) -> f64 {
        let rates: Vec<f64> = self.0.iter().map(|part| ratio(part.hits, part.words)).collect();
        let mean = rates.iter().sum::<f64>() / rates.len() as f64;
        let variance = rates.iter().map(|rate| (rate - mean).powi(2)).sum::<f64>() / rates.len() as f64;
        variance.sqrt() / mean
    }
}

/// Computes range and DP one part at a time, in constant memory. The corpus totals must be known in advance.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct DispersionAccumulator {
    all: Part,
    /// The number of parts that contain the word, and their total size.
    parts: u64,
    words: u64,
    /// An integer, so that the result does not depend on the order of the parts.
    distance: u128,
}

impl DispersionAccumulator {
    /// Starts with the corpus size and the word's total frequency.
    pub fn of(all: Part) -> DispersionAccumulator {
        DispersionAccumulator { all, parts: 0, words: 0, distance: 0 }
    }

    /// Adds a part that contains the word.
    pub fn add(&mut self, part: Part) {
        self.parts += 1;
        self.words += part.words;
        self.distance += product(part.hits, self.all.words).abs_diff(product(part.words, self.all.hits));
    }

    /// Adds the parts of another accumulator with the same totals.
    pub fn join(&mut self, other: DispersionAccumulator) {
        self.parts += other.parts;
        self.words += other.words;
        self.distance += other.distance;
    }

    /// Returns the corpus totals.
    pub fn all(&self) -> Part {
        self.all
    }

    /// Returns the number of parts that contain the word.
    pub fn parts(&self) -> u64 {
        self.parts
    }

    /// Returns [`Dispersion::Dp`], which is meaningful only for a corpus of several parts.
    pub fn dp(&self) -> f64 {
        let elsewhere = product(self.all.words.saturating_sub(self.words), self.all.hits);
        (self.distance + elsewhere) as f64
            / (2.0 * self.all.hits.max(1) as f64 * self.all.words.max(1) as f64)
    }
}

fn product(one: u64, other: u64) -> u128 {
    u128::from(one) * u128::from(other)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn distribution(parts: &[(u64, u64)]) -> Distribution {
        Distribution::over(parts.iter().map(|(words, hits)| Part { words: *words, hits: *hits }))
    }

    #[test]
    fn every_measure_has_the_value_of_the_literature() {
        let word = distribution(&[(1000, 5), (2000, 5), (3000, 10), (4000, 0), (0, 0)]);
        assert_eq!(word.range(), (3, 4));
        for (dispersion, expected) in
            [(Dispersion::Dp, 0.4), (Dispersion::DpNorm, 0.4444), (Dispersion::JuillandD, 0.6154)]
        {
            let value = word.measure(dispersion).unwrap();
            assert!((value - expected).abs() < 0.000_05, "{dispersion:?}: {value}");
            assert!(word.explain(dispersion).unwrap().ends_with(&format!(" = {}", number(value))));
        }
    }

    #[test]
    fn streamed_parts_give_the_same_dispersion() {
        for parts in [&[(1000, 5), (2000, 5), (3000, 10), (4000, 0), (0, 0)][..], &[(7, 3), (9, 1)]] {
            let (words, hits) = parts.iter().fold((0, 0), |all, part| (all.0 + part.0, all.1 + part.1));
            let mut accumulator = DispersionAccumulator::of(Part { words, hits });
            let with_word = parts.iter().filter(|(_, hits)| *hits > 0);
            with_word.for_each(|(words, hits)| accumulator.add(Part { words: *words, hits: *hits }));
            let expected = distribution(parts);
            assert_eq!(accumulator.parts(), expected.range().0 as u64);
            assert!((accumulator.dp() - expected.measure(Dispersion::Dp).unwrap()).abs() < 1e-12);
        }
    }

    #[test]
    fn an_even_word_and_one_that_is_nowhere() {
        let even = distribution(&[(100, 1), (200, 2)]);
        assert!(even.measure(Dispersion::Dp).unwrap() < 1e-12);
        assert!((even.measure(Dispersion::JuillandD).unwrap() - 1.0).abs() < 1e-12);
        assert_eq!(distribution(&[(100, 0), (200, 0)]).measure(Dispersion::Dp), None);
        assert_eq!(distribution(&[(100, 7)]).measure(Dispersion::DpNorm), None);
    }
}
