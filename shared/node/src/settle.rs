//! Processes Raft's output in a loop, since applying entries can lead to new proposals.

use super::Node;
use super::api::Event;
use super::chores::READ_BARRIER;
use super::config::Mutation;
use super::consensus::Committed;
use super::consensus::apply::{self, Applied, ReplicaError};
use super::context::Arrival;
use super::contract::Ready;
use super::edits::Wish;
use super::errors;
use super::observe::{lost_entries, timeline};
use super::proposals::at_leader::Requester;
use super::proposals::{Finished, is_too_large};
use crate::state_machine::Change;
use crate::state_machine::StateMachine;
use crate::wire::peer::Verdict;
use base::time::{Duration, Time};
use raft::{Entry, Index, Snapshot, Status};

/// Bounds the rounds per input. Any remaining work has a deadline, and continues with the next input.
const ROUNDS_MAX: usize = 16;

/// A slice of a snapshot takes about 2 ms, so clients keep most of the node's time.
const SLICE_INTERVAL: Duration = Duration::from_millis(8);

impl Node {
    pub(super) fn settle(&mut self, ready: &mut Ready) {
        self.settle_raft(ready);
        std::mem::take(&mut self.env.forwarding).send(&mut self.env.context(ready));
    }

    fn settle_raft(&mut self, ready: &mut Ready) {
        for _ in 0..ROUNDS_MAX {
            self.send_proposals(ready);
            // After a takeover, the state is the former cluster's until an entry is applied.
            if self.requests.wants_snapshot() && self.env.applied > Index::ZERO {
                self.begin_snapshot(ready);
            }
            let is_encoding = self.env.machine.is_encoding();
            let Some(committed) = self.consensus.collect(self.env.now, is_encoding, ready) else { return };
            // Building the view takes longer the more members there are, so heartbeats alone do not refresh it.
            let Status { leader, last, commit, .. } = self.consensus.status();
            if !committed.is_empty() || leader.is_none() || last.index != *commit {
                self.view_publisher.touch();
            }
            if let Err(error) = self.apply_committed(committed, ready) {
                self.halted = true;
                ready.events.push(Event::Fatal(error.to_string()));
                return;
            }
        }
    }

    fn send_proposals(&mut self, ready: &mut Ready) {
        for submission in std::mem::take(&mut self.env.submissions) {
            if !is_too_large(&submission.command) {
                self.proposals.write(&mut self.env.acting(), submission);
            } else if let Some(id) = submission.request {
                ready.replies.push((id, Err(errors::command_too_large())));
            }
        }
        for Arrival { request, text, details } in std::mem::take(&mut self.env.arrivals) {
            self.edit(request, Wish::Upload(Box::new(text), *details.upload), details.rights, ready);
        }
        let applied = self.env.applied;
        let finished = self.proposals.advance(
            &mut self.env.acting(),
            &mut self.consensus,
            &mut self.leader_requests,
            applied,
        );
        for operation in finished {
            match operation {
                Finished::Read { request: READ_BARRIER, result, .. } => self.barrier_read(result.is_ok()),
                operation if self.edits.is_waiting_for(&operation) => {
                    let ended = self.edits.finished(&mut self.env.acting(), &mut self.proposals, operation);
                    self.edit_ended(ended, ready);
                }
                operation => self.requests.finished(&mut self.env.context(ready), operation),
            }
        }
        self.membership_requests.advance(
            &mut self.env.acting(),
            &mut self.consensus,
            &mut self.duties,
            ready,
        );
    }

    fn apply_committed(&mut self, committed: Committed, ready: &mut Ready) -> Result<(), ReplicaError> {
        if committed.state_changed {
            self.state_changed(ready);
        }
        let status = self.consensus.status();
        if status.is_settled() {
            self.env.settled = status.membership.clone();
        }
        let served = |machine: &StateMachine| [machine.is_converted(), machine.serves_texts()];
        let served_before = served(&self.env.machine);
        if let Some(snapshot) = committed.install {
            self.install(&snapshot, ready)?;
        }
        self.env.machine.keeps_old_counts = self.env.config.broken(Mutation::OldCountsStay);
        let mut changes = Vec::new();
        for entry in &committed.entries {
            let applied = apply::apply(&mut self.env.machine, &self.env.profile.program, entry)?;
            changes.extend(self.applied(applied, ready));
        }
        for outcome in committed.reads {
            if let Some((requester, verdict)) = self.leader_requests.confirmed(outcome) {
                self.deliver_verdict(requester, verdict);
            }
        }
        self.env.time_applied();
        self.proposals.applied(self.env.now, self.env.applied);
        if served(&self.env.machine) != served_before {
            self.proposals.converted(self.env.now);
        }
        if !changes.is_empty() {
            self.data.applied(&mut self.env.context(ready), &changes);
            self.requests.applied(&mut self.env.context(ready), &changes);
        }
        if self.env.machine.is_encoding() {
            // Encode faster than the log grows, whatever the load.
            self.encode_snapshot(2 * committed.entries.iter().map(Entry::size).sum::<usize>(), ready);
        } else if self.consensus.wants_snapshot() {
            self.begin_snapshot(ready);
        }
        Ok(())
    }

    /// Does nothing while another is in progress, or before the conversion, since no old format is written.
    fn begin_snapshot(&mut self, ready: &mut Ready) {
        if !self.env.machine.is_encoding() && self.env.machine.is_converted() {
            self.snapshot_index = self.env.applied;
            self.requests.snapshot_begun();
            self.encode_slice(ready);
        }
    }

    /// When the next slice of the snapshot in progress is due.
    pub(super) fn slice_deadline(&self) -> Option<Time> {
        self.env.machine.is_encoding().then_some(self.slice_at)
    }

    pub(super) fn encode_slice(&mut self, ready: &mut Ready) {
        self.slice_at = self.env.now + SLICE_INTERVAL;
        self.encode_snapshot(self.env.config.raft.snapshot_chunk_bytes, ready);
    }

    /// Encodes more of the snapshot. Once it is complete, it goes to the clients that asked for it, and to Raft.
    fn encode_snapshot(&mut self, bytes: usize, ready: &mut Ready) {
        let Some((data, hash)) = self.env.machine.encode_slice(bytes) else { return };
        let data = data.into();
        self.requests.snapshot_encoded(self.snapshot_index, &data, ready);
        if self.consensus.wants_snapshot() {
            // Raft rejects a stale snapshot, and asks again when it needs one.
            let _stale = self.consensus.raft.compact_hashed(self.env.now, self.snapshot_index, data, hash);
        }
    }

    pub(super) fn state_changed(&mut self, ready: &mut Ready) {
        let status = self.consensus.status();
        self.env.membership = status.membership.clone();
        if lost_entries::update(&mut self.env.observing(), status, ready) {
            // Such a member must not vote.
            self.duties.run_soon(self.env.now);
        }
        let leader = status.leader.filter(|_| self.bootstrap.is_confirmed());
        if (self.env.leader, self.env.term) == (leader, status.term) {
            return;
        }
        self.view_publisher.touch();
        let led = self.env.leader == Some(self.env.me);
        (self.env.leader, self.env.term) = (leader, status.term);
        if led {
            for (requester, verdict) in self.leader_requests.leadership_lost() {
                self.deliver_verdict(requester, verdict);
            }
        }
        self.proposals.leader_changed(&self.env);
        self.data.leader_changed(&mut self.env.context(ready));
    }

    fn install(&mut self, snapshot: &Snapshot, ready: &mut Ready) -> Result<(), ReplicaError> {
        let changes = apply::install(&mut self.env.machine, &self.env.profile.program, snapshot)?;
        if self.env.config.broken(Mutation::ConvertsAlone) {
            self.env.machine.convert_alone(self.env.me);
        }
        self.env.applied = snapshot.meta.last.index;
        self.terms.installed(snapshot.meta.last);
        self.takeover.installed();
        timeline::applied(&self.env, None, None, &changes, ready);
        self.data.restored(&mut self.env.context(ready));
        self.requests.restored(&mut self.env.context(ready), &changes);
        Ok(())
    }

    fn applied(&mut self, applied: Applied, ready: &mut Ready) -> Vec<Change> {
        self.env.applied = applied.position.index;
        self.terms.applied(applied.position);
        self.note_deletions(&applied);
        let by = applied.by.as_deref();
        timeline::applied(&self.env, Some(applied.at), by, &applied.changes, ready);
        self.timeline.keys_changed(&self.env, &applied, ready);
        if let Some((requester, verdict)) = self.leader_requests.applied(applied.position, applied.outcome) {
            self.deliver_verdict(requester, verdict);
        }
        applied.changes
    }

    fn deliver_verdict(&mut self, requester: Requester, verdict: Verdict) {
        if requester.node == self.env.me {
            self.proposals.receive_verdict(requester.node, requester.ticket, verdict, self.env.now);
        } else {
            // Send the commit index along: the requester is woken anyway, and may read its own write next.
            self.consensus.raft.announce_commit(requester.node);
            self.env.forwarding.answer(requester, verdict);
        }
    }
}
