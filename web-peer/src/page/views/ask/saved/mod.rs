//! Saved answers: their figures as they were, and whether their texts have changed since.

mod command;
mod form;
mod migrate;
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
use node::state_machine::Document;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use store::{Figures, Saved};
use yew::prelude::*;

/// On each side of a quoted hit.
const CONTEXT_BYTES: u64 = 110;

/// Changed texts that are named.
const NAMED_MAX: usize = 10;

/// The context that has the room's saved answers.
#[derive(Clone, Default, PartialEq)]
pub struct SavedAnswers {
    list: Rc<Vec<Document>>,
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
    let listed = use_state_eq(|| (Rc::default(), None));
    let texts = use_mut_ref(|| model.documents.clone());
    texts.replace(model.documents.clone());
    let reload = use_callback(listed.setter(), move |(), listed| {
        let listed = listed.clone();
        let texts = texts.borrow().clone();
        controller.spawn(async move |controller| {
            let moved = if is_for_manager() { migrate::move_answers(&controller).await } else { Ok(()) };
            listed.set(match store::list(&controller, &|text| texts.contains_key(&text)).await {
                Ok(list) => (Rc::new(list), moved.err()),
                Err(why) => (Rc::default(), Some(why)),
            });
        });
    });

    let is_open = matches!(model.asked, Some(Question::Saved { .. }));
    use_effect_with((model.is_loaded && !address::only_watches(), is_open), {
        let reload = reload.clone();
        move |(is_member, _)| _ = is_member.then(|| reload.emit(()))
    });
    let (list, trouble) = (*listed).clone();
    SavedAnswers { list, trouble, reload }
}

#[component]
pub fn SavedList(ModelProps { model }: &ModelProps) -> Html {
    let saved = use_saved();
    let card = |(at, answer): (usize, &Document)| {
        html! { <Card key={answer.id.to_string()} model={model.clone()} answer={answer.clone()} is_latest={at == 0} /> }
    };
    html! {
        <div id="saved">
            <h2 class="asked">{ "Saved answers" }</h2>
            if let Some(why) = &saved.trouble {
                { warning(&format!("They can’t all be listed: {why}.")) }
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
    answer: Document,
    is_latest: bool,
}

#[component]
fn Card(CardProps { model, answer, is_latest }: &CardProps) -> Html {
    let controller = use_controller();
    let reload = use_saved().reload;
    let saved = use_state(|| None);
    use_effect_with(answer.clone(), {
        let controller = controller.clone();
        let saved = saved.setter();
        move |answer| {
            let answer = answer.clone();
            controller.spawn(async move |it| saved.set(Some(store::read(&it, &answer).await.map(Rc::new))));
        }
    });

    let id = answer.id;
    let delete_button = |question: String| {
        let reload = reload.clone();
        let delete = controller.on_click(move |controller| {
            let reload = reload.clone();
            if address::confirm(&question) {
                controller.spawn(async move |controller| {
                    if let Err(why) = store::delete(&controller, id).await {
                        controller.report(why);
                    }
                    reload.emit(());
                });
            }
        });
        html! { if is_for_manager() { <button class="link delete" onclick={delete}>{ "Delete" }</button> } }
    };

    let content = match &*saved {
        None => Html::default(),
        Some(Ok(saved)) => {
            let delete =
                delete_button(format!("Delete the saved answer “{}” for everyone?", saved.summary.title));
            html! { <Opened model={model.clone()} saved={saved.clone()} is_latest={*is_latest} {delete} /> }
        }
        Some(Err(why)) => html! {
            <>
                { warning(&format!("The answer of {} can’t be shown: {why}.", day_and_time(answer.added_at))) }
                { delete_button("Delete this saved answer for everyone?".to_owned()) }
            </>
        },
    };
    html! { <article>{ content }</article> }
}

#[derive(PartialEq, Properties)]
struct OpenedProps {
    model: UseReducerHandle<Model>,
    saved: Rc<Saved>,
    is_latest: bool,
    /// The button that deletes the answer.
    delete: Html,
}

/// The inside of a card, once its answer has been read.
#[component]
fn Opened(OpenedProps { model, saved, is_latest, delete }: &OpenedProps) -> Html {
    let summary = &saved.summary;
    let is_open = use_state(|| *is_latest);

    let now = use_selected(model, &summary.selection, "", model.texts_changed);
    let is_same = use_memo((now.clone(), model.texts_changed), |(now, _)| {
        Some(fingerprint(model, now.as_ref().filter(|_| model.is_loaded)?) == summary.fingerprint)
    });
    let status = match *is_same {
        Some(true) => html! { <span class="same">{ "✓ The texts are unchanged" }</span> },
        Some(false) => html! { <span class="changed">{ "The texts have changed since" }</span> },
        None => Html::default(),
    };

    let query = summary.query.clone();
    let open = *is_open;
    html! {
        <>
            <h3><button class="link" aria-expanded={open.to_string()} onclick={move |_| is_open.set(!open)}><bdi>{ &summary.title }</bdi></button></h3>
            <p class="choices">
                { status }
                <span class="quiet">{ format!("{}, saved {} by ", plural(summary.texts as u64, "text", "texts"), day_and_time(summary.saved_at)) }<bdi>{ &summary.by }</bdi></span>
                <button class="link again" onclick={move |_| _ = Question::open_query(&query)}>{ "Ask again" }</button>
                { delete.clone() }
            </p>
            if open {
                <Content model={model.clone()} saved={saved.clone()} now={now.filter(|_| *is_same == Some(false))} />
            }
        </>
    }
}

#[derive(PartialEq, Properties)]
struct ContentProps {
    model: UseReducerHandle<Model>,
    saved: Rc<Saved>,
    /// The texts that the selection has today, if they have changed.
    now: Option<Ids>,
}

#[component]
fn Content(ContentProps { model, saved, now }: &ContentProps) -> Html {
    let figures = &saved.figures;
    let is_main = figures.pictures.is_empty();
    let tables = use_memo(saved.clone(), |saved| {
        saved.figures.tables.iter().map(|it| table(it, is_main)).collect::<Html>()
    });

    let quotation = |Quotation { text, hit }: &Quotation| {
        let shown = hit.start.saturating_sub(CONTEXT_BYTES)..hit.end.saturating_add(CONTEXT_BYTES);
        // The size of a row is not known here.
        let bytes = model.documents.get(text).map(|it| it.bytes).or(model.table_of(*text).map(|_| 0))?;
        Some(html! {
            <li key={format!("{text} {}", hit.start)}>
                <Excerpt text={*text} {bytes} {shown} marked={vec![hit.clone()]} />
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

/// An image runs no script, even if the SVG has one.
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
