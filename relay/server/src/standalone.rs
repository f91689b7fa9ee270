//! Starts and stops a node in its own process, optionally with the HTTP API and memcached's protocol.

use crate::driver::{self, NodeHandle, NodeOptions, StartError};
use crate::event_log;
use crate::host;
use crate::http::origin::{Admission, Audience, PublicUrl};
use crate::http::{self, AppState, OpenUploads};
use crate::listener::{Routes, Server};
use crate::memcached;
use axum::response::Redirect;
use axum::routing::get;
use node::wire::invitation::Credential;
use relay::entrance::{self, Entrance, Origin};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::TcpListener;

/// Runs until [`StandaloneNode::shutdown`].
#[derive(Debug)]
pub struct StandaloneNode {
    pub node: NodeHandle,
    /// The address of its HTTP API.
    pub http: Option<SocketAddr>,
    /// The address for memcached clients.
    pub memcached: Option<SocketAddr>,
    memcached_listener: Option<memcached::Listener>,
    server: Option<Server>,
}

#[derive(Debug, thiserror::Error)]
pub enum StandaloneError {
    #[error("{address} is in use: stop the program that uses it, or choose another address with {option}")]
    AddressInUse { address: SocketAddr, option: &'static str },
    #[error("cannot listen on {address}: {source}")]
    Listen { address: SocketAddr, source: io::Error },
    #[error(
        "others can reach {address}, and the link has no secret: use an address of this machine only, or give the relay's secret with --secret-file"
    )]
    SecretNeeded { address: String },
    #[error(
        "a node that joins by invitation cannot authenticate clients at {address}: use the link with the room's secret, or leave --http out"
    )]
    Invited { address: SocketAddr },
    #[error(transparent)]
    Node(#[from] StartError),
}

/// Starts the node. It serves HTTP at `listen` (port 0 picks a free one), possibly behind a proxy at `public_url`.
pub async fn start(
    options: NodeOptions,
    listen: Option<SocketAddr>,
    public_url: Option<PublicUrl>,
    memcached: Option<SocketAddr>,
) -> Result<StandaloneNode, StandaloneError> {
    let Some(address) = memcached else { return start_with_http(options, listen, public_url).await };
    let (listener, bound) = bind(address, "--memcached").await?;
    let running = start_with_http(options, listen, public_url).await?;
    let listener = memcached::Listener::start(listener, vec![running.node.clone()]);
    Ok(StandaloneNode { memcached: Some(bound), memcached_listener: Some(listener), ..running })
}

async fn bind(
    address: SocketAddr,
    option: &'static str,
) -> Result<(TcpListener, SocketAddr), StandaloneError> {
    host::listen(address).await.map_err(|source| match source.kind() {
        io::ErrorKind::AddrInUse => StandaloneError::AddressInUse { address, option },
        _ => StandaloneError::Listen { address, source },
    })
}

async fn start_with_http(
    mut options: NodeOptions,
    listen: Option<SocketAddr>,
    public_url: Option<PublicUrl>,
) -> Result<StandaloneNode, StandaloneError> {
    let of =
        |node, http, server| StandaloneNode { node, http, memcached: None, memcached_listener: None, server };
    let Some(address) = listen else {
        let node = driver::start_node(options).await?;
        event_log::start(&node, &[], false);
        return Ok(of(node, None, None));
    };
    let room = options.relay.room.clone();
    let token = match &options.relay.token {
        Some(Credential::Invitation(_)) => return Err(StandaloneError::Invited { address }),
        Some(Credential::Member(token)) => Some(token.clone()),
        None => None,
    };
    let open_to = match &public_url {
        Some(url) => Some(url.as_str().to_owned()),
        None => (!address.ip().is_loopback()).then_some(address.to_string()),
    };
    if let Some(address) = open_to.filter(|_| token.is_none()) {
        return Err(StandaloneError::SecretNeeded { address });
    }
    let (listener, bound) = bind(address, "--http").await?;
    let own = || entrance::origin("http", bound);
    options.http = Some(public_url.as_ref().map_or_else(own, |url| url.as_str().to_owned()));
    let page = format!("{}/r/{room}", options.relay.origin);
    let place = Origin::Known(options.relay.origin.clone());
    let entrance = Entrance { place, room: room.clone(), authority: options.relay.authority };
    let node = driver::start_node(options).await?;
    event_log::start(&node, &[], false);
    let nodes = vec![node.clone()];
    let audience = if token.is_some() { Audience::Anyone } else { Audience::OwnUser };
    let admission = Arc::new(Admission { audience, public_url, hub: None, revoked: node.revoked_links() });
    let uploads = OpenUploads::open(node.folder().join("uploads"), room.clone());
    let state = AppState {
        nodes,
        room,
        rooms: None,
        token,
        chaos: None,
        hub: None,
        mesh: None,
        entrance,
        uploads,
        writers: Arc::default(),
    };
    let routes = http::router(state);
    // A tab connects to the relay, so it loads the page there. Browsers keep the fragment across a redirect.
    let to_relay = get(move || async move { Redirect::temporary(&page) });
    let routes = routes.route("/", to_relay.clone()).route("/r/{room}", to_relay);
    Ok(of(node, Some(bound), Some(Server::start(listener, Routes { admission, router: routes, tls: None }))))
}

impl StandaloneNode {
    /// Shuts down gracefully: transfers leadership, finishes open requests, and returns when all files are closed.
    pub async fn shutdown(mut self) {
        drop(self.memcached_listener);
        self.node.leave(false).await;
        if let Some(server) = &mut self.server {
            server.finish().await;
        }
        self.node.shutdown().await;
        if let Some(server) = self.server {
            server.drain().await;
        }
    }
}
