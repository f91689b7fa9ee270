//! Relays and nodes in the test's own process.

use base::ids::RoomName;
use base::time::TimeoutScale;
use node::NodeConfig;
use server::driver::{ComputePool, DataDirectory, Launch, NodeHandle, RelayAddress, RunTask, Way, launch};
use server::host::{self, RelayOptions, RunningRelay};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use testkit::{reserve_port, until};

/// Longer than anything here takes on a busy machine: a test that waits for so long has failed.
pub const TIMEOUT: Duration = Duration::from_secs(60);

pub struct TestRelay {
    pub relay: RunningRelay,
    pub directory: TempDir,
}

impl TestRelay {
    pub async fn start(nodes: usize) -> TestRelay {
        TestRelay::start_with(nodes, |_, _| ()).await
    }

    /// `adjust` may change the options before the start. Its nodes have reached their final level when this returns.
    pub async fn start_with(nodes: usize, adjust: impl FnOnce(&mut RelayOptions, &Path)) -> TestRelay {
        let directory = tempfile::tempdir().unwrap();
        let mut options = options(nodes, directory.path());
        adjust(&mut options, directory.path());
        let level = options.config.level_max;
        let relay = host::start(options).await.unwrap();
        for node in &relay.nodes {
            until("the final level", TIMEOUT, async || match node.cluster().await.map(|view| view.level) {
                Ok(reached) if reached == level => Ok(()),
                other => Err(other),
            })
            .await;
        }
        TestRelay { relay, directory }
    }

    pub fn address(&self) -> RelayAddress {
        address(&format!("http://{}", self.relay.addr))
    }
}

/// The room `lobby` of a relay that needs no secret from its own user.
pub fn address(origin: &str) -> RelayAddress {
    RelayAddress {
        origin: origin.to_owned(),
        others: Vec::new(),
        room: RoomName::default(),
        token: None,
        authority: None,
    }
}

/// A server that runs its tasks with `run_task`, which can hold or falsify a count.
pub async fn member(relay: RelayAddress, config: NodeConfig, run_task: RunTask) -> (NodeHandle, TempDir) {
    let data = tempfile::tempdir().unwrap();
    let node = launch(Launch {
        directory: DataDirectory::open(data.path()).unwrap(),
        way: Way::Remote(relay),
        name: None,
        http: None,
        domain: None,
        threads: 2,
        pool: Arc::new(ComputePool::with(2, run_task).unwrap()),
        record: None,
        voter: true,
        config,
        observer: false,
    });
    (node.await.unwrap(), data)
}

pub fn config() -> NodeConfig {
    NodeConfig::with_timeout_scale(TimeoutScale::new(testkit::timeout_scale()).expect("it is in range"))
}

pub fn options(nodes: usize, directory: &Path) -> RelayOptions {
    testkit::os::allow_open_files();
    RelayOptions {
        room_limits: Default::default(),
        // Another socket could take an ephemeral port while a relay restarts.
        listen: ([127, 0, 0, 1], reserve_port()).into(),
        join: Default::default(),
        nodes: Some(nodes),
        data: Some(directory.to_owned()),
        room: RoomName::default(),
        secret_file: None,
        new_secret: false,
        public_url: None,
        tls: None,
        memcached: None,
        chaos: false,
        domain: None,
        threads: Some(2),
        config: config(),
    }
}
