//! Rooms whose clusters have stored nothing yet.
//!
//! Such a cluster gives way to an existing one whose members ask for the room, and ends when its last member leaves. Its leader has to
//! reserve the room before it stores anything, and the relay records this. So a cluster that has acknowledged a write keeps its room.

use super::room::{Founding, Room};
use super::{Broker, ConnectionId, Link, Member, Offered, Seat, is_durable};
use base::ids::{ClusterId, NodeId, RoomName};
use base::limits;
use node::wire::session::{Claim, Class, Kind, Profile, Refusal, RelayFrame};

/// How many clusters without data are remembered. Members of one that is forgotten are refused, as are those of any other cluster.
const UNUSED_MAX: usize = limits::ROOMS_MAX;

/// How often a tab may ask for the room of its cluster, for about 3 s in total. The other members of that cluster would have asked by
/// then, and the page should not keep its user waiting.
const TAB_ATTEMPTS_MAX: u32 = 6;

/// A room that is to be reserved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unreserved {
    pub cluster: ClusterId,
    /// A voter has the cluster on disk, so its room has to be recorded.
    pub is_on_disk: bool,
}

impl<L: Link> Broker<L> {
    /// Restores the list of clusters without data that an earlier run recorded.
    pub fn remember_unused(&mut self, clusters: impl IntoIterator<Item = ClusterId>) {
        let reserved = |cluster: &ClusterId| {
            self.rooms.values().any(|room| room.cluster == Founding::Founded(*cluster) && room.reserved)
        };
        let unused = clusters.into_iter().filter(|cluster| !reserved(cluster)).collect();
        self.unused = unused;
    }

    /// Clusters without data, to be recorded. Any other cluster may have stored something.
    pub fn unused(&self) -> impl Iterator<Item = ClusterId> + '_ {
        self.unused.iter().copied()
    }

    pub(super) fn begins_unused(&mut self, cluster: ClusterId) {
        if self.unused.len() >= UNUSED_MAX {
            self.unused.pop_front();
        }
        self.unused.push_back(cluster);
    }

    /// The room of this connection, unless it is already reserved. It has to be recorded before [`Broker::reserve`].
    pub fn unreserved(&self, connection: ConnectionId) -> Option<Unreserved> {
        let room = self.rooms.get(&self.connections.get(&connection)?.room)?;
        let Founding::Founded(cluster) = room.cluster else { return None };
        let is_on_disk =
            room.members.values().any(|member| member.profile.votes && is_durable(&member.profile));
        (!room.reserved).then_some(Unreserved { cluster, is_on_disk })
    }

    /// Whether this node can become leader, and its program is an earlier one that stores data without reserving the room.
    pub fn may_store_unasked(&self, connection: ConnectionId) -> bool {
        let member = |seat: &Seat| self.rooms.get(&seat.room)?.members.get(&seat.node);
        let member = self.connections.get(&connection).and_then(member);
        member.is_some_and(|Member { profile, .. }| profile.votes && !profile.reserves)
            && self.unreserved(connection).is_some()
    }

    /// Reserves the room for its cluster, and notifies the members.
    pub fn reserve(&mut self, connection: ConnectionId, Unreserved { cluster, is_on_disk }: Unreserved) {
        self.unused.retain(|unused| *unused != cluster);
        let Some(Seat { room: name, .. }) = self.connections.get(&connection).cloned() else { return };
        let Some(room) = self.rooms.get_mut(&name) else { return };
        if room.cluster != Founding::Founded(cluster) {
            return;
        }
        room.reserved = true;
        room.kept |= is_on_disk;
        let offered = room
            .members
            .iter()
            .map(|(node, member)| (*node, member.link.offer(Class::Control, RelayFrame::Reserved)));
        let too_slow =
            offered.filter(|(_, offered)| *offered == Offered::TooSlow).map(|(node, _)| node).collect();
        self.cut_slow(&name, too_slow);
    }

    /// The node's own cluster, if that gets the room: most of its voters, including this node, have asked for it.
    pub(super) fn takes_over(
        &self,
        name: &RoomName,
        node: NodeId,
        claim: &Claim,
        profile: &Profile,
    ) -> Option<ClusterId> {
        let own = own_cluster(claim)?;
        let room = self.rooms.get(name)?;
        let is_other = matches!(room.cluster, Founding::Founded(cluster) if cluster != own);
        let has_asked = |voter: &&NodeId| {
            **voter == node || room.asking.get(voter).is_some_and(|(cluster, _)| *cluster == own)
        };
        let asking = profile.voters.iter().filter(has_asked).count();
        let takes =
            is_other && !room.reserved && !self.unused.contains(&own) && asking > profile.voters.len() / 2;
        takes.then_some(own)
    }
}

/// The cluster that a node's store belongs to.
pub(super) fn own_cluster(claim: &Claim) -> Option<ClusterId> {
    match claim {
        Claim::Member(cluster) | Claim::Successor { cluster, .. } => Some(*cluster),
        Claim::Fresh { .. } => None,
    }
}

impl<L: Link> Room<L> {
    /// The member through which a node whose own cluster has no data joins the room's cluster: a voter if there is one.
    pub fn contact(&self) -> Option<NodeId> {
        let members = self.members.iter().filter(|(_, member)| !member.profile.observer);
        members.max_by_key(|(_, member)| member.profile.votes).map(|(node, _)| *node)
    }

    /// Records that a node of another cluster has asked for this room, whose own cluster has no data. It gets the room when most of its
    /// voters have asked.
    pub fn asked(&mut self, node: NodeId, own: ClusterId, profile: &Profile) -> Result<(), Refusal> {
        let Founding::Founded(room) = self.cluster else { return Ok(()) };
        if room == own || self.reserved {
            return Ok(());
        }
        if self.asking.len() >= limits::ROOM_MEMBERS_MAX {
            self.asking.clear();
        }
        let (_, attempts) =
            self.asking.entry(node).and_modify(|(asks_for, _)| *asks_for = own).or_insert((own, 0));
        *attempts += 1;
        // An observer has no data to lose, and earlier programs do not say who votes.
        let is_hopeless = profile.observer
            || profile.voters.is_empty()
            || profile.kind == Kind::Tab && *attempts >= TAB_ATTEMPTS_MAX;
        Err(if is_hopeless {
            Refusal::OtherCluster { node: own, room }
        } else {
            Refusal::Outnumbered { room }
        })
    }
}
