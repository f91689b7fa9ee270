//! Starts a run from the [disks of an earlier release](crate::old_disks).

use super::World;
use base::ids::{ClusterId, Kind, NodeId, RoomName};

impl World {
    /// Records on all relays, before they start, that the old cluster has the room.
    pub(super) fn inherit_room(&mut self) {
        let Some(old) = &self.old_cluster else { return };
        for relay in &mut self.relays.all {
            relay.disk.recover(&RoomName::default(), old.id, ClusterId::from_bytes([0; 10]));
        }
        self.relays.reserved.insert(old.id);
        self.relays.recorded.insert(old.id, (0..self.relays.all.len()).collect());
        self.acknowledging = Some(old.id);
    }

    /// Makes the members with disks, before they start, those of the old cluster.
    pub(super) fn inherit_disks(&mut self) {
        let Some(mut old) = self.old_cluster.take() else { return };
        let mut members: Vec<_> =
            self.engine.members.values_mut().filter(|member| member.profile.durable).collect();
        members.sort_by_key(|member| member.profile.kind != Kind::Server);
        let ids: Vec<NodeId> = members.iter().map(|member| member.id).collect();

        old.live(&ids, &mut self.workload);
        for member in members {
            old.store(member.id, &mut member.disk);
        }
        self.keys.continue_from(old.acknowledged().state()).expect("no client has the old keys");
        self.announce("old disks", || "The members have the disks of an earlier release".to_owned());
    }
}
