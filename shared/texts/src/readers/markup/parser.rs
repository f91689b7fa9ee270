//! A pull parser for XML files of any size.
//!
//! Unlike the parts of office documents, these files use HTML's entities and declare their own. Declared entities are short
//! and count against the decompression budget. External ones are never loaded.

use crate::input::Refusal;
use crate::input::characters::resolve_entity;
use crate::input::unpack::Budget;
use crate::readers::xml;
use base::limits;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::{BufReader, Read, Take};

const WHAT: &str = "XML file";

pub enum Node {
    Start(Element),
    End,
    Text(String),
}

pub struct Element {
    /// In lower case, without a prefix.
    pub name: String,
    tag: BytesStart<'static>,
}

impl Element {
    /// The size of the start tag.
    pub fn bytes(&self) -> usize {
        self.tag.len() + "<>".len()
    }

    /// Names and values as they are written.
    pub fn attributes(&self) -> Vec<(&str, Cow<'_, str>)> {
        let mut attributes = self.tag.attributes();
        attributes
            .with_checks(false)
            .flatten()
            .take(limits::HTML_ATTRIBUTES_MAX)
            .map(|own| (own.key.into_inner(), own.value))
            .collect()
    }

    pub fn attribute(&self, name: &str) -> Option<String> {
        let mut attributes = self.tag.attributes();
        let own =
            attributes.with_checks(false).flatten().find(|own| own.key.local_name().into_inner() == name)?;
        Some(unescape(&own.value).as_deref().unwrap_or(&own.value).to_owned())
    }
}

pub struct Parser<'a> {
    reader: quick_xml::Reader<Take<BufReader<Box<dyn Read + 'a>>>>,
    buffer: Vec<u8>,
    pub depth: usize,
    entities: BTreeMap<String, String>,
    budget: Budget,
}

pub fn damaged(why: impl ToString) -> Refusal {
    Refusal::damaged(WHAT, why)
}

impl<'a> Parser<'a> {
    pub fn new(text: Box<dyn Read + 'a>, budget: Budget) -> Parser<'a> {
        let mut reader = quick_xml::Reader::from_reader(BufReader::new(text).take(0));
        reader.config_mut().allow_dangling_amp = true;
        reader.config_mut().expand_empty_elements = true;
        Parser { reader, buffer: Vec::new(), depth: 0, entities: BTreeMap::new(), budget }
    }

    pub fn budget(&self) -> Budget {
        self.budget.clone()
    }

    pub fn next(&mut self) -> Result<Option<Node>, Refusal> {
        loop {
            let event = xml::next_event(
                WHAT,
                &mut self.reader,
                &mut self.buffer,
                self.depth,
                limits::TEXT_RECORD_BYTES_MAX as u64,
            )?;
            return Ok(Some(match event {
                Event::Start(tag) => {
                    self.depth += 1;
                    Node::Start(Element {
                        name: tag.local_name().into_inner().to_ascii_lowercase(),
                        tag: tag.into_owned(),
                    })
                }
                Event::End(_) => {
                    self.depth = self.depth.saturating_sub(1);
                    Node::End
                }
                Event::Text(text) => Node::Text(text.xml10_content().into_owned()),
                Event::CData(text) => Node::Text(text.xml10_content().into_owned()),
                Event::GeneralRef(name) => {
                    let text = resolve(&self.entities, &name.xml10_content());
                    self.budget.charge(text.len())?;
                    Node::Text(text)
                }
                Event::DocType(doctype) => {
                    declare(&mut self.entities, &doctype)?;
                    continue;
                }
                Event::Eof => return Ok(None),
                _ => continue,
            }));
        }
    }

    /// Reads to the end of the element that has just started, and passes each node in it to `visit`.
    pub fn children(&mut self, mut visit: impl FnMut(Node) -> Result<(), Refusal>) -> Result<(), Refusal> {
        let depth = self.depth;
        while let Some(node) = self.next()?
            && self.depth >= depth
        {
            visit(node)?;
        }
        Ok(())
    }

    pub fn skip(&mut self) -> Result<(), Refusal> {
        self.children(|_| Ok(()))
    }

    /// Returns the text of the element that has just started, with the line breaks of `br` and `p` only.
    pub fn content(&mut self) -> Result<String, Refusal> {
        let mut content = String::new();
        self.children(|node| {
            match node {
                Node::Text(text) => content.push_str(&text.replace('\n', " ")),
                Node::Start(element) if matches!(&*element.name, "br" | "p") => content.push('\n'),
                _ => {}
            }
            if content.len() > limits::TEXT_RECORD_BYTES_MAX {
                Err(crate::input::refusal::record_too_large("XML element"))
            } else {
                Ok(())
            }
        })?;
        Ok(content)
    }
}

fn resolve(entities: &BTreeMap<String, String>, name: &str) -> String {
    let standard = || resolve_entity(&format!("{name};")).unwrap_or(char::REPLACEMENT_CHARACTER).to_string();
    entities.get(name).cloned().unwrap_or_else(standard)
}

fn declare(entities: &mut BTreeMap<String, String>, doctype: &str) -> Result<(), Refusal> {
    for declaration in doctype.split("<!ENTITY").skip(1) {
        let (name, rest) = declaration.trim_start().split_once(char::is_whitespace).unwrap_or_default();
        let quoted = |quote| rest.trim_start().strip_prefix(quote)?.split(quote).next();
        let Some(value) = quoted('"').or(quoted('\'')) else { continue };
        let untagged: String = value.split('>').filter_map(|part| part.split('<').next()).collect();
        let mut text = String::new();
        for (at, part) in untagged.split('&').enumerate() {
            match part.split_once(';').filter(|_| at > 0) {
                Some((inner, rest)) => text.extend([&resolve(entities, inner), rest]),
                None => text.push_str(part),
            }
            if text.len() > limits::XML_ENTITY_BYTES_MAX || entities.len() == limits::XML_ENTITIES_MAX {
                let max = format!(
                    "{} entities of {} bytes each",
                    limits::XML_ENTITIES_MAX,
                    limits::XML_ENTITY_BYTES_MAX
                );
                return Err(Refusal::TooLarge { what: WHAT, max });
            }
        }
        entities.insert(name.to_owned(), text);
    }
    Ok(())
}
