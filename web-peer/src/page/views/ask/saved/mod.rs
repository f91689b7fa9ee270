//! Saved answers: their figures as they were, and whether their texts have changed since.

mod command;
mod form;
mod shared;
mod store;

pub use form::{Props as Answer, SaveForm};
pub use shared::{SavingLink, SharedAnswer};

use super::about::{fingerprint, names_of, use_selected};
use super::excerpt::Excerpt;
use super::tabular;
use crate::page::browser::address::{self, is_for_manager};
use crate::page::browser::format::{capitalised, day_and_time, list, plural};
use crate::page::state::basis::Ids;
use crate::page::state::controller::use_controller;
use crate::page::state::model::{Model, ModelProps};
use crate::page::state::question::Question;
use crate::page::widgets::copyable::Copyable;
use crate::page::widgets::export::Quotation;
use crate::page::widgets::markup::warning;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use store::{Figures, Summary};
use yew::prelude::*;

/// On each side of a quoted hit.
const CONTEXT_BYTES: u64 = 110;

/// Changed texts that are named.
const NAMED_MAX: usize = 10;

/// The context that has the room's saved answers.
#[derive(Clone, Default, PartialEq)]
pub struct SavedAnswers {
    list: Rc<Vec<Summary>>,
    trouble: Option<String>,
    reload: Callback<()>,
}

impl SavedAnswers {
    pub fn count(&self) -> usize {
        self.list.len()
    }
}

#[hook]
pub fn use_saved() -> SavedAnswers {
    use_context().unwrap_or_default()
}

/// Lists them when the page has joined, and whenever the list is opened.
#[hook]
pub fn use_saved_answers(model: &Model) -> SavedAnswers {
    let controller = use_controller();
    let listed = use_state_eq(|| Ok(Rc::default()));
    let texts = use_mut_ref(|| model.documents.clone());
    texts.replace(model.documents.clone());
    let reload = use_callback(listed.setter(), move |(), listed| {
        let listed = listed.clone();
        let texts = texts.borrow().clone();
        controller.spawn(async move |controller| {
            listed.set(store::list(&controller, &|text| texts.contains_key(&text)).await.map(Rc::new));
        });
    });

    let is_open = matches!(model.asked, Some(Question::Saved { .. }));
    use_effect_with((model.is_loaded && !address::only_watches(), is_open), {
        let reload = reload.clone();
        move |(is_member, _)| _ = is_member.then(|| reload.emit(()))
    });
    SavedAnswers { list: (*listed).clone().unwrap_or_default(), trouble: (*listed).clone().err(), reload }
}

#[component]
pub fn SavedList(ModelProps { model }: &ModelProps) -> Html {
    let saved = use_saved();
    let card = |(at, summary): (usize, &Summary)| {
        html! { <Card key={summary.id.clone()} model={model.clone()} summary={summary.clone()} is_latest={at == 0} /> }
    };
    html! {
        <div id="saved">
            <h2 class="asked">{ "Saved answers" }</h2>
            if let Some(why) = &saved.trouble {
                { warning(&format!("They can’t be listed: {why}.")) }
            } else if saved.list.is_empty() {
                <p class="hint">{ "None yet. Ask a question, and choose Save above its answer." }</p>
            }
            <div>{ for saved.list.iter().enumerate().map(card) }</div>
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct CardProps {
    model: UseReducerHandle<Model>,
    summary: Summary,
    is_latest: bool,
}

#[component]
fn Card(CardProps { model, summary, is_latest }: &CardProps) -> Html {
    let controller = use_controller();
    let saved = use_saved();
    let is_open = use_state(|| *is_latest);
    let figures = use_state(|| None);
    use_effect_with(*is_open && figures.is_none(), {
        let controller = controller.clone();
        let figures = figures.setter();
        let id = summary.id.clone();
        move |is_wanted| {
            if *is_wanted {
                controller
                    .spawn(async move |it| figures.set(Some(store::figures(&it, &id).await.map(Rc::new))));
            }
        }
    });

    let now = use_selected(model, &summary.selection, model.texts_changed);
    let is_same = use_memo((now.clone(), model.texts_changed), |(now, _)| {
        Some(fingerprint(model, now.as_ref().filter(|_| model.is_loaded)?) == summary.fingerprint)
    });
    let status = match *is_same {
        Some(true) => html! { <span class="same">{ "✓ The texts are unchanged" }</span> },
        Some(false) => html! { <span class="changed">{ "The texts have changed since" }</span> },
        None => Html::default(),
    };

    let query = summary.query.clone();
    let id = summary.id.clone();
    let question = format!("Delete the saved answer “{}” for everyone?", summary.title);
    let delete = controller.on_click(move |controller| {
        let id = id.clone();
        let reload = saved.reload.clone();
        if address::confirm(&question) {
            controller.spawn(async move |controller| {
                if let Err(why) = store::delete(&controller, &id).await {
                    controller.report(why);
                }
                reload.emit(());
            });
        }
    });
    let open = *is_open;
    html! {
        <article>
            <h3><button class="link" aria-expanded={open.to_string()} onclick={move |_| is_open.set(!open)}><bdi>{ &summary.title }</bdi></button></h3>
            <p class="choices">
                { status }
                <span class="quiet">{ format!("{}, saved {} by ", plural(summary.texts as u64, "text", "texts"), day_and_time(summary.saved_at)) }<bdi>{ &summary.by }</bdi></span>
                <button class="link again" onclick={move |_| _ = Question::open_query(&query)}>{ "Ask again" }</button>
                if is_for_manager() {
                    <button class="link delete" onclick={delete}>{ "Delete" }</button>
                }
            </p>
            { match figures.as_ref().filter(|_| open) {
                Some(Ok(figures)) => html! { <Content model={model.clone()} figures={figures.clone()} now={now.filter(|_| *is_same == Some(false))} /> },
                Some(Err(why)) => warning(&format!("It can’t be shown: {why}.")),
                None => Html::default(),
            } }
        </article>
    }
}

#[derive(PartialEq, Properties)]
struct ContentProps {
    model: UseReducerHandle<Model>,
    figures: Rc<Figures>,
    /// The texts that the selection has today, if they have changed.
    now: Option<Ids>,
}

#[component]
fn Content(ContentProps { model, figures, now }: &ContentProps) -> Html {
    let is_main = figures.pictures.is_empty();
    let tables = use_memo(figures.clone(), |figures| {
        figures.tables.iter().map(|it| table(it, is_main)).collect::<Html>()
    });

    let quotation = |Quotation { text, hit }: &Quotation| {
        let shown = hit.start.saturating_sub(CONTEXT_BYTES)..hit.end.saturating_add(CONTEXT_BYTES);
        // The size of a row is not known here.
        let bytes = model.documents.get(text).map(|it| it.bytes).or(model.table_of(*text).map(|_| 0))?;
        Some(html! {
            <li key={format!("{text} {}", hit.start)}>
                <Excerpt text={*text} {bytes} {shown} marked={hit.start..hit.end.max(hit.start)} />
                <small><bdi>{ model.document_name(*text) }</bdi></small>
            </li>
        })
    };
    let quotations: Vec<Html> = figures.quotations.iter().filter_map(quotation).collect();
    let deleted = (figures.quotations.len() - quotations.len()) as u64;
    html! {
        <div class="content">
            { now.as_ref().filter(|_| !figures.versions.is_empty()).map(|now| changes(model, figures, now)) }
            { for figures.pictures.iter().map(picture) }
            if !quotations.is_empty() {
                <ul class="quotations">{ for quotations }</ul>
            }
            if deleted > 0 {
                <p class="quiet gone">{ format!("{} deleted with the text.", plural(deleted, "quotation was", "quotations were")) }</p>
            }
            { (*tables).clone() }
            if !figures.left_out.is_empty() {
                <p class="quiet">{ format!("Too large to keep: {}.", list(&figures.left_out)) }</p>
            }
            <h4>{ "Citation" }</h4>
            <Copyable text={figures.citation.clone()} what="citation" />
            <h4>{ "In a terminal" }</h4>
            if crate::site::is_site() {
                <p class="quiet">{ "First download your texts, and give that file to " }<code>{ "wordraft open" }</code>{ "." }</p>
            }
            <div class="commands">{ for figures.commands.iter().map(|command| html! { <Copyable text={command.clone()} what="command" /> }) }</div>
        </div>
    }
}

/// An image runs no script, whoever has written the key.
fn picture([title, svg]: &[String; 2]) -> Html {
    html! { <img alt={title.clone()} src={format!("data:image/svg+xml,{}", js_sys::encode_uri_component(svg))} /> }
}

fn table((name, sheet): &(String, bridge::files::OwnedSheet), is_open: bool) -> Html {
    let view = tabular::view(&tables::Sheet { name: "figures", ..sheet.clone().take() });
    html! { <details open={is_open}><summary><bdi>{ capitalised(name) }</bdi></summary>{ view }</details> }
}

/// Names the texts that differ. An edited text has a new id, and its old name.
fn changes(model: &Model, figures: &Figures, now: &Ids) -> Html {
    let now: BTreeMap<_, _> = names_of(model, now).into_iter().collect();
    let then: BTreeSet<_> = figures.versions.iter().map(|(id, _)| id).collect();
    let gone: BTreeSet<String> = figures
        .versions
        .iter()
        .filter(|(id, _)| !now.contains_key(id))
        .map(|(_, name)| name.clone())
        .collect();
    let new: BTreeSet<String> =
        now.iter().filter(|(id, _)| !then.contains(id)).map(|(_, name)| name.clone()).collect();

    let groups = [("Edited", &gone & &new), ("New", &new - &gone), ("No longer among them", &gone - &new)];
    let lines = groups.iter().filter(|(_, names)| !names.is_empty()).map(|(what, names)| {
        let mut shown: Vec<String> = names.iter().take(NAMED_MAX).cloned().collect();
        shown.extend((names.len() > NAMED_MAX).then(|| format!("{} more", names.len() - NAMED_MAX)));
        html! { <p>{ *what }{ ": " }<bdi>{ list(&shown) }</bdi></p> }
    });
    html! {
        <div class="suggestion changes">
            { for lines }
            if gone.is_empty() && new.is_empty() {
                <p>{ if model.has_tables() { "Their rows, names or fields have changed." } else { "Their names or fields have changed." } }</p>
            }
            <p class="quiet">{ "The figures below are as they were saved." }</p>
        </div>
    }
}
