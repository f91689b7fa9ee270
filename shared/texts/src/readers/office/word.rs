//! Reader for Word 2007 and later (.docx). It yields the visible text with all tracked changes accepted.

use super::fields::Instructions;
use super::imports::Imports;
use super::styles::{Formatting, Styles};
use crate::input::Refusal;
use crate::readers::package::Package;
use crate::readers::script::Script;
use crate::readers::xml::{self, Element, XmlEvent};
use crate::records::writer::TextWriter;
use crate::records::{Break, Down, Layout as _, Span};
use base::headings::Heading;

const WHAT: &str = "Word document";
/// An alias for the style of paragraphs that name none.
const DEFAULT_STYLE: &str = "";

/// Reads the body, footnotes and endnotes. Headers and footers repeat on every page and are skipped.
pub fn word(package: &mut Package, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    read(package, 0, out)
}

/// Like [`word`], for a document that `depth` others enclose.
pub fn read(package: &mut Package, depth: usize, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let styles = &styles(package)?;
    for name in ["word/document.xml", "word/footnotes.xml", "word/endnotes.xml"] {
        let imports = Imports::of(package, name)?;
        let Some(source) = package.open(name)? else { continue };
        let (open, paragraph, field, is_joining, merged) = Default::default();
        let mut part = Part { out, styles, imports, depth, open, paragraph, field, is_joining, merged };
        xml::for_each(WHAT, source, |event| match event {
            XmlEvent::Begin(element) => Ok(part.begin(element)?.map(|open| part.open.push(open)).is_some()),
            XmlEvent::Text(text) => part.text(text).map(|()| true),
            XmlEvent::End => part.end().map(|()| true),
        })?;
        out.end_line()?;
    }
    Ok(())
}

fn styles(package: &mut Package) -> Result<Styles, Refusal> {
    let mut styles = Styles::default();
    package.for_each_element(WHAT, "word/styles.xml", |element| {
        let own = |name| element.attribute(name).unwrap_or_default();
        match element.name() {
            "style" if own("styleId").is_empty() => return false,
            "style" => {
                if own("type") == "paragraph" && matches!(&*own("default"), "1" | "true" | "on") {
                    styles.define(DEFAULT_STYLE);
                    styles.set_parent(&own("styleId"));
                }
                styles.define(&own("styleId"));
            }
            "basedOn" => styles.set_parent(&own("val")),
            "vanish" | "vertAlign" | "position" | "outlineLvl" | "name" => styles.set(formatting(element)),
            "rPrChange" | "pPrChange" => return false,
            _ => {}
        }
        true
    })?;
    styles.check().map(|()| styles)
}

/// Parses a `vanish`, `position`, `vertAlign` or `outlineLvl` element, or a style's `name`.
fn formatting(element: &Element<'_>) -> Formatting {
    let mut formatting = Formatting::default();
    match (element.name(), element.attribute("val").as_deref()) {
        ("vanish", value) => formatting.hidden = Some(!matches!(value, Some("0" | "false" | "off"))),
        ("position", value) => formatting.rise_half_points = value.and_then(|value| value.parse().ok()),
        ("outlineLvl", value) => formatting.outline_level = value.and_then(|value| value.parse().ok()),
        ("name", value) => formatting.outline_level = value.and_then(level_of_style),
        (_, Some("superscript")) => formatting.script = Some(Script::Super),
        (_, Some("subscript")) => formatting.script = Some(Script::Sub),
        _ => formatting.script = Some(Script::Baseline),
    }
    formatting
}

/// Word's own styles have English names in every language, and need not state their level.
fn level_of_style(name: &str) -> Option<u8> {
    name.to_lowercase().strip_prefix("heading ")?.parse::<u8>().ok()?.checked_sub(1)
}

#[derive(Clone, Copy, Default)]
struct Paragraph {
    style: Formatting,
    /// The formatting of the current run, including what it inherits.
    run: Formatting,
    /// Whether it continues in the next paragraph: it is a drop cap, or its paragraph mark was deleted.
    joins_next: bool,
}

enum OpenElement {
    /// Text boxes nest paragraphs, so this holds the state to restore.
    Paragraph(Paragraph),
    /// A paragraph's properties, including those of its mark.
    Properties,
    Run,
    Text,
    Instructions,
    /// Its text is on a separate line.
    Block,
    Table,
    Cell,
    Other,
}

struct Part<'a, 'b> {
    out: &'a mut TextWriter<'b>,
    styles: &'a Styles,
    imports: Imports,
    depth: usize,
    open: Vec<OpenElement>,
    paragraph: Paragraph,
    field: Instructions,
    /// Whether the paragraph that just ended continues in the next one.
    is_joining: bool,
    /// The cells with which the current one is merged.
    merged: Span,
}

impl Part<'_, '_> {
    /// Returns `None` to skip the element's content.
    fn begin(&mut self, element: &Element<'_>) -> Result<Option<OpenElement>, Refusal> {
        let own = |name| element.attribute(name).unwrap_or_default();
        let paragraph = &mut self.paragraph;
        match (self.open.last(), element.name()) {
            (Some(OpenElement::Properties), name) => match name {
                "rPr" => return Ok(Some(OpenElement::Properties)),
                "pStyle" => paragraph.style = self.styles.get(&own("val")),
                "outlineLvl" => paragraph.style = formatting(element).over(paragraph.style),
                "del" | "moveFrom" => paragraph.joins_next = true,
                "framePr" => paragraph.joins_next |= matches!(&*own("dropCap"), "drop" | "margin"),
                _ => {}
            },
            (Some(OpenElement::Run), name) if name != "rPr" && paragraph.run.is_hidden() => {}
            (_, "rStyle") => paragraph.run = self.styles.get(&own("val")).over(paragraph.run),
            (_, "vanish" | "vertAlign" | "position") => {
                paragraph.run = formatting(element).over(paragraph.run)
            }
            (_, "gridSpan") => self.merged.columns = own("val").parse().unwrap_or(1),
            (_, "vMerge") if own("val") == "restart" => self.merged.down = Down::Written(usize::MAX),
            (_, "vMerge") => self.merged.down = Down::Continued,
            (_, "tab" | "ptab") => self.out.push("\t")?,
            (_, "br" | "cr") => self.out.push("\n")?,
            (_, "noBreakHyphen") => self.out.push("\u{2011}")?,
            (_, "softHyphen") => self.out.push("\u{AD}")?,
            (_, "sym") => self.out.push(symbol(element).encode_utf8(&mut [0; 4]))?,
            (_, "fldChar") => self.out.push(&self.field.take_visible())?,
            // WordArt of Word 2007 and earlier.
            (_, "textpath") => {
                self.out.end_line()?;
                self.out.push(&own("string"))?;
                self.out.end_line()?;
            }
            (_, "relIds") => self.imports.diagram(&own("dm"), self.out)?,
            (_, "altChunk") => self.imports.chunk(&own("id"), self.depth + 1, self.out)?,
            // Footnote separators and continuation notices.
            (_, "footnote" | "endnote") if !matches!(&*own("type"), "" | "normal") => {}
            // Duplicate content for older readers, tracked changes and ruby annotations.
            (_, "Fallback" | "moveFrom" | "del" | "rPrChange" | "rt") => {}
            (_, name) => return self.enter(name).map(Some),
        }
        Ok(None)
    }

    fn enter(&mut self, name: &str) -> Result<OpenElement, Refusal> {
        Ok(match name {
            "p" => {
                if !std::mem::take(&mut self.is_joining) {
                    self.out.end_line()?;
                }
                let paragraph = Paragraph { style: self.styles.get(DEFAULT_STYLE), ..Paragraph::default() };
                OpenElement::Paragraph(std::mem::replace(&mut self.paragraph, paragraph))
            }
            "r" => {
                self.paragraph.run = self.paragraph.style;
                OpenElement::Run
            }
            // In equations, numerators, denominators and limits are separate words.
            "num" | "den" | "lim" | "txbxContent" | "txBody" | "footnote" | "endnote" => {
                self.out.end_line()?;
                OpenElement::Block
            }
            "tbl" => {
                self.out.end_line()?;
                OpenElement::Table
            }
            "tr" => {
                self.out.table_break(Break::Row)?;
                OpenElement::Other
            }
            "pPr" => OpenElement::Properties,
            "t" => OpenElement::Text,
            "instrText" => OpenElement::Instructions,
            "tc" => OpenElement::Cell,
            _ => OpenElement::Other,
        })
    }

    fn text(&mut self, text: &str) -> Result<(), Refusal> {
        match self.open.last() {
            Some(OpenElement::Text) => {
                if let Some(level @ 0..9) =
                    self.paragraph.style.outline_level.take_if(|_| !text.trim().is_empty())
                {
                    self.out.heading(Heading::new(usize::from(level) + 1, false));
                }
                self.out.push(&self.paragraph.run.apply(text))?;
            }
            Some(OpenElement::Instructions) => self.field.push(text),
            _ => {}
        }
        Ok(())
    }

    fn end(&mut self) -> Result<(), Refusal> {
        match self.open.pop() {
            Some(OpenElement::Paragraph(outer)) => {
                self.is_joining = std::mem::replace(&mut self.paragraph, outer).joins_next
            }
            Some(OpenElement::Block) => self.out.end_line()?,
            Some(OpenElement::Cell) => {
                self.out.span(std::mem::take(&mut self.merged));
                self.out.end_cell()?;
                self.out.end_line()?;
            }
            Some(OpenElement::Table) => self.out.table_break(Break::Table)?,
            _ => {}
        }
        Ok(())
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
