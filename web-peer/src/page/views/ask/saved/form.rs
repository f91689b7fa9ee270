//! *Save*: keeps the figures on show, with the versions of their texts.

use super::command::command;
use super::store::{self, Figures, Saved, Summary};
use super::use_saved;
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::format::{capitalised, count};
use crate::page::state::basis::Ids;
use crate::page::state::controller::use_controller;
use crate::page::state::model::Model;
use crate::page::state::question::Question;
use crate::page::state::rows::Selected;
use crate::page::views::ask::about::{fingerprint, names_of};
use crate::page::views::ask::filter_bar::use_filter;
use crate::page::widgets::export::{self, Offered, svg_of};
use crate::page::widgets::markup::{value_in, warning};
use crate::page::widgets::popover::close_menu;
use crate::site::is_site;
use base::ids::DocumentId;
use base::limits::{SAVED_ANSWER_TEXTS_MAX, SAVED_ANSWERS_MAX};
use base::time::Time;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

/// These limits keep an answer small, since the list reads all of them.
const CELLS_MAX: usize = 6000;
const PICTURE_BYTES_MAX: usize = 200_000;
const QUOTATIONS_MAX: usize = 50;

/// What there is to say about the answer on show, apart from its figures.
#[derive(Clone, PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub title: String,
    pub query: String,
    pub selection: String,
    pub selected: Option<Ids>,
    /// The number of those that the answer is about.
    pub texts: usize,
    pub citation: String,
    pub requests: Vec<String>,
    pub fingerprints: Vec<String>,
}

#[derive(Clone, PartialEq)]
pub(super) enum Stage {
    Asking,
    Saving,
    Saved,
    Failed(String),
}

#[component]
pub fn SaveForm(props: &Props) -> Html {
    let controller = use_controller();
    let saved = use_saved();
    let title = use_node_ref();
    let frame = use_node_ref();
    let stage = use_state_eq(|| Stage::Asking);
    let offered = export::use_offered();
    let filter = use_filter();

    // The button that had the focus is gone.
    use_effect_with(*stage == Stage::Saved, |is_saved| _ = is_saved.then(|| address::focus("show-saved")));

    let headline = offered.iter().find_map(|offer| match offer {
        Offered::Picture { title, .. } if props.query.contains("trend=") => Some(title.clone()),
        _ => None,
    });
    use_effect_with((headline.unwrap_or_else(|| capitalised(&props.title)), props.query.clone()), {
        let title = title.clone();
        let stage = stage.setter();
        move |(suggested, _)| {
            title.cast::<HtmlInputElement>().inspect(|input| input.set_value(suggested));
            stage.set(Stage::Asking);
        }
    });

    let onsubmit = {
        let props = props.clone();
        let offered = offered.clone();
        let [title, frame] = [title.clone(), frame.clone()];
        let stage = stage.setter();
        let controller = controller.clone();
        let reload = saved.reload.clone();
        move |event: SubmitEvent| {
            event.prevent_default();
            let summary = summary(&props, value_in(&title));
            let figures = figures(props.clone(), offered.clone(), frame.clone());
            let stage = stage.clone();
            let reload = reload.clone();
            stage.set(Stage::Saving);
            controller.spawn(async move |controller| {
                let outcome =
                    store::save(&controller, store::new_id(), &Saved { summary, figures: figures.await })
                        .await;
                stage.set(outcome.map_or_else(Stage::Failed, |()| Stage::Saved));
                reload.emit(());
            });
        }
    };

    if saved.list.len() >= SAVED_ANSWERS_MAX {
        return html! { <p>{ format!("This room has {SAVED_ANSWERS_MAX} saved answers. Delete some first.") }</p> };
    }
    let is_ready = !offered.is_empty() && props.selected.is_some();
    let show = controller
        .on_click(move |controller| controller.open(Some(Question::Saved { texts: filter.clone() })));
    let show = show.reform(|event: MouseEvent| {
        close_menu(&event);
        event
    });
    html! {
        <form autocomplete="off" {onsubmit}>
            <label>{ "Save it in this room as" }<input id="saved-title" ref={title} required=true maxlength="200" /></label>
            <p class="quiet">{ "The room keeps these figures, the versions of their texts, and the command that gives them. It will say when the texts have changed." }</p>
            if *stage == Stage::Saved {
                <p role="status">{ "✓ Saved. " }<button type="button" id="show-saved" class="link" onclick={show}>{ "Show saved answers" }</button></p>
            } else {
                <button id="save-answer" class="primary" disabled={!is_ready || *stage == Stage::Saving}>
                    { if is_ready { "Save this answer" } else { "There are no figures to save yet" } }
                </button>
            }
            if let Stage::Failed(why) = &*stage {
                { warning(&format!("The answer is not saved: {why}.")) }
            }
            <div hidden=true ref={frame}>{ charts(&offered) }</div>
        </form>
    }
}

/// The drawings of the pictures, from which [`figures`] makes their files.
pub(super) fn charts(offered: &[Offered]) -> Html {
    let charts = offered.iter().filter_map(|offer| match offer {
        Offered::Picture { chart, .. } => Some(html! { <div>{ chart.clone() }</div> }),
        _ => None,
    });
    charts.collect()
}

pub(super) fn summary(props: &Props, title: String) -> Summary {
    let now = js_sys::Date::now() as u64;
    let selected = props.selected.clone().unwrap_or_default();

    // The texts may have changed while the answer was on show.
    let current = fingerprint(&props.model, &selected);
    let outdated = props.fingerprints.iter().find(|of_answer| **of_answer != current).cloned();
    Summary {
        title,
        saved_at: Time::from_millis(now),
        by: props.model.me.as_ref().map(|me| me.name.clone()).unwrap_or_default(),
        query: props.query.clone(),
        selection: props.selection.clone(),
        texts: props.texts,
        fingerprint: outdated.unwrap_or(current),
        is_shared: false,
    }
}

/// A side of a comparison can be a count of other texts than the selected ones. Who may see the answer depends on those too.
fn texts_of_compared_counts(model: &Model, selected: &Selected) -> Vec<DocumentId> {
    let Some(Question::Comparison { a, b }) = model.shown_question() else { return Vec::new() };
    let counts = [a, b].into_iter().filter_map(|side| model.jobs.get(&side.parse().ok()?));
    counts
        .flat_map(|job| job.documents.iter().copied())
        .filter(|text| !selected.singles.contains(text))
        .collect()
}

/// `frame` has the drawings of the pictures.
pub(super) async fn figures(props: Props, offered: Vec<Offered>, frame: NodeRef) -> Figures {
    let room = RoomAddress::here()
        .ok()
        .filter(|_| !is_site())
        .map(|place| place.room)
        .unwrap_or_default()
        .to_string();
    let mut figures = Figures { citation: props.citation, ..Figures::default() };
    figures.commands = props.requests.iter().filter_map(|path| command(path, &room)).collect();
    figures.commands.dedup();

    let selected = props.selected.unwrap_or_default();
    let counted = texts_of_compared_counts(&props.model, &selected);
    if selected.singles.len() + counted.len() <= SAVED_ANSWER_TEXTS_MAX {
        figures.versions = names_of(&props.model, &selected);
        figures.versions.extend(counted.into_iter().map(|text| (text, props.model.document_name(text))));
    } else {
        figures.left_out.push("the list of the texts, for which their fingerprint stands".to_owned());
    }

    let first = frame.cast::<Element>().and_then(|frame| frame.first_element_child());
    let mut drawings = std::iter::successors(first, Element::next_element_sibling);
    for offer in offered {
        match offer {
            Offered::Picture { title, caption, .. } => match svg(drawings.next(), &title, &caption).await {
                Some(svg) => figures.pictures.push([title, svg]),
                None => figures.left_out.push(format!("the picture “{title}”")),
            },
            Offered::Table { name, sheet } => {
                let mut sheet = sheet.emit(());
                let rows = sheet.keep_cells(CELLS_MAX);
                figures
                    .left_out
                    .extend((rows > 0).then(|| format!("{} rows of the {name}", count(rows as u64))));
                figures.tables.push((name, sheet));
            }
            Offered::Quotations(all) => {
                figures.quotations.extend(all.iter().take(QUOTATIONS_MAX).cloned());
                let more = all.len().saturating_sub(QUOTATIONS_MAX);
                figures.left_out.extend((more > 0).then(|| format!("{more} further quotations")));
            }
        }
    }
    figures
}

async fn svg(frame: Option<Element>, title: &str, caption: &str) -> Option<String> {
    let file = svg_of(&frame?.first_element_child()?, [title, caption, ""]).ok()?;
    JsFuture::from(file.text()).await.ok()?.as_string().filter(|svg| svg.len() <= PICTURE_BYTES_MAX)
}
