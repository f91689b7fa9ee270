//! The hub's side of the links to other relays.

use super::{Hub, LOG};
use crate::broker::handshake::check_profile;
use crate::broker::mailbox::Mailbox;
use crate::broker::{ConnectionId, Message, Outbox, protocol};
use base::ids::RelayId;
use session::frames::Refusal;
use std::sync::Arc;

/// A link queues as much as this many members. It is fast where they are, and cutting it disconnects all of them.
const LINK_QUEUES: usize = 8;

/// The link to an authenticated relay. Dropping it ends the link.
#[derive(Debug)]
pub struct PeerLink {
    hub: Arc<Hub>,
    relay: RelayId,
    connection: ConnectionId,
    /// The messages for that relay.
    pub mailbox: Mailbox<Message>,
}

impl Hub {
    /// See [`crate::broker::Broker::link`].
    pub fn link(self: &Arc<Hub>, relay: RelayId, has_dialled: bool) -> Result<PeerLink, Refusal> {
        let mailbox = Mailbox::new(Outbox::for_members(LINK_QUEUES));
        let connection = self.broker().link(relay, has_dialled, mailbox.clone())?;
        Ok(PeerLink { hub: self.clone(), relay, connection, mailbox })
    }

    pub fn is_linked(&self, relay: RelayId) -> bool {
        self.broker().is_linked(relay)
    }

    pub fn knows(&self, relay: RelayId) -> bool {
        self.broker().knows(relay)
    }

    /// The addresses of known relays that have no link to this one.
    pub fn unlinked(&self) -> Vec<String> {
        self.broker().unlinked()
    }

    /// See [`crate::broker::Broker::reached`].
    pub fn reached(self: &Arc<Hub>, address: &str, relay: RelayId) {
        self.broker().reached(address, relay);
        self.save_soon();
        self.changed.notify_waiters();
    }

    /// See [`crate::broker::Broker::set_address`].
    pub fn set_address(self: &Arc<Hub>, address: String, public: Option<String>) {
        self.broker().set_address(Some(address), public);
        self.save_soon();
    }
}

impl PeerLink {
    /// See [`crate::broker::Broker::share_links`].
    pub fn share_links(&self) {
        self.hub.broker().share_links(self.relay, self.connection);
    }

    /// Handles a message from the other relay. After an error, the caller ends the link.
    pub fn handle(&self, message: Message) -> Result<(), Refusal> {
        if let Message::Here { room, node, seat } = &message {
            if !seat.evidence.as_ref().is_some_and(|evidence| evidence.proves(self.relay, room, *node)) {
                tracing::warn!(target: LOG, relay = %self.relay, %room, %node, "a relay claims a member that has not connected to it");
                return Err(protocol("a member without proof of its connection"));
            }
            check_profile(&seat.profile)?;
        }
        let is_frame = matches!(message, Message::Carry { .. });
        let is_about_links = matches!(message, Message::Links { .. });
        self.hub.broker().receive(self.relay, self.connection, message);
        if is_about_links {
            self.hub.publish_revoked();
        }
        if !is_frame {
            self.hub.save_soon();
        }
        Ok(())
    }
}

impl Drop for PeerLink {
    fn drop(&mut self) {
        self.hub.broker().unlink(self.relay, self.connection);
    }
}
