//! The leader's MapReduce scheduler: assigns tasks, retries failed and slow ones, and commits each job's result.
//!
//! Its state is not replicated. A new leader restarts the jobs in the log, which is cheap because members cache their
//! partials. No scheduling decision affects the result.

mod assignment;
mod balancing;
mod collecting;
mod loads;
mod parts;
mod planner;
mod ranges;
mod reducing;
mod reuse;
mod run;
mod slow;
mod speeds;
pub(super) mod tables;
#[cfg(test)]
mod tests;
mod votes;

pub(super) use planner::Planner;

use super::blocks::holdings::HolderMap;
use super::blocks::placement::{self, Place};
use super::tasks::{Cut, CutError};
use super::{results, secrecy};
use crate::api::{Event, Happening, What};
use crate::compute::{Function, List, TaskOutput};
use crate::config::Mutation;
use crate::context::Context;
use crate::contract::BlockName;
use crate::data::incomplete::LossDetector;
use crate::state_machine::migrate::COUNT_AGAIN;
use crate::state_machine::{Command, JobKind, WorkerShare};
use crate::wire::peer::{Attempt, JobProgress, Manifest, TaskFailure, TaskMessage};
use crate::wire::session::Eligibility;
use assignment::{WorkerSlots, Workers};
use base::collections::map_of;
use base::ids::{JobId, Kind, NodeId};
use base::limits;
use base::time::{Duration, Time};
use collecting::Collection;
use parts::{Dispatches, LateTab};
use run::Run;
use speeds::{Speed, Speeds};
use std::collections::{BTreeMap, BTreeSet};
use tables::TableMap;
use votes::Report;

/// How often to check for stragglers.
const WATCH_INTERVAL: Duration = Duration::from_millis(500);

/// The back-off before a retry is this delay times the task's failures.
const FAILURE_DELAY: Duration = Duration::from_millis(200);
const FAILURE_DELAY_MAX: Duration = Duration::from_secs(5);

/// A straggler in a verified job is skipped for this long, unless it answers.
const SILENCE: Duration = Duration::from_secs(30);

/// An uncommitted result is proposed again after this time.
const COMMIT_RETRY_AFTER: Duration = Duration::from_secs(5);

/// After this many failures of a merge, its job gives up the result that it builds on.
const BASE_FAILURES_MAX: u32 = 3;

#[derive(Debug, Default)]
pub(crate) struct Scheduler {
    runs: BTreeMap<JobId, Run>,
    /// The next job in round-robin order.
    turn: Option<JobId>,
    outbox: Vec<(NodeId, TaskMessage)>,
    watch_at: Option<Time>,
    /// Whether new assignments may have become possible.
    awake: bool,
    /// Outvoted members whose quarantine is not committed yet.
    accused: BTreeMap<NodeId, (JobId, Time)>,
    /// Stragglers in verified jobs, and until when they are skipped.
    silent: BTreeMap<NodeId, Time>,
    /// For each member, the start time of the latest task that it answered.
    answered: BTreeMap<NodeId, Time>,
    /// Unresponsive members that are treated as disconnected.
    given_up: BTreeSet<NodeId>,
    links: Speeds,
    /// How fast one thread of each member counts words.
    processors: Speeds,
    pub tables: TableMap,
    collections: Vec<Collection>,
    dispatches: Dispatches,
    /// The tabs whose latest part a holder has finished first.
    late_tabs: Vec<LateTab>,
    /// Jobs that have to be planned again, without a base.
    restarts: Vec<JobId>,
    /// Attempts up to this number may belong to the earlier layout of a job.
    retired_attempts: u32,
}

impl Scheduler {
    pub fn take_outbox(&mut self) -> Vec<(NodeId, TaskMessage)> {
        std::mem::take(&mut self.outbox)
    }

    /// Requests an assignment pass, for example after a member joined or announced its holdings.
    pub fn wake(&mut self) {
        self.awake = true;
    }

    pub fn is_awake(&self) -> bool {
        self.awake
    }

    /// Takes over a running job, unless it has already.
    pub fn add(&mut self, context: &mut Context<'_>, id: JobId, cut: Result<Cut, CutError>) {
        let Some(job) = context.state.jobs.get(&id).filter(|_| !self.runs.contains_key(&id)) else { return };
        match cut {
            _ if job.options.mode.has_legacy_rules() => {
                context.submit(Command::FailJob { id, reason: COUNT_AGAIN.to_owned() }, None)
            }
            Ok(cut) => {
                let mut run = Run::new(job.clone(), cut, self.retired_attempts);
                run.is_private = !secrecy::are_shared(context.machine, &job.documents);
                if job.is_slow() {
                    slow::delay_tasks(&mut run, context);
                    self.watch_at.get_or_insert(context.now + WATCH_INTERVAL);
                }
                self.runs.insert(id, run);
            }
            Err(error) => context.submit(Command::FailJob { id, reason: error.to_string() }, None),
        }
        self.awake = true;
    }

    /// Drops a job that has ended. Its workers learn of that from the log.
    pub fn job_ended(&mut self, id: JobId) {
        if let Some(run) = self.runs.remove(&id) {
            self.retired_attempts = self.retired_attempts.max(run.attempts) % (u32::MAX / 2);
            self.awake = true;
        }
    }

    pub fn has(&self, job: JobId) -> bool {
        self.runs.contains_key(&job)
    }

    pub fn take_restarts(&mut self) -> Vec<JobId> {
        std::mem::take(&mut self.restarts)
    }

    /// Gives up the result that a job builds on.
    fn restart(&mut self, context: &Context<'_>, id: JobId) {
        let attempts = self.runs.get_mut(&id).map(Run::end_reducing).unwrap_or_default();
        self.cancel(context, id, attempts);
        self.job_ended(id);
        self.restarts.push(id);
    }

    /// Assigns tasks until no worker has a free slot.
    pub fn assign(&mut self, context: &mut Context<'_>, map: &HolderMap) {
        if !std::mem::take(&mut self.awake) || self.runs.is_empty() {
            return;
        }
        let workers = self.workers(context);
        self.settle_all(context, &workers);
        let mut workers = self.workers(context);
        self.reduce(context, map, &workers);
        loop {
            let first = self.turn.unwrap_or(JobId::from_bytes([0; 10]));
            let ids: Vec<JobId> =
                self.runs.range(first..).chain(self.runs.range(..first)).map(|(id, _)| *id).collect();
            let mut is_over = true;
            for id in ids {
                if !workers.values().any(|worker| worker.free_slots() > 0) {
                    self.turn = Some(id);
                    return;
                }
                let Some(run) = self.runs.get(&id) else { continue };
                if let Some((task, node)) = assignment::choose(run, map, &workers, context.now) {
                    self.give(context, map, &mut workers, id, task, node);
                    is_over = false;
                }
            }
            if is_over {
                return self.repeat_late_tasks(context, map, &mut workers);
            }
        }
    }

    /// Lets idle holders repeat the tasks that others are late with, so that no job waits for a slow or frozen member.
    fn repeat_late_tasks(&mut self, context: &Context<'_>, map: &HolderMap, workers: &mut Workers) {
        if context.config.broken(Mutation::NoReassignment) {
            return;
        }
        let mut attempts = Vec::new();
        for run in self
            .runs
            .values()
            .filter(|run| run.waiting.is_empty() && run.committing.is_none() && !run.uses_everyone())
        {
            attempts.extend(
                run.running
                    .values()
                    .filter(|running| run.has_one_attempt(running.task))
                    .map(|running| (run.job.id, *running)),
            );
        }

        for (id, running) in attempts {
            let Some((late_at, holder)) =
                assignment::repeater(&self.runs[&id], map, workers, &running, context.now)
            else {
                continue;
            };
            if late_at <= context.now {
                self.give(context, map, workers, id, running.task, holder);
            } else {
                self.watch_at = Some(self.watch_at.map_or(late_at, |at| at.min(late_at)));
            }
        }
    }

    fn workers(&self, context: &Context<'_>) -> Workers {
        let threads = |node: NodeId| context.profile_of(node).map_or(1, |profile| profile.threads);
        let is_trusted =
            |node: NodeId| !context.state.quarantined.contains(node) && !self.accused.contains_key(&node);
        let places = (placement::places(context).into_iter())
            .filter(|place| !self.given_up.contains(&place.node))
            .map(|Place { node, rank, domain, is_full, .. }| {
                let threads = u32::from(threads(node).clamp(1, limits::WORKER_THREADS_MAX));
                let stuck = self.silent.get(&node).is_some_and(|until| context.now < *until);
                let is_trusted = is_trusted(node);
                let is_invited =
                    context.profile_of(node).is_some_and(|profile| profile.eligibility == Eligibility::Never);
                let link = self.links.of(node, context.now);
                (
                    node,
                    WorkerSlots {
                        rank,
                        domain,
                        threads,
                        load: 0,
                        stuck,
                        is_trusted,
                        is_full,
                        is_invited,
                        is_entrusted: secrecy::is_entrusted(context, node),
                        link,
                    },
                )
            });
        let mut workers: Workers = map_of(places);
        for run in self.runs.values() {
            for running in run.running.values() {
                if let Some(worker) = workers.get_mut(&running.node) {
                    worker.load += 1;
                    worker.stuck |= context.now.since(running.since) >= run.timeout_of(running);
                }
            }
        }
        workers
    }

    fn give(
        &mut self,
        context: &Context<'_>,
        map: &HolderMap,
        workers: &mut Workers,
        id: JobId,
        task: u32,
        node: NodeId,
    ) {
        let Some(worker) = workers.get_mut(&node) else { return };
        let Some(run) = self.runs.get_mut(&id) else { return };
        let Some(slice) = run.slice(task) else { return };
        worker.load += 1;
        let lacking = assignment::bytes_to_fetch(run, map, task, node);
        let is_first_for_its_tab = slice.tab == Some(node) && run.states[task as usize].avoid.is_none();
        if is_first_for_its_tab && lacking > 0 && worker.shares_link() {
            self.dispatches.attempts.push(start(run, context, task, node, 0));
            self.watch_at.get_or_insert(context.now + WATCH_INTERVAL);
            return;
        }

        let function = slice.function(&run.job);
        let inputs = slice.inputs();
        let list = slice.list();
        let is_here = |node: &NodeId| context.is_online(*node) && !self.given_up.contains(node);
        let sources = (slice.places.iter())
            .map(|&(document, index)| {
                let others =
                    map.holders(Manifest::Document(document), index).filter(|holder| *holder != node);
                others.filter(is_here).collect()
            })
            .collect();

        let fetches = if run.moves.add(node, worker, lacking) { lacking } else { 0 };
        let attempt = start(run, context, task, node, fetches);
        let assignment = match list {
            Some(List(list)) => TaskMessage::AssignRows { attempt, function, list, inputs, sources },
            None => assignment_of(attempt, function, inputs, sources, run.keeps_tables(context, task)),
        };
        self.order(context, node, assignment);
    }

    fn order(&mut self, context: &Context<'_>, node: NodeId, message: TaskMessage) {
        self.outbox.push((node, message));
        self.watch_at.get_or_insert(context.now + WATCH_INTERVAL);
    }

    pub fn message(&mut self, context: &mut Context<'_>, from: NodeId, message: TaskMessage) {
        self.silent.remove(&from);
        let message = secrecy::checked_answer(context, from, message);
        self.note_late_tabs(context, from, &message);
        if self.sets_aside(context, from, &message) {
            return;
        }
        if let TaskMessage::Finished { attempt, .. } | TaskMessage::Failed { attempt, .. } = &message
            && let Some(running) =
                self.runs.get(&attempt.job).and_then(|run| run.running.get(&attempt.number))
        {
            let latest = self.answered.entry(from).or_insert(running.since);
            *latest = running.since.max(*latest);
        }
        match message {
            TaskMessage::Finished { attempt, output } if attempt.term == context.term => {
                let waits = self.collects(context, from, attempt, &output);
                if !waits {
                    self.finished(context, from, attempt, output);
                }
            }
            TaskMessage::Failed { attempt, failure } if attempt.term == context.term => {
                self.failed(context, from, attempt, failure);
            }
            _ => {}
        }
    }

    fn finished(&mut self, context: &mut Context<'_>, from: NodeId, attempt: Attempt, output: TaskOutput) {
        let Some(run) = self.runs.get_mut(&attempt.job).filter(|run| !run.is_outdated(attempt)) else {
            return;
        };
        match run.validate(attempt.task, &output) {
            Some(Ok(())) => {
                if let TaskOutput::Counted { micros, .. } | TaskOutput::CountedPack { micros, .. } = output {
                    run.measure(
                        attempt.task,
                        from,
                        Duration::from_micros(micros),
                        &mut self.links,
                        context.now,
                    );
                    self.note_count(context, from, attempt, Duration::from_micros(micros));
                }
                self.receive(context, from, attempt, Report::Output(output));
            }
            Some(Err(reason)) => {
                self.failed(context, from, attempt, TaskFailure::Unable(reason.to_owned()));
            }
            None => {}
        }
    }

    /// Learns how fast a member counts, and which word tables it has now.
    fn note_count(&mut self, context: &Context<'_>, node: NodeId, attempt: Attempt, time: Duration) {
        let Some(run) = self.runs.get(&attempt.job).filter(|run| run.job.kind == JobKind::Words) else {
            return;
        };
        let Some(slice) = run.slice(attempt.task) else { return };
        if !time.is_zero() && slice.bytes >= limits::CHUNK_BYTES as u64 {
            self.processors.add(node, Speed { bytes: slice.bytes, time }, context.now);
        }

        if run.keeps_tables(context, attempt.task) && context.is_own_server(node) {
            for chunks in slice.places.chunks(if slice.is_pack { 1 } else { usize::MAX }) {
                let (text, first) = chunks[0];
                self.tables.note(
                    text,
                    run.job.options.mode,
                    first as usize..first as usize + chunks.len(),
                    node,
                );
            }
        }
    }

    /// Proposes the job's final command, which is retried until it is committed.
    fn end(&mut self, context: &mut Context<'_>, id: JobId, command: Command) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        run.committing = Some((context.now, command.clone()));
        run.waiting.clear();
        self.watch_at.get_or_insert(context.now + WATCH_INTERVAL);
        self.awake = true;
        context.submit(command, None);
    }

    fn failed(&mut self, context: &mut Context<'_>, from: NodeId, attempt: Attempt, failure: TaskFailure) {
        let Some(run) = self.runs.get_mut(&attempt.job) else { return };
        if run.running.get(&attempt.number).is_none_or(|at| at.node != from || at.task != attempt.task) {
            return;
        }
        if context.config.broken(Mutation::NoReassignment) {
            return;
        }
        self.awake = true;
        run.revoke(attempt.number);
        // Keep retrying while another member has space, or eviction can free some.
        let has_space = |place: &Place| !place.is_full && place.node != from;
        let is_there_more =
            results::can_make_way(context) || placement::places(context).iter().any(has_space);
        let may_retry = failure == TaskFailure::Full && is_there_more;
        let (mut blamed, mut failures) = (attempt.task, 1);
        let reason = match failure {
            TaskFailure::Impossible(reason) => {
                return self.receive(context, from, attempt, Report::Impossible(reason));
            }
            TaskFailure::Unable(reason) => reason,
            TaskFailure::Full => {
                "no member that tried has room: free some, or let another one join".to_owned()
            }
            TaskFailure::InputMissing(name) => {
                for task in run.tasks_of_partial(name) {
                    // Charge the failure to the counting task, not to the reducer.
                    (blamed, failures) = (task, run.lose_holder(task, None).into());
                }
                "a part of the text is with no member that is online".to_owned()
            }
        };
        run.states[blamed as usize].failures += failures;
        let failures = run.states[blamed as usize].failures;
        if run.cut.base.is_some()
            && run.range_of(blamed).is_some()
            && failures >= BASE_FAILURES_MAX
            && !may_retry
            && run.committing.is_none()
        {
            return self.restart(context, attempt.job);
        }
        let state = &mut run.states[attempt.task as usize];
        state.votes.unable(from);
        state.avoid = Some(from);
        state.not_before = context.now + (FAILURE_DELAY * failures).min(FAILURE_DELAY_MAX);
        self.watch_at.get_or_insert(context.now + FAILURE_DELAY);
        if failures > limits::TASK_FAILURES_MAX && !may_retry {
            self.end(context, attempt.job, Command::FailJob { id: attempt.job, reason });
        }
    }

    /// Handles stragglers: starts a backup attempt on an idle worker, and eventually revokes the original.
    pub fn tick(&mut self, context: &mut Context<'_>, map: &HolderMap) {
        if self.watch_at.is_none_or(|at| context.now < at) {
            return;
        }
        self.watch_at = (!self.runs.is_empty()).then_some(context.now + WATCH_INTERVAL);
        self.awake = true;
        if context.config.broken(Mutation::NoReassignment) {
            return;
        }
        self.silent.retain(|_, until| context.now < *until);
        self.drop_unresponsive(context);
        self.accuse_again(context);
        let mut workers = self.workers(context);
        let mut seconds = Vec::new();
        for run in self.runs.values_mut() {
            if let Some((at, command)) = &mut run.committing {
                if context.now.since(*at) >= COMMIT_RETRY_AFTER {
                    *at = context.now;
                    context.submit(command.clone(), None);
                }
                continue;
            }
            let slow: Vec<(u32, run::Running)> = (run.running.iter())
                .filter(|(_, at)| context.now.since(at.since) >= run.timeout_of(at))
                .map(|(number, at)| (*number, *at))
                .collect();
            for (number, at) in slow {
                let is_alone = run.has_one_attempt(at.task);
                // If the worker has answered later tasks, this answer was probably lost.
                let is_lost =
                    run.verify() > 1 && self.answered.get(&at.node).is_some_and(|since| *since > at.since);
                if is_lost || context.now.since(at.since) >= run.timeout_of(&at) * 3 {
                    run.revoke(number);
                    let state = &mut run.states[at.task as usize];
                    state.failures += 1;
                    // A lost answer says nothing about how long the task takes.
                    state.timeouts = state.timeouts.max(at.timeouts + u32::from(!is_lost));
                    state.avoid = Some(at.node);
                    run.reassigned += 1;
                    self.awake = true;
                } else if run.verify() > 1 {
                    if !at.slow {
                        self.silent.insert(at.node, context.now + SILENCE);
                    }
                    run.running.entry(number).and_modify(|running| running.slow = true);
                    run.refresh(at.task);
                } else if is_alone {
                    seconds.push((run.job.id, at.task));
                }
            }
        }
        for (id, task) in seconds {
            let Some(run) = self.runs.get(&id) else { continue };
            if run.range_of(task).is_some() {
                if let Some(node) = assignment::reducer(run, map, &workers, task, self.ranges_at_once(run)) {
                    self.give_reduce(context, map, id, task, node);
                }
            } else if let Some(node) = assignment::second(run, map, &workers, task) {
                self.give(context, map, &mut workers, id, task, node);
            }
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        self.watch_at
    }

    /// Whether a running job has ranges that were copied to other voters than the current ones.
    pub fn has_ranges_on_former_voters(&self, context: &Context<'_>) -> bool {
        let mut voters = self.runs.values().filter_map(|run| run.copied_to.as_ref());
        voters.any(|voters| *voters != context.membership.voters)
    }

    /// A job's reduced ranges and total ranges.
    #[cfg(test)]
    pub fn ranges_done(&self, job: JobId) -> Option<(usize, usize)> {
        let reduction = &self.runs.get(&job)?.reduction;
        Some((reduction.ranges().len() - reduction.missing().count(), reduction.ranges().len()))
    }

    pub fn progress(&self) -> Vec<JobProgress> {
        self.runs.values().map(Run::progress).collect()
    }
}

fn start(run: &mut Run, context: &Context<'_>, task: u32, node: NodeId, fetches: u64) -> Attempt {
    let number = run.start(task, node, fetches, context.now);
    Attempt { job: run.job.id, task, number, term: context.term }
}

fn assignment_of(
    attempt: Attempt,
    function: Function,
    inputs: Vec<BlockName>,
    sources: Vec<Vec<NodeId>>,
    has_shortcuts: bool,
) -> TaskMessage {
    if has_shortcuts {
        TaskMessage::AssignWithShortcuts { attempt, function, inputs, sources }
    } else {
        TaskMessage::Assign { attempt, function, inputs, sources }
    }
}

fn share_of(context: &Context<'_>, node: NodeId) -> WorkerShare {
    let profile = context.profile_of(node);
    let name = profile.map(|profile| profile.name.clone()).unwrap_or_default();
    let mut members = context.peers.iter().chain([(&context.me, context.profile)]);
    let is_shared =
        !name.is_empty() && members.any(|(other, profile)| *other != node && profile.name == name);
    WorkerShare {
        node,
        name: crate::naming::distinct(node, name, is_shared),
        kind: profile.map_or(Kind::Server, |profile| profile.kind),
        bytes: 0,
        tasks: 0,
    }
}

impl Scheduler {
    /// Requeues the member's running tasks, and the finished ones whose only partial it held.
    pub fn peer_left(&mut self, context: &mut Context<'_>, node: NodeId) {
        if context.config.broken(Mutation::NoReassignment) {
            return;
        }
        for run in self.runs.values_mut() {
            let lost: Vec<u32> = (run.running.iter())
                .filter(|(_, running)| running.node == node)
                .map(|(number, _)| *number)
                .collect();
            let mut tasks = lost.into_iter().filter_map(|number| run.revoke(number)).count() as u32;
            if run.committing.is_none() {
                tasks += (0..run.counting_tasks()).filter(|task| run.lose_holder(*task, Some(node))).count()
                    as u32;
            }
            if tasks > 0 {
                run.reassigned += tasks;
                self.awake = true;
                let what = What::TasksReassigned { job: run.job.id, node, tasks };
                context.event(Event::Happened(Happening { at: context.now, what }));
            }
        }
    }

    /// Fails the jobs that need lost blocks, unless a cached partial covers them.
    pub fn fail_jobs_with_lost_input(
        &mut self,
        context: &mut Context<'_>,
        map: &HolderMap,
        losses: &LossDetector,
    ) {
        if !losses.any_lost() {
            return;
        }
        let lost_text = |run: &Run| {
            let is_counted = |task| {
                let mut holders = map.holders(Manifest::Partials(run.job.id), task);
                holders.any(|node| context.is_online(node))
            };
            let lost_input = |&task: &u32| {
                let places = &run.slice(task)?.places;
                let lost = places.iter().find(|(document, index)| losses.is_lost(*document, *index));
                lost.filter(|_| !is_counted(task)).map(|(document, _)| *document)
            };
            run.waiting.iter().filter(|_| run.committing.is_none()).find_map(lost_input)
        };
        let over: Vec<_> = self.runs.iter().filter_map(|(id, run)| Some((*id, lost_text(run)?))).collect();
        for (id, document) in over {
            // `Job::shown` puts the name in its place.
            let reason = format!(
                "parts of the text \"{document}\" are lost: no member has them any more. Add it again, or delete it"
            );
            self.end(context, id, Command::FailJob { id, reason });
        }
    }

    /// Treats unresponsive members as disconnected. Only the leader detects them, so it also cancels the reducers that
    /// would wait for their partials.
    fn drop_unresponsive(&mut self, context: &mut Context<'_>) {
        self.given_up.retain(|node| context.unresponsive.contains(node));
        for node in context.unresponsive {
            if context.is_online(*node) && self.given_up.insert(*node) {
                self.peer_left(context, *node);
                let shaken =
                    self.runs.values_mut().filter(|run| run.committing.is_none() && !run.is_counted());
                let over: Vec<_> = shaken.map(|run| (run.job.id, run.end_reducing())).collect();
                over.into_iter().for_each(|(id, attempts)| self.cancel(context, id, attempts));
            }
        }
    }
}
