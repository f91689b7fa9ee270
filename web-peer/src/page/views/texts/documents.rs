//! The table of stored texts. Their fields are cells that people type or paste into, as in a spreadsheet.

use super::cells::{Cell, Grid, cancel};
use super::describe::Describe;
use super::rename::Rename;
use super::selection::use_selection;
use super::tables::TableEntry;
use super::undo::Deleting;
use super::versions::Versions;
use crate::page::browser::address;
use crate::page::browser::format::{bytes, count, plural};
use crate::page::browser::http::parameters;
use crate::page::browser::person::as_typed;
use crate::page::state::controller::use_controller;
use crate::page::state::fields::AllFields;
use crate::page::state::folder::{Folder, TITLE, use_folder};
use crate::page::state::model::{ListedTable, Model, ModelProps, may_change};
use crate::page::state::question::Question;
use crate::page::state::rereading::{GENRES, may_reread};
use crate::page::state::rows::{document_of, use_rows};
use crate::page::state::sentences;
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::markup::naming;
use crate::page::widgets::typing::use_typed;
use api::DocumentList;
use api::ROUND_FIELD;
use base::ids::DocumentId;
use node::state_machine::{Document, TextFields};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use yew::prelude::*;

/// A longer table is searched by name.
const ROWS_MAX: usize = 200;

/// A longer value would be cut off next to the name, so the fields get a line of their own.
const CELL_CHARS_MAX: usize = 9;

/// The columns of texts that have no fields yet.
const USUAL: [&str; 2] = ["author", "year"];

#[component]
pub fn Documents(props: &ModelProps) -> Html {
    let controller = use_controller();
    let model = &props.model;
    let (wanted, on_search) = use_typed();
    let folder = use_folder();
    let tables = model.tables();
    let is_long = model.documents.len() > ROWS_MAX || !tables.is_empty();
    let permission = address::permission();
    let selection = use_selection(model);
    let mode = use_mode();
    let has_search = is_long || selection.is_open();
    let wanted = if has_search { wanted.to_lowercase() } else { String::new() };
    let is_searching = !wanted.is_empty();
    let search = || parameters(&[("search", &wanted), ("limit", &ROWS_MAX.to_string())]);
    let found = use_rows(model, (is_searching && model.has_tables()).then(search));
    let list =
        use_memo((model.texts_changed, wanted, found, folder.clone()), |(_, wanted, found, folder)| {
            List::of(model, folder, wanted, found.as_deref().and_then(|found| found.as_ref().ok()))
        });
    let List { texts, row_fields, unfetched, columns, is_wide, versioned } = &*list;
    let first = selection.deleting();
    let hidden = selection.hidden();
    let shown = first
        .iter()
        .filter_map(|id| model.documents.get(id).or_else(|| texts.iter().find(|row| row.id == *id)))
        .chain(texts.iter().filter(|text| !hidden.contains(&text.id)));
    let more = shown.clone().count().saturating_sub(ROWS_MAX) + unfetched;
    let words = use_memo((model.jobs.clone(), texts.is_empty()), |(_, is_empty)| {
        if *is_empty { BTreeMap::new() } else { model.words() }
    });
    let latest = Latest(use_mut_ref(|| model.clone()));
    latest.0.replace(model.clone());
    let read = if let Some(Question::Read { text, .. }) = &model.asked { Some(text) } else { None };
    let row = |text: &Rc<Document>| {
        let key = text.id.to_string();
        if let Some(deletion) = model.deletions.get(&text.id) {
            let others = if first == Some(text.id) { selection.deleted_rows() - 1 } else { 0 };
            return html! { <Deleting {key} document={text.clone()} deletion={*deletion} {others} columns={columns.len() + 1} /> };
        }
        let incomplete =
            model.cluster.iter().flat_map(|view| &view.incomplete).filter(|part| part.document == text.id);
        let notes = incomplete
            .map(sentences::incomplete)
            .chain(model.notes.get(&text.id).cloned().unwrap_or_default());
        // The versions of a table's row are fetched when it is opened.
        let may_have_versions = versioned.contains(&text.id) || row_fields.contains_key(&text.id);
        let is_hand_in = model.identities.hand_in(text.id).is_some();
        let label = model.labels().get(&text.id).filter(|_| is_hand_in).cloned();
        html! {
            <Row {key} document={text.clone()} {label} words={words.get(&text.id).copied()} notes={notes.collect::<Vec<_>>()}
                columns={columns.clone()} fields={model.fields.get(&text.id).or(row_fields.get(&text.id)).cloned().unwrap_or_default()}
                may_change={may_change(model, text, permission)} model={latest.clone()} versions={may_have_versions.then(|| model.clone())} tick={selection.tick(text.id)} is_in_project={model.is_in_project(text.id)}
                is_read={read.map(|read| *read == text.id.to_string())} is_own={text.by.as_ref().is_some_and(|by| model.is_me(by.id))} />
        }
    };
    let typed =
        Grid { controller, model: model.clone(), rows: texts.clone(), columns: columns.clone(), mode: *mode };
    let bar = selection.bar(&typed.controller, model, texts, *mode);
    let pasted = typed.clone();
    let table = |table: Rc<ListedTable>| html! { <li key={table.rows.first().map(ToString::to_string).unwrap_or_default()}><TableEntry model={model.clone()} table={table.clone()} /></li> };
    let is_shown = is_searching || !texts.is_empty() || tables.is_empty();
    html! {
        <div class="stored">
            if !tables.is_empty() {
                <ul id="tables">{ for tables.iter().cloned().map(table) }</ul>
            }
            if !address::only_watches() {
                { bar }
            }
            if has_search {
                <input type="search" placeholder={if tables.is_empty() { "Find a text" } else { "Find a text or row" }} aria-label="Find a text" autocomplete="off" oninput={on_search} />
            }
            <div id="stored-texts" hidden={!is_shown} class="scroll" tabindex="0" role="region" aria-label="Stored texts">
                <table id="documents" class={is_wide.then_some("stacked")} onchange={move |event| _ = typed.change(&event)} onpaste={move |event| _ = pasted.paste(&event)}
                    onkeydown={|event| _ = cancel(&event)}>
                    <thead>
                        <tr>
                            <th scope="col"><bdi>{ folder.name().unwrap_or("name") }</bdi></th>
                            { for columns.iter().map(|name| html! { <th scope="col" data-field={name.to_lowercase()}><bdi>{ name }</bdi></th> }) }
                        </tr>
                    </thead>
                    { for shown.take(ROWS_MAX).map(row) }
                </table>
            </div>
            if more > 0 {
                <p class="quiet">{ format!("Search to see {} more.", count(more as u64)) }</p>
            }
            if !address::only_watches() {
                <Describe model={model.clone()} />
            }
        </div>
    }
}

/// What the list shows, apart from tables.
struct List {
    texts: Rc<Vec<Rc<Document>>>,
    /// Of the rows among them that are stored in groups.
    row_fields: AllFields,
    /// The number of further rows that the search has found.
    unfetched: usize,
    columns: Rc<Vec<String>>,
    is_wide: bool,
    /// The texts that have earlier versions.
    versioned: BTreeSet<DocumentId>,
}

impl List {
    /// A search finds the rows of tables too. Those that are stored in groups were `found` by the relay.
    fn of(model: &Model, folder: &Folder, wanted: &str, found: Option<&DocumentList>) -> List {
        let found_rows = found.iter().flat_map(|found| &found.documents);
        let row_fields: AllFields = found_rows.clone().map(|row| (row.id, row.fields.clone())).collect();
        let unfetched =
            (found.and_then(|found| found.total).unwrap_or(0) as usize).saturating_sub(row_fields.len());

        let fields_of = |text: &Rc<Document>| {
            model.fields.get(&text.id).or(row_fields.get(&text.id)).into_iter().flatten()
        };
        let mut texts = model.listed();
        if wanted.is_empty() {
            let rows: BTreeSet<DocumentId> =
                model.tables().iter().flat_map(|table| table.rows.clone()).collect();
            texts.retain(|text| !rows.contains(&text.id));
        } else {
            let has_value =
                |text: &Rc<Document>| fields_of(text).any(|(_, value)| value.to_lowercase() == wanted);
            texts.retain(|text| text.name.to_lowercase().contains(wanted) || has_value(text));
            let current = found_rows.filter(|row| row.replaced_by.is_none());
            texts.extend(current.filter_map(|row| document_of(model, row)));
        }

        // The heading already names a round that all texts share.
        let rounds: BTreeSet<_> =
            texts.iter().map(|text| model.identities.hand_in(text.id).map(|hand_in| hand_in.round)).collect();
        let is_one_round = rounds.len() == 1 && !rounds.contains(&None);
        // Titles already stand in the place of the names.
        let are_titled = texts.iter().all(|text| folder.has_title(&text.name));
        let is_repeated = |name: &str| is_one_round && name == ROUND_FIELD || are_titled && name == TITLE;

        let own = texts.iter().take(ROWS_MAX).flat_map(fields_of).filter(|(name, _)| !is_repeated(name));
        let columns = columns(own.clone().map(|(name, _)| name), !is_one_round && !address::only_watches());
        let is_wide =
            columns.len() > 2 || own.clone().any(|(_, value)| value.chars().count() > CELL_CHARS_MAX);
        let versioned = model.identities.replaced().map(|(_, current)| current).collect();
        List { texts: Rc::new(texts), row_fields, unfetched, columns: Rc::new(columns), is_wide, versioned }
    }
}

/// The distinct names of fields, which are not case-sensitive.
fn columns<'a>(names: impl Iterator<Item = &'a String>, offers_usual: bool) -> Vec<String> {
    let mut names: BTreeMap<String, &str> = names.map(|name| (name.to_lowercase(), name.as_str())).collect();
    // Empty columns would push a table's own out of sight.
    if offers_usual && names.keys().all(|name| USUAL.contains(&&**name) || name == "group") {
        USUAL.into_iter().for_each(|name| _ = names.entry(name.to_owned()).or_insert(name));
    }
    names.into_values().map(str::to_owned).collect()
}

/// The model for a row's actions. It never counts as changed, so that an event does not draw all rows again.
#[derive(Clone)]
struct Latest(Rc<RefCell<UseReducerHandle<Model>>>);

impl PartialEq for Latest {
    fn eq(&self, other: &Latest) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

#[derive(PartialEq, Properties)]
struct RowProps {
    document: Rc<Document>,
    /// It takes the place of a hand-in's name.
    label: Option<String>,
    words: Option<u64>,
    /// Warnings, such as parts that cannot be read.
    notes: Vec<String>,
    columns: Rc<Vec<String>>,
    fields: TextFields,
    may_change: bool,
    is_own: bool,
    is_in_project: bool,
    /// While the reader is open: whether it shows this text.
    is_read: Option<bool>,
    model: Latest,
    /// Set if it may have earlier versions.
    versions: Option<UseReducerHandle<Model>>,
    /// While texts are being selected: whether this one is, and what changes that.
    tick: Option<(bool, Callback<DocumentId>)>,
}

#[component]
fn Row(props: &RowProps) -> Html {
    let controller = use_controller();
    let RowProps { document, words, notes, columns, fields, may_change, is_own, tick, .. } = props;
    let id = document.id;
    let folder = use_folder();
    let is_open = use_state(|| false);
    let cell = |name: &String| {
        let value = fields
            .iter()
            .find(|(field, _)| field.to_lowercase() == name.to_lowercase())
            .map(|(_, value)| value.clone());
        match may_change {
            true => {
                html! { <Cell document={document.clone()} field={name.to_lowercase()} value={value.unwrap_or_default()} /> }
            }
            false => html! { <td><bdi>{ value }</bdi></td> },
        }
    };
    let close = is_open.setter();
    use_effect_with(props.is_read, move |is_read| _ = (*is_read == Some(false)).then(|| close.set(false)));
    let open = *is_open;
    let toggle = controller.on_click(move |controller| {
        is_open.set(!open);
        if !address::hides_texts() {
            controller.open(Some(Question::reading(id, 0, "")));
        }
    });
    let span = (columns.len() + 1).to_string();
    html! {
        <tbody class={open.then_some("open")}>
            <tr>
                <th scope="row">
                    if let Some((is_ticked, toggle)) = tick.as_ref().filter(|_| *may_change) {
                        <input type="checkbox" checked={*is_ticked} onchange={toggle.reform(move |_: Event| id)} aria-label={format!("Select {}", document.name)} />
                    }
                    <button id={format!("text-{id}")} class="name" translate="no" title={document.name.clone()} aria-expanded={open.to_string()} onclick={toggle}>{ title_in(&props.label.clone().unwrap_or_else(|| folder.shorten(&document.name)), fields) }</button>
                </th>
                { for columns.iter().map(cell) }
            </tr>
            { for notes.iter().map(|note| html! { <tr><td class={classes!("note", (!note.contains("Gutenberg")).then_some("warning"))} colspan={span.clone()}><div>{ note }</div></td></tr> }) }
            <tr hidden={!open}>
                <td class="about" colspan={span}>
                    { naming(&about(document, *words, *is_own), document.by.as_ref().map(|by| &*by.name).as_slice()) }
                    if !address::only_watches() {
                        <Actions document={document.clone()} model={props.model.clone()} may_change={*may_change} />
                        if let Some(model) = props.versions.clone().filter(|_| open) {
                            <Versions {model} current={id} />
                        }
                        if !*may_change {
                            <small>{ "To change or delete it, ask the person who invited you." }</small>
                        } else if props.is_in_project {
                            <small>{ "It follows a file of the project. If you delete it here, it stays out until that file changes." }</small>
                        }
                    }
                </td>
            </tr>
        </tbody>
    }
}

#[derive(PartialEq, Properties)]
struct ActionsProps {
    document: Rc<Document>,
    model: Latest,
    may_change: bool,
}

#[component]
fn Actions(ActionsProps { document, model, may_change }: &ActionsProps) -> Html {
    let controller = use_controller();
    let mode = *use_mode();
    let is_renaming = use_state(|| false);
    let id = document.id;
    let reread = |genre| {
        let model = model.clone();
        controller.on_click(move |it| it.reread(&model.0.borrow(), &[id], genre, mode))
    };
    let rereadings = GENRES.map(|(genre, label)| (label, reread(genre)));
    let may_reread = may_reread(&model.0.borrow(), id);
    let is_in_project = model.0.borrow().is_in_project(id);
    let delete = controller.on_click({
        let model = model.clone();
        move |controller| {
            let model = model.0.borrow();
            controller.delete_with_versions(&model, id, model.texts_of_rows(&[id].into()));
        }
    });
    let model = model.clone();
    let texts = move || model.0.borrow().texts_of_rows(&[id].into());
    if *is_renaming {
        let on_close = move |()| {
            is_renaming.set(false);
            _ = address::focus(&format!("text-{id}"));
        };
        return html! { <Rename name={document.name.clone()} copies={texts()} {on_close} /> };
    }
    let action = |label: &str, onclick: Callback<MouseEvent>| {
        html! { <button class="link" {onclick} aria-label={format!("{label} {}", document.name)}>{ label }</button> }
    };
    html! {
        <span class="actions">
            { action("Count", controller.on_click(move |it| it.count_again(id, mode))) }
            if *may_change {
                if !is_in_project {
                    { action("Rename", Callback::from(move |_| is_renaming.set(true))) }
                }
                { for rereadings.into_iter().filter(|_| may_reread).map(|(label, onclick)| action(label, onclick)) }
                { action("Delete", delete) }
            }
        </span>
    }
}

/// The title in a name such as `1870 Orrock - Fourpence Owing.txt`, if the columns next to it show the rest.
fn title_in<'a>(name: &'a str, fields: &TextFields) -> &'a str {
    let is_shown = |start: &str| start.split(' ').all(|part| fields.values().any(|value| value == part));
    match name.split_once(" - ") {
        Some((start, title)) if is_shown(start) => title.strip_suffix(".txt").unwrap_or(title),
        _ => name,
    }
}

/// `Word document, 57 words, 1.2 kB`.
fn about(document: &Document, words: Option<u64>, is_own: bool) -> String {
    let kind = document.origin.as_ref().map(|origin| origin.kind.clone());
    let words = words.map(|words| plural(words, "word", "words"));
    let by = document
        .by
        .as_ref()
        .map(|by| format!("added by {}", if is_own { "you" } else { as_typed(&by.name, by.id) }));
    let expiry = document.expires_at.map(|_| "kept for a day".to_owned());
    let parts = kind.into_iter().chain(words).chain([bytes(document.bytes)]).chain(by).chain(expiry);
    parts.collect::<Vec<String>>().join(", ")
}
