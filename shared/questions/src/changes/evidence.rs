//! Tests whether the order of the texts explains where a word is frequent.
//!
//! Words come in bursts, so the evidence is texts and not hits: a text's score is the rank of its rate. The statistic is the sum of the
//! scores, weighted by time or by being in a period. After a correction for thousands of words, the probabilities are too small for
//! permutations, and a normal distribution is far off for rare words. Chernoff's bound on the tail suits both.
//!
//! A longer text is more likely to have any word. So texts are only compared with those of a similar length, or every word would rise when
//! reviews get longer.

use super::{Direction, Step};
use crate::trend::SIGNIFICANCE;
use std::collections::BTreeMap;
use std::ops::Range;

/// Scores are rounded to this many levels, and times to this many places, so that the bound costs the same for any number of texts.
const LEVELS: f64 = 64.0;
/// The search for the best exponent doubles it from the first of these to the last, and then narrows it down.
const EXPONENTS: Range<f64> = 1e-3..1e3;
const NARROWINGS: usize = 12;

/// Texts are divided by length into strata of equal size. Smaller ones would cost more evidence than they could correct.
const STRATUM_TEXTS_MIN: usize = 100;
const STRATA_MAX: usize = 12;

/// The share of the texts from which a period is long.
const LONG_PERIOD: f64 = 0.25;
/// The share of a word's scores that a short period has in excess, if the word is hardly used outside it.
const BURST: f64 = 2.0 / 3.0;

/// Values, each with its weight.
type Weighted = Vec<(f64, f64)>;

pub struct Finding {
    pub direction: Direction,
    /// Those in which the word is more frequent.
    pub steps: Range<usize>,
    /// Corrected for all words and periods.
    pub p: f64,
}

/// The places of the texts that have words.
pub struct Timeline {
    step_of: Vec<Option<u32>>,
    stratum_of: Vec<u8>,
    /// For each stratum, the number of its texts in each step.
    strata: Vec<Vec<f64>>,
    /// The number of texts before each step, and before the end.
    before: Vec<usize>,
    /// Of each step, from 0 to 1.
    times: Vec<f64>,
    /// The runs of steps that can be a peak.
    periods: Vec<Range<usize>>,
}

/// A word's scores in one stratum.
struct Scores {
    mean: f64,
    /// Less their mean, each with its number of texts.
    centred: Weighted,
}

fn rounded(share: f64) -> f64 {
    (share * LEVELS).round() / LEVELS
}

fn tally(values: impl Iterator<Item = (f64, f64)>) -> Weighted {
    let mut weights = BTreeMap::new();
    for (value, weight) in values {
        *weights.entry(value.to_bits()).or_insert(0.0) += weight;
    }
    weights.into_iter().map(|(bits, weight)| (f64::from_bits(bits), weight)).collect()
}

/// The stratum of each text, and the texts of each stratum by step. Texts of equal length stay together.
fn stratify(step_of: &[Option<u32>], words: &[u64], steps: usize) -> (Vec<u8>, Vec<Vec<f64>>) {
    let mut lengths: Vec<u64> =
        step_of.iter().zip(words).filter_map(|(step, words)| step.and(Some(*words))).collect();
    lengths.sort_unstable();
    let number = (lengths.len() / STRATUM_TEXTS_MIN).clamp(1, STRATA_MAX);
    let mut bounds: Vec<u64> = (1..number).map(|at| lengths[at * lengths.len() / number]).collect();
    bounds.retain(|bound| *bound > lengths[0]);
    bounds.dedup();

    let stratum_of: Vec<u8> =
        words.iter().map(|words| bounds.partition_point(|bound| bound <= words) as u8).collect();
    let mut strata = vec![vec![0.0; steps]; bounds.len() + 1];
    for (step, stratum) in step_of.iter().zip(&stratum_of) {
        if let Some(step) = step {
            strata[usize::from(*stratum)][*step as usize] += 1.0;
        }
    }
    (stratum_of, strata)
}

impl Timeline {
    pub fn new(steps: &[Step], words: &[u64]) -> Timeline {
        let mut step_of = vec![None; words.len()];
        let mut before = vec![0];
        for (step, (_, texts)) in steps.iter().enumerate() {
            let mut placed = before[step];
            for text in texts.iter().filter(|text| words[**text] > 0) {
                step_of[*text] = Some(step as u32);
                placed += 1;
            }
            before.push(placed);
        }

        let texts = before[steps.len()];
        let times = before
            .windows(2)
            .map(|ends| rounded((ends[0] + ends[1]) as f64 / (2 * texts.max(1)) as f64))
            .collect();

        // Lengths of 1, 2, 4 and so on. Those of one length overlap by half, and none has more than half of the texts.
        let mut periods = Vec::new();
        for length in std::iter::successors(Some(1_usize), |length| Some(length * 2))
            .take_while(|length| *length < steps.len())
        {
            let starts = (0..=steps.len() - length).step_by(length.div_ceil(2));
            periods.extend(starts.map(|start| start..start + length));
        }
        periods.retain(|period| (1..=texts / 2).contains(&(before[period.end] - before[period.start])));

        let (stratum_of, strata) = stratify(&step_of, words, steps.len());
        Timeline { step_of, stratum_of, strata, before, times, periods }
    }

    pub fn texts(&self) -> usize {
        self.before[self.times.len()]
    }

    pub fn step_of(&self, text: usize) -> Option<usize> {
        self.step_of[text].map(|step| step as usize)
    }

    fn share_of(&self, steps: &Range<usize>) -> f64 {
        (self.before[steps.end] - self.before[steps.start]) as f64 / self.texts() as f64
    }

    /// `hits` has the texts with the word. It is one of this many `tested` ones.
    pub fn test(&self, hits: &[(usize, u64)], words: &[u64], tested: usize) -> Option<Finding> {
        let mut observed = vec![0.0; self.times.len()];
        let mut by_stratum = vec![Vec::new(); self.strata.len()];
        for (text, score) in self.scores(hits, words) {
            observed[self.step_of(text)?] += score;
            by_stratum[usize::from(self.stratum_of[text])].push(score);
        }
        let scores: Vec<Scores> = by_stratum
            .iter()
            .zip(&self.strata)
            .map(|(scores, texts)| Scores::of(scores, texts.iter().sum()))
            .collect();

        let in_step = |step: usize| {
            scores.iter().zip(&self.strata).map(|(scores, texts)| scores.mean * texts[step]).sum()
        };
        let expected: Vec<f64> = (0..self.times.len()).map(in_step).collect();
        let excesses: Vec<f64> =
            observed.iter().zip(&expected).map(|(observed, expected)| observed - expected).collect();

        // A rise, a fall, and all peaks together each get a third of the level.
        let corrected = |p: f64, tries: usize| 3.0 * p * (tested * tries) as f64;
        let mut best = self.trend(&excesses, &scores);
        best.p = corrected(best.p, 1);
        if let Some(steps) = self.likeliest_peak(&observed, &expected) {
            let share = self.share_of(&steps);
            let sum: f64 = observed.iter().sum();
            let excess: f64 = excesses[steps.clone()].iter().sum();
            let p = corrected(
                self.chance_of(excess, &scores, |step| f64::from(steps.contains(&step))),
                self.periods.len(),
            );

            // A long period at either end is a step in a rise or fall.
            let is_at_end = (steps.start == 0 || steps.end == self.times.len()) && share >= LONG_PERIOD;
            if p < best.p && !(is_at_end && best.p < SIGNIFICANCE) {
                best = Finding { direction: Direction::Peaks, steps, p };
            } else if share < LONG_PERIOD && excess >= BURST * sum {
                // Only the order of the texts is significant, but a word of the last month alone has not been rising.
                best = Finding { direction: Direction::Peaks, steps, p: best.p };
            }
        }
        Some(best).filter(|best| best.p < SIGNIFICANCE)
    }

    /// Each text with hits, and its score. One without has the score 0, and equal rates have equal scores.
    fn scores(&self, hits: &[(usize, u64)], words: &[u64]) -> Vec<(usize, f64)> {
        let placed = hits.iter().filter(|(text, hits)| *hits > 0 && self.step_of(*text).is_some());
        let mut rates: Vec<(usize, f64)> =
            placed.map(|(text, hits)| (*text, *hits as f64 / words[*text] as f64)).collect();
        rates.sort_by(|(_, one), (_, other)| one.total_cmp(other));

        let mut below = (self.texts() - rates.len()) as f64 / 2.0;
        for equal in rates.chunk_by_mut(|(_, one), (_, other)| one == other) {
            let score = rounded((below + equal.len() as f64 / 2.0) / self.texts() as f64);
            below += equal.len() as f64;
            equal.iter_mut().for_each(|(_, rate)| *rate = score);
        }
        rates
    }

    fn trend(&self, excesses: &[f64], scores: &[Scores]) -> Finding {
        let drift: f64 = excesses.iter().zip(&self.times).map(|(excess, time)| excess * time).sum();
        let p = self.chance_of(drift.abs(), scores, |step| self.times[step] * drift.signum());

        let last = self.times.len() - 1;
        let middle = self.times.partition_point(|time| *time < 0.5).clamp(1, last);
        let (direction, steps) =
            if drift > 0.0 { (Direction::Rises, middle..last + 1) } else { (Direction::Falls, 0..middle) };
        Finding { direction, steps, p }
    }

    /// By Poisson's log-likelihood, which costs little.
    fn likeliest_peak(&self, observed: &[f64], expected: &[f64]) -> Option<Range<usize>> {
        let surprise = |steps: &Range<usize>| {
            let [observed, expected] = [observed, expected].map(|all| all[steps.clone()].iter().sum::<f64>());
            if observed > expected {
                observed * (observed / expected).ln() - (observed - expected)
            } else {
                0.0
            }
        };
        let surprises = self.periods.iter().map(|steps| (surprise(steps), steps));
        surprises.max_by(|(one, _), (other, _)| one.total_cmp(other)).map(|(_, steps)| steps.clone())
    }

    /// Bounds the probability that the weighted scores are this far above their mean, if each stratum's texts are in random order.
    fn chance_of(&self, excess: f64, scores: &[Scores], weight_of: impl Fn(usize) -> f64) -> f64 {
        let mut strata = Vec::new();
        for (scores, texts) in scores.iter().zip(&self.strata) {
            let all: f64 = texts.iter().sum();
            let shares = texts.iter().enumerate().filter(|(_, texts)| **texts > 0.0);
            let mut weights = tally(shares.map(|(step, texts)| (weight_of(step), texts / all)));
            let mean: f64 = weights.iter().map(|(weight, share)| weight * share).sum();
            weights.iter_mut().for_each(|(weight, _)| *weight -= mean);
            strata.push((&scores.centred, weights));
        }

        // Drawing without replacement widens the sum by this factor, since the weights cannot all be alike.
        let texts = self.texts() as f64;
        tail(&strata, excess * ((texts - strata.len() as f64) / texts).sqrt())
    }
}

impl Scores {
    /// The other texts have the score 0.
    fn of(with_hits: &[f64], texts: f64) -> Scores {
        let mean = with_hits.iter().sum::<f64>() / texts;
        let without_hits = (-mean, texts - with_hits.len() as f64);
        Scores {
            mean,
            centred: tally(with_hits.iter().map(|score| (score - mean, 1.0)).chain([without_hits])),
        }
    }
}

/// Bounds the probability that the sum of each score times a random weight of its stratum reaches `observed`.
///
/// Scores are counted by texts, and weights by their probabilities. Both have the mean 0.
fn tail(strata: &[(&Weighted, Weighted)], observed: f64) -> f64 {
    let log_bound = |exponent: f64| {
        let mut sum = -exponent * observed;
        for (scores, weights) in strata {
            for (score, texts) in *scores {
                // Taking out the largest term keeps the others from overflowing.
                let largest =
                    weights.iter().map(|(weight, _)| exponent * score * weight).fold(f64::MIN, f64::max);
                let terms =
                    weights.iter().map(|(weight, share)| share * (exponent * score * weight - largest).exp());
                sum += texts * (largest + terms.sum::<f64>().ln());
            }
        }
        sum
    };

    // The bound is convex in its exponent.
    let mut high = EXPONENTS.start;
    while high < EXPONENTS.end && log_bound(2.0 * high) < log_bound(high) {
        high *= 2.0;
    }
    let mut range = high / 2.0..high * 2.0;
    for _ in 0..NARROWINGS {
        let third = (range.end - range.start) / 3.0;
        if log_bound(range.start + third) < log_bound(range.end - third) {
            range.end -= third;
        } else {
            range.start += third;
        }
    }
    log_bound(range.start).exp().min(1.0)
}
