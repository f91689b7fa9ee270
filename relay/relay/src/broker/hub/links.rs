//! The hub's side of revoking invitations.

use super::{DECISION_WAIT, Hub, LOG};
use crate::broker::{RoomLinks, TooManyRevoked};
use base::ids::RoomName;
use session::lineage::{Lineage, LinkId, Validity};
use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::watch;
use tokio::time::timeout;

/// The revoked invitations, as a relay knows them or has told them to a server. The set is `None` until that server is told.
#[derive(Clone, Debug)]
pub struct RevokedLinks(pub watch::Receiver<Option<BTreeSet<LinkId>>>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotRevoked {
    TooMany,
    /// The invitation is refused, but would work again after a restart.
    Unsaved,
}

/// The default list stays empty.
impl Default for RevokedLinks {
    fn default() -> RevokedLinks {
        RevokedLinks(watch::channel(Some(BTreeSet::new())).1)
    }
}

impl RevokedLinks {
    pub fn are_known(&self) -> bool {
        self.0.borrow().is_some()
    }

    /// Whether the invitation or one of its ancestors is revoked.
    pub fn include(&self, lineage: Lineage) -> bool {
        self.0.borrow().as_ref().is_some_and(|revoked| lineage.ids().any(|id| revoked.contains(&id)))
    }

    pub async fn until_revoked(mut self, lineage: Lineage) {
        while !self.include(lineage) {
            if self.0.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }
}

impl Hub {
    pub fn revoked_links(&self) -> RevokedLinks {
        RevokedLinks(self.revoked.subscribe())
    }

    /// Revokes an invitation. Returns when that is on disk, and the linked relays have confirmed it or are late.
    pub async fn revoke(self: &Arc<Hub>, room: &RoomName, link: Validity) -> Result<(), NotRevoked> {
        self.broker().revoke(room, link).map_err(|TooManyRevoked| NotRevoked::TooMany)?;
        self.publish_revoked();
        tracing::info!(target: LOG, %room, id = %link.id, "link revoked");

        let hub = self.clone();
        let is_saved = tokio::task::spawn_blocking(move || hub.save()).await.unwrap_or(false);
        if !is_saved {
            return Err(NotRevoked::Unsaved);
        }

        // A relay that is late gets the revocation with its next link, like one that is away.
        let _late = timeout(self.timeout_scale.of(DECISION_WAIT), self.until_confirmed(room, link)).await;
        Ok(())
    }

    async fn until_confirmed(&self, room: &RoomName, link: Validity) {
        loop {
            let mut changed = pin!(self.changed.notified());
            changed.as_mut().enable();
            if self.broker().is_revoked_everywhere(room, link) {
                return;
            }
            changed.await;
        }
    }

    /// Returns the revocations of all rooms, for a backup.
    pub fn export_revocations(&self) -> BTreeMap<RoomName, RoomLinks> {
        let broker = self.broker();
        let rooms =
            broker.records().links().iter().map(|(room, links)| (room.clone(), links.without_guests()));
        rooms.filter(|(_, links)| !links.is_empty()).collect()
    }

    /// Adds the revocations of a backup.
    pub fn import_revocations(&self, rooms: BTreeMap<RoomName, RoomLinks>) {
        for (room, links) in rooms {
            self.broker().import_links(&room, links);
        }
        self.publish_revoked();
    }

    pub(super) fn publish_revoked(&self) {
        // The broker stays locked, so that an earlier list cannot replace a later one.
        let broker = self.broker();
        let revoked = Some(broker.revoked());
        if *self.revoked.borrow() != revoked {
            self.revoked.send_replace(revoked);
        }
        self.changed.notify_waiters();
    }
}
