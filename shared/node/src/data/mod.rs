//! The data plane: uploads, blocks, the worker and, on the leader, scheduling and repair. Text bypasses the Raft log.
//!
//! This module routes all events between these components. A leader's orders to itself take the same path as orders to
//! other members, minus the network.

pub(super) mod blocks;
mod cutter;
mod incomplete;
#[cfg(test)]
mod paging_tests;
mod results;
mod scheduler;
pub(super) mod secrecy;
mod server;
pub(super) mod tasks;
mod uploads;
mod worker;

use crate::Chores;
use crate::api::Reply;
use crate::compute::TaskOutput;
use crate::compute::server::{IS_BUILT_IN, ServerTask};
use crate::context::Context;
use crate::contract::{BlockName, ComputeError, Deadline, DeadlineReason, RequestId, Ticket};
use crate::state_machine::{BlockRef, Change, JobState};
use crate::wire::peer::{
    BlockMessage, BlockRefusal, CopyCount, IncompleteText, JobProgress, Manifest, NodeStatus, PeerMessage,
    TaskMessage,
};
use crate::wire::session::Class;
use base::ids::{DocumentId, NodeId};
use base::time::Time;
use blocks::bookmark::{self, Bookmark};
use blocks::census::Census;
use blocks::eviction::Eviction;
use blocks::holdings::HolderMap;
use blocks::leftovers::Leftovers;
use blocks::repair::Repair;
use blocks::spreading::Spreading;
use blocks::{BlockEvent, BlockResult, Blocks};
use bytes::Bytes;
use cutter::Cutter;
use incomplete::LossDetector;
use results::{Report, Reporter, Retention};
use scheduler::Scheduler;
use server::Server;
use std::collections::BTreeMap;
pub(crate) use uploads::UploadRequest;
use uploads::Uploads;
use worker::Worker;

/// Bounds the rounds of messages that a node sends to itself within one input.
const ROUNDS_MAX: usize = 64;

#[derive(Debug, Default)]
pub(super) struct DataPlane {
    blocks: Blocks,
    bookmark: Bookmark,
    uploads: Uploads,
    worker: Worker,
    /// Set if the driver runs server tasks.
    server: Option<Server>,
    cutter: Cutter,
    reporter: Reporter,
    leading: Option<LeaderState>,
    threads: u16,
    /// Texts with parts that no connected member has, as the leader knows.
    incomplete: Vec<IncompleteText>,
    /// Whether `incomplete` changed since the last tick.
    has_changed: bool,
}

#[derive(Debug, Default)]
struct LeaderState {
    scheduler: Scheduler,
    holders: HolderMap,
    repair: Repair,
    spreading: Spreading,
    eviction: Eviction,
    retention: Retention,
    losses: LossDetector,
    census: Census,
    /// All connected members have the list of incomplete texts.
    has_broadcast: bool,
}

impl DataPlane {
    pub fn new(mut stored: BTreeMap<BlockName, u64>, store_bytes_max: u64, now: Time) -> DataPlane {
        let bookmark = Bookmark::new(stored.remove(&bookmark::NAME).is_some());
        DataPlane {
            blocks: Blocks::new(stored, store_bytes_max, now),
            bookmark,
            threads: 1,
            ..DataPlane::default()
        }
    }

    pub fn chores(&self, now: Time) -> Chores {
        self.blocks.chores(now)
    }

    pub fn leftovers(&mut self) -> &mut Leftovers {
        &mut self.blocks.gc.leftovers
    }

    /// Handles `OpenUpload`, `UploadChunk`, `KeepUpload`, `FinishUpload`, `AbortUpload` and `ReadBlock`.
    pub fn read_block(&mut self, context: &mut Context<'_>, id: RequestId, block: BlockRef) {
        self.reporter.read(context, block.hash);
        self.blocks.read(context, id, block);
    }

    pub fn upload(&mut self, context: &mut Context<'_>, id: RequestId, request: UploadRequest) {
        self.uploads.request(context, &mut self.blocks, id, request);
    }

    /// The room has the text of the uploads with this id.
    pub fn upload_ended(&mut self, context: &mut Context<'_>, document: DocumentId) {
        self.uploads.document_added(context, document);
    }

    pub fn woke(&mut self, now: Time) {
        self.blocks.woke(now);
        self.uploads.woke(now);
    }

    pub fn abandoned(&mut self, id: RequestId) {
        self.blocks.abandoned(id);
        if IS_BUILT_IN && let Some(server) = &mut self.server {
            server.surveys.abandon(&mut server.calls, id);
        }
    }

    pub fn set_disk_free(&mut self, bytes: u64) {
        self.blocks.disk_free = Some(bytes);
    }

    pub fn set_metered(&mut self, is_metered: bool) {
        self.blocks.is_metered = is_metered;
    }

    pub fn accept_server_tasks(&mut self) {
        if IS_BUILT_IN {
            self.server.get_or_insert_default();
            self.worker.takes_shortcuts = true;
            self.blocks.gc.shelves.can_prune = true;
        }
    }

    pub fn take_server_tasks(&mut self) -> Vec<ServerTask> {
        self.server.as_mut().map(|server| std::mem::take(&mut server.tasks)).unwrap_or_default()
    }

    pub fn server_task_done(&mut self, context: &mut Context<'_>, ticket: Ticket, outcome: &Bytes) {
        if IS_BUILT_IN && let Some(server) = &mut self.server {
            server.done(context, &mut self.blocks, &mut self.worker, ticket, outcome);
        }
    }

    pub fn survey(&mut self, context: &mut Context<'_>, id: RequestId, order: &Bytes) {
        match &mut self.server {
            Some(server) if IS_BUILT_IN => server.surveys.begin(context, &mut server.calls, id, order),
            _ => context.reply(id, Ok(Reply::Done)),
        }
    }

    pub fn block_message(
        &mut self,
        context: &mut Context<'_>,
        from: NodeId,
        message: BlockMessage,
        bulk: Bytes,
    ) {
        match message {
            BlockMessage::Stored { ticket } => self.copy_answered(context, from, ticket, Ok(())),
            BlockMessage::Refused { ticket, refusal } => {
                self.copy_answered(context, from, ticket, Err(refusal.clone()));
                self.blocks.message(context, from, BlockMessage::Refused { ticket, refusal }, bulk);
            }
            BlockMessage::Holdings { ticket, held } => {
                if self.leading.is_some() {
                    self.receive_holdings(context, from, held);
                    context.control(from, &PeerMessage::Block(BlockMessage::Heard { ticket }));
                }
            }
            BlockMessage::Heard { ticket } => self.blocks.announcer.acknowledged(ticket, context.now),
            BlockMessage::Results { lacking_bytes, reading } => {
                self.receive_report(context, from, Report { lacking_bytes, reading });
            }
            BlockMessage::Incomplete { texts } => {
                if context.leader == Some(from) {
                    self.set_incomplete(texts);
                }
            }
            BlockMessage::Confirm { texts } => {
                let is_known = |id: &DocumentId| {
                    context.leader == Some(from) && context.machine.stored_text(*id).is_some()
                };
                for id in texts.into_iter().filter(is_known) {
                    self.blocks.announcer.at_once(Manifest::Document(id), context.now);
                }
            }
            message => self.blocks.message(context, from, message, bulk),
        }
    }

    /// Offers the response to each component. Tickets are unique, so at most one accepts it.
    fn copy_answered(
        &mut self,
        context: &mut Context<'_>,
        from: NodeId,
        ticket: Ticket,
        result: Result<(), BlockRefusal>,
    ) {
        self.worker.copy_answered(context, from, ticket, &result);
        if let Some(leading) = &mut self.leading {
            leading.repair.answered(from, ticket, &result, &mut leading.holders);
            leading.spreading.answered(from, ticket, &result, &mut leading.holders, context.now);
        }
        self.uploads.answered(context, &mut self.blocks, from, ticket, result);
    }

    fn receive_holdings(&mut self, context: &Context<'_>, from: NodeId, held: Vec<(Manifest, Bytes)>) {
        let Some(leading) = &mut self.leading else { return };
        for (manifest, bits) in held {
            let has_changed = leading.holders.receive(context.machine, from, manifest, &bits);
            leading.losses.receive(from, manifest, has_changed, context.now);
            if !matches!(manifest, Manifest::Partials(_)) {
                leading.repair.schedule_scan(manifest, context.now);
            }
        }
        leading.scheduler.wake();
    }

    pub fn task_message(&mut self, context: &mut Context<'_>, from: NodeId, message: TaskMessage) {
        match &message {
            TaskMessage::Assign { .. }
            | TaskMessage::AssignWithShortcuts { .. }
            | TaskMessage::AssignRows { .. }
            | TaskMessage::Cancel { .. } => {
                self.worker.message(context, &mut self.blocks, from, message);
            }
            TaskMessage::Finished { .. }
            | TaskMessage::FinishedProven { .. }
            | TaskMessage::Failed { .. } => {
                if let Some(leading) = &mut self.leading {
                    leading.scheduler.message(context, from, message);
                }
            }
            TaskMessage::Layout { job, layout } => {
                // A member that has just connected knows no leader yet.
                if context.leader.map_or(context.membership.is_voter(from), |leader| leader == from) {
                    self.cutter.receive(*job, layout);
                }
            }
            _ if IS_BUILT_IN && let Some(server) = &mut self.server => {
                server.message(context, self.leading.as_mut(), from, message)
            }
            &TaskMessage::Call { ticket, .. } => {
                context.control(
                    from,
                    &PeerMessage::Task(TaskMessage::Returned { ticket, result: Err(server::declined()) }),
                );
            }
            TaskMessage::Working { .. } | TaskMessage::Returned { .. } => {}
        }
    }

    /// The block store has answered.
    pub fn block_done(&mut self, context: &mut Context<'_>, ticket: Ticket, result: BlockResult) {
        self.bookmark.operation_done(context, &mut self.blocks, ticket, &result);
        self.blocks.operation_done(context, ticket, result);
    }

    /// The pool has answered.
    pub fn computed(
        &mut self,
        context: &mut Context<'_>,
        ticket: Ticket,
        result: Result<TaskOutput, ComputeError>,
    ) {
        self.worker.computed(context, &mut self.blocks, ticket, result);
    }

    pub fn peer_joined(&mut self, context: &mut Context<'_>, peer: NodeId) {
        if context.leader == Some(peer) {
            self.blocks.announcer.everything(context.now);
        }
        self.uploads.renew_claims(Some(peer));
        self.uploads.peers_changed();
        if let Some(leading) = &mut self.leading {
            leading.scheduler.wake();
            leading.repair.schedule_full_scan(context.now);
            leading.losses.schedule_full_scan(context.now);
            leading.has_broadcast = false;
            self.cutter.inform(context, peer);
        }
    }

    pub fn peer_left(&mut self, context: &mut Context<'_>, peer: NodeId) {
        self.uploads.peers_changed();
        if let Some(leading) = &mut self.leading {
            leading.scheduler.peer_left(context, peer);
            leading.repair.schedule_full_scan(context.now);
            leading.losses.peer_left(peer, context.now);
        }
    }

    /// The replicated state has changed; `context.state` is the new one.
    pub fn applied(&mut self, context: &mut Context<'_>, changes: &[Change]) {
        self.blocks.applied(context, changes);
        if changes.iter().any(|change| matches!(change, Change::DocumentRemoved(_))) {
            self.uploads.note_deletions(context);
        }
        for change in changes {
            match change {
                Change::DocumentAdded(id) => {
                    self.uploads.document_added(context, *id);
                    let manifest = Manifest::Document(*id);
                    if let Some(leading) = &mut self.leading {
                        leading.repair.schedule_scan(manifest, context.now);
                        leading.losses.schedule_scan(*id, context.now);
                        leading.census.added(manifest, context.now);
                        leading.spreading.text_added(*id, context.now);
                    }
                }
                Change::DocumentRemoved(id) | Change::TextErased(id) => {
                    if let Some(leading) = &mut self.leading {
                        // The trash keeps its copies.
                        if context.machine.stored_text(*id).is_none() {
                            leading.holders.forget(Manifest::Document(*id));
                        }
                        leading.scheduler.tables.forget(*id);
                        leading.losses.schedule_scan(*id, context.now);
                    }
                }
                Change::JobSubmitted(id) => self.cutter.add(*id),
                Change::JobEnded(id) => self.job_ended(context, *id),
                Change::JobForgotten(id) | Change::ResultDeleted(id) => {
                    let manifest = Manifest::Table(*id);
                    self.leading.iter_mut().for_each(|leading| leading.holders.forget(manifest));
                }
                Change::Quarantined(node) => {
                    if *node == context.me {
                        self.blocks.forget_receipts(context);
                    }
                    self.leading.iter_mut().for_each(|leading| leading.scheduler.quarantined(context, *node));
                }
                Change::LevelRaised(_) | Change::MemberChanged(_) | Change::Pardoned(_) => {
                    self.leading.iter_mut().for_each(|leading| leading.scheduler.wake());
                }
                Change::DocumentsDescribed(_)
                | Change::UploadRepeated { .. }
                | Change::ValueDropped
                | Change::KeyOverwritten
                | Change::DocumentRenamed(_)
                | Change::Key(_)
                | Change::PolicyChanged(_)
                | Change::Reported(_) => {}
            }
        }
    }

    fn job_ended(&mut self, context: &mut Context<'_>, id: base::ids::JobId) {
        self.cutter.forget(id);
        self.worker.job_ended(context, &mut self.blocks, id);
        if let Some(leading) = &mut self.leading {
            leading.scheduler.job_ended(id);
            leading.holders.forget(Manifest::Partials(id));
            leading.repair.schedule_scan(Manifest::Table(id), context.now);
            leading.census.added(Manifest::Table(id), context.now);
        }
    }

    pub fn drop_uploads(&mut self, context: &mut Context<'_>) {
        self.uploads.drop_all(context);
    }

    /// The whole replicated state was replaced by a snapshot.
    pub fn restored(&mut self, context: &mut Context<'_>) {
        self.blocks.restored(context);
        self.uploads.note_deletions(context);
        if context.state.quarantined.contains(context.me) {
            self.blocks.forget_receipts(context);
        }
        let ended = context.state.jobs.values().filter(|job| job.state != JobState::Running);
        for id in ended.map(|job| job.id).collect::<Vec<_>>() {
            self.job_ended(context, id);
        }
        let state = context.state;
        for id in state.documents.keys() {
            self.uploads.document_added(context, *id);
        }
        self.cutter.restart(context);
    }

    /// Handles a change of leader or term. Called before [`DataPlane::applied`] in the same input.
    pub fn leader_changed(&mut self, context: &mut Context<'_>) {
        self.blocks.leader_changed(context);
        self.worker.leader_changed(context, &mut self.blocks);
        let losses = || LossDetector::begin(&self.incomplete, context.now);
        self.leading =
            context.is_leader().then(|| LeaderState { losses: losses(), ..LeaderState::default() });
        self.cutter.restart(context);
        if let Some(leading) = &mut self.leading {
            leading.repair.schedule_full_scan(context.now);
        }
    }

    /// Runs all due work, after every input. Returns whether the cluster view needs an update.
    pub fn tick(&mut self, context: &mut Context<'_>) -> bool {
        self.threads = context.profile.threads.max(1);
        self.bookmark.tick(context, &mut self.blocks);
        self.blocks.tick(context);
        let has_tasks = self.worker.busy(1) > 0 || self.blocks.gc.tasks_since.is_some();
        self.blocks.probe(context, has_tasks);
        self.uploads.tick(context, &mut self.blocks);
        self.worker.tick(context);
        self.report(context);
        // The leader's decisions must include its own blocks, even those of a text that this input has added.
        if self.leading.is_some() {
            for held in self.blocks.announcements(context) {
                self.announce(context, held);
            }
        }
        if let Some(leading) = &mut self.leading {
            for job in leading.scheduler.take_restarts() {
                leading.holders.forget(Manifest::Partials(job));
                self.cutter.start_over(job);
            }
        }
        for (job, cut) in self.cutter.advance(context, self.leading.as_ref()) {
            let receipts = cut.iter().flat_map(|cut| &cut.slices).map(tasks::Slice::receipt).collect();
            self.blocks.announcer.set_receipts(job, receipts, context.now);
            if let Some(leading) = &mut self.leading {
                leading.scheduler.add(context, job, cut);
            }
        }
        if let Some(LeaderState {
            scheduler,
            holders,
            repair,
            spreading,
            eviction,
            retention,
            losses,
            census,
            ..
        }) = &mut self.leading
        {
            scheduler.tick(context, holders);
            repair.tick(context, &mut self.blocks, holders);
            spreading.tick(context, holders, repair.is_copying());
            if let Some((node, lacking_bytes)) = eviction.tick(context, holders) {
                retention.receive(context, node, Report { lacking_bytes, reading: Vec::new() });
            }
            retention.tick(context, holders);
            if scheduler.has_ranges_on_former_voters(context) {
                census.postpone(context.now);
            }
            census.tick(context, holders, &self.incomplete);
            let found = losses.tick(context, holders);
            scheduler.fail_jobs_with_lost_input(context, holders, losses);
            found.into_iter().for_each(|texts| self.broadcast_incomplete(context, texts));
        }
        self.settle(context);
        std::mem::take(&mut self.has_changed)
    }

    /// Delivers events and messages between the components, and to the network, until none are left.
    fn settle(&mut self, context: &mut Context<'_>) {
        for _ in 0..ROUNDS_MAX {
            let mut is_quiet = true;
            if let Some(leading) = &mut self.leading {
                leading.scheduler.collect(context, &mut self.blocks);
            }
            while let Some(event) = self.blocks.take_event() {
                self.block_event(context, event);
                is_quiet = false;
            }
            for held in self.blocks.announcements(context) {
                self.announce(context, held);
                is_quiet = false;
            }
            if let Some(leading) = &mut self.leading {
                leading.scheduler.assign(context, &leading.holders);
                leading.scheduler.dispatch(context, &mut self.blocks, &leading.holders);
                is_quiet &= !leading.scheduler.is_awake();
            }
            let mut messages =
                self.leading.as_mut().map(|leading| leading.scheduler.take_outbox()).unwrap_or_default();
            if IS_BUILT_IN && let Some(server) = &mut self.server {
                is_quiet &= !server.advance(context, &mut self.blocks, &mut self.worker);
                messages.append(&mut server.calls.outbox);
            }
            messages.append(&mut self.worker.take_outbox());
            for (to, message) in messages {
                is_quiet = false;
                if to == context.me {
                    self.task_message(context, to, message);
                } else if context.is_online(to) {
                    let is_bulk = matches!(message, TaskMessage::Call { .. } | TaskMessage::Returned { .. });
                    context.send(
                        to,
                        &PeerMessage::Task(message),
                        if is_bulk { Class::Bulk } else { Class::Control },
                        Bytes::new(),
                    );
                }
            }
            if is_quiet {
                return;
            }
        }
    }

    fn block_event(&mut self, context: &mut Context<'_>, event: BlockEvent) {
        match event {
            BlockEvent::Fetched { name, result } => {
                self.worker.fetched(context, &mut self.blocks, name, &result);
            }
            BlockEvent::Copied { ticket, result } => {
                if let Some(leading) = &mut self.leading {
                    leading.repair.answered(context.me, ticket, &result, &mut leading.holders);
                    leading.scheduler.collected(context, &mut self.blocks, ticket);
                    leading.scheduler.part_fetched(context, &mut self.blocks, ticket);
                }
            }
            BlockEvent::Read { name, bytes } => {
                if let Some(leading) = &mut self.leading {
                    leading.scheduler.part_read(name, bytes);
                }
            }
            BlockEvent::Proven { name, proof } => {
                self.worker.proven(context, &mut self.blocks, name, proof.as_ref())
            }
            BlockEvent::Uploaded { chunk, result } => {
                self.uploads.holder_answered(context, &mut self.blocks, chunk, context.me, None, result);
            }
        }
    }

    fn announce(&mut self, context: &mut Context<'_>, held: Vec<(Manifest, Bytes)>) {
        match context.leader {
            Some(leader) if leader == context.me => self.receive_holdings(context, leader, held),
            Some(leader) => {
                let ticket = context.tickets.next();
                self.blocks.announcer.sent(ticket, &held, context.now);
                if context.is_online(leader) {
                    context.control(leader, &PeerMessage::Block(BlockMessage::Holdings { ticket, held }));
                }
            }
            None => {}
        }
    }

    pub fn deadline(&self) -> Option<Deadline> {
        let scheduler = self.leading.as_ref().and_then(|leading| leading.scheduler.deadline());
        let repair = self.leading.as_ref().and_then(|leading| leading.repair.deadline());
        let losses = self.leading.as_ref().and_then(|leading| leading.losses.deadline());
        let census = self.leading.as_ref().and_then(|leading| leading.census.deadline());
        let parts = [
            (scheduler, DeadlineReason::Scheduler),
            (self.cutter.deadline(), DeadlineReason::Scheduler),
            (
                self.server.as_ref().filter(|_| IS_BUILT_IN).and_then(|server| server.calls.deadline()),
                DeadlineReason::Scheduler,
            ),
            (self.leading.as_ref().and_then(|leading| leading.spreading.deadline()), DeadlineReason::Blocks),
            (self.leading.as_ref().and_then(|leading| leading.eviction.deadline()), DeadlineReason::Blocks),
            (repair, DeadlineReason::Blocks),
            (losses, DeadlineReason::Blocks),
            (census, DeadlineReason::Blocks),
            (self.blocks.deadline(), DeadlineReason::Blocks),
            (self.uploads.deadline(), DeadlineReason::Blocks),
            (self.worker.deadline(), DeadlineReason::Blocks),
        ];
        let deadlines = parts.into_iter().filter_map(|(at, reason)| Some(Deadline { at: at?, reason }));
        deadlines.min_by_key(|deadline| deadline.at)
    }

    /// Since when the block store has not answered reads or writes.
    pub fn waiting_since(&self) -> Option<Time> {
        self.blocks.waiting_since()
    }

    /// This node's storage and compute load, for gossip. The other fields have their defaults.
    pub fn load(&self) -> NodeStatus {
        NodeStatus {
            blocks: self.blocks.inventory.len() as u64,
            bytes: self.blocks.inventory.bytes(),
            speed: self.worker.speed,
            busy: self.worker.busy(self.threads),
            store: self.blocks.status(),
            ..NodeStatus::default()
        }
    }

    /// Leader only: a job's reduced ranges and total ranges.
    #[cfg(test)]
    pub fn ranges_done(&self, job: base::ids::JobId) -> Option<(usize, usize)> {
        self.leading.as_ref()?.scheduler.ranges_done(job)
    }

    /// Leader only: the latest count of copies.
    pub fn copies(&self) -> Option<&CopyCount> {
        self.leading.as_ref()?.census.latest()
    }

    /// Leader only: whether that count includes this member. `None` before the first count.
    pub fn has_counted(&self, node: NodeId) -> Option<bool> {
        self.leading.as_ref()?.census.has_counted(node)
    }

    /// Leader only: the progress of running jobs, for gossip and local clients.
    pub fn progress(&self) -> Vec<JobProgress> {
        self.leading.as_ref().map(|leading| leading.scheduler.progress()).unwrap_or_default()
    }

    fn receive_report(&mut self, context: &Context<'_>, from: NodeId, mut report: Report) {
        if let Some(leading) = &mut self.leading {
            // Results are deleted only for what its working copies do not free.
            if leading.eviction.begin(context, from, report.lacking_bytes) {
                report.lacking_bytes = 0;
            }
            leading.retention.receive(context, from, report);
        }
    }

    /// As the leader: sends the list of incomplete texts to all members, if it changed or a member joined.
    fn broadcast_incomplete(&mut self, context: &mut Context<'_>, texts: Vec<IncompleteText>) {
        let is_new = texts != self.incomplete;
        self.set_incomplete(texts);
        let Some(leading) = &mut self.leading else { return };
        if leading.has_broadcast && !is_new {
            return;
        }
        leading.has_broadcast = true;
        let message = PeerMessage::Block(BlockMessage::Incomplete { texts: self.incomplete.clone() });
        context.peers.keys().for_each(|peer| context.control(*peer, &message));
    }

    /// Reports to the leader how much space this store lacks, and which results are being read here.
    fn report(&mut self, context: &mut Context<'_>) {
        let report = self.reporter.report(context, self.blocks.lacking_bytes());
        match (report, context.leader) {
            (Some(report), Some(leader)) if leader == context.me => {
                self.receive_report(context, leader, report)
            }
            (Some(Report { lacking_bytes, reading }), Some(leader)) if context.is_online(leader) => {
                context
                    .control(leader, &PeerMessage::Block(BlockMessage::Results { lacking_bytes, reading }));
            }
            _ => {}
        }
    }

    /// Texts with parts that no connected member has, as far as this node knows.
    pub fn incomplete(&self) -> &[IncompleteText] {
        &self.incomplete
    }

    fn set_incomplete(&mut self, texts: Vec<IncompleteText>) {
        self.has_changed |= self.incomplete != texts;
        self.incomplete = texts;
    }
}
