//! The list of stored texts.

use super::controller::Controller;
use super::deletion::Deleting;
use super::describe::Describe;
use super::format::{bytes, plural};
use super::model::Model;
use super::{place, text};
use node::state_machine::Document;
use node::wire::invitation::Permission;
use std::rc::Rc;
use words::Mode;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
}

#[component]
pub fn Documents(props: &Props) -> Html {
    let mut documents: Vec<Rc<Document>> = props.model.documents.values().cloned().collect();
    if documents.is_empty() {
        return Html::default();
    }
    documents.sort_by_key(|document| std::cmp::Reverse((document.added_at, document.id)));
    let (words, Model { notes, fields, deletions, cluster, .. }) = (props.model.words(), &*props.model);
    let incomplete = |document: &Document| {
        let texts = cluster.as_ref().map(|cluster| cluster.incomplete.as_slice()).unwrap_or_default();
        texts.iter().find(|text| text.document == document.id).map(text::incomplete)
    };
    let me = props.model.me.as_ref().map(|me| me.node);
    let manages = place::permission() == Permission::Manage;
    let may_delete =
        |document: &Document| manages || document.by.as_ref().is_some_and(|by| Some(by.id) == me);
    html! {
        <section class="card" aria-labelledby="documents-title">
            <h2 id="documents-title">{ "Texts" }</h2>
            <ul class="list scroll" id="documents">
                { for documents.iter().map(|document| match deletions.get(&document.id) {
                    Some(deletion) => html! {
                        <Deleting key={document.id.to_string()} document={document.clone()} deletion={*deletion} />
                    },
                    None => html! {
                        <DocumentRow key={document.id.to_string()} document={document.clone()} words={words.get(&document.id).copied()}
                            notes={notes.get(&document.id).cloned().unwrap_or_default()} incomplete={incomplete(document)}
                            fields={fields.get(&document.id).map(text::fields)} may_delete={may_delete(document)} />
                    },
                }) }
            </ul>
            if !place::only_watches() {
                <Describe model={props.model.clone()} />
            }
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct RowProps {
    document: Rc<Document>,
    words: Option<u64>,
    notes: Vec<String>,
    /// Which parts of it cannot be read.
    incomplete: Option<String>,
    fields: Option<String>,
    may_delete: bool,
}

#[component]
fn DocumentRow(props: &RowProps) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let document = &props.document;
    let id = document.id;
    let again = {
        let controller = controller.clone();
        Callback::from(move |_: MouseEvent| controller.count_again(id, Mode::default()))
    };
    html! {
        <li>
            <span class="name">{ document.name.clone() }</span>
            <span class="quiet">
                { about(document, props.words) }
                if document.expires_at.is_some() {
                    { ", kept for a day" }
                }
            </span>
            { for props.incomplete.iter().chain(&props.notes).map(|note| html! { <span class="warning">{ note.clone() }</span> }) }
            <span class="actions">
                <button onclick={again} aria-label={format!("Count again: {}", document.name)}>{ "Count again" }</button>
                if props.may_delete {
                    <button onclick={move |_: MouseEvent| controller.delete(id)} aria-label={format!("Delete {}", document.name)}>
                        { "Delete" }
                    </button>
                }
            </span>
            if let Some(fields) = props.fields.as_ref().filter(|fields| !fields.is_empty()) {
                <span class="said"><bdi>{ fields.clone() }</bdi></span>
            }
        </li>
    }
}

/// `Word document, 57 words, 1.2 kB`.
fn about(document: &Document, words: Option<u64>) -> String {
    let kind = document.origin.as_ref().map(|origin| origin.kind.clone());
    let words = words.map(|words| plural(words, "word", "words"));
    let by = document.by.as_ref().map(|by| format!("added by {}", by.name));
    let parts = kind.into_iter().chain(words).chain([bytes(document.bytes)]).chain(by);
    let parts: Vec<String> = parts.collect();
    parts.join(", ")
}
