//! A permutation test over texts: would the labels, dealt out at random, show as strong an effect?
//!
//! Words come in bursts, so tests that take each hit for independent evidence claim too much. This one assumes nothing about the texts. It
//! compares the strongest peak with the strongest of each permutation (Westfall and Young), so trying many needs no correction.

use super::headline::{Sample, has_higher_rate, sum};
use crate::{Budget, Error};
use base::rng::Rng;
use measures::Part;
use std::ops::Range;

pub const SIGNIFICANCE: f64 = 0.05;

const PERMUTATIONS: usize = 399;
const SEED: u64 = 1;

/// More texts are shuffled only once, and then dealt out in [`Pieces`].
const SHUFFLED_TEXTS_MAX: usize = 10_000;
const PIECES: usize = 2048;

/// With fewer steps, a rise says no more than a peak, and a run of steps no more than one.
const TREND_STEPS_MIN: usize = 3;
const RUN_STEPS_MIN: usize = 6;
/// Runs of steps begin and end at this many places.
const BORDERS_MAX: usize = 16;

/// A peak near one end tilts the whole line. It is a rise or fall only if that is at least this strong, relative to the peak.
const TREND_SHARE_MIN: f64 = 0.6;
/// The same for a peak that is over before that end.
const TREND_SHARE_BESIDE_SPIKE_MIN: f64 = 0.95;

/// One in this many of the texts with hits counts no more than the next highest.
const OUTLIER_RATIO: usize = 20;

pub enum Effect {
    Rise,
    Fall,
    /// These steps have more than the others.
    Peak(Range<usize>),
}

/// Returns the effect, if it is significant.
pub fn test(samples: &[Sample<'_>], is_ordered: bool, budget: &dyn Budget) -> Result<Option<Effect>, Error> {
    let design = Design::new(samples, is_ordered);
    let mut scores = scores(samples);
    let observed = design.measure(design.sums(&scores));

    // A trend and a peak share the level. The observed labels count as one of the permutations.
    let claims = if design.has_trend { 2.0 } else { 1.0 };
    let rivals_max = (SIGNIFICANCE / claims * (PERMUTATIONS + 1) as f64).round() as usize - 1;
    let is_rival = |shuffled: f64, observed: f64| usize::from(shuffled >= observed - 1e-9);

    // Sorted, the result does not depend on the order of a step's texts.
    scores.sort_by(f64::total_cmp);
    let mut rng = Rng::from_u64(SEED);
    let mut pieces = (scores.len() > SHUFFLED_TEXTS_MAX).then(|| Pieces::new(&mut scores, &mut rng));
    let mut trend_rivals = 0;
    let mut peak_rivals = 0;
    for _ in 0..PERMUTATIONS {
        budget.checkpoint()?;
        let shuffled = if let Some(pieces) = &mut pieces {
            design.measure(pieces.deal(&design.starts, &mut rng).into_iter())
        } else {
            rng.shuffle(&mut scores);
            design.measure(design.sums(&scores))
        };
        trend_rivals += is_rival(shuffled.trend.abs(), observed.trend.abs());
        peak_rivals += is_rival(shuffled.peak, observed.peak);
        if trend_rivals.min(peak_rivals) > rivals_max {
            return Ok(None);
        }
    }

    // The table shows pooled rates, which a headline must not contradict.
    let is_above = |steps: Range<usize>| has_higher_rate(pooled(&samples[steps]), pooled(samples));
    let half = samples.len() / 2;
    let is_rise = observed.trend > 0.0;
    let has_trend = trend_rivals <= rivals_max
        && is_above(if is_rise { samples.len() - half..samples.len() } else { 0..half });
    let has_peak = peak_rivals <= rivals_max && is_above(observed.steps.clone());

    let reaches_end = if is_rise { observed.steps.end == samples.len() } else { observed.steps.start == 0 };
    let share_min = if reaches_end { TREND_SHARE_MIN } else { TREND_SHARE_BESIDE_SPIKE_MIN };
    if has_trend && (!has_peak || observed.trend.abs() >= share_min * observed.peak) {
        return Ok(Some(if is_rise { Effect::Rise } else { Effect::Fall }));
    }
    Ok(has_peak.then_some(Effect::Peak(observed.steps)))
}

fn pooled(samples: &[Sample<'_>]) -> Part {
    sum(&samples.iter().map(|sample| sum(&sample.texts)).collect::<Vec<_>>())
}

/// How far each text is above the hits that its length predicts. The scores add up to 0.
///
/// This is the score of a negative binomial model: a short text counts by its hits, and a long one by its rate.
fn scores(samples: &[Sample<'_>]) -> Vec<f64> {
    let texts = || samples.iter().flat_map(|sample| &sample.texts);
    let number: usize = samples.iter().map(|sample| sample.texts.len()).sum();
    let all = pooled(samples);
    let score = |text: &Part| {
        let expected = all.hits as f64 * text.words as f64 / all.words as f64;
        (text.hits as f64 - expected) / (1.0 + expected)
    };

    // One burst would be the peak of every permutation, and hide what the other texts agree on.
    let mut ranked = Vec::with_capacity(number);
    texts().for_each(|text| ranked.push(score(text)));
    let outliers = texts().filter(|text| text.hits > 0).count().div_ceil(OUTLIER_RATIO);
    let (_, &mut ceiling, _) =
        ranked.select_nth_unstable_by(outliers.min(number - 1), |one, other| other.total_cmp(one));

    let mut scores = ranked;
    scores.clear();
    texts().for_each(|text| scores.push(score(text).min(ceiling)));
    let mean = scores.iter().sum::<f64>() / number as f64;
    scores.iter_mut().for_each(|score| *score -= mean);
    scores
}

/// Shuffled scores, cut into pieces. Any order of those is again a random permutation, and takes a time that does not grow with the texts.
struct Pieces {
    /// The sum of the scores before each, and at last of all.
    before: Vec<f64>,
    pieces: Vec<Range<usize>>,
}

impl Pieces {
    fn new(scores: &mut [f64], rng: &mut Rng) -> Pieces {
        rng.shuffle(scores);
        let mut sum = 0.0;
        let mut before = vec![sum];
        before.extend(scores.iter().map(|score| {
            sum += score;
            sum
        }));

        let start = |piece: usize| (piece as u64 * scores.len() as u64 / PIECES as u64) as usize;
        Pieces { before, pieces: (0..PIECES).map(|piece| start(piece)..start(piece + 1)).collect() }
    }

    /// The sum of each step's scores in a new order.
    fn deal(&mut self, starts: &[usize], rng: &mut Rng) -> Vec<f64> {
        for last in (1..PIECES).rev() {
            self.pieces.swap(last, rng.below(last as u64 + 1) as usize);
        }
        let mut pieces = self.pieces.iter().cloned();
        let mut rest = 0..0;

        let mut sums = Vec::with_capacity(starts.len());
        for step in starts.windows(2) {
            let mut missing = step[1] - step[0];
            let mut sum = 0.0;
            while missing > 0 {
                if rest.is_empty() {
                    rest = pieces.next().expect("the steps have as many texts as the pieces");
                }
                let taken = missing.min(rest.len());
                sum += self.before[rest.start + taken] - self.before[rest.start];
                rest.start += taken;
                missing -= taken;
            }
            sums.push(sum);
        }
        sums
    }
}

struct Design {
    /// The number of texts before each step, and at last of all.
    starts: Vec<usize>,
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
    fn new(samples: &[Sample<'_>], is_ordered: bool) -> Design {
        let steps = samples.len();
        let mut starts = vec![0];
        for sample in samples {
            starts.push(starts[starts.len() - 1] + sample.texts.len());
        }
        let texts = starts[steps] as f64;

        let mut runs: Vec<Range<usize>> = (0..steps).map(|step| step..step + 1).collect();
        if is_ordered && steps >= RUN_STEPS_MIN {
            let borders = || (0..steps).step_by(steps.div_ceil(BORDERS_MAX)).chain([steps]);
            runs.extend(
                borders().flat_map(|start| borders().map(move |end| start..end)).filter(|run| run.len() > 1),
            );
        }
        // Some text is always the highest, so one alone proves nothing.
        let candidates = runs.into_iter().filter_map(|run| {
            let own = (starts[run.end] - starts[run.start]) as f64;
            (own > 1.0 && own < texts).then(|| (run, (own * (1.0 - own / texts)).sqrt().recip()))
        });

        let has_trend = is_ordered && steps >= TREND_STEPS_MIN;
        let sizes =
            || samples.iter().enumerate().map(|(step, sample)| (step as f64, sample.texts.len() as f64));
        let middle = sizes().map(|(step, size)| step * size).sum::<f64>() / texts;
        let spread = sizes().map(|(step, size)| (step - middle).powi(2) * size).sum::<f64>().sqrt();
        let slope = sizes().map(|(step, _)| if has_trend { (step - middle) / spread } else { 0.0 }).collect();
        Design { candidates: candidates.collect(), starts, has_trend, slope }
    }

    /// Of the scores of each step.
    fn sums(&self, scores: &[f64]) -> impl Iterator<Item = f64> {
        self.starts.windows(2).map(|step| scores[step[0]..step[1]].iter().sum())
    }

    fn measure(&self, sums: impl Iterator<Item = f64>) -> Statistics {
        let mut found = Statistics { trend: 0.0, peak: 0.0, steps: 0..0 };
        let mut before = vec![0.0; self.starts.len()];
        for (step, (weight, own)) in self.slope.iter().zip(sums).enumerate() {
            before[step + 1] = before[step] + own;
            found.trend += own * weight;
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
