//! The view *Texts*: the list of texts next to the questions about them. An empty room shows how to add some.

mod arrival;
mod cells;
mod describe;
mod documents;
mod doubts;
mod example;
mod explorer;
mod intake;
mod job;
mod names;
mod paste;
mod project_doubts;
mod recent_rooms;
mod rename;
mod result;
mod selection;
mod tables;
mod trash;
mod undo;
mod versions;

pub use explorer::Explorer;
pub use job::Jobs;
pub use paste::has_draft;
pub use result::{OtherTotals, Totals};

use super::table_import;
use crate::page::browser::address::{self, is_for_manager};
use crate::page::browser::dropped::{self, Dropped};
use crate::page::browser::navigation::View;
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::loading::{Panel, Part, Piece, use_preload};
use crate::page::state::model::{Model, ModelProps};
use crate::page::state::sentences;
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::delay::{Later, use_lasting};
use crate::page::widgets::lazy::Lazy;
use crate::page::widgets::rules_form::Rules;
use crate::page::widgets::view_link::ViewLink;
use crate::site::is_site;
use recent_rooms::Recent;
use web_sys::DragEvent;
use words::Mode;
use yew::prelude::*;

/// A room with texts usually loads in less time, and then does not appear empty, unless the shell has shown it so already.
const LOADING_MS: u32 = 600;

/// After this time, the page says that the room may not be as empty as it looks.
const JOINING_MS: u32 = 3000;

impl Piece {
    pub fn view(self, model: &UseReducerHandle<Model>) -> Html {
        match self {
            Piece::Uploads => {
                html! {
                    <>
                        <intake::Uploads model={model.clone()} />
                        if let Some(question) = model.doubts.first() {
                            <doubts::VersionDialog key={question.key} question={question.clone()} />
                        } else {
                            <table_import::Tables model={model.clone()} />
                        }
                    </>
                }
            }
            Piece::Paste => html! { <paste::Paste model={model.clone()} /> },
            Piece::Rules => html! { <Rules /> },
        }
    }
}

/// Files can be dropped anywhere in it, even before the tab has joined.
#[component]
pub fn Texts(props: &ModelProps) -> Html {
    let controller = use_controller();
    let model = &props.model;
    let mode = use_mode();
    let hovered = use_state_eq(|| false);
    use_preload(&[Part::Texts], !model.uploads.is_empty());
    let wants_rules = use_state_eq(|| false);
    let has_waited = use_lasting(true, LOADING_MS);
    let is_joining = use_lasting(!model.is_loaded, JOINING_MS);
    let has_shell = *use_memo((), |()| dropped::is_shell_shown());
    use_effect_with((), {
        let controller = controller.clone();
        let mode = *mode;
        move |()| dropped::take_from_shell(move |dropped| count(&controller, dropped, mode))
    });
    let hover = |over: bool| {
        let hovered = hovered.clone();
        move |event: DragEvent| {
            // Selected text can be dragged too, into a field.
            let has_files =
                event.data_transfer().is_some_and(|dragged| dragged.types().includes(&"Files".into(), 0));
            if has_files {
                event.prevent_default();
                hovered.set(over && !address::only_watches());
            }
            has_files
        }
    };
    let on_drop = {
        let leave = hover(false);
        let controller = controller.clone();
        move |event: DragEvent| {
            let Some(dragged) = event.data_transfer().filter(|_| leave(event)) else { return };
            count(&controller, Dropped::of(&dragged), *mode);
        }
    };
    let over = hover(true);
    let leave = hover(false);
    let content = if !model.documents.is_empty() || !model.jobs.is_empty() && address::only_watches() {
        html! { <Lazy part={Part::Texts} model={model.clone()} /> }
    } else if model.is_loaded || has_waited || has_shell {
        let rules = wants_rules
            .then(|| html! { <Lazy part={Part::Files} piece={Piece::Rules} model={model.clone()} /> });
        let rules = html! { <details><summary onclick={move |_| wants_rules.set(true)}>{ "Word rules" }</summary>{ rules }</details> };
        welcome(&controller, model, is_joining, rules)
    } else {
        Html::default()
    };
    html! {
        <div id="drop" class={hovered.then_some("over")}
            ondragover={move |event| _ = over(event)} ondragleave={move |event| _ = leave(event)} ondrop={on_drop}>
            { content }
            if model.files_added + model.uploads.len() + model.questions.len() + model.doubts.len() + model.tables.len() > 0 || model.importing.is_some() {
                <Lazy part={Part::Files} model={model.clone()} />
            }
        </div>
    }
}

fn count(controller: &Controller, dropped: Dropped, mode: Mode) {
    controller.spawn(async move |controller| controller.count(dropped.into_files().await, mode));
}

fn welcome(controller: &Controller, model: &UseReducerHandle<Model>, is_joining: bool, rules: Html) -> Html {
    if address::only_watches() {
        return html! { <div class="notice"><h2>{ "No texts yet" }</h2><p>{ "Results appear here once someone adds texts." }</p></div> };
    }
    html! {
        <div class="welcome">
            <div>
                if is_site() {
                    <h2>{ "Explore your texts" }</h2>
                    <p class="lede">{ "Count, search and compare essays, books or speeches. It all happens in this browser: there is no server and no account." }</p>
                } else if is_joining {
                    <h2>{ "Joining the room …" }</h2>
                    <p class="lede">{ "Texts that others have added will appear once this tab has joined. Files that you choose now will be added then." }</p>
                } else if !is_for_manager() {
                    <h2>{ if model.is_loaded { "You’re in" } else { "Joining the room …" } }</h2>
                } else {
                    <h2>{ "Explore your texts" }</h2>
                    <p class="lede">{ "Add essays, books or speeches. See which words they use, read each word in context, and compare authors and years." }</p>
                }
                if model.kept_as.is_none() && !is_site() {
                    <Recent />
                }
                <div class="drop">
                    <h3>{ if is_for_manager() { "Drop files or a folder here" } else { "Add your text" } }</h3>
                    <p class="quiet">{ "Word, PDF, EPUB, spreadsheets, chats and plain text all work." }</p>
                    <intake::Intake model={model.clone()} is_compact=false />
                </div>
                <p id="readers"><strong>{ sentences::readers() }</strong><br />{ sentences::lifetime(model) }</p>
                if is_for_manager() {
                    if model.kept_as.is_some() {
                        <p>{ "To bring in your class, choose Invite at the top of the page." }</p>
                    } else if !is_site() {
                        <p class="choices">
                            { "For a class or a project:" }
                            <button onclick={controller.show(Panel::New)}>{ "New room" }</button>
                            <button onclick={controller.show(Panel::List)}>{ "My rooms" }</button>
                        </p>
                    }
                    <p>{ if is_site() { "Open more tabs, and they count together. " } else { "The browsers and servers in this room store the texts and count them together. " } }<ViewLink to={View::Cluster}>{ "See how" }</ViewLink></p>
                    { rules }
                }
            </div>
            // One pupil's click would add thirty texts to those of the class.
            if is_for_manager() {
                <Later><example::Example /></Later>
            }
        </div>
    }
}
