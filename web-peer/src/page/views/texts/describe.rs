//! The form that sets metadata fields of texts, such as author or year.

use crate::page::browser::format::plural;
use crate::page::state::controller::use_controller;
use crate::page::state::model::{Model, ModelProps};
use crate::page::widgets::markup::{value_of, warning};
use crate::page::widgets::text_checkboxes::Ticks;
use base::ids::DocumentId;
use node::state_machine::{Document, TextFields};
use std::collections::BTreeSet;
use std::rc::Rc;
use yew::prelude::*;

/// Suggested field names.
const USUAL: [&str; 3] = ["author", "group", "year"];

#[component]
pub fn Describe(props: &ModelProps) -> Html {
    let was_opened = use_state_eq(|| false);
    let form = was_opened.then(|| html! { <Form model={props.model.clone()} /> });
    html! {
        <details id="describe">
            <summary onclick={move |_: MouseEvent| was_opened.set(true)}>{ "Set a field for several texts" }</summary>
            // Without this element, Yew would replace the summary during its click, and nothing would open.
            <div>{ form }</div>
        </details>
    }
}

/// What a change of these texts reaches. A table stands for all its rows, whichever of them the list shows.
fn extent(model: &Model, texts: &[Rc<Document>]) -> String {
    let tables: Vec<usize> = texts.iter().filter_map(|text| Some(model.rows_of(text.id)?.rows)).collect();
    let singles = plural((texts.len() - tables.len()) as u64, "text", "texts");
    let rows = plural(tables.iter().sum::<usize>() as u64, "row", "rows");
    let whole = if tables.len() == 1 { "a whole table" } else { "whole tables" };
    match tables.len() {
        0 => singles,
        all if all == texts.len() => format!("{whole} of {rows}"),
        _ => format!("{singles} and {whole} of {rows}"),
    }
}

#[component]
fn Form(props: &ModelProps) -> Html {
    let controller = use_controller();
    let name = use_state(String::new);
    let value = use_state(String::new);
    let ticked = use_state(BTreeSet::<DocumentId>::new);
    let outcome = use_state(|| None::<Result<String, String>>);

    let texts = props.model.texts();
    let fields = props.model.fields_of_texts();
    let names: BTreeSet<&str> =
        fields.iter().filter(|field| !field.is_table()).map(|field| &*field.name).chain(USUAL).collect();
    let same = fields.iter().find(|field| field.name.to_lowercase() == name.trim().to_lowercase());
    let meant: Vec<Rc<Document>> =
        texts.iter().filter(|text| texts.len() == 1 || ticked.contains(&text.id)).cloned().collect();

    let submit = {
        let meant = meant.clone();
        let ticked = ticked.clone();
        let name = name.clone();
        let value = value.clone();
        let outcome = outcome.clone();
        let model = props.model.clone();
        move |event: SubmitEvent| {
            event.prevent_default();
            let changes = TextFields::from([(name.trim().to_owned(), value.trim().to_owned())]);
            if meant.is_empty() {
                return outcome.set(Some(Err("Select at least one text.".to_owned())));
            }

            let copies = model.copies_of(&meant).into_iter().map(|id| (id, changes.clone())).collect();
            let about = extent(&model, &meant);
            let saved = match value.trim() {
                "" => format!("Removed {} from {about}.", name.trim()),
                value => format!("Set {} to {value} for {about}.", name.trim()),
            };

            let ticked = ticked.clone();
            let value = value.clone();
            let outcome = outcome.clone();
            controller.spawn(async move |controller| {
                let done = controller.describe(copies).await;
                if done.is_ok() {
                    ticked.set(BTreeSet::new());
                    value.set(String::new());
                }
                outcome.set(Some(done.map(|()| saved)));
            });
        }
    };

    let write = |into: &UseStateHandle<String>| {
        let into = into.clone();
        move |event: InputEvent| into.set(value_of(&event))
    };
    html! {
        <form onsubmit={submit}>
            <p class="quiet">{ "Fields select and group texts. You can also paste columns from a spreadsheet into the table." }</p>
            if texts.len() > 1 {
                <Ticks legend="Selected texts" {texts} ticked={(*ticked).clone()} on_change={move |now| ticked.set(now)} />
            }
            <div class="choices">
                <label class="pair">
                    { "Field" }
                    <input id="field" type="search" list="fields" required=true autocomplete="off" placeholder="for example author"
                        value={(*name).clone()} oninput={write(&name)} />
                </label>
                <datalist id="fields">{ for names.iter().map(|name| html! { <option value={(*name).to_owned()} /> }) }</datalist>
                <label class="pair">
                    { "Value" }
                    <input id="value" type="search" list="values" autocomplete="off" placeholder="for example Jane Austen"
                        value={(*value).clone()} oninput={write(&value)} />
                </label>
                <datalist id="values">
                    { for same.iter().flat_map(|field| &field.values).map(|value| html! { <option value={value.label.clone()} /> }) }
                </datalist>
                <button type="submit">{ if meant.is_empty() { "Save".to_owned() } else { format!("Save for {}", extent(&props.model, &meant)) } }</button>
            </div>
            <p class="quiet">{ "Clear the value to remove the field." }</p>
            { match &*outcome {
                None => Html::default(),
                Some(Ok(saved)) => html! { <p role="status">{ saved.clone() }</p> },
                Some(Err(reason)) => warning(reason),
            } }
        </form>
    }
}
