//! The view *Lab*. The lab runs in a frame, so that the tab stays a member; `web-peer/lab/src/frame.rs` is the other side.

use crate::page::browser::address::RoomAddress;
use crate::page::state::model::Model;
use crate::site::is_site;
use yew::prelude::*;

/// The room and the token are properties, because the frame's address gets into the browser's history.
pub fn frame(model: &Model) -> Html {
    let place = RoomAddress::here().ok().filter(|place| place.watches().is_none() && !is_site());
    let token = place.as_ref().and_then(RoomAddress::token).map(|token| token.to_text());
    let room = place.map(|place| place.room.to_string()).unwrap_or_default();
    let author = model.own_member().map(|me| me.name.clone());
    html! { <iframe title="Lab" src={if is_site() { "lab/" } else { "/lab" }} ~room={room} ~token={token} ~author={author} /> }
}
