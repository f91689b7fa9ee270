//! Persistent storage: the log ([`LogStore`], a journal) and the blocks ([`BlockStore`], a data file with a `redb`
//! index). They are separate so that bulk writes never delay a vote.
//!
//! Both work on any [`redb::StorageBackend`]: a native file, an OPFS handle in a browser, or [`MemoryDisk`] in tests.
//! Writes are atomic across crashes, blocks are verified when read, and neither store trusts the page cache after a
//! failed sync.

pub mod block;
mod blocks;
mod copy_on_write;
mod erasure;
mod index;
mod journal;
mod log;
mod memory;
mod space;

#[cfg(test)]
mod tests;

pub use base::read_buffer::{READ_BYTES, ReadBuffer};
pub use blocks::BlockStore;
pub use copy_on_write::CopyOnWrite;
pub use index::{CopiedFile, IndexFile};
pub use log::{LogStore, PersistOp};
pub use memory::{MemoryBackend, MemoryDisk, MemoryName};

use crate::block::BlockError;
use redb::{Database, DatabaseError, ReadableTable as _, StorageBackend, TableDefinition};
use std::io;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Pages that a database keeps in memory, dirty ones included.
const CACHE_BYTES_MAX: usize = 4 << 20;

/// The version of the table layout. Files with another one are refused.
const FORMAT: u64 = 3;

const FORMAT_TABLE: TableDefinition<(), u64> = TableDefinition::new("format");

/// Why a store cannot be opened, read or written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StorageError {
    #[error("the storage is full")]
    Full,
    #[error("the store is damaged: {0}")]
    Damaged(String),
    #[error("the store is in use by another process or tab")]
    Locked,
    #[error("the store has format {theirs}, this program reads format {ours}: use the program that wrote it")]
    OtherFormat { theirs: u64, ours: u64 },
    #[error("the storage failed: {0}")]
    Failed(String),
}

impl From<io::Error> for StorageError {
    fn from(error: io::Error) -> StorageError {
        match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded | io::ErrorKind::FileTooLarge => {
                StorageError::Full
            }
            io::ErrorKind::InvalidData => StorageError::Damaged(error.to_string()),
            _ => StorageError::Failed(error.to_string()),
        }
    }
}

impl From<redb::Error> for StorageError {
    fn from(error: redb::Error) -> StorageError {
        match error {
            redb::Error::Io(error) => error.into(),
            redb::Error::Corrupted(what) => StorageError::Damaged(what),
            redb::Error::TableTypeMismatch(_) | redb::Error::TypeDefinitionChanged(_) => {
                StorageError::Damaged(error.to_string())
            }
            redb::Error::DatabaseAlreadyOpen => StorageError::Locked,
            other => StorageError::Failed(other.to_string()),
        }
    }
}

macro_rules! from_redb {
    ($($error:ty),*) => {
        $(impl From<$error> for StorageError {
            fn from(error: $error) -> StorageError {
                redb::Error::from(error).into()
            }
        })*
    };
}

from_redb!(
    redb::BackendError,
    DatabaseError,
    redb::StorageError,
    redb::TableError,
    redb::TransactionError,
    redb::CommitError
);

impl From<StorageError> for BlockError {
    fn from(error: StorageError) -> BlockError {
        match error {
            StorageError::Full => BlockError::Full,
            other => BlockError::Failed(other.to_string()),
        }
    }
}

/// Turns a panic into an error, because `redb` panics on corrupt pages. Has no effect where panics abort, as in Wasm.
fn guarded<T, E: From<StorageError>>(work: impl FnOnce() -> Result<T, E>) -> Result<T, E> {
    catch_unwind(AssertUnwindSafe(work))
        .unwrap_or_else(|_| Err(StorageError::Damaged("its pages contradict each other".to_owned()).into()))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A database whose drop is guarded too, since closing it writes.
#[derive(Debug)]
struct Tables(Option<Database>);

impl Deref for Tables {
    type Target = Database;

    fn deref(&self) -> &Database {
        self.0.as_ref().expect("there until it is dropped")
    }
}

impl Drop for Tables {
    fn drop(&mut self) {
        let database = self.0.take();
        // Any damage is detected and reported at the next opening.
        let _ = guarded(|| -> Result<(), StorageError> {
            drop(database);
            Ok(())
        });
    }
}

/// Opens or creates the database in `backend`.
fn open_database(backend: impl StorageBackend) -> Result<Tables, StorageError> {
    let database = Database::builder().set_cache_size(CACHE_BYTES_MAX).create_with_backend(backend)?;
    let database = Tables(Some(database));
    let transaction = database.begin_write()?;
    let format = {
        let mut table = transaction.open_table(FORMAT_TABLE)?;
        let stored = table.get(())?.map(|format| format.value());
        if stored.is_none() {
            table.insert((), FORMAT)?;
        }
        stored
    };
    match format {
        Some(FORMAT) => transaction.abort()?,
        Some(theirs) => return Err(StorageError::OtherFormat { theirs, ours: FORMAT }),
        None => transaction.commit()?,
    }
    Ok(database)
}
