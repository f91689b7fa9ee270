//! A node whose disk has stopped answering tells the others, which then work around it.
//!
//! It still answers heartbeats, so nothing else would show that. It repeats its message until the disk answers.

use crate::config::Mutation;
use crate::context::{Env, Observing};
use crate::contract::Ready;
use crate::membership::autopilot::majority;
use crate::wire::peer::{Gossip, PeerMessage};
use base::ids::NodeId;
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Multiplied by the timeout scale. A busy disk needs a second or two for a sync.
const STALL_AFTER: Duration = Duration::from_secs(5);

const REPEAT_INTERVAL: Duration = Duration::from_secs(1);

/// A disk has recovered if its node has not complained for this long.
const REPORT_AGE_MAX: Duration = Duration::from_secs(3);

#[derive(Debug, Default)]
pub(crate) struct Stalls {
    /// When each member last reported its stall, including this one.
    reported_at: BTreeMap<NodeId, Time>,
    /// Since when this node's disk has not answered, once that counts as a stall.
    pub own_since: Option<Time>,
    updated_at: Time,
    /// The end of the last pause of this process, for which the disk is not to blame.
    awake_since: Time,
}

impl Stalls {
    pub fn heard(&mut self, from: NodeId, now: Time) {
        self.reported_at.insert(from, now);
    }

    /// `waiting_since`: since when the log or the block store has not answered. Returns whether any member's state has changed.
    pub fn update(
        &mut self,
        env: &mut Observing<'_>,
        waiting_since: Option<Time>,
        ready: &mut Ready,
    ) -> bool {
        let now = env.now;
        let limit = env.config.timeout_scale().of(STALL_AFTER);
        if now.since(std::mem::replace(&mut self.updated_at, now)) >= limit / 2 {
            self.awake_since = now;
        }
        self.own_since = waiting_since.filter(|since| now.since(self.awake_since.max(*since)) >= limit);

        let is_due = self.reported_at.get(&env.me).is_none_or(|at| now.since(*at) >= REPEAT_INTERVAL);
        if self.own_since.is_some() && is_due && !env.config.broken(Mutation::StalledDisksAreUsed) {
            self.reported_at.insert(env.me, now);
            for &peer in env.peers.keys() {
                ready.control(peer, &PeerMessage::Gossip(Gossip::DiskStalled));
            }
        }

        self.reported_at.retain(|node, at| env.is_online(*node) && now.since(*at) < REPORT_AGE_MAX);
        let stalled: BTreeSet<NodeId> = self.reported_at.keys().copied().collect();
        env.health().avoided = if can_do_without(env, &stalled) { stalled.clone() } else { BTreeSet::new() };
        std::mem::replace(&mut env.health().stalled, stalled) != env.health.stalled
    }
}

/// Without a majority of the voters, nothing could be stored. It is then better to wait for the disks, which may be one and the same.
fn can_do_without(env: &Env, stalled: &BTreeSet<NodeId>) -> bool {
    let voters = &env.membership.voters;
    voters.difference(stalled).filter(|voter| env.is_online(**voter)).count() >= majority(voters.len())
}
