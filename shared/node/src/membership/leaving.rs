//! Graceful shutdown. A node that is about to stop transfers leadership, which avoids an election timeout. It also gives
//! up its vote if too many voters are leaving to keep a quorum.

use super::autopilot::majority;
use super::leader_rank;
use crate::consensus::Consensus;
use crate::context::{Acting, Env};
use crate::wire::session::{Eligibility, Profile};
use base::collections::set_of;
use base::ids::NodeId;
use base::time::{Duration, Time};
use raft::{Message, PeerState, Status};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The delay before votes are moved, so that a cluster that is stopped as a whole keeps its voters.
const GRACE: Duration = Duration::from_secs(1);

/// A member that is still connected this long after announcing its departure is assumed to stay.
const LEAVING_FOR: Duration = Duration::from_secs(10);

/// Members that are about to stop, as their leader knows them.
#[derive(Debug, Default)]
pub(crate) struct Leavers(BTreeMap<NodeId, Leaver>);

#[derive(Debug)]
struct Leaver {
    since: Time,
    until: Time,
    /// It is waiting for permission to stop.
    waits: bool,
}

impl Leavers {
    pub fn add(&mut self, now: Time, node: NodeId) {
        let until = now + LEAVING_FOR;
        let leaver = self.0.entry(node).or_insert(Leaver { since: now, until, waits: true });
        (leaver.until, leaver.waits) = (until, true);
    }

    fn contains(&self, node: NodeId) -> bool {
        self.0.contains_key(&node)
    }

    /// Releases the leavers that the quorum does not need. Returns those that must be demoted first.
    pub fn update(&mut self, env: &mut Acting<'_>, status: &Status) -> BTreeSet<NodeId> {
        let is_back = |node: &NodeId, leaver: &Leaver| {
            env.present_since.get(node).is_some_and(|since| *since > leaver.since)
        };
        self.0.retain(|node, leaver| leaver.until > env.now && !is_back(node, leaver));
        if !status.is_settled() || (self.0.is_empty() && !env.leaving_for_good) {
            return BTreeSet::new();
        }
        let voters = &status.membership.voters;
        let stays = |voter: &&NodeId| {
            let is_here = env.is_online(**voter) && !env.health.unresponsive.contains(*voter);
            let is_leaving = self.contains(**voter) || (env.leaving && **voter == env.me);
            is_here && !is_leaving
        };
        let is_enough = voters.iter().filter(stays).count() >= majority(voters.len());
        // Votes move only if the quorum would be lost, and somebody remains to take them.
        let needs_votes = !is_enough && self.has_remaining_candidate(env);
        for (node, leaver) in self.0.iter_mut().filter(|(_, leaver)| leaver.waits) {
            if !needs_votes || !voters.contains(node) {
                leaver.waits = false;
                env.forwarding().release(*node);
            }
        }
        let is_new = |node: &NodeId| {
            let since = self.0.get(node).map_or(env.now, |leaver| leaver.since);
            voters.len() > 1 && env.now.since(since) < GRACE
        };
        let gives_up_vote =
            |voter: &&NodeId| self.contains(**voter) || (env.leaving_for_good && **voter == env.me);
        let leaving = voters.iter().filter(gives_up_vote);
        let leaving: BTreeSet<NodeId> = leaving.copied().collect();
        if needs_votes && !leaving.iter().all(is_new) { leaving } else { BTreeSet::new() }
    }

    /// Whether a member that could vote remains after all leavers have stopped.
    pub fn has_remaining_candidate(&self, env: &Env) -> bool {
        let has_disk = |voter: &NodeId| env.profile_of(*voter).is_some_and(|profile| profile.durable);
        let needs_disk = env.membership.voters.iter().any(has_disk);
        let may_vote = |profile: &Profile| {
            !profile.observer && profile.eligibility > Eligibility::Never && (profile.durable || !needs_disk)
        };
        (!env.leaving && may_vote(&env.profile))
            || env.peers.iter().any(|(node, profile)| may_vote(profile) && !self.contains(*node))
    }

    /// The responsive voters that have all committed entries, by rank and then by log length.
    pub fn successors(&self, env: &Env, status: &Status) -> Vec<NodeId> {
        let (voters, policies) = (status.membership.voters.iter(), &env.machine.state().policies);
        let fit = voters
            .filter(|voter| env.is_online(**voter) && !self.contains(**voter) && !policies.excludes(**voter))
            .filter_map(|voter| {
                let peer = status.peers.get(voter)?;
                let is_up_to_date = peer.state == PeerState::Replicate && peer.matched >= status.commit;
                (peer.active && is_up_to_date)
                    .then(|| (leader_rank(env, *voter), Reverse(peer.matched), *voter))
            });
        set_of(fit).into_iter().map(|(_, _, voter)| voter).collect()
    }

    /// Tells the best viable successor to campaign immediately, after the entries in flight to it. Returns false if
    /// there is none, or during a membership change, which may still need this node's vote. The caller then retries.
    pub fn hand_over(&self, env: &Env, consensus: &mut Consensus) -> bool {
        let status = consensus.raft.status();
        if !status.is_settled() {
            return false;
        }
        let mut successors = self.successors(env, &status).into_iter();
        status.transferring.is_some()
            || successors.any(|to| consensus.raft.transfer_immediately(env.now, to).is_ok())
    }
}

/// A leaving node ignores `TimeoutNow`: it would only have to transfer leadership again.
pub(crate) fn refuses(env: &Env, message: &Message) -> bool {
    env.leaving && matches!(message, Message::TimeoutNow { .. })
}
