//! What a relay keeps on disk: the owner and the invitations of each room, and the other relays.

use super::RoomLinks;
use base::ids::{ClusterId, NodeId, RelayId, RoomName};
use base::limits;
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// How many clusters without data are remembered. Members of one that is forgotten are refused, as are those of any other cluster.
const UNUSED_MAX: usize = limits::ROOMS_MAX;

// Reserved ids mark a room as listed or as deleted, on disk and between relays.
const THE_RELAYS: NodeId = NodeId::from_bytes([0; 10]);
const NO_CLUSTER: ClusterId = ClusterId::from_bytes([0; 10]);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Records {
    /// Every relay that this one has heard of, including itself.
    pub(super) relays: BTreeMap<RelayId, RelayRecord>,
    /// This relay knows all earlier decisions, so its vote counts. A new or emptied one has to catch up first.
    pub(super) established: bool,
    /// The highest round of any ballot seen, in any room. 0 for a relay that has always been alone.
    pub(super) round: u64,
    pub(super) rooms: BTreeMap<RoomName, Register>,
    /// Clusters that have stored nothing, oldest first.
    pub(super) unused: VecDeque<ClusterId>,
    /// The relays that have other clusters on disk than this one, with these rooms and clusters.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) rivals: BTreeMap<RelayId, BTreeMap<RoomName, ClusterId>>,
    /// A deletion is final, so these rooms need no register.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) deleted: BTreeSet<RoomName>,
    /// The driver saves these separately, because they change whenever a guest joins.
    #[serde(skip)]
    pub(super) links: BTreeMap<RoomName, RoomLinks>,
}

/// A relay as it describes itself. Relays pass these on, and the latest wins.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RelayRecord {
    /// When the relay wrote this, which it does every hour.
    pub seen: Time,
    /// Another relay or an operator has given it up.
    pub removed: bool,
    /// Where other relays reach it.
    pub address: Option<String>,
    /// Its address for members, if that differs from `address`.
    pub public: Option<String>,
}

/// The cluster that a room belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Owner {
    pub cluster: ClusterId,
    pub stage: Stage,
    /// The cluster that this one continues, after a takeover or `wordraft recover`.
    pub former: Option<ClusterId>,
    /// The founder, after a takeover. See also [`Owner::is_listed`].
    pub taken_by: Option<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// The founder is writing the new cluster to disk. `reserves` is part of the format, and is always written as true.
    Founding { founder: NodeId, reserves: bool },
    /// The cluster has stored nothing.
    Unused,
    /// The cluster may have stored something, in memory. It ends with its members.
    Reserved,
    /// A voter has the cluster on disk, so it owns the room permanently.
    Kept,
}

/// One relay's Paxos state for one room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Register {
    pub promised: Ballot,
    pub accepted: Version,
    /// The latest version that a majority has accepted, as far as this relay knows.
    pub chosen: Version,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ballot {
    pub round: u64,
    pub by: Option<RelayId>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Version {
    pub ballot: Ballot,
    /// `None`: the room is free.
    pub owner: Option<Owner>,
}

/// The rounds up to this one are those of a relay that decides alone.
pub(super) const LONE_ROUND_MAX: u64 = 1;

impl Stage {
    pub fn stored(is_on_disk: bool) -> Stage {
        if is_on_disk { Stage::Kept } else { Stage::Reserved }
    }
}

impl Owner {
    pub fn new(cluster: ClusterId, stage: Stage) -> Owner {
        Owner { cluster, stage, former: None, taken_by: None }
    }

    /// The successor that deletes a room.
    pub(crate) fn tombstone(former: Option<ClusterId>) -> Owner {
        Owner { former, ..Owner::new(NO_CLUSTER, Stage::Kept) }.listed()
    }

    /// The same cluster, in a room that the relays keep.
    pub fn listed(self) -> Owner {
        Owner { taken_by: Some(THE_RELAYS), ..self }
    }

    /// Whether the relays keep the room, with one node each.
    pub fn is_listed(self) -> bool {
        self.taken_by == Some(THE_RELAYS)
    }

    /// Whether the cluster may have stored something.
    pub fn is_reserved(&self) -> bool {
        matches!(self.stage, Stage::Reserved | Stage::Kept)
    }
}

impl Version {
    /// A decision of a relay that is alone. If it is linked later, a cluster with data outranks one without.
    pub(super) fn lone(owner: Option<Owner>, by: Option<RelayId>) -> Version {
        let round = if owner.is_some_and(|owner| owner.is_reserved()) { LONE_ROUND_MAX } else { 0 };
        Version { ballot: Ballot { round, by }, owner }
    }

    pub(super) fn deletes(&self) -> bool {
        self.owner.is_some_and(|owner| owner.is_listed() && owner.cluster == NO_CLUSTER)
    }

    pub(super) fn kept(&self) -> Option<Owner> {
        self.owner.filter(|owner| owner.stage == Stage::Kept)
    }

    /// The other version's cluster, if both are on disk and they differ.
    pub(super) fn rival(&self, other: &Version) -> Option<ClusterId> {
        let (own, other) = self.kept().zip(other.kept())?;
        (own.cluster != other.cluster).then_some(other.cluster)
    }

    /// Whether this chosen version replaces another. Ballots order the versions of relays that have decided together. Relays that
    /// were started apart may meet later, so a cluster on disk also yields to nothing but its successor.
    pub(super) fn replaces(&self, old: &Version) -> bool {
        match (old.kept(), self.kept()) {
            _ if self.deletes() => true,
            (None, None) => self.ballot > old.ballot,
            (None, Some(_)) => true,
            (Some(_), None) => false,
            (Some(own), Some(new)) if own.cluster == new.cluster => self.ballot > old.ballot,
            (Some(own), Some(new)) => new.former == Some(own.cluster),
        }
    }
}

impl Register {
    /// How a deleted room is reported to other relays.
    pub(super) fn of_deleted_room() -> Register {
        let chosen = Version { owner: Some(Owner::tombstone(None)), ..Version::default() };
        Register { chosen, ..Register::default() }
    }
}

impl Records {
    /// The records of a relay that has always been alone.
    pub fn lone(owners: impl IntoIterator<Item = (RoomName, Owner)>, unused: Vec<ClusterId>) -> Records {
        let mut records = Records { unused: unused.into(), ..Records::default() };
        for (name, owner) in owners {
            records.choose(&name, Version::lone(Some(owner), None));
        }
        records
    }

    pub fn owners(&self) -> impl Iterator<Item = (&RoomName, Owner)> {
        self.rooms.iter().filter_map(|(name, register)| Some((name, register.chosen.owner?)))
    }

    /// The latest owner of the room that this relay has voted for, or learned of.
    pub fn accepted(&self, name: &RoomName) -> Option<Owner> {
        self.register(name).accepted.owner
    }

    pub fn listed(&self) -> impl Iterator<Item = &RoomName> {
        self.owners().filter(|(_, owner)| owner.is_listed()).map(|(name, _)| name)
    }

    pub fn deleted(&self) -> &BTreeSet<RoomName> {
        &self.deleted
    }

    pub fn links(&self) -> &BTreeMap<RoomName, RoomLinks> {
        &self.links
    }

    pub fn with_links(self, links: BTreeMap<RoomName, RoomLinks>) -> Records {
        Records { links, ..self }
    }

    /// Whether this relay has voted for the room's deletion, or learned of it.
    pub fn has_accepted_deletion(&self, name: &RoomName) -> bool {
        self.deleted.contains(name) || self.register(name).accepted.deletes()
    }

    /// Records a deletion that has been decided.
    pub fn delete(&mut self, name: &RoomName) {
        self.rooms.remove(name);
        self.links.remove(name);
        self.deleted.insert(name.clone());
    }

    pub fn unused(&self) -> impl Iterator<Item = ClusterId> {
        self.unused.iter().copied()
    }

    /// Whether this relay has ever heard of another, so that [`Records::lone`] could not restore these records.
    pub fn is_of_mesh(&self) -> bool {
        self.round > 0 || self.relays.len() > 1
    }

    /// Gives a room to a cluster on disk that continues `former`, without asking the other relays: they are lost, and are forgotten.
    pub fn recover(&mut self, name: &RoomName, cluster: ClusterId, former: ClusterId) {
        let owner = Owner { former: Some(former), ..Owner::new(cluster, Stage::Kept) };
        let Register { promised: ballot, chosen, .. } = self.register(name);
        let owner = if chosen.owner.is_some_and(Owner::is_listed) { owner.listed() } else { owner };
        self.choose(name, Version { ballot, owner: Some(owner) });
        self.relays.clear();
    }

    pub(super) fn register(&self, name: &RoomName) -> Register {
        self.rooms.get(name).copied().unwrap_or_default()
    }

    /// Makes a version the chosen one.
    pub(super) fn choose(&mut self, name: &RoomName, version: Version) {
        if version.deletes() || self.deleted.contains(name) {
            return self.delete(name);
        }
        let register = self.rooms.entry(name.clone()).or_default();
        register.chosen = version;
        register.promised = register.promised.max(version.ballot);
        if version.ballot >= register.accepted.ballot {
            register.accepted = version;
        }
        let Some(Owner { cluster, stage, former, .. }) = version.owner else { return };
        match stage {
            Stage::Reserved | Stage::Kept => self.unused.retain(|it| *it != cluster && Some(*it) != former),
            Stage::Unused | Stage::Founding { .. } if !self.unused.contains(&cluster) => {
                if self.unused.len() >= UNUSED_MAX {
                    self.unused.pop_front();
                }
                self.unused.push_back(cluster);
            }
            Stage::Unused | Stage::Founding { .. } => {}
        }
    }
}
