//! The files that the `FileDisk` of earlier releases wrote, kept in `tests/stores`, still load.
//!
//! `cargo xtask store COMMIT` runs this file in the release's source tree to make the next one.

use std::fs;
use std::path::Path;
use tempfile::TempDir;
use wordraft_raft_driver::raft::{
    Entry, HardState, Index, Membership, NodeId, Payload, Position, Snapshot, SnapshotMeta, StorageOp,
    Stored, Term,
};
use wordraft_raft_driver::{Disk, FileDisk};

const FILE: &str = "raft.log";

fn id(number: u8) -> NodeId {
    NodeId::from_bytes([number; 10])
}

/// What every sample was given, so this must not change: a snapshot, then a vote and each kind of entry, one of them overwritten.
fn batches() -> Vec<Vec<StorageOp>> {
    let append = |term, index, payload| {
        StorageOp::Append(vec![Entry { term: Term::new(term), index: Index::new(index), payload }].into())
    };
    let membership = Membership {
        voters: [id(1), id(2), id(3)].into(),
        learners: [id(4)].into(),
        ..Membership::default()
    };
    let joint = Membership {
        voters: [id(1), id(2), id(4)].into(),
        outgoing: membership.voters.clone(),
        learners: [id(5)].into(),
        learners_next: [id(3)].into(),
    };
    let meta = SnapshotMeta { last: Position::new(1, 300), membership };
    vec![
        vec![StorageOp::Snapshot(Snapshot { meta, data: "state".into() }), append(1, 301, Payload::Noop)],
        vec![append(1, 302, Payload::Command("overwritten".into()))],
        vec![StorageOp::HardState(HardState { term: Term::new(2), vote: Some(id(2)) })],
        vec![
            append(2, 302, Payload::Membership(joint.into())),
            append(2, 303, Payload::Command("command".into())),
        ],
    ]
}

#[test]
fn the_file_of_every_release_loads() {
    let mut expected = Stored::default();
    batches().into_iter().flatten().for_each(|op| expected.apply(op));
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stores").read_dir().unwrap();
    let samples: Vec<_> = samples.map(|entry| entry.unwrap().path()).collect();
    assert!(!samples.is_empty());
    for sample in samples {
        let directory = TempDir::new().unwrap();
        fs::copy(&sample, directory.path().join(FILE)).unwrap();
        let loaded = FileDisk::open(&directory).unwrap().load(id(1)).unwrap();
        assert_eq!(loaded, expected, "{}", sample.display());
    }
}

#[test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
fn a_store_is_made() {
    let directory = TempDir::new().unwrap();
    let mut disk = FileDisk::open(&directory).unwrap();
    disk.load(id(1)).unwrap();
    batches().into_iter().for_each(|batch| disk.write(batch).unwrap());
    fs::copy(directory.path().join(FILE), std::env::var_os("STORE").expect("STORE")).unwrap();
}
