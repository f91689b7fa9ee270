//! The facts that relays send each other about themselves, at the start of a link and after each change.
//!
//! They are JSON in the WebSocket's text messages.

use super::problems::log;
use super::socket::Socket;
use super::{LOG, Mesh, MeshOptions, RelayDetails};
use crate::driver::{NodeEnd, NodeHandle};
use crate::http::node_stopped;
use base::ids::{Hash, RelayId};
use node::api::Problem;
use parking_lot::Mutex;
use relay::broker::Caller;
use relay::broker::TICK;
use rooms::Report;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Details {
    machine: u64,
    /// The fingerprint of the authority whose key it has.
    authority: Option<String>,
    /// That key, encrypted with the room's secret.
    authority_key: Option<String>,
    revoked: BTreeSet<Hash>,
    /// It can decode the messages about invitations. A relay of release 0.5.0 omits this.
    takes_links: bool,
    /// Only `node_stopped` and `unsafe_setting`: a relay ignores the whole message if it has an unknown code.
    problems: Vec<Problem>,
    rooms: Box<Report>,
}

/// The relay at the far end of a link.
pub(super) struct Peer {
    pub relay: RelayId,
    /// Otherwise, the link stands because of the former secret of one of the two, or because one user runs both.
    pub has_same_secret: bool,
    pub far_user: Caller,
    is_encrypted: bool,
    details: Mutex<Option<Details>>,
    /// What this link has carried about the rooms.
    sent: Box<Mutex<Option<Report>>>,
}

impl Details {
    /// Without problems.
    pub fn of(options: &MeshOptions) -> Details {
        let authority = options.authority.as_ref().filter(|authority| authority.signer().is_some());
        Details {
            machine: options.machine,
            authority: authority.map(|authority| authority.fingerprint().to_string()),
            revoked: options.secrets.revoked(),
            takes_links: true,
            ..Details::default()
        }
    }
}

impl Peer {
    pub fn new(relay: RelayId, has_same_secret: bool, socket: &Socket) -> Peer {
        let Socket { far_user, is_encrypted, .. } = *socket;
        Peer {
            relay,
            has_same_secret,
            far_user,
            is_encrypted,
            details: Mutex::default(),
            sent: Box::default(),
        }
    }

    pub fn takes_links(&self) -> bool {
        self.details.lock().as_ref().is_some_and(|details| details.takes_links)
    }

    pub fn problems(&self) -> Vec<Problem> {
        self.details.lock().clone().unwrap_or_default().problems
    }
}

impl Mesh {
    /// Of this relay or a linked one. `None` if that has not sent them yet.
    pub fn details(&self, relay: RelayId) -> Option<RelayDetails> {
        let details = match self.linked_peers().get(&relay) {
            Some(peer) => peer.details.lock().clone()?,
            None if relay == self.me() => Details::of(&self.options),
            None => return None,
        };
        let has_authority = self.is_own_authority(details.authority.as_deref());
        Some(RelayDetails { machine: details.machine, has_authority })
    }

    /// Whether the relays' certificates come from their own authority.
    pub fn uses_authority(&self) -> bool {
        self.options.authority.is_some()
    }

    fn is_own_authority(&self, fingerprint: Option<&str>) -> bool {
        let own = self.options.authority.as_ref().map(|authority| authority.fingerprint().to_string());
        own.is_some() && own.as_deref() == fingerprint
    }

    /// The peer counts as linked until the result is dropped.
    pub(super) fn register(&self, peer: Peer) -> Arc<Peer> {
        let peer = Arc::new(peer);
        let mut peers = self.peers.lock();
        peers.retain(|peer| peer.strong_count() > 0);
        peers.push(Arc::downgrade(&peer));
        peer
    }

    pub(super) fn linked_peers(&self) -> BTreeMap<RelayId, Arc<Peer>> {
        self.peers.lock().iter().filter_map(Weak::upgrade).map(|peer| (peer.relay, peer)).collect()
    }

    /// Keeps this relay's details current, and logs each unsafe setting when it appears.
    pub(super) async fn publish_details(&self, nodes: &[NodeHandle]) {
        let mut logged: Vec<Problem> = Vec::new();
        loop {
            let settings = self.unsafe_settings();
            settings.iter().filter(|setting| !logged.contains(*setting)).for_each(log);
            logged = settings;
            let mut problems = self.reported_settings();
            for node in nodes {
                if node.has_ended() {
                    let end = node.ended().await;
                    problems.extend((end != NodeEnd::ShutDown).then(|| node_stopped(node, &end)));
                }
            }
            let details = Details { problems, ..Details::of(&self.options) };
            let has_changed = *self.own_details.borrow() != details;
            if has_changed {
                self.own_details.send_replace(details);
            }
            tokio::time::sleep(TICK).await;
        }
    }

    /// This relay's details as a message to `peer`.
    pub(super) fn details_for(&self, peer: &Peer) -> String {
        let MeshOptions { secrets, authority, .. } = &self.options;
        let may_have_key = peer.is_encrypted && peer.has_same_secret && !secrets.is_outdated();
        let authority = authority.as_ref().filter(|_| may_have_key);
        let authority_key = authority.and_then(|authority| authority.seal(secrets.key()));
        let problems = self.own_details.borrow().problems.clone();
        let report = self.rooms.read(rooms::Rooms::report);
        let mut sent = peer.sent.lock();
        let rooms = sent.as_ref().map_or_else(|| report.clone(), |sent| report.since(sent)).into();
        *sent = Some(report);
        let details = Details { authority_key, problems, rooms, ..Details::of(&self.options) };
        serde_json::to_string(&details).unwrap_or_default()
    }

    pub(super) fn receive_details(&self, peer: &Peer, message: &str) {
        let Ok(mut details) = serde_json::from_str::<Details>(message) else {
            tracing::debug!(target: LOG, relay = %peer.relay, "cannot read the details of a relay");
            return;
        };
        let MeshOptions { secrets, authority, .. } = &self.options;
        let key =
            details.authority_key.take().filter(|_| self.is_own_authority(details.authority.as_deref()));
        if let (Some(key), Some(authority)) = (key, authority)
            && let Err(error) = authority.receive(&key, secrets.key())
        {
            tracing::warn!(target: LOG, relay = %peer.relay, %error, "cannot save the key of the certificate authority");
        }
        secrets.learn(&details.revoked);
        self.rooms.receive(peer.relay, std::mem::take(&mut details.rooms));
        *peer.details.lock() = Some(details);
    }
}
