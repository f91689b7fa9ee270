//! Extracts a file's texts on a separate thread, because parsers block, and a panic in one must affect only that file.

use bytes::Bytes;
use node::state_machine::Origin;
use std::io::{self, Read};
use std::panic::AssertUnwindSafe;
use texts::TextSink;
use tokio::sync::mpsc;

pub use texts::{
    About, By, Encoding, Evidence, HEAD_BYTES, Kind, Metadata, Note, Options, Refusal, TextColumn,
    WINDOW_BYTES, is_plain, notes_on, rows,
};

/// The hint for an unknown encoding name.
pub const ENCODINGS_HINT: &str = "try utf-8, utf-16le, windows-1251, iso-8859-2, shift_jis or gb18030";

/// The number of events to read ahead.
const READ_AHEAD: usize = 4;

/// An event of reading a file. Each text has a `Begin`, any number of `Text`s and an `End`, unless it is `Refused`.
#[derive(Debug)]
pub enum ReadEvent {
    Begin {
        name: String,
        kind: Kind,
    },
    Text(Bytes),
    End(Metadata),
    /// One of several texts is unreadable. Reading continues with the next.
    Refused {
        name: String,
        why: Refusal,
    },
    /// The file itself is unreadable. This is the last event.
    Failed(Refusal),
}

/// Starts reading a file. The thread stops when the receiver is dropped.
pub fn read(name: String, file: impl Read + Send + 'static, options: Options) -> mpsc::Receiver<ReadEvent> {
    let (sender, events) = mpsc::channel(READ_AHEAD);
    let failed = sender.clone();
    let reading = move || {
        let read = std::panic::catch_unwind(AssertUnwindSafe(|| {
            texts::read(&name, file, options, &mut ChannelSink(sender))
        }));
        let read = read.unwrap_or_else(|_| Err(Refusal::damaged("file", "its contents cannot be parsed")));
        if let Err(refusal) = read {
            // The receiver may have been dropped.
            let _ = failed.blocking_send(ReadEvent::Failed(refusal));
        }
    };
    std::thread::spawn(reading);
    events
}

/// Reads a file's first text into memory. Meant for small files such as word lists.
pub fn read_first(name: &str, file: impl Read) -> Result<Vec<u8>, Refusal> {
    let mut first = First::default();
    let read = std::panic::catch_unwind(AssertUnwindSafe(|| {
        texts::read(name, file, Options::default(), &mut first)
    }));
    let read = read.unwrap_or_else(|_| Err(Refusal::damaged("file", "its contents cannot be parsed")));
    match read.err().or(first.refused) {
        Some(refusal) if !first.is_whole => Err(refusal),
        _ => Ok(first.text),
    }
}

#[derive(Default)]
struct First {
    text: Vec<u8>,
    is_whole: bool,
    /// The first error for a file inside an archive.
    refused: Option<Refusal>,
}

impl TextSink for First {
    fn begin(&mut self, _: &str, _: Kind) -> io::Result<()> {
        // Abort after the first text.
        if self.is_whole { Err(io::ErrorKind::BrokenPipe.into()) } else { Ok(()) }
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        self.text.extend_from_slice(piece);
        Ok(())
    }

    fn end(&mut self, _: Metadata) -> io::Result<()> {
        self.is_whole = true;
        Ok(())
    }

    fn refused(&mut self, _: &str, why: Refusal) -> io::Result<()> {
        self.refused.get_or_insert(why);
        Ok(())
    }
}

/// Builds the record of a text's source file. The upload adds the counts.
pub fn origin(kind: Kind, about: &Metadata) -> Origin {
    Origin {
        kind: kind.to_string(),
        encoding: about.encoding.map(|found| found.encoding.name().to_owned()),
        is_guess: about.encoding.is_some_and(|found| found.by == Evidence::Guess),
        reader: texts::VERSION,
        words_by_space: None,
        characters: None,
    }
}

struct ChannelSink(mpsc::Sender<ReadEvent>);

impl ChannelSink {
    fn send(&mut self, event: ReadEvent) -> io::Result<()> {
        self.0.blocking_send(event).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

impl TextSink for ChannelSink {
    fn begin(&mut self, name: &str, kind: Kind) -> io::Result<()> {
        self.send(ReadEvent::Begin { name: name.to_owned(), kind })
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        self.send(ReadEvent::Text(Bytes::copy_from_slice(piece)))
    }

    fn end(&mut self, about: Metadata) -> io::Result<()> {
        self.send(ReadEvent::End(about))
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.send(ReadEvent::Refused { name: name.to_owned(), why })
    }
}

#[doc(hidden)] // The released name.
pub type Told = ReadEvent;
