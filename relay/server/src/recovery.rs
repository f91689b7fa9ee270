//! Disaster recovery after a permanent loss of quorum: founds a new cluster on the state in one data folder.

pub use crate::backup::Missing;

use crate::driver::idle::{IdleError, IdleNode};
use crate::driver::{DataDirectory, DataError};
use crate::room_host::files;
use base::ids::{ClusterId, RoomName};
use node::block::BlockName;
use relay::broker::rooms::{RoomRecords, RoomRecordsError};
use relay::os::{folder_of, random_bytes};
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The surviving data of a relay with its nodes, or of a single node.
#[derive(Debug)]
pub struct Recovery {
    /// The node with the most recent log.
    pub survivor: IdleNode,
    /// The other members of its cluster in the folder.
    others: Vec<IdleNode>,
    /// The relay's records, and the lock on their folder.
    relay: Option<(RoomRecords, DataDirectory)>,
}

#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    #[error(transparent)]
    Idle(#[from] IdleError),
    #[error(transparent)]
    Data(#[from] DataError),
    #[error(transparent)]
    Rooms(#[from] RoomRecordsError),
    #[error("{here} of {voters} voters are in {}: they are a majority, so the cluster needs no recovery", path.display())]
    NotLost { path: PathBuf, here: usize, voters: usize },
    #[error("{} cannot be read: {source}", path.display())]
    Unreadable { path: PathBuf, source: io::Error },
    #[error("the relay's record of the room cannot be written: {0}")]
    Unrecorded(io::Error),
}

impl Recovery {
    /// Locks and reads the folder without changing it. Its relay or node must be stopped.
    pub fn open(data: &Path) -> Result<Recovery, RecoveryError> {
        let nothing = || IdleError::Nothing { path: data.to_owned() };
        let folder = data.join("relay");
        let directory = folder.is_dir().then(|| DataDirectory::open(&folder)).transpose()?;
        let relay = directory.is_some().then(|| RoomRecords::open(&folder)).transpose()?.zip(directory);
        if DataDirectory::has_log(data) {
            return Recovery { survivor: IdleNode::open(data)?, others: Vec::new(), relay }
                .without_majority(data);
        }
        if relay.is_none() {
            return Err(nothing().into());
        }
        let mut nodes = Vec::new();
        for path in folders(data).map_err(|source| RecoveryError::Unreadable { path: data.into(), source })? {
            match IdleNode::open(&path) {
                Ok(node) => nodes.push(node),
                // This node had not joined yet.
                Err(IdleError::Nothing { .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
        nodes.sort_by_key(|node| (node.known.last.term, node.known.last.index));
        let survivor = nodes.pop().ok_or_else(nothing)?;
        nodes.retain(|node| node.cluster == survivor.cluster);
        Recovery { survivor, others: nodes, relay }.without_majority(data)
    }

    fn without_majority(self, data: &Path) -> Result<Recovery, RecoveryError> {
        let voters = self.survivor.known.membership.all_voters();
        let nodes = self.others.iter().chain([&self.survivor]);
        let here = nodes.filter(|node| voters.contains(&node.node)).count();
        if here <= voters.len() / 2 {
            return Ok(self);
        }
        Err(RecoveryError::NotLost { path: data.to_owned(), here, voters: voters.len() })
    }

    /// Whether the folder is a relay's rather than a single node's.
    pub fn is_of_relay(&self) -> bool {
        self.relay.is_some()
    }

    /// Texts and results of which the survivor's folder lacks blocks.
    pub fn missing(&self) -> Result<Missing, DataError> {
        missing(&self.survivor)
    }

    /// The kept rooms that this relay lacks, in whole or in part.
    pub fn incomplete_rooms(&self) -> Vec<RoomName> {
        let Some((_, directory)) = &self.relay else { return Vec::new() };
        let data = folder_of(directory.path());
        let is_complete = |room: &RoomName| {
            IdleNode::open(&files::of_room(data, room))
                .is_ok_and(|node| missing(&node).is_ok_and(|it| it.is_empty()))
        };
        let mut index = files::read_index(data).unwrap_or_default();
        index.compare_with(&files::folders(data).unwrap_or_default());
        index.labels().map(|(room, _)| room.clone()).filter(|room| !is_complete(room)).collect()
    }

    /// Founds the new cluster. `room` is used if the relay has no record of the old cluster's room.
    pub fn recover(self, room: &RoomName) -> Result<ClusterId, RecoveryError> {
        let Recovery { survivor, others, relay } = self;
        let cluster = ClusterId::from_bytes(random_bytes());
        // The survivor is changed last, so that an interrupted recovery can be repeated.
        others.into_iter().try_for_each(IdleNode::step_back)?;
        if let Some((mut records, directory)) = relay {
            recover_kept_rooms(folder_of(directory.path()), &mut records)?;
            let all = records.all();
            let mut rooms: Vec<&RoomName> =
                all.iter().filter(|(_, owner)| *owner == survivor.cluster).map(|(room, _)| room).collect();
            if rooms.is_empty() {
                rooms.push(room);
            }
            let mut recovered = records.records();
            rooms.into_iter().for_each(|room| recovered.recover(room, cluster, survivor.cluster));
            records.write(&recovered).map_err(RecoveryError::Unrecorded)?;
        }
        survivor.succeed(cluster)?;
        Ok(cluster)
    }
}

fn missing(node: &IdleNode) -> Result<Missing, DataError> {
    let held = node.blocks()?;
    Ok(Missing::of(&node.known.machine, |block| held.contains_key(&BlockName::of_ref(block))))
}

/// Their other voters were on the relays that are lost.
fn recover_kept_rooms(data: &Path, saved: &mut RoomRecords) -> Result<(), RecoveryError> {
    let folders = files::folders(data)
        .map_err(|source| RecoveryError::Unreadable { path: data.join(files::FOLDER), source })?;
    let mut recovered = BTreeSet::new();
    for room in folders.keys() {
        // `incomplete_rooms` has reported those that cannot be read.
        let Ok(node) = IdleNode::open(&files::of_room(data, room)) else { continue };
        recovered.insert(room.clone());
        if node.known.membership.all_voters() != [node.node].into() {
            let cluster = ClusterId::from_bytes(random_bytes());
            let mut records = saved.records();
            records.recover(room, cluster, node.cluster);
            saved.write(&records).map_err(RecoveryError::Unrecorded)?;
            node.succeed(cluster)?;
        }
    }

    // The relay reports a damaged index when it starts.
    let Ok(mut index) = files::read_index(data) else { return Ok(()) };
    index.recover(&recovered);
    files::write_index(data, &index).map_err(RecoveryError::Unrecorded)
}

/// The data directories of a relay's nodes.
fn folders(data: &Path) -> io::Result<Vec<PathBuf>> {
    let mut folders = Vec::new();
    for entry in fs::read_dir(data)? {
        let path = entry?.path();
        let is_node = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("node-"));
        folders.extend(is_node.then_some(path));
    }
    Ok(folders)
}
