//! Verified counting: several members run each task, and the majority's result is accepted.
//!
//! Tasks are deterministic, so an outvoted member is faulty. It is quarantined through the log and gets no more tasks.
//! See `docs/verified-counting.md` for the threat model.

use super::assignment::Workers;
use super::run::{Run, Running, TaskState};
use super::{Scheduler, share_of};
use crate::compute::TaskOutput;
use crate::config::Mutation;
use crate::context::Context;
use crate::state_machine::Command;
use crate::wire::peer::{Attempt, TaskMessage};
use base::codec;
use base::ids::{Hash, JobId, NodeId};
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet};

/// How long a disagreement waits for a tie-breaker to connect.
const DISAGREEMENT_TIMEOUT: Duration = Duration::from_secs(30);

/// The longer timeout while possible tie-breakers are connected but unresponsive; they are asked again.
const UNANSWERED_TIMEOUT: Duration = Duration::from_secs(90);

/// After this many failures at a task, a member's vote is no longer awaited.
const UNABLE_MAX: u32 = 3;

/// An uncommitted quarantine is proposed again after this time.
const ACCUSE_AGAIN_AFTER: Duration = Duration::from_secs(5);

/// A member's result for a task.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Report {
    Output(TaskOutput),
    /// The task fails deterministically. This claim needs a majority too.
    Impossible(String),
}

/// The votes about one task.
#[derive(Clone, Debug, Default)]
pub(super) struct ResultVotes {
    asked: BTreeSet<NodeId>,
    cast: BTreeMap<NodeId, Vote>,
    reports: BTreeMap<Hash, Report>,
    agreed: Option<Hash>,
    unable: BTreeMap<NodeId, u32>,
    /// Since when the votes have differed with no tie-breaker available.
    stuck_since: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Vote {
    digest: Hash,
    domain: u64,
}

impl Report {
    fn digest(&self) -> Hash {
        let (mut output, reason) = match self {
            Report::Output(output) => (Some(output.clone()), ""),
            Report::Impossible(reason) => (None, reason.as_str()),
        };
        if let Some(TaskOutput::Counted { micros, .. } | TaskOutput::CountedPack { micros, .. }) = &mut output
        {
            *micros = 0;
        }
        Hash::of(&codec::encode(0, &(output, reason)))
    }
}

impl ResultVotes {
    pub fn ask(&mut self, node: NodeId) {
        self.asked.insert(node);
    }

    pub fn is_agreed(&self) -> bool {
        self.agreed.is_some()
    }

    /// Whether the member has voted and the task is still undecided.
    pub fn has_voted(&self, node: NodeId) -> bool {
        !self.is_agreed() && self.cast.contains_key(&node)
    }

    /// The failure domains that have voted on an undecided task.
    pub fn domains(&self) -> impl Iterator<Item = u64> {
        let open = if self.is_agreed() { None } else { Some(&self.cast) };
        open.into_iter().flatten().map(|(_, vote)| vote.domain)
    }

    /// How many more votes are wanted.
    pub fn lacking(&self, verify: usize) -> usize {
        self.wanted(verify).saturating_sub(self.cast.len())
    }

    /// On disagreement, collect enough votes to outvote all of the first `verify` members.
    fn wanted(&self, verify: usize) -> usize {
        if self.is_contested() { 2 * verify + 1 } else { verify }
    }

    fn is_contested(&self) -> bool {
        let mut digests = self.cast.values().map(|vote| vote.digest);
        let first = digests.next();
        digests.any(|digest| Some(digest) != first)
    }

    pub fn unable(&mut self, node: NodeId) {
        *self.unable.entry(node).or_default() += 1;
    }

    /// Whether this member may still vote.
    fn is_awaited(&self, node: NodeId) -> bool {
        !self.cast.contains_key(&node) && self.unable.get(&node).is_none_or(|times| *times < UNABLE_MAX)
    }

    /// Records a vote. Returns false if the member was not asked.
    fn receive(&mut self, node: NodeId, domain: u64, report: Report) -> bool {
        let digest = report.digest();
        let is_asked = self.asked.contains(&node);
        if is_asked {
            self.cast.insert(node, Vote { digest, domain });
            self.stuck_since = None;
            self.reports.entry(digest).or_insert(report);
        }
        is_asked
    }

    /// Returns the majority's result when it is first decided. `others`: the number of members that may still vote.
    fn settle(&mut self, verify: usize, others: usize, is_believed: bool) -> Option<Report> {
        if self.is_agreed() {
            return None;
        }
        let mut counts: BTreeMap<Hash, usize> = BTreeMap::new();
        self.cast.values().for_each(|vote| *counts.entry(vote.digest).or_default() += 1);
        let (digest, most) = counts.into_iter().max_by_key(|(_, cast)| *cast)?;
        let heard = self.cast.len();
        let in_the_end = self.wanted(verify).min(heard + others).max(heard);
        let is_decided = if most == heard { heard == in_the_end } else { most * 2 > in_the_end };
        if !(is_believed || is_decided && most >= majority(verify)) {
            return None;
        }
        self.agreed = Some(digest);
        self.reports.retain(|other, _| *other == digest);
        self.reports.get(&digest).cloned()
    }

    /// Whether a disagreement has timed out without a tie-breaker.
    fn is_deadlocked(&mut self, verify: usize, others: Others, now: Time) -> bool {
        if self.is_agreed() || !self.is_contested() {
            self.stuck_since = None;
            return false;
        }
        let has_all = self.lacking(verify) == 0;
        if others.answering == 0 || has_all {
            self.stuck_since.get_or_insert(now);
        }
        // Asking a member again does not reset the timer.
        let is_awaited = others.answering + others.silent > 0 && !has_all;
        let timeout = if is_awaited { UNANSWERED_TIMEOUT } else { DISAGREEMENT_TIMEOUT };
        self.stuck_since.is_some_and(|since| now.since(since) >= timeout)
    }

    /// The members that voted for the accepted result.
    fn supporters(&self) -> impl Iterator<Item = NodeId> {
        self.cast.iter().filter(|(_, vote)| Some(vote.digest) == self.agreed).map(|(node, _)| *node)
    }

    fn outvoted(&self) -> Vec<NodeId> {
        let others = self.cast.iter().filter(|(_, vote)| Some(vote.digest) != self.agreed);
        if self.is_agreed() { others.map(|(node, _)| *node).collect() } else { Vec::new() }
    }

    /// Discards a member's vote. Returns whether the accepted result lost its majority.
    fn discard_work_of(&mut self, node: NodeId, verify: usize) -> bool {
        let had_voted = self.cast.remove(&node).is_some();
        let is_invalidated = had_voted && self.is_agreed() && self.supporters().count() < majority(verify);
        if is_invalidated {
            self.agreed = None;
        }
        is_invalidated
    }

    /// Handles the loss of the partial. Without verification, a different result is acceptable next time.
    pub fn lost(&mut self, verify: usize) {
        if verify == 1 {
            let asked = std::mem::take(&mut self.asked);
            *self = ResultVotes { asked, ..ResultVotes::default() };
        }
    }
}

/// The members that may still vote on a task.
#[derive(Clone, Copy, Debug)]
struct Others {
    answering: usize,
    /// Currently skipped as stragglers.
    silent: usize,
}

/// The minimum number of matching votes, however many members are offline.
fn majority(verify: usize) -> usize {
    verify / 2 + 1
}

impl Run {
    /// The number of members that run each task.
    pub fn verify(&self) -> usize {
        usize::from(self.job.options.verify.max(1))
    }

    /// Whether this task needs another worker.
    pub fn needs(&self, task: u32) -> bool {
        let state = &self.states[task as usize];
        let under_way = self.running.values().filter(|running| running.task == task && !running.slow).count();
        match state.votes.is_agreed() {
            true => task < self.counting_tasks() && state.holders.is_empty() && under_way == 0,
            false => state.votes.lacking(self.verify()) > under_way,
        }
    }

    /// The tasks that have votes but no accepted result.
    fn undecided(&self) -> Vec<u32> {
        let heard = |(_, state): &(u32, &TaskState)| !state.votes.is_agreed() && !state.votes.cast.is_empty();
        (0..).zip(&self.states).filter(heard).map(|(task, _)| task).collect()
    }

    fn others(&self, task: u32, workers: &Workers) -> Others {
        let votes = &self.states[task as usize].votes;
        let awaited = workers.iter().filter(|(node, worker)| self.admits(worker) && votes.is_awaited(**node));
        let (silent, answering): (Vec<_>, Vec<_>) = awaited.partition(|(_, worker)| worker.stuck);
        Others { answering: answering.len(), silent: silent.len() }
    }

    /// Discards a member's votes and partials. Returns the attempts to cancel.
    fn discard_work_of(&mut self, node: NodeId) -> Vec<(u32, Running)> {
        let of_node = self.running.iter().filter(|(_, running)| running.node == node);
        let mut over: Vec<(u32, Running)> = of_node.map(|(number, at)| (*number, *at)).collect();
        for (number, _) in &over {
            self.revoke(*number);
        }
        let (verify, counting) = (self.verify(), self.counting_tasks());
        let mut is_invalidated = false;
        for task in 0..self.states.len() as u32 {
            if self.states[task as usize].votes.discard_work_of(node, verify) {
                self.reopen(task);
                is_invalidated |= task < counting;
            } else if task < counting {
                self.lose_holder(task, Some(node));
            }
            self.refresh(task);
        }
        if is_invalidated {
            over.extend(self.reduce_again());
        }
        over
    }
}

impl Scheduler {
    /// Handles a member's result for a task.
    pub(super) fn receive(
        &mut self,
        context: &mut Context<'_>,
        from: NodeId,
        attempt: Attempt,
        report: Report,
    ) {
        let Some(run) = self.runs.get_mut(&attempt.job).filter(|run| run.committing.is_none()) else {
            return;
        };
        let Some(state) = run.states.get_mut(attempt.task as usize) else { return };
        let Some(domain) = context.profile_of(from).map(|profile| profile.domain) else { return };
        if self.accused.contains_key(&from) || !state.votes.receive(from, domain, report) {
            return;
        }
        self.awake = true;
        run.answered(attempt.task, from, context.now);
        let is_verified = run.verify() > 1;
        if run.states[attempt.task as usize].votes.supporters().any(|node| node == from) {
            self.count_in(context, attempt.job, attempt.task);
        }
        let workers = if is_verified { self.workers(context) } else { Workers::new() };
        self.settle(context, attempt.job, attempt.task, &workers);
    }

    /// Re-evaluates undecided tasks, since awaited members may have disconnected.
    pub(super) fn settle_all(&mut self, context: &mut Context<'_>, workers: &Workers) {
        let verified = self.runs.values().filter(|run| run.verify() > 1 && run.committing.is_none());
        let undecided: Vec<(JobId, Vec<u32>)> = verified.map(|run| (run.job.id, run.undecided())).collect();
        for (id, tasks) in undecided {
            tasks.into_iter().for_each(|task| self.settle(context, id, task, workers));
        }
        for run in self.runs.values_mut() {
            let admitted = workers.values().filter(|worker| run.admits(worker)).count();
            run.lacking = majority(run.verify()).saturating_sub(admitted) as u32;
        }
    }

    fn settle(&mut self, context: &mut Context<'_>, id: JobId, task: u32, workers: &Workers) {
        // Settling another task may have reset the ranges and removed this one.
        let is_open = |run: &&mut Run| run.committing.is_none() && (task as usize) < run.states.len();
        let Some(run) = self.runs.get_mut(&id).filter(is_open) else { return };
        let (verify, others) = (run.verify(), run.others(task, workers));
        let votes = &mut run.states[task as usize].votes;
        let is_believed = context.config.broken(Mutation::FirstOpinionIsBelieved);
        if votes.is_deadlocked(verify, others, context.now) {
            let reason = "the members disagree about a part of the text, and no other member is available to recount it";
            return self.end(context, id, Command::FailJob { id, reason: reason.to_owned() });
        }
        let mut agreed = votes.settle(verify, others.answering, is_believed);
        let outvoted = if verify > 1 && !is_believed { votes.outvoted() } else { Vec::new() };
        run.refresh(task);
        outvoted.into_iter().for_each(|node| self.accuse(context, node, id));
        if let Some(Report::Output(TaskOutput::CountedPack { documents, .. })) = &mut agreed
            && let Some(run) = self.runs.get_mut(&id)
        {
            run.states[task as usize].documents = std::mem::take(documents);
        }
        if let Some(Report::Output(
            TaskOutput::Counted { input_bytes, .. } | TaskOutput::CountedPack { input_bytes, .. },
        )) = &agreed
            && let Some(run) = self.runs.get_mut(&id)
        {
            run.states[task as usize].input_bytes = *input_bytes;
        }
        match agreed {
            None => {}
            Some(Report::Impossible(reason)) => self.end(context, id, Command::FailJob { id, reason }),
            Some(Report::Output(
                TaskOutput::Counted { digest, partial_bytes, landmarks, .. }
                | TaskOutput::CountedPack { digest, partial_bytes, landmarks, .. },
            )) => {
                if let Some(run) = self.runs.get_mut(&id) {
                    run.reduction.note(task, partial_bytes, landmarks);
                    run.states[task as usize].partial = Some(digest);
                }
                self.count_in(context, id, task);
            }
            Some(Report::Output(TaskOutput::Reduced(reduced))) => self.reduced(context, id, task, *reduced),
        }
    }

    /// Records the online supporters of the accepted result as holders of its partial.
    fn count_in(&mut self, context: &Context<'_>, id: JobId, task: u32) {
        let Some(run) = self.runs.get_mut(&id).filter(|run| task < run.counting_tasks()) else { return };
        let here = run.states[task as usize].votes.supporters().filter(|node| context.is_online(*node));
        let here: Vec<NodeId> = here.collect();
        let Some(first) = here.first() else { return };
        let needless = run.counted(task, &here, share_of(context, *first));
        self.cancel(context, id, needless);
    }

    pub(super) fn cancel(&mut self, context: &Context<'_>, job: JobId, attempts: Vec<(u32, Running)>) {
        for (number, Running { task, node, .. }) in attempts {
            let attempt = Attempt { job, task, number, term: context.term };
            self.outbox.push((node, TaskMessage::Cancel { attempt }));
        }
    }

    /// Proposes to quarantine an outvoted member, and discards its work in all jobs immediately.
    fn accuse(&mut self, context: &mut Context<'_>, node: NodeId, job: JobId) {
        if self.accused.contains_key(&node) || context.state.quarantined.contains(node) {
            return;
        }
        self.accused.insert(node, (job, context.now));
        context.submit(Command::Quarantine { node, job }, None);
        self.discard_work_of(context, node);
    }

    /// Handles a committed quarantine.
    pub fn quarantined(&mut self, context: &Context<'_>, node: NodeId) {
        self.accused.remove(&node);
        self.discard_work_of(context, node);
    }

    fn discard_work_of(&mut self, context: &Context<'_>, node: NodeId) {
        self.awake = true;
        // It may have spoilt a result that these jobs build on.
        let based = self.runs.values().filter(|run| run.cut.base.is_some() && run.committing.is_none());
        for id in based.map(|run| run.job.id).collect::<Vec<_>>() {
            self.restart(context, id);
        }

        let open = self.runs.values_mut().filter(|run| run.committing.is_none());
        let over: Vec<_> = open.map(|run| (run.job.id, run.discard_work_of(node))).collect();
        over.into_iter().for_each(|(id, attempts)| self.cancel(context, id, attempts));
    }

    pub(super) fn accuse_again(&mut self, context: &mut Context<'_>) {
        for (node, (job, at)) in &mut self.accused {
            if context.now.since(*at) >= ACCUSE_AGAIN_AFTER {
                *at = context.now;
                context.submit(Command::Quarantine { node: *node, job: *job }, None);
            }
        }
    }
}
