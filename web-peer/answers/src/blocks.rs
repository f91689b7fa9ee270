//! The blocks that questions read. They are kept outside the Wasm memory, which never shrinks.

use super::link::{NodeLink, unexpected};
use base::ids::Hash;
use bytes::Bytes;
use js_sys::Uint8Array;
use node::api::{ErrorCode, Reply, Request};
use node::state_machine::BlockRef;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use stored::{ServiceResult, request_error};

/// The texts of one question, and all that are kept.
pub const BYTES_MAX: u64 = 1 << 30;

/// A batch of reads must not hold up the node.
const BATCH_BYTES: u32 = 4 << 20;
/// Added to the size of each block, so that a batch stays below [`base::limits::STORE_OPERATIONS_MAX`].
const BLOCK_COST: u32 = 16 << 10;

struct Block {
    bytes: Uint8Array,
    lacks_dictionaries: bool,
}

thread_local! {
    static KEPT: RefCell<BTreeMap<Hash, Block>> = const { RefCell::new(BTreeMap::new()) };
}

pub fn clear() {
    KEPT.take();
}

/// Frees the blocks that are not `wanted`.
pub fn retain(wanted: &BTreeSet<Hash>) {
    KEPT.with_borrow_mut(|kept| kept.retain(|hash, _| wanted.contains(hash)));
}

pub fn has(block: &BlockRef) -> bool {
    KEPT.with_borrow(|kept| kept.contains_key(&block.hash))
}

pub fn lacks_dictionaries(block: &BlockRef) -> bool {
    KEPT.with_borrow(|kept| kept.get(&block.hash).is_some_and(|block| block.lacks_dictionaries))
}

pub fn read(block: BlockRef) -> ServiceResult<Bytes> {
    let bytes = KEPT.with_borrow(|kept| Some(kept.get(&block.hash)?.bytes.to_vec()));
    let missing = || {
        request_error(
            ErrorCode::NotFound,
            "this tab does not hold that part",
            "try again when the room is back",
        )
    };
    bytes.map(Bytes::from).ok_or_else(missing)
}

/// Frees the other blocks if these would exceed the limit.
pub fn make_room_for(wanted: &[BlockRef]) {
    let missing: u64 = wanted.iter().filter(|block| !has(block)).map(|block| u64::from(block.bytes)).sum();
    let kept =
        || KEPT.with_borrow(|kept| kept.values().map(|block| u64::from(block.bytes.length())).sum::<u64>());
    if missing > 0 && kept() + missing > BYTES_MAX {
        retain(&wanted.iter().map(|block| block.hash).collect());
    }
}

/// Fetches those that are not kept. One that no connected member has stays missing.
pub async fn fetch(node: &NodeLink, mut blocks: Vec<BlockRef>) -> ServiceResult<()> {
    blocks.retain(|block| !has(block));
    for batch in stored::batches(&blocks, BATCH_BYTES, BLOCK_COST) {
        let replies = node.ask_all(batch.iter().map(|&block| Request::ReadBlock { block }).collect()).await;
        for (block, reply) in batch.iter().zip(replies) {
            match reply {
                Ok(Reply::Block(bytes)) => {
                    let kept = Block {
                        bytes: bytes[..].into(),
                        lacks_dictionaries: words::lacks_dictionaries(&bytes),
                    };
                    KEPT.with_borrow_mut(|all| all.insert(block.hash, kept));
                }
                Ok(_) => return Err(unexpected()),
                Err(error) if error.code == ErrorCode::Busy => return Err(error),
                Err(_) => {}
            }
        }
    }
    Ok(())
}
