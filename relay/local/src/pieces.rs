//! Hands out numbered pieces of an input to the counting threads, and validates UTF-8 on the way.

use crate::events::{End, Events, Next};
use crate::input::OnDisk;
use crate::{Error, Files, Input, read_at};
use base::read_buffer::{READ_BYTES, ReadBuffer};
use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use texts::{HEAD_BYTES, ReadAt as _, Remark, WINDOW_BYTES, notes_if_plain};

/// A longer piece of an extracted text is shared between threads.
pub const PIECE_BYTES_MAX: usize = 4 * READ_BYTES;

pub enum Pieces {
    /// A regular file, up to its length when opened. Threads read concurrently, because taking turns costs a third of
    /// the second thread's speed-up.
    File {
        file: OnDisk,
        next: AtomicU64,
        utf_8: Utf8,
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

/// Checks the assumption that a file is UTF-8. As in encoding detection, only the window after the first non-ASCII byte
/// decides; later invalid bytes count as damage.
pub struct Utf8 {
    is_wanted: bool,
    is_broken: AtomicBool,
    /// The lowest index of a non-ASCII piece seen so far.
    first: AtomicU64,
}

const DECIDING_PIECES: u64 = (WINDOW_BYTES / READ_BYTES) as u64;

impl Pieces {
    /// Opens a file that looks like plain UTF-8. Confirm with [`Pieces::were_utf_8`] after reading it.
    pub fn of_utf_8(input: &Input, size: Option<u64>) -> Result<Option<(Pieces, Vec<Remark>)>, Error> {
        if let Some(bytes) = size
            && let Some(mut file) = input.open_file()?
        {
            let failure = |error| Error::input(input.name(), &error);
            if bytes <= READ_BYTES as u64 {
                let mut text = Vec::with_capacity(bytes as usize + 1);
                // Without `take`, this would ask the system for the size and the position again.
                file.by_ref().take(u64::MAX).read_to_end(&mut text).map_err(failure)?;
                let head = &text[..text.len().min(HEAD_BYTES)];
                let notes = notes_if_plain(input.name(), head).filter(|_| str::from_utf8(&text).is_ok());
                return Ok(notes.map(|notes| (Pieces::of_bytes(text.into()), notes)));
            }
            let mut head = [0; HEAD_BYTES];
            read_at::exact(&file, &mut head, 0).map_err(failure)?;
            let pieces = Pieces::File {
                file: OnDisk { file, bytes },
                next: AtomicU64::new(0),
                utf_8: Utf8::new(true),
            };
            return Ok(notes_if_plain(input.name(), &head).map(|notes| (pieces, notes)));
        }
        Ok(None)
    }

    pub fn were_utf_8(&self) -> bool {
        match self {
            Pieces::File { utf_8, .. } => !utf_8.is_broken.load(Ordering::Relaxed),
            Pieces::Stream(_) | Pieces::Extracted(_) => true,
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
                    utf_8: Utf8::new(false),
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
            Pieces::File { file: on_disk @ OnDisk { file, bytes }, next, utf_8 } => {
                let index = claim.take(next, bytes.div_ceil(READ_BYTES as u64));
                let start = index.saturating_mul(READ_BYTES as u64);
                let piece = &mut buffer.room()[..bytes.saturating_sub(start).min(READ_BYTES as u64) as usize];
                on_disk.read_at(piece, start)?;
                if !utf_8.allows(file, index, piece)? {
                    self.end();
                    return Ok(None);
                }
                Ok((!piece.is_empty()).then_some((index, piece)))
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
            Pieces::File { file, next, .. } => next.store(file.bytes, Ordering::Relaxed),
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
        let taken = take_all();
        pieces.end();
        taken
    }
}

impl Utf8 {
    fn new(is_wanted: bool) -> Utf8 {
        Utf8 { is_wanted, is_broken: AtomicBool::new(false), first: AtomicU64::new(u64::MAX) }
    }

    fn allows(&self, file: &File, index: u64, piece: &[u8]) -> io::Result<bool> {
        let is_decided = || index.saturating_sub(self.first.load(Ordering::Relaxed)) > DECIDING_PIECES;
        if !self.is_wanted || is_decided() || piece.is_ascii() {
            return Ok(true);
        }
        self.first.fetch_min(index, Ordering::Relaxed);
        let is_utf_8 = is_utf_8(file, index * READ_BYTES as u64, piece)?;
        self.is_broken.fetch_or(!is_utf_8, Ordering::Relaxed);
        Ok(is_utf_8)
    }
}

/// Whether a piece is valid UTF-8, given that its first and last character may extend into its neighbours.
fn is_utf_8(file: &File, start: u64, piece: &[u8]) -> io::Result<bool> {
    let is_inner = |byte: &&u8| **byte & 0xC0 == 0x80;
    let first = if start > 0 { piece.iter().take(3).take_while(is_inner).count() } else { 0 };
    let tail = &piece[piece.len().saturating_sub(3).max(first)..];
    let last = match str::from_utf8(tail) {
        // The tail may start in the middle of a character.
        Err(_) => tail.iter().rev().take_while(is_inner).count() + 1,
        Ok(_) => 0,
    };
    let last =
        if last > 0 && last <= tail.len() && is_cut_off(&tail[tail.len() - last..]) { last } else { 0 };
    if str::from_utf8(&piece[first..piece.len() - last]).is_err() {
        return Ok(false);
    }
    Ok((first == 0 || is_letter_across(file, start)?)
        && (last == 0 || is_letter_across(file, start + piece.len() as u64)?))
}

/// Whether the bytes are the start of an incomplete character.
fn is_cut_off(bytes: &[u8]) -> bool {
    str::from_utf8(bytes).is_err_and(|error| error.valid_up_to() == 0 && error.error_len().is_none())
}

/// Whether a multi-byte character spans this offset.
fn is_letter_across(file: &File, place: u64) -> io::Result<bool> {
    let mut around = [0; 6];
    let bytes = read_at::up_to(file, &mut around, place - 3)?;
    let letter_from = |from: usize| around[from..bytes].utf8_chunks().next()?.valid().chars().next();
    Ok((0..3).any(|from| letter_from(from).is_some_and(|letter| from + letter.len_utf8() > 3)))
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
    fn letters_may_lie_across_pieces_and_broken_ones_are_found_there_too() {
        let is_utf_8 = |text: &[u8]| {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(file.path(), text).unwrap();
            let Some((pieces, _)) =
                Pieces::of_utf_8(&Input::file(file.path().to_owned()), Some(text.len() as u64)).unwrap()
            else {
                return false;
            };
            let (mut buffer, mut bytes) = (Buffer::default(), 0);
            while let Some((_, piece)) = pieces.next(&mut buffer).unwrap() {
                bytes += piece.len();
            }
            assert!(bytes == text.len() || !pieces.were_utf_8());
            pieces.were_utf_8()
        };
        for letter in ["é", "字", "🙂"] {
            for before in READ_BYTES - 5..=READ_BYTES + 1 {
                let text = ["x".repeat(before).as_bytes(), letter.as_bytes(), &[b'y'; READ_BYTES]].concat();
                assert!(is_utf_8(&text), "{letter} after {before} bytes");
                for broken in 0..letter.len() {
                    let mut text = text.clone();
                    text.remove(before + broken);
                    assert!(!is_utf_8(&text), "{letter} after {before} bytes, without byte {broken}");
                }
            }
        }
        assert!(!is_utf_8(&[&[b'x'; READ_BYTES + 7][..], "é".as_bytes().split_last().unwrap().1].concat()));
        let damaged_after = |bytes| ["é".repeat(bytes / 2).as_bytes(), b"\xE9 \n"].concat();
        assert!(!is_utf_8(&damaged_after(WINDOW_BYTES - 2)));
        assert!(is_utf_8(&damaged_after(WINDOW_BYTES + 2 * READ_BYTES)), "that is damage");
    }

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
