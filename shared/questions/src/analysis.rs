//! Options that change what a question sees: word forms, regular expressions, and parts of texts.
//!
//! They wrap the corpus, so a question needs no parameters for them, and treats a chapter like any other text.

mod flat;
mod view;

use crate::budget::Unlimited;
use crate::forms::Rules;
use crate::matches::Listed;
use crate::parts::Division;
use crate::report::Block;
use crate::{Answer as _, Answered, Common, Corpus, Error, Options, Paging, Question, Syntax};
use base::ids::JobId;
use serde::{Deserialize, Serialize};
use std::path::Path;
use view::View;
use words::Mode;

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
        Syntax { regex: self.regex, names: self.names, ..Syntax::plain(mode) }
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

impl<Q: Question> Analysed<Q> {
    /// The answer with its warnings and its matches.
    pub(crate) fn answer<C: Corpus>(
        &self,
        corpus: &C,
        options: &Options,
        common: &Common,
    ) -> Result<Answered<Q::Answer>, C::Error> {
        let mut options = options.clone();
        let view =
            View::new(corpus, &self.analysis, common, self.question.takes_rows(), &mut options.hidden)?;
        let answer = self.question.ask(&view, &options)?;

        let patterns = self.question.patterns(&view.syntax);
        let searches = view.explain(&patterns, &options, common.matches)?;

        // Only questions that can hide words list words of the texts. In others, a row's name may merely look like one.
        let forms = view.syntax.groups.map(|groups| groups.shown_in(Q::HIDES_WORDS.then(|| answer.sheet())));
        Ok(Answered { answer, forms, warnings: view.warnings.into_inner(), searches, fingerprint: None })
    }
}

impl<Q: Question> Question for Analysed<Q> {
    type Answer = Answered<Q::Answer>;
    const NAME: &str = Q::NAME;
    const OPERATION: &str = Q::OPERATION;
    const QUOTES_TEXTS: bool = Q::QUOTES_TEXTS;
    const HIDES_WORDS: bool = Q::HIDES_WORDS;
    const NEEDS_COUNT: bool = Q::NEEDS_COUNT;
    const PAGING: Option<Paging> = Q::PAGING;

    fn ask<C: Corpus>(&self, corpus: &C, options: &Options) -> Result<Self::Answer, C::Error> {
        self.answer(corpus, options, &Common { matches: Listed::Never, ..Common::default() })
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
        let view = View::plain(corpus, self.question.takes_rows());
        let plain = |answer| Answered::plain(answer, Vec::new());
        self.question.ask_for_all(&view, options, |first, more| take(plain(first), &mut more.map(plain)))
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

    fn reveals_order_in(&self, mode: Mode) -> bool {
        self.question.reveals_order_in(mode)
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

    fn json(&self, answered: &Self::Answer) -> Result<impl Serialize, Error> {
        Ok(Answered {
            answer: self.question.json(&answered.answer)?,
            forms: answered.forms.clone(),
            warnings: answered.warnings.clone(),
            searches: answered.searches.clone(),
            fingerprint: answered.fingerprint.clone(),
        })
    }
}
