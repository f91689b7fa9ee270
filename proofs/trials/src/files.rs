//! Fuzzes text extraction: on any file, a reader must terminate and emit its texts one after the other.

use base::limits;
use std::io::{self, Cursor, Write as _};
use texts::{Kind, Metadata, Options, Refusal, TextSink};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

/// Checks the order of a reader's callbacks.
#[derive(Default)]
struct Listener {
    is_open: bool,
    bytes: u64,
}

impl TextSink for Listener {
    fn begin(&mut self, _: &str, _: Kind) -> io::Result<()> {
        // A refused text gets no end callback.
        self.is_open = true;
        Ok(())
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        assert!(self.is_open);
        self.bytes += piece.len() as u64;
        Ok(())
    }

    fn end(&mut self, _: Metadata) -> io::Result<()> {
        assert!(std::mem::take(&mut self.is_open));
        Ok(())
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.is_open = false;
        assert!(!name.is_empty() && !why.to_string().is_empty());
        Ok(())
    }
}

fn read(name: &str, file: &[u8]) {
    let mut listener = Listener::default();
    let read = texts::read(name, file, Options::default(), &mut listener);
    assert!(read.is_err() || !listener.is_open, "a text without an end");
    let most = limits::UNPACKED_BYTES_MIN.max(file.len() as u64 * limits::UNPACKED_RATIO_MAX);
    assert!(listener.bytes <= most, "{} bytes out of {}", listener.bytes, file.len());
}

pub fn plain(bytes: &[u8]) {
    read("a.txt", bytes);
}

/// The first byte selects a markup format.
pub fn marked(bytes: &[u8]) {
    let Some((kind, text)) = bytes.split_first() else { return };
    read(["a.html", "a.md", "a.srt", "a.fodt"][usize::from(kind % 4)], text);
}

pub fn rich_text(bytes: &[u8]) {
    read("a.rtf", &[b"{\\rtf1", bytes].concat());
}

pub fn pdf(bytes: &[u8]) {
    read("a.pdf", &[b"%PDF-1.4\n", bytes].concat());
}

/// Archives, compressed files and legacy documents, which are detected by their magic bytes.
pub fn packed(bytes: &[u8]) {
    read("a", bytes);
}

/// For each document format, the part with the text and the other required parts.
const PACKAGES: [(&str, &[(&str, &str)]); 5] = [
    ("word/document.xml", &[]),
    ("content.xml", &[("META-INF/manifest.xml", "<x/>")]),
    ("ppt/slides/slide1.xml", &[("ppt/presentation.xml", "<x/>")]),
    ("xl/worksheets/sheet1.xml", &[("xl/workbook.xml", "<x/>")]),
    (
        "a.xhtml",
        &[
            ("META-INF/container.xml", r#"<container><rootfile full-path="a.opf"/></container>"#),
            (
                "a.opf",
                r#"<package><manifest><item id="a" href="a.xhtml" media-type="xhtml"/></manifest><spine><itemref idref="a"/></spine></package>"#,
            ),
        ],
    ),
];

/// The first byte selects the format. The rest is wrapped in a valid package, so that it reaches the parser.
pub fn documents(bytes: &[u8]) {
    let Some((kind, text)) = bytes.split_first() else { return };
    let (part, others) = PACKAGES[usize::from(*kind) % PACKAGES.len()];
    let others = others.iter().map(|(name, content)| (*name, content.as_bytes()));
    read("a", &zipped(others.chain([(part, text)])));
}

fn zipped<'a>(parts: impl Iterator<Item = (&'a str, &'a [u8])>) -> Vec<u8> {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    let stored = SimpleFileOptions::default().compression_method(zip::CompressionMethod::Stored);
    for (name, content) in parts {
        writer.start_file(name, stored).expect("it is in memory");
        writer.write_all(content).expect("it is in memory");
    }
    writer.finish().expect("it is in memory").into_inner()
}

/// Repeats small inputs, so that random mutations hit different places.
fn some(inputs: &[&[u8]]) -> Vec<Vec<u8>> {
    (0..24).map(|number| inputs[number % inputs.len()].repeat(1 + number / inputs.len())).collect()
}

pub fn plain_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"Plain text\r\n",
        "Ελληνικά, русский, 中文\n".as_bytes(),
        b"\xff\xfea\0\n\0",
        b"\xc2\xeb\xe5\xf1 \xe8 \xef\xee\xeb\xe5, \xf0\xe5\xea\xe0 \xe8 \xe3\xee\xf0\xe0\n",
    ])
}

pub fn marked_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"\0<!doctype html><title>t</title><script>x</script><p>caf&eacute; <b>au</b> lait<br>",
        b"\x01# Title\n\n- a *list*\n\n| a | b |\n|---|---|\n| 1 | `2` |\n\n[link](x) ![p](y)\n",
        b"\x021\n00:00:01,000 --> 00:00:02,000\n<i>Hello</i> there\n\n",
        b"\x03<?xml version='1.0'?><office:document xmlns:office='o'><text:p>flat</text:p></office:document>",
    ])
}

pub fn rich_text_seeds() -> Vec<Vec<u8>> {
    some(&[
        br"\ansi\ansicpg1251{\fonttbl{\f0 Arial;}}\f0 caf\'e9 \u1078? {\*\generator x}\par}",
        br"\uc1 {\field{\*\fldinst HYPERLINK x}{\fldrslt shown}}{\pict 0102}\tab end\par}",
    ])
}

pub fn pdf_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"1 0 obj<</Type/Catalog/Pages 2 0 R>>endobj\n2 0 obj<</Type/Pages/Kids[3 0 R]/Count 1>>endobj\n\
          3 0 obj<</Type/Page/Parent 2 0 R/MediaBox[0 0 99 99]/Contents 4 0 R/Resources<</Font<</F 5 0 R>>>>>>endobj\n\
          4 0 obj<</Length 38>>stream\nBT /F 9 Tf 9 9 Td (some words) Tj ET    \nendstream endobj\n\
          5 0 obj<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>endobj\ntrailer<</Root 1 0 R/Size 6>>\n%%EOF",
        b"1 0 obj<</Type/Catalog/Pages 1 0 R/Kids[1 0 R]>>endobj trailer<</Root 1 0 R>>",
    ])
}

pub fn packed_seeds() -> Vec<Vec<u8>> {
    let inner = zipped([("a.txt", &b"a text"[..]), ("b/c.html", b"<p>another")].into_iter());
    let nested = zipped([("inner.zip", inner.as_slice())].into_iter());
    let mut old = cfb::CompoundFile::create(Cursor::new(Vec::new())).expect("it is in memory");
    for (name, content) in [("WordDocument", &b"\xec\xa5\xc1\0"[..]), ("1Table", b"\0\0\0\0")] {
        let mut stream = old.create_stream(name).expect("it is in memory");
        stream.write_all(&content.repeat(400)).expect("it is in memory");
    }
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(b"packed text\n").expect("it is in memory");
    let gzip = gzip.finish().expect("it is in memory");
    some(&[&inner, &nested, &old.into_inner().into_inner(), &gzip])
}

pub fn document_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"\0<w:document><w:p><w:r><w:t>some </w:t></w:r><w:r><w:t>words</w:t></w:r></w:p></w:document>",
        b"\x01<o><text:p>some<text:s text:c='2'/>words<text:note><text:p>x</text:p></text:note></text:p></o>",
        b"\x02<p:sld><a:p><a:r><a:t>a slide</a:t></a:r></a:p></p:sld>",
        b"\x03<worksheet><row><c t='inlineStr'><is><t>a cell</t></is></c><c><v>1</v></c></row></worksheet>",
        b"\x04<html><body><p>a <i>book</i></p></body></html>",
    ])
}
