//! The adapter between Raft and the driver: messages and writes go into [`Ready`], decisions into [`Committed`].

pub(super) mod apply;
pub(super) mod clock;
mod tally;

use super::contract::{Outgoing, Persist, PersistOp, PersistSequence, Ready};
use crate::wire::peer::PeerMessage;
use crate::wire::session::Class;
use base::ids::{ClusterId, NodeId};
use base::rng::Rng;
use base::time::Time;
use bytes::Bytes;
use raft::{Entry, Output, Raft, ReadOutcome, Status};
use std::collections::VecDeque;
use tally::Tally;

#[derive(Debug)]
pub(super) struct Consensus {
    pub raft: Raft,
    status: Status,
    output: Output,
    sequence: PersistSequence,
    /// Writes that the driver has not acknowledged yet, with Raft's sequence number for each.
    in_flight: VecDeque<(PersistSequence, Option<raft::PersistSequence>)>,
    durable: PersistSequence,
    pub tally: Tally,
    wants_snapshot: bool,
}

/// The part of Raft's output that the node processes itself, in field order.
#[derive(Debug, Default)]
pub(super) struct Committed {
    pub install: Option<raft::Snapshot>,
    pub entries: Vec<Entry>,
    pub reads: Vec<ReadOutcome>,
    pub state_changed: bool,
}

impl Committed {
    pub fn is_empty(&self) -> bool {
        self.install.is_none() && self.entries.is_empty() && self.reads.is_empty() && !self.state_changed
    }
}

impl Consensus {
    pub fn new(
        me: NodeId,
        config: &raft::Config,
        stored: raft::Stored,
        rng: Rng,
        now: Time,
    ) -> Result<Consensus, raft::NewError> {
        let raft = Raft::new(me, config.clone(), stored, rng, now)?;
        let status = raft.status();
        Ok(Consensus {
            tally: Tally::new(&status),
            raft,
            status,
            output: Output::default(),
            sequence: PersistSequence::default(),
            in_flight: VecDeque::new(),
            durable: PersistSequence::default(),
            wants_snapshot: false,
        })
    }

    /// Starts the log of a new cluster on an empty disk.
    pub fn found(
        &mut self,
        me: NodeId,
        config: &raft::Config,
        rng: Rng,
        now: Time,
        ready: &mut Ready,
    ) -> Result<(), raft::NewError> {
        let stored = raft::Stored::founder(me);
        let writes = [
            raft::StorageOp::HardState(stored.hard_state),
            raft::StorageOp::Append(stored.entries.clone().into()),
        ];
        let raft = Raft::new(me, config.clone(), stored, rng, now)?;
        self.begin(raft, writes.map(PersistOp::Raft), ready);
        Ok(())
    }

    /// Replaces the Raft instance and its log. `writes` must make the same change on disk.
    pub fn begin(&mut self, raft: Raft, writes: impl IntoIterator<Item = PersistOp>, ready: &mut Ready) {
        self.raft = raft;
        self.status = self.raft.status();
        // Acknowledgements for the former log mean nothing to this one.
        for (_, raft_sequence) in &mut self.in_flight {
            *raft_sequence = None;
        }
        self.persist(writes, None, ready);
    }

    pub fn adopt_cluster(&mut self, cluster: ClusterId, ready: &mut Ready) {
        self.persist([PersistOp::Cluster(cluster)], None, ready);
    }

    /// As of the end of the last [`Consensus::collect`].
    pub fn status(&self) -> &Status {
        &self.status
    }

    /// As of the last [`Consensus::collect`].
    pub fn wants_snapshot(&self) -> bool {
        self.wants_snapshot
    }

    pub fn step(&mut self, now: Time, from: NodeId, message: raft::Message) -> Result<(), raft::StepError> {
        self.tally.round_trips.answered(from, &message, now);
        self.raft.step(now, from, message)
    }

    pub fn peer_back(&mut self, now: Time, peer: NodeId) {
        self.tally.round_trips.forget(peer);
        self.raft.peer_back(now, peer);
    }

    /// The latest persist. Once it is durable, so are all writes requested so far.
    pub fn last_persist(&self) -> PersistSequence {
        self.sequence
    }

    pub fn is_durable(&self, sequence: PersistSequence) -> bool {
        sequence <= self.durable
    }

    pub fn persisted(&mut self, now: Time, sequence: PersistSequence) {
        let mut reached = None;
        while let Some((first, raft_sequence)) = self.in_flight.front()
            && *first <= sequence
        {
            self.durable = *first;
            reached = raft_sequence.or(reached);
            self.in_flight.pop_front();
        }
        if let Some(raft_sequence) = reached {
            self.raft.persisted(now, raft_sequence);
        }
    }

    /// Moves Raft's messages and writes into `ready` and returns the rest; `None` if Raft has no output.
    pub fn collect(&mut self, now: Time, is_encoding: bool, ready: &mut Ready) -> Option<Committed> {
        let mut output = std::mem::take(&mut self.output);
        self.raft.fill_output(&mut output);
        self.wants_snapshot = output.want_snapshot;
        // Raft keeps asking until the snapshot is complete.
        output.want_snapshot &= !is_encoding;
        let quiet = output.is_empty();
        self.tally.round_trips.ask(&self.status.membership, &output.send_now, now);
        envelop(&mut output.send_now, &mut ready.send_now);
        // Drained in place, so that Raft can reuse the allocation.
        if let Some((sequence, operations)) = &mut output.persist {
            self.persist(operations.drain(..).map(PersistOp::Raft), Some(*sequence), ready);
        }
        envelop(&mut output.send_after_persist, &mut ready.send_after_persist);
        let committed = Committed {
            install: output.install.take(),
            entries: std::mem::take(&mut output.committed),
            reads: std::mem::take(&mut output.reads),
            state_changed: output.state_changed,
        };
        self.output = output;
        if quiet {
            return None;
        }
        self.status = self.raft.status();
        if let Some(snapshot) = &committed.install {
            self.tally.skip(snapshot.meta.last.index);
        }
        self.tally.update(&self.status);
        Some(committed)
    }

    /// Adds writes to the single persist of this `Ready`.
    fn persist(
        &mut self,
        operations: impl IntoIterator<Item = PersistOp>,
        raft_sequence: Option<raft::PersistSequence>,
        ready: &mut Ready,
    ) {
        if ready.persist.is_none() {
            self.sequence = PersistSequence(self.sequence.0 + 1);
            self.in_flight.push_back((self.sequence, None));
        }
        let persist =
            ready.persist.get_or_insert_with(|| Persist { sequence: self.sequence, operations: Vec::new() });
        persist.operations.extend(operations);
        if let Some((_, slot)) = self.in_flight.back_mut() {
            *slot = raft_sequence.or(*slot);
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        self.raft.deadline()
    }
}

/// Wraps messages in frames. Consecutive identical messages are encoded only once.
fn envelop(messages: &mut Vec<(NodeId, raft::Message)>, outgoing: &mut Vec<Outgoing>) {
    for same in messages.chunk_by(|(_, one), (_, next)| one == next) {
        let frame = PeerMessage::Raft(same[0].1.clone()).to_frame(Bytes::new());
        // Heartbeats may overtake snapshot chunks, which are resent if lost.
        let class = match same[0].1 {
            raft::Message::Snapshot { .. } => Class::Bulk,
            _ => Class::Control,
        };
        outgoing.extend(same.iter().map(|(to, _)| Outgoing { to: *to, class, frame: frame.clone() }));
    }
    messages.clear();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_memory_of_a_list_of_writes_is_used_again() {
        let me = NodeId::from_bytes([1; 10]);
        let (config, founder) = (raft::Config::default(), raft::Stored::founder(me));
        let mut consensus = Consensus::new(me, &config, founder, Rng::from_u64(1), Time::ZERO).unwrap();
        let places = [1, 2].map(|millis| {
            let now = Time::from_millis(millis);
            consensus.raft.tick(now);
            let _not_yet_leading = consensus.raft.propose(now, [Bytes::new()]);
            let mut ready = Ready::default();
            consensus.collect(now, false, &mut ready);
            let persist = ready.persist.expect("something is written");
            consensus.persisted(now, persist.sequence);
            consensus.output.persist.as_ref().map(|(_, list)| (list.as_ptr(), list.capacity()))
        });
        assert!(places[0].is_some_and(|(_, capacity)| capacity > 0));
        assert_eq!(places[0], places[1]);
    }
}
