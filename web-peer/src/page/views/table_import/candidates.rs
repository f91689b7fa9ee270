//! The texts that the cells of a sheet can name. The page holds no rows of tables, so it first asks which of them may be meant.

use crate::page::browser::address;
use crate::page::state::controller::use_controller;
use crate::page::state::fields::{AllFields, name_index};
use crate::page::state::model::{Model, may_change};
use crate::page::state::rows::document_of;
use api::DocumentView;
use api::naming::NameIndex;
use base::ids::DocumentId;
use futures_util::future::{AbortHandle, Abortable};
use node::state_machine::Document;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use texts::{PreviewedText, Table};
use yew::prelude::*;

/// The tables of a file that may have fields: those that were previewed with all their rows.
pub fn sheets(text: &PreviewedText) -> impl DoubleEndedIterator<Item = &Table> {
    text.tables.iter().filter(|table| table.columns.len() > 1 && table.rows.len() == table.records)
}

fn changeable_tables(model: &Model) -> impl Iterator<Item = &Rc<Document>> {
    let permission = address::permission();
    model.documents.values().filter(move |text| text.is_table() && may_change(model, text, permission))
}

/// The stored rows that a file may name. `None` while they are being looked up.
#[hook]
pub fn use_named_rows(model: &Model, text: Option<&PreviewedText>) -> Option<Rc<Vec<DocumentView>>> {
    let controller = use_controller();
    let cells = use_memo((), |()| {
        let mut cells = BTreeSet::new();
        for sheet in text.filter(|_| changeable_tables(model).next().is_some()).into_iter().flat_map(sheets) {
            cells.extend(sheet.columns.iter().map(|column| &column.name));
            cells.extend(sheet.rows.iter().flatten());
        }
        cells.into_iter().cloned().collect::<Vec<String>>()
    });
    let rows = use_state(|| cells.is_empty().then(Rc::default));

    let set_rows = rows.setter();
    use_effect_with((), move |()| {
        let (lookup, registration) = AbortHandle::new_pair();
        if !cells.is_empty() {
            controller.spawn(async move |controller| {
                let finding = Abortable::new(controller.find_rows(cells.to_vec()), registration);
                let Ok(found) = finding.await else { return };
                if let Err(why) = &found {
                    controller.report(format!("The file was not compared with the rows of tables: {why}"));
                }
                set_rows.set(Some(Rc::new(found.unwrap_or_default())));
            });
        }
        move || lookup.abort()
    });
    (*rows).clone()
}

/// The texts that this page may change, as far as a sheet can name them.
pub struct Candidates {
    texts: Vec<Rc<Document>>,
    names: NameIndex,
    /// Of those that are rows of tables.
    pub row_fields: AllFields,
    /// The rows among them that no longer count.
    pub earlier_rows: BTreeSet<DocumentId>,
    /// The number of texts, with the rows that no cell names, and without earlier rows.
    pub total: usize,
    ids: BTreeMap<DocumentId, usize>,
}

impl Candidates {
    pub fn new(model: &Model, rows: &[DocumentView]) -> Candidates {
        let permission = address::permission();
        let is_changeable = |text: &Rc<Document>| may_change(model, text, permission);
        let mut texts: Vec<Rc<Document>> =
            model.single_texts().filter(|text| is_changeable(text)).cloned().collect();
        let singles = texts.len();

        let mut row_fields = AllFields::new();
        let mut earlier_rows = BTreeSet::new();
        for row in rows {
            let Some(text) = document_of(model, row).filter(is_changeable) else { continue };
            texts.push(text);
            row_fields.insert(row.id, row.fields.clone());
            if row.replaced_by.is_some() {
                earlier_rows.insert(row.id);
            }
        }

        // The summary of the tables may not have arrived yet.
        let shares = changeable_tables(model).filter_map(|table| model.rows_of(table.id));
        let all_rows =
            shares.map(|share| share.rows).sum::<usize>().max(row_fields.len() - earlier_rows.len());

        let names = name_index(&texts);
        let ids = texts.iter().map(|text| text.id).zip(0..).collect();
        Candidates { texts, names, row_fields, earlier_rows, total: singles + all_rows, ids }
    }

    /// The texts with this name, or else the one with this id.
    pub fn find(&self, cell: &str) -> Vec<DocumentId> {
        let mut found = self.names.find(cell);
        if found.is_empty() {
            found.extend(cell.trim().parse().ok().and_then(|id| self.ids.get(&id)));
        }
        found.into_iter().map(|at| self.texts[at].id).collect()
    }

    /// How many texts a column names. Ratings from 1 to 5 name only five.
    pub fn matches(&self, table: &Table, column: usize) -> usize {
        let named = table.rows.iter().filter_map(|row| self.find(row.get(column)?).first().copied());
        named.collect::<BTreeSet<_>>().len()
    }
}
