//! Storage and slots in a real browser, in a worker as they are used.

use super::blocks::{Blocks, Outcome, Work};
use super::calls::replies;
use super::home::{self, NodeStorage};
use super::slots::{Directory, Slot, take_slot};
use super::storage::BlockFiles;
use base::ids::{ClusterId, Hash, NodeId, RoomName};
use base::limits;
use bridge::{CallId, FormerSlot, SLOTS_MAX, Start, StoragePlace, ToPage, fits};
use bytes::Bytes;
use node::api::{ErrorCode, KeyView, Reply};
use node::state_machine::Version;
use node::storage::{BlockStore, LogStore};
use node::wire::peer::Ticket;
use node::{Allowance, BlockError, BlockName, BlockOp, BlockOutcome, Input, PersistOp};
use raft::{HardState, StorageOp, Term};
use redb::StorageBackend as _;
use simulator::pinned;
use wasm_bindgen_test::{wasm_bindgen_test, wasm_bindgen_test_configure};

wasm_bindgen_test_configure!(run_in_dedicated_worker);

fn room(name: &str) -> RoomName {
    name.parse().expect("a plain name")
}

fn start_in(name: &str) -> Start {
    Start {
        url: String::new(),
        room: room(name),
        token: None,
        name: None,
        hidden: false,
        former_slot: None,
        record: false,
        channel: None,
        stands_in: None,
    }
}

async fn slot_in(room: &str, former_slot: Option<FormerSlot>) -> Slot {
    take_slot(&Start { former_slot, ..start_in(room) }, &(0..SLOTS_MAX)).await.expect("a slot")
}

/// As a duplicated tab remembers it.
fn open_elsewhere(number: u32) -> Option<FormerSlot> {
    Some(FormerSlot { number, is_closed: false })
}

/// What the log of a founder holds, as writes.
fn founding(me: NodeId) -> Vec<PersistOp> {
    let stored = raft::Stored::founder(me);
    vec![
        PersistOp::Cluster(ClusterId::from_bytes(*b"test-clust")),
        PersistOp::Raft(StorageOp::HardState(HardState { term: Term::new(3), vote: Some(me) })),
        PersistOp::Raft(StorageOp::Append(stored.entries.into())),
    ]
}

fn content(bytes: &'static [u8]) -> (BlockName, Bytes) {
    (BlockName::Content(Hash::of(bytes)), Bytes::from_static(bytes))
}

#[wasm_bindgen_test]
fn the_core_produces_the_same_bytes_as_natively() {
    assert_eq!(pinned::digest(), pinned::DIGEST);
}

/// Compile with `TEXTS=10000` for the long run.
#[wasm_bindgen_test]
fn random_texts_have_the_tables_that_they_have_natively() {
    let texts =
        option_env!("TEXTS").map_or(trials::equality::DIGESTS[0].0, |texts| texts.parse().expect("a number"));
    trials::equality::check_digest(texts);
}

#[wasm_bindgen_test]
async fn a_file_reads_back_its_bytes_and_nothing_beyond_its_end() {
    let slot = slot_in("file", None).await;
    let file = Directory::of_slot(&room("file"), &slot).await.unwrap().open("file").await.unwrap();
    file.clear().unwrap();
    let disk = file.backend();
    disk.set_len(10).unwrap();
    disk.write(4, b"words").unwrap();
    disk.sync_data().unwrap();
    assert_eq!(file.read_all().unwrap(), b"\0\0\0\0words\0");
    assert!(disk.read(6, &mut [0; 5]).is_err(), "past the end");
    drop(file);
    assert!(disk.len().is_err(), "a closed file is not read");
}

#[wasm_bindgen_test]
async fn a_log_survives_its_store() {
    let slot = slot_in("log", None).await;
    let directory = Directory::of_slot(&room("log"), &slot).await.unwrap();
    let me = NodeId::from_bytes(*b"log-member");
    let file = directory.open("log.journal").await.unwrap();
    file.clear().unwrap();
    let (mut log, cluster, empty) = LogStore::open(file.backend()).unwrap();
    assert_eq!((cluster, empty), (None, raft::Stored::default()));
    log.apply(&founding(me)).unwrap();
    drop((log, file));

    let file = directory.open("log.journal").await.unwrap();
    let (_log, cluster, stored) = LogStore::open(file.backend()).unwrap();
    assert_eq!(cluster, Some(ClusterId::from_bytes(*b"test-clust")));
    assert_eq!(stored.hard_state, HardState { term: Term::new(3), vote: Some(me) });
    assert_eq!(stored.entries, raft::Stored::founder(me).entries);
}

async fn block_files(directory: &Directory) -> BlockFiles {
    let index = directory.open("blocks.redb").await.unwrap();
    let new_index = directory.open("blocks.redb.new").await.unwrap();
    BlockFiles { index, new_index, bytes: directory.open("blocks.data").await.unwrap() }
}

#[wasm_bindgen_test]
async fn blocks_are_written_in_groups_read_in_order_and_found_again() {
    let slot = slot_in("blocks", None).await;
    let directory = Directory::of_slot(&room("blocks"), &slot).await.unwrap();
    let files = block_files(&directory).await;
    files.index.clear().unwrap();
    let mut blocks = Blocks::new(files.open().unwrap().0);
    let (first, second) = (content(b"the first block"), content(b"the second block"));
    for (number, (name, bytes)) in [first.clone(), second.clone()].into_iter().enumerate() {
        blocks.add(Work::Operation(BlockOp::Put {
            ticket: Ticket(number as u64),
            name,
            bytes,
            allowance: Allowance::Normal,
        }));
    }
    let get = BlockOp::Get { ticket: Ticket(2), name: second.0, offset: 4, bytes_max: 6 };
    blocks.add(Work::Operation(get));

    let mut outcomes = Vec::new();
    blocks.turn(&mut outcomes);
    assert_eq!(outcomes.len(), 2, "both writes with one sync");
    blocks.turn(&mut outcomes);
    assert!(blocks.is_idle());
    let Some(Outcome::Node(Input::Block { ticket: Ticket(2), result: Ok(read) })) = outcomes.pop() else {
        panic!("the read is answered last")
    };
    assert_eq!(read, BlockOutcome::Data { bytes: Bytes::from_static(b"second"), total: 16 });
    drop((blocks, files));

    let (_blocks, inventory) = block_files(&directory).await.open().unwrap();
    assert_eq!(inventory.into_iter().collect::<Vec<_>>(), {
        let mut expected = vec![(first.0, 15), (second.0, 16)];
        expected.sort();
        expected
    });
}

#[wasm_bindgen_test]
async fn a_block_beyond_the_quota_is_refused_and_smaller_ones_still_fit() {
    let store = BlockStore::in_memory().unwrap();
    let mut blocks = Blocks::new(store);
    // Only 20 bytes beyond the reserve.
    blocks.set_quota(0, limits::DISK_SPARE_BYTES + 20);
    let results = put_all(&mut blocks, &[b"more than there is room for", b"fits"]);
    assert_eq!(results, [Err(BlockError::Full), Ok(BlockOutcome::Stored)]);
}

#[wasm_bindgen_test]
fn memory_that_a_deleted_block_took_is_used_again() {
    let store = BlockStore::in_memory().unwrap();
    let mut blocks = Blocks::bounded(store, 20);
    let mut put = |text| put_all(&mut blocks, &[text]).pop();
    assert_eq!(put(b"fifteen letters"), Some(Ok(BlockOutcome::Stored)));
    assert_eq!(put(b"fifteen letters"), Some(Ok(BlockOutcome::Stored)), "it is there already");
    assert_eq!(put(b"another text"), Some(Err(BlockError::Full)));
    blocks.add(Work::Operation(BlockOp::Delete { names: vec![content(b"fifteen letters").0] }));
    blocks.turn(&mut Vec::new());
    assert_eq!(put_all(&mut blocks, &[b"another text"]), [Ok(BlockOutcome::Stored)]);
}

#[wasm_bindgen_test]
fn a_task_that_cannot_store_its_receipt_leaves_no_partial() {
    let mut blocks = Blocks::bounded(BlockStore::in_memory().unwrap(), 20);
    let (ticket, hash) = (Ticket(1), base::ids::Hash::of(b"fifteen letters"));
    for name in [BlockName::Partial(hash), BlockName::Receipt(hash)] {
        blocks.add(Work::Store { ticket, name, bytes: "fifteen letters".into() });
    }
    blocks.add(Work::Computed { ticket, result: Err(node::ComputeError::Full) });
    blocks.add(Work::Load { ticket, name: BlockName::Partial(hash) });

    let mut outcomes = Vec::new();
    while !blocks.is_idle() {
        blocks.turn(&mut outcomes);
    }
    assert!(matches!(outcomes.last(), Some(Outcome::Loaded { result: Err(BlockError::Missing), .. })));
}

/// Puts blocks together and returns the answers.
fn put_all(blocks: &mut Blocks, texts: &[&'static [u8]]) -> Vec<Result<BlockOutcome, BlockError>> {
    for (number, (name, bytes)) in texts.iter().map(|text| content(text)).enumerate() {
        blocks.add(Work::Operation(BlockOp::Put {
            ticket: Ticket(number as u64),
            name,
            bytes,
            allowance: Allowance::Normal,
        }));
    }
    let mut outcomes = Vec::new();
    blocks.turn(&mut outcomes);
    let result = |outcome| match outcome {
        Outcome::Node(Input::Block { result, .. }) => result,
        _ => panic!("writes are answered as blocks"),
    };
    outcomes.into_iter().map(result).collect()
}

#[wasm_bindgen_test]
async fn the_lowest_free_slot_is_taken_and_a_held_one_never() {
    let room = "slots";
    let first = slot_in(room, None).await;
    let second = slot_in(room, None).await;
    assert_eq!((first.number, second.number), (0, 1));
    drop(first);
    // Locks are released asynchronously, so wait for this slot.
    let again = slot_in(room, open_elsewhere(0)).await;
    assert_eq!(again.number, 0);
    drop((again, second));
    let preferred = slot_in(room, open_elsewhere(5)).await;
    assert_eq!(preferred.number, 5);
}

#[wasm_bindgen_test]
async fn a_reloaded_tab_waits_for_its_slot_and_a_copy_gets_another() {
    let room = "reload";
    let former = slot_in(room, None).await;
    let (back, ()) =
        futures_util::future::join(slot_in(room, open_elsewhere(0)), async { drop(former) }).await;
    assert_eq!(back.number, 0);
    let copy = slot_in(room, open_elsewhere(0)).await;
    assert_eq!(copy.number, 1, "the original is still there");
}

#[wasm_bindgen_test]
async fn a_node_keeps_its_id_unless_its_log_is_lost() {
    let start = Start { former_slot: open_elsewhere(0), ..start_in("home") };
    let NodeStorage { identity, place, .. } =
        home::open(&start, &(0..SLOTS_MAX), None, [1; 32], || {}).await.unwrap();
    assert!(matches!(place, StoragePlace::Disk { .. }), "{place:?}");

    let back = home::open(&start, &(0..SLOTS_MAX), None, [2; 32], || {}).await.unwrap();
    assert_eq!((back.identity.id(), back.slot, back.returned), (identity.id(), 0, true));
    assert_eq!(back.remark, None);
    drop(back);

    let slot = take_slot(&start, &(0..SLOTS_MAX)).await.expect("a slot");
    let directory = Directory::of_slot(&start.room, &slot).await.unwrap();
    directory.open("log.journal").await.unwrap().clear().unwrap();
    drop(slot);
    let renewed = home::open(&start, &(0..SLOTS_MAX), None, [3; 32], || {}).await.unwrap();
    assert_ne!(renewed.identity.id(), identity.id());
    assert!(!renewed.returned && renewed.remark.is_some());
    drop(renewed);

    let spared = home::open(&start, &(0..SLOTS_MAX), Some("it is full"), [4; 32], || {}).await.unwrap();
    assert!(matches!(spared.place, StoragePlace::Memory { reason } if reason == "it is full"));
}

#[wasm_bindgen_test]
fn oversized_answers_are_refused_and_small_ones_delivered() {
    let value = Bytes::from(vec![7; limits::VALUE_BYTES_MAX]);
    let read = Ok(Reply::Key(Box::new(KeyView {
        key: "large".parse().expect("a plain key"),
        version: Version::new(1),
        bytes: value.len() as u64,
        ttl: None,
        value: Some(value),
        flags: 0,
        by: None,
    })));
    let put = Ok(Reply::KeyPut { version: Version::new(2), created: true });
    let told = |reads: usize| {
        let message = replies(CallId(1), [vec![read.clone(); reads], vec![put.clone()]].concat());
        assert!(fits(&message));
        let ToPage::Replies { results, .. } = message else { panic!("replies are told") };
        results
    };
    assert_eq!(told(64), [vec![read.clone(); 64], vec![put.clone()]].concat());
    let mut results = told(65);
    assert_eq!(results.pop(), Some(put.clone()));
    assert_eq!(results.len(), 65);
    assert!(results.iter().all(|result| matches!(result, Err(error) if error.code == ErrorCode::TooLarge)));
}
