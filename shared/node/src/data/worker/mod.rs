//! The worker: fetches each task's inputs, runs it in the compute pool, stores the output and reports to the leader.
//!
//! Reports go through the outbox even when this node is the leader.

#[cfg(test)]
mod tests;

use super::blocks::replication::{Replication, SilentMembers};
use super::blocks::{Blocks, User};
use crate::compute::server::IS_BUILT_IN;
use crate::compute::{Function, List, Reduced, TaskOutput, receipt_bytes};
use crate::context::Context;
use crate::contract::{BlockName, ComputeError, ComputeTask, Ticket};
use crate::wire::peer::{Attempt, BlockRefusal, Manifest, TaskFailure, TaskMessage};
use crate::wire::proof::{Proof, Proofs};
use base::ids::{JobId, NodeId};
use base::limits;
use base::time::Time;
use std::collections::{BTreeMap, BTreeSet};

/// After fetching a block of text, a worker announces all documents of the job, if there are at most this many.
const ANNOUNCED_DOCUMENTS_MAX: usize = 64;

#[derive(Debug, Default)]
pub(crate) struct Worker {
    /// In arrival order.
    tasks: BTreeMap<u64, Task>,
    tasks_so_far: u64,
    computing: BTreeMap<Ticket, u64>,
    outbox: Vec<(NodeId, TaskMessage)>,
    /// A moving average of bytes per second and thread; 0 before the first task.
    pub speed: u64,
    /// Whether the driver runs [server tasks](crate::compute::server).
    pub takes_shortcuts: bool,
    shortcuts: Vec<Shortcut>,
    silent: SilentMembers,
}

/// A task that is to run as a server task. Its result is [`Worker::computed`] like any other.
#[derive(Debug)]
pub(crate) struct Shortcut {
    pub task: ComputeTask,
    /// The server that has each partial that is not here.
    pub holders: Vec<(BlockName, NodeId)>,
}

#[derive(Debug)]
struct Task {
    /// Several jobs may share a task. If none is left, a computation that has started still finishes.
    requesters: Vec<(Attempt, NodeId)>,
    function: Function,
    inputs: Vec<BlockName>,
    sources: Vec<Vec<NodeId>>,
    /// The first input of a task about rows or a part. It came with the assignment, so no member is asked for it.
    list: Option<List>,
    phase: Phase,
    refetches: u32,
    /// The pool was asked to cancel it.
    is_cancelled: bool,
    /// `None` if it may take no shortcuts, or else [`Shortcut::holders`].
    shortcut: Option<Vec<(BlockName, NodeId)>>,
}

#[derive(Debug)]
enum Phase {
    Fetching(BTreeSet<BlockName>),
    Ready,
    Computing,
    /// A contributor reads the blocks of the range that it has reduced, for their proofs.
    Proving(Proofs, Box<Reduced>),
    Replicating(Replication, Box<Reduced>),
}

impl Worker {
    pub fn take_outbox(&mut self) -> Vec<(NodeId, TaskMessage)> {
        std::mem::take(&mut self.outbox)
    }

    pub fn take_shortcuts(&mut self) -> Vec<Shortcut> {
        std::mem::take(&mut self.shortcuts)
    }

    /// Runs a task in the ordinary way, because an excerpt could not be had.
    pub fn shortcut_failed(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, ticket: Ticket) {
        let Some(id) = self.computing.remove(&ticket) else { return };
        match self.tasks.get_mut(&id).filter(|task| !task.requesters.is_empty()) {
            Some(task) => task.shortcut = None,
            None => _ = self.tasks.remove(&id),
        }
        self.fetch_inputs(context, blocks, id);
        self.pump(context);
    }

    pub fn busy(&self, threads: u16) -> u16 {
        u16::try_from(self.computing.len()).unwrap_or(u16::MAX).min(threads)
    }

    pub fn message(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        from: NodeId,
        message: TaskMessage,
    ) {
        let has_shortcuts =
            self.takes_shortcuts && matches!(message, TaskMessage::AssignWithShortcuts { .. });
        match message {
            TaskMessage::Assign { attempt, function, inputs, sources }
            | TaskMessage::AssignWithShortcuts { attempt, function, inputs, sources } => {
                let mut task = Task::new(attempt, from, function, inputs, sources);
                if has_shortcuts && context.is_own_server(context.me) {
                    task.shortcut = Some(Vec::new());
                }
                self.assign(context, blocks, task);
            }
            TaskMessage::AssignRows { attempt, function, list, mut inputs, mut sources } => {
                let list = List(list);
                inputs.insert(0, list.name());
                sources.insert(0, Vec::new());
                let mut task = Task::new(attempt, from, function, inputs, sources);
                task.list = Some(list);
                self.assign(context, blocks, task);
            }
            TaskMessage::Cancel { attempt } => {
                self.cancel(context, blocks, |asked, by| *asked == attempt && by == from);
            }
            TaskMessage::Finished { .. }
            | TaskMessage::FinishedProven { .. }
            | TaskMessage::Failed { .. }
            | TaskMessage::Layout { .. }
            | TaskMessage::Call { .. }
            | TaskMessage::Working { .. }
            | TaskMessage::Returned { .. } => {}
        }
        self.pump(context);
    }

    /// Accepts tasks from the leader. They can arrive before this node learns of a new leader, so a few are accepted
    /// from any entrusted node until the leader of their term is known.
    fn is_trusted(&self, context: &Context<'_>, from: NodeId, attempt: Attempt) -> bool {
        if attempt.term == context.term && context.leader.is_some() {
            return context.leader == Some(from);
        }
        let ahead = attempt.term.get().checked_sub(context.term.get());
        let requesters = self.tasks.values().flat_map(|task| &task.requesters);
        let early = requesters.filter(|(early, _)| early.term >= attempt.term).count();
        ahead.is_some_and(|ahead| ahead <= limits::RAFT_TERM_JUMP_MAX)
            && early < limits::EARLY_TASKS_MAX
            && super::secrecy::is_entrusted(context, from)
    }

    fn assign(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, task: Task) {
        let fits = task.inputs.len() == task.sources.len() && task.inputs.len() <= limits::TASK_INPUTS_MAX;
        if !fits || !task.requesters.iter().all(|(attempt, by)| self.is_trusted(context, *by, *attempt)) {
            return;
        }

        let same = |known: &&mut Task| {
            !known.is_cancelled && known.function == task.function && known.inputs == task.inputs
        };
        let known = self.tasks.values_mut().find(same);
        let waiting = known.as_ref().map_or(0, |known| known.requesters.len());
        if let Some(known) = known.filter(|_| waiting < limits::WORKER_TASKS_MAX) {
            let is_same = |(a, _): &(Attempt, NodeId), (b, _): &(Attempt, NodeId)| {
                (a.job, a.task, a.term) == (b.job, b.task, b.term)
            };
            known.requesters.retain(|old| !task.requesters.iter().any(|new| is_same(old, new)));
            known.requesters.extend(task.requesters);
            known.sources = task.sources;
            return;
        }
        if self.tasks.len().max(waiting) >= limits::WORKER_TASKS_MAX {
            let failure = TaskFailure::Unable("too many tasks wait on this member".to_owned());
            self.answer(task, |attempt| TaskMessage::Failed { attempt, failure: failure.clone() });
            return;
        }
        self.tasks_so_far += 1;
        let id = self.tasks_so_far;
        self.tasks.insert(id, task);
        self.fetch_inputs(context, blocks, id);
    }

    fn fetch_inputs(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, id: u64) {
        let Some(task) = self.tasks.get_mut(&id) else { return };
        let is_counted = match task.function.key() {
            Some(key) => {
                let receipt = BlockName::Receipt(key);
                blocks.inventory.touch(receipt, context.now);
                task.claim_partial(context, blocks, receipt);
                blocks.inventory.contains(receipt)
            }
            None => false,
        };
        let mut missing = BTreeMap::new();
        for (name, sources) in task.inputs.iter().zip(&task.sources) {
            blocks.inventory.touch(*name, context.now);
            task.claim_partial(context, blocks, *name);
            if !is_counted && !blocks.inventory.contains(*name) {
                missing.insert(*name, sources.clone());
            }
        }
        if IS_BUILT_IN && let Some(holders) = &mut task.shortcut {
            holders.clear();
            missing.retain(|name, sources| {
                let server = sources
                    .iter()
                    .find(|node| matches!(name, BlockName::Partial(_)) && context.is_own_server(**node));
                holders.extend(server.map(|node| (*name, *node)));
                server.is_none()
            });
        }
        if missing.is_empty() {
            task.phase = Phase::Ready;
            return;
        }
        task.phase = Phase::Fetching(missing.keys().copied().collect());
        if let Some(list) = &task.list
            && missing.remove(&list.name()).is_some()
        {
            blocks.keep_input(context, list.name(), list.0.clone());
        }
        for (name, sources) in missing {
            blocks.fetch(context, name, &sources, User::Worker);
        }
    }

    /// Handles the result of fetching an input.
    pub fn fetched(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        name: BlockName,
        result: &Result<(), BlockRefusal>,
    ) {
        let mut failed = Vec::new();
        for (id, task) in &mut self.tasks {
            let Phase::Fetching(missing) = &mut task.phase else { continue };
            if !missing.remove(&name) {
                continue;
            }
            let waits = !missing.is_empty();
            task.claim_partial(context, blocks, name);
            match result {
                Ok(()) if waits => {}
                Ok(()) => task.phase = Phase::Ready,
                Err(BlockRefusal::NoSource) => failed.push((*id, TaskFailure::InputMissing(name))),
                Err(BlockRefusal::Full) => failed.push((*id, TaskFailure::Full)),
                Err(error) => failed.push((*id, TaskFailure::Unable(error.to_string()))),
            }
            if result.is_ok()
                && let Some((attempt, _)) = task.requesters.first()
                && let Some(job) = context.state.jobs.get(&attempt.job)
                && matches!(name, BlockName::Content(_))
                && job.documents.len() <= ANNOUNCED_DOCUMENTS_MAX
            {
                for document in &job.documents {
                    blocks.announcer.soon(Manifest::Document(*document), context.now);
                }
            }
        }
        for (id, failure) in failed {
            self.fail(context, blocks, id, failure);
        }
        self.pump(context);
    }

    /// Submits one more task than the pool has threads, so that no thread idles.
    fn pump(&mut self, context: &mut Context<'_>) {
        let at_once = usize::from(context.profile.threads.max(1)) + 1;
        let ready: Vec<u64> = (self.tasks.iter())
            .filter(|(_, task)| matches!(task.phase, Phase::Ready))
            .map(|(id, _)| *id)
            .take(at_once.saturating_sub(self.computing.len()))
            .collect();
        for id in ready {
            let Some(task) = self.tasks.get_mut(&id) else { continue };
            task.phase = Phase::Computing;
            let ticket = context.tickets.next();
            self.computing.insert(ticket, id);
            let (function, inputs) = (task.function.clone(), task.inputs.clone());
            let computation = ComputeTask { ticket, function, inputs };
            match task.shortcut.clone() {
                Some(holders) if IS_BUILT_IN => self.shortcuts.push(Shortcut { task: computation, holders }),
                _ => context.compute(computation),
            }
        }
    }

    /// The pool has answered.
    pub fn computed(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        ticket: Ticket,
        result: Result<TaskOutput, ComputeError>,
    ) {
        let Some(id) = self.computing.remove(&ticket) else { return };
        let Some(task) = self.tasks.get_mut(&id) else { return };
        let is_wanted = !task.requesters.is_empty();
        let has_space = result.as_ref().map_or(true, |output| note_written(context, blocks, task, output));
        match result {
            _ if !is_wanted => {
                self.tasks.remove(&id);
                // Its job may have been cancelled, and the text deleted, while it ran.
                if !context.state.removed.is_empty() {
                    blocks.gc.clear_cache(context);
                }
            }
            _ if !has_space => self.fail(context, blocks, id, TaskFailure::Full),
            Ok(
                output @ (TaskOutput::Counted { input_bytes, micros, .. }
                | TaskOutput::CountedPack { input_bytes, micros, .. }),
            ) => {
                self.note_speed(input_bytes, micros);
                self.finish(id, output);
            }
            Ok(TaskOutput::Reduced(reduced)) if context.manages(context.me) || reduced.table.is_empty() => {
                self.begin_replication(context, id, reduced, Proofs::default());
            }
            Ok(TaskOutput::Reduced(reduced)) => {
                reduced.table.iter().for_each(|block| blocks.prove(context, BlockName::of_ref(block)));
                task.phase = Phase::Proving(Proofs::default(), reduced);
            }
            Err(ComputeError::InputMissing(name)) => {
                blocks.lost(context, name);
                // Any receipt is stale: with a cached partial, the text would not have been read.
                if let Some(key) = task.function.key() {
                    blocks.drop_block(context, BlockName::Receipt(key));
                }
                task.refetches += 1;
                if task.refetches > limits::TASK_REFETCHES_MAX {
                    self.fail(context, blocks, id, TaskFailure::InputMissing(name));
                } else {
                    self.fetch_inputs(context, blocks, id);
                }
            }
            Err(ComputeError::Impossible(reason)) => {
                self.fail(context, blocks, id, TaskFailure::Impossible(reason));
            }
            Err(ComputeError::Unable(reason)) => self.fail(context, blocks, id, TaskFailure::Unable(reason)),
            Err(ComputeError::Full) => {
                blocks.was_full(context, limits::CHUNK_BYTES_MAX as u64);
                self.fail(context, blocks, id, TaskFailure::Full);
            }
        }
        self.pump(context);
    }

    fn note_speed(&mut self, bytes: u64, micros: u64) {
        if micros == 0 {
            return;
        }
        let speed = bytes.saturating_mul(1_000_000) / micros;
        self.speed = if self.speed == 0 { speed } else { self.speed / 4 * 3 + speed / 4 };
    }

    fn finish(&mut self, id: u64, output: TaskOutput) {
        if let Some(task) = self.tasks.remove(&id) {
            self.answer(task, |attempt| TaskMessage::Finished { attempt, output: output.clone() });
        }
    }

    fn fail(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, id: u64, failure: TaskFailure) {
        let Some(mut task) = self.tasks.remove(&id) else { return };
        self.release(context, blocks, task.take_missing());
        self.answer(task, |attempt| TaskMessage::Failed { attempt, failure: failure.clone() });
    }

    /// Cancels the fetches in `missing` that no remaining task needs.
    fn release(&self, context: &mut Context<'_>, blocks: &mut Blocks, mut missing: BTreeSet<BlockName>) {
        for task in self.tasks.values() {
            if let Phase::Fetching(needed) = &task.phase {
                missing.retain(|name| !needed.contains(name));
            }
        }
        blocks.release(context, &missing, User::Worker);
    }

    fn answer(&mut self, task: Task, message: impl Fn(Attempt) -> TaskMessage) {
        for (attempt, leader) in task.requesters {
            self.outbox.push((leader, message(attempt)));
        }
    }

    /// Cancels matching attempts. A running computation finishes and is cached, unless its job ends.
    fn cancel(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        which: impl Fn(&Attempt, NodeId) -> bool,
    ) {
        let mut missing = BTreeSet::new();
        self.tasks.retain(|_, task| {
            task.requesters.retain(|(attempt, by)| !which(attempt, *by));
            let stays = !task.requesters.is_empty() || matches!(task.phase, Phase::Computing);
            if !stays {
                missing.append(&mut task.take_missing());
            }
            stays
        });
        self.release(context, blocks, missing);
    }

    pub fn job_ended(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, job: JobId) {
        for (ticket, id) in &self.computing {
            let task = self.tasks.get_mut(id).filter(|task| !task.requesters.is_empty());
            if let Some(task) =
                task.filter(|task| task.requesters.iter().all(|(attempt, _)| attempt.job == job))
            {
                task.is_cancelled = true;
                context.cancel(*ticket);
            }
        }
        self.cancel(context, blocks, |attempt, _| attempt.job == job);
    }

    /// Cancels the tasks of earlier terms, which the new leader reassigns as needed, and those not sent by the leader.
    pub fn leader_changed(&mut self, context: &mut Context<'_>, blocks: &mut Blocks) {
        let (term, leader) = (context.term, context.leader);
        let is_false = |by| leader.is_some_and(|leader| leader != by);
        self.cancel(context, blocks, |attempt, by| {
            attempt.term < term || (attempt.term == term && is_false(by))
        });
        self.pump(context);
    }

    /// Handles the proof of a block that this member has reduced, or its lack.
    pub fn proven(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        name: BlockName,
        proof: Option<&Proof>,
    ) {
        let mut complete = Vec::new();
        let mut failed = Vec::new();
        for (id, task) in &mut self.tasks {
            let Phase::Proving(proofs, reduced) = &mut task.phase else { continue };
            if !reduced.table.iter().any(|block| BlockName::of_ref(block) == name) {
                continue;
            }
            match proof {
                Some(proof) => proofs.add(proof.clone()),
                None => failed.push(*id),
            }
            if proof.is_some() && reduced.table.iter().all(|block| proofs.has(block.hash)) {
                complete.push((*id, std::mem::take(reduced), std::mem::take(proofs)));
            }
        }

        for (id, reduced, proofs) in complete {
            self.begin_replication(context, id, reduced, proofs);
        }
        for id in failed {
            self.fail(context, blocks, id, TaskFailure::Unable("it cannot read its result".to_owned()));
        }
    }

    fn begin_replication(
        &mut self,
        context: &mut Context<'_>,
        id: u64,
        reduced: Box<Reduced>,
        proofs: Proofs,
    ) {
        let Some(task) = self.tasks.get_mut(&id) else { return };
        // Any of the jobs that requested the task will do.
        let Some(job) = task.requesters.first().map(|(attempt, _)| attempt.job) else { return };
        let blocks = reduced.table.iter().map(|block| (block.hash, vec![context.me]));
        let replication =
            Replication::new(Manifest::Table(job), blocks, proofs).avoiding(&self.silent, context);
        task.phase = Phase::Replicating(replication, reduced);
        self.replicate(context, id);
    }

    fn replicate(&mut self, context: &mut Context<'_>, id: u64) {
        let Some(Task { phase: Phase::Replicating(replication, reduced), .. }) = self.tasks.get_mut(&id)
        else {
            return;
        };
        replication.pump(context);
        if !replication.is_done() {
            return;
        }

        let reduced = std::mem::take(reduced);
        let proofs = std::mem::take(&mut replication.proofs);
        if proofs.is_empty() {
            self.finish(id, TaskOutput::Reduced(reduced));
        } else if let Some(task) = self.tasks.remove(&id) {
            self.answer(task, |attempt| TaskMessage::FinishedProven {
                attempt,
                reduced: reduced.clone(),
                proofs: proofs.clone(),
            });
        }
    }

    /// Handles the response to a copy request. Ignores unknown tickets.
    pub fn copy_answered(
        &mut self,
        context: &mut Context<'_>,
        from: NodeId,
        ticket: Ticket,
        result: &Result<(), BlockRefusal>,
    ) {
        let asked = self.replications().find_map(|(id, it)| it.answered(from, ticket, result).then_some(id));
        if let Some(id) = asked {
            self.replicate(context, id);
        }
    }

    fn replications(&mut self) -> impl Iterator<Item = (u64, &mut Replication)> {
        self.tasks.iter_mut().filter_map(|(id, task)| match &mut task.phase {
            Phase::Replicating(replication, _) => Some((*id, replication)),
            _ => None,
        })
    }

    pub fn tick(&mut self, context: &mut Context<'_>) {
        let mut late = Vec::new();
        for (id, task) in &mut self.tasks {
            let Phase::Replicating(replication, _) = &mut task.phase else { continue };
            self.silent.note(replication, context.now);
            if replication.expire(context) {
                late.push(*id);
            }
        }

        for id in late {
            self.replicate(context, id);
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        let of_task = |task: &Task| match &task.phase {
            Phase::Replicating(replication, _) => replication.deadline(),
            _ => None,
        };
        self.tasks.values().filter_map(of_task).min()
    }
}

impl Task {
    fn new(
        attempt: Attempt,
        leader: NodeId,
        function: Function,
        inputs: Vec<BlockName>,
        sources: Vec<Vec<NodeId>>,
    ) -> Task {
        Task {
            requesters: vec![(attempt, leader)],
            function,
            inputs,
            sources,
            list: None,
            phase: Phase::Ready,
            refetches: 0,
            is_cancelled: false,
            shortcut: None,
        }
    }

    /// Protects a partial until the requesting jobs end.
    fn claim_partial(&self, context: &Context<'_>, blocks: &mut Blocks, name: BlockName) {
        if !matches!(name, BlockName::Content(_)) {
            for (attempt, _) in &self.requesters {
                blocks.claim(context, name, Manifest::Partials(attempt.job));
            }
        }
    }

    fn take_missing(&mut self) -> BTreeSet<BlockName> {
        match &mut self.phase {
            Phase::Fetching(missing) => std::mem::take(missing),
            _ => BTreeSet::new(),
        }
    }
}

/// Registers a task's output blocks. Returns false if they exceed the quota.
fn note_written(context: &mut Context<'_>, blocks: &mut Blocks, task: &Task, output: &TaskOutput) -> bool {
    match (task.function.key(), output) {
        (
            Some(key),
            TaskOutput::Counted { digest, partial_bytes, .. }
            | TaskOutput::CountedPack { digest, partial_bytes, .. },
        ) => {
            let documents =
                if let TaskOutput::CountedPack { documents, .. } = output { &documents[..] } else { &[] };
            for (name, bytes) in [
                (BlockName::Partial(*digest), *partial_bytes),
                (BlockName::Receipt(key), receipt_bytes(documents) as u64),
            ] {
                blocks.written(name, bytes, context.now);
                task.claim_partial(context, blocks, name);
            }
            true
        }
        (_, TaskOutput::Reduced(reduced)) => {
            let jobs: Vec<JobId> = task.requesters.iter().map(|(attempt, _)| attempt.job).collect();
            blocks.take_table(context, &reduced.table, &jobs)
        }
        _ => true,
    }
}
