//! A word list for each class of rows.
//!
//! The rows of a class are counted in batches, since changing from one counter to another would miss the cache at every row.

use super::Pick;
use crate::Error;
use rows::{ROW_END, Texts};
use search::{Counter, Segment};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use words::{Mode, SINGLE_THREAD, Table, WordCounts};

const BATCH_BYTES: usize = if cfg!(test) { 100 } else { 512 << 10 };

/// Of one thread. Closing the counters sorts their words, so more is faster.
const OPEN_BYTES_MAX: usize = if cfg!(test) { 1000 } else { 32 << 20 };

/// A class has at most this many tables before they are merged.
const TABLES_MAX: usize = 8;

#[derive(Debug, Serialize, Deserialize)]
pub struct ClassTable {
    pub class: u32,
    #[serde(serialize_with = "write_table", deserialize_with = "read_table")]
    pub table: Table,
}

fn write_table<S: Serializer>(table: &Table, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bytes(table.as_bytes())
}

fn read_table<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Table, D::Error> {
    Table::decode(<&[u8]>::deserialize(deserializer)?).map_err(serde::de::Error::custom)
}

pub struct ClassCounts {
    mode: Mode,
    classes: BTreeMap<u32, Class>,
    /// Of the rows that wait, and of the counters.
    open_bytes: usize,
    table_bytes: usize,
}

#[derive(Default)]
struct Class {
    waiting: Vec<u8>,
    /// With its size.
    counter: Option<(Counter, usize)>,
    /// See [`Texts::hyphenated`].
    hyphenated: Vec<Vec<u8>>,
    tables: Vec<Table>,
}

impl Class {
    fn bytes(&self) -> usize {
        self.waiting.len() + self.counter.as_ref().map_or(0, |(_, bytes)| *bytes)
    }

    fn count_waiting(&mut self, mode: Mode) -> Result<(), Error> {
        let (counter, bytes) = self.counter.get_or_insert_with(|| (Counter::new(mode), 0));
        let segment = Segment::whole(std::mem::take(&mut self.waiting));
        *bytes = counter.add(&segment)?;
        self.waiting = segment.into_text();
        self.waiting.clear();
        Ok(())
    }

    /// Turns all that it has into a table, which takes far less memory.
    fn close(&mut self, mode: Mode) -> Result<(), Error> {
        if !self.waiting.is_empty() {
            self.count_waiting(mode)?;
        }
        self.waiting = Vec::new();

        if self.counter.is_some() || !self.hyphenated.is_empty() {
            let mut counts =
                self.counter.take().map_or(WordCounts::empty(mode), |(counter, _)| counter.into_words());
            self.hyphenated.drain(..).for_each(|row| counts.absorb(WordCounts::of_text(mode, &row)));
            self.tables.push(counts.into_table(SINGLE_THREAD));
        }
        if self.tables.len() > TABLES_MAX {
            self.tables = vec![Table::merge(mode, &self.tables)];
        }
        Ok(())
    }
}

impl ClassCounts {
    pub fn new(mode: Mode) -> ClassCounts {
        ClassCounts { mode, classes: BTreeMap::new(), open_bytes: 0, table_bytes: 0 }
    }

    pub fn add(&mut self, texts: &Texts<'_>, picks: &[Pick]) -> Result<(), Error> {
        for pick in picks {
            let class = self.classes.entry(pick.class).or_default();
            let row = texts.row(pick.position as usize);
            if texts.hyphenated.binary_search(&pick.position).is_ok() {
                self.open_bytes += row.len();
                class.hyphenated.push(row.to_vec());
                continue;
            }

            let before = class.bytes();
            class.waiting.extend_from_slice(row);
            class.waiting.extend_from_slice(ROW_END);
            if class.waiting.len() >= BATCH_BYTES {
                class.count_waiting(self.mode)?;
            }
            self.open_bytes = self.open_bytes + class.bytes() - before;
        }
        if self.open_bytes >= OPEN_BYTES_MAX { self.close() } else { Ok(()) }
    }

    fn close(&mut self) -> Result<(), Error> {
        self.open_bytes = 0;
        self.table_bytes = 0;
        for class in self.classes.values_mut() {
            class.close(self.mode)?;
            self.table_bytes += class.tables.iter().map(|table| table.as_bytes().len()).sum::<usize>();
        }
        Ok(())
    }

    /// Without the waiting rows and the counters, whose size is bounded.
    pub fn bytes(&self) -> usize {
        self.table_bytes
    }

    pub fn finish(mut self) -> Result<Vec<ClassTable>, Error> {
        self.close()?;
        let merged = |(class, own): (u32, Class)| ClassTable { class, table: merge(self.mode, own.tables) };
        Ok(self.classes.into_iter().map(merged).collect())
    }
}

pub fn merge(mode: Mode, mut tables: Vec<Table>) -> Table {
    if tables.len() == 1 { tables.remove(0) } else { Table::merge(mode, &tables) }
}
