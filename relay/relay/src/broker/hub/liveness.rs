//! Finds out whether a connection is still alive.

use crate::broker::ConnectionId;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::oneshot;

/// If a second connection has the identity of a connected member, either the old connection is
/// dead, or the new node runs on a copy of the member's data folder. The relay answers once it knows which.
#[derive(Debug, Default)]
pub(super) struct LivenessChecks {
    /// The length of `waiting`. Checks are rare, so most messages can skip the lock.
    count: AtomicUsize,
    waiting: Mutex<Vec<(ConnectionId, oneshot::Sender<()>)>>,
}

impl LivenessChecks {
    /// Resolves on the connection's next message, or with an error when it closes.
    pub fn next_sign_of_life(&self, connection: ConnectionId) -> oneshot::Receiver<()> {
        let (sender, receiver) = oneshot::channel();
        let mut waiting = self.waiting.lock();
        waiting.push((connection, sender));
        self.count.store(waiting.len(), Ordering::Release);
        receiver
    }

    pub fn heard(&self, connection: ConnectionId) {
        for sender in self.take(connection) {
            // The check may have been cancelled.
            let _ = sender.send(());
        }
    }

    pub fn ended(&self, connection: ConnectionId) {
        drop(self.take(connection));
    }

    fn take(&self, connection: ConnectionId) -> Vec<oneshot::Sender<()>> {
        if self.count.load(Ordering::Acquire) == 0 {
            return Vec::new();
        }
        let mut waiting = self.waiting.lock();
        let taken = waiting.extract_if(.., |(checked, _)| *checked == connection);
        let senders = taken.map(|(_, sender)| sender).collect();
        self.count.store(waiting.len(), Ordering::Release);
        senders
    }
}
