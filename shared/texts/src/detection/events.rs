//! Ways to read a file without implementing [`TextSink`]. They also turn a parser's panic into a refusal of that file.

use crate::detection::extraction::{Extraction, Options};
use crate::input::{Container, Kind, Metadata, Refusal, Remark, RowGroup, TextSink};
use bytes::Bytes;
use std::io::{self, Read};
use std::panic::AssertUnwindSafe;

/// Returns the text of a file. The texts of an archive or a mailbox are joined by blank lines.
///
/// Invalid UTF-8 becomes U+FFFD. A vertical tab separates records, such as table cells.
///
/// ```
/// let text = texts::read_all("menu.html", "<h1>Caf&eacute;</h1><script>x()</script>".as_bytes())?;
/// assert_eq!(text.trim(), "Café");
/// # Ok::<(), texts::Refusal>(())
/// ```
///
/// # Errors
///
/// Fails like [`read`](crate::read), and also if any file in an archive cannot be read. [`read_events`] can skip those.
pub fn read_all(name: &str, file: impl Read) -> Result<String, Refusal> {
    let (mut text, mut refusal) = (Vec::new(), None);
    read_events(name, file, Options::default(), &mut |event| {
        match event {
            ReadEvent::Begin { .. } if !text.is_empty() => text.extend_from_slice(b"\n\n"),
            ReadEvent::Text(piece) => text.extend_from_slice(&piece),
            ReadEvent::Refused { why, .. } | ReadEvent::Failed(why) => _ = refusal.get_or_insert(why),
            ReadEvent::Begin { .. } | ReadEvent::Rows(_) | ReadEvent::Remark(_) | ReadEvent::End(_) => {}
        }
        refusal.is_none()
    });
    refusal.map_or_else(|| Ok(base::headings::unmarked(&String::from_utf8_lossy(&text))), Err)
}

/// Returns a file's first text. Meant for small files such as word lists.
pub fn read_first(name: &str, file: impl Read) -> Result<Vec<u8>, Refusal> {
    let (mut text, mut is_whole, mut refusal) = (Vec::new(), false, None);
    read_events(name, file, Options::default(), &mut |event| {
        match event {
            ReadEvent::Begin { .. } => text.clear(),
            ReadEvent::Text(piece) => text.extend_from_slice(&piece),
            ReadEvent::End(_) => is_whole = true,
            ReadEvent::Refused { why, .. } => _ = refusal.get_or_insert(why),
            ReadEvent::Failed(why) => refusal = Some(why),
            ReadEvent::Rows(_) | ReadEvent::Remark(_) => {}
        }
        !is_whole
    });
    refusal.filter(|_| !is_whole).map_or(Ok(text), Err)
}

/// An event of reading a file. Each text has a `Begin`, any number of `Text`s, `Rows` and `Remark`s, and an `End`, unless it is `Refused`.
#[derive(Debug)]
pub enum ReadEvent {
    /// See [`TextSink::begin`].
    Begin {
        /// The name of the text.
        name: String,
        /// Its format.
        kind: Kind,
        /// What it is inside of.
        container: Container,
    },
    /// See [`TextSink::text`].
    Text(Bytes),
    /// See [`TextSink::rows`].
    Rows(Box<RowGroup>),
    /// See [`TextSink::remark`].
    Remark(Remark),
    /// See [`TextSink::end`].
    End(Metadata),
    /// One of several texts is unreadable. Reading continues with the next.
    Refused {
        /// The name of the text.
        name: String,
        /// The cause.
        why: Refusal,
    },
    /// The file itself is unreadable. This is the last event.
    Failed(Refusal),
}

/// Reads a file, and passes its events to `receive` until that returns `false`.
pub fn read_events(
    name: &str,
    file: impl Read,
    options: Options,
    receive: &mut dyn FnMut(ReadEvent) -> bool,
) {
    Extraction::new(options, None).read_events(name, file, receive);
}

pub(crate) fn send_events(
    receive: &mut dyn FnMut(ReadEvent) -> bool,
    read: impl FnOnce(&mut dyn TextSink) -> Result<(), Refusal>,
) {
    let mut events = Events { receive, is_wanted: true };
    if let Err(why) = contain_panic(|| read(&mut events)) {
        // The receiver may have stopped.
        let _ = events.send(ReadEvent::Failed(why));
    }
}

pub(crate) fn contain_panic(read: impl FnOnce() -> Result<(), Refusal>) -> Result<(), Refusal> {
    let read = std::panic::catch_unwind(AssertUnwindSafe(read));
    read.unwrap_or_else(|_| Err(Refusal::damaged("file", "its contents cannot be parsed")))
}

struct Events<'a> {
    receive: &'a mut dyn FnMut(ReadEvent) -> bool,
    is_wanted: bool,
}

impl Events<'_> {
    fn send(&mut self, event: ReadEvent) -> io::Result<()> {
        self.is_wanted = self.is_wanted && (self.receive)(event);
        if self.is_wanted { Ok(()) } else { Err(io::ErrorKind::BrokenPipe.into()) }
    }
}

impl TextSink for Events<'_> {
    fn begin(&mut self, name: &str, kind: Kind, container: Container) -> io::Result<()> {
        self.send(ReadEvent::Begin { name: name.to_owned(), kind, container })
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        self.owned_text(Bytes::copy_from_slice(piece))
    }

    fn owned_text(&mut self, piece: Bytes) -> io::Result<()> {
        self.send(ReadEvent::Text(piece))
    }

    fn rows(&mut self, group: RowGroup) -> io::Result<()> {
        self.send(ReadEvent::Rows(Box::new(group)))
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        self.send(ReadEvent::Remark(remark))
    }

    fn end(&mut self, about: Metadata) -> io::Result<()> {
        self.send(ReadEvent::End(about))
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.send(ReadEvent::Refused { name: name.to_owned(), why })
    }
}
