//! A text that is added again takes the place of its earlier version, which can be restored.

use crate::page::browser::address;
use crate::page::browser::format::{bytes, day_and_time, plural};
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::model::{Model, ModelProps, is_of_folder, may_change};
use crate::page::state::question::Question;
use base::ids::DocumentId;
use node::program::Level;
use node::sources::{IMPORTING, REPLACED_BY, Replacement};
use node::state_machine::TextFields;
use yew::prelude::*;

fn plan(model: &Model, texts: &[DocumentId]) -> Replacement {
    let permission = address::permission();
    model
        .sources()
        .make_current(&texts.iter().copied().collect(), &|text| may_change(model, text, permission))
}

/// Changes which texts count, and shows their words.
fn apply(controller: &Controller, changes: Vec<(DocumentId, TextFields)>) {
    controller.spawn(async move |controller| {
        controller.set_fields(changes).await;
        controller.open(Some(Question::WordList { texts: String::new() }));
    });
}

/// Replaces the earlier versions of the texts that this tab has just added, and says so.
#[component]
pub fn Replacing(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let done = use_state(Replacement::default);
    // Only its fields tell whose text it is.
    let is_marked = |id| model.fields.get(id).is_some_and(|fields| fields.contains_key(IMPORTING));
    let are_known = model.arrived.iter().all(|id| model.documents.contains_key(id) && !is_marked(id))
        && model.described.iter().all(|id| model.fields.contains_key(id));
    // The relay of an earlier release would go on counting both versions.
    let is_ready = are_known && model.level() >= Level::LOCALITY;
    let handled = use_mut_ref(Vec::new);
    use_effect_with((model.arrived.clone(), is_ready), {
        let controller = controller.clone();
        let model = model.clone();
        let done = done.setter();
        move |(arrived, is_ready)| {
            if !is_ready || handled.replace(arrived.clone()) == *arrived {
                return;
            }
            let mut plan = plan(&model, arrived);
            let changes = std::mem::take(&mut plan.changes).into_iter().collect();
            controller.spawn(async move |controller| {
                controller.set_fields(changes).await;
                done.set(plan);
            });
        }
    });

    let close = done.setter();
    let count_both = controller.on_click({
        let done = done.clone();
        move |controller| {
            let unmarked = |id: &DocumentId| (*id, [(REPLACED_BY.to_owned(), String::new())].into());
            apply(controller, done.replaced.iter().map(unmarked).collect());
            done.set(Replacement::default());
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
                <button onclick={move |_| close.set(Replacement::default())}>{ "OK" }</button>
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
    let replaced = model.sources().replaced();
    let mut versions: Vec<_> =
        model.documents.values().filter(|text| replaced.get(&text.id) == Some(current)).collect();
    versions.sort_by_key(|text| std::cmp::Reverse(text.added_at));

    let rows = versions.into_iter().map(|text| {
        let id = text.id;
        let known = model.clone();
        let restore = controller.on_click(move |controller| apply(controller, plan(&known, &[id]).changes.into_iter().collect()));
        html! {
            <div class="version">
                { format!("Version of {}, {}", day_and_time(text.added_at), bytes(text.bytes)) }
                <span class="actions">
                    <button class="link" onclick={controller.on_click(move |it| it.open(Some(Question::reading(id, 0, ""))))}>{ "Read" }</button>
                    if may_change(model, text, address::permission()) && !is_of_folder(text) {
                        <button class="link restore" onclick={restore}>{ "Restore" }</button>
                    }
                </span>
            </div>
        }
    });
    rows.collect()
}
