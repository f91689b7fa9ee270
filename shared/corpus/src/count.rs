//! Word lists in byte order, which may be in memory or be the result of a job.

use crate::{Budget, Error, ErrorKind, Pace};
use base::ids::JobId;
use base::limits;
use search::Pool;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use words::{Entry, Mode, Summary, Table, Totals, WordCounts};

/// What a row costs in an answer.
pub const ROW_BYTES: usize = 512;

/// What a word costs in memory, with its figures or its group of forms.
pub const WORD_BYTES: usize = 128;

/// A word list in byte order, which may be larger than memory.
pub trait Count: Sync {
    /// The word rules. A cluster that does not know the requested mode yet counts in another.
    fn mode(&self) -> Mode;

    /// The numbers of words and of different words.
    fn totals(&self) -> Totals;

    /// The job that made it.
    fn job(&self) -> Option<JobId> {
        None
    }

    /// The whole list, if it is in memory.
    fn table(&self) -> Option<&Table> {
        None
    }

    /// Its main figures, with whole words, if they are known without reading all of it.
    fn summary(&self) -> Result<Option<Summary>, Error> {
        Ok(None)
    }

    /// Visits the entries in order. Those before `word`, or before `offset` in the table, may be skipped.
    fn for_each_from(
        &self,
        word: &[u8],
        offset: u64,
        visit: &mut dyn FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<(), Error>;
}

/// A word list that can be read side by side with another of its kind.
pub trait Join: Count {
    /// Visits the words of two counts with both frequencies. Ranges of words may run in parallel, each with its own
    /// state; the states are returned in order.
    fn join<S: Send>(
        &self,
        other: &Self,
        begin: impl Fn() -> S + Sync,
        visit: impl Fn(&mut S, &[u8], [u64; 2]) + Sync,
    ) -> Result<Vec<S>, Error>;
}

impl Count for Table {
    fn mode(&self) -> Mode {
        self.mode()
    }

    fn totals(&self) -> Totals {
        self.totals()
    }

    fn table(&self) -> Option<&Table> {
        Some(self)
    }

    fn for_each_from(
        &self,
        _: &[u8],
        _: u64,
        visit: &mut dyn FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let mut entries = self.entries();
        while entries.next_entry().is_some_and(|entry| visit(entry).is_continue()) {}
        Ok(())
    }
}

impl Join for Table {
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

/// A count that passes checkpoints while its words are visited.
pub struct Paced<'a, C: ?Sized> {
    count: &'a C,
    budget: &'a dyn Budget,
}

impl<'a, C: ?Sized> Paced<'a, C> {
    /// Reads `count` within `budget`.
    pub fn new(count: &'a C, budget: &'a dyn Budget) -> Paced<'a, C> {
        Paced { count, budget }
    }
}

impl<C: Count + ?Sized> Count for Paced<'_, C> {
    fn mode(&self) -> Mode {
        self.count.mode()
    }

    fn totals(&self) -> Totals {
        self.count.totals()
    }

    fn job(&self) -> Option<JobId> {
        self.count.job()
    }

    fn for_each_from(
        &self,
        word: &[u8],
        offset: u64,
        visit: &mut dyn FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let pace = Pace::new(self.budget);
        self.count.for_each_from(word, offset, &mut |entry| {
            if pace.step().is_ok() { visit(entry) } else { ControlFlow::Break(()) }
        })?;
        self.budget.checkpoint()
    }
}

impl<C: Join> Join for Paced<'_, C> {
    fn join<S: Send>(
        &self,
        other: &Self,
        begin: impl Fn() -> S + Sync,
        visit: impl Fn(&mut S, &[u8], [u64; 2]) + Sync,
    ) -> Result<Vec<S>, Error> {
        let budget = self.budget;
        let ranges = self.count.join(
            other.count,
            || (Pace::new(budget), begin()),
            |(pace, state), word, counts| {
                if pace.step().is_ok() {
                    visit(state, word, counts);
                }
            },
        )?;

        budget.checkpoint()?;
        Ok(ranges.into_iter().map(|(_, state)| state).collect())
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

/// Copies a count into memory.
pub fn in_memory(count: &dyn Count, budget: &dyn Budget) -> Result<Table, Error> {
    let bytes = (count.totals().unique as usize).saturating_mul(WORD_BYTES);
    if count.job().is_some() && bytes > limits::SEARCH_COUNT_BYTES_MAX {
        let message = "these texts have too many different words for this question";
        return Err(ErrorKind::TooLarge
            .error(message, "select fewer texts, or ask about the files on your own computer"));
    }
    budget.reserve(bytes)?;
    if let Some(table) = count.table() {
        return Ok(table.clone());
    }

    let mut words = Vec::new();
    count.for_each_from(b"", 0, &mut |entry| {
        words.push((entry.word.to_vec(), entry.count));
        ControlFlow::Continue(())
    })?;
    Ok(Table::of_counts(count.mode(), words))
}
