//! The texts that a project has removed. Those who manage the room can restore or erase them.

use crate::page::browser::address;
use crate::page::browser::format::{count, day_and_time, plural};
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::model::ModelProps;
use base::ids::DocumentId;
use base::time::Time;
use catalogue::{Answer, Edit, Query, TrashPage, TrashedText};
use node::api::{Reply, Request};
use yew::prelude::*;

async fn page_after(controller: &Controller, after: Option<(Time, DocumentId)>) -> Option<TrashPage> {
    match controller.ask(Request::ReadCatalogue { query: Query::Trash { after } }).await? {
        Ok(Reply::Catalogue(Answer::Trash(page))) => Some(page),
        _ => None,
    }
}

/// Goes from the latest to the oldest, so a text that arrives meanwhile stays.
async fn empty(controller: &Controller, mut page: TrashPage) -> Option<()> {
    loop {
        let last = page.texts.last()?;
        let ids: Vec<DocumentId> = page.texts.iter().map(|text| text.id).collect();
        if !controller.edit(Edit::Erase, &ids).await {
            return None;
        }
        page = page_after(controller, Some((last.since, last.id))).await?;
    }
}

/// It is hidden while it is empty.
#[component]
pub fn Trash(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let page = use_state_eq(TrashPage::default);
    let reload = use_callback(page.setter(), {
        let controller = controller.clone();
        move |(), page| {
            let page = page.clone();
            controller.spawn(async move |controller| {
                page_after(&controller, None).await.into_iter().for_each(|new| page.set(new))
            });
        }
    });
    // While this tab adds texts, each would cost another read.
    let is_idle = model.is_loaded && model.files_added == 0;
    use_effect_with(is_idle.then_some(model.texts_changed), {
        let reload = reload.clone();
        move |revision| revision.iter().for_each(|_| reload.emit(()))
    });
    if page.total == 0 {
        return Html::default();
    }

    let row = |text: &TrashedText| {
        let id = text.id;
        let restore =
            controller.on_click(move |it| it.spawn(async move |it| _ = it.edit(Edit::Recover, &[id]).await));
        let what = if text.is_earlier_version { "Earlier version, removed" } else { "Removed" };
        html! {
            <li key={id.to_string()}>
                <bdi>{ &text.name }</bdi>
                <button class="link restore" onclick={restore} aria-label={format!("Restore {}", text.name)}>{ "Restore" }</button>
                <small>{ format!("{what} {}", day_and_time(text.since)) }</small>
            </li>
        }
    };
    let erase = controller.on_click({
        let page = page.clone();
        let reload = reload.clone();
        move |controller| {
            let page = (*page).clone();
            let reload = reload.clone();
            if address::confirm(&format!(
                "Erase {} for everyone? This can’t be undone.",
                plural(page.total as u64, "text", "texts")
            )) {
                controller.spawn(async move |controller| {
                    empty(&controller, page).await;
                    reload.emit(());
                });
            }
        }
    });
    html! {
        <details id="trash" ontoggle={reload.reform(|_| ())}>
            <summary>{ format!("Trash ({})", count(page.total as u64)) }</summary>
            <p class="quiet">{ format!("These texts don’t count. They return with their files, and are erased after {}.", plural(page.days.into(), "day", "days")) }</p>
            <ul>{ for page.texts.iter().map(row) }</ul>
            if page.has_more {
                <p class="quiet">{ "To list the others, run " }<code>{ "wordraft trash ls" }</code>{ "." }</p>
            }
            <button id="empty-trash" onclick={erase}>{ "Empty the trash" }</button>
        </details>
    }
}
