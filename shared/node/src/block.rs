//! Blocks of bytes: how they are named, and why one is not to be had.

use base::ids::Hash;
use serde::{Deserialize, Serialize};

/// A block of bytes named by its hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BlockRef {
    pub hash: Hash,
    pub bytes: u32,
}

/// What a block is found by.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum BlockName {
    /// A part of a text or of a table, named by the hash of its bytes.
    Content(Hash),
    /// The partial of a counting task, named by the hash of its bytes: whoever knows the name gets no other.
    Partial(Hash),
    /// What this member came to when it did a counting task itself (`compute::Receipt`), named by the hash of the
    /// task's inputs and options ([`crate::compute::task_key`]). Never given to others, never taken from them.
    Receipt(Hash),
}

impl BlockName {
    pub fn of_ref(block: &BlockRef) -> BlockName {
        BlockName::Content(block.hash)
    }

    /// Whether bytes with this hash can be the block.
    pub fn is_of(self, bytes: Hash) -> bool {
        match self {
            BlockName::Content(hash) | BlockName::Partial(hash) => hash == bytes,
            BlockName::Receipt(_) => true,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum BlockError {
    #[error("the block is not here")]
    Missing,
    #[error("the block was damaged and has been dropped")]
    Damaged,
    #[error("the storage is full")]
    Full,
    #[error("the storage failed: {0}")]
    Failed(String),
}
