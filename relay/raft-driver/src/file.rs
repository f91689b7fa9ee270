//! A [`Disk`] in a directory.
//!
//! `raft.log` holds [`MAGIC`] and a sequence of records. The first record is the member's id and a `Stored`; each later
//! one is a batch of `StorageOp`. A record is a header followed by its payload in postcard format:
//!
//! | bytes | header field |
//! |---|---|
//! | 8 | the record's offset in the file, little-endian |
//! | 8 | the payload's length, little-endian |
//! | 8 | the payload's checksum |
//! | 8 | the checksum of the three fields above |

use crate::Disk;
use raft::{Hash, NodeId, StorageOp, Stored};
use serde::Serialize;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

const MAGIC: &[u8] = b"wordraft-raft log 1\n";
const HEADER_BYTES: usize = 32;
const LOG: &str = "raft.log";

/// Stores a member's vote, log and snapshot in a directory, with a checksum and an fsync for every write.
///
/// Writes are appended to one file, which is replaced atomically at each snapshot. Loading discards a damaged last
/// write, as a crash can leave behind, and fails on damage anywhere else.
#[derive(Debug)]
pub struct FileDisk {
    directory: PathBuf,
    /// `None` before loading and after a failed write, when the file's contents are unknown.
    log: Option<Log>,
    lock: File,
}

impl Drop for FileDisk {
    fn drop(&mut self) {
        // Closing is not enough: a child process that is being started shares the file, and with it the lock.
        let _closing_unlocks_too = self.lock.unlock();
    }
}

#[derive(Debug)]
struct Log {
    file: File,
    id: NodeId,
    /// The file's contents, for the next rewrite. Commands and snapshots share their memory with the core.
    stored: Stored,
}

impl FileDisk {
    /// Creates `directory` if needed and locks it. Fails if another `FileDisk`, in any process, has it open.
    pub fn open(directory: impl AsRef<Path>) -> io::Result<FileDisk> {
        let directory = std::path::absolute(directory)?;
        let missing = directory.ancestors().take_while(|path| !path.exists()).count();
        fs::create_dir_all(&directory)?;
        directory.ancestors().skip(1).take(missing).try_for_each(sync_directory)?;
        let lock = File::create(directory.join("lock"))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => io::Error::new(
                ErrorKind::ResourceBusy,
                format!("{} is in use by another member", directory.display()),
            ),
            TryLockError::Error(error) => error,
        })?;
        Ok(FileDisk { directory, log: None, lock })
    }

    /// Atomically replaces the file with one that holds only `stored`.
    fn rewrite(&self, id: NodeId, stored: Stored) -> io::Result<Log> {
        let temporary = self.directory.join("raft.log.new");
        let mut file = File::create(&temporary)?;
        file.write_all(MAGIC)?;
        append(&mut file, &(id, &stored))?;
        fs::rename(temporary, self.directory.join(LOG))?;
        sync_directory(&self.directory)?;
        Ok(Log { file, id, stored })
    }
}

impl Disk for FileDisk {
    fn load(&mut self, id: NodeId) -> io::Result<Stored> {
        let path = self.directory.join(LOG);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                self.log = Some(self.rewrite(id, Stored::default())?);
                return Ok(Stored::default());
            }
            bytes => bytes?,
        };
        let (stored, end) = replay(&bytes, id).map_err(|reason| {
            io::Error::new(ErrorKind::InvalidData, format!("{} {reason}", path.display()))
        })?;
        if end < bytes.len() {
            tracing::warn!(path = %path.display(), bytes = bytes.len() - end, "discarded an incomplete write");
        }
        let mut file = File::options().write(true).open(&path)?;
        file.set_len(end as u64)?;
        file.seek(SeekFrom::End(0))?;
        // The previous process may have crashed between a write or rename and its fsync.
        file.sync_all()?;
        sync_directory(&self.directory)?;
        self.log = Some(Log { file, id, stored: stored.clone() });
        Ok(stored)
    }

    fn write(&mut self, batch: Vec<StorageOp>) -> io::Result<()> {
        let mut log = self.log.take().ok_or_else(|| io::Error::other("the log must be loaded first"))?;
        let has_snapshot =
            batch.iter().any(|op| matches!(op, StorageOp::Snapshot(_) | StorageOp::CompactTo { .. }));
        if !has_snapshot {
            append(&mut log.file, &batch)?;
        }
        batch.into_iter().for_each(|op| log.stored.apply(op));
        if has_snapshot {
            drop(log.file);
            log = self.rewrite(log.id, log.stored)?;
        }
        self.log = Some(log);
        Ok(())
    }
}

fn sync_directory(directory: &Path) -> io::Result<()> {
    // Other systems cannot open a directory as a file.
    if cfg!(unix) { File::open(directory)?.sync_all() } else { Ok(()) }
}

fn checksum(bytes: &[u8]) -> u64 {
    u64::from_le_bytes(Hash::of(bytes).as_bytes().as_chunks().0[0])
}

/// Appends a record and makes it durable.
fn append(file: &mut File, value: &impl Serialize) -> io::Result<()> {
    let mut record = vec![0; HEADER_BYTES];
    postcard::to_extend(value, &mut record).map_err(io::Error::other)?;
    let (header, payload) = record.split_at_mut(HEADER_BYTES);
    let fields = [file.stream_position()?, payload.len() as u64, checksum(payload)].map(u64::to_le_bytes);
    header[..24].copy_from_slice(fields.as_flattened());
    header[24..].copy_from_slice(&checksum(fields.as_flattened()).to_le_bytes());
    file.write_all(&record)?;
    file.sync_data()
}

/// Returns the end of the record at `offset` and its payload's checksum, if its header is intact.
fn header_at(bytes: &[u8], offset: usize) -> Option<(usize, u64)> {
    let header = bytes.get(offset..offset + HEADER_BYTES)?;
    let field = |number: usize| u64::from_le_bytes(header.as_chunks().0[number]);
    if field(0) != offset as u64 || field(3) != checksum(&header[..24]) {
        return None;
    }
    Some(((offset + HEADER_BYTES).checked_add(field(1).try_into().ok()?)?, field(2)))
}

/// Returns the payload and the end of the record at `offset`, if the record is intact.
fn record_at(bytes: &[u8], offset: usize) -> Option<(&[u8], usize)> {
    let (end, expected) = header_at(bytes, offset)?;
    let payload = bytes.get(offset + HEADER_BYTES..end)?;
    (checksum(payload) == expected).then_some((payload, end))
}

/// Returns the state in a file and the end of its last intact record.
fn replay(bytes: &[u8], id: NodeId) -> Result<(Stored, usize), String> {
    if !bytes.starts_with(MAGIC) {
        return Err("is not a Raft log in a supported format".into());
    }
    let damaged = |offset: usize| format!("is damaged at byte {offset}");
    // The first record was durable before the file got its name, so it cannot be torn.
    let (first, mut offset) = record_at(bytes, MAGIC.len()).ok_or_else(|| damaged(MAGIC.len()))?;
    let (owner, mut stored): (NodeId, Stored) =
        postcard::from_bytes(first).map_err(|_| damaged(MAGIC.len()))?;
    if owner != id {
        return Err(format!("belongs to member {owner}, not {id}"));
    }
    while let Some((payload, end)) = record_at(bytes, offset) {
        let batch: Vec<StorageOp> = postcard::from_bytes(payload).map_err(|_| damaged(offset))?;
        batch.into_iter().for_each(|op| stored.apply(op));
        offset = end;
    }
    // A write starts only after the previous one is durable. If another record follows, this one was acknowledged.
    let is_last = match header_at(bytes, offset) {
        Some((end, _)) => end >= bytes.len(),
        None => (offset..bytes.len()).all(|later| header_at(bytes, later).is_none()),
    };
    if is_last { Ok((stored, offset)) } else { Err(damaged(offset)) }
}
