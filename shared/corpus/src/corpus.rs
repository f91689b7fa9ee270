//! What a question sees of its texts.

use crate::executor::Kept;
use crate::fields::{Field, FieldName};
use crate::storage::{Holders, Machine, RowTables, Source, Store, Stream};
use crate::tasks::{Lists, Sums, Terms};
use crate::{Budget, Count, Error, ErrorKind, Text, Texts};
use base::ids::JobId;
use base::limits;
use parking_lot::Mutex;
use search::{Query, Span};
use std::ops::{ControlFlow, Range};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use words::{Mode, Table};

/// A long list of words could have a warning for each.
const WARNINGS_MAX: usize = 20;

/// Selected texts, and the word rules to read them with.
#[derive(Clone)]
pub struct Corpus<'a> {
    pub(crate) origin: Origin<'a>,
    mode: Mode,
    length: u8,
    /// A stream's texts are set by its first pass.
    pub(crate) texts: Arc<OnceLock<Texts>>,
    pub(crate) words: Arc<WordsOfStream>,
    warnings: Arc<Mutex<Vec<String>>>,
}

#[derive(Clone, Copy)]
pub(crate) enum Origin<'a> {
    Store(&'a dyn Store),
    Stream(&'a dyn Stream),
}

/// A stream has no word tables, so one pass counts each text, and later tasks use those counts.
#[derive(Default)]
pub(crate) struct WordsOfStream {
    pub are_wanted: AtomicBool,
    pub kept: OnceLock<Kept>,
}

/// Something that can be asked about, such as files.
pub trait Open {
    /// The error of the storage, which can stand for that of a question.
    type Error: From<Error>;

    /// Lends its texts to `ask`.
    fn open<T>(&self, ask: impl FnOnce(&Corpus<'_>) -> Result<T, Error>) -> Result<T, Self::Error>;
}

/// How texts are cut into segments when they are [read](Corpus::read).
#[derive(Clone, Debug)]
pub struct Scan {
    /// Segments overlap enough for a hit of this query.
    pub query: Query,
    /// They also overlap enough for this much context.
    pub span: Span,
    /// The bytes that are needed of a corpus of one text. The segments outside them may be left out.
    pub bytes: Range<u64>,
}

impl Scan {
    /// Reads all of each text, for the hits of a query with their context.
    pub fn new(query: Query, span: Span) -> Scan {
        Scan { query, span, bytes: 0..u64::MAX }
    }

    /// Reads all of each text, in segments that do not overlap.
    pub fn all_words(mode: Mode) -> Scan {
        Scan::new(Query::any_word(mode), Span { left: 0, right: 0 })
    }
}

impl<'a> Corpus<'a> {
    /// The selected texts of a store.
    pub fn of_store(store: &'a dyn Store, texts: Texts, mode: Mode) -> Corpus<'a> {
        Corpus::new(Origin::Store(store), OnceLock::from(texts), mode)
    }

    /// All texts of a stream.
    pub fn of_stream(stream: &'a dyn Stream, mode: Mode) -> Corpus<'a> {
        Corpus::new(Origin::Stream(stream), OnceLock::new(), mode)
    }

    fn new(origin: Origin<'a>, texts: OnceLock<Texts>, mode: Mode) -> Corpus<'a> {
        Corpus {
            origin,
            mode,
            length: 1,
            texts: Arc::new(texts),
            words: Arc::default(),
            warnings: Arc::default(),
        }
    }

    /// Other texts that are made of these, with the same rules, unit and warnings.
    pub(crate) fn derived<'b>(&self, origin: Origin<'b>, texts: OnceLock<Texts>) -> Corpus<'b> {
        Corpus {
            length: self.length,
            warnings: self.warnings.clone(),
            ..Corpus::new(origin, texts, self.mode)
        }
    }

    /// The same texts, with phrases of this many words in the place of words. Searches stay as they are.
    pub fn with_length(&self, length: u8) -> Corpus<'a> {
        if length == self.length {
            return self.clone();
        }
        Corpus { length, words: Arc::default(), ..self.clone() }
    }

    /// The word rules.
    pub fn mode(&self) -> Mode {
        self.mode
    }

    /// The number of words in each entry of its word lists.
    pub fn length(&self) -> u8 {
        self.length
    }

    pub(crate) fn source(&self) -> &'a dyn Source {
        match self.origin {
            Origin::Store(store) => store,
            Origin::Stream(stream) => stream,
        }
    }

    pub(crate) fn store(&self) -> Option<&'a dyn Store> {
        match self.origin {
            Origin::Store(store) => Some(store),
            Origin::Stream(_) => None,
        }
    }

    /// A browser asks no holders, and must not have to download the code for that.
    pub(crate) fn holders(&self) -> Option<&'a dyn Holders> {
        if cfg!(target_family = "wasm") { None } else { self.store()?.holders() }
    }

    /// Nor does it keep word tables.
    pub(crate) fn row_tables(&self) -> Option<&'a RowTables> {
        if cfg!(target_family = "wasm") { None } else { self.store()?.row_tables() }
    }

    pub(crate) fn machine(&self) -> &'a dyn Machine {
        self.source().machine()
    }

    /// The time and memory of the question.
    pub fn budget(&self) -> &'a dyn Budget {
        self.machine().budget()
    }

    /// Whether the question must stay within memory limits, because others use the same process.
    pub fn limits_memory(&self) -> bool {
        self.machine().limits_memory()
    }

    /// Whether the question may hold this much.
    pub fn fits_memory(&self, bytes: usize) -> bool {
        !self.limits_memory() || bytes <= limits::SEARCH_COUNT_BYTES_MAX
    }

    /// Bounds the words that are counted for one question, and reserves their memory.
    pub fn check_memory(&self, bytes: usize) -> Result<(), Error> {
        if self.fits_memory(bytes) {
            return self.budget().reserve(bytes);
        }
        let units = if self.length == 1 { "words" } else { "phrases" };
        let message = format!("these texts have too many different {units} to be counted for one question");
        Err(ErrorKind::TooLarge
            .error(message, "select fewer texts, or ask about the files on your own computer"))
    }

    /// The texts. If they are not known yet, this takes a pass that also counts their words.
    pub fn texts(&self) -> Result<&Texts, Error> {
        if let Origin::Stream(stream) = self.origin
            && self.known_texts().is_none()
        {
            self.kept_words(stream)?;
        }
        Ok(self.known_texts().expect("every pass lists the texts"))
    }

    /// The texts, if that takes no pass. They are known after any task.
    pub fn known_texts(&self) -> Option<&Texts> {
        self.texts.get()
    }

    /// About how large the texts are, if that is known without reading them.
    pub fn bytes(&self) -> Option<u64> {
        match self.origin {
            Origin::Store(_) => self.known_texts().map(Texts::bytes),
            Origin::Stream(stream) => stream.bytes(),
        }
    }

    /// What a cursor names, so that the next page is about the same texts. Without it, an answer has only one page.
    pub fn key(&self) -> Option<JobId> {
        self.store()?.key()
    }

    /// Says that a search will be followed by a task about frequencies. A pipe can be read only once, and a document takes long to read.
    pub fn will_count(&self) {
        self.words.are_wanted.store(true, Relaxed);
    }

    /// Fails at once if the texts can be read only once.
    pub fn check_rereadable(&self) -> Result<(), Error> {
        match self.origin {
            Origin::Store(_) => Ok(()),
            Origin::Stream(stream) => stream.check_rereadable(),
        }
    }

    /// Fails before any text is read if the texts are known, and none has the field.
    pub fn check_field(&self, written: Option<&str>) -> Result<(), Error> {
        let Some((texts, written)) = self.known_texts().zip(written) else { return Ok(()) };
        if texts.has_field(FieldName::parse(written, &|name| texts.has_field(name)).name) {
            return Ok(());
        }
        Field::read(self, written).map(drop)
    }

    /// The error for a field that none of the texts has.
    pub(crate) fn no_field(&self, name: &str) -> Error {
        self.source().no_field(format!("none of these texts has the field \"{name}\""))
    }

    /// Adds to the answer's warnings what was guessed or left out.
    pub fn warn(&self, mut warning: String) {
        let mut warnings = self.warnings.lock();
        if warnings.len() >= WARNINGS_MAX {
            warning = "further warnings are left out".to_owned();
        }
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }

    /// Removes and returns the warnings so far.
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut self.warnings.lock())
    }

    /// The word list of all texts, if it takes no counting.
    pub fn finished_count(&self) -> Result<Option<Arc<dyn Count + Send>>, Error> {
        let Some(store) = self.store() else { return Ok(None) };
        if let Some(count) = store.finished_count(self.length)? {
            return Ok(Some(count));
        }
        let recent = store.recent_lists().and_then(|lists| lists.get((store.key()?, self.length)));
        Ok(recent.map(|table| table as _))
    }

    /// The word list of all texts together.
    pub fn word_list(&self) -> Result<Arc<dyn Count + Send>, Error> {
        if let Some(count) = self.finished_count()? {
            return Ok(count);
        }

        let count = || -> Result<Table, Error> { Ok(self.run(&Lists::new(self, 1))?.remove(0)) };
        match self.store().and_then(|store| store.recent_lists().zip(store.key())) {
            Some((lists, key)) => Ok(lists.get_or_count((key, self.length), count)?),
            None => Ok(Arc::new(count()?)),
        }
    }

    /// The number of all words, and the frequencies of these, which must be in byte order.
    pub fn frequencies(&self, words: &[&[u8]]) -> Result<(u64, Vec<u64>), Error> {
        // Looking for some words in rows takes as long as counting all of them, which also serves the next question.
        let list = if self.texts()?.has_rows() { Some(self.word_list()?) } else { self.finished_count()? };
        let Some(list) = list else {
            let terms = Terms::of(words.iter().copied().zip(0..));
            return self.run(&Sums::new(terms, words.len()));
        };

        let mut counts = vec![0; words.len()];
        let mut next = 0;
        list.for_each_from(words.first().copied().unwrap_or_default(), 0, &mut |entry| {
            while let Some(word) = words.get(next).filter(|word| **word <= entry.word) {
                if *word == entry.word {
                    counts[next] = entry.count;
                }
                next += 1;
            }
            if next < words.len() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        Ok((list.totals().total, counts))
    }

    /// Records the texts that a pass over a stream has found.
    pub(crate) fn note_texts(&self, found: Vec<Text>) -> Result<(), Error> {
        let ids = |texts: &[Text]| texts.iter().map(|text| text.id.clone()).collect::<Vec<_>>();
        match self.known_texts() {
            None => _ = self.texts.set(Texts::of_singles(found)),
            Some(known) if ids(&known.singles) == ids(&found) => {}
            Some(_) => {
                return Err(
                    ErrorKind::Invalid.error("the files have changed while they were read", "ask again")
                );
            }
        }
        Ok(())
    }
}
