//! Verified counting: several members do each task, and are believed when most of them come to the same.
//!
//! What an honest member comes to is determined by the task, so whoever is outvoted counted wrong: it is named in the log and
//! gets no more tasks. See [what that protects against](../../../../docs/verified-counting.md).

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

/// Members come back: those who disagree are given so long to find somebody who decides it.
const DISAGREEMENT_TIMEOUT: Duration = Duration::from_secs(30);

/// The same while members are connected that could decide it, and have not answered for a while: they are asked again.
const UNANSWERED_TIMEOUT: Duration = Duration::from_secs(90);

/// Who was unable to do a task so often is not waited for, if the others are enough.
const UNABLE_MAX: u32 = 3;

/// An accusation that the log has not taken in for so long is handed to it again.
const ACCUSE_AGAIN_AFTER: Duration = Duration::from_secs(5);

/// What a member says that a task comes to.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Report {
    Output(TaskOutput),
    /// Nobody can do it. One member alone is not believed that, either.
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
    /// Since when there are several votes, and nobody is left who could decide between them.
    stuck_since: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Vote {
    digest: Hash,
    domain: u64,
}

impl Report {
    fn digest(&self) -> Hash {
        let (output, reason) = match self {
            Report::Output(TaskOutput::Counted { digest, partial_bytes, input_bytes, landmarks, .. }) => {
                let (digest, landmarks) = (*digest, landmarks.clone());
                let (partial_bytes, input_bytes) = (*partial_bytes, *input_bytes);
                // How long it took is everybody's own.
                (Some(TaskOutput::Counted { digest, partial_bytes, input_bytes, micros: 0, landmarks }), "")
            }
            Report::Output(output) => (Some(output.clone()), ""),
            Report::Impossible(reason) => (None, reason.as_str()),
        };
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

    /// Whose opinion is known and still matters.
    pub fn has_voted(&self, node: NodeId) -> bool {
        !self.is_agreed() && self.cast.contains_key(&node)
    }

    /// Failure domains that have been heard.
    pub fn domains(&self) -> impl Iterator<Item = u64> {
        let open = if self.is_agreed() { None } else { Some(&self.cast) };
        open.into_iter().flatten().map(|(_, vote)| vote.domain)
    }

    /// How many more votes are wanted.
    pub fn lacking(&self, verify: usize) -> usize {
        self.wanted(verify).saturating_sub(self.cast.len())
    }

    /// Where they differ, so many are heard that all who were to be asked at first could be wrong, and still lose.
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

    /// Whether this member may still have something to say.
    fn is_awaited(&self, node: NodeId) -> bool {
        !self.cast.contains_key(&node) && self.unable.get(&node).is_none_or(|times| *times < UNABLE_MAX)
    }

    /// Who was not asked has no opinion.
    fn hear(&mut self, node: NodeId, domain: u64, report: Report) -> bool {
        let digest = report.digest();
        let is_asked = self.asked.contains(&node);
        if is_asked {
            self.cast.insert(node, Vote { digest, domain });
            self.stuck_since = None;
            self.reports.entry(digest).or_insert(report);
        }
        is_asked
    }

    /// What most agree on, as soon as they do. `others` might still be heard.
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

    /// Whether there are several votes, and have been for long without anybody who could decide between them.
    fn is_hopeless(&mut self, verify: usize, others: Others, now: Time) -> bool {
        if self.is_agreed() || !self.is_contested() {
            self.stuck_since = None;
            return false;
        }
        let has_all = self.lacking(verify) == 0;
        if others.answering == 0 || has_all {
            self.stuck_since.get_or_insert(now);
        }
        // Being asked again is no answer.
        let is_awaited = others.answering + others.silent > 0 && !has_all;
        let timeout = if is_awaited { UNANSWERED_TIMEOUT } else { DISAGREEMENT_TIMEOUT };
        self.stuck_since.is_some_and(|since| now.since(since) >= timeout)
    }

    /// Those whose opinion is the agreed one.
    fn supporters(&self) -> impl Iterator<Item = NodeId> {
        self.cast.iter().filter(|(_, vote)| Some(vote.digest) == self.agreed).map(|(node, _)| *node)
    }

    /// Those who were outvoted.
    fn outvoted(&self) -> Vec<NodeId> {
        let others = self.cast.iter().filter(|(_, vote)| Some(vote.digest) != self.agreed);
        if self.is_agreed() { others.map(|(node, _)| *node).collect() } else { Vec::new() }
    }

    /// A member is not believed any more. Whether what was agreed on has too few others behind it now.
    fn disown(&mut self, node: NodeId, verify: usize) -> bool {
        let had_voted = self.cast.remove(&node).is_some();
        let is_shaken = had_voted && self.is_agreed() && self.supporters().count() < majority(verify);
        if is_shaken {
            self.agreed = None;
        }
        is_shaken
    }

    /// Nobody has the outcome any more. Where one member is enough, any other may find another.
    pub fn lost(&mut self, verify: usize) {
        if verify == 1 {
            let asked = std::mem::take(&mut self.asked);
            *self = ResultVotes { asked, ..ResultVotes::default() };
        }
    }
}

/// Members that may still have something to say about a task.
#[derive(Clone, Copy, Debug)]
struct Others {
    answering: usize,
    /// Nobody waits for them at present.
    silent: usize,
}

/// Of so many that were to be asked. Fewer do not decide, whoever is away.
fn majority(verify: usize) -> usize {
    verify / 2 + 1
}

impl Run {
    /// Members that do each task.
    pub fn verify(&self) -> usize {
        usize::from(self.job.options.verify.max(1))
    }

    /// Whether somebody else has to be asked about this task.
    pub fn needs(&self, task: u32) -> bool {
        let state = &self.states[task as usize];
        let under_way = self.running.values().filter(|running| running.task == task && !running.slow).count();
        match state.votes.is_agreed() {
            true => task < self.counting_tasks() && state.holders.is_empty() && under_way == 0,
            false => state.votes.lacking(self.verify()) > under_way,
        }
    }

    /// Tasks that members have said something about, and that are not agreed on.
    fn undecided(&self) -> Vec<u32> {
        let heard = |(_, state): &(u32, &TaskState)| !state.votes.is_agreed() && !state.votes.cast.is_empty();
        (0..).zip(&self.states).filter(heard).map(|(task, _)| task).collect()
    }

    fn others(&self, task: u32, workers: &Workers) -> Others {
        let votes = &self.states[task as usize].votes;
        let awaited = workers.iter().filter(|(node, worker)| worker.is_trusted && votes.is_awaited(**node));
        let (silent, answering): (Vec<_>, Vec<_>) = awaited.partition(|(_, worker)| worker.stuck);
        Others { answering: answering.len(), silent: silent.len() }
    }

    /// What this member did is not used any more. Returns the attempts that are over with that.
    fn disown(&mut self, node: NodeId) -> Vec<(u32, Running)> {
        let of_node = self.running.iter().filter(|(_, running)| running.node == node);
        let mut over: Vec<(u32, Running)> = of_node.map(|(number, at)| (*number, *at)).collect();
        for (number, _) in &over {
            self.take_back(*number);
        }
        let (verify, counting) = (self.verify(), self.counting_tasks());
        let mut is_shaken = false;
        for task in 0..self.states.len() as u32 {
            if self.states[task as usize].votes.disown(node, verify) {
                self.reopen(task);
                is_shaken |= task < counting;
            } else if task < counting {
                self.lose_holder(task, Some(node));
            }
            self.refresh(task);
        }
        if is_shaken {
            over.extend(self.reduce_again());
        }
        over
    }
}

impl Scheduler {
    /// A member says what a task comes to.
    pub(super) fn hear(&mut self, context: &mut Context<'_>, from: NodeId, attempt: Attempt, report: Report) {
        let Some(run) = self.runs.get_mut(&attempt.job).filter(|run| run.committing.is_none()) else {
            return;
        };
        let Some(state) = run.states.get_mut(attempt.task as usize) else { return };
        let domain = if from == context.me { Some(context.profile) } else { context.peers.get(&from) };
        let Some(domain) = domain.map(|profile| profile.domain) else { return };
        if self.accused.contains_key(&from) || !state.votes.hear(from, domain, report) {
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

    /// Looks whether those who were heard are enough now: who might have been heard besides them may be gone.
    pub(super) fn settle_all(&mut self, context: &mut Context<'_>, workers: &Workers) {
        let verified = self.runs.values().filter(|run| run.verify() > 1 && run.committing.is_none());
        let undecided: Vec<(JobId, Vec<u32>)> = verified.map(|run| (run.job.id, run.undecided())).collect();
        for (id, tasks) in undecided {
            tasks.into_iter().for_each(|task| self.settle(context, id, task, workers));
        }
        for run in self.runs.values_mut() {
            run.lacking = (majority(run.verify()) as u32)
                .saturating_sub(workers.values().filter(|worker| worker.is_trusted).count() as u32);
        }
    }

    fn settle(&mut self, context: &mut Context<'_>, id: JobId, task: u32, workers: &Workers) {
        // Settling another task may have led to other ranges: this one is no more then.
        let is_open = |run: &&mut Run| run.committing.is_none() && (task as usize) < run.states.len();
        let Some(run) = self.runs.get_mut(&id).filter(is_open) else { return };
        let (verify, others) = (run.verify(), run.others(task, workers));
        let votes = &mut run.states[task as usize].votes;
        let is_believed = context.config.broken(Mutation::FirstOpinionIsBelieved);
        if votes.is_hopeless(verify, others, context.now) {
            let reason = "the members do not agree about a part of the text, and nobody is left to decide it";
            return self.end(context, id, Command::FailJob { id, reason: reason.to_owned() });
        }
        let agreed = votes.settle(verify, others.answering, is_believed);
        let outvoted = if verify > 1 && !is_believed { votes.outvoted() } else { Vec::new() };
        run.refresh(task);
        outvoted.into_iter().for_each(|node| self.accuse(context, node, id));
        match agreed {
            None => {}
            Some(Report::Impossible(reason)) => self.end(context, id, Command::FailJob { id, reason }),
            Some(Report::Output(TaskOutput::Counted { digest, partial_bytes, landmarks, .. })) => {
                if let Some(run) = self.runs.get_mut(&id) {
                    run.reduction.note(task, partial_bytes, landmarks);
                    run.states[task as usize].partial = Some(digest);
                }
                self.count_in(context, id, task);
            }
            Some(Report::Output(TaskOutput::Reduced(reduced))) => self.reduced(context, id, task, *reduced),
        }
    }

    /// All whose opinion is the agreed one, and who are there, hold its partial.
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

    /// A member was outvoted: from now on nothing that it did or does counts, in any job.
    fn accuse(&mut self, context: &mut Context<'_>, node: NodeId, job: JobId) {
        if self.accused.contains_key(&node) || context.state.quarantined.contains(node) {
            return;
        }
        self.accused.insert(node, (job, context.now));
        context.submit(Command::Quarantine { node, job }, None);
        self.disown(context, node);
    }

    /// It is in the log that this member counted wrong.
    pub fn quarantined(&mut self, context: &Context<'_>, node: NodeId) {
        self.accused.remove(&node);
        self.disown(context, node);
    }

    fn disown(&mut self, context: &Context<'_>, node: NodeId) {
        self.awake = true;
        let open = self.runs.values_mut().filter(|run| run.committing.is_none());
        let over: Vec<_> = open.map(|run| (run.job.id, run.disown(node))).collect();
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
