//! A node's metrics, for monitoring systems.

use super::Node;
use super::api::{QuorumView, TroubleCode};
use super::observe::{gossip, problems, view};
use super::safety::{Joining, Safety};
use crate::wire::peer::StoreStatus;
use base::histogram::Histogram;

/// A sample of the metrics. Counters start at zero with the node and never decrease.
#[derive(Clone, Debug, PartialEq)]
pub struct Measures {
    pub has_leader: bool,
    pub is_leader: bool,
    /// The number of terms in which this node saw a leader.
    pub leader_changes: u64,
    /// Log entries committed, and applied.
    pub committed: u64,
    pub applied: u64,
    /// Client writes that are pending, and those that timed out or were abandoned.
    pub pending: u64,
    pub failed: u64,
    /// Leader only: heartbeat round-trip times to the other voters.
    pub round_trips: Histogram,
    pub quorum: QuorumView,
    /// Members in quarantine for wrong results.
    pub quarantined: u64,
    /// Non-voting servers that are offline.
    pub servers_offline: u64,
    /// Members that recently lost log entries.
    pub lost_entries: u64,
    pub trouble: Option<TroubleCode>,
    /// The largest difference between a member's clock and most others, in seconds.
    pub clock_difference: u64,
    pub store_bytes: u64,
    pub store: StoreStatus,
    /// Texts with lost parts, and texts with parts that are only offline.
    pub texts_lost: u64,
    pub texts_unavailable: u64,
    pub safety: Safety,
    /// What this node has lacked since its start, if it is a server. Later problems do not show here.
    pub joining: Option<Joining>,
}

impl Node {
    /// The metrics as of the latest input. A driver exports them but must not act on them.
    pub fn measures(&self) -> Measures {
        let env = &self.env;
        let own = gossip::own_status(env, &self.consensus, &self.data);
        let tally = &self.consensus.tally;
        let texts_lost = self.data.incomplete().iter().filter(|text| text.lost > 0).count();
        let safety = self.safety();
        Measures {
            has_leader: env.leader.is_some(),
            is_leader: env.leader == Some(env.me),
            leader_changes: tally.leaders,
            committed: tally.committed.entries,
            applied: tally.applied.entries,
            pending: self.proposals.pending() as u64,
            failed: self.proposals.failed,
            round_trips: tally.round_trips.took.clone(),
            quorum: view::quorum(env, &safety),
            servers_offline: problems::servers_offline(env).count() as u64,
            quarantined: env.machine.state().quarantined.iter().count() as u64,
            lost_entries: env.health.lost_entries.len() as u64,
            trouble: self.diagnosis().map(|trouble| trouble.code()),
            clock_difference: self.gossip.clock_difference(),
            store_bytes: own.bytes,
            store: own.store,
            texts_lost: texts_lost as u64,
            texts_unavailable: (self.data.incomplete().len() - texts_lost) as u64,
            safety,
            joining: self.joining,
        }
    }
}
