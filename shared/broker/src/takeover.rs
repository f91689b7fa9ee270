//! Decides which member takes over a room whose cluster was only in memory and has lost most of its voters. The members' side is in
//! `node::membership::takeover`.

use crate::ledger::Owner;
use crate::room::{Member, Room};
use crate::{Broker, Message};
use base::ids::{ClusterId, NodeId, RoomName};
use base::time::Duration;
use raft::Position;
use serde::{Deserialize, Serialize};
use session::frames::RelayFrame;
use std::collections::BTreeSet;

/// How long to collect candidates after the first one. Each repeats its request every 5 s.
pub(crate) const CANDIDATES_WAIT: Duration = Duration::from_secs(6);

/// A member that asks to found a new cluster with its copy of the lost one's state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Candidate {
    /// The lost cluster.
    pub former: ClusterId,
    /// Its voters.
    pub voters: BTreeSet<NodeId>,
    /// The last entry of the candidate's log.
    pub last: Position,
    /// The id of the new cluster.
    pub cluster: ClusterId,
}

impl Broker {
    pub(crate) fn request_takeover(&mut self, name: &RoomName, node: NodeId, candidate: Candidate) {
        self.send_to_all(&Message::Candidate { room: name.clone(), node, candidate: candidate.clone() });
        self.add_candidate(name, node, candidate);
    }

    pub(crate) fn add_candidate(&mut self, name: &RoomName, node: NodeId, candidate: Candidate) {
        let is_wanted = self.rooms.get(name).is_some_and(|room| self.may_take_over(room, node, &candidate));
        if let Some(room) = self.rooms.get_mut(name).filter(|_| is_wanted) {
            room.takeover_at.get_or_insert(self.now + CANDIDATES_WAIT);
            room.candidates.insert(node, candidate);
        }
    }

    /// Whether the candidate's cluster is lost: it is on no disk, and most of its voters are neither connected nor possibly suspended.
    fn may_take_over(&self, room: &Room, node: NodeId, Candidate { former, voters, .. }: &Candidate) -> bool {
        let may_vote =
            |voter: &&NodeId| room.members.contains_key(voter) || room.may_be_suspended(**voter, self.now);
        room.in_memory() == Some(*former)
            && room.members.contains_key(&node)
            && self.knows_all_members(room)
            && !voters.is_empty()
            && voters.iter().filter(may_vote).count() <= voters.len() / 2
    }

    /// When the wait is over, proposes the candidate with the most recent log, if the cluster is still lost.
    pub(crate) fn decide_takeover(&mut self, name: &RoomName) {
        let Some(room) = self.rooms.get_mut(name) else { return };
        if room.takeover_at.take_if(|at| *at <= self.now).is_none() {
            return;
        }
        let mut candidates = std::mem::take(&mut room.candidates);
        let Some((room, owner)) = self.rooms.get(name).and_then(|room| Some((room, room.owner?))) else {
            return;
        };
        candidates.retain(|node, candidate| self.may_take_over(room, *node, candidate));
        // Voters that have not asked have a leader: the candidates were suspended or disconnected while others were promoted.
        let has_leader = |(node, Member { seat, .. }): (&NodeId, &Member)| {
            seat.profile.votes && !seat.frozen && !candidates.contains_key(node)
        };
        if room.members.iter().any(has_leader) {
            return;
        }
        if let Some((by, best)) =
            candidates.into_iter().max_by_key(|(node, candidate)| (candidate.last, *node))
        {
            let (cluster, former, taken_by) = (best.cluster, Some(best.former), Some(by));
            self.propose(name, Some(Owner { cluster, former, taken_by, stage: owner.stage }));
        }
    }

    /// Tells this relay's members about the new cluster. They stay connected.
    pub(crate) fn follow_takeover(&mut self, name: &RoomName, cluster: ClusterId, by: NodeId) {
        let Some(room) = self.rooms.get(name) else { return };
        let nodes: Vec<NodeId> = room.connections().map(|(node, _)| node).collect();
        let slow = room.broadcast(None, &RelayFrame::Succeeded { cluster, by });
        nodes.into_iter().for_each(|node| self.change(name, node, |seat| seat.cluster = cluster));
        self.cut_slow(name, slow);
    }
}
