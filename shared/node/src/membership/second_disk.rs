//! What a leader that votes alone acknowledges is on a second disk, too, as long as one keeps up: then no lost disk loses it.
//! Two voters would promise the same, and stop whenever either of them is away. Where nobody has a disk, another memory does.

use super::autopilot::{Candidate, Link};
use super::standing;
use crate::context::Env;
use base::ids::NodeId;
use base::time::{Duration, Time};
use raft::{Index, Status};
use std::collections::BTreeMap;

/// A disk that did not keep up is not waited for again before this.
const PAUSE: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct SecondDisk {
    chosen: Option<Debtor>,
    not_before: Time,
}

#[derive(Clone, Copy, Debug)]
struct Debtor {
    node: NodeId,
    /// The end of the log at some look, which it has to reach before the next but one.
    owes: Index,
    since: Time,
}

impl SecondDisk {
    /// The learner to wait for, if there is one.
    pub fn look(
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
        // While much is written nobody has everything: whoever was chosen is judged by its debt.
        let is_there = |node: &NodeId| candidates.get(node).is_some_and(|seen| keeps(seen) && is_awake(seen));
        let mut chosen = self.chosen.take().filter(|debtor| is_there(&debtor.node));
        if let Some(debtor) = &mut chosen {
            if holds(debtor.node) >= debtor.owes {
                (debtor.owes, debtor.since) = (status.last.index, now);
            } else if now.since(debtor.since) >= env.config.autopilot.interval {
                self.not_before = now + PAUSE;
            }
        }
        if status.membership.all_voters().len() > 1 || now < self.not_before {
            return None;
        }
        self.chosen = chosen.or_else(|| {
            let learners = status.membership.learners.iter().copied().filter(is_fit);
            let node = learners.min_by_key(|node| (standing(env.profile_of(*node)), *node))?;
            Some(Debtor { node, owes: status.last.index, since: now })
        });
        self.chosen.map(|debtor| debtor.node)
    }
}

/// It has been there for a while with all that the leader has, and its browser does not slow it down.
fn is_dependable(seen: &Candidate, env: &Env) -> bool {
    let (Link::Online { since }, Some(caught_up)) = (seen.link, seen.caught_up_since) else { return false };
    let is_stable = env.now.since(since.max(caught_up)) >= env.config.autopilot.stable_after;
    is_stable && is_awake(seen)
}

fn is_awake(seen: &Candidate) -> bool {
    matches!(seen.link, Link::Online { .. }) && !seen.observer && seen.hidden_since.is_none()
}
