//! An answer that a view-only link could not ask for is saved, and its link shows the saved figures.

use super::form::{self, Stage};
use super::store::{self, Saved};
use super::{picture, table};
use crate::page::browser::address::Address;
use crate::page::browser::format::capitalised;
use crate::page::browser::http::use_revised;
use crate::page::state::controller::use_controller;
use crate::page::state::question::Question;
use crate::page::widgets::copyable::CopyButton;
use crate::page::widgets::export;
use crate::page::widgets::markup::warning;
use base::limits::SAVED_ANSWERS_MAX;
use bridge::files::OwnedSheet;
use node::wire::fragment::Pass;
use serde::Deserialize;
use words::Mode;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct LinkProps {
    pub answer: form::Props,
    pub address: Address,
    pub pass: Option<Pass>,
    pub remark: String,
}

/// Browsers let a page copy only during a click, so the link is made first, and its answer is saved meanwhile.
#[component]
pub fn SavingLink(LinkProps { answer, address, pass, remark }: &LinkProps) -> Html {
    let controller = use_controller();
    let saved = super::use_saved();
    let frame = use_node_ref();
    let offered = export::use_offered();
    let id = use_memo((answer.query.clone(), answer.fingerprints.clone(), answer.selected.clone()), |_| {
        store::new_id()
    });
    let id = *id;
    let progress = use_state_eq(|| (id, Stage::Asking));
    let stage = if progress.0 == id { progress.1.clone() } else { Stage::Asking };

    if stage == Stage::Asking && saved.list.len() >= SAVED_ANSWERS_MAX {
        return html! { <p>{ "To share this answer, delete a saved one first." }</p> };
    }
    if offered.is_empty() || answer.selected.is_none() {
        return html! { <p class="quiet">{ "There are no figures to share yet." }</p> };
    }

    let save = {
        let answer = answer.clone();
        let offered = offered.clone();
        let frame = frame.clone();
        let is_done = matches!(stage, Stage::Saving | Stage::Saved);
        Callback::from(move |()| {
            if is_done {
                return;
            }
            let mut summary = form::summary(&answer, capitalised(&answer.title));
            summary.is_shared = true;
            let figures = form::figures(answer.clone(), offered.clone(), frame.clone());
            let progress = progress.setter();
            let reload = saved.reload.clone();
            progress.set((id, Stage::Saving));
            controller.spawn(async move |controller| {
                let outcome = store::save(&controller, id, &Saved { summary, figures: figures.await }).await;
                progress.set((id, outcome.map_or_else(Stage::Failed, |()| Stage::Saved)));
                reload.emit(());
            });
        })
    };

    let query = Question::Shared { id: id.to_string() }.query(Mode::default(), &[]);
    html! {
        <div class="share">
            <CopyButton text={address.link_to(&query, pass.as_ref())} what="link to this result" label="Copy link" on_copy={save} />
            <small>{ "It shows this answer as it is now, without quotations. " }{ remark }</small>
            { match &stage {
                Stage::Asking | Stage::Saving => Html::default(),
                Stage::Saved => html! { <small role="status">{ "✓ Saved. Delete the saved answer to withdraw it." }</small> },
                Stage::Failed(why) => warning(&format!("The link doesn’t work, because the answer is not saved: {why}.")),
            } }
            <div hidden=true ref={frame}>{ form::charts(&offered) }</div>
        </div>
    }
}

/// The page's side of [`api::SharedAnswer`].
#[derive(Deserialize)]
struct Figures {
    title: String,
    pictures: Vec<[String; 2]>,
    tables: Vec<(String, OwnedSheet)>,
}

#[derive(PartialEq, Properties)]
pub struct AnswerProps {
    pub id: String,
}

#[component]
pub fn SharedAnswer(AnswerProps { id }: &AnswerProps) -> Html {
    let answer = use_revised::<Figures>(format!("answers/{}", api::url_part(id)), 0);
    match answer.as_deref() {
        None => Html::default(),
        Some(Err(why)) => warning(&format!("It can’t be shown: {why}.")),
        Some(Ok(Figures { title, pictures, tables })) => html! {
            <div id="saved">
                <h2 class="asked"><bdi>{ title }</bdi></h2>
                <article class="content">
                    { for pictures.iter().map(picture) }
                    { for tables.iter().map(|it| table(it, pictures.is_empty())) }
                </article>
            </div>
        },
    }
}
