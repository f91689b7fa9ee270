//! Finds the records in nested data, whether it is written as JSON, XML or Parquet.
//!
//! The members of an object, and of the objects in it, are the columns of one record: `post.text`. A list of objects is another table.

use super::{Name, Records};
use crate::input::Refusal;
use crate::records::messages as chats;
use base::limits;

/// What a value takes in memory besides its text.
const VALUE_BYTES: usize = 64;
/// A list is held up to this size, so that it can be compared with the record that it is in. The rest is read as a stream.
const LIST_BYTES_HELD: usize = 32 << 20;
/// A longer path loses its beginning.
const PATH_BYTES_MAX: usize = 400;
/// An object with this many objects in it is a table, whatever their keys are.
const KEYED_RECORDS_MIN: usize = 20;
const PROSE_KEYS: &str = "title subtitle headline heading subject summary abstract description body caption";
/// Under other keys. Names and dates have fewer.
const PROSE_WORDS_MIN: usize = 4;

pub type Members = Vec<(String, Value)>;

/// An XML element's own text is its member without a name.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Text(String),
    List(Vec<Value>),
    Object(Members),
}

impl Value {
    pub const EMPTY: Value = Value::Text(String::new());

    pub fn member(&self, key: &str) -> Option<&Value> {
        let Value::Object(members) = self else { return None };
        members.iter().find(|(own, _)| own == key).map(|(_, value)| value)
    }

    pub fn as_str(&self) -> Option<&str> {
        if let Value::Text(text) = self { Some(text) } else { None }
    }

    fn is_container(&self) -> bool {
        self.as_str().is_none()
    }

    /// All the text in it. A message that consists of parts also names their types, which nobody has written.
    fn into_text(self) -> String {
        let values = match self {
            Value::Text(text) => return text,
            Value::List(values) => values,
            Value::Object(mut members) => {
                let is_text =
                    |key: &str| matches!(key, "" | "text" | "content" | "parts" | "value" | "rendered");
                if members.iter().any(|(key, _)| is_text(key)) {
                    // An XML element, a field of WordPress, or a part of a message.
                    let is_wrapper = members
                        .iter()
                        .any(|(key, _)| matches!(key.as_str(), "" | "rendered" | "role" | "type"));
                    members.retain(|(key, value)| is_text(key) || !is_wrapper && is_prose(key, value));
                } else if members.iter().any(|(key, _)| key == "type") {
                    // Not the address or the bytes of a picture.
                    let is_label =
                        |key: &str| ["type", "url", "id", "data"].iter().any(|end| key.ends_with(end));
                    members.retain(|(key, value)| !is_label(key) && !value.is_container());
                }
                members.into_iter().map(|(_, value)| value).collect()
            }
        };
        let texts = values.into_iter().map(Value::into_text).filter(|text| !text.is_empty());
        texts.collect::<Vec<_>>().join("\n")
    }

    /// Appends all the values in it, in the order of their keys. Returns whether they fit into a field.
    fn join_into(&self, field: &mut String) -> bool {
        match self {
            Value::Text(text) if field.len() + text.len() > limits::FIELD_VALUE_BYTES_MAX => false,
            Value::Text(text) => {
                field.extend([text, " "]);
                true
            }
            Value::List(items) => items.iter().all(|item| item.join_into(field)),
            Value::Object(members) => {
                let mut sorted = Vec::from_iter(members);
                sorted.sort_by_key(|(key, _)| key);
                sorted.iter().all(|(_, value)| value.join_into(field))
            }
        }
    }
}

/// Whether a member next to an object's text was written by its author, unlike a language code, a date or a position.
fn is_prose(key: &str, value: &Value) -> bool {
    let words = value.as_str().unwrap_or_default().split_whitespace();
    let mut words = words.filter(|word| word.starts_with(char::is_alphabetic));
    PROSE_KEYS.split(' ').any(|known| known.eq_ignore_ascii_case(key))
        || words.nth(PROSE_WORDS_MIN - 1).is_some()
}

/// Whether a list is one message in parts, such as `{"type": "text", "text": "Hi"}`.
fn are_parts(items: &[Value]) -> bool {
    let is_part = |item: &Value| matches!(item, Value::Object(members) if members.len() == 2 && item.member("type").is_some());
    items.iter().all(is_part) && items.iter().any(|item| item.member("text").is_some())
}

/// An object as columns and the tables in it, by their paths from that object.
#[derive(Default)]
struct Flat {
    names: Vec<String>,
    cells: Vec<String>,
    selected: Vec<usize>,
    tables: Vec<(String, Vec<Value>)>,
    /// The objects and lists in it, each with its values joined.
    parents: Vec<(String, String)>,
}

pub struct Tree<'a, 'b> {
    pub records: &'a mut Records<'b>,
    /// The memory of the values that are held.
    pub bytes: usize,
    /// The key that a column's number stands for.
    numbered: Option<Name>,
    pub count: usize,
    /// Whether the current table's records are lists.
    has_rows: bool,
}

impl<'a, 'b> Tree<'a, 'b> {
    pub fn new(records: &'a mut Records<'b>) -> Self {
        Tree { records, bytes: 0, numbered: None, count: 0, has_rows: false }
    }

    /// Whether the next record means the same without those before it.
    pub fn is_independent(&self) -> bool {
        !self.has_rows && self.records.wanted.is_some_and(|wanted| wanted.index().is_none())
    }

    /// Accounts for a value with this much text.
    pub fn charge(&mut self, bytes: usize) -> Result<(), Refusal> {
        self.bytes += bytes + VALUE_BYTES;
        self.check()
    }

    pub fn check(&mut self) -> Result<(), Refusal> {
        if self.records.hold(self.bytes) {
            return Ok(());
        }
        Err(Refusal::TooLarge {
            what: "record",
            max: format!("{} MB of memory", limits::FILE_BYTES_MAX >> 20),
        })
    }

    /// Whether to pass on the items of the list at `path` at once. It began when `start` bytes were held.
    pub fn is_too_long(&self, path: &str, start: usize) -> bool {
        self.bytes - start > LIST_BYTES_HELD && !self.wants(path)
    }

    pub fn wants(&self, path: &str) -> bool {
        self.numbered.as_ref().or(self.records.wanted).is_some_and(|wanted| wanted.ends(path))
    }

    pub fn join(path: &str, key: &str) -> String {
        let key = super::name::shortened(key);
        let path = &path[path.ceil_char_boundary(path.len().saturating_sub(PATH_BYTES_MAX))..];
        [path, if path.is_empty() || key.is_empty() { "" } else { "." }, key].concat()
    }

    /// Passes on the records in a value.
    pub fn take(&mut self, path: &str, value: Value) -> Result<(), Refusal> {
        match value {
            Value::Object(members) if self.is_keyed_table(&members) => {
                members.into_iter().try_for_each(|(_, record)| self.take(path, record))
            }
            Value::Object(members) => self.object(path, members),
            Value::List(items) if items.iter().any(Value::is_container) => {
                items.into_iter().try_for_each(|item| self.take(path, item))
            }
            Value::List(cells) => self.row(cells.into_iter().map(Value::into_text).collect()),
            Value::Text(text) if path.is_empty() => self.row(vec![text]),
            Value::Text(_) => Ok(()),
        }
    }

    /// A record without keys. A row that has the wanted name is the header of those that follow.
    fn row(&mut self, cells: Vec<String>) -> Result<(), Refusal> {
        let by_name = self.records.wanted.filter(|wanted| wanted.index().is_none());
        if let Some(wanted) = by_name.filter(|_| !self.has_rows) {
            self.has_rows = cells.iter().any(|cell| wanted.is(cell)) && self.records.columns(&cells, &[]);
            return Ok(());
        }
        if self.numbered.is_some() || cells.len() > limits::SHEET_COLUMNS_MAX {
            return Ok(());
        }
        if by_name.is_none() && (!self.has_rows || cells.len() > self.records.names.len()) {
            self.has_rows = true;
            self.records.columns(&vec![""; cells.len()], &[]);
        }
        self.count += 1;
        self.records.record(self.count, &cells)
    }

    fn object(&mut self, path: &str, mut members: Members) -> Result<(), Refusal> {
        if let Some(at) = self.records.wanted.and_then(Name::index).filter(|_| self.count == 0) {
            self.numbered = members.get(at).map(|(key, _)| Name::new(key));
        }
        chats::adapt(&mut members, |key| self.wants(&Tree::join(path, key)));
        let mut flat = Flat::default();
        self.flatten(path, "", members, &mut flat)?;
        let Flat { mut names, cells, mut selected, tables, parents } = flat;
        // Of `text` and `retweeted_status.text`, only the first is this record's.
        let depth = |at: &usize| names[*at].matches('.').count();
        let least = selected.iter().map(depth).min();
        selected.retain(|at| Some(depth(at)) == least);
        if let Some(wanted) = self.numbered.as_ref().or(self.records.wanted) {
            wanted.prefer_exact(&names, &mut selected);
        }
        selected.iter().for_each(|at| self.records.has_read(&Tree::join(path, &names[*at])));
        let text = selected.first().map(|at| cells[*at].as_str());
        let mut siblings = Vec::new();
        if let [at] = selected[..] {
            siblings = siblings_of(&names[at], parents);
            shorten_siblings(&mut names, at);
        }
        if !names.is_empty() {
            let records = &mut *self.records;
            if self.has_rows
                || names != records.names
                || selected != records.selected
                || path != records.table
            {
                path.clone_into(&mut records.table);
                records.select(names, &[], selected);
                self.has_rows = false;
            }
            self.count += usize::from(records.is_wanted());
            records.nested_record(self.count, &cells, &siblings)?;
        }
        for (name, items) in tables {
            let path = Tree::join(path, &name);
            if !text.is_some_and(|text| self.repeats(text, &path, &items)) {
                items.into_iter().try_for_each(|item| self.take(&path, item))?;
            }
        }
        Ok(())
    }

    fn flatten(&self, path: &str, prefix: &str, members: Members, flat: &mut Flat) -> Result<(), Refusal> {
        for (key, value) in members {
            if flat.names.len() + flat.tables.len() >= limits::SHEET_COLUMNS_MAX {
                return Err(Refusal::TooLarge {
                    what: "record",
                    max: format!("{} columns", limits::SHEET_COLUMNS_MAX),
                });
            }
            // The text of a repeated element is named after it.
            let name = match Tree::join(prefix, &key) {
                name if name.is_empty() => path.rsplit('.').next().unwrap_or_default().to_owned(),
                name => name,
            };
            let is_wanted = self.wants(&Tree::join(path, &Tree::join(prefix, &key)));
            let is_element = |value: &Value| value.member("").is_some();
            if value.is_container() && !is_wanted && self.records.out.has_fields() {
                let mut joined = String::new();
                if value.join_into(&mut joined) {
                    flat.parents.push((name.clone(), joined));
                }
            }

            match value {
                Value::Object(members) if !is_wanted && self.is_keyed_table(&members) => {
                    flat.tables.push((name, members.into_iter().map(|(_, record)| record).collect()));
                }
                Value::Object(members) if !is_wanted || members.iter().any(|(key, _)| key.is_empty()) => {
                    self.flatten(path, &name, members, flat)?;
                }
                Value::List(items)
                    if items.iter().any(if is_wanted { is_element } else { Value::is_container })
                        && !(self.records.wanted.is_none() && are_parts(&items)) =>
                {
                    flat.tables.push((name, items));
                }
                value => {
                    flat.selected.extend(is_wanted.then_some(flat.names.len()));
                    flat.names.push(name);
                    flat.cells.push(value.into_text());
                }
            }
        }
        Ok(())
    }

    /// Whether an object maps ids to records. A key that the user names is no id.
    fn is_keyed_table(&self, members: &Members) -> bool {
        let is_id = |key: &str| {
            (key.contains(|letter: char| letter.is_ascii_digit()) || members.len() >= KEYED_RECORDS_MIN)
                && !self.records.wanted.is_some_and(|wanted| wanted.index().is_none() && wanted.passes(key))
        };
        members.len() > 1
            && members.iter().all(|(key, value)| matches!(value, Value::Object(_)) && is_id(key))
    }

    /// Whether the items only divide a record's text, as the segments of a transcript do. A single reply may quote most of it.
    fn repeats(&self, text: &str, path: &str, items: &[Value]) -> bool {
        let (mut rest, mut found) = (text, 0);
        for item in items {
            let Value::Object(members) = item else { return false };
            let part = members.iter().find(|(key, _)| self.wants(&Tree::join(path, key)));
            let part = part.and_then(|(_, part)| part.as_str()).unwrap_or_default().trim();
            let has_position = members
                .iter()
                .any(|(key, _)| ["start", "begin", "offset"].iter().any(|it| key.starts_with(it)));
            match rest.split_once(part).filter(|_| has_position || items.len() > 1) {
                Some((_, after)) => (rest, found) = (after, found + part.len()),
                None => return false,
            }
        }
        found * 2 > text.len()
    }
}

/// The members of the object that contains `column`, named by their keys alone.
fn siblings_of(column: &str, members: Vec<(String, String)>) -> Vec<(String, String)> {
    let prefix = column.rfind('.').map_or("", |end| &column[..=end]);
    let sibling = |(path, value): (String, String)| {
        let key = path.strip_prefix(prefix).filter(|key| !key.contains('.'))?;
        Some((key.to_owned(), value))
    };
    members.into_iter().filter_map(sibling).collect()
}

/// Names the columns beside `tweet.text` without `tweet.`.
fn shorten_siblings(names: &mut [String], selected: usize) {
    let Some(end) = names[selected].rfind('.') else { return };
    let prefix = names[selected][..=end].to_owned();
    names
        .iter_mut()
        .filter(|name| name.starts_with(&prefix))
        .for_each(|name| drop(name.drain(..prefix.len())));
}
