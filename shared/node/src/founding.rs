//! A new cluster that goes on with the state of another: of a backup, or of what one survivor knows.

use super::consensus::apply::{self, ReplicaError};
use super::contract::PersistOp;
use crate::program::Program;
use crate::state_machine::StateMachine;
use base::ids::{ClusterId, NodeId};
use raft::{HardState, Membership, Payload, Position, Snapshot, SnapshotMeta, StorageOp};

/// What a node that does not run knows of its cluster.
#[derive(Clone, Debug, Default)]
pub struct Knowledge {
    /// With every entry of the log: which of the last ones were confirmed, only the leader knew.
    pub machine: StateMachine,
    pub last: Position,
    pub membership: Membership,
}

/// This program cannot follow the log.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub struct UnknownState(#[from] ReplicaError);

impl Knowledge {
    pub fn read(stored: &raft::Stored) -> Result<Knowledge, UnknownState> {
        let (program, mut known) = (Program::this(), Knowledge::default());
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

/// What the first member of the new cluster has on its disk: the state, and itself as the only voter. What the new cluster changes in
/// the state stands after `last`, like an entry: at one index there is one state.
pub fn founder(me: NodeId, cluster: ClusterId, mut machine: StateMachine, last: Position) -> [PersistOp; 3] {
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
