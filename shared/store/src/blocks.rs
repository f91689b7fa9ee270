//! The block store, for chunks of texts, partials and parts of tables.
//!
//! Each block is one extent of a data file, located by an index; unindexed space is free. A write syncs the data first
//! and the index second, so a crash in between leaves no trace. Free space is overwritten with zeros once the index no longer refers to it.
//!
//! On opening and after any index error, the index file is rebuilt from the rows known to be durable. Data from a failed
//! sync is written again, because the page cache may show it although it never reached the disk.

use super::index::{EXTENTS, Index};
use super::space::{Space, pages};
use super::{CopyOnWrite, IndexFile, StorageError, erasure, guarded, lock};
use crate::block::{BlockError, BlockName};
use base::collections::map_of;
use base::ids::Hash;
use base::limits;
use base::read_buffer::{READ_BYTES, ReadBuffer};
use bytes::Bytes;
use redb::{Database, ReadableTable as _, StorageBackend};
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use twox_hash::xxhash3_128;

const NAME_BYTES: usize = 33;

pub(super) type NameKey = [u8; NAME_BYTES];

/// A node's blocks. Natively any number of threads read while one writes.
#[derive(Debug)]
pub struct BlockStore {
    /// The writer's lock, held until index and contents agree again.
    index: Mutex<Index>,
    file: Box<dyn StorageBackend>,
    contents: Mutex<Contents>,
    /// A pool that grows to the peak number of concurrent reads.
    buffers: Mutex<Vec<Box<ReadBuffer>>>,
}

#[derive(Debug, Default)]
struct Contents {
    held: BTreeMap<BlockName, Arc<Extent>>,
    /// Extents of deleted blocks. They are freed once no reader holds them.
    retired: Vec<Arc<Extent>>,
    space: Space,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Extent {
    start: u64,
    length: u64,
    checksum: u128,
}

type Written = BTreeMap<BlockName, Arc<Extent>>;

impl BlockStore {
    /// Opens the store with its data `file`, and lists the blocks with their lengths.
    pub fn open(
        index: impl IndexFile + 'static,
        file: impl StorageBackend,
    ) -> Result<(BlockStore, BTreeMap<BlockName, u64>), StorageError> {
        guarded(|| {
            let index = Index::new(Box::new(index));
            let contents = Contents::read(&*index.read()?, &file)?;
            file.set_len(contents.space.end())?;
            let store = BlockStore {
                index: Mutex::new(index),
                file: Box::new(file),
                contents: Mutex::new(contents),
                buffers: Mutex::default(),
            };
            let rewritten = store.restore(&mut lock(&store.index));
            match rewritten {
                // The driver repeats an erasure that fails.
                Ok(()) => _ = store.erase(),
                // Blocks can be read. The next change tries again.
                Err(StorageError::Full) => {}
                Err(error) => return Err(error),
            }
            let inventory = map_of(store.contents().held.iter().map(|(name, extent)| (*name, extent.length)));
            Ok((store, inventory))
        })
    }

    /// Creates a volatile store.
    pub fn in_memory() -> Result<BlockStore, StorageError> {
        Ok(BlockStore::open(CopyOnWrite::default(), CopyOnWrite::default())?.0)
    }

    /// Makes one block durable.
    pub fn put(&self, name: BlockName, bytes: &[u8]) -> Result<(), BlockError> {
        self.put_all([(name, bytes)])
    }

    /// Stores blocks atomically and durably. Intact duplicates are skipped; other content under the same name is
    /// replaced. The store remains usable after an error.
    ///
    /// Fails with [`BlockError::Damaged`] when bytes do not have the hash that names them.
    pub fn put_all<'a>(
        &self,
        blocks: impl IntoIterator<Item = (BlockName, &'a [u8])>,
    ) -> Result<(), BlockError> {
        let blocks: Vec<_> = blocks.into_iter().collect();
        if !blocks.iter().all(|(name, bytes)| name.is_of(Hash::of(bytes))) {
            return Err(BlockError::Damaged);
        }
        let mut index = lock(&self.index);
        Ok(guarded(|| self.write_all(&mut index, &blocks))?)
    }

    fn write_all(&self, index: &mut Index, blocks: &[(BlockName, &[u8])]) -> Result<(), StorageError> {
        self.restore(index)?;
        let written = self.write_missing(blocks)?;
        if written.is_empty() {
            return Ok(());
        }
        let noted = index.change(|table| {
            for (name, extent) in &written {
                table.insert(&key_of(*name), extent.row())?;
            }
            Ok(())
        });
        let mut contents = self.contents();
        match noted {
            Ok(()) => {
                for (name, extent) in written {
                    let replaced = contents.held.insert(name, extent);
                    contents.retired.extend(replaced);
                }
            }
            // The failed index may refer to these extents. They are reused only after it is rewritten.
            Err(_) => contents.retired.extend(written.into_values()),
        }
        noted
    }

    /// Rewrites an index that has failed, before anything is changed.
    fn restore(&self, index: &mut Index) -> Result<(), StorageError> {
        if !index.has_failed() {
            return Ok(());
        }
        let held = self.contents().held.clone();
        index.rewrite(&held)
    }

    /// Writes and syncs the blocks that are not stored yet, and returns their extents.
    fn write_missing(&self, blocks: &[(BlockName, &[u8])]) -> Result<Written, StorageError> {
        let mut written = Written::new();
        let result = self.write_bytes(blocks, &mut written);
        if result.is_err() {
            self.contents().retired.extend(std::mem::take(&mut written).into_values());
            // Return the space in case the disk is full. If this fails, it is reused or truncated later.
            let _stays_longer = self.truncate_free_tail();
        }
        result.map(|()| written)
    }

    fn write_bytes(&self, blocks: &[(BlockName, &[u8])], written: &mut Written) -> Result<(), StorageError> {
        for &(name, bytes) in blocks {
            let (length, checksum) = (bytes.len() as u64, checksum(name, bytes));
            let is_same = |extent: &Arc<Extent>| extent.length == length && extent.checksum == checksum;
            let is_there = match written.get(&name) {
                Some(extent) => is_same(extent),
                None => self.extent_of(name).filter(is_same).is_some_and(|extent| {
                    // An unreadable copy is written again elsewhere.
                    self.read(name, &extent, |_| ()).unwrap_or(false)
                }),
            };
            if is_there {
                continue;
            }
            let (start, end) = {
                let mut contents = self.contents();
                contents.reclaim();
                (contents.space.take(length), contents.space.end())
            };
            let replaced = written.insert(name, Arc::new(Extent { start, length, checksum }));
            self.contents().retired.extend(replaced);
            let file_bytes = self.file.len()?;
            if end > file_bytes {
                self.file.set_len(end)?;
            }
            self.file.write(start, bytes)?;
            if start < file_bytes {
                self.clear_padding(start, length)?;
            }
        }
        if written.is_empty() { Ok(()) } else { Ok(self.file.sync_data()?) }
    }

    /// The rest of a block's last page may be from a deleted block. Returns whether it was.
    fn clear_padding(&self, start: u64, length: u64) -> io::Result<bool> {
        erasure::clear(&*self.file, start + length..start + pages(length))
    }

    fn truncate_free_tail(&self) -> Result<(), StorageError> {
        let mut contents = self.contents();
        contents.reclaim();
        if contents.space.end() < self.file.len()? {
            self.file.set_len(contents.space.end())?;
        }
        Ok(())
    }

    /// Whether [`BlockStore::erase`] has work to do.
    pub fn is_erasing(&self) -> bool {
        let contents = self.contents();
        contents.space.has_unerased() || !contents.retired.is_empty()
    }

    /// Overwrites a few megabytes of deleted blocks. A driver calls this between its writes, until none are left.
    pub fn erase(&self) -> Result<(), BlockError> {
        let mut index = lock(&self.index);
        Ok(guarded(|| self.erase_step(&mut index))?)
    }

    fn erase_step(&self, index: &mut Index) -> Result<(), StorageError> {
        self.restore(index)?;
        self.truncate_free_tail()?;

        let ranges = self.contents().space.take_unerased(erasure::STEP_BYTES);
        let clear = || {
            let mut has_written = false;
            for range in &ranges {
                has_written |= erasure::clear(&*self.file, range.clone())?;
            }
            if has_written { self.file.sync_data() } else { Ok(()) }
        };
        Ok(clear().inspect_err(|_| self.contents().space.return_unerased(ranges))?)
    }

    /// Up to `bytes_max` bytes from `offset` on, and the length of the whole block.
    ///
    /// A read from offset 0 verifies the whole block. A damaged one is removed, so that it can be fetched again. Verifying it
    /// again for each later range would make a transfer quadratic, so the receiver must check the hash of the whole.
    pub fn get(&self, name: BlockName, offset: u64, bytes_max: u32) -> Result<(Bytes, u64), BlockError> {
        let (total, bytes_max) =
            (self.extent_of(name).ok_or(BlockError::Missing)?.length, bytes_max as usize);
        if offset > 0 {
            return Ok((self.get_part(name, offset, bytes_max)?, total));
        }
        let mut bytes = Vec::with_capacity(total.min(bytes_max as u64) as usize);
        self.stream(name, |piece, _| {
            bytes.extend_from_slice(&piece[..piece.len().min(bytes_max - bytes.len())]);
        })?;
        // This is a scrub. Releases before 0.4.0 have not cleared the padding.
        if bytes_max == 0
            && let Some(extent) = self.extent_of(name)
        {
            let _retried_by_the_next_scrub = self.clear_padding(extent.start, extent.length);
        }
        Ok((bytes.into(), total))
    }

    /// Streams a block to `take`, along with its total length. It is verified only at the end: on an error, discard
    /// everything derived from it. A damaged block is removed, as by [`BlockStore::get`].
    pub fn stream(&self, name: BlockName, mut take: impl FnMut(&[u8], usize)) -> Result<(), BlockError> {
        let extent = self.extent_of(name).ok_or(BlockError::Missing)?;
        if self.read(name, &extent, |piece| take(piece, extent.length as usize))? {
            return Ok(());
        }
        let mut index = lock(&self.index);
        // Another thread may already have replaced the damaged copy.
        if self.extent_of(name).is_some_and(|now| Arc::ptr_eq(&now, &extent)) {
            // Even if this fails, the caller drops the block from its inventory.
            let _still_there = guarded(|| self.remove_all(&mut index, &[name]));
        }
        Err(BlockError::Damaged)
    }

    /// Reads up to `bytes_max` bytes at `offset` without verification, for callers that check the bytes themselves.
    pub fn get_part(&self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, BlockError> {
        let extent = self.extent_of(name).ok_or(BlockError::Missing)?;
        let mut part = vec![0; extent.length.saturating_sub(offset).min(bytes_max as u64) as usize];
        if !part.is_empty() {
            self.file.read(extent.start + offset, &mut part).map_err(StorageError::from)?;
        }
        Ok(part.into())
    }

    /// Removes blocks, ignoring unknown names, and begins to [erase](BlockStore::erase) them.
    pub fn delete(&self, names: impl IntoIterator<Item = BlockName>) -> Result<(), BlockError> {
        let names: Vec<_> = names.into_iter().collect();
        let mut index = lock(&self.index);
        Ok(guarded(|| self.remove_all(&mut index, &names))?)
    }

    fn remove_all(&self, index: &mut Index, names: &[BlockName]) -> Result<(), StorageError> {
        self.restore(index)?;
        index.change(|table| {
            for name in names {
                table.remove(&key_of(*name))?;
            }
            Ok(())
        })?;
        {
            let mut contents = self.contents();
            for name in names {
                let removed = contents.held.remove(name);
                contents.retired.extend(removed);
            }
        }
        self.erase_step(index)
    }

    /// Returns false on a checksum mismatch.
    fn read(&self, name: BlockName, extent: &Extent, take: impl FnMut(&[u8])) -> Result<bool, StorageError> {
        let mut buffer = lock(&self.buffers).pop().unwrap_or_else(ReadBuffer::new);
        let is_whole = extent.read(name, &*self.file, &mut buffer, take);
        lock(&self.buffers).push(buffer);
        Ok(is_whole?)
    }

    fn extent_of(&self, name: BlockName) -> Option<Arc<Extent>> {
        self.contents().held.get(&name).cloned()
    }

    fn contents(&self) -> MutexGuard<'_, Contents> {
        lock(&self.contents)
    }
}

impl Extent {
    fn read(
        &self,
        name: BlockName,
        file: &dyn StorageBackend,
        buffer: &mut ReadBuffer,
        mut take: impl FnMut(&[u8]),
    ) -> io::Result<bool> {
        let mut hasher = xxhash3_128::Hasher::new();
        for at in (0..self.length).step_by(READ_BYTES) {
            let piece = &mut buffer[..(self.length - at).min(READ_BYTES as u64) as usize];
            file.read(self.start + at, piece)?;
            hasher.write(piece);
            take(piece);
        }
        hasher.write(&key_of(name));
        Ok(hasher.finish_128() == self.checksum)
    }

    fn end(&self) -> u64 {
        self.start.saturating_add(self.length)
    }

    pub fn row(&self) -> (u64, u64, u128) {
        (self.start, self.length, self.checksum)
    }
}

impl Contents {
    /// Loads the index. Invalid rows are dropped, since other members have copies of their blocks.
    fn read(index: &Database, file: &dyn StorageBackend) -> Result<Contents, StorageError> {
        let transaction = index.begin_write()?;
        let mut contents = Contents::default();
        let mut rows: Vec<(BlockName, Extent)> = Vec::new();
        let file_bytes = file.len()?;
        for row in transaction.open_table(EXTENTS)?.iter()? {
            let (key, extent) = row?;
            let (start, length, checksum) = extent.value();
            let extent = Extent { start, length, checksum };
            let is_possible = extent.end() <= file_bytes && length <= limits::PARTIAL_BYTES_MAX as u64;
            rows.extend(name_of(key.value()).filter(|_| is_possible).map(|name| (name, extent)));
        }
        transaction.abort()?;
        rows.sort_unstable_by_key(|(_, extent)| extent.start);
        // Of overlapping rows, at most one is right: verify their checksums.
        let (mut is_doubtful, mut last) = (vec![false; rows.len()], 0);
        for at in 1..rows.len() {
            if rows[at].1.start < rows[last].1.end() {
                (is_doubtful[last], is_doubtful[at]) = (true, true);
            }
            if rows[at].1.end() > rows[last].1.end() {
                last = at;
            }
        }
        let mut buffer = ReadBuffer::new();
        for ((name, extent), is_doubtful) in rows.into_iter().zip(is_doubtful) {
            let is_right = !is_doubtful || extent.read(name, file, &mut buffer, |_| ()).unwrap_or(false);
            if is_right && contents.space.claim(extent.start, extent.length) {
                contents.held.insert(name, Arc::new(extent));
            }
        }
        Ok(contents)
    }

    fn reclaim(&mut self) {
        for extent in self.retired.extract_if(.., |extent| Arc::strong_count(extent) == 1) {
            self.space.give_back(extent.start, extent.length);
        }
    }
}

/// Covers the name too, so that a row with a corrupt name fails verification.
fn checksum(name: BlockName, bytes: &[u8]) -> u128 {
    let mut hasher = xxhash3_128::Hasher::new();
    hasher.write(bytes);
    hasher.write(&key_of(name));
    hasher.finish_128()
}

pub(super) fn key_of(name: BlockName) -> NameKey {
    let (kind, hash) = match name {
        BlockName::Content(hash) => (0, hash),
        BlockName::Partial(hash) => (3, hash),
        BlockName::Receipt(hash) => (4, hash),
    };
    let mut key = [kind; NAME_BYTES];
    key[1..].copy_from_slice(hash.as_bytes());
    key
}

fn name_of(key: &NameKey) -> Option<BlockName> {
    let mut hash = [0; 32];
    hash.copy_from_slice(&key[1..]);
    match key[0] {
        0 => Some(BlockName::Content(Hash::from_bytes(hash))),
        3 => Some(BlockName::Partial(Hash::from_bytes(hash))),
        4 => Some(BlockName::Receipt(Hash::from_bytes(hash))),
        _ => None,
    }
}
