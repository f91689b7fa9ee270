//! The Yew page. It runs on the main thread, and leaves consensus, storage and counting to the workers.
//!
//! Data flows one way: `controller` sends user actions to the node, the node's notifications become `model::Action`s,
//! and the views are functions of `model::Model`.
//!
//! Its layers are `browser`, `state`, `widgets`, `charts` and `views`. Each imports only from those before it.

mod browser;
mod charts;
mod state;
mod views;
mod widgets;

pub use state::loading::{Part, Render};

use crate::client::Notice;
use bridge::{Connection, Remedy};
use browser::navigation::{self, View};
use browser::{address, link, person};
use futures_util::future::join;
use state::controller::Controller;
use state::loading::{self, Loader, Panel};
use state::model::{self, End, Model};
use state::question::Question;
use state::{hidden_words, room, word_rules};
use views::{cluster, header, lab, notices, texts};
use widgets::lazy::Lazy;
use yew::platform::spawn_local;
use yew::prelude::*;

/// Shows the page, which starts this tab's node.
pub fn run(loader: Loader) {
    loading::LOADER.get_or_init(|| loader);
    state::table_questions::REGISTERED.get_or_init(|| &views::ask::LINKS);
    spawn_local(async {
        // It needs to see the link before that leaves the address bar.
        person::recall().await;
        join(link::recall(), hidden_words::recall()).await;
        yew::Renderer::<App>::new().render();
    });
}

#[component]
fn App() -> Html {
    let model = use_reducer(|| Model {
        asked: Question::of_address(),
        is_pasting: texts::has_draft(),
        ..Model::default()
    });
    let controller = use_memo((), |()| Controller::new(model.dispatcher()));
    use_effect_with(controller.clone(), |controller| controller.start());

    let has_leader = model.cluster.as_ref().is_some_and(|cluster| cluster.leader.is_some());
    use_effect_with((controller.clone(), model.is_connected() && has_leader), |(controller, ready)| {
        if *ready {
            controller.load();
        }
    });

    room::use_room(&model, &controller);
    let view = navigation::use_view_of_address(
        model.room_name(),
        model.leader().is_some_and(|leader| model.is_me(leader.node)),
    );
    let refusal = refusal(&model);

    // A view stays in the document once it was opened, so that it keeps its input, answers and uploads.
    let opened = use_mut_ref(Vec::<View>::new);
    if !opened.borrow().contains(&view) {
        opened.borrow_mut().push(*view);
    }
    let is_usable = model.end.is_none() && refusal.is_none();
    let section = |of: View, content: Html| {
        let content = opened.borrow().contains(&of).then_some(content);
        html! { <section id={of.title().to_ascii_lowercase()} class="view" aria-label={of.title()} hidden={*view != of || !is_usable}>{ content }</section> }
    };
    html! {
        <ContextProvider<Controller> context={(*controller).clone()}>
            <ContextProvider<UseStateHandle<View>> context={view.clone()}>
                <word_rules::Provider room={model.cluster.as_ref().map(|view| view.word_rules)}>
                    <header::Header model={model.clone()} />
                    <main>
                        if let Some(end) = &model.end {
                            { ended(&controller, end) }
                        }
                        { refusal }
                        if crate::site::is_site() {
                            <Lazy part={Part::Site} model={model.clone()} />
                        }
                        { section(View::Texts, html! { <texts::Texts model={model.clone()} /> }) }
                        { section(View::Cluster, html! { <Lazy part={Part::Cluster} model={model.clone()} /> }) }
                        { section(View::Keys, html! { <Lazy part={Part::Keys} model={model.clone()} is_open={*view == View::Keys && is_usable} /> }) }
                        { section(View::Lab, lab::frame(&model)) }
                        <cluster::Announcer model={model.clone()} />
                    </main>
                    <notices::Notices model={model.clone()} />
                </word_rules::Provider>
            </ContextProvider<UseStateHandle<View>>>
        </ContextProvider<Controller>>
    }
}

/// What the page shows while it has no way into a room.
fn refusal(model: &UseReducerHandle<Model>) -> Option<Html> {
    match model.connection.as_ref().filter(|_| model.end.is_none()) {
        // The relay no longer has this page's parts.
        Some(Connection::Refused { reason, remedy: Remedy::NewPage }) => Some(html! {
            <section class="notice" id="refused" role="alert"><h2>{ "This page is out of date" }</h2><p>{ reason }</p></section>
        }),
        _ => model
            .is_outside()
            .then(|| html! { <Lazy part={Part::Rooms} panel={Panel::Entrance} model={model.clone()} /> }),
    }
}

/// Explains why the node has stopped, and offers to restart it.
fn ended(controller: &Controller, end: &End) -> Html {
    let (title, explanation) = match end {
        End::Stopped => (
            "You have left.",
            "The others continue. What this browser has stored stays on this computer, for when you come back. On a shared \
             computer, delete it."
                .to_owned(),
        ),
        End::Erased => {
            let text = "Nothing is stored here any more. If you came by a link, the browser’s history still has it: delete it there, too.";
            return html! { <section class="notice" role="alert"><h2>{ "Deleted." }</h2><p>{ text }</p></section> };
        }
        End::Failed(message) => ("This tab's node cannot continue.", message.clone()),
    };
    html! {
        <section class="notice" role="alert">
            <h2>{ title }</h2>
            <p>{ explanation }</p>
            <p class="choices">
                <button class="primary" onclick={|_| address::reload()}>{ "Join again" }</button>
                <button id="erase" onclick={controller.on_click(Controller::erase)}>{ "Delete what is stored here" }</button>
            </p>
            <cluster::Recording />
        </section>
    }
}

impl From<Notice> for model::Action {
    fn from(notice: Notice) -> model::Action {
        model::Action::Notice(notice)
    }
}
