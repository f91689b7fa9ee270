//! Tests of intact and damaged backups, taken from a mock node.

use super::format::Writer;
use super::*;
use crate::driver::NodeHandle;
use base::ids::{ClusterId, DocumentId, Hash, NodeId};
use base::time::Time;
use bytes::Bytes;
use futures_util::StreamExt as _;
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::block::BlockRef;
use node::state_machine::{Command, Retention, Stamped, StateMachine};
use raft::Index;
use serde_json::json;
use std::collections::BTreeMap;
use std::fs::{self, File};
use tokio::sync::broadcast;

fn document(number: u8) -> DocumentId {
    DocumentId::from_bytes([number; 10])
}

fn apply(machine: &mut StateMachine, command: Command) {
    let stamped = Stamped { at: Time::from_millis(1), by: NodeId::from_bytes([1; 10]), command };
    machine.apply(stamped, &mut Vec::new());
}

/// Texts of one block each, numbered from 1.
fn texts(all: &[&'static str]) -> (StateMachine, BTreeMap<Hash, Bytes>) {
    let (mut machine, mut blocks) = (StateMachine::empty(), BTreeMap::new());
    for (number, text) in (1..).zip(all) {
        let hash = Hash::of(text.as_bytes());
        let of_it = vec![BlockRef { hash, bytes: text.len() as u32 }];
        let name = format!("text {number}");
        let id = document(number);
        apply(&mut machine, Command::AddDocument { id, name, blocks: of_it, retention: Retention::Keep });
        blocks.insert(hash, Bytes::from(*text));
    }
    (machine, blocks)
}

/// Takes a backup, calling `disturb` before each block is read.
async fn back_up(
    cluster: (StateMachine, BTreeMap<Hash, Bytes>),
    disturb: impl FnMut(&mut StateMachine, Hash) -> bool + Send + 'static,
) -> Vec<u8> {
    collected(cluster, false, disturb).await
}

/// The same, leaving out lost blocks.
async fn back_up_rest(
    cluster: (StateMachine, BTreeMap<Hash, Bytes>),
    disturb: impl FnMut(&mut StateMachine, Hash) -> bool + Send + 'static,
) -> Vec<u8> {
    collected(cluster, true, disturb).await
}

async fn collected(
    (mut machine, blocks): (StateMachine, BTreeMap<Hash, Bytes>),
    allow_incomplete: bool,
    mut disturb: impl FnMut(&mut StateMachine, Hash) -> bool + Send + 'static,
) -> Vec<u8> {
    let mut applied = 7;
    let quorum = json!({"voters": 1, "online": 1, "needed": 1, "can_lose": 0, "healthy": true});
    let view = json!({"node": "aaaaaaaaaaaaaaaa", "term": 1, "quorum": quorum, "members": []});
    let node = NodeHandle::mock(broadcast::channel(1).0, move |request| match request {
        Request::TakeState => {
            applied += 1;
            Ok(Reply::State { applied: Index::new(applied), snapshot: machine.snapshot().into() })
        }
        Request::ReadBlock { block } if !disturb(&mut machine, block.hash) => {
            Ok(Reply::Block(blocks[&block.hash].clone()))
        }
        Request::Cluster => Ok(Reply::Cluster(Box::new(serde_json::from_value(view.clone()).unwrap()))),
        _ => {
            Err(RequestError { code: ErrorCode::NotFound, message: "nobody has it".into(), hint: "".into() })
        }
    });
    let backup = collect(node, None, allow_incomplete).await.unwrap();
    backup.pieces.collect::<Vec<Bytes>>().await.concat()
}

fn restore(backup: &[u8]) -> Result<(Manifest, tempfile::TempDir), RestoreError> {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("file");
    fs::write(&file, backup).unwrap();
    let checked = check(File::open(file).unwrap(), |_| ())?;
    let manifest = checked.manifest.clone();
    checked.restore(&folder.path().join("data"), |_| ())?;
    Ok((manifest, folder))
}

#[tokio::test]
async fn deleting_a_text_during_a_backup_does_no_harm() {
    let (all, gone) = (texts(&["stays", "goes"]), Hash::of(b"goes"));
    let backup = back_up(all, move |machine, hash| {
        apply(machine, Command::DeleteDocument { id: document(2) });
        hash == gone
    });
    let (manifest, folder) = restore(&backup.await).unwrap();
    assert_eq!((manifest.texts, manifest.index), (1, Index::new(9)), "as it was the second time");
    let node = crate::driver::idle::IdleNode::open(&folder.path().join("data/node-1")).unwrap();
    let held: Vec<u64> = node.blocks().unwrap().into_values().collect();
    assert_eq!(held, [b"stays".len() as u64]);
    assert!(node.known.machine.state().documents.contains_key(&document(1)));
}

#[tokio::test]
async fn a_missing_text_is_named() {
    let backup = back_up(texts(&["here", "lost"]), |_, hash| hash == Hash::of(b"lost")).await;
    let error = restore(&backup).expect_err("a text is missing").to_string();
    assert!(error.contains("never finished") && error.contains("\"text 2\""), "{error}");
}

#[tokio::test]
async fn a_missing_text_is_named_and_the_others_are_saved() {
    let mut asked = 0;
    let backup = back_up_rest(texts(&["here", "lost", "late"]), move |_, hash| {
        asked += 1;
        hash == Hash::of(b"lost") || (hash == Hash::of(b"late") && asked < 5)
    });
    let (manifest, folder) = restore(&backup.await).unwrap();
    assert_eq!((manifest.texts, manifest.missing.texts), (3, vec!["text 2".to_owned()]));
    let node = crate::driver::idle::IdleNode::open(&folder.path().join("data/node-1")).unwrap();
    assert_eq!(node.blocks().unwrap().len(), 2);
    assert!(node.known.machine.state().documents.contains_key(&document(2)), "it may come back");
}

#[tokio::test]
async fn a_damaged_or_truncated_backup_is_refused_before_any_write() {
    let backup = back_up(texts(&["one", "two"]), |_, _| false).await;
    assert!(restore(&backup).is_ok());
    let read = |bytes: &[u8]| {
        let mut reader = Reader::default();
        reader.push(bytes);
        while reader.record()?.is_some() {}
        reader.finish()
    };
    assert_eq!(read(&backup), Ok(()));
    for at in 0..backup.len() {
        let mut changed = backup.clone();
        changed[at] ^= 1 << (at % 8);
        assert!(read(&changed).is_err(), "byte {at}");
        assert!(read(&backup[..at]).is_err(), "{at} bytes");
    }
    assert_eq!(read(&[&backup[..], b"x"].concat()), Err(ReadError::Damaged));
    assert_eq!(read(b"something else"), Err(ReadError::Foreign));
    let later = [&backup[..15], &[3], &backup[16..]].concat();
    assert_eq!(read(&later), Err(ReadError::Version { theirs: 3 }));

    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("file"), &backup[..backup.len() - 1]).unwrap();
    assert!(check(File::open(folder.path().join("file")).unwrap(), |_| ()).is_err());
    let occupied = check_empty(folder.path()).expect_err("a folder with a file");
    assert!(matches!(occupied, RestoreError::Occupied { .. }), "{occupied}");
}

/// Later releases must read this format, so any change needs a new version.
#[test]
fn the_first_version_is_written_as_ever() {
    let (mut writer, header) = Writer::new(false);
    let manifest = Manifest {
        rooms: Vec::new(),
        incomplete_rooms: Vec::new(),
        deleted_rooms: Default::default(),
        revoked_links: Default::default(),
        cluster: Some(ClusterId::from_bytes([1; 10])),
        index: Index::new(2),
        digest: "3".to_owned(),
        keys: 4,
        texts: 5,
        results: 6,
        program: "7".to_owned(),
        missing: Missing::default(),
    };
    let records = [
        writer.block(Hash::of(b"block"), "block".into()),
        writer.state("state".into()),
        writer.manifest(&manifest),
        writer.seal(),
    ];
    let file = [header].into_iter().chain(records.into_iter().flatten()).collect::<Vec<_>>().concat();
    assert_eq!(
        Hash::of(&file).to_string(),
        "ec5f9b3cbb34ff08005d5b54809c73b30d09bee569b7badd352ccd0cfa5d8b1a"
    );
}
