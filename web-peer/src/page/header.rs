//! The header of all views: the room, the views, who is here, *Invite*, and the menu.

use super::controller::{Controller, use_controller};
use super::delay::Later;
use super::export::save;
use super::lazy::{Lazy, Part};
use super::markup::value_of;
use super::model::ModelProps;
use super::navigation::{View, ViewLink, use_new_room};
use super::place::{self, RoomAddress};
use super::popover::Popover;
use super::{link, text};
use crate::bridge::Connection;
use node::wire::invitation::Permission;
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_bindgen_futures::JsFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

#[component]
pub fn Header(props: &ModelProps) -> Html {
    let model = &props.model;
    let room = RoomAddress::here().map(|place| place.room.to_string()).unwrap_or_default();
    let state = match model.connection {
        _ if model.end.is_some() => "bad",
        Some(Connection::Connected) => "good",
        Some(Connection::Refused { .. }) => "bad",
        _ => "waiting",
    };
    let me = model.own_member();
    let watches = place::only_watches();
    let views = View::ALL.into_iter().filter(|view| !watches || *view != View::Keys);
    html! {
        <header class="top">
            <h1 class="brand">{ "word" }<span>{ "raft" }</span></h1>
            <p class="room"><span class="unseen">{ "Room " }</span>{ room }</p>
            <nav class="views" aria-label="Views">
                { for views.map(|view| html! {
                    <ViewLink to={view} id={format!("to-{}", view.title().to_lowercase())}>{ view.title() }</ViewLink>
                }) }
                // In a new tab, because leaving this page would stop its node.
                <a id="to-lab" href="/lab" target="_blank">{ "Lab" }</a>
            </nav>
            <p id="connection" class={state} data-node={me.map(|me| me.node.to_string())} data-role={me.map(|me| me.role.to_string())}>{ text::connection(model) }</p>
            if watches {
                <p class="view-only">{ "View only" }</p>
            } else {
                <Popover id="invite" label="Invite"><Lazy part={Part::Invite} model={model.clone()} /></Popover>
            }
            <Popover id="menu" label="⋯" name="Menu" is_menu=true><Later><Menu model={model.clone()} /></Later></Popover>
        </header>
    }
}

#[component]
fn Menu(props: &ModelProps) -> Html {
    let controller = use_controller();
    let new_room = use_new_room();
    let model = &props.model;
    let leave = match place::only_watches() {
        true => Callback::from(|_| spawn_local(forget_link())),
        false => controller.on_click(Controller::stop),
    };
    let outside =
        |path: &'static str, label: &'static str| html! { <a href={path} target="_blank">{ label }</a> };
    html! {
        <div class="menu">
            if let Some(me) = &model.me {
                <p>{ "You are " }<strong id="my-name">{ me.name.clone() }</strong></p>
            }
            <Theme />
            if let Some(new_room) = new_room {
                <a href={new_room} target="_blank">
                    { "New room" }<small>{ "Empty, and only browsers store and vote" }</small>
                </a>
            }
            { outside("/manual/page", "Manual") }
            { outside("/api/docs", "API") }
            if RoomAddress::here().is_ok_and(|place| place.pass().is_none()) {
                { outside("/metrics", "Metrics") }
            } else if place::permission() == Permission::Manage {
                // A link cannot send the room's secret.
                <button onclick={|_| spawn_local(async { _ = save_metrics().await })}>{ "Download metrics" }</button>
            }
            if model.end.is_none() {
                <button id="stop" onclick={leave}>{ "Leave" }<small>{ "The others continue without this tab" }</small></button>
            }
            <p class="quiet">{ concat!("wordraft ", env!("CARGO_PKG_VERSION")) }</p>
        </div>
    }
}

/// Leaves a view-only page.
async fn forget_link() {
    link::forget().await;
    place::go_home();
}

async fn save_metrics() -> Result<(), JsValue> {
    let response = RoomAddress::here()?.fetch_path("/metrics", None).await?;
    save("metrics.txt", &JsFuture::from(response.blob()?).await?.unchecked_into());
    Ok(())
}

#[component]
fn Theme() -> Html {
    let theme = use_state(place::remembered_theme);
    let current = (*theme).clone();
    let choose = move |event: Event| {
        let chosen = value_of(&event);
        place::set_theme(&chosen);
        theme.set(chosen);
    };
    let option = |value: &'static str, label: &'static str| {
        html! { <option {value} selected={current == value}>{ label }</option> }
    };
    html! {
        <label>
            { "Theme" }
            <select onchange={choose}>
                { option("auto", "automatic") }
                { option("light", "light") }
                { option("dark", "dark") }
            </select>
        </label>
    }
}
