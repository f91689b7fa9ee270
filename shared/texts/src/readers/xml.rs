//! Streaming XML traversal for document formats.
//!
//! A document can have any size, but its depth and the size of each node are limited. Nothing recurses, and entity
//! declarations are rejected, which rules out entity expansion attacks ("billion laughs").

use crate::input::Refusal;
use crate::input::characters::resolve_entity;
use crate::input::decode::Decoded;
use crate::input::refusal::unwrapped;
use crate::input::unpack::check_size;
use crate::readers::html;
use crate::readers::script::Script;
use crate::records::writer::TextWriter;
use crate::records::{Break, Down, Layout as _, Span};
use base::headings::Heading;
use base::limits;
use quick_xml::Reader;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};
use std::borrow::Cow;
use std::io::{self, BufRead, BufReader, Read, Take};
use std::sync::Arc;

/// How an element contributes to the visible text.
pub enum Role {
    /// Its character data is text, in this vertical position.
    Text(Script),
    /// Like `Text`, on a line of its own.
    Paragraph,
    /// A paragraph that is a heading of this level.
    Heading(usize),
    /// A container: its child elements are visited, and character data between them is ignored.
    Container,
    /// Like `Container`, on a line of its own.
    Block,
    /// Its character data is text if its parent's is.
    Inline,
    /// It is skipped with all its descendants.
    Hidden,
    /// It is replaced by this text.
    Replace(Cow<'static, str>),
    /// Like `Block`, followed by a record boundary. It is merged over this many rows.
    Cell { rows: usize },
    /// A table or a row, which is otherwise like `Inline`.
    Part(Break),
}

/// A start tag. Names are matched without their namespace prefix, which each program is free to choose.
pub struct Element<'a>(&'a BytesStart<'a>);

impl Element<'_> {
    pub fn name(&self) -> &str {
        self.0.local_name().into_inner()
    }

    /// Distinguishes elements that share a local name, such as `text:title` and `svg:title`.
    pub fn has_prefix(&self, prefix: &str) -> bool {
        self.0.name().prefix().is_some_and(|own| own.into_inner() == prefix)
    }

    /// Returns the unescaped value of the attribute with this local name.
    pub fn attribute(&self, name: &str) -> Option<Cow<'_, str>> {
        let attribute = self
            .0
            .attributes()
            .with_checks(false)
            .flatten()
            .find(|attribute| attribute.key.local_name().into_inner() == name)?;
        Some(match attribute.value {
            Cow::Borrowed(value) => unescape(value).unwrap_or(Cow::Borrowed(value)),
            Cow::Owned(value) => unescape(&value).map(Cow::into_owned).unwrap_or(value).into(),
        })
    }
}

/// An entry in the stack of open elements.
struct OpenElement {
    has_text: bool,
    ends_line: bool,
    /// The part of a table that it is.
    part: Option<Break>,
    script: Script,
}

/// Writes a document's text, classifying each element with `role`. `what` names the format in errors.
pub fn read(
    what: &'static str,
    source: impl Read,
    out: &mut TextWriter<'_>,
    mut role: impl FnMut(&Element<'_>) -> Role,
) -> Result<(), Refusal> {
    let mut open: Vec<OpenElement> = Vec::new();
    // A line break waits for the next text, because a record boundary may have to precede it.
    let mut needs_break = false;
    let mut heading = None;
    for_each(what, source, |event| {
        let (is_in_text, script) =
            open.last().map(|parent| (parent.has_text, parent.script)).unwrap_or_default();
        let mut push = |text: &str| {
            if std::mem::take(&mut needs_break) {
                out.end_line()?;
            }
            if let Some(level) = heading.take_if(|_| !text.trim().is_empty()) {
                out.heading(Heading::new(level, false));
            }
            out.push(&script.apply(text))
        };
        match event {
            XmlEvent::Begin(element) => {
                let role = role(element);
                let (has_text, ends_line, script) = match &role {
                    Role::Text(script) => (true, false, *script),
                    Role::Paragraph | Role::Heading(_) => (true, true, Script::Baseline),
                    Role::Container => (false, false, script),
                    Role::Block | Role::Cell { .. } => (false, true, Script::Baseline),
                    Role::Inline | Role::Part(_) => (is_in_text, false, script),
                    Role::Hidden => return Ok(false),
                    Role::Replace(text) => {
                        push(text)?;
                        return Ok(false);
                    }
                };
                // Paragraphs can nest, as footnotes do, so break the line at the start too.
                needs_break |= ends_line;
                if ends_line {
                    heading = if let Role::Heading(level) = role { Some(level) } else { None };
                }
                let part = match role {
                    Role::Cell { rows } => {
                        if rows > 1 {
                            out.span(Span { columns: 1, down: Down::Written(rows) });
                        }
                        Some(Break::Cell)
                    }
                    Role::Part(part) => out.table_break(part).map(|()| Some(part))?,
                    _ => None,
                };
                open.push(OpenElement { has_text, ends_line, part, script });
            }
            XmlEvent::End => {
                let Some(element) = open.pop() else { return Ok(true) };
                needs_break |= element.ends_line;
                match element.part {
                    Some(Break::Cell) => out.end_cell()?,
                    Some(part) => out.table_break(part)?,
                    None => {}
                }
            }
            XmlEvent::Text(text) if is_in_text => push(text)?,
            XmlEvent::Text(_) => {}
        }
        Ok(true)
    })?;
    Ok(out.end_line()?)
}

/// Transcodes a part to UTF-8, taking its encoding declaration into account.
pub fn decoded<R: Read>(part: R) -> io::Result<Decoded<'static, BufReader<R>>> {
    let mut part = BufReader::new(part);
    let declared = html::declared_encoding(part.fill_buf()?);
    Ok(Decoded::new(part, None, declared))
}

pub enum XmlEvent<'a> {
    Begin(&'a Element<'a>),
    End,
    Text(&'a str),
}

/// Calls `visit` for each event. If it returns `false` for a start tag, that element's content and end tag are skipped.
pub fn for_each(
    what: &'static str,
    source: impl Read,
    mut visit: impl FnMut(XmlEvent<'_>) -> Result<bool, Refusal>,
) -> Result<(), Refusal> {
    let mut reader = Reader::from_reader(BufReader::new(decoded(source)?).take(0));
    reader.config_mut().allow_dangling_amp = true;
    let (mut buffer, mut depth, mut hidden_from) = (Vec::new(), 0usize, None::<usize>);
    loop {
        match next_event(what, &mut reader, &mut buffer, depth, limits::XML_BYTES_MAX)? {
            Event::Eof => return Ok(()),
            Event::Start(start) => {
                depth += 1;
                if hidden_from.is_none() && !visit(XmlEvent::Begin(&Element(&start)))? {
                    hidden_from = Some(depth);
                }
            }
            Event::Empty(start) if hidden_from.is_none() => {
                let is_wanted = visit(XmlEvent::Begin(&Element(&start)))?;
                if is_wanted {
                    visit(XmlEvent::End)?;
                }
            }
            Event::End(_) => {
                match hidden_from {
                    None => drop(visit(XmlEvent::End)?),
                    Some(from) if from == depth => hidden_from = None,
                    Some(_) => {}
                }
                depth = depth.saturating_sub(1);
            }
            Event::DocType(declaration) if declaration.contains("<!ENTITY") => {
                return Err(Refusal::damaged(what, "it defines entities, which are not allowed"));
            }
            _ if hidden_from.is_some() => {}
            Event::Text(text) => drop(visit(XmlEvent::Text(&text.xml10_content()))?),
            Event::CData(text) => drop(visit(XmlEvent::Text(&text.xml10_content()))?),
            Event::GeneralRef(reference) => {
                let letter = resolve_entity(&format!("{};", reference.xml10_content()));
                let letter = letter.unwrap_or(char::REPLACEMENT_CHARACTER);
                visit(XmlEvent::Text(letter.encode_utf8(&mut [0; 4])))?;
            }
            _ => {}
        }
    }
}

/// Reads one event of up to `bytes_max`, and checks it against the limits. `depth` is the number of open elements.
pub fn next_event<'a>(
    what: &'static str,
    reader: &mut Reader<Take<impl BufRead>>,
    buffer: &'a mut Vec<u8>,
    depth: usize,
    bytes_max: u64,
) -> Result<Event<'a>, Refusal> {
    buffer.clear();
    reader.get_mut().set_limit(bytes_max + 1);
    let event = reader.read_event_into(buffer);
    check_size("XML tag or text node", (bytes_max + 1 - reader.get_ref().limit()) as usize, bytes_max)?;
    let why = match event {
        Ok(Event::Eof) if depth > 0 => "a part of it is truncated",
        Ok(Event::Start(_)) if depth >= limits::XML_DEPTH_MAX => "its elements are nested too deeply",
        // The parser keeps the names of all open elements.
        Ok(Event::Start(start)) if start.name().into_inner().len() > limits::XML_NAME_BYTES_MAX => {
            "the name of an element is too long"
        }
        Ok(event) => return Ok(event),
        Err(quick_xml::Error::Io(error)) => {
            return Err(unwrapped(Arc::try_unwrap(error).unwrap_or_else(io::Error::other)));
        }
        Err(error) => return Err(Refusal::damaged(what, error)),
    };
    Err(Refusal::damaged(what, why))
}
