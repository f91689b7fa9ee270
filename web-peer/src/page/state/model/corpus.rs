//! The texts that the page lists and asks about, derived from all that are stored.

use super::Model;
use crate::page::browser::collation::sort_by_name;
use crate::page::state::fields::{Fields, fields_of};
use crate::page::state::rows::label_of;
use api::TableShare;
use base::ids::DocumentId;
use node::state_machine::Document;
use rows::labels::Label;
use rows::rows_of;
use std::any::Any;
use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Caches what is derived from all texts, until a text or field changes.
#[derive(Clone, Debug, Default)]
pub struct Corpus {
    texts: OnceCell<Rc<Vec<Rc<Document>>>>,
    labels: OnceCell<Rc<BTreeMap<DocumentId, String>>>,
    has_tables: OnceCell<bool>,
    /// Only the view of texts knows these types, which keeps their code out of the first download.
    fields: OnceCell<Rc<dyn Any>>,
    listing: OnceCell<Rc<dyn Any>>,
}

/// An entry of the list of texts that stands for many.
#[derive(Clone, PartialEq)]
pub struct ListedTable {
    pub label: Label,
    /// The label's sentence, which is its value in conditions.
    pub source: String,
    /// If its rows are stored in groups, this has only the table's own id.
    pub rows: Vec<DocumentId>,
    /// Whether an earlier release has stored only some of its rows.
    pub is_incomplete: bool,
}

impl ListedTable {
    fn new(label: Label, rows: Vec<DocumentId>) -> ListedTable {
        ListedTable { source: label.to_string(), label, rows, is_incomplete: false }
    }
}

/// The rows of the list of texts, and the tables among them.
struct Listing {
    rows: Vec<Rc<Document>>,
    tables: Vec<Rc<ListedTable>>,
}

fn cached<T: 'static>(cell: &OnceCell<Rc<dyn Any>>, make: impl FnOnce() -> T) -> Rc<T> {
    cell.get_or_init(|| Rc::new(make())).clone().downcast().expect("a cell has one type")
}

/// It is derived from other fields, which are compared.
impl PartialEq for Corpus {
    fn eq(&self, _: &Corpus) -> bool {
        true
    }
}

impl Model {
    pub fn labels(&self) -> &BTreeMap<DocumentId, String> {
        self.corpus.labels.get_or_init(|| {
            Rc::new(node::authorship::labels(
                self.single_texts().map(Rc::as_ref),
                &self.fields,
                &self.identities,
            ))
        })
    }

    /// Returns the corpus for questions, sorted by name and without duplicates: the permanent texts, if there are any.
    /// Their names are their labels. A table stands for its rows.
    pub fn texts(&self) -> Vec<Rc<Document>> {
        self.corpus.texts.get_or_init(|| Rc::new(self.distinct_texts())).to_vec()
    }

    /// The fields of [`Model::texts`], the most useful first.
    pub fn fields_of_texts(&self) -> Fields {
        cached(&self.corpus.fields, || {
            fields_of(&self.texts(), (&self.fields, &self.identities), self.summary.as_deref())
        })
    }

    /// Whether any rows are stored in groups.
    pub fn has_tables(&self) -> bool {
        *self.corpus.has_tables.get_or_init(|| self.documents.values().any(|text| text.is_table()))
    }

    /// The table that has this id, or a row with it.
    pub fn table_of(&self, id: DocumentId) -> Option<&Rc<Document>> {
        self.documents.range(rows_of(id)).map(|(_, text)| text).find(|text| text.is_table())
    }

    /// The rows of a table that count.
    pub fn rows_of(&self, table: DocumentId) -> Option<&TableShare> {
        self.summary.as_ref()?.tables.iter().find(|share| share.id == table)
    }

    /// The rows that count in all tables.
    pub fn rows(&self) -> usize {
        self.summary.iter().flat_map(|summary| &summary.tables).map(|share| share.rows).sum()
    }

    /// The number of [`Model::texts`], with each row of a table as one.
    pub fn number_of_texts(&self) -> usize {
        let texts = self.corpus.texts.get_or_init(|| Rc::new(self.distinct_texts()));
        texts.iter().filter(|text| !text.is_table()).count() + self.rows()
    }

    /// Those that are stored one by one.
    pub fn single_texts(&self) -> impl Iterator<Item = &Rc<Document>> {
        self.documents.values().filter(|text| !text.is_table())
    }

    /// All texts but the earlier versions.
    fn current_texts(&self) -> Vec<Rc<Document>> {
        self.documents.values().filter(|text| !self.identities.is_earlier(text.id)).cloned().collect()
    }

    fn distinct_texts(&self) -> Vec<Rc<Document>> {
        let mut texts = self.current_texts();
        if texts.iter().any(|text| text.expires_at.is_none()) {
            texts.retain(|text| text.expires_at.is_none());
        }
        let singles: Vec<&Document> = texts.iter().map(Rc::as_ref).filter(|text| !text.is_table()).collect();
        let redundant = self.identities.redundant(&singles, &self.fields, &BTreeSet::new());
        texts.retain(|text| !redundant.contains(&text.id));
        for text in &mut texts {
            self.labels().get(&text.id).inspect(|label| Rc::make_mut(text).name.clone_from(label));
        }
        texts.sort_by(|one, other| (&one.name, one.id).cmp(&(&other.name, other.id)));
        sort_by_name(&mut texts, |text| &text.name);
        texts
    }

    /// The rows of the list of texts. A text that someone has added again has one row, for the copy that questions use.
    pub fn listed(&self) -> Vec<Rc<Document>> {
        self.listing().rows.clone()
    }

    /// The tables among those rows, and those that are stored in groups.
    pub fn tables(&self) -> Vec<Rc<ListedTable>> {
        self.listing().tables.clone()
    }

    fn listing(&self) -> Rc<Listing> {
        cached(&self.corpus.listing, || {
            let rows = self.distinct_rows();
            let grouped = self.documents.values().filter(|text| text.is_table()).map(|table| {
                let before_summary = || Label { file: table.name.clone(), ..Label::default() };
                let label = self.rows_of(table.id).map_or_else(before_summary, label_of);
                ListedTable::new(label, vec![table.id])
            });
            let mut tables = self.tables_of_single_rows(&rows);
            tables.extend(grouped);
            sort_by_name(&mut tables, |table| &table.source);
            Listing { rows, tables: tables.into_iter().map(Rc::new).collect() }
        })
    }

    fn distinct_rows(&self) -> Vec<Rc<Document>> {
        let mut texts = self.current_texts();
        texts.retain(|text| !text.is_table());
        texts.sort_by_cached_key(|text| {
            let by = text.by.as_ref().map(|by| by.id);
            let is_bare = !self.fields.contains_key(&text.id);
            let preference = (text.expires_at.is_some(), is_bare, Reverse(text.added_at), text.id);
            (text.name.clone(), self.identities.copy_set(text.id), by, preference)
        });
        texts.dedup_by(|one, other| self.is_repeated(one, other));
        texts.sort_by_key(|text| self.labels().get(&text.id));
        sort_by_name(&mut texts, |text| &text.name);
        texts
    }

    /// All that these rows of the list stand for: their earlier versions, and then their texts.
    pub fn texts_of_rows(&self, rows: &BTreeSet<DocumentId>) -> Vec<DocumentId> {
        let mut shared = self.identities.copies_of(rows);
        shared.retain(|copy, row| {
            let both = self.documents.get(copy).zip(self.documents.get(row));
            rows.contains(copy) || both.is_some_and(|(copy, row)| self.is_repeated(copy, row))
        });

        let versions = self
            .identities
            .replaced()
            .filter(|(text, current)| shared.contains_key(current) && !shared.contains_key(text));
        let others = shared.keys().filter(|id| !rows.contains(id));
        versions.map(|(text, _)| text).chain(others.chain(rows).copied()).collect()
    }

    /// Includes the texts themselves.
    pub fn copies_of(&self, texts: &[Rc<Document>]) -> Vec<DocumentId> {
        let mut ids: BTreeSet<DocumentId> = texts.iter().map(|text| text.id).collect();
        ids.extend(self.identities.copies_of(&ids).into_keys());
        ids.into_iter().collect()
    }

    pub fn document_name(&self, id: DocumentId) -> String {
        if let Some(table) = self.table_of(id).filter(|table| table.id != id) {
            return format!("a row of {}", table.name);
        }
        match (self.documents.get(&id), self.deleted.get(&id)) {
            (Some(document), _) => self.labels().get(&id).unwrap_or(&document.name).clone(),
            (None, Some(name)) => format!("{name} (deleted)"),
            (None, None) if self.is_loaded => "a deleted text".to_owned(),
            (None, None) => "a text".to_owned(),
        }
    }

    /// Whether one person has added the same text twice.
    fn is_repeated(&self, one: &Document, other: &Document) -> bool {
        let author = |text: &Document| text.by.as_ref().map(|by| by.id);
        let set = self.identities.copy_set(one.id);
        set.is_some()
            && set == self.identities.copy_set(other.id)
            && one.name == other.name
            && author(one) == author(other)
    }

    /// The tables whose rows an earlier release has stored one by one. A single text is none, unless more were to come.
    fn tables_of_single_rows(&self, texts: &[Rc<Document>]) -> Vec<ListedTable> {
        let mut tables: Vec<ListedTable> = Vec::new();
        for text in texts {
            let Some(origin) = self.identities.table(text.id) else { continue };
            let at = tables.iter().rposition(|table| table.label == origin.label).unwrap_or_else(|| {
                tables.push(ListedTable::new(origin.label.clone(), Vec::new()));
                tables.len() - 1
            });
            tables[at].rows.push(text.id);
            tables[at].is_incomplete |= origin.is_incomplete;
        }
        tables.retain(|table| table.rows.len() > 1 || table.is_incomplete);
        tables
    }
}
