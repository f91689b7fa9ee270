//! Restores a backup as the first member of a new cluster. The whole file is verified before anything is written.

use super::collect::{blocks_of, manifest};
use super::format::{Manifest, Missing, ReadError, Reader, Record};
use crate::driver::{DataError, idle};
use crate::room_host::files;
use base::codec::DecodeError;
use base::ids::{ClusterId, Hash, RoomName};
use bytes::Bytes;
use node::block::{BlockError, BlockName};
use node::state_machine::StateMachine;
use node::storage::BlockStore;
use raft::{Position, Term};
use relay::os::{inherit_owner, sync_folder};
use rooms::{Index, Label};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _};
use std::path::{Path, PathBuf};

const PIECE_BYTES: usize = 1 << 20;

/// Blocks that share one sync.
const GROUP_BYTES_MAX: usize = 8 << 20;

/// The staging folder. An interrupted restore may have left one behind.
const UNFINISHED: &str = "restoring";

const FIRST_NODE: &str = "node-1";

/// A verified backup.
#[derive(Debug)]
pub struct Checked {
    file: File,
    pub manifest: Manifest,
    pub bytes: u64,
    main: Section,
    rooms: Vec<(RoomName, Label, Section)>,
}

/// One room of a backup.
#[derive(Debug)]
struct Section {
    manifest: Manifest,
    machine: StateMachine,
    /// Blocks that are in the file.
    held: BTreeSet<Hash>,
}

#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    #[error("{0}")]
    Backup(#[from] ReadError),
    #[error("it cannot be read: {0}")]
    Unreadable(#[from] io::Error),
    #[error("its state cannot be read: {0}")]
    State(DecodeError),
    #[error("it lacks a part of a text or of a result")]
    Incomplete,
    #[error("{} is not empty: choose an empty or new folder", path.display())]
    Occupied { path: PathBuf },
    #[error("a part of a text cannot be stored: {0}")]
    Block(#[from] BlockError),
    #[error(transparent)]
    Data(#[from] DataError),
}

/// Verifies the whole file without writing anything.
pub fn check(mut file: File, mut progress: impl FnMut(u64)) -> Result<Checked, RestoreError> {
    let (mut records, mut rooms) = (Records::new(&mut file, &mut progress), Vec::new());
    loop {
        let section = Section::check(&mut records)?;
        match records.next()? {
            Some(Record::Room(room, record)) => rooms.push((room, record, section)),
            Some(_) => return Err(ReadError::Damaged.into()),
            None => {
                let (bytes, manifest) = (records.bytes, section.manifest.clone());
                return Ok(Checked { file, manifest, bytes, main: section, rooms });
            }
        }
    }
}

impl Checked {
    /// Makes `data` the folder of a relay, whose first node has the state. The other members join it.
    pub fn restore(self, data: &Path, progress: impl FnMut(u64)) -> Result<ClusterId, RestoreError> {
        check_empty(data)?;
        let unfinished = data.join(UNFINISHED);
        let restored = self.fill(&unfinished, progress).and_then(|cluster| {
            let move_in = || -> io::Result<()> {
                give_to_owner(&unfinished, data)?;
                for name in
                    [files::FOLDER, FIRST_NODE].into_iter().filter(|name| unfinished.join(name).exists())
                {
                    fs::rename(unfinished.join(name), data.join(name))?;
                }
                sync_folder(data)
            };
            move_in().map_err(|source| DataError::Unwritable { path: data.to_owned(), source })?;
            Ok(cluster)
        });
        // If this fails, the next attempt removes the folder.
        let _left = fs::remove_dir_all(&unfinished);
        restored
    }

    fn fill(mut self, path: &Path, mut progress: impl FnMut(u64)) -> Result<ClusterId, RestoreError> {
        let unwritable = |source| DataError::Unwritable { path: path.to_owned(), source };
        if path.exists() {
            fs::remove_dir_all(path).map_err(unwritable)?;
        }
        self.file.rewind()?;
        let mut records = Records::new(&mut self.file, &mut progress);
        let mut labels = BTreeMap::new();
        for (room, label, section) in self.rooms {
            section.found(&files::of_room(path, &room), &mut records)?;
            labels.insert(room, label);
        }
        let main = self.main.found(&path.join(FIRST_NODE), &mut records)?;
        files::write_revocations(path, &self.manifest.revoked_links).map_err(unwritable)?;
        files::write_index(path, &Index::restored(main, labels, self.manifest.deleted_rooms))
            .map_err(unwritable)?;
        Ok(main)
    }
}

fn give_to_owner(path: &Path, data: &Path) -> io::Result<()> {
    if fs::symlink_metadata(path)?.is_dir() {
        fs::read_dir(path)?.try_for_each(|entry| give_to_owner(&entry?.path(), data))?;
    }
    inherit_owner(path, data);
    Ok(())
}

impl Section {
    /// Reads up to the room's manifest.
    fn check(records: &mut Records<'_>) -> Result<Section, RestoreError> {
        let (mut state, mut held) = (Vec::new(), BTreeSet::new());
        let Manifest {
            cluster, index, missing, rooms, incomplete_rooms, deleted_rooms, revoked_links, ..
        } = loop {
            match records.next()? {
                Some(Record::Block(hash, _)) => _ = held.insert(hash),
                Some(Record::State(piece)) => state.extend_from_slice(&piece),
                Some(Record::Manifest(manifest)) => break manifest,
                Some(Record::Room(..)) | None => return Err(ReadError::Damaged.into()),
            }
        };
        let error = match StateMachine::restore(&state) {
            Ok(machine) if Missing::of(&machine, |block| held.contains(&block.hash)) == missing => {
                let manifest = Manifest {
                    missing,
                    rooms,
                    incomplete_rooms,
                    deleted_rooms,
                    revoked_links,
                    ..manifest(cluster, index, &machine)
                };
                return Ok(Section { manifest, machine, held });
            }
            Ok(_) => RestoreError::Incomplete,
            Err(error) => RestoreError::State(error),
        };
        // Only the seal tells whether the cause is a damaged file.
        while records.next()?.is_some() {}
        Err(error)
    }

    fn found(self, path: &Path, records: &mut Records<'_>) -> Result<ClusterId, RestoreError> {
        // The backup may contain blocks that were deleted while it was being taken.
        let mut wanted: BTreeSet<Hash> =
            blocks_of(&self.machine).into_keys().filter(|hash| self.held.contains(hash)).collect();
        let last = Position { term: Term::new(1), index: self.manifest.index };
        idle::found(path, self.machine, last, |store| {
            let mut group = Group::default();
            loop {
                match records.next()? {
                    Some(Record::Block(hash, bytes)) if wanted.remove(&hash) => {
                        group.add(hash, bytes, store)?
                    }
                    Some(Record::Room(..)) | None => break,
                    Some(_) => {}
                }
            }
            group.store(store)?;
            // Blocks can be missing only if the file changed after it was verified.
            if wanted.is_empty() { Ok(()) } else { Err(RestoreError::Incomplete) }
        })
    }
}

#[derive(Default)]
struct Group {
    blocks: Vec<(BlockName, Bytes)>,
    bytes: usize,
}

impl Group {
    fn add(&mut self, hash: Hash, bytes: Bytes, store: &BlockStore) -> Result<(), RestoreError> {
        self.bytes += bytes.len();
        self.blocks.push((BlockName::Content(hash), bytes));
        if self.bytes < GROUP_BYTES_MAX { Ok(()) } else { self.store(store) }
    }

    fn store(&mut self, store: &BlockStore) -> Result<(), RestoreError> {
        let Group { blocks, .. } = std::mem::take(self);
        Ok(store.put_all(blocks.iter().map(|(name, bytes)| (*name, &bytes[..])))?)
    }
}

/// The records of a file. An error invalidates the earlier ones too.
struct Records<'a> {
    file: &'a mut File,
    progress: &'a mut dyn FnMut(u64),
    reader: Reader,
    piece: Vec<u8>,
    /// Read so far.
    bytes: u64,
}

impl<'a> Records<'a> {
    fn new(file: &'a mut File, progress: &'a mut dyn FnMut(u64)) -> Records<'a> {
        Records { file, progress, reader: Reader::default(), piece: vec![0; PIECE_BYTES], bytes: 0 }
    }

    fn next(&mut self) -> Result<Option<Record>, RestoreError> {
        loop {
            if let Some(record) = self.reader.record()? {
                return Ok(Some(record));
            }
            let bytes = self.file.read(&mut self.piece)?;
            if bytes == 0 {
                return Ok(self.reader.finish().map(|()| None)?);
            }
            self.reader.push(&self.piece[..bytes]);
            self.bytes += bytes as u64;
            (self.progress)(self.bytes);
        }
    }
}

/// Checks that a restore into `data` would overwrite nothing.
pub fn check_empty(data: &Path) -> Result<(), RestoreError> {
    let unreadable = |source| DataError::Unwritable { path: data.to_owned(), source };
    let entries = match fs::read_dir(data) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(source) => return Err(unreadable(source).into()),
    };
    for entry in entries {
        let name = entry.map_err(unreadable)?.file_name();
        // A new file system has `lost+found` at its root.
        if name != UNFINISHED && name != "lost+found" {
            return Err(RestoreError::Occupied { path: data.to_owned() });
        }
    }
    Ok(())
}
