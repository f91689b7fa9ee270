//! The links between relays: WebSockets at `/relays`.
//!
//! - [`dial`] opens a link to every relay that has none, and [`address`] is this relay's own address.
//! - [`handshake`] authenticates a link, or ends with a [`rejection`].
//! - [`socket`] carries the broker's messages, and the [`details`] that relays tell each other about themselves.
//! - [`problems`] has what the status says about all this.

mod address;
mod details;
mod dial;
mod handshake;
mod problems;
mod rejection;
mod socket;

pub(crate) use problems::{problem, unsafe_setting};

use crate::driver::NodeHandle;
use crate::fair_share::FairShare;
use crate::http::{ApiError, ApiResult};
use crate::room_host::RoomHost;
use crate::secret::Secrets;
use crate::socket::{handshake_share, limited};
use address::{Guess, OwnAddress};
use axum::Router;
use axum::extract::ws::WebSocketUpgrade;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::{ConnectInfo, Extension, State};
use axum::response::Response;
use axum::routing::any;
use base::ids::{RelayId, RoomName};
use base::limits;
use details::{Details, Peer};
use node::api::Problem;
use node::wire::fragment::Fingerprint;
use node::wire::identity::Identity;
use parking_lot::Mutex;
use rejection::{MeshError, Rejection};
use relay::broker::Caller;
use relay::broker::hub::{Hub, PeerLink};
use relay::os::random_bytes;
use relay::tls::SharedAuthority;
use socket::Socket;
use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::timeout;

const LOG: &str = "relay::server::mesh";

pub(crate) struct MeshOptions {
    pub identity: Identity,
    /// The main room, which must be the same at all relays.
    pub room: RoomName,
    pub secrets: Arc<Secrets>,
    /// The authority that the other relays' certificates must come from. `None`: one that the system trusts.
    pub pinned: Option<Fingerprint>,
    /// The authority of this relay's certificate, unless that is a public one.
    pub authority: Option<Arc<SharedAuthority>>,
    /// See [`crate::machine::domain`].
    pub machine: u64,
    pub join: Vec<String>,
    pub scheme: &'static str,
    pub listen: SocketAddr,
    pub public: Option<String>,
    /// Other relays can reach this one only at `public`.
    pub is_only_public: bool,
    /// The unsafe settings that follow from the options alone.
    pub unsafe_settings: Vec<Problem>,
}

/// The facts that a relay reports about itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RelayDetails {
    /// See [`crate::machine::domain`].
    pub machine: u64,
    /// It has the key of the authority that this relay's certificate comes from.
    pub has_authority: bool,
}

pub(crate) struct Mesh {
    options: MeshOptions,
    hub: Arc<Hub>,
    pub rooms: Arc<RoomHost>,
    /// Tells this process from one that runs on a copy of its folder.
    run: [u8; 16],
    address: Mutex<OwnAddress>,
    /// The latest answer from each address that is being dialled.
    answers: Mutex<BTreeMap<String, Result<RelayId, Rejection>>>,
    /// The far ends of the links. Each lives as long as its link.
    peers: Mutex<Vec<Weak<Peer>>>,
    /// The links send these again when they change.
    own_details: watch::Sender<Details>,
    handshakes: FairShare,
}

/// Omits the secrets.
impl fmt::Debug for Mesh {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Mesh").field("relay", &self.me()).finish_non_exhaustive()
    }
}

pub(crate) fn id_of(identity: &Identity) -> RelayId {
    RelayId::from_bytes(*identity.id().as_bytes())
}

impl Mesh {
    pub fn new(options: MeshOptions, hub: Arc<Hub>, rooms: Arc<RoomHost>) -> Arc<Mesh> {
        let MeshOptions { scheme, listen, public, is_only_public, .. } = &options;
        let (guess, address) = match public.clone().filter(|_| *is_only_public) {
            Some(public) => (Guess::Options, public),
            None if listen.ip().is_unspecified() => (Guess::Route, relay::entrance::origin(scheme, *listen)),
            None => (Guess::Options, format!("{scheme}://{listen}")),
        };
        let address = OwnAddress::new(guess, address, listen.ip().is_loopback());
        if options.join.is_empty() && hub.mesh_status(&options.room).relays.len() <= 1 {
            options.secrets.confirm();
        }
        let mesh = Mesh {
            own_details: watch::Sender::new(Details::of(&options)),
            options,
            hub,
            rooms,
            run: random_bytes(),
            address: Mutex::new(address),
            answers: Mutex::default(),
            peers: Mutex::default(),
            handshakes: FairShare::new(limits::HANDSHAKES_MAX),
        };
        mesh.update_address(|_| ());
        Arc::new(mesh)
    }

    fn me(&self) -> RelayId {
        self.hub.gate().relay
    }

    fn update_address(&self, update: impl FnOnce(&mut OwnAddress)) {
        let mut address = self.address.lock();
        update(&mut address);
        self.hub.set_address(address.best(&self.options.join).to_owned(), self.options.public.clone());
    }

    /// The route at which other relays connect. `is_encrypted`: it is served over TLS.
    pub fn router(self: &Arc<Mesh>, is_encrypted: bool) -> Router {
        Router::new().route("/relays", any(upgrade)).with_state((self.clone(), is_encrypted))
    }

    /// Keeps this relay linked to the others, and tells them about it and its `nodes`. Never returns.
    pub async fn maintain(self: Arc<Mesh>, nodes: Vec<NodeHandle>) {
        tokio::join!(self.clone().dial_all(), self.publish_details(&nodes));
    }

    pub fn admits_own_user(&self) -> bool {
        self.options.secrets.admits_own_user()
    }

    fn handshake_time_max(&self) -> Duration {
        self.hub.timeout_scale().of(limits::HANDSHAKE_TIME_MAX)
    }

    async fn carry(self: Arc<Mesh>, peer: Peer, address: String, socket: Socket, link: PeerLink) {
        let (relay, peer) = (peer.relay, self.register(peer));
        tracing::info!(target: LOG, %relay, address, "linked to a relay");
        let reason = socket.carry(&link, &self, &peer).await;
        drop((peer, link));
        match reason {
            Some(reason) => tracing::warn!(target: LOG, %relay, address, %reason, "lost the link to a relay"),
            None => tracing::debug!(target: LOG, %relay, address, "a link was closed"),
        }
    }
}

async fn upgrade(
    State((mesh, is_encrypted)): State<(Arc<Mesh>, bool)>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    Extension(caller): Extension<Caller>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> ApiResult<Response> {
    let upgrade = upgrade.map_err(|rejection| {
        ApiError::new(rejection.status(), "bad_request", rejection.body_text())
            .hint("this is the socket for other relays: start one with `wordraft relay --join LINK`")
    })?;
    let mut share = handshake_share(&mesh.handshakes, from).await?;
    Ok(limited(upgrade).on_upgrade(move |socket| async move {
        let mut socket = Socket::accepted(socket, is_encrypted, caller);
        let answered = tokio::select! {
            answered = timeout(mesh.handshake_time_max(), mesh.answer(&mut socket)) => answered,
            () = share.evicted() => return,
        };
        drop(share);
        match answered.unwrap_or(Err(MeshError::Late)) {
            Ok(Some((peer, link))) => {
                mesh.carry(peer, from.ip().to_canonical().to_string(), socket, link).await
            }
            // A relay that only checks an address hangs up after the greetings.
            Ok(None) | Err(MeshError::Broken) => {}
            Err(error) => tracing::info!(target: LOG, %from, %error, "a relay was not linked"),
        }
    }))
}
