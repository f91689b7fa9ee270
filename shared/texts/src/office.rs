//! Readers for Word (.docx), PowerPoint (.pptx) and OpenDocument files.
//!
//! All are zipped XML, so each reader only assigns a [`Role`] to every element and leaves the traversal to
//! [`xml::read`].

use crate::package::Package;
use crate::refusal::Refusal;
use crate::writer::TextWriter;
use crate::xml::{self, Element, Role, XmlEvent};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::Read;

/// Reads the body, footnotes and endnotes of a .docx file. Headers and footers repeat on every page and are skipped.
pub fn word(package: &mut Package, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    const WHAT: &str = "Word document";
    let mut hidden = HiddenText::default();
    if let Some(source) = package.open("word/styles.xml")? {
        let mut style = String::new();
        xml::for_each(WHAT, source, |event| {
            match event {
                XmlEvent::Begin(element) if element.name() == "style" => {
                    style = element.attribute("styleId").unwrap_or_default().into_owned();
                }
                XmlEvent::Begin(element) if element.name() == "vanish" && is_on(element) => {
                    hidden.styles.insert(std::mem::take(&mut style));
                }
                _ => {}
            }
            Ok(true)
        })?;
    }
    for part in ["word/document.xml", "word/footnotes.xml", "word/endnotes.xml"] {
        if let Some(source) = package.open(part)? {
            xml::read(WHAT, source, out, |element| word_role(element, &mut hidden))?;
        }
    }
    Ok(())
}

/// Tracks Word's hidden-text property (`vanish`), which a style, a paragraph or a run can set.
#[derive(Default)]
struct HiddenText {
    styles: BTreeSet<String>,
    is_paragraph: bool,
    /// The current run's setting, which overrides the paragraph's.
    is_run: Option<bool>,
}

impl HiddenText {
    fn has(&self, style: &Element<'_>) -> bool {
        !self.styles.is_empty() && style.attribute("val").is_some_and(|name| self.styles.contains(&*name))
    }
}

fn is_on(element: &Element<'_>) -> bool {
    !matches!(element.attribute("val").as_deref(), Some("0" | "false" | "off"))
}

fn word_role(element: &Element<'_>, hidden: &mut HiddenText) -> Role {
    match element.name() {
        "p" => {
            hidden.is_paragraph = false;
            Role::Block
        }
        // In equations, numerators, denominators and limits are separate words.
        "num" | "den" | "lim" => Role::Block,
        "r" => {
            hidden.is_run = None;
            Role::Container
        }
        "pStyle" => {
            hidden.is_paragraph = hidden.has(element);
            Role::Hidden
        }
        "rStyle" if hidden.has(element) => {
            hidden.is_run = Some(true);
            Role::Hidden
        }
        "vanish" => {
            hidden.is_run = Some(is_on(element));
            Role::Hidden
        }
        "t" | "sym" if hidden.is_run.unwrap_or(hidden.is_paragraph) => Role::Hidden,
        "t" => Role::Text,
        "tab" => Role::Replace(Cow::Borrowed("\t")),
        "br" | "cr" => Role::Replace(Cow::Borrowed("\n")),
        "noBreakHyphen" => Role::Replace(Cow::Borrowed("\u{2011}")),
        "softHyphen" => Role::Replace(Cow::Borrowed("\u{AD}")),
        // Footnote separators and continuation notices.
        "footnote" | "endnote" if element.attribute("type").is_some_and(|kind| kind != "normal") => {
            Role::Hidden
        }
        "sym" => Role::Replace(Cow::Owned(symbol(element).to_string())),
        "framePr" if matches!(element.attribute("dropCap").as_deref(), Some("drop" | "margin")) => {
            Role::DropCap
        }
        // Duplicate content for older readers, tracked changes, tab stop definitions and ruby annotations.
        "Fallback" | "moveFrom" | "del" | "tabs" | "pPrChange" | "rt" => Role::Hidden,
        _ => Role::Container,
    }
}

/// The Greek letters that the Symbol font puts at A to Z and a to z.
const GREEK: [&str; 2] = ["ΑΒΧΔΕΦΓΗΙϑΚΛΜΝΟΠΘΡΣΤΥςΩΞΨΖ", "αβχδεφγηιϕκλμνοπθρστυϖωξψζ"];

/// Decodes a `sym` element. Anything but a Greek letter becomes a space.
fn symbol(element: &Element<'_>) -> char {
    let code = element.attribute("char").and_then(|code| u32::from_str_radix(&code, 16).ok());
    let letter = match (element.attribute("font").as_deref(), code.unwrap_or_default() as u8) {
        (Some("Symbol"), code @ b'A'..=b'Z') => GREEK[0].chars().nth(usize::from(code - b'A')),
        (Some("Symbol"), code @ b'a'..=b'z') => GREEK[1].chars().nth(usize::from(code - b'a')),
        _ => None,
    };
    letter.unwrap_or(' ')
}

/// Reads an OpenDocument text, presentation or spreadsheet.
pub fn open_document(package: &mut Package, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let parts = package.read("META-INF/manifest.xml")?;
    if parts.is_some_and(|parts| parts.contains("encryption-data")) {
        return Err(Refusal::Locked);
    }
    let content = package.open("content.xml")?;
    let content = content.ok_or_else(|| Refusal::damaged(OPEN_DOCUMENT, "content.xml is missing"))?;
    flat_document(content, out)
}

const OPEN_DOCUMENT: &str = "OpenDocument file";

/// Reads OpenDocument XML: a package's `content.xml`, or a flat file (.fodt), which also holds metadata and settings.
pub fn flat_document(source: impl Read, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let (mut style, mut hidden) = (String::new(), BTreeSet::new());
    xml::read(OPEN_DOCUMENT, source, out, |element| match element.name() {
        // Styles precede the body, so those that hide text are known before they are used.
        "style" => {
            style = element.attribute("name").unwrap_or_default().into_owned();
            Role::Container
        }
        "text-properties" if element.attribute("display").as_deref() == Some("none") => {
            hidden.insert(std::mem::take(&mut style));
            Role::Hidden
        }
        "p" | "h" | "span"
            if !hidden.is_empty()
                && element.attribute("style-name").is_some_and(|style| hidden.contains(&*style)) =>
        {
            Role::Hidden
        }
        // With the `text` prefix these are visible fields, not document metadata.
        "title" | "meta" if element.has_prefix("text") => Role::Inline,
        "meta" | "settings" | "master-styles" | "scripts" | "binary-data" => Role::Hidden,
        // Embedded documents. A package keeps them in separate parts, which are not read either.
        "object" => Role::Hidden,
        "p" | "h" => Role::Paragraph,
        "s" => {
            let spaces = element.attribute("c").and_then(|count| count.parse().ok()).unwrap_or(1usize);
            Role::Replace(Cow::Owned(" ".repeat(spaces.min(100))))
        }
        "tab" => Role::Replace(Cow::Borrowed("\t")),
        "line-break" => Role::Replace(Cow::Borrowed("\n")),
        // Deleted text, comments, footnote numbers, alt text, speaker notes and ruby annotations.
        "tracked-changes" | "annotation" | "note-citation" | "title" | "desc" | "notes" | "ruby-text" => {
            Role::Hidden
        }
        _ => Role::Inline,
    })
}

/// Reads the slides of a .pptx file in numerical order, without speaker notes.
pub fn slides(package: &mut Package, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let number = |name: &str| -> Option<u32> {
        name.strip_prefix("ppt/slides/slide")?.strip_suffix(".xml")?.parse().ok()
    };
    let mut slides: Vec<(u32, String)> =
        package.names().filter_map(|name| Some((number(name)?, name.to_owned()))).collect();
    slides.sort_unstable();
    for (_, slide) in slides {
        if let Some(source) = package.open(&slide)? {
            xml::read("presentation", source, out, |element| match element.name() {
                "p" => Role::Block,
                "t" => Role::Text,
                "br" => Role::Replace(Cow::Borrowed("\n")),
                "Fallback" => Role::Hidden,
                _ => Role::Container,
            })?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::text_of;
    use crate::unpack::Budget;
    use std::io::{Cursor, Write as _};
    use zip::ZipWriter;
    use zip::write::SimpleFileOptions;

    type Parts = fn(&mut Package, &mut TextWriter<'_>) -> Result<(), Refusal>;

    fn read(parts: &[(&str, &str)], read: Parts) -> Result<String, Refusal> {
        let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, content) in parts {
            writer.start_file(*name, SimpleFileOptions::default()).unwrap();
            writer.write_all(content.as_bytes()).unwrap();
        }
        let mut package = Package::open_all(writer.finish().unwrap().into_inner(), Budget::default())?;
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
        check_word(
            &format!("<d>{letter}<p><r><t>nce</t></r></p><p><r><t>more</t></r></p></d>"),
            "Once\nmore\n",
        );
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
        check_word(
            &format!("<p><r><t>is </t></r><oMath><f>{above}{below}</f></oMath></p>"),
            "is \nnum\nden\n",
        );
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
        let text = "<o><text:p>On <text:title>Bread</text:title><frame><svg:title>no</svg:title></frame></text:p></o>";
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
        let style = r#"<styles><style name="a"><text-properties display="none"/></style></styles>"#;
        let text = r#"<p>one <span style-name="a">no</span><span style-name="b">two</span></p><p style-name="a">no</p>"#;
        let parts = format!("<o>{style}{text}</o>");
        let parts = [("content.xml", parts.as_str()), ("META-INF/manifest.xml", "<x/>")];
        assert_eq!(read(&parts, open_document).unwrap(), "one two\n");
    }

    #[test]
    fn a_document_with_a_password_is_named_as_such() {
        let parts =
            [("content.xml", "?"), ("META-INF/manifest.xml", "<file-entry><encryption-data/></file-entry>")];
        assert!(matches!(read(&parts, open_document), Err(Refusal::Locked)));
    }
}
