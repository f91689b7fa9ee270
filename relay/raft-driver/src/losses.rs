//! How a transport tells its member about lost messages.

use parking_lot::Mutex;
use raft::NodeId;
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::Notify;

/// Takes a [`Transport`](crate::Transport)'s reports of lost messages. Clones report to the same member.
#[derive(Clone, Debug, Default)]
pub struct Losses(Arc<(Mutex<BTreeSet<NodeId>>, Notify)>);

impl Losses {
    /// Reports that messages to or from `peer` were lost, so that the member repeats them at once.
    ///
    /// Call it when new messages can get through: after a reconnection, or once a queue that has overflowed is empty.
    pub fn report(&self, peer: NodeId) {
        let (peers, changed) = &*self.0;
        peers.lock().insert(peer);
        changed.notify_one();
    }

    /// Waits for a report. It is cancel-safe.
    pub async fn next(&self) -> NodeId {
        let (peers, changed) = &*self.0;
        loop {
            if let Some(peer) = peers.lock().pop_first() {
                return peer;
            }
            changed.notified().await;
        }
    }
}
