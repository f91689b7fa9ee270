//! The frequency spectrum, and the measures that need nothing else: type-token ratio, hapaxes and Zipf's law.

use crate::figures::{number, ratio};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use words::WordCounts;

/// A frequency spectrum: how many distinct words occur once, twice, and so on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Spectrum(BTreeMap<u64, u64>);

/// The maximum number of points in a Zipf plot. More would not be distinguishable.
const POINTS_MAX: u32 = 200;

/// Zipf's law holds for these ranks. The first few are flatter, and the rare words are steeper and so many that they would decide a fit.
const MIDDLE_RANKS: RangeInclusive<u64> = 11..=500;
/// A text with fewer repeated words among those ranks has no middle.
const MIDDLE_WORDS_MIN: u64 = 20;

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

    /// The middle ranks, as far as their words occur more than once. In a short text, these are all ranks.
    fn fitted_ranks(&self) -> RangeInclusive<u64> {
        let first = *MIDDLE_RANKS.start();
        let last = (self.different() - self.once()).min(*MIDDLE_RANKS.end());
        if last + 1 >= first + MIDDLE_WORDS_MIN { first..=last } else { 1..=self.different() }
    }

    /// Returns the least-squares slope of ln(frequency) against ln(rank), or `None` if there are fewer than two distinct words.
    ///
    /// It is fitted to the ranks 11 to 500, without the words that occur once. If fewer than 20 remain, it is fitted to all words.
    pub fn zipf_slope(&self) -> Option<f64> {
        let (most, _) = self.0.last_key_value()?;
        let ranks = self.fitted_ranks();
        let counts = self.0.iter().rev().flat_map(|(count, words)| (0..*words).map(move |_| *count));
        let fitted = (1..=*ranks.end()).zip(counts).filter(|(rank, _)| ranks.contains(rank));

        let [mut words, mut x, mut xx, mut y, mut xy] = [0.0; 5];
        for (rank, count) in fitted {
            let place = (rank as f64).ln();
            let frequency = (count as f64 / *most as f64).ln();
            words += 1.0;
            x += place;
            xx += place * place;
            y += frequency;
            xy += place * frequency;
        }
        (words > 1.0).then(|| (xy - x * y / words) / (xx - x * x / words))
    }

    /// Describes how [`Self::zipf_slope`] was computed.
    pub fn explain_zipf(&self, slope: f64) -> String {
        let fitted = match self.fitted_ranks().into_inner() {
            (1, words) => format!("{} words", number(words as f64)),
            (first, last) => format!("the ranks {first} to {last}"),
        };
        format!("slope of ln(frequency) by ln(rank), least squares over {fitted} = {}", number(slope))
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
    fn the_slope_is_that_of_the_middle_ranks() {
        // As in novels, the first ranks are flat, and the tail is twice as steep as the middle.
        let mut novels = Spectrum::default();
        (1..=1000_u64).for_each(|rank| novels.add(200_000 / rank.max(5)));
        (1001..=14_000_u64).for_each(|rank| novels.add(200_000_000 / (rank * rank)));
        let slope = novels.zipf_slope().unwrap();
        assert!((slope + 1.0).abs() < 0.01, "{slope}");
        assert!(novels.explain_zipf(slope).contains("over the ranks 11 to 500 ="));

        let fitted = |repeated: u64| {
            let mut letter = Spectrum::default();
            (1..=400).for_each(|rank| letter.add((2 * repeated / rank).max(1)));
            letter.fitted_ranks()
        };
        assert_eq!([fitted(29), fitted(30)], [1..=400, 11..=30]);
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
