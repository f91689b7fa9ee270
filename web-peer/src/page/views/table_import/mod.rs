//! Shows what was understood of a table before anything is stored: either its rows are texts, or they describe the room's texts.

mod annotations;
mod candidates;
mod columns;
mod metadata;
mod stored_table;

use crate::page::browser::address;
use crate::page::browser::format::plural;
use crate::page::browser::reading::InputFile;
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::model::{Action, ListedTable, Model, ModelProps, PendingTable};
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::markup::progress_bar;
use bridge::files::Choice;
use std::rc::Rc;
use stored_table::Earlier;
use texts::{Preview, PreviewedText, Table};
use web_sys::HtmlDialogElement;
use words::Mode;
use yew::prelude::*;

/// The rows on show.
const ROWS: usize = 4;

/// The first file of an archive stands for all.
fn previewed(table: &PendingTable) -> PreviewedText {
    let preview: Preview = serde_json::from_str(&table.preview).unwrap_or_default();
    let prose = |text: &PreviewedText| {
        text.tables.first().map(|table| (table.columns.iter().any(|it| it.name == "message"), table.records))
    };
    preview.texts.into_iter().rev().max_by_key(prose).unwrap_or_default()
}

#[component]
pub fn Tables(props: &ModelProps) -> Html {
    let Some(table) = props.model.tables.first() else { return Html::default() };
    html! { <Pending key={table.key} model={props.model.clone()} /> }
}

#[component]
fn Pending(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let table = use_memo((), |()| model.tables.first().cloned().map(|table| (previewed(&table), table)));
    let text = (*table).as_ref().map(|(text, _)| text);
    // The next version of a table names that table's rows too.
    let is_version =
        model.tables.first().is_some_and(|pending| model.tables().iter().any(|it| is_of_file(it, pending)));
    let rows = candidates::use_named_rows(model, text.filter(|_| !is_version));
    // Not for each text of an upload.
    let texts = model.uploads.is_empty().then_some(model.documents.len());
    let matched = use_memo((texts, rows.is_some()), |_| {
        metadata::Matched::find(text?, &candidates::Candidates::new(model, rows.as_ref()?))
    });
    // So do the rows of an interrupted import, and those of an export under another name.
    let is_text = use_state(|| {
        (*table).as_ref().is_some_and(|(text, table)| {
            interrupted(model, table).is_some() || Earlier::find(model, &table.file.name, text).is_some()
        })
    });
    let Some((text, table)) = &*table else { return Html::default() };
    let key = table.key;
    let on_close = Callback::from(move |()| controller.dispatch(Action::Answered(key)));
    if rows.is_none() {
        return looking_up(&table.file.name, &on_close);
    }
    match (*matched).clone().filter(|_| !*is_text).map(|matched| (matched.key(), matched)) {
        Some((identity, matched)) => html! {
            <metadata::Metadata key={identity} model={model.clone()} name={table.file.name.clone()} {matched} {on_close} on_texts={move |()| is_text.set(true)} />
        },
        None if !text.annotations.is_empty() => {
            html! { <annotations::Annotations model={model.clone()} table={table.clone()} text={text.clone()} {on_close} /> }
        }
        None => {
            let on_fields = matched.is_some().then(|| Callback::from(move |()| is_text.set(false)));
            html! { <columns::Columns model={model.clone()} table={table.clone()} text={text.clone()} {on_close} {on_fields} /> }
        }
    }
}

/// Shown until it is known whether a file names rows of the room's tables.
fn looking_up(file: &str, on_close: &Callback<()>) -> Html {
    html! {
        <div class="uploads">
            <div class="import">
                { progress_bar("lookup-progress", html! { <span>{ "Reading " }<bdi>{ file }</bdi></span> }, None) }
                <button onclick={on_close.reform(drop)}>{ "Cancel" }</button>
            </div>
        </div>
    }
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub table: PendingTable,
    pub text: PreviewedText,
    pub on_close: Callback<()>,
    /// Set if the file's rows name stored texts, whose fields they could be.
    #[prop_or_default]
    pub on_fields: Option<Callback<()>>,
}

/// The unfinished import of a file with this name.
fn interrupted(model: &Model, pending: &PendingTable) -> Option<Rc<ListedTable>> {
    model.tables().into_iter().find(|table| table.is_incomplete && is_of_file(table, pending))
}

fn is_of_file(table: &ListedTable, pending: &PendingTable) -> bool {
    table.label.file == pending.file.name
}

/// The files for which one answer is enough.
fn waiting(model: &Model, is_alike: &dyn Fn(&PreviewedText) -> bool) -> Vec<PendingTable> {
    model.tables.iter().filter(|table| is_alike(&previewed(table))).cloned().collect()
}

fn more_files(alike: &[PendingTable]) -> String {
    match alike.len() as u64 {
        ..=1 => String::new(),
        all => format!(", and {} with the same columns", plural(all - 1, "more file", "more files")),
    }
}

/// Adds waiting files to the room.
struct Add {
    controller: Controller,
    mode: Mode,
}

#[hook]
fn use_add() -> Add {
    Add { controller: use_controller(), mode: *use_mode() }
}

impl Add {
    fn on_click(&self, tables: &[PendingTable], choice: Choice) -> Callback<MouseEvent> {
        self.rows_on_click(tables, choice, 0)
    }

    /// `expected` is the number of rows in all these tables, as far as it is known.
    fn rows_on_click(
        &self,
        tables: &[PendingTable],
        choice: Choice,
        expected: usize,
    ) -> Callback<MouseEvent> {
        let tables = tables.to_vec();
        let has_rows = choice.by_row;
        let choice = serde_json::to_string(&choice).ok();
        let mode = self.mode;
        self.controller.on_click(move |controller| {
            controller
                .dispatch(Action::Batch(tables.iter().map(|table| Action::Answered(table.key)).collect()));
            let file = |table: &PendingTable| InputFile { choice: choice.clone(), ..table.file.clone() };
            let files = tables.iter().map(file).collect();
            if has_rows {
                controller.import(files, expected, mode);
            } else {
                controller.count(files, mode);
            }
        })
    }
}

#[derive(PartialEq, Properties)]
struct DialogProps {
    title: String,
    on_close: Callback<()>,
    children: Html,
}

#[component]
fn Dialog(props: &DialogProps) -> Html {
    let dialog = use_node_ref();
    use_effect_with(dialog.clone(), |dialog| {
        dialog.cast::<HtmlDialogElement>().inspect(|dialog| _ = dialog.show_modal());
        address::focus("use-table");
    });
    html! {
        <dialog id="table" ref={dialog} aria-labelledby="table-title" oncancel={props.on_close.reform(drop)}>
            <h2 id="table-title">{ &props.title }</h2>
            { props.children.clone() }
        </dialog>
    }
}

/// The first rows below the `heads` of their columns. The cells of one column are marked.
fn sample(table: &Table, order: &[usize], heads: Html, marked: usize) -> Html {
    let cell = |row: &Vec<String>, at: usize| html! { <td class={(at == marked).then_some("chosen")}><div dir="auto">{ &row[at] }</div></td> };
    let filled = table.rows.iter().filter(|row| !row[marked].is_empty()).take(ROWS);
    html! {
        <div class="scroll" tabindex="0" role="region" aria-label="The first rows">
            <table>
                <thead><tr>{ heads }</tr></thead>
                <tbody>{ for filled.map(|row| html! { <tr>{ for order.iter().map(|at| cell(row, *at)) }</tr> }) }</tbody>
            </table>
        </div>
    }
}

/// The positions of all columns, beginning with this one.
fn beginning_with(table: &Table, first: usize) -> Vec<usize> {
    [first].into_iter().chain((0..table.columns.len()).filter(|at| *at != first)).collect()
}
