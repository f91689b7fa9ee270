//! Removes what Project Gutenberg puts before `*** START OF …` and after `*** END OF …`.
//!
//! Text outside these markers is held back. If it grows longer than a licence, it is some other text and is kept.

use crate::input::bytes::{has_start, narrowed};
use crate::input::{Container, Kind, Metadata, Refusal, Remark, RowGroup, TextSink};
use memchr::memmem::find;
use std::io;

/// The licence of one book and the header of the next take about 20 KB.
pub const LICENCE_BYTES_MAX: usize = 32 << 10;
const LICENCE_END: &[u8] = b"about new eBooks.";
/// A marker, including the book's title.
const MARKER_BYTES_MAX: usize = 400;

pub struct WithoutLicence<'a> {
    texts: &'a mut dyn TextSink,
    /// Other formats pass through.
    kinds: &'static [Kind],
    book: Option<Book>,
}

#[derive(Default)]
struct Book {
    held: Vec<u8>,
    /// How much of `held` has been searched for markers.
    searched: usize,
    is_inside: bool,
    has_marker: bool,
    /// Whether a marker must start its line. A web page has lost its line ends.
    has_lines: bool,
    /// The last byte before `held`, other than spaces and asterisks.
    previous: Option<u8>,
}

impl<'a> WithoutLicence<'a> {
    pub fn new(texts: &'a mut dyn TextSink, kinds: &'static [Kind]) -> WithoutLicence<'a> {
        WithoutLicence { texts, kinds, book: None }
    }
}

impl Book {
    fn byte_before(&self, at: usize) -> Option<u8> {
        self.held[..at].iter().rfind(|byte| !b" \t*".contains(byte)).copied().or(self.previous)
    }

    /// Whether a sentence only quotes the marker at `at`.
    fn is_quoted(&self, at: usize) -> bool {
        let has_quote = ["\"", "'", "“", "‘"].iter().any(|quote| self.held[..at].ends_with(quote.as_bytes()));
        has_quote || self.has_lines && !matches!(self.byte_before(at), None | Some(b'\n' | b'\r'))
    }

    /// The part of the text outside a book that follows its licence, as when files are concatenated.
    fn after_licence<'a>(&self, outside: &'a [u8]) -> &'a [u8] {
        match find(&outside[..outside.len().min(LICENCE_BYTES_MAX)], LICENCE_END) {
            _ if !self.has_marker => outside,
            Some(at) => &outside[at + LICENCE_END.len()..],
            None if outside.len() > LICENCE_BYTES_MAX => outside,
            None => &[],
        }
    }

    fn pass_on(&mut self, is_end: bool, texts: &mut dyn TextSink) -> io::Result<()> {
        let mut end = self.held.len().saturating_sub(if is_end { 0 } else { MARKER_BYTES_MAX });
        // Do not cut a character in two.
        end += self.held[end..].iter().take(3).take_while(|byte| **byte & 0xC0 == 0x80).count();
        let mut start = 0;
        while let Some(at) = self.held.get(self.searched..end).and_then(|rest| memchr::memchr(b'*', rest)) {
            let at = self.searched + at;
            // Only the last three asterisks of a run can start a marker.
            let at =
                at + self.held[at..end].iter().take_while(|byte| **byte == b'*').count().saturating_sub(3);
            self.searched = at + 1;
            let Some((is_start, length)) = marker(&self.held[at..]).filter(|_| !self.is_quoted(at)) else {
                continue;
            };
            let before = &self.held[start..at];
            texts.text(if self.is_inside {
                before
            } else if is_start && before.len() <= LICENCE_BYTES_MAX {
                before_header(self.after_licence(before))
            } else {
                self.after_licence(before)
            })?;
            start = at + length;
            (self.searched, self.is_inside, self.has_marker) = (start, is_start, true);
        }
        self.searched = self.searched.max(end);
        let rest = &self.held[start..self.searched];
        if self.is_inside || is_end || rest.len() > LICENCE_BYTES_MAX {
            texts.text(if self.is_inside { rest } else { self.after_licence(rest) })?;
            self.is_inside = true;
            start = self.searched;
        }
        self.previous = self.byte_before(start);
        self.held.drain(..start);
        self.searched -= start;
        Ok(())
    }
}

/// The part of the text before a book that precedes its header, whose first line names the project.
fn before_header(outside: &[u8]) -> &[u8] {
    let name = find(&outside.to_ascii_lowercase(), b"project gutenberg").unwrap_or(0);
    &outside[..memchr::memrchr(b'\n', &outside[..name]).map_or(0, |at| at + 1)]
}

/// If `text` starts with a marker: whether the book starts there, and the marker's length.
fn marker(text: &[u8]) -> Option<(bool, usize)> {
    let text = &text[..text.len().min(MARKER_BYTES_MAX)];
    let words = text.strip_prefix(b"***")?.trim_ascii_start();
    words.first().filter(|byte| byte.is_ascii_alphabetic())?;
    let words = words[..words.len().min(50)].to_ascii_uppercase();
    let is_start = words.starts_with(b"START OF");
    if !is_start && !words.starts_with(b"END OF") || find(&words, b"GUTENBERG").is_none() {
        return None;
    }
    let end = find(&text[3..], b"***").map(|at| at + 6).or(memchr::memchr(b'\n', text));
    Some((is_start, end.unwrap_or(text.len())))
}

impl TextSink for WithoutLicence<'_> {
    fn begin(&mut self, name: &str, kind: Kind, container: Container) -> io::Result<()> {
        self.book =
            self.kinds.contains(&kind).then(|| Book { has_lines: kind == Kind::Plain, ..Book::default() });
        self.texts.begin(name, kind, container)
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        let Some(book) = &mut self.book else { return self.texts.text(piece) };
        book.held.extend_from_slice(piece);
        book.pass_on(false, self.texts)
    }

    fn owned_text(&mut self, piece: bytes::Bytes) -> io::Result<()> {
        if self.book.is_some() { self.text(&piece) } else { self.texts.owned_text(piece) }
    }

    fn rows(&mut self, group: RowGroup) -> io::Result<()> {
        self.texts.rows(group)
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        self.texts.remark(remark)
    }

    fn end(&mut self, mut metadata: Metadata) -> io::Result<()> {
        if let Some(mut book) = self.book.take() {
            book.pass_on(true, self.texts)?;
            metadata.notes.extend(book.has_marker.then_some(Remark::GutenbergLicence));
        }
        self.texts.end(metadata)
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.texts.refused(name, why)
    }
}

/// Whether a plain text may have Project Gutenberg's header and licence.
pub fn mentions_gutenberg(head: &[u8]) -> bool {
    // The search is for the rarest letter.
    let text = narrowed(head);
    memchr::memchr2_iter(b'j', b'J', &text)
        .any(|at| at >= 3 && has_start(&text[at - 3..], b"project gutenberg"))
}

/// If a line is a marker: whether the book starts there.
pub fn marker_in(line: &str) -> Option<bool> {
    marker(line.trim_start().as_bytes()).map(|(is_start, _)| is_start)
}
