//! The buffered writer through which all format readers emit text.
//!
//! Markup can split a word into several runs and nest many blocks around one paragraph. The writer joins the runs and
//! collapses consecutive paragraph breaks, so that the readers need not track either.

use crate::TextSink;
use std::io;

/// The buffer is flushed when it reaches this size.
const PIECE_BYTES: usize = 64 << 10;
/// A longer line of collapsed text ends at its next space.
const LINE_BYTES: usize = 16 << 10;

pub struct TextWriter<'a> {
    texts: &'a mut dyn TextSink,
    piece: String,
    /// The text since the last call to `end_line`.
    line_bytes: usize,
    /// Whether there is text since the last record boundary.
    has_record: bool,
}

impl<'a> TextWriter<'a> {
    pub fn new(texts: &'a mut dyn TextSink) -> TextWriter<'a> {
        TextWriter { texts, piece: String::new(), line_bytes: 0, has_record: false }
    }

    /// Appends text without a separator, so it may continue the previous word.
    pub fn push(&mut self, text: &str) -> io::Result<()> {
        if !text.is_empty() {
            self.line_bytes = self.line_bytes.saturating_add(text.len());
            self.has_record = true;
        }
        // In a source document, a vertical tab is only a line break.
        if text.as_bytes().contains(&base::RECORD_BOUNDARY) {
            self.piece.push_str(&text.replace(char::from(base::RECORD_BOUNDARY), "\n"));
        } else {
            self.piece.push_str(text);
        }
        if self.piece.len() < PIECE_BYTES {
            return Ok(());
        }
        self.flush()
    }

    /// Appends text, collapsing whitespace as HTML does.
    pub fn push_collapsed(&mut self, text: &str) -> io::Result<()> {
        for (at, word) in text.split(|letter: char| letter.is_ascii_whitespace()).enumerate() {
            if at > 0 && self.line_bytes > LINE_BYTES {
                self.end_line()?;
            } else if at > 0 && self.line_bytes > 0 && !self.piece.ends_with(' ') {
                self.piece.push(' ');
            }
            self.push(word)?;
        }
        Ok(())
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
        if std::mem::take(&mut self.has_record) {
            self.piece.push(char::from(base::RECORD_BOUNDARY));
        }
    }

    pub fn flush(&mut self) -> io::Result<()> {
        if !self.piece.is_empty() {
            self.texts.text(self.piece.as_bytes())?;
            self.piece.clear();
        }
        Ok(())
    }
}
