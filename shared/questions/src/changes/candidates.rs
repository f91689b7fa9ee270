//! Chooses the words that are worth a test, from the word lists of a few dozen periods.

use crate::{Corpus, Error, Hidden, Options};
use corpus::Pace;
use corpus::tasks::Lists;
use std::collections::BTreeSet;
use words::{Table, Top};

/// For each of the four [`Hints`].
pub const OF_EACH_KIND: usize = 30;
/// More steps are joined, which bounds the memory. A short peak still stands out in its period.
const PERIODS_MAX: usize = 64;
/// A rarer word cannot be told from chance among so many.
const COUNT_MIN: u64 = 5;
/// The most frequent ones are tested.
const WORDS_MAX: usize = 50_000;

pub struct Candidates {
    pub words: Vec<String>,
    /// The number of words from which they were chosen.
    pub tested: usize,
}

/// How strongly a word's counts suggest a rise, a fall, a peak, and a steady course in either direction.
type Hints = [f64; 4];

/// `steps` has the indexes of the texts that count in each.
pub fn find(corpus: &Corpus<'_>, steps: &[Vec<usize>], options: &Options) -> Result<Candidates, Error> {
    let joined: Vec<Vec<usize>> =
        steps.chunks(steps.len().div_ceil(PERIODS_MAX)).map(<[_]>::concat).collect();
    let classes = corpus.texts()?.classes(&joined);
    let periods =
        options.syntax(corpus).regrouped(corpus.run_by(&Lists::new(corpus, classes.len), &classes)?);

    let mut ranked = testable(corpus, &periods, &options.hidden)?;
    let tested = ranked.len();

    let mut chosen = BTreeSet::new();
    for kind in 0..Hints::default().len() {
        ranked.sort_by(|(_, one), (_, other)| other[kind].total_cmp(&one[kind]));
        chosen.extend(ranked.iter().take(OF_EACH_KIND).map(|(word, _)| word.clone()));
    }
    Ok(Candidates { words: chosen.into_iter().collect(), tested })
}

/// The most frequent first. A year peaks in that year, so numbers say nothing. Other signs would be operators in a search.
fn testable(corpus: &Corpus<'_>, periods: &[Table], hidden: &Hidden) -> Result<Vec<(String, Hints)>, Error> {
    let is_plain = |word: &&str| {
        word.contains(char::is_alphabetic)
            && word.chars().all(|sign| !sign.is_ascii_punctuation() || "'.#@_".contains(sign))
    };
    let sizes: Vec<f64> = periods.iter().map(|table| table.totals().total as f64).collect();

    let pace = Pace::new(corpus.budget());
    let mut words = Top::new(WORDS_MAX);
    let mut counts = vec![0.0; periods.len()];
    Table::for_each_across(periods, |word, in_periods| {
        let sum = in_periods.iter().map(|(_, count)| count).sum();
        if sum >= COUNT_MIN
            && !hidden.hides(word)
            && let Some(word) = str::from_utf8(word).ok().filter(is_plain)
        {
            words.offer(sum, || {
                counts.fill(0.0);
                in_periods.iter().for_each(|(period, count)| counts[*period] = *count as f64);
                (word.to_owned(), hints(&counts, &sizes))
            });
        }
        pace.step()
    })?;
    Ok(words.finish())
}

/// `sizes` has the number of words in each period.
fn hints(counts: &[f64], sizes: &[f64]) -> Hints {
    let total: f64 = sizes.iter().sum();
    let hits: f64 = counts.iter().sum();

    // Each word's place in the texts, from -1/2 to 1/2.
    let mut before = 0.0;
    let mut drift = 0.0;
    let mut peak: f64 = 0.0;
    for (count, size) in counts.iter().zip(sizes) {
        drift += count * ((before + size / 2.0) / total - 0.5);
        before += size;

        let expected = hits * size / total;
        if *count > expected {
            peak = peak.max(count * (count / expected).ln() - (count - expected));
        }
    }

    // A name that fills one novel has the largest drift and peak. This hint counts only whether a period has more than the whole.
    let middle = (counts.len() - 1) as f64 / 2.0;
    let is_above = |period: &usize| counts[*period] * total > hits * sizes[*period];
    let course: f64 = (0..counts.len()).filter(is_above).map(|period| period as f64 - middle).sum();
    [drift / hits.sqrt(), -drift / hits.sqrt(), peak, course.abs()]
}
