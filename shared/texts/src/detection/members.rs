//! Tells each text in which members of archives it was found.

use crate::input::{Container, Kind, Metadata, Refusal, Remark, RowGroup, TextSink};
use bytes::Bytes;
use std::io;

/// Passes on the texts of one member.
pub struct InMember<'a> {
    pub texts: &'a mut dyn TextSink,
    pub member: &'a str,
}

impl TextSink for InMember<'_> {
    fn begin(&mut self, name: &str, kind: Kind, container: Container) -> io::Result<()> {
        self.texts.begin(name, kind, container)
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        self.texts.text(piece)
    }

    fn owned_text(&mut self, piece: Bytes) -> io::Result<()> {
        self.texts.owned_text(piece)
    }

    fn rows(&mut self, group: RowGroup) -> io::Result<()> {
        self.texts.rows(group)
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        self.texts.remark(remark)
    }

    fn end(&mut self, mut metadata: Metadata) -> io::Result<()> {
        metadata.members.push(self.member.to_owned());
        self.texts.end(metadata)
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.texts.refused(name, why)
    }
}
