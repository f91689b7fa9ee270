//! Starts and stops a relay with its hosted nodes. They share one process, one address and one data directory.

mod files;
mod settings;

pub use crate::room_host::RoomLimits;
pub use crate::secret::{OwnUser, SecretError};

use crate::driver::{self, DataDirectory, DataError, NodeHandle, StartError};
use crate::http::origin::{Admission, Audience, PublicUrl};
use crate::http::tls_onboarding;
use crate::http::{self, AppState, OpenUploads};
use crate::listener::{Routes, Server, Tls};
use crate::memcached;
use crate::mesh::{self, Mesh, MeshOptions};
use crate::room_host::{self, Hosting, RoomHost};
use crate::secret::Secrets;
use axum::Router;
use base::ids::{ClusterId, RoomName};
use base::limits;
use files::RelayFiles;
use futures_util::future::OptionFuture;
use node::NodeConfig;
use node::wire::fragment::{Fingerprint, Pass};
use relay::broker::faults::Chaos;
use relay::broker::hub::Hub;
use relay::broker::rooms::RoomRecordsError;
use relay::broker::{Gate, RelayState};
use relay::entrance::{Entrance, Origin, origin};
use relay::os;
use relay::tls::{self, Certificates, TlsError};
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinHandle;
use url::Host;

const LOG: &str = "relay::server::relay";

#[derive(Clone, Debug)]
pub struct RelayOptions {
    pub listen: SocketAddr,
    pub join: Join,
    /// Nodes hosted in this process. `None`: three, or one if there are other relays.
    pub nodes: Option<usize>,
    /// `None`: a directory for this port in the user's data directory.
    pub data: Option<PathBuf>,
    /// The room of the hosted nodes and of the link.
    pub room: RoomName,
    /// A file with the room's secret. `None`: the relay generates and saves one.
    pub secret_file: Option<PathBuf>,
    /// Replaces the secret, also in `secret_file`, which revokes all existing links.
    pub new_secret: bool,
    /// The relay's URL behind a proxy or forwarded port. Its own user then needs the secret too.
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
    pub room_limits: RoomLimits,
}

/// The other relays, from the link in `--join`. The default is none.
#[derive(Clone, Default)]
pub struct Join {
    /// `http://HOST:PORT`. They may include this relay.
    pub origins: Vec<String>,
    pub secret: Option<String>,
    pub authority: Option<Fingerprint>,
}

/// Omits the secret.
impl std::fmt::Debug for Join {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Join").field("origins", &self.origins).finish_non_exhaustive()
    }
}

/// Runs until [`RunningRelay::shutdown`].
#[derive(Debug)]
pub struct RunningRelay {
    pub addr: SocketAddr,
    /// The link to the room, with the secret unless the relay's own user needs none.
    pub link: String,
    /// The links for this machine's other addresses.
    pub other_links: Vec<String>,
    /// The teacher's link to the lab of the room, with `--chaos`.
    pub lab_link: Option<String>,
    /// The file with the secret that the link has.
    pub secret_file: Option<PathBuf>,
    pub own_user: OwnUser,
    pub nodes: Vec<NodeHandle>,
    pub has_tls: bool,
    /// The address for memcached clients.
    pub memcached: Option<SocketAddr>,
    memcached_listener: Option<memcached::Listener>,
    rooms: Arc<RoomHost>,
    hub: Arc<Hub>,
    room: RoomName,
    mesh_task: JoinHandle<()>,
    server: Server,
    _directory: DataDirectory,
}

#[derive(Debug, thiserror::Error)]
pub enum HostError {
    #[error(
        "{address} is in use: stop the program that uses it, such as `wordraft open`, or choose another address with {option}"
    )]
    AddressInUse { address: SocketAddr, option: &'static str },
    #[error("--memcached needs a node to answer: leave --nodes 0 out")]
    MemcachedNeedsNode,
    #[error("--join needs the room's secret: use the whole link, with the part after #, or --secret-file")]
    JoinNeedsSecret,
    #[error("cannot listen on {address}: {source}")]
    Listen { address: SocketAddr, source: io::Error },
    #[error("{} cannot be read ({source}): repair it, or delete it, which loses no text", path.display())]
    KeptRooms { path: PathBuf, source: io::Error },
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
    if options.memcached.is_some() && options.nodes == Some(0) {
        return Err(HostError::MemcachedNeedsNode);
    }
    let (listener, addr) = bind(options.listen, "--listen").await?;
    let for_memcached = OptionFuture::from(options.memcached.map(|address| bind(address, "--memcached")));
    let for_memcached = for_memcached.await.transpose()?;
    let data = options.data.clone().map_or_else(|| default_folder(addr.port()), Ok)?;
    let files = files::open(&data, &options).await?;
    let mesh = mesh_options(&options, &files, addr);
    let RelayFiles { directory, identity, certificates, records, secrets, nodes } = files;
    let RelayOptions { listen, join, room, public_url, config, .. } = options;
    let (token, scheme, domain, has_tls) =
        (secrets.token(), mesh.scheme, mesh.machine, certificates.is_some());
    let chaos = options.chaos.then(|| Arc::new(Chaos::new(os::random_bytes()).capturing(room.clone())));
    let gate = Gate::new(token.clone(), mesh::id_of(&identity));
    let scale = config.timeout_scale();
    let hub = Hub::new(records, gate, chaos.clone(), listen.port() != 0, join.origins, room.clone(), scale);
    restore_revocations(&hub, &data)?;

    let (place, http) = origins(public_url.as_ref(), scheme, addr);
    let hosting = Hosting::new(http, domain, options.threads, config, nodes.is_empty())?;
    let rooms = RoomHost::open(hub.clone(), room.clone(), data.clone(), options.room_limits, hosting)
        .map_err(|source| HostError::KeptRooms { path: room_host::files::of_index(&data), source })?;
    let mesh = Mesh::new(mesh, hub.clone(), rooms.clone());
    let nodes = rooms.start(&nodes).await?;

    let authority = certificates.as_ref().and_then(Certificates::fingerprint);
    let entrance = Entrance { place, room: room.clone(), authority };
    let pass = (!secrets.admits_own_user()).then(|| Pass::Secret(secrets.key().to_owned()));
    let mut other_links = entrance.links(pass.as_ref());
    let link = other_links.remove(0);
    let lab_link =
        chaos.as_ref().map(|_| crate::http::lab::teachers_link(&link, pass.as_ref().and(Some(&token))));
    let state = AppState {
        nodes: nodes.clone(),
        room: room.clone(),
        rooms: Some(rooms.clone()),
        token: Some(token),
        chaos,
        hub: Some(hub.clone()),
        mesh: Some(mesh.clone()),
        entrance,
        uploads: OpenUploads::open(directory.path().join("uploads"), room.clone()),
        writers: Arc::default(),
    };
    let server = serve(listener, state, &hub, &mesh, &secrets, public_url, certificates);
    let (memcached, memcached_listener) = for_memcached
        .map(|(listener, bound)| (bound, memcached::Listener::start(listener, nodes.clone())))
        .unzip();
    let (version, folder) = (env!("CARGO_PKG_VERSION"), data.display().to_string());
    tracing::info!(target: LOG, %addr, nodes = nodes.len(), %room, version, folder, "the relay is up");
    memcached.inspect(|memcached| tracing::info!(target: LOG, %memcached, "serving memcached clients"));
    Ok(RunningRelay {
        addr,
        link,
        other_links,
        lab_link,
        secret_file: pass.and(secrets.file.clone()),
        own_user: secrets.own_user,
        mesh_task: tokio::spawn(mesh.maintain(nodes.clone())),
        nodes,
        has_tls,
        memcached,
        memcached_listener,
        rooms,
        hub,
        room,
        server,
        _directory: directory,
    })
}

/// A restored backup leaves its revoked links in the data folder.
fn restore_revocations(hub: &Arc<Hub>, data: &Path) -> Result<(), HostError> {
    let restored = room_host::files::read_revocations(data)
        .map_err(|source| HostError::KeptRooms { path: room_host::files::of_revocations(data), source })?;
    hub.import_revocations(restored);
    Ok(())
}

fn default_folder(port: u16) -> Result<PathBuf, DataError> {
    Ok(driver::user_directory()?.join(format!("relay-{port}")))
}

/// What an earlier relay has left in the default folder for its port.
#[derive(Debug, Default)]
pub struct Saved {
    pub folder: Option<PathBuf>,
    pub secret_file: Option<PathBuf>,
    /// `None` if it has no nodes.
    pub nodes: Option<usize>,
}

impl Saved {
    pub fn for_port(port: u16) -> Saved {
        let Ok(data) = default_folder(port) else { return Saved::default() };
        Saved {
            secret_file: Some(crate::secret::file_in(&data.join("relay"))).filter(|file| file.exists()),
            nodes: Some(files::existing_nodes(&data)).filter(|nodes| *nodes > 0),
            folder: Some(data),
        }
    }
}

/// Where the relay is reached, and the best URL for it.
fn origins(public_url: Option<&PublicUrl>, scheme: &'static str, addr: SocketAddr) -> (Origin, String) {
    match public_url {
        Some(url) => (Origin::Known(url.as_str().to_owned()), url.as_str().to_owned()),
        None => (Origin::Here { scheme, listen: addr }, origin(scheme, addr)),
    }
}

fn mesh_options(options: &RelayOptions, files: &RelayFiles, listen: SocketAddr) -> MeshOptions {
    let authority = files.certificates.as_ref().and_then(Certificates::authority);
    let has_public_certificate = files.certificates.is_some() && authority.is_none();
    MeshOptions {
        identity: files.identity.clone(),
        room: options.room.clone(),
        secrets: files.secrets.clone(),
        unsafe_settings: settings::check(options, &files.secrets, authority.as_deref()),
        pinned: options.join.authority.or(authority.as_ref().map(|own| own.fingerprint())),
        authority,
        machine: options.domain.unwrap_or_else(|| u64::from_le_bytes(os::random_bytes())),
        join: options.join.origins.clone(),
        scheme: if files.certificates.is_some() { "https" } else { "http" },
        listen,
        public: options.public_url.as_ref().map(|url| url.as_str().to_owned()),
        is_only_public: has_public_certificate || listen.ip().is_loopback(),
    }
}

/// Serves the API, the page and the WebSockets of members and relays, and starts renewing the certificate.
fn serve(
    listener: TcpListener,
    state: AppState,
    hub: &Arc<Hub>,
    mesh: &Arc<Mesh>,
    secrets: &Arc<Secrets>,
    public_url: Option<PublicUrl>,
    certificates: Option<Certificates>,
) -> Server {
    let name = match public_url.as_ref().and_then(PublicUrl::host) {
        Some(Host::Domain(name)) => name,
        _ => os::local_name(),
    };
    let audience = match secrets.own_user {
        OwnUser::NeedsNoSecret => Audience::ThisMachine(secrets.token()),
        OwnUser::FindsSecret | OwnUser::NeedsSecret => Audience::Anyone,
    };
    let admission =
        Arc::new(Admission { audience, public_url, hub: Some(hub.clone()), revoked: hub.revoked_links() });
    let authority = certificates.as_ref().and_then(Certificates::authority);
    let issuer = authority.map(|authority| http::certificate::router(authority, secrets.clone()));
    let sockets = crate::socket::router(hub.clone(), mesh.rooms.clone());
    let common = http::router(state).merge(sockets).merge(issuer.unwrap_or_default());
    let tls = certificates.as_ref().map(|it| with_tls(it, name, common.clone().merge(mesh.router(false))));
    let router = common.merge(mesh.router(tls.is_some()));
    let server = Server::start(listener, Routes { admission, router, tls });
    certificates.into_iter().for_each(Certificates::keep_up);
    server
}

impl RunningRelay {
    /// The cluster in the main room, once it has one.
    pub fn cluster(&self) -> Option<ClusterId> {
        self.hub.cluster_of(&self.room)
    }

    /// Shuts down gracefully: transfers leadership, finishes open requests, and returns when all files are closed.
    pub async fn shutdown(mut self) {
        drop(self.memcached_listener);
        // This comes first, because a transfer needs the relay. Without remote members, no node could take over.
        let is_linked =
            self.hub.mesh_status(&self.room).relays.iter().any(|it| it.state == RelayState::Linked);
        let has_others = is_linked || self.hub.traffic().connections > self.nodes.len() as u64;
        for node in self.nodes.iter().filter(|_| has_others) {
            node.leave(true).await;
        }
        self.server.finish().await;
        self.rooms.shutdown().await;
        self.hub.shut_down();
        self.mesh_task.abort();
        self.server.drain().await;
    }
}

async fn bind(address: SocketAddr, option: &'static str) -> Result<(TcpListener, SocketAddr), HostError> {
    listen(address).await.map_err(|source| match source.kind() {
        io::ErrorKind::AddrInUse => HostError::AddressInUse { address, option },
        _ => HostError::Listen { address, source },
    })
}

pub(crate) async fn listen(address: SocketAddr) -> io::Result<(TcpListener, SocketAddr)> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    os::bind(&socket, address)?;
    // A large backlog, since a whole class may open the page at once. If it overflows, clients wait a second.
    let listener = socket.listen(limits::CONNECTIONS_MAX)?;
    let addr = listener.local_addr()?;
    Ok((listener, addr))
}

/// Plain HTTP gets a redirect to HTTPS, or a page that explains how to trust the relay called `name`.
fn with_tls(certificates: &Certificates, name: String, routes: Router) -> Tls {
    let acceptor = certificates.server_config().into();
    let plain = match certificates.authority() {
        Some(authority) => tls_onboarding::router(routes, &authority, &name),
        None => tls_onboarding::to_tls(routes),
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
    async fn pending_requests_are_answered_before_the_nodes_stop() {
        let data = tempfile::tempdir().unwrap();
        let relay = start(RelayOptions {
            room_limits: RoomLimits::default(),
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            join: Join::default(),
            nodes: Some(1),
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
}
