//! After a failed sync the page cache differs from the disk. Acknowledged writes must still survive a power failure.

use super::blocks::block;
use super::log::random_operation;
use crate::PersistOp;
use crate::block::BlockName;
use crate::{BlockStore, CopiedFile, LogStore, MemoryDisk, MemoryName, StorageError};
use base::rng::Rng;
use raft::Stored;
use std::collections::{BTreeMap, BTreeSet};

const SYNCS: u64 = 50;

/// The files of a store of blocks.
struct Files {
    data: MemoryDisk,
    index: Index,
}

enum Index {
    /// A server renames a new file.
    Renamed(MemoryName),
    /// A tab copies it.
    Copied(MemoryDisk, MemoryDisk),
}

impl Files {
    fn of_server() -> Files {
        let data = MemoryDisk::new();
        Files { index: Index::Renamed(MemoryName::of(data.another())), data }
    }

    fn of_tab() -> Files {
        let data = MemoryDisk::new();
        Files { index: Index::Copied(data.another(), data.another()), data }
    }

    fn open(&self) -> Result<(BlockStore, BTreeMap<BlockName, u64>), StorageError> {
        match &self.index {
            Index::Renamed(name) => BlockStore::open(name.clone(), self.data.backend()),
            Index::Copied(file, second) => {
                BlockStore::open(CopiedFile::new(file.backend(), second.backend()), self.data.backend())
            }
        }
    }

    fn end_process(&self) {
        self.data.end_process();
        match &self.index {
            Index::Renamed(name) => name.file().end_process(),
            Index::Copied(file, second) => [file, second].into_iter().for_each(MemoryDisk::end_process),
        }
    }

    fn cut_power(&self, rng: &mut Rng) {
        self.data.crash(rng);
        match &self.index {
            Index::Renamed(name) => name.crash(rng),
            Index::Copied(file, second) => [file, second].into_iter().for_each(|file| file.crash(rng)),
        }
    }
}

#[test]
fn blocks_of_a_server_survive_a_failed_sync() {
    (0..SYNCS).for_each(|sync| blocks_survive(&Files::of_server(), sync));
}

#[test]
fn blocks_of_a_tab_survive_a_failed_sync() {
    (0..SYNCS).for_each(|sync| blocks_survive(&Files::of_tab(), sync));
}

fn blocks_survive(files: &Files, failing: u64) {
    let mut rng = Rng::from_u64(failing);
    files.data.fail_one_sync_after(failing, rng.fork());
    let (mut store, mut acknowledged) = (None, BTreeMap::new());
    let mut failures = 0;
    for number in 0..40 {
        let Some(open) = &store else {
            match files.open() {
                Ok((opened, _)) => store = Some(opened),
                Err(_) => {
                    failures += 1;
                    files.end_process();
                }
            }
            continue;
        };
        let (name, bytes) = block(number, rng.below(9000) as usize);
        match open.put(name, &bytes) {
            Ok(()) => _ = acknowledged.insert(name, bytes),
            Err(_) => {
                failures += 1;
                // A client retries, while its data appears to be stored already.
                if rng.below(2) == 0 && open.put(name, &bytes).is_ok() {
                    acknowledged.insert(name, bytes);
                }
            }
        }
        let deleted = acknowledged.keys().nth(rng.below(20) as usize).copied();
        if let Some(deleted) = deleted {
            acknowledged.remove(&deleted);
            failures += u64::from(open.delete([deleted]).is_err());
        }
        match rng.below(12) {
            0 => files.end_process(),
            // The power fails while the store is busy, with the failure or its repair.
            1 => {
                files.data.fail_syncs_after(rng.below(8));
                let _unanswered = open.put(block(1000 + number, 5000).0, &block(1000 + number, 5000).1);
                // The file has one owner at a time.
                drop(store.take());
                drop(files.open());
                files.cut_power(&mut rng);
                break;
            }
            _ => continue,
        }
        store = None;
    }
    drop(store);
    files.cut_power(&mut rng);
    let store = files.open().expect("the disk is in order again").0;
    let lost: BTreeSet<_> = acknowledged
        .iter()
        .filter(|(name, bytes)| {
            store.get(**name, 0, u32::MAX).map(|(bytes, _)| bytes) != Ok((*bytes).clone().into())
        })
        .collect();
    assert!(lost.is_empty(), "sync {failing}: {} of {} are lost", lost.len(), acknowledged.len());
    assert!(failures <= 1, "sync {failing}: one failed, and {failures} answers were errors");
}

#[test]
fn a_log_survives_a_failed_sync() {
    for seed in 0..4 {
        (0..SYNCS).for_each(|sync| log_survives(sync, &mut Rng::from_u64(seed * SYNCS + sync)));
    }
}

fn log_survives(failing: u64, rng: &mut Rng) {
    let disk = MemoryDisk::new();
    disk.fail_one_sync_after(failing, rng.fork());
    // The acknowledged state, and the state that includes the unacknowledged write.
    let (mut known, mut attempted) = (Stored::default(), None);
    let mut store: Option<LogStore> = None;
    for step in 0..60 {
        let Some(log) = &mut store else {
            match LogStore::open(disk.backend()) {
                Ok((log, _, found)) => {
                    assert!(
                        found == known || Some(&found) == attempted.as_ref(),
                        "sync {failing}, step {step}"
                    );
                    (known, attempted, store) = (found, None, Some(log));
                }
                // A failing disk ends the process, not the log.
                Err(StorageError::Failed(_)) => disk.end_process(),
                Err(error) => panic!("sync {failing}, step {step}: {error}"),
            }
            continue;
        };
        let operation = random_operation(rng, &known, step);
        let mut next = known.clone();
        next.apply(operation.clone());
        match log.apply(&[PersistOp::Raft(operation)]) {
            Ok(()) => known = next,
            Err(_) => {
                (attempted, store) = (Some(next), None);
                disk.end_process();
                // The power fails while the log is opened.
                if rng.below(2) == 0 {
                    disk.fail_syncs_after(rng.below(6));
                    drop(LogStore::open(disk.backend()));
                    disk.crash(rng);
                }
            }
        }
    }
    drop(store);
    disk.crash(rng);
    let found = LogStore::open(disk.backend()).expect("the disk is in order again").2;
    assert!(found == known || Some(found) == attempted, "sync {failing}");
}
