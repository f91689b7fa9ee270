//! The page header: the tab's name, its connection, and a summary of the cluster.

use super::controller::Controller;
use super::link::LinkForm;
use super::model::Model;
use super::place::RoomAddress;
use super::{format, place, text};
use crate::bridge::Connection;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
}

#[component]
pub fn Header(props: &Props) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let model = &props.model;
    let stop = {
        let controller = controller.clone();
        move |_: MouseEvent| controller.stop()
    };
    let watches = place::only_watches();
    let name = model.me.as_ref().map_or("…", |me| me.name.as_str());
    let state = match model.connection {
        _ if model.end.is_some() => "bad",
        Some(Connection::Connected) => "good",
        Some(Connection::Refused { .. }) => "bad",
        _ => "waiting",
    };
    html! {
        <header>
            <div class="bar">
                <h1>{ "word" }<span>{ "raft" }</span></h1>
                <p class="me">
                    if watches {
                        { "View only " }
                    } else {
                        { "You are " }<strong id="my-name">{ name.to_owned() }</strong>
                    }
                    <span id="connection" class={classes!("pill", state)}>
                        { text::connection(model) }
                    </span>
                </p>
                <Theme />
                if watches {
                    <button onclick={move |_: MouseEvent| controller.forget()} title="Remove the link from this browser.">{ "Leave" }</button>
                } else if model.end.is_none() {
                    <button id="stop" onclick={stop} title="The others continue. You can then delete what is stored here.">
                        { "Leave" }
                    </button>
                }
            </div>
            if model.end.is_none() {
                <Sentence model={props.model.clone()} />
            }
        </header>
    }
}

/// One sentence each on the status of this tab and of the cluster.
#[component]
fn Sentence(props: &Props) -> Html {
    let Model { cluster, connection, .. } = &*props.model;
    let Ok(place) = RoomAddress::here() else { return Html::default() };
    let title = match place.pass() {
        None => "This room is protected",
        Some(_) if place.has_ended() => "This link has expired",
        Some(_) => "The relay refused your connection",
    };
    let is_refused = matches!(connection, Some(Connection::Refused { .. }));
    html! {
        <div aria-live="polite">
            <p id="standing">{ text::standing(&props.model, &place) }</p>
            if let Some(view) = cluster.as_ref().filter(|view| view.quorum.voters > 0 && !is_refused) {
                <p class="sentence" id="cluster-sentence">{ format::sentence(text::cluster(&props.model, view)) }</p>
            }
            if let Some(Connection::Refused { reason, outdated }) = connection {
                <div class="trouble" id="refused">
                    <p><strong>{ title }</strong></p>
                    <p>{ reason.clone() }</p>
                    if !outdated {
                        <LinkForm />
                    }
                </div>
            }
        </div>
    }
}

#[component]
fn Theme() -> Html {
    let theme = use_state(place::remembered_theme);
    let choose = {
        let theme = theme.clone();
        Callback::from(move |event: Event| {
            let chosen = event.target_unchecked_into::<web_sys::HtmlSelectElement>().value();
            place::set_theme(&chosen);
            theme.set(chosen);
        })
    };
    let option = |value: &'static str, label: &'static str| {
        html! { <option {value} selected={*theme == value}>{ label }</option> }
    };
    html! {
        <label class="theme">
            <span class="unseen">{ "Colours" }</span>
            <select onchange={choose}>
                { option("auto", "Theme: automatic") }
                { option("light", "Light") }
                { option("dark", "Dark") }
            </select>
        </label>
    }
}
