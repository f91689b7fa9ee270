//! The handle to a running node. One task owns the node, and handles talk to it over channels.

use super::data_directory::remedy;
use super::disk::DiskMeter;
use super::runner::Command;
use crate::service::{CatalogueCache, DamagedResults, Hold, request_error};
use base::histogram::Histogram;
use base::ids::{NodeId, RoomName};
use base::limits;
use base::time::{Time, TimeoutScale};
use node::api::{ErrorCode, Event, Reply, Request, RequestError};
use node::sight::Sight;
use node::state_machine::Author;
use node::storage::StorageError;
#[cfg(test)]
use node::wire::session::Kind;
use node::wire::session::{Profile, Refusal};
use node::{Measures, Node, RequestId};
use parking_lot::Mutex;
use relay::broker::hub::RevokedLinks;
use std::any::Any;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit, broadcast, mpsc, oneshot, watch};
use tokio::time::{Instant, sleep_until};

/// A leadership transfer takes a few milliseconds, and the cluster aborts it after 300 ms.
const TRANSFER_TIMEOUT: Duration = Duration::from_millis(500);

/// The leader reassigns the vote after a second.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(3);

/// A running node. Clones are the same node; it runs until [`NodeHandle::shutdown`], or until it fails.
#[derive(Clone, Debug)]
pub struct NodeHandle {
    pub(super) me: NodeId,
    pub(super) room: RoomName,
    pub(crate) timeout_scale: TimeoutScale,
    pub(super) commands: mpsc::UnboundedSender<Command>,
    pub(super) requests: Arc<AtomicU64>,
    pub(super) request_permits: Arc<Semaphore>,
    /// Limits how many uploaded files are read at once.
    pub(super) readers: Arc<Semaphore>,
    /// One permit per byte of the chunks in flight. Uploads wait here, since the node would refuse more.
    pub(crate) upload_bytes: Arc<Semaphore>,
    pub(crate) catalogue_cache: Arc<CatalogueCache>,
    pub(crate) damaged_results: Arc<DamagedResults>,
    pub(super) events: broadcast::Sender<Event>,
    pub(super) first_events: Arc<Mutex<Option<broadcast::Receiver<Event>>>>,
    /// `None` while it has a leader and a quorum.
    pub(super) leaderless_since: watch::Receiver<Option<Instant>>,
    pub(super) profile: watch::Receiver<Profile>,
    pub(super) connection: watch::Receiver<Connection>,
    pub(super) revoked: RevokedLinks,
    pub(super) disk: Arc<DiskMeter>,
    pub(super) end: watch::Receiver<Option<NodeEnd>>,
    /// The client to which changes are attributed. `None`: the node itself.
    pub(super) client: Option<Author>,
    /// The calls of [`crate::service`] return only the texts, jobs and keys that this client sees.
    pub(super) sight: Sight,
    /// The blocks of a snapshot that this handle reads, although they may have been deleted.
    pub(crate) hold: Option<Arc<Hold>>,
    /// Keeps the node's room awake.
    pub(super) _lease: Option<Arc<dyn Any + Send + Sync>>,
}

/// The metrics of a node and its disk.
#[derive(Clone, Debug, PartialEq)]
pub struct Measured {
    pub node: Measures,
    /// The latency of log writes, including the sync.
    pub syncs: Histogram,
    /// The remaining capacity for texts and results, in bytes. `None` if no limit is known.
    pub room: Option<u64>,
}

/// The state of a node's connection to its relay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Connection {
    /// Connecting or reconnecting. `trouble` is the last error.
    Connecting {
        trouble: Option<String>,
    },
    Connected,
    /// Refused permanently.
    Refused(Refusal),
}

/// Why a node has stopped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NodeEnd {
    #[error("the node was shut down")]
    ShutDown,
    #[error("{0}")]
    Refused(Refusal),
    #[error("the node's disk failed: {0}. Nothing that was acknowledged is lost: {remedy}, then start the node again", remedy = remedy(.0))]
    Storage(StorageError),
    #[error("the node cannot continue: {0}")]
    Fatal(String),
}

impl NodeHandle {
    pub fn id(&self) -> NodeId {
        self.me
    }

    pub fn room(&self) -> &RoomName {
        &self.room
    }

    /// The node's data directory.
    pub fn folder(&self) -> &Path {
        self.disk.folder()
    }

    pub fn profile(&self) -> Profile {
        self.profile.borrow().clone()
    }

    /// A handle whose changes are attributed to `client`, or else to the node itself.
    pub fn for_client(self, client: Option<Author>) -> NodeHandle {
        NodeHandle { client, ..self }
    }

    /// A handle for which only so much of the room exists.
    pub(crate) fn with_sight(self, sight: Sight) -> NodeHandle {
        NodeHandle { sight, ..self }
    }

    pub(crate) fn sight(&self) -> Sight {
        self.sight
    }

    /// A handle that belongs to no client, and does not keep the room awake.
    pub(crate) fn for_background(&self) -> NodeHandle {
        NodeHandle { client: None, sight: Sight::Manager, hold: None, _lease: None, ..self.clone() }
    }

    pub(crate) fn holding(self, lease: Arc<dyn Any + Send + Sync>) -> NodeHandle {
        NodeHandle { _lease: Some(lease), ..self }
    }

    /// Sends a request and waits for the reply. Dropping the future abandons the request.
    pub async fn request(&self, request: Request) -> Result<Reply, RequestError> {
        let Ok(_permit) = self.request_permits.clone().try_acquire_owned() else {
            return Err(busy(format!("{} requests are waiting on this node", limits::REQUESTS_WAITING_MAX)));
        };
        let id = RequestId(self.requests.fetch_add(1, Ordering::Relaxed));
        let is_change = request.is_change();
        let request = match &self.client {
            Some(client) if is_change => Request::For { client: client.clone(), request: Box::new(request) },
            _ => request,
        };
        let (answer, answered) = oneshot::channel();
        if self.commands.send(Command::Request { id, request, answer }).is_err() {
            return Err(self.stopped_error(false));
        }
        let mut pending = PendingRequest { id, commands: &self.commands, open: true };
        let reply = answered.await;
        pending.open = false;
        reply.unwrap_or_else(|_| Err(self.stopped_error(is_change)))
    }

    /// A permit to hold while reading an uploaded file.
    pub fn take_reader(&self) -> Result<SemaphorePermit<'_>, RequestError> {
        let too_many = |_| busy(format!("{} files are being read on this node", limits::FILES_READ_MAX));
        self.readers.try_acquire().map_err(too_many)
    }

    /// Subscribes to future events. A receiver that lags misses the oldest.
    pub fn events(&self) -> broadcast::Receiver<Event> {
        self.events.subscribe()
    }

    /// `None` if the node has stopped. Exempt from the request limit, so an overloaded node still reports metrics.
    pub async fn measures(&self) -> Option<Measures> {
        self.inspect(Node::measures).await
    }

    /// The same with those of the disk.
    pub async fn measure(&self) -> Option<Measured> {
        let node = self.measures().await?;
        let disk = self.disk.clone();
        let free = tokio::task::spawn_blocking(move || disk.room()).await.ok()?;
        let room = [node.store.room, free].into_iter().flatten().min();
        Some(Measured { node, syncs: self.disk.syncs(), room })
    }

    /// Since when the node has seen each other member connected. Empty if it has stopped.
    pub async fn connected_since(&self) -> BTreeMap<NodeId, Time> {
        self.inspect(|node| node.connected_since().collect()).await.unwrap_or_default()
    }

    /// Reads from the node between two inputs. `None` if it has stopped.
    pub(crate) async fn inspect<T: Send + 'static>(&self, read: fn(&Node) -> T) -> Option<T> {
        let (answer, answered) = oneshot::channel();
        self.commands.send(Command::Inspect(Box::new(move |node| drop(answer.send(read(node)))))).ok()?;
        answered.await.ok()
    }

    /// Like [`NodeHandle::events`], but the first caller also gets the events since the node started.
    pub fn events_from_start(&self) -> broadcast::Receiver<Event> {
        self.first_events.lock().take().unwrap_or_else(|| self.events())
    }

    /// Sends [`Request::HoldWrites`], which takes effect before any later request.
    pub(crate) fn hold_writes(&self, held: bool) {
        let id = RequestId(self.requests.fetch_add(1, Ordering::Relaxed));
        let _ = self.commands.send(Command::Request {
            id,
            request: Request::HoldWrites { held },
            answer: oneshot::channel().0,
        });
    }

    pub fn set_profile(&self, profile: Profile) {
        let _ = self.commands.send(Command::Profile(profile));
    }

    pub fn connection(&self) -> watch::Receiver<Connection> {
        self.connection.clone()
    }

    /// The revoked links of its room. A relay tells them only to a node that has its own HTTP API.
    pub(crate) fn revoked_links(&self) -> RevokedLinks {
        self.revoked.clone()
    }

    /// Prepares to stop by transferring leadership, if this node has it. Gives up after a short timeout.
    pub async fn leave(&self, returns: bool) {
        let time_max = if returns { self.timeout_scale.of(TRANSFER_TIMEOUT) } else { LEAVE_TIMEOUT };
        let _late_or_stopped = tokio::time::timeout(time_max, self.request(Request::Leave { returns })).await;
    }

    /// Stops the node, and returns when its files are closed.
    pub async fn shutdown(&self) -> NodeEnd {
        let _ = self.commands.send(Command::ShutDown);
        self.ended().await
    }

    /// Waits until the node has had no leader for so long that others may have made changes without it.
    pub async fn cut_off(&self) -> RequestError {
        let time_max = self.timeout_scale.of(limits::WATCH_LEADERLESS_MAX);
        let mut leaderless_since = self.leaderless_since.clone();
        loop {
            let deadline = leaderless_since.borrow_and_update().map(|since| since + time_max);
            tokio::select! {
                biased;
                () = sleep_until(deadline.unwrap_or_else(Instant::now)), if deadline.is_some() => break,
                Ok(()) = leaderless_since.changed() => {}
                // It has stopped, which its requests report.
                else => std::future::pending().await,
            }
        }
        let hint = "ask another relay, or try again; `wordraft status` shows the reason";
        request_error(ErrorCode::NoQuorum, "this node has no leader, so it may miss changes", hint)
    }

    pub fn has_ended(&self) -> bool {
        self.end.borrow().is_some()
    }

    /// The node that answers requests: the first that reaches the leader, or else the first that runs and can say what is wrong.
    pub(crate) fn best_of(nodes: &[NodeHandle]) -> Option<&NodeHandle> {
        let running = nodes.iter().filter(|node| !node.has_ended());
        running.min_by_key(|node| node.leaderless_since.borrow().is_some())
    }

    /// Waits until the node has stopped, for any reason.
    pub async fn ended(&self) -> NodeEnd {
        let mut end = self.end.clone();
        match end.wait_for(Option::is_some).await {
            Ok(end) => end.clone().unwrap_or(NodeEnd::ShutDown),
            Err(_) => NodeEnd::Fatal("its task ended unexpectedly".to_owned()),
        }
    }

    fn stopped_error(&self, is_change: bool) -> RequestError {
        let end = self.end.borrow().clone();
        let message = end.map_or_else(|| "the node has stopped".to_owned(), |end| end.to_string());
        RequestError::stopped(is_change, message, "ask another node")
    }
}

#[cfg(test)]
impl NodeHandle {
    /// A mock node that replies to each request with `answer`.
    pub fn mock(
        events: broadcast::Sender<Event>,
        mut answer: impl FnMut(Request) -> Result<Reply, RequestError> + Send + 'static,
    ) -> NodeHandle {
        let me = NodeId::from_bytes([1; 10]);
        let profile = Profile::new("", Kind::Server);
        let (commands, mut received) = mpsc::unbounded_channel();
        let (end_sender, end) = watch::channel(None);
        tokio::spawn(async move {
            while let Some(command) = received.recv().await {
                match command {
                    // The request may have been abandoned.
                    Command::Request { request, answer: reply, .. } => drop(reply.send(answer(request))),
                    Command::ShutDown => break,
                    Command::Abandon(_) | Command::Profile(_) | Command::Inspect(_) => {}
                }
            }
            end_sender.send_replace(Some(NodeEnd::ShutDown));
        });
        NodeHandle {
            me,
            room: RoomName::default(),
            timeout_scale: TimeoutScale::default(),
            commands,
            requests: Arc::default(),
            request_permits: Arc::new(Semaphore::new(limits::REQUESTS_WAITING_MAX)),
            readers: Arc::new(Semaphore::new(limits::FILES_READ_MAX)),
            upload_bytes: Arc::new(Semaphore::new(limits::UPLOADS_BYTES_MAX)),
            catalogue_cache: Arc::default(),
            damaged_results: Arc::default(),
            events,
            first_events: Arc::default(),
            leaderless_since: watch::channel(None).1,
            profile: watch::channel(profile).1,
            connection: watch::channel(Connection::Connected).1,
            revoked: RevokedLinks::default(),
            disk: Arc::default(),
            end,
            client: None,
            sight: Sight::Manager,
            hold: None,
            _lease: None,
        }
    }
}

fn busy(message: String) -> RequestError {
    request_error(ErrorCode::Busy, message, "try again in a moment, or ask another node")
}

/// Abandons a request if its future is dropped before the reply arrives.
struct PendingRequest<'a> {
    id: RequestId,
    commands: &'a mpsc::UnboundedSender<Command>,
    open: bool,
}

impl Drop for PendingRequest<'_> {
    fn drop(&mut self) {
        if self.open {
            let _ = self.commands.send(Command::Abandon(self.id));
        }
    }
}
