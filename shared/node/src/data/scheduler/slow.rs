//! Slow jobs, which people start in order to watch a cluster work. No text is large enough for that on every machine, so the leader
//! hands out the tasks at intervals, to each member in turn. The tasks themselves run as in any other job.

use super::run::Run;
use crate::context::Context;
use crate::data::blocks::placement::Rank;
use base::ids::NodeId;
use base::time::{Duration, Time};
use std::cmp::Reverse;

/// Long enough to find the leader and stop it.
const DURATION: Duration = Duration::from_secs(25);

/// Spreads the tasks over the time since the job was submitted, so that a new leader keeps the schedule.
pub(super) fn delay_tasks(run: &mut Run, context: &Context<'_>) {
    let interval = DURATION / run.counting_tasks().max(1);
    let stamp = context.clock.stamp(context.now);
    for (task, state) in (0..).zip(&mut run.states) {
        let due = run.job.submitted_at + interval * task;
        if due > stamp {
            state.not_before = context.clock.own(due, context.now);
        }
    }
}

/// Ranks a worker, higher is better: it has counted the task for an earlier leader, it has had fewer tasks, it is a tab. Tabs
/// come first because people close them, and then have tasks to lose.
pub(super) fn turn(
    run: &Run,
    task: u32,
    node: NodeId,
    rank: Rank,
    is_cached: bool,
) -> (bool, Reverse<u32>, Rank) {
    // Otherwise the cache of an earlier job would leave nothing for a new member.
    let was_due = run.states[task as usize].not_before == Time::ZERO;
    let worker = run.progress().workers.into_iter().find(|worker| worker.node == node);
    (was_due && is_cached, Reverse(worker.map_or(0, |worker| worker.tasks_done + worker.running)), rank)
}
