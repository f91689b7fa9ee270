//! The second half of a job: assigns the ranges of its table to reducers, and commits the result.

use super::assignment::{self, Workers};
use super::run::Run;
use super::{Scheduler, assignment_of, start};
use crate::compute::{Function, Reduced};
use crate::context::Context;
use crate::data::blocks::holdings::HolderMap;
use crate::state_machine::{Command, Stamped};
use crate::wire::peer::Manifest;
use base::ids::{JobId, NodeId};
use base::limits;

/// Up to this many partials, a member may reduce two ranges at once.
const FEW_TASKS: u32 = 1024;

impl Scheduler {
    pub(super) fn reduce(&mut self, context: &mut Context<'_>, map: &HolderMap, workers: &Workers) {
        let threads =
            workers.values().filter(|worker| !worker.shares_link()).map(|worker| worker.threads).sum();
        let mut ready = Vec::new();
        for run in self.runs.values_mut().filter(|run| run.is_counted() && run.committing.is_none()) {
            run.cut_ranges(range_bytes(run, threads, context.config.range_bytes), threads);
            ready.extend(run.open_ranges(context.now).into_iter().map(|task| (run.job.id, task)));
        }
        for (id, task) in ready {
            while let Some(run) = self.runs.get(&id).filter(|run| run.needs(task))
                && let Some(node) = assignment::reducer(run, map, workers, task, self.ranges_at_once(run))
            {
                self.give_reduce(context, map, id, task, node);
            }
        }
    }

    /// Concurrent ranges per reducer. Two overlap merging with replication, but each keeps a segment of every partial in
    /// memory and delays other jobs.
    pub(super) fn ranges_at_once(&self, run: &Run) -> u32 {
        if self.runs.len() == 1 && run.counting_tasks() <= FEW_TASKS { 2 } else { 1 }
    }

    pub(super) fn give_reduce(
        &mut self,
        context: &Context<'_>,
        map: &HolderMap,
        id: JobId,
        task: u32,
        node: NodeId,
    ) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        let Some(range) = run.range_of(task).and_then(|range| run.reduction.ranges().get(range)) else {
            return;
        };
        let function = Function::reduce(run.job.kind, run.job.options, run.cut.groups.clone(), range.clone());
        let (mut inputs, mut sources) = run.partials(node);
        if let Some(base) = &run.cut.base {
            for (index, name) in base.blocks_for(range) {
                inputs.push(name);
                sources.push(
                    map.holders(Manifest::Table(base.job), index).filter(|holder| *holder != node).collect(),
                );
            }
        }

        run.reducers.insert(node);
        let has_shortcuts = run.has_shortcuts();
        let attempt = start(run, context, task, node, 0);
        self.order(context, node, assignment_of(attempt, function, inputs, sources, has_shortcuts));
    }

    pub(super) fn reduced(&mut self, context: &mut Context<'_>, id: JobId, task: u32, reduced: Reduced) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        let is_whole = run.range_of(task).is_some_and(|range| run.reduction.finish(range, reduced));
        run.copied_to.get_or_insert_with(|| context.membership.voters.clone());
        let needless = run.end_attempts(task);
        self.cancel(context, id, needless);
        if is_whole {
            self.commit(context, id);
        }
    }

    fn commit(&mut self, context: &mut Context<'_>, id: JobId) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        let at = context.clock.stamp(context.now);
        let micros = at.since(run.job.submitted_at).as_micros() as u64;
        let result = Box::new(run.result(micros));
        let command = Command::FinishJob { id, result };
        let stamped = Stamped { at, by: context.me, command };
        let command = match stamped.encode().len() {
            fits if fits <= limits::COMMAND_BYTES_MAX => stamped.command,
            _ => Command::FailJob {
                id,
                reason: "the result is too large for the log: ask for fewer top words, or count fewer texts at a time".into(),
            },
        };
        self.end(context, id, command);
    }
}

/// The partials per range. With excerpts, smaller ranges move no more bytes, and let all servers merge.
fn range_bytes(run: &Run, threads: u32, bytes_max: u64) -> u64 {
    if !run.has_shortcuts() || threads <= 1 {
        return bytes_max;
    }
    // The excerpts of one holder have to fit into a message.
    run.reduction.partial_bytes().div_ceil(threads.into()).clamp(bytes_max / 4, bytes_max / 2)
}
