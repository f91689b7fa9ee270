//! Says what a trend shows, and nothing that chance explains.
//!
//! A claim about groups or periods needs the [permutation test](super::permutation). A peak in one text is a fact about that text alone.

use super::permutation::Effect;
use crate::chance::SIGNIFICANCE;
use crate::fields::number_of;
use crate::parts::FRONT_MATTER;
use crate::report::counted;
use measures::Part;

/// One step or group that has words.
pub struct Sample<'a> {
    pub name: &'a str,
    pub sum: Part,
}

/// What the samples are.
pub struct Axis<'a> {
    pub field: Option<&'a str>,
    pub has_dates: bool,
    pub has_parts: bool,
    pub is_ordered: bool,
    /// Whether texts with words were left out.
    pub is_partial: bool,
}

/// A verb, and what follows it.
pub type Finding = (&'static str, String);

const PEAK: &str = "is most frequent";

pub fn sum(parts: &[Part]) -> Part {
    Part { words: parts.iter().map(|it| it.words).sum(), hits: parts.iter().map(|it| it.hits).sum() }
}

pub fn has_higher_rate(one: Part, other: Part) -> bool {
    u128::from(one.hits) * u128::from(other.words) > u128::from(other.hits) * u128::from(one.words)
}

impl Axis<'_> {
    /// A title page or a table of contents does not count as a peak.
    pub fn is_front_matter(&self, name: &str) -> bool {
        self.has_parts && name.ends_with(FRONT_MATTER)
    }

    /// `test` gets the sums of the samples that are not front matter.
    pub fn find<E>(
        &self,
        mut samples: Vec<Sample<'_>>,
        test: impl FnOnce(&[Part]) -> Result<Option<Effect>, E>,
    ) -> Result<Finding, E> {
        let hits: u64 = samples.iter().map(|sample| sample.sum.hits).sum();
        let scope = if self.is_partial { " in the texts shown" } else { "" };
        if hits == 0 {
            return Ok(("does not", format!("occur{scope}")));
        } else if samples.len() == 1 {
            return Ok(("occurs", counted(hits, "time") + scope));
        }

        samples.retain(|sample| !self.is_front_matter(sample.name));
        let sums: Vec<Part> = samples.iter().map(|sample| sample.sum).collect();
        if sum(&sums).hits == 0 {
            return Ok(("occurs", "only in the front matter".into()));
        }

        let label = |at: usize| self.label(samples[at].name);
        let peak = |at: usize| {
            let is_highest =
                (0..sums.len()).all(|other| other == at || has_higher_rate(sums[at], sums[other]));
            (if is_highest { PEAK } else { "stands out" }, self.place(&samples[at]))
        };
        let span = |first: usize, last: usize| format!("from {} to {}", label(first), label(last));
        Ok(match test(&sums)? {
            Some(Effect::Rise) => ("rises", span(0, samples.len() - 1)),
            Some(Effect::Fall) => ("falls", span(0, samples.len() - 1)),
            Some(Effect::Peak(steps)) if steps.len() == 1 => peak(steps.start),
            Some(Effect::Peak(steps)) => ("is more frequent", span(steps.start, steps.end - 1)),
            None => self.lone_peak(&sums).map_or_else(|| self.nothing(), peak),
        })
    }

    /// Among texts or chapters, the one with more hits than an even spread explains (binomial test, Bonferroni's correction).
    fn lone_peak(&self, texts: &[Part]) -> Option<usize> {
        if self.field.is_some() {
            return None;
        }
        let all = sum(texts);
        let threshold = (SIGNIFICANCE / texts.len() as f64).ln();
        let unusual = (0..texts.len()).filter(|at| ln_chance(texts[*at], all) < threshold);
        unusual.reduce(|best, next| if has_higher_rate(texts[next], texts[best]) { next } else { best })
    }

    fn nothing(&self) -> Finding {
        if self.is_ordered {
            return ("has no", "clear peak".into());
        }
        let each = self.field.unwrap_or(if self.has_parts { "part" } else { "text" });
        ("shows no", format!("clear lead for any {}", each.to_lowercase()))
    }

    fn label(&self, name: &str) -> String {
        match self.field.filter(|_| !self.has_dates && needs_field(name)) {
            Some(field) => format!("{field} {name}"),
            None => name.to_owned(),
        }
    }

    fn place(&self, Sample { name, .. }: &Sample<'_>) -> String {
        if self.field.is_some() && !self.has_dates && number_of(name).is_none() {
            format!("in the {name} texts")
        } else {
            format!("in {}", self.label(name))
        }
    }
}

/// Whether a value says nothing without the name of its field. A year explains itself, but a 5 does not.
pub fn needs_field(value: &str) -> bool {
    number_of(value).is_some_and(|number| number.abs() < 1000.0)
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

/// The logarithm of the probability that at least so many hits fall into this part.
fn ln_chance(part: Part, all: Part) -> f64 {
    let hits = part.hits as f64;
    let trials = all.hits as f64;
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
