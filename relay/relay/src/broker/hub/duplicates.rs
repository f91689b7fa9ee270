//! Pending liveness checks. If a second connection has the identity of a connected member, either the old connection is
//! dead, or the new node runs on a copy of the member's data folder. The relay answers once it knows which.

use super::{Attachment, Hub};
use crate::broker::{Admitted, ConnectionId};
use base::ids::RoomName;
use base::limits;
use node::wire::session::Refusal;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::oneshot;
use tokio::time::sleep;

#[derive(Debug, Default)]
pub(super) struct Doubts {
    /// The length of `waiting`. Checks are rare, so most messages can skip the lock.
    count: AtomicUsize,
    waiting: Mutex<Vec<(ConnectionId, oneshot::Sender<()>)>>,
}

impl Doubts {
    /// Resolves on the connection's next message, or with an error when it closes.
    fn next_sign_of_life(&self, connection: ConnectionId) -> oneshot::Receiver<()> {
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
        let taken = waiting.extract_if(.., |(doubted, _)| *doubted == connection);
        let senders = taken.map(|(_, sender)| sender).collect();
        self.count.store(waiting.len(), Ordering::Release);
        senders
    }
}

impl Hub {
    /// Admits a node, unless a live process with the same identity is connected. This takes up to
    /// [`limits::SILENCE_MAX`], after which a dead connection has timed out.
    pub async fn attach_once(
        self: &Arc<Hub>,
        room: &RoomName,
        admitted: Admitted,
    ) -> Result<Attachment, Refusal> {
        loop {
            match self.attach(room, admitted.clone()) {
                Err(Refusal::AlreadyConnected) => {}
                attached => return attached,
            }
            let Some((connection, name)) = self.broker().seat_of(room, admitted.node) else { continue };
            if self.is_alive(connection).await {
                return Err(Refusal::InUse { name });
            }
        }
    }

    /// Waits for two messages, since one may still have been in flight from a process that has just exited.
    async fn is_alive(&self, connection: ConnectionId) -> bool {
        for _ in 0..2 {
            let sign = self.doubts.next_sign_of_life(connection);
            if !self.broker().is_connected(connection) || sign.await.is_err() {
                return false;
            }
            sleep(limits::KEEP_ALIVE_INTERVAL / 2).await;
        }
        self.broker().is_connected(connection)
    }
}
