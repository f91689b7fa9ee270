//! Persists which cluster owns which room, in three small JSON files that are replaced atomically.

use base::ids::{ClusterId, RoomName};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

const FILE_NAME: &str = "rooms.json";
const IN_MEMORY_FILE_NAME: &str = "rooms-in-memory.json";

const UNUSED_FILE_NAME: &str = "unused-clusters.json";

pub type Owners = BTreeMap<RoomName, ClusterId>;

#[derive(Debug)]
pub struct RoomRecords {
    directory: PathBuf,
    rooms: Owners,
    /// The rooms of in-memory clusters, whose members may outlive the relay's process.
    in_memory: Owners,
    /// Clusters that were founded here and have stored nothing.
    unused: Vec<ClusterId>,
}

#[derive(Debug, thiserror::Error)]
#[error("{} cannot be read ({source}): repair it, or delete it so that the relay rebuilds it from its nodes", path.display())]
pub struct RoomRecordsError {
    path: PathBuf,
    source: io::Error,
}

impl RoomRecords {
    pub fn open(directory: &Path) -> Result<RoomRecords, RoomRecordsError> {
        let rooms = read(directory.join(FILE_NAME))?;
        let in_memory = read(directory.join(IN_MEMORY_FILE_NAME))?;
        let unused = read(directory.join(UNUSED_FILE_NAME))?;
        Ok(RoomRecords { directory: directory.to_owned(), rooms, in_memory, unused })
    }

    /// Whether the relay is new, or has lost its records.
    pub fn are_empty(&self) -> bool {
        self.rooms.is_empty() && self.in_memory.is_empty() && self.unused.is_empty()
    }

    pub fn all(&self) -> Vec<(RoomName, ClusterId)> {
        self.rooms.iter().map(|(room, cluster)| (room.clone(), *cluster)).collect()
    }

    /// The rooms of in-memory clusters, as read at startup.
    pub fn take_in_memory(&mut self) -> Owners {
        std::mem::take(&mut self.in_memory)
    }

    /// The clusters without data, as read at startup.
    pub fn take_unused(&mut self) -> Vec<ClusterId> {
        std::mem::take(&mut self.unused)
    }

    /// Durably replaces the list of clusters without data.
    pub fn write_unused(&self, clusters: &[ClusterId]) -> io::Result<()> {
        self.write(UNUSED_FILE_NAME, &clusters)
    }

    /// Durably sets a room's owner. On failure, the records are unchanged.
    pub fn insert(&mut self, room: RoomName, cluster: ClusterId) -> io::Result<()> {
        let mut rooms = self.rooms.clone();
        rooms.insert(room, cluster);
        self.write(FILE_NAME, &rooms)?;
        self.rooms = rooms;
        Ok(())
    }

    /// Durably replaces the rooms of in-memory clusters.
    pub fn write_in_memory(&self, rooms: &Owners) -> io::Result<()> {
        self.write(IN_MEMORY_FILE_NAME, rooms)
    }

    fn write(&self, name: &str, records: &impl Serialize) -> io::Result<()> {
        crate::os::replace_file(&self.directory, name, &serde_json::to_vec_pretty(records)?)
    }
}

fn read<T: DeserializeOwned + Default>(path: PathBuf) -> Result<T, RoomRecordsError> {
    let records = match fs::read(&path) {
        Ok(bytes) => serde_json::from_slice(&bytes).map_err(io::Error::from),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        Err(error) => Err(error),
    };
    records.map_err(|source| RoomRecordsError { path, source })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rooms_are_found_again() {
        let directory = tempfile::tempdir().unwrap();
        let mut records = RoomRecords::open(directory.path()).unwrap();
        let cluster = ClusterId::from_bytes([4; 10]);
        records.insert(RoomName::default(), cluster).unwrap();
        records.insert("attic".parse().unwrap(), cluster).unwrap();
        let found = RoomRecords::open(directory.path()).unwrap().all();
        assert_eq!(found, [("attic".parse().unwrap(), cluster), (RoomName::default(), cluster)]);
    }

    #[test]
    fn a_file_that_is_no_record_is_named() {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join(FILE_NAME), "[1, 2").unwrap();
        let error = RoomRecords::open(directory.path()).expect_err("no records");
        assert!(error.to_string().contains(FILE_NAME), "{error}");
    }
}
