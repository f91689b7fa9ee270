//! One text on its way in.

use super::chunk::Chunk;
use crate::api::Reply;
use crate::contract::RequestId;
use crate::state_machine::{BlockRef, Retention};
use base::ids::{DocumentId, NodeId};
use base::limits;
use base::time::Time;
use std::collections::BTreeMap;

#[derive(Debug)]
pub(super) struct Upload {
    pub name: String,
    pub retention: Retention,
    pub opened_at: Time,
    pub fed_at: Time,
    /// By position.
    pub stored: BTreeMap<u32, Stored>,
    pub under_way: BTreeMap<u32, Chunk>,
    /// The id that the document will have.
    pub document: DocumentId,
    /// The client chose the id, and may upload the same text concurrently.
    pub is_named: bool,
    /// The manifest has been proposed.
    pub is_finished: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Stored {
    pub block: BlockRef,
    pub holders: Vec<NodeId>,
}

impl Upload {
    pub fn new(
        name: String,
        retention: Retention,
        document: DocumentId,
        is_named: bool,
        now: Time,
    ) -> Upload {
        let (stored, under_way) = (BTreeMap::new(), BTreeMap::new());
        let (opened_at, fed_at, is_finished) = (now, now, false);
        Upload { name, retention, opened_at, fed_at, stored, under_way, document, is_named, is_finished }
    }

    pub fn at(&self, position: u32) -> Option<BlockRef> {
        let stored = self.stored.get(&position).map(|stored| stored.block);
        stored.or_else(|| self.under_way.get(&position).map(|chunk| chunk.block))
    }

    /// Chunks may arrive out of order, within a window that bounds this node's memory.
    pub fn takes(&self, position: u32) -> bool {
        let window = 2 * limits::UPLOAD_WINDOW_CHUNKS as u32;
        !self.is_finished && position < self.next_position() + window
    }

    /// Handles a repeated request for a known chunk.
    pub fn join(&mut self, position: u32, waiting: Vec<RequestId>) -> Option<Reply> {
        match self.under_way.get_mut(&position) {
            Some(chunk) => {
                chunk.waiting.extend(waiting);
                None
            }
            None => Some(Reply::Done),
        }
    }

    /// The first position that is not stored.
    pub fn next_position(&self) -> u32 {
        (0..)
            .zip(self.stored.keys())
            .find(|(at, stored)| at != *stored)
            .map_or(self.stored.len() as u32, |(at, _)| at)
    }

    pub fn gives_up_at(&self) -> Time {
        (self.fed_at + limits::UPLOAD_IDLE_MAX).min(self.opened_at + limits::UPLOAD_AGE_MAX)
    }
}
