//! Client requests to transfer leadership, remove a member or leave. Each is resent until its effect is visible locally.

use super::autopilot::majority;
use super::leader::LeaderDuties;
use super::leader_rank;
use crate::api::{Reply, RequestError};
use crate::consensus::Consensus;
use crate::context::{Acting, Env};
use crate::contract::{Ready, RequestId};
use crate::errors;
use crate::state_machine::{Action, Author, Command};
use crate::wire::peer::{PeerMessage, Proposal};
use base::ids::NodeId;
use base::time::Time;
use raft::Status;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct MembershipRequests {
    open: BTreeMap<RequestId, Move>,
    /// The leader that has allowed this node to stop.
    released_by: Option<NodeId>,
}

#[derive(Debug)]
struct Move {
    goal: Goal,
    /// The leader that was asked last.
    asked: Option<NodeId>,
    again_at: Time,
    expires_at: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Goal {
    Leader(NodeId),
    Without(NodeId),
    /// Another node leads and, unless this one `returns` soon, the quorum no longer needs its vote.
    Leave {
        returns: bool,
    },
}

impl MembershipRequests {
    pub fn len(&self) -> usize {
        self.open.len()
    }

    pub fn transfer(&mut self, env: &Env, id: RequestId, to: Option<NodeId>) -> Result<(), RequestError> {
        let to = match to {
            Some(to) => to,
            None => best_other_voter(env).ok_or_else(errors::no_other_voter)?,
        };
        if !env.membership.voters.contains(&to) {
            return Err(errors::not_a_voter(to));
        }
        if !env.is_online(to) {
            return Err(errors::voter_offline(to));
        }
        self.begin(env, id, Goal::Leader(to));
        Ok(())
    }

    pub fn remove(&mut self, env: &Env, id: RequestId, node: NodeId) -> Result<(), RequestError> {
        if env.is_online(node) {
            return Err(errors::still_online(node));
        }
        if !is_known(env, node) {
            return Err(errors::no_member(node));
        }
        self.begin(env, id, Goal::Without(node));
        Ok(())
    }

    pub fn leave(&mut self, env: &Env, id: RequestId, returns: bool, ready: &mut Ready) {
        self.released_by = None;
        if env.leader.is_some() {
            self.begin(env, id, Goal::Leave { returns });
        } else {
            ready.replies.push((id, Ok(Reply::Done)));
        }
    }

    /// Notifies the leader once: a closing tab cannot wait for an answer.
    pub fn announce_leaving(&self, env: &Env, ready: &mut Ready) {
        if let Some(leader) = env.leader.filter(|_| env.leaving && env.membership.is_voter(env.me)) {
            ready.control(leader, &PeerMessage::Proposal(Proposal::Leave));
        }
    }

    pub fn released(&mut self, by: NodeId) {
        self.released_by = Some(by);
    }

    fn begin(&mut self, env: &Env, id: RequestId, goal: Goal) {
        let expires_at = env.now + env.config.request_timeout;
        self.open.insert(id, Move { goal, asked: None, again_at: env.now, expires_at });
    }

    pub fn abandon(&mut self, id: RequestId) {
        self.open.remove(&id);
    }

    /// Answers the requests that succeeded or timed out, and resends the rest.
    pub fn advance(
        &mut self,
        env: &mut Acting<'_>,
        consensus: &mut Consensus,
        duties: &mut LeaderDuties,
        ready: &mut Ready,
    ) {
        let now = env.now;
        if self.open.is_empty() {
            return;
        }
        let released_by = self.released_by;
        let status = consensus.raft.status();
        let is_reached = |goal: Goal| match goal {
            Goal::Leader(to) => env.leader == Some(to),
            Goal::Without(node) => !is_known(env, node),
            Goal::Leave { returns } => is_free(env, &status, duties, released_by, returns),
        };
        let mut reports = Vec::new();
        for (id, ended) in self.open.extract_if(.., |_, open| is_reached(open.goal) || open.expires_at <= now)
        {
            if let (Goal::Leader(to), Some(_)) = (ended.goal, ended.asked)
                && is_reached(ended.goal)
            {
                reports.push((to, env.clients.get(&id).cloned()));
            }
            let result = match ended.goal {
                goal if is_reached(goal) => Ok(Reply::Done),
                Goal::Leader(_) | Goal::Leave { .. } => Err(errors::transfer_timed_out(env)),
                Goal::Without(node) => Err(errors::removal_timed_out(env, node)),
            };
            ready.replies.push((id, result));
        }
        reports.into_iter().for_each(|(to, client)| report_transfer(env, to, client));
        let Some(leader) = env.leader else { return };
        for open in self.open.values_mut().filter(|open| open.again_at <= now || open.asked != Some(leader)) {
            (open.asked, open.again_at) = (Some(leader), now + env.config.ask_again_after);
            let Some(proposal) = open.goal.as_proposal() else { continue };
            if leader == env.me {
                carry_out(proposal, env.me, env, consensus, duties);
            } else {
                let message = PeerMessage::Proposal(proposal);
                ready.control(leader, &message);
            }
        }
    }

    /// Without a leader only the timeouts matter, since a new leader arrives through an input.
    pub fn deadline(&self, leader: Option<NodeId>) -> Option<Time> {
        let next = |open: &Move| leader.map_or(open.expires_at, |_| open.again_at.min(open.expires_at));
        self.open.values().map(next).min()
    }
}

/// Records in the log who asked for the new leader.
fn report_transfer(env: &mut Acting<'_>, to: NodeId, client: Option<Author>) {
    let report = Command::Report { action: Action::TransferLeadership { to } };
    env.submit(report.sent_by(client.as_ref()));
}

/// Executes a request on the leader. Failures are ignored, because the requester retries.
pub(crate) fn carry_out(
    proposal: Proposal,
    from: NodeId,
    env: &Env,
    consensus: &mut Consensus,
    duties: &mut LeaderDuties,
) {
    match proposal {
        Proposal::Transfer { to } if env.is_online(to) => {
            let _not_now = consensus.raft.transfer(env.now, to);
        }
        Proposal::RemoveMember { node } if !env.is_online(node) && is_known(env, node) => {
            duties.remove(env.now, node);
        }
        // This node itself hands over first, and asks its successor.
        Proposal::Leave if from != env.me => duties.leaves(env.now, from),
        _ => {}
    }
}

fn is_known(env: &Env, node: NodeId) -> bool {
    env.membership.contains(node) || env.machine.state().members.contains_key(&node)
}

/// Whether this node may stop. A leader must hand over first, unless it has no possible successor.
fn is_free(
    env: &Env,
    status: &Status,
    duties: &LeaderDuties,
    released_by: Option<NodeId>,
    returns: bool,
) -> bool {
    let is_voter = env.membership.is_voter(env.me) || env.settled.is_voter(env.me);
    // Only Raft knows yet that this input has made it step down. Its successor still needs its vote, and perhaps its relay.
    let Some(leader) = status.leader else { return false };
    if leader != env.me {
        return returns || !is_voter || released_by == Some(leader);
    }
    let voters = &env.settled.voters;
    let has_majority = voters.iter().filter(|voter| env.is_online(**voter)).count() >= majority(voters.len());
    let may_be_followed = !status.is_settled() || !duties.leavers.successors(env, status).is_empty();
    // Without a successor among the voters, it stays only to promote one, which takes a majority.
    let can_promote = has_majority && duties.leavers.has_remaining_candidate(env);
    !may_be_followed && (returns || !can_promote)
}

impl Goal {
    /// `None` if the leader need not be asked.
    fn as_proposal(self) -> Option<Proposal> {
        match self {
            Goal::Leader(to) => Some(Proposal::Transfer { to }),
            Goal::Without(node) => Some(Proposal::RemoveMember { node }),
            Goal::Leave { returns } => (!returns).then_some(Proposal::Leave),
        }
    }
}

fn best_other_voter(env: &Env) -> Option<NodeId> {
    let voters = env.membership.voters.iter().filter(|voter| Some(**voter) != env.leader);
    let online = voters.copied().filter(|voter| env.is_online(*voter));
    online.min_by_key(|voter| (leader_rank(env, *voter), *voter))
}
