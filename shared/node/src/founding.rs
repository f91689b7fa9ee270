//! Disaster recovery: founds a new cluster from a backup, or from the state of one surviving member.

use super::consensus::apply::{self, ReplicaError};
use super::contract::PersistOp;
use crate::program::Program;
use crate::state_machine::StateMachine;
use base::ids::{ClusterId, NodeId};
use raft::{HardState, Membership, Payload, Position, Snapshot, SnapshotMeta, StorageOp};

/// The cluster state reconstructed from a stopped node's log.
#[derive(Clone, Debug, Default)]
pub struct RecoveredState {
    /// Includes every log entry, since only the leader knew which of the last ones were committed.
    pub machine: StateMachine,
    pub last: Position,
    pub membership: Membership,
}

/// This version of the program cannot read the log.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub struct UnknownState(#[from] ReplicaError);

impl RecoveredState {
    pub fn read(stored: &raft::Stored) -> Result<RecoveredState, UnknownState> {
        let (program, mut known) = (Program::this(), RecoveredState::default());
        if let Some(snapshot) = &stored.snapshot {
            apply::install(&mut known.machine, &program, snapshot)?;
            known.last = snapshot.meta.last;
            known.membership = snapshot.meta.membership.clone();
        }
        let covered = known.last.index;
        for entry in stored.entries.iter().filter(|entry| entry.index > covered) {
            apply::apply(&mut known.machine, &program, entry)?;
            known.last = entry.position();
            if let Payload::Membership(membership) = &entry.payload {
                known.membership = (**membership).clone();
            }
        }
        Ok(known)
    }
}

/// The founder's initial writes: a snapshot of the converted state, with itself as the only voter. Founding modifies the state, so
/// the snapshot takes the index after `last`: one index must never denote two states.
pub fn founder(me: NodeId, cluster: ClusterId, mut machine: StateMachine, last: Position) -> [PersistOp; 3] {
    machine.convert_alone(me);
    machine.begin_anew();
    let last = Position { index: last.index.next(), ..last };
    let meta = SnapshotMeta { last, membership: Membership::of_voters([me]) };
    let hard_state = HardState { term: last.term, vote: None };
    [
        PersistOp::Cluster(cluster),
        PersistOp::Raft(StorageOp::HardState(hard_state)),
        PersistOp::Raft(StorageOp::Snapshot(Snapshot { meta, data: machine.snapshot().into() })),
    ]
}
