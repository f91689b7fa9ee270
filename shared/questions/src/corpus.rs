//! The input of questions: the texts of a [`Corpus`], and finished [`Count`]s of them.
//!
//! The calls block, and the corpus supplies the threads. Questions can therefore borrow freely, and need no async runtime.

use crate::budget::{Budget, Unlimited};
use crate::fields::Field;
use crate::row_groups::{self, GroupReader, Rows};
use crate::survey::{Lookup, Order, Take};
use crate::{Error, ErrorKind, Syntax};
use base::ids::{Hash, JobId};
use base::limits;
use parking_lot::Mutex;
use search::{Counter, Pool, Query, Segment, Sizes, Span};
use std::collections::BTreeMap;
use std::io::{Read, Seek, Write};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use words::{Entry, Mode, SINGLE_THREAD, Table, Totals, WordCounts};

/// Texts, and the word rules to read them with.
pub trait Corpus: Sync {
    /// An error of the storage or of the question.
    type Error: From<Error> + From<<Self::Count as Count>::Error>;
    /// A count that the corpus has stored.
    type Count: Count;
    /// Whether questions must stay within memory limits, because others use the same process.
    const LIMITS_MEMORY: bool = false;

    /// The word rules.
    fn mode(&self) -> Mode;

    /// How search patterns are read, and which words count as one.
    fn syntax(&self) -> Syntax {
        Syntax::plain(self.mode())
    }

    /// The time and memory of the question.
    fn budget(&self) -> &dyn Budget {
        &Unlimited
    }

    /// The texts in order, if they are known in advance. Those of an archive are known only after a scan.
    fn texts(&self) -> Option<&[Text]> {
        None
    }

    /// Reads the texts, and returns one result for each, in the order of their names.
    ///
    /// `begin` creates the state for a text, given its index in [`texts`](Corpus::texts). `add` is called with each
    /// segment, on any thread and in any order. `end` turns the state into the result. A file that proves unreadable
    /// halfway has its state dropped, so only `end` may add to an overall result.
    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> Result<(), Error> + Sync,
        end: impl Fn(S) -> Result<T, Error> + Sync,
    ) -> Result<Vec<(Text, T)>, Self::Error>;

    /// Has the holders of the texts [answer](crate::survey::answer) a probe. Returns false if they cannot, perhaps after some
    /// findings. The question then starts over with a scan.
    fn survey(&self, _order: &Order, _take: Take<'_>) -> Result<bool, Self::Error> {
        Ok(false)
    }

    /// The value of a field for each text. It is an error if no text has it. Texts that are not known in advance need a scan first.
    fn field(&self, _name: &str) -> Result<Vec<Option<String>>, Self::Error> {
        Err(ErrorKind::Invalid.error("these texts have no fields", "only stored texts have fields").into())
    }

    /// The values of a field among all texts, also those that are not selected. They can settle how its dates are read.
    fn values_everywhere(&self, _name: &str) -> Vec<String> {
        Vec::new()
    }

    /// About how large the texts are, if that is known in advance.
    fn bytes(&self) -> Option<u64> {
        None
    }

    /// Adds to the answer's warnings what was guessed or left out.
    fn warn(&self, _warning: String) {}

    /// A count of exactly these texts, if one has finished.
    fn finished_count(&self) -> Result<Option<Self::Count>, Self::Error> {
        Ok(None)
    }

    /// Fails if a second scan would miss texts, as with a pipe.
    fn check_rereadable(&self) -> Result<(), Self::Error> {
        Ok(())
    }

    /// Room for data that grows with the size of the texts.
    fn spool(&self) -> Box<dyn Spool> {
        Box::new(std::io::Cursor::new(Vec::new()))
    }

    /// The number of words in a text, if it is cached.
    fn cached_size(&self, _text: usize) -> Option<u64> {
        None
    }

    /// Offers that number to the cache.
    fn cache_size(&self, _text: usize, _words: u64) {}

    /// The selected rows of tables, if there are any. The methods above then leave them out, except that a [field](Corpus::field) of
    /// theirs exists, and that [`bytes`](Corpus::bytes) includes them. Such a corpus has no finished count.
    fn rows(&self) -> Option<&Rows> {
        None
    }

    /// See [`Rows::key`]. It is also known where tables are taken as texts.
    fn key(&self) -> Option<JobId> {
        self.rows()?.key
    }

    /// Whether the holders of their groups are faster than this machine.
    fn surveys_rows(&self) -> bool {
        false
    }

    /// Runs `read` on each thread. They take these groups in turn.
    fn read_groups(&self, _groups: &[usize], _read: GroupReader<'_>) -> Result<(), Self::Error> {
        Ok(())
    }
}

/// A temporary file, or memory.
pub trait Spool: Read + Write + Seek + Send {}

impl<T: Read + Write + Seek + Send> Spool for T {}

/// One text of a corpus.
#[derive(Clone, Debug, Default)]
pub struct Text {
    /// The id of a stored text, or the path of a file.
    pub id: String,
    /// The name to show.
    pub name: String,
    /// Metadata, such as author and year.
    pub fields: Arc<BTreeMap<String, String>>,
    /// What tells its copies from other texts, if that is known without reading it.
    pub content: Option<Content>,
}

/// Equal texts of one corpus have equal contents.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Content {
    pub(crate) digest: u64,
    pub(crate) bytes: u64,
}

impl Content {
    /// Adds the piece of the text that begins at `start`, and has this hash and size. The pieces may come in any order.
    pub fn add(&mut self, start: u64, hash: Hash, bytes: u64) {
        // A text in one piece gets the digest that it has as a row.
        let digest = rows::Digest::of_text(hash).wrapping_mul(2 * start + 1);
        self.join(Content { digest, bytes });
    }

    pub(crate) fn join(&mut self, other: Content) {
        self.digest = self.digest.wrapping_add(other.digest);
        self.bytes += other.bytes;
    }
}

/// How [`Corpus::scan`] reads. Only a corpus that lists its texts in advance honours `start` and `stop`.
#[derive(Debug)]
pub struct Scan {
    /// Segments overlap enough for a hit of this query …
    pub query: Query,
    /// … and for this context.
    pub span: Span,
    /// The index of a text and a byte in it. What comes before may be skipped.
    pub start: (usize, u64),
    /// Ends the scan early. The segments that were added have no gaps, but results may be missing.
    pub stop: AtomicBool,
}

impl Scan {
    pub(crate) fn new(query: Query, left: usize, right: usize) -> Scan {
        Scan { query, span: Span { left, right }, start: (0, 0), stop: AtomicBool::new(false) }
    }

    pub(crate) fn all_words(mode: Mode) -> Scan {
        Scan::new(Query::any_word(mode), 0, 0)
    }
}

/// A word list in byte order, which may be larger than memory.
pub trait Count {
    /// An error of the storage or of the question.
    type Error: From<Error>;

    /// The word rules. A cluster that does not know the requested mode yet counts in another.
    fn mode(&self) -> Mode;

    /// The numbers of words and of different words.
    fn totals(&self) -> Totals;

    /// The job that made it.
    fn job(&self) -> Option<JobId> {
        None
    }

    /// Visits the entries in order. Those before `word`, or before `offset` in the table, may be skipped.
    fn for_each_from(
        &self,
        word: &[u8],
        offset: u64,
        visit: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<(), Self::Error>;

    /// Visits the words of two counts with both frequencies. Ranges of words may run in parallel, each with its own
    /// state; the states are returned in order.
    fn join<S: Send>(
        &self,
        other: &Self,
        begin: impl Fn() -> S + Sync,
        visit: impl Fn(&mut S, &[u8], [u64; 2]) + Sync,
    ) -> Result<Vec<S>, Self::Error>;
}

impl Count for Table {
    type Error = Error;

    fn mode(&self) -> Mode {
        self.mode()
    }

    fn totals(&self) -> Totals {
        self.totals()
    }

    fn for_each_from(
        &self,
        _: &[u8],
        _: u64,
        mut visit: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let mut entries = self.entries();
        while entries.next_entry().is_some_and(|entry| visit(entry).is_continue()) {}
        Ok(())
    }

    fn join<S>(
        &self,
        other: &Table,
        begin: impl Fn() -> S,
        visit: impl Fn(&mut S, &[u8], [u64; 2]),
    ) -> Result<Vec<S>, Error> {
        let mut state = begin();
        self.for_each_with(other, |word, counts| visit(&mut state, word, counts));
        Ok(vec![state])
    }
}

/// Adds up the word counts of texts from any number of threads, none of which waits for another.
pub struct MergedCounts {
    mode: Mode,
    sums: Pool<Option<WordCounts>>,
    bytes: AtomicUsize,
}

impl MergedCounts {
    /// Starts with no words.
    pub fn new(mode: Mode) -> MergedCounts {
        MergedCounts { mode, sums: Pool::default(), bytes: AtomicUsize::new(0) }
    }

    /// Adds a text, and returns the approximate memory use of all threads in bytes.
    pub fn add(&self, text: WordCounts) -> usize {
        let more = self.sums.with(Option::default, |sum| match sum {
            None => sum.insert(text).memory_bytes(),
            Some(sum) => {
                let before = sum.memory_bytes();
                sum.absorb(text);
                sum.memory_bytes().saturating_sub(before)
            }
        });
        self.bytes.fetch_add(more, Relaxed) + more
    }

    /// Removes and returns the sum.
    pub fn take(&self) -> WordCounts {
        let mut all = WordCounts::empty(self.mode);
        self.sums.take().into_iter().flatten().for_each(|sum| all.append(sum));
        all
    }
}

/// What a row costs in an answer.
pub(crate) const ROW_BYTES: usize = 512;

/// What a word costs in memory, with its figures or its group of forms.
pub(crate) const WORD_BYTES: usize = 128;

/// Bounds a word list that a server holds in memory.
pub(crate) fn check_vocabulary(different_words: u64) -> Result<(), Error> {
    if different_words * WORD_BYTES as u64 > limits::SEARCH_COUNT_BYTES_MAX as u64 {
        let message = "these texts have too many different words for this question";
        return Err(ErrorKind::TooLarge
            .error(message, "select fewer texts, or ask about the files on your own computer"));
    }
    Ok(())
}

/// Reserves the memory for an answer that lists up to `limit` words of a count.
pub(crate) fn reserve_rows(budget: &dyn Budget, limit: usize, count: &impl Count) -> Result<(), Error> {
    budget.reserve(limit.min(count.totals().unique as usize).saturating_mul(ROW_BYTES))
}

/// Copies a count into memory.
pub fn in_memory<C: Count>(count: &C, budget: &dyn Budget) -> Result<Table, C::Error> {
    if count.job().is_some() {
        check_vocabulary(count.totals().unique)?;
    }
    budget.reserve((count.totals().unique as usize).saturating_mul(WORD_BYTES))?;

    let mut words = Vec::new();
    count.for_each_from(b"", 0, |entry| {
        words.push((entry.word.to_vec(), entry.count));
        ControlFlow::Continue(())
    })?;
    Ok(Table::of_counts(count.mode(), words))
}

/// Counts each text, and calls `end` with its counts and its number of words.
pub(crate) fn count_each<C: Corpus, T: Send>(
    corpus: &C,
    mode: Mode,
    end: impl Fn(WordCounts, u64) -> Result<T, Error> + Sync,
) -> Result<Vec<(Text, T)>, C::Error> {
    let add = |counter: &Counter, segment: &_| check_memory(corpus, counter.add(segment)?);
    let end = |counter: Counter| {
        let counts = counter.into_words();
        let words = counts.totals(SINGLE_THREAD).total;
        end(counts, words)
    };
    corpus.scan(&Scan::all_words(mode), |_| Counter::new(mode), add, end)
}

/// The word list of all texts: from their finished count, if there is one.
pub fn vocabulary<C: Corpus>(corpus: &C) -> Result<Table, C::Error> {
    if let Some(count) = corpus.finished_count()? {
        return Ok(in_memory(&count, corpus.budget())?);
    }
    if corpus.rows().is_some_and(|rows| rows.other_texts() == 0) {
        return row_groups::count(corpus);
    }

    let of_texts = match Lookup::all().sum(corpus, corpus.mode())? {
        Some((_, table)) => table,
        None => {
            corpus.check_rereadable()?;
            let merged = MergedCounts::new(corpus.mode());
            count_each(corpus, corpus.mode(), |counts, _| check_memory(corpus, merged.add(counts)))?;
            merged.take().into_table(SINGLE_THREAD)
        }
    };
    if corpus.rows().is_none() {
        return Ok(of_texts);
    }
    Ok(Table::merge(corpus.mode(), &[of_texts, row_groups::count(corpus)?]))
}

pub(crate) fn fits_memory<C: Corpus>(bytes: usize) -> bool {
    !C::LIMITS_MEMORY || bytes <= limits::SEARCH_COUNT_BYTES_MAX
}

/// Bounds the words that are counted for one question, and reserves their memory.
pub(crate) fn check_memory<C: Corpus>(corpus: &C, bytes: usize) -> Result<(), Error> {
    if !fits_memory::<C>(bytes) {
        let message = "these texts have too many different words to be counted for one question";
        return Err(ErrorKind::TooLarge
            .error(message, "count them first, in the same mode, and ask about one text at a time"));
    }
    corpus.budget().reserve(bytes)
}

/// The hits in a text, with its size.
#[derive(Default)]
pub(crate) struct Searched<H> {
    pub hits: H,
    pub bytes: u64,
    /// As searches see them: a word hyphenated at a line end is two.
    pub words: u64,
}

/// Searches each text, and measures it in the same pass unless its size is cached.
pub(crate) fn search<C: Corpus, H: Default + Send>(
    corpus: &C,
    scan: &Scan,
    find: impl Fn(&Segment) -> Result<H, Error> + Sync,
    join: impl Fn(&mut H, H) + Sync,
) -> Result<Vec<(Text, Searched<H>)>, C::Error> {
    let sizes = Sizes::new(corpus.mode());
    let texts = corpus.scan(
        scan,
        |text| {
            let cached = text.and_then(|text| corpus.cached_size(text));
            (cached.is_some(), Mutex::new(Searched { words: cached.unwrap_or(0), ..Searched::default() }))
        },
        |(is_cached, text), segment| {
            let hits = find(segment)?;
            let words = if *is_cached { 0 } else { sizes.words(segment)? };

            let mut text = text.lock();
            join(&mut text.hits, hits);
            text.bytes += segment.own().len() as u64;
            text.words += words;
            Ok(())
        },
        |(_, text)| Ok(text.into_inner()),
    )?;
    texts.iter().enumerate().for_each(|(index, (_, text))| corpus.cache_size(index, text.words));
    Ok(texts)
}

/// Fails before a scan if the texts are known, and none has the field.
pub(crate) fn check_field<C: Corpus>(corpus: &C, name: Option<&str>) -> Result<(), C::Error> {
    // With rows, reading the field twice would take longer than the scan that it may save.
    let is_early = corpus.texts().is_some() && corpus.rows().is_none();
    name.filter(|_| is_early).map_or(Ok(()), |name| Field::read(corpus, name).map(drop))
}
