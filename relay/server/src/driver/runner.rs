//! A node's event loop: one task owns the node, feeds it batches of inputs, and carries out each [`Ready`].

use super::clock::Clock;
use super::compute::{ActiveTasks, ComputePool, Task};
use super::handle::{NodeEnd, NodeHandle};
use super::recording::Recording;
use super::storage::Storage;
use super::transport::{Transport, TransportEvent};
use base::codec;
use base::ids::{ClusterId, NodeId};
use base::limits;
use base::time::{Duration, Time};
use node::api::{Event, Reply, Request, RequestError};
use node::sight::Sight;
use node::storage::StorageError;
use node::wire::session::{Frame, Profile, RelayFrame};
use node::{Deadline, Input, Node, Outgoing, PersistOp, PersistSequence, Ready, RelayNotice, RequestId};
use parking_lot::Mutex;
use serde::Serialize;
use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use tokio::sync::{Semaphore, broadcast, mpsc, oneshot, watch};
use tokio::time::sleep_until;

const LOG: &str = "relay::driver::runner";

/// Even an idle node wakes this often, to detect that it was suspended.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The id of the driver's own requests, whose replies say nothing. Those of clients start at 1.
pub(super) const OF_THE_DRIVER: RequestId = RequestId(0);

type Answer = oneshot::Sender<Result<Reply, RequestError>>;

/// A message from a [`NodeHandle`].
pub(super) enum Command {
    Request { id: RequestId, request: Request, answer: Answer },
    Abandon(RequestId),
    Profile(Profile),
    Inspect(Box<dyn FnOnce(&Node) + Send>),
    ShutDown,
}

/// A message from a storage or compute thread.
#[derive(Debug)]
pub(super) enum Completion {
    Persisted(PersistSequence),
    StorageFailed(StorageError),
    Input(Input),
}

pub(super) struct Runner {
    node: Node,
    recording: Option<Recording>,
    clock: Clock,
    storage: Storage,
    transport: Transport,
    pool: Arc<ComputePool>,
    tasks: ActiveTasks,
    completed: mpsc::UnboundedReceiver<Completion>,
    commands: mpsc::UnboundedReceiver<Command>,
    /// Received while batching, but not part of the batch. Handled next, like `event`.
    command: Option<Command>,
    event: Option<TransportEvent>,
    events: broadcast::Sender<Event>,
    leaderless_since: watch::Sender<Option<tokio::time::Instant>>,
    profile: watch::Sender<Profile>,
    end: watch::Sender<Option<NodeEnd>>,
    answers: BTreeMap<RequestId, Answer>,
    /// Writes that are not yet durable, in order.
    pending_writes: VecDeque<PendingWrite>,
    deadline: Option<Deadline>,
}

/// Effects that are held back until a write is durable.
struct PendingWrite {
    sequence: PersistSequence,
    cluster: Option<ClusterId>,
    messages: Vec<Outgoing>,
}

/// Inputs that the node handles in one call, which lowers the cost of each under load.
struct Batch<T> {
    all: Vec<T>,
    bytes: usize,
}

impl<T: Serialize> Batch<T> {
    fn new(first: T) -> Batch<T> {
        Batch { bytes: codec::encoded_bytes(&first), all: vec![first] }
    }

    fn has_room(&self) -> bool {
        self.all.len() < limits::INPUTS_AT_ONCE_MAX && self.bytes < limits::INPUTS_AT_ONCE_BYTES_MAX
    }

    /// Returns `next` if it does not fit.
    fn add(&mut self, next: T) -> Result<(), T> {
        let bytes = self.bytes + codec::encoded_bytes(&next);
        if bytes > limits::INPUTS_AT_ONCE_BYTES_MAX {
            return Err(next);
        }
        self.bytes = bytes;
        self.all.push(next);
        Ok(())
    }
}

impl Runner {
    pub fn new(
        node: Node,
        recording: Option<Recording>,
        clock: Clock,
        storage: Storage,
        transport: Transport,
        pool: Arc<ComputePool>,
        completed: mpsc::UnboundedReceiver<Completion>,
    ) -> (Runner, NodeHandle) {
        let (command_sender, commands) = mpsc::unbounded_channel();
        let (events, first_events) = broadcast::channel(limits::EVENTS_WAITING_MAX);
        let (profile, shown_profile) = watch::channel(node.introduction().clone());
        let (end_sender, end) = watch::channel(None);
        let leaderless_since = watch::Sender::new(None);
        let handle = NodeHandle {
            me: node.id(),
            room: transport.room.clone(),
            timeout_scale: transport.timeout_scale,
            commands: command_sender,
            requests: Arc::new(AtomicU64::new(1)),
            request_permits: Arc::new(Semaphore::new(limits::REQUESTS_WAITING_MAX)),
            readers: Arc::new(Semaphore::new(limits::FILES_READ_MAX)),
            upload_bytes: Arc::new(Semaphore::new(limits::UPLOADS_BYTES_MAX)),
            catalogue_cache: Arc::default(),
            damaged_results: Arc::default(),
            events: events.clone(),
            first_events: Arc::new(Mutex::new(Some(first_events))),
            leaderless_since: leaderless_since.subscribe(),
            profile: shown_profile,
            connection: transport.connection.clone(),
            revoked: transport.revoked.clone(),
            disk: storage.meter.clone(),
            end,
            client: None,
            sight: Sight::Manager,
            hold: None,
            _lease: None,
        };
        let runner = Runner {
            node,
            recording,
            clock,
            storage,
            transport,
            pool,
            tasks: ActiveTasks::default(),
            completed,
            commands,
            command: None,
            event: None,
            events,
            leaderless_since,
            profile,
            end: end_sender,
            answers: BTreeMap::new(),
            pending_writes: VecDeque::new(),
            deadline: None,
        };
        (runner, handle)
    }

    pub async fn run(mut self) {
        self.command = self.commands.try_recv().ok();
        let Err(end) = self.handle_inputs().await;
        let me = self.node.id();
        match &end {
            NodeEnd::ShutDown => tracing::info!(target: LOG, node = %me, "stopped"),
            // Not an error: the relay starts another observer when it needs one.
            failure if self.node.introduction().observer => {
                tracing::info!(target: LOG, node = %me, %failure, "stopped")
            }
            failure => tracing::error!(target: LOG, node = %me, %failure, "stopped"),
        }
        let ended = self.end.clone();
        self.close().await;
        ended.send_replace(Some(end));
    }

    async fn handle_inputs(&mut self) -> Result<Infallible, NodeEnd> {
        let mut ready = Ready::default();
        // Lets the node set its first timer, even if no message ever arrives.
        self.step(Input::Deadline, &mut ready)?;
        let mut input =
            self.pool.runs_server_tasks.then(|| Input::request(OF_THE_DRIVER, Request::AcceptServerTasks));
        // The first step loads the state, which can take as long as a pause.
        let mut is_loading = true;
        loop {
            if let Some(input) = input {
                self.step(input, &mut ready)?;
            }
            let now = self.clock.now();
            let latest = now + CHECK_INTERVAL;
            // A deadline in the past is due now.
            let due = self.deadline.map_or(latest, |deadline| deadline.at.clamp(now, latest));
            input = self.next_input(due).await?;
            let was_suspended = self.clock.was_suspended(due.since(now));
            if !std::mem::take(&mut is_loading) && was_suspended {
                tracing::info!(target: LOG, node = %self.node.id(), "this machine or process was paused for a while");
                self.step(Input::Woke, &mut ready)?;
            }
        }
    }

    fn step(&mut self, input: Input, ready: &mut Ready) -> Result<(), NodeEnd> {
        let now = self.clock.now();
        if let Some(recording) = &mut self.recording {
            recording.input(now, &input);
        }
        self.node.handle(now, input, ready);
        if let Some(recording) = &mut self.recording {
            recording.output(ready);
        }
        self.carry_out(ready)
    }

    /// Waits for the next event. `None` if it concerns only the driver.
    async fn next_input(&mut self, due: Time) -> Result<Option<Input>, NodeEnd> {
        if let Some(command) = self.command.take() {
            return self.on_command(Some(command));
        }
        if let Some(event) = self.event.take() {
            return self.on_transport(event);
        }
        tokio::select! {
            Some(completion) = self.completed.recv() => self.complete(completion),
            event = self.transport.next() => self.on_transport(event),
            command = self.commands.recv() => {
                // Tokio runs a woken task next, so under load each batch would have one request. Let other connections add theirs first.
                if !self.answers.is_empty() {
                    tokio::task::yield_now().await;
                }
                self.on_command(command)
            }
            () = sleep_until(self.clock.instant_of(due)) => {
                let passed = self.deadline.take_if(|deadline| deadline.at <= due);
                Ok(passed.map(|_| Input::Deadline))
            }
        }
    }

    fn complete(&mut self, completion: Completion) -> Result<Option<Input>, NodeEnd> {
        match completion {
            Completion::Input(input) => Ok(Some(input)),
            Completion::StorageFailed(error) => Err(NodeEnd::Storage(error)),
            Completion::Persisted(sequence) => {
                let durable = self.pending_writes.partition_point(|write| write.sequence <= sequence);
                for PendingWrite { cluster, messages, .. } in self.pending_writes.drain(..durable) {
                    if let Some(cluster) = cluster {
                        self.transport.belongs_to(cluster);
                    }
                    messages.into_iter().for_each(|message| self.transport.send_to_member(message));
                }
                Ok(Some(Input::Persisted(sequence)))
            }
        }
    }

    fn on_transport(&mut self, event: TransportEvent) -> Result<Option<Input>, NodeEnd> {
        match event {
            TransportEvent::Connected(welcome) => Ok(Some(Input::Connected(welcome))),
            TransportEvent::Disconnected => Ok(Some(Input::Disconnected)),
            TransportEvent::Received(RelayFrame::Deliver { from, frame }) => {
                Ok(Some(self.frames(from, frame)))
            }
            TransportEvent::Received(frame) => Ok(Input::from_relay(frame)),
            TransportEvent::FramesLost(node) => Ok(Some(Input::FramesLost(node))),
            TransportEvent::Refused(refusal) => Err(NodeEnd::Refused(refusal)),
        }
    }

    fn on_command(&mut self, command: Option<Command>) -> Result<Option<Input>, NodeEnd> {
        match command {
            Some(Command::Request { id, request, answer }) => {
                self.answers.insert(id, answer);
                Ok(Some(self.requests(id, request)))
            }
            Some(Command::Abandon(id)) => Ok(self.answers.remove(&id).map(|_| Input::Abandoned { id })),
            Some(Command::Profile(profile)) => Ok(Some(Input::Profile(profile))),
            Some(Command::Inspect(read)) => {
                read(&self.node);
                Ok(None)
            }
            Some(Command::ShutDown) | None => Err(NodeEnd::ShutDown),
        }
    }

    /// Batches this frame with those queued behind it.
    fn frames(&mut self, from: NodeId, frame: Frame) -> Input {
        let mut batch = Batch::new((from, frame));
        while batch.has_room()
            && let Some(event) = self.transport.try_next()
        {
            match event {
                TransportEvent::Received(RelayFrame::Deliver { from, frame }) => {
                    let Err((from, frame)) = batch.add((from, frame)) else { continue };
                    self.event = Some(TransportEvent::Received(RelayFrame::Deliver { from, frame }));
                }
                other => self.event = Some(other),
            }
            break;
        }
        Input::Frames(batch.all)
    }

    /// Batches this request with those queued behind it.
    fn requests(&mut self, id: RequestId, request: Request) -> Input {
        let mut batch = Batch::new((id, request));
        while batch.has_room()
            && let Ok(command) = self.commands.try_recv()
        {
            match command {
                Command::Request { id, request, answer } => match batch.add((id, request)) {
                    Ok(()) => {
                        self.answers.insert(id, answer);
                        continue;
                    }
                    Err((id, request)) => self.command = Some(Command::Request { id, request, answer }),
                },
                other => self.command = Some(other),
            }
            break;
        }
        Input::Requests(batch.all)
    }

    fn carry_out(&mut self, ready: &mut Ready) -> Result<(), NodeEnd> {
        let Ready {
            send_now,
            persist,
            send_after_persist,
            to_relay,
            blocks,
            compute,
            call_off,
            replies,
            events,
            deadline,
        } = ready;
        send_now.drain(..).for_each(|message| self.transport.send_to_member(message));
        let messages = std::mem::take(send_after_persist);
        match persist.take() {
            None => messages.into_iter().for_each(|message| self.transport.send_to_member(message)),
            Some(persist) => {
                let cluster = persist.operations.iter().rev().find_map(|operation| match operation {
                    PersistOp::Cluster(cluster) => Some(*cluster),
                    PersistOp::Raft(_) => None,
                });
                self.pending_writes.push_back(PendingWrite { sequence: persist.sequence, cluster, messages });
                self.storage.persist(persist);
            }
        }
        to_relay.drain(..).for_each(|notice| self.notify_relay(notice));
        blocks.drain(..).for_each(|operation| self.storage.block(operation));
        for task in compute.drain(..) {
            let active = self.tasks.add(task.ticket);
            self.pool.submit(Task::Compute(task), &self.transport.room, &self.storage, active);
        }
        for task in self.node.take_server_tasks() {
            let active = self.tasks.add(task.ticket);
            self.pool.submit(Task::Server(task), &self.transport.room, &self.storage, active);
        }
        call_off.drain(..).for_each(|task| self.tasks.cancel(task));
        for (id, result) in replies.drain(..) {
            // The request may have been abandoned.
            let _ = self.answers.remove(&id).map(|answer| answer.send(result));
        }
        let mut fatal = None;
        for event in events.drain(..) {
            match &event {
                Event::Fatal(reason) => fatal = Some(NodeEnd::Fatal(reason.clone())),
                Event::Cluster(view) if view.quorum.healthy == self.leaderless_since.borrow().is_some() => {
                    self.leaderless_since
                        .send_replace((!view.quorum.healthy).then(tokio::time::Instant::now));
                }
                _ => {}
            }
            let _ = self.events.send(event);
        }
        self.deadline = deadline.take();
        fatal.map_or(Ok(()), Err)
    }

    fn notify_relay(&self, notice: RelayNotice) {
        if let RelayNotice::Profile(profile) = &notice {
            self.transport.introduce(profile.clone());
            let _ = self.profile.send(profile.clone());
        }
        self.transport.send(notice.into());
    }

    /// Leaves the room, then waits for pending writes.
    async fn close(self) {
        let Runner { storage, transport, completed, recording, .. } = self;
        transport.close().await;
        // Makes the pool skip this node's queued tasks, which releases the stores.
        drop(completed);
        if tokio::task::spawn_blocking(move || drop((storage, recording))).await.is_err() {
            tracing::error!(target: LOG, "the node's files were not closed cleanly");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_are_bounded_in_count_and_bytes() {
        let mut small = Batch::new(0_u8);
        while small.has_room() {
            small.add(1).unwrap();
        }
        assert_eq!(small.all.len(), limits::INPUTS_AT_ONCE_MAX);

        // A length of up to 2 MiB takes 3 bytes.
        let of_bytes = |bytes: usize| "x".repeat(bytes - 3);
        let mut half = Batch::new(of_bytes(limits::INPUTS_AT_ONCE_BYTES_MAX / 2));
        assert!(half.add(of_bytes(limits::INPUTS_AT_ONCE_BYTES_MAX / 2 + 1)).is_err());
        assert!(half.add(of_bytes(limits::INPUTS_AT_ONCE_BYTES_MAX / 2)).is_ok());
        assert!(!half.has_room());
        assert!(!Batch::new(of_bytes(limits::INPUTS_AT_ONCE_BYTES_MAX)).has_room());
    }
}
