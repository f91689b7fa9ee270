//! The warnings that apply whichever reader has produced a text: that it has undecodable bytes, no words, or no speakers although it should.

use crate::input::{Container, Kind, Metadata, Refusal, Remark, RowGroup, TextSink};
use std::io;

pub fn has_words(text: &[u8]) -> bool {
    text.iter().take_while(|byte| byte.is_ascii()).any(u8::is_ascii_alphanumeric)
        || text.utf8_chunks().any(|chunk| chunk.valid().contains(char::is_alphanumeric))
}

pub struct Checks<'a> {
    texts: &'a mut dyn TextSink,
    has_words: bool,
    /// A message may well be an emoji, and a share of a file may be empty. A warning for each would bury the others.
    are_parts: bool,
    needs_speakers: bool,
    lacks_speakers: bool,
}

impl<'a> Checks<'a> {
    pub fn new(texts: &'a mut dyn TextSink, are_parts: bool, needs_speakers: bool) -> Checks<'a> {
        Checks { texts, has_words: false, are_parts, needs_speakers, lacks_speakers: false }
    }
}

impl TextSink for Checks<'_> {
    fn begin(&mut self, name: &str, kind: Kind, container: Container) -> io::Result<()> {
        self.has_words = false;
        // Subtitles are speech in any case.
        self.lacks_speakers = self.needs_speakers && kind != Kind::Subtitles;
        self.texts.begin(name, kind, container)
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        self.has_words = self.has_words || has_words(piece);
        self.texts.text(piece)
    }

    fn owned_text(&mut self, piece: bytes::Bytes) -> io::Result<()> {
        self.has_words = self.has_words || has_words(&piece);
        self.texts.owned_text(piece)
    }

    fn rows(&mut self, group: RowGroup) -> io::Result<()> {
        // A row without a text is left out of its table.
        self.has_words = true;
        self.texts.rows(group)
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        self.lacks_speakers &= !matches!(remark, Remark::Speech(_));
        self.texts.remark(remark)
    }

    fn end(&mut self, mut metadata: Metadata) -> io::Result<()> {
        if self.lacks_speakers {
            self.texts.remark(Remark::NoSpeakers)?;
        }
        // The first row speaks for its file.
        self.needs_speakers &= !self.are_parts;

        metadata.notes.extend(metadata.encoding.and_then(|found| found.remark()));
        metadata.notes.extend((!self.has_words && !self.are_parts).then_some(Remark::NoWords));
        self.texts.end(metadata)
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.texts.refused(name, why)
    }
}
