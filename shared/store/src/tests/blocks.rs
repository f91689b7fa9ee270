//! The block store under crashes, corruption and format changes.

use crate::block::{BlockError, BlockName};
use crate::{BlockStore, CopiedFile, MemoryDisk, StorageError};
use base::ids::Hash;
use base::rng::Rng;
use bytes::Bytes;
use redb::{Database, ReadableTable as _, TableDefinition};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

/// The simulated files of a store.
#[derive(Default)]
struct Disks {
    index: MemoryDisk,
    second_index: MemoryDisk,
    data: MemoryDisk,
}

impl Disks {
    fn open(&self) -> Result<(BlockStore, BTreeMap<BlockName, u64>), StorageError> {
        let index = CopiedFile::new(self.index.backend(), self.second_index.backend());
        BlockStore::open(index, self.data.backend())
    }

    fn store(&self) -> BlockStore {
        self.open().unwrap().0
    }
}

pub fn block(seed: u64, bytes: usize) -> (BlockName, Vec<u8>) {
    let mut rng = Rng::from_u64(seed);
    let bytes: Vec<u8> = (0..bytes).map(|_| rng.next_u64() as u8).collect();
    (BlockName::Content(Hash::of(&bytes)), bytes)
}

#[test]
fn blocks_are_read_whole_or_in_parts() {
    let disks = Disks::default();
    let (store, inventory) = disks.open().unwrap();
    assert!(inventory.is_empty());
    let receipt = BlockName::Receipt(Hash::of(b"task"));
    let blocks = [block(1, 0), block(2, 1), block(3, 1 << 20), (receipt, b"counts".to_vec())];
    store.put_all(blocks.iter().map(|(name, bytes)| (*name, bytes.as_slice()))).unwrap();
    store.put(receipt, b"counts again").unwrap();
    drop(store);

    let (store, inventory) = disks.open().unwrap();
    assert_eq!(inventory.len(), 4);
    assert_eq!(inventory[&receipt], 12);
    for (name, bytes) in &blocks[..3] {
        assert_eq!(inventory[name], bytes.len() as u64);
        assert_eq!(store.get(*name, 0, u32::MAX), Ok((bytes.clone().into(), bytes.len() as u64)));
    }
    let (name, bytes) = &blocks[2];
    assert_eq!(store.get(*name, 70_000, 100).unwrap().0, bytes[70_000..70_100]);
    assert_eq!(store.get(*name, (1 << 20) - 3, 100).unwrap().0, bytes[(1 << 20) - 3..]);
    assert_eq!(store.get(*name, u64::MAX, 100), Ok((Bytes::new(), 1 << 20)));
    assert_eq!(store.get(receipt, 0, 6).unwrap(), (Bytes::from_static(b"counts"), 12));
    for offset in [0, 1, 65_279, 65_280, 65_281, 130_560, (1 << 20) - 3, 1 << 20, u64::MAX] {
        for bytes_max in [0, 1, 2, 100, 70_000, 200_000] {
            let part = store.get_part(*name, offset, bytes_max as usize);
            assert_eq!(
                part,
                store.get(*name, offset, bytes_max).map(|(bytes, _)| bytes),
                "{offset} {bytes_max}"
            );
        }
    }

    store.delete([*name, block(99, 5).0]).unwrap();
    assert_eq!(store.get(*name, 0, 1), Err(BlockError::Missing));
    assert_eq!(store.get_part(*name, 0, 1), Err(BlockError::Missing));
    assert_eq!(store.get(blocks[1].0, 0, 1).unwrap().1, 1);
}

#[test]
fn a_block_that_rotted_is_dropped_and_can_be_stored_again() {
    let disks = Disks::default();
    let store = disks.store();
    let (name, bytes) = block(5, 200_000);
    store.put(name, &bytes).unwrap();
    drop(store);
    disks.data.flip_bit(disks.data.find(&bytes[100_000..100_032]).unwrap(), 7);

    let store = disks.store();
    assert_eq!(store.get(name, 10, 10).unwrap().0, bytes[10..20], "a later range reads nothing else");
    assert_eq!(store.get(name, 0, 10), Err(BlockError::Damaged));
    assert_eq!(store.get(name, 0, 10), Err(BlockError::Missing));
    store.put(name, &bytes).unwrap();
    assert_eq!(store.get(name, 0, u32::MAX), Ok((bytes.into(), 200_000)));
}

#[test]
fn a_corrupt_block_is_written_again() {
    let disks = Disks::default();
    let store = disks.store();
    let (name, bytes) = block(5, 200_000);
    store.put(name, &bytes).unwrap();
    drop(store);
    disks.data.flip_bit(disks.data.find(&bytes[100_000..100_032]).unwrap(), 7);

    let (store, inventory) = disks.open().unwrap();
    assert_eq!(inventory[&name], 200_000, "nobody has read it yet");
    store.put(name, &bytes).unwrap();
    assert_eq!(store.get(name, 0, u32::MAX), Ok((bytes.into(), 200_000)));
}

#[test]
fn a_block_that_is_there_is_not_written_again() {
    let disks = Disks::default();
    let store = disks.store();
    let (name, bytes) = block(1, 100_000);
    store.put(name, &bytes).unwrap();
    let syncs = || (disks.index.syncs(), disks.data.syncs());
    let before = syncs();
    store.put(name, &bytes).unwrap();
    assert_eq!(syncs(), before);
    assert_eq!(store.get(name, 0, u32::MAX).unwrap().0, bytes);
}

#[test]
fn another_format_is_refused() {
    for format in [1, 2, 4] {
        let disks = Disks::default();
        let database = Database::builder().create_with_backend(disks.index.backend()).unwrap();
        let transaction = database.begin_write().unwrap();
        transaction
            .open_table(TableDefinition::<(), u64>::new("format"))
            .unwrap()
            .insert((), format)
            .unwrap();
        transaction.commit().unwrap();
        drop(database);

        // The first attempt must not relabel the store.
        for _ in 0..2 {
            let error = disks.open().expect_err("another format");
            assert_eq!(error, StorageError::OtherFormat { theirs: format, ours: 3 });
        }
    }
}

#[test]
fn bytes_under_a_wrong_name_are_not_stored() {
    let store = Disks::default().store();
    let (name, _) = block(1, 10);
    assert_eq!(store.put(name, b"something else"), Err(BlockError::Damaged));
    assert_eq!(store.get(name, 0, 10), Err(BlockError::Missing));
}

#[test]
fn an_acknowledged_block_survives_a_crash() {
    for seed in 0..30 {
        let mut rng = Rng::from_u64(seed);
        let disks = Disks::default();
        let store = disks.store();
        let blocks: Vec<_> = (0..4).map(|number| block(seed * 10 + number, 150_000)).collect();
        for (name, bytes) in &blocks[..3] {
            store.put(*name, bytes).unwrap();
        }
        // The power fails before the data is durable, or between the data and the index.
        let stalled = if seed % 2 == 0 { &disks.data } else { &disks.index };
        stalled.stall_syncs();
        assert!(store.put(blocks[3].0, &blocks[3].1).is_err());
        disks.data.crash(&mut rng);
        disks.index.crash(&mut rng);
        drop(store);
        let store = disks.store();
        for (name, bytes) in &blocks[..3] {
            assert_eq!(store.get(*name, 0, u32::MAX).unwrap().0, bytes[..], "seed {seed}");
        }
    }
}

#[test]
fn a_full_disk_refuses_a_block_and_keeps_the_others() {
    let disks = Disks::default();
    let store = disks.store();
    let (kept, kept_bytes) = block(1, 1000);
    store.put(kept, &kept_bytes).unwrap();
    disks.data.limit(disks.data.bytes() as u64);
    let (name, bytes) = block(2, 8 << 20);
    assert_eq!(store.put(name, &bytes), Err(BlockError::Full));
    drop(store);
    let (store, inventory) = disks.open().unwrap();
    assert_eq!(inventory.len(), 1);
    assert_eq!(store.get(kept, 0, 1000).unwrap().0, kept_bytes);
}

#[test]
fn threads_read_while_another_deletes_and_writes_in_the_same_places() {
    let disks = Disks::default();
    let store = disks.store();
    let blocks: Vec<_> = (0..4).map(|seed| block(seed, 300_000)).collect();
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for _ in 0..3 {
            scope.spawn(|| {
                while !is_done.load(Ordering::Relaxed) {
                    for (name, bytes) in &blocks {
                        match store.get(*name, 0, u32::MAX) {
                            Ok((read, _)) => assert_eq!(read, bytes),
                            Err(error) => assert_eq!(error, BlockError::Missing),
                        }
                    }
                }
            });
        }
        for round in 0..200 {
            let (name, bytes) = &blocks[round % blocks.len()];
            store.put(*name, bytes).unwrap();
            store.delete([blocks[(round + 2) % blocks.len()].0]).unwrap();
        }
        is_done.store(true, Ordering::Relaxed);
    });
    assert!(disks.data.bytes() <= 8 * 303_104, "room is used again: {}", disks.data.bytes());
    store.delete(blocks.iter().map(|(name, _)| *name)).unwrap();
    assert_eq!(disks.data.bytes(), 0, "and given back");
}

#[test]
fn of_two_rows_that_name_the_same_bytes_the_right_one_stays() {
    let disks = Disks::default();
    let (good, wrong) = (block(1, 9000), block(2, 3000));
    disks.store().put_all([(good.0, &good.1[..]), (wrong.0, &wrong.1[..])]).unwrap();
    let places: TableDefinition<&[u8; 33], (u64, u64, u128)> = TableDefinition::new("places");
    let database = Database::builder().create_with_backend(disks.index.backend()).unwrap();
    let transaction = database.begin_write().unwrap();
    {
        let mut table = transaction.open_table(places).unwrap();
        let BlockName::Content(hash) = wrong.0 else { unreachable!("blocks are content") };
        let mut key = [0; 33];
        key[1..].copy_from_slice(hash.as_bytes());
        let (_, length, checksum) = table.get(&key).unwrap().unwrap().value();
        table.insert(&key, (0, length, checksum)).unwrap();
        key[1] ^= 1;
        table.insert(&key, (0, u64::MAX, 0)).unwrap();
    }
    transaction.commit().unwrap();
    drop(database);
    let (store, inventory) = disks.open().unwrap();
    assert_eq!(inventory, [(good.0, 9000)].into());
    assert_eq!(store.get(good.0, 0, u32::MAX).unwrap().0, good.1);
}

#[test]
fn of_two_receipts_the_last_one_stays() {
    let disks = Disks::default();
    let (store, receipt) = (disks.store(), BlockName::Receipt(Hash::of(b"task")));
    store.put(receipt, b"first").unwrap();
    store.put_all([(receipt, &b"second"[..]), (receipt, &b"first"[..])]).unwrap();
    assert_eq!(store.get(receipt, 0, u32::MAX).unwrap().0, b"first"[..]);
}

#[test]
fn bytes_that_are_no_longer_in_the_file_are_not_listed() {
    let disks = Disks::default();
    let store = disks.store();
    let (first, second) = (block(1, 5000), block(2, 5000));
    store.put_all([(first.0, &first.1[..]), (second.0, &second.1[..])]).unwrap();
    drop(store);
    redb::StorageBackend::set_len(&disks.data.backend(), 9000).unwrap();
    let (store, inventory) = disks.open().unwrap();
    assert_eq!(inventory, [(first.0, 5000)].into());
    store.put(second.0, &second.1).unwrap();
    assert_eq!(store.get(first.0, 0, u32::MAX).unwrap().0, first.1);
    assert_eq!(store.get(second.0, 0, u32::MAX).unwrap().0, second.1);
}

/// Arbitrary corruption causes errors, but never a panic or wrong data.
#[test]
fn a_store_full_of_flipped_bits_gives_right_bytes_or_an_error() {
    let wrong: Vec<u64> = (0..60).filter(|seed| !survives_flipped_bits(*seed)).collect();
    assert!(wrong.is_empty(), "seeds {wrong:?}");
}

fn survives_flipped_bits(seed: u64) -> bool {
    let mut rng = Rng::from_u64(seed);
    let disks = Disks::default();
    let store = disks.store();
    let blocks: Vec<_> = (0..4).map(|number| block(seed * 10 + number, 40_000)).collect();
    for (name, bytes) in &blocks {
        store.put(*name, bytes).unwrap();
    }
    drop(store);
    for (disk, flips) in [(&disks.index, 1 + seed % 20), (&disks.data, 5)] {
        for _ in 0..flips {
            disk.flip_bit(rng.below(disk.bytes() as u64) as usize, rng.below(8) as u8);
        }
    }
    let Ok((store, _)) = disks.open() else { return true };
    blocks.iter().all(|(name, bytes)| {
        let read_rightly = store.get(*name, 0, u32::MAX).is_ok_and(|(read, _)| read == bytes[..]);
        let is_told = store.get(*name, 0, u32::MAX).is_err();
        // Storing it again may fail on this file; it must not take the process down.
        let _ = store.put(*name, bytes);
        read_rightly || is_told
    })
}

#[test]
fn a_deleted_block_is_erased_and_its_neighbours_survive_a_crash_at_any_sync() {
    let [before, deleted, after] =
        [(1, 5_000), (2, 5 << 20), (3, 5_000)].map(|(seed, bytes)| block(seed, bytes));
    for syncs in 0..6 {
        let disks = Disks::default();
        let store = disks.store();
        store.put_all([&before, &deleted, &after].map(|(name, bytes)| (*name, &bytes[..]))).unwrap();
        [&disks.index, &disks.data][syncs as usize % 2].fail_syncs_after(syncs / 2);
        let _failed = store.delete([deleted.0]).and_then(|()| store.erase());
        for disk in [&disks.index, &disks.data] {
            disk.crash(&mut Rng::from_u64(syncs));
        }
        drop(store);

        let (store, inventory) = disks.open().unwrap();
        if inventory.contains_key(&deleted.0) {
            assert!(store.get(deleted.0, 0, u32::MAX).unwrap().0 == deleted.1);
            store.delete([deleted.0]).unwrap();
        }
        while store.is_erasing() {
            store.erase().unwrap();
        }
        for part in deleted.1.chunks(4 << 20) {
            assert_eq!(disks.data.find(&part[..16]), None, "round {syncs}");
        }
        for (name, bytes) in [&before, &after] {
            assert_eq!(store.get(*name, 0, u32::MAX).unwrap().0, bytes, "round {syncs}");
        }
    }
}
