//! The leader's bookkeeping for one running job: task states, attempts, timeouts and progress.

use super::assignment::WorkerSlots;
use super::ranges::{self, Reduction};
use super::speeds::{Moves, Speed, Speeds};
use super::votes::ResultVotes;
use crate::compute::TaskOutput;
use crate::context::Context;
use crate::contract::BlockName;
use crate::data::tasks::{Cut, Slice, bytes_of};
use crate::sorting;
use crate::state_machine::{Command, Job, JobKind, JobResult, WorkerShare};
use crate::wire::peer::{Attempt, JobProgress, Stage, WorkerProgress};
use base::collections::map_of;
use base::ids::{Hash, NodeId};
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet};
use words::Totals;

const TASK_TIMEOUT_MIN: Duration = Duration::from_secs(5);

/// The base timeout of a reduce task, to which the time for fetching its partials is added.
const REDUCE_TIMEOUT: Duration = Duration::from_secs(20);

/// The lowest expected fetch rate, in bytes per second.
const SLOWEST_FETCH: u64 = 4 << 20;

/// A task that takes this multiple of the median is a straggler.
const STRAGGLER_FACTOR: u32 = 4;

/// The window of the median.
const DURATIONS_KEPT: usize = 64;

#[derive(Debug)]
pub(super) struct Run {
    pub job: Job,
    /// Some of its texts are not [shared](crate::data::secrecy::is_shared).
    pub is_private: bool,
    pub cut: Cut,
    pub states: Vec<TaskState>,
    pub waiting: BTreeSet<u32>,
    pub running: BTreeMap<u32, Running>,
    /// The number of the latest attempt.
    pub attempts: u32,
    /// Attempts up to this number are not of this run, and may be about other tasks with the same numbers.
    retired: u32,
    /// Reduce attempts up to this number used partials that are no longer trusted.
    outdated: u32,
    /// When the first task began, and the time from then to the latest answer.
    began_at: Option<Time>,
    counted_for: Duration,
    /// When a counting task that is no part was last answered.
    pub whole_task_at: Time,
    durations: Vec<Duration>,
    /// How fast each member finishes tasks whose text it holds.
    pub speeds: Speeds,
    pub moves: Moves,
    shares: BTreeMap<NodeId, WorkerShare>,
    pub done: u32,
    pub bytes: u64,
    bytes_done: u64,
    pub reassigned: u32,
    /// The number of members missing for a verification majority.
    pub lacking: u32,
    pub reduction: Reduction,
    /// The members that have been given a range.
    pub reducers: BTreeSet<NodeId>,
    /// The voters at the time of the first reduced range, which have its copies.
    pub copied_to: Option<BTreeSet<NodeId>>,
    /// The job's final command, and when it was last proposed.
    pub committing: Option<(Time, Command)>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct TaskState {
    /// The members that hold the partial; empty until the task is done.
    pub holders: BTreeSet<NodeId>,
    pub partial: Option<Hash>,
    /// The totals of a pack's documents.
    pub documents: Vec<Totals>,
    /// The size of the texts that it has counted.
    pub input_bytes: u64,
    pub votes: ResultVotes,
    /// The member whose share includes this task.
    credited: Option<NodeId>,
    /// The partial that an invited tab has reported for its part.
    pub claim: Option<(Hash, WorkerShare)>,
    pub failures: u32,
    /// The number of attempts that timed out.
    pub timeouts: u32,
    pub not_before: Time,
    /// The last worker that failed.
    pub avoid: Option<NodeId>,
}

/// An attempt in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Running {
    pub task: u32,
    pub node: NodeId,
    pub since: Time,
    /// The bytes that have to cross the worker's link, unless they are too few to matter.
    pub fetches: u64,
    /// How often the task had timed out when this attempt began. Another attempt that is lost with it must not give it more time.
    pub timeouts: u32,
    /// The attempt is straggling, so another worker is asked as well.
    pub slow: bool,
}

impl Run {
    pub fn new(job: Job, cut: Cut, retired: u32) -> Run {
        let tasks = cut.slices.len();
        Run {
            bytes: cut.slices.iter().map(|slice| slice.bytes).sum(),
            states: vec![TaskState::default(); tasks],
            waiting: (0..tasks as u32).collect(),
            job,
            is_private: false,
            cut,
            running: BTreeMap::new(),
            attempts: retired,
            retired,
            reducers: BTreeSet::new(),
            outdated: 0,
            began_at: None,
            counted_for: Duration::ZERO,
            whole_task_at: Time::ZERO,
            durations: Vec::new(),
            speeds: Speeds::default(),
            moves: Moves::default(),
            shares: BTreeMap::new(),
            done: 0,
            bytes_done: 0,
            reassigned: 0,
            lacking: 0,
            reduction: Reduction::default(),
            copied_to: None,
            committing: None,
        }
    }

    /// Whether a member may be given this job's tasks.
    pub fn admits(&self, worker: &WorkerSlots) -> bool {
        worker.is_trusted && (worker.is_entrusted || !self.is_private)
    }

    /// Whether servers may use word tables and excerpts. Neither can be checked by a hash, so verified jobs do without.
    pub fn has_shortcuts(&self) -> bool {
        self.cut.workers.is_some() && self.verify() == 1
    }

    /// A text that is stored only to be counted needs no word table.
    pub fn keeps_tables(&self, context: &Context<'_>, task: u32) -> bool {
        let whole = self.slice(task).filter(|slice| slice.part.is_none());
        let first = whole.and_then(|slice| context.state.documents.get(&slice.places.first()?.0));
        self.has_shortcuts()
            && self.job.kind == JobKind::Words
            && first.is_some_and(|text| text.expires_at.is_none())
    }

    /// The member that the layout names for a counting task.
    pub fn planned_worker(&self, task: u32) -> Option<NodeId> {
        self.slice(task)?.tab.or_else(|| self.cut.workers.as_ref()?.get(task as usize).copied())
    }

    pub fn counting_tasks(&self) -> u32 {
        self.cut.slices.len() as u32
    }

    /// The range of a reduce task. Reduce tasks are numbered after the counting tasks.
    pub fn range_of(&self, task: u32) -> Option<usize> {
        Some(task.checked_sub(self.counting_tasks())? as usize)
    }

    /// Creates the reduce tasks, once counting is done.
    pub fn cut_ranges(&mut self, range_bytes: u64, threads: u32) {
        let base = self.cut.base.as_ref().map(|base| &base.result);
        let ranges = self.reduction.cut(range_bytes, base, threads);
        self.states.resize_with(self.cut.slices.len() + ranges, TaskState::default);
    }

    /// The reduce tasks that need a worker.
    pub fn open_ranges(&self, now: Time) -> Vec<u32> {
        let tasks = self.reduction.missing().map(|range| self.counting_tasks() + range as u32);
        let is_open = |task: &u32| self.states[*task as usize].not_before <= now && self.needs(*task);
        tasks.filter(is_open).collect()
    }

    /// Checks that an output is plausible. `None`: it does not belong to this task.
    pub fn validate(&self, task: u32, output: &TaskOutput) -> Option<Result<(), &'static str>> {
        let match_pack = |documents: &[Totals], pack: &Slice| {
            if !pack.rows.is_empty() {
                let rows: usize = pack.rows.iter().map(|group| group.offsets.len()).sum();
                return pack.is_pack && documents.len() == rows;
            }
            let sizes = pack.blocks.iter().map(|block| u64::from(block.bytes));
            pack.is_pack && documents.iter().map(|totals| totals.bytes).eq(sizes)
        };
        match (output, self.slice(task)) {
            (TaskOutput::Counted { input_bytes, .. }, Some(slice))
                if slice.is_pack
                    || *input_bytes != slice.bytes && slice.rows.is_empty()
                    || *input_bytes > bytes_of(&slice.blocks) =>
            {
                Some(Err("the answer is about other bytes"))
            }
            (TaskOutput::CountedPack { documents, .. }, Some(slice)) if !match_pack(documents, slice) => {
                Some(Err("the answer is about other documents"))
            }
            (
                TaskOutput::Counted { partial_bytes, landmarks, .. }
                | TaskOutput::CountedPack { partial_bytes, landmarks, .. },
                Some(_),
            ) => Some(ranges::check_partial(*partial_bytes, landmarks)),
            (TaskOutput::Reduced(reduced), None) => {
                let range = self.range_of(task)?;
                self.reduction.validate(range, reduced, &self.group_bytes(), self.job.options.top)
            }
            _ => None,
        }
    }

    /// The text bytes of each group, as reducers see them. They do not know those of the base.
    pub fn group_bytes(&self) -> Vec<u64> {
        let size = |(slice, state): (&Slice, &TaskState)| {
            if slice.rows.is_empty() { slice.bytes } else { state.input_bytes }
        };
        let mut sizes = self.cut.slices.iter().zip(&self.states).map(size);
        let mut bytes_of = |tasks: u32| sizes.by_ref().take(tasks as usize).sum();
        self.cut
            .groups
            .iter()
            .map(|tasks| bytes_of(*tasks))
            .chain(self.cut.base.as_ref().map(|_| 0))
            .collect()
    }

    /// The job's result, once all ranges are reduced. Reducers report totals by group, so those of a pack are replaced with its
    /// documents' own.
    pub fn result(&mut self, micros: u64) -> JobResult {
        let mut result = self.reduction.join(self.job.options.top, self.shares(), micros);
        let (mut totals, mut task) = (Vec::new(), 0);
        for (group, tasks) in result.documents.iter().zip(&self.cut.groups) {
            let is_pack = *tasks == 1 && self.cut.slices[task].is_pack;
            totals.extend_from_slice(if is_pack {
                &self.states[task].documents
            } else {
                std::slice::from_ref(group)
            });
            task += *tasks as usize;
        }
        result.documents = vec![Totals::default(); self.job.documents.len()];
        for (at, totals) in self.cut.positions.iter().zip(totals) {
            result.documents[*at as usize] = totals;
        }
        if let Some(base) = &self.cut.base {
            base.complete(&mut result);
        }
        if result.documents.len() == 1 {
            result.documents.clear();
        }
        // The result goes into the log, which contributors have too.
        if self.is_private {
            result.summary.withhold_words();
        }
        result
    }

    pub fn slice(&self, task: u32) -> Option<&Slice> {
        self.cut.slices.get(task as usize)
    }

    /// Whether a task is the small part that was cut for a tab.
    pub fn is_part(&self, task: u32) -> bool {
        self.slice(task).is_some_and(|slice| slice.tab.is_some())
    }

    pub fn is_counted(&self) -> bool {
        self.done == self.counting_tasks()
    }

    pub fn start(&mut self, task: u32, node: NodeId, fetches: u64, now: Time) -> u32 {
        self.attempts += 1;
        self.began_at.get_or_insert(now);
        let timeouts = self.states[task as usize].timeouts;
        self.running
            .insert(self.attempts, Running { task, node, since: now, fetches, timeouts, slow: false });
        self.states[task as usize].votes.ask(node);
        self.refresh(task);
        self.attempts
    }

    pub fn has_one_attempt(&self, task: u32) -> bool {
        self.running.values().filter(|running| running.task == task).count() == 1
    }

    /// Removes an attempt, and requeues its task unless it is done or running elsewhere.
    pub fn revoke(&mut self, attempt: u32) -> Option<Running> {
        let running = self.running.remove(&attempt)?;
        self.refresh(running.task);
        Some(running)
    }

    /// Queues or dequeues a counting task, depending on whether it needs a worker.
    pub fn refresh(&mut self, task: u32) {
        if task >= self.counting_tasks() || self.committing.is_some() {
            return;
        }
        if self.needs(task) {
            self.waiting.insert(task);
        } else {
            self.waiting.remove(&task);
        }
    }

    /// Discards a task's result.
    pub fn reopen(&mut self, task: u32) {
        if task < self.counting_tasks() {
            self.lose_holder(task, None);
            self.states[task as usize].partial = None;
        } else if let Some(range) = self.range_of(task) {
            self.reduction.reopen(range);
        }
    }

    /// Restarts the reduce phase after a partial was discarded. Returns the attempts to cancel.
    pub fn reduce_again(&mut self) -> Vec<(u32, Running)> {
        self.states.truncate(self.cut.slices.len());
        self.reduction.reopen_all();
        // Running reducers have read the discarded partial, so their answers must not count.
        self.outdated = self.attempts;
        self.end_reducing()
    }

    /// Whether a late answer to this attempt must be ignored.
    pub fn is_outdated(&self, attempt: Attempt) -> bool {
        attempt.number <= self.retired
            || attempt.task >= self.counting_tasks() && attempt.number <= self.outdated
    }

    /// Ends a member's attempts at a task and records their duration.
    pub fn answered(&mut self, task: u32, by: NodeId, now: Time) {
        let is_counting = task < self.counting_tasks();
        if is_counting && !self.is_part(task) {
            self.whole_task_at = now;
        }
        for (_, running) in self.running.extract_if(.., |_, at| at.task == task && at.node == by) {
            if is_counting {
                self.counted_for = now.since(self.began_at.unwrap_or(now));
                if self.durations.len() >= DURATIONS_KEPT {
                    self.durations.remove(0);
                }
                self.durations.push(now.since(running.since));
            }
        }
    }

    /// Records the holders of a task's partial. Returns the attempts to cancel.
    pub fn counted(&mut self, task: u32, holders: &[NodeId], share: WorkerShare) -> Vec<(u32, Running)> {
        let state = &mut self.states[task as usize];
        let is_first = state.holders.is_empty();
        state.holders.extend(holders);
        let confirmed = state.claim.take().filter(|(partial, _)| Some(*partial) == state.partial);
        let share = confirmed.map_or(share, |(_, of_tab)| of_tab);
        // A backup attempt may finish too. It adds a holder, but the progress counts once.
        if is_first {
            self.waiting.remove(&task);
            let bytes = self.cut.slices[task as usize].bytes;
            self.done += 1;
            self.bytes_done += bytes;
            self.credit(task, share);
        }
        self.end_attempts(task)
    }

    /// Credits the task to its latest worker, since any earlier result was lost.
    fn credit(&mut self, task: u32, share: WorkerShare) {
        let bytes = self.cut.slices[task as usize].bytes;
        let before = self.states[task as usize].credited.replace(share.node);
        if let Some(share) = before.and_then(|node| self.shares.get_mut(&node)) {
            share.bytes -= bytes;
            share.tasks -= 1;
        }
        let share = self.shares.entry(share.node).or_insert(share);
        share.bytes += bytes;
        share.tasks += 1;
    }

    pub fn end_attempts(&mut self, task: u32) -> Vec<(u32, Running)> {
        self.running.extract_if(.., |_, running| running.task == task).collect()
    }

    /// Removes and returns all reduce attempts.
    pub fn end_reducing(&mut self) -> Vec<(u32, Running)> {
        let counting = self.counting_tasks();
        self.running.extract_if(.., |_, running| running.task >= counting).collect()
    }

    /// Removes one holder of a partial, or all for `None`. Returns whether the task must run again.
    pub fn lose_holder(&mut self, task: u32, node: Option<NodeId>) -> bool {
        let state = &mut self.states[task as usize];
        let had = !state.holders.is_empty();
        match node {
            Some(node) => _ = state.holders.remove(&node),
            None => state.holders.clear(),
        }
        if !had || !state.holders.is_empty() {
            return false;
        }
        let bytes = self.cut.slices[task as usize].bytes;
        self.done -= 1;
        self.bytes_done -= bytes;
        let verify = self.verify();
        self.states[task as usize].votes.lost(verify);
        self.refresh(task);
        true
    }

    /// All partials in task order, and their holders other than `node`.
    pub fn partials(&self, node: NodeId) -> (Vec<BlockName>, Vec<Vec<NodeId>>) {
        let counted = self.states.iter().take(self.cut.slices.len());
        counted
            .map(|state| {
                let others = state.holders.iter().copied().filter(|holder| *holder != node);
                (BlockName::Partial(state.partial.unwrap_or(Hash::of(b""))), others.collect())
            })
            .unzip()
    }

    /// The tasks that produced this partial: several, if their texts are identical.
    pub fn tasks_of_partial(&self, name: BlockName) -> Vec<u32> {
        let BlockName::Partial(hash) = name else { return Vec::new() };
        let is_of = |(_, state): &(u32, &TaskState)| state.partial == Some(hash);
        (0..).zip(&self.states).filter(is_of).map(|(task, _)| task).collect()
    }

    /// The straggler threshold. It doubles with each timeout, since some tasks really are long.
    pub fn timeout_of(&self, attempt: &Running) -> Duration {
        let timeouts = attempt.timeouts.min(8);
        if attempt.task >= self.counting_tasks() {
            let fetching = Duration::from_secs(self.reduction.partial_bytes() / SLOWEST_FETCH);
            return (REDUCE_TIMEOUT + fetching) * 2u32.pow(timeouts);
        }
        let mut sorted = self.durations.clone();
        sorting::sort(&mut sorted);
        let median = sorted.get(sorted.len() / 2).copied().unwrap_or_default();
        TASK_TIMEOUT_MIN.max(median * STRAGGLER_FACTOR) * 2u32.pow(timeouts)
    }

    /// The bytes that are counted, and how long that took.
    pub fn speed(&self) -> Speed {
        Speed { bytes: self.bytes_done, time: self.counted_for }
    }

    pub fn shares(&self) -> Vec<WorkerShare> {
        self.shares.values().filter(|share| share.tasks > 0).cloned().collect()
    }

    pub fn progress(&self) -> JobProgress {
        let rate = |bytes: u64| match self.counted_for.as_micros() {
            0 => 0,
            micros => (u128::from(bytes) * 1_000_000 / micros) as u64,
        };
        let worker = |node: NodeId, tasks_done, bytes_done| {
            let bytes_per_second = rate(bytes_done);
            (node, WorkerProgress { node, running: 0, tasks_done, bytes_done, bytes_per_second })
        };
        let mut workers =
            map_of(self.shares.values().map(|share| worker(share.node, share.tasks, share.bytes)));
        for Running { node, .. } in self.running.values() {
            workers.entry(*node).or_insert_with(|| worker(*node, 0, 0).1).running += 1;
        }
        let bytes_per_second = rate(self.bytes_done);
        JobProgress {
            job: self.job.id,
            stage: self.stage(),
            tasks: self.counting_tasks(),
            tasks_done: self.done,
            bytes: self.bytes,
            bytes_done: self.bytes_done,
            bytes_per_second,
            seconds_left: (self.bytes - self.bytes_done)
                .checked_div(bytes_per_second)
                .and_then(|seconds| seconds.try_into().ok()),
            reassigned: self.reassigned,
            lacking: self.lacking,
            workers: workers.into_values().collect(),
        }
    }

    fn stage(&self) -> Stage {
        if self.committing.is_some() {
            Stage::Committing
        } else if self.is_counted() {
            Stage::Reducing
        } else if self.running.is_empty() && self.done == 0 {
            Stage::Waiting
        } else {
            Stage::Counting
        }
    }
}
