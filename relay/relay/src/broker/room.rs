//! One room: its cluster, and the connected members.

use super::{ConnectionId, Link, Member, Offered, TakeoverCandidate};
use base::ids::{ClusterId, NodeId};
use base::limits;
use node::program::Level;
use node::wire::session::{Claim, Class, Peer, Presence, Profile, Refusal, RelayFrame};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug)]
pub(super) struct Room<L> {
    pub cluster: Founding,
    /// A voter has the cluster on disk, so it owns the room permanently. Otherwise the cluster ends with its members.
    pub kept: bool,
    /// The cluster may have stored something, so no other one can get the room.
    pub reserved: bool,
    /// Nodes of other clusters that have asked for the room while it was not reserved, with the number of attempts.
    pub asking: BTreeMap<NodeId, (ClusterId, u32)>,
    /// Members whose machines may be suspended: they may still have the cluster in memory.
    pub silent: BTreeMap<NodeId, ConnectionId>,
    /// The relay has just restarted, and members that have the cluster in memory may still reconnect.
    pub awaits_return: bool,
    pub members: BTreeMap<NodeId, Member<L>>,
    /// The highest level of its cluster that a member has reported.
    pub level: Level,
    /// Members that have asked to found a new cluster with their copy of the lost one's state.
    pub candidates: BTreeMap<NodeId, TakeoverCandidate>,
    /// The former cluster, and the founder of this one, for members that were disconnected during the takeover.
    pub former: Option<(ClusterId, NodeId)>,
    /// Members that are kept out of the room.
    pub blocked: BTreeSet<NodeId>,
}

/// Whether a room has a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Founding {
    Unfounded,
    /// The founder is writing the new cluster to disk. If it disconnects before that is done, the room is free again.
    Provisional {
        founder: NodeId,
        cluster: ClusterId,
    },
    Founded(ClusterId),
}

/// The result of a node's claim to a room.
pub(super) struct Verdict {
    pub cluster: ClusterId,
    pub founder: bool,
    pub next: Founding,
}

impl<L> Default for Room<L> {
    fn default() -> Room<L> {
        Room {
            cluster: Founding::Unfounded,
            kept: false,
            reserved: false,
            asking: BTreeMap::new(),
            silent: BTreeMap::new(),
            awaits_return: false,
            members: BTreeMap::new(),
            level: Level::FIRST,
            candidates: BTreeMap::new(),
            former: None,
            blocked: BTreeSet::new(),
        }
    }
}

impl Founding {
    pub fn judge(self, node: NodeId, claim: Claim) -> Result<Verdict, Refusal> {
        match (self, claim) {
            (Founding::Unfounded, Claim::Fresh { proposed: cluster }) => {
                Ok(Verdict { cluster, founder: true, next: Founding::Provisional { founder: node, cluster } })
            }
            (Founding::Unfounded, Claim::Member(cluster) | Claim::Successor { cluster, .. }) => {
                Ok(Verdict { cluster, founder: false, next: Founding::Founded(cluster) })
            }
            (Founding::Provisional { .. }, _) => Err(Refusal::Founding),
            (Founding::Founded(room), Claim::Successor { cluster, former, .. }) if room == former => {
                Ok(Verdict { cluster, founder: false, next: Founding::Founded(cluster) })
            }
            (Founding::Founded(room), Claim::Member(node) | Claim::Successor { cluster: node, .. })
                if node != room =>
            {
                Err(Refusal::OtherCluster { node, room })
            }
            (Founding::Founded(cluster), _) => Ok(Verdict { cluster, founder: false, next: self }),
        }
    }
}

impl<L: Link> Room<L> {
    pub fn check_capacity(&self, node: NodeId) -> Result<(), Refusal> {
        if self.blocked.contains(&node) {
            return Err(Refusal::Blocked);
        }
        if self.members.contains_key(&node) {
            return Err(Refusal::AlreadyConnected);
        }
        if self.members.len() >= limits::ROOM_MEMBERS_MAX {
            return Err(Refusal::RoomFull { members_max: limits::ROOM_MEMBERS_MAX as u32 });
        }
        Ok(())
    }

    /// Refuses programs that do not support the cluster's level: they could not read its log.
    pub fn check_level(&self, profile: &Profile) -> Result<(), Refusal> {
        match profile.program.speaks(self.level) {
            true => Ok(()),
            false => Err(Refusal::Level { room: self.level, program: profile.program.clone() }),
        }
    }

    /// Refuses to replace a cluster that still has a majority here.
    pub fn may_be_succeeded(&self, claim: &Claim) -> Result<(), Refusal> {
        match (self.cluster, claim) {
            (Founding::Founded(room), Claim::Successor { former, voters, .. })
                if room == *former
                    && voters.iter().filter(|voter| self.members.contains_key(voter)).count()
                        > voters.len() / 2 =>
            {
                Err(Refusal::NotLost { room })
            }
            _ => Ok(()),
        }
    }

    /// For a member of the former cluster: the founder of the new one, if it is still connected.
    pub fn is_to_follow(&self, node: NodeId, claim: &Claim) -> Option<NodeId> {
        let (former, by) = self.former.filter(|_| self.in_memory().is_some())?;
        (*claim == Claim::Member(former) && (node == by || self.members.contains_key(&by))).then_some(by)
    }

    /// Whether the cluster of these voters is lost: it is on no disk, and most of them are neither connected nor possibly suspended.
    pub fn has_lost(&self, voters: &BTreeSet<NodeId>) -> bool {
        let may_vote = |voter: &&NodeId| self.members.contains_key(voter) || self.silent.contains_key(voter);
        self.in_memory().is_some()
            && !self.awaits_return
            && !voters.is_empty()
            && voters.iter().filter(may_vote).count() <= voters.len() / 2
    }

    /// Its cluster, if that is only in memory.
    pub fn in_memory(&self) -> Option<ClusterId> {
        match self.cluster {
            Founding::Founded(cluster) if !self.kept => Some(cluster),
            _ => None,
        }
    }

    /// Whether no connected member has the cluster.
    pub fn is_deserted(&self) -> bool {
        !self.kept && self.members.values().all(|member| member.profile.observer)
    }

    /// Whether the cluster has ended: no member that has it is connected or expected back, or it has stored nothing.
    pub fn is_over(&self) -> bool {
        self.is_deserted() && (!self.reserved || self.silent.is_empty() && !self.awaits_return)
    }

    /// Whether the room can be forgotten.
    pub fn is_idle(&self) -> bool {
        self.members.is_empty() && self.cluster == Founding::Unfounded
    }

    pub fn peers(&self) -> Vec<Peer> {
        self.members.iter().map(|(&node, member)| Peer { node, profile: member.shown() }).collect()
    }

    /// Notifies all members except the one concerned, and returns those whose connections are too slow.
    pub fn notify(&self, about: NodeId, presence: &Presence) -> Vec<NodeId> {
        let others = self.members.iter().filter(|(node, _)| **node != about);
        others
            .filter(|(_, member)| {
                let offered = member.link.offer(Class::Control, RelayFrame::Presence(presence.clone()));
                offered == Offered::TooSlow
            })
            .map(|(node, _)| *node)
            .collect()
    }
}
