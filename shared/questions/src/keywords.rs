//! Keywords (keyness): the words that are unusually frequent in one corpus compared with another. Both word lists are
//! streamed side by side, and only the best words are kept.

use crate::forms::{Groups, Rules};
use crate::report::{Block, counted, row};
use crate::{Analysis, Answered, Error, ErrorKind, Options, frequency_list};
use corpus::{Budget, Count, Join, Paced, Unlimited, in_memory};
use measures::{ComparedTexts, ComparedWord, Comparison, ComparisonReport, ExplainedWord, Keyword, Keywords};
use search::collation::compare_words;
use serde::{Deserialize, Serialize};
use std::ops::ControlFlow;
use tables::Sheet;
use words::{Table, as_counted};

/// Find words that are unusually frequent in one text compared with another (keyness)
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Compare {
    /// Minimum frequency in at least one of the texts
    #[cfg_attr(feature = "describe", arg(long, value_name = "N", default_value_t = min()), param(default = min))]
    #[serde(default = "min")]
    pub min: u64,
    /// Show the formulas for this word, with its numbers
    #[cfg_attr(feature = "describe", arg(long, value_name = "WORD", conflicts_with_all = ["stop_words", "without", "output", "csv"]))]
    pub explain: Option<String>,
}

fn min() -> u64 {
    2
}

/// The keywords of both sides, or one word with its formulas.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
#[serde(untagged)]
pub enum Compared {
    /// Without `explain`.
    Words(ComparisonReport),
    /// With `explain`.
    Word(ExplainedWord),
}

/// What the target corpus is compared with.
pub enum Reference<C> {
    /// Other texts.
    Count(C),
    /// The content of a [frequency list](crate::read_frequency_list).
    List(String),
}

impl Compare {
    /// The options of [`Analysis`] that it takes.
    pub const ANALYSIS: &[&str] = &["forms", "lemmas", "length"];

    /// Like [`Compare::ask`], with word forms or a frequency list. Both need the word lists in memory.
    pub fn ask_with<C: Join>(
        &self,
        target: (String, C),
        reference: (String, Reference<C>),
        analysis: &Analysis,
        options: &Options,
    ) -> Result<Answered<Compared>, Error> {
        self.ask_within(&Unlimited, target, reference, analysis, options)
    }

    pub(crate) fn ask_within<C: Join>(
        &self,
        budget: &dyn Budget,
        (name, target): (String, C),
        (other_name, reference): (String, Reference<C>),
        analysis: &Analysis,
        options: &Options,
    ) -> Result<Answered<Compared>, Error> {
        let mut warnings = Vec::new();
        let is_list = matches!(reference, Reference::List(_));
        let mode = target.mode();
        let rules = Rules::of(analysis, mode, budget)?;
        let (reference_job, reference) = match reference {
            Reference::Count(count) if rules.is_none() => {
                let sides = [(name, Paced::new(&target, budget)), (other_name, Paced::new(&count, budget))];
                return Ok(Answered::plain(self.ask(sides, options)?, warnings));
            }
            Reference::Count(count) => (count.job(), in_memory(&count, budget)?),
            Reference::List(_) if analysis.length() > 1 => {
                let message = "a reference list has single words, and these are phrases";
                return Err(
                    ErrorKind::Invalid.error(message, "leave out the option length, or compare two texts")
                );
            }
            Reference::List(list) => {
                let list = frequency_list::read_within(budget, mode, &list)?;
                warnings = list.notes;
                (None, list.table)
            }
        };
        let mut tables = [in_memory(&target, budget)?, reference];
        if is_list {
            warnings.extend(frequency_list::misfit(&tables[0], &tables[1]));
        }

        // Both sides must name each group alike, so the groups are made from their sum.
        let mut groups =
            rules.map(|rules| Groups::new(rules, &Table::merge(mode, &tables), budget)).transpose()?;
        let mut question = self.clone();
        let mut options = options.clone();
        if let Some(groups) = &mut groups {
            warnings.extend(groups.misfit());
            groups.hide(&mut options.hidden, budget)?;
            tables = tables.map(|table| groups.regroup(&table));
            let name = |word: String| String::from_utf8_lossy(groups.name(&as_counted(mode, &word))).into();
            question.explain = question.explain.map(name);
        }

        let [a, b] = tables.each_ref().map(|table| Paced::new(table, budget));
        let mut compared = Answered::plain(question.ask([(name, a), (other_name, b)], &options)?, warnings);
        if let Compared::Words(report) = &mut compared.answer {
            report.texts[0].job = target.job();
            report.texts[1].job = reference_job;
            compared.forms = groups.map(|groups| groups.shown_in(Some(Sheet::from(&*report))));
        }
        Ok(compared)
    }

    /// Compares the target corpus with the reference corpus, each with its name. The limit applies to each side.
    pub fn ask<C: Join>(&self, sides: [(String, C); 2], options: &Options) -> Result<Compared, Error> {
        if let Some((name, _)) = sides.iter().find(|(_, count)| count.totals().total == 0) {
            return Err(ErrorKind::Invalid.error(format!("{name} has no words"), "choose another text"));
        }
        let [(_, a), (_, b)] = &sides;
        let mode = a.mode();
        let totals = [a, b].map(|count| count.totals().total);
        if let Some(word) = &self.explain {
            let word = as_counted(mode, word);
            let here = frequency(a, &word)?;
            let there = frequency(b, &word)?;
            let word = String::from_utf8_lossy(&word);
            let [words_here, words_there] = totals;
            if here.max(there) == 0 {
                let message = format!("\"{word}\" is in neither text");
                return Err(ErrorKind::NotFound.error(message, "the table lists the words"));
            }
            let comparison = Comparison { here, there, words_here, words_there };
            return Ok(Compared::Word(ExplainedWord::new(&word, &comparison)));
        }
        let begin = || Keywords::new(totals, self.min, options.limit);
        let ranges = a.join(b, begin, |keywords, word, counts| {
            if !options.hidden.hides(word) {
                keywords.offer(counts, || word.to_vec());
            }
        })?;
        let mut keywords = begin();
        for Keyword { word, comparison } in ranges.into_iter().flat_map(Keywords::finish).flatten() {
            keywords.offer([comparison.here, comparison.there], || word);
        }
        let texts = sides.map(|(name, count)| {
            let totals = count.totals();
            ComparedTexts { name, total: totals.total, unique: totals.unique, job: count.job() }
        });
        let mut keywords = keywords.finish();
        for ties in keywords
            .iter_mut()
            .flat_map(|side| side.chunk_by_mut(|one, other| one.comparison == other.comparison))
        {
            ties.sort_by(|one, other| compare_words(&one.word, &other.word));
        }
        Ok(Compared::Words(ComparisonReport::new(mode, texts, keywords)))
    }
}

fn frequency(count: &dyn Count, word: &[u8]) -> Result<u64, Error> {
    let mut frequency = 0;
    count.for_each_from(word, 0, &mut |entry| {
        if entry.word == word {
            frequency = entry.count;
        }
        if entry.word < word { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(frequency)
}

impl Compared {
    /// What the command prints about phrases of this length, or about words for 1.
    pub fn report(&self, length: u8) -> Vec<Block<'_>> {
        let ComparisonReport { texts, typical, .. } = match self {
            Compared::Word(word) => return word.formulas.iter().cloned().map(Block::Line).collect(),
            Compared::Words(report) => report,
        };
        let unit = if length > 1 { "phrase" } else { "word" };
        let mut report = Vec::new();
        for (letter, text) in ["A", "B"].iter().zip(texts) {
            report.push(Block::Line(format!("{letter}  {}  {}", text.name, counted(text.total, unit))));
        }
        for (text, words) in texts.iter().zip([&typical.a, &typical.b]) {
            let rows =
                words.iter().map(|ComparedWord { word, count, per_million, g2, log_ratio, .. }| {
                    row![&**word, count[0], count[1], per_million[0], per_million[1], *g2, *log_ratio]
                });
            let head = vec!["word", "A", "B", "A per million", "B per million", "G2", "log ratio"];
            let sheet = Sheet { name: "keywords", head, rows: rows.collect() };
            let table = Block::table(sheet, &[0, 0, 0, 0, 0, 2, 2], "no significant words");
            report.extend([Block::Gap, Block::Heading(format!("Keywords of {}", text.name)), table]);
        }
        report.extend([
            Block::Gap,
            Block::Note("G2: evidence (four terms); above 3.84, p < 0.05; above 15.13, p < 0.0001".into()),
            Block::Note("log ratio: effect size; 1 is twice as often, 2 four times. --explain WORD shows the formulas".into()),
        ]);
        report
    }
}
