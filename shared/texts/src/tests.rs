//! End-to-end tests of [`read`] on files built in memory.

use crate::testing::Collected;
use crate::{Kind, Options, Refusal, read};
use base::headings::{Heading, unmarked};
use std::io::{Cursor, Write as _};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

pub fn zipped(parts: &[(&str, &[u8])]) -> Vec<u8> {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in parts {
        writer.start_file(*name, SimpleFileOptions::default()).unwrap();
        writer.write_all(content).unwrap();
    }
    writer.finish().unwrap().into_inner()
}

pub fn read_all(name: &str, file: &[u8]) -> Result<Collected, Refusal> {
    let mut texts = Collected::default();
    read(name, file, Options::default(), &mut texts).map(|()| texts)
}

pub fn check(name: &str, file: &[u8], kind: Kind, expected: &str) {
    let texts = read_all(name, file).unwrap_or_else(|refusal| panic!("{name}: {refusal}"));
    assert_eq!((texts.texts[0].1, unmarked(&texts.all()).as_str()), (Some(kind), expected), "{name}");
}

const WORD: &str = r#"<?xml version="1.0"?><w:document xmlns:w="w" xmlns:mc="mc"><w:body>
    <w:p><w:pPr><w:tabs><w:tab w:val="left"/></w:tabs></w:pPr><w:r><w:t>un</w:t></w:r><w:r><w:t xml:space="preserve">forgettable caf&#233; </w:t></w:r>
    <w:r><w:rPr><w:vanish/></w:rPr><w:t>hidden</w:t></w:r><w:del><w:r><w:delText>gone</w:delText></w:r></w:del><w:r><w:t>&amp; tea</w:t></w:r></w:p>
    <mc:AlternateContent><mc:Choice><w:p><w:r><w:t>box</w:t></w:r></w:p></mc:Choice><mc:Fallback><w:p><w:r><w:t>box</w:t></w:r></w:p></mc:Fallback></mc:AlternateContent>
    </w:body></w:document>"#;

#[test]
fn headings_are_marked_with_their_levels() {
    let styles = br#"<w:styles xmlns:w="w"><w:style w:styleId="Titel1"><w:name w:val="heading 1"/></w:style></w:styles>"#;
    let word = br#"<w:document xmlns:w="w"><w:p><w:pPr><w:pStyle w:val="Titel1"/></w:pPr><w:r><w:t>Tales</w:t></w:r></w:p>
        <w:p><w:pPr><w:outlineLvl w:val="1"/></w:pPr><w:r><w:t>F</w:t><w:t>og</w:t></w:r></w:p><w:p><w:r><w:t>It came.</w:t></w:r></w:p></w:document>"#;
    let word = zipped(&[("word/document.xml", word), ("word/styles.xml", styles)]);
    let flat = br#"<?xml version="1.0"?><office:document xmlns:office="o" xmlns:text="t"><office:body><office:text><text:h>Tales</text:h>
        <text:h text:outline-level="2">Fog</text:h><text:p>It came.</text:p></office:text></office:body></office:document>"#;
    let tei = b"<TEI><text><body><div><head>Tales</head><div><head>Fog</head><p>It came.</p></div></div></body></text></TEI>";

    for (name, file) in [
        ("a.docx", &word[..]),
        ("a.fodt", flat),
        ("a.xml", tei),
        ("a.html", b"<h1>Tales</h1><h3 hidden>No</h3><h2><b>Fog</b></h2><p>It came."),
        ("a.md", b"# Tales\n\nFog\n---\n\nIt came."),
    ] {
        let text = read_all(name, file).unwrap().all();
        let headings =
            text.lines().filter_map(|line| Some((Heading::read(line.as_bytes())?.level, line.trim())));
        assert_eq!(headings.collect::<Vec<_>>(), [(1, "Tales"), (2, "Fog")], "{name}");
    }
}

#[test]
fn documents_give_the_words_that_a_reader_sees() {
    let notes = br#"<w:footnotes xmlns:w="w"><w:footnote><w:p><w:r><w:t>a note</w:t></w:r></w:p></w:footnote></w:footnotes>"#;
    let word = zipped(&[("word/document.xml", WORD.as_bytes()), ("word/footnotes.xml", notes)]);
    check("letter.docx", &word, Kind::Word, "unforgettable café & tea\nbox\na note\n");

    let content = br#"<office:document-content xmlns:office="o" xmlns:text="t"><office:body><office:text>
        <text:tracked-changes><text:p>gone</text:p></text:tracked-changes>
        <text:h>Title</text:h><text:p>two<text:s text:c="2"/>words<text:line-break/>and <text:span>more</text:span><text:note><text:note-citation>1</text:note-citation><text:p>noted</text:p></text:note></text:p>
        </office:text></office:body></office:document-content>"#;
    let odt = zipped(&[("mimetype", b"x"), ("content.xml", content), ("META-INF/manifest.xml", b"<x/>")]);
    check("letter.odt", &odt, Kind::OpenDocument, "Title\ntwo  words\nand more\nnoted\n");

    let flat = br#"<?xml version="1.0"?><office:document xmlns:office="o" xmlns:text="t"><office:meta><a>me</a></office:meta>
        <office:master-styles><text:p>page 1</text:p></office:master-styles>
        <office:body><office:text><text:p>flat</text:p></office:text></office:body></office:document>"#;
    check("letter.fodt", flat, Kind::OpenDocument, "flat\n");

    let slide = |text: &str| {
        format!(r#"<p:sld xmlns:p="p" xmlns:a="a"><a:p><a:r><a:t>{text}</a:t></a:r></a:p></p:sld>"#)
    };
    let slides = [slide("second"), slide("first"), slide("tenth")];
    let pptx = zipped(&[
        ("ppt/presentation.xml", b"<x/>"),
        ("ppt/slides/slide2.xml", slides[0].as_bytes()),
        ("ppt/slides/slide1.xml", slides[1].as_bytes()),
        ("ppt/slides/slide10.xml", slides[2].as_bytes()),
    ]);
    check("talk.pptx", &pptx, Kind::Slides, "first\nsecond\ntenth\n");

    let xlsx = zipped(&[
        ("xl/workbook.xml", b"<x/>"),
        ("xl/sharedStrings.xml", br#"<sst><si><t>name</t></si><si><r><t>rich </t></r><r><t>text</t></r></si></sst>"#),
        ("xl/worksheets/sheet1.xml", br#"<worksheet><row><c t="s"><v>1</v></c><c><f>1+1</f><v>2</v></c></row><row><c t="inlineStr"><is><t>in</t></is></c></row></worksheet>"#),
    ]);
    check("table.xlsx", &xlsx, Kind::Spreadsheet, "rich text\x0B\t2\x0B\t\nin\x0B\t\n");

    let epub = zipped(&[
        ("META-INF/container.xml", br#"<container><rootfiles><rootfile full-path="OEBPS/book.opf"/></rootfiles></container>"#),
        ("OEBPS/book.opf", br#"<package><manifest><item id="n" href="nav.xhtml" media-type="application/xhtml+xml" properties="nav"/>
            <item id="b" href="b.xhtml" media-type="application/xhtml+xml"/><item id="a" href="a%20a.xhtml" media-type="application/xhtml+xml"/></manifest>
            <spine><itemref idref="n"/><itemref idref="a"/><itemref idref="b"/></spine></package>"#),
        ("OEBPS/nav.xhtml", b"<html><body>contents</body></html>"),
        ("OEBPS/a a.xhtml", b"<html><head><title>Book</title></head><body><p>first</p></body></html>"),
        ("OEBPS/b.xhtml", b"<html><body><p>second</p></body></html>"),
    ]);
    check("novel.epub", &epub, Kind::Book, "first\nsecond\n");
}

#[test]
fn web_pages_markdown_and_subtitles_yield_their_displayed_text() {
    let page = "<!doctype html><meta charset=utf-8><title>T</title><style>p { color: red }</style><script>if (a < b) go('</p>')</script>
        <h1>Market day in the <b>vil</b>lage</h1><p>caf&eacute;&nbsp;&amp; more<br>baskets<a href='#fn1'><sup>1</sup></a>
        <div hidden>no <div>no</div></div><img alt='photograph'>yes<template><p>no</template>";
    let shown = read_all("page.html", page.as_bytes()).unwrap().all();
    let words: Vec<&str> = shown.split_whitespace().collect();
    assert_eq!(words, ["Market", "day", "in", "the", "village", "café", "&", "more", "baskets", "1", "yes"]);

    let markdown = "---\ntitle: no\n---\n# The *un*forgettable `day`\n\n| a | b |\n|---|---|\n| c | [d](http://x) |\n\n![no](x.png) <b>e</b>[^1]\n\n[^1]: note\n";
    let shown = read_all("notes.md", markdown.as_bytes()).unwrap().all();
    let words: Vec<&str> = shown.split_whitespace().collect();
    assert_eq!(words, ["The", "unforgettable", "day", "a", "b", "c", "d", "e", "note"]);

    let film = "1\r\n00:00:01,000 --> 00:00:03,500\r\n<i>The boat is late.</i>\r\n\r\n2\r\n00:00:04,000 --> 00:00:06,200\r\n{\\an8}Where is it?\r\n12\r\n";
    check("film.srt", film.as_bytes(), Kind::Subtitles, "The boat is late.\x0B\nWhere is it?\n12\n");
    let film = "WEBVTT\n\nNOTE no\n\nSTYLE\n::cue {}\n\nid\n00:01.000 --> 00:02.000 align:start\n<v Ann>Hello &amp; bye\n";
    check("film.vtt", film.as_bytes(), Kind::Subtitles, "Hello & bye\n");
}

#[test]
fn archives_yield_each_text_and_name_unreadable_entries() {
    let inner = zipped(&[("deep.txt", b"deep")]);
    let archive = zipped(&[
        ("letters/", b""),
        ("letters/aunt.txt", b"Dear aunt"),
        ("__MACOSX/letters/._aunt.txt", b"no"),
        ("picture.png", b"\x89PNG\r\n\x1A\n...."),
        ("more.zip", &inner),
    ]);
    let texts = read_all("post.zip", &archive).unwrap();
    let names: Vec<&str> = texts.texts.iter().map(|(name, ..)| name.as_str()).collect();
    assert_eq!(names, ["post.zip/letters/aunt.txt", "post.zip/more.zip/deep.txt"]);
    assert_eq!(texts.all(), "Dear auntdeep");
    let [(name, why)] = texts.refused.as_slice() else { panic!("{:?}", texts.refused) };
    assert!(name == "post.zip/picture.png" && why.contains("PNG"), "{why}");
}

#[test]
fn bombs_and_deep_nesting_are_refused() {
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    let spaces = vec![b' '; 1 << 20];
    (0..70).for_each(|_| packed.write_all(&spaces).unwrap());
    let error = read_all("bomb.gz", &packed.finish().unwrap()).err().expect("a bomb");
    assert!(matches!(error, Refusal::TooLarge { .. }), "{error}");

    let deep = format!("<w:document>{}", "<w:p>".repeat(100_000));
    let error =
        read_all("deep.docx", &zipped(&[("word/document.xml", deep.as_bytes())])).err().expect("too deep");
    assert!(error.to_string().contains("nested"), "{error}");

    let laughs =
        r#"<!DOCTYPE d [<!ENTITY a "ha"><!ENTITY b "&a;&a;">]><w:document><w:t>&b;</w:t></w:document>"#;
    let error = read_all("laughs.docx", &zipped(&[("word/document.xml", laughs.as_bytes())]))
        .err()
        .expect("entities");
    assert!(error.to_string().contains("entities"), "{error}");
}

fn workbook(shared_string: &str, rows: &str) -> Vec<u8> {
    zipped(&[
        ("xl/workbook.xml", b"<x/>"),
        ("xl/sharedStrings.xml", format!("<sst><si><t>{shared_string}</t></si></sst>").as_bytes()),
        ("xl/worksheets/sheet1.xml", format!("<worksheet>{rows}</worksheet>").as_bytes()),
    ])
}

#[test]
fn shared_strings_count_against_the_decompression_budget() {
    let row = format!("<row>{}</row>", "<c t='s'><v>0</v></c>".repeat(1025));
    let error = read_all("bomb.xlsx", &workbook(&"a".repeat(64 << 10), &row)).err().expect("a bomb");
    assert!(matches!(error, Refusal::TooLarge { .. }), "{error}");
}

#[test]
fn distant_cells_and_long_integers_are_read_exactly() {
    let rows =
        "<row><c r='A1' t='s'><v>0</v></c></row><row><c r='XFD1048576'><v>1234567890123456789</v></c></row>";
    let expected = format!("first\x0B\t\n{}1234567890123456789\x0B\t\n", "\t".repeat(16_383));
    check("sparse.xlsx", &workbook("first", rows), Kind::Spreadsheet, &expected);
}

#[test]
fn truncated_files_are_refused() {
    let whole = zipped(&[("word/document.xml", WORD.as_bytes())]);
    let packed = {
        let mut packer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        packer.write_all("words and more words ".repeat(1000).as_bytes()).unwrap();
        packer.finish().unwrap()
    };
    for (name, file) in [("letter.docx", &whole), ("letter.txt.gz", &packed)] {
        for length in [file.len() / 2, file.len() - 1] {
            assert!(read_all(name, &file[..length]).is_err(), "{name}, {length} bytes");
        }
    }
}

/// The page and the packages show the same messages, and their users have no command line. A message that names a flag must say whom that is for.
#[test]
fn no_remark_or_refusal_relies_on_a_flag() {
    for source in [include_str!("input/remark.rs"), include_str!("input/refusal.rs")] {
        let source = source.replace("(--encoding on the command line)", "");
        let with_flag = source.lines().find(|line| {
            (line.contains(" --") || line.contains("(--")) && !line.trim_start().starts_with("//")
        });
        assert_eq!(with_flag, None);
    }
}
