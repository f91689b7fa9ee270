//! A simulated disk, which loses unsynced writes in a crash.

use base::ids::{ClusterId, Hash};
use base::rng::Rng;
use bytes::Bytes;
use node::storage::StorageError;
use node::{BlockError, BlockName, Persist, PersistOp, PersistSequence, Stored};
use raft::{Entry, Index};
use std::collections::{BTreeMap, VecDeque};

/// A log and blocks, with their pending writes. Log batches become durable atomically and in order. That is the
/// contract of `node::storage`, which runs with real `stores` verify.
#[derive(Default)]
pub struct Disk {
    durable: Log,
    /// The log including pending writes.
    issued: Log,
    under_way: VecDeque<Persist>,
    blocks: BTreeMap<BlockName, Block>,
    blocks_under_way: BTreeMap<BlockName, Block>,
    stores: Option<Box<dyn Stores>>,
    /// The number of log writes covered by a failed sync.
    failed: Option<usize>,
    /// What the stores have lost although it was acknowledged.
    lost: Option<String>,
}

/// The real storage code behind a disk. It is a trait so that programs which never use it do not contain it.
pub trait Stores {
    fn apply(&mut self, operations: &[&PersistOp]) -> Result<(), StorageError>;
    fn put(&mut self, name: BlockName, bytes: &[u8]) -> Result<(), BlockError>;
    fn get(&mut self, name: BlockName) -> Result<Bytes, BlockError>;
    fn delete(&mut self, name: BlockName);
    /// No sync fails any more.
    fn calm(&mut self);
    /// Crashes while writing `operations` and `blocks`, then reopens the files and returns their contents.
    fn restart(
        &mut self,
        operations: &[&PersistOp],
        blocks: &[(BlockName, &[u8])],
    ) -> Result<(Log, Vec<BlockName>), StorageError>;
}

/// Names a block in a sentence.
pub fn describe(name: BlockName) -> String {
    match name {
        BlockName::Content(hash) => format!("block {hash:?}"),
        BlockName::Partial(_) => "a partial result".to_owned(),
        BlockName::Receipt(_) => "a task's receipt".to_owned(),
    }
}

/// As the stores keep it: with the hash of what was stored.
struct Block {
    bytes: Bytes,
    hash: Hash,
}

impl Block {
    fn is_whole(&self) -> bool {
        Hash::of(&self.bytes) == self.hash
    }
}

#[derive(Clone, Default, PartialEq)]
pub struct Log {
    pub cluster: Option<ClusterId>,
    pub raft: raft::Stored,
}

impl Log {
    fn apply(&mut self, persist: &Persist) {
        for operation in &persist.operations {
            match operation {
                PersistOp::Cluster(cluster) => self.cluster = Some(*cluster),
                PersistOp::Raft(operation) => self.raft.apply(operation.clone()),
            }
        }
    }
}

impl Disk {
    /// A disk backed by the real storage code.
    pub fn with(stores: impl Stores + 'static) -> Disk {
        Disk { stores: Some(Box::new(stores)), ..Disk::default() }
    }

    /// An acknowledged write that the stores no longer have.
    pub fn lost(&self) -> Option<&str> {
        self.lost.as_deref()
    }

    /// Stops injecting faults.
    pub fn calm(&mut self) {
        if let Some(stores) = &mut self.stores {
            stores.calm();
        }
    }

    pub fn stored(&self) -> Stored {
        let blocks = self.blocks.iter().map(|(name, block)| (*name, block.bytes.len() as u64)).collect();
        Stored { cluster: self.durable.cluster, raft: self.durable.raft.clone(), blocks }
    }

    /// The durable log.
    pub fn log(&self) -> &raft::Stored {
        &self.durable.raft
    }

    pub fn cluster(&self) -> Option<ClusterId> {
        self.durable.cluster
    }

    /// The cluster that the process believes to be in.
    pub fn issued_cluster(&self) -> Option<ClusterId> {
        self.issued.cluster
    }

    pub fn write(&mut self, persist: Persist) {
        self.issued.apply(&persist);
        self.under_way.push_back(persist);
    }

    /// Makes the writes up to `sequence` durable. After an error, the process must stop.
    pub fn sync(&mut self, sequence: PersistSequence) -> Result<(), StorageError> {
        let arrived = self.under_way.partition_point(|persist| persist.sequence <= sequence);
        if let Some(stores) = &mut self.stores {
            let operations = self.under_way.range(..arrived).flat_map(|persist| &persist.operations);
            stores.apply(&operations.collect::<Vec<_>>()).inspect_err(|_| self.failed = Some(arrived))?;
        }
        for persist in self.under_way.drain(..arrived) {
            self.durable.apply(&persist);
        }
        Ok(())
    }

    /// Refuses bytes under a wrong name. They take effect in order, and are durable with [`Disk::sync_block`].
    pub fn put(&mut self, name: BlockName, bytes: Bytes) -> Result<(), BlockError> {
        let hash = Hash::of(&bytes);
        if !name.is_of(hash) {
            return Err(BlockError::Damaged);
        }
        self.blocks_under_way.insert(name, Block { bytes, hash });
        Ok(())
    }

    pub fn sync_block(&mut self, name: BlockName) -> Result<(), BlockError> {
        let Some(block) = self.blocks_under_way.remove(&name) else { return Ok(()) };
        if let Some(stores) = &mut self.stores
            && let Err(error) = stores.put(name, &block.bytes)
        {
            // A second write of the same block may be waiting, and must not succeed without storing it.
            self.blocks_under_way.insert(name, block);
            return Err(error);
        }
        self.blocks.insert(name, block);
        Ok(())
    }

    /// Verified, unless that rule is broken on purpose. What is damaged is removed.
    pub fn read(&mut self, name: BlockName, verify: bool) -> Result<Bytes, BlockError> {
        if let Some(stores) = &mut self.stores {
            return stores.get(name);
        }
        let block = self.blocks.get(&name).ok_or(BlockError::Missing)?;
        if !verify || block.is_whole() {
            return Ok(block.bytes.clone());
        }
        self.blocks.remove(&name);
        Err(BlockError::Damaged)
    }

    pub fn holds(&self, name: BlockName) -> bool {
        self.whole(name).is_some()
    }

    pub fn whole(&self, name: BlockName) -> Option<&Bytes> {
        self.blocks.get(&name).filter(|block| block.is_whole()).map(|block| &block.bytes)
    }

    /// A corrupted block, if there is one.
    pub fn rotten(&self) -> Option<BlockName> {
        self.blocks.iter().find(|(_, block)| !block.is_whole()).map(|(name, _)| *name)
    }

    pub fn names(&self) -> impl Iterator<Item = BlockName> {
        self.blocks.keys().copied()
    }

    /// Flips a bit of a block.
    pub fn rot(&mut self, name: BlockName, rng: &mut Rng) {
        let Some(block) = self.blocks.get_mut(&name).filter(|block| !block.bytes.is_empty()) else { return };
        let mut bytes = block.bytes.to_vec();
        let at = rng.below(bytes.len() as u64) as usize;
        bytes[at] ^= 1 << rng.below(8);
        block.bytes = bytes.into();
    }

    pub fn delete_block(&mut self, name: BlockName) {
        self.blocks.remove(&name);
        self.blocks_under_way.remove(&name);
        if let Some(stores) = &mut self.stores {
            stores.delete(name);
        }
    }

    /// Keeps a random prefix of the pending log writes, and a random subset of the pending blocks.
    pub fn crash(&mut self, rng: &mut Rng) {
        if let Some(stores) = self.stores.take() {
            return self.restart(stores, rng);
        }
        let arrived = rng.below(self.under_way.len() as u64 + 1);
        for persist in self.under_way.drain(..).take(arrived as usize) {
            self.durable.apply(&persist);
        }
        self.issued = self.durable.clone();
        for (name, block) in std::mem::take(&mut self.blocks_under_way) {
            if rng.below(2) == 0 {
                self.blocks.insert(name, block);
            }
        }
    }

    /// A crash that none of the pending writes survives. Not supported with real stores.
    pub fn lose_pending(&mut self) {
        self.under_way.clear();
        self.blocks_under_way.clear();
        self.issued = self.durable.clone();
    }

    /// Changes the durable log of a member that is not running. Not supported with real stores.
    pub fn edit(&mut self, change: impl FnOnce(&mut Log)) {
        change(&mut self.durable);
        self.issued = self.durable.clone();
    }

    pub fn has_stores(&self) -> bool {
        self.stores.is_some()
    }

    /// A crash with real stores, whose recovery decides what survives.
    fn restart(&mut self, mut stores: Box<dyn Stores>, rng: &mut Rng) {
        let any = rng.below(self.under_way.len() as u64 + 1) as usize;
        let group = self.failed.take().unwrap_or(any);
        let unanswered: Vec<Persist> = self.under_way.drain(..).take(group).collect();
        let mut attempted = self.durable.clone();
        unanswered.iter().for_each(|persist| attempted.apply(persist));
        let blocks = std::mem::take(&mut self.blocks_under_way);
        let operations: Vec<_> = unanswered.iter().flat_map(|persist| &persist.operations).collect();
        let blocks: Vec<_> = blocks.iter().map(|(name, block)| (*name, &block.bytes[..])).collect();
        match stores.restart(&operations, &blocks) {
            Ok((log, names)) => {
                if log != self.durable && log != attempted {
                    self.lost = Some("a part of its log".to_owned());
                }
                self.durable = log;
                self.find_blocks(&mut *stores, names);
            }
            Err(error) => self.lost = Some(format!("all its data ({error})")),
        }
        self.issued = self.durable.clone();
        self.stores = Some(stores);
    }

    fn find_blocks(&mut self, stores: &mut dyn Stores, names: Vec<BlockName>) {
        let mut found = BTreeMap::new();
        for name in names {
            if let Ok(bytes) = stores.get(name) {
                let hash = Hash::of(&bytes);
                found.insert(name, Block { bytes, hash });
            }
        }
        // A receipt may have been replaced by one that was not acknowledged.
        let is_lost = |name: &&BlockName| found.get(name).is_none_or(|found| !name.is_of(found.hash));
        if let Some(name) = self.blocks.keys().find(is_lost) {
            self.lost = Some(describe(*name));
        }
        self.blocks = found;
    }

    /// Entries that the process believes to be in its log, from `first` to `last`.
    pub fn entries(&self, first: Index, last: Index) -> impl Iterator<Item = &Entry> {
        self.issued.raft.entries.iter().filter(move |entry| (first..=last).contains(&entry.index))
    }
}
