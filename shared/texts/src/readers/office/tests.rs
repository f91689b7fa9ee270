//! Tests of the readers of zipped documents.

use super::*;
use crate::input::Refusal;
use crate::input::unpack::Budget;
use crate::readers::package::Package;
use crate::records::writer::TextWriter;
use crate::testing::{text_of, zip_of};
use base::limits;
use std::io::{self, Read as _};

type Parts = fn(&mut Package, &mut TextWriter<'_>) -> Result<(), Refusal>;

fn read(parts: &[(&str, &str)], read: Parts) -> Result<String, Refusal> {
    let mut package = Package::open_all(zip_of(parts), Budget::default())?;
    text_of(|out| read(&mut package, out))
}

fn check_word(body: &str, expected: &str) {
    let parts = [("[Content_Types].xml", "<x/>"), ("word/document2.xml", body)];
    assert_eq!(read(&parts, word).unwrap(), expected, "{body}");
}

#[test]
fn parts_are_found_however_they_are_written() {
    let parts = [("[Content_Types].xml", "<x/>"), ("Word\\Document.xml", "<p><t>yes</t></p>")];
    assert_eq!(read(&parts, word).unwrap(), "yes\n");
}

#[test]
fn a_drop_cap_joins_its_word() {
    let letter = r#"<p><pPr><framePr dropCap="drop" lines="3"/></pPr><r><t>O</t></r></p>"#;
    check_word(&format!("<d>{letter}<p><r><t>nce</t></r></p><p><r><t>more</t></r></p></d>"), "Once\nmore\n");
}

#[test]
fn continuation_notices_are_skipped() {
    let notes = r#"<ns><footnote type="continuationNotice"><p><t>no</t></p></footnote><footnote id="2"><p><t>yes</t></p></footnote></ns>"#;
    assert_eq!(read(&[("word/footnotes.xml", notes)], word).unwrap(), "yes\n");
}

#[test]
fn symbols_become_greek_letters_or_spaces() {
    let signs = r#"<sym font="Symbol" char="F06D"/><t>m</t><sym font="Wingdings" char="F0E0"/><t>km</t>"#;
    check_word(&format!("<p><r>{signs}</r></p>"), "μm km\n");
}

#[test]
fn a_fraction_has_two_words() {
    let [above, below] = ["num", "den"].map(|part| format!("<{part}><r><t>{part}</t></r></{part}>"));
    check_word(&format!("<p><r><t>is </t></r><oMath><f>{above}{below}</f></oMath></p>"), "is \nnum\nden\n");
}

#[test]
fn ruby_annotations_are_skipped() {
    check_word(
        "<p><ruby><rt><r><t>かん</t></r></rt><rubyBase><r><t>漢</t></r></rubyBase></ruby><r><t>字</t></r></p>",
        "漢字\n",
    );
}

#[test]
fn fields_of_a_document_are_text_and_titles_of_pictures_are_not() {
    let text =
        "<o><text:p>On <text:title>Bread</text:title><frame><svg:title>no</svg:title></frame></text:p></o>";
    let parts = [("content.xml", text), ("META-INF/manifest.xml", "<x/>")];
    assert_eq!(read(&parts, open_document).unwrap(), "On Bread\n");
}

#[test]
fn styles_of_word_may_hide_text() {
    let styles = r#"<s><style styleId="top"><rPr><vanish/></rPr></style><style styleId="b"/></s>"#;
    let text = r#"<d><p><pPr><pStyle val="top"/></pPr><r><t>no</t></r><r><rPr><vanish val="0"/></rPr><t>yes</t></r></p>
            <p><pPr><pStyle val="b"/></pPr><r><t>and</t></r><r><rPr><rStyle val="top"/></rPr><t>no</t></r></p></d>"#;
    let parts = [("word/styles.xml", styles), ("word/document.xml", text)];
    assert_eq!(read(&parts, word).unwrap(), "yes\nand\n");
}

#[test]
fn styles_may_hide_text() {
    let style = r#"<styles><style name="a" family="text"><text-properties display="none"/></style>
        <style name="a" family="paragraph"><text-properties display="none"/></style></styles>"#;
    let text =
        r#"<p>one <span style-name="a">no</span><span style-name="b">two</span></p><p style-name="a">no</p>"#;
    let parts = format!("<o>{style}{text}</o>");
    let parts = [("content.xml", parts.as_str()), ("META-INF/manifest.xml", "<x/>")];
    assert_eq!(read(&parts, open_document).unwrap(), "one two\n");
}

#[test]
fn a_document_with_a_password_is_named_as_such() {
    let parts =
        [("content.xml", "?"), ("META-INF/manifest.xml", "<file-entry><encryption-data/></file-entry>")];
    assert!(matches!(read(&parts, |package, _| is_spreadsheet(package).map(drop)), Err(Refusal::Locked)));
}

#[test]
fn paragraphs_without_a_style_have_the_default_one() {
    let styles = "<style type='paragraph' default='1' styleId='a'><vanish/><position val='8'/></style>";
    let text = "<p><r><t>no</t></r><r><rPr><vanish val='0'/></rPr><t>1</t></r></p>";
    assert_eq!(read(&[("word/styles.xml", styles), ("word/document.xml", text)], word).unwrap(), "¹\n");
}

#[test]
fn tracked_changes_are_accepted() {
    check_word("<p><r><rPr><rPrChange><rPr><vanish/></rPr></rPrChange></rPr><t>yes</t></r></p>", "yes\n");
    let joined = "<p><pPr><rPr><del/></rPr></pPr><r><t>sun</t></r></p>";
    check_word(
        &format!("<d>{joined}<p><t>set</t><del/></p>{joined}<p/><p><t>up</t></p></d>"),
        "sunset\nsun\nup\n",
    );
}

#[test]
fn cells_tabs_and_text_boxes_separate_words() {
    check_word("<tr><tc><p><t>a</t><ptab/><t>b&#11;c</t></p></tc><tc><p/></tc></tr>", "a\tb\nc\x0B\n");
    check_word("<p><t>a</t><txbxContent><p><t>b</t></p></txbxContent><t>c</t></p>", "a\nb\nc\n");
    check_word("<p><t>a</t><shape><textpath on='t'/><textpath string='Sale'/></shape></p>", "a\nSale\n");
}

#[test]
fn styles_are_inherited_up_to_the_limit() {
    let max = limits::STYLE_DEPTH_MAX;
    let chain: String =
        (0..max).map(|at| format!("<style styleId='{at}'><basedOn val='{}'/></style>", at + 1)).collect();
    let styles = format!(
        "<s>{chain}<style styleId='{max}'><basedOn val='0'/><vertAlign val='superscript'/></style></s>"
    );
    let text =
        "<p><r><rPr><rStyle val='0'/></rPr><t>1</t></r><r><rPr><rStyle val='1'/></rPr><t>2nd</t></r></p>";
    assert_eq!(read(&[("word/styles.xml", &styles), ("word/document.xml", text)], word).unwrap(), "1²nd\n");
}

#[test]
fn open_document_inherits_named_styles_and_ends_cells() {
    let styles = "<s><style name='low' family='text'><text-properties text-position='-33% 58%'/></style>
        <list-style><text-properties display='none'/></list-style></s>";
    let text = "<o><style name='T1' family='text' parent-style-name='low'/>
        <table-cell><p>CO<span style-name='T1'><a>2</a></span></p></table-cell><p>2</p></o>";
    assert_eq!(
        read(&[("styles.xml", styles), ("content.xml", text)], open_document).unwrap(),
        "CO₂\x0B\n2\n"
    );
}

#[test]
fn smart_art_is_read_and_slide_footers_are_not() {
    let links = "<Relationship Id='a' Type='x/diagramData' Target='../../data.xml'/>";
    let slide = "<s><sp><nvPr><ph type='ftr'/></nvPr><txBody><p><t>no</t></p></txBody></sp>
        <sp><nvPr/><txBody><p><t>title</t></p></txBody></sp><relIds dm='a'/></s>";
    let parts = [
        (
            "data.xml",
            "<pt><dgm:t> <p><r><t>km</t></r><r><rPr baseline='30000'/><t>2</t></r></p></dgm:t></pt>",
        ),
        ("ppt/slides/slide1.xml", slide),
        ("ppt/slides/_rels/slide1.xml.rels", links),
        ("word/document.xml", "<p><t>a</t><relIds dm='a'/><t>b</t></p>"),
        ("word/_rels/document.xml.rels", links),
    ];
    assert_eq!(read(&parts, |package, out| slides(package, out).map(drop)).unwrap(), "title\nkm²\n");
    assert_eq!(read(&parts, word).unwrap(), "a\nkm²\nb\n");
}

fn importing(media_type: &str, file: &[u8]) -> Vec<u8> {
    zip_of(&[
        ("[Content_Types].xml", format!("<Default Extension='dat' ContentType='{media_type}'/>").as_bytes()),
        ("word/document2.xml", b"<d><p><t>a</t></p><altChunk id='x'/><p><t>z</t></p></d>"),
        ("word/_rels/document2.xml.rels", b"<Relationship Id='x' Type='x/aFChunk' Target='/word/part.dat'/>"),
        ("word/part.dat", file),
    ])
}

fn word_text(file: Vec<u8>) -> Result<String, Refusal> {
    text_of(|out| word(&mut Package::open_all(file, Budget::default())?, out))
}

#[test]
fn imported_files_are_read_in_place() {
    let archive = "MIME-Version: 1.0\nContent-Type: multipart/related;\n    boundary=\"--=part\"\n\n\n----=part\n\
        Content-Type: text/html;\n    charset=\"utf-8\"\nContent-Transfer-Encoding: quoted-printable\n\n\
        <p class=3D\"a\">café</p>\n\n----=part--\n";
    for (media_type, file) in [
        ("text/html", "<b>caf&eacute;</b>"),
        ("application/rtf", r"{\rtf1 caf\'e9}"),
        ("text/plain", "café"),
        ("message/rfc822", archive),
    ] {
        assert_eq!(word_text(importing(media_type, file.as_bytes())).unwrap(), "a\ncafé\nz\n");
    }
    assert!(matches!(word_text(importing("application/msword", b"?")), Err(Refusal::Unread { .. })));
}

#[test]
fn imported_documents_nest_up_to_the_limit() {
    let inner = zip_of(&[("word/document.xml", "<p><t>inner</t></p>")]);
    let nested = (0..limits::ARCHIVE_DEPTH_MAX).fold(inner, |file, _| importing("", &file));
    assert!(word_text(importing("", &nested)).unwrap_err().to_string().contains("nested"));
    assert_eq!(word_text(nested).unwrap(), "a\na\na\ninner\nz\nz\nz\n");
}

#[test]
fn nodes_and_names_are_limited_but_documents_are_not() {
    let node = |bytes| b"<a>".chain(io::repeat(b' ').take(bytes)).chain(&b"</a>"[..]);
    let large = node(limits::XML_BYTES_MAX - 1).chain(&b"<p>end</p>"[..]);
    assert_eq!(text_of(|out| flat_document(large, out)).unwrap(), "end\n");
    let error = text_of(|out| flat_document(node(limits::XML_BYTES_MAX + 1), out)).unwrap_err();
    assert_eq!(error.to_string(), "it exceeds 64 MB, the limit for one XML tag or text node");
    let tag = format!("<{}>", "a".repeat(limits::XML_NAME_BYTES_MAX + 1));
    assert!(text_of(|out| flat_document(tag.as_bytes(), out)).unwrap_err().to_string().contains("too long"));
}

#[test]
fn repeated_imports_are_limited() {
    let file = zip_of(&[
        ("[Content_Types].xml", b"<Default Extension='txt' ContentType='text/plain'/>".as_slice()),
        ("word/document.xml", b"<d><altChunk id='x'/><altChunk id='x'/></d>"),
        ("word/_rels/document.xml.rels", b"<Relationship Id='x' Type='x/aFChunk' Target='a.txt'/>"),
        ("word/a.txt", &vec![b'a'; base::limits::REPEATED_IMPORTS_BYTES_MAX as usize + 1]),
    ]);
    assert!(word_text(file).unwrap_err().to_string().contains("repeated imports"));
}
