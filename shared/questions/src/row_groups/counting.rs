//! A word list for each class of rows.
//!
//! The rows of a class are collected and then counted in one go. A counter for each class would take more memory, and miss the cache.

use super::Pick;
use rows::{ROW_END, Texts};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use words::{Mode, SINGLE_THREAD, Table, WordCounts};

/// Each batch sorts its words, so a larger one is faster.
const BATCH_BYTES: usize = if cfg!(test) { 100 } else { 16 << 20 };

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
    collected_bytes: usize,
    table_bytes: usize,
}

#[derive(Default)]
struct Class {
    text: Vec<u8>,
    /// See [`Texts::hyphenated`].
    hyphenated: Vec<Vec<u8>>,
    tables: Vec<Table>,
}

impl ClassCounts {
    pub fn new(mode: Mode) -> ClassCounts {
        ClassCounts { mode, classes: BTreeMap::new(), collected_bytes: 0, table_bytes: 0 }
    }

    pub fn add(&mut self, texts: &Texts<'_>, picks: &[Pick]) {
        for pick in picks {
            let class = self.classes.entry(pick.class).or_default();
            let row = texts.row(pick.position as usize);
            self.collected_bytes += row.len();
            if texts.hyphenated.binary_search(&pick.position).is_ok() {
                class.hyphenated.push(row.to_vec());
            } else {
                class.text.extend_from_slice(row);
                class.text.extend_from_slice(ROW_END);
            }
        }
        if self.collected_bytes >= BATCH_BYTES {
            self.count();
        }
    }

    fn count(&mut self) {
        let has_few_classes = self.classes.len() <= TABLES_MAX;
        self.collected_bytes = 0;
        self.table_bytes = 0;

        for class in self.classes.values_mut() {
            if !class.text.is_empty() || !class.hyphenated.is_empty() {
                let mut counts = WordCounts::of_text(self.mode, &class.text);
                class.hyphenated.drain(..).for_each(|row| counts.absorb(WordCounts::of_text(self.mode, &row)));
                class.tables.push(counts.into_table(SINGLE_THREAD));
            }
            if class.tables.len() > TABLES_MAX {
                class.tables = vec![Table::merge(self.mode, &class.tables)];
            }
            self.table_bytes += class.tables.iter().map(|table| table.as_bytes().len()).sum::<usize>();

            // In a table that is sorted by class, each buffer would grow to a whole batch in turn.
            class.text.clear();
            if !has_few_classes {
                class.text.shrink_to_fit();
            }
        }
    }

    /// Without the collected rows, whose size is bounded.
    pub fn bytes(&self) -> usize {
        self.table_bytes
    }

    pub fn finish(mut self) -> Vec<ClassTable> {
        self.count();
        let merged = |(class, own): (u32, Class)| ClassTable { class, table: merge(self.mode, own.tables) };
        std::mem::take(&mut self.classes).into_iter().map(merged).collect()
    }
}

pub fn merge(mode: Mode, mut tables: Vec<Table>) -> Table {
    if tables.len() == 1 { tables.remove(0) } else { Table::merge(mode, &tables) }
}
