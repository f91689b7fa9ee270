//! Runs a call on files, in this process.

use crate::call::{Previewing, WithQuestion, with_question};
use crate::{Call, Counts, Error, Table, file_error};
use api::code;
use local::{Counted, ErrorKind, FileSystem, Files, Input, Refused, Side};
use questions::export::Export;
use questions::keywords::Reference;
use questions::word_list::WordList;
use questions::{Answer as _, Answered, Ask, Counting, Question};
use serde_json::json;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use words::{ByCount, Entry};

/// What a user passed as texts.
pub enum Source {
    /// A file, a folder or a pattern.
    Path(PathBuf),
    Memory(Input),
}

/// Expands folders and patterns, and calls `open` on each file. Also returns warnings. `usage` shows how to pass a string,
/// which is easily mistaken for a path.
pub fn inputs(
    sources: Vec<Source>,
    system: &impl FileSystem,
    open: impl Fn(PathBuf) -> Result<Input, local::Error>,
    usage: &str,
) -> Result<(Vec<Input>, Vec<String>), Error> {
    let (mut inputs, mut warnings) = (Vec::new(), Vec::new());
    for source in sources {
        let path = match source {
            Source::Path(path) if path.as_os_str().is_empty() => {
                return Err(Error::invalid("the path is empty", "pass \".\" for the current folder"));
            }
            Source::Path(path) => path,
            Source::Memory(input) => {
                inputs.push(input);
                continue;
            }
        };
        let expanded = local::expand(vec![path.clone()], system).and_then(|(paths, notes)| {
            warnings.extend(notes.iter().map(ToString::to_string));
            paths.into_iter().map(&open).collect::<Result<Vec<_>, _>>()
        });
        match expanded {
            Ok(found) => inputs.extend(found),
            Err(error) if error.kind == ErrorKind::NotAllowed || system.is_folder(&path).is_some() => {
                return Err(file_error(error));
            }
            Err(_) if local::is_url(&path) => {
                let shown: String = path.to_string_lossy().chars().take(200).collect();
                return Err(Error::new(
                    code::NOT_FOUND,
                    format!("no file matches {shown:?}, which is a URL"),
                    local::URL_HINT,
                ));
            }
            Err(_) => {
                let shown: String = path.to_string_lossy().chars().take(200).collect();
                let hint = format!("check the path. To pass a text instead of a path, write {usage}");
                return Err(Error::new(code::NOT_FOUND, format!("no file matches {shown:?}"), hint));
            }
        }
    }
    if inputs.is_empty() {
        return Err(Error::invalid("there are no texts", "pass at least one file or text"));
    }
    Ok((inputs, warnings))
}

/// Asks whichever question a call names.
struct Asking<'a>(&'a Call, &'a Files);

impl WithQuestion for Asking<'_> {
    type Output = Result<Table, Error>;

    fn with<Q: Question>(&self) -> Result<Table, Error> {
        Ok(Table::of_question(Q::NAME, &self.0.answer::<Q>(self.1)?))
    }
}

impl Call {
    /// `sides` has one list of inputs, or two for `compare`. Setting `cancelled` ends the call early.
    pub fn on_files(&self, sides: Vec<Vec<Input>>, cancelled: &Arc<AtomicBool>) -> Result<Table, Error> {
        if self.function == "list" {
            let one = <[_; 1]>::try_from(sides.concat());
            let [input] = one.map_err(|_| Error::invalid("a list cannot have several files", "pass one"))?;
            return Ok(Table::of("list", json!({ "list": local::read_list(input).map_err(file_error)? })));
        }
        let sides: Vec<_> =
            sides.into_iter().map(|inputs| self.files(inputs, cancelled)).collect::<Result<_, _>>()?;
        let table = match (self.function.as_str(), &sides[..]) {
            ("compare", [a, others @ ..]) => self.compare(a, others.first()),
            (_, [files]) => self.on_one_side(files),
            _ => Err(self.unknown()),
        };
        let mut warnings = Vec::new();
        for files in &sides {
            warnings.extend(take_warnings(files)?);
        }
        let mut table = table?;
        table.warnings.append(&mut warnings);
        Ok(table)
    }

    pub(crate) fn files(&self, inputs: Vec<Input>, cancelled: &Arc<AtomicBool>) -> Result<Files, Error> {
        self.options.check(&inputs)?;
        let cancelled = cancelled.clone();
        Ok(Files::new(inputs, self.options.settings(self.common.word_rules())?)
            .with_sheet(self.options.sheet.clone())
            .with_genre(self.options.read_as)
            .with_progress(move |_| {
                if cancelled.load(Ordering::Relaxed) {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            }))
    }

    fn on_one_side(&self, files: &Files) -> Result<Table, Error> {
        match self.function.as_str() {
            "count" | "ngrams" => self.count(files),
            "preview" => {
                let records = self.own::<Previewing>()?.records.unwrap_or(texts::Preview::ROWS);
                Ok(Table::of_previews(&files.preview(records).map_err(file_error)?))
            }
            "texts" => self.texts(files),
            "words" => Ok(Table::of_words(self.answer::<WordList>(files)?)),
            name => with_question(name, Asking(self, files)).unwrap_or_else(|| Err(self.unknown())),
        }
    }

    fn answer<Q: Question>(&self, files: &Files) -> Result<Answered<Q::Answer>, Error> {
        let answer = files.answer(&self.question_on_files::<Q>()?, |mut answer, pages| {
            for page in pages {
                answer.append(page?);
            }
            Ok(answer)
        });
        answer.flatten().map_err(file_error)
    }

    /// Unlike the export, this keeps the order of the inputs, in which `read` joins them.
    fn texts(&self, files: &Files) -> Result<Table, Error> {
        let ask = self.question_on_files::<Export>()?;
        files.select_by(&ask.common).map_err(file_error)?;
        let texts = files.read().map_err(file_error)?;

        let total = texts.len() as u64;
        let texts = texts.into_iter().take(ask.rows());
        Ok(Table::of_texts(texts.map(|it| (it.name, it.fields, base::headings::unmarked(&it.value))), total))
    }

    fn compare(&self, a: &Files, b: Option<&Files>) -> Result<Table, Error> {
        let ask = self.comparison()?;
        let count = |files: &Files, side| Ok::<_, Error>(files.count_side(&ask, side).map_err(file_error)?.1);
        let all = "*".into();
        let reference = match (b, &self.options.reference_list) {
            (Some(b), None) => Reference::Count(count(b, Side::All)?),
            (None, Some(list)) => Reference::List(list.clone()),
            (None, None) if ask.common.mentioning.is_some() => {
                Reference::Count(count(a, Side::Others(&all))?)
            }
            _ => {
                return Err(Error::invalid(
                    "a comparison needs one reference",
                    "pass either other texts or a reference list, or divide the texts with the option mentioning",
                ));
            }
        };
        let target = ("a".to_owned(), count(a, Side::All)?);
        let mut compared = ask.compare(target, ("b".to_owned(), reference), None).map_err(file_error)?;

        let mut readings = a.take_readings();
        readings.merge(b.map(local::Files::take_readings).unwrap_or_default());
        compared.warn(Vec::from_iter(readings.warning()));
        Ok(Table::of_answer("compare", &compared))
    }

    fn count(&self, files: &Files) -> Result<Table, Error> {
        let ask = self.counting(None)?;
        if ask.limit.is_none() {
            return all_rows(&ask, &files.answer_count(&ask).map_err(file_error)?);
        }

        if ask.analysed.question.length == 1 {
            let report = files.answer_with_report(&ask, ask.rows()).map_err(file_error)?;
            return Ok(Table::of_report(&report).after(ask.option_warnings()));
        }

        // A report would count again whenever too many of its phrases are hidden.
        let counted = files.answer_count(&ask).map_err(file_error)?;
        let mut words = ByCount::new();
        let listed = counted.rows(ask.limit, |rows| {
            for (phrase, count) in rows {
                words.add(Entry { word: &phrase, count, offset: 0 });
            }
        });
        listed.map_err(file_error)?;
        Ok(counts(&ask, words, counted.sizes().map_err(file_error)?))
    }
}

pub(crate) fn all_rows(ask: &Ask<Counting>, counted: &Counted) -> Result<Table, Error> {
    Ok(counts(ask, counted.sorted().map_err(file_error)?, counted.sizes().map_err(file_error)?))
}

fn counts(ask: &Ask<Counting>, words: ByCount, sizes: [u64; 2]) -> Table {
    let counts = Counts { words, limit: ask.rows() };
    Table::of_counts(counts, ask.common.word_rules(), sizes).after(ask.option_warnings())
}

/// An unreadable file is a warning, unless no other could be read.
fn take_warnings(files: &Files) -> Result<Vec<String>, Error> {
    let refused = files.take_refused();
    if let Some(Refused { name, message, hint }) = refused.first().filter(|_| files.texts_read() == 0) {
        return Err(Error::new(code::UNREADABLE_FILE, format!("{name} cannot be read: {message}"), hint));
    }
    Ok(warnings(files, &refused))
}

pub(crate) fn warnings(files: &Files, refused: &[Refused]) -> Vec<String> {
    let refused = refused.iter().map(|it| left_out(&it.name, &it.message, &it.hint));
    files.take_notes().iter().map(ToString::to_string).chain(refused).collect()
}

pub(crate) fn left_out(name: &str, why: &str, hint: &str) -> String {
    format!("{name} was left out: {why}\n  {hint}")
}
