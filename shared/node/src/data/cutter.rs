//! Splits running jobs into tasks, a page of texts per input. Every member needs a job's tasks to announce its cached partials,
//! and the leader also to assign them.

use super::blocks::backlog::{PAGE, PAGE_INTERVAL};
use super::tasks::{Cut, CutError, Draft};
use crate::context::Context;
use crate::state_machine::JobState;
use base::ids::JobId;
use base::time::Time;
use std::collections::VecDeque;

/// Texts per input.
const TEXTS_MAX: usize = 4 * PAGE;

#[derive(Debug, Default)]
pub(super) struct Cutter {
    /// Jobs take turns, so that a small one does not wait for a large one.
    waiting: VecDeque<(JobId, Draft)>,
    due: Time,
}

impl Cutter {
    pub fn add(&mut self, job: JobId) {
        self.waiting.retain(|(other, _)| *other != job);
        self.waiting.push_back((job, Draft::default()));
    }

    /// Starts over with all running jobs.
    pub fn restart(&mut self, context: &Context<'_>) {
        let running = context.state.jobs.values().filter(|job| job.state == JobState::Running);
        self.waiting = running.map(|job| (job.id, Draft::default())).collect();
    }

    /// Returns the jobs whose tasks are now known.
    pub fn advance(&mut self, context: &Context<'_>) -> Vec<(JobId, Result<Cut, CutError>)> {
        let (mut done, mut texts) = (Vec::new(), TEXTS_MAX);
        while self.due <= context.now
            && let Some((id, mut draft)) = self.waiting.pop_front()
        {
            let Some(job) = context.state.jobs.get(&id).filter(|job| job.state == JobState::Running) else {
                continue;
            };
            match draft.advance(context.state, job, context.config.task_bytes, &mut texts).transpose() {
                Some(cut) => done.push((id, cut)),
                None => {
                    self.waiting.push_back((id, draft));
                    self.due = context.now + PAGE_INTERVAL;
                }
            }
        }
        done
    }

    pub fn deadline(&self) -> Option<Time> {
        self.waiting.front().map(|_| self.due)
    }
}
