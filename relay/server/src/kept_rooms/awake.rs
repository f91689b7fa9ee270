//! The task of a room that is awake: it runs the room's node until no relay wants it.

use super::{KeptRooms, LOG, RoomError, State, WAKE_POLL_INTERVAL, WAKE_TIMEOUT};
use crate::driver::idle::IdleNode;
use crate::driver::{Connection, DataDirectory, NodeEnd, NodeHandle};
use crate::long_work;
use base::ids::RoomName;
use node::api::TroubleCode;
use node::safety::{Outage, Risk};
use node::state_machine::JobState;
use node::wire::session::Refusal;
use relay::os;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};

const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// A node without a leader would answer later.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);

/// After this time, a node answers even without a leader: its answers then say why.
const ELECTION_TIME_MAX: Duration = Duration::from_secs(4);

/// Between two starts of a node that fails.
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// After this time, a room that is being copied makes way for the next.
const COPYING_TIME_MAX: Duration = Duration::from_secs(120);

const COPYING_PAUSE: Duration = Duration::from_secs(600);

/// By then, a leader has replaced the offline voters that it can replace.
const REPLACING_TIME: Duration = Duration::from_secs(6);

/// While more rooms are awake, they sleep after [`CROWDED_IDLE_TIME`], so that a script that visits all of them does not run all at once.
const CROWDED: usize = 16;
const CROWDED_IDLE_TIME: Duration = Duration::from_secs(2);

/// Why a room has to be awake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// A member or a request.
    Use,
    /// It changes nothing, and the room sleeps again at once.
    Backup,
    OtherRelay,
}

/// The node once it answers, or why it has failed.
type Started = Option<Result<NodeHandle, String>>;

/// Keeps a room awake until it is dropped.
#[derive(Debug)]
pub struct Lease {
    held: Arc<()>,
    node: watch::Receiver<Started>,
    wake_timeout: Duration,
}

#[derive(Debug, Default)]
pub(super) struct Awake {
    /// Each lease has a clone of that of its purpose.
    held: [Arc<()>; 3],
    /// A lease may come and go between two checks.
    was_used: bool,
    /// By this relay.
    pub is_wanted: bool,
    node: watch::Sender<Started>,
    check: Arc<Notify>,
}

impl Lease {
    /// The handle and its clones keep the room awake, too.
    pub async fn node(&self) -> Result<NodeHandle, RoomError> {
        let mut node = self.node.clone();
        let started = timeout(self.wake_timeout, node.wait_for(Option::is_some)).await;
        let started = started.ok().and_then(|started| started.ok()?.clone());
        let started = started.unwrap_or_else(|| Err("it waits for the other relays".to_owned()));
        started.map(|node| node.holding(self.held.clone())).map_err(RoomError::Asleep)
    }
}

impl Awake {
    pub fn lease(&mut self, purpose: Purpose, wake_timeout: Duration) -> Lease {
        self.was_used |= purpose == Purpose::Use;
        if !self.is_wanted && purpose != Purpose::OtherRelay {
            self.notify();
        }
        Lease { held: self.held[purpose as usize].clone(), node: self.node.subscribe(), wake_timeout }
    }

    pub fn notify(&self) {
        self.check.notify_one();
    }

    fn is_held(&self, purpose: Purpose) -> bool {
        Arc::strong_count(&self.held[purpose as usize]) > 1
    }

    fn is_leased(&self) -> bool {
        self.held.iter().any(|held| Arc::strong_count(held) > 1)
    }
}

impl KeptRooms {
    pub(super) fn wake<'a>(self: &Arc<Self>, state: &'a mut State, room: &RoomName) -> &'a mut Awake {
        state.awake.entry(room.clone()).or_insert_with(|| {
            let awake = Awake::default();
            let (rooms, room, started, check) =
                (self.clone(), room.clone(), awake.node.clone(), awake.check.clone());
            let task = Task {
                rooms,
                room,
                started,
                check,
                node: None,
                launched: None,
                used: None,
                since: Instant::now(),
            };
            tokio::spawn(task.run());
            awake
        })
    }
}

struct Task {
    rooms: Arc<KeptRooms>,
    room: RoomName,
    started: watch::Sender<Started>,
    check: Arc<Notify>,
    node: Option<NodeHandle>,
    launched: Option<Instant>,
    /// The last use, until the idle time has passed.
    used: Option<Instant>,
    /// When the room woke, or its last use ended.
    since: Instant,
}

impl Task {
    async fn run(mut self) {
        tracing::debug!(target: LOG, room = %self.room, "room woken");
        loop {
            while self.is_needed().await {
                self.keep_node_running().await;
                self.note_copy().await;
                let is_starting = self.started.borrow().is_none() && self.since.elapsed() < WAKE_TIMEOUT;
                let pause = if is_starting { WAKE_POLL_INTERVAL } else { CHECK_INTERVAL };
                let _due = timeout(pause, self.check.notified()).await;
            }
            // The node does not leave the cluster, so it still has its vote when it wakes.
            if let Some(node) = self.node.take() {
                node.shutdown().await;
            }
            self.launched = None;
            let (has_ended, is_deleted) = self.rooms.change(|state| {
                let has_ended = self.must_stop(state) || !state.awake[&self.room].is_leased();
                state.awake.retain(|room, _| !has_ended || *room != self.room);
                if has_ended && !state.is_closing && self.since.elapsed() >= COPYING_TIME_MAX {
                    self.postpone_copy(state);
                }
                (has_ended, state.index.registry.deleted.contains(&self.room))
            });
            if is_deleted {
                let folder = self.rooms.folder.join(self.room.as_str());
                _ = tokio::task::spawn_blocking(move || crate::other_rooms::delete(&folder)).await;
            }
            if has_ended {
                // The program's allocator returns freed memory only while it is busy.
                long_work::run(|| mimalloc::collect(true));
                return tracing::debug!(target: LOG, room = %self.room, "room asleep");
            }
        }
    }

    fn postpone_copy(&self, state: &mut State) {
        if self.rooms.has_nodes()
            && state.index.is_behind(&self.room)
            && state.failed.insert(self.room.clone())
        {
            tracing::warn!(target: LOG, room = %self.room, "cannot copy a room to this relay");
            let (rooms, room) = (Arc::downgrade(&self.rooms), self.room.clone());
            tokio::spawn(async move {
                tokio::time::sleep(COPYING_PAUSE).await;
                rooms.upgrade().map(|rooms| rooms.change(|state| state.failed.remove(&room)))
            });
        }
    }

    fn must_stop(&self, state: &State) -> bool {
        state.is_closing || state.index.registry.deleted.contains(&self.room)
    }

    fn with<T>(&self, act: impl FnOnce(&mut Awake) -> T) -> T {
        act(self.rooms.state.lock().awake.get_mut(&self.room).expect("only this task removes it"))
    }

    /// If not, no further lease gets the running node.
    async fn is_needed(&mut self) -> bool {
        self.note_use().await;
        let is_behind = self.rooms.has_nodes() && self.rooms.state.lock().index.is_behind(&self.room);
        let is_wanted = self.used.is_some()
            || is_behind && self.since.elapsed() < COPYING_TIME_MAX
            || self.with(|awake| awake.is_held(Purpose::Backup));
        if self.with(|awake| std::mem::replace(&mut awake.is_wanted, is_wanted)) != is_wanted {
            self.rooms.change(|_| ());
        }
        let state = self.rooms.state.lock();
        let is_needed = !self.must_stop(&state) && (is_wanted || state.awake[&self.room].is_leased());
        if !is_needed {
            self.started.send_replace(None);
        }
        is_needed
    }

    /// Records when a use begins and ends, which makes every relay check its copy.
    async fn note_use(&mut self) {
        let (was_in_use, mut idle_time) = (self.used.is_some(), self.rooms.limits.idle_time);
        if self.rooms.state.lock().awake.len() > CROWDED {
            idle_time = idle_time.min(CROWDED_IDLE_TIME);
        }
        if self.rooms.state.lock().is_closing {
            self.used = None;
        } else if self.with(|awake| std::mem::take(&mut awake.was_used) || awake.is_held(Purpose::Use)) {
            self.used = Some(Instant::now());
        } else if self.used.is_some_and(|used| used.elapsed() >= idle_time) {
            self.used = is_counting(self.node.as_ref()).await.unwrap_or(false).then(Instant::now);
        }
        // Another relay may have recorded the end of its own use.
        let is_unrecorded =
            || self.rooms.read(|it| it.rooms.get(&self.room).is_some_and(|record| !record.in_use));
        if was_in_use == self.used.is_some() && !(was_in_use && is_unrecorded()) {
            return;
        }
        self.since = Instant::now();
        let size = size(self.node.as_ref().filter(|_| was_in_use)).await;
        self.rooms.change(|state| {
            if let Some(record) = state.index.registry.rooms.get_mut(&self.room) {
                record.used_at = os::now().max(record.used_at + Duration::from_millis(1));
                record.in_use = self.used.is_some();
                (record.texts, record.bytes) = size.unwrap_or((record.texts, record.bytes));
            }
        });
    }

    async fn keep_node_running(&mut self) {
        let KeptRooms { hub, folder, hosting, .. } = &*self.rooms;
        let (room, folder) = (&self.room, folder.join(self.room.as_str()));
        // An observer starts from nothing, and must not touch what an earlier node has stored.
        let folder = if hosting.observer { folder.join("observer") } else { folder };
        let fail = |error: &dyn std::fmt::Display| {
            tracing::error!(target: LOG, %room, %error, "a room's node has stopped; it starts again in 10 seconds");
            self.started.send_replace(Some(Err(error.to_string())));
        };
        if let Some(node) = self.node.take_if(|node| node.has_ended()) {
            let end = node.ended().await;
            fail(&end);
            // It has joined a lost cluster just before that was recovered.
            if matches!(end, NodeEnd::Refused(Refusal::OtherCluster { .. })) {
                long_work::run(|| {
                    IdleNode::open_member(&folder).ok().filter(IdleNode::is_empty).map(IdleNode::step_back)
                });
            }
        }
        let created_at = self.rooms.read(|registry| Some(registry.rooms.get(room)?.created_at));
        // A room that was found without a record may be from a creation that a crash has interrupted.
        let (is_new, is_found) = (created_at.is_none(), created_at == Some(base::time::Time::ZERO));
        let has_waited = |time| self.launched.is_none_or(|at| at.elapsed() >= time);
        match &self.node {
            // An empty node would found a second cluster if it came before the relay knew the first.
            None if has_waited(RETRY_DELAY)
                && (is_new || hub.is_kept(room) || DataDirectory::has_log(&folder)) =>
            {
                self.started.send_replace(None);
                self.node = hosting.launch(hub, room, &folder).await.inspect_err(|error| fail(error)).ok();
                self.launched = Some(Instant::now());
            }
            Some(_) if (is_new || is_found) && !hub.is_kept(room) => hub.reserve(room),
            Some(node) if hub.is_kept(room) => {
                let is_starting = self.started.borrow().is_none();
                if is_starting
                    && (has_waited(node.timeout_scale.of(ELECTION_TIME_MAX)) || is_serving(node).await)
                {
                    self.started.send_replace(Some(Ok(node.clone())));
                }
            }
            _ => {}
        }
    }

    /// Records that this relay has caught up with the room's last use.
    async fn note_copy(&self) -> Option<()> {
        let used_at = self.rooms.read(|registry| Some(registry.rooms.get(&self.room)?.used_at))?;
        let node = self.started.borrow().clone()?.ok();
        let node =
            node.filter(|_| self.rooms.has_nodes() && self.rooms.state.lock().index.is_behind(&self.room))?;
        // A linearizable read shows that the node has the whole log.
        is_counting(Some(&node)).await?;
        let quorum = node.cluster().await.ok()?.quorum;
        let has_voters =
            quorum.online == quorum.voters || self.since.elapsed() >= node.timeout_scale.of(REPLACING_TIME);
        let measures = node.measures().await.filter(|_| has_voters)?;
        let risks = measures.safety.risks(Outage::Wipe, &BTreeSet::new(), &[]);
        let is_complete =
            measures.joining.is_none() && risks.iter().all(|risk| *risk == Risk::CopiesNotReported);
        is_complete
            .then(|| self.rooms.change(|state| _ = state.index.copied.insert(self.room.clone(), used_at)))
    }
}

async fn is_serving(node: &NodeHandle) -> bool {
    let is_connected = *node.connection().borrow() == Connection::Connected;
    let is_ready = |view: node::api::ClusterView| {
        view.quorum.healthy && !view.trouble_code.is_some_and(TroubleCode::is_unready)
    };
    is_connected && node.cluster().await.is_ok_and(is_ready)
}

async fn is_counting(node: Option<&NodeHandle>) -> Option<bool> {
    let node = node?;
    let jobs = timeout(node.timeout_scale.of(ANSWER_TIMEOUT), node.jobs()).await.ok()?.ok()?;
    Some(jobs.iter().any(|job| job.state == JobState::Running))
}

/// The number and the bytes of the texts.
async fn size(node: Option<&NodeHandle>) -> Option<(u64, u64)> {
    let node = node?;
    let texts = timeout(node.timeout_scale.of(ANSWER_TIMEOUT), node.documents()).await.ok()?.ok()?;
    Some((texts.len() as u64, texts.iter().map(|text| text.bytes).sum()))
}

impl KeptRooms {
    /// The current number and bytes of the texts, if the room is awake.
    pub async fn size(&self, room: &RoomName) -> Option<(u64, u64)> {
        let node = self.state.lock().awake.get(room)?.node.borrow().clone()?.ok();
        size(node.as_ref()).await
    }
}
