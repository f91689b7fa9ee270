//! Offline access to a stopped node's directory, for recovery and restore: reads its state, or founds a cluster on it.

use super::data_directory::{DataDirectory, DataError};
use super::storage::{open_blocks, open_log};
use base::ids::{ClusterId, NodeId};
use node::BlockName;
use node::founding::{RecoveredState, UnknownState, founder};
use node::state_machine::StateMachine;
use node::storage::{BlockStore, LogStore};
use raft::Position;
use relay::os::{inherit_owner, random_bytes, read_json, replace_file, sync_folder};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

const SUCCESSION_FILE: &str = "succession.json";

/// Records that a cluster has replaced another. The node reports this to a relay that still knows the former one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Succession {
    pub cluster: ClusterId,
    pub former: ClusterId,
    /// The former cluster's voters.
    pub voters: BTreeSet<NodeId>,
}

/// A stopped node's locked directory, and the state read from it.
#[derive(Debug)]
pub struct IdleNode {
    directory: DataDirectory,
    log: LogStore,
    pub node: NodeId,
    pub cluster: ClusterId,
    pub known: RecoveredState,
}

#[derive(Debug, thiserror::Error)]
pub enum IdleError {
    #[error(transparent)]
    Data(#[from] DataError),
    #[error("{} has no data of a cluster", path.display())]
    Nothing { path: PathBuf },
    #[error("the log in {} cannot be replayed: {source}", path.display())]
    Unknown { path: PathBuf, source: UnknownState },
}

impl IdleNode {
    /// Opens an existing directory with a non-empty log.
    pub fn open(path: &Path) -> Result<IdleNode, IdleError> {
        let idle = IdleNode::open_member(path)?;
        if idle.is_empty() { Err(IdleError::Nothing { path: path.to_owned() }) } else { Ok(idle) }
    }

    /// Like [`IdleNode::open`], but also accepts a node that has joined a cluster and received no entries.
    pub fn open_member(path: &Path) -> Result<IdleNode, IdleError> {
        let nothing = || IdleError::Nothing { path: path.to_owned() };
        if !DataDirectory::has_log(path) {
            return Err(nothing());
        }
        let directory = DataDirectory::open(path)?;
        let node = directory.identity()?.id();
        let (log, cluster, raft) = open_log(&directory)?;
        let known = RecoveredState::read(&raft)
            .map_err(|source| IdleError::Unknown { path: path.to_owned(), source })?;
        let cluster = cluster.ok_or_else(nothing)?;
        Ok(IdleNode { directory, log, node, cluster, known })
    }

    pub fn is_empty(&self) -> bool {
        self.known.last == Position::default()
    }

    pub fn path(&self) -> &Path {
        self.directory.path()
    }

    /// The stored blocks and their sizes.
    pub fn blocks(&self) -> Result<BTreeMap<BlockName, u64>, DataError> {
        open_blocks(&self.directory.blocks_path()).map(|(_, inventory)| inventory)
    }

    /// Makes this node the only member of a new cluster with the same state. Keeps a copy of the old log.
    pub fn succeed(mut self, cluster: ClusterId) -> Result<(), DataError> {
        let voters = self.known.membership.all_voters();
        let succession = Succession { cluster, former: self.cluster, voters };
        let note = || -> io::Result<()> {
            let copy = self.path_of_copy();
            fs::copy(self.directory.log_path(), &copy)?;
            OpenOptions::new().write(true).open(&copy)?.sync_all()?;
            inherit_owner(&copy, self.path());
            replace_file(self.path(), SUCCESSION_FILE, &serde_json::to_vec_pretty(&succession)?)
        };
        let path = self.path().to_owned();
        note().map_err(|source| DataError::Unwritable { path: path.clone(), source })?;
        let RecoveredState { machine, last, .. } = self.known;
        let beginning = founder(self.node, cluster, machine, last);
        self.log.apply(&beginning).map_err(|source| DataError::Storage { path, source })
    }

    /// Renames the log, so that the node joins as a new member on its next start. Its blocks stay.
    pub fn step_back(self) -> Result<(), DataError> {
        let copy = self.path_of_copy();
        let IdleNode { directory, log, .. } = self;
        drop(log);
        fs::rename(directory.log_path(), copy)
            .and_then(|()| sync_folder(directory.path()))
            .map_err(|source| DataError::Unwritable { path: directory.path().to_owned(), source })
    }

    /// Where the old log is kept: one file for each former cluster.
    fn path_of_copy(&self) -> PathBuf {
        self.path().join(format!("log-{}.journal", self.cluster))
    }
}

/// Creates the directory of a new cluster's first member. `fill` stores its blocks.
pub fn found<E: From<DataError>>(
    path: &Path,
    machine: StateMachine,
    last: Position,
    fill: impl FnOnce(&BlockStore) -> Result<(), E>,
) -> Result<ClusterId, E> {
    let directory = DataDirectory::open(path)?;
    let me = directory.identity()?.id();
    let cluster = ClusterId::from_bytes(random_bytes());
    fill(&open_blocks(&directory.blocks_path())?.0)?;
    let (mut log, ..) = open_log(&directory)?;
    let beginning = founder(me, cluster, machine, last);
    log.apply(&beginning).map_err(|source| DataError::Storage { path: path.to_owned(), source })?;
    Ok(cluster)
}

/// Reads the record that [`IdleNode::succeed`] wrote.
pub(super) fn succession(directory: &DataDirectory) -> Result<Option<Succession>, DataError> {
    let path = directory.path().join(SUCCESSION_FILE);
    read_json(&path).map_err(|source| DataError::Unwritable { path, source })
}

/// Withdraws that record, so that the node does not take the room later, at a moment when the former cluster's voters are offline.
pub(super) fn forget_succession(folder: &Path) -> io::Result<()> {
    match fs::remove_file(folder.join(SUCCESSION_FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| sync_folder(folder)),
    }
}
