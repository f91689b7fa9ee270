//! A node that starts with the first request, at a relay without nodes of its own.

use crate::driver::NodeHandle;
use axum::http::HeaderValue;
use base::ids::RoomName;
use relay::broker::hub::Hub;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::timeout;

/// How long a request waits for the node to start.
const START_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug)]
pub struct OnDemandNode {
    pub hub: Arc<Hub>,
    pub room: RoomName,
    /// Notified by each request that needs the node.
    pub wanted: Arc<Notify>,
    /// `None` while it does not run.
    pub node: watch::Receiver<Option<NodeHandle>>,
}

impl OnDemandNode {
    /// The room's cluster, even if none of its members is connected.
    pub fn cluster(&self) -> Option<HeaderValue> {
        HeaderValue::from_str(&self.hub.cluster_of(&self.room)?.to_string()).ok()
    }

    /// Starts the node if necessary. `None` if the room has no cluster yet, or the node does not start in time.
    pub async fn node(&self) -> Option<NodeHandle> {
        if !self.hub.is_founded(&self.room) {
            return None;
        }
        self.wanted.notify_one();
        let mut node = self.node.clone();
        let started = timeout(START_TIMEOUT, node.wait_for(Option::is_some)).await.ok()?.ok()?;
        started.clone()
    }
}
