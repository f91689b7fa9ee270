//! A room as something that a [selection](corpus::selection::select) is made from.

use crate::Catalogue;
use crate::chosen::{no_field, no_text};
use base::ids::DocumentId;
use corpus::Error;
use corpus::selection::{Entry, Inventory, Member, Named, Names, Purpose};
use corpus::storage::RowList;
use node::state_machine::Document;

/// Looks up these texts by their names.
pub fn names_of<'a>(texts: impl IntoIterator<Item = &'a Document>) -> Names<'a, &'a Document> {
    let named = texts.into_iter().map(|text| Named { name: &text.name, path: None, value: text });
    Names::new(named, |one: &Document, other: &Document| one.blocks == other.blocks)
}

impl Catalogue {
    /// A text, a row or a table.
    pub(crate) fn document_of(&self, member: Member) -> Document {
        match member {
            Member::Text(text) => self.texts[text].clone(),
            Member::Row(slot) => self.tables.document(slot),
            Member::Table(table) => self.table_at(table).clone(),
        }
    }

    /// The tables that cannot be read come after the others.
    pub(crate) fn table_at(&self, position: usize) -> &Document {
        let stored = &self.tables.stored;
        stored
            .get(position)
            .map_or_else(|| &self.tables.unreadable[position - stored.len()], |table| &table.text)
    }
}

impl Inventory for Catalogue {
    fn texts(&self) -> Vec<Entry<'_>> {
        let mut entries = Vec::with_capacity(self.texts.len());
        for text in &self.texts {
            entries.push(Entry {
                name: &text.name,
                path: None,
                fields: self.fields.get(&text.id),
                label: self.identities.table(text.id).map(|origin| origin.label.to_string()),
                counts: !self.identities.is_earlier(text.id) && text.word_list().is_none(),
            });
        }
        entries
    }

    fn tables(&self) -> Vec<Entry<'_>> {
        let labels = self.tables.stored.iter().map(|table| Some(table.label().to_string()));
        let tables = self.tables.texts().zip(labels.chain(std::iter::repeat(None)));
        tables
            .map(|(text, label)| Entry { name: &text.name, path: None, fields: None, label, counts: false })
            .collect()
    }

    fn rows(&self) -> &RowList {
        &self.tables.rows
    }

    fn names_rows(&self) -> bool {
        !self.hides_rows()
    }

    fn find(&self, id: DocumentId) -> Option<Member> {
        let text = self.texts.binary_search_by_key(&id, |text| text.id).ok().map(Member::Text);
        text.or_else(|| self.row(id).map(Member::Row))
            .or_else(|| self.tables.texts().position(|table| table.id == id).map(Member::Table))
    }

    fn have_same_content(&self, one: Member, other: Member) -> bool {
        self.document_of(one).blocks == self.document_of(other).blocks
    }

    /// A change would report success, and miss the rows that cannot be tested.
    fn check_conditions(&self, purpose: Purpose) -> Result<(), Error> {
        let unreadable = self.tables.unreadable.first().filter(|_| purpose == Purpose::Change);
        unreadable.map_or(Ok(()), |table| self.tables.check_readable(table.id).map_err(Error::of_storage))
    }

    fn no_text(&self, message: String, nearest: Option<&str>) -> Error {
        Error::of_storage(no_text(message, nearest))
    }

    fn no_field(&self, message: String) -> Error {
        Error::of_storage(no_field(&self.fields, &self.tables, &message))
    }
}
