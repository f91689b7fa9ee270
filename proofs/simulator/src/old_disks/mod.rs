//! The disks of a cluster that an earlier release has left behind. Half of the runs start from them.
//!
//! The members were stopped at any moment: their snapshots are at different indexes, some lag, and some have entries that were never
//! committed. All must convert to the same state, which has everything that was acknowledged.

mod snapshots;

use crate::workload::{self, Workload};
use base::ids::{ClusterId, DocumentId, Hash, JobId, NodeId};
use base::rng::Rng;
use base::time::Time;
use bytes::Bytes;
use node::BlockName;
use node::program::{Level, Program};
use node::state_machine::migrate::levels::{PROGRAMS, SEQUENCES};
use node::state_machine::{
    BlockRef, Call, Command, KeyChange, Outcome, Retention, Sequence, Stamped, StateMachine,
};
use raft::{Entry, HardState, Index, Membership, Payload, Snapshot, SnapshotMeta, Term};
use simulation::START;
use simulation::disk::Disk;
use std::collections::BTreeSet;
use words::Mode;

const TERM: Term = Term::new(1);

/// The history of an old cluster.
pub struct OldCluster {
    /// A separate generator, so that the rest of a run does not depend on it.
    rng: Rng,
    pub id: ClusterId,
    /// The level at which the cluster was stopped.
    level: Level,
    membership: Membership,
    /// Each entry of the leader's log, with the state after it.
    log: Vec<(Entry, StateMachine)>,
    /// The number of entries that a majority of the voters has.
    committed: usize,
    blocks: Vec<Bytes>,
    calls: Sequence,
}

impl OldCluster {
    pub fn of_seed(seed: u64) -> OldCluster {
        let mut rng = Rng::from_u64(!seed);
        OldCluster {
            id: ClusterId::random(&mut rng),
            level: Level::new(1 + rng.below(u64::from(Level::FLOOR.get()) - 1) as u8),
            rng,
            membership: Membership::default(),
            log: Vec::new(),
            committed: 0,
            blocks: Vec::new(),
            calls: Sequence::default(),
        }
    }

    /// Writes the history of a cluster of these members, and reports what it has acknowledged to the workload.
    pub fn live(&mut self, members: &[NodeId], workload: &mut Workload) {
        let (voters, learners) = members.split_at(if members.len() < 3 { 1 } else { 3 });
        self.membership = Membership::of_voters(voters.iter().copied());
        self.membership.learners.extend(learners);
        self.append(Payload::Membership(self.membership.clone().into()), StateMachine::default());
        self.propose(Command::OpenSession);

        for level in (1..=self.level.get()).map(Level::new) {
            if level > Level::FIRST {
                self.propose(Command::RaiseLevel { level });
            }
            if level >= PROGRAMS {
                for node in members {
                    self.propose(Command::SetProgram { node: *node, program: Program::up_to(self.level) });
                }
            }
            if level == self.level || self.rng.below(2) == 0 {
                self.work(level, workload);
            }
        }
        self.committed = self.log.len();

        // No client has heard of these texts, so they may or may not survive.
        for _ in 0..self.rng.below(4) {
            self.add_text();
        }
    }

    /// The state that the cluster has acknowledged.
    pub fn acknowledged(&self) -> &StateMachine {
        &self.log[self.committed - 1].1
    }

    /// Stores a text with a field, an unfinished count and a key, and deletes another text.
    fn work(&mut self, level: Level, workload: &mut Workload) {
        let (text, chunks) = self.add_text();
        let job = JobId::random(&mut self.rng);
        let options = workload.inherit(text, &chunks, Mode::Unicode, job);
        self.propose(Command::SubmitJob { id: job, documents: vec![text], options });

        let (deleted, _) = self.add_text();
        self.propose(Command::DeleteDocument { id: deleted });

        let call = self.next_call();
        let key = format!("old {level}").parse().expect("it is short");
        self.propose(Command::ChangeKey { call, change: KeyChange::put(key, "value".into()) });
        if level >= SEQUENCES {
            let call = self.next_call();
            let fields = [("level".to_owned(), level.to_string())].into();
            self.propose(Command::SetFields { call, texts: [(text, fields)].into() });
        }
    }

    fn add_text(&mut self) -> (DocumentId, Vec<Bytes>) {
        let id = DocumentId::random(&mut self.rng);
        let chunks = workload::text(self.rng.next_u64(), false, &mut self.rng);
        let blocks = chunks
            .iter()
            .map(|chunk| BlockRef { hash: Hash::of(chunk), bytes: chunk.len() as u32 })
            .collect();
        self.blocks.extend(chunks.iter().cloned());
        self.propose(Command::AddDocument {
            id,
            name: format!("old {id}"),
            blocks,
            retention: Retention::Keep,
        });
        (id, chunks)
    }

    fn next_call(&mut self) -> Call {
        self.calls = self.calls.next();
        let session = self.log.last().expect("a session was opened").1.state().sessions.opened();
        Call { session, sequence: self.calls, lowest_open: self.calls }
    }

    fn propose(&mut self, command: Command) {
        let by = *self.membership.voters.first().expect("there is a voter");
        let stamped = Stamped { at: Time::from_millis(START.as_millis() - 60_000), by, command };
        let bytes = stamped.encode();

        let mut machine = self.log.last().expect("the log begins with the members").1.clone();
        let outcome = machine.apply(stamped, &mut Vec::new());
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
        self.append(Payload::Command(bytes.into()), machine);
    }

    fn append(&mut self, payload: Payload, machine: StateMachine) {
        let index = Index::new(self.log.len() as u64 + 1);
        self.log.push((Entry { index, term: TERM, payload }, machine));
    }

    /// Fills a member's disk with all blocks, and with a prefix of the log that may begin with a snapshot.
    pub fn store(&mut self, node: NodeId, disk: &mut Disk) {
        for block in &self.blocks {
            let name = BlockName::Content(Hash::of(block));
            disk.put(name, block.clone()).and_then(|()| disk.sync_block(name)).expect("the block is whole");
        }

        let voters = &self.membership.voters;
        let majority: BTreeSet<&NodeId> = voters.iter().take(voters.len() / 2 + 1).collect();
        let shortest = if majority.contains(&node) { self.committed } else { 1 };
        let length = shortest + self.rng.below((self.log.len() - shortest) as u64 + 1) as usize;
        let covered = self.rng.below(length.min(self.committed) as u64 + 1) as usize;
        let snapshot = self.log[..covered].last().map(|(last, machine)| Snapshot {
            meta: SnapshotMeta { last: last.position(), membership: self.membership.clone() },
            data: snapshots::snapshot_of(machine.state()).into(),
        });
        disk.edit(|log| {
            log.cluster = Some(self.id);
            log.raft.hard_state = HardState { term: TERM, vote: voters.first().copied() };
            log.raft.snapshot = snapshot;
            log.raft.entries = self.log[covered..length].iter().map(|(entry, _)| entry.clone()).collect();
        });
    }
}
