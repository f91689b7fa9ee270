//! The words that rise, fall or peak along a field, among all words of the texts.
//!
//! Word lists of the periods give the [`candidates`]. A search then finds those in each text, and [`evidence`] tests them. The correction
//! for chance is for all words, so choosing the candidates can only lose a story, and never invent one.

mod candidates;
mod evidence;
#[cfg(test)]
mod tests;

use crate::chance::copies;
use crate::chance::strata::Strata;
use crate::fields::Field;
use crate::report::{Block, counted, row};
use crate::trend::needs_field;
use crate::{Answer, Corpus, Error, ErrorKind, Options, Question, check_range};
use corpus::tasks::{Measure, Tally};
use corpus::{NONE, Texts};
use evidence::{Finding, Timeline};
use measures::per_million;
use serde::{Deserialize, Serialize};
use tables::{Cell, Sheet};
use words::Mode;

/// With fewer steps, nothing can rise or fall. It can only differ, which keywords show.
const STEPS_MIN: usize = 3;

/// As many lines as one chart can show.
const LEADING_MAX: usize = 4;

/// Find the words that rise, fall or peak over time
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Changes {
    /// A field of numbers or dates. Dates take a period, as in date:month
    #[cfg_attr(feature = "describe", arg(long, value_name = "FIELD"), param(example = "year"))]
    pub by: String,
    /// Number of words that rise, of those that fall, and of those that peak
    #[cfg_attr(feature = "describe", arg(long, visible_alias = "limit", value_name = "N", default_value_t = top()))]
    #[cfg_attr(feature = "describe", param(minimum = 1, maximum = 30, default = top))]
    #[serde(default = "top")]
    pub top: usize,
}

fn top() -> usize {
    5
}

impl Changes {
    /// Along this field, with the usual number of words.
    pub fn by(field: impl Into<String>) -> Changes {
        Changes { by: field.into(), top: top() }
    }
}

/// The words whose change chance does not explain.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct ChangeList {
    /// The word rules.
    pub mode: Mode,
    /// The field along which they change.
    pub by: String,
    /// The number of texts that have words and a place on the axis.
    pub texts: u64,
    /// The number of words for which `p` is corrected.
    pub words_tested: u64,
    /// The strongest evidence first.
    pub changes: Vec<ChangedWord>,
    /// What they show, in one sentence.
    pub headline: String,
}

/// How a word changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Direction {
    /// Later texts have it more often.
    Rises,
    /// Earlier texts have it more often.
    Falls,
    /// The texts of some neighbouring steps have it more often.
    Peaks,
}

impl Direction {
    /// As in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            Direction::Rises => "rises",
            Direction::Falls => "falls",
            Direction::Peaks => "peaks",
        }
    }
}

/// A word, and the period in which it is more frequent: its peak, or else about the later or the earlier half of the texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct ChangedWord {
    /// The word, as it is counted.
    pub word: String,
    /// How it changes.
    pub change: Direction,
    /// The first step of the period.
    pub from: String,
    /// Its last step.
    pub to: String,
    /// The word in that period.
    pub within: WordInPeriod,
    /// The word in all other texts.
    pub elsewhere: WordInPeriod,
    /// At most the probability that any of the tested words would show such a change if the texts were in random order. It is 0 if it
    /// is too small for a number.
    pub p: f64,
}

/// How often some texts have a word.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct WordInPeriod {
    /// The number of texts.
    pub texts: u64,
    /// Those of them that have the word.
    pub mentions: u64,
    /// Their number of words.
    pub total: u64,
    /// The word's frequency.
    pub hits: u64,
}

impl ChangedWord {
    /// `2016-06`, or `1895 to 1918`.
    pub fn period(&self) -> String {
        if self.from == self.to { self.from.clone() } else { format!("{} to {}", self.from, self.to) }
    }

    /// `rises`, `peaks in 2016-06` or `peaks in act 3`.
    fn verb(&self, by: &str) -> String {
        let mut period = self.period();
        // After a colon comes a period of dates, or a way to read the values.
        if needs_field(&self.from) && !by.contains(':') {
            period = format!("{by} {period}");
        }

        match self.change {
            Direction::Peaks if self.from == self.to => format!("peaks in {period}"),
            Direction::Peaks => format!("peaks from {period}"),
            Direction::Rises | Direction::Falls => self.change.as_str().to_owned(),
        }
    }
}

/// A value of the field, with the indexes of its texts.
type Step = (String, Vec<usize>);

impl Question for Changes {
    type Answer = ChangeList;
    const NAME: &str = "changes";
    const OPERATION: &str = "list_changes";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "length"];
    const QUOTES_TEXTS: bool = false;
    const HIDES_WORDS: bool = true;

    fn check(&self, _: Mode) -> Result<(), Error> {
        check_range("top", self.top, 1..=candidates::OF_EACH_KIND)
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<ChangeList, Error> {
        corpus.check_rereadable()?;
        let texts = corpus.texts()?;
        let steps = self.steps(corpus, texts.len())?;

        // The words of much repeated posts would take the places of all other candidates.
        let placed: Vec<&[usize]> = steps.iter().map(|(_, texts)| texts.as_slice()).collect();
        let step_of = copies::leave_out(texts, &placed, true);
        let mut originals: Vec<Vec<usize>> = placed.iter().map(|texts| texts.to_vec()).collect();
        originals.iter_mut().for_each(|texts| texts.retain(|text| step_of[*text] != NONE));
        let candidates = candidates::find(corpus, &originals, options)?;

        let syntax = options.syntax(corpus);
        let mut tally = Tally::new(Measure::Always);
        for word in &candidates.words {
            tally.add_words(syntax.forms_of(word.as_bytes()).iter().map(Vec::as_slice));
        }
        let tallied = corpus.run(&tally)?;
        let sizes = tallied.sizes(corpus)?;
        let figures = Figures::new(&steps, texts, sizes);
        let with_words = step_of.iter().zip(sizes).map(|(step, words)| if *words > 0 { *step } else { NONE });
        let timeline = Timeline::new(Strata::new(steps.len(), with_words.collect(), sizes.to_vec()));

        let mut found = Vec::new();
        for (word, hits) in candidates.words.iter().zip(&tallied.hits) {
            corpus.budget().checkpoint()?;
            let Some(finding) = timeline.test(hits, candidates.tested) else { continue };

            // The figures include copies, which can outweigh the evidence. A headline must not contradict its row.
            let word = figures.describe(word, hits, &finding);
            let rate = |side: WordInPeriod| side.hits as f64 / side.total.max(1) as f64;
            if rate(word.within) > rate(word.elsewhere) {
                found.push((finding.ln_p, word));
            }
        }

        let mut list = ChangeList {
            mode: corpus.mode(),
            by: self.by.clone(),
            texts: figures.sizes.iter().map(|step| step.texts).sum(),
            words_tested: candidates.tested as u64,
            changes: Vec::new(),
            headline: String::new(),
        };
        list.changes = self.strongest(found);
        list.headline = list.in_one_sentence();
        Ok(list)
    }

    fn report<'a>(&self, list: &'a ChangeList) -> Result<Vec<Block<'a>>, Error> {
        let mut report = vec![Block::Line(list.headline.clone()), Block::Gap];
        if !list.changes.is_empty() {
            report.extend([Block::Table(list.sheet(), vec![0, 0, 0, 0, 0, 0, 0, 0, 4]), Block::Gap]);
        }
        report.push(Block::Note(list.method()));
        Ok(report)
    }
}

impl Changes {
    /// The values that follow each other, in order. Steps without texts are left out.
    fn steps(&self, corpus: &Corpus<'_>, texts: usize) -> Result<Vec<Step>, Error> {
        let field = Field::read(corpus, &self.by)?;
        let mut steps = Vec::new();
        for (name, mut indexes) in field.groups() {
            indexes.retain(|at| field.places(*at));
            if let Some(name) = name.filter(|name| field.is_ordered(name) && !indexes.is_empty()) {
                steps.push((name, indexes));
            }
        }

        if steps.len() < STEPS_MIN {
            let message = format!("{} has fewer than {STEPS_MIN} values that follow each other", self.by);
            let hint = "use a field of numbers or dates, or a shorter period. Keywords compare other groups";
            return Err(ErrorKind::Invalid.error(message, hint));
        }
        let left_out = texts - steps.iter().map(|(_, texts)| texts.len()).sum::<usize>();
        if left_out > 0 {
            corpus.warn(format!(
                "left out: {} without a number or date in {}",
                counted(left_out as u64, "text"),
                self.by
            ));
        }
        Ok(steps)
    }

    /// Takes each change with the logarithm of its `p`.
    fn strongest(&self, mut found: Vec<(f64, ChangedWord)>) -> Vec<ChangedWord> {
        found.sort_by(|one, other| one.0.total_cmp(&other.0).then_with(|| one.1.word.cmp(&other.1.word)));
        let mut kept = [0; 3];
        found.retain(|(_, word)| {
            kept[word.change as usize] += 1;
            kept[word.change as usize] <= self.top
        });
        found.into_iter().map(|(_, word)| word).collect()
    }
}

/// What the table shows. It counts all texts that have words, including copies.
struct Figures<'a> {
    steps: &'a [Step],
    step_of: Vec<u32>,
    /// The texts and words of each step.
    sizes: Vec<WordInPeriod>,
}

impl<'a> Figures<'a> {
    fn new(steps: &'a [Step], texts: &Texts, lengths: &[u64]) -> Figures<'a> {
        let step_of = texts.classes(steps.iter().map(|(_, texts)| texts)).of_texts;
        let mut sizes = vec![WordInPeriod::default(); steps.len()];
        for (step, words) in step_of.iter().zip(lengths).filter(|(step, _)| **step != NONE) {
            sizes[*step as usize].texts += u64::from(*words > 0);
            sizes[*step as usize].total += words;
        }
        Figures { steps, step_of, sizes }
    }

    fn describe(&self, word: &str, hits: &[(usize, u64)], finding: &Finding) -> ChangedWord {
        let mut sides = [WordInPeriod::default(); 2];
        let side_of = |step: usize| usize::from(!finding.steps.contains(&step));
        for (step, size) in self.sizes.iter().enumerate() {
            sides[side_of(step)].texts += size.texts;
            sides[side_of(step)].total += size.total;
        }
        for (text, hits) in hits.iter().filter(|(text, _)| self.step_of[*text] != NONE) {
            let side = &mut sides[side_of(self.step_of[*text] as usize)];
            side.mentions += u64::from(*hits > 0);
            side.hits += hits;
        }

        let [within, elsewhere] = sides;
        let [from, to] = [finding.steps.start, finding.steps.end - 1].map(|step| self.steps[step].0.clone());
        ChangedWord {
            word: word.to_owned(),
            change: finding.direction,
            from,
            to,
            within,
            elsewhere,
            p: finding.ln_p.exp(),
        }
    }
}

impl ChangeList {
    /// The words of the headline: the strongest of each direction, and then the next strongest, up to four.
    pub fn leading(&self) -> Vec<&ChangedWord> {
        let is_first =
            |word: &ChangedWord| self.changes.iter().find(|it| it.change == word.change) == Some(word);
        let mut words: Vec<&ChangedWord> = self.changes.iter().collect();
        words.sort_by_key(|word| !is_first(word));
        words.truncate(LEADING_MAX);
        words
    }

    fn in_one_sentence(&self) -> String {
        if self.changes.is_empty() {
            return "No word changes more than chance would explain".to_owned();
        }
        let clause = |word: &ChangedWord| format!("“{}” {}", word.word, word.verb(&self.by));
        self.leading().into_iter().map(clause).collect::<Vec<_>>().join("; ")
    }

    /// How chance was ruled out, in one line.
    pub fn method(&self) -> String {
        format!(
            "p < 0.05 over {}, corrected for {}",
            counted(self.texts, "text"),
            counted(self.words_tested, "word")
        )
    }
}

impl Answer for ChangeList {
    fn sheet(&self) -> Sheet<'_> {
        let head = [
            "word",
            "change",
            "period",
            "texts",
            "mentions",
            "mentions elsewhere",
            "per million",
            "per million elsewhere",
            "p",
        ];
        let rows = self.changes.iter().map(|word| {
            let ChangedWord { within, elsewhere, .. } = word;
            let [rate, other_rate] = [within, elsewhere].map(|side| per_million(side.hits, side.total));
            row![
                &*word.word,
                word.change.as_str(),
                Cell::Text(word.period()),
                within.texts,
                within.mentions,
                elsewhere.mentions,
                rate,
                other_rate,
                word.p
            ]
        });
        Sheet { name: "changes", head: head.into(), rows: rows.collect() }
    }
}
