//! The links between relays: WebSockets at `/relays`. Each relay dials every address that it has no link to.
//!
//! [`handshake`] authenticates a link, and [`socket`] carries its messages. What they mean is the broker's business.

mod handshake;
mod socket;

use crate::driver::dial;
use crate::fair_share::FairShare;
use crate::http::{ApiError, ApiResult};
use crate::socket::{handshake_share, limited};
use axum::Router;
use axum::extract::ws::WebSocketUpgrade;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::{ConnectInfo, State};
use axum::response::Response;
use axum::routing::any;
use base::backoff::Backoff;
use base::ids::{RelayId, RoomName};
use base::limits;
use base::rng::Rng;
use handshake::{Answered, MeshError};
use node::wire::fragment::Fingerprint;
use node::wire::host::is_loopback;
use node::wire::identity::{Identity, RoomToken};
use parking_lot::Mutex;
use relay::broker::hub::{Hub, PeerLink};
use relay::broker::{MESH_VERSION, TICK};
use relay::os::random_bytes;
use socket::Socket;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::SystemTime;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{sleep, timeout};
use url::Url;

const LOG: &str = "relay::server::mesh";

pub(crate) struct MeshOptions {
    pub identity: Identity,
    /// The main room, which must be the same at all relays.
    pub room: RoomName,
    pub token: Option<RoomToken>,
    /// The token of the previous secret, and until when it admits relays that are already known.
    pub former_token: Option<(RoomToken, SystemTime)>,
    pub authority: Option<Fingerprint>,
    pub join: Vec<String>,
    pub scheme: &'static str,
    pub listen: SocketAddr,
    pub public: Option<String>,
    /// Other relays can reach this one only at `public`.
    pub is_only_public: bool,
}

pub(crate) struct Mesh {
    options: MeshOptions,
    hub: Arc<Hub>,
    /// Tells this process from one that runs on a copy of its folder.
    run: [u8; 16],
    /// How this relay knows its address.
    address_source: Mutex<Option<Source>>,
    handshakes: FairShare,
}

/// The sources of a relay's own address, the most reliable last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    DefaultRoute,
    /// The local end of its connection to another relay.
    Connection,
    Options,
    /// Another relay has reached it there.
    Dialled,
    /// It has reached itself at an address in `--join`.
    Join,
}

pub(crate) fn id_of(identity: &Identity) -> RelayId {
    RelayId::from_bytes(*identity.id().as_bytes())
}

fn is_local(address: &str) -> bool {
    address.split_once("://").is_some_and(|(_, host)| is_loopback(host))
}

impl Mesh {
    pub fn new(options: MeshOptions, hub: Arc<Hub>) -> Arc<Mesh> {
        let handshakes = FairShare::new(limits::HANDSHAKES_MAX);
        let mesh = Mesh { options, hub, run: random_bytes(), address_source: Mutex::default(), handshakes };
        let MeshOptions { scheme, listen, public, is_only_public, .. } = &mesh.options;
        match public.clone().filter(|_| *is_only_public) {
            Some(public) => mesh.found_address(Source::Options, public),
            None if listen.ip().is_unspecified() => {
                mesh.found_address(Source::DefaultRoute, relay::entrance::origin(scheme, *listen));
            }
            None => mesh.found_address(Source::Options, format!("{scheme}://{listen}")),
        }
        Arc::new(mesh)
    }

    fn found_address(&self, source: Source, address: String) {
        let mut known = self.address_source.lock();
        // A relay on the same machine may use the loopback address, which is useless to all others.
        let is_useless = known.is_some() && is_local(&address) && !self.options.listen.ip().is_loopback();
        if *known < Some(source) && !is_useless && address.len() <= limits::ADDRESS_BYTES_MAX {
            *known = Some(source);
            self.hub.set_address(address, self.options.public.clone());
        }
    }

    /// The route at which other relays connect.
    pub fn router(self: &Arc<Mesh>) -> Router {
        Router::new().route("/relays", any(upgrade)).with_state(self.clone())
    }

    /// Keeps dialling the addresses in `--join`, and those of known relays without a link.
    pub async fn dial_all(self: Arc<Mesh>) {
        let mut tasks = JoinSet::new();
        let mut dialling: BTreeMap<String, AbortHandle> = BTreeMap::new();
        loop {
            while tasks.try_join_next().is_some() {}
            dialling.retain(|_, task| !task.is_finished());
            for address in self.options.join.iter().cloned().chain(self.hub.unlinked()) {
                dialling
                    .entry(address.clone())
                    .or_insert_with(|| tasks.spawn(self.clone().keep_dialling(address)));
            }
            sleep(TICK).await;
        }
    }

    async fn keep_dialling(self: Arc<Mesh>, address: String) {
        let mut backoff = Backoff::new(Rng::new(random_bytes()));
        let (mut answered_by, mut last_error) = (None, None);
        while self.options.join.contains(&address) || self.hub.unlinked().contains(&address) {
            if answered_by.is_some_and(|relay| relay == self.hub.gate().relay || self.hub.is_linked(relay)) {
                sleep(TICK).await;
                continue;
            }
            match timeout(limits::HANDSHAKE_TIME_MAX, self.dial(&address))
                .await
                .unwrap_or(Err(MeshError::Late))
            {
                Ok((relay, link)) => {
                    if answered_by.replace(relay).is_some_and(|before| before != relay) {
                        tracing::warn!(target: LOG, address, "another relay answers at this address now. If it is a load balancer's, name each relay's own address in --join");
                    }
                    last_error = None;
                    self.hub.reached(&address, relay);
                    if let Some((socket, link)) = link {
                        carry(relay, &address, socket, link).await;
                        backoff.restart();
                    }
                }
                Err(error) if last_error.as_ref() == Some(&error) => {}
                Err(error) => {
                    match error {
                        MeshError::Refused(_) => {
                            tracing::error!(target: LOG, address, %error, "cannot link to a relay")
                        }
                        _ => tracing::info!(target: LOG, address, %error, "waiting for a relay"),
                    }
                    last_error = Some(error);
                }
            }
            sleep(backoff.pause()).await;
        }
    }

    /// Whether `--join` has only this address, and a load balancer or several DNS records may be behind it. A new relay that reaches itself
    /// there must not conclude that it is the first.
    fn may_be_shared(&self, address: &str) -> bool {
        let is_name =
            address.parse::<Url>().is_ok_and(|url| url.domain().is_some_and(|name| !is_loopback(name)));
        self.options.join == [address] && (is_name || self.options.public.as_deref() == Some(address))
    }

    /// Another relay has reached this one at `address`. That counts as an answer from there, because behind a forwarded port, a relay often
    /// cannot reach itself. A loopback address may mean something else on the other machine.
    fn was_dialled_at(&self, address: &str) {
        self.found_address(Source::Dialled, address.to_owned());
        let is_in_join = self.options.join.iter().any(|named| named == address);
        if is_in_join && !is_local(address) && !self.may_be_shared(address) {
            self.hub.reached(address, self.hub.gate().relay);
        }
    }

    /// Returns the relay at this address, and a new link to it, unless it is this relay or has a link already.
    async fn dial(&self, address: &str) -> Result<(RelayId, Option<(Socket, PeerLink)>), MeshError> {
        let raw = dial(address, &format!("/relays?version={MESH_VERSION}"), self.options.authority).await;
        let raw = raw.map_err(|error| MeshError::Unreachable(error.to_string()))?;
        let local = raw.get_ref().get_ref().local_addr();
        let mut socket = Socket::dialled(raw);
        let (relay, is_linked) = match self.greet(&mut socket, address).await? {
            Answered::Myself if self.may_be_shared(address) => {
                let reason = "it leads to this relay, and may lead to others too: name another relay's own address in --join, or leave --join out on the first machine";
                return Err(MeshError::Refused(reason.to_owned()));
            }
            Answered::Myself => {
                self.found_address(Source::Join, address.to_owned());
                return Ok((self.hub.gate().relay, None));
            }
            Answered::Relay { relay, is_linked } => (relay, is_linked),
        };
        if let Ok(local) = local {
            let own = SocketAddr::new(local.ip().to_canonical(), self.options.listen.port());
            self.found_address(Source::Connection, format!("{}://{own}", self.options.scheme));
        }
        let link = is_linked.then(|| self.hub.link(relay, true).ok()).flatten();
        Ok((relay, link.map(|link| (socket, link))))
    }
}

async fn upgrade(
    State(mesh): State<Arc<Mesh>>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> ApiResult<Response> {
    let upgrade = upgrade.map_err(|rejection| {
        ApiError::new(rejection.status(), "bad_request", rejection.body_text())
            .hint("this is the socket for other relays: start one with `wordraft relay --join LINK`")
    })?;
    let mut share = handshake_share(&mesh.handshakes, from).await?;
    Ok(limited(upgrade).on_upgrade(async move |socket| {
        let mut socket = Socket::accepted(socket);
        let answered = tokio::select! {
            answered = timeout(limits::HANDSHAKE_TIME_MAX, mesh.answer(&mut socket)) => answered,
            () = share.evicted() => return,
        };
        drop(share);
        match answered.unwrap_or(Err(MeshError::Late)) {
            Ok(Some((relay, link))) => {
                carry(relay, &from.ip().to_canonical().to_string(), socket, link).await
            }
            Ok(None) => {}
            Err(error) => tracing::info!(target: LOG, %from, %error, "a relay was not linked"),
        }
    }))
}

async fn carry(relay: RelayId, address: &str, socket: Socket, link: PeerLink) {
    tracing::info!(target: LOG, %relay, address, "linked to a relay");
    let reason = socket.carry(&link).await;
    drop(link);
    match reason {
        Some(reason) => tracing::warn!(target: LOG, %relay, address, %reason, "lost the link to a relay"),
        None => tracing::debug!(target: LOG, %relay, address, "a link was closed"),
    }
}
