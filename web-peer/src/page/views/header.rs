//! The header of all views: the room, the cluster, *Invite*, and the menu.

use crate::page::browser::address::{self, RoomAddress, is_for_manager};
use crate::page::browser::link;
use crate::page::browser::navigation::View;
use crate::page::browser::person::{name, set_name};
use crate::page::browser::saving::save;
use crate::page::state::controller::use_controller;
use crate::page::state::loading::{Panel, Part};
use crate::page::state::model::{Model, ModelProps};
use crate::page::state::{room, sentences};
use crate::page::widgets::delay::Later;
use crate::page::widgets::lazy::Lazy;
use crate::page::widgets::markup::value_of;
use crate::page::widgets::popover::Popover;
use crate::page::widgets::view_link::ViewLink;
use crate::site::is_site;
use bridge::Connection;
use node::wire::invitation::Permission;
use node::wire::session::Kind;
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_bindgen_futures::JsFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

/// More marks would not fit on a phone.
const MARKS_MAX: usize = 8;

#[component]
pub fn Header(props: &ModelProps) -> Html {
    let model = &props.model;
    let brand = html! { <h1 class="brand" translate="no">{ "word" }<span>{ "raft" }</span></h1> };
    if model.is_outside() && (address::is_entrance() || !model.is_loaded) {
        return html! { <header class="top">{ brand }</header> };
    }
    let watches = address::only_watches();
    html! {
        <header class="top">
            { brand }
            <p class="room"><span class="unseen">{ "Room " }</span><bdi translate="no">{ model.room_name() }</bdi></p>
            <nav aria-label="Views">
                <ViewLink to={View::Texts} id="to-texts">{ "Texts" }</ViewLink>
                <ViewLink to={View::Cluster} id="to-cluster">{ cluster(model) }</ViewLink>
            </nav>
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

/// A mark for each member, the leader's name, and how many are counting.
fn cluster(model: &Model) -> Html {
    let state = match model.connection {
        _ if model.end.is_some() => "bad",
        Some(Connection::Connected) => "good",
        Some(Connection::Refused { .. }) => "bad",
        _ => "waiting",
    };
    let me = model.own_member();
    let leader = model.leader().filter(|_| state == "good");

    // A task is too short for the cluster's view, so whoever has done some of a running count is counting.
    let workers = || model.progress.values().flat_map(|job| &job.workers);
    let mut marks = Vec::new();
    let mut counting = 0;
    for member in sentences::members_online(model).filter(|_| state == "good") {
        let is_counting =
            member.busy > 0 || workers().any(|it| it.node == member.node && it.running + it.tasks_done > 0);
        counting += u32::from(is_counting);

        let leads = leader.is_some_and(|leader| leader.node == member.node);
        let shape = if leads {
            "leads"
        } else if member.kind == Kind::Server {
            "server"
        } else {
            "tab"
        };
        let mark = html! { <i class={classes!(shape, is_counting.then_some("counts"))} title={member.name.clone()} /> };
        marks.insert(if leads { 0 } else { marks.len() }, mark);
    }
    marks.truncate(MARKS_MAX);

    html! {
        <>
            <b>{ "Cluster" }</b>
            <span class="marks" aria-hidden="true">{ for marks }</span>
            <span id="connection" class={state} data-node={me.map(|me| me.node.to_string())} data-role={me.map(|me| me.role.to_string())}>{ sentences::connection(model) }</span>
            if let Some(leader) = leader {
                <span id="leader"><bdi>{ &leader.name }</bdi>{ " leads" }</span>
            }
            if counting > 0 {
                <span id="counting">{ format!("{counting} counting") }</span>
            }
        </>
    }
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
    // A kept room is that of a class or a project.
    let is_for_engineers = manages || model.kept_as.is_none();
    let outside =
        |path: &'static str, label: &'static str| html! { <a href={path} target="_blank">{ label }</a> };
    html! {
        <div class="menu">
            if is_for_engineers && !address::only_watches() {
                <ViewLink to={View::Keys} id="to-keys">{ "Keys" }<small>{ "The replicated key-value store" }</small></ViewLink>
            }
            if is_for_engineers {
                <ViewLink to={View::Lab} id="to-lab">{ "Lab" }<small>{ "Six lessons on Raft" }</small></ViewLink>
            }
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
                if address::is_operator() && model.kept_as.is_none() {
                    { outside("/api/docs", "API") }
                    if RoomAddress::here().is_ok_and(|place| place.pass().is_none()) {
                        { outside("/metrics", "Metrics") }
                    } else {
                        // A link cannot send the room's secret.
                        <button onclick={|_| spawn_local(async { _ = save_metrics().await })}>{ "Download metrics" }</button>
                    }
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
