//! Members that joined by invitation: a class that comes together, and goes home together with its disks.

use super::{Due, World};
use base::ids::NodeId;
use base::time::Duration;
use node::wire::session::{Eligibility, Kind};

impl World {
    /// Adds a group of invited members to an established room, one group at a time.
    pub(super) fn guests_come(&mut self, guests: u64, stay: Duration) {
        if self.leader().is_none() || !self.network.is_reserved || !self.guests().is_empty() {
            return;
        }
        for number in 0..guests {
            let kind = if number % 2 == 0 { Kind::Server } else { Kind::Tab };
            self.comes_after(Duration::ZERO, kind, Eligibility::Never);
        }
        self.agenda.plan(self.now + stay, Due::GuestsLeave);
    }

    pub(super) fn guests_leave(&mut self) {
        for guest in self.guests() {
            self.note(guest, || "goes home".to_owned());
            self.kill(guest);
            self.members.remove(&guest);
        }
    }

    fn guests(&self) -> Vec<NodeId> {
        (self.members.values()).filter(|member| member.is_guest()).map(|member| member.id).collect()
    }
}
