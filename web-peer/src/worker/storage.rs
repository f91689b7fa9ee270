//! Files of the browser's private file system (OPFS) as disks for `node::storage`.

use bridge::failure::text_of;
use node::BlockName;
use node::storage::{BlockStore, CopiedFile, StorageError};
use redb::{BackendError, StorageBackend};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use wasm_bindgen::prelude::*;
use web_sys::{DomException, FileSystemReadWriteOptions, FileSystemSyncAccessHandle};

thread_local! {
    /// This worker's open files. A storage backend must be `Send` and browser handles are not, so it holds a key to
    /// this map.
    static OPEN: RefCell<BTreeMap<u64, FileSystemSyncAccessHandle>> = const { RefCell::new(BTreeMap::new()) };
}

/// An open file, closed when this is dropped. No other tab or worker can open it meanwhile.
#[derive(Debug)]
pub struct OpfsFile {
    number: u64,
}

#[derive(Debug)]
pub struct BlockFiles {
    pub index: OpfsFile,
    /// Staging file for replacing the index.
    pub new_index: OpfsFile,
    pub bytes: OpfsFile,
}

/// The length of each stored block.
pub type Inventory = BTreeMap<BlockName, u64>;

impl BlockFiles {
    pub fn open(&self) -> Result<(BlockStore, Inventory), StorageError> {
        let index = CopiedFile::new(self.index.backend(), self.new_index.backend());
        BlockStore::open(index, self.bytes.backend())
    }
}

/// A storage backend that refers to an [`OpfsFile`] without owning it.
#[derive(Clone, Debug)]
pub struct OpfsBackend {
    number: u64,
}

impl OpfsFile {
    pub fn new(handle: FileSystemSyncAccessHandle) -> OpfsFile {
        OPEN.with_borrow_mut(|open| {
            let number = open.last_key_value().map_or(0, |(last, _)| last + 1);
            open.insert(number, handle);
            OpfsFile { number }
        })
    }

    pub fn backend(&self) -> OpfsBackend {
        OpfsBackend { number: self.number }
    }

    pub fn bytes(&self) -> Result<u64, io::Error> {
        Ok(self.backend().len()?)
    }

    /// The whole content, for small files.
    pub fn read_all(&self) -> Result<Vec<u8>, io::Error> {
        let mut bytes = vec![0; usize::try_from(self.bytes()?).map_err(|_| io::ErrorKind::FileTooLarge)?];
        self.backend().read(0, &mut bytes)?;
        Ok(bytes)
    }

    /// Replaces the content and makes it durable.
    pub fn write_all(&self, bytes: &[u8]) -> Result<(), io::Error> {
        let backend = self.backend();
        backend.set_len(bytes.len() as u64)?;
        backend.write(0, bytes)?;
        Ok(backend.sync_data()?)
    }

    pub fn clear(&self) -> Result<(), io::Error> {
        self.write_all(&[])
    }
}

impl Drop for OpfsFile {
    fn drop(&mut self) {
        if let Some(handle) = OPEN.with_borrow_mut(|open| open.remove(&self.number)) {
            handle.close();
        }
    }
}

impl OpfsBackend {
    fn with<T>(
        &self,
        act: impl FnOnce(&FileSystemSyncAccessHandle) -> Result<T, JsValue>,
    ) -> Result<T, io::Error> {
        OPEN.with_borrow(|open| {
            let handle = open.get(&self.number).ok_or_else(|| io::Error::other("the file is closed"))?;
            act(handle).map_err(|error| io_error(&error))
        })
    }
}

impl StorageBackend for OpfsBackend {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.with(|handle| handle.get_size())? as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let wanted = out.len();
        match self.with(|handle| handle.read_with_u8_array_and_options(out, &at(offset)))? {
            read if read as usize == wanted => Ok(()),
            _ => Err(io::Error::from(io::ErrorKind::UnexpectedEof).into()),
        }
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        Ok(self.with(|handle| handle.truncate_with_f64(len as f64))?)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(self.with(|handle| handle.flush())?)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        match self.with(|handle| handle.write_with_u8_array_and_options(data, &at(offset)))? {
            written if written as usize == data.len() => Ok(()),
            // A short write means that the disk is full.
            _ => Err(io::Error::from(io::ErrorKind::StorageFull).into()),
        }
    }
}

fn at(offset: u64) -> FileSystemReadWriteOptions {
    let options = FileSystemReadWriteOptions::new();
    options.set_at(offset as f64);
    options
}

/// Maps a DOM exception to the error kinds that the stores distinguish.
pub fn io_error(thrown: &JsValue) -> io::Error {
    let kind = match thrown.dyn_ref::<DomException>().map(DomException::name).as_deref() {
        Some("QuotaExceededError") => io::ErrorKind::StorageFull,
        Some("NotFoundError") => io::ErrorKind::NotFound,
        // WebKit uses the second name for a file that is still open.
        Some("NoModificationAllowedError" | "InvalidStateError") => io::ErrorKind::ResourceBusy,
        _ => io::ErrorKind::Other,
    };
    io::Error::new(kind, text_of(thrown))
}
