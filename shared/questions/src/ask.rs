//! The request that every interface fills in, and what its options mean.
//!
//! To add an option, add a field to [`Common`], say in [`Signature::takes`] who takes it, and apply it in [`Ask`]. The command line, the
//! HTTP API and the packages then offer it.

use crate::forms::{Groups, Rules, lemma_list};
use crate::keywords::{Compare, Compared, Reference};
use crate::matches::{Listed, Matches};
use crate::report::Block;
use crate::selection::Selection;
use crate::subject::{Input, Signature};
use crate::{
    Analysed, Analysis, Answered, Corpus, Error, ErrorKind, Hidden, Options, Question, Syntax, Take,
    check_range,
};
use base::limits;
use corpus::tasks::{Measure, Tally};
use corpus::{Budget, Count, Join, ROW_BYTES, Unlimited, in_memory};
use serde::{Deserialize, Serialize};
use words::{Mode, Table, WordOptions};

const SAMPLE_MAX: usize = 10_000;

/// Returns the stop words of a language, one per line. The lists are not in this crate, so that a page can do without them.
pub type StopLists = fn(&str) -> Result<&'static str, Error>;

/// The options that requests share, apart from those of [`Analysis`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
#[serde(default)]
pub struct Common {
    /// Only these texts: ids, names, or conditions such as `author=Jane Austen & year<1815`, separated by commas. Except in a count, a job's id stands for its texts
    #[cfg_attr(feature = "describe", arg(long, value_name = "TEXTS"), param(value_type = String, pattern = r"\S"))]
    pub documents: Option<Selection>,
    /// Word rules. Options follow `words`, separated by commas. By default those of the room, or `words` without a cluster
    #[cfg_attr(feature = "describe", arg(long), param(inline, value_type = Mode, required = false))]
    pub mode: Option<Mode>,
    /// Hide the stop words of these languages, such as `english,german` or `english-extended`. Counts and totals stay the same
    #[cfg_attr(
        feature = "describe",
        arg(long, value_name = "LANGUAGES", required = false),
        param(example = "english")
    )]
    pub stop_words: String,
    /// Show negations such as `not` and `never` as single words too. Phrases always keep them
    #[cfg_attr(feature = "describe", arg(long))]
    pub keep_negations: bool,
    /// Hide these words or phrases, and phrases that begin or end with one. They may have wildcards. Separate them by commas or line ends
    #[cfg_attr(feature = "describe", arg(long, required = false), param(example = "ship,boat"))]
    pub without: String,
    /// When to list the words that a search matched, and those that it nearly did. That takes a word list of the texts
    #[cfg_attr(
        feature = "describe",
        arg(long, value_enum, value_name = "WHEN", default_value_t),
        param(inline)
    )]
    pub matches: Listed,
    /// Draw this many hits at random
    #[cfg_attr(feature = "describe", arg(long, value_name = "N"), param(minimum = 1, maximum = 10000))]
    pub sample: Option<usize>,
    /// The seed of the sample, by default 1. The same seed draws the same hits from the same texts
    #[cfg_attr(feature = "describe", arg(long, value_name = "N"))]
    pub seed: Option<u32>,
    /// Show these words, although they are stop words. Separate them by commas
    #[cfg_attr(
        feature = "describe",
        arg(long, value_name = "WORDS", required = false),
        param(example = "war")
    )]
    pub keep_words: String,
    /// Only the texts that have this word or phrase, with wildcards as for `find`. Of several, separated by commas, one is enough
    #[cfg_attr(feature = "describe", arg(long, value_name = "SEARCH"), param(example = "sea*"))]
    pub mentioning: Option<String>,
}

impl Common {
    /// The word rules that were asked for, or else the standard ones. A cluster first fills in those of its room.
    pub fn word_rules(&self) -> Mode {
        self.mode.unwrap_or_default()
    }

    /// Validates the options that select texts.
    pub fn check_selection(&self, mode: Mode) -> Result<(), Error> {
        self.check_documents()?;
        self.mentioning.iter().try_for_each(|search| search_for_mentions(search, mode).map(drop))
    }

    /// A program whose list is empty by mistake must not get an answer about all texts.
    pub fn check_documents(&self) -> Result<(), Error> {
        if self.documents.as_ref().is_some_and(Selection::is_empty) {
            return Err(
                ErrorKind::Invalid.error("the option documents is empty", "leave it out to select all texts")
            );
        }
        Ok(())
    }
}

/// The search of [`Common::mentioning`]. No other option changes it, so that it selects the same texts for every question.
fn search_for_mentions(search: &str, mode: Mode) -> Result<Tally, Error> {
    let syntax = Syntax { is_list: true, ..Syntax::plain(mode) };
    let patterns = syntax.patterns_of(search);
    check_range("the number of searches in mentioning", patterns.len(), 1..=limits::FREQUENCY_PATTERNS_MAX)?;

    let mut tally = Tally::new(Measure::Never);
    for pattern in patterns {
        tally.add_search(vec![syntax.pattern(pattern).map_err(|error| error.about("mentioning"))?]);
    }
    Ok(tally)
}

/// Says for each text whether it has a hit of the search. See [`Common::mentioning`].
pub fn mentions(corpus: &Corpus<'_>, search: &str) -> Result<Vec<bool>, Error> {
    let tallied = corpus.run(&search_for_mentions(search, corpus.mode())?)?;
    let mut has_hit = vec![false; corpus.texts()?.len()];
    for (text, _) in tallied.hits.into_iter().flatten() {
        has_hit[text] = true;
    }
    Ok(has_hit)
}

/// The error for a search that leaves no text to ask about.
pub fn nothing_mentions(search: &str) -> Error {
    let hint = "'*' matches any letters, as in 'delet*'. Several searches are separated by commas";
    ErrorKind::NotFound.error(format!("none of these texts mentions \"{search}\""), hint)
}

impl Signature {
    /// Whether it takes this field of [`Common`].
    pub fn takes(&self, option: &str) -> bool {
        match option {
            "documents" => self.input == Input::Selection,
            "mentioning" => matches!(self.input, Input::Selection | Input::GivenTexts),
            "mode" => self.input != Input::FinishedCount,
            "stop_words" | "keep_negations" | "keep_words" | "without" => self.hides_words,
            "matches" => self.analysis.contains(&"regex"),
            "sample" | "seed" => self.samples,
            _ => false,
        }
    }
}

/// A whole request: which texts, by which rules, what about them, and how much of the answer.
#[derive(Clone, Debug)]
pub struct Ask<Q> {
    /// The question, with its word forms, regular expressions and parts.
    pub analysed: Analysed<Q>,
    /// The texts, the word rules and the hidden words.
    pub common: Common,
    /// The maximum number of rows. `None` is all.
    pub limit: Option<u64>,
    /// The cursor of the previous page.
    pub cursor: Option<String>,
    /// Leave out the positions of hits.
    pub view_only: bool,
    /// The lists that [`Common::stop_words`] names.
    stop_lists: Vec<&'static str>,
}

impl<Q> Ask<Q> {
    /// Asks for all rows. Fails if a language has no stop words.
    pub fn new(
        question: Q,
        common: Common,
        mut analysis: Analysis,
        stop_lists: StopLists,
    ) -> Result<Ask<Q>, Error> {
        analysis.unstemmed = analysis.forms.as_deref().and_then(|language| stop_lists(language).ok());
        let languages = common.stop_words.split(',').filter(|language| !language.trim().is_empty());
        let stop_lists = languages.map(stop_lists).collect::<Result<_, _>>()?;
        Ok(Ask {
            analysed: Analysed { question, analysis },
            common,
            limit: None,
            cursor: None,
            view_only: false,
            stop_lists,
        })
    }

    /// The limit as a number.
    pub fn rows(&self) -> usize {
        self.limit.and_then(|limit| limit.try_into().ok()).unwrap_or(usize::MAX)
    }

    /// The words to leave out of a table in this mode. A finished count may have another than the one that was asked for.
    pub fn hidden(&self, mode: Mode) -> Hidden {
        let mut hidden = Hidden::default();
        for list in &self.stop_lists {
            hidden.add(mode, list.as_bytes());
        }

        hidden.show(mode, &self.common.keep_words);

        // The user's own list comes last, so a negation in it hides phrases too.
        let languages: Vec<&str> = self.common.stop_words.split(',').collect();
        hidden.keep_negations_in_phrases(mode, &languages);
        if self.common.keep_negations {
            hidden.show_negations();
        }
        hidden.take_as_stop_words();
        hidden.add_list(mode, &self.common.without);
        hidden
    }

    /// The warnings that do not depend on the answer.
    pub fn option_warnings(&self) -> Vec<String> {
        let mut warnings = self.hidden(self.common.word_rules()).warnings();
        warnings.extend(self.analysed.analysis.lemma_list.as_deref().and_then(lemma_list::note));
        warnings
    }

    /// Whether the forms of a word count as one.
    pub fn groups_forms(&self) -> bool {
        self.analysed.analysis.groups_forms()
    }

    /// A count with one entry for each group of forms, and the entries to hide.
    pub fn grouped(&self, count: &dyn Count, budget: Option<&dyn Budget>) -> Result<(Table, Hidden), Error> {
        let budget = budget.unwrap_or(&Unlimited);
        let table = in_memory(count, budget)?;
        let mut hidden = self.hidden(count.mode());
        let Some(rules) = Rules::of(&self.analysed.analysis, count.mode(), budget)? else {
            return Ok((table, hidden));
        };

        let mut groups = Groups::new(rules, &table, budget)?;
        groups.hide(&mut hidden, budget)?;
        Ok((groups.table().clone(), hidden))
    }

    fn options(&self, mode: Mode) -> Options {
        Options {
            hidden: self.hidden(mode),
            limit: self.rows(),
            cursor: self.cursor.clone(),
            view_only: self.view_only,
            stop_lists: self.stop_lists.clone(),
            ..Options::default()
        }
    }
}

impl<Q: Question> Ask<Q> {
    /// Validates the request, before any text is read or uploaded.
    pub fn check(&self) -> Result<(), Error> {
        self.check_in(self.common.word_rules())
    }

    /// The same for a client, which does not know the rules of the room. These may take an emoji for a word.
    pub fn check_for_room(&self) -> Result<(), Error> {
        let may_fit_room =
            || self.common.mode.is_none() && self.check_in(Mode::WordsWith(WordOptions::SOCIAL)).is_ok();
        self.check().or_else(|error| if may_fit_room() { Ok(()) } else { Err(error) })
    }

    fn check_in(&self, mode: Mode) -> Result<(), Error> {
        self.common.check_selection(mode)?;
        if let Some(size) = self.common.sample {
            check_range("sample", size, 1..=SAMPLE_MAX)?;
        } else if self.common.seed.is_some() {
            return Err(ErrorKind::Invalid.error("a seed needs a sample", "add the option sample"));
        }
        self.analysed.check(mode)
    }

    /// Sets the limit of a command or a package. In an answer with groups, it applies to each of those.
    pub fn set_limit(&mut self, limit: Option<u64>) {
        let Analysed { question, analysis } = &mut self.analysed;
        self.limit = if question.limit_each_group(analysis, limit) { None } else { limit };
    }

    /// Computes the answer. The corpus has only the selected texts.
    pub fn answer(&self, corpus: &Corpus<'_>) -> Result<Answered<Q::Answer>, Error> {
        let options = self.options(corpus.mode());
        Ok(self.with_warnings(self.analysed.analyse(corpus, &options, &self.common)?))
    }

    /// Passes the answer to `take`. Without a limit, further pages may follow.
    pub fn answer_in_pages(
        &self,
        corpus: &Corpus<'_>,
        take: Take<'_, Answered<Q::Answer>>,
    ) -> Result<(), Error> {
        // Only lists without a maximum can be too long for memory.
        if self.limit.is_some() || Q::PAGING.is_none_or(|paging| paging.max < u64::MAX) {
            take(self.answer(corpus)?, &mut std::iter::empty());
            return Ok(());
        }
        self.analysed.answer_in_pages(corpus, &self.options(corpus.mode()), &mut |first, more| {
            take(self.with_warnings(first), more);
        })
    }

    /// What a command prints.
    pub fn report<'a>(&self, answer: &'a Answered<Q::Answer>) -> Result<Vec<Block<'a>>, Error> {
        let mut report = self.analysed.report(answer)?;
        // The forms of a word are listed already.
        let is_listed = |search: &Matches| answer.members(&search.pattern.to_lowercase()).is_some();
        report.extend(
            answer.searches.iter().filter(|it| !is_listed(it)).filter_map(Matches::summary).map(Block::Note),
        );

        let has_patterns =
            !self.analysed.question.patterns(&Syntax::plain(self.common.word_rules())).is_empty();
        if has_patterns && answer.searches.is_empty() && self.common.matches == Listed::Auto {
            report.push(Block::Note("other spellings were not looked for; see --matches".to_owned()));
        }
        Ok(report)
    }

    /// The warnings that follow from the request and the first page of its answer.
    pub fn warnings(&self, found: &Answered<Q::Answer>) -> Vec<String> {
        let mut warnings = self.option_warnings();
        warnings.extend(self.analysed.warning(found).map(str::to_owned));
        warnings
    }

    fn with_warnings(&self, mut answer: Answered<Q::Answer>) -> Answered<Q::Answer> {
        answer.warn(self.warnings(&answer));
        answer
    }
}

impl Ask<Compare> {
    /// The limit, which applies to each side.
    pub fn top(&self) -> usize {
        self.rows().min(base::limits::REPORT_TOP_MAX as usize)
    }

    /// Compares two sides, each with its name.
    pub fn compare<C: Join>(
        &self,
        target: (String, C),
        reference: (String, Reference<C>),
        budget: Option<&dyn Budget>,
    ) -> Result<Answered<Compared>, Error> {
        let Analysed { question, analysis } = &self.analysed;
        let budget = budget.unwrap_or(&Unlimited);
        let options = Options { limit: self.top(), ..self.options(target.1.mode()) };
        let mut words = target.1.totals().unique;
        if let Reference::Count(count) = &reference.1 {
            words = words.max(count.totals().unique);
        }
        budget.reserve(options.limit.min(words as usize).saturating_mul(ROW_BYTES))?;

        let mut answer = question.ask_within(budget, target, reference, analysis, &options)?;
        answer.warn(self.option_warnings());
        Ok(answer)
    }
}
