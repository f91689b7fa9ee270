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

/// One for each member that lacks committed entries.
#[derive(Debug, Default)]
pub(crate) struct Lags(Vec<Lag>);

#[derive(Clone, Copy, Debug)]
struct Lag {
    node: NodeId,
    since: Time,
    /// The commit index at `target_at`, which the member had not applied then.
    target: u64,
    target_at: Time,
}

impl Lags {
    /// Returns whether any member is behind, or was until now.
    pub fn update(&mut self, env: &Env, statuses: &BTreeMap<NodeId, NodeStatus>) -> bool {
        let now = env.now;
        let commit = env.leader.and_then(|leader| statuses.get(&leader)).map_or(0, |status| status.commit);
        let before = std::mem::take(&mut self.0);

        for (&node, status) in statuses {
            if status.applied >= commit || !env.is_online(node) {
                continue;
            }
            let new = Lag { node, since: now, target: commit, target_at: now };
            self.0.push(match before.iter().find(|lag| lag.node == node) {
                Some(lag) if status.applied < lag.target => *lag,
                // It has reached its target late, so it is still behind.
                Some(lag) if now.since(lag.target_at) >= BEHIND_AFTER => Lag { since: lag.since, ..new },
                _ => new,
            });
        }
        before.iter().any(|lag| now.since(lag.since) >= BEHIND_AFTER)
    }

    pub fn behind_for(&self, node: NodeId, now: Time) -> Option<Duration> {
        let lag = self.0.iter().find(|lag| lag.node == node)?;
        Some(now.since(lag.since)).filter(|lasting| *lasting >= BEHIND_AFTER)
    }
}
