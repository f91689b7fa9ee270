//! Lets a question, an export or a download finish with the texts that it began with, and holds up no deletion for that.
//!
//! The members collect the blocks of a deleted text no sooner than two seconds later. A hold uses that time to copy those that its reader needs into
//! memory, where they stay until the reader is done, or for [`limits::HELD_FOR`].

use super::ServiceResult;
use crate::driver::NodeHandle;
use base::ids::Hash;
use base::limits;
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use node::api::Event;
use node::state_machine::BlockRef;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use stored::tables::Listing;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::task::JoinHandle;

const READS_AT_ONCE: usize = 16;

/// One permit for each byte that the holds of this process may have.
static MEMORY: Semaphore = Semaphore::const_new(limits::HELD_BYTES_MAX);

type Copies = Mutex<BTreeMap<Hash, (Bytes, SemaphorePermit<'static>)>>;

#[derive(Debug)]
pub struct Hold {
    copies: Arc<Copies>,
    watcher: JoinHandle<()>,
}

impl Drop for Hold {
    fn drop(&mut self) {
        self.watcher.abort();
    }
}

impl Hold {
    /// Whether its texts were deleted too long ago to be read any more.
    pub(super) fn is_over(&self) -> bool {
        self.watcher.is_finished()
    }

    pub(super) fn get(&self, block: BlockRef) -> Option<Bytes> {
        self.copies.lock().get(&block.hash).map(|(bytes, _)| bytes.clone())
    }
}

impl NodeHandle {
    /// A handle that can read these blocks for as long as it lives. The `events` must have been subscribed to before they were listed.
    pub(crate) fn keeping(&self, events: Receiver<Event>, blocks: Vec<BlockRef>) -> NodeHandle {
        let mut node = self.clone();
        node.hold = None;

        let copies = Arc::<Copies>::default();
        let watcher = tokio::spawn(watch(node.clone(), events, blocks, copies.clone()));
        node.hold = Some(Arc::new(Hold { copies, watcher }));
        node
    }
}

async fn watch(
    node: NodeHandle,
    mut events: Receiver<Event>,
    mut blocks: Vec<BlockRef>,
    copies: Arc<Copies>,
) {
    let all = blocks.len();
    while blocks.len() == all && next_loss(&mut events).await {
        copy_doomed(&node, &mut events, &mut blocks, &copies).await;
    }

    let copy_more = async {
        while next_loss(&mut events).await {
            copy_doomed(&node, &mut events, &mut blocks, &copies).await;
        }
    };
    let _over = tokio::time::timeout(limits::HELD_FOR, copy_more).await;
    copies.lock().clear();
}

/// Copies those of the `blocks` that no text has any more, and takes them off that list.
async fn copy_doomed(
    node: &NodeHandle,
    events: &mut Receiver<Event>,
    blocks: &mut Vec<BlockRef>,
    copies: &Copies,
) {
    // One look at the texts covers all changes up to now.
    *events = events.resubscribe();
    let Ok(stored) = stored_blocks(node).await else { return };
    let doomed: Vec<BlockRef> = blocks.extract_if(.., |block| !stored.contains(&block.hash)).collect();

    // A block that cannot be copied fails its reader later, if that still needs it.
    let copy = async |block: BlockRef| {
        if let Ok(permit) = MEMORY.try_acquire_many(block.bytes)
            && let Ok(bytes) = node.read_block(block).await
        {
            copies.lock().insert(block.hash, (bytes, permit));
        }
    };
    stream::iter(doomed).for_each_concurrent(READS_AT_ONCE, copy).await;
}

/// Waits for an event after which blocks may be collected. Returns false if the node has ended.
pub(super) async fn next_loss(events: &mut Receiver<Event>) -> bool {
    loop {
        match events.recv().await {
            Ok(Event::DocumentRemoved(_)) | Err(RecvError::Lagged(_)) => return true,
            Ok(Event::DocumentAdded(text)) if text.is_table() => return true,
            Ok(_) => {}
            Err(RecvError::Closed) => return false,
        }
    }
}

pub(super) async fn stored_blocks(node: &NodeHandle) -> ServiceResult<BTreeSet<Hash>> {
    let Listing { texts, tables, .. } = Listing::read(node).await?;
    let of_tables = tables.tables.iter().flat_map(|table| &table.blocks);
    Ok(texts.iter().flat_map(|text| &text.blocks).chain(of_tables).map(|block| block.hash).collect())
}
