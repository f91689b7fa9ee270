//! How long each member has been behind the leader.
//!
//! The number of entries says little: it depends on the load, and a single entry can take a slow link minutes.

use crate::context::Env;
use crate::wire::peer::NodeStatus;
use base::ids::NodeId;
use base::time::{Duration, Time};
use std::collections::BTreeMap;

/// A member is behind if it lacks an entry that was committed this long ago.
const BEHIND_AFTER: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(crate) struct Lags(BTreeMap<NodeId, Lag>);

#[derive(Clone, Copy, Debug)]
struct Lag {
    since: Time,
    /// The commit index at `target_at`, which the member had not applied then.
    target: u64,
    target_at: Time,
}

impl Lags {
    /// Returns whether any member is behind, or was until now.
    pub fn update(&mut self, env: &Env, statuses: &BTreeMap<NodeId, NodeStatus>) -> bool {
        let now = env.now;
        let was_behind = self.0.values().any(|lag| now.since(lag.since) >= BEHIND_AFTER);
        let commit = env.leader.and_then(|leader| statuses.get(&leader)).map_or(0, |status| status.commit);
        let is_lagging =
            |node: &NodeId| env.is_online(*node) && statuses.get(node).is_some_and(|it| it.applied < commit);
        self.0.retain(|node, _| is_lagging(node));

        for (node, status) in statuses.iter().filter(|(node, _)| is_lagging(node)) {
            let lag = self.0.entry(*node).or_insert(Lag { since: now, target: commit, target_at: now });
            if status.applied >= lag.target {
                let has_kept_up = now.since(lag.target_at) < BEHIND_AFTER;
                *lag =
                    Lag { since: if has_kept_up { now } else { lag.since }, target: commit, target_at: now };
            }
        }
        was_behind
    }

    pub fn behind_for(&self, node: NodeId, now: Time) -> Option<Duration> {
        Some(now.since(self.0.get(&node)?.since)).filter(|lasting| *lasting >= BEHIND_AFTER)
    }
}
