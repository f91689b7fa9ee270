//! Divides the texts by length, and gives each a score for a word.
//!
//! A longer text is more likely to have any word, and its rate varies less. So texts are only compared with those of a similar length, or
//! every word would rise when reviews get longer. The scores make up for the differences that remain.

use base::rng::Rng;
use corpus::NONE;
use std::ops::RangeInclusive;

/// The bounds for the ratio of a stratum's longest text to its shortest. Narrow strata would leave few texts nothing to be compared with,
/// and many texts would reveal the differences within wide ones.
const RATIOS: RangeInclusive<f64> = 1.25..=2.0;
/// Between those bounds, the ratio is 1 plus this number over the square root of the number of texts.
const RATIO_SCALE: f64 = 5.0;

/// The lengths below this are collected in a table, since sorting those of a million rows would be slow.
const TABULATED_LENGTHS: usize = 4096;

/// Scores are multiples of the inverse of this, so their sums are exact in any order.
const SCORE_STEPS: f64 = (1 << 24) as f64;

/// Permutations are exact for any scores, so theirs can follow the hits more closely, with a sample of only this share.
const PERMUTED_SAMPLE_SHARE: f64 = 1.0 / 3.0;

/// From this many texts on, permutations would notice that the scores of a stratum's shorter texts vary more.
const CUT_TEXTS_MIN: usize = 400;
const CUT_SEED: u64 = 1;

/// The kind of test that takes the scores.
#[derive(Clone, Copy, PartialEq)]
pub enum Test {
    Permutations,
    /// A bound on the tail. It is tightest if no score is far above the others.
    Bound,
}

pub struct Strata {
    /// From the shortest texts to the longest.
    pub each: Vec<Stratum>,
    /// The number of texts before each step, and before the end.
    pub before: Vec<usize>,
    /// The number of words in each text, by its index.
    lengths: Vec<u64>,
    /// The step of each text, or [`NONE`] if it is no evidence.
    step_of: Vec<u32>,
    words: u64,
}

/// Texts of a similar length.
pub struct Stratum {
    pub texts: usize,
    /// The steps that have any of them, in order, each with their number.
    pub cells: Vec<(usize, usize)>,
    shortest: u64,
}

/// The score of a text that has the word. All other texts have the score 0.
#[derive(Clone, Copy)]
pub struct Score {
    pub step: usize,
    pub value: f64,
}

impl Strata {
    /// A step's texts are scattered, so this goes through them in the order of their indexes.
    pub fn new(steps: usize, step_of: Vec<u32>, lengths: Vec<u64>) -> Strata {
        let evidence = || step_of.iter().zip(&lengths).filter(|(step, _)| **step != NONE);
        let shortest = shortest_lengths(evidence().map(|(_, length)| *length));

        let mut counts = vec![vec![0_u32; steps]; shortest.len()];
        let mut words = 0;
        for (step, length) in evidence() {
            counts[shortest.partition_point(|least| least <= length) - 1][*step as usize] += 1;
            words += length;
        }

        let mut before = vec![0];
        for step in 0..steps {
            before.push(before[step] + counts.iter().map(|own| own[step] as usize).sum::<usize>());
        }
        let each = shortest.into_iter().zip(&counts).map(|(shortest, own)| Stratum::new(shortest, own));
        Strata { each: each.collect(), before, lengths, step_of, words }
    }

    /// Takes the indexes of each step's texts.
    #[cfg(test)]
    pub fn of_steps(steps: &[Vec<usize>], lengths: Vec<u64>) -> Strata {
        let mut step_of = vec![NONE; lengths.len()];
        for (step, texts) in (0..).zip(steps) {
            texts.iter().for_each(|text| step_of[*text] = step);
        }
        Strata::new(steps.len(), step_of, lengths)
    }

    pub fn steps(&self) -> usize {
        self.before.len() - 1
    }

    pub fn texts(&self) -> usize {
        self.before[self.steps()]
    }

    /// Takes the texts that have a word, each with its number of hits. Returns the scores in each stratum, from the lowest.
    ///
    /// A score is the chance that a random sample of the text's words has the word. All samples of a stratum have the same size, so the
    /// mean score does not depend on a text's length. No score exceeds 1, so a burst in one text proves nothing.
    pub fn scores(&self, hits: &[(usize, u64)], test: Test) -> Vec<Vec<Score>> {
        let mut hits = hits.to_vec();
        hits.retain(|(text, hits)| *hits > 0 && self.lengths[*text] > 0 && self.step_of[*text] != NONE);
        let rate = self.usual_rate(&hits);
        let share = if test == Test::Permutations { PERMUTED_SAMPLE_SHARE } else { 1.0 };

        let is_cut = test == Test::Permutations && self.texts() >= CUT_TEXTS_MIN;
        let mut rng = Rng::from_u64(CUT_SEED);
        if is_cut {
            // The order in which the texts were searched must not decide which hits remain.
            hits.sort();
        }

        let mut scores = vec![Vec::new(); self.each.len()];
        for (text, mut hits) in hits {
            let mut length = self.lengths[text];
            let stratum = self.each.partition_point(|stratum| stratum.shortest <= length) - 1;
            let shortest = self.each[stratum].shortest;
            if is_cut && length > shortest {
                hits = hits_after_cut(hits, length, shortest, &mut rng);
                length = shortest;
            }

            // A sample with more than about one hit would give all texts the same score.
            let sample = share * shortest as f64 / (1.0 + shortest as f64 * rate);
            let missed = (1.0 - sample / length as f64).powi(hits.try_into().unwrap_or(i32::MAX));
            let value = ((1.0 - missed) * SCORE_STEPS).round() / SCORE_STEPS;
            if hits > 0 {
                scores[stratum].push(Score { step: self.step_of[text] as usize, value });
            }
        }

        // Sorted, the scores do not depend on the order in which the texts were searched.
        scores.iter_mut().for_each(|own| own.sort_unstable_by_key(|score| score.value.to_bits()));
        scores
    }

    /// The rate in all texts together, or the median of those with hits if a few bursts have raised the former above it.
    fn usual_rate(&self, hits: &[(usize, u64)]) -> f64 {
        if hits.is_empty() {
            return 0.0;
        }
        let pooled = hits.iter().map(|(_, hits)| hits).sum::<u64>() as f64 / self.words as f64;
        let mut rates: Vec<f64> =
            hits.iter().map(|(text, hits)| *hits as f64 / self.lengths[*text] as f64).collect();
        pooled.min(*rates.select_nth_unstable_by(hits.len() / 2, f64::total_cmp).1)
    }

    /// The sum of the scores in each step.
    pub fn observed(&self, scores: &[Vec<Score>]) -> Vec<f64> {
        let mut sums = vec![0.0; self.steps()];
        scores.iter().flatten().for_each(|score| sums[score.step] += score.value);
        sums
    }

    /// The mean of those sums if each stratum's texts are in random order.
    pub fn expected(&self, scores: &[Vec<Score>]) -> Vec<f64> {
        let mut sums = vec![0.0; self.steps()];
        for (stratum, scores) in self.each.iter().zip(scores) {
            let mean = stratum.mean(scores);
            stratum.cells.iter().for_each(|(step, texts)| sums[*step] += mean * *texts as f64);
        }
        sums
    }
}

impl Stratum {
    /// `counts` has the number of its texts in each step.
    fn new(shortest: u64, counts: &[u32]) -> Stratum {
        let counts = counts.iter().map(|texts| *texts as usize);
        let cells = counts.clone().enumerate().filter(|(_, texts)| *texts > 0).collect();
        Stratum { texts: counts.sum(), cells, shortest }
    }

    pub fn mean(&self, scores: &[Score]) -> f64 {
        scores.iter().map(|score| score.value).sum::<f64>() / self.texts as f64
    }
}

/// The hits that remain if a text of this `length` keeps only so many of its words, chosen at random.
fn hits_after_cut(hits: u64, length: u64, kept: u64, rng: &mut Rng) -> u64 {
    let mut remaining = 0;
    for decided in 0..hits.min(length) {
        remaining += u64::from(rng.below(length - decided) < kept - remaining);
    }
    remaining
}

/// The length at which each stratum begins.
fn shortest_lengths(lengths: impl Iterator<Item = u64>) -> Vec<u64> {
    let mut is_present = vec![false; TABULATED_LENGTHS];
    let mut long = Vec::new();
    let mut texts = 0_usize;
    for length in lengths {
        texts += 1;
        match length {
            length if length < TABULATED_LENGTHS as u64 => is_present[length as usize] = true,
            length => long.push(length),
        }
    }
    long.sort_unstable();
    let short = (0..).zip(is_present).filter_map(|(length, is_present)| is_present.then_some(length));

    let ratio = (1.0 + RATIO_SCALE / (texts as f64).sqrt()).clamp(*RATIOS.start(), *RATIOS.end());
    let mut shortest: Vec<u64> = Vec::new();
    for length in short.chain(long) {
        if shortest.last().is_none_or(|last| length as f64 > (*last as f64 * ratio).ceil()) {
            shortest.push(length);
        }
    }
    shortest
}
