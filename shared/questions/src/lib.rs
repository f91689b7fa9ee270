//! Questions about texts, each defined once.
//!
//! A question's module has its parameters, its answer, its export table, its report for a terminal, and the computation
//! over a [`Corpus`]. An [`Ask`] adds the options that questions share. The command line, the HTTP API and the packages only fill it
//! in, and take their help from the parameters' documentation, so they cannot drift apart.
#![warn(missing_docs)]

/// Describes a question that wraps another to OpenAPI.
macro_rules! same_parameters {
    ($wrapper:ty, $wrapped:ty) => {
        #[cfg(feature = "describe")]
        impl utoipa::IntoParams for $wrapper {
            fn into_params(
                place: impl Fn() -> Option<utoipa::openapi::path::ParameterIn>,
            ) -> Vec<utoipa::openapi::path::Parameter> {
                <$wrapped as utoipa::IntoParams>::into_params(place)
            }
        }
    };
}

mod analysis;
mod answered;
mod ask;
mod budget;
mod chance;
pub mod changes;
pub mod collocates;
pub mod concordance;
pub mod content_words;
mod corpus;
pub mod dispersion;
pub mod distinctive;
pub mod fields;
pub mod forms;
pub mod frequencies;
mod frequency_list;
mod hidden;
pub mod keywords;
mod list;
mod list_table;
pub mod matches;
pub mod mentions;
pub mod parts;
pub mod passage;
mod readings;
pub mod report;
pub mod row_groups;
pub mod selection;
mod subject;
pub mod survey;
mod syntax;
#[cfg(test)]
mod testing;
pub mod trend;
pub mod variety;
pub mod word_list;

pub use analysis::{Analysed, Analysis};
pub use answered::Answered;
pub use ask::{Ask, Common, StopLists};
pub use budget::{Budget, Cached, Paced};
pub use corpus::{Content, Corpus, Count, MergedCounts, Scan, Spool, Text, in_memory, vocabulary};
pub use frequency_list::read_frequency_list;
pub use hidden::{EXTENDED_STOP_WORDS, Hidden};
pub use list::{is_snowball_list, named as named_row, patterns as list_patterns, sheet_of_list};
pub use readings::Readings;
pub use subject::{Counting, Listing, Signature, Subject};
pub use syntax::Syntax;

use base::ids::JobId;
use report::Block;
use search::QueryError;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::path::Path;
use tables::Sheet;
use words::{CountError, Mode};

/// Registers every question with an interface, in the order of `wordraft help`.
pub fn register<R: Registry>(registry: R) -> R {
    registry
        .add::<word_list::WordList>()
        .add::<frequencies::Frequencies>()
        .add::<trend::Trend>()
        .add::<mentions::Mentions>()
        .add::<changes::Changes>()
        .add::<concordance::Find>()
        .add::<passage::Passage>()
        .add::<parts::Outline>()
        .add::<collocates::Collocates>()
        .add::<dispersion::Dispersion>()
        .add::<variety::Variety>()
        .add::<distinctive::Distinctive>()
}

/// An interface that offers all questions, such as the command line.
pub trait Registry {
    /// Adds one question.
    #[cfg(not(feature = "describe"))]
    fn add<Q: Question>(self) -> Self;

    /// Adds one question, which can describe itself.
    #[cfg(feature = "describe")]
    fn add<Q: Question<Answer: utoipa::ToSchema> + clap::Args + utoipa::IntoParams>(self) -> Self;
}

/// The parameters of a question. They serialise as the query string of its route.
pub trait Question: Serialize + DeserializeOwned + Send + 'static {
    /// The result, which is also the JSON of the API.
    type Answer: Answer;
    /// The name of the command and of the route.
    const NAME: &str;
    /// The operation id in the API description.
    const OPERATION: &str;
    /// Whether the answer quotes the texts, which view-only links must not see.
    const QUOTES_TEXTS: bool;
    /// Whether it takes [`Options::hidden`].
    const HIDES_WORDS: bool = false;
    /// Whether a cluster counts the texts first, unless it has a [finished count](Corpus::finished_count).
    const NEEDS_COUNT: bool = false;
    /// Set if it takes [`Options::limit`].
    const PAGING: Option<Paging> = None;
    /// The options of [`Analysis`] that it takes.
    const ANALYSIS: &[&str] = &[];
    /// Whether it takes [`Common::sample`].
    const SAMPLES: bool = false;

    /// Computes the answer. The caller has run [`check`](Question::check).
    fn ask<C: Corpus>(&self, corpus: &C, options: &Options) -> Result<Self::Answer, C::Error>;

    /// Computes the answer without a limit, and passes it to `take` as one page or more.
    fn ask_for_all<C: Corpus, T>(
        &self,
        corpus: &C,
        options: &Options,
        take: impl FnOnce(Self::Answer, &mut dyn Iterator<Item = Self::Answer>) -> T,
    ) -> Result<T, C::Error> {
        Ok(take(self.ask(corpus, options)?, &mut std::iter::empty()))
    }

    /// Validates the parameters, before any text is read or uploaded.
    fn check(&self, mode: Mode) -> Result<(), Error> {
        self.check_with(&Syntax::plain(mode))
    }

    /// The same for a question that takes search patterns, which implements this instead.
    fn check_with(&self, _syntax: &Syntax) -> Result<(), Error> {
        Ok(())
    }

    /// Whether many answers with such parameters would let a view-only link reconstruct a text.
    fn reveals_order(&self, _mode: Mode) -> bool {
        false
    }

    /// Whether these word rules alone would. Other modes can take a whole clause as one word, or merge two words, which shows in other
    /// figures where they occur.
    fn reveals_order_in(&self, mode: Mode) -> bool {
        !matches!(mode.current(), Mode::Words | Mode::Unicode)
    }

    /// Like [`Question::reveals_order`], for a question whose patterns depend on more than the word rules.
    fn reveals_order_with(&self, syntax: &Syntax) -> bool {
        self.reveals_order(syntax.mode)
    }

    /// Whether it reads the rows of tables in their groups. Otherwise it is shown each row as a text.
    fn takes_rows(&self) -> bool {
        false
    }

    /// The job that a cursor refers to. The corpus must then be the texts of that job.
    fn job(_cursor: &str) -> Result<Option<JobId>, Error> {
        Ok(None)
    }

    /// Loads the parameters that the command line takes from files.
    fn read_files<E>(&mut self, _read: impl Fn(&Path) -> Result<String, E>) -> Result<(), E> {
        Ok(())
    }

    /// Its search patterns, whose [matches](mod@matches) the answer lists.
    fn patterns(&self, _syntax: &Syntax) -> Vec<&str> {
        Vec::new()
    }

    /// What the command prints.
    fn report<'a>(&self, answer: &'a Self::Answer) -> Result<Vec<Block<'a>>, Error>;

    /// A remark for standard error, in every output format.
    fn warning(&self, _answer: &Self::Answer) -> Option<&'static str> {
        None
    }

    /// What the command prints with `--json`.
    fn json(&self, answer: &Self::Answer) -> Result<impl Serialize, Error> {
        Ok(answer)
    }
}

/// Explains why a pasted question has no hits, if the phrase is one.
pub fn question_mark_hint(phrase: &str) -> Option<&'static str> {
    let is_question = phrase.trim_end().strip_suffix('?').is_some_and(|rest| !rest.ends_with('\\'));
    let is_expression =
        [".*", ".+", ".?", "\\w", "\\b", "\\d", "[", "(?", "^"].iter().any(|sign| phrase.contains(sign));
    let expression = "* stands for any letters, ? for one, and | separates alternatives. Regular expressions need the option regex";
    is_expression
        .then_some(expression)
        .or(is_question.then_some("? stands for one letter. If you meant a question mark, leave it out"))
}

/// The result of a question.
pub trait Answer: Serialize + DeserializeOwned + Send + 'static {
    /// The table that `--output` and the page export.
    fn sheet(&self) -> Sheet<'_>;

    /// If another page follows: the number of rows in this one, and the cursor to it.
    fn next_page(&self) -> Option<(usize, &str)> {
        None
    }

    /// Appends that page.
    fn append(&mut self, _page: Self) {}

    /// Removes the cursor, and the array that [`Paging::rows`] names. Needed if [`Paging::max`] is unlimited.
    fn take_rows(&mut self) -> Vec<impl Serialize + use<Self>> {
        Vec::<()>::new()
    }
}

/// Which part of an answer is wanted. Each interface has its own syntax for these.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Words to leave out.
    pub hidden: Hidden,
    /// The maximum number of rows.
    pub limit: usize,
    /// The cursor of the previous page.
    pub cursor: Option<String>,
    /// Leave out the positions of hits.
    pub view_only: bool,
    /// The lists that [`Common::stop_words`] names, each with one word per line.
    pub stop_lists: Vec<&'static str>,
}

/// Defaults and bounds of [`Options::limit`].
#[derive(Clone, Copy, Debug)]
pub struct Paging {
    /// What a row is, in the plural.
    pub rows: &'static str,
    /// The default in a terminal.
    pub shown: u64,
    /// The default in a file, and the maximum of the command.
    pub max: u64,
    /// The default of one request.
    pub page: u64,
    /// The maximum of one request.
    pub page_max: u64,
    /// A regular expression for the cursor, if there can be several pages.
    pub cursor: Option<&'static str>,
}

/// Why a question has no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    /// Decides the HTTP status and the exit code.
    pub kind: ErrorKind,
    /// What is wrong.
    pub message: String,
    /// What to do about it.
    pub hint: &'static str,
}

/// The classes of [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// A parameter is invalid.
    Invalid,
    /// A word or text that a parameter names does not exist.
    NotFound,
    /// The answer needs more memory than a server allows.
    TooLarge,
}

impl ErrorKind {
    /// Makes an error of this kind.
    pub fn error(self, message: impl Into<String>, hint: &'static str) -> Error {
        Error { kind: self, message: message.into(), hint }
    }
}

impl From<CountError> for Error {
    fn from(error: CountError) -> Error {
        ErrorKind::Invalid.error(error.to_string(), "search other texts, or use the mode whitespace")
    }
}

impl From<QueryError> for Error {
    fn from(error: QueryError) -> Error {
        let hint = match error {
            QueryError::NoWord => {
                "use one or more words. '*' matches any letters, '?' one letter, and '|' either side"
            }
            QueryError::TooLong { .. } => "search for a shorter phrase",
        };
        ErrorKind::Invalid.error(error.to_string(), hint)
    }
}

/// Checks that a numeric parameter is in its range.
pub fn check_range<T: PartialOrd + Display>(
    name: &str,
    value: T,
    range: RangeInclusive<T>,
) -> Result<(), Error> {
    if range.contains(&value) {
        return Ok(());
    }
    let message = format!("{name} must be between {} and {}, not {value}", range.start(), range.end());
    Err(ErrorKind::Invalid.error(message, "choose a number in this range"))
}

fn invalid_cursor() -> Error {
    ErrorKind::Invalid.error("the cursor is invalid", "use the cursor of the previous page")
}

fn is_phrase(mode: Mode, pattern: &str) -> bool {
    !Syntax::plain(mode).query(pattern).is_ok_and(|query| query.is_one_word())
}
