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
use super::entries::Entries;
use super::leadership::Leadership;
use super::log::Log;
use super::message::{AppendOutcome, Message, Round, StepError};
use super::mutation::Mutation;
use super::progress::{Flow, Progress, SnapshotTransfer};
use super::types::{Entry, Index, Payload, Position, Term};
use super::{Raft, State};
use base::ids::NodeId;
use base::time::Time;

impl Raft {
    /// Appends one entry of the current term to the leader's log.
    pub(super) fn append(&mut self, payload: Payload) -> Position {
        let entry = Entry { term: self.hard_state.term, index: self.log.last().index.next(), payload };
        let position = entry.position();
        self.append_run(vec![entry].into());
        position
    }

    /// Appends entries to the leader's log. The next output persists and replicates them in parallel.
    pub(super) fn append_run(&mut self, entries: Entries) {
        self.writes.appended(self.log.last().index.next());
        self.log.extend(entries);
        self.wake_replication();
    }

    pub(super) fn wake_replication(&mut self) {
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
                outbox.tell_commit(*peer, progress);
            }
            all_announced &= outbox.unannounced_commit(progress).is_none();
        }
        leadership.announce_commit_at = (!all_announced).then_some(announce_commit_at);
    }

    /// Sends the current commit index to `to` without waiting for [`Config::commit_delay`]: immediately, or as soon as
    /// it has acknowledged those entries. Does nothing unless this member is the leader.
    pub fn tell_commit(&mut self, to: NodeId) {
        let Some((leadership, mut outbox)) = self.outbox() else { return };
        if let Some(progress) = leadership.peers.get_mut(&to) {
            progress.requested_commit = outbox.log.commit();
            outbox.tell_commit(to, progress);
        }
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

    /// Probes the follower's log with an empty append, which may be sent even if the window is full.
    pub(super) fn send_empty_append(&mut self, to: NodeId) {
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
            Flow::Replicate(window) => window.free_to(matched),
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
        match progress.flow {
            Flow::Replicate(_) if previous > progress.matched || accepts_stale => progress.probe(),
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
    pub(super) fn possible_match(&self, hint: Position) -> Index {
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

    /// Makes commits also wait for `learner` while this member is the leader and only voter, so that committed entries
    /// are on two disks. Commits stall if the learner does, so the caller must then replace or clear it.
    pub fn set_second_disk(&mut self, learner: Option<NodeId>) {
        if std::mem::replace(&mut self.required_learner, learner) != learner {
            self.advance_commit();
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
        let is_alone = self.log.membership().all_voters().len() == 1;
        let required_learner = self.required_learner.filter(|learner| is_alone && is_intact(learner));
        Some(required_learner.map_or(reached, |learner| reached.min(matched(learner))))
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
                Flow::Replicate(window) if !window.is_full(self.config) => {}
                _ => return,
            }
            let (sent, bytes) = self.send_append(peer, progress);
            if let Flow::Replicate(window) = &mut progress.flow {
                window.add(sent, bytes);
            }
            progress.next = sent.next();
        }
    }

    /// Sends one append, starting at `progress.next`. Returns its last index and the size of its entries.
    fn send_append(&mut self, peer: NodeId, progress: &mut Progress) -> (Index, usize) {
        let index = progress.next.previous();
        let Some(term) = self.log.term_at(index) else { return (index, 0) };
        let entries = self.log.entries_from(progress.next, self.config.max_append_bytes);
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

    /// The commit index to announce to this follower, if it is higher than the last one sent.
    fn unannounced_commit(&self, progress: &Progress) -> Option<Index> {
        Some(self.log.commit().min(progress.matched)).filter(|commit| *commit > progress.sent_commit)
    }

    /// Announces the commit index in a heartbeat that needs no response, unless an append already carried it.
    fn tell_commit(&mut self, peer: NodeId, progress: &mut Progress) {
        let Some(commit) = self.unannounced_commit(progress) else { return };
        progress.sent_commit = commit;
        let round = Round::default();
        self.messages.push((peer, Message::Heartbeat { term: self.term, commit, round }));
    }
}
