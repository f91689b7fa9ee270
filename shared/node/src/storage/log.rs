//! Stores the Raft log, hard state, snapshot and cluster id in one journal, so that an append needs only one sync.

use super::StorageError;
use super::journal::Journal;
use crate::PersistOp;
use base::codec;
use base::ids::ClusterId;
use raft::{Entry, HardState, Snapshot, SnapshotMeta, StorageOp, Stored};
use redb::StorageBackend;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// The version of the record encoding.
const CONTENT_VERSION: u8 = 1;

/// A snapshot is split into records of this size.
const PIECE_BYTES: usize = 64 << 10;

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
}

impl LogStore {
    /// Opens the store and loads its state. Everything is verified: consensus must not resume from a corrupt log.
    pub fn open(backend: impl StorageBackend) -> Result<(LogStore, Option<ClusterId>, Stored), StorageError> {
        let mut reader = Reader::default();
        let beginning = encode(&Beginning::default());
        let journal = Journal::open(backend, &beginning, |record| reader.take(record))?;
        let (cluster, stored) = reader.finish()?;
        Ok((LogStore { journal }, cluster, stored))
    }

    /// Applies the writes in order, atomically and durably. After an error, the store must be reopened.
    pub fn apply<'a>(
        &mut self,
        operations: impl IntoIterator<Item = &'a PersistOp, IntoIter: Clone>,
    ) -> Result<(), StorageError> {
        let operations = operations.into_iter();
        let writes: Option<Writes> = operations.clone().map(Write::of).collect();
        match writes {
            Some(writes) if writes.is_empty() => Ok(()),
            Some(writes) => {
                self.journal.append(&encode(&writes))?;
                let (appended, base_end) = self.journal.growth();
                if appended > GROWTH_MAX + 2 * base_end { self.rewrite([]) } else { Ok(()) }
            }
            // A snapshot supersedes most of the journal.
            None => self.rewrite(operations),
        }
    }

    fn rewrite<'a>(
        &mut self,
        operations: impl IntoIterator<Item = &'a PersistOp, IntoIter: Clone>,
    ) -> Result<(), StorageError> {
        let operations = operations.into_iter();
        let keeps_snapshot = operations.clone().all(|operation| Write::of(operation).is_some());
        let mut reader = Reader { skips_snapshot: !keeps_snapshot, ..Reader::default() };
        self.journal.replay(|record| reader.take(record))?;
        let (mut cluster, mut stored) = reader.finish()?;
        for operation in operations {
            match operation {
                PersistOp::Cluster(named) => cluster = Some(*named),
                PersistOp::Raft(operation) => stored.apply(operation.clone()),
            }
        }
        let Stored { hard_state, snapshot, entries } = stored;
        let (record, data) = match snapshot {
            Some(Snapshot { meta, data }) => (Some(SnapshotRecord { meta, bytes: data.len() as u64 }), data),
            None => Default::default(),
        };
        let beginning = encode(&Beginning { cluster, hard_state, snapshot: record });
        let entries: Writes = vec![Write::Append(entries.into())];
        let entries = encode(&entries);
        let records = [&beginning[..]].into_iter().chain(data.chunks(PIECE_BYTES)).chain([&entries[..]]);
        self.journal.rewrite(records)
    }
}

impl Write<'_> {
    /// `None` if the operation needs a rewrite rather than an append.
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
    snapshot_bytes: u64,
    /// Set if the snapshot is about to be replaced.
    skips_snapshot: bool,
    entries: Vec<Entry>,
}

impl Reader {
    fn take(&mut self, record: &[u8]) -> Result<(), StorageError> {
        let Some(beginning) = &mut self.beginning else {
            self.beginning = Some(decode("the beginning of the log", record)?);
            return Ok(());
        };
        if beginning.snapshot.as_ref().is_some_and(|snapshot| self.snapshot_bytes < snapshot.bytes) {
            self.snapshot_bytes += record.len() as u64;
            if !self.skips_snapshot {
                self.snapshot.extend_from_slice(record);
            }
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
            Some(SnapshotRecord { meta, bytes }) if bytes == self.snapshot_bytes => {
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
