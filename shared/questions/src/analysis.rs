//! Options that change what a question sees: word forms, regular expressions, and parts of texts.
//!
//! They wrap the corpus, so a question needs no parameters for them, and treats a chapter like any other text.

use crate::budget::{Budget, Unlimited};
use crate::corpus::{check_memory, count_each, in_memory};
use crate::forms::{Groups, Rules, WithForms};
use crate::parts::{Division, PART_FIELD};
use crate::report::Block;
use crate::survey::{Lookup, Order, Take};
use crate::{Answer as _, Corpus, Error, MergedCounts, Options, Paging, Question, Scan, Spool, Syntax, Text};
use base::ids::JobId;
use parking_lot::Mutex;
use search::Segment;
use serde::{Deserialize, Serialize};
use std::iter::repeat_n;
use std::path::Path;
use std::sync::Arc;
use words::{Mode, SINGLE_THREAD, Table};

/// Options that several questions share. Each lists its own in [`Question::ANALYSIS`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Analysis {
    /// Group word forms with the Snowball stemmer of this language, such as english
    #[cfg_attr(feature = "describe", arg(long, value_name = "LANGUAGE"), param(example = "english"))]
    pub forms: Option<String>,
    /// Group word forms by a list with lines such as `go -> goes, went`: the id or name of the stored text that has it
    #[cfg_attr(feature = "describe", arg(long, value_name = "FILE"))]
    #[cfg_attr(
        feature = "describe",
        arg(help = "Group word forms by this list, with lines such as 'go -> goes, went'")
    )]
    pub lemmas: Option<String>,
    /// The content of that list, which the caller loads.
    #[cfg_attr(feature = "describe", arg(skip))]
    #[serde(skip)]
    pub lemma_list: Option<String>,
    /// The stop words of the stemmer's language, one per line, which the caller loads too. They are not stemmed, or `para` would swamp `paro`.
    #[cfg_attr(feature = "describe", arg(skip))]
    #[serde(skip)]
    pub unstemmed: Option<&'static str>,
    /// Read each word of the search as a regular expression
    #[cfg_attr(feature = "describe", arg(long))]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub regex: bool,
    /// Let rows have names, as in 'war = battle|army|fight*'
    #[cfg_attr(feature = "describe", arg(long))]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub names: bool,
    /// Take each part of a text as a text: 'chapters', or a number of equal parts
    #[cfg_attr(feature = "describe", arg(long, value_name = "PARTS"), param(example = "chapters"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parts: Option<String>,
    /// Begin a part at each line that matches this regular expression
    #[cfg_attr(feature = "describe", arg(long, value_name = "REGEX"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub headings: Option<String>,
}

impl Analysis {
    /// Whether it would show a view-only link where words are, or what a stored text says.
    pub fn reveals_order(&self) -> bool {
        self.regex || self.lemmas.is_some() || self.parts.is_some() || self.headings.is_some()
    }

    /// Validates the options, before any text is read or uploaded.
    pub fn check(&self, mode: Mode) -> Result<(), Error> {
        Rules::of(self, mode, &Unlimited)?;
        self.division().map(drop)
    }

    fn division(&self) -> Result<Option<Division>, Error> {
        Division::new(self.parts.as_deref(), self.headings.as_deref())
    }

    fn syntax(&self, mode: Mode) -> Syntax {
        Syntax { mode, regex: self.regex, names: self.names, groups: None }
    }
}

/// A question with an [`Analysis`]. Without any option, it has the question's own answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Analysed<Q> {
    /// The question's own parameters.
    #[serde(flatten)]
    pub question: Q,
    /// The shared ones.
    #[serde(flatten)]
    pub analysis: Analysis,
}

impl<Q: Question> Question for Analysed<Q> {
    type Answer = WithForms<Q::Answer>;
    const NAME: &str = Q::NAME;
    const OPERATION: &str = Q::OPERATION;
    const QUOTES_TEXTS: bool = Q::QUOTES_TEXTS;
    const HIDES_WORDS: bool = Q::HIDES_WORDS;
    const NEEDS_COUNT: bool = Q::NEEDS_COUNT;
    const PAGING: Option<Paging> = Q::PAGING;

    fn ask<C: Corpus>(&self, corpus: &C, options: &Options) -> Result<Self::Answer, C::Error> {
        let mut syntax = self.analysis.syntax(corpus.mode());
        let mut options = options.clone();
        if let Some(rules) = Rules::of(&self.analysis, corpus.mode(), corpus.budget())? {
            let groups = Groups::new(rules, &vocabulary(corpus)?, corpus.budget())?;
            groups.hide(&mut options.hidden, corpus.budget())?;
            syntax.groups = Some(Arc::new(groups));
        }

        let view = View { corpus, syntax, division: self.analysis.division()?, parts: Mutex::default() };
        let answer = self.question.ask(&view, &options)?;
        // Only questions that can hide words list words of the texts. In others, a row's name may merely look like one.
        let forms = view.syntax.groups.map(|groups| groups.shown_in(Q::HIDES_WORDS.then(|| answer.sheet())));
        Ok(WithForms { answer, forms })
    }

    fn ask_for_all<C: Corpus, T>(
        &self,
        corpus: &C,
        options: &Options,
        take: impl FnOnce(Self::Answer, &mut dyn Iterator<Item = Self::Answer>) -> T,
    ) -> Result<T, C::Error> {
        if self.analysis != Analysis::default() {
            return Ok(take(self.ask(corpus, options)?, &mut std::iter::empty()));
        }
        // The same type as in `ask`, so that each question is compiled once.
        let view = View { corpus, syntax: corpus.syntax(), division: None, parts: Mutex::default() };
        self.question.ask_for_all(&view, options, |first, more| take(first.into(), &mut more.map(Into::into)))
    }

    fn check(&self, mode: Mode) -> Result<(), Error> {
        self.analysis.check(mode)?;
        match Q::ANALYSIS.contains(&"regex") {
            true => self.question.check_with(&self.analysis.syntax(mode)),
            false => self.question.check(mode),
        }
    }

    fn reveals_order(&self, mode: Mode) -> bool {
        self.analysis.reveals_order() || self.question.reveals_order_with(&self.analysis.syntax(mode))
    }

    fn job(cursor: &str) -> Result<Option<JobId>, Error> {
        Q::job(cursor)
    }

    fn read_files<E>(&mut self, read: impl Fn(&Path) -> Result<String, E>) -> Result<(), E> {
        self.question.read_files(read)
    }

    fn report<'a>(&self, answer: &'a Self::Answer) -> Result<Vec<Block<'a>>, Error> {
        Ok(answer.add_to_report(self.question.report(&answer.answer)?))
    }

    fn warning(&self, answer: &Self::Answer) -> Option<&'static str> {
        self.question.warning(&answer.answer).filter(|_| !self.analysis.regex)
    }

    fn json(&self, WithForms { answer, forms }: &Self::Answer) -> Result<impl Serialize, Error> {
        Ok(WithForms { answer: self.question.json(answer)?, forms: forms.clone() })
    }
}

/// The word list of all texts: from their finished count, if there is one.
fn vocabulary<C: Corpus>(corpus: &C) -> Result<Table, C::Error> {
    if let Some(count) = corpus.finished_count()? {
        return Ok(in_memory(&count, corpus.budget())?);
    }
    if let Some((_, table)) = Lookup::all().sum(corpus, corpus.mode())? {
        return Ok(table);
    }
    corpus.check_rereadable()?;
    let merged = MergedCounts::new(corpus.mode());
    count_each(corpus, corpus.mode(), |counts, _| check_memory(corpus, merged.add(counts)))?;
    Ok(merged.take().into_table(SINGLE_THREAD))
}

/// A corpus as an [`Analysis`] shows it.
struct View<'a, C> {
    corpus: &'a C,
    syntax: Syntax,
    division: Option<Division>,
    /// The number of parts of each text, after a scan.
    parts: Mutex<Vec<usize>>,
}

impl<C> View<'_, C> {
    fn undivided(&self) -> Option<&C> {
        self.division.is_none().then_some(self.corpus)
    }
}

impl<C: Corpus> Corpus for View<'_, C> {
    type Error = C::Error;
    type Count = C::Count;
    const LIMITS_MEMORY: bool = C::LIMITS_MEMORY;

    fn mode(&self) -> Mode {
        self.corpus.mode()
    }

    fn syntax(&self) -> Syntax {
        self.syntax.clone()
    }

    fn budget(&self) -> &dyn Budget {
        self.corpus.budget()
    }

    fn texts(&self) -> Option<&[Text]> {
        self.undivided()?.texts()
    }

    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> Result<(), Error> + Sync,
        end: impl Fn(S) -> Result<T, Error> + Sync,
    ) -> Result<Vec<(Text, T)>, C::Error> {
        let Some(division) = &self.division else { return self.corpus.scan(scan, begin, add, end) };
        let results = Mutex::new(Vec::new());
        let texts = division.scan(self.corpus, scan, &|segments| {
            let state = begin(None);
            for segment in segments {
                add(&state, &segment?)?;
            }
            let result = end(state)?;

            let mut results = results.lock();
            results.push(Some(result));
            Ok(results.len() as u64 - 1)
        })?;
        *self.parts.lock() = texts.iter().map(|(_, parts)| parts.len()).collect();

        let is_alone = texts.len() == 1;
        let mut results = results.into_inner();
        let parts = texts
            .iter()
            .flat_map(|(text, parts)| parts.iter().map(move |(part, at)| (part.of(text, is_alone), *at)));
        Ok(parts.filter_map(|(part, at)| Some((part, results[at as usize].take()?))).collect())
    }

    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool, C::Error> {
        self.undivided().map_or(Ok(false), |corpus| corpus.survey(order, take))
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>, C::Error> {
        let parts = self.parts.lock();
        Ok(match self.division {
            None => self.corpus.field(name)?,
            Some(_) if name == PART_FIELD => {
                parts.iter().flat_map(|parts| 1..=*parts).map(|number| Some(number.to_string())).collect()
            }
            Some(_) => self
                .corpus
                .field(name)?
                .into_iter()
                .zip(&*parts)
                .flat_map(|(value, parts)| repeat_n(value, *parts))
                .collect(),
        })
    }

    fn finished_count(&self) -> Result<Option<C::Count>, C::Error> {
        self.corpus.finished_count()
    }

    fn spool(&self) -> Box<dyn Spool> {
        self.corpus.spool()
    }

    fn cached_size(&self, text: usize) -> Option<u64> {
        self.undivided()?.cached_size(text)
    }

    fn cache_size(&self, text: usize, words: u64) {
        self.undivided().inspect(|corpus| corpus.cache_size(text, words));
    }
}
