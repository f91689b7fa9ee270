//! Starts and stops a relay with its hosted nodes. They share one process, one address and one data directory.

use crate::driver::{
    self, ComputePool, Connection, DataDirectory, DataError, Launch, NodeHandle, StartError, Way,
};
use crate::event_log;
use crate::http::origin::{Admission, PublicUrl};
use crate::http::tls_onboarding::{self, UntrustedAuthority};
use crate::http::{self, AppState, OpenUploads};
use crate::listener::{Routes, Server, Tls};
use crate::memcached;
use crate::observer::{ObserverConfig, ObserverNode};
use crate::other_rooms::OtherRooms;
use crate::secret::{self, SecretError};
use axum::Router;
use base::ids::RoomName;
use base::limits;
use node::NodeConfig;
use node::wire::fragment::Pass;
use node::wire::identity::RoomToken;
use relay::broker::Gate;
use relay::broker::faults::Chaos;
use relay::broker::hub::Hub;
use relay::broker::rooms::{RoomRecords, RoomRecordsError};
use relay::entrance::{Entrance, Origin, origin};
use relay::os;
use relay::tls::{self, Certificates, TlsError};
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::net::{TcpListener, TcpSocket};
use url::Host;

const LOG: &str = "relay::server::relay";

#[derive(Clone, Debug)]
pub struct RelayOptions {
    pub listen: SocketAddr,
    /// Nodes hosted in this process.
    pub nodes: usize,
    /// `None`: a directory for this port in the user's data directory.
    pub data: Option<PathBuf>,
    /// The room of the hosted nodes and of the link.
    pub room: RoomName,
    /// A file with the room's secret. `None`: the relay generates and saves one, unless it listens on loopback.
    pub secret_file: Option<PathBuf>,
    /// Replaces the saved secret, which invalidates all existing links.
    pub new_secret: bool,
    /// The relay's URL behind a proxy or forwarded port. The room then always has a secret.
    pub public_url: Option<PublicUrl>,
    /// `None`: without TLS.
    pub tls: Option<tls::Source>,
    /// The address for memcached clients.
    pub memcached: Option<SocketAddr>,
    /// Allows fault injection through the API.
    pub chaos: bool,
    /// The hosted nodes' failure domain: see [`crate::machine::domain`]. `None`: a separate domain.
    pub domain: Option<u64>,
    /// Counting threads of all hosted nodes together; `None`: as many as the machine has cores.
    pub threads: Option<usize>,
    pub config: NodeConfig,
}

/// Runs until [`RunningRelay::shutdown`].
#[derive(Debug)]
pub struct RunningRelay {
    pub addr: SocketAddr,
    /// The link to the room, including its secret if it has one.
    pub link: String,
    /// The links for this machine's other addresses.
    pub other_links: Vec<String>,
    pub secret_file: Option<PathBuf>,
    pub nodes: Vec<NodeHandle>,
    pub has_tls: bool,
    /// The address for memcached clients.
    pub memcached: Option<SocketAddr>,
    memcached_listener: Option<memcached::Listener>,
    observer: ObserverNode,
    other_rooms: OtherRooms,
    hub: Arc<Hub>,
    server: Server,
    _directory: DataDirectory,
}

#[derive(Debug, thiserror::Error)]
pub enum HostError {
    #[error("{address} is in use: stop the program that uses it, or choose another address with {option}")]
    AddressInUse { address: SocketAddr, option: &'static str },
    #[error("--memcached needs a node to answer: leave --nodes 0 out")]
    MemcachedNeedsNode,
    #[error("a relay that only this machine reaches has no secret to replace: leave --new-secret out")]
    NoSecret,
    #[error("cannot listen on {address}: {source}")]
    Listen { address: SocketAddr, source: io::Error },
    #[error(transparent)]
    Data(#[from] DataError),
    #[error(transparent)]
    Rooms(#[from] RoomRecordsError),
    #[error(transparent)]
    Secret(#[from] SecretError),
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error(transparent)]
    Node(#[from] StartError),
}

/// Listens, opens the directory, starts the nodes, and serves.
pub async fn start(options: RelayOptions) -> Result<RunningRelay, HostError> {
    if options.memcached.is_some() && options.nodes == 0 {
        return Err(HostError::MemcachedNeedsNode);
    }
    let (listener, addr) = bind(options.listen, "--listen").await?;
    let for_memcached = match options.memcached {
        Some(address) => Some(bind(address, "--memcached").await?),
        None => None,
    };
    let data = match &options.data {
        Some(path) => path.clone(),
        None => driver::user_directory()?.join(format!("relay-{}", addr.port())),
    };
    let RelayFiles { directory, certificates, records, secret, secret_file } = open(&data, &options)?;
    let RelayOptions { listen, room, public_url, config, .. } = options;
    let token = secret.as_deref().map(RoomToken::member);
    let chaos = options.chaos.then(|| Arc::new(Chaos::new(os::random_bytes())));
    let hub = Hub::new(records, Gate::new(token.clone()), chaos.clone(), listen.port() != 0);

    let has_tls = certificates.is_some();
    let scheme = if has_tls { "https" } else { "http" };
    let (place, http) = match &public_url {
        Some(url) => (Origin::Known(url.as_str().to_owned()), url.as_str().to_owned()),
        None => (Origin::Here { scheme, listen: addr }, origin(scheme, addr)),
    };
    let domain = options.domain.unwrap_or_else(|| u64::from_le_bytes(os::random_bytes()));
    let folder = data.display().to_string();
    let other_rooms = OtherRooms::new(hub.clone(), directory.path().join("observers"), config.clone());
    let hosting = Hosting { hub: hub.clone(), room: room.clone(), http, data, domain, config };
    let (observer, nodes) = start_nodes(hosting, options.nodes, options.threads).await?;

    let authority = certificates.as_ref().and_then(Certificates::fingerprint);
    let entrance = Entrance { place, room: room.clone(), authority };
    let mut links = entrance.links(secret.map(Pass::Secret).as_ref());
    let (link, other_links) = (links.remove(0), links);
    let state = AppState {
        nodes: nodes.clone(),
        observer: Some(observer.on_demand.clone()),
        room: room.clone(),
        other_rooms: Some(other_rooms.clone()),
        token,
        chaos,
        hub: Some(hub.clone()),
        entrance,
        uploads: OpenUploads::open(directory.path().join("uploads"), room.clone()),
    };
    let server = serve(listener, state, hub.clone(), public_url, certificates);
    let (memcached, memcached_listener) = for_memcached
        .map(|(listener, bound)| (bound, memcached::Listener::start(listener, nodes.clone())))
        .unzip();
    let version = env!("CARGO_PKG_VERSION");
    tracing::info!(target: LOG, %addr, nodes = nodes.len(), %room, version, folder, "the relay is up");
    if let Some(memcached) = memcached {
        tracing::info!(target: LOG, %memcached, "serving memcached clients");
    }
    Ok(RunningRelay {
        addr,
        link,
        other_links,
        secret_file,
        nodes,
        has_tls,
        memcached,
        memcached_listener,
        observer,
        other_rooms,
        hub,
        server,
        _directory: directory,
    })
}

/// The relay's locked directory, and its contents.
struct RelayFiles {
    directory: DataDirectory,
    certificates: Option<Certificates>,
    records: RoomRecords,
    secret: Option<String>,
    secret_file: Option<PathBuf>,
}

fn open(data: &Path, options: &RelayOptions) -> Result<RelayFiles, HostError> {
    let directory = DataDirectory::open(&data.join("relay"))?;
    let path = directory.path();
    let only_here = options.listen.ip().is_loopback() && options.public_url.is_none();
    if options.new_secret && only_here {
        return Err(HostError::NoSecret);
    }
    let host = options.public_url.as_ref().and_then(PublicUrl::host);
    let certificates =
        options.tls.clone().map(|source| Certificates::open(source, host, path)).transpose()?;
    let records = RoomRecords::open(path)?;
    if options.new_secret {
        secret::make(path)?;
    }
    let secret = secret::of_room(only_here, options.secret_file.as_deref(), path)?;
    let secret_file =
        secret.as_ref().map(|_| options.secret_file.clone().unwrap_or_else(|| secret::file_in(path)));
    Ok(RelayFiles { directory, certificates, records, secret, secret_file })
}

/// Serves the API, the page and the members' WebSocket, and starts renewing the certificate.
fn serve(
    listener: TcpListener,
    state: AppState,
    hub: Arc<Hub>,
    public_url: Option<PublicUrl>,
    certificates: Option<Certificates>,
) -> Server {
    let name = match public_url.as_ref().and_then(PublicUrl::host) {
        Some(Host::Domain(name)) => name,
        _ => os::local_name(),
    };
    let admission = Arc::new(Admission { has_secret: state.token.is_some(), public_url });
    let router = http::router(state).merge(crate::socket::router(hub));
    let tls = certificates.as_ref().map(|it| with_tls(it, name, router.clone()));
    let server = Server::start(listener, Routes { admission, router, tls });
    certificates.into_iter().for_each(Certificates::keep_up);
    server
}

impl RunningRelay {
    /// Shuts down gracefully: transfers leadership, finishes open requests, and returns when all files are closed.
    pub async fn shutdown(mut self) {
        drop(self.memcached_listener);
        // This comes first, because a transfer needs the relay. Without remote members, no node could take over.
        let has_others = self.hub.traffic().connections > self.nodes.len() as u64;
        for node in self.nodes.iter().filter(|_| has_others) {
            node.leave(true).await;
        }
        self.server.finish().await;
        for node in &self.nodes {
            node.shutdown().await;
        }
        self.observer.shutdown().await;
        self.other_rooms.shutdown().await;
        self.hub.shut_down();
        self.server.drain().await;
    }
}

async fn bind(address: SocketAddr, option: &'static str) -> Result<(TcpListener, SocketAddr), HostError> {
    let refused = |source: io::Error| match source.kind() {
        io::ErrorKind::AddrInUse => HostError::AddressInUse { address, option },
        _ => HostError::Listen { address, source },
    };
    listen(address).await.map_err(refused)
}

pub(crate) async fn listen(address: SocketAddr) -> io::Result<(TcpListener, SocketAddr)> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    // On Windows, this option would let other processes bind the same address.
    #[cfg(unix)]
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    // A large backlog, since a whole class may open the page at once. If it overflows, clients wait a second.
    let listener = socket.listen(limits::CONNECTIONS_MAX)?;
    let addr = listener.local_addr()?;
    Ok((listener, addr))
}

/// What the hosted nodes have in common.
struct Hosting {
    hub: Arc<Hub>,
    room: RoomName,
    /// The relay's URL, which every hosted node advertises.
    http: String,
    data: PathBuf,
    domain: u64,
    config: NodeConfig,
}

async fn start_nodes(
    hosting: Hosting,
    count: usize,
    threads: Option<usize>,
) -> Result<(ObserverNode, Vec<NodeHandle>), HostError> {
    let Hosting { hub, room, http, data, domain, config } = hosting;
    let observer = ObserverNode::start_on_demand(ObserverConfig {
        hub: hub.clone(),
        room: room.clone(),
        data: data.join("guest"),
        config: config.clone(),
    })?;
    let threads = if count == 0 { 0 } else { threads.unwrap_or_else(driver::cores).max(1) };
    let pool = Arc::new(ComputePool::new(threads).map_err(StartError::from)?);
    let mut nodes = Vec::with_capacity(count);
    for number in 0..count {
        let launch = Launch {
            directory: DataDirectory::open(&data.join(format!("node-{}", number + 1)))?,
            way: Way::Hosted { hub: hub.clone(), room: room.clone() },
            name: None,
            http: Some(http.clone()),
            domain: Some(domain),
            threads: share(threads, count, number),
            pool: pool.clone(),
            record: None,
            voter: false,
            config: config.clone(),
            observer: false,
        };
        let node = driver::launch(launch).await?;
        event_log::start_hosted(&node, &nodes);
        // Nodes connect in turn, so that one with data claims the room before an empty one founds a new cluster.
        let mut connection = node.connection();
        let _stopped =
            connection.wait_for(|now| *now != Connection::Connecting { trouble: None }).await.is_err();
        nodes.push(node);
    }
    Ok((observer, nodes))
}

/// Divides `threads` evenly among `count` nodes, with at least one for each.
fn share(threads: usize, count: usize, number: usize) -> usize {
    (threads / count + usize::from(number < threads % count)).max(1)
}

/// Plain HTTP gets a redirect to HTTPS, or a page that explains how to trust the relay called `name`.
fn with_tls(certificates: &Certificates, name: String, routes: Router) -> Tls {
    let acceptor = certificates.server_config().into();
    let plain = match (certificates.authority_certificate(), certificates.fingerprint()) {
        (Some(certificate), Some(fingerprint)) => {
            tls_onboarding::router(routes, UntrustedAuthority { certificate, fingerprint, name })
        }
        _ => tls_onboarding::to_tls(routes),
    };
    Tls { acceptor, plain }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpStream;

    #[tokio::test]
    async fn what_was_asked_is_answered_before_the_nodes_stop() {
        let data = tempfile::tempdir().unwrap();
        let relay = start(RelayOptions {
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            nodes: 1,
            data: Some(data.path().to_owned()),
            room: RoomName::default(),
            secret_file: None,
            new_secret: false,
            public_url: None,
            tls: None,
            memcached: None,
            chaos: false,
            domain: None,
            threads: Some(1),
            config: NodeConfig::default(),
        });
        let relay = relay.await.unwrap();
        let mut client = TcpStream::connect(relay.addr).await.unwrap();
        let head = "PUT /api/v1/rooms/lobby/kv/k HTTP/1.1\r\nhost: localhost\r\ncontent-length: 5\r\nexpect: 100-continue\r\n\r\n";
        client.write_all(head.as_bytes()).await.unwrap();
        let mut go_on = [0; b"HTTP/1.1 100 Continue\r\n\r\n".len()];
        client.read_exact(&mut go_on).await.unwrap();
        let rest = async {
            client.write_all(b"value").await.unwrap();
            let mut answer = String::new();
            client.read_to_string(&mut answer).await.unwrap();
            answer
        };
        let ((), answer) = tokio::join!(relay.shutdown(), rest);
        assert!(answer.starts_with("HTTP/1.1 201 "), "{answer}");
    }

    #[test]
    fn threads_are_shared_out_and_nobody_goes_without() {
        let shares =
            |threads, count| (0..count).map(|number| share(threads, count, number)).collect::<Vec<_>>();
        assert_eq!(shares(8, 3), [3, 3, 2]);
        assert_eq!(shares(2, 3), [1, 1, 1]);
    }
}
