//! The leader's volatile state, including each follower's replication progress (§3.5, §10.2.2).
//!
//! As in etcd/raft, a follower is in one of three states: probe, replicate or snapshot. The leader pipelines appends
//! only after it has found where the logs match, so it wastes little bandwidth on a follower that would reject them.

use super::config::Config;
use super::message::Round;
use super::replication::{LogCheck, Loss};
use super::status::PeerState;
use super::storage::Snapshot;
use super::types::Index;
use base::ids::Hash;
use base::time::{Duration, Time};
use std::collections::VecDeque;

/// The leader's view of one follower.
#[derive(Clone, Debug)]
pub(super) struct Progress {
    /// `matchIndex`: the follower's log is durable and matches ours up to here. Decreases only after a [`Loss`].
    pub matched: Index,
    /// `nextIndex`: the next entry to send.
    pub next: Index,
    pub flow: Flow,
    /// When the follower last responded.
    pub heard_at: Time,
    /// Allows one retransmission per heartbeat interval, however many heartbeat rounds reads cause.
    pub may_retransmit: bool,
    /// The latest heartbeat round that the follower acknowledged.
    pub round: Round,
    /// The highest commit index sent to the follower.
    pub sent_commit: Index,
    /// Commits up to this index are announced without waiting for `Config::commit_delay`.
    pub requested_commit: Index,
    pub removed: Option<RemovedPeer>,
    pub log_check: Option<LogCheck>,
    /// Set while the follower lacks entries it had acknowledged. Excludes it from commit and read quorums.
    pub loss: Option<Loss>,
}

/// A removed member that the leader keeps replicating to until it learns of its removal, or `until` passes.
#[derive(Clone, Debug)]
pub(super) struct RemovedPeer {
    /// The index of the configuration that removed it.
    pub index: Index,
    /// The first heartbeat round that told it that `index` is committed.
    pub notified_in: Option<Round>,
    pub until: Time,
}

/// The flow control state of a follower.
#[derive(Clone, Debug, Hash)]
pub(super) enum Flow {
    /// The match point is unknown, so only one append is in flight at a time.
    Probe { waiting: bool },
    /// Appends are pipelined, up to the size of the window.
    Replicate(Window),
    /// The follower needs compacted entries and is being sent a snapshot.
    Snapshot(SnapshotTransfer),
}

impl Progress {
    pub fn new(next: Index, now: Time) -> Progress {
        Progress {
            matched: Index::ZERO,
            next,
            flow: Flow::Probe { waiting: false },
            heard_at: now,
            may_retransmit: false,
            round: Round::default(),
            sent_commit: Index::ZERO,
            requested_commit: Index::ZERO,
            removed: None,
            log_check: None,
            loss: None,
        }
    }

    /// Restarts probing from the match index.
    pub fn probe(&mut self) {
        self.flow = Flow::Probe { waiting: false };
        self.next = self.matched.next();
    }

    pub fn replicate(&mut self) {
        self.flow = Flow::Replicate(Window::default());
        self.next = self.matched.next();
    }

    /// Suspends appends after a disconnect, until the follower responds to a heartbeat.
    pub fn pause(&mut self) {
        self.log_check = None;
        if !matches!(self.flow, Flow::Snapshot(_)) {
            self.probe();
            self.flow = Flow::Probe { waiting: true };
        }
    }

    /// Resumes after a reconnect, assuming that everything in flight was lost.
    pub fn resume(&mut self, now: Time) {
        self.log_check = None;
        match &mut self.flow {
            Flow::Snapshot(transfer) => {
                (transfer.slowest, transfer.retransmissions) = (Duration::ZERO, 0);
                transfer.rewind(now);
            }
            Flow::Probe { .. } | Flow::Replicate(_) => self.probe(),
        }
    }

    pub fn state(&self) -> PeerState {
        match self.flow {
            Flow::Probe { .. } => PeerState::Probe,
            Flow::Replicate(_) => PeerState::Replicate,
            Flow::Snapshot(_) => PeerState::Snapshot,
        }
    }

    /// Whether a removed member can be dropped: it has acknowledged its removal, or the deadline has passed.
    pub fn is_removal_done(&self, now: Time) -> bool {
        self.removed.as_ref().is_some_and(|removed| {
            removed.notified_in.is_some_and(|round| self.round >= round) || now >= removed.until
        })
    }
}

/// The appends in flight to a follower, each as its last index and size in bytes.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Window {
    messages: VecDeque<(Index, usize)>,
    bytes: usize,
}

impl Window {
    pub fn is_full(&self, config: &Config) -> bool {
        self.messages.len() >= config.max_inflight_messages || self.bytes >= config.max_inflight_bytes
    }

    pub fn add(&mut self, last: Index, bytes: usize) {
        self.messages.push_back((last, bytes));
        self.bytes += bytes;
    }

    pub fn free_to(&mut self, matched: Index) {
        while let Some((_, bytes)) = self.messages.front().filter(|(last, _)| *last <= matched) {
            self.bytes -= bytes;
            self.messages.pop_front();
        }
    }
}

/// How many times a chunk's retransmission timeout may double.
const RETRANSMIT_DOUBLINGS_MAX: u32 = 6;

/// Caps the measured response time. A longer one means that the follower was suspended, not that the link is slow.
const RESPONSE_TIME_MAX: Duration = Duration::from_secs(30);

/// The leader's side of a snapshot transfer. It keeps its snapshot even if a newer one is taken; otherwise, a transfer
/// slower than the snapshot interval would never finish.
#[derive(Clone, Debug, Hash)]
pub(super) struct SnapshotTransfer {
    pub snapshot: Snapshot,
    pub digest: Hash,
    /// The number of bytes acknowledged.
    acked: u64,
    /// The offset of the next chunk, or `None` if all have been sent.
    next: Option<u64>,
    /// When the transfer last advanced or was rewound.
    moved_at: Time,
    /// Set after a rewind: only one chunk is in flight, and its response sets the offset, even to a lower one.
    probing: bool,
    /// The longest response time so far, excluding retransmitted chunks.
    slowest: Duration,
    /// The number of retransmissions since the last response time was measured.
    retransmissions: u32,
}

impl SnapshotTransfer {
    pub fn new(snapshot: Snapshot, digest: Hash, now: Time) -> SnapshotTransfer {
        SnapshotTransfer {
            snapshot,
            digest,
            acked: 0,
            next: Some(0),
            moved_at: now,
            probing: false,
            slowest: Duration::ZERO,
            retransmissions: 0,
        }
    }

    pub fn total(&self) -> u64 {
        self.snapshot.data.len() as u64
    }

    /// Returns the byte range of the next chunk, unless the window is full.
    pub fn next_chunk(&mut self, config: &Config) -> Option<std::ops::Range<usize>> {
        let start = self.next?;
        let chunk = config.snapshot_chunk_bytes as u64;
        let window = if self.probing { 1 } else { config.snapshot_window_chunks as u64 };
        if start >= self.acked.saturating_add(window.saturating_mul(chunk)) {
            return None;
        }
        let end = start.saturating_add(chunk).min(self.total());
        self.next = Some(end).filter(|end| *end < self.total());
        Some(start as usize..end as usize)
    }

    /// Records that the follower has the first `received` bytes.
    pub fn acknowledge(&mut self, received: u64, now: Time) {
        if received > self.total() || (received <= self.acked && !self.probing) {
            return;
        }
        if self.probing {
            self.next = Some(received);
        } else {
            self.slowest = now.since(self.moved_at).max(self.slowest).min(RESPONSE_TIME_MAX);
            self.retransmissions = 0;
        }
        self.probing = false;
        self.acked = received;
        self.next = self.next.map(|next| next.max(received));
        self.moved_at = now;
    }

    /// Rewinds to the oldest unacknowledged chunk.
    pub fn rewind(&mut self, now: Time) {
        self.next = Some(self.acked);
        self.probing = true;
        self.moved_at = now;
    }

    /// Whether the retransmission timeout has expired. It adapts to the slowest response and backs off exponentially,
    /// so that retransmissions do not saturate a slow link.
    pub fn has_timed_out(&self, timeout: Duration, now: Time) -> bool {
        let timeout = timeout.max(self.slowest.saturating_mul(3));
        now.since(self.moved_at)
            >= timeout.saturating_mul(1 << self.retransmissions.min(RETRANSMIT_DOUBLINGS_MAX))
    }

    pub fn retransmit(&mut self, now: Time) {
        self.retransmissions += 1;
        self.rewind(now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;

    const CHUNK: u64 = 256 << 10;

    /// Simulates a transfer over a link that carries `per_second` bytes per second and drops the chunks selected by
    /// `is_lost`. The leader checks for timeouts every 60 ms. Returns the duration and the bytes sent.
    fn transfer(total: u64, per_second: u64, is_lost: impl Fn(u64) -> bool) -> (Duration, u64) {
        let snapshot = Snapshot { data: Bytes::from(vec![0; total as usize]), ..Snapshot::default() };
        let mut transfer = SnapshotTransfer::new(snapshot, Hash::of(&[]), Time::ZERO);
        let config = Config::default();
        let (mut now, mut received, mut sent, mut chunks) = (Time::ZERO, 0, 0, 0);
        let mut in_flight: VecDeque<(Time, u64, u64)> = VecDeque::new();
        let mut free_at = Time::ZERO;
        let mut heartbeat_at = Time::from_millis(60);
        while received < total {
            while let Some(range) = transfer.next_chunk(&config) {
                let (offset, bytes) = (range.start as u64, range.len() as u64);
                sent += bytes;
                chunks += 1;
                free_at = free_at.max(now) + Duration::from_micros(bytes * 1_000_000 / per_second);
                if !is_lost(chunks) {
                    in_flight.push_back((free_at, offset, bytes));
                }
            }
            match in_flight.front().copied() {
                Some((at, offset, bytes)) if at <= heartbeat_at => {
                    in_flight.pop_front();
                    now = at;
                    received += if offset == received { bytes } else { 0 };
                    transfer.acknowledge(received, now);
                }
                _ => {
                    now = heartbeat_at;
                    heartbeat_at = now + config.heartbeat_interval;
                    if transfer.has_timed_out(config.heartbeat_interval * 2, now) {
                        transfer.retransmit(now);
                    }
                }
            }
            assert!(now < Time::from_millis(3_600_000), "{received} of {total} bytes in an hour");
        }
        (now.since(Time::ZERO), sent)
    }

    #[test]
    fn retransmissions_do_not_saturate_a_slow_link() {
        for per_second in [50_000, 250_000, 1_000_000, 5_000_000] {
            let total = 64 * CHUNK;
            let (took, sent) = transfer(total, per_second, |_| false);
            let least = Duration::from_micros(total * 1_000_000 / per_second);
            assert!(sent * 2 < total * 3 && took * 2 < least * 3, "{per_second} B/s: {sent} bytes, {took:?}");
        }
    }

    #[test]
    fn a_fast_lossy_link_retransmits_quickly() {
        let total = 64 * CHUNK;
        let (took, _) = transfer(total, 100_000_000, |chunk| chunk % 4 == 0);
        assert!(took < Duration::from_secs(10), "{took:?}");
    }
}
