//! The measured speeds of members and their links, and what follows from them: whether moving a task pays, and when one is late.
//!
//! Counting a text is usually faster than sending it. See `docs/decisions/0015-tasks-go-where-they-finish-first.md`.

use super::assignment::{WorkerSlots, Workers};
use super::run::{Run, Running};
use crate::state_machine::JobKind;
use base::ids::NodeId;
use base::time::{Duration, Time};

/// A job may always move this much text. That takes 50 ms at 20 Mbit/s, and lets every member take part in small counts.
const FREE_BYTES: u64 = 128 << 10;

/// After this time, a link that was slow is tried again.
const MEASUREMENT_AGE_MAX: Duration = Duration::from_secs(5 * 60);

/// For the messages and the sync of a task.
const TASK_OVERHEAD: Duration = Duration::from_millis(50);

/// Until a member has finished a task of the job. They are low, so that a guess repeats no task early.
const ASSUMED_FOR_WORDS: Speed = Speed { bytes: 10 << 20, time: Duration::from_secs(1) };
const ASSUMED_FOR_NGRAMS: Speed = Speed { bytes: 1 << 20, time: Duration::from_secs(1) };

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Speed {
    pub bytes: u64,
    pub time: Duration,
}

impl Speed {
    fn time_for(self, bytes: u64) -> Duration {
        let micros = self.time.as_micros() * u128::from(bytes) / u128::from(self.bytes.max(1));
        Duration::from_micros(u64::from(u32::try_from(micros).unwrap_or(u32::MAX)))
    }
}

/// The recent speed of each member.
#[derive(Debug, Default)]
pub(super) struct Speeds(Vec<Measurement>);

#[derive(Debug)]
struct Measurement {
    node: NodeId,
    speed: Speed,
    at: Time,
}

impl Speeds {
    pub fn of(&self, node: NodeId, now: Time) -> Option<Speed> {
        let known = self.0.iter().find(|known| known.node == node)?;
        (now.since(known.at) < MEASUREMENT_AGE_MAX).then_some(known.speed)
    }

    /// Each sample halves the weight of the earlier ones.
    pub fn add(&mut self, node: NodeId, mut speed: Speed, now: Time) {
        if let Some(earlier) = self.of(node, now) {
            speed.bytes += earlier.bytes / 2;
            speed.time += earlier.time / 2;
        }
        self.0.retain(|known| known.node != node && now.since(known.at) < MEASUREMENT_AGE_MAX);
        self.0.push(Measurement { node, speed, at: now });
    }
}

/// The text that a job has sent to members that lacked it.
#[derive(Debug, Default)]
pub(super) struct Moves {
    bytes: u64,
    /// The member whose shared link was tried last. It stands for those that have not been measured.
    trial: Option<NodeId>,
}

impl Moves {
    /// Returns whether the transfer is worth measuring. The time of a free one is mostly latency.
    pub fn add(&mut self, node: NodeId, worker: &WorkerSlots, bytes: u64) -> bool {
        self.bytes += bytes;
        let is_measured = bytes > 0 && self.bytes > FREE_BYTES;
        if is_measured && worker.shares_link() {
            self.trial = Some(node);
        }
        is_measured
    }
}

impl Run {
    /// Slow jobs are meant to be watched, and verified ones need different members.
    pub fn uses_everyone(&self) -> bool {
        self.job.is_slow() || self.verify() > 1
    }

    /// Whether the job ends sooner if this member fetches `bytes` of text than if the holders do the task.
    pub fn gains_by_moving(&self, bytes: u64, worker: &WorkerSlots, workers: &Workers) -> bool {
        if self.uses_everyone() || self.moves.bytes + bytes <= FREE_BYTES {
            return true;
        }
        if !worker.shares_link() {
            return self.done == 0 || worker.link.is_none_or(|link| self.is_fast_enough(link, bytes));
        }

        let is_on_link =
            |running: &&Running| workers.get(&running.node).is_some_and(WorkerSlots::shares_link);
        let under_way: u64 = self.running.values().filter(is_on_link).map(|running| running.fetches).sum();
        let tried = self.moves.trial.and_then(|node| workers.get(&node)?.link);
        match worker.link.or(tried) {
            Some(link) => self.is_fast_enough(link, under_way + bytes),
            None => under_way == 0,
        }
    }

    fn is_fast_enough(&self, link: Speed, bytes: u64) -> bool {
        let job = self.speed();
        let arrives_in_time = link.time_for(bytes) < job.time_for(self.bytes - job.bytes);
        // Partials travel after the counting, so that must take less time than making them does.
        let returns_in_time = link.time_for(self.reduction.partial_bytes()) < job.time;
        arrives_in_time && returns_in_time
    }

    /// When `holder` should repeat a task. Waiting for as long as it would need itself at most doubles the task's time.
    pub fn late_at(&self, running: &Running, holder: NodeId, now: Time) -> Option<Time> {
        let assumed = if self.job.kind == JobKind::Words { ASSUMED_FOR_WORDS } else { ASSUMED_FOR_NGRAMS };
        let own_time =
            self.speeds.of(holder, now).unwrap_or(assumed).time_for(self.slice(running.task)?.bytes);
        // Another holder may have one task to finish first.
        let tasks = if running.fetches > 0 { 1 } else { 2 };
        Some(running.since + own_time * tasks + TASK_OVERHEAD)
    }

    /// Learns from the attempts at a task that `by` has finished, of which `counting` was processor time.
    pub fn measure(&mut self, task: u32, by: NodeId, counting: Duration, links: &mut Speeds, now: Time) {
        // A cached partial says nothing, and the attempts of a verified job do not overtake each other.
        if counting.is_zero() || self.uses_everyone() {
            return;
        }
        let Some(bytes) = self.slice(task).map(|slice| slice.bytes) else { return };
        for running in self.running.values().filter(|running| running.task == task) {
            let elapsed = now.since(running.since);
            if running.fetches > 0 && running.node == by {
                links.add(by, Speed { bytes: running.fetches, time: elapsed.saturating_sub(counting) }, now);
            } else if running.fetches > 0 {
                // It was overtaken, and may have received nothing.
                links.add(running.node, Speed { bytes: 0, time: elapsed }, now);
            } else if running.node == by {
                self.speeds.add(by, Speed { bytes, time: elapsed }, now);
            }
        }
    }
}
