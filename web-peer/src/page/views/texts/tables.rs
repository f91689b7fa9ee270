//! A table is one entry in the list of texts, however many rows it has.

use super::undo::Deleting;
use crate::page::browser::address;
use crate::page::browser::dropped::files_of;
use crate::page::browser::format::plural;
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::model::{ListedTable, Model, ModelProps, may_change};
use crate::page::state::question::Question;
use crate::page::state::sentences;
use crate::page::state::word_rules::use_mode;
use std::rc::Rc;
use web_sys::HtmlInputElement;
use words::Mode;
use yew::prelude::*;

fn rows_so_far(table: &ListedTable) -> String {
    plural(table.rows.len() as u64, "row so far", "rows so far")
}

/// The selection of a table's rows. Empty if they are all that the room has.
fn selection(model: &Model, table: &ListedTable) -> String {
    let fields = model.fields_of_texts();
    let value = fields.iter().find(|field| field.is_table()).and_then(|field| field.value(&table.source));
    value.map(|value| value.written()).unwrap_or_default()
}

fn delete(controller: &Controller, model: &Model, table: &ListedTable) {
    // The last row shows the deletion until that is complete.
    if let Some(last) = table.rows.iter().max() {
        controller.delete(*last, model.texts_of_rows(&table.rows.iter().copied().collect()));
    }
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub table: Rc<ListedTable>,
}

#[component]
pub fn TableEntry(Props { model, table }: &Props) -> Html {
    let controller = use_controller();
    let Some(last) = table.rows.iter().max().and_then(|id| model.documents.get(id)) else {
        return Html::default();
    };
    if let Some(deletion) = model.deletions.get(&last.id) {
        let others = table.rows.len() - 1;
        return html! { <table><Deleting document={last.clone()} deletion={*deletion} {others} columns={1} /></table> };
    }

    let act = |action: fn(&Controller, &Model, &ListedTable)| {
        let model = model.clone();
        let table = table.clone();
        controller.on_click(move |controller| action(controller, &model, &table))
    };
    let title = table.label.title();
    let size = match &model.summary {
        _ if table.is_incomplete => rows_so_far(table),
        _ if !last.is_table() => plural(table.rows.len() as u64, "row", "rows"),
        None => "…".to_owned(),
        Some(_) => plural(model.rows_of(last.id).map_or(0, |share| share.rows) as u64, "row", "rows"),
    };
    let column = table.label.subtitle();
    let notes = model.notes.iter().filter(|(id, _)| table.rows.contains(id)).flat_map(|(_, notes)| notes);
    let incomplete =
        model.cluster.iter().flat_map(|view| &view.incomplete).filter(|part| part.document == last.id);
    let notes = incomplete.map(sentences::incomplete).chain(notes.cloned());
    html! {
        <>
            <button class="name" translate="no" disabled={address::hides_texts()} onclick={act(|it, model, table| it.open(Some(Question::Rows { search: String::new(), texts: selection(model, table) })))}>{ &title }</button>
            <p class="quiet">{ size }<bdi>{ column }</bdi></p>
            { for notes.map(|note| html! { <p class="quiet note">{ note }</p> }) }
            <span class="actions">
                <button class="link" aria-label={format!("Words of {title}")}
                    onclick={act(|it, model, table| it.open(Some(Question::word_list(&selection(model, table)))))}>{ "Words" }</button>
                if !address::only_watches() && may_change(model, last, address::permission()) && model.importing.is_none() {
                    <button class="link delete" aria-label={format!("Delete {title}")} onclick={act(delete)}>{ "Delete" }</button>
                }
            </span>
        </>
    }
}

/// Says above every answer which tables are incomplete.
#[component]
pub fn Incomplete(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let mode = *use_mode();
    if model.importing.is_some() {
        return Html::default();
    }

    let tables = model.tables();
    let notice = |table: &Rc<ListedTable>| {
        html! {
            <div class="suggestion incomplete" role="status">
                <p>
                    <strong><bdi>{ table.label.title() }</bdi>{ format!(" is incomplete: {}.", rows_so_far(table)) }</strong>
                    { " Its import was interrupted. Answers lack the other rows." }
                </p>
                { (!address::only_watches()).then(|| chooser(&controller, mode)) }
            </div>
        }
    };
    tables.iter().filter(|table| table.is_incomplete).map(notice).collect()
}

fn chooser(controller: &Controller, mode: Mode) -> Html {
    let controller = controller.clone();
    let onchange = move |event: Event| {
        let input = event.target_unchecked_into::<HtmlInputElement>();
        controller.count(files_of(input.files()), mode);
        input.set_value("");
    };
    html! { <label class="button primary">{ "Choose the file again" }<input class="unseen" type="file" {onchange} /></label> }
}
