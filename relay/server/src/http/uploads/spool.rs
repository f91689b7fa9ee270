//! Spools an upload to disk, so that it can resume after a server crash.
//!
//! `UPLOAD.bytes` holds the data. `UPLOAD.log` has one JSON record per line: the parameters, the durable length after
//! each sync, and finally the stored documents.

use crate::api::AddedFile;
use crate::http::documents::AddParameters;
use base::limits;
use relay::os::{self, folder_of};
use serde::{Deserialize, Serialize};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

const LOG: &str = "relay::http::uploads::kept";

/// How long an upload is kept after its most recent part.
pub const RETENTION: Duration = Duration::from_secs(10 * 60);

/// How long the files of a finished upload are kept. They have the names and fields of its texts, which may be deleted meanwhile.
pub const RECEIPT_RETENTION: Duration = Duration::from_secs(30);

/// The most that a power failure can lose of a long part.
const UNSYNCED_BYTES_MAX: u64 = 64 << 20;

/// The two files of an upload. All methods block on the disk.
#[derive(Debug)]
pub struct Spool {
    path: PathBuf,
    /// Closed once the upload is finished, to save file descriptors.
    log: Option<AppendFile>,
    bytes: Option<AppendFile>,
    written: u64,
    durable: u64,
}

/// An upload left by an earlier process.
#[derive(Debug)]
pub struct Recovered {
    pub spool: Spool,
    pub parameters: AddParameters,
    pub stored: Option<AddedFile>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Record {
    Begun(Box<AddParameters>),
    Received(u64),
    Stored(Box<AddedFile>),
}

/// A file that tracks its own end, so that the remains of a failed write are overwritten.
#[derive(Debug)]
struct AppendFile {
    file: File,
    end: u64,
}

impl AppendFile {
    fn add(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.seek(SeekFrom::Start(self.end))?;
        self.file.write_all(bytes)?;
        self.end += bytes.len() as u64;
        Ok(())
    }
}

impl Spool {
    /// Creates both files. The caller has removed any earlier ones.
    pub fn begin(path: &Path, parameters: &AddParameters) -> io::Result<Spool> {
        let folder = folder_of(path);
        if !folder.exists() {
            make_folder(folder)?;
        }
        let make =
            |ending| os::make_file(&path.with_extension(ending)).map(|file| AppendFile { file, end: 0 });
        let (bytes, log) = (Some(make("bytes")?), Some(make("log")?));
        let mut spool = Spool { path: path.to_owned(), log, bytes, written: 0, durable: 0 };
        spool.note(&Record::Begun(Box::new(parameters.clone())))?;
        Ok(spool)
    }

    /// Reopens an upload. `None` if there is nothing to resume.
    pub fn find(path: &Path) -> Option<Recovered> {
        let text = fs::read_to_string(path.with_extension("log")).ok()?;
        let mut end = 0;
        // Skips a torn last line.
        let lines = text.split_inclusive('\n').filter(|line| line.ends_with('\n')).map_while(|line| {
            let read = serde_json::from_str(line).ok()?;
            end += line.len() as u64;
            Some(read)
        });
        let (mut begun, mut received, mut stored) = (None, 0, None);
        for line in lines {
            match line {
                Record::Begun(parameters) => begun = Some(*parameters),
                Record::Received(bytes) => received = bytes,
                Record::Stored(added) => stored = Some(*added),
            }
        }
        let open = |ending, end| {
            let file = OpenOptions::new().write(true).open(path.with_extension(ending)).ok()?;
            file.metadata().is_ok_and(|it| it.len() >= end).then_some(AppendFile { file, end })
        };
        let (log, bytes) = match stored {
            Some(_) => (None, None),
            None => (Some(open("log", end)?), Some(open("bytes", received)?)),
        };
        let spool = Spool { path: path.to_owned(), log, bytes, written: received, durable: received };
        Some(Recovered { spool, parameters: begun?, stored })
    }

    pub fn written(&self) -> u64 {
        self.written
    }

    /// Appends a piece that starts at offset `at`, skipping bytes that are already written.
    pub fn add(&mut self, at: u64, piece: &[u8]) -> io::Result<()> {
        // A failed sync may have rolled back earlier bytes.
        if at > self.written {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        let known = self.written.saturating_sub(at).min(piece.len() as u64);
        let new = &piece[known as usize..];
        if let Some(bytes) = &mut self.bytes {
            let wanted = limits::DISK_SPARE_BYTES + new.len() as u64;
            if os::free_bytes(folder_of(&self.path)).is_some_and(|free| free < wanted) {
                return Err(io::ErrorKind::StorageFull.into());
            }
            bytes.add(new)?;
        }
        self.written += new.len() as u64;
        if self.written - self.durable >= UNSYNCED_BYTES_MAX { self.commit().map(drop) } else { Ok(()) }
    }

    /// Syncs the written bytes, and returns the durable length.
    pub fn commit(&mut self) -> io::Result<u64> {
        if self.written == self.durable {
            return Ok(self.durable);
        }
        let committed = self.try_commit();
        match (&committed, &mut self.bytes) {
            (Ok(()), _) => self.durable = self.written,
            // Rolls back: after a failed sync, the kernel may treat unwritten pages as clean.
            (Err(_), Some(bytes)) => (self.written, bytes.end) = (self.durable, self.durable),
            (Err(_), None) => {}
        }
        committed.map(|()| self.durable)
    }

    fn try_commit(&mut self) -> io::Result<()> {
        if let Some(bytes) = &self.bytes {
            bytes.file.sync_data()?;
        }
        self.note(&Record::Received(self.written))?;
        self.sync_log()?;
        if self.durable > 0 {
            return Ok(());
        }
        let folder = folder_of(&self.path);
        os::sync_folder(folder)?;
        os::sync_folder(folder_of(folder))
    }

    /// Records the stored documents, if any, and discards the data.
    pub fn finish(&mut self, added: Option<&AddedFile>) -> io::Result<()> {
        if let Some(added) = added {
            self.commit()?;
            self.note(&Record::Stored(Box::new(added.clone())))?;
            self.sync_log()?;
        }
        self.log = None;
        self.bytes.take().map_or(Ok(()), |bytes| bytes.file.set_len(0))
    }

    fn note(&mut self, line: &Record) -> io::Result<()> {
        let Some(log) = &mut self.log else { return Ok(()) };
        let mut line = serde_json::to_vec(line)?;
        line.push(b'\n');
        log.add(&line)
    }

    fn sync_log(&self) -> io::Result<()> {
        self.log.as_ref().map_or(Ok(()), |log| log.file.sync_data())
    }
}

/// Opens the data for reading while it is still being written.
pub fn reader(path: &Path) -> io::Result<File> {
    File::open(path.with_extension("bytes"))
}

/// Unlinks both files; failures are retried after the next start. The disk space is freed when the returned file is
/// closed, which is slow for a large one.
#[must_use = "it is to be closed where that may take long"]
pub fn remove(path: &Path) -> Option<File> {
    let bytes = reader(path).ok();
    for ending in ["log", "bytes"] {
        match fs::remove_file(path.with_extension(ending)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                tracing::warn!(target: LOG, path = %path.display(), %error, "cannot delete an upload's files");
            }
            _ => {}
        }
    }
    bytes
}

/// The uploads in a folder.
pub fn all(folder: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    files.map(|file| file.path().with_extension("")).collect()
}

/// Creates a folder that only its owner can enter.
fn make_folder(folder: &Path) -> io::Result<()> {
    #[cfg_attr(windows, expect(unused_mut))]
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(folder)?;
    os::inherit_owner(folder, folder_of(folder));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &[u8] = b"one two two";

    fn begun(folder: &Path) -> (PathBuf, Spool) {
        let path = folder.join("uploads/a");
        let spool = Spool::begin(&path, &serde_json::from_str("{}").unwrap()).unwrap();
        (path, spool)
    }

    #[test]
    fn only_committed_bytes_are_recovered() {
        let folder = tempfile::tempdir().unwrap();
        let (path, mut spool) = begun(folder.path());
        assert_eq!(Spool::find(&path).unwrap().spool.written(), 0);
        spool.add(0, &TEXT[..3]).unwrap();
        assert_eq!(spool.commit().unwrap(), 3);
        spool.add(1, &TEXT[1..7]).unwrap();
        drop(spool);
        // Simulates a power failure in the middle of a line.
        let log = path.with_extension("log");
        fs::write(&log, [fs::read(&log).unwrap(), b"{\"received\":7".to_vec()].concat()).unwrap();

        let mut spool = Spool::find(&path).unwrap().spool;
        assert_eq!(spool.written(), 3);
        assert!(spool.add(4, &TEXT[4..]).is_err(), "a byte is missing before it");
        spool.add(3, &TEXT[3..]).unwrap();
        spool.commit().unwrap();
        assert_eq!(fs::read(path.with_extension("bytes")).unwrap(), TEXT);
        assert_eq!(Spool::find(&path).unwrap().spool.written(), TEXT.len() as u64);
    }

    #[test]
    fn a_stored_upload_keeps_no_file_open() {
        let folder = tempfile::tempdir().unwrap();
        let (path, mut spool) = begun(folder.path());
        spool.add(0, TEXT).unwrap();
        let added =
            r#"{"id":"aaaaaaaaaaaaaaaa","name":"text","bytes":11,"chunks":1,"added_at":1,"expires_at":null}"#;
        spool.finish(Some(&serde_json::from_str(added).unwrap())).unwrap();
        let Recovered { spool: found, stored, .. } = Spool::find(&path).unwrap();
        assert_eq!((found.written(), stored.is_some()), (TEXT.len() as u64, true));
        for spool in [spool, found] {
            assert!(spool.log.is_none() && spool.bytes.is_none());
        }
    }

    #[test]
    fn bytes_that_are_lost_are_not_promised() {
        let folder = tempfile::tempdir().unwrap();
        let (path, mut spool) = begun(folder.path());
        spool.add(0, TEXT).unwrap();
        spool.commit().unwrap();
        fs::write(path.with_extension("bytes"), &TEXT[1..]).unwrap();
        assert!(Spool::find(&path).is_none());
        assert_eq!(all(&folder.path().join("uploads")), [path.clone(), path.clone()]);
        drop(remove(&path));
        assert!(Spool::find(&path).is_none() && all(&folder.path().join("uploads")).is_empty());
    }

    #[test]
    #[cfg_attr(windows, ignore = "needs Unix permissions")]
    fn spool_files_are_private() {
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt as _;
            let folder = tempfile::tempdir().unwrap();
            let (path, _kept) = begun(folder.path());
            let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
            assert_eq!((mode(folder_of(&path)), mode(&path.with_extension("bytes"))), (0o700, 0o600));
        }
    }
}
