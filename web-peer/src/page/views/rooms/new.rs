//! The form behind *New room*.

use super::entrance::LinkForm;
use super::use_work;
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::http::{call, use_answer};
use crate::page::browser::link;
use crate::page::widgets::markup::{value_in, warning};
use api::{ROOM_TITLE_MAX, ROOMS_PATH, RoomList, RoomView};
use yew::prelude::*;

#[component]
pub fn NewRoom() -> Html {
    let name = use_node_ref();
    let wants_kept = use_state(|| true);
    let work = use_work();
    let list = use_answer::<RoomList>(if address::is_operator() { ROOMS_PATH } else { "" }.to_owned());
    if !address::is_operator() {
        let why = "Your link is for this room only. To make a room, open the link that you got from the person who runs this server.";
        return html! { <><p>{ why }</p><LinkForm /></> };
    }
    let limit = match list.as_deref() {
        Some(Ok(RoomList { rooms_max: 0, .. })) => Some("This server keeps no new rooms.".to_owned()),
        Some(Ok(RoomList { rooms, rooms_max })) if rooms.len() >= *rooms_max => Some(format!(
            "This server has reached its limit of rooms ({rooms_max}). Delete one under My rooms, or ask the person who runs it."
        )),
        _ => None,
    };
    let is_kept = *wants_kept;
    let field = name.clone();
    let onsubmit = work.on(async move || {
        let request = serde_json::to_string(&api::NewRoom { name: value_in(&field) }).ok();
        let room = if is_kept {
            call::<RoomView>("POST", ROOMS_PATH, request).await?.room
        } else {
            address::unused_room()
        };
        link::open(&room, RoomAddress::here()?.pass().cloned()).await
    });
    let choice = |kept: bool, id: &'static str, label: &str, meaning: &str| {
        let wants_kept = wants_kept.clone();
        html! {
            <label class="choice">
                <input {id} type="radio" name="stored" checked={kept == is_kept} onchange={move |_| wants_kept.set(kept)} />
                <span><strong>{ label }</strong><small>{ meaning }</small></span>
            </label>
        }
    };
    let limit = limit.filter(|_| is_kept);
    html! {
        <form {onsubmit}>
            <label>
                { "Name" }
                <input ref={name} id="room-name" required=true disabled={!is_kept} maxlength={ROOM_TITLE_MAX.to_string()} placeholder="Class 7b" autocomplete="off" dir="auto" />
            </label>
            { choice(true, "on-servers", "Keep it on the server", "The texts stay until you delete them, even when everyone has left. Anyone with the server’s own link can also open or delete it.") }
            { choice(false, "only-browsers", "Only browsers", "For showing how Raft works. It gets a random name, and its texts can be lost when the last tab closes.") }
            { limit.as_deref().map_or_else(|| work.problem(), warning) }
            <button class="primary" disabled={limit.is_some()}>{ if work.is_busy() { "Creating …" } else { "Create room" } }</button>
        </form>
    }
}
