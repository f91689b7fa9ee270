//! A node's block layer: stores, serves, fetches, scrubs and garbage-collects blocks.
//!
//! All access to the store passes through here, so the inventory always matches what the store has acknowledged.

pub(crate) mod backlog;
pub(crate) mod bookmark;
mod cache;
mod capacity;
pub(crate) mod census;
pub(crate) mod eviction;
mod fetching;
mod gc;
pub(crate) mod holdings;
pub(crate) mod inventory;
pub(crate) mod leftovers;
mod operations;
pub(crate) mod placement;
pub(crate) mod repair;
pub(crate) mod replication;
mod scrub;
mod serving;
mod shelves;
pub(crate) mod spreading;
#[cfg(test)]
mod tests;
mod watch;

pub(crate) use fetching::User;

use super::secrecy::Secrecy;
use super::uploads::ChunkId;
use crate::Chores;
use crate::api::{ErrorCode, Reply, RequestError};
use crate::context::Context;
use crate::contract::{Allowance, BlockError, BlockName, BlockOp, BlockOutcome, RequestId, Ticket};
use crate::state_machine::{BlockRef, Change, JobState};
use crate::wire::peer::{BlockMessage, BlockRefusal, Manifest, StoreStatus};
use crate::wire::proof::Proof;
use base::ids::{Hash, JobId, NodeId};
use base::limits;
use base::time::{Duration, Time};
use bytes::Bytes;
use capacity::Capacity;
use fetching::{Fetches, Step};
use gc::GarbageCollector;
use holdings::Announcer;
use inventory::Inventory;
use operations::{Operation, Purpose};
use scrub::{Damage, Scrub};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use watch::DiskWatch;

/// A chunk that arrives later than this after its text was deleted may belong to a new upload under the same id.
const LATE_COPY_AGE_MAX: Duration = Duration::from_secs(limits::REMOVED_DOCUMENT_AGE_MAX.as_secs() / 2);

#[derive(Debug, Default)]
pub(crate) struct Blocks {
    pub inventory: Inventory,
    pub announcer: Announcer,
    operations: BTreeMap<Ticket, Operation>,
    watch: DiskWatch,
    /// The bytes of store operations in flight for peers.
    served_bytes: u64,
    fetches: Fetches,
    /// The bytes received from peers since startup.
    fetched_bytes: u64,
    pub gc: GarbageCollector,
    /// Blocks were found at startup. They are swept once there is a leader, and with it a state.
    has_unswept: bool,
    scrub: Scrub,
    capacity: Capacity,
    damage: Damage,
    secrecy: Secrecy,
    events: VecDeque<BlockEvent>,
    /// See [`Request::SetMetered`](crate::api::Request::SetMetered).
    pub is_metered: bool,
    pub disk_free: Option<u64>,
}

/// The store's answer to an operation.
pub(crate) type BlockResult = Result<BlockOutcome, BlockError>;

/// A completion that concerns another component.
#[derive(Debug)]
pub(crate) enum BlockEvent {
    /// A fetch for the worker has ended.
    Fetched { name: BlockName, result: Result<(), BlockRefusal> },
    /// A copy that this node, as leader, ordered from itself has ended.
    Copied { ticket: Ticket, result: Result<(), BlockRefusal> },
    /// The local write of an uploaded chunk has ended.
    Uploaded { chunk: ChunkId, result: Result<(), BlockRefusal> },
    /// The worker has asked for the proof of a block. `None`: the block cannot be read.
    Proven { name: BlockName, proof: Option<Proof> },
    /// The scheduler has asked for a block, to cut a part out of it.
    Read { name: BlockName, bytes: Option<Bytes> },
}

impl Blocks {
    pub fn new(stored: BTreeMap<BlockName, u64>, bytes_max: u64, now: Time) -> Blocks {
        Blocks {
            has_unswept: !stored.is_empty(),
            inventory: Inventory::new(stored, now),
            capacity: Capacity::new(bytes_max),
            fetches: Fetches::new(),
            ..Blocks::default()
        }
    }

    pub fn woke(&mut self, now: Time) {
        self.fetches.woke(now);
    }

    pub fn take_event(&mut self) -> Option<BlockEvent> {
        self.events.pop_front()
    }

    /// Fetches a block unless it is stored locally. The result arrives as an event, message or reply.
    pub fn fetch(&mut self, context: &mut Context<'_>, name: BlockName, sources: &[NodeId], user: User) {
        if self.inventory.contains(name) && user.keeps() {
            self.inventory.touch(name, context.now);
            self.finish_fetch(context, name, [user].into(), Ok(Bytes::new()));
            return;
        }
        self.fetches.add(context, name, sources, user);
        self.pump(context);
    }

    /// Stores an uploaded chunk locally.
    pub fn keep_chunk(
        &mut self,
        context: &mut Context<'_>,
        block: BlockRef,
        bytes: Bytes,
        manifest: Manifest,
        chunk: ChunkId,
        allowance: Allowance,
    ) {
        let name = BlockName::of_ref(&block);
        if self.inventory.contains(name) {
            self.claim(context, name, manifest);
            self.events.push_back(BlockEvent::Uploaded { chunk, result: Ok(()) });
            return;
        }
        self.put(context, name, bytes, Purpose::Upload { chunk, manifest, allowance });
    }

    /// Stores an input that came with its task. The worker hears of it as of a fetched one.
    pub fn keep_input(&mut self, context: &mut Context<'_>, name: BlockName, bytes: Bytes) {
        self.put(context, name, bytes, Purpose::Input);
    }

    /// Protects a block from garbage collection until its manifest is committed.
    pub fn claim(&mut self, context: &Context<'_>, name: BlockName, manifest: Manifest) {
        let state = context.state;
        let has_come = match manifest {
            Manifest::Document(id) => {
                context.machine.stored_text(id).is_some()
                    || state
                        .removed
                        .get(&id)
                        .is_some_and(|at| context.cluster_time().since(*at) < LATE_COPY_AGE_MAX)
            }
            Manifest::Table(id) | Manifest::Partials(id) => {
                state.jobs.get(&id).is_some_and(|job| job.state != JobState::Running)
            }
        };
        if !has_come {
            self.inventory.claim(name, manifest, context.now);
        } else if holdings::refs_of(context.machine, manifest).is_empty() {
            // It was deleted while this copy was on its way.
            self.gc.soon(context.now);
        }
    }

    /// Registers a table that the pool wrote for `jobs`. If it exceeds the quota, deletes it and returns false.
    pub fn take_table(&mut self, context: &mut Context<'_>, table: &[BlockRef], jobs: &[JobId]) -> bool {
        let blocks = || table.iter().map(|block| (BlockName::of_ref(block), u64::from(block.bytes)));
        let new: BTreeSet<BlockName> =
            blocks().map(|(name, _)| name).filter(|name| !self.inventory.contains(*name)).collect();
        for (name, bytes) in blocks() {
            self.written(name, bytes, context.now);
        }
        self.trim_partials(context, 0);
        if !new.is_empty() && self.capacity.shortfall(self.inventory.content_bytes(), 0) > 0 {
            let new_bytes = blocks().filter(|(name, _)| new.contains(name)).map(|(_, bytes)| bytes).sum();
            self.capacity.refuse(new_bytes, context.now);
            gc::delete(context, &mut self.inventory, new.into_iter().collect());
            return false;
        }
        for (name, _) in blocks() {
            jobs.iter().for_each(|job| self.claim(context, name, Manifest::Table(*job)));
        }
        true
    }

    /// Registers a block that has been written.
    pub fn written(&mut self, name: BlockName, bytes: u64, now: Time) {
        self.inventory.insert(name, bytes, now);
        self.damage.repaired(name);
    }

    /// Drops a block that a read found damaged or missing. The next announcement makes the leader repair it.
    pub fn lost(&mut self, context: &mut Context<'_>, name: BlockName) {
        if self.drop_block(context, name) {
            self.damage.found(name);
        }
    }

    /// Deletes a block and announces the change. Returns whether it was held.
    pub fn drop_block(&mut self, context: &mut Context<'_>, name: BlockName) -> bool {
        if !self.inventory.remove(name) {
            return false;
        }
        context.block(BlockOp::Delete { names: vec![name] });
        self.announcer.dropped(name, context.now);
        true
    }

    /// Invalidates this member's cached results, after it was quarantined.
    pub fn forget_receipts(&mut self, context: &mut Context<'_>) {
        let all = self.inventory.partials().map(|(name, _)| name);
        let names: Vec<BlockName> = all.filter(|name| matches!(name, BlockName::Receipt(_))).collect();
        gc::delete(context, &mut self.inventory, names);
    }

    pub fn read(&mut self, context: &mut Context<'_>, request: RequestId, block: BlockRef) {
        let name = BlockName::of_ref(&block);
        if self.inventory.contains(name) && !context.stalled.contains(&context.me) {
            self.inventory.touch(name, context.now);
            self.get(context, name, 0, limits::BLOCK_BYTES_MAX as u32, Purpose::Read { request });
        } else if self.secrecy.allows(context, context.me, name, None) {
            self.read_elsewhere(context, request, block.hash);
        } else {
            // Each holder would refuse it, and asking them all takes seconds.
            context.reply(request, Err(no_block()));
        }
    }

    fn read_elsewhere(&mut self, context: &mut Context<'_>, request: RequestId, hash: Hash) {
        // At least half of the voters have it.
        let places = placement::ranked(hash, &placement::places(context));
        let voters_first = places
            .iter()
            .filter(|place| place.is_voter())
            .chain(places.iter().filter(|place| !place.is_voter()));
        let sources: Vec<NodeId> =
            voters_first.map(|place| place.node).filter(|node| *node != context.me).collect();
        self.fetch(context, BlockName::Content(hash), &sources, User::Reader(request));
    }

    /// Cancels one user's fetches of these blocks.
    pub fn release(&mut self, context: &mut Context<'_>, names: &BTreeSet<BlockName>, user: User) {
        if !names.is_empty() {
            self.fetches.release(names, user);
            self.pump(context);
        }
    }

    pub fn abandoned(&mut self, request: RequestId) {
        self.fetches.abandon(request);
    }

    fn follow(&mut self, context: &mut Context<'_>, step: Option<(BlockName, Step)>) {
        match step {
            None | Some((_, Step::Wait)) => {}
            Some((name, Step::Keep(bytes))) => self.put(context, name, bytes, Purpose::Keep),
            Some((name, Step::Done(users, result))) => self.finish_fetch(context, name, users, result),
        }
        self.pump(context);
    }

    fn pump(&mut self, context: &mut Context<'_>) {
        loop {
            let over = self.fetches.pump(context);
            if over.is_empty() {
                return;
            }
            for (name, step) in over {
                if let Step::Done(users, result) = step {
                    self.finish_fetch(context, name, users, result);
                }
            }
        }
    }

    fn finish_fetch(
        &mut self,
        context: &mut Context<'_>,
        name: BlockName,
        users: BTreeSet<User>,
        result: Result<Bytes, BlockRefusal>,
    ) {
        for user in users {
            let stored = result.as_ref().map(|_| ()).map_err(Clone::clone);
            match user {
                User::Worker => self.events.push_back(BlockEvent::Fetched { name, result: stored }),
                User::Keeper(ticket) => self.events.push_back(BlockEvent::Copied { ticket, result: stored }),
                User::Peer { node, ticket, manifest } => match stored {
                    Ok(()) => {
                        self.claim(context, name, manifest);
                        serving::send(context, node, BlockMessage::Stored { ticket });
                    }
                    Err(refusal) => serving::refuse(context, node, ticket, refusal),
                },
                User::Reader(request) => match &result {
                    Ok(bytes) => context.reply(request, Ok(Reply::Block(bytes.clone()))),
                    Err(_) => context.reply(request, Err(no_block())),
                },
            }
        }
    }

    /// Announces new manifests, and schedules garbage collection for deleted ones.
    pub fn applied(&mut self, context: &Context<'_>, changes: &[Change]) {
        for change in changes {
            match change {
                Change::DocumentAdded(id) => self.has_come(context, Manifest::Document(*id)),
                Change::JobEnded(id) => {
                    self.announcer.forget_receipts(|job| job == *id);
                    self.inventory.release_all_claims(Manifest::Partials(*id));
                    let job = context.state.jobs.get(id);
                    if job.is_some_and(|job| matches!(job.state, JobState::Done(_))) {
                        self.has_come(context, Manifest::Table(*id));
                    } else {
                        self.gc.soon(context.now);
                    }
                    self.inventory.release_all_claims(Manifest::Table(*id));
                }
                Change::DocumentRemoved(id) => {
                    // It may have been added and deleted within one input.
                    self.inventory.release_all_claims(Manifest::Document(*id));
                    self.gc.text_deleted(context);
                }
                Change::TextErased(id) => {
                    self.inventory.release_all_claims(Manifest::Document(*id));
                    self.gc.text_deleted(context);
                    self.gc.at_once(context.now);
                }
                Change::UploadRepeated { upload, text } => {
                    // The upload may have brought back blocks that the text had lost.
                    self.has_come(context, Manifest::Document(*text));
                    self.inventory.release_all_claims(Manifest::Document(*upload));
                    if upload == text {
                        self.gc.soon(context.now);
                    }
                }
                Change::JobForgotten(_) => self.gc.soon(context.now),
                Change::ResultDeleted(_) => self.gc.at_once(context.now),
                Change::DocumentsDescribed(_)
                | Change::ValueDropped
                | Change::KeyOverwritten
                | Change::DocumentRenamed(_)
                | Change::JobSubmitted(_)
                | Change::LevelRaised(_)
                | Change::PolicyChanged(_)
                | Change::Reported(_)
                | Change::MemberChanged(_)
                | Change::Quarantined(_)
                | Change::Pardoned(_)
                | Change::Key(_) => {}
            }
        }
    }

    fn has_come(&mut self, context: &Context<'_>, manifest: Manifest) {
        let blocks = holdings::blocks_of(context.machine, manifest);
        self.gc.mark(&blocks);
        self.inventory.release_claims(blocks, manifest);
        self.announcer.at_once(manifest, context.now);
    }

    /// Handles an installed snapshot.
    pub fn restored(&mut self, context: &Context<'_>) {
        for manifest in holdings::manifests(context.machine) {
            let blocks = holdings::blocks_of(context.machine, manifest);
            self.inventory.release_claims(blocks, manifest);
        }
        // The upload of a table may have had more blocks than its manifest.
        for id in context.machine.stored_texts(None).chain(context.state.removed.keys().copied()) {
            self.inventory.release_all_claims(Manifest::Document(id));
        }
        for job in context.state.jobs.values().filter(|job| job.state != JobState::Running) {
            self.inventory.release_all_claims(Manifest::Table(job.id));
        }
        self.announcer.forget_receipts(|_| true);
        self.announcer.everything(context.now);
        self.gc.restart();
        self.gc.text_deleted(context);
    }

    pub fn leader_changed(&mut self, context: &Context<'_>) {
        self.announcer.everything(context.now);
        self.gc.leader_changed(context);
        if context.leader.is_some() && std::mem::take(&mut self.has_unswept) {
            self.gc.soon(context.now);
        }
    }

    pub fn announcements(&mut self, context: &Context<'_>) -> Vec<Vec<(Manifest, Bytes)>> {
        self.announcer.take(context, &self.inventory)
    }

    pub fn tick(&mut self, context: &mut Context<'_>) {
        for (name, step) in self.fetches.tick(context) {
            self.follow(context, Some((name, step)));
        }
        if self.gc.sweep(context, &mut self.inventory) {
            self.capacity.open();
        }
        self.capacity.tick(context.now);
        let is_idle = self.operations.is_empty();
        if let Some(name) = self.scrub.next(context, &self.inventory, is_idle) {
            self.verify(context, name);
        }
    }

    pub fn status(&self) -> StoreStatus {
        StoreStatus {
            scrubbed: self.scrub.blocks,
            scrubbed_at: self.scrub.position.passed_at,
            damaged: self.damage.blocks,
            repaired: self.damage.blocks_repaired,
            room: self.capacity.bytes(self.inventory.content_bytes()),
        }
    }

    pub fn chores(&self, now: Time) -> Chores {
        Chores {
            is_erasing: self.gc.is_erasing(),
            is_scrubbing: self.scrub.is_overdue(now, &self.inventory),
            fetched_bytes: self.fetched_bytes,
        }
    }

    /// Bytes that deleting results should free here.
    pub fn lacking_bytes(&self) -> u64 {
        self.capacity.bytes_to_free(self.inventory.content_bytes())
    }

    pub fn deadline(&self) -> Option<Time> {
        let deadlines = [
            self.fetches.deadline(),
            self.announcer.deadline(),
            self.gc.deadline(),
            self.scrub.deadline(&self.inventory),
            self.capacity.deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }
}

fn no_block() -> RequestError {
    RequestError {
        code: ErrorCode::NotFound,
        message: "no member that is online holds this block whole".to_owned(),
        hint: "try again when the members that stored it are back".to_owned(),
    }
}
