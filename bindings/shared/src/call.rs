//! A function call with its options, checked before any file is read or request is sent.

use crate::{Error, file_error};
use local::{Input, NamePattern, Settings};
use questions::export::Export;
use questions::keywords::Compare;
use questions::{Analysis, Ask, Common, Counting, Question, Registry, Signature, Subject};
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
    pub(crate) common: Common,
    analysis: Analysis,
    /// The options that only this function has.
    own: Map<String, Value>,
}

/// The options that several functions share, and that only the packages have in this form.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Options {
    pub limit: Option<u64>,
    /// The content of a frequency list.
    pub reference_list: Option<String>,
    pub encoding: Option<String>,
    pub column: Option<String>,
    pub sheet: Option<String>,
    pub rows: bool,
    pub read_as: Option<texts::Genre>,
    pub fields: Option<String>,
    pub threads: Option<NonZeroUsize>,
}

const READING: [&str; 7] = ["encoding", "column", "sheet", "rows", "read_as", "fields", "threads"];

/// The options of `count` and `ngrams`.
#[derive(Serialize, Deserialize)]
struct Count {
    min: Option<u64>,
    length: Option<u8>,
}

const NGRAM_LENGTH_DEFAULT: u8 = 3;

/// The options of `preview`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Previewing {
    pub records: Option<usize>,
}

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

/// The shared options that a function takes.
fn signature(function: &str) -> Signature {
    struct OfQuestion;

    impl WithQuestion for OfQuestion {
        type Output = Signature;

        fn with<Q: Question>(&self) -> Signature {
            Q::SIGNATURE
        }
    }

    match function {
        "count" | "ngrams" => Counting::SIGNATURE,
        "compare" => Compare::SIGNATURE,
        "texts" => Export::SIGNATURE,
        _ => with_question(function, OfQuestion).unwrap_or(Signature::READING),
    }
}

/// Removes and parses the options that `is_wanted` names.
fn take<T: DeserializeOwned>(
    options: &mut Map<String, Value>,
    is_wanted: impl Fn(&str) -> bool,
) -> Result<T, Error> {
    let (wanted, others) = std::mem::take(options).into_iter().partition(|(name, _)| is_wanted(name));
    *options = others;
    parse(&wanted)
}

/// Writes a list as the HTTP API takes it, with `end` after each entry.
fn join_list(options: &mut Map<String, Value>, name: &str, end: &str) -> Result<(), Error> {
    let Some(list) = options.get_mut(name) else { return Ok(()) };
    let entries =
        Vec::<String>::deserialize(&*list).map_err(|error| Error::invalid(format!("{name}: {error}"), ""))?;
    *list = entries.iter().flat_map(|entry| [entry, end]).collect::<String>().into();
    Ok(())
}

impl Call {
    /// `options` is a JSON object. `null` stands for an option's default.
    pub fn new(function: &str, options: &str) -> Result<Call, Error> {
        let mut own: Map<String, Value> = serde_json::from_str(options)
            .map_err(|error| Error::invalid(format!("the options are invalid: {error}"), ""))?;
        own.retain(|_, value| !value.is_null());
        join_list(&mut own, "stop_words", ",")?;
        // In a list of lines, a comma can be part of a word.
        join_list(&mut own, "without", "\n")?;

        let signature = signature(function);
        let common = take(&mut own, |name| signature.takes(name))?;
        let options = take(&mut own, |name| match name {
            "limit" => signature.has_limit,
            "reference_list" => function == "compare",
            _ => READING.contains(&name),
        })?;

        let mut analysis: Analysis = take(&mut own, |name| signature.analysis.contains(&name))?;
        // The packages pass the list's content.
        analysis.lemma_list = analysis.lemmas.take();
        Ok(Call { function: function.to_owned(), options, common, analysis, own })
    }

    pub(crate) fn question_on_files<Q: Question>(&self) -> Result<Ask<Q>, Error> {
        let ask = self.question(None)?;
        ask.check().map_err(file_error)?;
        Ok(ask)
    }

    /// `stored` is the selection of the cluster, if it has one.
    pub(crate) fn question_on_cluster<Q: Question>(&self, stored: Option<&str>) -> Result<Ask<Q>, Error> {
        let ask = self.question(stored)?;
        ask.check_for_room().map_err(file_error)?;
        Ok(ask)
    }

    fn question<Q: Question>(&self, stored: Option<&str>) -> Result<Ask<Q>, Error> {
        let mut ask = self.ask(self.own()?, stored)?;
        ask.set_limit(self.options.limit);
        Ok(ask)
    }

    pub(crate) fn counting(&self, stored: Option<&str>) -> Result<Ask<Counting>, Error> {
        let Count { min, length } = self.own()?;
        let length = match (self.function.as_str(), length) {
            ("ngrams", length) => {
                let length = length.unwrap_or(NGRAM_LENGTH_DEFAULT);
                questions::check_range("length", length, 2..=NgramLength::MAX).map_err(file_error)?;
                length
            }
            (_, None) => 1,
            (_, Some(_)) => {
                return Err(Error::invalid("count has no option \"length\"", "use ngrams for phrases"));
            }
        };

        self.analysis.check(self.common.word_rules()).map_err(file_error)?;
        self.ask(Counting::new(length, min.unwrap_or(1)), stored)
    }

    pub(crate) fn comparison(&self) -> Result<Ask<Compare>, Error> {
        self.analysis.check(self.common.word_rules()).map_err(file_error)?;
        self.ask(self.own()?, None)
    }

    fn ask<Q>(&self, question: Q, stored: Option<&str>) -> Result<Ask<Q>, Error> {
        if self.options.limit == Some(0) {
            return Err(Error::invalid("limit must be at least 1", "leave it out to get all rows"));
        }
        let mut common = self.common.clone();
        if let Some(selection) = stored {
            if common.documents.is_some() {
                return Err(Error::invalid(
                    "there are two selections",
                    "use either where or the option documents",
                ));
            }
            common.documents = Some(selection.into());
        }

        let mut ask =
            Ask::new(question, common, self.analysis.clone(), local::stop_words).map_err(file_error)?;
        ask.limit = self.options.limit;
        Ok(ask)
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

    /// Whether it has this option, although the function does not share that with others.
    pub(crate) fn has_own(&self, option: &str) -> bool {
        self.own.contains_key(option)
    }

    pub(crate) fn unknown(&self) -> Error {
        Error::invalid(format!("{} cannot be used here", self.function), "")
    }
}

fn parse<T: DeserializeOwned>(options: &Map<String, Value>) -> Result<T, Error> {
    serde_path_to_error::deserialize(options).map_err(|error| Error::invalid(error.to_string(), ""))
}

impl Options {
    pub fn settings(&self, mode: Mode) -> Result<Settings, Error> {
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
        Ok(Settings { mode, reading: Some(reading), fields, threads: self.threads })
    }

    /// Strings are plain text, so they have no columns and no speakers.
    pub fn check(&self, inputs: &[Input]) -> Result<(), Error> {
        let is_transcript = self.read_as == Some(texts::Genre::Transcript);
        if let Some(input) = inputs.iter().find(|input| is_transcript && input.is_text()) {
            let message = format!("{} is a string, which is counted as it is", input.name());
            return Err(Error::invalid(message, "pass the transcript as a path or as bytes"));
        }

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
        let Options { encoding, column, sheet, rows, read_as, fields, threads, .. } = self;
        let given = [
            encoding.is_some(),
            column.is_some(),
            sheet.is_some(),
            *rows,
            read_as.is_some(),
            fields.is_some(),
            threads.is_some(),
        ];
        READING.iter().zip(given).find_map(|(name, is_given)| is_given.then_some(*name))
    }
}
