//! Options that change what a question sees: word forms, regular expressions, phrases, and parts of texts.
//!
//! They wrap the corpus, so a question needs no parameters for them, and treats a chapter like any other text.

use crate::forms::{Groups, Rules};
use crate::matches::{self, Listed};
use crate::report::Block;
use crate::{
    Answer as _, Answered, Common, Corpus, Error, Options, Paging, Question, Signature, Syntax, Take,
    check_range,
};
use base::ids::JobId;
use corpus::parts::Division;
use corpus::patterns::Parser;
use corpus::{Unlimited, in_memory};
use search::Sampling;
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::sync::Arc;
use words::{Mode, NgramLength};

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
    /// Count phrases of this many words in the place of words
    #[cfg_attr(feature = "describe", arg(long, value_name = "N"), param(minimum = 1, maximum = 5))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub length: Option<u8>,
    /// Give figures for each text, and for each row of a table
    #[cfg_attr(feature = "describe", arg(long))]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_text: bool,
    /// Read the search as a list, separated by commas, and find all of its entries
    #[cfg_attr(feature = "describe", arg(long))]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub any: bool,
}

impl Analysis {
    /// Whether it would show a view-only link where words are, or what a stored text says.
    pub fn reveals_order(&self) -> bool {
        self.regex
            || self.lemmas.is_some()
            || self.parts.is_some()
            || self.headings.is_some()
            || self.length() > 1
    }

    /// Drops what a request does not take. It may have a parameter of its own with such a name.
    pub fn for_signature(self, signature: Signature) -> Analysis {
        if signature.analysis.is_empty() {
            return Analysis::default();
        }
        Analysis { length: self.length.filter(|_| signature.analysis.contains(&"length")), ..self }
    }

    /// The number of words in each entry of a word list.
    pub fn length(&self) -> u8 {
        self.length.unwrap_or(1)
    }

    /// Validates the options, before any text is read or uploaded.
    pub fn check(&self, mode: Mode) -> Result<(), Error> {
        check_range("length", self.length(), 1..=NgramLength::MAX)?;
        Rules::of(self, mode, &Unlimited)?;
        self.division().map(drop)
    }

    /// Whether the forms of a word count as one.
    pub fn groups_forms(&self) -> bool {
        self.forms.is_some() || self.lemmas.is_some() || self.lemma_list.is_some()
    }

    fn division(&self) -> Result<Option<Division>, Error> {
        Division::new(self.parts.as_deref(), self.headings.as_deref())
    }

    fn syntax(&self, mode: Mode) -> Syntax {
        Syntax {
            parser: Parser::new(mode, self.regex),
            names: self.names,
            is_list: self.any,
            ..Syntax::plain(mode)
        }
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

impl Analysis {
    /// Fills in the options that say how a question reads its words, and hides the groups of hidden forms.
    fn apply(&self, corpus: &Corpus<'_>, common: &Common, options: &mut Options) -> Result<(), Error> {
        let mut syntax = self.syntax(corpus.mode());
        syntax.sampling = common.sample.map(|size| Sampling::new(size, common.seed.unwrap_or(1).into()));

        if let Some(rules) = Rules::of(self, corpus.mode(), corpus.budget())? {
            corpus.check_rereadable()?;
            let vocabulary = in_memory(&*corpus.word_list()?, corpus.budget())?;
            let mut groups = Groups::new(rules, &vocabulary, corpus.budget())?;
            groups.hide(&mut options.hidden, corpus.budget())?;
            groups.misfit().into_iter().for_each(|warning| corpus.warn(warning));
            syntax.groups = Some(Arc::new(groups));
        }

        options.syntax = Some(syntax);
        options.by_text = self.by_text;
        Ok(())
    }
}

impl<Q: Question> Analysed<Q> {
    /// The answer with its warnings and its matches.
    pub(crate) fn analyse(
        &self,
        corpus: &Corpus<'_>,
        options: &Options,
        common: &Common,
    ) -> Result<Answered<Q::Answer>, Error> {
        let corpus = &corpus.with_length(self.analysis.length());
        let mut options = options.clone();
        self.analysis.apply(corpus, common, &mut options)?;
        let answer = match self.analysis.division()? {
            Some(division) => corpus.with_parts(&division, |parts| self.question.answer(parts, &options)),
            None => self.question.answer(corpus, &options),
        }?;

        let syntax = options.syntax(corpus);
        let searches = matches::explain(corpus, &self.question.patterns(&syntax), &options, common.matches)?;

        // Only questions that can hide words list words of the texts. In others, a row's name may merely look like one.
        let forms = syntax.groups.map(|groups| groups.shown_in(Q::HIDES_WORDS.then(|| answer.sheet())));
        Ok(Answered {
            answer,
            forms,
            warnings: corpus.take_warnings(),
            searches,
            fingerprint: None,
            work: None,
        })
    }
}

impl<Q: Question> Question for Analysed<Q> {
    type Answer = Answered<Q::Answer>;
    const NAME: &str = Q::NAME;
    const OPERATION: &str = Q::OPERATION;
    const QUOTES_TEXTS: bool = Q::QUOTES_TEXTS;
    const HIDES_WORDS: bool = Q::HIDES_WORDS;
    const PAGING: Option<Paging> = Q::PAGING;

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<Self::Answer, Error> {
        self.analyse(corpus, options, &Common { matches: Listed::Never, ..Common::default() })
    }

    fn answer_in_pages(
        &self,
        corpus: &Corpus<'_>,
        options: &Options,
        take: Take<'_, Self::Answer>,
    ) -> Result<(), Error> {
        // The forms of all rows are listed together.
        if self.analysis.groups_forms() || self.analysis.division()?.is_some() {
            take(self.answer(corpus, options)?, &mut std::iter::empty());
            return Ok(());
        }

        let corpus = &corpus.with_length(self.analysis.length());
        let mut options = options.clone();
        self.analysis.apply(corpus, &Common::default(), &mut options)?;
        self.question.answer_in_pages(corpus, &options, &mut |first, more| {
            let plain = |page: Result<Q::Answer, Error>| Ok(Answered::plain(page?, Vec::new()));
            take(Answered::plain(first, corpus.take_warnings()), &mut more.map(plain));
        })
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
        // A list that no job makes is not among the counts of which the server decides.
        let is_own_list = Q::HIDES_WORDS && !self.question.needs_count(&self.analysis);
        self.question.reveals_order_in(mode) || is_own_list && !crate::is_plain(mode)
    }

    fn needs_count(&self, _: &Analysis) -> bool {
        self.question.needs_count(&self.analysis)
    }

    fn key_of(cursor: &str) -> Result<Option<JobId>, Error> {
        Q::key_of(cursor)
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
            work: answered.work.clone(),
        })
    }
}
