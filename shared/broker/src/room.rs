//! One room: its cluster, and its members at this relay and at others.

use crate::ledger::{Owner, Stage};
use crate::takeover::Candidate;
use crate::{ConnectionId, Link, Offered, Seat};
use base::ids::{ClusterId, NodeId, RelayId};
use base::time::{Duration, Time};
use session::frames::{Class, Peer, Profile, Refusal, RelayFrame};
use session::lineage::Validity;
use session::program::Level;
use std::collections::{BTreeMap, BTreeSet};

/// How long an in-memory cluster waits for members whose machines may be suspended, or whose relay is away.
pub(crate) const SLEEP_MAX: Duration = Duration::from_secs(5 * 60);

/// How long a restarted relay waits for members to reconnect. A page normally takes seconds, but a browser in
/// power-saving mode may wake it only once a minute.
pub(crate) const RETURN_MAX: Duration = Duration::from_secs(60);

/// How long a new owner keeps the room without a member. The node that asked for it retries within this time.
pub(crate) const ARRIVAL_MAX: Duration = Duration::from_secs(3);

#[derive(Debug, Default)]
pub(crate) struct Room {
    /// As saved in the ledger.
    pub owner: Option<Owner>,
    pub members: BTreeMap<NodeId, Member>,
    /// The room is not freed before this time, unless a member has come and left.
    pub first_member_by: Time,
    /// The relay has just started: until then, members that have the cluster in memory may still reconnect.
    pub returns_by: Time,
    /// Members that timed out, and when. Their machines may be suspended, with the cluster in memory.
    pub silent: BTreeMap<NodeId, Time>,
    /// Nodes of other clusters that have asked for the room while it was not reserved, with the number of attempts.
    pub asking: BTreeMap<NodeId, (ClusterId, u32)>,
    /// The cluster of the first server among them.
    pub claim: Option<ClusterId>,
    /// The highest level of its cluster that a member has reported.
    pub level: Level,
    /// Members that have asked to found a new cluster with their copy of the lost one's state.
    pub candidates: BTreeMap<NodeId, Candidate>,
    /// When one of them is chosen.
    pub takeover_at: Option<Time>,
    /// Members that are kept out of the room, and when that list was made.
    pub blocked: (Time, BTreeSet<NodeId>),
    /// See [`Broker::excuse`](crate::Broker::excuse).
    pub excused: Option<BTreeSet<RelayId>>,
}

#[derive(Debug)]
pub(crate) struct Member {
    pub seat: Seat,
    pub at: Location,
    /// Since when another process has been asking for this identity, and when it last did.
    pub contested: Option<(Time, Time)>,
}

#[derive(Debug)]
pub(crate) enum Location {
    Here(Connection),
    There(RelayId),
    /// The link to its relay ended at this time. It may be on its way to another.
    Lost(Time),
}

#[derive(Debug)]
pub(crate) struct Connection {
    pub id: ConnectionId,
    pub link: Box<dyn Link<RelayFrame>>,
    /// It is the founder, and has the new cluster on disk.
    pub has_founded: bool,
    /// The connection ends with this invitation.
    pub invitation: Option<Validity>,
}

impl Room {
    pub fn recorded(owner: Owner, now: Time) -> Room {
        let returns_by = if owner.stage == Stage::Reserved { now + RETURN_MAX } else { now };
        Room { owner: Some(owner), first_member_by: now + ARRIVAL_MAX, returns_by, ..Room::default() }
    }

    /// Its cluster, once that is founded.
    pub fn cluster(&self) -> Option<ClusterId> {
        self.owner.filter(|owner| !matches!(owner.stage, Stage::Founding { .. })).map(|owner| owner.cluster)
    }

    /// Its cluster, unless that is on a voter's disk.
    pub fn in_memory(&self) -> Option<ClusterId> {
        self.cluster().filter(|_| !self.is_kept())
    }

    fn is_kept(&self) -> bool {
        self.owner.is_some_and(|owner| owner.stage == Stage::Kept)
    }

    /// Whether time can change nothing about it.
    pub fn is_asleep(&self) -> bool {
        self.is_kept() && self.members.is_empty() && self.takeover_at.is_none()
    }

    pub fn is_reserved(&self) -> bool {
        self.owner.is_some_and(|owner| owner.is_reserved())
    }

    /// Whether no disk and no connected member has the cluster.
    pub fn is_deserted(&self) -> bool {
        !self.is_kept() && self.profiles().all(|profile| profile.observer)
    }

    pub fn may_be_suspended(&self, node: NodeId, now: Time) -> bool {
        self.silent.get(&node).is_some_and(|since| now.since(*since) < SLEEP_MAX)
    }

    /// Whether more than half of these voters are connected.
    pub fn has_majority(&self, voters: &BTreeSet<NodeId>) -> bool {
        voters.iter().filter(|voter| self.members.contains_key(voter)).count() > voters.len() / 2
    }

    /// Notes that a node of another cluster has asked for the room. Returns how often it has.
    pub fn asked(&mut self, node: NodeId, cluster: ClusterId, is_server: bool) -> u32 {
        if self.asking.len() >= base::limits::ROOM_MEMBERS_MAX {
            self.asking.clear();
        }
        if is_server {
            self.claim.get_or_insert(cluster);
        }
        let attempts = self.asking.get(&node).map_or(1, |(_, attempts)| attempts + 1);
        self.asking.insert(node, (cluster, attempts));
        attempts
    }

    /// Refuses programs that do not support the cluster's level: they could not read its log.
    pub fn check_level(&self, profile: &Profile) -> Result<(), Refusal> {
        match profile.program.speaks(self.level) {
            true => Ok(()),
            false => Err(Refusal::Level { room: self.level, program: profile.program.clone() }),
        }
    }

    pub fn profiles(&self) -> impl Iterator<Item = &Profile> {
        self.members.values().map(|member| &member.seat.profile)
    }

    /// The members other than `node`, as it is told about them.
    pub fn peers_of(&self, node: NodeId) -> Vec<Peer> {
        let others = self.members.iter().filter(|(other, _)| **other != node);
        others.map(|(&node, member)| Peer { node, profile: member.seat.shown() }).collect()
    }

    pub fn connection(&self, node: NodeId) -> Option<&Connection> {
        match &self.members.get(&node)?.at {
            Location::Here(connection) => Some(connection),
            Location::There(_) | Location::Lost(_) => None,
        }
    }

    /// The members that are connected to this relay.
    pub fn connections(&self) -> impl Iterator<Item = (NodeId, &Connection)> {
        self.members.iter().filter_map(|(node, member)| match &member.at {
            Location::Here(connection) => Some((*node, connection)),
            Location::There(_) | Location::Lost(_) => None,
        })
    }

    /// Sends a frame to this relay's members except one, and returns those whose connections are too slow.
    pub fn broadcast(&self, except: Option<NodeId>, frame: &RelayFrame) -> Vec<NodeId> {
        let others = self.connections().filter(|(node, _)| Some(*node) != except);
        let is_slow = |to: &Connection| to.link.offer(Class::Control, frame.clone()) == Offered::TooSlow;
        others.filter(|(_, connection)| is_slow(connection)).map(|(node, _)| node).collect()
    }
}

/// Whether the member has yet to receive its first entry.
pub(crate) fn has_no_log(profile: &Profile) -> bool {
    !profile.votes && profile.voters.is_empty()
}

/// Whether this member stores the cluster on disk.
pub(crate) fn is_durable(profile: &Profile) -> bool {
    profile.durable && !profile.observer
}
