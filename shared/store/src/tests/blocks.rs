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
fn an_index_in_a_plain_backend_survives_a_crash_at_any_sync() {
    let [kept, deleted, added] = [1, 2, 3].map(|seed| block(seed, 3000));
    for syncs in 0..12 {
        let disks = Disks::default();
        let open = || BlockStore::open(disks.index.backend(), disks.data.backend());
        let (store, _) = open().unwrap();
        store.put_all([(kept.0, &kept.1[..]), (deleted.0, &deleted.1[..])]).unwrap();
        store.delete([deleted.0]).unwrap();
        drop(store);

        disks.index.fail_syncs_after(syncs);
        let store = open().ok();
        let is_added = store.as_ref().is_some_and(|(store, _)| store.put(added.0, &added.1).is_ok());
        assert!(is_added || syncs < 11, "the last round has no fault");
        let mut rng = Rng::from_u64(syncs);
        [&disks.index, &disks.data].into_iter().for_each(|disk| disk.crash(&mut rng));
        drop(store);

        let (store, inventory) = open().unwrap();
        assert_eq!(store.get(kept.0, 0, u32::MAX).unwrap().0, kept.1, "after {syncs} syncs");
        assert!(!inventory.contains_key(&deleted.0) && (inventory.contains_key(&added.0) || !is_added));
    }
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

/// A store of an earlier or a later format, with these rows: kind, bytes, and what their hash says.
fn store_of(format: u64, rows: &[(u8, &[u8], Hash)], disk: &MemoryDisk) {
    let formats: TableDefinition<(), u64> = TableDefinition::new("format");
    let index: TableDefinition<&[u8; 33], (u64, &[u8; 32])> = TableDefinition::new("blocks");
    let pieces: TableDefinition<&[u8; 37], &[u8]> = TableDefinition::new("pieces");
    let database = Database::builder().create_with_backend(disk.backend()).unwrap();
    let transaction = database.begin_write().unwrap();
    transaction.open_table(formats).unwrap().insert((), format).unwrap();
    for (kind, bytes, hash) in rows {
        let mut key = [*kind; 37];
        key[1..33].copy_from_slice(hash.as_bytes());
        let name: &[u8; 33] = key[..33].try_into().unwrap();
        transaction.open_table(index).unwrap().insert(name, (bytes.len() as u64, hash.as_bytes())).unwrap();
        for (number, piece) in (0_u32..).zip(bytes.chunks(65_280)) {
            key[33..].copy_from_slice(&number.to_be_bytes());
            transaction.open_table(pieces).unwrap().insert(&key, piece).unwrap();
        }
    }
    transaction.commit().unwrap();
}

#[test]
fn earlier_formats_migrate_despite_power_loss_at_any_point() {
    let (long, long_bytes) = block(1, 200_000);
    let (short, short_bytes) = block(2, 10);
    let (rotten, _) = block(3, 10);
    let hash = |bytes: &[u8]| Hash::of(bytes);
    let receipt = BlockName::Receipt(hash(b"counts"));
    let BlockName::Content(name_of_rotten) = rotten else { unreachable!("blocks are content") };
    let rows = [
        (0, &long_bytes[..], hash(&long_bytes)),
        (0, &short_bytes, hash(&short_bytes)),
        (0, b"other bytes", name_of_rotten),
        (1, b"a partial of format 1", hash(b"a partial of format 1")),
        (4, b"counts", hash(b"counts")),
    ];
    for syncs in 0..40 {
        let disks = Disks::default();
        store_of(2 - syncs % 2, &rows, &disks.index);
        disks.index.fail_syncs_after(syncs);
        let was_interrupted = disks.open().is_err();
        disks.index.crash(&mut Rng::from_u64(syncs));
        disks.data.crash(&mut Rng::from_u64(syncs));
        let (store, inventory) = disks.open().unwrap();
        assert_eq!(inventory, [(long, 200_000), (short, 10), (receipt, 6)].into(), "{syncs}");
        assert_eq!(store.get(long, 0, u32::MAX).unwrap().0, long_bytes[..]);
        assert_eq!(store.get(receipt, 0, u32::MAX).unwrap().0, b"counts"[..]);
        if syncs == 39 {
            assert!(!was_interrupted, "some interruption came after the end");
            assert!(disks.index.bytes() < 200_000, "the room is given back: {}", disks.index.bytes());
        }
    }
}

#[test]
fn a_later_format_is_refused() {
    let disks = Disks::default();
    store_of(4, &[], &disks.index);
    let error = disks.open().expect_err("a later format");
    assert_eq!(error, StorageError::OtherFormat { theirs: 4, ours: 3 });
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
