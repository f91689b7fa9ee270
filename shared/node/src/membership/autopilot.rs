//! The autopilot: a pure function with which the leader chooses voters and learners.
//!
//! - Nodes join as learners and are promoted once caught up and stable. Offline voters are replaced or demoted.
//! - The number of voters is odd and at most [`limits::VOTERS_MAX`]. Once it reaches three, it never falls below.
//!   Only a kept room can begin with two: see [`second_voter`].
//! - Servers rank above tabs. Three or more *anchor* the quorum: they form a majority, so all tabs can close at once.
//! - Once servers run on three machines, no machine has a majority, even while some of them are offline.
//! - Invited members never vote. Tabs that no operator has named vote only after a trial period, and so does a sixth or
//!   seventh server: a class that leaves together must not take the majority with it. Managers can choose or exclude voters.
//! - Diskless members vote only if no member has a disk, since their acknowledgements are not durable.
//!
//! A wrong or lost decision cannot break safety, because every change uses joint consensus.

use super::machines::{self, Machine};
use crate::config::{Mutation, NodeConfig};
use crate::sorting;
use crate::state_machine::MemberPolicy;
use crate::wire::session::Eligibility;
use base::ids::{Kind, NodeId};
use base::limits;
use base::time::{Duration, Time};
use raft::{Membership, MembershipChange};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// From this many servers on, they alone must be a majority.
const ANCHORING_SERVERS: usize = 3;

/// Up to this many servers vote without a trial period, so that a cluster is fault-tolerant as soon as it is set up.
pub(crate) const SERVERS_WITHOUT_TRIAL: usize = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AutopilotConfig {
    /// How long a learner must be connected and caught up before promotion.
    pub stable_after: Duration,
    /// The trial period for a member that has the room's secret but was not named by an operator.
    pub trial: Duration,
    /// The trial period of a tab while there are fewer voters than [`AutopilotConfig::voters_floor`].
    pub first_trial: Duration,
    /// A cluster that has reached this many voters does not shrink below it, so that it stays fault-tolerant.
    pub voters_floor: usize,
    /// How long a voter can be offline before it is replaced.
    pub dead_voter_after: Duration,
    /// How long a learner can be offline before it is removed.
    pub dead_learner_after: Duration,
    /// How long a tab can be hidden before it ranks below visible ones.
    pub hidden_after: Duration,
    /// The lag, in entries, at which a learner still counts as caught up with a busy log.
    pub lag_max: u64,
    /// How long all members must support a level before the cluster moves to it. Until then they can be downgraded.
    pub raise_after: Duration,
    /// How often the leader runs the autopilot.
    pub interval: Duration,
}

impl Default for AutopilotConfig {
    fn default() -> AutopilotConfig {
        AutopilotConfig {
            stable_after: Duration::from_secs(1),
            trial: Duration::from_secs(2 * 60 * 60),
            first_trial: Duration::from_secs(2 * 60),
            voters_floor: 3,
            dead_voter_after: Duration::from_secs(3),
            dead_learner_after: Duration::from_secs(30),
            hidden_after: Duration::from_secs(5),
            lag_max: 64,
            raise_after: Duration::from_secs(10),
            interval: Duration::from_millis(200),
        }
    }
}

/// The leader's view of a member or a connected node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Candidate {
    pub kind: Kind,
    pub machine: Machine,
    /// It has a disk.
    pub durable: bool,
    /// Its storage has survived closing a tab.
    pub returned: bool,
    pub observer: bool,
    pub eligibility: Eligibility,
    pub policy: Option<MemberPolicy>,
    /// Since when the leader has seen it connected, also before it led.
    pub present_since: Option<Time>,
    /// It has lost entries of its log, and has not been sent all of them again.
    pub incomplete: bool,
    pub link: Link,
    /// Since when it has been caught up.
    pub caught_up_since: Option<Time>,
    pub hidden_since: Option<Time>,
}

impl Candidate {
    /// Whether it has been online and caught up for a while.
    pub fn is_stable(&self, now: Time, config: &AutopilotConfig) -> bool {
        let (Link::Online { since }, Some(caught_up)) = (self.link, self.caught_up_since) else {
            return false;
        };
        now.since(since.max(caught_up)) >= config.stable_after
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Link {
    Online { since: Time },
    Offline { since: Time },
}

#[derive(Clone, Debug)]
pub(crate) struct Facts<'a> {
    pub now: Time,
    pub leader: NodeId,
    pub membership: &'a Membership,
    pub candidates: &'a BTreeMap<NodeId, Candidate>,
    /// Members whose removal was requested.
    pub unwanted: &'a BTreeSet<NodeId>,
    /// Voters that are about to stop and must be replaced.
    pub leaving: &'a BTreeSet<NodeId>,
}

/// Voter preference, lowest first. Incumbents win within their class, which avoids needless changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    class: Class,
    /// No manager has chosen it as a voter.
    is_automatic: bool,
    incumbency: Incumbency,
    /// A server on trial, or a tab whose storage may be the temporary storage of a private window.
    is_unproven: bool,
    node: NodeId,
    machine: Machine,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Class {
    Server,
    Tab,
    HiddenTab,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Incumbency {
    Leader,
    Voter,
    Learner,
}

/// Returns the next configuration, or `None` to keep the current one.
pub(crate) fn decide(facts: &Facts<'_>, config: &NodeConfig) -> Option<MembershipChange> {
    if facts.membership.is_joint() || !facts.membership.voters.contains(&facts.leader) {
        return None;
    }
    let voters = facts.voters(config)?;
    let online = voters.iter().filter(|node| facts.is_online(**node)).count();
    // Such a configuration could never be committed, and would block every later change.
    if online < majority(voters.len()) {
        return None;
    }
    let learners = facts.learners(&voters, config);
    if voters == facts.membership.voters && learners == facts.membership.learners {
        return None;
    }
    Some(MembershipChange { voters, learners })
}

/// Gives the only other server a vote too. A kept room holds its writes while one of three relays would have them alone.
///
/// Two voters survive no failure, but each has every acknowledged write. [`decide`] keeps both, and adds a third when it can.
pub(crate) fn second_voter(facts: &Facts<'_>, config: &NodeConfig) -> Option<MembershipChange> {
    let could_vote = |(node, seen): &(&NodeId, &Candidate)| {
        let is_server = seen.kind == Kind::Server && !seen.observer;
        is_server && **node != facts.leader && facts.is_online(**node) && facts.is_regular(**node)
    };
    let others: Vec<(&NodeId, &Candidate)> = facts.candidates.iter().filter(could_vote).collect();
    let [(&second, seen)] = others[..] else { return None };

    let is_sole_voter = facts.membership.all_voters() == BTreeSet::from([facts.leader]);
    let is_fit =
        seen.durable && facts.membership.learners.contains(&second) && facts.is_promotable(second, config);
    if !is_sole_voter || !is_fit {
        return None;
    }
    let voters = BTreeSet::from([facts.leader, second]);
    Some(MembershipChange { learners: facts.learners(&voters, config), voters })
}

impl Facts<'_> {
    fn is_online(&self, node: NodeId) -> bool {
        node == self.leader || matches!(self.link(node), Some(Link::Online { .. }))
    }

    fn link(&self, node: NodeId) -> Option<Link> {
        self.candidates.get(&node).map(|candidate| candidate.link)
    }

    fn is_offline_for(&self, node: NodeId, timeout: Duration) -> bool {
        match self.link(node) {
            _ if node == self.leader => false,
            Some(Link::Online { .. }) => false,
            Some(Link::Offline { since }) => self.now.since(since) >= timeout,
            None => true,
        }
    }

    /// Chooses the voters. `None` if pruning the unfit ones would leave only a minority.
    fn voters(&self, config: &NodeConfig) -> Option<BTreeSet<NodeId>> {
        let staying = self.membership.voters.iter().filter(|voter| !self.leaving.contains(voter));
        let incumbents = staying.map(|voter| self.rank(*voter, config));
        let (mut eligible, mut gone): (Vec<Rank>, Vec<Rank>) =
            incumbents.partition(|rank| self.is_fit_voter(rank.node, config));
        // If a majority seems gone, the fault is more likely this leader's own connection.
        let prune_max = self.membership.voters.len().saturating_sub(1) / 2;
        if gone.len() > prune_max && !config.broken(Mutation::MajoritiesArePruned) {
            return None;
        }
        sorting::sort(&mut gone);
        sorting::sort(&mut eligible);
        let mut reserve: Vec<Rank> = eligible.iter().chain(&gone).copied().collect();
        let promotable =
            self.membership.learners.iter().filter(|learner| self.is_promotable(**learner, config));
        eligible.extend(promotable.map(|learner| self.rank(*learner, config)));
        let has_disk = |rank: &Rank| self.candidates.get(&rank.node).is_some_and(|seen| seen.durable);
        // An invited member can be a voter only if it is the founder, or if an older version promoted it.
        let is_regular = |rank: &Rank| self.is_regular(rank.node);
        let needs_disk = eligible.iter().any(has_disk);
        let outranks_invited = |rank: &Rank| is_regular(rank) && (has_disk(rank) || !needs_disk);
        if eligible.iter().any(outranks_invited) && !config.broken(Mutation::GuestsVote) {
            eligible.retain(is_regular);
            reserve.retain(is_regular);
        }
        if !config.broken(Mutation::MemoryVotes) {
            let leaving =
                self.membership.voters.intersection(self.leaving).map(|voter| self.rank(*voter, config));
            gone.extend(leaving);
            if eligible.iter().any(has_disk) {
                eligible.retain(has_disk);
                reserve.retain(has_disk);
            } else if gone.iter().any(|rank| has_disk(rank) && !self.unwanted.contains(&rank.node)) {
                // Keep the voter with a disk until it returns and takes over from the diskless ones.
                return Some(self.membership.voters.clone());
            }
        }
        let is_spread = self.is_spread(config);
        if is_spread {
            self.keep_offline_machines(&mut eligible, &reserve);
        }
        sorting::sort(&mut eligible);
        let chosen = with_servers_on_trial(eligible, is_spread);
        let chosen = self.not_below_the_floor(chosen, &reserve, is_spread, config);
        (!chosen.is_empty()).then_some(chosen)
    }

    /// Whether no machine has a majority of the votes, and that has to stay so. Only an operator takes a machine out of the cluster.
    fn is_spread(&self, config: &NodeConfig) -> bool {
        let is_staying_server = |node: &NodeId| {
            let seen = self.candidates.get(node).filter(|seen| seen.kind == Kind::Server && !seen.observer);
            seen.is_some_and(|seen| seen.policy != Some(MemberPolicy::NonVoter))
                && self.is_regular(*node)
                && !self.unwanted.contains(node)
                && !self.leaving.contains(node)
        };
        let machine = |node: NodeId| self.rank(node, config).machine;
        let voters = machines::count(self.membership.voters.iter().copied().map(machine));
        let servers =
            machines::count(self.membership.members().into_iter().filter(is_staying_server).map(machine));
        machines::is_spread(&voters, &servers) && !config.broken(Mutation::OfflineMachinesIgnored)
    }

    /// Lets an offline server keep its vote if that would otherwise go to a second server on one of two remaining machines.
    fn keep_offline_machines(&self, eligible: &mut Vec<Rank>, voters: &[Rank]) {
        let stays = |rank: &&Rank| {
            rank.class == Class::Server && !self.is_online(rank.node) && !self.unwanted.contains(&rank.node)
        };
        for offline in voters.iter().filter(stays).filter(|rank| !self.is_incomplete(rank.node)) {
            let machines = servers_on_machines(eligible);
            let is_shared = machines.values().any(|servers| *servers > 1);
            if is_shared
                && machines.len() < machines::SHARING_MACHINES
                && !machines.contains_key(&offline.machine)
            {
                eligible.push(*offline);
            }
        }
    }

    fn is_fit_voter(&self, node: NodeId, config: &NodeConfig) -> bool {
        let is_hasty = config.broken(Mutation::AbsentVotersArePruned);
        let timeout = if is_hasty { Duration::ZERO } else { config.autopilot.dead_voter_after };
        let is_observer = self.candidates.get(&node).is_some_and(|candidate| candidate.observer);
        let unfit = is_observer
            || self.is_incomplete(node)
            || self.unwanted.contains(&node)
            || self.is_offline_for(node, timeout);
        node == self.leader || !unfit
    }

    /// It has not joined by invitation.
    fn is_regular(&self, node: NodeId) -> bool {
        self.candidates.get(&node).is_none_or(|seen| seen.eligibility > Eligibility::Never)
    }

    fn is_chosen(&self, node: NodeId) -> bool {
        self.is_regular(node)
            && self.candidates.get(&node).is_some_and(|seen| seen.policy == Some(MemberPolicy::Voter))
    }

    fn is_incomplete(&self, node: NodeId) -> bool {
        self.candidates.get(&node).is_some_and(|candidate| candidate.incomplete)
    }

    fn is_promotable(&self, node: NodeId, config: &NodeConfig) -> bool {
        let Some(candidate) = self.candidates.get(&node) else { return false };
        !candidate.observer
            && candidate.policy != Some(MemberPolicy::NonVoter)
            && !self.unwanted.contains(&node)
            && candidate.is_stable(self.now, &config.autopilot)
            && self.is_reliable(node, candidate, config)
    }

    fn is_reliable(&self, node: NodeId, candidate: &Candidate, config: &NodeConfig) -> bool {
        match candidate.eligibility {
            _ if self.is_chosen(node) => return true,
            Eligibility::Never => return config.broken(Mutation::GuestsVote),
            Eligibility::AtOnce => return true,
            // Their number is limited by `with_servers_on_trial`.
            Eligibility::AfterTrial if candidate.kind == Kind::Server => return true,
            Eligibility::AfterTrial => {}
        }
        let class = self.rank(node, config).class;
        let staying = |voter: &&NodeId| {
            self.is_regular(**voter) && self.is_fit_voter(**voter, config) && !self.leaving.contains(*voter)
        };
        let others: Vec<Class> = (self.membership.voters.iter().filter(staying))
            .map(|voter| self.rank(*voter, config).class)
            .collect();
        let equals = others.iter().filter(|other| **other <= class).count();
        // Skip the trial if no other member could vote.
        others.is_empty() || self.has_stayed(candidate, trial(equals, &config.autopilot))
    }

    fn has_stayed(&self, candidate: &Candidate, period: Duration) -> bool {
        candidate.present_since.is_some_and(|since| self.now.since(since) >= period)
    }

    /// Fills up to the floor with current voters, live ones first. A sole voter is kept if possible.
    fn not_below_the_floor(
        &self,
        chosen: BTreeSet<NodeId>,
        reserve: &[Rank],
        is_spread: bool,
        config: &NodeConfig,
    ) -> BTreeSet<NodeId> {
        // Two voters are waiting for a third: it has yet to join, or is being sent the entries that it lost.
        let had_floor = reserve.len() >= config.autopilot.voters_floor || self.membership.voters.len() == 2;
        let floor = if had_floor && !config.broken(Mutation::VotersShrinkToOne) {
            config.autopilot.voters_floor
        } else {
            1
        };
        let may_stay = reserve.iter().any(|rank| rank.node == self.leader);
        let mut chosen = if chosen.len() > 1 || !may_stay { chosen } else { BTreeSet::from([self.leader]) };
        // A voter that lost entries could help elect a leader that lacks committed ones.
        for rank in reserve.iter().filter(|rank| !self.is_incomplete(rank.node)) {
            let shares_machine = chosen.iter().any(|voter| self.rank(*voter, config).machine == rank.machine);
            if chosen.len() < floor && !(is_spread && shares_machine) {
                chosen.insert(rank.node);
            }
        }
        chosen
    }

    fn learners(&self, voters: &BTreeSet<NodeId>, config: &NodeConfig) -> BTreeSet<NodeId> {
        let members = self.membership.voters.iter().chain(&self.membership.learners);
        let staying =
            members.filter(|node| !self.is_offline_for(**node, config.autopilot.dead_learner_after));
        let (here, away): (Vec<NodeId>, Vec<NodeId>) =
            staying.copied().partition(|node| self.is_online(*node));
        let connected = self.candidates.keys().copied().filter(|node| self.is_online(*node));
        // Stay within the member limit. The set keeps duplicates from counting towards it.
        let mut learners = BTreeSet::new();
        for node in here.into_iter().chain(connected).chain(away) {
            let is_wanted = !voters.contains(&node) && !self.unwanted.contains(&node);
            if is_wanted && voters.len() + learners.len() < limits::ROOM_MEMBERS_MAX {
                learners.insert(node);
            }
        }
        learners
    }

    fn rank(&self, node: NodeId, config: &NodeConfig) -> Rank {
        let incumbency = match node {
            _ if node == self.leader => Incumbency::Leader,
            _ if self.membership.voters.contains(&node) => Incumbency::Voter,
            _ => Incumbency::Learner,
        };
        let class = match self.candidates.get(&node) {
            Some(Candidate { kind: Kind::Server, .. }) => Class::Server,
            Some(Candidate { hidden_since: Some(since), .. })
                if self.now.since(*since) >= config.autopilot.hidden_after =>
            {
                Class::HiddenTab
            }
            _ => Class::Tab,
        };
        let is_automatic = !self.is_chosen(node);
        let is_unproven = match self.candidates.get(&node) {
            Some(seen) if class == Class::Server => {
                seen.eligibility == Eligibility::AfterTrial
                    && is_automatic
                    && incumbency == Incumbency::Learner
                    && !self.has_stayed(seen, config.autopilot.trial)
            }
            seen => !seen.is_some_and(|seen| seen.returned),
        };
        let seen = self.candidates.get(&node).filter(|_| !config.broken(Mutation::VotesInOneProcess));
        let machine = seen.map_or(Machine::Of(node), |candidate| candidate.machine);
        Rank { class, is_automatic, incumbency, is_unproven, node, machine }
    }
}

/// The trial period for a member, given the number of voters of its class or better.
pub(crate) fn trial(equals: usize, config: &AutopilotConfig) -> Duration {
    if equals < config.voters_floor { config.first_trial } else { config.trial }
}

pub(crate) fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// Chooses the voters with as many of the servers on trial as leave at most [`SERVERS_WITHOUT_TRIAL`] servers voting.
fn with_servers_on_trial(mut ranked: Vec<Rank>, is_spread: bool) -> BTreeSet<NodeId> {
    let is_server = |rank: &Rank| rank.class == Class::Server;
    loop {
        let chosen = anchored_and_odd(ranked.clone(), is_spread);
        let servers = ranked.iter().filter(|rank| is_server(rank) && chosen.contains(&rank.node)).count();
        match ranked.iter().rposition(|rank| is_server(rank) && rank.is_unproven) {
            Some(last) if servers > SERVERS_WITHOUT_TRIAL => ranked.remove(last),
            _ => return chosen,
        };
    }
}

fn servers_on_machines(ranked: &[Rank]) -> BTreeMap<Machine, usize> {
    machines::count(ranked.iter().filter(|rank| rank.class == Class::Server).map(|rank| rank.machine))
}

/// Takes as many of the best-ranked members as the rules allow.
fn anchored_and_odd(mut ranked: Vec<Rank>, is_spread: bool) -> BTreeSet<NodeId> {
    let is_server = |rank: &Rank| rank.class == Class::Server;
    let share = machines::votes_max(&servers_on_machines(&ranked), is_spread);
    let mut votes: BTreeMap<Machine, usize> = BTreeMap::new();
    ranked.retain(|rank| {
        let on_machine = votes.entry(rank.machine).or_default();
        *on_machine += 1;
        !is_server(rank) || *on_machine <= share
    });
    let servers = ranked.iter().filter(|rank| rank.class == Class::Server).count();
    let seats = seats(servers, ranked.len());
    ranked.into_iter().take(seats).map(|rank| rank.node).collect()
}

/// The number of voters for `able` eligible members, of which `servers` are servers.
pub(crate) fn seats(servers: usize, able: usize) -> usize {
    let servers = servers.min(limits::VOTERS_MAX);
    // With fewer tabs than servers, the servers remain a majority when all tabs close.
    let tabs_max = if servers >= ANCHORING_SERVERS { servers - 1 } else { limits::VOTERS_MAX };
    let seats = (servers + tabs_max).min(limits::VOTERS_MAX).min(able);
    // An even number tolerates no more failures than one voter fewer.
    if seats.is_multiple_of(2) { seats.saturating_sub(1) } else { seats }
}
