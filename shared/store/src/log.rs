//! Stores the Raft log, hard state, snapshot and cluster id in one journal, so that an append needs only one sync.

use super::StorageError;
use super::journal::Journal;
use base::codec;
use base::ids::ClusterId;
use bytes::Bytes;
use raft::{Entry, HardState, Index, Snapshot, SnapshotMeta, StorageOp, Stored};
use redb::StorageBackend;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// A change of the log.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum PersistOp {
    /// The store belongs to this cluster from now on.
    Cluster(ClusterId),
    Raft(raft::StorageOp),
}

impl PersistOp {
    /// Whether this replaces the log with a snapshot and keeps no tail. The store then overwrites the former log.
    pub fn erases(&self) -> bool {
        match self {
            PersistOp::Raft(StorageOp::CompactTo { snapshot, first_kept }) => {
                *first_kept > snapshot.meta.last.index
            }
            PersistOp::Raft(StorageOp::Snapshot(_)) => true,
            PersistOp::Raft(StorageOp::HardState(_) | StorageOp::Append(_)) | PersistOp::Cluster(_) => false,
        }
    }
}

/// The version of the record encoding.
const CONTENT_VERSION: u8 = 1;

/// A snapshot is split into records of this size.
const PIECE_BYTES: usize = 64 << 10;

/// A larger snapshot is written in slices of this size, so that appends do not wait for all of it.
const SLICE_BYTES: usize = 1 << 20;

/// Each appended byte also adds this many to the compaction in progress, so that it finishes under any load.
const PACE: usize = 4;

/// Compacted entries freed per slice.
const ENTRIES_FREED: usize = 8192;

/// The journal is rewritten once it grows by this plus twice its initial size. Compaction normally comes far earlier.
const GROWTH_MAX: u64 = 16 << 20;

/// A generation's first record. The pieces of its snapshot follow, then [`Writes`].
#[derive(Default, Serialize, Deserialize)]
struct Beginning {
    cluster: Option<ClusterId>,
    hard_state: HardState,
    snapshot: Option<SnapshotRecord>,
}

#[derive(Serialize, Deserialize)]
struct SnapshotRecord {
    meta: SnapshotMeta,
    bytes: u64,
}

/// One record: these writes became durable together.
type Writes<'a> = Vec<Write<'a>>;

#[derive(Serialize, Deserialize)]
enum Write<'a> {
    Cluster(ClusterId),
    HardState(HardState),
    Append(Cow<'a, [Entry]>),
}

/// Raft's persistent state. It has a single writer.
#[derive(Debug)]
pub struct LogStore {
    journal: Journal,
    /// What the journal holds, or will hold after `compaction`. It shares its bytes with Raft's log.
    cluster: Option<ClusterId>,
    stored: Stored,
    compaction: Option<Compaction>,
    /// Entries that are yet to be freed.
    compacted: Vec<Entry>,
}

/// How much of the stored state the journal's draft has.
#[derive(Clone, Copy, Debug)]
struct Compaction {
    snapshot_bytes: usize,
    next_entry: Index,
}

impl LogStore {
    /// Opens the store and loads its state. Everything is verified: consensus must not resume from a corrupt log.
    pub fn open(backend: impl StorageBackend) -> Result<(LogStore, Option<ClusterId>, Stored), StorageError> {
        let mut reader = Reader::default();
        let beginning = encode(&Beginning::default());
        let journal = Journal::open(backend, &beginning, |record| reader.take(record))?;
        let (cluster, stored) = reader.finish()?;
        let store =
            LogStore { journal, cluster, stored: stored.clone(), compaction: None, compacted: Vec::new() };
        Ok((store, cluster, stored))
    }

    /// Applies the writes in order, atomically and durably. After an error, the store must be reopened.
    ///
    /// Compaction to a large snapshot is the exception: it continues with later calls, and with [`LogStore::compact`]. Until it
    /// has finished, a restart finds the previous snapshot and all entries since, which is the same state.
    pub fn apply<'a>(
        &mut self,
        operations: impl IntoIterator<Item = &'a PersistOp, IntoIter: Clone>,
    ) -> Result<(), StorageError> {
        let (mut writes, mut compacts, mut rewrites) = (Writes::new(), false, false);
        for operation in operations {
            writes.extend(Write::of(operation));
            if operation.erases() {
                self.journal.begin_erasure();
            }
            match operation {
                PersistOp::Cluster(cluster) => self.cluster = Some(*cluster),
                PersistOp::Raft(operation) => {
                    match operation {
                        StorageOp::CompactTo { snapshot, first_kept } if self.can_defer(snapshot) => {
                            let kept = self.entries_from(*first_kept).to_vec();
                            self.compacted = std::mem::replace(&mut self.stored.entries, kept);
                            compacts = true;
                        }
                        StorageOp::CompactTo { .. } | StorageOp::Snapshot(_) => rewrites = true,
                        StorageOp::Append(entries) => self.rewind_compaction(entries),
                        StorageOp::HardState(_) => {}
                    }
                    self.stored.apply(operation.clone());
                }
            }
        }
        let record = encode(&writes);
        if rewrites || !self.journal.can_append(&record) {
            return self.rewrite();
        }
        if !writes.is_empty() {
            self.journal.append(&record)?;
        }
        if compacts {
            self.begin_compaction()?;
        }
        self.step(record.len())?;
        let (appended, base_bytes) = self.journal.growth();
        if self.compaction.is_none() && appended > GROWTH_MAX + 2 * base_bytes {
            self.rewrite()
        } else {
            Ok(())
        }
    }

    /// Whether [`LogStore::compact`] has work to do.
    pub fn is_compacting(&self) -> bool {
        self.compaction.is_some() || self.journal.has_remains() || !self.compacted.is_empty()
    }

    /// Writes a slice of the compaction in progress, if there is one. A driver calls it while no other write is waiting.
    pub fn compact(&mut self) -> Result<(), StorageError> {
        self.step(0)?;
        if self.is_compacting() { self.journal.sync() } else { Ok(()) }
    }

    /// Advances the compaction, if there is one, after an append of this size.
    fn step(&mut self, appended: usize) -> Result<(), StorageError> {
        self.compacted.truncate(self.compacted.len().saturating_sub(ENTRIES_FREED));
        self.compacted.shrink_to(2 * self.compacted.len());
        self.journal.cut_remains(appended as u64)?;
        self.journal.continue_erasure()?;
        self.continue_compaction(SLICE_BYTES + PACE * appended)
    }

    /// Whether the snapshot is large, and the journal has all the entries that it replaces.
    fn can_defer(&self, snapshot: &Snapshot) -> bool {
        let last = self.entries_from(snapshot.meta.last.index).first();
        snapshot.data.len() > SLICE_BYTES && last.map(Entry::position) == Some(snapshot.meta.last)
    }

    fn entries_from(&self, first: Index) -> &[Entry] {
        &self.stored.entries[self.stored.entries.partition_point(|entry| entry.index < first)..]
    }

    /// Makes the draft take new entries again that replace some of its own.
    fn rewind_compaction(&mut self, appended: &[Entry]) {
        if let (Some(compaction), Some(first)) = (&mut self.compaction, appended.first()) {
            compaction.next_entry = compaction.next_entry.min(first.index);
        }
    }

    fn snapshot(&self) -> Bytes {
        self.stored.snapshot.as_ref().map(|snapshot| snapshot.data.clone()).unwrap_or_default()
    }

    fn beginning(&self) -> Vec<u8> {
        let snapshot = self.stored.snapshot.as_ref();
        let snapshot = snapshot
            .map(|Snapshot { meta, data }| SnapshotRecord { meta: meta.clone(), bytes: data.len() as u64 });
        encode(&Beginning { cluster: self.cluster, hard_state: self.stored.hard_state, snapshot })
    }

    fn begin_compaction(&mut self) -> Result<(), StorageError> {
        let bytes = self.snapshot().len() + self.stored.entries.iter().map(Entry::size).sum::<usize>();
        // The draft gains on the log by `PACE - 1` bytes for each byte appended.
        self.journal.begin_draft(bytes as u64, (bytes / (PACE - 2)) as u64)?;
        self.compaction = Some(Compaction { snapshot_bytes: 0, next_entry: Index::ZERO });
        self.journal.add_to_draft(&self.beginning())
    }

    /// Adds about `bytes` to the draft, and publishes it once it has caught up with the log.
    fn continue_compaction(&mut self, bytes: usize) -> Result<(), StorageError> {
        let (snapshot, mut written) = (self.snapshot(), 0);
        while let Some(mut at) = self.compaction.filter(|_| written < bytes) {
            let (rest, entries) = (&snapshot[at.snapshot_bytes..], self.entries_from(at.next_entry));
            let is_last = rest.is_empty() && entries.is_empty();
            let record: Cow<[u8]> = if is_last {
                let writes = self.cluster.map(Write::Cluster).into_iter();
                encode(&writes.chain([Write::HardState(self.stored.hard_state)]).collect::<Writes>()).into()
            } else if rest.is_empty() {
                let mut size = 0;
                let fit = entries.iter().take_while(|entry| {
                    size += entry.size();
                    size - entry.size() < PIECE_BYTES
                });
                let piece = &entries[..fit.count()];
                at.next_entry = piece[piece.len() - 1].index.next();
                encode(&vec![Write::Append(piece.into())]).into()
            } else {
                let piece = &rest[..rest.len().min(PIECE_BYTES)];
                at.snapshot_bytes += piece.len();
                piece.into()
            };
            if !self.journal.can_add_to_draft(&record) {
                return self.rewrite();
            }
            self.journal.add_to_draft(&record)?;
            written += record.len();
            self.compaction = (!is_last).then_some(at);
            if is_last {
                self.journal.publish()?;
            }
        }
        Ok(())
    }

    /// Writes the whole state at once.
    fn rewrite(&mut self) -> Result<(), StorageError> {
        self.compaction = None;
        let (beginning, snapshot) = (self.beginning(), self.snapshot());
        let entries = encode(&vec![Write::Append(Cow::Borrowed(&self.stored.entries))]);
        let records = [&beginning[..]].into_iter().chain(snapshot.chunks(PIECE_BYTES)).chain([&entries[..]]);
        self.journal.rewrite(records)
    }
}

impl Write<'_> {
    /// `None` if the operation needs a new generation.
    fn of(operation: &PersistOp) -> Option<Write<'_>> {
        match operation {
            PersistOp::Cluster(cluster) => Some(Write::Cluster(*cluster)),
            PersistOp::Raft(StorageOp::HardState(hard_state)) => Some(Write::HardState(*hard_state)),
            PersistOp::Raft(StorageOp::Append(entries)) => Some(Write::Append(Cow::Borrowed(entries))),
            PersistOp::Raft(StorageOp::Snapshot(_) | StorageOp::CompactTo { .. }) => None,
        }
    }
}

/// Rebuilds the stored state from the records.
#[derive(Default)]
struct Reader {
    beginning: Option<Beginning>,
    snapshot: Vec<u8>,
    entries: Vec<Entry>,
}

impl Reader {
    fn take(&mut self, record: &[u8]) -> Result<(), StorageError> {
        let Some(beginning) = &mut self.beginning else {
            self.beginning = Some(decode("the beginning of the log", record)?);
            return Ok(());
        };
        if beginning.snapshot.as_ref().is_some_and(|snapshot| (self.snapshot.len() as u64) < snapshot.bytes) {
            self.snapshot.extend_from_slice(record);
            return Ok(());
        }
        for write in decode::<Writes>("a record of the log", record)? {
            match write {
                Write::Cluster(cluster) => beginning.cluster = Some(cluster),
                Write::HardState(hard_state) => beginning.hard_state = hard_state,
                Write::Append(entries) => append(&mut self.entries, entries.into_owned())?,
            }
        }
        Ok(())
    }

    fn finish(self) -> Result<(Option<ClusterId>, Stored), StorageError> {
        let Beginning { cluster, hard_state, snapshot } = self.beginning.unwrap_or_default();
        let snapshot = match snapshot {
            Some(SnapshotRecord { meta, bytes }) if bytes == self.snapshot.len() as u64 => {
                Some(Snapshot { meta, data: self.snapshot.into() })
            }
            Some(_) => return Err(StorageError::Damaged("the snapshot is not whole".to_owned())),
            None => None,
        };
        Ok((cluster, Stored { hard_state, snapshot, entries: self.entries }))
    }
}

/// Adds entries after removing the suffix that they replace.
fn append(log: &mut Vec<Entry>, entries: Vec<Entry>) -> Result<(), StorageError> {
    for entry in entries {
        let replaced = log.partition_point(|earlier| earlier.index < entry.index);
        log.truncate(replaced);
        if log.last().is_some_and(|last| last.index.next() != entry.index) {
            return Err(StorageError::Damaged(format!("entry {} of the log is out of order", entry.index)));
        }
        log.push(entry);
    }
    Ok(())
}

fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    codec::encode(CONTENT_VERSION, value)
}

fn decode<T: DeserializeOwned>(what: &str, record: &[u8]) -> Result<T, StorageError> {
    codec::decode(CONTENT_VERSION, record, record.len())
        .map_err(|error| StorageError::Damaged(format!("{what}: {error}")))
}
