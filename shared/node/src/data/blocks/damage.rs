//! Blocks of this node's store that were found damaged.

use crate::contract::BlockName;
use std::collections::BTreeSet;

/// The maximum number of damaged blocks whose repair is tracked.
pub(super) const BLOCKS_KNOWN_MAX: usize = 4096;

#[derive(Debug, Default)]
pub(super) struct Damage {
    blocks: u64,
    blocks_mended: u64,
    /// Damaged blocks that have not been replaced yet.
    open: BTreeSet<BlockName>,
}

impl Damage {
    pub fn found(&mut self, name: BlockName) {
        self.blocks += 1;
        if self.open.len() < BLOCKS_KNOWN_MAX {
            self.open.insert(name);
        }
    }

    /// Records that an intact copy was stored.
    pub fn mended(&mut self, name: BlockName) {
        self.blocks_mended += u64::from(self.open.remove(&name));
    }

    /// The number of damaged blocks found since startup.
    pub fn blocks(&self) -> u64 {
        self.blocks
    }

    pub fn blocks_mended(&self) -> u64 {
        self.blocks_mended
    }
}
