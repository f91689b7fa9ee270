//! Who should vote: a pure decision that the leader takes from what it knows about everybody.
//!
//! Joiners start as learners and are promoted once they have caught up and stayed. Voters that are gone are swapped for
//! live ones or demoted. The number of voters is odd and at most [`limits::VOTERS_MAX`]; a cluster that once had three
//! voters never has fewer. Servers come before tabs, and from three servers on the quorum is *anchored*: the tabs among
//! the voters are too few to be needed, so closing every tab at once loses nothing. Once servers run on three machines, none of these
//! has a majority. Members that joined by invitation never get a vote, and others that no operator has named get one only after a trial: a class that
//! leaves together must not take the majority along. Managers can choose members that vote, and exclude others. Members without a disk vote only where
//! none has one: a majority of them would promise what ends with their processes. What is decided here may be wrong or
//! forgotten without harm: joint consensus makes every change safe.

use super::machines::{self, Machine};
use crate::config::{Mutation, NodeConfig};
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

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AutopilotConfig {
    /// A learner is promoted after it has been connected and caught up for so long.
    pub stable_after: Duration,
    /// A member with the room's secret that no operator has named votes after it has been connected for so long.
    pub trial: Duration,
    /// The same as long as fewer vote than [`AutopilotConfig::voters_floor`].
    pub first_trial: Duration,
    /// A cluster that reached this many voters does not shrink below it: two of three survive a loss, one of one does not.
    pub voters_floor: usize,
    /// A voter that is gone for so long gives its vote to somebody else.
    pub dead_voter_after: Duration,
    /// A learner that is gone for so long is removed.
    pub dead_learner_after: Duration,
    /// A tab that nobody looks at for so long counts less than one that is seen.
    pub hidden_after: Duration,
    /// Entries that a learner may lack and still count as caught up: a busy log never stands still.
    pub lag_max: u64,
    /// The cluster goes on to a level after every member has spoken it for so long. Until then, members can go back to the
    /// program before.
    pub raise_after: Duration,
    /// How often the leader thinks about it.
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

/// What the leader knows about one node, be it a member or only connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Candidate {
    pub kind: Kind,
    pub machine: Machine,
    /// It has a disk.
    pub durable: bool,
    /// Its disk has outlived a tab.
    pub returned: bool,
    pub observer: bool,
    pub eligibility: Eligibility,
    /// What a manager has decided.
    pub policy: Option<MemberPolicy>,
    /// Since when the leader has seen it connected, also before it led.
    pub present_since: Option<Time>,
    /// It has lost entries of its log, and has not been sent all of them again.
    pub incomplete: bool,
    pub link: Link,
    /// Since when it has everything, as far as the leader knows.
    pub caught_up_since: Option<Time>,
    /// Since when nobody looks at it.
    pub hidden_since: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Link {
    Online { since: Time },
    Gone { since: Time },
}

#[derive(Clone, Debug)]
pub(crate) struct Facts<'a> {
    pub now: Time,
    pub leader: NodeId,
    pub membership: &'a Membership,
    pub candidates: &'a BTreeMap<NodeId, Candidate>,
    /// Members that somebody asked to remove.
    pub unwanted: &'a BTreeSet<NodeId>,
    /// Voters that are about to stop, and whose votes the others need.
    pub leaving: &'a BTreeSet<NodeId>,
}

/// The better, the smaller. Incumbents come before others of their class, so that nothing moves without a reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    class: Class,
    /// No manager has chosen it as a voter.
    is_automatic: bool,
    incumbency: Incumbency,
    /// Its disk may be that of a private window.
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

/// The configuration to go to, or `None` when the present one is right.
pub(crate) fn decide(facts: &Facts<'_>, config: &NodeConfig) -> Option<MembershipChange> {
    if facts.membership.is_joint() || !facts.membership.voters.contains(&facts.leader) {
        return None;
    }
    let voters = facts.voters(config)?;
    let online = voters.iter().filter(|node| facts.is_online(**node)).count();
    if online < majority(voters.len()) {
        return None;
    }
    let learners = facts.learners(&voters, config);
    if voters == facts.membership.voters && learners == facts.membership.learners {
        return None;
    }
    Some(MembershipChange { voters, learners })
}

impl Facts<'_> {
    fn is_online(&self, node: NodeId) -> bool {
        node == self.leader || matches!(self.link(node), Some(Link::Online { .. }))
    }

    fn link(&self, node: NodeId) -> Option<Link> {
        self.candidates.get(&node).map(|candidate| candidate.link)
    }

    fn is_gone_for(&self, node: NodeId, patience: Duration) -> bool {
        match self.link(node) {
            _ if node == self.leader => false,
            Some(Link::Online { .. }) => false,
            Some(Link::Gone { since }) => self.now.since(since) >= patience,
            None => true,
        }
    }

    /// `None` when so many are gone that pruning them would leave the decision to a minority.
    fn voters(&self, config: &NodeConfig) -> Option<BTreeSet<NodeId>> {
        let staying = self.membership.voters.iter().filter(|voter| !self.leaving.contains(voter));
        let incumbents = staying.map(|voter| self.rank(*voter, config));
        let (mut eligible, mut gone): (Vec<Rank>, Vec<Rank>) =
            incumbents.partition(|rank| self.is_fit_voter(rank.node, config));
        let prune_max = self.membership.voters.len().saturating_sub(1) / 2;
        if gone.len() > prune_max && !config.broken(Mutation::MajoritiesArePruned) {
            return None;
        }
        gone.sort_unstable();
        eligible.sort_unstable();
        let mut reserve: Vec<Rank> = eligible.iter().chain(&gone).copied().collect();
        // Better fewer voters than one that helps a candidate without committed entries to win.
        reserve.retain(|rank| !self.is_incomplete(rank.node));
        let promotable =
            self.membership.learners.iter().filter(|learner| self.is_promotable(**learner, config));
        eligible.extend(promotable.map(|learner| self.rank(*learner, config)));
        let has_disk = |rank: &Rank| self.candidates.get(&rank.node).is_some_and(|seen| seen.durable);
        // Only the founder can have a vote by invitation, or those that an earlier program gave one.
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
                // It keeps its vote until it is back, and then all that the others have.
                return Some(self.membership.voters.clone());
            }
        }
        eligible.sort_unstable();
        let chosen = self.not_below_the_floor(anchored_and_odd(eligible), &reserve, config);
        (!chosen.is_empty()).then_some(chosen)
    }

    fn is_fit_voter(&self, node: NodeId, config: &NodeConfig) -> bool {
        let is_hasty = config.broken(Mutation::AbsentVotersArePruned);
        let patience = if is_hasty { Duration::ZERO } else { config.autopilot.dead_voter_after };
        let is_observer = self.candidates.get(&node).is_some_and(|candidate| candidate.observer);
        let unfit = is_observer
            || self.is_incomplete(node)
            || self.unwanted.contains(&node)
            || self.is_gone_for(node, patience);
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
        let (Link::Online { since }, Some(caught_up)) = (candidate.link, candidate.caught_up_since) else {
            return false;
        };
        !candidate.observer
            && candidate.policy != Some(MemberPolicy::NonVoter)
            && !self.unwanted.contains(&node)
            && self.now.since(since.max(caught_up)) >= config.autopilot.stable_after
            && self.is_reliable(node, candidate, config)
    }

    fn is_reliable(&self, node: NodeId, candidate: &Candidate, config: &NodeConfig) -> bool {
        match candidate.eligibility {
            _ if self.is_chosen(node) => return true,
            Eligibility::Never => return config.broken(Mutation::GuestsVote),
            Eligibility::AtOnce => return true,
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
        let is_here_since = |since| self.now.since(since) >= trial(equals, &config.autopilot);
        // If nobody else could vote, anybody is better.
        others.is_empty() || candidate.present_since.is_some_and(is_here_since)
    }

    /// Fills up with voters of now, the live ones first. A single voter stays who it is, if it may: nothing is won by a
    /// change.
    fn not_below_the_floor(
        &self,
        chosen: BTreeSet<NodeId>,
        reserve: &[Rank],
        config: &NodeConfig,
    ) -> BTreeSet<NodeId> {
        let had_it = reserve.len() >= config.autopilot.voters_floor;
        let floor = if had_it && !config.broken(Mutation::VotersShrinkToOne) {
            config.autopilot.voters_floor
        } else {
            1
        };
        let may_stay = reserve.iter().any(|rank| rank.node == self.leader);
        let mut chosen = if chosen.len() > 1 || !may_stay { chosen } else { BTreeSet::from([self.leader]) };
        for rank in reserve {
            if chosen.len() >= floor {
                break;
            }
            chosen.insert(rank.node);
        }
        chosen
    }

    fn learners(&self, voters: &BTreeSet<NodeId>, config: &NodeConfig) -> BTreeSet<NodeId> {
        let members = self.membership.voters.iter().chain(&self.membership.learners);
        let staying = members.filter(|node| !self.is_gone_for(**node, config.autopilot.dead_learner_after));
        let (here, away): (Vec<NodeId>, Vec<NodeId>) =
            staying.copied().partition(|node| self.is_online(*node));
        let connected = self.candidates.keys().copied().filter(|node| self.is_online(*node));
        // More than there is room for would be no configuration. Each once, or doubles would take the room of others.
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
        let is_unproven =
            class != Class::Server && !self.candidates.get(&node).is_some_and(|seen| seen.returned);
        let machine = self.candidates.get(&node).map_or(Machine::Of(node), |candidate| candidate.machine);
        let is_automatic = !self.is_chosen(node);
        Rank { class, is_automatic, incumbency, is_unproven, node, machine }
    }
}

/// How long a member that no operator has named is connected before it votes, where so many vote that are as good.
pub(crate) fn trial(equals: usize, config: &AutopilotConfig) -> Duration {
    if equals < config.voters_floor { config.first_trial } else { config.trial }
}

pub(crate) fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// As many of the best as the rules allow.
fn anchored_and_odd(mut ranked: Vec<Rank>) -> BTreeSet<NodeId> {
    let is_server = |rank: &Rank| rank.class == Class::Server;
    let share = machines::votes_max(&machines::count(
        ranked.iter().filter(|rank| is_server(rank)).map(|rank| rank.machine),
    ));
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

/// How many vote where `able` may, `servers` among them.
pub(crate) fn seats(servers: usize, able: usize) -> usize {
    let servers = servers.min(limits::VOTERS_MAX);
    let tabs_max = if servers >= ANCHORING_SERVERS { servers - 1 } else { limits::VOTERS_MAX };
    let room = (servers + tabs_max).min(limits::VOTERS_MAX).min(able);
    if room.is_multiple_of(2) { room.saturating_sub(1) } else { room }
}
