//! A node's connection to a relay, in this process or over a WebSocket.

mod connector;
pub(crate) mod dial;
mod known;

use base::ids::{ClusterId, NodeId, RoomName};
use base::time::TimeoutScale;
use connector::Connector;
use node::Outgoing;
use node::wire::fragment::Fingerprint;
use node::wire::identity::Identity;
use node::wire::invitation::{Credential, Permission};
use node::wire::session::{
    Attempt, Claim, Class, ClientFrame, Eligibility, Profile, Refusal, RelayFrame, Welcome,
};
use parking_lot::Mutex;
use relay::broker::hub::{Hub, RevokedLinks};
use relay::broker::mailbox::Mailbox;
use relay::broker::{Link as _, Offered};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::{Notify, mpsc, watch};
use tokio::task::JoinHandle;

use super::handle::Connection;
use super::idle::Succession;
use relay::os::{self, random_bytes};

const LOG: &str = "relay::driver::transport";

/// Frames queued for the node. Further ones wait in the relay, which drops bulk frames before it disconnects.
const INBOUND_MAX: usize = 8;

/// A room on a remote relay.
#[derive(Clone, Debug, PartialEq)]
pub struct RelayAddress {
    /// `http://HOST:PORT`, without a path.
    pub origin: String,
    /// Other relays of the same cluster, in the same form.
    pub others: Vec<String>,
    pub room: RoomName,
    pub token: Option<Credential>,
    /// The certificate authority to pin. `None`: the usual roots.
    pub authority: Option<Fingerprint>,
}

/// How a node connects to its room.
#[derive(Clone, Debug)]
pub enum Way {
    /// Hosted by the relay in this process: frames are handed over, never encoded.
    Hosted {
        hub: Arc<Hub>,
        room: RoomName,
    },
    Remote(RelayAddress),
}

/// The runner's side of the connection. The other side is the [`Connector`] task.
#[derive(Debug)]
pub(super) struct Transport {
    pub room: RoomName,
    pub timeout_scale: TimeoutScale,
    events: mpsc::Receiver<TransportEvent>,
    link: Arc<Uplink>,
    pub connection: watch::Receiver<Connection>,
    pub revoked: RevokedLinks,
    connected: bool,
    task: JoinHandle<()>,
}

#[derive(Debug)]
pub(super) enum TransportEvent {
    Connected(Welcome),
    Disconnected,
    Received(RelayFrame),
    /// See [`node::Input::FramesLost`].
    FramesLost(NodeId),
    /// Refused permanently: the transport has stopped reconnecting.
    Refused(Refusal),
}

/// State shared by both sides.
#[derive(Debug)]
struct Uplink {
    outbox: Mailbox<ClientFrame>,
    /// The members for which the outbox has dropped frames.
    dropped_for: Mutex<BTreeSet<NodeId>>,
    introduction: Mutex<Introduction>,
    /// Forces a reconnect when the relay reads too slowly.
    reset: Notify,
}

/// How the node introduces itself at the next handshake.
#[derive(Clone, Debug)]
struct Introduction {
    claim: Claim,
    profile: Profile,
    attempt: Attempt,
}

/// Why a connection failed or ended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum LinkError {
    #[error("the relay refused: {0}")]
    Refused(Refusal),
    #[error("the relay cannot be reached: {0}")]
    Unreachable(String),
    #[error("the relay closed the connection: {0}")]
    Closed(String),
    #[error("the connection broke")]
    Broken,
    #[error("the relay has been silent for too long")]
    Silent,
    #[error("the server is not a wordraft relay: {0}")]
    NoRelay(String),
}

impl Way {
    pub(super) fn permission(&self) -> Permission {
        match self {
            Way::Remote(RelayAddress { token: Some(token), .. }) => token.permission(),
            Way::Remote(_) | Way::Hosted { .. } => Permission::Manage,
        }
    }

    /// The voting eligibility that the relay will grant this node.
    pub(super) fn eligibility(&self, is_named: bool) -> Eligibility {
        match self {
            Way::Hosted { .. } => Eligibility::AtOnce,
            Way::Remote(address) => Eligibility::of(address.token.as_ref(), is_named),
        }
    }
}

impl RelayAddress {
    /// The addresses that may get the token. A link with TLS promises that it is never sent in the clear.
    fn safe(&self, mut addresses: Vec<String>) -> Vec<String> {
        addresses.retain(|other| other.starts_with("https:") || self.origin.starts_with("http:"));
        addresses
    }

    /// A directory name for this relay and room.
    pub(super) fn directory_name(&self) -> String {
        let host = self.origin.split_once("://").map_or(self.origin.as_str(), |(_, host)| host);
        let plain = |c: char| if c.is_ascii_alphanumeric() || matches!(c, '.' | '-') { c } else { '_' };
        format!("{}-{}", self.room, host.chars().map(plain).collect::<String>())
    }
}

/// The cluster that a node claims to belong to in its handshake.
pub(super) fn claim(cluster: Option<ClusterId>, succession: Option<Succession>) -> Claim {
    match (cluster, succession) {
        (Some(cluster), Some(Succession { cluster: own, former, voters })) if own == cluster => {
            Claim::Successor { cluster, former, voters }
        }
        (Some(cluster), _) => Claim::Member(cluster),
        // Chosen once, so a founder that disconnects before its store is durable proposes the same id again.
        (None, _) => Claim::Fresh { proposed: ClusterId::from_bytes(random_bytes()) },
    }
}

pub(super) fn start(
    way: Way,
    identity: Identity,
    folder: PathBuf,
    profile: Profile,
    claim: Claim,
    timeout_scale: TimeoutScale,
) -> Transport {
    let room = match &way {
        Way::Hosted { room, .. } => room.clone(),
        Way::Remote(address) => address.room.clone(),
    };
    let link = Arc::new(Uplink {
        outbox: Mailbox::default(),
        dropped_for: Mutex::default(),
        introduction: Mutex::new(Introduction { claim, profile, attempt: Attempt::of_run(os::now()) }),
        reset: Notify::new(),
    });
    let (event_sender, events) = mpsc::channel(INBOUND_MAX);
    let (connection_sender, connection) = watch::channel(Connection::Connecting { trouble: None });
    let (revoked_sender, revoked) = watch::channel(None);
    let connector = Connector {
        identity,
        folder,
        link: link.clone(),
        events: event_sender,
        connection: connection_sender,
        revoked: revoked_sender,
        was_admitted: false,
        timeout_scale,
    };
    let task = tokio::spawn(connector.run(way));
    Transport {
        room,
        timeout_scale,
        events,
        link,
        connection,
        revoked: RevokedLinks(revoked),
        connected: false,
        task,
    }
}

impl Transport {
    pub async fn next(&mut self) -> TransportEvent {
        if let Some(node) = self.next_loss() {
            return TransportEvent::FramesLost(node);
        }
        let Some(event) = self.events.recv().await else {
            // The task has already reported why it ended, or the process is exiting.
            return std::future::pending().await;
        };
        self.noted(event)
    }

    pub fn try_next(&mut self) -> Option<TransportEvent> {
        let event = self.events.try_recv().ok()?;
        Some(self.noted(event))
    }

    fn next_loss(&self) -> Option<NodeId> {
        let mut dropped_for = self.link.dropped_for.lock();
        if dropped_for.is_empty() || self.link.outbox.has_bulk() { None } else { dropped_for.pop_first() }
    }

    fn noted(&mut self, event: TransportEvent) -> TransportEvent {
        match &event {
            TransportEvent::Connected(_) => self.connected = true,
            TransportEvent::Disconnected => self.connected = false,
            TransportEvent::Received(_) | TransportEvent::FramesLost(_) | TransportEvent::Refused(_) => {}
        }
        event
    }

    /// Never blocks. Drops the frame while disconnected.
    pub fn send(&self, frame: ClientFrame) {
        if !self.connected {
            return;
        }
        let (class, bytes, to) = match &frame {
            ClientFrame::Send { class, frame, to } => (*class, frame.bytes(), Some(*to)),
            _ => (Class::Control, 0, None),
        };
        match self.link.outbox.put(class, bytes, frame) {
            Offered::Queued => {}
            Offered::Dropped => self.link.dropped_for.lock().extend(to),
            Offered::TooSlow => self.link.reset.notify_one(),
        }
    }

    pub fn send_to_member(&self, Outgoing { to, class, frame }: Outgoing) {
        self.send(ClientFrame::Send { to, class, frame });
    }

    /// Sets the cluster for future handshakes, once its id is durable.
    pub fn belongs_to(&self, cluster: ClusterId) {
        self.link.introduction.lock().claim = Claim::Member(cluster);
    }

    pub fn introduce(&self, profile: Profile) {
        self.link.introduction.lock().profile = profile;
    }

    /// Leaves the room.
    pub async fn close(self) {
        self.task.abort();
        let _ = self.task.await;
    }
}

impl Uplink {
    fn next_introduction(&self) -> Introduction {
        let mut introduction = self.introduction.lock();
        introduction.attempt.advance();
        introduction.clone()
    }
}

impl LinkError {
    /// The refusal, if it is permanent. A process that was admitted before can only collide with its own old connection. Any
    /// other runs on a copy of a member's folder, and by retrying could replace that member with stale data.
    fn is_final(&self, was_admitted: bool) -> Option<Refusal> {
        match self {
            LinkError::Refused(refusal @ Refusal::InUse { .. }) if !was_admitted => Some(refusal.clone()),
            LinkError::Refused(refusal) if !refusal.is_temporary() => Some(refusal.clone()),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_process_that_was_never_admitted_yields_to_a_duplicate() {
        let trouble = LinkError::Refused(Refusal::InUse { name: "ash".to_owned() });
        assert!(trouble.is_final(false).is_some());
        assert_eq!(trouble.is_final(true), None);
        assert_eq!(
            LinkError::Refused(Refusal::AlreadyConnected).is_final(false),
            None,
            "the relay has yet to find out whether the other process is alive"
        );
    }

    #[test]
    fn directories_of_different_rooms_and_relays_differ_and_are_plain() {
        let name = |origin: &str, room: &str| {
            let address = RelayAddress {
                origin: origin.to_owned(),
                others: Vec::new(),
                room: room.parse().unwrap(),
                token: None,
                authority: None,
            };
            address.directory_name()
        };
        assert_eq!(name("http://127.0.0.1:3000", "lobby"), "lobby-127.0.0.1_3000");
        assert_eq!(name("https://[::1]:80/../..", "attic"), "attic-___1__80_.._..");
    }
}
