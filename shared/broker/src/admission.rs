//! Decides whether a node may join a room, and as a member of which cluster. See `docs/decisions/0001-founding-a-room.md`.

use crate::ledger::{Owner, Stage};
use crate::room::{ARRIVAL_MAX, Connection, Location, Member, Room, has_no_log, is_durable};
use crate::{Broker, ConnectionId, Evidence, Link, Message, Seat, protocol};
use base::ids::{ClusterId, NodeId, RoomName};
use base::limits;
use base::time::{Duration, Time};
use session::frames::{Attempt, Claim, Class, Eligibility, Kind, Profile, Refusal, RelayFrame, Welcome};
use session::invitation::Permission;
use session::lineage::Validity;
use session::program::Level;
use std::collections::BTreeSet;

/// How often a tab may ask for the room of its cluster, for about 3 s in total. The other members of that cluster would have asked by
/// then, and the page should not keep its user waiting.
const TAB_ATTEMPTS_MAX: u32 = 6;

/// A member of another relay that is still there after this time is alive: its connection, or the link, would have timed out.
const CONTEST_MAX: Duration = limits::SILENCE_MAX.saturating_mul(2);

/// A node whose identity is verified, with the claim and profile that it sent.
#[derive(Clone, Debug, PartialEq)]
pub struct Admitted {
    pub node: NodeId,
    pub claim: Claim,
    pub profile: Profile,
    pub attempt: Attempt,
    pub evidence: Option<Evidence>,
    /// The invitation that the driver has verified, unless the node has the secret or needs none.
    pub invitation: Option<Validity>,
}

/// How a node can join.
enum Verdict {
    /// As a member or the founder of this owner, which may have to get the room first.
    Joins(Owner),
    /// It leaves its own cluster for the room's, through the member `by`.
    Follows { by: NodeId },
}

impl Broker {
    /// Admits a node, and notifies the other members.
    ///
    /// If the room needs a new owner first, the node is refused with [`Refusal::Founding`]. The driver can ask again as soon as
    /// [`Broker::is_deciding`] is false.
    pub fn admit(
        &mut self,
        name: &RoomName,
        admitted: Admitted,
        link: impl Link<RelayFrame> + 'static,
    ) -> Result<ConnectionId, Refusal> {
        self.check_open(name, &admitted)?;
        self.check_seat(name, &admitted)?;
        let verdict = self.judge(name, &admitted)?;
        if let Verdict::Joins(owner) = verdict
            && self.owner_of(name) != Some(owner)
        {
            self.propose(name, Some(owner));
            // The relay's own nodes connect before it links to others, whose nodes may be empty.
            if admitted.profile.kind == Kind::Server && admitted.profile.address.is_none() {
                self.ledger.nominate(name, owner);
            }
            return Err(Refusal::Founding);
        }
        let Admitted { node, profile, attempt, evidence, invitation, .. } = admitted;
        let id = self.new_connection();
        let room = self.rooms.get(name).ok_or(Refusal::Founding)?;
        let owner = room.owner.ok_or(Refusal::Founding)?;
        if let Some(refusal) = self.cut_off(name, owner) {
            return Err(refusal);
        }
        let follows = match verdict {
            Verdict::Joins(_) => None,
            Verdict::Follows { by } => Some(by),
        };
        let welcome = Welcome {
            node,
            cluster: owner.cluster,
            founder: matches!(owner.stage, Stage::Founding { .. }),
            reserved: owner.is_reserved(),
            follows,
            present: room.peers_of(node),
        };
        link.offer(Class::Control, RelayFrame::Welcome(welcome));
        self.offer_addresses(&link);
        self.offer_revoked(name, &profile, &link);
        // The other relays learn of the invitation before the member, so that each of them can remove it.
        if let Some(invitation) = invitation {
            self.note_guest(name, node, &profile.name, invitation);
        }

        let follows = follows.is_some();
        let seat = Seat { cluster: owner.cluster, attempt, profile, frozen: false, follows, evidence };
        let at = Location::Here(Connection { id, link: Box::new(link), has_founded: false, invitation });
        self.connections.insert(id, (name.clone(), node));
        self.seat(name, node, Member { seat, at, contested: None });
        self.review(name);
        Ok(id)
    }

    /// Checks that the relay and the room currently accept such a node.
    fn check_open(&self, name: &RoomName, admitted: &Admitted) -> Result<(), Refusal> {
        let Admitted { node, claim, profile, .. } = admitted;
        if self.closed {
            return Err(Refusal::ShuttingDown);
        }
        // A room that is still below the floor is about to be raised to it.
        if profile.program.to < Level::FLOOR {
            return Err(Refusal::Level { room: Level::FLOOR, program: profile.program.clone() });
        }
        if self.ledger.is_deleted(name) {
            return Err(protocol(base::ROOM_DELETED));
        }
        if admitted.invitation.is_some_and(|invitation| self.is_revoked(name, invitation)) {
            return Err(Refusal::Revoked);
        }
        if self.ledger.is_full_without(name) {
            return Err(Refusal::TooManyRooms { rooms_max: limits::ROOMS_MAX as u32 });
        }
        if matches!(claim, Claim::Successor { .. }) && profile.permission != Permission::Manage {
            return Err(protocol("only those who manage a room can give it another cluster"));
        }
        let room = self.rooms.get(name);
        let has_nothing = |room: &Room| room.in_memory().is_some() && room.is_deserted();
        if matches!(claim, Claim::Fresh { .. }) && room.is_some_and(has_nothing) {
            return Err(Refusal::Deserted);
        }
        if profile.observer && !self.is_founded(name) {
            return Err(Refusal::Founding);
        }
        let Some(room) = room else { return Ok(()) };
        // The driver has not known that the room is kept. It takes the member's vote at the next attempt.
        let could_vote = profile.address.is_some() && profile.eligibility > Eligibility::Never;
        if could_vote && room.owner.is_some_and(Owner::is_listed) {
            return Err(Refusal::Founding);
        }
        if room.blocked.1.contains(node) {
            return Err(Refusal::Blocked);
        }
        if room.members.len() >= limits::ROOM_MEMBERS_MAX && !room.members.contains_key(node) {
            return Err(Refusal::RoomFull { members_max: limits::ROOM_MEMBERS_MAX as u32 });
        }
        room.check_level(profile)
    }

    /// A member has one seat. Only a later connection of the same process takes it; another process may run on a copy of its folder.
    fn check_seat(&mut self, name: &RoomName, admitted: &Admitted) -> Result<(), Refusal> {
        let member = self.rooms.get_mut(name).and_then(|room| room.members.get_mut(&admitted.node));
        let Some(Member { seat, at, contested }) = member else { return Ok(()) };
        let is_same_process = seat.attempt.run == admitted.attempt.run;
        match at {
            Location::Lost(_) => Ok(()),
            _ if is_same_process && admitted.attempt.number > seat.attempt.number => Ok(()),
            Location::There(_) if !is_same_process => {
                let contest_max = self.config.timeout_scale.of(CONTEST_MAX);
                let is_recent = |(_, last): &(Time, Time)| self.now.since(*last) < contest_max;
                let first = contested.filter(is_recent).map_or(self.now, |(first, _)| first);
                *contested = Some((first, self.now));
                match self.now.since(first) >= contest_max {
                    true => Err(Refusal::InUse { name: seat.profile.name.clone() }),
                    false => Err(Refusal::AlreadyConnected),
                }
            }
            _ => Err(Refusal::AlreadyConnected),
        }
    }

    fn judge(&mut self, name: &RoomName, admitted: &Admitted) -> Result<Verdict, Refusal> {
        let &Admitted { node, ref claim, ref profile, .. } = admitted;
        let (own, former) = match *claim {
            Claim::Fresh { proposed } => return self.judge_fresh(name, node, proposed),
            Claim::Member(own) => (own, None),
            Claim::Successor { cluster, former, .. } => (cluster, Some(former)),
        };
        let is_unused = self.ledger.is_unused(own);
        let stage = if is_unused { Stage::Unused } else { Stage::stored(is_durable(profile)) };
        let claimant = Owner { former, ..Owner::new(own, stage) };
        let Some((room, owner)) = self.rooms.get(name).and_then(|room| Some((room, room.owner?))) else {
            // Without a log, it could never lead. It waits for a founder, or for a member that has one.
            return if is_unused && has_no_log(profile) {
                Err(Refusal::Founding)
            } else {
                Ok(Verdict::Joins(claimant))
            };
        };
        if let Stage::Founding { founder, .. } = owner.stage {
            // The founder has reconnected, with the cluster on its disk.
            if founder == node && owner.cluster == own {
                return Ok(Verdict::Joins(claimant));
            }
            if is_unused || owner.cluster == own || profile.observer || profile.voters.is_empty() {
                return Err(Refusal::Founding);
            }
        }
        if owner.cluster == own {
            return Ok(Verdict::Joins(owner));
        }
        if let Claim::Successor { former, voters, .. } = claim
            && *former == owner.cluster
        {
            self.check_lost(name, room, *former, voters)?;
            return Ok(Verdict::Joins(if owner.is_listed() { claimant.listed() } else { claimant }));
        }
        let missed_takeover = owner.former == Some(own) && room.in_memory().is_some();
        let is_here = |by: &NodeId| *by == node || room.members.contains_key(by);
        if let Some(by) = owner.taken_by.filter(|by| missed_takeover && is_here(by)) {
            return Ok(Verdict::Follows { by });
        }
        if is_unused {
            return Ok(Verdict::Follows { by: contact(room).ok_or(Refusal::Founding)? });
        }
        if owner.is_reserved() {
            return Err(Refusal::OtherCluster { node: own, room: owner.cluster });
        }
        self.ask_for_room(name, node, own, profile).map(|()| Verdict::Joins(claimant))
    }

    /// Checks that an operator was right to give a cluster up with `wordraft recover`.
    fn check_lost(
        &self,
        name: &RoomName,
        room: &Room,
        former: ClusterId,
        voters: &BTreeSet<NodeId>,
    ) -> Result<(), Refusal> {
        if room.has_majority(voters) {
            // The node would withdraw for good, although its earlier request may yet give it the room.
            let accepted = self.ledger.unsaved().accepted(name);
            let is_open =
                self.is_deciding(name) || accepted.is_some_and(|owner| owner.former == Some(former));
            return Err(if is_open { Refusal::Founding } else { Refusal::NotLost { room: former } });
        }
        let sees_all = self.now.since(self.started) >= ARRIVAL_MAX
            && !self.ledger.misses_a_link()
            && !self.may_have_sleeping_voters(name, room);
        if sees_all && !self.ledger.is_disputed(name) { Ok(()) } else { Err(Refusal::Founding) }
    }

    fn judge_fresh(&self, name: &RoomName, node: NodeId, proposed: ClusterId) -> Result<Verdict, Refusal> {
        let founding = Owner::new(proposed, Stage::Founding { founder: node, reserves: true });
        match self.owner_of(name) {
            None => Ok(Verdict::Joins(founding)),
            Some(owner) if owner == founding => Ok(Verdict::Joins(founding)),
            Some(Owner { stage: Stage::Founding { .. }, .. }) => Err(Refusal::Founding),
            Some(owner) => Ok(Verdict::Joins(owner)),
        }
    }

    /// A node of another cluster asks for a room whose cluster has stored nothing. It gets it when most of its voters have asked.
    /// One server is enough, too, but [`Broker::review`] first gives such a majority time to reconnect.
    fn ask_for_room(
        &mut self,
        name: &RoomName,
        node: NodeId,
        own: ClusterId,
        profile: &Profile,
    ) -> Result<(), Refusal> {
        let room = self.rooms.get_mut(name).ok_or(Refusal::Founding)?;
        let current = room.owner.ok_or(Refusal::Founding)?.cluster;
        // An observer has no data to lose, and neither has a member without a log.
        if profile.observer || profile.voters.is_empty() {
            return Err(Refusal::OtherCluster { node: own, room: current });
        }
        let is_server = profile.kind == Kind::Server;
        let attempts = room.asked(node, own, is_server);
        let has_asked = |voter: &&NodeId| room.asking.get(voter).is_some_and(|(cluster, _)| *cluster == own);
        if profile.voters.iter().filter(has_asked).count() > profile.voters.len() / 2 {
            return Ok(());
        }
        self.send_to_all(&Message::Asks { room: name.clone(), node, cluster: own, is_server });
        self.review(name);
        match is_server || attempts < TAB_ATTEMPTS_MAX {
            true => Err(Refusal::Outnumbered { room: current }),
            false => Err(Refusal::OtherCluster { node: own, room: current }),
        }
    }
}

/// The member through which a node whose own cluster has no data joins the room's cluster: a voter if there is one.
fn contact(room: &Room) -> Option<NodeId> {
    let members = room.members.iter().filter(|(_, member)| !member.seat.profile.observer);
    let members = members.filter(|(_, member)| !member.seat.follows);
    members.max_by_key(|(_, member)| member.seat.profile.votes).map(|(node, _)| *node)
}
