//! Files of which the whole content is replaced at once.

use super::{CopyOnWrite, StorageError};
use redb::StorageBackend;
use std::fmt::Debug;
use std::io;

/// Where a store has its index. After a failed write or sync, a system may show what the disk does not have: such a file is not
/// written to any more, but replaced.
pub trait IndexFile: Debug + Send + Sync {
    /// Opens the file; an empty one, where there is none.
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError>;

    /// Replaces the content, durably. After a crash either the former content is there or this one.
    ///
    /// Nobody else has the file open meanwhile.
    fn replace(&self, content: &[u8]) -> Result<(), StorageError>;
}

/// For stores that end with their process.
impl IndexFile for CopyOnWrite {
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError> {
        Ok(Box::new(self.clone()))
    }

    fn replace(&self, content: &[u8]) -> Result<(), StorageError> {
        self.set_len(0)?;
        Ok(self.write(0, content)?)
    }
}

/// An index file where open files cannot be renamed, as in browsers. New content is first written to a second file, then copied:
/// whenever the power fails, one of the two is whole.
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

    /// Copies what was still to be copied when the process ended, or a disk failed.
    fn finish(&self) -> io::Result<()> {
        let mut bytes = vec![0; self.second.len()? as usize];
        self.second.read(0, &mut bytes)?;
        match bytes.split_at_checked(CHECKSUM_BYTES) {
            Some((checksum, content)) if blake3::hash(content).as_bytes() == checksum => {
                // The disk may not have what the second file shows; or only the second file is whole there, and has to stay so.
                self.second.write(0, &bytes)?;
                self.second.sync_data()?;
                self.copy(content)
            }
            _ => Ok(()),
        }
    }

    fn copy(&self, content: &[u8]) -> io::Result<()> {
        rewrite(&self.file, &[content])?;
        // Before the file changes again: the second one would undo that.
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
