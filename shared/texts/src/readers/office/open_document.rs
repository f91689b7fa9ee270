//! Reader for OpenDocument texts and presentations. It assigns a [`Role`] to each element, and [`xml::read`] does the
//! rest.

use super::styles::{Formatting, Styles};
use crate::input::Refusal;
use crate::readers::package::Package;
use crate::readers::script::Script;
use crate::readers::xml::{self, Element, Role};
use crate::records::Break;
use crate::records::writer::TextWriter;
use std::borrow::Cow;
use std::io::Read;

const WHAT: &str = "OpenDocument file";

/// Whether a package is a spreadsheet. Fails if it is encrypted.
pub fn is_spreadsheet(package: &mut Package) -> Result<bool, Refusal> {
    const MEDIA_TYPE: &str = "application/vnd.oasis.opendocument.spreadsheet";
    let mut is_spreadsheet =
        package.read("mimetype")?.is_some_and(|kind| kind.starts_with(MEDIA_TYPE.as_bytes()));
    let mut is_locked = false;
    package.for_each_element(WHAT, "META-INF/manifest.xml", |element| {
        let own = |name| element.attribute(name).unwrap_or_default();
        is_spreadsheet |= own("full-path") == "/" && own("media-type").starts_with(MEDIA_TYPE);
        is_locked |= element.name() == "encryption-data";
        true
    })?;
    if is_locked { Err(Refusal::Locked) } else { Ok(is_spreadsheet) }
}

pub fn open_document(package: &mut Package, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let mut styles = Styles::default();
    package.for_each_element(WHAT, "styles.xml", |element| {
        // This part's automatic styles are for headers and footers, and reuse the names of the body's.
        element.name() != "automatic-styles" && !matches!(role(element, &mut styles), Role::Hidden)
    })?;
    let content = package.open("content.xml")?;
    read(content.ok_or_else(|| Refusal::damaged(WHAT, "content.xml is missing"))?, styles, out)
}

/// Reads a flat file (.fodt), which holds all parts in one XML document.
pub fn flat_document(source: impl Read, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    read(source, Styles::default(), out)
}

fn read(source: impl Read, mut styles: Styles, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    xml::read(WHAT, source, out, |element| role(element, &mut styles))?;
    styles.check()
}

/// Also collects styles. They precede the body, so each is known before it is used.
fn role(element: &Element<'_>, styles: &mut Styles) -> Role {
    let own = |name| element.attribute(name).unwrap_or_default();
    // Paragraph styles and character styles may have the same names.
    let style = |is_span: bool, attribute| [if is_span { "span " } else { "p " }, &own(attribute)].concat();
    match element.name() {
        "style" if matches!(&*own("family"), "text" | "paragraph") => {
            let is_span = own("family") == "text";
            styles.define(&style(is_span, "name"));
            styles.set_parent(&style(is_span, "parent-style-name"));
            Role::Container
        }
        "text-properties" => {
            styles.set(formatting(element));
            Role::Hidden
        }
        // Their text properties do not belong to the preceding style.
        name if name.ends_with("style") => Role::Hidden,
        name @ ("p" | "h" | "span") => match styles.get(&style(name == "span", "style-name")) {
            formatting if formatting.is_hidden() => Role::Hidden,
            formatting if name == "span" => formatting.script.map_or(Role::Inline, Role::Text),
            _ if name == "h" => Role::Heading(own("outline-level").parse().unwrap_or(1)),
            _ => Role::Paragraph,
        },
        "table-cell" | "covered-table-cell" => {
            Role::Cell { rows: own("number-rows-spanned").parse().unwrap_or(1) }
        }
        "table-row" => Role::Part(Break::Row),
        "table" => Role::Part(Break::Table),
        "section" if own("display") == "none" => Role::Hidden,
        // Placeholders that repeat on every slide.
        "frame" if matches!(&*own("class"), "date-time" | "footer" | "header" | "page-number") => {
            Role::Hidden
        }
        // With the `text` prefix these are visible fields, not document metadata.
        "title" | "meta" if element.has_prefix("text") => Role::Inline,
        "meta" | "settings" | "master-styles" | "scripts" | "binary-data" => Role::Hidden,
        // Embedded documents. A package keeps them in separate parts, which are not read either.
        "object" => Role::Hidden,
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
    }
}

fn formatting(properties: &Element<'_>) -> Formatting {
    let script = |position: Cow<'_, str>| match position.split_once(' ').unwrap_or((&position, "")) {
        ("super", _) => Script::Super,
        ("sub", _) => Script::Sub,
        // Text of full size is only shifted, for example to align it with a picture.
        (_, "100%") => Script::Baseline,
        (offset, _) => Script::from_offset(offset),
    };
    Formatting {
        hidden: properties.attribute("display").map(|display| display == "none"),
        script: properties.attribute("text-position").map(script),
        ..Formatting::default()
    }
}
