//! `FileDisk` after crashes and damage.

use crate::kit::id;
use std::fs;
use std::io::{self, ErrorKind};
use tempfile::TempDir;
use wordraft_raft_driver::raft::{Entry, Index, Payload, Snapshot, StorageOp, Stored, Term};
use wordraft_raft_driver::{Disk, FileDisk};

fn append(index: u64) -> StorageOp {
    let payload = Payload::Command("command".into());
    StorageOp::Append(vec![Entry { term: Term::new(1), index: Index::new(index), payload }].into())
}

/// Opens the disk, writes `batch` unless it is empty, and returns the indexes that were loaded.
fn reopen(directory: &TempDir, batch: Vec<StorageOp>) -> io::Result<Vec<u64>> {
    let mut disk = FileDisk::open(directory)?;
    let stored = disk.load(id(1))?;
    if !batch.is_empty() {
        disk.write(batch)?;
    }
    Ok(stored.entries.iter().map(|entry| entry.index.get()).collect())
}

/// Writes entry 1, then entries 2 and 3 in one batch. Returns the file and the offset of that batch.
fn two_writes(directory: &TempDir) -> (Vec<u8>, usize) {
    let read = || fs::read(directory.path().join("raft.log")).unwrap();
    reopen(directory, vec![append(1)]).unwrap();
    let last = read().len();
    reopen(directory, vec![append(2), append(3)]).unwrap();
    assert_eq!(reopen(directory, vec![]).unwrap(), [1, 2, 3]);
    (read(), last)
}

#[test]
fn a_write_torn_at_any_byte_is_discarded_entirely() {
    let directory = TempDir::new().unwrap();
    let (bytes, last) = two_writes(&directory);
    for cut in last..bytes.len() {
        let mut torn = bytes.clone();
        // Sectors can reach the disk in any order.
        match cut % 3 {
            0 => torn.truncate(cut),
            1 => torn[cut..].fill(0),
            _ => torn[last..=cut].fill(0),
        }
        fs::write(directory.path().join("raft.log"), torn).unwrap();
        assert_eq!(reopen(&directory, vec![append(2)]).unwrap(), [1], "torn at {cut}");
        assert_eq!(reopen(&directory, vec![]).unwrap(), [1, 2], "torn at {cut}");
    }
}

#[test]
fn damage_before_the_last_write_is_an_error_and_leaves_the_file_alone() {
    let directory = TempDir::new().unwrap();
    let path = directory.path().join("raft.log");
    let (bytes, last) = two_writes(&directory);
    for offset in 0..last {
        let mut damaged = bytes.clone();
        damaged[offset] ^= 0x10;
        fs::write(&path, &damaged).unwrap();
        assert_eq!(reopen(&directory, vec![]).unwrap_err().kind(), ErrorKind::InvalidData, "byte {offset}");
        assert_eq!(fs::read(&path).unwrap(), damaged);
    }
}

#[test]
fn a_snapshot_shrinks_the_file_and_keeps_the_tail() {
    let directory = TempDir::new().unwrap();
    let size = || fs::metadata(directory.path().join("raft.log")).unwrap().len();
    let snapshot = Snapshot { data: "state".into(), ..Snapshot::default() };
    let compact = StorageOp::CompactTo { snapshot, first_kept: Index::new(49) };
    let (mut disk, mut expected) = (FileDisk::open(&directory).unwrap(), Stored::default());
    disk.load(id(1)).unwrap();
    let mut sizes = Vec::new();
    for batch in [(1..=50).map(append).collect(), vec![compact], vec![append(51)]] {
        batch.iter().for_each(|op| expected.apply(op.clone()));
        disk.write(batch).unwrap();
        sizes.push(size());
    }
    drop(disk);
    assert!(sizes[1] < sizes[0] / 2, "{sizes:?}");
    assert_eq!(FileDisk::open(&directory).unwrap().load(id(1)).unwrap(), expected);
}

#[test]
fn a_directory_serves_only_one_member() {
    let directory = TempDir::new().unwrap();
    let mut disk = FileDisk::open(&directory).unwrap();
    disk.load(id(2)).unwrap();
    assert_eq!(FileDisk::open(&directory).unwrap_err().kind(), ErrorKind::ResourceBusy);
    drop(disk);
    assert!(reopen(&directory, vec![]).unwrap_err().to_string().contains("belongs to member"));
}
