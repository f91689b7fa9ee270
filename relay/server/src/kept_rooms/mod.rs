//! Rooms that the relays keep besides their main room. See `docs/decisions/0014-rooms-that-sleep.md`.
//!
//! Each is a cluster with one node on every relay. The [`registry`] lists them, [`awake`] runs the node of one while any relay wants it,
//! and [`codes`] lets people join.

mod awake;
pub mod codes;
pub mod registry;

use crate::hosting::Hosting;
use crate::long_work;
use api::{KeptView, RoomView};
use awake::Awake;
pub use awake::{Lease, Purpose};
use base::ids::{RelayId, RoomName};
use base::time::Time;
use node::wire::session::{Eligibility, Refusal};
use parking_lot::Mutex;
use registry::{Index, Record, Registry};
use relay::broker::Admitted;
use relay::broker::hub::Hub;
use relay::os;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

const LOG: &str = "relay::server::kept_rooms";

/// In a relay's data folder.
pub const FOLDER: &str = "rooms";

/// Rooms that are woken at the same time only to be copied to this relay.
const COPYING_MAX: usize = 8;

/// How long a request waits for a room to be founded or woken.
const WAKE_TIMEOUT: Duration = Duration::from_secs(10);

const WAKE_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The operator's limits for kept rooms.
#[derive(Clone, Copy, Debug)]
pub struct RoomLimits {
    pub rooms_max: usize,
    /// For the texts and results of each.
    pub store_bytes_max: u64,
    /// A room sleeps after it has been unused for this long.
    pub idle_time: Duration,
}

impl Default for RoomLimits {
    fn default() -> RoomLimits {
        RoomLimits { rooms_max: 250, store_bytes_max: 1 << 30, idle_time: Duration::from_secs(60) }
    }
}

#[derive(Debug)]
pub struct KeptRooms {
    hub: Arc<Hub>,
    folder: PathBuf,
    limits: RoomLimits,
    hosting: Hosting,
    started_at: Time,
    state: Mutex<State>,
    /// As it is on disk. Locked while it is written.
    saved: Mutex<Index>,
    report: watch::Sender<Report>,
    /// Rooms are created in turn, so that the limit holds.
    creating: tokio::sync::Mutex<()>,
    pub turns: codes::Turns,
}

#[derive(Debug, Default)]
struct State {
    index: Index,
    awake: BTreeMap<RoomName, Awake>,
    /// Rooms that could not be copied, and wait for their next attempt.
    failed: BTreeSet<RoomName>,
    is_closing: bool,
}

/// What a relay tells the others.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    registry: Registry,
    /// The rooms that it wants awake.
    wanted: BTreeSet<RoomName>,
    /// The rooms that it has yet to copy. `None` if it keeps none.
    pub behind: Option<usize>,
}

#[derive(Debug, thiserror::Error)]
pub enum RoomError {
    #[error("this relay keeps no further rooms: its limit is {0}")]
    TooMany(usize),
    #[error("the room's node has not started: {0}")]
    Asleep(String),
    #[error("the list of rooms cannot be saved: {0}")]
    Unsaved(#[from] io::Error),
}

impl KeptRooms {
    pub fn open(
        hub: Arc<Hub>,
        folder: PathBuf,
        limits: RoomLimits,
        hosting: Hosting,
    ) -> io::Result<Arc<KeptRooms>> {
        let index = Index::read(&folder)?;
        let rooms = Arc::new(KeptRooms {
            hub,
            folder,
            limits,
            hosting,
            started_at: os::now(),
            state: Mutex::new(State { index: index.clone(), ..State::default() }),
            saved: Mutex::new(index.clone()),
            report: watch::Sender::default(),
            creating: Default::default(),
            turns: codes::Turns::new(),
        });
        rooms.change(|state| index.registry.deleted.iter().for_each(|room| rooms.discard(state, room)));
        for (room, _) in index.registry.rooms.iter().filter(|(_, record)| record.in_use) {
            rooms.lease(room, Purpose::Use);
        }
        Ok(rooms)
    }

    pub fn rooms_max(&self) -> usize {
        if self.has_nodes() { self.limits.rooms_max } else { 0 }
    }

    fn has_nodes(&self) -> bool {
        !self.hosting.observer
    }

    fn wake_timeout(&self) -> Duration {
        self.hub.timeout_scale().of(WAKE_TIMEOUT)
    }

    pub fn read<T>(&self, read: impl FnOnce(&Registry) -> T) -> T {
        read(&self.state.lock().index.registry)
    }

    pub fn view(&self, room: &RoomName) -> Option<RoomView> {
        let state = self.state.lock();
        let Record { created_at, used_at, name, texts, bytes, .. } =
            state.index.registry.rooms.get(room)?.clone();
        let kept = KeptView { created_at, used_at, texts, bytes, awake: state.awake.contains_key(room) };
        Some(RoomView { room: room.to_string(), name, kept: Some(kept) })
    }

    /// Whether this relay is fetching its first copy of rooms from before its start, as after a lost disk.
    pub fn is_restoring(&self) -> bool {
        let State { index: Index { registry, copied, .. }, failed, .. } = &*self.state.lock();
        let mut earlier = registry.rooms.iter().filter(|(_, record)| record.created_at < self.started_at);
        self.has_nodes() && earlier.any(|(room, _)| !copied.contains_key(room) && !failed.contains(room))
    }

    /// The number of rooms that could not be copied.
    pub fn failed(&self) -> usize {
        self.state.lock().failed.len()
    }

    pub fn retry(self: &Arc<Self>) {
        self.change(|state| state.failed.clear());
    }

    /// When a relay is removed, every room has to give its vote and its copies to the others.
    pub fn set_relays(self: &Arc<Self>, relays: BTreeSet<RelayId>) {
        if self.state.lock().index.relays != relays {
            self.change(|State { index, .. }| {
                if !index.relays.is_subset(&relays) {
                    index.copied.values_mut().for_each(|copied| *copied = Time::ZERO);
                }
                index.relays = relays;
            });
        }
    }

    /// Founds the room before it is listed. So every other node finds a cluster to join, and none founds a second one.
    pub async fn create(self: &Arc<Self>, name: String, voters: u32) -> Result<RoomName, RoomError> {
        let creating = self.creating.lock().await;
        if self.read(|registry| registry.rooms.len()) >= self.rooms_max() {
            return Err(RoomError::TooMany(self.rooms_max()));
        }
        let room = registry::new_id(&name);
        let lease = self.change(|state| self.wake(state, &room).lease(Purpose::Use, self.wake_timeout()));
        let created = lease.node().await.and_then(|node| {
            let record = Record { name, created_at: os::now(), used_at: os::now(), ..Record::default() };
            self.update(Registry { rooms: [(room.clone(), record)].into(), ..Registry::default() })?;
            Ok(node)
        });
        let node = created.inspect_err(|_| _ = self.delete(&room))?;
        drop(creating);
        tracing::info!(target: LOG, %room, "room created");
        let spread = async {
            while node.cluster().await.is_ok_and(|view| view.quorum.voters < voters) {
                sleep(WAKE_POLL_INTERVAL).await;
            }
        };
        let _still_joining = timeout(self.wake_timeout(), spread).await;
        Ok(room)
    }

    pub fn delete(self: &Arc<Self>, room: &RoomName) -> io::Result<()> {
        self.update(Registry { deleted: [room.clone()].into(), ..Registry::default() })
    }

    /// Merges a change, and returns when it is on disk.
    pub fn update(self: &Arc<Self>, change: Registry) -> io::Result<()> {
        self.change(|state| self.merge(state, change));
        long_work::run(|| self.save())
    }

    /// Wakes the room, if it is a kept one.
    pub fn lease(self: &Arc<Self>, room: &RoomName, purpose: Purpose) -> Option<Lease> {
        let mut state = self.state.lock();
        if !state.index.registry.rooms.contains_key(room) {
            return None;
        }
        Some(self.wake(&mut state, room).lease(purpose, self.wake_timeout()))
    }

    /// Wakes the room for a member. Only the relays' nodes vote there, since no other member can be woken.
    pub async fn admit(
        self: &Arc<Self>,
        room: &RoomName,
        member: &mut Admitted,
    ) -> Result<Option<Lease>, Refusal> {
        let Some(lease) = self.lease(room, Purpose::Use) else { return Ok(None) };
        member.profile.eligibility = Eligibility::Never;
        // After a restore, the member must not found an empty cluster before the node has claimed the room.
        let is_kept = self.hub.is_kept(room) || lease.node().await.is_ok();
        if is_kept { Ok(Some(lease)) } else { Err(Refusal::Founding) }
    }

    pub fn reports(&self) -> watch::Receiver<Report> {
        self.report.subscribe()
    }

    /// The result keeps the rooms awake that the other relay wants.
    pub fn receive(self: &Arc<Self>, Report { registry, wanted, .. }: Report) -> Vec<Lease> {
        self.change(|state| self.merge(state, registry));
        wanted.iter().filter_map(|room| self.lease(room, Purpose::OtherRelay)).collect()
    }

    pub async fn shutdown(&self) {
        self.state.lock().is_closing = true;
        self.state.lock().awake.values().for_each(Awake::notify);
        while !self.state.lock().awake.is_empty() {
            sleep(WAKE_POLL_INTERVAL).await;
        }
        let _logged = long_work::run(|| self.save());
    }

    fn merge(self: &Arc<Self>, state: &mut State, other: Registry) {
        let deleted: Vec<_> = other.deleted.difference(&state.index.registry.deleted).cloned().collect();
        state.index.registry.merge(other);
        for room in deleted {
            tracing::info!(target: LOG, %room, "room deleted");
            self.discard(state, &room);
        }
    }

    /// The room's task deletes the folder, once its node has stopped.
    fn discard(self: &Arc<Self>, state: &mut State, room: &RoomName) {
        self.hub.delete_room(room);
        state.index.copied.remove(room);
        if self.folder.join(room.as_str()).exists() {
            self.wake(state, room).notify();
        }
    }

    /// Changes the state, wakes rooms that this relay has yet to copy, tells the other relays, and saves soon.
    fn change<T>(self: &Arc<Self>, change: impl FnOnce(&mut State) -> T) -> T {
        let state = &mut *self.state.lock();
        let result = change(state);
        let behind =
            state.index.registry.rooms.keys().filter(|room| self.has_nodes() && state.index.is_behind(room));
        let (copying, mut waiting): (Vec<_>, Vec<_>) =
            behind.cloned().partition(|room| state.awake.contains_key(room));
        let behind = self.has_nodes().then_some(copying.len() + waiting.len());
        state.failed.retain(|room| state.index.is_behind(room));
        waiting.retain(|room| !state.failed.contains(room));
        waiting.truncate(if state.is_closing { 0 } else { COPYING_MAX.saturating_sub(copying.len()) });
        for room in waiting {
            self.wake(state, &room);
        }
        let wanted = state.awake.iter().filter(|(_, awake)| awake.is_wanted).map(|(room, _)| room.clone());
        let report = Report { registry: state.index.registry.clone(), wanted: wanted.collect(), behind };
        if self.report.send_if_modified(|sent| std::mem::replace(sent, report) != *sent) {
            let rooms = self.clone();
            tokio::task::spawn_blocking(move || rooms.save());
        }
        result
    }

    fn save(&self) -> io::Result<()> {
        let mut saved = self.saved.lock();
        let index = self.state.lock().index.clone();
        if *saved != index && (index.registry != Registry::default() || self.folder.exists()) {
            let written = index.write(&self.folder);
            written
                .inspect_err(|error| tracing::error!(target: LOG, %error, "cannot save the list of rooms"))?;
            *saved = index;
        }
        Ok(())
    }
}
