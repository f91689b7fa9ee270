//! The word table of each text, so that it is counted once. See `docs/decisions/0016-questions-go-to-the-texts.md`.
//!
//! A table is a partial with a preface. A text of one chunk has one table, without edges. A longer text has one for each *run*:
//! 1, 2, 4 … or 32 chunks that start at a multiple of that number. The tables of small texts share 256 *shelves*.
//!
//! Tables and shelves are stored as receipts, which are evicted when space is needed, and never given to other members.

use super::{decode, encode};
use crate::block::{BlockName, BlockRef};
use crate::compute::partials::{self, PartialReader};
use crate::compute::{Blocks, ComputeError, Plan, Stopwatch, count_blocks, impossible, task_key};
use crate::state_machine::JobKind;
use base::ids::Hash;
use base::limits;
use base::time::Time;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};
use words::{EdgeMerger, Mode, Table, ThreadCounter};

/// A smaller table would waste much of its block.
const SHELVED_BYTES_MAX: usize = 8 << 10;
const SHELF_BYTES_MAX: usize = 1 << 20;
/// The unchanged shelves that a task keeps in memory.
const LOADED_BYTES_MAX: usize = 16 << 20;

/// This much of a table's name depends only on its chunks, and the rest on the word rules.
const STEM_BYTES: usize = 24;

/// What a task did with a table or shelf.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum TableUse {
    Read,
    Written {
        bytes: u64,
    },
    /// It may or may not be stored.
    Failed,
    /// A shelf has no table left that is needed.
    Emptied,
}

/// What a table is about.
#[derive(Clone, Copy)]
pub(super) enum Subject<'a> {
    Text(Hash),
    Run(&'a [Hash]),
}

/// The shelf for a text of this one chunk. Two tasks that fill a shelf at once would lose each other's tables.
pub(crate) fn shelf_of(chunk: Hash) -> u8 {
    chunk.as_bytes()[0]
}

/// The part of a receipt's name by which garbage collection recognises a table.
pub(crate) fn stem(name: Hash) -> BlockName {
    with_ending(name, &[0; 32])
}

/// The stems of all tables that a text can have.
pub(crate) fn stems_of(text: &[BlockRef]) -> Vec<BlockName> {
    let chunks: Vec<Hash> = text.iter().map(|block| block.hash).collect();
    let longest = chunks.len().next_power_of_two().min(limits::RUN_CHUNKS_MAX);
    let runs = (0..=longest.ilog2()).flat_map(|exponent| chunks.chunks(1 << exponent));
    runs.map(|run| stem(hash_of(run))).collect()
}

fn hash_of(chunks: &[Hash]) -> Hash {
    Hash::of(&chunks.iter().flat_map(Hash::as_bytes).copied().collect::<Vec<u8>>())
}

fn with_ending(start: Hash, ending: &[u8; 32]) -> BlockName {
    let mut name = *start.as_bytes();
    name[STEM_BYTES..].copy_from_slice(&ending[STEM_BYTES..]);
    BlockName::Receipt(Hash::from_bytes(name))
}

#[derive(Default)]
struct Shelf {
    tables: BTreeMap<Hash, Bytes>,
    bytes: usize,
    has_changed: bool,
}

/// One task's access to the tables of a mode. New ones stay in memory until [`WordTables::write`].
pub(super) struct WordTables<'a> {
    pub blocks: &'a mut dyn Blocks,
    mode: Mode,
    rules: Hash,
    shelves: BTreeMap<u8, Shelf>,
    loaded_bytes: usize,
    new: BTreeMap<BlockName, Bytes>,
    uses: &'a mut Vec<(BlockName, TableUse)>,
}

/// Reads from a table.
pub(super) type Reading<'a, T> = &'a dyn Fn(&PartialReader, &mut dyn Blocks) -> Result<T, ComputeError>;

impl<'a> WordTables<'a> {
    pub fn new(
        mode: Mode,
        blocks: &'a mut dyn Blocks,
        uses: &'a mut Vec<(BlockName, TableUse)>,
    ) -> WordTables<'a> {
        let rules = task_key(JobKind::Words, mode, []);
        WordTables {
            blocks,
            mode,
            rules,
            shelves: BTreeMap::new(),
            loaded_bytes: 0,
            new: BTreeMap::new(),
            uses,
        }
    }

    /// Returns `None` if the table is missing or damaged.
    pub fn read<T>(&mut self, subject: Subject<'_>, reading: Reading<'_, T>) -> Option<T> {
        let name = self.name(subject);
        let read =
            |blocks: &mut dyn Blocks| reading(&PartialReader::open_table(name, blocks).ok()?, blocks).ok();
        if let Some(new) = self.new.get(&name) {
            return read(&mut InMemory(new));
        }
        if let Some(result) = read(self.blocks) {
            self.uses.push((name, TableUse::Read));
            return Some(result);
        }

        let Subject::Text(chunk) = subject else { return None };
        read(&mut InMemory(self.shelf(shelf_of(chunk)).tables.get(&chunk)?))
    }

    /// Counts a text or run, keeps its table, and reads from that.
    pub fn count_and_read<T>(
        &mut self,
        subject: Subject<'_>,
        reading: Reading<'_, T>,
    ) -> Result<T, ComputeError> {
        let (table, edges) = match subject {
            Subject::Text(chunk) => {
                let text = self.blocks.read(BlockName::Content(chunk))?;
                let mut counter = ThreadCounter::new(self.mode);
                let mut merger = EdgeMerger::new(self.mode);
                merger.add(0, counter.count(&text).map_err(impossible)?).map_err(impossible)?;
                (merger.finish_part(vec![counter]), Vec::new())
            }
            Subject::Run(chunks) => {
                let inputs: Vec<BlockName> = chunks.iter().copied().map(BlockName::Content).collect();
                let mut stopwatch = Stopwatch { clock: &|| Time::ZERO, micros: 0 };
                let found =
                    count_blocks(Plan(JobKind::Words), self.mode, &inputs, self.blocks, &mut stopwatch)?;
                (found.partial.table, found.partial.edges)
            }
        };

        let stored = self.add(subject, &table, edges);
        let blocks = &mut InMemory(&stored);
        reading(&PartialReader::open_table(self.name(subject), blocks)?, blocks)
    }

    /// Keeps a table whose hyphenated words are not rejoined, and returns it as it is stored.
    pub fn add(&mut self, subject: Subject<'_>, table: &Table, edges: Vec<u8>) -> Bytes {
        let (partial, _) = partials::store(table, edges);
        let stored = partials::with_preface(table, &partial);
        self.keep(subject, stored.clone());
        stored
    }

    fn keep(&mut self, subject: Subject<'_>, stored: Bytes) {
        if let Subject::Text(chunk) = subject
            && stored.len() <= SHELVED_BYTES_MAX
        {
            let shelf = self.shelf(shelf_of(chunk));
            if shelf.bytes + stored.len() <= SHELF_BYTES_MAX {
                shelf.has_changed = true;
                shelf.bytes += stored.len();
                // A pack may have several copies of a text.
                shelf.bytes -= shelf.tables.insert(chunk, stored).map_or(0, |copy| copy.len());
                return;
            }
        }
        if stored.len() <= limits::PARTIAL_BYTES_MAX {
            self.new.insert(self.name(subject), stored);
        }
    }

    /// Writes the task's `own` blocks and the new tables. A task does not fail for lack of space for tables.
    pub fn write(mut self, own: Vec<(BlockName, Bytes)>) -> Result<(), ComputeError> {
        for (number, shelf) in self.shelves.iter().filter(|(_, shelf)| shelf.has_changed) {
            self.new.insert(shelf_name(self.rules, *number), encode(&shelf.tables));
        }

        let written = self.blocks.write_last(own.iter().cloned().chain(self.new.clone()).collect());
        for (name, stored) in self.new {
            let bytes = stored.len() as u64;
            self.uses
                .push((name, if written.is_ok() { TableUse::Written { bytes } } else { TableUse::Failed }));
        }
        written.or_else(|_| self.blocks.write_last(own))
    }

    fn name(&self, subject: Subject<'_>) -> BlockName {
        match subject {
            // The first chunk of a longer text may be the same, but its table has edges.
            Subject::Text(chunk) => with_ending(hash_of(&[chunk]), &self.rules.as_bytes().map(|byte| !byte)),
            Subject::Run(chunks) => with_ending(hash_of(chunks), self.rules.as_bytes()),
        }
    }

    fn shelf(&mut self, number: u8) -> &mut Shelf {
        if self.loaded_bytes > LOADED_BYTES_MAX {
            self.shelves.retain(|_, shelf| shelf.has_changed);
            self.loaded_bytes = 0;
        }
        self.shelves.entry(number).or_insert_with(|| {
            let name = shelf_name(self.rules, number);
            let Ok(stored) = self.blocks.read(name) else { return Shelf::default() };
            self.uses.push((name, TableUse::Read));
            self.loaded_bytes += stored.len();
            Shelf { tables: decode(&stored).unwrap_or_default(), bytes: stored.len(), has_changed: false }
        })
    }
}

fn shelf_name(rules: Hash, number: u8) -> BlockName {
    with_ending(Hash::of(&[number]), rules.as_bytes())
}

/// Which shelf this is, if it is one.
pub(crate) fn shelf_number(name: BlockName) -> Option<u8> {
    static NUMBERS: LazyLock<BTreeMap<BlockName, u8>> =
        LazyLock::new(|| (0..=u8::MAX).map(|number| (stem(Hash::of(&[number])), number)).collect());
    let BlockName::Receipt(hash) = name else { return None };
    NUMBERS.get(&stem(hash)).copied()
}

/// The order to remove the tables of deleted texts from shelves. No other task may run meanwhile.
#[derive(Clone, Debug)]
pub(crate) struct Pruning {
    /// Each with the digest that the last pruning returned for it, unless it has been written since.
    pub shelves: BTreeMap<BlockName, Option<Hash>>,
    /// The blocks of all texts that remain.
    pub remaining: Arc<BTreeSet<BlockName>>,
}

impl Pruning {
    /// Returns a digest of the texts that each shelf may have now. A shelf is read only if that has changed.
    pub(super) fn run(
        &self,
        blocks: &mut dyn Blocks,
        uses: &mut Vec<(BlockName, TableUse)>,
    ) -> Result<BTreeMap<BlockName, Hash>, ComputeError> {
        let mut digests = BTreeMap::new();
        let mut changed = Vec::new();
        for (&name, &last_digest) in &self.shelves {
            let Some(number) = shelf_number(name) else { continue };
            let digest = self.digest_for(number);
            digests.insert(name, digest);
            if last_digest == Some(digest) {
                continue;
            }

            let stored = blocks.read(name).ok();
            let mut tables: BTreeMap<Hash, Bytes> = stored.as_ref().and_then(decode).unwrap_or_default();
            let tables_before = tables.len();
            tables.retain(|chunk, _| self.remaining.contains(&BlockName::Content(*chunk)));
            if tables.is_empty() {
                uses.push((name, TableUse::Emptied));
            } else if tables.len() < tables_before {
                let shelf = encode(&tables);
                uses.push((name, TableUse::Written { bytes: shelf.len() as u64 }));
                changed.push((name, shelf));
            }
        }
        blocks.write_last(changed)?;
        Ok(digests)
    }

    fn digest_for(&self, number: u8) -> Hash {
        let bound = |rest: u8| {
            let mut hash = [rest; 32];
            hash[0] = number;
            BlockName::Content(Hash::from_bytes(hash))
        };
        let mut chunks = Vec::new();
        for name in self.remaining.range(bound(0)..=bound(u8::MAX)) {
            if let BlockName::Content(chunk) = name {
                chunks.push(*chunk);
            }
        }
        hash_of(&chunks)
    }
}

/// One table, under any name.
pub(in crate::compute) struct InMemory<'a>(pub &'a Bytes);

impl Blocks for InMemory<'_> {
    fn read(&mut self, _: BlockName) -> Result<Bytes, ComputeError> {
        Ok(self.0.clone())
    }

    fn read_part(&mut self, _: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        let rest = self.0.slice(self.0.len().min(offset as usize)..);
        Ok(rest.slice(..rest.len().min(bytes_max)))
    }

    fn write(&mut self, _: BlockName, _: Bytes) -> Result<(), ComputeError> {
        Err(ComputeError::Unable("a word table is read-only".to_owned()))
    }
}
