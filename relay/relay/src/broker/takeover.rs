//! Decides which member takes over a room whose cluster was only in memory and has lost most of its voters. The members' side is in
//! `node::membership::takeover`.

use super::room::{Founding, Room};
use super::{Broker, ConnectionId, Link, Member, Offered, Seat};
use base::ids::{ClusterId, NodeId, RoomName};
use node::wire::session::{Class, RelayFrame};
use raft::Position;
use std::collections::BTreeSet;

/// A member that asks to found a new cluster with its copy of the lost one's state.
#[derive(Debug)]
pub struct TakeoverCandidate {
    /// The last entry of its log.
    pub last: Position,
    /// The id of the new cluster.
    pub cluster: ClusterId,
    /// The lost cluster's voters.
    pub voters: BTreeSet<NodeId>,
}

impl<L: Link> Broker<L> {
    /// Records the request if most of the voters are lost. Returns `true` for the first one: the caller then waits for others, and calls
    /// [`Broker::decide_takeover`].
    pub fn request_takeover(
        &mut self,
        connection: ConnectionId,
        former: ClusterId,
        candidate: TakeoverCandidate,
    ) -> bool {
        let Some(Seat { room, node }) = self.connections.get(&connection) else { return false };
        let is_lost =
            |room: &&mut Room<L>| room.in_memory() == Some(former) && room.has_lost(&candidate.voters);
        let Some(room) = self.rooms.get_mut(room).filter(is_lost) else { return false };
        let is_first = room.candidates.is_empty();
        room.candidates.insert(*node, candidate);
        is_first
    }

    /// Chooses the candidate with the most recent log, if the cluster is still lost. The decision has to be on disk before
    /// [`Broker::announce_takeover`].
    pub fn decide_takeover(&mut self, name: &RoomName) -> Option<(ClusterId, NodeId)> {
        let room = self.rooms.get_mut(name)?;
        let mut candidates = std::mem::take(&mut room.candidates);
        candidates
            .retain(|node, candidate| room.members.contains_key(node) && room.has_lost(&candidate.voters));
        // Voters that have not asked have a leader: the candidates were suspended or disconnected while others were promoted.
        let has_leader = |(node, member): (&NodeId, &Member<L>)| {
            member.profile.votes && !member.frozen && !candidates.contains_key(node)
        };
        if room.members.iter().any(has_leader) {
            return None;
        }
        let (by, TakeoverCandidate { cluster, .. }) =
            candidates.into_iter().max_by_key(|(node, candidate)| (candidate.last, *node))?;
        room.former = room.in_memory().map(|former| (former, by));
        room.cluster = Founding::Founded(cluster);
        Some((cluster, by))
    }

    /// Tells all connected members about the new cluster.
    pub fn announce_takeover(&mut self, name: &RoomName, cluster: ClusterId, by: NodeId) {
        let Some(room) = self.rooms.get(name) else { return };
        let offers = room.members.iter().map(|(node, member)| {
            (*node, member.link.offer(Class::Control, RelayFrame::Succeeded { cluster, by }))
        });
        let too_slow = offers.filter(|(_, offer)| *offer == Offered::TooSlow).map(|(node, _)| node).collect();
        self.cut_slow(name, too_slow);
    }
}
