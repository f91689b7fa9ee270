//! Issues operations to the local block store, and routes each completion by its purpose.

use super::{BlockEvent, BlockResult, Blocks, gc, no_block, serving};
use crate::api::Reply;
use crate::context::Context;
use crate::contract::{Allowance, BlockError, BlockName, BlockOp, BlockOutcome, RequestId, Ticket};
use crate::data::uploads::ChunkId;
use crate::wire::peer::{BlockMessage, BlockRefusal, Manifest};
use crate::wire::proof::Proof;
use base::ids::NodeId;
use base::limits;
use base::time::Time;
use bytes::Bytes;

#[derive(Debug)]
pub(super) struct Operation {
    name: BlockName,
    bytes: u64,
    purpose: Purpose,
}

#[derive(Debug)]
pub(super) enum Purpose {
    Give { to: NodeId, ticket: Ticket },
    Take { from: NodeId, ticket: Ticket, manifest: Manifest, allowance: Allowance },
    Keep,
    Input,
    Upload { chunk: ChunkId, manifest: Manifest, allowance: Allowance },
    Read { request: RequestId },
    Prove,
    Part,
    Scrub,
    Probe,
}

impl Purpose {
    fn allowance(&self) -> Allowance {
        if let Purpose::Take { allowance, .. } | Purpose::Upload { allowance, .. } = self {
            *allowance
        } else {
            Allowance::Normal
        }
    }
}

impl Operation {
    fn is_of_a_peer(&self) -> bool {
        matches!(self.purpose, Purpose::Give { .. } | Purpose::Take { .. })
    }

    fn is_put(&self) -> bool {
        matches!(self.purpose, Purpose::Take { .. } | Purpose::Keep | Purpose::Input | Purpose::Upload { .. })
    }
}

impl Blocks {
    pub(super) fn put(&mut self, context: &mut Context<'_>, name: BlockName, bytes: Bytes, purpose: Purpose) {
        let length = bytes.len() as u64;
        let allowance = purpose.allowance();
        if !self.has_space(context, name, length, allowance) {
            // An uploader erases texts for a store that is full.
            let error = match purpose {
                Purpose::Take { .. } | Purpose::Upload { .. } if self.capacity.has_failed() => {
                    BlockError::Failed("a recent write has failed".to_owned())
                }
                _ => BlockError::Full,
            };
            return self.done(context, Operation { name, bytes: length, purpose }, Err(error));
        }
        self.capacity.begin_write(length);
        let ticket = self.start(context, name, length, purpose);
        context.block(BlockOp::Put { ticket, name, bytes, allowance });
    }

    /// Partials are exempt from the quota: running jobs need them, and they are evicted later.
    fn has_space(
        &mut self,
        context: &mut Context<'_>,
        name: BlockName,
        bytes: u64,
        allowance: Allowance,
    ) -> bool {
        self.trim_partials(context, bytes);
        let is_bounded = matches!(name, BlockName::Content(_));
        let shortfall = self.capacity.shortfall(self.inventory.content_bytes(), bytes);
        let is_closed = match allowance {
            Allowance::Normal => self.capacity.is_closed(),
            Allowance::Overdraft => self.capacity.has_failed(),
        };
        !is_closed && (!is_bounded || shortfall <= allowance.extra_bytes())
    }

    /// Evicts unused partials until `more_bytes` fit within the quota.
    pub(super) fn trim_partials(&mut self, context: &mut Context<'_>, more_bytes: u64) {
        let excess = self.capacity.shortfall(self.inventory.bytes(), more_bytes);
        if excess > 0 {
            gc::evict_partials(context, &mut self.inventory, excess);
        }
    }

    pub(super) fn get(
        &mut self,
        context: &mut Context<'_>,
        name: BlockName,
        offset: u64,
        bytes_max: u32,
        purpose: Purpose,
    ) {
        let ticket = self.start(context, name, bytes_max.into(), purpose);
        context.block(BlockOp::Get { ticket, name, offset, bytes_max });
    }

    fn start(&mut self, context: &mut Context<'_>, name: BlockName, bytes: u64, purpose: Purpose) -> Ticket {
        let operation = Operation { name, bytes, purpose };
        if operation.is_of_a_peer() {
            self.served_bytes += bytes;
        }
        self.watch.began(operation.is_put(), context.now);
        let ticket = context.tickets.next();
        self.operations.insert(ticket, operation);
        ticket
    }

    /// Verifies a block with a zero-length read.
    pub(super) fn verify(&mut self, context: &mut Context<'_>, name: BlockName) {
        self.get(context, name, 0, 0, Purpose::Scrub);
    }

    /// Reads a block for its proof, which arrives as an event.
    pub fn prove(&mut self, context: &mut Context<'_>, name: BlockName) {
        self.get(context, name, 0, limits::BLOCK_BYTES_MAX as u32, Purpose::Prove);
    }

    /// Reads and verifies a block, for a [`BlockEvent::Read`].
    pub fn read_for_part(&mut self, context: &mut Context<'_>, name: BlockName) {
        self.get(context, name, 0, limits::BLOCK_BYTES_MAX as u32, Purpose::Part);
    }

    /// Checks that the store still answers, if tasks have been reading it for a while.
    pub fn probe(&mut self, context: &mut Context<'_>, has_tasks: bool) {
        if !self.watch.is_probe_due(has_tasks, context.now) {
            return;
        }
        self.watch.probed = self.inventory.after(self.watch.probed).or_else(|| self.inventory.after(None));
        if let Some(name) = self.watch.probed {
            // A read from the start would verify the whole block.
            self.get(context, name, 1, 1, Purpose::Probe);
        }
    }

    /// Since when reads or writes have had no answer.
    pub fn waiting_since(&self) -> Option<Time> {
        self.watch.waiting_since()
    }

    pub fn operation_done(&mut self, context: &mut Context<'_>, ticket: Ticket, result: BlockResult) {
        let Some(operation) = self.operations.remove(&ticket) else { return };
        self.watch.ended(operation.is_put(), context.now);
        if operation.is_of_a_peer() {
            self.served_bytes -= operation.bytes;
        }
        if operation.is_put() {
            self.capacity.end_write(operation.bytes);
            match &result {
                Err(BlockError::Full) => self.was_full(context, operation.bytes),
                Err(BlockError::Failed(_)) => self.capacity.close(context.now, false),
                // A hash mismatch is not the store's fault.
                Ok(_) | Err(BlockError::Damaged | BlockError::Missing) => self.capacity.open(),
            }
        }
        self.done(context, operation, result);
    }

    /// Handles a full disk: evicts partials if possible, and otherwise suspends writes for a while.
    pub fn was_full(&mut self, context: &mut Context<'_>, bytes: u64) {
        if gc::evict_partials(context, &mut self.inventory, bytes) {
            self.capacity.open();
        } else {
            self.capacity.close(context.now, true);
        }
    }

    fn done(&mut self, context: &mut Context<'_>, operation: Operation, result: BlockResult) {
        let Operation { name, bytes, purpose } = operation;
        let stored = match &result {
            Ok(BlockOutcome::Stored) => {
                self.written(name, bytes, context.now);
                Ok(())
            }
            Ok(BlockOutcome::Data { .. }) => Ok(()),
            Err(error) => Err(refusal(error)),
        };
        if matches!((&purpose, name), (Purpose::Keep | Purpose::Input, BlockName::Content(_))) {
            self.gc.after_fetch(context.now);
        }

        match purpose {
            Purpose::Take { from, ticket, manifest, .. } => match stored {
                Ok(()) => {
                    self.claim(context, name, manifest);
                    serving::send(context, from, BlockMessage::Stored { ticket });
                }
                Err(refusal) => serving::refuse(context, from, ticket, refusal),
            },
            Purpose::Keep => {
                let step = self.fetches.kept(context, name, stored);
                self.follow(context, step.map(|step| (name, step)));
            }
            Purpose::Input => self.events.push_back(BlockEvent::Fetched { name, result: stored }),
            Purpose::Upload { chunk, manifest, .. } => {
                self.claim(context, name, manifest);
                self.events.push_back(BlockEvent::Uploaded { chunk, result: stored });
            }
            Purpose::Give { to, ticket } => self.given(context, name, to, ticket, result),
            Purpose::Read { request } => self.was_read(context, name, request, result),
            Purpose::Prove => {
                let proof = self.bytes_read(context, name, result).map(|bytes| Proof::of(&bytes));
                self.events.push_back(BlockEvent::Proven { name, proof });
            }
            Purpose::Part => {
                let bytes = self.bytes_read(context, name, result);
                self.events.push_back(BlockEvent::Read { name, bytes });
            }
            Purpose::Scrub => self.verified(context, name, &result),
            Purpose::Probe => {}
        }
    }

    fn was_read(
        &mut self,
        context: &mut Context<'_>,
        name: BlockName,
        request: RequestId,
        result: BlockResult,
    ) {
        match (result, name) {
            (Ok(BlockOutcome::Data { bytes, .. }), _) => context.reply(request, Ok(Reply::Block(bytes))),
            (Err(error), BlockName::Content(hash)) => {
                self.read_failed(context, name, &error);
                self.read_elsewhere(context, request, hash);
            }
            _ => context.reply(request, Err(no_block())),
        }
    }

    fn bytes_read(
        &mut self,
        context: &mut Context<'_>,
        name: BlockName,
        result: BlockResult,
    ) -> Option<Bytes> {
        if let Err(error) = &result {
            self.read_failed(context, name, error);
        }
        if let Ok(BlockOutcome::Data { bytes, .. }) = result { Some(bytes) } else { None }
    }

    fn verified(&mut self, context: &mut Context<'_>, name: BlockName, result: &BlockResult) {
        let bytes = match result {
            Ok(BlockOutcome::Data { total, .. }) => *total,
            _ => limits::BLOCK_BYTES_MAX as u64,
        };
        self.scrub.read(context, &self.inventory, bytes);
        if let Err(error) = result {
            self.read_failed(context, name, error);
        }
    }

    /// Drops a missing or damaged block. Other errors may be transient, so the block stays in the inventory.
    pub(super) fn read_failed(&mut self, context: &mut Context<'_>, name: BlockName, error: &BlockError) {
        if matches!(error, BlockError::Missing | BlockError::Damaged) {
            self.lost(context, name);
        }
    }
}

fn refusal(error: &BlockError) -> BlockRefusal {
    match error {
        BlockError::Full => BlockRefusal::Full,
        BlockError::Damaged | BlockError::Missing => BlockRefusal::Damaged,
        BlockError::Failed(reason) => BlockRefusal::Failed(reason.clone()),
    }
}
