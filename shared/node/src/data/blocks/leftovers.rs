//! Decides when unreferenced blocks that were found at startup may be deleted.
//!
//! A restart forgets all claims, so such a block may belong to an upload, to a running job, or to a text that this node has yet to apply.
//! Uploads [renew](crate::data::uploads) their claims, a read barrier brings the state up to date, and the jobs are waited for.

use crate::config::Mutation;
use crate::context::Context;
use crate::state_machine::{JobState, State};
use base::ids::JobId;
use base::limits;
use base::time::Duration;

#[derive(Debug, Default)]
pub(crate) struct Leftovers {
    stage: Stage,
}

#[derive(Debug, Default, PartialEq)]
enum Stage {
    /// No sweep has found any.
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
        if self.stage == Stage::Kept && !context.config.broken(Mutation::LeftoversStay) {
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
                self.stage = Stage::Released;
                true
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
}

pub(super) fn is_running(state: &State, job: JobId) -> bool {
    state.jobs.get(&job).is_some_and(|job| job.state == JobState::Running)
}
