//! Reserves the room at the relay before the cluster stores any data.
//!
//! While a cluster is empty, the relay may give its room to another cluster's members, or to a newcomer once all have
//! left. Reserving first ensures that an acknowledged write never ends up in a cluster that has lost its room.

use crate::config::{Mutation, NodeConfig};
use crate::contract::{Ready, RelayNotice};
use crate::state_machine::Command;
use base::time::{Duration, Time};

/// The retry interval: the relays may be unable to decide for a moment.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(200);

#[derive(Debug, Default)]
pub(crate) struct Reservation {
    is_reserved: bool,
    /// A command waits for it.
    is_wanted: bool,
    asked_at: Option<Time>,
}

impl Reservation {
    /// Resets to the state that the relay reports on admission.
    pub fn welcome(&mut self, is_reserved: bool) {
        *self = Reservation { is_reserved, ..Reservation::default() };
    }

    pub fn is_reserved(&self) -> bool {
        self.is_reserved
    }

    pub fn confirmed(&mut self) {
        self.is_reserved = true;
    }

    /// Whether the leader may propose the command. If not, a reservation is requested and the sender must retry.
    pub fn admits(&mut self, command: &Command, config: &NodeConfig) -> bool {
        let admits = self.is_reserved || !command.stores() || config.broken(Mutation::StoresUnreserved);
        self.is_wanted |= !admits;
        admits
    }

    pub fn ask(&mut self, now: Time, ready: &mut Ready) {
        let is_due = self.asked_at.is_none_or(|at| now.since(at) >= ASK_AGAIN_AFTER);
        if std::mem::take(&mut self.is_wanted) && !self.is_reserved && is_due {
            self.asked_at = Some(now);
            ready.to_relay.push(RelayNotice::Reserve);
        }
    }
}
