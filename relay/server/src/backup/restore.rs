//! Restores a backup as the first member of a new cluster. The whole file is verified before anything is written.

use super::collect::{blocks_of, manifest};
use super::format::{Manifest, Missing, ReadError, Reader, Record};
use crate::driver::{DataError, idle};
use base::codec::DecodeError;
use base::ids::{ClusterId, Hash};
use bytes::Bytes;
use node::block::{BlockError, BlockName};
use node::state_machine::StateMachine;
use node::storage::BlockStore;
use raft::{Position, Term};
use relay::os::{inherit_owner, sync_folder};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _};
use std::path::{Path, PathBuf};

const PIECE_BYTES: usize = 1 << 20;

/// Blocks that share one sync.
const GROUP_BYTES_MAX: usize = 8 << 20;

/// The staging folder. An interrupted restore may have left one behind.
const UNFINISHED: &str = "restoring";

/// A verified backup.
#[derive(Debug)]
pub struct Checked {
    file: File,
    pub manifest: Manifest,
    pub bytes: u64,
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
    let (mut state, mut written, mut held) = (Vec::new(), None, BTreeSet::new());
    let bytes = read(&mut file, &mut progress, |record| {
        match record {
            Record::Block(hash, _) => _ = held.insert(hash),
            Record::State(piece) => state.extend_from_slice(&piece),
            Record::Manifest(manifest) => written = Some(manifest),
        }
        Ok(())
    })?;
    let machine = StateMachine::restore(&state).map_err(RestoreError::State)?;
    let Manifest { cluster, index, missing, .. } = written.ok_or(ReadError::Damaged)?;
    if Missing::of(machine.state(), |block| held.contains(&block.hash)) != missing {
        return Err(RestoreError::Incomplete);
    }
    let manifest = Manifest { missing, ..manifest(cluster, index, &machine) };
    Ok(Checked { file, manifest, bytes, machine, held })
}

impl Checked {
    /// Makes `data` the folder of a relay, whose first node has the state. The other members join it.
    pub fn restore(mut self, data: &Path, progress: impl FnMut(u64)) -> Result<ClusterId, RestoreError> {
        check_empty(data)?;
        let unfinished = data.join(UNFINISHED);
        let restored = self.fill(&unfinished, progress).and_then(|cluster| {
            let move_in = || -> io::Result<()> {
                for file in fs::read_dir(&unfinished)? {
                    inherit_owner(&file?.path(), data);
                }
                inherit_owner(&unfinished, data);
                fs::rename(&unfinished, data.join("node-1"))?;
                sync_folder(data)
            };
            move_in().map_err(|source| DataError::Unwritable { path: data.to_owned(), source })?;
            Ok(cluster)
        });
        if restored.is_err() {
            // If this fails, the next attempt removes the folder.
            let _left = fs::remove_dir_all(&unfinished);
        }
        restored
    }

    fn fill(&mut self, path: &Path, mut progress: impl FnMut(u64)) -> Result<ClusterId, RestoreError> {
        if path.exists() {
            let unwritable = |source| DataError::Unwritable { path: path.to_owned(), source };
            fs::remove_dir_all(path).map_err(unwritable)?;
        }
        let machine = std::mem::take(&mut self.machine);
        // The backup may contain blocks that were deleted while it was being taken.
        let mut wanted: BTreeSet<Hash> =
            blocks_of(machine.state()).into_keys().filter(|hash| self.held.contains(hash)).collect();
        let last = Position { term: Term::new(1), index: self.manifest.index };
        idle::found(path, machine, last, |store| {
            self.file.rewind()?;
            let mut group = Group::default();
            read(&mut self.file, &mut progress, |record| match record {
                Record::Block(hash, bytes) if wanted.remove(&hash) => group.add(hash, bytes, store),
                _ => Ok(()),
            })?;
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

/// Passes each record to `see`, and returns the file's size. An error invalidates the earlier records too.
fn read(
    file: &mut File,
    progress: &mut impl FnMut(u64),
    mut see: impl FnMut(Record) -> Result<(), RestoreError>,
) -> Result<u64, RestoreError> {
    let (mut reader, mut piece, mut total) = (Reader::default(), vec![0; PIECE_BYTES], 0);
    loop {
        let bytes = file.read(&mut piece)?;
        if bytes == 0 {
            reader.finish()?;
            return Ok(total);
        }
        reader.push(&piece[..bytes]);
        while let Some(record) = reader.record()? {
            see(record)?;
        }
        total += bytes as u64;
        progress(total);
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
