//! The header of all views: the room, the views, who is here, *Invite*, and the menu.

use crate::page::browser::address::{self, RoomAddress, is_for_manager};
use crate::page::browser::link;
use crate::page::browser::navigation::View;
use crate::page::browser::person::{name, set_name};
use crate::page::browser::saving::save;
use crate::page::state::controller::use_controller;
use crate::page::state::loading::{Panel, Part};
use crate::page::state::model::ModelProps;
use crate::page::state::{room, sentences};
use crate::page::widgets::delay::Later;
use crate::page::widgets::lazy::Lazy;
use crate::page::widgets::markup::value_of;
use crate::page::widgets::popover::Popover;
use crate::page::widgets::view_link::ViewLink;
use crate::site::is_site;
use bridge::Connection;
use node::wire::invitation::Permission;
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_bindgen_futures::JsFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

#[component]
pub fn Header(props: &ModelProps) -> Html {
    let model = &props.model;
    let brand = html! { <h1 class="brand" translate="no">{ "word" }<span>{ "raft" }</span></h1> };
    if model.is_outside() && (address::is_entrance() || !model.is_loaded) {
        return html! { <header class="top">{ brand }</header> };
    }
    let state = match model.connection {
        _ if model.end.is_some() => "bad",
        Some(Connection::Connected) => "good",
        Some(Connection::Refused { .. }) => "bad",
        _ => "waiting",
    };
    let me = model.own_member();
    let watches = address::only_watches();
    html! {
        <header class="top">
            { brand }
            <p class="room"><span class="unseen">{ "Room " }</span><bdi translate="no">{ model.room_name() }</bdi></p>
            <nav class="views" aria-label="Views">{ views("to") }</nav>
            <p id="connection" class={state} data-node={me.map(|me| me.node.to_string())} data-role={me.map(|me| me.role.to_string())}>{ sentences::connection(model) }</p>
            if watches {
                <p class="view-only">{ if address::hides_texts() { "View only" } else { "Read only" } }</p>
            } else if is_for_manager() || model.is_loaded && model.kept_as.is_none() {
                <Popover id="invite" label="Invite"><Lazy part={Part::Rooms} model={model.clone()} /></Popover>
            }
            <Popover id="menu" label="⋯" name="Menu" is_menu=true><Later><Menu model={model.clone()} /></Later></Popover>
            if let Some((clicks, panel)) = model.dialog {
                <Lazy key={clicks} part={Part::Rooms} {panel} model={model.clone()} />
            }
        </header>
    }
}

/// The links to the views. The style sheet shows them in the bar, or on a phone in the menu.
fn views(id_prefix: &str) -> Html {
    let link = |view: View| {
        html! {
            <ViewLink to={view} id={format!("{id_prefix}-{}", view.title().to_ascii_lowercase())}>{ view.title() }</ViewLink>
        }
    };
    View::ALL.into_iter().filter(|view| *view != View::Keys || !address::only_watches()).map(link).collect()
}

#[component]
fn Menu(props: &ModelProps) -> Html {
    let controller = use_controller();
    let manages = address::permission() == Permission::Manage;
    let is_last = room::has_last_copy(&props.model);
    let model = &props.model;
    let leave = match address::only_watches() {
        true => Callback::from(|_| _ = RoomAddress::here().map(|here| spawn_local(link::forget(here.room)))),
        false => controller.on_click(move |controller| {
            if !is_last || address::confirm("No other open tab has this room’s texts. Leave anyway?") {
                controller.stop();
            }
        }),
    };
    let outside =
        |path: &'static str, label: &'static str| html! { <a href={path} target="_blank">{ label }</a> };
    html! {
        <div class="menu">
            <div class="views">{ views("menu") }</div>
            if let Some(me) = &model.me {
                <p>{ "You are " }<strong id="my-name" translate="no">{ me.name.clone() }</strong></p>
                <NameField key={me.name.clone()} />
            }
            <Theme />
            if is_site() {
                <button id="list-rooms" onclick={controller.show(Panel::List)}>{ "Storage and download" }</button>
                { outside("manual/site.html", "Manual") }
            } else {
                if manages {
                    <button id="create-room" onclick={controller.show(Panel::New)}>{ "New room" }<small>{ "For a class or a project" }</small></button>
                }
                <button id="list-rooms" onclick={controller.show(Panel::List)}>
                    { "My rooms" }{ manages.then(|| html! { <small>{ "Open, download or delete" }</small> }) }
                </button>
                { outside("/manual/page", "Manual") }
                if address::is_operator() {
                    { outside("/api/docs", "API") }
                }
                if RoomAddress::here().is_ok_and(|place| place.pass().is_none()) {
                    { outside("/metrics", "Metrics") }
                } else if address::is_operator() {
                    // A link cannot send the room's secret.
                    <button onclick={|_| spawn_local(async { _ = save_metrics().await })}>{ "Download metrics" }</button>
                }
            }
            if model.end.is_none() {
                <button id="stop" onclick={leave}>{ "Leave" }{ manages.then(|| html! { <small>{ "The others continue without this tab" }</small> }) }</button>
            }
            <p class="quiet">{ concat!("wordraft ", env!("CARGO_PKG_VERSION")) }</p>
        </div>
    }
}

async fn save_metrics() -> Result<(), JsValue> {
    let response = RoomAddress::here()?.fetch("/metrics", None).await?;
    save("metrics.txt", &JsFuture::from(response.blob()?).await?.unchecked_into());
    Ok(())
}

#[component]
fn Theme() -> Html {
    let theme = use_state(address::remembered_theme);
    let current = (*theme).clone();
    let choose = move |event: Event| {
        let chosen = value_of(&event);
        address::set_theme(&chosen);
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

/// Shows the name as it is when the field appears.
#[component]
pub fn NameField() -> Html {
    let onchange = |event: Event| spawn_local(async move { set_name(&value_of(&event)).await });
    html! {
        <label>{ "Your name" }<input id="own-name" value={name()} maxlength="64" autocomplete="off" {onchange} /></label>
    }
}
