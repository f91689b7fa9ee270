//! The rows of tables that are stored in groups. The page holds none of them: it has a summary, and fetches the rows that it shows.

use super::controller::use_controller;
use super::model::{Action, Model};
use crate::page::browser::http::{parameters, use_fetched, use_revised};
use api::{DocumentList, DocumentView, TableShare, TableSummary};
use base::ids::DocumentId;
use gloo_timers::callback::Timeout;
use node::state_machine::{Body, Document};
use rows::labels::Label;
use std::collections::BTreeSet;
use std::rc::Rc;
use words::Mode;
use yew::prelude::*;

/// After a summary could not be fetched.
const RETRY_MS: u32 = 2000;

pub fn label_of(share: &TableShare) -> Label {
    Label {
        file: share.file.clone(),
        sheet: share.sheet.clone(),
        column: share.column.clone(),
        number: share.number,
    }
}

/// The texts of a selection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selected {
    /// Those that are stored one by one.
    pub singles: BTreeSet<DocumentId>,
    pub tables: Vec<TableShare>,
    /// Of all of them, if the page cannot compute it.
    pub fingerprint: Option<String>,
}

impl From<BTreeSet<DocumentId>> for Selected {
    fn from(singles: BTreeSet<DocumentId>) -> Selected {
        Selected { singles, ..Selected::default() }
    }
}

impl From<&TableSummary> for Selected {
    fn from(summary: &TableSummary) -> Selected {
        Selected {
            singles: summary.documents.iter().copied().collect(),
            tables: summary.tables.clone(),
            fingerprint: (!summary.tables.is_empty()).then(|| summary.fingerprint.clone()),
        }
    }
}

impl Selected {
    /// The texts of a count, which names whole tables or single rows.
    pub fn of_ids(model: &Model, ids: &[DocumentId]) -> Selected {
        let mut selected = Selected::default();
        for id in ids {
            let Some(whole) = model.table_of(*id).and_then(|table| model.rows_of(table.id)) else {
                selected.singles.insert(*id);
                continue;
            };
            match selected.tables.iter_mut().find(|share| share.id == whole.id) {
                Some(share) => share.rows += 1,
                None if whole.id == *id => selected.tables.push(whole.clone()),
                None => selected.tables.push(TableShare { rows: 1, ..whole.clone() }),
            }
        }
        selected
    }

    /// The ids by which a count names these texts. `None` if they include only a part of a table.
    pub fn as_counted(&self, model: &Model) -> Option<BTreeSet<DocumentId>> {
        let are_whole =
            self.tables.iter().all(|it| model.rows_of(it.id).is_some_and(|all| all.rows == it.rows));
        are_whole
            .then(|| self.tables.iter().map(|table| table.id).chain(self.singles.iter().copied()).collect())
    }

    pub fn rows(&self) -> usize {
        self.tables.iter().map(|table| table.rows).sum()
    }

    pub fn len(&self) -> usize {
        self.singles.len() + self.rows()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// The request for a summary. `field` is a name, `*` for all, or empty for none.
pub fn summary_path(which: &str, mentioning: &str, mode: Mode, field: &str) -> String {
    format!("tables?{}", selection_parameters(which, mentioning, mode, &[("field", field)]))
}

/// The word rules matter only to a search.
pub fn selection_parameters(which: &str, mentioning: &str, mode: Mode, more: &[(&str, &str)]) -> String {
    let mode = if mentioning.is_empty() { String::new() } else { mode.to_string() };
    parameters(&[&[("documents", which), ("mentioning", mentioning), ("mode", &mode)], more].concat())
}

/// Keeps [`Model::summary`] up to date.
#[hook]
pub fn use_summary_of_room(model: &Model) {
    let controller = use_controller();
    let failures = use_state(|| 0_u32);
    let path = if model.has_tables() { summary_path("", "", Mode::default(), "*") } else { String::new() };
    let fetched = use_fetched(path, model.stored_changed.wrapping_add(*failures));

    use_effect_with(fetched, move |fetched| {
        let mut retry = None;
        match fetched.as_ref().map(|fetched| fetched.parse()) {
            Some(Ok(summary)) => controller.dispatch(Action::Summarised(Rc::new(summary))),
            Some(Err(_)) => retry = Some(Timeout::new(RETRY_MS, move || failures.set(*failures + 1))),
            None => {}
        }
        move || drop(retry)
    });
}

/// A page of rows, with the parameters of `GET rows`. Without any, nothing is fetched.
#[hook]
pub fn use_rows(model: &Model, given: Option<String>) -> Option<Rc<Result<DocumentList, String>>> {
    use_revised(given.map(|given| format!("rows?{given}")).unwrap_or_default(), model.stored_changed)
}

/// The only row of a page. The inner `None` says that there is none.
#[hook]
pub fn use_row(model: &Model, given: Option<String>) -> Option<Option<DocumentView>> {
    let page = use_rows(model, given.map(|given| format!("limit=1&{given}")))?;
    Some(page.as_ref().as_ref().ok().and_then(|page| page.documents.first().cloned()))
}

/// A listed row as a text of its table.
pub fn document_of(model: &Model, row: &DocumentView) -> Option<Rc<Document>> {
    let table = model.table_of(row.id)?;
    let DocumentView { id, bytes, added_at, .. } = *row;
    Some(Rc::new(Document {
        id,
        name: row.name.clone(),
        bytes,
        added_at,
        body: Body::Text,
        ..Document::clone(table)
    }))
}
