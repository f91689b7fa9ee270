//! Says what a trend shows, and nothing that chance explains.
//!
//! If a word were equally frequent everywhere, each hit would fall into a sample with the probability of that sample's share of
//! the words. The test is exact, and all possible claims share a significance level of 0.05 (Bonferroni).

use crate::fields::number_of;
use crate::parts::FRONT_MATTER;
use crate::report::counted;
use measures::Part;

const SIGNIFICANCE: f64 = 0.05;
/// The share of it for each half of a period.
const HALF_SIGNIFICANCE: f64 = 0.0125;
/// The share for all other runs of steps together.
const PERIOD_SIGNIFICANCE: f64 = 0.005;
/// With fewer steps, the halves say no more than the steps.
const HALVED_STEPS_MIN: usize = 6;

/// The texts of one step or group. All have words.
pub struct Sample<'a> {
    pub name: &'a str,
    pub texts: Vec<Part>,
}

/// What the samples are.
pub struct Axis<'a> {
    pub field: Option<&'a str>,
    pub has_parts: bool,
    pub is_ordered: bool,
    /// Whether texts with words were left out.
    pub is_partial: bool,
}

/// A verb, and what follows it.
pub type Finding = (&'static str, String);

const PEAK: &str = "is most frequent";

fn sum(parts: &[Part]) -> Part {
    Part { words: parts.iter().map(|it| it.words).sum(), hits: parts.iter().map(|it| it.hits).sum() }
}

impl Axis<'_> {
    pub fn find(&self, samples: &[Sample<'_>]) -> Finding {
        let sums: Vec<Part> = samples.iter().map(|sample| sum(&sample.texts)).collect();
        let all = sum(&sums);
        let scope = if self.is_partial { " in the texts shown" } else { "" };
        if all.hits == 0 {
            return ("does not", format!("occur{scope}"));
        } else if sums.len() == 1 {
            return ("occurs", counted(all.hits, "time") + scope);
        }
        // A title page or a table of contents does not count as a peak.
        let is_body = |sample: &&Sample<'_>| !(self.has_parts && sample.name.ends_with(FRONT_MATTER));
        let (samples, sums): (Vec<_>, Vec<Part>) =
            samples.iter().zip(sums).filter(|(sample, _)| is_body(sample)).unzip();
        let all = sum(&sums);
        if all.hits == 0 {
            return ("occurs", "only in the front matter".into());
        }
        let has_halves = self.is_ordered && sums.len() >= HALVED_STEPS_MIN;
        let threshold = ((SIGNIFICANCE
            - if has_halves { 2.0 * HALF_SIGNIFICANCE + PERIOD_SIGNIFICANCE } else { 0.0 })
            / sums.len() as f64)
            .ln();
        let clumping = overdispersion(samples.iter().map(|sample| &sample.texts[..]));
        // Many texts that agree are evidence too, however much a few of them clump.
        let chance = |(part, by_ranks): (&Part, f64)| {
            ln_chance(*part, all, clumping).min(by_ranks.max(ln_chance(*part, all, 1.0)))
        };
        let chances: Vec<f64> = sums.iter().zip(ln_rank_chances(&samples)).map(chance).collect();
        let scaled = |one: usize, other: usize| u128::from(sums[one].hits) * u128::from(sums[other].words);
        let by_rate = |one: &usize, other: &usize| scaled(*one, *other).cmp(&scaled(*other, *one));
        let top = (0..sums.len()).max_by(by_rate).unwrap_or_default();
        if chances[top] < threshold
            && (0..sums.len()).all(|other| other == top || by_rate(&other, &top).is_lt())
        {
            return (PEAK, self.place(samples[top]));
        }
        // A few hits in a short text can have the highest rate, without hiding a real peak.
        let surest = (0..sums.len()).min_by(|one, other| chances[*one].total_cmp(&chances[*other]));
        if let Some(surest) = surest.filter(|at| chances[*at] < threshold) {
            return ("stands out", self.place(samples[surest]));
        }
        let halves = <[_; 2]>::from(sums.split_at(sums.len() / 2));
        let middle = self.label(samples[sums.len() / 2].name);
        let period = has_halves.then(|| surest_period(&sums, clumping)).flatten();
        let clumping = clumping.max(overdispersion(halves.into_iter()));
        match halves.map(|half| has_halves && ln_chance(sum(half), all, clumping) < HALF_SIGNIFICANCE.ln()) {
            [true, _] => ("is more frequent", format!("before {middle}")),
            [_, true] => ("is more frequent", format!("from {middle} on")),
            _ if self.is_ordered => match period.map(|ends| ends.map(|at| self.label(samples[at].name))) {
                Some([first, last]) => ("is more frequent", format!("from {first} to {last}")),
                None => ("has no", "clear peak".into()),
            },
            _ => (
                "shows no",
                format!(
                    "clear lead for any {}",
                    self.field.unwrap_or(if self.has_parts { "part" } else { "text" }).to_lowercase()
                ),
            ),
        }
    }

    /// A year explains itself, but a 5 does not.
    fn label(&self, name: &str) -> String {
        match self.field.filter(|_| number_of(name).is_some_and(|number| number.abs() < 1000.0)) {
            Some(field) => format!("{field} {name}"),
            None => name.to_owned(),
        }
    }

    fn place(&self, Sample { name, texts }: &Sample<'_>) -> String {
        match self.field.is_some() && number_of(name).is_none() {
            true if texts.iter().filter(|text| text.hits > 0).count() == 1 => format!("in one {name} text"),
            true => format!("in the {name} texts"),
            false => format!("in {}", self.label(name)),
        }
    }
}

/// The first and last step of the run with the clearest excess, unless chance explains it. Runs end at up to 50 borders.
fn surest_period(sums: &[Part], clumping: f64) -> Option<[usize; 2]> {
    let all = sum(sums);
    let borders = (0..sums.len()).step_by(sums.len().div_ceil(50)).chain([sums.len()]);
    let runs: Vec<_> = borders
        .clone()
        .flat_map(|end| borders.clone().filter(move |start| start + 1 < end).map(move |start| (start, end)))
        .collect();
    let chances = runs.iter().map(|&(start, end)| {
        let clumping =
            clumping.max(overdispersion([&sums[..start], &sums[start..end], &sums[end..]].into_iter()));
        (ln_chance(sum(&sums[start..end]), all, clumping), [start, end - 1])
    });
    let (chance, ends) = chances.min_by(|one, other| one.0.total_cmp(&other.0))?;
    (chance < (PERIOD_SIGNIFICANCE / runs.len() as f64).ln()).then_some(ends)
}

/// Joins findings. Peaks come first, and share their verb, as do equal findings.
pub fn sentence(findings: &[(&str, Finding)]) -> String {
    let differ = findings.windows(2).any(|pair| pair[0].1 != pair[1].1);
    let (peaks, others): (Vec<_>, Vec<_>) =
        findings.iter().partition(|(_, (verb, _))| differ && *verb == PEAK);
    let clause = |(word, (verb, rest)): &(&str, Finding)| format!("“{word}” {verb} {rest}");
    let peaks = peaks.split_first().map(|(first, more)| {
        more.iter().fold(clause(first), |all, (word, (_, rest))| format!("{all}, “{word}” {rest}"))
    });
    let others = others.chunk_by(|one, next| one.1 == next.1).map(|same| {
        let [first @ .., before, (last, (verb, rest))] = same else { return clause(same[0]) };
        let words: Vec<_> = first.iter().chain([before]).map(|(word, _)| format!("“{word}”")).collect();
        let verb = verb.replace("is ", "are ").replace("has", "have").replace("does", "do");
        let verb = verb.split(' ').map(|word| word.trim_end_matches('s')).collect::<Vec<_>>().join(" ");
        format!("{} and “{last}” {verb} {rest}", words.join(", "))
    });
    peaks.into_iter().chain(others).collect::<Vec<_>>().join("; ")
}

/// How much more the texts within samples differ than independent hits would: Pearson's χ² per degree of freedom, at least 1.
/// One speech that repeats a word says little about its party.
fn overdispersion<'a>(samples: impl Iterator<Item = &'a [Part]>) -> f64 {
    let mut squares = 0.0;
    let mut freedom = 0;
    for (texts, all) in samples.map(|texts| (texts, sum(texts))).filter(|(_, all)| all.hits > 0) {
        let expected = |text: &Part| all.hits as f64 * text.words as f64 / all.words as f64;
        squares += texts
            .iter()
            .map(|text| (text.hits as f64 - expected(text)).powi(2) / expected(text))
            .sum::<f64>();
        freedom += texts.len() - 1;
    }
    (squares / freedom.max(1) as f64).max(1.0)
}

/// For each sample, the logarithm of the two-sided p of Wilcoxon's rank-sum test, if its texts have the higher rates. Otherwise 0.
fn ln_rank_chances(samples: &[&Sample<'_>]) -> Vec<f64> {
    let rate = |text: &Part| text.hits as f64 / text.words as f64;
    let mut rates: Vec<f64> = samples.iter().flat_map(|sample| &sample.texts).map(rate).collect();
    rates.sort_by(f64::total_cmp);
    let all = rates.len() as f64;
    // Centred on 0. Ties share their mean rank.
    let rank = |rate: f64| {
        ((rates.partition_point(|it| *it < rate) + rates.partition_point(|it| *it <= rate)) as f64 - all)
            / 2.0
    };
    let variance = rates.iter().map(|rate| rank(*rate).powi(2)).sum::<f64>() / all;
    let chance = |Sample { texts, .. }: &&Sample<'_>| {
        let own = texts.len() as f64;
        let z = texts.iter().map(rate).map(rank).sum::<f64>()
            / (variance * own * (all - own) / (all - 1.0)).sqrt();
        // The normal approximation needs enough texts, also with hits. This bounds its tails from above.
        match z > 1.0 && (texts.iter().filter(|text| text.hits > 0).count() as f64).min(all - own) >= 5.0 {
            true => -z * z / 2.0 - (z * std::f64::consts::FRAC_PI_2.sqrt()).ln(),
            false => 0.0,
        }
    };
    samples.iter().map(chance).collect()
}

/// The logarithm of the probability that at least so many hits fall into this part, if `clumping` hits count as one.
fn ln_chance(part: Part, all: Part, clumping: f64) -> f64 {
    let hits = (part.hits as f64 / clumping).floor();
    let trials = (all.hits as f64 / clumping).ceil();
    let share = part.words as f64 / all.words as f64;
    if hits <= trials * share {
        return 0.0;
    }
    let ways = ln_factorial(trials) - ln_factorial(hits) - ln_factorial(trials - hits);
    // The following terms, relative to the first. They fall quickly.
    let mut tail = 0.0;
    let mut term = 1.0;
    let mut more = hits;
    while term > 1e-12 {
        tail += term;
        term *= (trials - more) / (more + 1.0) * share / (1.0 - share);
        more += 1.0;
    }
    ways + hits * share.ln() + (trials - hits) * (1.0 - share).ln() + f64::ln(tail)
}

/// Stirling's series, where it is exact to nine digits.
fn ln_factorial(n: f64) -> f64 {
    match n < 20.0 {
        true => (2..=n as u32).map(f64::from).product::<f64>().ln(),
        false => {
            n * n.ln() - n + (std::f64::consts::TAU * n).ln() / 2.0 + 1.0 / (12.0 * n)
                - 1.0 / (360.0 * n.powi(3))
        }
    }
}
