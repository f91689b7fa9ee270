//! A node's background work: it erases deleted texts from its log and its blocks, and scrubs the rest.
//!
//! None of this depends on how long the node runs at a time. See `docs/storage.md`.

use crate::Node;
use crate::consensus::apply::Applied;
use crate::contract::RequestId;
use crate::proposals::Query;
use crate::state_machine::{Change, Outcome, Rejection, Stamped};
use base::ids::JobId;
use base::time::{Duration, Time};
use raft::{Index, Payload};

/// Deletions within this time share one snapshot.
const ERASURE_DELAY: Duration = Duration::from_secs(5);

/// Each erasure writes the whole state, so a steady stream of deletions causes only one in this time.
const ERASURE_INTERVAL: Duration = Duration::from_secs(30);

/// The linearizable read by which a node finds out that it has applied every text that needs its blocks.
pub(crate) const READ_BARRIER: RequestId = RequestId(u64::MAX);

/// The background work that a node has left. A host that runs nodes only on demand waits for it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Chores {
    /// Something that was deleted may still be in its files.
    pub is_erasing: bool,
    /// Blocks are overdue for their scrub.
    pub is_scrubbing: bool,
    /// The bytes of blocks and of a snapshot that it has fetched. They change for as long as a slow copy continues.
    pub fetched_bytes: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Erasure {
    /// When to compact the log, which has the names and fields of deleted texts, the top words of deleted results, and the
    /// former values of keys.
    pub log_due: Option<Time>,
    not_before: Time,
    barrier: Option<Barrier>,
}

/// A pending [`READ_BARRIER`].
#[derive(Clone, Copy, Debug)]
struct Barrier {
    /// The end of the log when it began. The read does not wait for these entries, which may yet be committed.
    appended: Index,
    is_read: bool,
}

impl Erasure {
    /// Entries in the tail before the snapshot are not applied again, so their deletions have to be looked for.
    pub fn new(stored: &raft::Stored, now: Time) -> Erasure {
        let covered = stored.snapshot.as_ref().map_or(Index::ZERO, |snapshot| snapshot.meta.last.index);
        let mut tail = stored.entries.iter().take_while(|entry| entry.index <= covered);
        let has_deletion = tail.any(|entry| match &entry.payload {
            Payload::Command(bytes) => Stamped::decode(bytes).is_ok_and(|stamped| stamped.command.deletes()),
            Payload::Noop | Payload::Membership(_) => false,
        });
        Erasure { log_due: has_deletion.then_some(now + ERASURE_DELAY), ..Erasure::default() }
    }
}

impl Node {
    /// The work that is left as of the latest input.
    pub fn chores(&self) -> Chores {
        let blocks = self.data.chores(self.env.now);
        let erases_log = self.erasure.log_due.is_some() || self.consensus.raft.is_erasing_log();
        let snapshot_bytes = self.consensus.status().arriving.map_or(0, |arriving| arriving.bytes);
        Chores {
            is_erasing: blocks.is_erasing || erases_log || self.env.machine.has_untidy_table(),
            fetched_bytes: blocks.fetched_bytes + snapshot_bytes,
            ..blocks
        }
    }

    pub(crate) fn note_deletions(&mut self, applied: &Applied) {
        let deletes = |change: &Change| match change {
            Change::DocumentRemoved(_)
            | Change::TextErased(_)
            | Change::DocumentRenamed(_)
            | Change::ValueDropped
            | Change::ResultDeleted(_) => true,
            Change::JobForgotten(_) => applied.forgets_job,
            other => other.drops_key_value(),
        };
        // A command that came too late may repeat a deleted text's name or fields.
        let is_late = matches!(applied.outcome, Some(Outcome::Rejected(Rejection::NoDocument(_))));
        if is_late || applied.changes.iter().any(deletes) {
            // A second for each megabyte of state keeps frequent deletions from occupying the node with snapshots.
            let delay = ERASURE_DELAY + Duration::from_micros(self.env.machine.bytes());
            self.erasure.log_due.get_or_insert(self.erasure.not_before.max(self.env.now + delay));
        }
    }

    pub(crate) fn do_chores(&mut self) {
        if self.erasure.log_due.take_if(|due| *due <= self.env.now).is_some() {
            self.consensus.raft.erase_log();
            self.erasure.not_before = self.env.now + ERASURE_INTERVAL;
        }

        let last = self.consensus.status().last.index;
        let has_passed =
            |barrier: &mut Barrier| barrier.is_read && self.env.applied >= barrier.appended.min(last);
        if self.erasure.barrier.take_if(has_passed).is_some() {
            self.data.leftovers().barrier_ended(Some(self.env.machine.state()));
        }

        if self.erasure.barrier.is_none() && self.data.leftovers().wants_barrier() {
            self.erasure.barrier = Some(Barrier { appended: last, is_read: false });
            self.proposals.read(&mut self.env.acting(), READ_BARRIER, Query::Job(JobId::from_bytes([0; 10])));
        }
    }

    /// A read that has succeeded is not repeated while the log is applied: each one costs a round of heartbeats.
    pub(crate) fn barrier_read(&mut self, has_succeeded: bool) {
        if has_succeeded {
            self.erasure.barrier = self.erasure.barrier.map(|barrier| Barrier { is_read: true, ..barrier });
        } else {
            self.erasure.barrier = None;
            self.data.leftovers().barrier_ended(None);
        }
    }
}
