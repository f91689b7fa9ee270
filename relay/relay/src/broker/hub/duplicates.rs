//! A second connection with the identity of a connected member. Either the member's old connection is dead, and nobody has noticed
//! yet, or somebody has started a copy of its data folder. The relay answers once it knows which.

use super::{Attachment, Hub};
use crate::broker::mailbox::lock;
use crate::broker::{Admitted, ConnectionId};
use base::ids::RoomName;
use base::limits;
use node::wire::session::Refusal;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use tokio::sync::oneshot;
use tokio::time::sleep;

/// Connections of which somebody wants to know whether they are alive.
#[derive(Debug, Default)]
pub(super) struct Doubts {
    /// Messages come often, and doubts hardly ever.
    count: AtomicUsize,
    waiting: Mutex<Vec<(ConnectionId, oneshot::Sender<()>)>>,
}

impl Doubts {
    /// Resolves with the next sign of life, or with an error when the connection ends.
    fn next_sign_of_life(&self, connection: ConnectionId) -> oneshot::Receiver<()> {
        let (sender, receiver) = oneshot::channel();
        let mut waiting = lock(&self.waiting);
        waiting.push((connection, sender));
        self.count.store(waiting.len(), Ordering::Release);
        receiver
    }

    pub fn heard(&self, connection: ConnectionId) {
        for sender in self.take(connection) {
            // Whoever asked may have gone.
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
        let mut waiting = lock(&self.waiting);
        let taken = waiting.extract_if(.., |(doubted, _)| *doubted == connection);
        let senders = taken.map(|(_, sender)| sender).collect();
        self.count.store(waiting.len(), Ordering::Release);
        senders
    }
}

impl Hub {
    /// Lets a node in, unless a process with the same identity is connected and alive. This takes up to
    /// [`limits::SILENCE_MAX`], after which a dead connection has ended.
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

    /// One sign is not enough: a process that has just ended may have left some behind, before the end of its connection.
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
