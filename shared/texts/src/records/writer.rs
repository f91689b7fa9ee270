//! The buffered writer through which all format readers emit text.
//!
//! Markup can split a word into several runs and nest many blocks around one paragraph. The writer joins the runs and
//! collapses consecutive paragraph breaks, so that the readers need not track either.

use crate::input::unpack::check_size;
use crate::input::{Refusal, Remark, TextSink};
use crate::records::{Break, Cells, Layout, Records, Span};
use base::headings::Heading;
use base::limits;
use std::io;

/// The buffer is flushed when it reaches this size.
const PIECE_BYTES: usize = 64 << 10;
/// A document is held beyond this size only if it has shown a structure. Nexis begins with a list of up to 1,000 articles.
const SAMPLE_BYTES: usize = 1 << 20;
/// A longer line of collapsed text ends at its next space.
const LINE_BYTES: usize = 16 << 10;

enum Target<'a> {
    Texts(&'a mut dyn TextSink),
    /// Only the cells of tables are wanted.
    Tables(&'a mut dyn Layout),
    Memory {
        bytes_max: usize,
    },
}

pub struct TextWriter<'a> {
    target: Target<'a>,
    /// The text is held back up to this size, in case it has a structure.
    held_bytes_max: usize,
    has_structure: Box<dyn Fn(&str) -> bool>,
    /// Those that the document gives itself, such as its title.
    pub fields: Vec<(String, String)>,
    piece: String,
    /// The text since the last call to `end_line`, without the spaces of collapsed text.
    line_bytes: usize,
    /// Whether there is text since the last record boundary.
    has_record: bool,
    /// Its mark waits for the next text, since a heading may be empty or be given twice.
    heading: Option<Heading>,
    scratch: Vec<u8>,
}

/// Passes on the tables of the document that `read` writes.
pub fn tables(
    records: &mut Records<'_>,
    read: impl FnOnce(&mut TextWriter<'_>) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let mut cells = Cells::new(records);
    read(&mut TextWriter::to(Target::Tables(&mut cells)))?;
    cells.end(Break::Table)
}

/// Returns what `read` writes, up to the size of a record.
pub fn collect(read: impl FnOnce(&mut TextWriter<'_>) -> Result<(), Refusal>) -> Result<String, Refusal> {
    collect_up_to(limits::TEXT_RECORD_BYTES_MAX, read)
}

pub fn collect_up_to(
    bytes_max: usize,
    read: impl FnOnce(&mut TextWriter<'_>) -> Result<(), Refusal>,
) -> Result<String, Refusal> {
    let mut out = TextWriter::to(Target::Memory { bytes_max });
    read(&mut out).map(|()| out.piece)
}

impl<'a> TextWriter<'a> {
    pub fn new(texts: &'a mut dyn TextSink) -> TextWriter<'a> {
        TextWriter::to(Target::Texts(texts))
    }

    fn to(target: Target<'a>) -> TextWriter<'a> {
        TextWriter {
            target,
            held_bytes_max: 0,
            has_structure: Box::new(|_| false),
            fields: Vec::new(),
            piece: String::new(),
            line_bytes: 0,
            has_record: false,
            heading: None,
            scratch: Vec::new(),
        }
    }

    /// Holds back the beginning of the text, and all of it if that `has_structure`.
    pub fn hold(&mut self, has_structure: impl Fn(&str) -> bool + 'static) {
        self.held_bytes_max = SAMPLE_BYTES;
        self.has_structure = Box::new(has_structure);
    }

    /// Stops holding back. Returns the text so far, unless some of it had to be passed on.
    pub fn release(&mut self) -> Option<&str> {
        let is_held = std::mem::take(&mut self.held_bytes_max) > 0;
        is_held.then_some(self.piece.as_str())
    }

    /// Takes back the text that [`TextWriter::release`] has returned, so that another can be written.
    pub fn start_over(&mut self) -> String {
        self.line_bytes = 0;
        self.has_record = false;
        self.heading = None;
        std::mem::take(&mut self.piece)
    }

    /// Appends text without a separator, so it may continue the previous word.
    pub fn push(&mut self, text: &str) -> io::Result<()> {
        if let Some(heading) = self.heading.take_if(|_| !text.trim().is_empty()) {
            self.end_line()?;
            heading.write(&mut self.piece);
        }
        if !text.is_empty() {
            self.line_bytes = self.line_bytes.saturating_add(text.len());
            self.has_record = true;
        }
        // In a source document, a vertical tab is only a line break.
        if memchr::memchr(base::RECORD_BOUNDARY, text.as_bytes()).is_some() {
            self.piece.push_str(&text.replace(char::from(base::RECORD_BOUNDARY), "\n"));
        } else {
            self.piece.push_str(text);
        }
        if self.piece.len() < self.held_bytes_max.max(PIECE_BYTES) {
            return Ok(());
        }
        if self.held_bytes_max == SAMPLE_BYTES && (self.has_structure)(&self.piece) {
            self.held_bytes_max = limits::TEXT_RECORD_BYTES_MAX;
            return Ok(());
        }
        self.held_bytes_max = 0;
        self.flush()
    }

    /// Appends what [`collect`] has returned, with its record boundaries.
    pub fn push_written(&mut self, text: &str) -> io::Result<()> {
        for (number, record) in text.split(char::from(base::RECORD_BOUNDARY)).enumerate() {
            if number > 0 {
                self.end_record();
            }
            self.push(record)?;
        }
        Ok(())
    }

    /// Has no effect unless the text is passed on.
    pub fn remark(&mut self, remark: Remark) -> io::Result<()> {
        if let Target::Texts(texts) = &mut self.target { texts.remark(remark) } else { Ok(()) }
    }

    /// Appends text, collapsing whitespace as HTML does.
    pub fn push_collapsed(&mut self, mut text: &str) -> io::Result<()> {
        let mut scratch = std::mem::take(&mut self.scratch);
        loop {
            let rest = text.trim_ascii_start();
            if rest.len() < text.len() && self.line_bytes > LINE_BYTES {
                self.end_line()?;
            } else if rest.len() < text.len() && self.line_bytes > 0 && !self.piece.ends_with(' ') {
                self.piece.push(' ');
            }
            if rest.is_empty() {
                self.scratch = scratch;
                return Ok(());
            }
            // The words that cannot fill the line are taken together.
            let room = LINE_BYTES.saturating_sub(self.line_bytes).min(rest.len());
            let end = rest.as_bytes()[room..].iter().position(u8::is_ascii_whitespace);
            let words = rest[..end.map_or(rest.len(), |end| room + end)].trim_ascii_end();
            text = &rest[words.len()..];
            let spaces = collapse(words.as_bytes(), &mut scratch);
            self.push(
                if spaces == 0 { words.into() } else { crate::input::bytes::lossy(&scratch) }.as_ref(),
            )?;
            self.line_bytes -= spaces;
        }
    }

    /// Ends the current line, unless it is empty.
    pub fn end_line(&mut self) -> io::Result<()> {
        if std::mem::take(&mut self.line_bytes) > 0 {
            self.piece.push('\n');
        }
        Ok(())
    }

    /// Ends a cell, a message or a speaker's turn, unless it is empty. No phrase continues into the next one.
    pub fn end_record(&mut self) {
        if std::mem::take(&mut self.has_record) && !matches!(self.target, Target::Tables(_)) {
            self.piece.push(char::from(base::RECORD_BOUNDARY));
        }
    }

    pub fn end_cell(&mut self) -> Result<(), Refusal> {
        self.end_record();
        self.table_break(Break::Cell)
    }

    /// Ends a part of a table. In running text, that is a line break or a cell's record boundary, which the reader writes itself.
    pub fn table_break(&mut self, what: Break) -> Result<(), Refusal> {
        let Target::Tables(cells) = &mut self.target else {
            return if what == Break::Table { Ok(self.end_line()?) } else { Ok(()) };
        };
        cells.text(&self.piece)?;
        self.piece.clear();
        cells.end(what)
    }

    pub fn flush(&mut self) -> io::Result<()> {
        match &mut self.target {
            _ if self.piece.is_empty() => {}
            Target::Texts(texts) => texts.text(self.piece.as_bytes())?,
            Target::Tables(cells) => cells.text(&self.piece).map_err(io::Error::other)?,
            Target::Memory { bytes_max } => {
                return check_size("record", self.piece.len(), *bytes_max as u64).map_err(io::Error::other);
            }
        }
        self.piece.clear();
        Ok(())
    }
}

/// Returns how many runs of whitespace `words` has. If any, `collapsed` gets the words with a space for each.
fn collapse(words: &[u8], collapsed: &mut Vec<u8>) -> usize {
    // No loop has a branch, so that the compiler can vectorise them.
    let is_space = |byte: u8| (byte == b' ') | (byte.wrapping_sub(b'\t') < 2) | (byte | 1 == b'\r');
    let spaces = crate::input::bytes::count_if(words, is_space);
    if spaces == 0 {
        return 0;
    }
    collapsed.clear();
    collapsed.extend(words.iter().map(|byte| if is_space(*byte) { b' ' } else { *byte }));
    let pairs = collapsed.iter().zip(&collapsed[1..]);
    if pairs.fold(false, |found, (one, next)| found | (*one == b' ') & (*next == b' ')) {
        collapsed.dedup_by(|one, next| (*one, *next) == (b' ', b' '));
    }
    spaces - (words.len() - collapsed.len())
}

impl Layout for TextWriter<'_> {
    fn text(&mut self, text: &str) -> Result<(), Refusal> {
        Ok(self.push_collapsed(text)?)
    }

    fn end(&mut self, what: Break) -> Result<(), Refusal> {
        if what != Break::Line {
            self.end_record();
            self.table_break(what)?;
        }
        Ok(self.end_line()?)
    }

    fn heading(&mut self, mut heading: Heading) {
        heading.is_chapter |= self.heading.is_some_and(|outer| outer.is_chapter);
        if matches!(self.target, Target::Texts(_)) {
            self.heading = Some(heading);
        }
    }

    fn span(&mut self, span: Span) {
        if let Target::Tables(cells) = &mut self.target {
            cells.span(span);
        }
    }

    fn close_row(&mut self) {
        if let Target::Tables(cells) = &mut self.target {
            cells.close_row();
        }
    }

    fn close_section(&mut self) {
        if let Target::Tables(cells) = &mut self.target {
            cells.close_section();
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::text_of;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn collapsing_does_not_depend_on_the_size_of_the_pieces(parts in prop::collection::vec(("[aé \t\n\r\x0B\x0C]{0,6}", 1..1500usize), 0..12)) {
            let text: String = parts.iter().map(|(part, times)| part.repeat(*times)).collect();
            let by_letter = text_of(|out| Ok(text.split_inclusive(|_| true).try_for_each(|letter| out.push_collapsed(letter))?)).unwrap();
            let whole = text_of(|out| Ok(out.push_collapsed(&text)?)).unwrap();
            prop_assert!(whole == by_letter && !whole.contains(['\t', '\r', '\x0C']) && !whole.contains("  "));
        }
    }
}
