//! The frequency spectrum, and the measures that need nothing else: type-token ratio, hapaxes and Zipf's law.

use crate::figures::{number, ratio};
use std::collections::BTreeMap;
use words::WordCounts;

/// A frequency spectrum: how many distinct words occur once, twice, and so on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Spectrum(BTreeMap<u64, u64>);

/// The maximum number of points in a Zipf plot. More would not be distinguishable.
const POINTS_MAX: u32 = 200;

impl Spectrum {
    /// Computes the spectrum of a word list.
    pub fn of(words: &WordCounts) -> Spectrum {
        // Nearly all words are rare, and an array is faster for those.
        let (mut spectrum, mut rare) = (Spectrum::default(), [0; 64]);
        words.for_each(|_, count| match rare.get_mut(count.min(64) as usize) {
            Some(words) => *words += 1,
            None => spectrum.add(count),
        });
        spectrum.0.extend((0..).zip(rare).filter(|(_, words)| *words > 0));
        spectrum
    }

    /// Adds a distinct word that occurs `count` times.
    pub fn add(&mut self, count: u64) {
        *self.0.entry(count).or_default() += 1;
    }

    /// Returns the number of words (tokens).
    pub fn total(&self) -> u64 {
        self.0.iter().map(|(count, words)| count * words).sum()
    }

    /// Returns the number of distinct words (types).
    pub fn different(&self) -> u64 {
        self.0.values().sum()
    }

    /// Returns the number of words that occur once (hapax legomena).
    pub fn once(&self) -> u64 {
        self.0.get(&1).copied().unwrap_or_default()
    }

    /// Returns the type-token ratio, which falls as a text grows.
    pub fn ttr(&self) -> f64 {
        ratio(self.different(), self.total())
    }

    /// Returns the formulas for the type-token ratio and the share of hapaxes, with the values filled in.
    pub fn explain(&self) -> Vec<String> {
        let share = |name: &str, part: u64, whole: u64| {
            let [of, all] = [part, whole].map(|count| number(count as f64));
            format!("{name} = {of} / {all} = {}", number(ratio(part, whole)))
        };
        match self.different() {
            0 => Vec::new(),
            different => vec![
                share("TTR = different words / words", different, self.total()),
                share("share of hapaxes = words that occur once / different words", self.once(), different),
            ],
        }
    }

    /// Returns the least-squares slope of ln(frequency) against ln(rank) over all words, or `None` if there are fewer
    /// than two distinct words.
    pub fn zipf_slope(&self) -> Option<f64> {
        let (words, (most, _)) = (self.different() as f64, self.0.last_key_value()?);
        let (mut rank, mut x, mut xx, mut y, mut xy) = (0u64, 0.0, 0.0, 0.0, 0.0);
        for (count, words) in self.0.iter().rev() {
            let frequency = (*count as f64 / *most as f64).ln();
            for _ in 0..*words {
                rank += 1;
                let place = (rank as f64).ln();
                x += place;
                xx += place * place;
                y += frequency;
                xy += place * frequency;
            }
        }
        (rank > 1).then(|| (xy - x * y / words) / (xx - x * x / words))
    }

    /// Describes how [`Self::zipf_slope`] was computed.
    pub fn explain_zipf(&self, slope: f64) -> String {
        let words = number(self.different() as f64);
        format!("slope of ln(frequency) by ln(rank), least squares over {words} words = {}", number(slope))
    }

    /// Returns `[rank, frequency]` points at logarithmically spaced ranks.
    pub fn zipf_points(&self) -> Vec<[u64; 2]> {
        let different = self.different() as f64;
        let rank = |point: u32| different.powf(f64::from(point) / f64::from(POINTS_MAX - 1)).round() as u64;
        let mut ranks: Vec<u64> = (0..POINTS_MAX).map(rank).collect();
        ranks.dedup();
        let (mut ranks, mut last, mut points) = (ranks.into_iter().peekable(), 0, Vec::new());
        for (count, words) in self.0.iter().rev() {
            last += words;
            while let Some(rank) = ranks.next_if(|rank| *rank <= last) {
                points.push([rank, *count]);
            }
        }
        points
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use words::{EdgeMerger, Mode, SINGLE_THREAD, ThreadCounter};

    fn spectrum(text: &str) -> Spectrum {
        let (mut counter, mut merger) = (ThreadCounter::new(Mode::Words), EdgeMerger::new(Mode::Words));
        merger.add(0, counter.count(text.as_bytes()).unwrap()).unwrap();
        Spectrum::of(&merger.find(SINGLE_THREAD, vec![counter]))
    }

    #[test]
    fn figures_have_the_values_of_the_literature() {
        let text = spectrum(
            "the cat saw the dog and the dog saw a bird near the old tree and the cat ran to a tree",
        );
        assert_eq!((text.total(), text.different(), text.once()), (22, 12, 5));
        assert_eq!((text.ttr() * 1e4).round(), 5455.0);
        let slope = text.zipf_slope().unwrap();
        assert_eq!((slope * 1e3).round(), -589.0);
        assert_eq!(
            text.explain_zipf(slope),
            format!("slope of ln(frequency) by ln(rank), least squares over 12 words = {}", number(slope))
        );
        assert_eq!(
            text.explain(),
            [
                "TTR = different words / words = 12 / 22 = 0.54545",
                "share of hapaxes = words that occur once / different words = 5 / 12 = 0.41667",
            ]
        );
        let counts = [5, 2, 2, 2, 2, 2, 2, 1, 1, 1, 1, 1];
        assert_eq!(
            text.zipf_points(),
            (1..).zip(counts).map(|(rank, count)| [rank, count]).collect::<Vec<_>>()
        );
    }

    #[test]
    fn a_plot_has_few_points_from_the_first_rank_to_the_last() {
        let mut text = Spectrum::default();
        (1..=100_000u64).for_each(|rank| text.add(100_000_000 / rank));
        let points = text.zipf_points();
        assert!((100..=200).contains(&points.len()), "{}", points.len());
        assert_eq!((points.first(), points.last()), (Some(&[1, 100_000_000]), Some(&[100_000, 1000])));
        assert!(points.iter().all(|[rank, count]| 100_000_000 / rank == *count));
        assert!((text.zipf_slope().unwrap() + 1.0).abs() < 1e-3);
    }

    #[test]
    fn texts_that_have_no_slope_and_none_at_all() {
        assert_eq!((spectrum("word word").zipf_slope(), spectrum("").zipf_slope()), (None, None));
        assert_eq!(spectrum("one two three").zipf_slope().map(number).as_deref(), Some("0"));
        assert_eq!(
            (spectrum("").ttr(), spectrum("").explain(), spectrum("").zipf_points()),
            (0.0, vec![], vec![])
        );
    }
}
