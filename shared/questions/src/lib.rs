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

/// Describes a question that has only the shared parameters to OpenAPI.
macro_rules! no_parameters {
    ($question:ty) => {
        #[cfg(feature = "describe")]
        impl utoipa::IntoParams for $question {
            fn into_params(
                _: impl Fn() -> Option<utoipa::openapi::path::ParameterIn>,
            ) -> Vec<utoipa::openapi::path::Parameter> {
                Vec::new()
            }
        }
    };
}

mod analysis;
mod answered;
mod ask;
mod chance;
pub mod changes;
pub mod collocates;
pub mod concordance;
pub mod content_words;
pub mod counting;
pub mod dispersion;
pub mod distinctive;
pub mod export;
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
mod subject;
mod syntax;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
pub mod trend;
pub mod variety;
pub mod word_list;
mod work;

pub use analysis::{Analysed, Analysis};
pub use answered::Answered;
pub use ask::{Ask, Common, StopLists, mentions, nothing_mentions};
pub use corpus::{Corpus, Error, ErrorKind, check_range, fields, selection};
pub use counting::Counting;
pub use frequency_list::read_frequency_list;
pub use hidden::{EXTENDED_STOP_WORDS, Hidden};
pub use list::{is_snowball_list, named as named_row, patterns as list_patterns, sheet_of_list};
pub use readings::Readings;
pub use subject::{Listing, Signature, Subject};
pub use syntax::Syntax;
pub use work::{Answerer, Work};

use base::ids::JobId;
use corpus::fields::Field;
use corpus::{Group, Open, Texts};
use report::Block;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::path::Path;
use tables::Sheet;
use words::Mode;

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

/// Registers those, and the questions that have a route but no command of their own.
pub fn register_routes<R: Registry>(registry: R) -> R {
    register(registry).add::<content_words::ContentWords>().add::<export::Export>()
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
    /// Set if it takes [`Options::limit`].
    const PAGING: Option<Paging> = None;
    /// The options of [`Analysis`] that it takes.
    const ANALYSIS: &[&str] = &[];
    /// Whether it takes [`Common::sample`].
    const SAMPLES: bool = false;

    /// Computes the answer. The caller has run [`check`](Question::check).
    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<Self::Answer, Error>;

    /// Computes the answer about files, or about anything else that can be opened as a corpus.
    fn ask<T: Open>(&self, texts: &T, options: &Options) -> Result<Self::Answer, T::Error> {
        texts.open(|corpus| self.answer(corpus, options))
    }

    /// Computes the answer without a limit, and passes it to `take` as one page or more.
    fn answer_in_pages(
        &self,
        corpus: &Corpus<'_>,
        options: &Options,
        take: Take<'_, Self::Answer>,
    ) -> Result<(), Error> {
        take(self.answer(corpus, options)?, &mut std::iter::empty());
        Ok(())
    }

    /// Whether the answer is mostly one word list of all texts. A cluster makes that in a job, which survives crashes and uses all members.
    fn needs_count(&self, _analysis: &Analysis) -> bool {
        false
    }

    /// Takes the limit of a command or a package as that of each group, if the answer has groups. Returns whether it has.
    fn limit_each_group(&mut self, _analysis: &Analysis, _limit: Option<u64>) -> bool {
        false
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
        !is_plain(mode)
    }

    /// Like [`Question::reveals_order`], for a question whose patterns depend on more than the word rules.
    fn reveals_order_with(&self, syntax: &Syntax) -> bool {
        self.reveals_order(syntax.mode())
    }

    /// The [key](Corpus::key) in a cursor, if its position holds only among the same texts.
    fn key_of(_cursor: &str) -> Result<Option<JobId>, Error> {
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

/// Takes the first page of an answer, and those that follow.
pub type Take<'a, A> = &'a mut dyn FnMut(A, &mut dyn Iterator<Item = Result<A, Error>>);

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
    /// How search patterns are read, and which words count as one. By default they have wildcards, and each form counts by itself.
    pub syntax: Option<Syntax>,
    /// Whether each row of a table has its own figures. Otherwise a table stands for its rows.
    pub by_text: bool,
}

impl Options {
    /// The syntax for the word rules of these texts.
    pub fn syntax(&self, corpus: &Corpus<'_>) -> Syntax {
        self.syntax.clone().unwrap_or_else(|| Syntax::plain(corpus.mode()))
    }

    /// The texts of each value of a field. Without a field, each text or table is a group.
    pub fn groups(&self, corpus: &Corpus<'_>, by: Option<&str>) -> Result<Vec<Group>, Error> {
        Ok(match by {
            Some(field) => Field::read(corpus, field)?.groups(),
            None if self.by_text => corpus.texts()?.each(),
            None => corpus.texts()?.wholes(),
        })
    }

    /// The ids by which an answer names these texts.
    pub fn ids(&self, texts: &Texts, indexes: &[usize]) -> Vec<String> {
        if self.by_text { indexes.iter().map(|index| texts.id(*index)).collect() } else { texts.ids(indexes) }
    }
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

fn is_plain(mode: Mode) -> bool {
    matches!(mode.current(), Mode::Words | Mode::Unicode)
}

fn invalid_cursor() -> Error {
    ErrorKind::Invalid.error("the cursor is invalid", "use the cursor of the previous page")
}

fn is_phrase(mode: Mode, pattern: &str) -> bool {
    !Syntax::plain(mode).query(pattern).is_ok_and(|query| query.is_one_word())
}
