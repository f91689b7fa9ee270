//! The measured speeds of members and their links, and what follows from them: whether moving a task pays, and when one is late.
//!
//! Counting a text is usually faster than sending it. See `docs/decisions/0015-tasks-go-where-they-finish-first.md`.

use super::assignment::{WorkerSlots, Workers};
use super::parts::PART_TIME_MAX;
use super::run::{Run, Running};
use crate::state_machine::JobKind;
use base::ids::NodeId;
use base::time::{Duration, Time};

/// A job may always move this much text. That takes 50 ms at 20 Mbit/s, and lets every member take part in small counts.
pub(super) const FREE_BYTES: u64 = 128 << 10;

/// After this time, a link that was slow is tried again.
const MEASUREMENT_AGE_MAX: Duration = Duration::from_secs(5 * 60);

/// For the messages and the sync of a task.
const TASK_OVERHEAD: Duration = Duration::from_millis(50);

/// Until a member has finished a task of the job. They are low, so that a guess repeats no task early.
const ASSUMED_FOR_WORDS: Speed = Speed { bytes: 10 << 20, time: Duration::from_secs(1) };
const ASSUMED_FOR_NGRAMS: Speed = Speed { bytes: 1 << 20, time: Duration::from_secs(1) };

/// A wireless network of 20 Mbit/s, until it has been measured.
pub(super) const SHARED_LINK: Speed = Speed { bytes: 2_500_000, time: Duration::from_secs(1) };

/// How fast one thread of an ordinary server counts.
pub(super) fn usual(kind: JobKind) -> Speed {
    Speed { bytes: if kind == JobKind::Words { 100 << 20 } else { 15 << 20 }, time: Duration::from_secs(1) }
}

/// The vocabulary of English grows with the square root of the text (Heaps' law). Most phrases occur only once.
pub(super) fn expected_partial_bytes(kind: JobKind, text_bytes: u64) -> u64 {
    match kind {
        JobKind::Words => (130 * text_bytes.isqrt()).min(text_bytes / 2),
        JobKind::Sequences(length) => text_bytes * u64::from(length.get()) / 2,
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Speed {
    pub bytes: u64,
    pub time: Duration,
}

impl Speed {
    pub fn time_for(self, bytes: u64) -> Duration {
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

    /// The largest power of two by which at least half of the members are faster. Smaller differences are mostly noise.
    pub fn slowness(&self, node: NodeId, now: Time) -> u64 {
        let Some(own) = self.of(node, now) else { return 1 };
        let is_outrun = |factor: u64| {
            let faster = self.0.iter().filter(|other| other.speed.time_for(own.bytes * factor) < own.time);
            2 * faster.count() >= self.0.len()
        };
        [16, 8, 4, 2].into_iter().find(|factor| is_outrun(*factor)).unwrap_or(1)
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
        // The holders take this many as soon as they have finished their current tasks.
        let next_round = self.running.values().filter(|running| running.fetches == 0).count() / 2;
        if self.has_shortcuts() && self.waiting.len() <= next_round {
            return false;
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
            None if self.has_shortcuts() => under_way == 0 && self.arrives_in_time(SHARED_LINK, bytes),
            None => under_way == 0,
        }
    }

    fn is_fast_enough(&self, link: Speed, bytes: u64) -> bool {
        // Partials travel after the counting, so that must take less time than making them does.
        self.arrives_in_time(link, bytes) && link.time_for(self.reduction.partial_bytes()) < self.speed().time
    }

    /// Whether this much crosses a link before the job has been counted.
    pub fn arrives_in_time(&self, link: Speed, bytes: u64) -> bool {
        let job = self.speed();
        link.time_for(bytes) < job.time_for(self.bytes - job.bytes)
    }

    /// When `holder` should repeat a task. Waiting for as long as it would need itself at most doubles the task's time.
    pub fn late_at(&self, running: &Running, holder: NodeId, now: Time) -> Option<Time> {
        if self.slice(running.task)?.tab == Some(running.node) {
            let has_only_parts = self.running.values().all(|other| self.is_part(other.task));
            return has_only_parts.then(|| running.since.max(self.whole_task_at) + PART_TIME_MAX);
        }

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
