//! Changes of a room's owner: when to propose one, and what it means for the members once it is saved.
//!
//! A cluster that has stored nothing gives way to an existing one whose members ask for the room, and ends when its last member leaves.
//! Its leader has to reserve the room before it stores anything. So a cluster that has acknowledged a write keeps its room.
//! `docs/decisions/0001-founding-a-room.md` lists every way in which a room gets or changes its cluster.

use crate::ledger::{Owner, Records, Stage};
use crate::room::{ARRIVAL_MAX, Location, Room, has_no_log, is_durable};
use crate::{Broker, Message, Mutation, Offered};
use base::ids::{NodeId, RoomName};
use session::frames::{Class, Refusal, RelayFrame};
use session::program::Level;

/// A room has gone from one cluster to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replacement {
    pub room: RoomName,
    pub former: Owner,
    pub owner: Owner,
}

impl Broker {
    /// The records, if they have changed. The driver writes them to disk, and then calls [`Broker::saved`].
    pub fn unsaved(&self) -> Option<Records> {
        self.has_unsaved().then(|| self.ledger.unsaved().clone())
    }

    pub fn has_unsaved(&self) -> bool {
        !self.closed && self.ledger.has_unsaved()
    }

    /// These records are on disk. They take effect, and the other relays learn of them. Returns what operators should know.
    pub fn saved(&mut self, records: Records) -> Vec<Replacement> {
        let mut replacements = Vec::new();
        if self.closed {
            return replacements;
        }
        self.has_changes = true;
        let report = self.ledger.saved(records);
        let changed: Vec<RoomName> = report.rooms().cloned().collect();
        self.send_to_all(&Message::Report(report));
        for room in changed {
            let (former, owner) = (self.owner_of(&room), self.ledger.owner(&room));
            self.apply(&room, owner);
            if let Some((former, owner)) = former.zip(owner).filter(|(old, new)| old.cluster != new.cluster) {
                replacements.push(Replacement { room, former, owner });
            }
        }
        self.advance();
        replacements
    }

    /// Whether a change of the room's owner is under way.
    pub fn is_deciding(&self, name: &RoomName) -> bool {
        self.ledger.is_deciding(name)
    }

    pub(crate) fn propose(&mut self, name: &RoomName, owner: Option<Owner>) {
        self.ledger.propose(name, owner, self.now);
    }

    /// The founder has the new cluster on disk.
    pub(crate) fn founded(&mut self, name: &RoomName, node: NodeId) {
        let member = self.rooms.get_mut(name).and_then(|room| room.members.get_mut(&node));
        if let Some(Location::Here(connection)) = member.map(|member| &mut member.at) {
            connection.has_founded = true;
            // It has a log now, even if its profile has yet to say so.
            self.change(name, node, |seat| seat.profile.voters.extend([node]));
        }
    }

    /// A leader is about to store something. It asks again until it gets an answer.
    pub fn reserve(&mut self, name: &RoomName) {
        let Some(room) = self.rooms.get(name) else { return };
        if let Some(owner) = room.owner.filter(|owner| owner.stage == Stage::Unused)
            && room.claim.is_none()
        {
            self.propose(name, Some(Owner { stage: Stage::stored(is_on_disk(room)), ..owner }));
        }
    }

    /// Proposes the owner that the room's members call for, and forgets a room that has neither.
    pub(crate) fn review(&mut self, name: &RoomName) {
        let Some(room) = self.rooms.get(name) else { return };
        let Some(owner) = room.owner else {
            self.rooms.remove(name);
            return;
        };
        if self.is_over(room) {
            return self.propose(name, None);
        }
        // A cluster that has stored nothing yields to one whose members ask for the room with their data.
        let claim = room.claim.filter(|_| !owner.is_reserved() && !self.is_early());
        if let Some(cluster) = claim.filter(|_| !self.config.broken(Mutation::ServesUnsettled)) {
            return self.propose(name, Some(Owner::new(cluster, Stage::Kept)));
        }
        let stage = match owner.stage {
            Stage::Founding { founder, .. }
                if room.connection(founder).is_some_and(|it| it.has_founded) && !self.is_early() =>
            {
                Stage::Unused
            }
            Stage::Reserved if is_on_disk(room) => Stage::Kept,
            _ => return,
        };
        self.propose(name, Some(Owner { stage, ..owner }));
    }

    /// Whether members that this relay has no record of may still be reconnecting.
    pub(crate) fn is_early(&self) -> bool {
        self.now < self.founds_from && !self.config.broken(Mutation::ServesUnsettled)
    }

    /// The refusal for members of a cluster that is on no disk, if its room may belong to another. The other relays give such a room away
    /// after some minutes without a link to this one, so this side has to stop first.
    pub(crate) fn cut_off(&self, name: &RoomName, owner: Owner) -> Option<Refusal> {
        let (known, away) = (self.ledger.relays().count(), self.unheard().count());
        let continues = |next: Owner| next.cluster == owner.cluster || next.former == Some(owner.cluster);
        match owner.stage {
            Stage::Kept => None,
            _ if self.config.broken(Mutation::ServesUnsettled) => None,
            // The others have acted on their decision, however long this relay's disk takes to save it.
            _ if !self.ledger.next_owner(name).is_some_and(continues) => Some(Refusal::Founding),
            // In a minority, this relay must expect the others to give the room away.
            Stage::Reserved => (away > known / 2).then_some(Refusal::Deserted),
            // It could not reserve the room, so it must not answer reads either.
            Stage::Founding { .. } | Stage::Unused => {
                (known - away <= known / 2).then_some(Refusal::Founding)
            }
        }
    }

    pub(crate) fn close_if_cut_off(&mut self, name: &RoomName) {
        let Some(refusal) = self.owner_of(name).and_then(|owner| self.cut_off(name, owner)) else { return };
        let here = self.rooms.get(name).into_iter().flat_map(Room::connections);
        for node in here.map(|(node, _)| node).collect::<Vec<NodeId>>() {
            self.remove(name, node, Some(refusal.clone()));
        }
    }

    /// Whether the cluster has ended: no member that has it is connected or expected back, or it has stored nothing.
    fn is_over(&self, room: &Room) -> bool {
        // A founder without a disk may leave before it has sent anything to the members that have joined.
        let has_no_copy = room.owner.is_some_and(|owner| owner.stage == Stage::Unused)
            && room.profiles().all(|profile| profile.observer || has_no_log(profile));
        // A member may be on its way here, or be connected to a relay that this one cannot hear.
        let may_miss_members = self.now < room.first_member_by || self.ledger.misses_a_link();
        if !(room.is_deserted() || has_no_copy) || may_miss_members {
            return false;
        }
        // A founder has answered nothing yet. Any other cluster answers reads, even without data and at a relay that is cut off.
        let is_unfounded = room.cluster().is_none();
        // The only copy of acknowledged data may be on a laptop that is asleep.
        let awaits_sleepers =
            room.is_reserved() && room.silent.keys().any(|node| room.may_be_suspended(*node, self.now));
        is_unfounded || self.knows_all_members(room) && !awaits_sleepers
    }

    /// Gives the room to the owner that the relays have chosen.
    fn apply(&mut self, name: &RoomName, owner: Option<Owner>) {
        if self.owner_of(name) == owner {
            return;
        }
        let room = self.rooms.entry(name.clone()).or_default();
        match (std::mem::replace(&mut room.owner, owner), owner) {
            (Some(old), Some(new)) if old.cluster == new.cluster => self.advance_stage(name, old, new),
            // A takeover keeps the members connected, so that they can hand their state to the successor.
            (Some(old), Some(new @ Owner { taken_by: Some(by), .. }))
                if new.former == Some(old.cluster) && new.stage != Stage::Kept =>
            {
                self.follow_takeover(name, new.cluster, by);
            }
            (old, new) => {
                // Members of a cluster that has stored nothing reconnect at once, and join the new one.
                let refusal = match old.filter(Owner::is_reserved).zip(new) {
                    Some((old, new)) => Refusal::OtherCluster { node: old.cluster, room: new.cluster },
                    None => Refusal::Founding,
                };
                room.first_member_by = self.now + ARRIVAL_MAX;
                (room.asking, room.claim, room.silent, room.level) =
                    (Default::default(), None, Default::default(), Level::FIRST);
                for (node, member) in std::mem::take(&mut room.members) {
                    self.release(name, node, member, Some(refusal.clone()));
                }
            }
        }
        self.reconcile_room(name);
        self.review(name);
    }

    fn advance_stage(&mut self, name: &RoomName, old: Owner, new: Owner) {
        let Some(room) = self.rooms.get(name) else { return };
        let mut slow = Vec::new();
        if let Stage::Founding { founder, .. } = old.stage
            && let Some(connection) = room.connection(founder)
            && connection.link.offer(Class::Control, RelayFrame::Founded) == Offered::TooSlow
        {
            slow.push(founder);
        }
        if !old.is_reserved() && new.is_reserved() {
            slow.extend(room.broadcast(None, &RelayFrame::Reserved));
        }
        self.cut_slow(name, slow);
    }
}

/// Whether a voter has the room's cluster on disk.
fn is_on_disk(room: &Room) -> bool {
    let seats = room.members.values().map(|member| &member.seat);
    seats.filter(|seat| !seat.follows).any(|seat| seat.profile.votes && is_durable(&seat.profile))
}
