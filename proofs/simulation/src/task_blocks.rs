//! The simulated disk under a running task.

use crate::disk::Disk;
use bytes::Bytes;
use node::compute::Blocks;
use node::{BlockName, ComputeError};

/// A member's blocks as its pool sees them.
pub struct TaskBlocks<'a> {
    pub disk: &'a mut Disk,
    pub verify: bool,
    pub is_full: bool,
    /// A damaged block that was read unverified.
    pub damaged: Option<BlockName>,
}

impl Blocks for TaskBlocks<'_> {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        let block = self.disk.read(name, self.verify).map_err(|_| ComputeError::InputMissing(name))?;
        if !self.verify && self.disk.whole(name).is_none() {
            self.damaged = Some(name);
        }
        Ok(block)
    }

    fn read_part(&mut self, name: BlockName, offset: u64, bytes_max: usize) -> Result<Bytes, ComputeError> {
        let block = self.disk.read(name, false).map_err(|_| ComputeError::InputMissing(name))?;
        let start = (offset as usize).min(block.len());
        Ok(block.slice(start..start.saturating_add(bytes_max).min(block.len())))
    }

    fn write(&mut self, name: BlockName, bytes: Bytes) -> Result<(), ComputeError> {
        if self.is_full {
            return Err(ComputeError::Full);
        }
        self.disk.put(name, bytes)?;
        Ok(self.disk.sync_block(name)?)
    }

    fn write_last(&mut self, blocks: Vec<(BlockName, Bytes)>) -> Result<(), ComputeError> {
        let written = blocks.iter().try_for_each(|(name, bytes)| self.write(*name, bytes.clone()));
        if written.is_err() {
            for (name, _) in blocks.iter().filter(|(name, _)| matches!(name, BlockName::Partial(_))) {
                self.disk.delete_block(*name);
            }
        }
        written
    }
}
