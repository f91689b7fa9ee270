//! The task that feeds inputs to the Raft core and carries out its output.

use crate::{Disk, Error, StateMachine, Transport};
use raft::{
    Bytes, ChangeError, Duration, Entry, Index, MembershipChange, MembershipError, Message, NodeId, Output,
    Payload, PersistSequence, Position, Raft, ReadToken, Status, StorageOp, Time,
};
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::io;
use std::panic::{self, AssertUnwindSafe};
use std::pin::pin;
use std::task::Poll;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

/// Requests handled per output, which share their appends and their write.
const BATCHED_REQUESTS_MAX: usize = 256;

pub type Reply<R> = oneshot::Sender<Result<R, Error>>;

/// Runs a query and replies with its result, or replies with the error.
pub type Read<S> = Box<dyn FnOnce(Result<&S, Error>) + Send>;

pub enum Request<S: StateMachine> {
    Propose(Bytes, Reply<S::Response>),
    Read(Read<S>),
    ReadStale(Read<S>),
    Change(MembershipChange, Reply<()>),
    Shutdown,
}

/// One or more of the core's write batches, merged to share an fsync.
#[derive(Default)]
struct Batch {
    sequence: PersistSequence,
    ops: Vec<StorageOp>,
    send_after: Vec<(NodeId, Message)>,
}

pub struct Driver<S: StateMachine, D, T> {
    raft: Raft,
    machine: S,
    transport: T,
    status: watch::Sender<Status>,
    started: Instant,
    applied: Index,
    /// `None` while the task in `writing` has the disk.
    disk: Option<D>,
    writing: JoinSet<io::Result<(D, Batch)>>,
    next_batch: Option<Batch>,
    proposals: BTreeMap<Position, Reply<S::Response>>,
    changes: BTreeMap<Position, Reply<()>>,
    reads: BTreeMap<ReadToken, Read<S>>,
    last_read: ReadToken,
    /// Confirmed reads, each with the index that must be applied first.
    confirmed_reads: Vec<(Index, Read<S>)>,
    /// Successful requests. They are answered after the status is published, so that their callers see them in it.
    applied_proposals: Vec<(Reply<S::Response>, S::Response)>,
    applied_changes: Vec<Reply<()>>,
}

impl<S: StateMachine, D: Disk, T: Transport> Driver<S, D, T> {
    pub fn new(raft: Raft, machine: S, disk: D, transport: T, status: watch::Sender<Status>) -> Self {
        Driver {
            raft,
            machine,
            transport,
            status,
            started: Instant::now(),
            applied: Index::ZERO,
            disk: Some(disk),
            writing: JoinSet::new(),
            next_batch: None,
            proposals: BTreeMap::new(),
            changes: BTreeMap::new(),
            reads: BTreeMap::new(),
            last_read: ReadToken(0),
            confirmed_reads: Vec::new(),
            applied_proposals: Vec::new(),
            applied_changes: Vec::new(),
        }
    }

    pub async fn run(mut self, inbox: mpsc::Receiver<Request<S>>) -> io::Result<()> {
        let result = catch_panic(self.serve(inbox)).await;
        // Wait for the write in progress, even after a panic, so that the disk is closed when this task ends.
        let written = self.writing.join_next().await;
        result.unwrap_or_else(|payload| panic::resume_unwind(payload))?;
        written.map_or(Ok(()), |written| written?.map(drop))
    }

    async fn serve(&mut self, mut inbox: mpsc::Receiver<Request<S>>) -> io::Result<()> {
        let losses = crate::Losses::default();
        self.transport.report_losses_to(losses.clone());

        let mut requests = Vec::new();
        loop {
            self.process_outputs()?;
            let deadline = self.raft.deadline();
            let wake_at = self.started + deadline.map_or(Duration::ZERO, |time| time.since(Time::ZERO));
            tokio::select! {
                count = inbox.recv_many(&mut requests, BATCHED_REQUESTS_MAX) => {
                    if count == 0 || !requests.drain(..).all(|request| self.handle(request)) {
                        return Ok(());
                    }
                }
                received = self.transport.receive() => {
                    let (from, message) = received?;
                    // Late and duplicate messages are rejected in normal operation.
                    if let Err(error) = self.raft.step(self.now(), from, message) {
                        tracing::debug!(%from, %error, "ignored a Raft message");
                    }
                }
                peer = losses.next() => self.raft.peer_back(self.now(), peer),
                Some(written) = self.writing.join_next() => {
                    let (disk, batch) = written??;
                    self.disk = Some(disk);
                    self.send(batch.send_after);
                    self.raft.persisted(self.now(), batch.sequence);
                }
                () = sleep_until(wake_at), if deadline.is_some() => self.raft.tick(self.now()),
            }
        }
    }

    fn now(&self) -> Time {
        Time::ZERO + self.started.elapsed()
    }

    fn send(&mut self, messages: Vec<(NodeId, Message)>) {
        messages.into_iter().for_each(|(to, message)| self.transport.send(to, message));
    }

    /// Passes a request to the core. Returns whether to keep running.
    fn handle(&mut self, request: Request<S>) -> bool {
        match request {
            Request::Propose(command, reply) => match self.raft.propose(self.now(), [command]) {
                Ok(entries) => _ = self.proposals.insert(entries[0].position(), reply),
                Err(error) => _ = reply.send(Err(error.into())),
            },
            Request::Read(read) => self.start_read(read),
            Request::ReadStale(read) => read(Ok(&self.machine)),
            Request::Change(target, reply) => match self.raft.change_membership(self.now(), target) {
                Ok(position) => _ = self.changes.insert(position, reply),
                // A deposed leader may have an outdated configuration, so confirm leadership first.
                Err(ChangeError::Invalid(MembershipError::Unchanged)) => {
                    self.start_read(Box::new(|confirmed| _ = reply.send(confirmed.map(drop))));
                }
                Err(error) => _ = reply.send(Err(error.into())),
            },
            Request::Shutdown => return false,
        }
        true
    }

    fn start_read(&mut self, read: Read<S>) {
        self.last_read.0 += 1;
        self.reads.insert(self.last_read, read);
        self.raft.read(self.now(), self.last_read);
    }

    fn process_outputs(&mut self) -> io::Result<()> {
        loop {
            let output = self.raft.take_output();
            if output.is_empty() {
                break;
            }
            self.process(output)?;
        }
        self.start_write();
        // Once this member stops leading, it may never learn what became of its entries. Dropping a reply reports
        // `Error::OutcomeUnknown`.
        let status = self.raft.status();
        let is_pending = |position: &Position| status.is_leader() && position.term == status.term;
        if self.proposals.first_key_value().is_some_and(|(oldest, _)| !is_pending(oldest)) {
            self.proposals.retain(|position, _| is_pending(position));
        }
        self.changes.retain(|position, _| is_pending(position));
        self.status.send_replace(status);
        self.applied_proposals.drain(..).for_each(|(reply, response)| _ = reply.send(Ok(response)));
        self.applied_changes.drain(..).for_each(|reply| _ = reply.send(Ok(())));
        Ok(())
    }

    fn process(&mut self, output: Output) -> io::Result<()> {
        self.send(output.send_now);
        if let Some((sequence, ops)) = output.persist {
            let batch = self.next_batch.get_or_insert_default();
            batch.sequence = sequence;
            batch.ops.extend(ops);
            batch.send_after.extend(output.send_after_persist);
        }
        if let Some(snapshot) = output.install {
            self.machine.restore(snapshot.data)?;
            self.applied = snapshot.meta.last.index;
        }
        output.committed.into_iter().for_each(|entry| self.apply(entry));
        for outcome in output.reads {
            let Some(read) = self.reads.remove(&outcome.token) else { continue };
            match outcome.result {
                Ok(index) => self.confirmed_reads.push((index, read)),
                Err(error) => read(Err(error.into())),
            }
        }
        for (_, read) in self.confirmed_reads.extract_if(.., |(index, _)| *index <= self.applied) {
            read(Ok(&self.machine));
        }
        if output.want_snapshot
            && let Err(error) = self.raft.compact(self.now(), self.applied, self.machine.snapshot())
        {
            tracing::warn!(%error, "could not compact the Raft log");
        }
        Ok(())
    }

    fn apply(&mut self, entry: Entry) {
        let position = entry.position();
        self.applied = entry.index;
        match entry.payload {
            Payload::Command(command) => {
                let response = self.machine.apply(command);
                if let Some(reply) = self.proposals.remove(&position) {
                    self.applied_proposals.push((reply, response));
                }
            }
            // A change ends with the first configuration of its term that is not joint.
            Payload::Membership(membership) if !membership.is_joint() => {
                let first = Position { term: position.term, index: Index::ZERO };
                for (_, reply) in self.changes.extract_if(first..=position, |_, _| true) {
                    self.applied_changes.push(reply);
                }
            }
            Payload::Membership(_) | Payload::Noop => {}
        }
    }

    /// Writes the next batch in the background, unless a write is in progress.
    fn start_write(&mut self) {
        if let Some(mut disk) = self.disk.take_if(|_| self.next_batch.is_some())
            && let Some(mut batch) = self.next_batch.take()
        {
            self.writing.spawn_blocking(move || {
                if !batch.ops.is_empty() {
                    disk.write(std::mem::take(&mut batch.ops))?;
                }
                Ok((disk, batch))
            });
        }
    }
}

async fn catch_panic<R>(future: impl Future<Output = R>) -> std::thread::Result<R> {
    let mut future = pin!(future);
    poll_fn(|context| match panic::catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(context))) {
        Ok(poll) => poll.map(Ok),
        Err(payload) => Poll::Ready(Err(payload)),
    })
    .await
}
