//! Copies the blocks of a table or a text to enough members before its manifest is committed, so that it is durable from then on.

use super::placement;
use crate::context::Context;
use crate::contract::Ticket;
use crate::wire::peer::{BlockMessage, BlockRefusal, Manifest, PeerMessage};
use crate::wire::proof::Proofs;
use base::ids::{Hash, NodeId};
use base::limits;
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

#[derive(Debug)]
pub(crate) struct Replication {
    manifest: Manifest,
    blocks: Vec<Block>,
    /// Empty if this member manages the room.
    pub proofs: Proofs,
    /// The indexes of blocks that need more copies.
    queue: VecDeque<usize>,
    asked: BTreeMap<Ticket, Asked>,
    /// Members that failed to take a copy. The leader's repair may retry them later.
    unfit: BTreeSet<NodeId>,
    /// Members that are asked only if a block would not be safe without them.
    avoided: Vec<NodeId>,
    /// Under-replicated blocks with no available target, to be retried at `retry_at`.
    short: Vec<usize>,
    retry_at: Option<Time>,
}

#[derive(Debug)]
struct Block {
    hash: Hash,
    sources: Vec<NodeId>,
    /// The members that have confirmed a new copy.
    copies: Vec<NodeId>,
}

/// After this time the target may be frozen, and another is chosen.
const COPY_TIMEOUT: Duration = Duration::from_secs(4);

/// Gives members time to reconnect or free space.
const RETRY_DELAY: Duration = Duration::from_secs(1);

const AVOIDED_FOR: Duration = Duration::from_secs(30);

/// Those that have let a copy time out. Each range of a table is copied by itself, and would wait for them again.
#[derive(Debug, Default)]
pub(crate) struct SilentMembers {
    members: Vec<NodeId>,
    until: Time,
}

impl SilentMembers {
    /// Has to be called before [`Replication::expire`].
    pub fn note(&mut self, replication: &Replication, now: Time) {
        if self.until <= now {
            self.members.clear();
        }
        for asked in replication.asked.values() {
            if asked.until <= now && !self.members.contains(&asked.node) {
                self.members.push(asked.node);
                self.until = now + AVOIDED_FOR;
            }
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Asked {
    block: usize,
    node: NodeId,
    until: Time,
}

impl Replication {
    /// Each block comes with the members that hold it.
    pub fn new(
        manifest: Manifest,
        blocks: impl IntoIterator<Item = (Hash, Vec<NodeId>)>,
        proofs: Proofs,
    ) -> Replication {
        let blocks: Vec<Block> =
            blocks.into_iter().map(|(hash, sources)| Block { hash, sources, copies: Vec::new() }).collect();
        Replication {
            manifest,
            queue: (0..blocks.len()).collect(),
            blocks,
            proofs,
            asked: BTreeMap::new(),
            unfit: BTreeSet::new(),
            avoided: Vec::new(),
            short: Vec::new(),
            retry_at: None,
        }
    }

    pub fn avoiding(self, silent: &SilentMembers, context: &Context<'_>) -> Replication {
        let mut avoided: Vec<NodeId> = context.unresponsive.iter().copied().collect();
        if context.now < silent.until {
            avoided.extend_from_slice(&silent.members);
        }
        Replication { avoided, ..self }
    }

    pub fn pump(&mut self, context: &mut Context<'_>) {
        let ((all, copies), me, manifest) = (placement::keepers(context), context.me, self.manifest);
        // Any holder is a source, but counts as a replica only if it is a keeper.
        let is_keeper = |node: &NodeId| all.iter().any(|place| place.node == *node);
        while self.asked.len() < limits::TABLE_COPIES_IN_FLIGHT_MAX
            && let Some(block) = self.queue.pop_front()
        {
            let Block { hash, ref sources, copies: ref made } = self.blocks[block];
            let under_way = self.asked.values().filter(|asked| asked.block == block).map(|asked| asked.node);
            let kept = sources.iter().copied().filter(is_keeper);
            let holding: Vec<NodeId> = kept.chain(made.iter().copied()).chain(under_way).collect();
            let mut places = all.clone();
            places.retain(|place| {
                let is_left_out = self.unfit.contains(&place.node) || self.avoided.contains(&place.node);
                holding.contains(&place.node) || place.node != me && !is_left_out
            });
            let more = placement::choose(hash, &places, &holding, copies);
            let with =
                places.iter().filter(|place| holding.contains(&place.node) || more.contains(&place.node));
            if holding.len() + more.len() < copies.min || copies.voters_missing(with) != [0, 0] {
                if !self.avoided.is_empty() {
                    self.avoided.clear();
                    self.queue.push_back(block);
                    continue;
                }
                self.short.push(block);
                self.retry_at.get_or_insert(context.now + RETRY_DELAY);
            }
            for node in more {
                let ticket = context.tickets.next();
                self.asked.insert(ticket, Asked { block, node, until: context.now + COPY_TIMEOUT });
                let copy = BlockMessage::copy(ticket, hash, manifest, sources.clone(), &self.proofs);
                context.control(node, &PeerMessage::Block(copy));
            }
        }
    }

    /// Returns whether the ticket belongs to this replication.
    pub fn answered(&mut self, from: NodeId, ticket: Ticket, result: &Result<(), BlockRefusal>) -> bool {
        let Some(asked) = self.asked.get(&ticket).copied().filter(|asked| asked.node == from) else {
            return false;
        };
        self.asked.remove(&ticket);
        match result {
            Ok(()) => self.blocks[asked.block].copies.push(from),
            Err(_) => self.leave_out(asked),
        }
        true
    }

    fn leave_out(&mut self, asked: Asked) {
        self.unfit.insert(asked.node);
        self.queue.push_back(asked.block);
    }

    /// Requeues blocks after a timeout, a disconnect or the retry delay. Returns whether there are any.
    pub fn expire(&mut self, context: &Context<'_>) -> bool {
        let is_retry = self.retry_at.is_some_and(|at| at <= context.now);
        if is_retry {
            self.retry_at = None;
            self.unfit.clear();
            self.queue.extend(self.short.drain(..));
        }
        let is_lost =
            |_: &Ticket, asked: &mut Asked| asked.until <= context.now || !context.is_online(asked.node);
        let lost: Vec<(Ticket, Asked)> = self.asked.extract_if(.., is_lost).collect();
        lost.iter().for_each(|(_, asked)| self.leave_out(*asked));
        is_retry || !lost.is_empty()
    }

    pub fn deadline(&self) -> Option<Time> {
        self.asked.values().map(|asked| asked.until).chain(self.retry_at).min()
    }

    /// Whether every block has enough copies.
    pub fn is_done(&self) -> bool {
        self.is_idle() && self.short.is_empty()
    }

    /// Whether every block has as many copies as can be made now.
    pub fn is_idle(&self) -> bool {
        self.queue.is_empty() && self.asked.is_empty()
    }
}
