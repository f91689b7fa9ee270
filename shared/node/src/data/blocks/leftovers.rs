//! Decides when unreferenced blocks that were found at startup may be deleted.
//!
//! A restart forgets all claims, so such a block may belong to an upload, to a running job, or to a text that this node has yet to apply.
//! Uploads [renew](crate::data::uploads) their claims, a read barrier brings the state up to date, and the jobs are waited for.

use crate::config::Mutation;
use crate::context::Context;
use crate::program::Program;
use crate::state_machine::{JobState, State};
use base::ids::{JobId, NodeId};
use base::limits;
use base::time::{Duration, Time};

#[derive(Debug, Default)]
pub(crate) struct Leftovers {
    stage: Stage,
    /// Since when every connected member renews its claims. `None` while one does not.
    pub renewed_since: Option<Time>,
}

#[derive(Debug, Default, PartialEq)]
enum Stage {
    /// No sweep has found any, or an earlier program may need them.
    #[default]
    Kept,
    AwaitingUploads,
    AwaitingBarrier,
    AwaitingJobs(Vec<JobId>),
    Released,
}

impl Leftovers {
    pub fn are_released(&self) -> bool {
        self.stage == Stage::Released
    }

    /// Whether they will be released soon.
    pub fn are_pending(&self) -> bool {
        !matches!(self.stage, Stage::Kept | Stage::Released)
    }

    /// A sweep has had to keep some.
    pub(super) fn found(&mut self, context: &Context<'_>) {
        if self.stage == Stage::Kept && !self.may_miss_a_claim(context) {
            self.stage = Stage::AwaitingUploads;
        }
    }

    /// `led_for`: how long this node has had a leader. Returns whether they have just been released.
    pub(super) fn advance(&mut self, context: &Context<'_>, led_for: Duration) -> bool {
        match &self.stage {
            Stage::AwaitingUploads => {
                // An uploader that had not noticed the restart has committed its text by then, or has given up.
                let config = context.config;
                if led_for > config.timeout_scale().of(limits::SILENCE_MAX) + config.request_timeout {
                    self.stage = Stage::AwaitingBarrier;
                }
                false
            }
            Stage::AwaitingJobs(jobs) if !jobs.iter().any(|job| is_running(context.state, *job)) => {
                self.stage = if self.may_miss_a_claim(context) { Stage::Kept } else { Stage::Released };
                self.are_released()
            }
            Stage::Kept | Stage::AwaitingBarrier | Stage::AwaitingJobs(_) | Stage::Released => false,
        }
    }

    pub fn wants_barrier(&self) -> bool {
        self.stage == Stage::AwaitingBarrier
    }

    /// `current`: the state, unless the barrier has to be repeated.
    pub fn barrier_ended(&mut self, current: Option<&State>) {
        self.stage = match current {
            Some(state) => Stage::AwaitingJobs(
                state.jobs.keys().copied().filter(|job| is_running(state, *job)).collect(),
            ),
            None => Stage::AwaitingUploads,
        };
    }

    /// Returns whether `renewed_since` has changed.
    pub fn peers_changed(&mut self, context: &Context<'_>) -> bool {
        let all_renew = context.peers.values().all(|profile| profile.program.renews_claims());
        let has_changed = all_renew != self.renewed_since.is_some();
        if has_changed {
            self.renewed_since = all_renew.then_some(context.now);
        }
        has_changed
    }

    /// Whether a member with an earlier program may have an unfinished upload.
    fn may_miss_a_claim(&self, context: &Context<'_>) -> bool {
        let Some(since) = self.renewed_since else { return true };
        let may_return = |node: &NodeId| {
            !context.is_online(*node)
                && !context.state.programs.get(*node).is_some_and(Program::renews_claims)
        };
        let mut members = context.state.members.keys().chain(&context.membership.learners);
        let is_recent = context.now.since(since) < context.config.orphan_age;
        is_recent && members.any(may_return) || context.config.broken(Mutation::LeftoversStay)
    }
}

pub(super) fn is_running(state: &State, job: JobId) -> bool {
    state.jobs.get(&job).is_some_and(|job| job.state == JobState::Running)
}
