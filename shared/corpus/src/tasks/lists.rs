//! A word list for each class of texts.
//!
//! The rows of a class are counted in batches, since changing from one counter to another would miss the cache at every row.

use super::{Kind, Needs, Task, Words};
use crate::executor::{PHRASE_COUNTER_BYTES, Units};
use crate::storage::Machine;
use crate::{Corpus, Error, Texts};
use parking_lot::Mutex;
use rows::ROW_END;
use search::{Counter, Segment};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use words::{Mode, NgramCounter, NgramLength, SINGLE_THREAD, Table, WordCounts};

const BATCH_BYTES: usize = 512 << 10;

/// Phrases have no counter that goes on, so each batch is sorted and then merged with the others.
const PHRASE_BATCH_BYTES: usize = 8 << 20;

/// Up to this size, sorting all words of a batch is faster than setting up a counter.
const SHORT_BATCH_BYTES: usize = 1 << 10;

/// The waiting rows and the counters of one thread. Closing the counters sorts their words, so more is faster.
const OPEN_BYTES_MAX: usize = 32 << 20;

/// The tables of a class are merged once they are this many, or this large.
const UNMERGED_TABLES: usize = 256;
const UNMERGED_BYTES: usize = 16 << 20;

/// Starting a thread takes about as long as merging tables of this size.
const THREAD_BYTES_MIN: usize = 64 << 10;

/// Makes the word list of each class.
#[derive(Debug, Serialize, Deserialize)]
pub struct Lists {
    mode: Mode,
    length: u8,
    classes: usize,
}

/// A text in the form in which the executor has it.
pub enum Countable<'a> {
    /// A row. If a line of it may end with a hyphen, it must be counted alone: see [`rows::Texts::hyphenated`].
    Row {
        text: &'a [u8],
        is_hyphenated: bool,
    },
    Words(WordCounts),
    Tables(TableSum),
}

/// Tables that are to be added up.
#[derive(Debug, Default)]
pub struct TableSum {
    /// The first has the sum of all that were merged so far.
    tables: Vec<Table>,
    bytes: usize,
}

impl TableSum {
    pub fn add(&mut self, table: Table) {
        let mode = table.mode();
        self.bytes += table.as_bytes().len();
        self.tables.push(table);

        // The sum so far is not worth rewriting for less than its size.
        let merged = self.tables[0].as_bytes().len();
        let unmerged = self.bytes - merged;
        if unmerged >= merged && (unmerged >= UNMERGED_BYTES || self.tables.len() >= UNMERGED_TABLES) {
            let sum = std::mem::take(self).into_table(mode);
            self.add(sum);
        }
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn tables(&self) -> &[Table] {
        &self.tables
    }

    pub fn into_table(mut self, mode: Mode) -> Table {
        if self.tables.len() == 1 { self.tables.remove(0) } else { Table::merge(mode, &self.tables) }
    }
}

impl From<Table> for TableSum {
    fn from(table: Table) -> TableSum {
        TableSum { bytes: table.as_bytes().len(), tables: vec![table] }
    }
}

impl Serialize for TableSum {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let encoded = self.tables.iter().map(|table| bytes::Bytes::copy_from_slice(table.as_bytes()));
        serializer.collect_seq(encoded)
    }
}

impl<'de> Deserialize<'de> for TableSum {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<TableSum, D::Error> {
        let mut sum = TableSum::default();
        for encoded in Vec::<&[u8]>::deserialize(deserializer)? {
            sum.add(Table::decode(encoded).map_err(serde::de::Error::custom)?);
        }
        Ok(sum)
    }
}

/// The findings of [`Lists`].
#[derive(Default, Serialize, Deserialize)]
pub struct ClassLists {
    #[serde(skip)]
    open: BTreeMap<u32, Open>,
    #[serde(skip)]
    open_bytes: usize,
    closed: BTreeMap<u32, TableSum>,
    closed_bytes: usize,
}

impl ClassLists {
    fn add_table(&mut self, class: u32, table: Table) {
        let sum = self.closed.entry(class).or_default();
        let others = self.closed_bytes - sum.bytes;
        sum.add(table);
        self.closed_bytes = others + sum.bytes;
    }
}

/// What a class has that is not in a table yet.
#[derive(Default)]
struct Open {
    /// Rows, each with its [`ROW_END`].
    waiting: Vec<u8>,
    /// Where each of those rows ends.
    ends: Vec<usize>,
    counter: Option<Counter>,
    counter_bytes: usize,
    counts: Option<WordCounts>,
    counts_bytes: usize,
}

impl Open {
    #[inline]
    fn bytes(&self) -> usize {
        self.waiting.len() + self.counter_bytes + self.counts_bytes
    }

    fn absorb(&mut self, more: WordCounts) {
        match &mut self.counts {
            Some(counts) => counts.absorb(more),
            None => self.counts = Some(more),
        }
        self.counts_bytes = self.counts.as_ref().map_or(0, WordCounts::memory_bytes);
    }

    fn waiting_rows(&self) -> impl Iterator<Item = &[u8]> {
        let starts = [0].into_iter().chain(self.ends.iter().copied());
        starts.zip(&self.ends).map(|(start, end)| &self.waiting[start..end - ROW_END.len()])
    }
}

impl Lists {
    /// The result has a list for each of this many classes.
    pub fn new(corpus: &Corpus<'_>, classes: usize) -> Lists {
        Lists { mode: corpus.mode(), length: corpus.length(), classes }
    }

    /// Counts the waiting rows. Their words stay in the counter, unless they are returned as a table.
    fn count_waiting(&self, open: &mut Open) -> Result<Option<Table>, Error> {
        let mut table = None;
        if open.waiting.len() <= SHORT_BATCH_BYTES {
            table = Some(self.count_short(open));
        } else if let Some(length) = NgramLength::new(self.length) {
            table = Some(self.count_phrases(open, length)?);
        } else {
            let segment = Segment::whole(std::mem::take(&mut open.waiting));
            open.counter_bytes = open.counter.get_or_insert_with(|| Counter::new(self.mode)).add(&segment)?;
            open.waiting = segment.into_text();
        }

        open.waiting.clear();
        open.ends.clear();
        Ok(table)
    }

    fn count_short(&self, open: &Open) -> Table {
        let mut units = Units::new(self.mode, self.length);
        let mut letters = Vec::new();
        let mut ranges = Vec::new();
        for row in open.waiting_rows() {
            units.for_each(row, b"", |unit| {
                ranges.push(letters.len()..letters.len() + unit.len());
                letters.extend_from_slice(unit);
            });
        }
        Table::of_counts(self.mode, ranges.into_iter().map(|range| (&letters[range], 1)).collect())
    }

    fn count_phrases(&self, open: &Open, length: NgramLength) -> Result<Table, Error> {
        let mut counter = NgramCounter::new(self.mode, length, PHRASE_COUNTER_BYTES);
        if self.mode.has_records() {
            counter.count(&open.waiting)?;
        } else {
            // In these word rules, a phrase would reach into the next row.
            open.waiting_rows().try_for_each(|row| counter.add_text(row).map(drop))?;
        }
        Ok(counter.close()?)
    }
}

impl Task for Lists {
    type Findings = ClassLists;
    type Output = Vec<Table>;
    const KIND: Kind = Kind::Lists;

    fn needs(&self) -> Needs<'_> {
        Needs { words: Words::All, findings_bytes: 512 << 10, ..Needs::NOTHING }
    }

    fn begin(&self) -> ClassLists {
        ClassLists::default()
    }

    #[inline]
    fn count(&self, class: u32, text: Countable<'_>, lists: &mut ClassLists) -> Result<(), Error> {
        let open = lists.open.entry(class).or_default();
        let others = lists.open_bytes - open.bytes();
        let mut tables = Vec::new();
        match text {
            Countable::Tables(sum) => tables = sum.tables,
            Countable::Words(counts) => open.absorb(counts),
            // A word that is hyphenated at a line end is two in a phrase.
            Countable::Row { text, is_hyphenated: true } if self.length == 1 => {
                open.absorb(WordCounts::of_text(self.mode, text));
            }
            Countable::Row { text, .. } => {
                open.waiting.extend_from_slice(text);
                open.waiting.extend_from_slice(ROW_END);
                open.ends.push(open.waiting.len());
                if open.waiting.len() >= if self.length == 1 { BATCH_BYTES } else { PHRASE_BATCH_BYTES } {
                    tables.extend(self.count_waiting(open)?);
                }
            }
        }
        lists.open_bytes = others + open.bytes();

        tables.into_iter().for_each(|table| lists.add_table(class, table));
        if lists.open_bytes >= OPEN_BYTES_MAX { self.close(lists) } else { Ok(()) }
    }

    /// Turns all that is open into tables, which take far less memory.
    fn close(&self, lists: &mut ClassLists) -> Result<(), Error> {
        lists.open_bytes = 0;
        for (class, mut open) in std::mem::take(&mut lists.open) {
            if !open.waiting.is_empty()
                && let Some(table) = self.count_waiting(&mut open)?
            {
                lists.add_table(class, table);
            }
            if let Some(counter) = open.counter.take() {
                open.absorb(counter.into_words());
            }
            if let Some(counts) = open.counts {
                lists.add_table(class, counts.into_table(SINGLE_THREAD));
            }
        }
        Ok(())
    }

    fn join(&self, all: &mut ClassLists, more: ClassLists) {
        for (class, sum) in more.closed {
            sum.tables.into_iter().for_each(|table| all.add_table(class, table));
        }
    }

    /// What is open does not count, since its size is bounded.
    fn bytes(&self, lists: &ClassLists) -> usize {
        lists.closed_bytes
    }

    /// Threads take the classes in turn, and merge the tables of each.
    fn settle(&self, lists: &mut ClassLists, machine: &dyn Machine) -> Result<(), Error> {
        let unmerged: Vec<_> = lists.closed.values_mut().filter(|sum| sum.tables.len() > 1).collect();
        let threads = machine.threads().min(unmerged.len()).min(1 + lists.closed_bytes / THREAD_BYTES_MIN);
        let rest = Mutex::new(unmerged);
        let next = || rest.lock().pop();
        let merge = || {
            while let Some(sum) = next() {
                machine.budget().checkpoint()?;
                *sum = std::mem::take(sum).into_table(self.mode).into();
            }
            Ok(())
        };
        if threads > 1 { machine.on_threads(threads, &merge) } else { merge() }
    }

    fn finish(&self, mut lists: ClassLists, _: &Texts) -> Vec<Table> {
        let list_of = |class| lists.closed.remove(&class).unwrap_or_default().into_table(self.mode);
        (0..self.classes as u32).map(list_of).collect()
    }
}
