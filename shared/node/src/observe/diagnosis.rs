//! Diagnoses why the cluster is unavailable, from this node's view. Root causes are checked before their symptoms.

use super::names::{kind_of, name_of};
use super::view::ViewInputs;
use crate::api::ProblemCode;
use crate::api::trouble::{Half, NOTHING_SURVIVES, NoMajority, ONE_SERVER_VOTES, Reason, Trouble};
use crate::context::Env;
use crate::membership::autopilot::majority;
use crate::membership::upgrade::outdated_servers;
use crate::program::Level;
use crate::state_machine::Document;
use crate::wire::peer::IncompleteText;
use base::ids::{Kind, NodeId};
use base::time::{Duration, Time};
use raft::{Campaign, Index, Refusal, Status, Term};
use std::collections::{BTreeMap, BTreeSet};

/// Shorter delays are not reported. A healthy cluster needs far less.
const REPORT_AFTER: Duration = Duration::from_secs(1);

/// Tracks how long entries have been pending without the commit index advancing.
#[derive(Debug, Default)]
pub(crate) struct CommitWatchdog {
    commit: Index,
    pub stuck_since: Option<Time>,
}

impl CommitWatchdog {
    pub fn update(&mut self, now: Time, status: &Status) {
        if status.commit > self.commit || status.commit >= status.last.index {
            *self = CommitWatchdog { commit: status.commit, stuck_since: None };
        }
        if status.commit < status.last.index {
            self.stuck_since.get_or_insert(now);
        }
    }
}

pub(crate) fn diagnose(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    cut_off(view_inputs)
        .or_else(|| states_differ(env, view_inputs))
        .or_else(|| disk_stalled(env, view_inputs))
        .or_else(|| outside(env, view_inputs))
        .or_else(|| no_majority(env, view_inputs))
        .or_else(|| leaderless(env, view_inputs))
        .or_else(|| no_progress(env, view_inputs))
        .or_else(|| converting(env))
        .or_else(|| behind(env, view_inputs))
        .or_else(|| awaiting_upgrade(env))
        .or_else(|| incomplete(env, view_inputs))
}

/// Lost texts come before those that only wait for a member.
fn incomplete(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    let known =
        view_inputs.incomplete.iter().filter_map(|text| Some((text, env.machine.owner_of(text.document)?)));
    let (lost, away): (Vec<_>, Vec<_>) = known.partition(|(text, _)| text.lost > 0);
    let named = |texts: &[(&IncompleteText, &Document)]| {
        texts.iter().map(|(_, document)| document.name.clone()).collect::<Vec<_>>()
    };
    if !lost.is_empty() {
        return Some(Trouble::TextsLost { texts: named(&lost) });
    }
    let members: BTreeSet<NodeId> = away.iter().flat_map(|(text, _)| text.members.iter().copied()).collect();
    (!away.is_empty())
        .then(|| Trouble::TextsUnavailable { texts: named(&away), members: names(env, members) })
}

/// A warning about a cluster that works but is at risk.
pub(crate) fn warning(env: &Env) -> Option<(ProblemCode, &'static str)> {
    let is_server =
        |node: &NodeId| env.profile_of(*node).is_some_and(|seen| seen.kind == Kind::Server && !seen.observer);
    let servers = || env.membership.members().iter().filter(|node| is_server(node)).count();
    match env.leader {
        Some(_) if is_in_memory(env) => Some((ProblemCode::InMemory, NOTHING_SURVIVES)),
        Some(_) if env.membership.all_voters().len() == 1 && servers() == 2 => {
            Some((ProblemCode::OneServerVotes, ONE_SERVER_VOTES))
        }
        _ => None,
    }
}

/// Whether the cluster exists only in memory. Voters with a disk displace diskless ones, so offline voters are assumed
/// to be like the leader.
fn is_in_memory(env: &Env) -> bool {
    let is_in_memory = |node: NodeId| env.profile_of(node).is_some_and(|profile| !profile.durable);
    let voters = env.membership.voters.iter().copied();
    env.leader.is_some_and(is_in_memory) && voters.filter(|voter| env.is_online(*voter)).all(is_in_memory)
}

fn cut_off(view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    match view_inputs.refused {
        Some(reason) => Some(Trouble::Refused { reason: reason.to_owned() }),
        None => (!view_inputs.connected).then_some(Trouble::NotConnected),
    }
}

/// Compares the digests of members that report the same applied index.
fn states_differ(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    let mut seen: BTreeMap<u64, (NodeId, u64)> = BTreeMap::new();
    let own = (env.me, view_inputs.own);
    let others = view_inputs.statuses.iter().map(|(node, status)| (*node, *status));
    // A node that has applied nothing may still show its previous cluster's state.
    let reported =
        others.filter(|(node, _)| *node != env.me).chain([own]).filter(|(_, reported)| reported.applied > 0);
    for (node, status) in reported {
        let (first, digest) = *seen.entry(status.applied).or_insert((node, status.digest));
        if digest != status.digest {
            let members = [name_of(env, first), name_of(env, node)];
            return Some(Trouble::StatesDiffer { members, applied: status.applied });
        }
    }
    None
}

fn disk_stalled(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    // The log's writes are small, and everything waits for them, so they are reported sooner than those of blocks.
    let lasting = env.now.since(view_inputs.stalled_since.or(view_inputs.raft.writing_since)?);
    (lasting >= REPORT_AFTER).then_some(Trouble::DiskStalled { lasting })
}

/// Diagnoses a node that is not a member yet, or is receiving a snapshot.
fn outside(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    let is_member = env.membership.contains(env.me);
    match (&view_inputs.raft.arriving, &view_inputs.raft.campaign) {
        (Some(arrival), None) => {
            let percent = (arrival.bytes.saturating_mul(100) / arrival.bytes_total.max(1)).min(100) as u8;
            Some(Trouble::Installing { percent })
        }
        (_, Some(campaign)) if !is_member => {
            Some(Trouble::NotLetIn { lasting: env.now.since(campaign.since) })
        }
        (_, None) if !is_member => Some(Trouble::CatchingUp { behind: lag(env, view_inputs) }),
        _ => None,
    }
}

/// During joint consensus, reports the half that lacks more voters.
fn no_majority(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    let membership = &env.membership;
    let lasting =
        view_inputs.raft.campaign.as_ref().map_or(Duration::ZERO, |campaign| env.now.since(campaign.since));
    let halves = if membership.outgoing.is_empty() {
        vec![(Half::All, &membership.voters)]
    } else {
        vec![(Half::Old, &membership.outgoing), (Half::New, &membership.voters)]
    };
    let lacks = halves.into_iter().filter_map(|(of, voters)| lack(env, of, voters, lasting));
    lacks.max_by_key(|lack| lack.needed - lack.online).map(Trouble::NoMajority)
}

fn lack(env: &Env, of: Half, voters: &BTreeSet<NodeId>, lasting: Duration) -> Option<NoMajority> {
    let (online, missing): (Vec<NodeId>, Vec<NodeId>) =
        voters.iter().copied().partition(|voter| env.is_online(*voter));
    let has_server = online.iter().any(|node| kind_of(env, *node) == Kind::Server);
    let mut others = env.peers.values().chain([&env.profile]).filter(|seen| !seen.observer);
    let in_memory = others.all(|seen| !seen.durable);
    let (online, needed) = (online.len() as u32, majority(voters.len()) as u32);
    (online < needed).then(|| NoMajority {
        of,
        online,
        voters: voters.len() as u32,
        needed,
        missing: names(env, missing),
        has_server,
        in_memory,
        lasting,
    })
}

fn leaderless(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    let campaign = view_inputs.raft.campaign.as_ref()?;
    let lasting = env.now.since(campaign.since);
    if view_inputs.raft.term >= Term::MAX {
        return Some(Trouble::NoTermLeft);
    }
    if let Some(unresponsive) = unresponsive(env, campaign) {
        return Some(unresponsive);
    }
    let refusals = (campaign.answers.iter())
        .filter_map(|(node, answer)| Some((name_of(env, *node), reason(answer.refusal?))))
        .collect();
    Some(Trouble::Electing { lasting, rounds: campaign.rounds, refusals })
}

fn reason(refusal: Refusal) -> Reason {
    match refusal {
        Refusal::LogBehind => Reason::KnowsMore,
        Refusal::LeaderAlive => Reason::HearsLeader,
        Refusal::VoteGiven | Refusal::Stands => Reason::HelpsAnother,
    }
}

/// Reports connected voters that ignore vote requests, if the rest are not a majority.
fn unresponsive(env: &Env, campaign: &Campaign) -> Option<Trouble> {
    if campaign.rounds == 0 {
        return None;
    }
    let heard_at =
        |node: &NodeId| campaign.answers.get(node).map_or(campaign.since, |it| it.at.max(campaign.since));
    let voters = &env.membership.voters;
    let online = voters.iter().copied().filter(|voter| env.is_online(*voter));
    let silence_max = env.config.timeout_scale().of(REPORT_AFTER * 2);
    let (silent, answering): (Vec<NodeId>, Vec<NodeId>) =
        online.partition(|voter| *voter != env.me && env.now.since(heard_at(voter)) >= silence_max);
    let needed = majority(voters.len());
    if answering.len() >= needed {
        return None;
    }
    let last_heard = silent.iter().map(heard_at).max()?;
    Some(Trouble::Mute {
        silent: names(env, silent),
        answering: answering.len() as u32,
        voters: voters.len() as u32,
        needed: needed as u32,
        lasting: env.now.since(last_heard),
    })
}

/// Diagnoses a stall under a known leader.
fn no_progress(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    if let Some(to) = view_inputs.raft.transferring {
        return Some(Trouble::HandingOver { to: name_of(env, to) });
    }
    let lasting =
        |since: Option<Time>| Some(env.now.since(since?)).filter(|lasting| *lasting >= REPORT_AFTER);
    if let Some(lasting) = lasting(view_inputs.stuck_since) {
        return Some(Trouble::NotCommitting { lasting, lagging: lagging(env, view_inputs.raft) });
    }
    lasting(view_inputs.busy_since).map(|lasting| Trouble::TurnedAway { lasting })
}

/// The voters that have not acknowledged the first uncommitted entry. Only the leader knows them.
fn lagging(env: &Env, raft: &Status) -> Vec<String> {
    let voters = env.membership.all_voters().into_iter();
    let late = voters.filter(|voter| raft.peers.get(voter).is_some_and(|peer| peer.matched <= raft.commit));
    names(env, late)
}

/// An empty state has nothing to convert: its node is new, or has yet to apply its log.
fn converting(env: &Env) -> Option<Trouble> {
    if env.machine.is_converted() {
        return None;
    }
    let outdated = names(env, outdated_servers(env, Level::FLOOR));
    if outdated.is_empty() && env.machine.state().is_unused() {
        return Some(Trouble::CatchingUp { behind: None });
    }
    Some(Trouble::Converting { outdated })
}

/// It does not apply for the moment between the last member's upgrade and the new level.
pub(crate) fn awaiting_upgrade(env: &Env) -> Option<Trouble> {
    let is_waiting = env.machine.is_converted() && !env.machine.serves_texts();
    let outdated = || names(env, outdated_servers(env, Level::TEXTS));
    let is_blocked = || !env.profile.program.speaks(Level::TEXTS) || !outdated().is_empty();
    (is_waiting && is_blocked()).then(|| Trouble::TextsNeedUpgrade { outdated: outdated() })
}

fn behind(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<Trouble> {
    let behind = lag(env, view_inputs)?;
    let is_late = behind > 0 && view_inputs.lags.behind_for(env.me, env.now).is_some();
    (is_late || behind > env.config.autopilot.lag_max).then_some(Trouble::CatchingUp { behind: Some(behind) })
}

fn lag(env: &Env, view_inputs: &ViewInputs<'_>) -> Option<u64> {
    let leader = env.leader.filter(|leader| *leader != env.me)?;
    let status = view_inputs.statuses.get(&leader)?;
    Some(status.commit.saturating_sub(view_inputs.own.applied))
}

fn names(env: &Env, nodes: impl IntoIterator<Item = NodeId>) -> Vec<String> {
    nodes.into_iter().map(|node| name_of(env, node)).collect()
}
