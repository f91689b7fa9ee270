//! Holds back the end of each text until the next one begins, so that the last text can get notes about the whole file.

use crate::input::{Container, Kind, Metadata, Refusal, Remark, RowGroup, TextSink};
use std::io;

pub struct LateNotes<'a> {
    texts: &'a mut dyn TextSink,
    ended: Option<Metadata>,
}

impl<'a> LateNotes<'a> {
    pub fn new(texts: &'a mut dyn TextSink) -> LateNotes<'a> {
        LateNotes { texts, ended: None }
    }

    /// Whether the latest text can still get notes.
    pub fn holds_text(&self) -> bool {
        self.ended.is_some()
    }

    /// Ends the latest text, if it is complete, with these notes.
    pub fn finish(&mut self, notes: impl IntoIterator<Item = Remark>) -> io::Result<()> {
        let Some(mut metadata) = self.ended.take() else { return Ok(()) };
        metadata.notes.extend(notes);
        self.texts.end(metadata)
    }
}

impl TextSink for LateNotes<'_> {
    fn begin(&mut self, name: &str, kind: Kind, container: Container) -> io::Result<()> {
        self.finish(None)?;
        self.texts.begin(name, kind, container)
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        self.texts.text(piece)
    }

    fn rows(&mut self, group: RowGroup) -> io::Result<()> {
        self.texts.rows(group)
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        self.texts.remark(remark)
    }

    fn end(&mut self, metadata: Metadata) -> io::Result<()> {
        self.ended = Some(metadata);
        Ok(())
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.finish(None)?;
        self.texts.refused(name, why)
    }
}
