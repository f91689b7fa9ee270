//! The block store's index: a `redb` table of extents, in a file that can be replaced atomically.

use super::blocks::{NameKey, Place, key_of};
use super::{CopyOnWrite, IndexFile, StorageError, Tables, guarded, open_database};
use crate::block::BlockName;
use redb::{StorageBackend, Table, TableDefinition};
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

/// Maps a name to (offset, length, checksum).
pub(super) const PLACES: TableDefinition<&NameKey, (u64, u64, u128)> = TableDefinition::new("places");

#[derive(Debug)]
pub(super) struct Index {
    file: Box<dyn IndexFile>,
    /// `None` after a failure: the file's durable content is unknown, so the next change replaces it.
    database: Option<Tables>,
}

impl Index {
    /// The index has to be rewritten before it can be changed.
    pub fn new(file: impl IndexFile + 'static) -> Index {
        Index { file: Box::new(file), database: None }
    }

    /// Opens the file without writing to it, even for repair: the disk may lack pages that the page cache shows.
    pub fn read(&self) -> Result<Tables, StorageError> {
        open_database(CopyOnWrite::of(self.file.open()?)?)
    }

    pub fn has_failed(&self) -> bool {
        self.database.is_none()
    }

    /// Replaces the file by one that has these rows.
    pub fn rewrite(&mut self, held: &BTreeMap<BlockName, Arc<Place>>) -> Result<(), StorageError> {
        self.database = None;
        let file = CopyOnWrite::default();
        let mut database = open_database(file.clone())?;
        let transaction = database.begin_write()?;
        {
            let mut table = transaction.open_table(PLACES)?;
            for (name, place) in held {
                table.insert(&key_of(*name), place.row())?;
            }
        }
        transaction.commit()?;
        // A new database has a megabyte of free pages.
        let _only_longer = database.compact();
        drop(database);
        self.file.replace(&file.bytes()?)?;
        self.database = Some(open_database(OpenFile(self.file.open()?))?);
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
            change(&mut transaction.open_table(PLACES)?)?;
            Ok(transaction.commit()?)
        });
        if changed.is_err() {
            self.database = None;
        }
        changed
    }
}

/// `redb` does not accept a boxed backend.
#[derive(Debug)]
struct OpenFile(Box<dyn StorageBackend>);

impl StorageBackend for OpenFile {
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read(offset, out)
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        self.0.set_len(length)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.0.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.0.write(offset, data)
    }
}
