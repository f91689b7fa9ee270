//! The requests of clients and members to the rooms. Each call passes an input, and waits for its effect.

use super::{LOG, RoomHost, State, files};
use crate::driver::NodeHandle;
use crate::long_work;
use base::ids::RoomName;
use base::limits;
use node::wire::session::{Eligibility, Refusal};
use relay::broker::hub::Hub;
use relay::broker::{Admitted, Listing};
use rooms::{DELETION_TIME_MAX, Door, Input, NotCreated, Purpose, Rooms, Status, Unserved};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::timeout;

/// How long a request waits for a room to wake.
const WAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long it waits for the other relays' answers. A dead link has timed out by then.
const ANSWER_TIMEOUT: Duration = limits::SILENCE_MAX.saturating_add(Duration::from_secs(1));

/// A node without a leader would answer later.
const SIZE_TIMEOUT: Duration = Duration::from_secs(1);

/// How long a backup waits for the rooms that it has woken to fall asleep, before it wakes the next.
const BACKUP_PAUSE_MAX: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
pub enum RoomError {
    #[error(transparent)]
    NotCreated(#[from] NotCreated),
    #[error("the room cannot be served: {0}")]
    Unserved(#[from] Unserved),
    #[error("the room's node has not started: {0}")]
    Asleep(String),
    #[error("this relay has yet to hear from the other relays, so it does not know which rooms exist")]
    Unknown,
    #[error("deleting a room needs a majority of the relays. Nothing was changed")]
    NoMajority,
    #[error("the relays have not agreed on the deletion in time. It may still happen")]
    Undecided,
    #[error("the list of rooms cannot be saved: {0}")]
    Unsaved(#[from] io::Error),
}

/// Keeps a room awake until it is dropped.
#[derive(Debug)]
pub struct Lease {
    host: Arc<RoomHost>,
    room: RoomName,
    purpose: Purpose,
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.host.handle(Input::Release(self.room.clone(), self.purpose));
    }
}

impl RoomHost {
    pub fn hub(&self) -> &Hub {
        &self.hub
    }

    fn lease(self: &Arc<Self>, room: &RoomName, purpose: Purpose) -> Lease {
        self.handle(Input::Hold(room.clone(), purpose));
        Lease { host: self.clone(), room: room.clone(), purpose }
    }

    async fn within<T>(&self, time_max: Duration, read: impl FnMut(&State) -> Option<T>) -> Option<T> {
        timeout(self.hub.timeout_scale().of(time_max), self.until(read)).await.ok()
    }

    pub fn lease_if_kept(self: &Arc<Self>, room: &RoomName) -> Option<Lease> {
        self.hub
            .with_broker(|broker| broker.listing(room) == Listing::Listed)
            .then(|| self.lease(room, Purpose::Use))
    }

    /// The node that answers for a room of any kind. The handle and its clones keep the room awake.
    pub async fn node(self: &Arc<Self>, room: &RoomName, purpose: Purpose) -> Result<NodeHandle, RoomError> {
        if *room == self.main_room
            && let Some(node) = self.main_nodes.get().and_then(|nodes| NodeHandle::best_of(nodes))
        {
            return Ok(node.clone());
        }
        if purpose == Purpose::Backup {
            self.within(BACKUP_PAUSE_MAX, |state| (!state.rooms.is_busy()).then_some(())).await;
        }

        self.read(|rooms| self.hub.with_broker(|broker| rooms.check_served(room, broker)))?;
        let lease = self.lease(room, purpose);
        let started = self.within(WAKE_TIMEOUT, |state| match state.rooms.failure(room) {
            Some(why) => Some(Err(why.to_owned())),
            None if state.rooms.status(room) == Status::Deleted => Some(Err(base::ROOM_DELETED.to_owned())),
            None => state.node(room).filter(|_| state.rooms.phase(room).answers()).cloned().map(Ok),
        });
        let node = started.await.unwrap_or_else(|| Err("it waits for the other relays".to_owned()));
        Ok(node.map_err(RoomError::Asleep)?.holding(Arc::new(lease)))
    }

    /// Wakes a kept room for a member. Only the relays' nodes vote there, since no other member can be woken.
    pub async fn admit(
        self: &Arc<Self>,
        room: &RoomName,
        member: &mut Admitted,
    ) -> Result<Option<Lease>, Refusal> {
        match self.read(|rooms| rooms.status(room)) {
            Status::Unlisted | Status::Deleted => return Ok(None),
            Status::Draft | Status::Undecided => return Err(Refusal::Founding),
            Status::Kept => {}
        }
        member.profile.eligibility = Eligibility::Never;
        let lease = self.lease(room, Purpose::Use);
        // After a restore, the member must not found an empty cluster before the node has claimed the room.
        let claimed = self
            .within(WAKE_TIMEOUT, |_| self.hub.with_broker(|broker| broker.is_on_disk(room)).then_some(()));
        claimed.await.map(|()| Some(lease)).ok_or(Refusal::Founding)
    }

    /// `Kept`, `Deleted`, or `Unlisted` for a room that only its members store. `None` if there is no such room.
    pub async fn look_up(self: &Arc<Self>, room: &RoomName) -> Result<Option<Status>, RoomError> {
        let found = |rooms: &Rooms| match rooms.status(room) {
            Status::Unlisted if self.hub.cluster_of(room).is_none() && !self.hub.has_members(room) => None,
            Status::Draft | Status::Undecided => None,
            status => Some(status),
        };
        if let Some(status) = self.read(found) {
            return Ok(Some(status));
        }

        self.hub.until_founding_delay_ends(&self.main_room).await;
        let question = self.state.lock().rooms.ask();
        self.check_known()?;
        let answer = self.within(ANSWER_TIMEOUT, |State { rooms, .. }| {
            let status = found(rooms);
            let is_absent = rooms.status(room) == Status::Unlisted && rooms.is_answered(question);
            (status.is_some() || is_absent).then_some(status)
        });
        answer.await.ok_or(RoomError::Unknown)
    }

    /// Checks that the list of kept rooms is complete.
    pub fn check_known(self: &Arc<Self>) -> Result<(), RoomError> {
        self.handle(Input::Tick);
        if self.read(Rooms::knows_all) { Ok(()) } else { Err(RoomError::Unknown) }
    }

    pub async fn create(self: &Arc<Self>, name: String) -> Result<RoomName, RoomError> {
        let room = files::new_id(&name);
        let (client, created) = oneshot::channel();
        self.state.lock().creations.insert(room.clone(), client);
        self.handle(Input::Create { room: room.clone(), name });
        // After a crash, the draft shows that the folder may be deleted.
        self.save_or_delete(&room)?;
        created.await.unwrap_or(Err(NotCreated::Unfinished))?;
        self.save_or_delete(&room)?;
        tracing::info!(target: LOG, %room, "room created");
        Ok(room)
    }

    fn save_or_delete(self: &Arc<Self>, room: &RoomName) -> io::Result<()> {
        long_work::run(|| self.save()).inspect_err(|_| self.handle(Input::Delete(room.clone())))
    }

    pub async fn delete(self: &Arc<Self>, room: &RoomName) -> Result<(), RoomError> {
        if !self.read(Rooms::can_decide) {
            return Err(RoomError::NoMajority);
        }
        self.handle(Input::Delete(room.clone()));
        let deleted = self
            .within(DELETION_TIME_MAX, |state| (state.rooms.status(room) == Status::Deleted).then_some(()));
        match deleted.await {
            Some(()) => Ok(()),
            None if self.hub.is_failing() => {
                Err(io::Error::other("the relay's log says why. The deletion may still happen").into())
            }
            None => Err(RoomError::Undecided),
        }
    }

    /// Replaces the room's door if `change` returns another. If that cannot be saved, a door closes, but does not open.
    pub fn change_door(
        self: &Arc<Self>,
        room: &RoomName,
        change: impl FnOnce(Option<Door>) -> Option<Door>,
    ) -> Result<(), RoomError> {
        long_work::run(|| {
            let _alone = self.saving.lock();
            let index = self.read(|rooms| rooms.index().clone());
            let Some(door) = change(index.doors().get(room).copied()) else { return Ok(()) };
            let saved = self.write(&index.with_door(room.clone(), door));
            if saved.is_ok() || door.links_until().is_none() {
                self.handle(Input::SetDoor(room.clone(), door));
            }
            Ok(saved?)
        })
    }

    /// The number of texts that count, and the bytes of all, if the room is awake.
    pub async fn size(&self, room: &RoomName) -> Option<(u64, u64)> {
        let node = self.state.lock().node(room)?.clone();
        let catalogue = timeout(node.timeout_scale.of(SIZE_TIMEOUT), node.catalogue()).await.ok()?.ok()?;
        Some(long_work::run(|| (catalogue.count_texts() as u64, catalogue.bytes())))
    }
}
