//! The node that answers HTTP requests in a room where the relay hosts no nodes: an observer. It joins the room's cluster, but stores no
//! copies, counts nothing and never votes.

use crate::driver::{
    self, ComputePool, Connection, DataDirectory, DataError, Launch, NodeEnd, NodeHandle, StartError, Way,
};
use base::ids::RoomName;
use node::NodeConfig;
use node::api::TroubleCode;
use node::wire::session::Refusal;
use relay::broker::hub::Hub;
use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::task::AbortHandle;
use tokio::time::timeout;

const LOG: &str = "relay::server::observer";

/// Between a failure and the next start.
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// After this time, the observer answers even if it could not join: its answers then say why.
const JOIN_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a request waits for the node to start.
const START_TIMEOUT: Duration = Duration::from_secs(5);

/// The observer of a room. It starts with the first request, and then runs until it is shut down. Clones share it.
#[derive(Clone, Debug)]
pub struct OnDemandNode {
    hub: Arc<Hub>,
    room: RoomName,
    /// Notified by each request that needs the node.
    wanted: Arc<Notify>,
    /// `None` while it does not run.
    node: watch::Receiver<Option<NodeHandle>>,
    task: AbortHandle,
}

struct ObserverConfig {
    hub: Arc<Hub>,
    room: RoomName,
    data: PathBuf,
    config: NodeConfig,
}

impl OnDemandNode {
    /// Creates the node's directory at once, since the disk may be full when the first request arrives.
    pub(crate) fn new(
        hub: Arc<Hub>,
        room: RoomName,
        data: PathBuf,
        config: NodeConfig,
    ) -> Result<OnDemandNode, DataError> {
        drop(DataDirectory::open(&data)?);
        let config = ObserverConfig { hub: hub.clone(), room: room.clone(), data, config };
        let ((sender, node), wanted) = (watch::channel(None), Arc::new(Notify::new()));
        let first_request = wanted.clone();
        let task = tokio::spawn(async move {
            first_request.notified().await;
            while let Err(error) = config.run(&sender).await {
                tracing::error!(target: LOG, %error, "the node that answers requests here has stopped; it starts again in 10 seconds");
                tokio::time::sleep(RETRY_DELAY).await;
            }
        });
        Ok(OnDemandNode { hub, room, wanted, node, task: task.abort_handle() })
    }

    /// Starts the node if necessary. `None` if the room has no cluster yet, or the node does not start in time.
    pub async fn node(&self) -> Option<NodeHandle> {
        if !self.hub.is_founded(&self.room) {
            return None;
        }
        self.wanted.notify_one();
        let mut node = self.node.clone();
        let time_max = self.hub.timeout_scale().of(START_TIMEOUT);
        let started = timeout(time_max, node.wait_for(Option::is_some)).await.ok()?.ok()?;
        started.clone()
    }

    pub(crate) async fn shutdown(self) {
        self.task.abort();
        let node = self.node.borrow().clone();
        if let Some(node) = node {
            node.shutdown().await;
        }
    }
}

/// Waits until the node has joined and caught up, or until it can say why not.
async fn wait_until_joined(node: &NodeHandle) {
    use TroubleCode::{CatchingUp, Installing, NotConnected, NotLetIn};
    let is_joining = |code| matches!(code, NotConnected | NotLetIn | CatchingUp | Installing);
    let known = async {
        let mut connection = node.connection();
        let _gone = connection.wait_for(|now| *now == Connection::Connected).await.is_err();
        while node.cluster().await.is_ok_and(|view| view.trouble_code.is_some_and(is_joining)) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let _joined = timeout(node.timeout_scale.of(JOIN_TIMEOUT), known).await;
}

/// The relay cuts an observer off when its cluster has ended, and what it knows is then no longer the room's.
async fn until_cut_off(node: &NodeHandle) {
    let mut connection = node.connection();
    for is_connected in [true, false] {
        if connection.wait_for(|now| (*now == Connection::Connected) == is_connected).await.is_err() {
            return std::future::pending().await;
        }
    }
}

impl ObserverConfig {
    /// Starts a new node whenever the room gets another cluster.
    async fn run(
        &self,
        running: &watch::Sender<Option<NodeHandle>>,
    ) -> Result<(), Box<dyn Error + Send + Sync>> {
        loop {
            self.hub.until_founded(&self.room).await;
            let node = self.launch().await?;
            tokio::select! {
                () = wait_until_joined(&node) => {}
                _ = node.ended() => {}
            }
            running.send_replace(Some(node.clone()));
            let end = tokio::select! {
                biased;
                end = node.ended() => Some(end),
                () = until_cut_off(&node) => None,
            };
            running.send_replace(None);
            match end {
                None => drop(node.shutdown().await),
                // The next one joins the room's cluster.
                Some(NodeEnd::Refused(Refusal::OtherCluster { .. })) => {}
                Some(NodeEnd::ShutDown) => return Ok(()),
                Some(end) => return Err(end.into()),
            }
        }
    }

    async fn launch(&self) -> Result<NodeHandle, StartError> {
        let way = Way::Hosted { hub: self.hub.clone(), room: self.room.clone() };
        driver::launch(Launch {
            directory: DataDirectory::open(&self.data)?,
            way,
            name: Some("relay".to_owned()),
            http: None,
            domain: None,
            threads: 1,
            pool: Arc::new(ComputePool::new(1)?),
            record: None,
            voter: false,
            config: self.config.clone(),
            observer: true,
        })
        .await
    }
}
