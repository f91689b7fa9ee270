//! Files of which the whole content is replaced at once.

use super::{CopyOnWrite, StorageError};
use redb::StorageBackend;
use std::fmt::Debug;
use std::io;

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
    file.sync_data()
}
