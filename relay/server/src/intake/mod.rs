//! Extracts a file's texts, so that whatever goes wrong affects only that file.
//!
//! A thread contains a parser's panic, but not a stack overflow, an endless loop or a lack of memory. On Linux, the program
//! therefore reads documents in child processes: `parent` supervises them, and `child` is what they run.

#[cfg(target_os = "linux")]
mod child;
mod events;
#[cfg(target_os = "linux")]
mod free_memory;
#[cfg(target_os = "linux")]
mod parent;
#[cfg(target_os = "linux")]
mod protocol;

use bytes::{Buf as _, Bytes};
use std::io::{self, Read};
use texts::HEAD_BYTES;
use tokio::sync::mpsc;

pub use events::{Cause, Event, Rows, Task, Unreadable};
pub use texts::{Encoding, Extraction, Kind, Options, Preview, Refusal, TextColumn, read_first};

/// The hint for an unknown encoding name.
pub const ENCODINGS_HINT: &str = "try utf-8, utf-16le, windows-1251, iso-8859-2, shift_jis or gb18030";

/// The number of events to read ahead.
const READ_AHEAD: usize = 4;

/// Lets this program read documents in copies of itself. Call it first in `main`: in such a copy, it does not return.
pub fn use_child_processes() {
    #[cfg(target_os = "linux")]
    match std::env::args_os().nth(1) {
        Some(argument) if argument == protocol::ARGUMENT => child::run(),
        _ => parent::enable(),
    }
}

/// Starts reading the file that arrives in `pieces`. Reading stops when the receiver is dropped.
pub(crate) fn extract(name: String, mut pieces: mpsc::Receiver<Bytes>, task: Task) -> mpsc::Receiver<Event> {
    let (sender, events) = mpsc::channel(READ_AHEAD);
    tokio::spawn(async move {
        let mut head = Vec::new();
        while head.len() < HEAD_BYTES
            && let Some(piece) = pieces.recv().await
        {
            head.extend_from_slice(&piece);
        }
        let source = Source { piece: head.into(), pieces };
        // Plain text meets no parser, and would be slowed down by the pipes.
        #[cfg(target_os = "linux")]
        if parent::is_enabled() && !(task.is_default() && source.is_plain(&name)) {
            return parent::read(name, source, task, sender).await;
        }
        std::thread::spawn(move || {
            events::read(&name, source, task, |event| sender.blocking_send(event).is_ok())
        });
    });
    events
}

/// A file that is still arriving.
struct Source {
    /// Precedes the others.
    piece: Bytes,
    pieces: mpsc::Receiver<Bytes>,
}

#[cfg(target_os = "linux")]
impl Source {
    fn is_plain(&self, name: &str) -> bool {
        texts::notes_if_plain(name, &self.piece[..self.piece.len().min(HEAD_BYTES)]).is_some()
    }

    async fn next(&mut self) -> Option<Bytes> {
        if self.piece.is_empty() { self.pieces.recv().await } else { Some(std::mem::take(&mut self.piece)) }
    }
}

impl Read for Source {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.piece.is_empty() {
            let Some(piece) = self.pieces.blocking_recv() else { return Ok(0) };
            self.piece = piece;
        }
        (&mut self.piece).reader().read(buffer)
    }
}
