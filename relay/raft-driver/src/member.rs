//! The handle to a running member.

use crate::driver::{Driver, Read, Reply, Request};
use crate::{Disk, Error, StateMachine, Transport};
use raft::{Bytes, Config, MembershipChange, NodeId, Raft, Rng, Seed, Status, StorageOp, Stored, Time};
use std::collections::BTreeSet;
use std::io;
use std::panic::{self, AssertUnwindSafe};
use std::sync::{Arc, OnceLock};
use tokio::sync::{mpsc, oneshot, watch};

/// Requests waiting for the driver. Further callers wait for a free slot.
const QUEUED_REQUESTS_MAX: usize = 256;

/// How a member starts.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Timeouts and limits, including how often to take snapshots.
    pub config: Config,
    id: NodeId,
    voters: Option<BTreeSet<NodeId>>,
}

impl Settings {
    /// For a member of a new cluster. All `voters` must start with the same set, which must include `id`.
    ///
    /// The set is used only if the disk is empty, so the same settings work for a restart.
    pub fn bootstrap(id: NodeId, voters: impl IntoIterator<Item = NodeId>) -> Settings {
        Settings { voters: Some(voters.into_iter().collect()), ..Settings::join(id) }
    }

    /// For a member that waits until a leader adds it with [`Member::change_membership`], or resumes from its disk.
    pub fn join(id: NodeId) -> Settings {
        Settings { config: Config::default(), id, voters: None }
    }

    fn check(&self, max_message_bytes: usize) -> Result<(), String> {
        self.config.check().map_err(|error| error.to_string())?;
        if self.voters.as_ref().is_some_and(|voters| !voters.contains(&self.id)) {
            return Err(format!("the initial voters must include this member, {}", self.id));
        }
        // With zero, the core would request snapshots in an endless loop once they exceed `max_snapshot_bytes`.
        if self.config.compact_after_entries == 0 {
            return Err("compact_after_entries must not be zero".into());
        }
        // The other half is headroom for the message's other fields and its encoding.
        let max = max_message_bytes / 2;
        let Config { max_command_bytes, max_append_bytes, snapshot_chunk_bytes, .. } = self.config;
        if max_command_bytes.max(max_append_bytes).max(snapshot_chunk_bytes) > max {
            return Err(format!(
                "max_command_bytes, max_append_bytes and snapshot_chunk_bytes must be at most {max} for this transport"
            ));
        }
        Ok(())
    }

    /// Restores the core from `disk`, bootstrapping it first if needed. Blocks.
    fn load(self, disk: &mut impl Disk) -> io::Result<Raft> {
        let mut stored = disk.load(self.id)?;
        let mut batch = Vec::new();
        if let Some(voters) = self.voters.filter(|_| stored == Stored::default()) {
            stored = Stored::bootstrap(voters);
            batch.push(StorageOp::HardState(stored.hard_state));
            batch.push(StorageOp::Append(stored.entries.clone().into()));
        }
        let mut seed = Seed::default();
        getrandom::fill(&mut seed).map_err(|error| io::Error::other(error.to_string()))?;
        let raft = Raft::new(self.id, self.config, stored, Rng::new(seed), Time::ZERO)
            .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
        if !batch.is_empty() {
            disk.write(batch)?;
        }
        Ok(raft)
    }
}

/// A handle to a running member. Clones refer to the same member, which stops when the last one is dropped.
///
/// Dropping the future of a request, for example on a timeout, does not withdraw it: its outcome is then unknown.
pub struct Member<S: StateMachine> {
    requests: mpsc::Sender<Request<S>>,
    /// Closed once the member has stopped and `failure` is final.
    status: watch::Receiver<Status>,
    failure: Arc<OnceLock<Arc<io::Error>>>,
}

impl<S: StateMachine> Clone for Member<S> {
    fn clone(&self) -> Self {
        Member { requests: self.requests.clone(), status: self.status.clone(), failure: self.failure.clone() }
    }
}

impl<S: StateMachine> Member<S> {
    /// Loads the disk and starts the member on the current Tokio runtime. Does not wait for an election.
    ///
    /// `machine` must be in its initial state, also after a restart: the driver restores the latest snapshot and applies
    /// the later commands again.
    pub async fn start(
        settings: Settings,
        machine: S,
        mut disk: impl Disk,
        transport: impl Transport,
    ) -> io::Result<Member<S>> {
        settings
            .check(transport.max_message_bytes())
            .map_err(|reason| io::Error::new(io::ErrorKind::InvalidInput, reason))?;
        let (raft, disk) = tokio::task::spawn_blocking(move || (settings.load(&mut disk), disk)).await?;
        let raft = raft?;
        let (requests, inbox) = mpsc::channel(QUEUED_REQUESTS_MAX);
        let (publisher, status) = watch::channel(raft.status());
        let failure = Arc::new(OnceLock::new());
        let member = Member { requests, status, failure: failure.clone() };
        let task = tokio::spawn(Driver::new(raft, machine, disk, transport, publisher.clone()).run(inbox));
        // A second task records the result, so that a panic in the state machine is reported too.
        tokio::spawn(async move {
            if let Err(error) = task.await.unwrap_or_else(|panic| Err(io::Error::other(panic))) {
                tracing::error!(%error, "the Raft member stopped");
                failure.get_or_init(|| Arc::new(error));
            }
            drop(publisher);
        });
        Ok(member)
    }

    /// Replicates a command, and returns the state machine's response once it is committed and applied. Leader only.
    pub async fn propose(&self, command: impl Into<Bytes>) -> Result<S::Response, Error> {
        let command = command.into();
        self.request(|reply| Request::Propose(command, reply), Error::OutcomeUnknown).await
    }

    /// Runs a linearizable query: it sees every command that completed before this call. Leader only.
    ///
    /// The query runs on the member's task, so keep it short. If it panics, this call panics and the member keeps running.
    pub async fn read<R: Send + 'static>(
        &self,
        query: impl FnOnce(&S) -> R + Send + 'static,
    ) -> Result<R, Error> {
        self.query(Request::Read, query).await
    }

    /// Runs a query on this member's own state, which may be out of date. Works on any member, even without a quorum.
    ///
    /// After a restart, the state is that of the latest snapshot until there is a leader, so results can go back in time.
    /// The query runs as in [`Member::read`].
    pub async fn read_stale<R: Send + 'static>(
        &self,
        query: impl FnOnce(&S) -> R + Send + 'static,
    ) -> Result<R, Error> {
        self.query(Request::ReadStale, query).await
    }

    /// Replaces the sets of voters and learners, and returns once the final configuration is committed. Leader only.
    ///
    /// Succeeds if `target` is already the configuration, so it can be retried after any error. It overwrites any change
    /// that completed since `target` was computed, so make changes from one place at a time.
    pub async fn change_membership(&self, target: MembershipChange) -> Result<(), Error> {
        self.request(|reply| Request::Change(target, reply), Error::OutcomeUnknown).await
    }

    /// Returns the member's latest status. It no longer changes once the member has stopped.
    pub fn status(&self) -> Status {
        self.status.borrow().clone()
    }

    /// Waits until the status meets `condition`, and returns it. Short-lived states may be missed.
    pub async fn wait_for(&self, mut condition: impl FnMut(&Status) -> bool) -> Result<Status, Error> {
        let mut updates = self.status.clone();
        updates.has_changed().map_err(|_| Error::Stopped)?;
        loop {
            let status = updates.borrow_and_update().clone();
            if condition(&status) {
                return Ok(status);
            }
            updates.changed().await.map_err(|_| Error::Stopped)?;
        }
    }

    /// Stops the member, and waits until its disk and transport are closed. Returns the same as [`Member::stopped`].
    ///
    /// The member stays in the configuration, so it can be restarted from its disk.
    pub async fn shutdown(&self) -> io::Result<()> {
        _ = self.requests.send(Request::Shutdown).await;
        self.stopped().await
    }

    /// Waits until the member stops. Returns an error if its disk, transport or state machine failed.
    pub async fn stopped(&self) -> io::Result<()> {
        _ = self.wait_for(|_| false).await;
        self.failure.get().map_or(Ok(()), |error| Err(io::Error::new(error.kind(), error.clone())))
    }

    /// Sends a query, and resumes its panic, if any, in the caller.
    async fn query<R: Send + 'static>(
        &self,
        kind: fn(Read<S>) -> Request<S>,
        query: impl FnOnce(&S) -> R + Send + 'static,
    ) -> Result<R, Error> {
        // A query has only shared access, so its panic cannot leave the state half updated.
        let guarded = |machine: &S| panic::catch_unwind(AssertUnwindSafe(|| query(machine)));
        let result = self.request(|reply| kind(replying(guarded, reply)), Error::Stopped).await?;
        Ok(result.unwrap_or_else(|payload| panic::resume_unwind(payload)))
    }

    /// Sends a request. Returns `unanswered` if the driver drops it without a reply.
    async fn request<R>(
        &self,
        request: impl FnOnce(Reply<R>) -> Request<S>,
        unanswered: Error,
    ) -> Result<R, Error> {
        let (reply, mut response) = oneshot::channel();
        self.requests.send(request(reply)).await.map_err(|_| Error::Stopped)?;
        tokio::select! {
            biased;
            result = &mut response => result.unwrap_or(Err(unanswered)),
            // A request that is queued just as the channel closes stays in it, and its reply is never dropped.
            () = self.requests.closed() => response.try_recv().unwrap_or(Err(unanswered)),
        }
    }
}

fn replying<S, R: Send + 'static>(query: impl FnOnce(&S) -> R + Send + 'static, reply: Reply<R>) -> Read<S> {
    Box::new(move |machine| _ = reply.send(machine.map(query)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::task::{Context, Poll, Waker};

    struct Empty;

    impl StateMachine for Empty {
        type Response = ();

        fn apply(&mut self, _: Bytes) {}

        fn snapshot(&self) -> Bytes {
            Bytes::new()
        }

        fn restore(&mut self, _: Bytes) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_request_that_outlives_the_driver_fails() {
        let id = NodeId::from_bytes([1; 10]);
        let raft = Raft::new(id, Config::default(), Stored::default(), Rng::from_u64(1), Time::ZERO).unwrap();
        let (requests, mut inbox) = mpsc::channel(1);
        let member: Member<Empty> =
            Member { requests, status: watch::channel(raft.status()).1, failure: Arc::default() };
        let mut proposal = std::pin::pin!(member.propose("x"));
        let mut context = Context::from_waker(Waker::noop());
        assert!(proposal.as_mut().poll(&mut context).is_pending());
        // Keeps the reply alive, as the closed channel would.
        let _request = inbox.try_recv().unwrap();
        drop(inbox);
        assert_eq!(proposal.poll(&mut context), Poll::Ready(Err(Error::OutcomeUnknown)));
    }
}
