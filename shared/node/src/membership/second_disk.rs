//! Semi-synchronous replication for a sole voter: commits also wait for one learner while it keeps up, and so survive a
//! lost disk. Two voters would do the same, but stall if either is offline. A diskless leader accepts a diskless
//! learner.

use super::autopilot::{Candidate, Link};
use super::leader_rank;
use crate::context::Env;
use base::ids::NodeId;
use base::time::{Duration, Time};
use raft::{Index, Status};
use std::collections::BTreeMap;

/// How long the leader commits alone after the learner fell behind.
const PAUSE: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct SecondDisk {
    chosen: Option<SyncLearner>,
    not_before: Time,
}

#[derive(Clone, Copy, Debug)]
struct SyncLearner {
    node: NodeId,
    /// The end of the log at `since`, which the learner must reach within one autopilot interval.
    target: Index,
    since: Time,
}

impl SecondDisk {
    /// The learner to wait for, if there is one.
    pub fn update(
        &mut self,
        env: &Env,
        status: &Status,
        candidates: &BTreeMap<NodeId, Candidate>,
    ) -> Option<NodeId> {
        let now = env.now;
        let keeps = |seen: &Candidate| seen.durable || !env.profile.durable;
        let is_fit =
            |node: &NodeId| candidates.get(node).is_some_and(|seen| keeps(seen) && is_dependable(seen, env));
        let holds = |node: NodeId| status.peers.get(&node).map_or(Index::ZERO, |peer| peer.matched);
        // Under load no learner is fully caught up, so the chosen one is judged by its target instead.
        let is_there = |node: &NodeId| candidates.get(node).is_some_and(|seen| keeps(seen) && is_awake(seen));
        let mut chosen = self.chosen.take().filter(|learner| is_there(&learner.node));
        if let Some(learner) = &mut chosen {
            if holds(learner.node) >= learner.target {
                (learner.target, learner.since) = (status.last.index, now);
            } else if now.since(learner.since) >= env.config.autopilot.interval {
                self.not_before = now + PAUSE;
            }
        }
        if status.membership.all_voters().len() > 1 || now < self.not_before {
            return None;
        }
        self.chosen = chosen.or_else(|| {
            let learners = status.membership.learners.iter().copied().filter(is_fit);
            let node = learners.min_by_key(|node| (leader_rank(env, *node), *node))?;
            Some(SyncLearner { node, target: status.last.index, since: now })
        });
        self.chosen.map(|learner| learner.node)
    }
}

/// Whether the learner has been online and caught up for a while, and is not throttled.
fn is_dependable(seen: &Candidate, env: &Env) -> bool {
    seen.is_stable(env.now, &env.config.autopilot) && is_awake(seen)
}

fn is_awake(seen: &Candidate) -> bool {
    matches!(seen.link, Link::Online { .. }) && !seen.observer && seen.hidden_since.is_none()
}
