//! Streaming transcoding to UTF-8.
//!
//! A file can start with megabytes of ASCII, which say nothing about its encoding. ASCII therefore passes straight
//! through, and the guess waits for the first other byte.

#[cfg(test)]
mod tests;

use crate::input::HEAD_BYTES;
use crate::input::encoding::{
    self, CONTEXT_BYTES, DetectedEncoding, ESCAPE, Transcoder, WINDOW_BYTES, is_neutral,
};
use encoding_rs::{Encoding, UTF_8};
use std::cell::Cell;
use std::io::{self, Read};

/// The size of one read from the source.
const READ_BYTES: usize = 64 << 10;

/// Yields a byte stream as UTF-8.
pub struct Decoded<'a, R> {
    source: R,
    specified: Option<&'static Encoding>,
    declared: Option<&'static Encoding>,
    stage: Stage,
    /// The bytes that have been read, but not decoded yet.
    window: Vec<u8>,
    /// The last [`CONTEXT_BYTES`] before the window.
    before: Vec<u8>,
    /// Grows to [`READ_BYTES`], so that a short message does not pay for clearing a large buffer.
    read_bytes: usize,
    is_end: bool,
    text: Vec<u8>,
    /// How much of `text` has been consumed through `Read`.
    taken: usize,
    /// Whether UTF-8 input passes through unchanged, including invalid bytes.
    keeps_utf_8: bool,
    /// The text that [`Decoded::peek`] has returned.
    ahead: Vec<u8>,
    report: Option<&'a Cell<Option<DetectedEncoding>>>,
}

enum Stage {
    Unread,
    /// No encoding is stated, and all bytes so far are ASCII.
    Ascii,
    /// The bytes are UTF-8, and are only checked.
    Unchanged(DetectedEncoding),
    Transcoding(Transcoder),
}

/// The beginning of a text.
pub struct Sample {
    pub text: Vec<u8>,
    pub is_whole: bool,
}

impl<'a> Decoded<'a, &'a [u8]> {
    /// For a text that is UTF-8 already.
    pub fn of_text(text: &'a [u8]) -> Self {
        Decoded::new(text, Some(UTF_8), None)
    }
}

impl<'a, R: Read> Decoded<'a, R> {
    /// `specified` is the user's choice, and `declared` is the format's.
    pub fn new(source: R, specified: Option<&'static Encoding>, declared: Option<&'static Encoding>) -> Self {
        Decoded {
            source,
            specified,
            declared,
            stage: Stage::Unread,
            window: Vec::new(),
            before: Vec::new(),
            read_bytes: HEAD_BYTES,
            is_end: false,
            text: Vec::new(),
            taken: 0,
            keeps_utf_8: false,
            ahead: Vec::new(),
            report: None,
        }
    }

    /// Passes UTF-8 input through with its invalid bytes, which saves a copy. They are still reported.
    pub fn keeping_utf_8(self) -> Self {
        Decoded { keeps_utf_8: true, ..self }
    }

    /// The raw byte stream. Use it only before any text has been read.
    pub fn source(&mut self) -> &mut R {
        &mut self.source
    }

    /// The encoding, or `None` while only ASCII has been read.
    pub fn found(&self) -> Option<DetectedEncoding> {
        match &self.stage {
            Stage::Unread | Stage::Ascii => None,
            Stage::Unchanged(found) => Some(*found),
            Stage::Transcoding(transcoder) => Some(transcoder.found()),
        }
    }

    /// Keeps `encoding` equal to [`Decoded::found`], for code that runs while a parser owns this.
    pub fn reporting_to(self, encoding: &'a Cell<Option<DetectedEncoding>>) -> Self {
        Decoded { report: Some(encoding), ..self }
    }

    /// At least `bytes` of the text, or all of it, which can still be read afterwards. Use it before any text has been read, and as often as needed.
    pub fn peek(&mut self, bytes: usize) -> io::Result<Sample> {
        let mut text = Vec::new();
        while text.len() < bytes
            && let Some(piece) = self.next()?
        {
            text.extend_from_slice(piece);
        }
        self.text.clear();
        self.ahead.clone_from(&text);
        Ok(Sample { text, is_whole: self.is_end })
    }

    /// The next piece; `None` at the end.
    pub fn next(&mut self) -> io::Result<Option<&[u8]>> {
        if !self.ahead.is_empty() {
            self.text = std::mem::take(&mut self.ahead);
            return Ok(Some(&self.text));
        }
        if self.is_end {
            return Ok(None);
        }

        if matches!(self.stage, Stage::Unread) {
            self.begin()?;
        } else if self.window.is_empty() {
            self.read_some()?;
        }
        if matches!(self.stage, Stage::Ascii) && !is_neutral(&self.window) {
            self.guess()?;
        }
        if matches!(self.stage, Stage::Ascii) && self.is_end {
            self.decide(DetectedEncoding::UTF_8);
        }

        if let Stage::Transcoding(transcoder) = &mut self.stage {
            transcoder.decode(&self.window, self.is_end, &mut self.text);
            self.update_report();
        } else {
            let window = std::mem::take(&mut self.window);
            self.pass_unchanged(&window);
            self.window = std::mem::replace(&mut self.text, window);
        }
        self.window.clear();
        Ok(Some(&self.text))
    }

    /// Reads the first bytes, which may settle the encoding.
    fn begin(&mut self) -> io::Result<()> {
        self.fill(HEAD_BYTES)?;
        self.stage = Stage::Ascii;

        if let Some(found) = encoding::stated(&self.window, self.specified, self.declared) {
            let mark_bytes = Encoding::for_bom(&self.window).map_or(0, |(_, bytes)| bytes);
            self.window.drain(..mark_bytes);
            self.decide(found);
        }
        Ok(())
    }

    /// Guesses the encoding, if the text leaves ASCII within the window.
    fn guess(&mut self) -> io::Result<()> {
        // The transcoder needs an escape together with the byte that follows it.
        if self.window.last() == Some(&ESCAPE) {
            self.fill(self.window.len() + 1)?;
        }
        let Some(start) = encoding::end_of_ascii(&[], &self.window) else { return Ok(()) };

        self.fill(start + WINDOW_BYTES)?;
        let (ascii, rest) = self.window.split_at(start);
        keep_last(&mut self.before, ascii);
        self.decide(encoding::guess_encoding(&self.before, &rest[..rest.len().min(WINDOW_BYTES)]));
        Ok(())
    }

    fn decide(&mut self, found: DetectedEncoding) {
        let is_kept = self.keeps_utf_8 && found.encoding == UTF_8;
        self.stage =
            if is_kept { Stage::Unchanged(found) } else { Stage::Transcoding(Transcoder::new(found)) };
    }

    /// Checks a piece that is not transcoded.
    fn pass_unchanged(&mut self, piece: &[u8]) {
        if let Stage::Unchanged(found) = &mut self.stage {
            found.has_errors |= !encoding::continues_utf_8(&self.before, piece, self.is_end);
        }
        keep_last(&mut self.before, piece);
        self.update_report();
    }

    fn update_report(&self) {
        if let Some(report) = self.report {
            report.set(self.found());
        }
    }

    /// Reads once, without waiting for a full buffer, so that slow input is processed as it arrives.
    fn read_some(&mut self) -> io::Result<()> {
        // The last piece has been consumed, and need not be cleared.
        (self.window, self.text, self.taken) =
            (std::mem::take(&mut self.text), std::mem::take(&mut self.window), 0);
        self.window.resize(self.read_bytes, 0);
        let read = read_once(&mut self.source, &mut self.window);
        self.window.truncate(*read.as_ref().unwrap_or(&0));
        self.read_bytes = (self.window.len() * 2).clamp(self.read_bytes, READ_BYTES);
        self.is_end = read? == 0;
        Ok(())
    }

    /// Reads until the window has this many bytes, or the source has ended.
    fn fill(&mut self, bytes: usize) -> io::Result<()> {
        if self.is_end {
            return Ok(());
        }
        let missing = bytes.saturating_sub(self.window.len());
        self.window.reserve(missing.min(HEAD_BYTES));
        let read = (&mut self.source).take(missing as u64).read_to_end(&mut self.window)?;
        self.is_end = read < missing;
        Ok(())
    }
}

impl<R: Read> Read for Decoded<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let may_be_unchanged = matches!(self.stage, Stage::Ascii | Stage::Unchanged(_));
        let is_drained = self.taken == self.text.len() && self.ahead.is_empty();
        if may_be_unchanged && is_drained && buffer.len() >= READ_BYTES && !self.is_end {
            // This saves a copy.
            let bytes = read_once(&mut self.source, &mut buffer[..READ_BYTES])?;
            let piece = &buffer[..bytes];
            if bytes > 0 && (matches!(self.stage, Stage::Unchanged(_)) || is_neutral(piece)) {
                self.pass_unchanged(piece);
                return Ok(bytes);
            }
            self.window.extend_from_slice(piece);
        }

        while self.taken == self.text.len() {
            if self.next()?.is_none() {
                return Ok(0);
            }
            self.taken = 0;
        }
        let some = (self.text.len() - self.taken).min(buffer.len());
        buffer[..some].copy_from_slice(&self.text[self.taken..self.taken + some]);
        self.taken += some;
        Ok(some)
    }
}

fn read_once(source: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    loop {
        match source.read(buffer) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            read => return read,
        }
    }
}

/// Appends `piece` to `context`, and keeps the last [`CONTEXT_BYTES`].
fn keep_last(context: &mut Vec<u8>, piece: &[u8]) {
    context.extend_from_slice(&piece[piece.len().saturating_sub(CONTEXT_BYTES)..]);
    context.drain(..context.len().saturating_sub(CONTEXT_BYTES));
}
