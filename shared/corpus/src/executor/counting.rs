//! Counts all words or phrases of one text, from segments that any thread may add in any order.

use crate::Error;
use crate::tasks::{Countable, TableSum};
use parking_lot::Mutex;
use search::{Counter, Segment};
use std::collections::BTreeMap;
use words::{
    Mode, NgramCounter, NgramEdges, NgramLength, SINGLE_THREAD, Table, Unsorted, WordCounts, WordMap,
};

/// What a counter of phrases buffers before it sorts them.
pub const PHRASE_COUNTER_BYTES: usize = 64 << 20;

pub enum TextCounter {
    Words(Counter),
    Phrases(Mode, NgramLength, Mutex<Phrases>),
}

pub struct Phrases {
    /// The phrases within each segment.
    tables: TableSum,
    /// Counts the phrases between segments, which it needs in order.
    joints: NgramCounter,
    next: u64,
    waiting: BTreeMap<u64, NgramEdges>,
}

/// The frequencies of all words or phrases in one text.
pub enum Counts {
    Hashed(WordCounts),
    /// With the number of all its words.
    Unsorted(Unsorted, u64),
    Sorted(TableSum),
}

impl TextCounter {
    pub fn new(mode: Mode, length: u8) -> TextCounter {
        let Some(length) = NgramLength::new(length) else { return TextCounter::Words(Counter::new(mode)) };
        let joints = NgramCounter::new(mode, length, PHRASE_COUNTER_BYTES);
        let phrases = Phrases { tables: TableSum::default(), joints, next: 0, waiting: BTreeMap::new() };
        TextCounter::Phrases(mode, length, Mutex::new(phrases))
    }

    /// Returns about how much memory it takes now.
    pub fn add(&self, segment: &Segment) -> Result<usize, Error> {
        let (mut counter, phrases) = match self {
            TextCounter::Words(counter) => return Ok(counter.add(segment)?),
            TextCounter::Phrases(mode, length, phrases) => {
                (NgramCounter::new(*mode, *length, PHRASE_COUNTER_BYTES), phrases)
            }
        };
        counter.count(segment.own())?;
        let (table, edges) = counter.finish();

        let Phrases { tables, joints, next, waiting } = &mut *phrases.lock();
        tables.add(table);
        waiting.insert(segment.number(), edges);
        while let Some(edges) = waiting.remove(next) {
            joints.join(edges)?;
            *next += 1;
        }
        Ok(tables.bytes())
    }

    pub fn finish(self) -> Result<Counts, Error> {
        match self {
            TextCounter::Words(counter) => Ok(Counts::Hashed(counter.into_words())),
            TextCounter::Phrases(.., phrases) => {
                let Phrases { mut tables, joints, .. } = phrases.into_inner();
                tables.add(joints.close()?);
                Ok(Counts::Sorted(tables))
            }
        }
    }
}

impl Counts {
    /// The number of all words.
    pub fn total(&self) -> u64 {
        match self {
            Counts::Hashed(counts) => counts.totals(SINGLE_THREAD).total,
            Counts::Unsorted(_, total) => *total,
            Counts::Sorted(sum) => sum.tables().iter().map(|table| table.totals().total).sum(),
        }
    }

    /// For each word that `map` has too, calls `each` with its value there and its count here. A count may arrive in several shares.
    pub fn look_up(&self, map: &WordMap, mut each: impl FnMut(u64, u64)) {
        match self {
            Counts::Hashed(counts) => counts.unsorted().look_up(map, each),
            Counts::Unsorted(counts, _) => counts.look_up(map, each),
            Counts::Sorted(sum) => {
                for mut entries in sum.tables().iter().map(Table::entries) {
                    while let Some(entry) = entries.next_entry() {
                        if let value @ 1.. = map.count(entry.word) {
                            each(value, entry.count);
                        }
                    }
                }
            }
        }
    }

    pub fn into_countable(self, mode: Mode) -> Countable<'static> {
        match self {
            Counts::Hashed(counts) => Countable::Words(counts),
            Counts::Unsorted(counts, _) => Countable::Words(counts.to_counts(mode)),
            Counts::Sorted(sum) => Countable::Tables(sum),
        }
    }
}
