//! Turns XML elements into running text.
//!
//! Of a TEI `choice` it reads the editor's version, and of an `app` the first reading. It rejoins the words that the
//! printed source split at a line end, unless they have a hyphen elsewhere too.

use super::Document;
use super::dialect::{Dialect, Role};
use super::parser::{Element, Node, Parser};
use crate::input::decode::Decoded;
use crate::input::{Refusal, Remark};
use crate::readers::html;
use crate::readers::script::Script;
use crate::records::writer::TextWriter;
use crate::records::{Break, Layout, Name};
use base::headings::Heading;
use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::BTreeSet;

/// Receives the text, and the elements that break its lines.
pub trait Outline: Layout {
    fn enter(&mut self, _element: &Element) {}
    fn leave(&mut self) -> Result<(), Refusal> {
        Ok(())
    }
}

impl Outline for TextWriter<'_> {}

/// The separator before the next text. The greatest applies.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Gap {
    #[default]
    None,
    /// A space if letters would touch.
    Word,
    Space,
    /// A line end in the printed source, which may be within a hyphenated word.
    LineEnd,
    /// A line end within a word.
    Joined,
}

struct OpenElement {
    name: String,
    role: Role,
    script: Option<Script>,
    /// Whether one of its alternatives has been read.
    has_reading: bool,
    /// The source's version, in case a `choice` has no other.
    fallback: String,
}

impl OpenElement {
    fn new(name: String, role: Role, script: Option<Script>) -> OpenElement {
        OpenElement { name, role, script, has_reading: false, fallback: String::new() }
    }

    fn has_alternatives(&self) -> bool {
        matches!(&*self.name, "choice" | "app" | "rdggrp")
    }
}

struct Prose<'a> {
    dialect: Dialect,
    out: &'a mut dyn Outline,
    open: Vec<OpenElement>,
    /// The last text, held back since its final hyphen may have to be removed.
    last: String,
    gap: Gap,
    note: Option<Remark>,
    /// The annotation that takes the place of each word.
    attribute: Option<&'a Name>,
    sample: &'a [u8],
    /// The hyphenated words of the sample, in lower case.
    compounds: OnceCell<BTreeSet<String>>,
}

/// The value of a word's attribute.
pub fn annotation(element: &Element, attribute: &Name) -> Option<String> {
    let attributes = if element.name == "w" { element.attributes() } else { Vec::new() };
    element.attribute(attributes.into_iter().find(|(name, _)| attribute.is(name))?.0)
}

/// The attributes of a word that are worth counting, unlike those that identify it or place it on the page.
pub fn annotations(word: &Element) -> impl Iterator<Item = (&str, Cow<'_, str>)> {
    const OTHERS: [&str; 9] = ["id", "n", "join", "facs", "corresp", "rend", "rendition", "part", "xmlns"];
    word.attributes().into_iter().filter(|(name, _)| !name.contains(':') && !OTHERS.contains(name))
}

fn compounds(sample: &[u8]) -> BTreeSet<String> {
    let text = String::from_utf8_lossy(sample);
    let words =
        text.split(|letter: char| !letter.is_alphabetic() && letter != '-').filter(|word| word.contains('-'));
    let pairs = words.flat_map(|word| word.split('-').zip(word.split('-').skip(1)));
    pairs.map(|(first, second)| format!("{first}-{second}").to_lowercase()).collect()
}

pub fn read(
    Document { mut parser, root, dialect, sample, .. }: Document<'_>,
    attribute: Option<&Name>,
    out: &mut dyn Outline,
) -> Result<Option<Remark>, Refusal> {
    let note = (dialect == Dialect::Wiki).then_some(Remark::Markup { name: "wiki markup" });
    let open = vec![OpenElement::new(root.name, Role::Record, None)];
    let mut prose = Prose {
        dialect,
        out,
        open,
        last: String::new(),
        gap: Gap::None,
        note,
        attribute,
        sample,
        compounds: OnceCell::new(),
    };
    while let Some(node) = parser.next()? {
        match node {
            Node::Start(element) => prose.start(element, &mut parser)?,
            Node::End => prose.end()?,
            Node::Text(text) => prose.text(&text)?,
        }
    }
    prose.separate(Role::Line)?;
    Ok(prose.note)
}

impl Prose<'_> {
    fn start(&mut self, element: Element, parser: &mut Parser<'_>) -> Result<(), Refusal> {
        let (name, is_tei) = (&*element.name, self.dialect == Dialect::Tei);
        let parent = self.open.last().map_or("", |parent| &parent.name);
        let has = |attribute| element.attribute(attribute).is_some();
        let role = match name {
            "u" if is_tei || has("who") => Role::Record,
            "act" | "scene" | "div1" | "div2" | "div3" => Role::Line,
            "tspan" if has("y") || has("x") && has("dy") => Role::Word,
            "seg" if parent == "u" => Role::Line,
            // The parts of a contraction.
            "w" if parent == "w" => Role::Inline,
            _ => self.dialect.role(name, parent),
        };
        if role == Role::Hidden {
            return parser.skip();
        }
        if is_tei && let Some(parent) = self.open.last_mut().filter(|parent| parent.has_alternatives()) {
            if matches!(name, "orig" | "sic" | "abbr" | "am") {
                return parser.content().map(|text| parent.fallback = text);
            }
            if name == "note" || std::mem::replace(&mut parent.has_reading, true) {
                return parser.skip();
            }
        }
        self.separate(role)?;
        if self.is_division(name) {
            self.separate(Role::Line)?;
            let level = self.open.iter().filter(|outer| self.is_division(&outer.name)).count() + 1;
            let kind = element.attribute("type");
            self.out.heading(Heading::new(
                level,
                kind.as_deref().unwrap_or(name).eq_ignore_ascii_case("chapter"),
            ));
        }
        if let Some(value) = self.attribute.and_then(|attribute| annotation(&element, attribute)) {
            self.gap = Gap::Space;
            self.text(&value)?;
            self.gap = Gap::Word;
            return parser.skip();
        }
        match name {
            "lb" | "pb" | "cb" if element.attribute("break").as_deref() == Some("no") => {
                self.gap = Gap::Joined
            }
            "lb" | "pb" | "cb" => self.gap = self.gap.max(Gap::LineEnd),
            "sp" | "speech" if is_tei => self.note = Some(Remark::Play),
            // ALTO, the output of text recognition, has its words in attributes.
            "string" if has("CONTENT") && element.attribute("SUBS_TYPE").as_deref() != Some("HypPart2") => {
                self.gap = Gap::Space;
                self.text(
                    &element.attribute("SUBS_CONTENT").or(element.attribute("CONTENT")).unwrap_or_default(),
                )?;
            }
            "description" | "summary" | "content" | "encoded"
                if matches!(self.dialect, Dialect::Feed | Dialect::Evernote) =>
            {
                let page = parser.content()?;
                return html::lay_out(&mut Decoded::of_text(page.as_bytes()), self.out);
            }
            _ => {}
        }
        if matches!(role, Role::Line | Role::Record) {
            self.out.enter(&element);
        }
        let rendition = || element.attribute("rend").or(element.attribute("rendition"));
        let script = if name == "hi" {
            rendition().and_then(|own| Script::of(own.trim_start_matches('#')))
        } else {
            Script::of(name)
        };
        self.open.push(OpenElement::new(element.name, role, script));
        Ok(())
    }

    /// A division's first line stands for its heading, which it may lack.
    fn is_division(&self, name: &str) -> bool {
        match self.dialect {
            Dialect::Tei => matches!(name, "div" | "div1" | "div2" | "div3" | "back"),
            Dialect::FictionBook => name == "section",
            _ => matches!(name, "chapter" | "sec"),
        }
    }

    fn end(&mut self) -> Result<(), Refusal> {
        let Some(element) = self.open.pop() else { return Ok(()) };
        if !element.has_reading {
            self.text(&element.fallback)?;
        }
        self.separate(element.role)?;
        if matches!(element.role, Role::Line | Role::Record) { self.out.leave() } else { Ok(()) }
    }

    fn separate(&mut self, role: Role) -> Result<(), Refusal> {
        match role {
            Role::Hidden | Role::Inline => {}
            Role::Word => self.gap = self.gap.max(Gap::Word),
            Role::Line | Role::Record => {
                self.out.text(&std::mem::take(&mut self.last))?;
                self.out.end(if role == Role::Line { Break::Line } else { Break::Cell })?;
            }
        }
        Ok(())
    }

    fn text(&mut self, text: &str) -> Result<(), Refusal> {
        let (words, parent) = (text.trim_ascii(), self.open.last());
        let is_space = |letter: char| letter.is_ascii_whitespace();
        let is_indentation = self.dialect == Dialect::Tei
            && parent.is_some_and(|parent| parent.has_alternatives() || parent.name == "subst");
        if text.starts_with(is_space) && !is_indentation {
            self.gap = self.gap.max(Gap::Space);
        }
        if words.is_empty() {
            return Ok(());
        }
        let stem =
            self.last.strip_suffix(['-', '¬', '\u{AD}', '⸗']).filter(|stem| !stem.ends_with([' ', '-']));
        let is_compound = |stem: &str| {
            let is_end = |letter: char| !letter.is_alphabetic();
            let parts =
                [stem.rsplit(is_end).next(), words.split(is_end).next()].map(Option::unwrap_or_default);
            self.last.ends_with('-')
                && self
                    .compounds
                    .get_or_init(|| compounds(self.sample))
                    .contains(&parts.join("-").to_lowercase())
        };
        let (last, has_space) = match (self.gap, stem) {
            (Gap::Joined | Gap::LineEnd, Some(stem)) if is_compound(stem) => (&*self.last, false),
            (Gap::Joined, Some(stem)) => (stem, false),
            (Gap::LineEnd, Some(stem)) if words.starts_with(char::is_lowercase) => (stem, false),
            (Gap::None | Gap::Joined, _) => (&*self.last, false),
            (Gap::Word, _) => (
                &*self.last,
                words.starts_with(char::is_alphanumeric) && !self.last.ends_with(['\'', '’', '(', '-']),
            ),
            (Gap::Space | Gap::LineEnd, _) => (&*self.last, true),
        };
        self.out.text(last)?;
        if has_space {
            self.out.text(" ")?;
        }
        self.last.clear();
        self.last.push_str(&parent.and_then(|parent| parent.script).unwrap_or_default().apply(words));
        self.gap = if text.ends_with(is_space) { Gap::Space } else { Gap::None };
        Ok(())
    }
}
