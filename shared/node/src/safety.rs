//! The judgement of safety: which members and machines can fail without stopping the cluster or losing data.
//!
//! `can lose`, the metrics, the readiness probe and `wordraft safe-to` all come from here. The judgement combines what this node sees
//! now, such as who is online, with what only the leader knows: whose log is behind, and who holds the copies of blocks.

use crate::config::Mutation;
use crate::context::Env;
use crate::membership::autopilot::majority;
use crate::membership::machines::{self, Machine};
use crate::wire::peer::{CopyCount, IncompleteText};
use base::collections::map_of;
use base::ids::{Kind, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The facts that decide what the cluster can lose, at one moment. Relays save them as JSON for rooms that sleep.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Safety {
    has_leader: bool,
    /// This node has the current voters and texts. A new one knows its leader long before that.
    is_current: bool,
    online: BTreeMap<NodeId, Machine>,
    /// Each of these sets needs a majority: the current voters, the former ones during a change, and the next ones before it. The leader
    /// could promote those just after they have stopped.
    voters: Vec<BTreeSet<NodeId>>,
    /// Voters that could not help to commit now.
    behind: BTreeSet<NodeId>,
    copies: Copies,
    /// A voter has returned, and the count of copies may be from before that.
    awaits_recount: bool,
    has_unavailable_texts: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Copies {
    NoBlocks,
    Counting,
    Counted(CopyCount),
}

/// What is about to happen to a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// It returns with its data.
    Stop,
    /// Its data is deleted.
    Wipe,
}

/// A relay, as far as the judgement needs to know it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RelayFacts {
    /// It runs on the machine in question.
    pub is_affected: bool,
    /// It is linked, and has the records to take part in the relays' decisions.
    pub votes: bool,
    /// It has the key of the certificate authority.
    pub has_authority: bool,
    /// It has another cluster in this room, of which the judgement knows nothing.
    pub has_other_cluster: bool,
}

/// A reason why a machine must not be stopped or wiped now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Risk {
    #[error("The cluster has no leader.")]
    NoLeader,
    #[error("The server that answers is still catching up, or the voters are being changed.")]
    CatchingUp,
    #[error("Writes need {needed} of the voters, and {left} would be online and up to date.")]
    NoMajority { left: usize, needed: usize },
    #[error("Some parts of texts or results would be on no voter that is online.")]
    OnlyCopies,
    #[error("The leader has not counted the copies of texts yet.")]
    CopiesUncounted,
    #[error("Parts of texts or results that still lack copies: {blocks}.")]
    CopiesMissing { blocks: u64 },
    #[error("Some parts of texts are only on members that are offline.")]
    TextsUnavailable,
    #[error("Only {left} of {relays} relays would be left, and more than half are needed.")]
    NoRelayMajority { left: usize, relays: usize },
    #[error("No other relay has the certificate authority.")]
    OnlyAuthority,
    #[error("Its relay has another cluster, whose data would be lost.")]
    OtherCluster,
}

/// What a server still lacks after its start, before the next machine can be stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Joining {
    #[error("This node has not caught up yet, or is about to get its vote.")]
    Vote,
    #[error("This node is still receiving its copies of texts.")]
    Copies,
}

/// At least `needed` of these members must remain.
struct Need {
    members: BTreeSet<NodeId>,
    needed: usize,
    /// It is about copies, not votes.
    is_of_copies: bool,
}

impl Safety {
    pub(crate) fn of(env: &Env, incomplete: &[IncompleteText]) -> Safety {
        let copies = match &env.health.redundancy.copies {
            _ if !env.machine.has_blocks() => Copies::NoBlocks,
            _ if env.config.broken(Mutation::CopiesIgnored) => Copies::NoBlocks,
            None => Copies::Counting,
            Some(count) => Copies::Counted(count.clone()),
        };
        let voters = [&env.membership.voters, &env.membership.outgoing, &env.settled.voters];
        let voters = voters.into_iter().chain([&env.health.redundancy.next_voters]);
        // A member whose disk has stalled can neither confirm entries nor give out its copies.
        let online =
            env.peers.keys().copied().chain([env.me]).filter(|node| !env.health.stalled.contains(node));
        let has_returned = |voter: &NodeId| {
            let is_server = env.profile_of(*voter).is_some_and(|profile| profile.kind == Kind::Server);
            is_server
                && !env.health.redundancy.joined.contains(voter)
                && !env.health.redundancy.behind.contains(voter)
        };
        Safety {
            awaits_recount: matches!(copies, Copies::Counted(_))
                && env.membership.voters.iter().any(has_returned),
            has_leader: env.leader.is_some(),
            is_current: env.membership.contains(env.me) && env.health.redundancy.joined.contains(&env.me),
            online: map_of(online.map(|node| (node, env.machine_of(node)))),
            voters: voters.filter(|voters| !voters.is_empty()).cloned().collect(),
            behind: env.health.redundancy.behind.clone(),
            copies,
            has_unavailable_texts: incomplete.iter().any(|text| text.missing > text.lost),
        }
    }

    /// Whether the leader has reported on the logs and the copies. That takes a second or two after an election.
    pub fn is_known(&self) -> bool {
        self.has_leader && self.is_current && !self.is_counting() && !self.awaits_recount
    }

    /// Whether nothing is being copied, and no change of voters is planned or under way.
    pub fn is_settled(&self) -> bool {
        self.is_known()
            && self.blocks_lacking_copies() == 0
            && self.voters.iter().all(|voters| *voters == self.voters[0])
            && !self.behind.iter().any(|voter| self.is_online(*voter))
    }

    /// The current voters, and then those of a change that is planned or under way.
    pub fn voters(&self) -> &[BTreeSet<NodeId>] {
        &self.voters
    }

    /// Whether this member is connected.
    pub fn is_online(&self, node: NodeId) -> bool {
        self.online.contains_key(&node)
    }

    /// The same facts, if no members other than these are online.
    pub fn among(mut self, nodes: &BTreeSet<NodeId>) -> Safety {
        self.online.retain(|node, _| nodes.contains(node));
        self.voters.dedup();
        self
    }

    /// What has to remain for the cluster to work with all its data. Only members that are online can.
    fn needs(&self) -> Vec<Need> {
        let need = |members: &BTreeSet<NodeId>, needed, is_of_copies: bool| {
            let counts = |node: &NodeId| {
                self.online.contains_key(node) && (is_of_copies || !self.behind.contains(node))
            };
            Need { members: members.iter().copied().filter(counts).collect(), needed, is_of_copies }
        };
        let mut needs: Vec<Need> =
            self.voters.iter().map(|voters| need(voters, majority(voters.len()), false)).collect();
        match &self.copies {
            Copies::NoBlocks => {}
            Copies::Counting => needs.push(need(&BTreeSet::new(), 1, true)),
            // A count says nothing about later voters, so it is safe to use while the leader counts again.
            Copies::Counted(CopyCount { voters, thin, .. }) => {
                needs.push(need(voters, majority(voters.len()), true));
                needs.extend(thin.iter().map(|holders| need(holders, 1, true)));
            }
        }
        needs
    }

    /// How many voters, and how many machines, can fail in the worst case.
    pub fn tolerance(&self) -> (usize, usize) {
        let spare = |Need { members, needed, .. }: Need| {
            let machines = machines::count(members.iter().map(|node| self.online[node]));
            (members.len().saturating_sub(needed), machines::spare(&machines, needed))
        };
        let spares = self.needs().into_iter().map(spare);
        spares.reduce(|one, other| (one.0.min(other.0), one.1.min(other.1))).unwrap_or_default()
    }

    /// The number of blocks that have fewer copies than the members could hold.
    pub fn blocks_lacking_copies(&self) -> u64 {
        if let Copies::Counted(count) = &self.copies { count.lacking } else { 0 }
    }

    /// Everything that speaks against an outage of these members and of the affected relays. Empty if it is safe.
    pub fn risks(&self, outage: Outage, members: &BTreeSet<NodeId>, relays: &[RelayFacts]) -> Vec<Risk> {
        if !self.has_leader {
            return vec![Risk::NoLeader];
        }
        if !self.is_current {
            return vec![Risk::CatchingUp];
        }
        let left = |need: &Need| need.members.difference(members).count();
        let (of_copies, of_votes): (Vec<Need>, Vec<Need>) = self
            .needs()
            .into_iter()
            .filter(|need| left(need) < need.needed)
            .partition(|need| need.is_of_copies);
        let of_members = match (of_votes.first(), of_copies.is_empty()) {
            (Some(need), _) => Some(Risk::NoMajority { left: left(need), needed: need.needed }),
            (None, true) => None,
            (None, false) if self.is_counting() => Some(Risk::CopiesUncounted),
            (None, false) => Some(Risk::OnlyCopies),
        };
        let mut risks: Vec<Risk> = of_members.into_iter().collect();
        if outage == Outage::Wipe {
            risks.extend(self.of_redundancy().filter(|risk| Some(*risk) != of_members));
        }
        risks.extend(of_relays(outage, relays));
        risks
    }

    fn is_counting(&self) -> bool {
        match &self.copies {
            Copies::NoBlocks => false,
            Copies::Counting => true,
            Copies::Counted(count) => self.voters.first() != Some(&count.voters),
        }
    }

    /// Deleting copies is safe only from full strength, so that one unplanned failure meanwhile loses nothing.
    fn of_redundancy(&self) -> Option<Risk> {
        match self.blocks_lacking_copies() {
            _ if self.has_unavailable_texts => Some(Risk::TextsUnavailable),
            _ if self.is_counting() || self.awaits_recount => Some(Risk::CopiesUncounted),
            // Which learners a sole voter promotes depends on who catches up first, so one machine may yet get the majority.
            0 if matches!(&self.voters[..], [now, .., next] if now.len() == 1 && next.len() > 1) => {
                Some(Risk::CatchingUp)
            }
            0 => None,
            blocks => Some(Risk::CopiesMissing { blocks }),
        }
    }

    /// What this node lacks. `is_new`: it has started with an empty folder, so it stands in for copies that may have been deleted.
    pub(crate) fn joining(&self, env: &Env, is_new: bool) -> Option<Joining> {
        if !self.has_leader || !self.is_current {
            return Some(Joining::Vote);
        }
        let lacks_copies = match &self.copies {
            Copies::Counted(CopyCount { thin, lacking, .. }) if *lacking > 0 => {
                is_new
                    || env.membership.is_voter(env.me)
                        && thin.iter().any(|holders| !holders.contains(&env.me))
            }
            _ => false,
        };
        (lacks_copies || self.is_counting()).then_some(Joining::Copies)
    }
}

fn of_relays(outage: Outage, relays: &[RelayFacts]) -> impl Iterator<Item = Risk> {
    let (affected, others): (Vec<RelayFacts>, Vec<RelayFacts>) =
        relays.iter().partition(|relay| relay.is_affected);
    let left = others.iter().filter(|relay| relay.votes && !relay.has_other_cluster).count();
    let has_authority = |relays: &[RelayFacts]| relays.iter().any(|relay| relay.has_authority);
    let lacks_majority = !affected.is_empty() && left <= relays.len() / 2;
    let loses_authority = outage == Outage::Wipe && has_authority(&affected) && !has_authority(&others);
    let majority = lacks_majority.then_some(Risk::NoRelayMajority { left, relays: relays.len() });
    let loses_cluster = outage == Outage::Wipe && affected.iter().any(|relay| relay.has_other_cluster);
    [majority, loses_authority.then_some(Risk::OnlyAuthority), loses_cluster.then_some(Risk::OtherCluster)]
        .into_iter()
        .flatten()
}
