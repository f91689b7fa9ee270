//! Log compaction and chunked InstallSnapshot (§5.1).
//!
//! The follower responds to each chunk with the number of bytes it has, and the leader continues from there. A transfer
//! can therefore resume after message loss, a reconnect, or even a leader change if the snapshots are identical.

use super::config::Config;
use super::message::{Message, SnapshotChunk, StepError};
use super::mutation::Mutation;
use super::progress::Flow;
use super::retransmission::{CHEAP_BYTES, RetransmissionTimer};
use super::status::SnapshotProgress;
use super::storage::{Snapshot, SnapshotMeta};
use super::types::{Index, Position, Term};
use super::{CompactError, Raft, State};
use base::ids::{Hash, NodeId};
use base::time::Time;
use bytes::Bytes;
use std::ops::Range;

/// The log must grow by `1 / EXPANSION` of the last snapshot before the next one (§5.1.2). Snapshots then cost a constant
/// amount per byte of log, however large the state is.
const EXPANSION: u64 = 2;

/// This much of a snapshot is considered free.
const SMALL_SNAPSHOT_BYTES: u64 = 1 << 20;

/// Even a slow link carries a snapshot of this size before the next one is taken.
const QUICK_SNAPSHOT_BYTES: usize = 64 << 10;

/// A healthy follower of a busy leader lags by less. An erasure keeps no tail, and should not cost such a follower a snapshot.
const USUAL_LAG_BYTES: u64 = 256 << 10;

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
            self.release_entries();
        }
    }

    /// Frees the memory of compacted entries, except those that a follower is about to need.
    ///
    /// Without them, it would need the next snapshot as soon as it had this one, and on a slow link it would never catch up.
    pub(super) fn release_entries(&mut self) {
        let compacted = self.log.compacted();
        if self.log.base().index == compacted {
            return;
        }

        let snapshot_bytes = self.log.snapshot().map_or(0, |(snapshot, _)| snapshot.data.len());
        // Beyond the size of a large snapshot, that is the shorter way.
        let mut bytes_max = (snapshot_bytes > QUICK_SNAPSHOT_BYTES).then_some(snapshot_bytes as u64);
        let has_erased_tail = compacted == self.log.snapshot_index() && self.config.kept_tail_entries > 0;
        if has_erased_tail {
            bytes_max = bytes_max.max(Some(USUAL_LAG_BYTES));
        }

        let mut base = compacted;
        if let State::Leader(leadership) = &self.state
            && let Some(bytes_max) = bytes_max
            && !self.config.broken(Mutation::CompactionIgnoresFollowers)
        {
            for index in leadership.peers.values().filter_map(|peer| peer.needs_log_after(self.now)) {
                if self.log.compacted_bytes_after(index).is_some_and(|bytes| bytes <= bytes_max) {
                    base = base.min(index);
                }
            }
        }
        self.log.release_to(base);
    }

    /// Removes all delivered entries from the log, for example because they contain data that a user has deleted. A leader
    /// keeps them in memory only while a follower is catching up with them.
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

    /// Retransmits a chunk for each transfer that has stalled. Skips followers that have been silent for an election timeout.
    pub(super) fn resend_stalled_chunks(&mut self) {
        let now = self.now;
        let State::Leader(leadership) = &mut self.state else { return };
        for progress in leadership.peers.values_mut() {
            if let Flow::Snapshot(transfer) = &mut progress.flow
                && now.since(progress.heard_at) < self.config.election_timeout
                && transfer.has_timed_out(&self.config, now)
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
    /// Set after a rewind: only one chunk is in flight, and its response sets the offset, even to a lower one.
    probing: bool,
    timer: RetransmissionTimer,
}

impl SnapshotTransfer {
    pub fn new(snapshot: Snapshot, digest: Hash, now: Time) -> SnapshotTransfer {
        SnapshotTransfer {
            snapshot,
            digest,
            acked: 0,
            next: Some(0),
            probing: false,
            timer: RetransmissionTimer::new(now),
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
        // The last chunk is shorter, so it could overtake the others. The follower would drop it.
        if end - start < chunk && start > self.acked && self.is_costly() {
            return None;
        }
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
            self.timer.restart(now);
        } else {
            self.timer.measure(now);
        }
        self.probing = false;
        self.acked = received;
        self.next = self.next.map(|next| next.max(received));
    }

    /// Rewinds to the oldest unacknowledged chunk.
    fn rewind(&mut self) {
        self.next = Some(self.acked);
        self.probing = true;
    }

    fn is_costly(&self) -> bool {
        self.snapshot.data.len() > CHEAP_BYTES
    }

    pub fn costly_timer(&mut self) -> Option<&mut RetransmissionTimer> {
        if self.is_costly() { Some(&mut self.timer) } else { None }
    }

    fn has_timed_out(&self, config: &Config, now: Time) -> bool {
        let bytes = config.snapshot_chunk_bytes.min((self.total() - self.acked) as usize);
        self.timer.has_expired(self.is_costly().then_some(bytes), config.heartbeat_interval, now)
    }

    fn retransmit(&mut self, now: Time) {
        self.timer.retransmit(now);
        self.rewind();
    }

    /// Resumes after a reconnect, discarding the old connection's timing.
    pub fn resume(&mut self, now: Time) {
        self.timer = RetransmissionTimer::new(now);
        self.rewind();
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
