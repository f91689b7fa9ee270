//! A text that is added again takes the place of its earlier version, which can be restored.

use crate::page::browser::address;
use crate::page::browser::format::{bytes, day_and_time, plural};
use crate::page::browser::http::parameters;
use crate::page::state::controller::use_controller;
use crate::page::state::model::{Action, Model, ModelProps, may_change};
use crate::page::state::question::Question;
use crate::page::state::rows::{document_of, use_rows};
use api::OtherVersions;
use base::ids::DocumentId;
use node::state_machine::Document;
use std::rc::Rc;
use yew::prelude::*;

/// The most versions of a table's row that are fetched.
const ROW_VERSIONS_MAX: usize = 1000;

/// Says what became of the other versions of the texts that this tab has just added.
#[component]
pub fn Replaced(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let done = &model.versions;
    let close =
        controller.on_click(|controller| controller.dispatch(Action::Replaced(OtherVersions::default())));
    let count_both = controller.on_click({
        let model = model.clone();
        move |controller| {
            controller.separate(
                model
                    .versions
                    .replaced
                    .iter()
                    .copied()
                    .filter(|id| model.documents.contains_key(id))
                    .collect(),
            );
            controller.dispatch(Action::Replaced(OtherVersions::default()));
        }
    });

    let versions = |texts: &[DocumentId]| plural(texts.len() as u64, "earlier version", "earlier versions");
    html! {
        if !done.replaced.is_empty() || !done.kept.is_empty() {
            <div id="replaced" class="suggestion" role="status">
                if done.kept.is_empty() {
                    <p>{ format!("Replaced {} with the same name. To restore one, open its text in the list.", versions(&done.replaced)) }</p>
                } else {
                    <p>{ format!("Still counted: {} with the same name. Delete what is outdated, or ask the person who invited you.", plural(done.kept.len() as u64, "older text", "older texts")) }</p>
                }
                <button onclick={close}>{ "OK" }</button>
                if !done.replaced.is_empty() {
                    <button class="link" onclick={count_both}>{ "Count both" }</button>
                }
            </div>
        }
    }
}

#[derive(PartialEq, Properties)]
pub struct VersionsProps {
    pub model: UseReducerHandle<Model>,
    pub current: DocumentId,
}

/// The other versions of a text, the newest first.
#[component]
pub fn Versions(VersionsProps { model, current }: &VersionsProps) -> Html {
    let controller = use_controller();
    let is_restoring = use_state(|| false);
    let is_row = model.table_of(*current).is_some();
    let search = || parameters(&[("search", &current.to_string()), ("limit", &ROW_VERSIONS_MAX.to_string())]);
    let found = use_rows(model, is_row.then(search));

    let mut versions: Vec<Rc<Document>> = model
        .documents
        .values()
        .filter(|text| model.identities.replaced_by(text.id) == Some(*current))
        .cloned()
        .collect();
    if let Some(Ok(found)) = found.as_deref() {
        let earlier = found.documents.iter().filter(|row| row.replaced_by == Some(*current));
        versions.extend(earlier.filter_map(|row| document_of(model, row)));
    }
    versions.sort_by_key(|text| std::cmp::Reverse(text.added_at));

    let rows = versions.iter().map(|text| {
        let id = text.id;
        let set_restoring = is_restoring.setter();
        let restore = controller.on_click(move |controller| {
            if !is_row {
                return controller.restore(vec![id]);
            }
            let set_restoring = set_restoring.clone();
            set_restoring.set(true);
            controller.spawn(async move |controller| {
                controller.restore_row(id).await;
                set_restoring.set(false);
            });
        });
        html! {
            <div class="version">
                { format!("Version of {}, {}", day_and_time(text.added_at), bytes(text.bytes)) }
                <span class="actions">
                    <button class="link" onclick={controller.on_click(move |it| it.open(Some(Question::reading(id, 0, ""))))}>{ "Read" }</button>
                    if may_change(model, text, address::permission()) {
                        <button class="link restore" disabled={*is_restoring} onclick={restore}>{ "Restore" }</button>
                    }
                </span>
            </div>
        }
    });
    rows.collect()
}
