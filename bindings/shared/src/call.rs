//! A function call with its options, checked before any file is read or request is sent.

use crate::{Error, file_error};
use local::{Input, NamePattern, Settings, stop_list, stop_lists};
use questions::keywords::Compare;
use questions::{Analysed, Analysis, Hidden, Question, Registry};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::num::NonZeroUsize;
use texts::{Encoding, TextColumn};
use words::{Mode, NgramLength};

/// A call of a package's function.
pub struct Call {
    pub(crate) function: String,
    pub(crate) options: Options,
    pub(crate) analysis: Analysis,
    /// The options that only this function has.
    own: Map<String, Value>,
}

/// The options that several functions share.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Options {
    pub mode: Mode,
    pub limit: Option<usize>,
    pub stop_words: Vec<String>,
    pub without: Vec<String>,
    /// The content of a frequency list.
    pub reference_list: Option<String>,
    pub encoding: Option<String>,
    pub column: Option<String>,
    pub sheet: Option<String>,
    pub rows: bool,
    pub fields: Option<String>,
    pub threads: Option<NonZeroUsize>,
}

const SHARED: [&str; 7] = ["mode", "encoding", "column", "sheet", "rows", "fields", "threads"];

/// The options of `count` and `ngrams`.
#[derive(Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Count {
    pub min: u64,
    pub length: u8,
}

impl Default for Count {
    fn default() -> Count {
        Count { min: 1, length: 3 }
    }
}

impl Count {
    pub fn length(&self) -> Result<NgramLength, Error> {
        questions::check_range("length", self.length, 2..=NgramLength::MAX).map_err(file_error)?;
        Ok(NgramLength::new(self.length).expect("it is in range"))
    }
}

/// The options of `preview`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Previewing {
    pub records: Option<usize>,
}

/// For a function that has only the shared options.
#[derive(Serialize, Deserialize)]
pub(crate) struct NoOptions {}

/// Work that is generic over the question.
pub(crate) trait WithQuestion {
    type Output;

    fn with<Q: Question>(&self) -> Self::Output;
}

/// Does the work for the registered question of this name, if there is one.
pub(crate) fn with_question<W: WithQuestion>(name: &str, work: W) -> Option<W::Output> {
    struct Search<'a, W: WithQuestion>(&'a str, W, Option<W::Output>);

    impl<W: WithQuestion> Registry for Search<'_, W> {
        fn add<Q: Question>(self) -> Self {
            let Search(name, work, found) = self;
            let found = found.or_else(|| (Q::NAME == name).then(|| work.with::<Q>()));
            Search(name, work, found)
        }
    }

    questions::register(Search(name, work, None)).2
}

/// Whether a question hides words, whether it has a limit, and its options of [`Analysis`].
struct Capabilities;

impl WithQuestion for Capabilities {
    type Output = (bool, bool, &'static [&'static str]);

    fn with<Q: Question>(&self) -> Self::Output {
        (Q::HIDES_WORDS, Q::PAGING.is_some(), Q::ANALYSIS)
    }
}

impl Call {
    /// `options` is a JSON object. `null` stands for an option's default.
    pub fn new(function: &str, options: &str) -> Result<Call, Error> {
        let mut own: Map<String, Value> = serde_json::from_str(options)
            .map_err(|error| Error::invalid(format!("the options are invalid: {error}"), ""))?;
        own.retain(|_, value| !value.is_null());
        let lists_words = matches!(function, "count" | "ngrams" | "compare");
        let analysed = if function == "compare" { Compare::ANALYSIS } else { &[] };
        let (hides_words, has_limit, analysed) =
            with_question(function, Capabilities).unwrap_or((lists_words, lists_words, analysed));
        let is_shared = |name: &str| match name {
            "stop_words" | "without" => hides_words,
            "limit" => has_limit,
            "reference_list" => function == "compare",
            name => SHARED.contains(&name),
        };
        let (analysis, own): (Map<_, _>, _) =
            own.into_iter().partition(|(name, _)| analysed.contains(&&**name));
        let mut analysis: Analysis = parse(&analysis)?;
        analysis.unstemmed = analysis.forms.as_deref().and_then(stop_list);
        // The packages pass the list's content.
        analysis.lemma_list = analysis.lemmas.take();
        let (shared, own) = own.into_iter().partition(|(name, _)| is_shared(name));
        Ok(Call { function: function.to_owned(), options: parse(&shared)?, analysis, own })
    }

    pub(crate) fn question<Q: Question>(&self) -> Result<Analysed<Q>, Error> {
        let question = Analysed { question: self.own()?, analysis: self.analysis.clone() };
        question.check(self.options.mode).map_err(file_error)?;
        Ok(question)
    }

    /// Parses the function's own options.
    pub(crate) fn own<T: Serialize + DeserializeOwned>(&self) -> Result<T, Error> {
        let parsed = parse(&self.own)?;
        let known = serde_json::to_value(&parsed).expect("options are JSON");
        match self.own.keys().find(|name| known.get(name).is_none()) {
            Some(name) => Err(Error::invalid(
                format!("{} has no option \"{name}\"", self.function),
                "check its spelling",
            )),
            None => Ok(parsed),
        }
    }

    pub(crate) fn unknown(&self) -> Error {
        Error::invalid(format!("{} cannot be used here", self.function), "")
    }
}

fn parse<T: DeserializeOwned>(options: &Map<String, Value>) -> Result<T, Error> {
    serde_path_to_error::deserialize(options).map_err(|error| Error::invalid(error.to_string(), ""))
}

impl Options {
    pub fn limit(&self) -> Result<usize, Error> {
        match self.limit {
            Some(0) => Err(Error::invalid("limit must be at least 1", "leave it out to get all rows")),
            limit => Ok(limit.unwrap_or(usize::MAX)),
        }
    }

    pub fn hidden(&self) -> Result<Hidden, Error> {
        let mut hidden = Hidden::default();
        for language in &self.stop_words {
            let list = stop_list(language).ok_or_else(|| {
                let languages = stop_lists().map(|(name, _)| name).collect::<Vec<_>>().join(", ");
                let hint = format!("hide single words with the option without, or choose from: {languages}");
                Error::invalid(format!("there are no stop words for the language \"{language}\""), hint)
            })?;
            hidden.add(self.mode, list.as_bytes());
        }
        hidden.add_list(self.mode, &(self.without.join("\n") + "\n"));
        Ok(hidden)
    }

    pub fn settings(&self) -> Result<Settings, Error> {
        let encoding = |name: &String| {
            let hint = "use a name such as utf-8, windows-1252 or shift_jis";
            Encoding::for_label(name.as_bytes())
                .ok_or_else(|| Error::invalid(format!("there is no encoding \"{name}\""), hint))
        };
        if self.rows && self.column.is_none() {
            return Err(Error::invalid("rows needs the option column", "name the column that has the text"));
        }
        let column = self.column.clone().map(|name| TextColumn { name, by_row: self.rows });
        let reading = texts::Options { encoding: self.encoding.as_ref().map(encoding).transpose()?, column };
        let fields = self.fields.as_deref().map(str::parse::<NamePattern>).transpose();
        let fields = fields.map_err(|hint| Error::invalid("the pattern of fields is invalid", hint))?;
        Ok(Settings { mode: self.mode, reading: Some(reading), fields, threads: self.threads })
    }

    /// Strings are plain text, so they have no columns.
    pub fn check(&self, inputs: &[Input]) -> Result<(), Error> {
        match inputs.iter().find(|input| (self.column.is_some() || self.sheet.is_some()) && input.is_text()) {
            Some(input) => {
                let message = format!("{} is a string, which has no columns", input.name());
                Err(Error::invalid(message, "pass the table as a path or as bytes"))
            }
            None => Ok(()),
        }
    }

    /// The first option that applies only to reading files.
    pub fn for_files(&self) -> Option<&'static str> {
        let Options { encoding, column, sheet, rows, fields, threads, .. } = self;
        let given = [
            encoding.is_some(),
            column.is_some(),
            sheet.is_some(),
            *rows,
            fields.is_some(),
            threads.is_some(),
        ];
        SHARED[1..].iter().zip(given).find_map(|(name, is_given)| is_given.then_some(*name))
    }
}
