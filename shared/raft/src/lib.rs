#![doc = include_str!("../README.md")]
//! # The protocol
//!
//! The crate follows Diego Ongaro's dissertation, "Consensus: Bridging Theory and Practice" (2014). All section and
//! figure numbers refer to it. A *member* is what the dissertation calls a server, and the *driver* is the code that
//! embeds [`Raft`] and performs its IO. The cluster stays available while a majority of its voters can communicate.
//!
//! **Elections (§3.3, §3.4).** Each term has at most one leader, because a member votes once per term and a leader
//! needs a majority. A member campaigns when its randomized election timeout expires. It persists a vote before sending
//! it, so that it cannot vote again after a crash.
//!
//! **Replication (§3.5).** The leader sends entries together with the position of the preceding entry. A follower that
//! lacks that entry rejects the append, and the leader backtracks until the logs match. The follower then replaces any
//! conflicting entries, and acknowledges the new ones once they are durable.
//!
//! **Commitment (§3.6).** An entry of the leader's current term is committed once it is durable on a majority, which
//! also commits all earlier entries. Entries of earlier terms are never committed by counting replicas (Figure 3.7).
//! Members vote only for candidates whose log is at least as up to date as their own, so every later leader has all
//! committed entries.
//!
//! **Membership changes (§4).** A configuration takes effect when it is appended, and is rolled back if its entry is
//! truncated. A leader must commit an entry of its own term before it changes the configuration. Otherwise, two
//! successive leaders could each change one voter and end up with disjoint majorities.
//!
//! # Extensions
//!
//! | extension | module | purpose |
//! |---|---|---|
//! | pre-vote (§9.6) | `election` | a partitioned member rejoins without raising the cluster's term |
//! | leader stickiness (§4.2.3) | `election` | members that recently heard from a leader refuse to vote |
//! | prompt elections | `election` | a hint that the leader disconnected shortens the election timeout |
//! | learner campaigns | `election` | a learner may campaign if its newer log blocks another candidate |
//! | priorities | `election` | preferred members time out first; priority never affects a vote |
//! | leadership transfer (§3.10) | `election` | leadership moves without waiting for a timeout |
//! | adaptive timeout | `adaptive_timeout` | the election timeout grows on slow links |
//! | check-quorum (§6.2) | `replication` | a leader steps down if it loses its quorum or its disk stalls |
//! | pipelining (§10.2.2) | `replication`, `window`, `retransmission` | the leader keeps a window of appends in flight, and sends none of them again while a slow link may still be carrying it |
//! | log checks | `replication` | the leader detects followers that lost acknowledged entries |
//! | parallel writes (§10.2.1) | `storage` | the leader replicates entries while it writes them to its own disk |
//! | ReadIndex (§6.4) | `reads` | a linearizable read costs a heartbeat round instead of a log entry |
//! | lease reads (§6.4.1) | `reads` | reads skip the round if clock rates can be trusted; off by default |
//! | joint consensus (§4.3) | `membership` | any number of voters can change atomically |
//! | snapshots (§5) | `snapshot` | the log stays short, and a lagging follower receives the state instead |
//!
//! # Reading the source
//!
//! Start with `lib.rs`, which holds the state, dispatches messages and assembles the output. The protocol is in
//! `election.rs`, `replication.rs`, `reads.rs`, `membership.rs` and `snapshot.rs`. The other modules define the types
//! and data structures that these use.
//!
//! Read every `config.broken(Mutation::…)` as `false`. These branches inject known bugs to check that the tests catch
//! them, and are compiled out of normal builds.

#![warn(missing_docs)]

mod adaptive_timeout;
mod config;
mod election;
#[cfg(feature = "mutations")]
mod fingerprint;
mod log;
mod membership;
mod message;
mod mutation;
mod output;
mod progress;
mod quorum;
mod reads;
mod replication;
mod retransmission;
mod snapshot;
mod status;
mod storage;
mod types;
mod window;

// Types from other crates that appear in this crate's API, so that it works as the only dependency.
pub use base::ids::{Hash, NodeId, ParseIdError};
pub use base::rng::{Rng, Seed};
pub use base::time::{Duration, Time};
pub use bytes::Bytes;

pub use config::{Config, ConfigError, Priority};
pub use election::{Campaign, PreVoteResult};
pub use membership::{Membership, MembershipChange, MembershipError};
pub use message::{AppendOutcome, Message, Refusal, Round, SnapshotChunk, StepError};
#[cfg(feature = "mutations")]
pub use mutation::Mutation;
#[cfg(not(feature = "mutations"))]
use mutation::Mutation;
pub use output::{
    ChangeError, CompactError, NewError, Output, ProposeError, ReadError, ReadOutcome, TransferError,
};
pub use replication::Loss;
pub use status::{PeerState, PeerStatus, Role, SnapshotProgress, Status};
pub use storage::{Snapshot, SnapshotMeta, StorageOp, Stored};
pub use types::{Entries, Entry, HardState, Index, Payload, PersistSequence, Position, ReadToken, Term};

use adaptive_timeout::AdaptiveTimeout;
use base::collections::map_of;
use base::limits;
use log::Log;
use progress::{Leadership, Progress};
use replication::check_append;
use snapshot::IncomingSnapshot;
use std::collections::BTreeMap;
use storage::Writes;

/// The highest snapshot index accepted from a peer or from disk. No real log reaches it.
const INDEX_MAX: Index = Index::new(u64::MAX / 2);

/// The responses to an election or pre-vote so far: `true` if granted.
type Votes = BTreeMap<NodeId, bool>;

/// One member of a Raft cluster.
///
/// The driver feeds it inputs, then collects their effects with [`Raft::take_output`]. Feeding several inputs first
/// batches their messages and writes.
#[derive(Debug)]
// Two copies of a member could vote twice, so only the model checker may clone one.
#[cfg_attr(feature = "mutations", derive(Clone))]
pub struct Raft {
    id: NodeId,
    config: Config,
    priority: Priority,
    rng: Rng,
    /// The latest time passed to any input. Never decreases.
    now: Time,
    hard_state: HardState,
    log: Log,
    writes: Writes,
    state: State,
    leader: Option<NodeId>,
    /// Election diagnostics. Present while no leader is known.
    campaign: Option<Campaign>,
    /// When the leader was last heard from. Cleared when it is reported as disconnected.
    leader_contact: Option<Time>,
    /// Voters reported as disconnected, and when each report expires.
    suspected: BTreeMap<NodeId, Time>,
    /// With lease reads, this member refuses to vote before this time, because the leader's lease depends on it.
    promised_until: Time,
    election_deadline: Time,
    /// When this member last started a pre-vote.
    pre_vote_at: Time,
    /// Set when this non-voter refuses a pre-vote because its own log is newer. Cleared once there is a leader.
    learner_may_campaign: bool,
    /// The remaining attempts of a prompt election; see [`Raft::peer_lost`].
    prompt_attempts: u8,
    adaptive_timeout: AdaptiveTimeout,
    /// See [`Raft::set_required_learner`].
    required_learner: Option<NodeId>,
    /// See [`Raft::set_learner_heartbeat_interval`].
    learner_heartbeat_interval: Duration,
    /// After an oversized snapshot, no new one is requested until this index has been delivered.
    snapshot_not_before: Index,
    /// The log has to be compacted up to this entry at least, without a tail.
    erase_to: Option<Index>,
    incoming: Option<IncomingSnapshot>,
    /// The index up to which the log is known to match the current leader's. Resets with each term and restart.
    verified: Index,
    output: Output,
}

/// The roles of Figure 3.3 plus pre-candidate (§9.6), each with its own volatile state.
#[derive(Clone, Debug)]
enum State {
    Follower,
    PreCandidate(Votes),
    Candidate(Votes),
    Leader(Box<Leadership>),
}

/// # Inputs and output
impl Raft {
    /// Starts a member from its persistent state. Fails if `config` is invalid or `stored` is inconsistent.
    ///
    /// The first output installs the stored snapshot, if any. Later entries are delivered again once they are known to
    /// be committed.
    pub fn new(id: NodeId, config: Config, stored: Stored, rng: Rng, now: Time) -> Result<Raft, NewError> {
        config.check()?;
        let install = stored.snapshot.clone();
        #[cfg_attr(not(feature = "mutations"), expect(unused_mut))]
        let mut log = Log::restore(stored.snapshot, stored.entries)?;
        #[cfg(feature = "mutations")]
        {
            log.configuration_at_commit = config.broken(Mutation::ConfigurationAtCommit);
            if config.broken(Mutation::EmptyDiskIsCluster) {
                log.bootstrap_if_empty(id);
            }
        }
        if stored.hard_state.term > Term::MAX {
            return Err(NewError::Stored("an impossible term"));
        }
        if log.last().term > stored.hard_state.term {
            return Err(NewError::Stored("an entry of a term that was never entered"));
        }
        // A sole voter campaigns immediately, unless the leader of an earlier configuration may still hold a lease.
        let is_alone = !config.lease_reads && log.membership().all_voters() == [id].into();
        let mut raft = Raft {
            id,
            config,
            priority: Priority::default(),
            rng,
            now,
            hard_state: stored.hard_state,
            writes: Writes::new(log.last().index),
            log,
            state: State::Follower,
            leader: None,
            campaign: Some(Campaign::new(now)),
            leader_contact: None,
            suspected: BTreeMap::new(),
            promised_until: now,
            election_deadline: now,
            pre_vote_at: Time::ZERO,
            learner_may_campaign: false,
            prompt_attempts: 0,
            adaptive_timeout: AdaptiveTimeout::default(),
            required_learner: None,
            learner_heartbeat_interval: Duration::ZERO,
            snapshot_not_before: Index::ZERO,
            erase_to: None,
            incoming: None,
            verified: Index::ZERO,
            output: Output { install, state_changed: true, ..Output::default() },
        };
        if !is_alone {
            // Lease promises are not persisted, so assume that one was made just before the restart.
            raft.promise_lease();
            raft.reset_election_deadline();
        }
        Ok(raft)
    }

    /// Advances the clock and fires expired timers. Call it at [`Raft::deadline`]; extra calls are harmless.
    pub fn tick(&mut self, now: Time) {
        self.advance_clock(now);
        if self.config.broken(Mutation::PatienceDrawnAtEveryTick) {
            self.reset_election_deadline();
        }
        if !matches!(self.state, State::Leader(_)) && self.now >= self.election_deadline {
            self.handle_election_timeout();
        }
    }

    /// Returns when to call [`Raft::tick`] next, or `None` if no timer is running.
    pub fn deadline(&self) -> Option<Time> {
        match &self.state {
            State::Leader(leadership) => {
                let transfer = leadership.transfer.map(|transfer| transfer.until);
                [transfer, leadership.announce_commit_at, Some(leadership.heartbeat_at)]
                    .into_iter()
                    .flatten()
                    .min()
            }
            _ => self.can_campaign().then_some(self.election_deadline),
        }
    }

    /// Updates the clock and fires the leader's timers before an input is processed.
    ///
    /// After a process pause, a leader must check its quorum before it trusts queued responses. The election timer
    /// fires only in `tick`, because a follower's queue may contain a heartbeat.
    fn advance_clock(&mut self, now: Time) {
        let ignores_pause = self.config.broken(Mutation::PauseGoesUnnoticed)
            && now.since(self.now) > self.config.election_timeout;
        self.now = self.now.max(now);
        if ignores_pause {
            return;
        }
        if let State::Leader(leadership) = &mut self.state {
            leadership.needs_send |= leadership.announce_commit_at.is_some_and(|at| self.now >= at);
            if self.now >= leadership.heartbeat_at {
                self.tick_heartbeat();
            }
        }
        self.abort_expired_transfer();
    }

    /// Reports that the process was suspended for much longer than an election timeout.
    ///
    /// A leader checks its quorum. A follower restarts its election timer, since heartbeats may still be queued.
    pub fn woke(&mut self, now: Time) {
        self.advance_clock(now);
        // Any queued pre-vote responses are out of date.
        if matches!(self.state, State::PreCandidate(_)) {
            self.set_role(State::Follower, None);
        }
        self.reset_election_deadline();
    }

    /// Reports that a busy machine has made this member miss a deadline by `delay`. Call it before the next input.
    ///
    /// Messages may be queued, and members on the same machine could send none. For a minute, the election timeout is therefore
    /// at least twice the delay, within [`Config::timeout_doublings_max`]. Leases and prompt elections keep their timing.
    pub fn stalled(&mut self, now: Time, delay: Duration) {
        if self.config.timeout_doublings_max == 0 {
            return;
        }
        self.adaptive_timeout.outlast(&self.config, now, delay);
        self.advance_clock(now);

        // The leader gets time to be heard. Without a limit, repeated stalls could put off an election for ever.
        if let Some(contact) =
            self.leader_contact.filter(|_| self.leader.is_some() && self.prompt_attempts == 0)
        {
            let timeout = self.election_timeout();
            let grace_until = (self.now + timeout).min(contact + timeout * 3);
            self.election_deadline = self.election_deadline.max(grace_until);
        }
    }

    /// Reports that all write batches up to and including `sequence` are durable.
    pub fn persisted(&mut self, now: Time, sequence: PersistSequence) {
        self.advance_clock(now);
        if !self.writes.acknowledge(sequence) {
            return;
        }
        if self.writes.is_hard_state_durable() {
            self.count_own_vote();
        }
        self.advance_commit();
    }

    /// Reports that the connection to `peer` closed. This is only a hint: a false report is safe.
    ///
    /// A leader pauses replication to the peer. If the peer is the leader, this member starts a *prompt election*: it
    /// campaigns after [`Config::prompt_delay`] instead of a full election timeout.
    pub fn peer_lost(&mut self, now: Time, peer: NodeId) {
        self.advance_clock(now);
        self.abort_transfer_to(peer);
        if let State::Leader(leadership) = &mut self.state
            && let Some(progress) = leadership.peers.get_mut(&peer)
        {
            progress.pause();
        }
        if !self.config.lease_reads {
            self.suspect(peer);
        }
    }

    /// Reports that the connection to `peer` opened, or that it carries messages again after it has lost some. A leader probes the peer
    /// immediately. Without this report, it waits for as long as a very slow link could take before it repeats a long message.
    pub fn peer_back(&mut self, now: Time, peer: NodeId) {
        self.advance_clock(now);
        self.suspected.remove(&peer);
        let now = self.now;
        if let State::Leader(leadership) = &mut self.state
            && let Some(progress) = leadership.peers.get_mut(&peer)
        {
            progress.resume(now);
            leadership.needs_send = true;
        }
    }

    /// Returns the effects of all inputs since the previous output.
    pub fn take_output(&mut self) -> Output {
        let mut output = Output::default();
        self.fill_output(&mut output);
        output
    }

    /// Like [`Raft::take_output`], but overwrites `output` to reuse its allocations.
    pub fn fill_output(&mut self, output: &mut Output) {
        if matches!(&self.state, State::Leader(leadership) if leadership.reads.want_round()) {
            self.broadcast_heartbeat();
        }
        self.send_appends();
        if let Some((_, ops)) = output.persist.take() {
            self.writes.reuse(ops);
        }
        output.clear();
        std::mem::swap(output, &mut self.output);
        if self.writes.are_backed_up() {
            // Hold pending writes back for a later batch. Peers retry, so the responses can be dropped.
            output.send_after_persist.clear();
        } else {
            let needs_barrier = !output.send_after_persist.is_empty();
            output.persist = self.writes.take_batch(self.now, &self.log, self.hard_state, needs_barrier);
            if output.persist.is_none() {
                output.send_now.append(&mut output.send_after_persist);
            }
        }
        self.log.deliver(&mut output.committed);
        self.drop_obsolete_snapshot();
        output.want_snapshot = self.wants_snapshot();
    }
}

/// # Receiving messages
impl Raft {
    /// Processes a message from a peer. An invalid message returns an error; it never panics or changes the log.
    ///
    /// Checks that do not need the log run before any state changes; see [`StepError`].
    pub fn step(&mut self, now: Time, from: NodeId, message: Message) -> Result<(), StepError> {
        self.advance_clock(now);
        if from == self.id {
            return Err(StepError::FromSelf);
        }
        if message.term() > Term::MAX || self.is_term_jump(&message) {
            return Err(StepError::Malformed("an impossible term"));
        }
        match message {
            Message::PreVote { term, last } => {
                self.handle_pre_vote(from, term, last);
                Ok(())
            }
            Message::Vote { term, last, transfer } => self.handle_vote(from, term, last, transfer),
            Message::PreVoteResponse { term, request, refusal } => {
                self.check_voter(from)?;
                self.handle_pre_vote_response(from, term, request, refusal)
            }
            Message::VoteResponse { term, granted } => {
                self.check_voter(from)?;
                if self.check_term(term)? { self.handle_vote_response(from, granted) } else { Ok(()) }
            }
            Message::Append { .. } | Message::Heartbeat { .. } | Message::Snapshot { .. } => {
                self.dispatch_from_leader(from, message)
            }
            Message::AppendResponse { .. }
            | Message::HeartbeatResponse { .. }
            | Message::SnapshotResponse { .. } => self.dispatch_from_follower(from, message),
            Message::TimeoutNow { term } => {
                if term != self.hard_state.term {
                    return Err(self.stale(term));
                }
                self.handle_timeout_now(from)
            }
        }
    }

    fn dispatch_from_leader(&mut self, from: NodeId, message: Message) -> Result<(), StepError> {
        match &message {
            Message::Append { term, previous, entries, .. } => check_append(*term, *previous, entries)?,
            Message::Snapshot { term, chunk } => self.check_chunk(*term, chunk)?,
            _ => {}
        }
        self.accept_leader(from, message.term())?;
        match message {
            Message::Append { previous, entries, commit, .. } => {
                self.handle_append(from, previous, entries, commit)
            }
            Message::Heartbeat { commit, round, .. } => self.handle_heartbeat(from, commit, round),
            Message::Snapshot { chunk, .. } => {
                self.handle_snapshot(from, *chunk);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn dispatch_from_follower(&mut self, from: NodeId, message: Message) -> Result<(), StepError> {
        let State::Leader(leadership) = &self.state else {
            if message.term() == self.hard_state.term {
                self.note_late_response();
            }
            return Err(StepError::NotExpected);
        };
        let Some(progress) = leadership.peers.get(&from) else { return Err(StepError::NotAsked(from)) };
        // A removed member still receives entries, but its term must not depose the leader.
        if progress.removed.is_some() && message.term() > self.hard_state.term {
            return Err(StepError::NotAsked(from));
        }
        if !self.check_term(message.term())? {
            return Ok(());
        }
        self.record_follower_contact(from);
        match message {
            Message::AppendResponse { outcome, .. } => return self.handle_append_response(from, outcome),
            Message::HeartbeatResponse { round, .. } => self.handle_heartbeat_response(from, round),
            Message::SnapshotResponse { last, digest, received, .. } => {
                self.handle_snapshot_response(from, last, digest, received);
            }
            _ => {}
        }
        Ok(())
    }

    /// Follows `from` as the leader of `term`, unless that term is stale or already has another leader.
    fn accept_leader(&mut self, from: NodeId, term: Term) -> Result<(), StepError> {
        if term < self.hard_state.term {
            self.note_stale_leader(term);
            self.reject_stale_leader(from);
            return Err(self.stale(term));
        }
        if let Some(leader) = self.leader.filter(|leader| *leader != from && term == self.hard_state.term) {
            return Err(StepError::SecondLeader(from, leader));
        }
        self.become_follower(term, Some(from));
        self.promise_lease();
        self.record_leader_contact(from);
        Ok(())
    }

    /// Sends our term to a stale leader so that it steps down. Otherwise, this member could never rejoin: it rejects
    /// the leader's messages, and the other members refuse its pre-votes.
    fn reject_stale_leader(&mut self, to: NodeId) {
        if self.config.broken(Mutation::LowTermsGetNoAnswer) {
            return;
        }
        let outcome = AppendOutcome::Rejected { previous: Index::ZERO, hint: Position::ZERO };
        self.send(to, Message::AppendResponse { term: self.hard_state.term, outcome });
    }

    fn record_follower_contact(&mut self, from: NodeId) {
        let now = self.now;
        if let State::Leader(leadership) = &mut self.state
            && let Some(progress) = leadership.peers.get_mut(&from)
        {
            progress.heard_at = now;
        }
    }

    /// Returns true for the current term. Steps down and returns false for a higher one, and fails for a lower one.
    fn check_term(&mut self, term: Term) -> Result<bool, StepError> {
        if term < self.hard_state.term && !self.config.broken(Mutation::OldTermsAnswer) {
            return Err(self.stale(term));
        }
        if term > self.hard_state.term {
            self.become_follower(term, None);
            return Ok(false);
        }
        Ok(true)
    }

    /// Whether the message's term is implausibly far ahead, as in an attempt to exhaust the term space.
    ///
    /// A member with an empty log accepts any term from a leader. A forged term can then lock out that one member,
    /// whereas enforcing the limit would lock out all new members once the cluster's term exceeded it.
    fn is_term_jump(&self, message: &Message) -> bool {
        let is_new = self.log.last() == Position::ZERO;
        let is_from_leader =
            matches!(message, Message::Append { .. } | Message::Heartbeat { .. } | Message::Snapshot { .. });
        let ahead = message.term().get().saturating_sub(self.hard_state.term.get());
        ahead > limits::RAFT_TERM_JUMP_MAX && !(is_new && is_from_leader)
    }

    /// Accepts vote responses only from voters, so that a removed member with a high term cannot disrupt the cluster.
    fn check_voter(&self, from: NodeId) -> Result<(), StepError> {
        if self.log.membership().is_voter(from) { Ok(()) } else { Err(StepError::NotAsked(from)) }
    }

    fn stale(&self, message: Term) -> StepError {
        StepError::StaleTerm { message, current: self.hard_state.term }
    }

    /// Becomes a follower in `term`, which must be at least the current term.
    fn become_follower(&mut self, term: Term, leader: Option<NodeId>) {
        let was_follower = matches!(self.state, State::Follower);
        if term > self.hard_state.term {
            self.set_hard_state(HardState { term, vote: None });
        } else if was_follower && self.leader == leader {
            return;
        }
        self.set_role(State::Follower, leader);
        if !was_follower {
            self.reset_election_deadline();
        }
    }

    /// Changes the role and the known leader. Every role transition goes through here.
    fn set_role(&mut self, state: State, leader: Option<NodeId>) {
        self.output.state_changed = true;
        self.leader = leader;
        self.campaign = match leader {
            Some(_) => None,
            None => self.campaign.take().or_else(|| Some(Campaign::new(self.now))),
        };
        self.leader_contact = None;
        if let State::Leader(leadership) = std::mem::replace(&mut self.state, state) {
            leadership.reads.fail_all(leader, &mut self.output);
            self.release_entries();
        }
    }

    fn set_hard_state(&mut self, hard_state: HardState) {
        if self.hard_state != hard_state {
            if self.hard_state.term != hard_state.term {
                self.output.state_changed = true;
                self.verified = Index::ZERO;
            }
            self.hard_state = hard_state;
            self.writes.hard_state_changed();
        }
    }

    fn send(&mut self, to: NodeId, message: Message) {
        self.output.send_now.push((to, message));
    }
}

/// # Inspecting the state
impl Raft {
    /// Returns this member's current state and, on a leader, the progress of its followers.
    pub fn status(&self) -> Status {
        let log = &self.log;
        let leadership = match &self.state {
            State::Leader(leadership) => Some(&**leadership),
            _ => None,
        };
        let peers = leadership.map(|leadership| &leadership.peers).into_iter().flatten();
        Status {
            id: self.id,
            term: self.hard_state.term,
            role: self.role(),
            leader: self.leader,
            commit: log.commit(),
            delivered: log.delivered(),
            last: log.last(),
            first: log.compacted().next(),
            snapshot: log.snapshot_index(),
            membership: log.membership().clone(),
            membership_index: log.membership_index(),
            ready: leadership.is_some_and(|leadership| leadership.is_ready(log)),
            campaign: self.campaign.clone(),
            arriving: self.incoming.as_ref().map(IncomingSnapshot::progress),
            writing_since: self.writes.waiting_since(),
            transferring: leadership.and_then(|leadership| leadership.transfer).map(|transfer| transfer.to),
            peers: map_of(peers.map(|(id, progress)| (*id, self.peer_status(progress)))),
        }
    }

    /// Returns this member's role. Cheaper than [`Raft::status`].
    pub fn role(&self) -> Role {
        match &self.state {
            State::Follower if !self.log.membership().is_voter(self.id) => Role::Learner,
            State::Follower => Role::Follower,
            State::PreCandidate(_) => Role::PreCandidate,
            State::Candidate(_) => Role::Candidate,
            State::Leader(_) => Role::Leader,
        }
    }

    fn peer_status(&self, progress: &Progress) -> PeerStatus {
        PeerStatus {
            matched: progress.matched,
            next: progress.next,
            state: progress.state(),
            heard_at: progress.heard_at,
            active: self.now.since(progress.heard_at) < self.config.election_timeout,
            loss: progress.loss,
        }
    }

    /// Returns all entries in the log after `index`, committed or not.
    pub fn entries_after(&self, index: Index) -> Vec<Entry> {
        self.log.runs_from(index.max(self.log.compacted()).next()).flat_map(|run| run.to_vec()).collect()
    }
}
