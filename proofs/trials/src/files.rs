//! Fuzzes text extraction: on any file, a reader must terminate and emit its texts one after the other.

use base::limits;
use std::io::{self, Cursor, Write as _};
use texts::{
    Container, Extraction, Genre, Kind, Labels, Metadata, Options, Refusal, Remark, TextColumn, TextSink,
};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

/// Checks the order of a reader's callbacks.
#[derive(Default)]
struct Listener {
    is_open: bool,
    bytes: u64,
}

impl TextSink for Listener {
    fn begin(&mut self, _: &str, _: Kind, _: Container) -> io::Result<()> {
        // A refused text gets no end callback.
        self.is_open = true;
        Ok(())
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        assert!(self.is_open);
        self.bytes += piece.len() as u64;
        Ok(())
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        // Labels have to fit into any text without a panic, even one that is too short.
        if let Some(labels) = remark.labels() {
            assert!(Labels::restore(&labels.encode(), b"one\ntwo").is_some());
        }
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
    read_with(name, file, Options::default());
}

/// Reads a file whole, as a transcript, as a preview, by column and by row.
fn read_table(name: &str, file: &[u8]) {
    read(name, file);
    let _may_be_refused =
        Extraction::default().with_genre(Some(Genre::Transcript)).read(name, file, &mut Listener::default());
    let previewed = Extraction::default().preview(name, file, 2);
    assert!(!previewed.is_err_and(|why| why.to_string().contains("cannot be parsed")), "a panic");
    for (column, by_row) in
        [("2", false), ("speech", false), ("speech", true), ("message", true), ("title", true)]
    {
        read_with(
            name,
            file,
            Options { encoding: None, column: Some(TextColumn { name: column.to_owned(), by_row }) },
        );
    }
}

fn read_with(name: &str, file: &[u8], options: Options) {
    let mut listener = Listener::default();
    let read = texts::read(name, file, options, &mut listener);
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

pub fn mail(bytes: &[u8]) {
    read("a.eml", bytes);
}

pub fn xml(bytes: &[u8]) {
    read_table("a.xml", bytes);
}

pub fn latex(bytes: &[u8]) {
    read("a.tex", bytes);
}

/// The first byte selects a format that consists of records.
pub fn records(bytes: &[u8]) {
    let Some((kind, text)) = bytes.split_first() else { return };
    read_table(["a.json", "a.ipynb", "a.conllu", "a.vert", "a.csv", "a.xls"][usize::from(kind % 6)], text);
}

pub fn delimited(bytes: &[u8]) {
    read_table("a.csv", bytes);
}

pub fn json(bytes: &[u8]) {
    read_table("a.json", bytes);
}

/// The first byte selects WhatsApp or a transcript, captions, a manuscript or translations.
pub fn spoken(bytes: &[u8]) {
    let Some((kind, text)) = bytes.split_first() else { return };
    read_table(["a.txt", "a.srt", "a.qmd", "a.po"][usize::from(kind % 4)], text);
}

/// The first byte selects a bibliographic format, whose first line is put before the rest.
pub fn tagged(bytes: &[u8]) {
    const STARTS: [&str; 5] = [
        "TY  - JOUR\nTI  - a\n",
        "PMID- 1\nTI  - a\n",
        "PT J\nTI a\n",
        "%0 Book\n%T a\n",
        "@book{a,\ntitle =",
    ];
    let Some((kind, text)) = bytes.split_first() else { return };
    read_table("a.txt", &[STARTS[usize::from(*kind) % STARTS.len()].as_bytes(), text].concat());
}

/// Plain text that may be a transcript, news articles, a chat or a receipt.
pub fn structured(bytes: &[u8]) {
    read_table("a.txt", bytes);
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
const PACKAGES: [(&str, &[(&str, &str)]); 8] = [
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
    (
        "content.xml",
        &[("mimetype", "application/vnd.oasis.opendocument.spreadsheet"), ("META-INF/manifest.xml", "<x/>")],
    ),
    ("word/data.xml", IMPORTING),
    ("word/styles.xml", IMPORTING),
];

/// A Word document that imports one part, both as SmartArt and as a web archive.
const IMPORTING: &[(&str, &str)] = &[
    (
        "word/document.xml",
        "<p><r><rPr><rStyle val='a'/></rPr><t>a</t></r><relIds dm='a'/><altChunk id='a'/></p>",
    ),
    ("word/_rels/document.xml.rels", "<Relationship Id='a' Type='diagramData' Target='data.xml'/>"),
    ("[Content_Types].xml", "<Default Extension='xml' ContentType='message/rfc822'/>"),
];

/// The first byte selects the format. The rest is wrapped in a valid package, so that it reaches the parser.
pub fn documents(bytes: &[u8]) {
    let Some((kind, text)) = bytes.split_first() else { return };
    let (part, others) = PACKAGES[usize::from(*kind) % PACKAGES.len()];
    let others = others.iter().map(|(name, content)| (*name, content.as_bytes()));
    read("a", &zipped(others.chain([(part, text)])));
}

/// The first byte selects .xls or .doc. The rest is the content of each stream of a valid compound file.
pub fn compound(bytes: &[u8]) {
    let Some((kind, content)) = bytes.split_first() else { return };
    let names: &[&str] = if kind % 2 == 0 { &["Workbook"] } else { &["WordDocument", "0Table"] };
    read("a", &compound_file(names, content));
}

fn compound_file(streams: &[&str], content: &[u8]) -> Vec<u8> {
    let file = cfb::CompoundFile::create_with_version(cfb::Version::V3, Cursor::new(Vec::new()));
    let mut file = file.expect("it is in memory");
    for name in streams {
        file.create_stream(name).and_then(|mut stream| stream.write_all(content)).expect("it is in memory");
    }
    file.into_inner().into_inner()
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

pub fn tagged_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"\0AB  - a b\nc\nPY  - 2019//\nER  - \n\nTY  - JOUR\nN2  - d\n",
        b"\x01AB  - a\n      b\nDP  - 2019 Mar\n\nPMID- 2\n",
        b"\x02AU a\n   b\nAB c\nER\n\nPT J\nEF\n",
        b"\x03%X a\nb\n%D 2019\n\n%0 Book\n",
        b"\x04 \"a\" # s, abstract = {{b} \\'e 5% $x$},\n% c\n}\n@string(s = {d})\n@misc{e, text = s}\n",
    ])
}

pub fn structured_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"Title\nMira: Why?\n00:01:00\nJon:\tSo. #00:01:02-3#\n[00:01:05] Mira: And?\nJon (01:09): No.\nQ. A?\nA. B.\n",
        b"Title\nACT I\nSCENE II. A pier.\nEnter MIRA\nMIRA\nWhy?\nThey fight\nJON (CONT'D)\nSo.\n_Ada._ No.\nMIRA. Yes.\n[Jon] A\n[_Exeunt._]\n",
        b"00:00.000 --> 00:02.000\nWhy?\n\n00:02.000 --> 00:04.000 So.\n",
        b"Mira Holt   0:03\nYes.\n[Jon] 09:12:00\nNo.\n00:00:09 Speaker 1\nWhy?\n",
        b"A\nPost\nJuly 2, 2019\nLength: 3 words\nBody\nb\nGraphic\nLoad-Date: c\nEnd of Document\n",
        b"1 of 2 DOCUMENTS\nPost\nJuly 2, 2019\nA\nBYLINE: b\nLENGTH: 3 words\nc\nLANGUAGE: d\nCopyright e\n",
        b"A\nBy b\n3 words\n2 July 2019\n09:15\nPost\n(c) c\nd\nDocument POST000020190702ef7200001\nHD\nA\nWC\n3 words\nLP\nb\n",
        b"====================\nGuild: a\n[4/3/2026 9:12 AM] Mira\n<@1> :b: <#C1|c>\n{Embed}\n",
        b"Name: a\nDate Submitted: b\nSubmission Field:\n<p>c</p>\nComments:\n",
    ])
}

pub fn plain_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"Plain text\r\n",
        b"a\n*** START OF THE PROJECT GUTENBERG EBOOK ***\nb\n*** END OF THE PROJECT GUTENBERG EBOOK ***\n",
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
        b"\0<style>.a,p#b{display:none}@media print{i{display:block}}</style><li class=a>x<li>m<sup>2</sup>",
        b"\x01> [!note] [[a|b]] ![[c]] %%d%% ^a1b2c3\n",
        b"\x02Format: Name, Text\nDialogue: Ann,{\\p1}m 0{\\p0}one\\Ntwo\n",
        b"\x02{25}{75}{y:i}one|- two\n",
        b"\x03<?xml version='1.0'?><office:document xmlns:office='o'><text:p>flat</text:p></office:document>",
    ])
}

pub fn mail_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"From a 10:00\nFrom: A <a@b>\nDate: 1 Jan 2024 10:00 +0100\nSubject: =?utf-8?q?=C3=A9?=\n\n>From b\n\n",
        b"Content-Type: multipart/mixed; boundary=b\n\n--b\nContent-Transfer-Encoding: base64\n\nYSBi\n--b\n\
          Content-Type: message/rfc822\n\nContent-Type: text/html; charset*0=utf-7\n\
          Content-Transfer-Encoding: quoted-printable\n\n<p>+AOk-=\n=41\n--b--\n",
    ])
}

pub fn xml_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"<all><a id='1'><speech>b <i>c</i></speech><d/></a><a speech='e'>f</a></all>",
        b"<PcGts><TextRegion><TextLine><Word><Unicode>a</Unicode></Word></TextLine><Unicode>b</Unicode></TextRegion></PcGts>",
        b"<tmx><header srclang='a'/><tu><tuv lang='b'><seg>c<ph/></seg></tuv><source/><target>d</target></tu></tmx>",
        b"<ANNOTATION_DOCUMENT><TIER TIER_ID='speech' PARENT_REF='a'><ANNOTATION_VALUE>b</ANNOTATION_VALUE></TIER></ANNOTATION_DOCUMENT>",
        b"<TEI><text><div type='act'><sp who='#a'><speaker>A</speaker><l>b-<lb/>c</l></sp></div></text></TEI>",
        b"<!DOCTYPE a [<!ENTITY e '&#233;'>]><TEI><text><choice><sic>a</sic><corr>&e;</corr></choice></text></TEI>",
        b"<Workbook><Row><Cell Index='2' MergeAcross='1'><Data>speech</Data></Cell></Row></Workbook>",
        b"<tt><p agent='a'>one<br/><span>two</span></p></tt>",
        b"<rss><item><description><![CDATA[<p>a]]></description></item></rss>",
    ])
}

pub fn latex_seeds() -> Vec<Vec<u8>> {
    some(&[
        br#"\usepackage{german}\def\a{b}\title{c}\begin{document}\a "a \'{\i} \cite[1]{d} % e"#,
        br"$_2$ $$a$$ \verb|b| \textsuperscript{1} \begin{align}c\end{align} \[d\]",
    ])
}

pub fn record_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"\0[{\"a\": [1, null], \"speech\": \"\\u00e9\\ud83d\\ude00\\n\"}]",
        b"\x01{\"cells\": [{\"cell_type\": \"markdown\", \"source\": [\"# a $b$\"]}]}",
        b"\x02# newdoc\n1-2\tzum\n1\tzu\n2\tdem\t_\t_\t_\t_\t_\t_\t_\tSpaceAfter=No\n\n",
        b"\x03<doc>\n<s>\na\tb\n<g/>\n&amp;\tc\n</s>\n",
        b"\x04sep=;\nid;speech\n1;\"a\"\"b\"\n",
        b"\x05<table><tr><td colspan=2>a<td>speech<tr><td>b<td>c<td>d</table>",
    ])
}

pub fn delimited_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"Title\n\nid,speech,\r\n1,\"a \"\"b\"\"\nc\",\n2,\"stray\n3,x<br>&amp;,y,z",
        b"\"speech\"\t\"b\"\n\"1\"\t\"a\\\"\"\t'c'\n",
        b"StartDate;EndDate;speech\nStart;End;Why?\n{ImportId;;\n1;2;3",
        b"Respondent ID|speech|\n|Open-Ended Response|Other\n1|a|b",
    ])
}

pub fn json_seeds() -> Vec<Vec<u8>> {
    some(&[
        br#"{"messages": [{"type": "message", "date": "1", "from": "A", "text": ["a", {"text": "b"}]}, {"type": "message", "ts": "1", "text": "<@U|a> <b|c>"}]}"#,
        br#"[{"sender_name": "\u00c3\u00a9", "timestamp_ms": 1000, "content": "a"}, {"author": {"isBot": false}, "timestamp": "1", "content": "<:a:1>"}]"#,
        br#"{"id": {"0": NaN, "1": 2}, "speech": {"0": "a", "1": null}}"#,
        b"{\"speech\": \"a\\nb \\ud83d\\ude00\", \"c\": [1, {\"d\": null}]}\n{\"speech\": \"e\"}\n{\"speech\": \"f\"}\n",
        br#"{"columns": ["id", "speech"], "data": [[1, "a"]]}"#,
        br#"{"speech": "a b", "parts": [{"speech": "a"}], "1": {"a": {"speech": [{"type": "text"}]}}} [["speech"], [1]]"#,
    ])
}

pub fn spoken_seeds() -> Vec<Vec<u8>> {
    some(&[
        "\x0013/04/2026, 09:12 - A: a\nb <c d>\n\u{200e}[9:12, ٣/4/26] B: \u{200e}x.jpg (y)\n".as_bytes(),
        b"\0[00:00.000 --> 00:02.300] [SPEAKER_00]: a\n[00:01.0][00:02.0]b\n",
        b"\0Title\nA B   0:03\na\n[C] 00:00:09\nb\n0:12\nc\n",
        b"\x010:0:1,0 --> 0:0:2,0\nA: <u>a</u> b\n\n2\n0:2 --> 0:3\n<v B>a <u>b</u>\nc<1><c>d\n",
        b"\x02---\na: b\n---\n[@a; b] `r c` {{< d >}} @e-f $g$ {.h}\n```{r}\n```\n::: i\n|speech|\n|-|\n|j|",
        b"\x03msgctxt \"a\"\nmsgid \"b\\n\"\n\"c\"\nmsgstr[0] \"d\"\n",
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
    let old = compound_file(&["WordDocument", "1Table"], &b"\xec\xa5\xc1\0".repeat(200));
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(b"packed text\n").expect("it is in memory");
    let gzip = gzip.finish().expect("it is in memory");
    some(&[&inner, &nested, &old, &gzip])
}

pub fn document_seeds() -> Vec<Vec<u8>> {
    some(&[
        b"\0<w:document><w:p><w:r><w:t>some </w:t></w:r><w:r><w:t>words</w:t></w:r></w:p></w:document>",
        b"\x01<o><text:p>some<text:s text:c='2'/>words<text:note><text:p>x</text:p></text:note></text:p></o>",
        b"\x02<p:sld><a:p><a:r><a:t>a slide</a:t></a:r></a:p></p:sld>",
        b"\x03<worksheet><row><c t='inlineStr'><is><t>a cell</t></is></c><c><v>1</v></c></row></worksheet>",
        b"\x04<html><body><p>a <i>book</i></p></body></html>",
        b"\x05<table><table-row number-rows-repeated='2'><table-cell number-columns-repeated='2'><p>a</p></table-cell>\
          <table-cell value-type='date' date-value='2021-01-01'/></table-row></table>",
        b"\x06Content-Type: text/html\n\n<pt><t><p><r><t>a diagram</t></r></p></t></pt>",
        b"\x07<style styleId='a'><basedOn val='b'/></style><style styleId='b'><rPr><vanish/></rPr></style>",
    ])
}

pub fn compound_seeds() -> Vec<Vec<u8>> {
    // A date style and a continued shared string, then a sheet with a label, that string and two numbers.
    let workbook = b"\0\x09\x08\x02\0\0\x06\xe0\0\x04\0\0\0\x0e\0\xfc\0\x0d\0\0\0\0\0\0\0\0\0\x03\0\0ab\x3c\0\x03\0\x01\x36\x04\
        \x85\0\x08\0\x36\0\0\0\0\0\0\0\x0a\0\0\0\x09\x08\x02\0\0\x06\x04\x02\x0d\0\0\0\0\0\0\0\x04\0\0text\
        \xfd\0\x0a\0\x02\0\0\0\0\0\0\0\0\0\xbd\0\x12\0\x02\0\x01\0\x01\0\0\0\xf8\x3f\0\0\x96\xb2\x02\0\x02\0\x0a\0\0\0";
    let parts: [(usize, &[u8]); 12] = [
        // The header: magic number, length of the text, and where the three tables are.
        (0, b"\xec\xa5\xc1"),
        (0x4c, b"\x04"),
        (0xa2, b"\0\x03\0\0\x16"),
        (0xfa, b"\xe0\x01\0\0\x0c"),
        (0x1a2, b"\xc0\x01\0\0\x15"),
        // The tables of pieces, formatting pages and styles.
        (0x1c0, b"\x02\x10\0\0\0\0\0\0\0\x04\0\0\0\0\0\0\x04"),
        (0x1e0, b"\0\x04\0\0\x08\x04\0\0\x01"),
        (0x300, b"\x04\0\x01\0\x04\0\x0e\0\0\0\xf2\xff\0\0\0\0\x03\0\x3c\x08\x81"),
        // A formatting page that marks the first letter as deleted, and the text.
        (0x200, b"\0\x04\0\0\x02\x04\0\0\x10"),
        (0x220, b"\x03\0\x08\x01"),
        (0x3ff, b"\x01"),
        (0x400, b"a\0b\0c\0\r\0"),
    ];
    let mut document = [0; 0x408];
    parts.iter().for_each(|(at, part)| document[*at..][..part.len()].copy_from_slice(part));
    some(&[workbook, &[&[1][..], &document].concat()])
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A fuzzer would hardly find a valid file of a binary format by itself.
    #[test]
    fn compound_seeds_reach_the_text() {
        let seeds = compound_seeds();
        for (streams, seed, text) in [
            (&["Workbook"][..], &seeds[0], "text\x0b\t\nabж\x0b\t1.5\x0b\t2021-01-01\x0b\t\n"),
            (&["WordDocument", "0Table"], &seeds[1], "bc\n"),
        ] {
            let (file, mut listener) = (compound_file(streams, &seed[1..]), Listener::default());
            texts::read("a", file.as_slice(), Options::default(), &mut listener).unwrap();
            assert_eq!(listener.bytes, text.len() as u64, "{text}");
        }
    }
}
