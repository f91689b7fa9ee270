//! The native driver: performs the IO of a [`Node`](node::Node), with files, threads, timers and a relay connection.
//!
//! It makes no decisions. Its modules mirror those of the browser's driver and the simulator: [`transport`], `storage`,
//! `clock` and `compute`.

mod clock;
mod compute;
mod data_directory;
mod disk;
mod handle;
pub mod idle;
mod readers;
mod recording;
mod runner;
mod storage;
mod transport;

pub use compute::{ComputePool, RunTask};
pub use data_directory::{DataDirectory, DataError, earlier_folders, has_data_here, user_directory};
pub use handle::{Connection, Measured, NodeEnd, NodeHandle};
pub use recording::{RecordingError, RecordingOptions};
pub(crate) use transport::dial::{Raw, dial};
pub use transport::{RelayAddress, Way};

use base::ids::NodeId;
use base::limits;
use clock::Clock;
use node::program::Program;
use node::recording::Start;
use node::wire::session::{Kind, Profile};
use node::{NodeConfig, NodeError};
use recording::Recording;
use relay::os::{host_name, random_bytes};
use runner::Runner;
use std::path::PathBuf;
use std::sync::Arc;

/// Options for a node that joins a relay over the network.
#[derive(Clone, Debug)]
pub struct NodeOptions {
    pub relay: RelayAddress,
    /// `None`: the first free slot for this room in the user's data directory.
    pub data: Option<PathBuf>,
    /// `None`: the host name.
    pub name: Option<String>,
    /// The advertised URL of this node's HTTP API.
    pub http: Option<String>,
    /// The failure domain: see [`crate::machine::domain`]. `None`: a separate domain.
    pub domain: Option<u64>,
    /// Counting threads; `None`: as many as the machine has cores.
    pub threads: Option<usize>,
    /// Records all of the node's inputs in a file.
    pub record: Option<RecordingOptions>,
    /// The node may vote as soon as it has caught up, even as a sixth or seventh server, which otherwise has a trial period.
    pub voter: bool,
    pub config: NodeConfig,
}

/// Everything needed to start a hosted or remote node.
#[derive(Debug)]
pub struct Launch {
    pub directory: DataDirectory,
    pub way: Way,
    pub name: Option<String>,
    pub http: Option<String>,
    /// The failure domain. `None`: a separate domain.
    pub domain: Option<u64>,
    /// This node's share of the pool.
    pub threads: usize,
    pub pool: Arc<ComputePool>,
    pub record: Option<RecordingOptions>,
    /// An operator wants it to vote.
    pub voter: bool,
    pub config: NodeConfig,
    /// It only answers clients.
    pub observer: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error(transparent)]
    Data(#[from] DataError),
    #[error("the node's data cannot be used: {0}")]
    Node(#[from] NodeError),
    #[error("the name has more than {} bytes: choose a shorter one", limits::MEMBER_NAME_BYTES_MAX)]
    NameTooLong,
    #[error("the name has control characters in it: choose one without")]
    NameUnprintable,
    #[error(transparent)]
    Recording(#[from] RecordingError),
    #[error("a thread cannot be started: {0}")]
    Thread(#[from] std::io::Error),
}

/// Starts a node that joins a relay over the network. It connects in the background: see [`NodeHandle::connection`].
pub async fn start_node(options: NodeOptions) -> Result<NodeHandle, StartError> {
    let NodeOptions { relay, data, name, http, domain, threads, record, voter, config } = options;
    let directory = match data {
        Some(path) => DataDirectory::open(&path)?,
        None => DataDirectory::open_free_slot(&relay)?,
    };
    let threads = threads.unwrap_or_else(cores).max(1);
    let pool = Arc::new(ComputePool::new(threads)?);
    let (way, observer) = (Way::Remote(relay), false);
    launch(Launch { directory, way, name, http, domain, threads, pool, record, voter, config, observer })
        .await
}

/// Opens a node's stores and starts it.
pub async fn launch(launch: Launch) -> Result<NodeHandle, StartError> {
    launch_with(launch, |_| ()).await
}

/// Like [`launch`]. The node handles the request that `prepare` sends before any message of a peer.
pub(crate) async fn launch_with(launch: Launch, prepare: fn(&NodeHandle)) -> Result<NodeHandle, StartError> {
    if launch.name.as_ref().is_some_and(|name| name.len() > limits::MEMBER_NAME_BYTES_MAX) {
        return Err(StartError::NameTooLong);
    }
    if launch.name.as_ref().is_some_and(|name| name.chars().any(char::is_control)) {
        return Err(StartError::NameUnprintable);
    }
    // Opening reads and checks whole files.
    tokio::task::spawn_blocking(move || open(launch, prepare)).await.map_err(std::io::Error::other)?
}

fn open(launch: Launch, prepare: fn(&NodeHandle)) -> Result<NodeHandle, StartError> {
    let Launch { directory, way, name, http, domain, threads, pool, record, voter, config, observer } =
        launch;
    let (completions, completed) = tokio::sync::mpsc::unbounded_channel();
    let (succession, folder) = (idle::succession(&directory)?, directory.path().to_owned());
    let (identity, stored, storage) = storage::open(directory, observer, completions)?;
    let me = identity.id();
    let profile = Profile {
        http,
        threads: u16::try_from(threads).unwrap_or(u16::MAX),
        domain: domain.unwrap_or_else(|| domain_of(me)),
        observer,
        program: Program::up_to(config.level_max),
        host: host_name(),
        permission: way.permission(),
        eligibility: way.eligibility(voter),
        ..Profile::new(name.unwrap_or_else(host_name), Kind::Server)
    };
    let clock = Clock::start();
    let claim = transport::claim(stored.cluster, succession);
    let (seed, at) = (random_bytes(), clock.now());
    let scale = config.timeout_scale();
    let start = Start { me, profile, config, stored, seed, at };
    let recording = record.map(|options| Recording::begin(options, &start)).transpose()?;
    let node = start.node()?;
    tokio::spawn(disk::report_free_space(storage.meter.clone(), storage.completions.clone()));
    let transport = transport::start(way, identity, folder, node.introduction().clone(), claim, scale);
    let (runner, handle) = Runner::new(node, recording, clock, storage, transport, pool, completed);
    prepare(&handle);
    tokio::spawn(runner.run());
    tokio::spawn(crate::service::keep_tables_tidy(handle.clone()));
    Ok(handle)
}

/// A failure domain that no other node shares.
fn domain_of(node: NodeId) -> u64 {
    let mut bytes = [0; 8];
    bytes.copy_from_slice(&node.as_bytes()[..8]);
    u64::from_le_bytes(bytes)
}

/// The default number of counting threads.
pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}
