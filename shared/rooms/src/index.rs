//! A relay's index of its rooms, saved as `rooms/index.json`. Whether a room exists is not decided here, but in the relays' ledger.

use crate::Door;
use base::ids::{ClusterId, NodeId, RelayId, RoomName};
use base::time::Time;
use node::safety::Safety;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Index {
    #[serde(flatten)]
    pub(crate) catalogue: Catalogue,
    /// The `used_at` up to which this relay has had each room's log and copies.
    pub(crate) copied: BTreeMap<RoomName, Time>,
    pub(crate) checks: BTreeMap<RoomName, Check>,
    /// When each room has to wake for its chores. A room that has not finished them is missing.
    pub(crate) chores_at: BTreeMap<RoomName, Time>,
    /// The relays among which the votes and copies are spread.
    pub(crate) relays: BTreeSet<RelayId>,
    /// Those of them that keep no rooms.
    pub(crate) without_nodes: BTreeSet<RelayId>,
    /// The rooms are from a backup, and take effect once this cluster has the main room.
    pub(crate) restored_as: Option<ClusterId>,
}

/// The part that relays pass on to each other.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Catalogue {
    pub rooms: BTreeMap<RoomName, Label>,
    /// A copy of the ledger's list. A backup has only this one.
    pub deleted: BTreeSet<RoomName>,
    pub doors: BTreeMap<RoomName, Door>,
}

/// A room's entry in lists. The greater of two labels is the later one.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Label {
    /// Zero if the label was lost.
    pub created_at: Time,
    /// Rises when a use begins, and when it ends.
    pub used_at: Time,
    pub in_use: bool,
    pub name: String,
    pub texts: u64,
    pub bytes: u64,
    /// Its creation has not been acknowledged.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_draft: bool,
}

/// A room's safety as a relay's node last saw it while the nodes of all linked relays were awake.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Check {
    pub nodes: BTreeMap<RelayId, NodeId>,
    pub safety: Safety,
    pub texts_lost: u64,
    pub texts_unavailable: u64,
}

/// A room's folder, as a relay finds it at its start.
#[derive(Clone, Copy, Debug)]
pub struct Folder {
    pub has_log: bool,
    /// The log is newer than the index, as after `wordraft recover`.
    pub is_modified: bool,
}

impl Label {
    pub(crate) fn lost(room: &RoomName) -> Label {
        Label { name: room.to_string(), ..Label::default() }
    }

    pub(crate) fn is_lost(&self) -> bool {
        self.created_at == Time::ZERO
    }
}

impl Index {
    /// The index of a restored backup, whose main room has become the cluster `main`.
    pub fn restored(
        main: ClusterId,
        mut rooms: BTreeMap<RoomName, Label>,
        deleted: BTreeSet<RoomName>,
    ) -> Index {
        rooms.retain(|room, _| !deleted.contains(room));
        let catalogue = Catalogue { rooms, deleted, doors: BTreeMap::new() };
        Index { catalogue, restored_as: Some(main), ..Index::default() }
    }

    /// The relay has been recovered, with these rooms. Only the lost relays may have known that a draft among them was listed.
    pub fn recover(&mut self, recovered: &BTreeSet<RoomName>) {
        for (room, label) in &mut self.catalogue.rooms {
            label.is_draft &= !recovered.contains(room);
        }
        self.chores_at.clear();
        self.restored_as = None;
    }

    pub fn with_door(mut self, room: RoomName, door: Door) -> Index {
        self.catalogue.doors.insert(room, door);
        self
    }

    pub fn is_empty(&self) -> bool {
        self.catalogue == Catalogue::default()
    }

    /// The kept rooms.
    pub fn labels(&self) -> impl Iterator<Item = (&RoomName, &Label)> {
        self.catalogue.rooms.iter().filter(|(_, label)| !label.is_draft)
    }

    pub fn label(&self, room: &RoomName) -> Option<&Label> {
        self.catalogue.rooms.get(room)
    }

    pub fn deleted(&self) -> &BTreeSet<RoomName> {
        &self.catalogue.deleted
    }

    pub fn doors(&self) -> &BTreeMap<RoomName, Door> {
        &self.catalogue.doors
    }

    /// Adds the rooms that have only a folder, so that a lost index loses no text, and forgets what may no longer be true.
    pub fn compare_with(&mut self, folders: &BTreeMap<RoomName, Folder>) {
        for (room, folder) in folders {
            if folder.has_log && !self.catalogue.deleted.contains(room) {
                self.catalogue.rooms.entry(room.clone()).or_insert_with(|| Label::lost(room));
            }
        }

        self.copied.retain(|room, _| folders.get(room).is_some_and(|folder| folder.has_log));
        self.chores_at
            .retain(|room, _| folders.get(room).is_some_and(|folder| folder.has_log && !folder.is_modified));
        self.checks.retain(|room, _| self.chores_at.contains_key(room));
    }

    pub(crate) fn delete(&mut self, room: &RoomName) {
        self.catalogue.deleted.insert(room.clone());
        self.catalogue.rooms.remove(room);
        self.catalogue.doors.remove(room);
        self.copied.remove(room);
        self.checks.remove(room);
        self.chores_at.remove(room);
    }

    /// Whether the room was used since this relay last had all of it.
    pub(crate) fn is_behind(&self, room: &RoomName) -> bool {
        self.copied.get(room) < self.label(room).map(|label| &label.used_at)
    }
}
