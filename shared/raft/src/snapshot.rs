//! Log compaction and chunked InstallSnapshot (§5.1).
//!
//! The follower responds to each chunk with the number of bytes it has, and the leader continues from there. A transfer
//! can therefore resume after message loss, a reconnect, or even a leader change if the snapshots are identical.

use super::config::Config;
use super::message::{Message, SnapshotChunk, StepError};
use super::mutation::Mutation;
use super::progress::{Flow, SnapshotTransfer};
use super::status::Arrival;
use super::storage::{Snapshot, SnapshotMeta};
use super::types::{Index, Position, Term};
use super::{CompactError, Raft, State};
use base::ids::{Hash, NodeId};
use bytes::Bytes;
use std::ops::Range;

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

    pub(super) fn progress(&self) -> Arrival {
        Arrival { last: self.meta.last.index, bytes: self.received(), bytes_total: self.total }
    }
}

impl SnapshotTransfer {
    pub(super) fn message(&self, term: Term, range: Range<usize>) -> Message {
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

impl Raft {
    /// Whether the log has grown enough since the last snapshot to request another.
    pub(super) fn wants_snapshot(&self) -> bool {
        let (entries, bytes) = self.log.since_snapshot();
        entries > 0
            && self.log.delivered() >= self.snapshot_not_before
            && (entries >= self.config.compact_after_entries || bytes >= self.config.compact_after_bytes)
    }

    pub(super) fn take_snapshot(&mut self, applied: Index, data: Bytes) -> Result<(), CompactError> {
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
        let Config { kept_tail_entries, kept_tail_bytes, .. } = self.config;
        if let Some((snapshot, first_kept)) =
            self.log.compact(applied, data, kept_tail_entries, kept_tail_bytes)
        {
            self.writes.compacted(snapshot, first_kept);
        }
        Ok(())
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

    /// Discards a partial snapshot once the commit index has caught up with it.
    pub(super) fn drop_obsolete_snapshot(&mut self) {
        let commit = self.log.commit();
        self.incoming.take_if(|incoming| incoming.meta.last.index <= commit);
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
