//! Log compaction and chunked InstallSnapshot (§5.1).
//!
//! The follower responds to each chunk with the number of bytes it has, and the leader continues from there. A transfer
//! can therefore resume after message loss, a reconnect, or even a leader change if the snapshots are identical.

use super::config::Config;
use super::message::{Message, SnapshotChunk, StepError};
use super::mutation::Mutation;
use super::progress::Flow;
use super::status::SnapshotProgress;
use super::storage::{Snapshot, SnapshotMeta};
use super::types::{Index, Position, Term};
use super::{CompactError, Raft, State};
use base::ids::{Hash, NodeId};
use base::time::{Duration, Time};
use bytes::Bytes;
use std::ops::Range;

/// The log must grow by `1 / EXPANSION` of the last snapshot before the next one (§5.1.2). Snapshots then cost a constant
/// amount per byte of log, however large the state is.
const EXPANSION: u64 = 2;

/// This much of a snapshot is considered free.
const SMALL_SNAPSHOT_BYTES: u64 = 1 << 20;

/// # Snapshots
impl Raft {
    /// Compacts the log. `data` is the serialized state machine after applying the entry at `applied`.
    ///
    /// Call it when [`Output::want_snapshot`](crate::Output::want_snapshot) is set, or at any other time.
    pub fn compact(&mut self, now: Time, applied: Index, data: Bytes) -> Result<(), CompactError> {
        let hash = Hash::of(&data);
        self.compact_hashed(now, applied, data, hash)
    }

    /// Like [`Raft::compact`], for a caller that has computed `Hash::of(&data)` while it encoded a large snapshot.
    pub fn compact_hashed(
        &mut self,
        now: Time,
        applied: Index,
        data: Bytes,
        hash: Hash,
    ) -> Result<(), CompactError> {
        self.advance_clock(now);
        let (delivered, last) = (self.log.delivered(), self.log.snapshot_index());
        if applied > delivered {
            return Err(CompactError::NotDelivered { applied, delivered });
        }
        if applied <= last {
            return Err(CompactError::Stale { last });
        }
        let (size, max) = (data.len(), self.config.max_snapshot_bytes);
        if size > max {
            self.snapshot_not_before = delivered.plus(self.config.compact_after_entries as usize);
            return Err(CompactError::TooLarge { size, max });
        }
        self.compact_log(applied, data, hash);
        Ok(())
    }

    fn compact_log(&mut self, applied: Index, data: Bytes, hash: Hash) {
        let Config { kept_tail_entries, kept_tail_bytes, .. } = self.config;
        let erases = self.erase_to.take_if(|index| *index <= applied).is_some();
        let tail_entries = if erases { 0 } else { kept_tail_entries };
        if let Some((snapshot, first_kept)) =
            self.log.compact(applied, (data, hash), tail_entries, kept_tail_bytes)
        {
            self.writes.compacted(snapshot, first_kept);
        }
    }

    /// Removes all delivered entries from the log, for example because they contain data that a user has deleted.
    ///
    /// This sets [`Output::want_snapshot`](crate::Output::want_snapshot) unless the snapshot is up to date, and the compaction keeps no tail.
    pub fn erase_log(&mut self) {
        let delivered = self.log.delivered();
        self.erase_to = Some(delivered);
        if let Some((snapshot, hash)) = self.log.snapshot()
            && snapshot.meta.last.index == delivered
        {
            self.compact_log(delivered, snapshot.data.clone(), hash);
        }
    }

    /// Whether [`Raft::erase_log`] is waiting for its snapshot.
    pub fn is_erasing_log(&self) -> bool {
        self.erase_to.is_some_and(|index| index > self.log.snapshot_index())
    }

    /// Whether the log has grown enough since the last snapshot to request another.
    pub(super) fn wants_snapshot(&self) -> bool {
        let (entries, bytes) = self.log.since_snapshot();
        let size = self.log.snapshot().map_or(0, |(snapshot, _)| snapshot.data.len() as u64);
        let has_grown = bytes >= size.saturating_sub(SMALL_SNAPSHOT_BYTES) / EXPANSION
            && (entries >= self.config.compact_after_entries || bytes >= self.config.compact_after_bytes);
        entries > 0
            && self.log.delivered() >= self.snapshot_not_before
            && (has_grown || self.is_erasing_log())
    }

    pub(super) fn check_chunk(&self, term: Term, chunk: &SnapshotChunk) -> Result<(), StepError> {
        let SnapshotChunk { meta, total, offset, data, .. } = chunk;
        meta.check().map_err(StepError::Malformed)?;
        if meta.last.term > term {
            return Err(StepError::Malformed("a snapshot of a later term than its message"));
        }
        if *total > self.config.max_snapshot_bytes as u64 {
            return Err(StepError::Malformed("a snapshot beyond the limit"));
        }
        if offset.checked_add(data.len() as u64).is_none_or(|end| end > *total) {
            return Err(StepError::Malformed("a piece beyond the end of its snapshot"));
        }
        Ok(())
    }

    /// Handles a chunk. Installs the snapshot once it is complete and its digest matches.
    pub(super) fn handle_snapshot(&mut self, from: NodeId, chunk: SnapshotChunk) {
        let last = chunk.meta.last;
        if last.index <= self.log.commit() {
            return self.acknowledge(from, self.log.commit());
        }
        // If the log already has the snapshot's last entry, commit up to it and skip the transfer.
        let skips_term_check =
            self.config.broken(Mutation::SnapshotKeepsConflictingTail) && last.index <= self.log.last().index;
        if self.log.contains(last) || skips_term_check {
            self.log.commit_to(last.index);
            self.verified = self.verified.max(last.index);
            return self.acknowledge(from, last.index);
        }
        let digest = chunk.digest;
        let received = self.buffer_chunk(chunk);
        let Some(incoming) = self.incoming.take_if(|incoming| incoming.received() == incoming.total) else {
            let term = self.hard_state.term;
            return self.send(from, Message::SnapshotResponse { term, last, digest, received });
        };
        if Hash::of(&incoming.data) != incoming.digest {
            let term = self.hard_state.term;
            return self.send(from, Message::SnapshotResponse { term, last, digest, received: 0 });
        }
        self.install(Snapshot { meta: incoming.meta, data: incoming.data.into() }, digest);
        self.acknowledge(from, last.index);
    }

    /// Buffers the chunk if it is the next in order. Returns the number of bytes received so far.
    fn buffer_chunk(&mut self, chunk: SnapshotChunk) -> u64 {
        let incoming = match self.incoming.take().filter(|incoming| incoming.is_of(&chunk)) {
            Some(incoming) => incoming,
            None => {
                let SnapshotChunk { meta, digest, total, .. } = chunk;
                IncomingSnapshot { meta, digest, total, data: Vec::new() }
            }
        };
        let incoming = self.incoming.insert(incoming);
        if chunk.offset == incoming.received() {
            incoming.data.extend_from_slice(&chunk.data);
        }
        incoming.received()
    }

    fn install(&mut self, snapshot: Snapshot, digest: Hash) {
        let membership = if self.config.broken(Mutation::SnapshotKeepsMembership) {
            (**self.log.membership()).clone()
        } else {
            snapshot.meta.membership.clone()
        };
        self.log.install(snapshot.clone(), digest, membership);
        self.writes.installed(snapshot.clone());
        self.output.install = Some(snapshot);
        self.output.state_changed = true;
    }

    /// Discards a partial snapshot once the commit index has caught up with it.
    pub(super) fn drop_obsolete_snapshot(&mut self) {
        let commit = self.log.commit();
        self.incoming.take_if(|incoming| incoming.meta.last.index <= commit);
    }

    pub(super) fn handle_snapshot_response(
        &mut self,
        from: NodeId,
        last: Position,
        digest: Hash,
        received: u64,
    ) {
        let now = self.now;
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get_mut(&from) else { return };
        if let Flow::Snapshot(transfer) = &mut progress.flow
            && transfer.digest == digest
            && transfer.snapshot.meta.last == last
        {
            transfer.acknowledge(received, now);
            leadership.needs_send = true;
        }
    }

    /// Retransmits a chunk for each transfer that has stalled for at least two heartbeat intervals. Skips followers
    /// that have been silent for an election timeout.
    pub(super) fn resend_stalled_chunks(&mut self) {
        let (now, timeout) = (self.now, self.config.heartbeat_interval * 2);
        let State::Leader(leadership) = &mut self.state else { return };
        for progress in leadership.peers.values_mut() {
            if let Flow::Snapshot(transfer) = &mut progress.flow
                && now.since(progress.heard_at) < self.config.election_timeout
                && transfer.has_timed_out(timeout, now)
            {
                transfer.retransmit(now);
                leadership.needs_send = true;
            }
        }
    }
}

/// The follower's side of a snapshot transfer.
#[derive(Clone, Debug, Hash)]
pub(super) struct IncomingSnapshot {
    meta: SnapshotMeta,
    digest: Hash,
    total: u64,
    data: Vec<u8>,
}

impl IncomingSnapshot {
    fn is_of(&self, chunk: &SnapshotChunk) -> bool {
        self.digest == chunk.digest && self.total == chunk.total && self.meta == chunk.meta
    }

    fn received(&self) -> u64 {
        self.data.len() as u64
    }

    pub(super) fn progress(&self) -> SnapshotProgress {
        SnapshotProgress { last: self.meta.last.index, bytes: self.received(), bytes_total: self.total }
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
    pub fn next_chunk(&mut self, config: &Config) -> Option<Range<usize>> {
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
    fn rewind(&mut self, now: Time) {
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

    /// Resumes after a reconnect, discarding the old connection's timing.
    pub fn resume(&mut self, now: Time) {
        (self.slowest, self.retransmissions) = (Duration::ZERO, 0);
        self.rewind(now);
    }

    pub fn message(&self, term: Term, range: Range<usize>) -> Message {
        let chunk = SnapshotChunk {
            meta: self.snapshot.meta.clone(),
            digest: self.digest,
            total: self.total(),
            offset: range.start as u64,
            data: self.snapshot.data.slice(range),
        };
        Message::Snapshot { term, chunk: Box::new(chunk) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::VecDeque;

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
