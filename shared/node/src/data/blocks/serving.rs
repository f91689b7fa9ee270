//! Handles the block requests of peers, with limits on the load that they can cause.

use super::operations::Purpose;
use super::{BlockResult, Blocks, User};
use crate::context::Context;
use crate::contract::{Allowance, BlockName, BlockOutcome, Ticket};
use crate::data::secrecy;
use crate::wire::peer::{BlockMessage, BlockRefusal, PeerMessage};
use crate::wire::session::Class;
use base::ids::{Hash, NodeId};
use base::limits;
use bytes::Bytes;

impl Blocks {
    /// Handles `Put`, `Replace`, `Copy`, `Offer`, `Evict`, `Get` and responses to this node's `Get`s. The data plane routes all other messages.
    pub fn message(&mut self, context: &mut Context<'_>, from: NodeId, message: BlockMessage, bulk: Bytes) {
        // A claim would keep a private block beyond its text. So it gets none, and only its sender can be the source of a copy.
        let private = private_claim(context, from, &message, &bulk);
        if let Some((ticket, hash)) = private
            && self.inventory.contains(BlockName::Content(hash))
        {
            return send(context, from, BlockMessage::Stored { ticket });
        }

        match message {
            BlockMessage::Put { ticket, hash, manifest }
            | BlockMessage::Replace { ticket, hash, manifest } => {
                let name = BlockName::Content(hash);
                let may_overdraw = matches!(message, BlockMessage::Replace { .. }) && context.manages(from);
                let allowance = if may_overdraw { Allowance::Overdraft } else { Allowance::Normal };
                if self.inventory.contains(name) {
                    self.claim(context, name, manifest);
                    send(context, from, BlockMessage::Stored { ticket });
                } else if bulk.is_empty() || bulk.len() > limits::BLOCK_BYTES_MAX {
                    refuse(context, from, ticket, BlockRefusal::Damaged);
                } else if self.is_busy(bulk.len() as u64) {
                    refuse(context, from, ticket, BlockRefusal::Busy);
                } else {
                    self.put(context, name, bulk, Purpose::Take { from, ticket, manifest, allowance });
                }
            }
            BlockMessage::Evict { blocks } => self.evict(context, from, blocks),
            BlockMessage::Offer { ticket, .. }
                if self.is_metered || !self.has_space_for_working_copies(context) =>
            {
                refuse(context, from, ticket, BlockRefusal::Full);
            }
            BlockMessage::Copy { ticket, hash, manifest, sources }
            | BlockMessage::Offer { ticket, hash, manifest, sources } => {
                let name = BlockName::Content(hash);
                if self.fetches.is_full(name) {
                    refuse(context, from, ticket, BlockRefusal::Busy);
                } else {
                    let user = User::Peer { node: from, ticket, manifest };
                    let sources = if private.is_some() { vec![from] } else { sources };
                    self.fetch(context, name, &sources, user);
                }
            }
            BlockMessage::Get { ticket, name, offset, bytes_max } => {
                self.give(context, (from, ticket), name, offset, bytes_max);
            }
            BlockMessage::Data { ticket, total } => {
                self.fetched_bytes += bulk.len() as u64;
                let step = self.fetches.data(context, from, ticket, total, &bulk);
                self.follow(context, step);
            }
            BlockMessage::Missing { ticket } => {
                let step = self.fetches.refused(context, from, ticket, true);
                self.follow(context, step);
            }
            BlockMessage::Refused { ticket, .. } => {
                let step = self.fetches.refused(context, from, ticket, false);
                self.follow(context, step);
            }
            BlockMessage::Stored { .. }
            | BlockMessage::Holdings { .. }
            | BlockMessage::Heard { .. }
            | BlockMessage::Results { .. }
            | BlockMessage::Incomplete { .. }
            | BlockMessage::Confirm { .. } => {}
        }
    }

    /// Reads a part of a block for a peer that may have it.
    fn give(
        &mut self,
        context: &mut Context<'_>,
        (to, ticket): (NodeId, Ticket),
        name: BlockName,
        offset: u64,
        bytes_max: u32,
    ) {
        let bytes_max = bytes_max.min(limits::FETCH_BYTES as u32);
        let held = self.inventory.get(name).filter(|_| !matches!(name, BlockName::Receipt(_)));
        if held.is_none() || !self.secrecy.allows(context, to, name, held) {
            send(context, to, BlockMessage::Missing { ticket });
        } else if self.is_busy(bytes_max.into()) {
            refuse(context, to, ticket, BlockRefusal::Busy);
        } else {
            self.inventory.touch(name, context.now);
            self.get(context, name, offset, bytes_max, Purpose::Give { to, ticket });
        }
    }

    pub(super) fn given(
        &mut self,
        context: &mut Context<'_>,
        name: BlockName,
        to: NodeId,
        ticket: Ticket,
        result: BlockResult,
    ) {
        match result {
            Ok(BlockOutcome::Data { bytes, total }) => {
                let data = PeerMessage::Block(BlockMessage::Data { ticket, total });
                context.send(to, &data, Class::Bulk, bytes);
            }
            Ok(_) => {}
            Err(error) => {
                self.read_failed(context, name, &error);
                send(context, to, BlockMessage::Missing { ticket });
            }
        }
    }

    /// Whether another operation for a peer would exceed the limits.
    fn is_busy(&self, more_bytes: u64) -> bool {
        self.served_bytes + more_bytes > limits::SERVED_BYTES_MAX
            || self.operations.len() >= limits::STORE_OPERATIONS_MAX
    }
}

/// The ticket and the block, if a contributor asks to keep a private block and has not sent its bytes.
fn private_claim(
    context: &Context<'_>,
    from: NodeId,
    message: &BlockMessage,
    bulk: &[u8],
) -> Option<(Ticket, Hash)> {
    let (BlockMessage::Put { ticket, hash, .. }
    | BlockMessage::Replace { ticket, hash, .. }
    | BlockMessage::Copy { ticket, hash, .. }
    | BlockMessage::Offer { ticket, hash, .. }) = *message
    else {
        return None;
    };
    let is_private = !secrecy::is_entrusted(context, from)
        && secrecy::has_private_block(context.machine, context.cluster_time(), from, std::iter::once(hash));
    (is_private && Hash::of(bulk) != hash).then_some((ticket, hash))
}

pub(super) fn send(context: &mut Context<'_>, to: NodeId, message: BlockMessage) {
    if to != context.me {
        context.control(to, &PeerMessage::Block(message));
    }
}

pub(super) fn refuse(context: &mut Context<'_>, to: NodeId, ticket: Ticket, refusal: BlockRefusal) {
    send(context, to, BlockMessage::Refused { ticket, refusal });
}
