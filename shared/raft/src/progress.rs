//! The leader's volatile state, including each follower's replication progress (§3.5, §10.2.2).
//!
//! As in etcd/raft, a follower is in one of three states: probe, replicate or snapshot. The leader pipelines appends
//! only after it has found where the logs match, so it wastes little bandwidth on a follower that would reject them.

use super::log::Log;
use super::membership::Membership;
use super::message::Round;
use super::reads::{Lease, Reads};
use super::replication::{LogCheck, Loss};
use super::retransmission::{RESPONSE_TIME_MAX, RetransmissionTimer};
use super::snapshot::SnapshotTransfer;
use super::status::PeerState;
use super::types::{Index, Position};
use super::window::Window;
use base::collections::map_of;
use base::ids::NodeId;
use base::time::{Duration, Time};
use std::collections::BTreeMap;

/// The leader's volatile state, created when it wins an election and dropped when it steps down.
#[derive(Clone, Debug)]
pub(super) struct Leadership {
    /// All other members, including recently removed ones.
    pub peers: BTreeMap<NodeId, Progress>,
    /// The index of this leader's first entry. Once it commits, the leader's commit index is up to date (§6.4).
    pub noop: Index,
    /// The latest heartbeat round.
    pub round: Round,
    pub reads: Reads,
    pub lease: Lease,
    /// When the next heartbeat is due.
    pub heartbeat_at: Time,
    /// When to send the commit index to followers that have not received it with an append.
    pub announce_commit_at: Option<Time>,
    pub transfer: Option<Transfer>,
    /// The number of log checks started, used to give each a unique id.
    pub log_checks: usize,
    /// Whether there may be something new to send to followers.
    pub needs_send: bool,
}

/// A leadership transfer in progress (§3.10).
#[derive(Clone, Copy, Debug)]
pub(super) struct Transfer {
    pub to: NodeId,
    pub until: Time,
}

impl Leadership {
    /// `last` is the end of the log before the leader's no-op entry. Members removed by the latest change are tracked
    /// until `removal_notice_until`, since the previous leader may not have notified them.
    pub fn new(me: NodeId, log: &Log, last: Position, now: Time, removal_notice_until: Time) -> Leadership {
        let next = last.index.next();
        let members = log.last_change().flat_map(Membership::members).filter(|id| *id != me);
        let mut leadership = Leadership {
            peers: map_of(members.map(|id| (id, Progress::new(next, now)))),
            noop: next,
            round: Round::default(),
            reads: Reads::default(),
            lease: Lease::default(),
            heartbeat_at: now,
            announce_commit_at: None,
            transfer: None,
            log_checks: 0,
            needs_send: true,
        };
        leadership.sync_peers(me, log, next, now, removal_notice_until);
        leadership
    }

    /// Updates `peers` to match the current configuration. New members are probed from `next`; removed ones are kept
    /// until `removal_notice_until` so that they learn of their removal.
    pub fn sync_peers(&mut self, me: NodeId, log: &Log, next: Index, now: Time, removal_notice_until: Time) {
        let members = log.membership().members();
        for (id, progress) in &mut self.peers {
            if members.contains(id) {
                progress.removed = None;
            } else if progress.removed.is_none() {
                progress.removed = Some(RemovedPeer {
                    index: log.membership_index(),
                    notified_in: None,
                    until: removal_notice_until,
                });
            }
        }
        for id in members.into_iter().filter(|id| *id != me) {
            self.peers.entry(id).or_insert_with(|| Progress::new(next, now));
        }
    }

    /// The latest heartbeat round acknowledged by a quorum.
    pub fn confirmed_round(&self, me: NodeId, membership: &Membership) -> Round {
        let answered = |id| match self.peers.get(&id) {
            _ if id == me => self.round,
            Some(progress) if progress.loss.is_none() => progress.round,
            _ => Round::default(),
        };
        membership.reached(answered).unwrap_or_default()
    }

    /// Whether the leader has committed an entry of its own term.
    pub fn is_ready(&self, log: &Log) -> bool {
        log.commit() >= self.noop
    }
}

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
    pub quiet: Option<Quiet>,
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

/// A learner has answered a heartbeat while it had the whole log, and all of that was committed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Quiet {
    pub since: Time,
    pub last: Index,
}

/// A removed member that the leader keeps replicating to until it learns of its removal, or `until` passes.
#[derive(Clone, Debug)]
pub(super) struct RemovedPeer {
    /// The index of the configuration that removed it.
    pub index: Index,
    /// The first heartbeat round that notified it that `index` is committed.
    pub notified_in: Option<Round>,
    pub until: Time,
}

/// The flow control state of a follower.
#[derive(Clone, Debug, Hash)]
pub(super) enum Flow {
    /// The match point is unknown, so only one append is in flight at a time, with next to no entries.
    Probe { waiting: bool },
    /// Appends are pipelined, up to the size of the window.
    Replicate(Window),
    /// The follower needs compacted entries and is being sent a snapshot.
    Snapshot(SnapshotTransfer),
}

impl Flow {
    /// The timer of the data in flight, if sending that again would not be cheap.
    pub fn timer(&mut self) -> Option<&mut RetransmissionTimer> {
        match self {
            Flow::Probe { .. } => None,
            Flow::Replicate(window) => window.timer.as_mut(),
            Flow::Snapshot(transfer) => transfer.costly_timer(),
        }
    }
}

impl Progress {
    pub fn new(next: Index, now: Time) -> Progress {
        Progress {
            matched: Index::ZERO,
            next,
            flow: Flow::Probe { waiting: false },
            heard_at: now,
            quiet: None,
            may_retransmit: false,
            round: Round::default(),
            sent_commit: Index::ZERO,
            requested_commit: Index::ZERO,
            removed: None,
            log_check: None,
            loss: None,
        }
    }

    /// Whether its heartbeat can be skipped. Any new entry ends that, including the one that promotes or removes it.
    pub fn is_quiet(&self, last: Index, interval: Duration, now: Time) -> bool {
        self.quiet.is_some_and(|quiet| quiet.last == last && now.since(quiet.since) < interval)
    }

    /// Restarts probing from the match index.
    pub fn probe(&mut self) {
        self.quiet = None;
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
            Flow::Snapshot(transfer) => transfer.resume(now),
            Flow::Probe { .. } | Flow::Replicate(_) => self.probe(),
        }
    }

    /// The index after which this follower will need the log. `None` if it has stopped responding.
    pub fn needs_log_after(&self, now: Time) -> Option<Index> {
        if now.since(self.heard_at) >= RESPONSE_TIME_MAX {
            return None;
        }
        match &self.flow {
            Flow::Snapshot(transfer) => Some(transfer.snapshot.meta.last.index),
            Flow::Probe { .. } | Flow::Replicate(_) => Some(self.matched),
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
