//! Drives the [`Broker`]: adds a lock, timers, a mailbox for each connection, and the room records on disk.

use crate::broker::faults::{Chaos, Fate};
use crate::broker::mailbox::Mailbox;
use crate::broker::rooms::RoomRecords;
use crate::broker::{
    Admitted, Broker, ConnectionId, Gate, Link, Offered, TakeoverCandidate, Traffic, Unreserved,
};
use base::ids::{ClusterId, NodeId, RoomName};
use base::limits;
use node::wire::cutter::Cutter;
use node::wire::session::{Class, ClientFrame, Frame, Kind, Refusal, RelayFrame};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, oneshot};
use tokio::time::Instant;

const LOG: &str = "relay::broker::hub";

/// How long an in-memory cluster waits for members whose machines may be suspended.
const SLEEP_MAX: Duration = Duration::from_secs(5 * 60);

/// How long a restarted relay waits for members to reconnect. A page normally takes seconds, but a browser in
/// power-saving mode may wake it only once a minute.
const RETURN_MAX: Duration = Duration::from_secs(60);

/// How long a relay without records waits before it reserves a room. If it replaces a lost relay, all former members
/// have tried to reconnect by then.
const RESERVATION_DELAY: Duration = limits::RECONNECT_PAUSE_MAX.saturating_add(Duration::from_millis(500));

/// How long to collect takeover candidates after the first one. Each repeats its request every 5 s.
const CANDIDATES_WAIT: Duration = Duration::from_secs(6);

/// The state of one relay, shared by its sockets and its hosted nodes.
#[derive(Debug)]
pub struct Hub {
    broker: Mutex<Broker<Mailbox<RelayFrame>>>,
    records: Mutex<RoomRecords>,
    gate: Gate,
    chaos: Option<Arc<Chaos>>,
    /// The memory budget for frames delayed by a slow link, in KiB.
    late: Arc<Semaphore>,
    /// Notified when a room may have been founded.
    founded: Notify,
    liveness: LivenessChecks,
    claims: Claims,
    reserves_from: Instant,
}

/// An admitted node's connection to its room. Dropping it leaves the room.
#[derive(Debug)]
pub struct Attachment {
    hub: Arc<Hub>,
    room: RoomName,
    node: NodeId,
    /// The node's name when it connected.
    name: String,
    connection: ConnectionId,
    mailbox: Mailbox<RelayFrame>,
}

impl Link for Mailbox<RelayFrame> {
    fn offer(&self, class: Class, frame: RelayFrame) -> Offered {
        let bytes = match &frame {
            RelayFrame::Deliver { frame, .. } => frame.bytes(),
            _ => 0,
        };
        self.put(class, bytes, frame)
    }

    fn cut(&self, reason: Refusal) {
        Mailbox::cut(self, reason);
    }
}

impl Hub {
    /// `is_known`: the relay has a fixed address, so members that it has no record of may reconnect.
    pub fn new(mut records: RoomRecords, gate: Gate, chaos: Option<Arc<Chaos>>, is_known: bool) -> Arc<Hub> {
        let wait = if is_known && records.are_empty() { RESERVATION_DELAY } else { Duration::ZERO };
        let in_memory = records.take_in_memory();
        let is_awaited = !in_memory.is_empty();
        let mut broker = Broker::new(records.all(), in_memory);
        broker.remember_unused(records.take_unused());
        let broker = Mutex::new(broker);
        let late = Arc::new(Semaphore::new(limits::DELAYED_KIBIBYTES_MAX));
        let records = Mutex::new(records);
        let (founded, reserves_from) = (Notify::new(), Instant::now() + wait);
        let (liveness, claims) = (LivenessChecks::default(), Claims::default());
        let hub =
            Arc::new(Hub { broker, records, gate, chaos, late, founded, liveness, claims, reserves_from });
        if is_awaited {
            let hub = hub.clone();
            tokio::spawn(async move {
                tokio::time::sleep(RETURN_MAX).await;
                hub.broker().stop_waiting();
                hub.persist_in_memory();
            });
        }
        hub
    }

    pub fn gate(&self) -> &Gate {
        &self.gate
    }

    /// Admits a node that has been authenticated, or that this process hosts.
    pub fn attach(self: &Arc<Hub>, room: &RoomName, admitted: Admitted) -> Result<Attachment, Refusal> {
        let mailbox = Mailbox::default();
        let Admitted { node, claim, profile } = admitted;
        let (name, kind) = (profile.name.clone(), profile.kind);
        let settles = || self.broker().settles(room, node, &claim, &profile);
        // The records stay locked while the room changes owner, so that they agree with the broker.
        let mut records = settles().map(|_| self.records.lock());
        if let (Some(records), Some(cluster)) = (&mut records, settles()) {
            record(records, room.clone(), cluster)?;
        }
        let takes_over = self.broker().takes_over(room, node, &claim, &profile);
        let admitted = self.broker().admit(room, node, claim, profile, mailbox.clone());
        if matches!(admitted, Err(Refusal::Outnumbered { .. })) && kind == Kind::Server {
            self.claims.ask(room);
        }
        let connection = admitted?;
        drop(records);
        if let Some(cluster) = takes_over {
            tracing::warn!(target: LOG, %room, %cluster, "the previous cluster has reclaimed the room: the new one had stored nothing");
        }
        self.persist_in_memory();
        self.founded.notify_waiters();
        tracing::info!(target: LOG, %room, %node, name, %kind, "connected");
        let attachment =
            Attachment { hub: self.clone(), room: room.clone(), node, name, connection, mailbox };
        attachment.reserve_for_earlier_program()?;
        Ok(attachment)
    }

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
            let sign = self.liveness.next_sign_of_life(connection);
            if !self.broker().is_connected(connection) || sign.await.is_err() {
                return false;
            }
            tokio::time::sleep(limits::KEEP_ALIVE_INTERVAL / 2).await;
        }
        self.broker().is_connected(connection)
    }

    /// Durably reserves the room for this connection's cluster, which stores nothing until then.
    fn reserve(&self, room: &RoomName, connection: ConnectionId) -> Result<(), Refusal> {
        let mut records = self.records.lock();
        let Some(unreserved) = self.broker().unreserved(connection) else { return Ok(()) };
        let Unreserved { cluster, is_on_disk } = unreserved;
        if is_on_disk {
            record(&mut records, room.clone(), cluster)?;
        }
        let unused: Vec<ClusterId> = self.broker().unused().filter(|unused| *unused != cluster).collect();
        records.write_unused(&unused).map_err(|error| not_recorded(room, &error))?;
        self.broker().reserve(connection, unreserved);
        drop(records);
        self.persist_in_memory();
        Ok(())
    }

    pub fn traffic(&self) -> Traffic {
        self.broker().traffic()
    }

    pub fn cluster_of(&self, room: &RoomName) -> Option<ClusterId> {
        self.broker().cluster_of(room)
    }

    pub fn is_founded(&self, room: &RoomName) -> bool {
        self.broker().is_founded(room)
    }

    pub fn has_members(&self, room: &RoomName) -> bool {
        self.broker().has_members(room)
    }

    pub fn has_first_release(&self, room: &RoomName) -> bool {
        self.broker().has_first_release(room)
    }

    /// Whether servers of an earlier cluster wait for the room, so that nothing can be stored there yet.
    pub fn is_claimed(&self, room: &RoomName) -> bool {
        self.claims.is_claimed(room)
    }

    /// Waits until the room has a cluster.
    pub async fn until_founded(&self, room: &RoomName) {
        loop {
            let mut founded = pin!(self.founded.notified());
            founded.as_mut().enable();
            if self.is_founded(room) {
                return;
            }
            founded.await;
        }
    }

    /// Ends every connection.
    pub fn shut_down(&self) {
        self.broker().shut_down();
    }

    /// Persists the rooms of in-memory clusters, whose members may outlive this process.
    fn persist_in_memory(&self) {
        // Most joins and leaves change nothing, and need not wait for the disk.
        if self.broker().is_recorded() {
            return;
        }
        let records = self.records.lock();
        let Some(in_memory) = self.broker().in_memory() else { return };
        if let Err(error) = records.write_in_memory(&in_memory) {
            self.broker().not_recorded();
            tracing::warn!(target: LOG, %error, "cannot save the rooms of in-memory clusters: a restart would lose them");
        }
    }

    /// Gives a room whose cluster is lost to the candidate with the most recent log.
    fn decide_takeover(&self, room: &RoomName) {
        let Some((cluster, by)) = self.broker().decide_takeover(room) else { return };
        self.persist_in_memory();
        self.broker().announce_takeover(room, cluster, by);
        tracing::warn!(target: LOG, %room, %by, %cluster, "most voters are permanently lost: this member takes over with a new cluster");
    }

    fn broker(&self) -> MutexGuard<'_, Broker<Mailbox<RelayFrame>>> {
        self.broker.lock()
    }
}

impl Attachment {
    /// Handles a frame from the node.
    pub fn handle(&self, frame: ClientFrame) -> Result<(), Refusal> {
        match frame {
            ClientFrame::Hello(_) => {
                return Err(Refusal::Protocol { reason: "a second Hello on one connection".to_owned() });
            }
            ClientFrame::Send { to, class, frame } => {
                tracing::trace!(target: LOG, room = %self.room, from = %self.node, %to, ?class, bytes = frame.bytes(), "frame");
                let chaos = self.hub.chaos.as_ref();
                match chaos.map_or(Fate::Delivered, |chaos| chaos.fate(&self.room, self.node, to)) {
                    Fate::Delivered => self.hub.broker().route(self.connection, to, class, frame),
                    Fate::Late(delay) => self.route_late(delay, to, class, frame),
                    Fate::Lost => {}
                }
            }
            ClientFrame::Founded => {
                let mut records = self.hub.records.lock();
                let founds = self.hub.broker().founds(self.connection);
                if let Some(cluster) = founds {
                    if self.hub.broker().is_recorded_at_once(self.connection) {
                        record(&mut records, self.room.clone(), cluster)?;
                    }
                    self.hub.broker().founded(self.connection);
                    let unused: Vec<ClusterId> = self.hub.broker().unused().collect();
                    if let Err(error) = records.write_unused(&unused) {
                        tracing::warn!(target: LOG, %error, "cannot save the list of clusters without data: a restart would lose it");
                    }
                    drop(records);
                    self.hub.persist_in_memory();
                    self.hub.founded.notify_waiters();
                }
            }
            ClientFrame::Profile(profile) => {
                let vouches = || self.hub.broker().vouches(self.connection, &profile);
                if vouches().is_some() {
                    let mut records = self.hub.records.lock();
                    if let Some(cluster) = vouches() {
                        record(&mut records, self.room.clone(), cluster)?;
                        self.hub.broker().keep(self.connection);
                    }
                    drop(records);
                    self.hub.persist_in_memory();
                }
                self.hub.broker().profile(self.connection, profile);
                self.reserve_for_earlier_program()?;
            }
            // Too early. The node will retry.
            ClientFrame::Reserve
                if Instant::now() < self.hub.reserves_from || self.hub.is_claimed(&self.room) => {}
            ClientFrame::Reserve => self.hub.reserve(&self.room, self.connection)?,
            ClientFrame::Block(nodes) => self.hub.broker().block(self.connection, nodes),
            ClientFrame::Succeed { former, cluster, voters, last } => {
                let candidate = TakeoverCandidate { last, cluster, voters };
                if self.hub.broker().request_takeover(self.connection, former, candidate) {
                    let (hub, room) = (self.hub.clone(), self.room.clone());
                    tokio::spawn(async move {
                        tokio::time::sleep(CANDIDATES_WAIT).await;
                        hub.decide_takeover(&room);
                    });
                }
            }
        }
        Ok(())
    }

    fn reserve_for_earlier_program(&self) -> Result<(), Refusal> {
        let is_wanted = self.hub.broker().may_store_unasked(self.connection);
        if is_wanted { self.hub.reserve(&self.room, self.connection) } else { Ok(()) }
    }

    /// Routes a frame after `delay`, or drops it if too many are delayed already.
    fn route_late(&self, delay: Duration, to: NodeId, class: Class, frame: Frame) {
        let kibibytes = frame.bytes().div_ceil(1024).max(1);
        let place = self.hub.late.clone().try_acquire_many_owned(kibibytes.try_into().unwrap_or(u32::MAX));
        let Ok(place) = place else { return };
        let (hub, connection) = (self.hub.clone(), self.connection);
        tokio::spawn(async move {
            tokio::time::sleep(delay).await;
            hub.broker().route(connection, to, class, frame);
            drop(place);
        });
    }

    /// Reports that the node has timed out. The caller then closes the connection.
    pub fn silent(&self) {
        let Attachment { room, node, name, .. } = self;
        tracing::info!(target: LOG, %room, %node, name, "a member is silent: its machine may be asleep, or cut off");
        if self.hub.broker().fell_silent(self.connection) {
            let (hub, room, connection) = (self.hub.clone(), room.clone(), self.connection);
            tokio::spawn(async move {
                tokio::time::sleep(SLEEP_MAX).await;
                hub.broker().give_up(&room, connection);
                hub.persist_in_memory();
            });
        }
    }

    /// Reports that a message or a pong has arrived.
    pub fn heard(&self) {
        self.hub.liveness.heard(self.connection);
    }

    pub fn frozen(&self, frozen: bool) {
        self.hub.broker().frozen(self.connection, frozen);
    }

    /// The next frame for the node, or the reason why the connection was closed.
    pub async fn next(&self) -> Result<RelayFrame, Refusal> {
        let next = self.mailbox.next().await;
        self.log_dropped_frames();
        next
    }

    /// Like [`Attachment::next`], but encoded as a WebSocket message.
    pub async fn next_message(&self, cutter: &mut Cutter) -> Result<Vec<u8>, Refusal> {
        let next = self.mailbox.next_message(cutter).await;
        self.log_dropped_frames();
        next
    }

    fn log_dropped_frames(&self) {
        let frames = self.mailbox.take_dropped();
        if frames > 0 {
            let Attachment { room, node, name, .. } = self;
            tracing::warn!(target: LOG, %room, %node, name, frames, "a member reads slowly: parts of texts on their way to it were dropped");
        }
    }

    /// Whether no frame is queued for the node.
    pub fn is_silent(&self) -> bool {
        self.mailbox.is_empty()
    }

    /// Waits until the broker cuts this connection.
    pub async fn until_cut(&self) -> Refusal {
        self.mailbox.until_cut().await
    }
}

impl Drop for Attachment {
    fn drop(&mut self) {
        self.hub.broker().leave(self.connection);
        self.hub.liveness.ended(self.connection);
        self.hub.persist_in_memory();
        tracing::info!(target: LOG, room = %self.room, node = %self.node, name = self.name, "disconnected");
    }
}

/// Persists a room's owner. Otherwise another cluster could take it after a restart, losing acknowledged writes.
fn record(records: &mut RoomRecords, room: RoomName, cluster: ClusterId) -> Result<(), Refusal> {
    records.insert(room.clone(), cluster).map_err(|error| not_recorded(&room, &error))?;
    tracing::info!(target: LOG, %room, %cluster, "room founded");
    Ok(())
}

fn not_recorded(room: &RoomName, error: &std::io::Error) -> Refusal {
    tracing::error!(target: LOG, %room, %error, "cannot save which cluster owns the room");
    Refusal::NotRecorded
}

/// A waiting server retries within this time.
const CLAIM_RETRY_MAX: Duration = Duration::from_secs(5);

/// After this time the earlier cluster counts as lost, and the new one may store data.
const CLAIM_TIME_MAX: Duration = Duration::from_secs(5 * 60);

/// Rooms that servers of an earlier cluster are waiting for. While its majority may still return, a new cluster must
/// not store anything there: it would keep the room, and lock them out.
#[derive(Debug, Default)]
struct Claims(Mutex<BTreeMap<RoomName, ClaimTimes>>);

#[derive(Clone, Copy, Debug)]
struct ClaimTimes {
    first: Instant,
    last: Instant,
}

impl Claims {
    fn ask(&self, room: &RoomName) {
        let now = Instant::now();
        let mut claims = self.0.lock();
        claims.retain(|_, claim| claim.last.elapsed() < CLAIM_RETRY_MAX);
        claims.entry(room.clone()).or_insert(ClaimTimes { first: now, last: now }).last = now;
    }

    fn is_claimed(&self, room: &RoomName) -> bool {
        let claim = self.0.lock().get(room).copied();
        claim.is_some_and(|ClaimTimes { first, last }| {
            last.elapsed() < CLAIM_RETRY_MAX && first.elapsed() < CLAIM_TIME_MAX
        })
    }
}

/// Pending liveness checks. If a second connection has the identity of a connected member, either the old connection is
/// dead, or the new node runs on a copy of the member's data folder. The relay answers once it knows which.
#[derive(Debug, Default)]
struct LivenessChecks {
    /// The length of `waiting`. Checks are rare, so most messages can skip the lock.
    count: AtomicUsize,
    waiting: Mutex<Vec<(ConnectionId, oneshot::Sender<()>)>>,
}

impl LivenessChecks {
    /// Resolves on the connection's next message, or with an error when it closes.
    fn next_sign_of_life(&self, connection: ConnectionId) -> oneshot::Receiver<()> {
        let (sender, receiver) = oneshot::channel();
        let mut waiting = self.waiting.lock();
        waiting.push((connection, sender));
        self.count.store(waiting.len(), Ordering::Release);
        receiver
    }

    fn heard(&self, connection: ConnectionId) {
        for sender in self.take(connection) {
            // The check may have been cancelled.
            let _ = sender.send(());
        }
    }

    fn ended(&self, connection: ConnectionId) {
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

#[cfg(test)]
mod tests;
