//! How a node is, in numbers, for programs that watch over many.

use super::Node;
use super::api::{QuorumView, TroubleCode};
use super::observe::{gossip, problems, view};
use crate::wire::peer::StoreStatus;
use base::histogram::Histogram;

/// A node at one moment. What is counted, is so since it started, and never falls.
#[derive(Clone, Debug, PartialEq)]
pub struct Measures {
    pub has_leader: bool,
    pub is_leader: bool,
    /// Leaders that it has heard of, one for each term.
    pub leader_changes: u64,
    /// Entries of the log that were decided, and those of them that are in its state.
    pub committed: u64,
    pub applied: u64,
    /// Changes that its clients wait for, and those that were given up before they were decided.
    pub pending: u64,
    pub failed: u64,
    /// As the leader: how long other voters take to answer.
    pub round_trips: Histogram,
    pub quorum: QuorumView,
    /// Members that counted wrong and get no tasks.
    pub quarantined: u64,
    /// Servers that do not vote and are away.
    pub servers_offline: u64,
    /// Members that have lost entries of their logs lately.
    pub lost_entries: u64,
    pub trouble: Option<TroubleCode>,
    /// The largest difference between a member's clock and most others, in seconds.
    pub clock_difference: u64,
    pub store_bytes: u64,
    pub store: StoreStatus,
    /// Texts of which parts are lost, and those of which parts are only away.
    pub texts_lost: u64,
    pub texts_unavailable: u64,
}

impl Node {
    /// As of the latest input. A driver passes this on and decides nothing by it.
    pub fn measures(&self) -> Measures {
        let env = &self.env;
        let own = gossip::own_status(env, &self.consensus, &self.text);
        let tally = self.consensus.tally();
        let texts_lost = self.text.incomplete().iter().filter(|text| text.lost > 0).count();
        Measures {
            has_leader: env.leader.is_some(),
            is_leader: env.leader == Some(env.me),
            leader_changes: tally.leaders,
            committed: tally.committed.entries,
            applied: tally.applied.entries,
            pending: self.proposals.pending() as u64,
            failed: self.proposals.failed(),
            round_trips: tally.round_trips.took.clone(),
            quorum: view::quorum(env),
            servers_offline: problems::servers_offline(env).count() as u64,
            quarantined: env.machine.state().quarantined.iter().count() as u64,
            lost_entries: env.lost_entries.len() as u64,
            trouble: self.diagnosis().map(|trouble| trouble.code()),
            clock_difference: self.gossip.clock_difference(),
            store_bytes: own.bytes,
            store: own.store,
            texts_lost: texts_lost as u64,
            texts_unavailable: (self.text.incomplete().len() - texts_lost) as u64,
        }
    }
}
