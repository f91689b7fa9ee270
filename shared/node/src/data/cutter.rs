//! Splits running jobs into tasks, a page of texts per input. Every member needs a job's tasks to announce its cached partials,
//! and the leader also to assign them.
//!
//! The leader plans a job's layout, and sends it to the members. The next leader then has it too, and makes the same tasks.

use super::LeaderState;
use super::blocks::backlog::{PAGE, PAGE_INTERVAL};
use super::scheduler::Planner;
use super::tasks::{Cut, CutError, Draft, Layout};
use crate::compute::server::{decode, encode};
use crate::context::Context;
use crate::state_machine::{Job, JobState};
use crate::wire::peer::{PeerMessage, TaskMessage};
use crate::wire::session::Class;
use base::ids::{JobId, NodeId};
use base::limits;
use base::time::{Duration, Time};
use bytes::Bytes;
use std::collections::VecDeque;

/// Texts per input.
const TEXTS_MAX: usize = 4 * PAGE;

/// A larger layout goes only to the voters. Without it, a member merely cannot announce its partials.
const BROADCAST_BYTES_MAX: usize = 1024;

/// A new leader waits this long to hear which members hold the texts and the finished partials.
const TAKEOVER_DELAY: Duration = Duration::from_millis(150);

const CONVERSION_POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Debug, Default)]
pub(super) struct Cutter {
    /// Jobs take turns, so that a small one does not wait for a large one.
    waiting: VecDeque<Waiting>,
    /// A layout may arrive before its job has been applied.
    layouts: Vec<(JobId, Layout)>,
    due: Time,
}

#[derive(Debug)]
struct Waiting {
    job: JobId,
    planner: Planner,
    draft: Draft,
}

impl Cutter {
    pub fn add(&mut self, job: JobId) {
        self.enqueue(job, Planner::default());
    }

    /// Plans a job again, because the result that it builds on cannot be used.
    pub fn start_over(&mut self, job: JobId) {
        self.forget(job);
        self.enqueue(job, Planner::without_base());
    }

    fn enqueue(&mut self, job: JobId, planner: Planner) {
        self.waiting.retain(|other| other.job != job);
        self.waiting.push_back(Waiting { job, planner, draft: Draft::default() });
    }

    pub fn forget(&mut self, job: JobId) {
        self.layouts.retain(|(other, _)| *other != job);
    }

    /// Starts over with all running jobs.
    pub fn restart(&mut self, context: &Context<'_>) {
        for job in context.state.jobs.values().filter(|job| job.state == JobState::Running) {
            self.add(job.id);
            if context.is_leader() && !job.is_slow() {
                self.due = context.now + TAKEOVER_DELAY;
            }
        }
    }

    /// Handles a layout from the leader.
    pub fn receive(&mut self, job: JobId, layout: &Bytes) {
        if let Some(layout) = decode(layout) {
            self.remember(job, layout);
            self.add(job);
        }
    }

    fn remember(&mut self, job: JobId, layout: Layout) {
        self.forget(job);
        if self.layouts.len() >= 2 * limits::JOBS_RUNNING_MAX {
            self.layouts.remove(0);
        }
        self.layouts.push((job, layout));
    }

    /// As the leader: sends the layouts to a member that has connected.
    pub fn inform(&self, context: &mut Context<'_>, peer: NodeId) {
        for (job, layout) in &self.layouts {
            send(context, peer, *job, encode(layout));
        }
    }

    /// Returns the jobs whose tasks are now known.
    pub fn advance(
        &mut self,
        context: &mut Context<'_>,
        leading: Option<&LeaderState>,
    ) -> Vec<(JobId, Result<Cut, CutError>)> {
        // The command that ends a job would expire while it waits for the conversion.
        if !self.waiting.is_empty() && !context.machine.is_converted() {
            self.due = context.now + CONVERSION_POLL_INTERVAL;
        }

        let mut done = Vec::new();
        let mut texts = TEXTS_MAX;
        while self.due <= context.now
            && let Some(mut waiting) = self.waiting.pop_front()
        {
            let Some(job) = context.state.jobs.get(&waiting.job).filter(|job| job.state == JobState::Running)
            else {
                continue;
            };
            if !job.is_slow() && self.layout_of(job).is_none() {
                // A job that is scheduled already keeps its tasks.
                let Some(leading) = leading.filter(|leading| !leading.scheduler.has(job.id)) else {
                    continue;
                };
                match waiting.planner.advance(context, job, &leading.scheduler, &leading.holders, &mut texts)
                {
                    Some(layout) => self.publish(context, job.id, layout),
                    None => {
                        self.pause(waiting, context.now);
                        continue;
                    }
                }
            }

            let cut = waiting.draft.advance(
                context.machine,
                job,
                self.layout_of(job),
                context.config.task_bytes,
                &mut texts,
            );
            match cut.transpose() {
                Some(Err(CutError::Outdated)) => self.start_over(job.id),
                Some(cut) => done.push((job.id, cut)),
                None => self.pause(waiting, context.now),
            }
        }
        done
    }

    fn layout_of(&self, job: &Job) -> Option<&Layout> {
        self.layouts.iter().find(|(id, _)| *id == job.id).map(|(_, layout)| layout)
    }

    fn publish(&mut self, context: &mut Context<'_>, job: JobId, layout: Layout) {
        let encoded = encode(&layout);
        for peer in context.peers.keys() {
            send(context, *peer, job, encoded.clone());
        }
        self.remember(job, layout);
    }

    fn pause(&mut self, waiting: Waiting, now: Time) {
        self.waiting.push_back(waiting);
        self.due = now + PAGE_INTERVAL;
    }

    pub fn deadline(&self) -> Option<Time> {
        self.waiting.front().map(|_| self.due)
    }
}

fn send(context: &mut Context<'_>, to: NodeId, job: JobId, layout: Bytes) {
    let class = if layout.len() <= BROADCAST_BYTES_MAX { Class::Control } else { Class::Bulk };
    if class == Class::Control || context.membership.is_voter(to) {
        context.send(to, &PeerMessage::Task(TaskMessage::Layout { job, layout }), class, Bytes::new());
    }
}
