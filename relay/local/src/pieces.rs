//! Hands out numbered pieces of an input to the counting threads.

use crate::decoding::Decoding;
use crate::events::{End, Events, Next};
use crate::input::OnDisk;
use crate::{Error, Files, Input, read_at};
use base::read_buffer::{READ_BYTES, ReadBuffer};
use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use std::io::{self, Read};
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use texts::{DetectedEncoding, HEAD_BYTES, Remark, continues_utf_8, notes_if_plain};

/// A longer piece of an extracted text is shared between threads.
pub const PIECE_BYTES_MAX: usize = 4 * READ_BYTES;

pub enum Pieces {
    /// A regular file, up to its length when opened. Threads read concurrently, because taking turns costs a third of
    /// the second thread's speed-up.
    File {
        file: OnDisk,
        next: AtomicU64,
        /// `None` takes the bytes as they are.
        decoding: Option<Decoding>,
    },
    Stream(Mutex<Stream>),
    Extracted(Mutex<Extracted>),
}

/// A text in memory, or one that a reader is still passing on.
#[derive(Default)]
pub struct Extracted {
    pub ready: Bytes,
    pub events: Option<Events>,
    pub end: Option<End>,
    pub next: u64,
    pub is_stopped: bool,
}

/// Holds one thread's current piece.
#[derive(Default)]
pub struct Buffer {
    /// Allocated on first use, since clearing it takes longer than counting a short text.
    read: Option<Box<ReadBuffer>>,
    transcoded: Vec<u8>,
    piece: Bytes,
}

impl Buffer {
    fn room(&mut self) -> &mut [u8] {
        &mut self.read.get_or_insert_with(ReadBuffer::new)[..]
    }
}

pub struct Stream {
    /// `None` at the end of the stream, or after [`Pieces::end`].
    source: Option<Box<dyn Read + Send>>,
    next: u64,
}

/// The pieces that one thread has reserved.
pub struct Claim {
    indices: Range<u64>,
    threads: u64,
}

impl Claim {
    /// Reserves one piece at a time.
    pub const SINGLE: Claim = Claim { indices: 0..0, threads: u64::MAX };

    pub fn new(threads: usize) -> Claim {
        Claim { indices: 0..0, threads: threads as u64 }
    }

    /// Returns the next index. Claims shrink towards the end, so that the threads finish together (guided self-scheduling).
    fn take(&mut self, next: &AtomicU64, pieces: u64) -> u64 {
        /// Bounds the edges that wait for an earlier piece, and the work after an error.
        const PIECES_MAX: u64 = (32 << 20) / READ_BYTES as u64;
        self.indices.next().unwrap_or_else(|| {
            let left = pieces.saturating_sub(next.load(Ordering::Relaxed));
            let count = (left / self.threads / 2).clamp(1, PIECES_MAX);
            let first = next.fetch_add(count, Ordering::Relaxed);
            self.indices = first + 1..first + count;
            first
        })
    }
}

impl Pieces {
    /// Opens a file that needs no reader, and returns it with its warnings.
    pub fn of_plain_text(input: &Input, size: Option<u64>) -> Result<Option<(Pieces, Vec<Remark>)>, Error> {
        let Some(bytes) = size else { return Ok(None) };
        let Some(mut file) = input.open_file()? else { return Ok(None) };
        let failure = |error| Error::input(input.name(), &error);

        if bytes <= READ_BYTES as u64 {
            let mut text = Vec::with_capacity(bytes as usize + 1);
            // Without `take`, this would ask the system for the size and the position again.
            file.by_ref().take(u64::MAX).read_to_end(&mut text).map_err(failure)?;
            let head = &text[..text.len().min(HEAD_BYTES)];
            let notes = notes_if_plain(input.name(), head).filter(|_| continues_utf_8(&[], &text, true));
            return Ok(notes.map(|notes| (Pieces::of_bytes(text.into()), notes)));
        }

        let mut head = [0; HEAD_BYTES];
        read_at::exact(&file, &mut head, 0).map_err(failure)?;
        let Some(notes) = notes_if_plain(input.name(), &head) else { return Ok(None) };
        let file = OnDisk { file, bytes };
        let decoding = Some(Decoding::new(&file));
        Ok(Some((Pieces::File { file, next: AtomicU64::new(0), decoding }, notes)))
    }

    /// The encoding of a file that has been decoded here, rather than by a reader.
    pub fn encoding(&self) -> Option<DetectedEncoding> {
        match self {
            Pieces::File { decoding, .. } => decoding.as_ref()?.found(),
            Pieces::Stream(_) | Pieces::Extracted(_) => None,
        }
    }

    pub fn of(input: &Input) -> Result<Pieces, Error> {
        if let Some(file) = input.open_file()? {
            // Virtual files, as in /proc, report no length or a wrong one.
            let bytes =
                file.metadata().map_or(0, |metadata| if metadata.is_file() { metadata.len() } else { 0 });
            if bytes > READ_BYTES as u64 {
                return Ok(Pieces::File {
                    file: OnDisk { file, bytes },
                    next: AtomicU64::new(0),
                    decoding: None,
                });
            }
            return Ok(Pieces::stream(Box::new(file)));
        }
        input
            .in_memory()
            .map_or_else(|| input.open().map(Pieces::stream), |bytes| Ok(Pieces::of_bytes(bytes.clone())))
    }

    fn of_bytes(text: Bytes) -> Pieces {
        Pieces::Extracted(Mutex::new(Extracted { ready: text, ..Extracted::default() }))
    }

    fn stream(source: Box<dyn Read + Send>) -> Pieces {
        Pieces::Stream(Mutex::new(Stream { source: Some(source), next: 0 }))
    }

    /// Returns the whole text if it is a single piece, which then has no edges to join.
    pub fn take_if_short(&self) -> Option<Bytes> {
        let Pieces::Extracted(text) = self else { return None };
        let Extracted { ready, events, .. } = &mut *text.lock();
        (events.is_none() && ready.len() <= PIECE_BYTES_MAX).then(|| std::mem::take(ready))
    }

    /// Reads the next piece, and returns it with its index.
    pub fn next<'a>(&self, buffer: &'a mut Buffer) -> io::Result<Option<(u64, &'a [u8])>> {
        let mut claim = Claim::SINGLE;
        self.next_in(&mut claim, buffer)
    }

    /// Like [`Pieces::next`], but a thread gets long runs of a file's pieces. Distant parts of a corpus share fewer words
    /// than adjacent ones, so fewer words are inserted by several threads.
    pub fn next_in<'a>(
        &self,
        claim: &mut Claim,
        buffer: &'a mut Buffer,
    ) -> io::Result<Option<(u64, &'a [u8])>> {
        match self {
            Pieces::File { file, next, decoding } => {
                let Buffer { read, transcoded, .. } = buffer;
                let room = &mut read.get_or_insert_with(ReadBuffer::new)[..];
                if !decoding.as_ref().is_some_and(Decoding::is_transcoding) {
                    let index = claim.take(next, file.bytes.div_ceil(READ_BYTES as u64));
                    let length = file.read_piece(index, room)?.len();
                    if length == 0 {
                        return Ok(None);
                    }
                    if decoding.as_ref().map_or(Ok(true), |it| it.accepts(file, index, &room[..length]))? {
                        return Ok(Some((index, &room[..length])));
                    }
                }

                let index =
                    decoding.as_ref().map_or(Ok(None), |it| it.transcode_next(file, room, transcoded))?;
                Ok(index.map(|index| (index, &transcoded[..])))
            }
            Pieces::Stream(stream) => stream.lock().next(buffer.room()),
            Pieces::Extracted(text) => Ok(Extracted::next(text.lock()).map(|(index, piece)| {
                buffer.piece = piece;
                (index, &buffer.piece[..])
            })),
        }
    }

    /// Stops handing out pieces, except those that are claimed already.
    pub fn end(&self) {
        match self {
            Pieces::File { file, next, decoding } => {
                next.store(file.bytes, Ordering::Relaxed);
                if let Some(decoding) = decoding {
                    decoding.stop();
                }
            }
            Pieces::Stream(stream) => stream.lock().source = None,
            Pieces::Extracted(text) => text.lock().is_stopped = true,
        }
    }
}

impl Files {
    /// Calls `take` with one thread's pieces and their indices, until none are left. An error stops the other threads too.
    pub(crate) fn for_each_piece(
        &self,
        input: &Input,
        pieces: &Pieces,
        mut claim: Claim,
        mut take: impl FnMut(u64, &[u8]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let (mut buffer, unreadable) = (Buffer::default(), |error| Error::input(input.name(), &error));
        let mut take_all = || {
            while let Some((index, bytes)) = pieces.next_in(&mut claim, &mut buffer).map_err(unreadable)? {
                self.advance(bytes)?;
                take(index, bytes)?;
            }
            Ok(())
        };
        take_all().inspect_err(|_| pieces.end())
    }
}

impl Extracted {
    fn next(mut text: MutexGuard<'_, Extracted>) -> Option<(u64, Bytes)> {
        while !text.is_stopped {
            let Extracted { ready, events, end, next, .. } = &mut *text;
            if !ready.is_empty() {
                return Some((
                    std::mem::replace(next, *next + 1),
                    ready.split_to(ready.len().min(PIECE_BYTES_MAX)),
                ));
            }
            match events.as_mut().filter(|_| end.is_none())?.within_text() {
                Next::Piece(piece) => *ready = piece,
                Next::End(how) => *end = Some(how),
                Next::Task(task) => MutexGuard::unlocked(&mut text, task),
            }
        }
        None
    }
}

impl Stream {
    fn next<'a>(&mut self, room: &'a mut [u8]) -> io::Result<Option<(u64, &'a [u8])>> {
        while let Some(source) = &mut self.source {
            match source.read(room) {
                Ok(0) => self.source = None,
                Ok(bytes) => {
                    self.next += 1;
                    return Ok(Some((self.next - 1, &room[..bytes])));
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_becomes_shorter_is_an_error() {
        let text = tempfile::NamedTempFile::new().unwrap();
        text.as_file().set_len(3 * READ_BYTES as u64).unwrap();
        let pieces = Pieces::of(&Input::file(text.path().to_owned())).unwrap();
        let mut buffer = Buffer::default();
        buffer.room().fill(1);
        assert_eq!(pieces.next(&mut buffer).unwrap(), Some((0, &[0; READ_BYTES][..])));
        text.as_file().set_len(READ_BYTES as u64).unwrap();
        assert!(pieces.next(&mut buffer).unwrap_err().to_string().contains("shortened"));
        pieces.end();
        assert_eq!(pieces.next(&mut buffer).unwrap(), None);
    }

    #[test]
    fn claims_cover_every_piece_once_in_shrinking_runs() {
        let (next, mut claims) = (AtomicU64::new(0), [Claim::new(2), Claim::new(2)]);
        let mut taken: Vec<u64> = (0..100).map(|turn| claims[turn % 2].take(&next, 100)).collect();
        assert_eq!(taken[..4], [0, 25, 1, 26]);
        taken.sort_unstable();
        assert!(taken.into_iter().eq(0..100));
    }
}
