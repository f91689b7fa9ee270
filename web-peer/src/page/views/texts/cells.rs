//! The cells of the table of texts: what typing and pasting into them changes.

use super::paste::PASTED_TABLE;
use crate::page::browser::address;
use crate::page::browser::format::plural;
use crate::page::browser::reading::InputFile;
use crate::page::state::controller::Controller;
use crate::page::state::fields::name_index;
use crate::page::state::model::{Model, may_change};
use base::ids::DocumentId;
use node::state_machine::{Document, TextFields};
use std::rc::Rc;
use wasm_bindgen::JsCast as _;
use web_sys::{ClipboardEvent, HtmlInputElement};
use words::Mode;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub document: Rc<Document>,
    /// In lower case.
    pub field: String,
    pub value: String,
}

/// As a separate component, a cell renders only when its value changes, so other changes do not overwrite typing.
#[component]
pub fn Cell(Props { document, field, value }: &Props) -> Html {
    html! {
        <td>
            <input value={value.clone()} data-saved={value.clone()} data-text={document.id.to_string()} data-field={field.clone()}
                placeholder={field.clone()} autocomplete="off" aria-label={format!("{field} of {}", document.name)} />
        </td>
    }
}

/// Escape discards what was typed into a cell, as in a spreadsheet.
pub fn cancel(event: &KeyboardEvent) -> Option<()> {
    let cell: HtmlInputElement = event.target_dyn_into().filter(|_| event.key() == "Escape")?;
    cell.set_value(&cell.get_attribute("data-saved")?);
    Some(())
}

/// Handles the events of all cells.
#[derive(Clone)]
pub struct Grid {
    pub controller: Controller,
    pub model: UseReducerHandle<Model>,
    /// All rows in order, including those that are not shown.
    pub rows: Rc<Vec<Rc<Document>>>,
    pub columns: Rc<Vec<String>>,
    pub mode: Mode,
}

impl Grid {
    fn position(&self, cell: &HtmlInputElement) -> Option<(usize, usize)> {
        let (id, field): (DocumentId, _) =
            (cell.get_attribute("data-text")?.parse().ok()?, cell.get_attribute("data-field")?);
        self.rows
            .iter()
            .position(|row| row.id == id)
            .zip(self.columns.iter().position(|name| name.to_lowercase() == field))
    }

    /// Copies of a text count as one, so they all get the value. A refused value does not stay in the cell.
    pub fn change(&self, event: &Event) -> Option<()> {
        let cell: HtmlInputElement = event.target_dyn_into()?;
        let (row, column) = self.position(&cell)?;
        let fields = TextFields::from([(self.columns[column].clone(), cell.value().trim().to_owned())]);
        let model = &self.model;
        let permission = address::permission();
        let is_mine = |id: &DocumentId| {
            model
                .documents
                .get(id)
                .or(model.table_of(*id))
                .is_some_and(|copy| may_change(model, copy, permission))
        };
        let copies = model.copies_of(&self.rows[row..=row]).into_iter().filter(is_mine);
        let texts = copies.map(|id| (id, fields.clone())).collect();
        self.controller.spawn(async move |controller| {
            if let Err(reason) = controller.describe(texts).await {
                cell.set_value(&cell.get_attribute("data-saved").unwrap_or_default());
                controller.report(reason);
            }
        });
        Some(())
    }

    /// Fills the cells below and to the right. Spreadsheets copy rows as lines of tab-separated values.
    pub fn paste(&self, event: &Event) -> Option<()> {
        let pasted = event.dyn_ref::<ClipboardEvent>()?.clipboard_data()?.get_data("text/plain").ok()?;
        let (row, column) =
            self.position(&event.target_dyn_into()?).filter(|_| pasted.contains(['\t', '\n', '\r']))?;
        event.prevent_default();
        let pasted = pasted.replace("\r\n", "\n");
        // Rows that name their texts are matched by name, after a preview.
        let texts = self.model.listed();
        let cells = pasted.lines().filter(|line| line.contains('\t')).flat_map(|line| line.split('\t'));
        if name_index(&texts).count(cells) * 2 >= pasted.lines().count().min(texts.len()).max(1) {
            self.controller.count(vec![InputFile::of(PASTED_TABLE, pasted.as_bytes())], self.mode);
            return Some(());
        }
        let lines = pasted.trim_end_matches(['\n', '\r']).split(['\n', '\r']);
        let columns = &self.columns[column..];
        let permission = address::permission();
        let fields = |line: &str| {
            columns.iter().cloned().zip(line.split('\t').map(|value| value.trim().to_owned())).collect()
        };
        let rows = self.rows[row..]
            .iter()
            .zip(lines.clone())
            .filter(|(text, _)| may_change(&self.model, text, permission));
        let texts: Vec<(DocumentId, TextFields)> = rows.map(|(text, line)| (text.id, fields(line))).collect();
        let unused = (lines.clone().count() - texts.len()) as u64;
        if unused > 0 {
            let unused = plural(unused, "pasted line was", "pasted lines were");
            self.controller
                .report(format!("{unused} left out: the list has no more texts that you can change."));
        }
        if lines.clone().any(|line| line.trim_end().split('\t').count() > columns.len()) {
            self.controller.report(
                "Some pasted columns were left out. Add their fields with “Set a field for several texts”."
                    .to_owned(),
            );
        }
        self.controller.spawn(async move |controller| controller.set_fields(texts).await);
        Some(())
    }
}
