//! Tests whether the order of the texts explains where a word is frequent.
//!
//! Words come in bursts, so the evidence is the [scores](Strata::scores) of texts, and not hits. The statistic is the sum of the scores,
//! weighted by time or by being in a period. After a correction for thousands of words, the probabilities are too small for permutations,
//! and a normal distribution is far off for rare words. Chernoff's bound on the tail suits both.

use super::Direction;
use crate::chance::SIGNIFICANCE;
use crate::chance::strata::{Score, Strata, Stratum, Test};
use std::collections::BTreeMap;
use std::ops::Range;

/// Scores are rounded to this many levels, and times to this many places, so that the bound costs the same for any number of texts.
const LEVELS: f64 = 64.0;
/// The search for the best exponent doubles it from the first of these to the last, and then narrows it down.
const EXPONENTS: Range<f64> = 1e-3..1e5;
const NARROWINGS: usize = 8;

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
    /// The logarithm of `p`, corrected for all words and periods. In a large table, `p` itself is 0 for all clear changes.
    pub ln_p: f64,
}

/// The places of the texts that are evidence.
pub struct Timeline {
    strata: Strata,
    /// Of each step, from 0 to 1.
    times: Vec<f64>,
    /// The runs of steps that can be a peak.
    periods: Vec<Range<usize>>,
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

/// Rounds the scores of a stratum to levels within their range, which is narrow for a frequent word in long texts.
fn round_scores(stratum: &Stratum, scores: &mut [Score]) {
    let [lowest, .., highest] = *scores else { return };
    let floor = if scores.len() < stratum.texts { 0.0 } else { lowest.value };
    let range = highest.value - floor;
    if range > 0.0 {
        scores
            .iter_mut()
            .for_each(|score| score.value = floor + rounded((score.value - floor) / range) * range);
    }
}

/// All scores of a stratum less their mean, each with its number of texts.
fn centred(stratum: &Stratum, scores: &[Score]) -> Weighted {
    let mean = stratum.mean(scores);
    let without_hits = (-mean, (stratum.texts - scores.len()) as f64);
    tally(scores.iter().map(|score| (score.value - mean, 1.0)).chain([without_hits]))
}

impl Timeline {
    pub fn new(strata: Strata) -> Timeline {
        let steps = strata.steps();
        let texts = strata.texts();
        let before = &strata.before;
        let times = before
            .windows(2)
            .map(|ends| rounded((ends[0] + ends[1]) as f64 / (2 * texts.max(1)) as f64))
            .collect();

        // Lengths of 1, 2, 4 and so on. Those of one length overlap by half, and none has more than half of the texts.
        let mut periods = Vec::new();
        for length in std::iter::successors(Some(1_usize), |length| Some(length * 2))
            .take_while(|length| *length < steps)
        {
            let last = steps - length;
            let starts = (0..last).step_by(length.div_ceil(2)).chain([last]);
            periods.extend(starts.map(|start| start..start + length));
        }
        periods.retain(|period| (1..=texts / 2).contains(&(before[period.end] - before[period.start])));
        Timeline { strata, times, periods }
    }

    fn share_of(&self, steps: &Range<usize>) -> f64 {
        (self.strata.before[steps.end] - self.strata.before[steps.start]) as f64 / self.strata.texts() as f64
    }

    /// `hits` has the texts with the word. It is one of this many `tested` ones.
    pub fn test(&self, hits: &[(usize, u64)], tested: usize) -> Option<Finding> {
        let strata = &self.strata;
        let mut scores = strata.scores(hits, Test::Bound);
        strata.each.iter().zip(&mut scores).for_each(|(stratum, scores)| round_scores(stratum, scores));
        let observed = strata.observed(&scores);
        let expected = strata.expected(&scores);
        let excesses: Vec<f64> =
            observed.iter().zip(&expected).map(|(observed, expected)| observed - expected).collect();

        let with_hits = strata.each.iter().zip(&scores).filter(|(_, scores)| !scores.is_empty());
        let scores: Vec<_> = with_hits.map(|(stratum, scores)| (stratum, centred(stratum, scores))).collect();
        if scores.is_empty() {
            return None;
        }

        // A rise, a fall, and all peaks together each get a third of the level.
        let correction = |tries: usize| (3.0 * tested as f64 * tries as f64).ln();
        let is_significant = |finding: &Finding| finding.ln_p < SIGNIFICANCE.ln();
        let mut best = self.trend(&excesses, &scores);
        best.ln_p += correction(1);
        if let Some(steps) = self.likeliest_peak(&observed, &expected) {
            let share = self.share_of(&steps);
            let sum: f64 = observed.iter().sum();
            let excess: f64 = excesses[steps.clone()].iter().sum();
            let ln_p = ln_chance(excess, &scores, |step| f64::from(steps.contains(&step)))
                + correction(self.periods.len());

            // A long period at either end is a step in a rise or fall.
            let is_at_end = (steps.start == 0 || steps.end == self.times.len()) && share >= LONG_PERIOD;
            if ln_p < best.ln_p && !(is_at_end && is_significant(&best)) {
                best = Finding { direction: Direction::Peaks, steps, ln_p };
            } else if share < LONG_PERIOD && excess >= BURST * sum {
                // Only the order of the texts is significant, but a word of the last month alone has not been rising.
                best = Finding { direction: Direction::Peaks, steps, ln_p: best.ln_p };
            }
        }
        Some(best).filter(is_significant)
    }

    fn trend(&self, excesses: &[f64], scores: &[(&Stratum, Weighted)]) -> Finding {
        let drift: f64 = excesses.iter().zip(&self.times).map(|(excess, time)| excess * time).sum();
        let ln_p = ln_chance(drift.abs(), scores, |step| self.times[step] * drift.signum());

        let last = self.times.len() - 1;
        let middle = self.times.partition_point(|time| *time < 0.5).clamp(1, last);
        let (direction, steps) =
            if drift > 0.0 { (Direction::Rises, middle..last + 1) } else { (Direction::Falls, 0..middle) };
        Finding { direction, steps, ln_p }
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
}

/// Bounds the logarithm of the probability that the weighted scores are this far above their mean, if each stratum's texts are in random
/// order. `scores` has the strata with hits, and their [`centred`] scores.
fn ln_chance(excess: f64, scores: &[(&Stratum, Weighted)], weight_of: impl Fn(usize) -> f64) -> f64 {
    let mut strata = Vec::new();
    for (stratum, scores) in scores {
        let all = stratum.texts as f64;
        let mut weights =
            tally(stratum.cells.iter().map(|(step, texts)| (weight_of(*step), *texts as f64 / all)));
        let mean: f64 = weights.iter().map(|(weight, share)| weight * share).sum();
        weights.iter_mut().for_each(|(weight, _)| *weight -= mean);
        strata.push((scores, weights));
    }

    // Drawing without replacement widens the sum by this factor, since the weights cannot all be alike.
    let texts = scores.iter().map(|(stratum, _)| stratum.texts).sum::<usize>() as f64;
    ln_tail(&strata, excess * ((texts - strata.len() as f64) / texts).sqrt())
}

/// Bounds the logarithm of the probability that the sum of each score times a random weight of its stratum reaches `observed`.
///
/// Scores are counted by texts, and weights by their probabilities. Both have the mean 0.
fn ln_tail(strata: &[(&Weighted, Weighted)], observed: f64) -> f64 {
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
    let mut lowest = log_bound(high);
    while high < EXPONENTS.end {
        let next = log_bound(2.0 * high);
        if next >= lowest {
            break;
        }
        high *= 2.0;
        lowest = next;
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
    log_bound(range.start.midpoint(range.end)).min(lowest).min(0.0)
}
