//! Adds a warning to every text without a letter or digit, whichever reader produced it.

use crate::input::{Kind, Metadata, Note, Refusal, Remark, TextSink};
use std::io;

pub fn has_words(text: &[u8]) -> bool {
    text.iter().take_while(|byte| byte.is_ascii()).any(u8::is_ascii_alphanumeric)
        || text.utf8_chunks().any(|chunk| chunk.valid().contains(char::is_alphanumeric))
}

pub struct WordCheck<'a> {
    pub texts: &'a mut dyn TextSink,
    pub has_words: bool,
    /// A message may well be an emoji, and a share of a file may be empty. A warning for each would bury the others.
    pub are_parts: bool,
}

impl TextSink for WordCheck<'_> {
    fn begin(&mut self, name: &str, kind: Kind) -> io::Result<()> {
        self.has_words = false;
        self.texts.begin(name, kind)
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        self.has_words = self.has_words || has_words(piece);
        self.texts.text(piece)
    }

    fn owned_text(&mut self, piece: bytes::Bytes) -> io::Result<()> {
        self.has_words = self.has_words || has_words(&piece);
        self.texts.owned_text(piece)
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        self.texts.remark(remark)
    }

    fn end(&mut self, mut metadata: Metadata) -> io::Result<()> {
        metadata.notes.extend((!self.has_words && !self.are_parts).then_some(Note::NoWords));
        self.texts.end(metadata)
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.texts.refused(name, why)
    }
}
