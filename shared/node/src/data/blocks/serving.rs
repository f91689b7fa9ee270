//! Handles the block requests of peers, with limits on the load that they can cause.

use super::operations::Purpose;
use super::{BlockResult, Blocks, User};
use crate::context::Context;
use crate::contract::{Allowance, BlockName, BlockOutcome, Ticket};
use crate::data::secrecy;
use crate::wire::peer::{BlockMessage, BlockRefusal, Manifest, PeerMessage};
use crate::wire::session::Class;
use base::ids::{Hash, NodeId};
use base::limits;
use bytes::Bytes;

impl Blocks {
    /// Handles requests for blocks, and the responses to this node's `Get`s. The data plane routes all other messages.
    ///
    /// A contributor has to show that it has a block. Otherwise its claim could keep a private block beyond the deletion of its text.
    pub fn message(&mut self, context: &mut Context<'_>, from: NodeId, message: BlockMessage, bulk: Bytes) {
        let is_entrusted = secrecy::is_entrusted(context, from);
        match message {
            BlockMessage::Put { ticket, hash, manifest }
            | BlockMessage::Replace { ticket, hash, manifest } => {
                let name = BlockName::Content(hash);
                let may_overdraw = matches!(message, BlockMessage::Replace { .. }) && context.manages(from);
                let allowance = if may_overdraw { Allowance::Overdraft } else { Allowance::Normal };
                let is_held = self.inventory.contains(name);
                if is_held && (is_entrusted || Hash::of(&bulk) == hash) {
                    self.claim(context, name, manifest);
                    send(context, from, BlockMessage::Stored { ticket });
                } else if is_held || bulk.is_empty() || bulk.len() > limits::BLOCK_BYTES_MAX {
                    refuse(context, from, ticket, BlockRefusal::Damaged);
                } else if self.is_busy(bulk.len() as u64) {
                    refuse(context, from, ticket, BlockRefusal::Busy);
                } else {
                    self.put(context, name, bulk, Purpose::Take { from, ticket, manifest, allowance });
                }
            }
            BlockMessage::Evict { blocks } => self.evict(context, from, blocks),
            BlockMessage::Copy { ticket, .. } | BlockMessage::Offer { ticket, .. } if !is_entrusted => {
                refuse(context, from, ticket, BlockRefusal::NoSource);
            }
            BlockMessage::Offer { ticket, .. }
                if self.is_metered || !self.has_space_for_working_copies(context) =>
            {
                refuse(context, from, ticket, BlockRefusal::Full);
            }
            BlockMessage::Copy { ticket, hash, manifest, sources }
            | BlockMessage::Offer { ticket, hash, manifest, sources } => {
                self.copy(context, (from, ticket), hash, manifest, &sources);
            }
            BlockMessage::CopyProven { ticket, proof, manifest, sources } => {
                self.copy(context, (from, ticket), proof.hash(), manifest, &sources);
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

    /// Keeps a block for a peer, and fetches it first if need be.
    fn copy(
        &mut self,
        context: &mut Context<'_>,
        (node, ticket): (NodeId, Ticket),
        hash: Hash,
        manifest: Manifest,
        sources: &[NodeId],
    ) {
        let name = BlockName::Content(hash);
        let is_held = self.inventory.contains(name);
        if !is_held && sources.is_empty() {
            refuse(context, node, ticket, BlockRefusal::NoSource);
        } else if !is_held && self.fetches.is_full(name) {
            refuse(context, node, ticket, BlockRefusal::Busy);
        } else {
            self.fetch(context, name, sources, User::Peer { node, ticket, manifest });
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

pub(super) fn send(context: &mut Context<'_>, to: NodeId, message: BlockMessage) {
    if to != context.me {
        context.control(to, &PeerMessage::Block(message));
    }
}

pub(super) fn refuse(context: &mut Context<'_>, to: NodeId, ticket: Ticket, refusal: BlockRefusal) {
    send(context, to, BlockMessage::Refused { ticket, refusal });
}
