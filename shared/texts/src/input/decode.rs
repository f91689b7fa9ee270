//! Streaming transcoding to UTF-8.
//!
//! A file can start with megabytes of ASCII, which say nothing about its encoding. ASCII therefore passes straight
//! through, and detection waits for the first other byte.

use crate::input::Refusal;
use crate::input::encoding::{self, DetectedEncoding, Evidence};
use encoding_rs::{Decoder, Encoding, UTF_8};
use std::cell::Cell;
use std::io::{self, Read};

/// The size of one read from the source.
const READ_BYTES: usize = 64 << 10;
/// How many bytes encoding detection examines, starting with the first piece that is not ASCII.
pub const WINDOW_BYTES: usize = 1 << 20;

/// Detects the encoding of a byte stream and yields it as UTF-8.
pub struct Decoded<'a, R> {
    source: R,
    window: Vec<u8>,
    /// Grows to [`READ_BYTES`], so that a short message does not pay for clearing a large buffer.
    read_bytes: usize,
    is_end: bool,
    declared: Option<&'static Encoding>,
    found: Option<DetectedEncoding>,
    decoder: Option<Decoder>,
    text: Vec<u8>,
    /// How much of `text` has been consumed through `Read`.
    taken: usize,
    /// Whether UTF-8 input passes through unchanged, including invalid bytes.
    keeps_utf_8: bool,
    /// The text that [`Decoded::peek`] has returned.
    ahead: Vec<u8>,
    report: Option<&'a Cell<Option<DetectedEncoding>>>,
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
    /// `specified` overrides detection. `declared` is the file's own declaration, which may be wrong and is only a hint.
    pub fn new(source: R, specified: Option<&'static Encoding>, declared: Option<&'static Encoding>) -> Self {
        let found = specified.map(|encoding| DetectedEncoding { encoding, by: Evidence::Told });
        let (window, text) = (Vec::new(), Vec::new());
        Decoded {
            source,
            window,
            read_bytes: crate::input::HEAD_BYTES,
            is_end: false,
            declared,
            found,
            decoder: None,
            text,
            taken: 0,
            keeps_utf_8: false,
            ahead: Vec::new(),
            report: None,
        }
    }

    /// Passes UTF-8 input through unvalidated. The word counter handles invalid bytes itself, and faster.
    pub fn keeping_utf_8(self) -> Self {
        Decoded { keeps_utf_8: true, ..self }
    }

    /// The raw byte stream. Use it only before any text has been read.
    pub fn source(&mut self) -> &mut R {
        &mut self.source
    }

    /// The encoding, or `None` while only ASCII has been read.
    pub fn found(&self) -> Option<DetectedEncoding> {
        self.found
    }

    /// Keeps `encoding` equal to [`Decoded::found`], for code that runs while a parser owns this.
    pub fn reporting_to(self, encoding: &'a Cell<Option<DetectedEncoding>>) -> Self {
        Decoded { report: Some(encoding), ..self }
    }

    /// At least `bytes` of the text, or all of it, which can still be read afterwards. Use it before any text has been read, and as often as needed.
    pub fn peek(&mut self, bytes: usize) -> Result<Sample, Refusal> {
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
    pub fn next(&mut self) -> Result<Option<&[u8]>, Refusal> {
        if !self.ahead.is_empty() {
            self.text = std::mem::take(&mut self.ahead);
            return Ok(Some(&self.text));
        }
        if self.is_end {
            return Ok(None);
        }
        if self.window.is_empty() {
            self.read_some()?;
        }
        if self.found.is_none() {
            if !is_plain(&self.window) {
                // Detection needs a larger sample than the first non-ASCII character.
                self.fill()?;
            } else if !self.is_end {
                // All remaining candidates agree on ASCII, so the decision can wait.
                std::mem::swap(&mut self.window, &mut self.text);
                self.window.clear();
                return Ok(Some(&self.text));
            }
            self.found = Some(encoding::find(&self.window, self.is_end, self.declared)?);
        }
        self.report.inspect(|report| report.set(self.found));
        let Some(DetectedEncoding { encoding, .. }) = self.found else { return Ok(None) };
        if self.keeps_utf_8 && encoding == UTF_8 {
            std::mem::swap(&mut self.window, &mut self.text);
            self.window.clear();
            let bom_bytes =
                if self.decoder.is_none() && self.text.starts_with(b"\xEF\xBB\xBF") { 3 } else { 0 };
            self.decoder.get_or_insert_with(|| UTF_8.new_decoder());
            return Ok(Some(&self.text[bom_bytes..]));
        }
        let decoder = self.decoder.get_or_insert_with(|| encoding.new_decoder_with_bom_removal());
        let capacity = decoder.max_utf8_buffer_length(self.window.len()).ok_or_else(too_long)?;
        self.text.resize(capacity, 0);
        let (_, _, written, _) = decoder.decode_to_utf8(&self.window, &mut self.text, self.is_end);
        self.window.clear();
        self.text.truncate(written);
        Ok(Some(&self.text))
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

    /// Reads until the window is full or the source has ended.
    fn fill(&mut self) -> io::Result<()> {
        let missing = WINDOW_BYTES.saturating_sub(self.window.len()) as u64;
        let read = (&mut self.source).take(missing).read_to_end(&mut self.window)?;
        self.is_end = (read as u64) < missing;
        Ok(())
    }
}

impl<R: Read> Read for Decoded<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let is_unchanged = self
            .found
            .is_none_or(|found| self.keeps_utf_8 && found.encoding == UTF_8 && self.decoder.is_some());
        if is_unchanged
            && buffer.len() >= READ_BYTES
            && self.taken == self.text.len()
            && self.ahead.is_empty()
            && !self.is_end
        {
            // This saves a copy.
            let bytes = read_once(&mut self.source, &mut buffer[..READ_BYTES])?;
            if bytes > 0 && (self.found.is_some() || is_plain(&buffer[..bytes])) {
                return Ok(bytes);
            }
            self.window.extend_from_slice(&buffer[..bytes]);
        }
        while self.taken == self.text.len() {
            let length = match self.next() {
                Ok(None) => return Ok(0),
                Ok(Some(piece)) => piece.len(),
                Err(Refusal::Io(error)) => return Err(error),
                Err(refusal) => return Err(io::Error::other(refusal)),
            };
            self.taken = self.text.len() - length;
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

/// Whether `text` is ASCII, without the control bytes that suggest UTF-16 or ISO-2022-JP.
fn is_plain(text: &[u8]) -> bool {
    // The loop has no early exit, so that the compiler can vectorise it.
    text.iter().fold(true, |all, byte| all & byte.is_ascii() & (*byte >= b'\t') & (*byte != 0x1B))
}

fn too_long() -> io::Error {
    io::Error::other("a piece of the text is too long")
}

#[cfg(test)]
mod tests {
    use super::*;
    use encoding_rs::WINDOWS_1251;

    fn decode(bytes: &[u8]) -> (String, Option<DetectedEncoding>) {
        let mut decoded = Decoded::new(bytes, None, None);
        let mut text = Vec::new();
        while let Some(piece) = decoded.next().unwrap() {
            text.extend_from_slice(piece);
        }
        (String::from_utf8(text).unwrap(), decoded.found())
    }

    #[test]
    fn detection_waits_for_non_ascii_bytes() {
        let plain = "plain text\n".repeat(200_000);
        let russian = "Хлеб ещё тёплый, и мы идём домой.\n".repeat(60_000);
        let text = format!("{plain}{russian}");
        let (decoded, found) = decode(&WINDOWS_1251.encode(&text).0);
        assert!(decoded == text);
        assert_eq!(found.unwrap().encoding, WINDOWS_1251);
        let (decoded, found) = decode(text.as_bytes());
        assert!(decoded == text);
        assert_eq!(found.unwrap().encoding, UTF_8);
    }

    #[test]
    fn the_byte_order_mark_is_stripped() {
        for marked in [&b"\xEF\xBB\xBFhi"[..], b"\xFF\xFEh\0i\0", b"\xFE\xFF\0h\0i"] {
            assert_eq!(decode(marked).0, "hi");
            let mut kept = Decoded::new(marked, None, None).keeping_utf_8();
            assert_eq!(kept.next().unwrap(), Some(&b"hi"[..]));
        }
        assert_eq!(decode(b"").0, "");
    }
}
