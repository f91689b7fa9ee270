//! Reads a table by rows, and passes each group on as soon as it is full.

use super::pacing::Pacing;
use super::{BlobFile, PageSink, choice, failure};
use bridge::files::FromFiles;
use bridge::import::Group;
use bridge::{Attachment, post_with};
use js_sys::Uint8Array;
use std::io;
use texts::{Container, Extraction, Kind, Metadata, Refusal, Remark, RowGroup, TextSink};
use wasm_bindgen::JsValue;
use web_sys::Blob;

/// Sends each text at its end, so that the page knows where the groups of an archive's next table begin.
struct Streaming<'a> {
    target: &'a JsValue,
    sink: PageSink<'a>,
    pacing: Pacing,
}

pub fn read(
    target: &JsValue,
    extraction: Extraction,
    name: &str,
    blob: Blob,
    sink: PageSink<'_>,
) -> io::Result<()> {
    let mut streaming = Streaming { target, sink, pacing: Pacing::default() };
    let read = extraction.with_groups(true).read(name, BlobFile::new(blob), &mut streaming);
    read.or_else(|why| streaming.refused(name, why))
}

/// Returns the number of bytes that it has sent.
fn send(
    target: &JsValue,
    sink: &PageSink<'_>,
    RowGroup { mut rows, text_columns, downloaded }: RowGroup,
) -> io::Result<u32> {
    if downloaded.is_none() {
        rows.columns.rename_cells(|header| choice::field_of(sink.choice, header));
    }
    let table = &sink.text.as_ref().ok_or(io::ErrorKind::InvalidInput)?.part;
    let group = Group {
        name: table.name.clone(),
        namesakes: table.namesakes,
        text_columns,
        rows: rows.columns.len(),
        text_bytes: rows.texts.len() as u32,
        downloaded,
    };

    let columns = rows.columns.encode();
    let length = group.text_bytes + columns.len() as u32;
    let bytes = Uint8Array::new_with_length(length);
    bytes.subarray(0, group.text_bytes).copy_from(&rows.texts);
    bytes.subarray(group.text_bytes, length).copy_from(&columns);
    post_with(target, &FromFiles::Rows(group), Attachment::Bytes(bytes)).map_err(failure)?;
    Ok(length)
}

impl Streaming<'_> {
    fn flush(&mut self) -> io::Result<()> {
        self.sink
            .messages
            .drain(..)
            .try_for_each(|(message, text)| post_with(self.target, &message, text).map_err(failure))
    }
}

impl TextSink for Streaming<'_> {
    fn begin(&mut self, name: &str, kind: Kind, container: Container) -> io::Result<()> {
        self.sink.begin(name, kind, container)
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        self.sink.text(piece)
    }

    fn rows(&mut self, group: RowGroup) -> io::Result<()> {
        let bytes = send(self.target, &self.sink, group)?;
        self.pacing.note_sent(self.target, bytes).map_err(failure)
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        self.sink.remark(remark)
    }

    fn end(&mut self, about: Metadata) -> io::Result<()> {
        self.sink.end(about)?;
        self.flush()
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.sink.refused(name, why)?;
        self.flush()
    }
}
