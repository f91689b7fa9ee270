//! Names and errors of content-addressed blocks, shared by the store, the wire protocol and the tasks.

use base::ids::Hash;
use serde::{Deserialize, Serialize};

/// A block of bytes named by its hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BlockRef {
    pub hash: Hash,
    pub bytes: u32,
}

/// The key of a block in the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum BlockName {
    /// A part of a text or of a table, named by the hash of its bytes.
    Content(Hash),
    /// The partial result of a counting task, named by the hash of its bytes so that any copy can be verified.
    Partial(Hash),
    /// The record that this member ran a counting task itself (`compute::Receipt`), named by the hash of the task's
    /// inputs and options (`compute::task_key`). Never exchanged between members.
    Receipt(Hash),
}

impl BlockName {
    pub fn of_ref(block: &BlockRef) -> BlockName {
        BlockName::Content(block.hash)
    }

    /// Whether content with this hash is valid for the name.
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
