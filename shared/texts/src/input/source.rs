//! Where a file's bytes come from. Zip, Parquet and Arrow have their index at the end, so as a stream they must be loaded whole.

use bytes::Bytes;
use std::io::{self, Read, Seek, SeekFrom};
use std::sync::Arc;

/// Smaller reads are served from a buffer of this size, since indexes are read field by field.
const BUFFER_BYTES: usize = 8 << 10;

/// A file for [`Extraction::read_source`](crate::Extraction::read_source).
pub enum Source {
    /// It can be read only from start to end.
    Stream(Box<dyn Read + Send>),
    /// Zip, Parquet and Arrow files can then have any size.
    File(Arc<dyn ReadAt>),
    /// A table in memory.
    Frame(Frame),
}

/// A table in Arrow's memory layout. With the feature `columnar`, it can be made from record batches, without copying them.
#[derive(Clone, Debug, PartialEq)]
pub struct Frame {
    #[cfg(feature = "columnar")]
    pub(crate) batches: Vec<arrow_array::RecordBatch>,
    pub(crate) bytes: u64,
    pub(crate) column: Option<String>,
}

// Only floating-point cells keep Arrow from promising this.
impl Eq for Frame {}

impl Frame {
    /// Names the column to read if the options name none.
    pub fn with_column(self, column: Option<String>) -> Frame {
        Frame { column, ..self }
    }

    /// The memory that its columns take.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }
}

/// Bytes that any thread can read at any position.
pub trait ReadAt: Send + Sync {
    /// Their number.
    fn size(&self) -> u64;

    /// Fills `buffer` from `position` on. The range is within [`ReadAt::size`].
    fn read_at(&self, buffer: &mut [u8], position: u64) -> io::Result<()>;
}

impl ReadAt for Bytes {
    fn size(&self) -> u64 {
        self.len() as u64
    }

    fn read_at(&self, buffer: &mut [u8], position: u64) -> io::Result<()> {
        (&self[position as usize..]).read_exact(buffer)
    }
}

/// Clones share the file, and each has its own position.
#[derive(Clone)]
pub struct Seekable {
    file: Arc<dyn ReadAt>,
    position: u64,
    buffer: Vec<u8>,
    buffered_from: u64,
}

impl Seekable {
    pub fn new(file: Arc<dyn ReadAt>) -> Seekable {
        Seekable { file, position: 0, buffer: Vec::new(), buffered_from: 0 }
    }

    pub fn size(&self) -> u64 {
        self.file.size()
    }

    pub fn at(&self, position: u64) -> Seekable {
        Seekable { position, ..Seekable::new(self.file.clone()) }
    }

    /// Checks the range before it allocates, since it comes from the file.
    pub fn range(&self, start: u64, bytes: usize) -> io::Result<Vec<u8>> {
        self.check(start, bytes)?;
        let mut range = vec![0; bytes];
        self.file.read_at(&mut range, start).map(|()| range)
    }

    #[cfg(feature = "columnar")]
    pub fn fill(&self, buffer: &mut [u8], start: u64) -> io::Result<()> {
        self.check(start, buffer.len())?;
        self.file.read_at(buffer, start)
    }

    fn check(&self, start: u64, bytes: usize) -> io::Result<()> {
        if self.size().checked_sub(start).is_some_and(|left| bytes as u64 <= left) {
            return Ok(());
        }
        Err(io::Error::new(io::ErrorKind::InvalidData, "it is truncated"))
    }
}

impl From<Vec<u8>> for Seekable {
    fn from(file: Vec<u8>) -> Seekable {
        Seekable::new(Arc::new(Bytes::from(file)))
    }
}

impl Read for Seekable {
    fn read(&mut self, room: &mut [u8]) -> io::Result<usize> {
        let left = usize::try_from(self.size().saturating_sub(self.position)).unwrap_or(usize::MAX);
        let room_bytes = room.len().min(left);
        let room = &mut room[..room_bytes];
        let offset =
            self.position.checked_sub(self.buffered_from).filter(|at| *at < self.buffer.len() as u64);
        let bytes = match offset {
            _ if room.is_empty() => 0,
            Some(offset) => (&self.buffer[offset as usize..]).read(room)?,
            None if room.len() >= BUFFER_BYTES => {
                self.file.read_at(room, self.position).map(|()| room.len())?
            }
            None => {
                self.buffer.resize(left.min(BUFFER_BYTES), 0);
                self.buffered_from = self.position;
                self.file.read_at(&mut self.buffer, self.position).inspect_err(|_| self.buffer.clear())?;
                self.buffer.as_slice().read(room)?
            }
        };
        self.position += bytes as u64;
        Ok(bytes)
    }
}

impl Seek for Seekable {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(distance) => self.size().checked_add_signed(distance),
            SeekFrom::Current(distance) => self.position.checked_add_signed(distance),
        };
        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn it_reads_like_a_cursor(steps in prop::collection::vec((-30_000..30_000i64, 0..40_000u64), 1..20)) {
            let bytes: Bytes = (0..50_000u32).map(|number| (number % 251) as u8).collect();
            let (mut ours, mut cursor) = (Seekable::new(Arc::new(bytes.clone())), io::Cursor::new(bytes));
            for (distance, length) in steps {
                prop_assert_eq!(ours.seek(SeekFrom::Current(distance)).ok(), cursor.seek(SeekFrom::Current(distance)).ok());
                let (mut read, mut expected) = (Vec::new(), Vec::new());
                ours.by_ref().take(length).read_to_end(&mut read).unwrap();
                cursor.by_ref().take(length).read_to_end(&mut expected).unwrap();
                prop_assert!(read == expected);
            }
        }
    }
}
