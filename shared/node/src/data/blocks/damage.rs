//! Blocks of this node's store that were found damaged.

use crate::contract::BlockName;
use std::collections::BTreeSet;

/// Damaged blocks that a node remembers until it has them again.
pub(super) const BLOCKS_KNOWN_MAX: usize = 4096;

#[derive(Debug, Default)]
pub(super) struct Damage {
    blocks: u64,
    blocks_mended: u64,
    /// Not here again yet.
    open: BTreeSet<BlockName>,
}

impl Damage {
    pub fn found(&mut self, name: BlockName) {
        self.blocks += 1;
        if self.open.len() < BLOCKS_KNOWN_MAX {
            self.open.insert(name);
        }
    }

    /// The store has it, whole.
    pub fn mended(&mut self, name: BlockName) {
        self.blocks_mended += u64::from(self.open.remove(&name));
    }

    /// Since this node started.
    pub fn blocks(&self) -> u64 {
        self.blocks
    }

    /// Of these, how many were stored here again.
    pub fn blocks_mended(&self) -> u64 {
        self.blocks_mended
    }
}
