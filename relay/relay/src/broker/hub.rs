//! Shares the [`Broker`] among a relay's tasks: adds a lock, a timer, a mailbox for each connection, and the records on disk.

mod links;
mod liveness;
mod peer;
#[cfg(test)]
mod tests;

pub use links::{NotRevoked, RevokedLinks};
pub use peer::PeerLink;

use crate::broker::faults::{Chaos, Fate};
use crate::broker::mailbox::Mailbox;
use crate::broker::rooms::RoomRecords;
use crate::broker::{Admitted, Broker, Config, ConnectionId, Gate, MeshStatus, Replacement, TICK, Traffic};
use crate::os;
use base::ids::{ClusterId, NodeId, RelayId, RoomName};
use base::limits;
use base::time::{Time, TimeoutScale};
use liveness::LivenessChecks;
use parking_lot::{Mutex, MutexGuard};
use session::cutter::Cutter;
use session::frames::{Class, ClientFrame, Frame, Refusal, RelayFrame};
use session::lineage::LinkId;
use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{Instant, timeout};
use trace::room::Effect;

const LOG: &str = "relay::broker::hub";

/// How long a relay without records waits before it confirms a founding. If it replaces a lost relay, all former members
/// have tried to reconnect by then.
const FOUNDING_DELAY: Duration = limits::RECONNECT_PAUSE_MAX.saturating_add(Duration::from_millis(500));

/// How long a node's handshake waits for the relays to decide about its room. After that, the node has to ask again.
const DECISION_WAIT: Duration = Duration::from_secs(2);

/// The state of one relay, shared by its sockets and its hosted nodes.
#[derive(Debug)]
pub struct Hub {
    broker: Mutex<Broker>,
    /// Locked while they are written, so that frames are routed meanwhile.
    records: Mutex<RoomRecords>,
    /// The last write has failed.
    is_failing: AtomicBool,
    /// A write is scheduled on another thread.
    is_saving: AtomicBool,
    /// The main room has had a cluster, so requests need not lock the broker to find out.
    was_founded: AtomicBool,
    gate: Gate,
    chaos: Option<Arc<Chaos>>,
    /// The memory budget for frames delayed by a slow link, in KiB.
    late: Arc<Semaphore>,
    /// Notified when a room may have been founded.
    changed: Notify,
    /// A copy of the broker's revoked invitations, so that requests need not lock it.
    revoked: watch::Sender<Option<BTreeSet<LinkId>>>,
    liveness: LivenessChecks,
    timeout_scale: TimeoutScale,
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

impl Hub {
    /// `is_known`: the relay has a fixed address, so members that it has no record of may reconnect. `join`: see [`Config::join`].
    pub fn new(
        records: RoomRecords,
        gate: Gate,
        chaos: Option<Arc<Chaos>>,
        is_known: bool,
        join: Vec<String>,
        main_room: RoomName,
        timeout_scale: TimeoutScale,
    ) -> Arc<Hub> {
        let founding_delay = if is_known && records.are_empty() { FOUNDING_DELAY } else { Duration::ZERO };
        let config = Config { join, main_room, founding_delay, timeout_scale, ..Config::new(gate.relay) };
        let started = os::now();
        let broker = Broker::new(config, records.records(), started);
        let hub = Arc::new(Hub {
            revoked: watch::Sender::new(Some(broker.revoked())),
            broker: Mutex::new(broker),
            records: Mutex::new(records),
            is_failing: AtomicBool::new(false),
            is_saving: AtomicBool::new(false),
            was_founded: AtomicBool::new(false),
            gate,
            chaos,
            late: Arc::new(Semaphore::new(limits::DELAYED_KIBIBYTES_MAX)),
            changed: Notify::new(),
            liveness: LivenessChecks::default(),
            timeout_scale,
        });
        tokio::spawn(keep_time(Arc::downgrade(&hub), started));
        hub
    }

    /// Applies to all of this relay's connections and rooms.
    pub fn timeout_scale(&self) -> TimeoutScale {
        self.timeout_scale
    }

    pub fn gate(&self) -> &Gate {
        &self.gate
    }

    /// Admits a node that has been authenticated, or that this process hosts.
    pub fn attach(self: &Arc<Hub>, room: &RoomName, admitted: Admitted) -> Result<Attachment, Refusal> {
        let mailbox = Mailbox::default();
        let (node, name, kind) = (admitted.node, admitted.profile.name.clone(), admitted.profile.kind);
        self.chaos.iter().try_for_each(|chaos| chaos.admit(room, node))?;
        let admit = || self.broker().admit(room, admitted.clone(), mailbox.clone());
        let connection = match admit() {
            // A single relay has decided once it has saved.
            Err(Refusal::Founding | Refusal::Deserted) => self.save_for(room).and_then(|()| admit())?,
            admitted => admitted?,
        };
        self.save_unless_failing();
        self.changed.notify_waiters();
        tracing::info!(target: LOG, %room, %node, name, %kind, "connected");
        self.chaos.iter().for_each(|chaos| chaos.set_absence(room, node, None));
        Ok(Attachment { hub: self.clone(), room: room.clone(), node, name, connection, mailbox })
    }

    /// Admits a node, unless a live process with the same identity is connected. This takes up to [`limits::SILENCE_MAX`], after which
    /// a dead connection has timed out. It also waits while the relays decide about the room.
    pub async fn attach_once(
        self: &Arc<Hub>,
        room: &RoomName,
        admitted: Admitted,
    ) -> Result<Attachment, Refusal> {
        let started = Instant::now();
        loop {
            let mut changed = pin!(self.changed.notified());
            changed.as_mut().enable();
            match self.attach(room, admitted.clone()) {
                Err(Refusal::Founding)
                    if started.elapsed() < DECISION_WAIT && self.broker().is_deciding(room) =>
                {
                    let _unchanged = timeout(TICK, changed).await;
                }
                Err(Refusal::AlreadyConnected) => {
                    let here = self.broker().connection_of(room, admitted.node);
                    let (connection, name) = here.ok_or(Refusal::AlreadyConnected)?;
                    if self.is_alive(connection).await {
                        return Err(Refusal::InUse { name });
                    }
                }
                attached => return attached,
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

    pub fn traffic(&self) -> Traffic {
        self.broker().traffic()
    }

    pub fn cluster_of(&self, room: &RoomName) -> Option<ClusterId> {
        self.broker().cluster_of(room)
    }

    pub fn is_founded(&self, room: &RoomName) -> bool {
        self.broker().is_founded(room)
    }

    /// Lends the broker to the logic of rooms, and saves what that has proposed.
    pub fn with_broker<T>(self: &Arc<Hub>, act: impl FnOnce(&mut Broker) -> T) -> T {
        let result = act(&mut self.broker());
        if !self.is_failing() {
            self.save_soon();
        }
        result
    }

    /// Whether the records cannot be written.
    pub fn is_failing(&self) -> bool {
        self.is_failing.load(Ordering::Relaxed)
    }

    pub fn has_members(&self, room: &RoomName) -> bool {
        self.broker().has_members(room)
    }

    /// Waits out the delay of the main room's founding, so that a request right after the first start is answered instead of refused.
    pub async fn until_founding_delay_ends(&self, room: &RoomName) {
        if self.was_founded.load(Ordering::Relaxed) {
            return;
        }
        if self.broker().delays_founding(room) {
            let _still_founding = timeout(FOUNDING_DELAY + DECISION_WAIT, self.until_founded(room)).await;
            // The founder learns of it in its own task.
            tokio::time::sleep(TICK).await;
        }
        self.was_founded.fetch_or(self.is_founded(room), Ordering::Relaxed);
    }

    pub fn mesh_status(&self, room: &RoomName) -> MeshStatus {
        self.broker().mesh_status(room)
    }

    /// See [`Broker::addresses`].
    pub fn addresses(&self) -> Vec<String> {
        self.broker().addresses().to_vec()
    }

    /// See [`Broker::remove_relay`].
    pub fn remove_relay(self: &Arc<Hub>, relay: RelayId) -> bool {
        let is_removed = self.broker().remove_relay(relay);
        self.save_soon();
        is_removed
    }

    /// Waits until a room may have a new owner or member.
    pub async fn until_changed(&self) {
        self.changed.notified().await;
    }

    /// Waits until the room has a cluster.
    pub async fn until_founded(&self, room: &RoomName) {
        loop {
            let mut founded = pin!(self.changed.notified());
            founded.as_mut().enable();
            if self.is_founded(room) {
                return;
            }
            // A member of another relay may have brought the cluster back.
            let _unchanged = timeout(TICK, founded).await;
        }
    }

    /// Ends every connection.
    pub fn shut_down(&self) {
        self.broker().shut_down();
    }

    /// Writes the broker's records until nothing is unsaved. `false` if the disk fails.
    fn save(&self) -> bool {
        let unsaved = || self.broker().unsaved();
        if !self.broker().has_unsaved() {
            return true;
        }
        let mut files = self.records.lock();
        while let Some(records) = unsaved() {
            let before = files.all();
            let written = files.write(&records);
            let was_failing = self.is_failing.swap(written.is_err(), Ordering::Relaxed);
            if let Err(error) = written {
                if !was_failing {
                    tracing::error!(target: LOG, %error, "cannot save which cluster owns the room");
                }
                return false;
            }
            for (room, cluster) in files.all().into_iter().filter(|it| before.binary_search(it).is_err()) {
                tracing::info!(target: LOG, %room, %cluster, "room founded");
            }
            let notices = self.broker().saved(records);
            notices.iter().for_each(log_replacement);
            self.changed.notify_waiters();
        }
        true
    }

    /// Saves, and refuses if a decision about this room could not be.
    fn save_for(&self, room: &RoomName) -> Result<(), Refusal> {
        if self.save() || !self.broker().is_deciding(room) { Ok(()) } else { Err(Refusal::NotRecorded) }
    }

    /// A failing disk is left to the timer, so that it does not hold up every member.
    fn save_unless_failing(&self) {
        if !self.is_failing() {
            self.save();
        }
    }

    /// Saves on another thread, for callers that must not wait for the disk.
    fn save_soon(self: &Arc<Hub>) {
        if self.broker().has_unsaved() && !self.is_saving.swap(true, Ordering::AcqRel) {
            let hub = self.clone();
            tokio::task::spawn_blocking(move || {
                let is_saved = hub.save();
                hub.is_saving.store(false, Ordering::Release);
                if is_saved {
                    hub.save_soon();
                }
            });
        }
    }

    fn broker(&self) -> MutexGuard<'_, Broker> {
        self.broker.lock()
    }
}

/// Advances the broker's time by the monotonic clock, until the hub is dropped.
async fn keep_time(hub: Weak<Hub>, started: Time) {
    let since = Instant::now();
    loop {
        tokio::time::sleep(TICK).await;
        let Some(hub) = hub.upgrade() else { return };
        hub.broker().tick(started + since.elapsed());
        hub.broker().expire_links(os::now());
        hub.save_soon();
    }
}

fn log_replacement(Replacement { room, former, owner }: &Replacement) {
    let cluster = owner.cluster;
    if let Some(by) = owner.taken_by.filter(|_| !owner.is_listed()) {
        tracing::warn!(target: LOG, %room, %by, %cluster, "most voters are permanently lost: this member takes over with a new cluster");
    } else if !former.is_reserved() && owner.is_reserved() {
        tracing::warn!(target: LOG, %room, %cluster, "the previous cluster has reclaimed the room: the new one had stored nothing");
    }
}

impl Attachment {
    /// Handles a frame from the node.
    pub fn handle(&self, frame: ClientFrame) -> Result<(), Refusal> {
        let ClientFrame::Send { to, class, frame } = frame else {
            let waits_for_disk = matches!(frame, ClientFrame::Founded | ClientFrame::Reserve);
            self.hub.broker().handle(self.connection, frame)?;
            if waits_for_disk {
                return self.hub.save_for(&self.room);
            }
            self.hub.save_unless_failing();
            return Ok(());
        };
        tracing::trace!(target: LOG, room = %self.room, from = %self.node, %to, ?class, bytes = frame.bytes(), "frame");
        let chaos = self.hub.chaos.as_ref();
        chaos.iter().try_for_each(|chaos| chaos.admit(&self.room, self.node))?;
        match chaos.map_or(Fate::Delivered, |chaos| chaos.pass(&self.room, self.node, to, &frame)) {
            Fate::Delivered => self.hub.broker().route(self.connection, to, class, frame),
            Fate::Late(delay) => self.route_late(delay, to, class, frame),
            Fate::Lost => {}
        }
        Ok(())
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
        self.hub.broker().fell_silent(self.connection);
    }

    /// Reports that a message or a pong has arrived.
    pub fn heard(&self) {
        self.hub.liveness.heard(self.connection);
    }

    pub fn frozen(&self, frozen: bool) {
        self.hub.broker().frozen(self.connection, frozen);
        self.set_absence(frozen.then_some(Effect::Frozen));
    }

    fn set_absence(&self, effect: Option<Effect>) {
        self.hub.chaos.iter().for_each(|chaos| chaos.set_absence(&self.room, self.node, effect));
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
        self.set_absence(Some(Effect::Away));
        self.hub.broker().leave(self.connection);
        self.hub.liveness.ended(self.connection);
        self.hub.save_unless_failing();
        tracing::info!(target: LOG, room = %self.room, node = %self.node, name = self.name, "disconnected");
    }
}
