//! Runs a relay's nodes in all its rooms: the main room, the kept rooms, and those that only their members store.
//!
//! [`Rooms`] decides which of them run, and this is its driver. [`running`] has the task of a node, [`requests`] what clients wait for, and
//! [`files`] the folder of the kept rooms.

pub mod files;
mod hosting;
mod requests;
mod running;
mod turns;

pub use hosting::Hosting;
pub use requests::RoomError;

use crate::driver::NodeHandle;
use base::ids::{RelayId, RoomName};
use base::time::Time;
use parking_lot::Mutex;
use relay::broker::TICK;
use relay::broker::hub::Hub;
use relay::os;
use rooms::{Action, Index, Input, Judgement, NotCreated, Report, Rooms};
use running::Running;
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{Notify, oneshot, watch};
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{Instant, sleep};

const LOG: &str = "relay::server::kept_rooms";

/// See [`rooms::Config::working_max`].
const WORKING_MAX: usize = 8;

/// After a failed write of the index.
const SAVE_RETRY_DELAY: Duration = Duration::from_secs(10);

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

pub struct RoomHost {
    hub: Arc<Hub>,
    main_room: RoomName,
    /// They run as long as the relay does.
    main_nodes: OnceLock<Vec<NodeHandle>>,
    data: PathBuf,
    limits: RoomLimits,
    hosting: Hosting,
    state: Mutex<State>,
    /// Notified after every input.
    changed: Notify,
    /// Changes with the report.
    reported: watch::Sender<()>,
    is_unsaved: AtomicBool,
    /// Locked while the index is written.
    saving: Mutex<()>,
    /// A lease may be dropped on any thread.
    runtime: Handle,
    pub turns: turns::Turns,
}

struct State {
    rooms: Rooms,
    now: Time,
    read_at: Instant,
    running: BTreeMap<RoomName, Running>,
    creations: BTreeMap<RoomName, oneshot::Sender<Result<(), NotCreated>>>,
    judgement: Option<Arc<Judgement>>,
}

impl std::fmt::Debug for RoomHost {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RoomHost").field("data", &self.data).finish_non_exhaustive()
    }
}

impl State {
    /// The time of day. It follows the clock after a suspension, but keeps its pace if the clock is set back.
    fn now(&mut self) -> Time {
        let before = std::mem::replace(&mut self.read_at, Instant::now());
        self.now = os::now().max(self.now + (self.read_at - before));
        self.now
    }
}

impl RoomHost {
    pub fn open(
        hub: Arc<Hub>,
        main_room: RoomName,
        data: PathBuf,
        limits: RoomLimits,
        hosting: Hosting,
    ) -> io::Result<Arc<RoomHost>> {
        let config = rooms::Config {
            me: hub.gate().relay,
            has_nodes: !hosting.observer,
            rooms_max: limits.rooms_max,
            working_max: WORKING_MAX,
            idle_time: limits.idle_time,
            chore_period: hosting.config.scrub_period,
            timeout_scale: hub.timeout_scale(),
            mutation: None,
        };
        let now = os::now();
        let rooms = Rooms::new(config, files::read_index(&data)?, &files::folders(&data)?, now);
        files::delete(&files::of_observers(&data));

        let state = State {
            rooms,
            now,
            read_at: Instant::now(),
            running: BTreeMap::new(),
            creations: BTreeMap::new(),
            judgement: None,
        };
        Ok(Arc::new(RoomHost {
            hub,
            main_room,
            main_nodes: OnceLock::new(),
            data,
            limits,
            hosting,
            state: Mutex::new(state),
            changed: Notify::new(),
            reported: watch::Sender::new(()),
            is_unsaved: AtomicBool::new(false),
            saving: Mutex::new(()),
            runtime: Handle::current(),
            turns: turns::Turns::new(),
        }))
    }

    pub fn read<T>(&self, read: impl FnOnce(&Rooms) -> T) -> T {
        read(&self.state.lock().rooms)
    }

    pub fn judgement(&self) -> Arc<Judgement> {
        let State { rooms, judgement, .. } = &mut *self.state.lock();
        judgement.get_or_insert_with(|| Arc::new(rooms.judge())).clone()
    }

    pub fn reports(&self) -> watch::Receiver<()> {
        self.reported.subscribe()
    }

    pub fn receive(self: &Arc<Self>, relay: RelayId, report: Box<Report>) {
        self.handle(Input::Report(relay, report));
    }

    /// Returns when all files are closed.
    pub async fn shutdown(self: &Arc<Self>) {
        for node in self.main_nodes.get().into_iter().flatten() {
            node.shutdown().await;
        }
        self.handle(Input::Close);
        self.until(|state| (state.rooms.awake() == 0).then_some(())).await;
        let _logged = crate::long_work::run(|| self.save());
    }

    fn handle(self: &Arc<Self>, input: Input) {
        let _runtime = self.runtime.enter();
        let state = &mut *self.state.lock();
        let now = state.now();
        state.rooms.set_clock_lead(now.since(os::now()));
        for action in self.hub.with_broker(|broker| state.rooms.handle(now, input, broker)) {
            self.carry_out(state, action);
        }

        let rooms::Changes { index, report, judgement } = state.rooms.take_changes();
        self.is_unsaved.fetch_or(index, Ordering::Relaxed);
        if report {
            self.reported.send_replace(());
        }
        if judgement {
            state.judgement = None;
        }
        self.changed.notify_waiters();
    }

    fn carry_out(self: &Arc<Self>, state: &mut State, action: Action) {
        match action {
            Action::Start(room, role) => _ = state.running.insert(room.clone(), self.run(room, role)),
            Action::HoldWrites(room, held) => {
                if let Some(node) = state.node(&room) {
                    node.hold_writes(held);
                }
            }
            Action::Stop(room) => drop(state.running.remove(&room)),
            Action::Erase(room) => {
                let host = self.clone();
                spawn_blocking(move || {
                    files::delete(&files::of_room(&host.data, &room));
                    tracing::info!(target: LOG, %room, "room deleted");
                    host.handle(Input::Erased(room));
                });
            }
            Action::Created(room, result) => {
                if let Some(client) = state.creations.remove(&room) {
                    let _disconnected = client.send(result);
                }
            }
        }
    }

    async fn until<T>(&self, mut read: impl FnMut(&State) -> Option<T>) -> T {
        loop {
            let changed = self.changed.notified();
            if let Some(value) = read(&self.state.lock()) {
                return value;
            }
            changed.await;
        }
    }

    /// Returns when the current index is on disk.
    fn save(&self) -> io::Result<()> {
        let _alone = self.saving.lock();
        if self.is_unsaved.swap(false, Ordering::Relaxed) {
            self.write(&self.read(|rooms| rooms.index().clone()))?;
        }
        Ok(())
    }

    fn write(&self, index: &Index) -> io::Result<()> {
        files::write_index(&self.data, index).inspect_err(|error| {
            self.is_unsaved.store(true, Ordering::Relaxed);
            tracing::error!(target: LOG, %error, "cannot save the list of rooms");
        })
    }
}

/// Advances the time and saves the index, until the host is dropped.
async fn keep_time(host: Weak<RoomHost>) {
    let mut saving: Option<JoinHandle<()>> = None;
    while let Some(host) = host.upgrade() {
        host.handle(Input::Tick);
        if host.is_unsaved.load(Ordering::Relaxed) && saving.as_ref().is_none_or(JoinHandle::is_finished) {
            saving = Some(tokio::spawn(async {
                if !matches!(spawn_blocking(move || host.save()).await, Ok(Ok(()))) {
                    sleep(SAVE_RETRY_DELAY).await;
                }
            }));
        }
        sleep(TICK).await;
    }
}
