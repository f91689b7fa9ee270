//! Log replication (§3.5), commitment (§3.6.2) and heartbeats, for both leader and follower.
//!
//! The file follows the path of an entry:
//!
//! 1. [`Raft::propose`] appends it to the leader's log.
//! 2. `send_appends` sends it when the driver takes the output, so that proposals are batched.
//! 3. `handle_append` adds it to the follower's log, and `acknowledge` responds once it is durable.
//! 4. `handle_append_response` updates the match index, and `advance_commit` commits it.
//!
//! Heartbeats come next. They are separate from appends, so they can be sent even when a follower's window is full. The
//! last section detects followers that have lost acknowledged entries.

use super::config::Config;
use super::log::Log;
use super::message::{AppendOutcome, Message, Round, StepError};
use super::mutation::Mutation;
use super::output::ProposeError;
use super::progress::{Flow, Leadership, Progress, Quiet};
use super::snapshot::SnapshotTransfer;
use super::types::{Entries, Entry, Index, Payload, Position, Term};
use super::{Raft, State};
use base::ids::NodeId;
use base::time::{Duration, Time};
use bytes::Bytes;

/// A probe may be rejected, and is repeated until it is answered. So it carries no more entries than its own header weighs.
/// That is enough for a new leader's first entry, which saves a round trip after each election.
const PROBE_BYTES_MAX: usize = 256;

/// # Proposing and sending entries
impl Raft {
    /// Appends all of `commands` to the leader's log, or none on error, and returns the new entries.
    ///
    /// A command is committed when [`Output::committed`](crate::Output::committed) contains its position. A different term at its index means
    /// that the command was lost.
    pub fn propose(
        &mut self,
        now: Time,
        commands: impl IntoIterator<Item = Bytes>,
    ) -> Result<Entries, ProposeError> {
        self.advance_clock(now);
        let State::Leader(leadership) = &self.state else {
            return Err(ProposeError::NotLeader { leader: self.leader });
        };
        if leadership.transfer.is_some() {
            return Err(ProposeError::Transferring);
        }
        let term = self.hard_state.term;
        let before = self.log.last().index;
        let entry = |(number, command)| {
            let index = before.plus(number).next();
            Entry { term, index, payload: Payload::Command(command) }
        };
        let entries: Entries = commands.into_iter().enumerate().map(entry).collect();
        self.check_proposal_size(&entries)?;
        self.append_run(entries.clone());
        Ok(entries)
    }

    fn check_proposal_size(&self, entries: &[Entry]) -> Result<(), ProposeError> {
        let max = self.config.max_command_bytes;
        if let Some(size) = entries.iter().map(|entry| entry.payload.size()).find(|size| *size > max) {
            return Err(ProposeError::TooLarge { size, max });
        }
        let waiting = if self.config.broken(Mutation::UncommittedNeverFreed) {
            self.log.since_snapshot().1
        } else {
            self.log.uncommitted_bytes()
        };
        let size: usize = entries.iter().map(Entry::size).sum();
        let is_alone = waiting == 0 && entries.len() == 1;
        if !is_alone && waiting + size as u64 > self.config.max_uncommitted_bytes as u64 {
            return Err(ProposeError::Busy);
        }
        Ok(())
    }

    /// Appends one entry of the current term to the leader's log.
    pub(super) fn append(&mut self, payload: Payload) -> Position {
        let entry = Entry { term: self.hard_state.term, index: self.log.last().index.next(), payload };
        let position = entry.position();
        self.append_run(vec![entry].into());
        position
    }

    /// Appends entries to the leader's log. The next output persists and replicates them in parallel.
    fn append_run(&mut self, entries: Entries) {
        self.writes.appended(self.log.last().index.next());
        self.log.extend(entries);
        self.wake_replication();
    }

    fn wake_replication(&mut self) {
        if let State::Leader(leadership) = &mut self.state {
            leadership.needs_send = true;
        }
    }

    /// Sends each follower as much as its window allows, and announces the commit index if that is due.
    pub(super) fn send_appends(&mut self) {
        let Some((leadership, mut outbox)) = self.outbox() else { return };
        if !std::mem::take(&mut leadership.needs_send) {
            return;
        }
        let announce_commit_at =
            leadership.announce_commit_at.unwrap_or(outbox.now + outbox.config.commit_delay);
        let mut all_announced = true;
        for (peer, progress) in &mut leadership.peers {
            outbox.replicate_to(*peer, progress);
            if announce_commit_at <= outbox.now || progress.sent_commit < progress.requested_commit {
                outbox.announce_commit(*peer, progress);
            }
            all_announced &= outbox.unannounced_commit(progress).is_none();
        }
        leadership.announce_commit_at = (!all_announced).then_some(announce_commit_at);
    }

    /// Sends the current commit index to `to` without waiting for [`Config::commit_delay`]: immediately, or as soon as
    /// it has acknowledged those entries. Does nothing unless this member is the leader.
    pub fn announce_commit(&mut self, to: NodeId) {
        let Some((leadership, mut outbox)) = self.outbox() else { return };
        if let Some(progress) = leadership.peers.get_mut(&to) {
            progress.requested_commit = outbox.log.commit();
            outbox.announce_commit(to, progress);
        }
    }

    /// Probes the follower's log with an empty append, which may be sent even if the window is full.
    fn send_empty_append(&mut self, to: NodeId) {
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get(&to) else { return };
        let index = progress.next.previous();
        let Some(term) = self.log.term_at(index) else { return };
        let previous = Position { term, index };
        let commit = self.log.commit();
        self.send(
            to,
            Message::Append { term: self.hard_state.term, previous, entries: Entries::default(), commit },
        );
    }

    fn outbox(&mut self) -> Option<(&mut Leadership, Outbox<'_>)> {
        let State::Leader(leadership) = &mut self.state else { return None };
        let outbox = Outbox {
            term: self.hard_state.term,
            now: self.now,
            log: &self.log,
            config: &self.config,
            messages: &mut self.output.send_now,
        };
        Some((leadership, outbox))
    }
}

/// The parts of [`Raft`] needed to build appends, borrowed separately so that a [`Progress`] can be updated too.
struct Outbox<'a> {
    term: Term,
    now: Time,
    log: &'a Log,
    config: &'a Config,
    messages: &'a mut Vec<(NodeId, Message)>,
}

impl Outbox<'_> {
    fn replicate_to(&mut self, peer: NodeId, progress: &mut Progress) {
        let is_idle =
            self.config.broken(Mutation::IdleLogSendsNoSnapshot) && self.log.last() == self.log.base();
        // Do not start a snapshot transfer while a probe is unanswered: the follower may be down.
        let may_begin = !matches!(progress.flow, Flow::Snapshot(_) | Flow::Probe { waiting: true });
        if may_begin && progress.next <= self.log.base().index && !is_idle {
            let Some((snapshot, digest)) = self.log.snapshot() else { return };
            progress.flow = Flow::Snapshot(SnapshotTransfer::new(snapshot.clone(), digest, self.now));
        }
        match &mut progress.flow {
            Flow::Probe { waiting: true } => {}
            Flow::Probe { waiting } => {
                *waiting = true;
                self.send_append(peer, progress);
            }
            Flow::Replicate(_) => self.stream(peer, progress),
            Flow::Snapshot(transfer) => {
                while let Some(range) = transfer.next_chunk(self.config) {
                    let message = transfer.message(self.term, range);
                    self.messages.push((peer, message));
                }
            }
        }
    }

    fn stream(&mut self, peer: NodeId, progress: &mut Progress) {
        let last = self.log.last().index;
        while progress.next <= last {
            match &progress.flow {
                Flow::Replicate(window) if !window.is_closed(self.config) => {}
                _ => return,
            }
            let (sent, bytes) = self.send_append(peer, progress);
            if let Flow::Replicate(window) = &mut progress.flow {
                window.add(progress.next.previous(), sent, bytes, self.now);
            }
            progress.next = sent.next();
        }
    }

    /// Sends one append, starting at `progress.next`. Returns its last index and the size of its entries.
    fn send_append(&mut self, peer: NodeId, progress: &mut Progress) -> (Index, usize) {
        let index = progress.next.previous();
        let Some(term) = self.log.term_at(index) else { return (index, 0) };
        let entries = self.entries_for(progress);
        let sent = index.plus(entries.len());
        let bytes = entries.iter().map(Entry::size).sum();
        let commit = self.log.commit();
        // A probe may be rejected, in which case the follower ignores its commit index.
        if matches!(progress.flow, Flow::Replicate(_)) {
            progress.sent_commit = progress.sent_commit.max(commit.min(sent));
        }
        let previous = Position { term, index };
        self.messages.push((peer, Message::Append { term: self.term, previous, entries, commit }));
        (sent, bytes)
    }

    fn entries_for(&self, progress: &Progress) -> Entries {
        let bytes_max = self.config.max_append_bytes;
        if matches!(progress.flow, Flow::Replicate(_)) || self.config.broken(Mutation::SendsAgainAtOnce) {
            return self.log.entries_from(progress.next, bytes_max);
        }

        let entries = self.log.entries_from(progress.next, bytes_max.min(PROBE_BYTES_MAX));
        let is_short = entries.first().is_none_or(|first| first.size() <= PROBE_BYTES_MAX);
        if is_short { entries } else { Entries::default() }
    }

    /// The commit index to announce to this follower, if it is higher than the last one sent.
    fn unannounced_commit(&self, progress: &Progress) -> Option<Index> {
        Some(self.log.commit().min(progress.matched)).filter(|commit| *commit > progress.sent_commit)
    }

    /// Announces the commit index in a heartbeat that needs no response, unless an append already carried it.
    fn announce_commit(&mut self, peer: NodeId, progress: &mut Progress) {
        let Some(commit) = self.unannounced_commit(progress) else { return };
        progress.sent_commit = commit;
        let round = Round::default();
        self.messages.push((peer, Message::Heartbeat { term: self.term, commit, round }));
    }
}

/// # Appending on the follower
impl Raft {
    /// Handles AppendEntries: runs the consistency check, appends new entries and advances the commit index.
    pub(super) fn handle_append(
        &mut self,
        from: NodeId,
        previous: Position,
        entries: Entries,
        commit: Index,
    ) -> Result<(), StepError> {
        if previous.index < self.log.base().index {
            // `previous` has been compacted away. Committed entries always match, so report the commit index.
            self.acknowledge(from, self.log.commit());
            return Ok(());
        }
        if !self.log.contains(previous) {
            return self.reject_append(from, previous);
        }
        let matched = previous.index.plus(entries.len());
        let known = entries.iter().take_while(|entry| self.log.contains(entry.position())).count();
        self.replace_tail(entries.slice(known..entries.len()))?;
        self.verified = self.verified.max(matched);
        self.log.commit_to(commit.min(matched).min(self.log.last().index));
        self.acknowledge(from, matched);
        Ok(())
    }

    /// Appends `entries`, first truncating any conflicting suffix of the log.
    fn replace_tail(&mut self, entries: Entries) -> Result<(), StepError> {
        let Some(first) = entries.first().map(|entry| entry.index) else { return Ok(()) };
        if first <= self.log.commit() {
            return Err(StepError::Malformed("entries contradict what is committed"));
        }
        // Truncation may roll back the configuration, so remember the current one.
        let before = (self.log.membership_index(), self.log.membership().clone());
        if first <= self.log.last().index {
            if self.config.broken(Mutation::KeepConflictingTail) {
                return Ok(());
            }
            self.log.truncate(first);
            if !self.config.broken(Mutation::OldWritesCountForNew) {
                self.writes.truncated(first);
            }
        }
        self.writes.appended(first);
        self.log.extend(entries);
        let is_same = before.0 == self.log.membership_index() && before.1 == *self.log.membership();
        self.output.state_changed |= !is_same;
        Ok(())
    }

    fn reject_append(&mut self, from: NodeId, previous: Position) -> Result<(), StepError> {
        if previous.index <= self.log.commit() {
            return Err(StepError::Malformed("a leader does not know what is committed"));
        }
        let before = Position { term: previous.term, index: previous.index.previous() };
        let hint = self.log.find_conflict_by_term(before);
        let outcome = AppendOutcome::Rejected { previous: previous.index, hint };
        self.send(from, Message::AppendResponse { term: self.hard_state.term, outcome });
        Ok(())
    }

    /// Acknowledges the log up to `matched`, as soon as it is durable that far.
    pub(super) fn acknowledge(&mut self, to: NodeId, matched: Index) {
        let outcome = AppendOutcome::Accepted { matched };
        let message = Message::AppendResponse { term: self.hard_state.term, outcome };
        let durable = matched <= self.writes.durable() && self.writes.is_hard_state_durable();
        if durable || self.config.broken(Mutation::AppendNotPersisted) {
            return self.send(to, message);
        }
        // Coalesce acknowledgements that wait for the same write.
        if let Some((
            waiting_to,
            Message::AppendResponse { term, outcome: AppendOutcome::Accepted { matched: waiting } },
        )) = self.output.send_after_persist.last_mut()
            && *waiting_to == to
            && *term == self.hard_state.term
        {
            *waiting = matched.max(*waiting);
            return;
        }
        self.output.send_after_persist.push((to, message));
    }
}

/// Validates an append: indexes are consecutive after `previous`, terms neither decrease nor exceed the message's term,
/// and configurations are valid.
pub(super) fn check_append(term: Term, previous: Position, entries: &[Entry]) -> Result<(), StepError> {
    let mut before = previous;
    for entry in entries {
        if entry.index != before.index.next() || entry.index == before.index {
            return Err(StepError::Malformed("entries do not follow each other"));
        }
        if entry.term < before.term {
            return Err(StepError::Malformed("terms go down"));
        }
        if let Payload::Membership(membership) = &entry.payload {
            membership.check().map_err(|_| StepError::Malformed("an impossible configuration"))?;
        } else if before.index == Index::ZERO {
            // A snapshot of such a log would have no configuration and could not be restored.
            return Err(StepError::Malformed("a log that does not begin with a configuration"));
        }
        before = entry.position();
    }
    if before.term > term {
        return Err(StepError::Malformed("an entry of a later term than its message"));
    }
    Ok(())
}

/// # Acknowledgements and commitment
impl Raft {
    pub(super) fn handle_append_response(
        &mut self,
        from: NodeId,
        outcome: AppendOutcome,
    ) -> Result<(), StepError> {
        match outcome {
            AppendOutcome::Accepted { matched } if matched > self.log.last().index => {
                return Err(StepError::Malformed("an acknowledgement of entries that were never sent"));
            }
            AppendOutcome::Accepted { matched } => self.handle_accepted(from, matched),
            AppendOutcome::Rejected { previous, hint } => {
                if !self.handle_log_check_response(from, previous, hint) {
                    self.handle_rejected(from, previous, hint);
                }
            }
        }
        self.wake_replication();
        Ok(())
    }

    fn handle_accepted(&mut self, from: NodeId, matched: Index) {
        let base = self.log.base().index;
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get_mut(&from) else { return };
        let advanced = matched > progress.matched;
        if advanced || self.config.broken(Mutation::MatchedMovesBack) {
            progress.matched = matched;
        }
        progress.next = progress.next.max(progress.matched.next());
        match &mut progress.flow {
            Flow::Replicate(window) => {
                window.free_to(matched, self.now);
                if window.is_spent() {
                    progress.replicate();
                }
            }
            Flow::Probe { .. } if matched == progress.matched => progress.replicate(),
            // The follower can now catch up from the log, whether or not it used the snapshot.
            Flow::Snapshot(_) if progress.matched >= base => progress.replicate(),
            Flow::Snapshot(transfer) if progress.matched >= transfer.snapshot.meta.last.index => {
                progress.probe();
            }
            Flow::Probe { .. } | Flow::Snapshot(_) => {}
        }
        if advanced {
            self.advance_commit();
            self.maybe_send_timeout_now(from);
            self.maybe_confirm_recovery(from);
        }
    }

    fn handle_rejected(&mut self, from: NodeId, previous: Index, hint: Position) {
        let possible_match = self.possible_match(hint);
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get_mut(&from) else { return };
        let accepts_stale = self.config.broken(Mutation::StaleRejectionCounts);
        match &mut progress.flow {
            Flow::Replicate(window) if previous > progress.matched || accepts_stale => {
                // A short append may have overtaken a long one.
                window.reject(previous, self.now);
                if !window.is_worth_waiting_for(&self.config, self.now) {
                    progress.probe();
                }
            }
            Flow::Probe { .. } if previous == progress.next.previous() && previous > progress.matched => {
                progress.next = previous.min(possible_match.next()).max(progress.matched.next());
                progress.flow = Flow::Probe { waiting: false };
            }
            // Either the rejection is stale, or the follower has lost acknowledged entries.
            Flow::Probe { .. } | Flow::Replicate(_) if previous <= progress.matched => {
                self.start_log_check(from);
            }
            // A stale rejection.
            _ => {}
        }
    }

    /// The highest index at which a follower's log could match ours, given the `hint` in its rejection.
    fn possible_match(&self, hint: Position) -> Index {
        // A hint in the compacted prefix is used as it is, which triggers a snapshot.
        let is_known = hint.index >= self.log.base().index;
        if is_known { self.log.find_conflict_by_term(hint).index } else { hint.index }
    }

    /// Commits the highest index that is durable on a quorum, if its entry is from the current term (§3.6.2).
    pub(super) fn advance_commit(&mut self) {
        let Some(reached) = self.quorum_match_index() else { return };
        let counts = self.log.term_at(reached) == Some(self.hard_state.term)
            || self.config.broken(Mutation::CommitPriorTerm);
        if !counts || !self.log.commit_to(reached) {
            return;
        }
        self.wake_replication();
        let State::Leader(leadership) = &mut self.state else { return };
        if leadership.is_ready(&self.log) {
            leadership.reads.leader_is_ready(self.log.commit());
            self.maybe_finish_change();
        }
    }

    /// The highest index that is durable on a quorum. The leader's own entries also count only once they are durable.
    fn quorum_match_index(&self) -> Option<Index> {
        let State::Leader(leadership) = &self.state else { return None };
        let own = if self.config.broken(Mutation::LeaderCountsUnwritten) {
            self.log.last().index
        } else {
            self.writes.durable()
        };
        let matched = |id: NodeId| {
            if id == self.id {
                return own;
            }
            let progress = leadership.peers.get(&id).filter(|progress| progress.loss.is_none());
            progress.map_or(Index::ZERO, |progress| progress.matched)
        };
        if self.config.broken(Mutation::JointIgnoresOutgoing) {
            return super::quorum::reached(&self.log.membership().voters, matched);
        }
        if self.config.broken(Mutation::CommitWithoutSlowest) {
            let mut voters = self.log.membership().voters.clone();
            let slowest = voters.iter().copied().min_by_key(|id| matched(*id))?;
            voters.remove(&slowest);
            return super::quorum::reached(&voters, matched);
        }
        let reached = self.log.membership().reached(matched)?;
        let is_intact = |id: &NodeId| leadership.peers.get(id).is_none_or(|progress| progress.loss.is_none());
        let is_alone = || self.log.membership().all_voters().len() == 1;
        let required_learner = self.required_learner.filter(|learner| is_alone() && is_intact(learner));
        Some(required_learner.map_or(reached, |learner| reached.min(matched(learner))))
    }

    /// Makes commits also wait for `learner` while this member is the leader and only voter, so that committed entries
    /// are on two disks. Commits stall if the learner does, so the caller must then replace or clear it.
    pub fn set_required_learner(&mut self, learner: Option<NodeId>) {
        if std::mem::replace(&mut self.required_learner, learner) != learner {
            self.advance_commit();
        }
    }
}

/// # Heartbeats and check-quorum
impl Raft {
    /// Runs once per heartbeat interval: checks the quorum, sends heartbeats and retransmits unanswered messages.
    pub(super) fn tick_heartbeat(&mut self) {
        let checks_quorum = self.config.check_quorum && !self.config.broken(Mutation::LeaderNeverDoubts);
        if checks_quorum && (self.has_lost_quorum() || self.is_leader_disk_stalled()) {
            return self.become_follower(self.hard_state.term, None);
        }
        self.abort_expired_transfer();
        // Not part of `broadcast_heartbeat`: reads also start rounds, at any rate, and must neither postpone the quorum
        // check nor trigger retransmissions.
        if let State::Leader(leadership) = &mut self.state {
            leadership.heartbeat_at = self.now + self.config.heartbeat_interval;
            leadership.peers.values_mut().for_each(|progress| progress.may_retransmit = true);
        }
        self.broadcast_heartbeat();
        self.resend_timeout_now();
        self.resend_stalled_chunks();
        self.resend_log_checks();
        self.release_entries();
    }

    /// Lets the leader pause its heartbeats to a learner that is up to date, for `interval` after each response. The default is zero.
    ///
    /// Learners have no election timer, so this only delays the detection of their failure: they count as heard during the pause.
    pub fn set_learner_heartbeat_interval(&mut self, interval: Duration) {
        self.learner_heartbeat_interval = interval;
    }

    /// Starts a new heartbeat round.
    pub(super) fn broadcast_heartbeat(&mut self) {
        let now = self.now;
        let commit = self.log.commit();
        let term = self.hard_state.term;
        let State::Leader(leadership) = &mut self.state else { return };
        leadership.round = Round(leadership.round.0 + 1);
        leadership.reads.start_round(leadership.round);
        if self.config.lease_reads {
            leadership.lease.start_round(leadership.round, now);
        }
        leadership.peers.retain(|_, progress| !progress.is_removal_done(now));
        for (peer, progress) in &mut leadership.peers {
            if progress.is_quiet(self.log.last().index, self.learner_heartbeat_interval, now) {
                progress.heard_at = now;
                continue;
            }

            let commit = commit.min(progress.matched);
            progress.sent_commit = progress.sent_commit.max(commit);
            if let Some(removed) = progress.removed.as_mut().filter(|left| commit >= left.index) {
                removed.notified_in.get_or_insert(leadership.round);
            }
            if let Some(timer) = progress.flow.timer() {
                timer.heartbeat_sent(leadership.round);
            }
            let message = Message::Heartbeat { term, commit, round: leadership.round };
            self.output.send_now.push((*peer, message));
        }
        self.confirm_reads();
    }

    /// Handles a heartbeat, which has no consistency check: the leader believes that our log matches up to `commit`.
    ///
    /// After a restart that may be false, if the disk lost entries or was restored from an old copy. So the follower
    /// commits only what it has verified in this term and rejects the rest, which makes the leader check its log.
    pub(super) fn handle_heartbeat(
        &mut self,
        from: NodeId,
        commit: Index,
        round: Round,
    ) -> Result<(), StepError> {
        let verified = self.verified.max(self.log.commit());
        self.log.commit_to(commit.min(verified).min(self.log.last().index));
        if commit > verified {
            let hint = self.log.last();
            let outcome = AppendOutcome::Rejected { previous: commit, hint };
            self.send(from, Message::AppendResponse { term: self.hard_state.term, outcome });
        }
        if round != Round::default() {
            self.send(from, Message::HeartbeatResponse { term: self.hard_state.term, round });
        }
        Ok(())
    }

    pub(super) fn handle_heartbeat_response(&mut self, from: NodeId, round: Round) {
        let last = self.log.last().index;
        let State::Leader(leadership) = &mut self.state else { return };
        let newest = leadership.round;
        let Some(progress) = leadership.peers.get_mut(&from) else { return };
        let round = if self.config.broken(Mutation::AnyAnswerConfirmsReads) { newest } else { round };
        progress.round = progress.round.max(round.min(newest));
        if let Some(timer) = progress.flow.timer() {
            timer.heartbeat_answered(round.min(newest));
        }

        let is_current = matches!(progress.flow, Flow::Replicate(_))
            && progress.matched == last
            && progress.sent_commit == last;
        let is_learner = progress.removed.is_none() && !self.log.may_be_voter(from);
        progress.quiet = (is_learner && is_current).then_some(Quiet { since: self.now, last });

        let retransmits = std::mem::take(&mut progress.may_retransmit);
        match &mut progress.flow {
            Flow::Probe { waiting } if retransmits => *waiting = false,
            Flow::Replicate(window) if window.is_worth_waiting_for(&self.config, self.now) => {}
            // Entries or their acknowledgement may have been lost. An empty append reveals which.
            Flow::Replicate(_) if retransmits && progress.matched < last => self.send_empty_append(from),
            _ => {}
        }
        self.wake_replication();
        self.confirm_reads();
    }

    /// When the leader last heard from a quorum, counting itself as heard now. `None` on other members.
    pub(super) fn quorum_heard_at(&self) -> Option<Time> {
        let State::Leader(leadership) = &self.state else { return None };
        let heard_at = |id: NodeId| {
            if id == self.id {
                return self.now;
            }
            leadership.peers.get(&id).map_or(Time::ZERO, |progress| progress.heard_at)
        };
        self.log.membership().reached(heard_at)
    }

    fn has_lost_quorum(&self) -> bool {
        self.quorum_heard_at().is_some_and(|at| self.now.since(at) >= self.election_timeout())
    }

    /// Whether a write has been pending for this long.
    pub(super) fn is_disk_stalled(&self, time: Duration) -> bool {
        let is_watched = !self.config.broken(Mutation::DiskStallIgnored);
        is_watched && self.writes.waiting_since().is_some_and(|at| self.now.since(at) >= time)
    }

    /// Whether the leader should step down because of a stalled disk. A sole voter has no successor, so it stays.
    fn is_leader_disk_stalled(&self) -> bool {
        let alone = self.log.membership().all_voters().iter().all(|voter| *voter == self.id);
        !alone && self.is_disk_stalled(self.config.election_timeout * LEADER_STALL_TIMEOUTS)
    }
}

/// A leader steps down when a write has been pending for this many election timeouts. A short stall is not worth an election:
/// the followers usually commit without the leader's disk, or else share it.
const LEADER_STALL_TIMEOUTS: u32 = 10;

/// Log check ids start here, far beyond any real log index.
const LOG_CHECK_ID_MIN: Index = Index::new(1 << 62);

/// A pending check of whether a follower still has the entries it acknowledged.
///
/// Raft assumes stable storage (§3.8). A follower whose disk was damaged or restored from an old copy breaks that
/// assumption: its acknowledgements are void, and it may vote for a candidate that lacks committed entries. When the
/// leader detects this, it excludes the follower from commit and read quorums until it has caught up, and reports it in
/// [`PeerStatus::loss`](crate::PeerStatus::loss).
///
/// A rejection of an acknowledged entry is no proof, since it may predate the acknowledgement. To get a fresh response,
/// the leader sends an empty append whose `previous` has the acknowledged entry's term and a unique, impossibly high
/// index. The follower's rejection echoes that index, and its hint is the follower's last entry of that term or an
/// earlier one. The entries of a term are consecutive, so the follower has the acknowledged entry if and only if the
/// hint is not before it.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct LogCheck {
    id: Index,
    acknowledged: Position,
}

/// The range of acknowledged entries that a follower has lost, for example to disk damage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Loss {
    /// The highest index the follower had acknowledged.
    pub acknowledged: Index,
    /// The highest index it still had, as far as the leader can tell.
    pub kept: Index,
    /// The leader's last index when it detected the loss. No earlier acknowledgement exceeds it, so they are all valid
    /// again once the follower reaches it.
    pub(super) restored_at: Index,
}

/// # Detecting lost entries
impl Raft {
    /// Starts a [`LogCheck`] for `peer`, unless one is pending.
    fn start_log_check(&mut self, peer: NodeId) {
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get_mut(&peer) else { return };
        let index = progress.matched;
        let Some(term) = self.log.term_at(index) else { return };
        if progress.log_check.is_some() || self.config.broken(Mutation::LossGoesUnnoticed) {
            return;
        }
        leadership.log_checks += 1;
        progress.log_check = Some(LogCheck {
            id: LOG_CHECK_ID_MIN.plus(leadership.log_checks),
            acknowledged: Position { term, index },
        });
        self.send_log_check(peer);
    }

    fn send_log_check(&mut self, peer: NodeId) {
        let State::Leader(leadership) = &self.state else { return };
        let log_check = leadership.peers.get(&peer).and_then(|progress| progress.log_check);
        let Some(LogCheck { id, acknowledged }) = log_check else { return };
        let previous = Position { term: acknowledged.term, index: id };
        let (term, entries, commit) = (self.hard_state.term, Entries::default(), Index::ZERO);
        self.send(peer, Message::Append { term, previous, entries, commit });
    }

    /// Resends pending checks, in case a request or response was lost.
    fn resend_log_checks(&mut self) {
        let State::Leader(leadership) = &self.state else { return };
        let pending = leadership.peers.iter().filter(|(_, progress)| progress.log_check.is_some());
        let pending: Vec<NodeId> = pending.map(|(peer, _)| *peer).collect();
        pending.into_iter().for_each(|peer| self.send_log_check(peer));
    }

    /// Handles a rejection that responds to a log check. Returns false for an ordinary rejection.
    fn handle_log_check_response(&mut self, from: NodeId, previous: Index, hint: Position) -> bool {
        if previous < LOG_CHECK_ID_MIN {
            return false;
        }
        let State::Leader(leadership) = &mut self.state else { return true };
        let Some(progress) = leadership.peers.get_mut(&from) else { return true };
        let Some(log_check) = progress.log_check.take_if(|log_check| log_check.id == previous) else {
            return true;
        };
        if hint < log_check.acknowledged {
            self.record_loss(from, log_check.acknowledged.index, hint);
            return true;
        }
        let is_restored = |loss: &mut Loss| log_check.acknowledged.index >= loss.restored_at;
        if progress.loss.take_if(is_restored).is_some() {
            self.output.state_changed = true;
            self.advance_commit();
            self.confirm_reads();
        }
        self.confirm_match(from);
        // The follower may have caught up while the response was in flight.
        self.maybe_confirm_recovery(from);
        true
    }

    /// Records the loss and restarts replication from the end of what the follower kept.
    fn record_loss(&mut self, peer: NodeId, acknowledged: Index, hint: Position) {
        let kept = self.possible_match(hint);
        let restored_at = self.log.last().index;
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get_mut(&peer) else { return };
        // A further loss during recovery extends the one already recorded.
        let (acknowledged, kept) = match progress.loss {
            Some(before) => (before.acknowledged.max(acknowledged), before.kept.min(kept)),
            None => (acknowledged, kept),
        };
        progress.loss = Some(Loss { acknowledged, kept, restored_at });
        progress.matched = Index::ZERO;
        progress.sent_commit = Index::ZERO;
        progress.next = kept.next();
        progress.flow = Flow::Probe { waiting: false };
        leadership.transfer.take_if(|transfer| transfer.to == peer);
        self.output.state_changed = true;
    }

    /// Sends an append at the match index, so that a restarted follower can verify its log against the leader's.
    fn confirm_match(&mut self, peer: NodeId) {
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get_mut(&peer) else { return };
        match progress.flow {
            Flow::Probe { .. } => progress.probe(),
            Flow::Replicate(_) => {
                let index = progress.matched;
                let Some(term) = self.log.term_at(index) else { return };
                let (previous, entries) = (Position { term, index }, Entries::default());
                let (term, commit) = (self.hard_state.term, self.log.commit());
                self.send(peer, Message::Append { term, previous, entries, commit });
            }
            Flow::Snapshot(_) => {}
        }
    }

    /// Starts another check once a follower appears to have recovered its lost entries. Its acknowledgement alone is no
    /// proof, since it may predate the loss.
    fn maybe_confirm_recovery(&mut self, peer: NodeId) {
        let State::Leader(leadership) = &self.state else { return };
        let progress = leadership.peers.get(&peer);
        if progress
            .is_some_and(|progress| progress.loss.is_some_and(|loss| progress.matched >= loss.restored_at))
        {
            self.start_log_check(peer);
        }
    }
}
