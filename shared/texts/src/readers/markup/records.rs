//! Reads the elements of any vocabulary as records. Attributes and child elements are columns, and repeated elements are tables.

use super::dialect::{Dialect, Role};
use super::parser::{Element, Node, Parser};
use crate::input::{Refusal, Remark};
use crate::records::preview::{Column, Table};
use crate::records::{Members, Records, Tree, Value};
use quick_xml::escape::unescape;
use std::collections::BTreeMap;

struct Builder<'a, 'b, 'c> {
    parser: &'a mut Parser<'c>,
    tree: Tree<'a, 'b>,
    is_sample: bool,
    /// All character data of the open elements. An element with mixed content is its part of this.
    text: String,
    /// The number of elements so far that are the wanted column.
    found: usize,
}

/// A sample may end anywhere, and has the records up to there.
pub fn read(
    root: &Element,
    parser: &mut Parser<'_>,
    is_sample: bool,
    records: &mut Records<'_>,
) -> Result<(), Refusal> {
    let mut builder = Builder { parser, tree: Tree::new(records), is_sample, text: String::new(), found: 0 };
    let root = builder.element(root, "")?;
    if root.as_str().is_some() { Ok(()) } else { builder.tree.take("", root) }
}

impl Builder<'_, '_, '_> {
    /// The parser limits the depth.
    fn element(&mut self, element: &Element, path: &str) -> Result<Value, Refusal> {
        let (start, held, found) = (self.text.len(), self.tree.bytes, self.found);
        let (mut children, mut positions, mut has_text) = (Members::new(), BTreeMap::new(), false);
        let is_wanted = self.tree.wants(path);
        loop {
            let child = match self.parser.next() {
                Ok(Some(Node::Start(child))) => child,
                Ok(Some(Node::Text(text))) => {
                    has_text |= !text.trim_ascii().is_empty();
                    self.tree.charge(2 * text.len())?;
                    self.text.push_str(&text);
                    continue;
                }
                Err(refusal) if !self.is_sample => return Err(refusal),
                Ok(Some(Node::End) | None) | Err(_) => break,
            };
            let gap = match Dialect::Other.role(&child.name, "") {
                Role::Inline => "",
                Role::Word => " ",
                Role::Hidden | Role::Line | Role::Record => "\n",
            };
            self.text.push_str(gap);
            let value = self.element(&child, &Tree::join(path, &child.name))?;
            self.text.push_str(gap);
            add(&mut children, &mut positions, child.name, value);
            if !has_text && self.tree.is_too_long(path, held) {
                self.tree.take(path, Value::Object(std::mem::take(&mut children)))?;
                positions.clear();
                self.text.truncate(start);
                self.tree.bytes = held;
            }
        }
        let mut members = attributes(element);
        self.found += usize::from(is_wanted || members.iter().any(|(name, _)| self.tree.wants(name)));
        self.tree.charge(2 * element.bytes() + members.len() * size_of::<(String, Value)>())?;
        if has_text || is_wanted || children.is_empty() && members.is_empty() {
            let text = self.text[start..].trim();
            // Each level of mixed content copies the text again.
            self.tree.charge(if children.is_empty() { 0 } else { text.len() })?;
            if is_wanted || self.found == found {
                children.clear();
            }
            if members.is_empty() && children.is_empty() {
                return Ok(Value::Text(text.to_owned()));
            }
            members.insert(0, (String::new(), Value::Text(text.to_owned())));
        }
        members.append(&mut children);
        Ok(Value::Object(members))
    }
}

fn attributes(element: &Element) -> Members {
    let own = element
        .attributes()
        .into_iter()
        .filter(|(name, _)| !name.starts_with("xmlns") && !name.starts_with("xsi:"));
    own.map(|(name, value)| {
        let value = unescape(&value).as_deref().unwrap_or(&value).to_owned();
        (name.rsplit(':').next().unwrap_or(name).to_owned(), Value::Text(value))
    })
    .collect()
}

/// Elements with the same name become a list of objects.
fn add(children: &mut Members, positions: &mut BTreeMap<String, usize>, name: String, value: Value) {
    let as_object = |value: Value| {
        if value.as_str().is_some() { Value::Object(vec![(String::new(), value)]) } else { value }
    };
    let Some(at) = positions.get(&name) else {
        positions.insert(name.clone(), children.len());
        return children.push((name, value));
    };
    match &mut children[*at].1 {
        Value::List(items) => items.push(as_object(value)),
        first => {
            *first = Value::List(vec![as_object(std::mem::replace(first, Value::EMPTY)), as_object(value)])
        }
    }
}

/// The warnings for a file whose main table is this, unless it looks like the paragraphs or sections of a document.
pub fn table_notes(table: &Table) -> Option<Vec<Remark>> {
    let is_usual = |column: &&Column| column.filled * 2 >= table.records;
    let is_paragraph = table.name.ends_with(&table.columns.get(table.text_column?)?.name);
    let is_records = table.records > 1
        && table.name.matches('.').count() < 2
        && table.columns.iter().filter(is_usual).count() > 1;
    let names: Vec<String> = table.columns.iter().map(|column| column.name.clone()).collect();
    (is_records && !is_paragraph).then(|| crate::records::table_notes(&names))
}
