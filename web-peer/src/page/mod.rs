//! The Yew page. It runs on the main thread, and leaves consensus, storage and counting to the workers.
//!
//! Data flows one way: `controller` sends user actions to the node, the node's notifications become `model::Action`s,
//! and the views are functions of `model::Model`.

mod answer;
mod ask;
mod chart;
mod cluster;
mod controller;
mod copyable;
mod deletion;
mod describe;
mod documents;
mod dropped;
mod encoding;
mod fields;
mod format;
mod header;
mod hiding;
mod intake;
mod invite;
mod job;
mod lifecycle;
mod link;
mod lists;
mod map;
mod model;
mod notices;
mod place;
mod plot;
mod reading;
mod result;
mod rules;
mod script;
mod storage;
mod table;
mod text;
mod ticks;
mod timeline;
mod top;
mod upload;
mod watcher;

use crate::bridge::{Connection, Notice};
use controller::Controller;
use futures_util::future::join;
use model::{End, Model};
use yew::platform::spawn_local;
use yew::prelude::*;

/// Shows the page, which starts this tab's node.
pub fn run() {
    spawn_local(async {
        join(link::recall(), hiding::recall()).await;
        yew::Renderer::<App>::new().render();
    });
}

#[component]
fn App() -> Html {
    let model = use_reducer(Model::default);
    let controller = use_memo((), |()| Controller::new(model.dispatcher()));
    use_effect_with(controller.clone(), |controller| controller.start());

    let connected = model.connection == Some(Connection::Connected);
    let has_leader = model.cluster.as_ref().is_some_and(|cluster| cluster.leader.is_some());
    use_effect_with((controller.clone(), connected && has_leader), |(controller, ready)| {
        if *ready {
            controller.load();
        }
    });

    let page = if place::only_watches() {
        // Without the controls: the relay would refuse what they ask for.
        html! {
            <main class="columns watching">
                <div class="column">
                    <job::Jobs model={model.clone()} />
                    <documents::Documents model={model.clone()} />
                </div>
                <div class="column">
                    <cluster::Cluster model={model.clone()} />
                    <timeline::Timeline model={model.clone()} />
                </div>
                <ask::Ask model={model.clone()} {connected} />
            </main>
        }
    } else {
        html! {
            <main>
                <Ended end={model.end.clone()} />
                // After the node stops, its last state stays visible but inert.
                <div class={classes!("columns", model.end.is_some().then_some("past"))} inert={model.end.is_some()}>
                    if model.end != Some(End::Erased) {
                        <div class="column">
                            <intake::Intake model={model.clone()} />
                            <job::Jobs model={model.clone()} />
                        </div>
                    }
                    // Wait for the cluster card, so that the layout does not shift.
                    if model.cluster.is_some() {
                        <div class="column">
                            <cluster::Cluster model={model.clone()} />
                            <timeline::Timeline model={model.clone()} />
                        </div>
                        <ask::Ask model={model.clone()} {connected} />
                        <div class="column">
                            <documents::Documents model={model.clone()} />
                        </div>
                        <div class="column">
                            <invite::Invite {connected} />
                        </div>
                    }
                </div>
            </main>
        }
    };
    html! {
        <ContextProvider<Controller> context={(*controller).clone()}>
            <rules::Provider>
                <hiding::Provider>
                    <header::Header model={model.clone()} />
                    { page }
                    <notices::Notices model={model.clone()} />
                </hiding::Provider>
            </rules::Provider>
        </ContextProvider<Controller>>
    }
}

#[derive(PartialEq, Properties)]
struct EndedProps {
    end: Option<End>,
}

/// Explains why the node has stopped, and offers to restart it.
#[component]
fn Ended(props: &EndedProps) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let Some(end) = &props.end else { return Html::default() };
    let (title, explanation) = match end {
        End::Stopped => (
            "You have left.",
            "The others continue. What this browser has stored stays on this computer, for when you come back. On a shared \
             computer, delete it."
                .to_owned(),
        ),
        End::Erased => {
            let text = "Nothing is stored here any more. If you came by a link, the browser’s history still has it: delete it there, too.";
            return html! { <section class="card notice" role="alert"><h2>{ "Deleted." }</h2><p>{ text }</p></section> };
        }
        End::Failed(message) => ("This tab's node cannot continue.", message.clone()),
    };
    let restart = {
        let controller = controller.clone();
        move |_: MouseEvent| controller.restart()
    };
    let erase = move |_: MouseEvent| controller.erase();
    html! {
        <section class="card notice" role="alert">
            <h2>{ title }</h2>
            <p>{ explanation }</p>
            <p class="choices left">
                <button class="primary" onclick={restart}>{ "Join again" }</button>
                <button id="erase" onclick={erase}>{ "Delete what is stored here" }</button>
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
