//! What only a leader keeps. It begins with an election and is thrown away whole when leadership ends.

use super::log::Log;
use super::membership::Membership;
use super::message::Round;
use super::progress::{Progress, RemovedPeer};
use super::reads::{Lease, Reads};
use super::types::{Index, Position};
use base::ids::NodeId;
use base::time::Time;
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
            peers: members.map(|id| (id, Progress::new(next, now))).collect(),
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
