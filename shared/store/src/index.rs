//! The block store's index: a `redb` table of extents, in a file that can be replaced atomically.

use super::blocks::{Extent, NameKey, key_of};
use super::{CopyOnWrite, StorageError, Tables, guarded, open_database};
use crate::block::BlockName;
use redb::{BackendError, Database, StorageBackend, Table, TableDefinition};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::sync::Arc;

/// Maps a name to (offset, length, checksum).
pub(super) const EXTENTS: TableDefinition<&NameKey, (u64, u64, u128)> = TableDefinition::new("places");

#[derive(Debug)]
pub(super) struct Index {
    file: Box<dyn IndexFile>,
    /// `None` after a failure: the file's durable content is unknown, so the next change replaces it.
    database: Option<Tables>,
}

impl Index {
    /// The index has to be rewritten before it can be changed.
    pub fn new(file: Box<dyn IndexFile>) -> Index {
        Index { file, database: None }
    }

    fn open(&self) -> Result<OpenFile, StorageError> {
        Ok(OpenFile(self.file.open()?))
    }

    /// Opens the file without writing to it, even for repair: the disk may lack pages that the page cache shows.
    pub fn read(&self) -> Result<Tables, StorageError> {
        open_database(CopyOnWrite::of(Box::new(self.open()?))?)
    }

    pub fn has_failed(&self) -> bool {
        self.database.is_none()
    }

    /// Replaces the index by one that has these rows.
    pub fn rewrite(&mut self, held: &BTreeMap<BlockName, Arc<Extent>>) -> Result<(), StorageError> {
        self.database = None;

        let content = CopyOnWrite::default();
        let database = open_database(content.clone())?;
        fill(&database, held)?;
        drop(database);

        self.file.replace(&content.bytes()?)?;
        self.database = Some(open_database(self.open()?)?);
        Ok(())
    }

    /// Applies a change atomically and durably.
    pub fn change(
        &mut self,
        change: impl FnOnce(&mut Table<'_, &NameKey, (u64, u64, u128)>) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let database =
            self.database.as_ref().ok_or_else(|| io::Error::other("the index has to be rewritten"))?;
        let changed = guarded(|| {
            let transaction = database.begin_write()?;
            change(&mut transaction.open_table(EXTENTS)?)?;
            Ok(transaction.commit()?)
        });
        if changed.is_err() {
            self.database = None;
        }
        changed
    }
}

/// Writes the rows in one transaction.
fn fill(database: &Database, held: &BTreeMap<BlockName, Arc<Extent>>) -> Result<(), StorageError> {
    let transaction = database.begin_write()?;
    {
        let mut table = transaction.open_table(EXTENTS)?;
        for (name, extent) in held {
            table.insert(&key_of(*name), extent.row())?;
        }
    }
    Ok(transaction.commit()?)
}

/// `redb` does not accept a backend behind a pointer.
#[derive(Debug)]
struct OpenFile(Box<dyn StorageBackend>);

impl StorageBackend for OpenFile {
    fn len(&self) -> Result<u64, BackendError> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.0.read(offset, out)
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.0.set_len(length)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.0.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.0.write(offset, data)
    }
}

/// The file of an index. After a failed write or sync the page cache may differ from the disk, so the file is replaced
/// rather than written again.
pub trait IndexFile: Debug + Send + Sync {
    /// Opens the file, creating it if necessary.
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError>;

    /// Replaces the content atomically and durably. The file is not open elsewhere during the call.
    fn replace(&self, content: &[u8]) -> Result<(), StorageError>;
}

/// For volatile stores.
impl IndexFile for CopyOnWrite {
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError> {
        Ok(Box::new(self.clone()))
    }

    fn replace(&self, content: &[u8]) -> Result<(), StorageError> {
        self.set_len(0)?;
        Ok(self.write(0, content)?)
    }
}

/// An index file for platforms that cannot rename open files, such as browsers. New content is written to a second file
/// and then copied, so one of the two is intact after any crash.
///
/// ```text
/// second file: checksum of the content | content        empty, or cut off: the first file is whole
/// ```
#[derive(Debug)]
pub struct CopiedFile<B> {
    file: B,
    second: B,
}

const CHECKSUM_BYTES: usize = blake3::OUT_LEN;

impl<B: StorageBackend + Clone> CopiedFile<B> {
    pub fn new(file: B, second: B) -> CopiedFile<B> {
        CopiedFile { file, second }
    }

    /// Completes a copy that a crash or disk error interrupted.
    fn finish(&self) -> io::Result<()> {
        let mut bytes = vec![0; self.second.len()? as usize];
        self.second.read(0, &mut bytes)?;
        match bytes.split_at_checked(CHECKSUM_BYTES) {
            Some((checksum, content)) if blake3::hash(content).as_bytes() == checksum => {
                // Rewrite it in place: it may not be durable yet, or it may be the only intact copy.
                self.second.write(0, &bytes)?;
                self.second.sync_data()?;
                self.copy(content)
            }
            _ => Ok(()),
        }
    }

    fn copy(&self, content: &[u8]) -> io::Result<()> {
        rewrite(&self.file, &[content])?;
        // Clear it now, or recovery would undo later changes to the file.
        rewrite(&self.second, &[])
    }
}

impl<B: StorageBackend + Clone> IndexFile for CopiedFile<B> {
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError> {
        self.finish()?;
        Ok(Box::new(self.file.clone()))
    }

    fn replace(&self, content: &[u8]) -> Result<(), StorageError> {
        self.finish()?;
        rewrite(&self.second, &[blake3::hash(content).as_bytes(), content])?;
        Ok(self.copy(content)?)
    }
}

fn rewrite(file: &impl StorageBackend, parts: &[&[u8]]) -> io::Result<()> {
    file.set_len(0)?;
    let mut end = 0;
    for part in parts {
        file.write(end, part)?;
        end += part.len() as u64;
    }
    Ok(file.sync_data()?)
}
