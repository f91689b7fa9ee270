//! A permutation test over texts: would the labels, dealt out at random, show as strong an effect?
//!
//! Words come in bursts, so tests that take each hit for independent evidence claim too much. This one deals out whole texts. It
//! compares the strongest peak with the strongest of each permutation (Westfall and Young), so trying many needs no correction.

use super::deck::decks;
use super::headline::{has_higher_rate, sum};
use crate::chance::SIGNIFICANCE;
use crate::chance::strata::{Score, Strata, Stratum, Test};
use base::rng::Rng;
use corpus::{Budget, Error};
use measures::Part;
use std::ops::Range;

const PERMUTATIONS: usize = 399;

/// With fewer steps, a rise says no more than a peak, and a run of steps no more than one.
const TREND_STEPS_MIN: usize = 3;
const RUN_STEPS_MIN: usize = 6;
/// Runs of steps begin and end at this many places.
const BORDERS_MAX: usize = 16;

/// A peak near one end tilts the whole line. It is a rise or fall only if that is at least this strong, relative to the peak.
const TREND_SHARE_MIN: f64 = 0.6;
/// The same for a peak that is over before that end.
const TREND_SHARE_BESIDE_SPIKE_MIN: f64 = 0.95;

/// A sum that varies less among permutations is constant, apart from rounding.
const VARIANCE_MIN: f64 = 1e-12;

pub enum Effect {
    Rise,
    Fall,
    /// These steps have more than the others.
    Peak(Range<usize>),
}

/// Returns the effect, if it is significant. `hits` has the texts with the word, and `shown` the figures that the table has for each step.
pub fn test(
    strata: &Strata,
    hits: &[(usize, u64)],
    shown: &[Part],
    is_ordered: bool,
    budget: &dyn Budget,
) -> Result<Option<Effect>, Error> {
    let scores = strata.scores(hits, Test::Permutations);
    let design = Design::new(strata, &scores, is_ordered);
    let mut sums = strata.observed(&scores);
    let observed = design.measure(&sums);

    // A trend and a peak share the level. The observed labels count as one of the permutations.
    let claims = if design.has_trend { 2.0 } else { 1.0 };
    let rivals_max = (SIGNIFICANCE / claims * (PERMUTATIONS + 1) as f64).round() as usize - 1;
    let is_rival = |shuffled: f64, observed: f64| usize::from(shuffled >= observed - 1e-9);

    // With one seed for all data, the luck of its permutations would be the same for every word.
    let seed = sums.iter().fold(0_u64, |seed, sum| seed.rotate_left(7).wrapping_add(sum.to_bits()));
    let mut rng = Rng::from_u64(seed);
    let mut decks = decks(strata, &scores, &mut rng);
    let mut trend_rivals = 0;
    let mut peak_rivals = 0;
    for _ in 0..PERMUTATIONS {
        budget.checkpoint()?;
        sums.fill(0.0);
        decks.iter_mut().for_each(|deck| deck.deal(&mut sums, &mut rng));

        let shuffled = design.measure(&sums);
        trend_rivals += is_rival(shuffled.trend.abs(), observed.trend.abs());
        peak_rivals += is_rival(shuffled.peak, observed.peak);
        if trend_rivals.min(peak_rivals) > rivals_max {
            return Ok(None);
        }
    }

    // The table shows pooled rates, which a headline must not contradict.
    let is_above = |steps: Range<usize>| has_higher_rate(sum(&shown[steps]), sum(shown));
    let half = shown.len() / 2;
    let is_rise = observed.trend > 0.0;
    let has_trend = trend_rivals <= rivals_max
        && is_above(if is_rise { shown.len() - half..shown.len() } else { 0..half });
    let has_peak = peak_rivals <= rivals_max && is_above(observed.steps.clone());

    let reaches_end = if is_rise { observed.steps.end == shown.len() } else { observed.steps.start == 0 };
    let share_min = if reaches_end { TREND_SHARE_MIN } else { TREND_SHARE_BESIDE_SPIKE_MIN };
    if has_trend && (!has_peak || observed.trend.abs() >= share_min * observed.peak) {
        return Ok(Some(if is_rise { Effect::Rise } else { Effect::Fall }));
    }
    Ok(has_peak.then_some(Effect::Peak(observed.steps)))
}

struct Design {
    /// The mean sum of each step among permutations.
    expected: Vec<f64>,
    has_trend: bool,
    /// The weight of each step in the trend.
    slope: Vec<f64>,
    /// The steps and runs that may be a peak, each with the factor that standardises its sum.
    candidates: Vec<(Range<usize>, f64)>,
}

/// Both have the same standard deviation among permutations.
struct Statistics {
    trend: f64,
    peak: f64,
    steps: Range<usize>,
}

impl Design {
    fn new(strata: &Strata, scores: &[Vec<Score>], is_ordered: bool) -> Design {
        let steps = strata.steps();
        let mut runs: Vec<Range<usize>> = (0..steps).map(|step| step..step + 1).collect();
        if is_ordered && steps >= RUN_STEPS_MIN {
            let borders = || (0..steps).step_by(steps.div_ceil(BORDERS_MAX)).chain([steps]);
            runs.extend(
                borders().flat_map(|start| borders().map(move |end| start..end)).filter(|run| run.len() > 1),
            );
        }
        // Some text is always the highest, so one alone proves nothing.
        runs.retain(|run| strata.before[run.end] - strata.before[run.start] > 1);

        // The strata are shuffled independently, so their variances add up.
        let mut run_variances = vec![0.0; runs.len()];
        let mut trend_variance = 0.0;
        for (stratum, scores) in strata.each.iter().zip(scores).filter(|(_, scores)| !scores.is_empty()) {
            let variance = score_variance(stratum, scores);
            trend_variance += variance * squared_distances(stratum);

            let mut before = vec![0; steps + 1];
            stratum.cells.iter().for_each(|(step, texts)| before[step + 1] = *texts);
            (0..steps).for_each(|step| before[step + 1] += before[step]);
            for (run, sum) in runs.iter().zip(&mut run_variances) {
                let own = (before[run.end] - before[run.start]) as f64;
                *sum += variance * own * (1.0 - own / stratum.texts as f64);
            }
        }

        let has_trend = is_ordered && steps >= TREND_STEPS_MIN && trend_variance > VARIANCE_MIN;
        let factor = if has_trend { trend_variance.sqrt().recip() } else { 0.0 };
        let varying = runs.into_iter().zip(run_variances).filter(|(_, variance)| *variance > VARIANCE_MIN);
        Design {
            expected: strata.expected(scores),
            has_trend,
            slope: (0..steps).map(|step| step as f64 * factor).collect(),
            candidates: varying.map(|(run, variance)| (run, variance.sqrt().recip())).collect(),
        }
    }

    /// Takes the sum of the scores in each step.
    fn measure(&self, sums: &[f64]) -> Statistics {
        let mut found = Statistics { trend: 0.0, peak: 0.0, steps: 0..0 };
        let mut before = vec![0.0; sums.len() + 1];
        for (step, sum) in sums.iter().enumerate() {
            let excess = sum - self.expected[step];
            before[step + 1] = before[step] + excess;
            found.trend += excess * self.slope[step];
        }

        for (run, factor) in &self.candidates {
            let peak = (before[run.end] - before[run.start]) * factor;
            if peak > found.peak {
                found.peak = peak;
                found.steps = run.clone();
            }
        }
        found
    }
}

/// The sample variance among all texts of a stratum, including those without hits.
fn score_variance(stratum: &Stratum, scores: &[Score]) -> f64 {
    let mean = stratum.mean(scores);
    let with_hits: f64 = scores.iter().map(|score| (score.value - mean).powi(2)).sum();
    let without_hits = (stratum.texts - scores.len()) as f64 * mean.powi(2);
    (with_hits + without_hits) / (stratum.texts - 1).max(1) as f64
}

/// The sum of the squared distances of a stratum's texts from their mean step.
fn squared_distances(stratum: &Stratum) -> f64 {
    let cells = || stratum.cells.iter().map(|(step, texts)| (*step as f64, *texts as f64));
    let middle = cells().map(|(step, texts)| step * texts).sum::<f64>() / stratum.texts as f64;
    cells().map(|(step, texts)| (step - middle).powi(2) * texts).sum()
}
