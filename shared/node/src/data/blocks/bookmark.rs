//! Saves how far the chores have come, so that a node that runs for minutes at a time still gets them done.
//!
//! The bookmark is a receipt with a fixed name, which every driver can store. If it is lost, the chores start over.

use super::scrub::Position;
use super::{BlockResult, Blocks};
use crate::context::Context;
use crate::contract::{Allowance, BlockName, BlockOp, BlockOutcome, Ticket};
use base::codec;
use base::ids::Hash;
use base::time::{Duration, Time};
use raft::Index;
use serde::{Deserialize, Serialize};

pub(crate) const NAME: BlockName = BlockName::Receipt(Hash::from_bytes(*b"wordraft: the bookmark of chores"));

const VERSION: u8 = 1;

const BYTES_MAX: u32 = 1024;

/// While a scrub is catching up, its position is saved this often.
const SAVE_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Debug, Default, Serialize, Deserialize)]
struct Content {
    scrub: Position,
    /// No partial is from a text that was deleted up to this entry.
    cache_clean_to: Index,
    /// Stored bookmarks end with this field, which nothing reads.
    unused: Option<Time>,
}

#[derive(Debug, Default)]
pub(crate) struct Bookmark {
    stage: Stage,
    is_stored: bool,
    saved_at: Time,
    /// The number of blocks that had been scrubbed by then.
    scrubbed: u64,
    /// The size of the store at the previous tick.
    content_bytes: u64,
    /// It has to be saved before any further block is stored.
    pub is_outdated: bool,
}

#[derive(Debug, Default, PartialEq)]
enum Stage {
    #[default]
    Unread,
    Reading(Ticket),
    Read,
}

impl Bookmark {
    pub fn new(is_stored: bool) -> Bookmark {
        Bookmark { is_stored, ..Bookmark::default() }
    }

    pub fn tick(&mut self, context: &mut Context<'_>, blocks: &mut Blocks) {
        match self.stage {
            Stage::Unread if self.is_stored => {
                let ticket = context.tickets.next();
                context.block(BlockOp::Get { ticket, name: NAME, offset: 0, bytes_max: BYTES_MAX });
                self.stage = Stage::Reading(ticket);
            }
            Stage::Unread => self.resume(context, blocks, Content::default()),
            Stage::Reading(_) => {}
            Stage::Read if blocks.inventory.len() == 0 => {
                if std::mem::take(&mut self.is_stored) {
                    context.block(BlockOp::Delete { names: vec![NAME] });
                }
            }
            Stage::Read => self.save_if_due(context, blocks),
        }
    }

    /// Ignores the answers to other operations.
    pub fn operation_done(
        &mut self,
        context: &Context<'_>,
        blocks: &mut Blocks,
        ticket: Ticket,
        result: &BlockResult,
    ) {
        if self.stage == Stage::Reading(ticket) {
            let content = match result {
                Ok(BlockOutcome::Data { bytes, .. }) => codec::decode(VERSION, bytes, bytes.len()).ok(),
                _ => None,
            };
            self.resume(context, blocks, content.unwrap_or_default());
        }
    }

    fn resume(&mut self, context: &Context<'_>, blocks: &mut Blocks, content: Content) {
        self.stage = Stage::Read;
        self.saved_at = context.now;
        if blocks.inventory.len() > 0 {
            blocks.scrub.resume(context, content.scrub);
        }
        // With a new log, the node may be joining another cluster.
        let has_log = !context.membership.voters.is_empty();
        blocks.gc.cache_clean_to = if has_log { content.cache_clean_to } else { Index::ZERO };
        self.is_outdated = !has_log;
    }

    fn save_if_due(&mut self, context: &mut Context<'_>, blocks: &mut Blocks) {
        // At the end of the file, it would keep the space of deleted blocks from being returned.
        let before = std::mem::replace(&mut self.content_bytes, blocks.inventory.content_bytes());
        if self.is_stored && self.content_bytes < before {
            context.block(BlockOp::Delete { names: vec![NAME] });
            self.is_outdated = true;
        }

        let scrub = blocks.scrub.position;
        let has_paused = scrub.due > context.now + SAVE_INTERVAL;
        let has_advanced = self.scrubbed != blocks.scrub.blocks
            && (has_paused || context.now.since(self.saved_at) >= SAVE_INTERVAL);
        let is_wrong = std::mem::take(&mut self.is_outdated) && self.is_stored;
        if !has_advanced && !is_wrong {
            return;
        }

        let content =
            Content { scrub, cache_clean_to: blocks.gc.cache_clean_to(context.applied), unused: None };
        let ticket = context.tickets.next();
        let bytes = codec::encode(VERSION, &content).into();
        context.block(BlockOp::Put { ticket, name: NAME, bytes, allowance: Allowance::Normal });
        self.is_stored = true;
        self.saved_at = context.now;
        self.scrubbed = blocks.scrub.blocks;
    }
}
