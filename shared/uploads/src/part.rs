//! Where a text is in its file.

use base::ids::Hash;
use catalogue::{Container, file_in_download};
use node::state_machine::TextFields;
use rows::labels::Label;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use texts::Extraction;

/// A text or a table of a file, as far as it is known when its reader begins it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Part {
    pub name: String,
    pub container: Container,
    /// How many earlier texts of the file have its name.
    pub namesakes: usize,
    /// The label of its table, if it is a whole column.
    pub table: Option<Box<Label>>,
    /// The fields that the client reads from its name and its folders.
    pub path_fields: TextFields,
    /// About how large it is, if the client knows that.
    pub bytes: Option<u64>,
}

impl Part {
    /// Describes a file's only text.
    pub fn whole(name: String) -> Part {
        Part {
            name,
            container: Container::None,
            namesakes: 0,
            table: None,
            path_fields: TextFields::new(),
            bytes: None,
        }
    }

    /// Whether it is inside the file, rather than the file itself.
    pub fn is_inner(&self) -> bool {
        self.container != Container::None
    }

    /// Adds its own name to the `enclosing` members, since a single message or table can be refused too.
    pub fn members(&self, mut enclosing: Vec<String>) -> Vec<String> {
        if self.is_inner() && !enclosing.contains(&self.name) {
            enclosing.push(self.name.clone());
        }
        enclosing
    }

    /// The digest of its place, given that of its file's path.
    pub(crate) fn source_in(&self, file: Hash) -> Hash {
        match self.container {
            Container::None => file,
            Container::Archive => Hash::of(format!("{file} {} {}", self.namesakes, self.name).as_bytes()),
            Container::Download => file_in_download(&self.name, self.namesakes),
        }
    }
}

/// Numbers and labels the texts of one file.
pub struct Parts {
    /// Set if a whole column is read as one text.
    column: Option<Label>,
    /// How many texts have had each name.
    names: BTreeMap<String, usize>,
}

impl Parts {
    pub fn of(file: &str, extraction: &Extraction) -> Parts {
        let column = extraction.options.column.as_ref().filter(|column| !column.by_row);
        let column = column.map(|column| Label::new(file, extraction.sheet.as_deref(), &column.name));
        Parts { column, names: BTreeMap::new() }
    }

    /// Takes what [`TextSink::begin`](texts::TextSink::begin) says of the next text.
    pub fn begin(&mut self, name: String, container: texts::Container) -> Part {
        let container = match container {
            texts::Container::None => Container::None,
            texts::Container::Archive => Container::Archive,
            texts::Container::Download => Container::Download,
        };

        let seen = self.names.entry(name.clone()).or_default();
        let namesakes = *seen;
        *seen += 1;

        let table = self.column.as_ref().map(|column| Box::new(column.after(namesakes)));
        Part { container, namesakes, table, ..Part::whole(name) }
    }
}
