//! Keeps the broker's [`Records`] in small JSON files that are replaced atomically.
//!
//! Three of them list the clusters of the rooms, a fourth the kept and the deleted rooms, and a fifth the invitations. A relay that is
//! linked to others also writes `relays.json`, which has everything but the invitations.

use super::{Owner, Records, RoomLinks, Stage};
use crate::os;
use base::ids::{ClusterId, RoomName};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

const KEPT_FILE: &str = "rooms.json";
const IN_MEMORY_FILE: &str = "rooms-in-memory.json";
const UNUSED_FILE: &str = "unused-clusters.json";
const LISTING_FILE: &str = "kept-rooms.json";
const LINKS_FILE: &str = "links.json";
const MESH_FILE: &str = "relays.json";

/// Takes up the space that is needed to record a room's deletion on a full disk.
const BALLAST_FILE: &str = "ballast";
const BALLAST_BYTES: usize = 1 << 20;

pub type Owners = BTreeMap<RoomName, ClusterId>;

#[derive(Debug)]
pub struct RoomRecords {
    directory: PathBuf,
    /// The contents of each file.
    kept: Owners,
    in_memory: Owners,
    unused: Vec<ClusterId>,
    listing: Listing,
    links: BTreeMap<RoomName, RoomLinks>,
    mesh: Option<Records>,
}

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
struct Listing {
    listed: BTreeSet<RoomName>,
    deleted: BTreeSet<RoomName>,
}

#[derive(Debug, thiserror::Error)]
#[error("{} cannot be read ({source}): repair it, or {}", path.display(), remedy(path))]
pub struct RoomRecordsError {
    path: PathBuf,
    source: io::Error,
}

fn remedy(path: &Path) -> &'static str {
    if path.ends_with(LINKS_FILE) {
        return "delete it and start with --new-secret, because the revoked links would work again";
    }
    // Without its votes, the relay must not return under the same key.
    match path.ends_with(MESH_FILE) {
        true => "delete the folder that it is in, and start with --join and the whole link of another relay",
        false => "delete it so that the relay rebuilds it from its nodes",
    }
}

impl RoomRecords {
    pub fn open(directory: &Path) -> Result<RoomRecords, RoomRecordsError> {
        Ok(RoomRecords {
            directory: directory.to_owned(),
            kept: read(directory.join(KEPT_FILE))?,
            in_memory: read(directory.join(IN_MEMORY_FILE))?,
            unused: read(directory.join(UNUSED_FILE))?,
            listing: read(directory.join(LISTING_FILE))?,
            links: read(directory.join(LINKS_FILE))?,
            mesh: read(directory.join(MESH_FILE))?,
        })
    }

    /// Whether the relay is new, or has lost its records.
    pub fn are_empty(&self) -> bool {
        self.kept.is_empty() && self.in_memory.is_empty() && self.unused.is_empty()
    }

    /// Whether the relay has been linked to another.
    pub fn is_of_mesh(&self) -> bool {
        self.mesh.is_some()
    }

    /// The rooms whose clusters are on a voter's disk.
    pub fn all(&self) -> Vec<(RoomName, ClusterId)> {
        self.kept.clone().into_iter().collect()
    }

    pub fn records(&self) -> Records {
        let with = |owners: &Owners, stage| {
            owners.clone().into_iter().map(move |(room, cluster)| (room, Owner::new(cluster, stage)))
        };
        let owners = with(&self.in_memory, Stage::Reserved).chain(with(&self.kept, Stage::Kept));
        let owners = owners.map(|(room, owner)| {
            let owner = if self.listing.listed.contains(&room) { owner.listed() } else { owner };
            (room, owner)
        });
        let records = self.mesh.clone().unwrap_or_else(|| Records::lone(owners, self.unused.clone()));
        let mut records = records.with_links(self.links.clone());
        for room in &self.listing.deleted {
            records.delete(room);
        }
        records
    }

    /// Durably replaces the files that differ.
    pub fn write(&mut self, records: &Records) -> io::Result<()> {
        let ballast = self.directory.join(BALLAST_FILE);
        let is_deleting = *records.deleted() != self.listing.deleted;
        match self.write_files(records) {
            // Among several relays, a promise has to be saved before it is known to be for a deletion.
            Err(_) if fs::remove_file(&ballast).is_ok() => self.write_files(records)?,
            written => written?,
        }
        // On a full disk, a guest that joins must neither use up the ballast nor hold up the decisions.
        let _retried_by_the_next_write = self.write_links(records);

        if !is_deleting && !self.listing.listed.is_empty() && !ballast.exists() {
            let _retried_by_the_next_write =
                os::replace_file(&self.directory, BALLAST_FILE, &vec![0; BALLAST_BYTES]);
        }
        Ok(())
    }

    fn write_links(&mut self, records: &Records) -> io::Result<()> {
        replace(&self.directory, LINKS_FILE, &mut self.links, records.links().clone())
    }

    /// Their order ensures that a crash in between loses no owner.
    fn write_files(&mut self, records: &Records) -> io::Result<()> {
        let owners = |stage| {
            let owners = records.owners().filter(|(_, owner)| owner.stage == stage);
            owners.map(|(room, owner)| (room.clone(), owner.cluster)).collect()
        };
        let revoked = records.links().values().flat_map(RoomLinks::revoked);
        if !revoked.eq(self.links.values().flat_map(RoomLinks::revoked)) {
            self.write_links(records)?;
        }

        let mesh =
            (self.is_of_mesh() || records.is_of_mesh()).then(|| records.clone().with_links(BTreeMap::new()));
        replace(&self.directory, MESH_FILE, &mut self.mesh, mesh)?;
        let listing =
            Listing { listed: records.listed().cloned().collect(), deleted: records.deleted().clone() };
        replace(&self.directory, LISTING_FILE, &mut self.listing, listing)?;
        replace(&self.directory, KEPT_FILE, &mut self.kept, owners(Stage::Kept))?;
        replace(&self.directory, IN_MEMORY_FILE, &mut self.in_memory, owners(Stage::Reserved))?;
        replace(&self.directory, UNUSED_FILE, &mut self.unused, records.unused().collect())
    }
}

fn replace<T: PartialEq + Serialize>(directory: &Path, name: &str, old: &mut T, new: T) -> io::Result<()> {
    if *old != new {
        os::replace_file(directory, name, &serde_json::to_vec_pretty(&new)?)?;
        *old = new;
    }
    Ok(())
}

fn read<T: DeserializeOwned + Default>(path: PathBuf) -> Result<T, RoomRecordsError> {
    os::read_json(&path).map(Option::unwrap_or_default).map_err(|source| RoomRecordsError { path, source })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_relay_keeps_its_records_without_the_file_of_the_mesh() {
        let directory = tempfile::tempdir().unwrap();
        let owner = |number, stage| Owner::new(ClusterId::from_bytes([number; 10]), stage);
        let owners = [("attic", owner(1, Stage::Kept)), ("cellar", owner(2, Stage::Reserved))];
        let owners = owners.map(|(room, owner)| (room.parse().unwrap(), owner));
        let records = Records::lone(owners, vec![ClusterId::from_bytes([3; 10])]);
        RoomRecords::open(directory.path()).unwrap().write(&records).unwrap();
        assert_eq!(RoomRecords::open(directory.path()).unwrap().records(), records);
        assert!(!directory.path().join(MESH_FILE).exists());
    }

    #[test]
    fn an_invalid_record_file_is_named() {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join(KEPT_FILE), "[1, 2").unwrap();
        let error = RoomRecords::open(directory.path()).expect_err("no records");
        assert!(error.to_string().contains(KEPT_FILE), "{error}");
    }
}
