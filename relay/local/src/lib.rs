#![doc = include_str!("../README.md")]
#![warn(missing_docs)]

/// The guide's example of a new question is compiled and run with this crate's tests.
#[cfg(doctest)]
#[doc = include_str!("../../../CONTRIBUTING.md")]
struct Contributing;

mod ask;
#[cfg(any(unix, windows))]
mod clock;
mod count;
mod decoding;
mod error;
mod events;
mod extract;
mod grouped;
mod input;
mod list;
mod name_fields;
mod ngrams;
mod paths;
mod pieces;
mod read_at;
mod selection;
mod stop_words;
mod stream;

pub use ask::{Counted, Others, Pages, Side};
#[cfg(any(unix, windows))]
pub use clock::time_with_sleep;
pub use count::Counts;
pub use error::{Error, ErrorKind, Note, Refused};
pub use extract::Text;
pub use input::{Input, document_names};
pub use list::read_list;
pub use name_fields::NamePattern;
pub use ngrams::Ngrams;
pub use paths::{Disk, FileSystem, FolderEntry, URL_HINT, expand, is_url};
pub use stop_words::{stop_list, stop_list_names, stop_lists, stop_words};
pub use stream::value_of;
pub use {questions, texts, words};

use parking_lot::Mutex;
use questions::Readings;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use words::Mode;

/// A text's metadata, such as author and year.
pub type Fields = BTreeMap<String, String>;

/// How files are read and split into words.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The word rules.
    pub mode: Mode,
    /// How text is extracted. `None` takes the bytes of each file as they are.
    pub reading: Option<texts::Options>,
    /// Takes fields from the names of the files.
    pub fields: Option<NamePattern>,
    /// `None` is one per core.
    pub threads: Option<NonZeroUsize>,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings { mode: Mode::default(), reading: Some(Default::default()), fields: None, threads: None }
    }
}

/// Files to count or to ask a [question](questions::Question) about. Each call reads them again.
pub struct Files {
    inputs: Vec<Input>,
    settings: Settings,
    sheet: Option<String>,
    genre: Option<texts::Genre>,
    threads: usize,
    progress: Box<dyn Fn(u64) -> ControlFlow<()> + Send + Sync>,
    notes: Mutex<Vec<Note>>,
    /// What selections have guessed or left out. Unlike notes, which are about files, these belong to the answer.
    warnings: Mutex<Vec<String>>,
    /// Of the texts that the last call read.
    readings: Mutex<Readings>,
    refused: Mutex<Vec<Refused>>,
    texts_read: AtomicUsize,
    /// Of the texts of a question's last pass, in the order of their names.
    positions: Mutex<Vec<extract::Position>>,
    /// `None` if all texts are read.
    chosen: Mutex<Option<Arc<selection::Chosen>>>,
}

impl Files {
    /// Takes the inputs as they are.
    pub fn new(inputs: Vec<Input>, settings: Settings) -> Files {
        let threads = settings.threads.or_else(|| std::thread::available_parallelism().ok());
        Files {
            inputs,
            settings,
            sheet: None,
            genre: None,
            threads: threads.filter(|_| HAS_THREADS).map_or(1, NonZeroUsize::get),
            progress: Box::new(|_| ControlFlow::Continue(())),
            notes: Mutex::default(),
            warnings: Mutex::default(),
            readings: Mutex::default(),
            refused: Mutex::default(),
            texts_read: AtomicUsize::new(0),
            positions: Mutex::default(),
            chosen: Mutex::default(),
        }
    }

    /// Takes files, folders and patterns such as `novels/**/*.txt`. See [`expand`].
    pub fn open<P: Into<PathBuf>>(
        paths: impl IntoIterator<Item = P>,
        settings: Settings,
    ) -> Result<Files, Error> {
        let (paths, notes) = expand(paths.into_iter().map(Into::into).collect(), &Disk)?;
        Ok(Files {
            notes: Mutex::new(notes),
            ..Files::new(paths.into_iter().map(Input::file).collect(), settings)
        })
    }

    /// Calls `progress` with the size of each piece of text, on any thread. `Break` cancels the work.
    pub fn with_progress(self, progress: impl Fn(u64) -> ControlFlow<()> + Send + Sync + 'static) -> Files {
        Files { progress: Box::new(progress), ..self }
    }

    /// Reads only the sheet with this name or number of each workbook.
    pub fn with_sheet(self, sheet: Option<String>) -> Files {
        Files { sheet, ..self }
    }

    /// Reads all files as transcripts or as prose. `None` detects transcripts.
    pub fn with_genre(self, genre: Option<texts::Genre>) -> Files {
        Files { genre, ..self }
    }

    /// Removes and returns the warnings so far. Those that an [answer](Files::answer) has are not among them.
    pub fn take_notes(&self) -> Vec<Note> {
        // A question may read the files twice.
        let (mut notes, mut seen) = (std::mem::take(&mut *self.notes.lock()), BTreeSet::new());
        notes.extend(self.take_warnings().into_iter().map(Note::Other));
        notes.retain(|note| seen.insert(note.to_string()));
        notes
    }

    /// Removes and returns the warnings that belong to a count, which would otherwise be among the notes.
    pub fn take_warnings(&self) -> Vec<String> {
        let mut warnings = std::mem::take(&mut *self.warnings.lock());
        let mut seen = BTreeSet::new();
        warnings.retain(|warning| seen.insert(warning.clone()));
        warnings.extend(self.take_readings().warning());
        warnings
    }

    /// Removes and returns how the texts were read, so that one warning can cover both sides of a comparison.
    pub fn take_readings(&self) -> Readings {
        std::mem::take(&mut self.readings.lock())
    }

    /// Removes and returns the files that the last call could not read, and left out.
    pub fn take_refused(&self) -> Vec<Refused> {
        std::mem::take(&mut self.refused.lock())
    }

    /// The number of texts that the last call read.
    pub fn texts_read(&self) -> usize {
        self.texts_read.load(Ordering::Relaxed)
    }

    /// Fails if an input is a pipe.
    fn check_second_pass(&self, what_needs: &str) -> Result<(), Error> {
        let Some(pipe) = self.inputs.iter().find(|input| input.size().is_none()) else { return Ok(()) };
        pipe.check()?;
        let message = format!("{what_needs} two passes, but {} can be read only once", pipe.name());
        Err(Error::new(ErrorKind::Invalid, message, "save it as a file first"))
    }

    fn advance(&self, bytes: &[u8]) -> Result<(), Error> {
        match (self.progress)(bytes.len() as u64) {
            ControlFlow::Continue(()) => Ok(()),
            ControlFlow::Break(()) => Err(Error::new(ErrorKind::Cancelled, "cancelled", "")),
        }
    }
}

const HAS_THREADS: bool = !cfg!(target_family = "wasm");

/// Runs each task on its own thread.
fn at_once(tasks: Vec<words::Task<'_>>) {
    on_threads(tasks, |task| task());
}

/// Works on each item on its own thread, and on the first one on this thread. Returns the results in order.
fn on_threads<I: Send, T: Send>(items: impl IntoIterator<Item = I>, work: impl Fn(I) -> T + Sync) -> Vec<T> {
    let mut items = items.into_iter();
    if !HAS_THREADS || items.size_hint().1 == Some(1) {
        return items.map(work).collect();
    }
    std::thread::scope(|scope| {
        let own = items.next();
        let others: Vec<_> = items.map(|item| scope.spawn(|| work(item))).collect();
        let others = others.into_iter().map(|other| other.join().expect("the work does not panic"));
        own.map(&work).into_iter().chain(others).collect()
    })
}
