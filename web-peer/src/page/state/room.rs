//! What the page knows about its room.

use super::controller::Controller;
use super::model::{Action, Model, votes};
use crate::page::browser::address::RoomAddress;
use crate::page::browser::lifecycle::Listener;
use crate::page::browser::person;
use crate::page::browser::visits::{Visit, set_visited, visited};
use bridge::{StoragePlace, StorageView};
use js_sys::Reflect;
use node::wire::fragment::Pass;
use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use node::wire::lineage::{Lineage, LinkId};
use node::wire::session::Kind;
use wasm_bindgen_futures::JsFuture;
use yew::prelude::*;

/// The list outlasts the tab, so it never has the relay's secret.
async fn remember(place: &RoomAddress, name: String) -> Option<()> {
    let own = place.pass().map(|pass| match pass {
        Pass::Secret(secret) => {
            // An id has to be unique, but need not be secret.
            let id = LinkId(std::array::from_fn(|_| (js_sys::Math::random() * 256.0) as u8));
            Invitation::issue(
                &RoomToken::member(secret),
                &place.room,
                Permission::Manage,
                None,
                Lineage::root(id),
            )
        }
        Pass::Invitation(invitation) => invitation.clone(),
    });

    let room = place.room.to_string();
    let known = visited().await.into_iter().find(|visit| visit.room == room);
    let person = person::name().or_else(|| Some(known.as_ref()?.person.clone())).unwrap_or_default();

    let rank =
        |it: &Invitation| (it.permission(), it.until().is_none(), it.until().map(|until| until.time()));
    let mut best = own;
    // A teacher who tries her pupils' link keeps her own, as long as that works.
    if let Some(known) = known.map(|visit| Invitation::from_text(&visit.invitation)) {
        // The relay's own user has come without an invitation, which allows more than any.
        let is_better = best.as_ref().is_some_and(|own| known.as_ref().is_none_or(|it| rank(it) > rank(own)));
        if is_better
            && place.other(&room, known.clone().map(Pass::Invitation))?.fetch("", None).await.ok()?.ok()
        {
            best = known;
        }
    }

    let invitation = best.map(|best| best.to_string()).unwrap_or_default();
    set_visited(&room, Some(Visit { room: room.clone(), invitation, title: name, person })).await
}

/// The browser parses the answer, to keep serde_json out of the page's first download.
async fn look_up(controller: Controller) -> Option<()> {
    let place = RoomAddress::here().ok()?;
    let answer = JsFuture::from(place.fetch("", None).await.ok()?.json().ok()?).await.ok()?;
    let field = |name: &str| Reflect::get(&answer, &name.into()).ok().filter(|value| value.is_truthy());
    let name = field("kept").and(field("name"))?.as_string()?;
    controller.dispatch(Action::KeptAs(name.clone()));
    remember(&place, name).await
}

/// Whether only browsers store this room.
pub fn is_in_browsers(model: &Model) -> bool {
    let mut members = model.cluster.iter().flat_map(|view| &view.members);
    model.is_loaded
        && model.kept_as.is_none()
        && !members.any(|member| member.kind == Kind::Server && votes(member))
}

pub fn has_last_copy(model: &Model) -> bool {
    let mut members = model.cluster.iter().flat_map(|view| &view.members);
    let is_alone =
        !members.any(|member| member.online && member.kind == Kind::Tab && !model.is_me(member.node));
    is_alone
        && (!crate::site::is_site()
            || matches!(model.storage, Some(StorageView { place: StoragePlace::Memory { .. }, .. })))
        && is_in_browsers(model)
        && model.me.is_some()
        && model.end.is_none()
        && !model.documents.is_empty()
}

/// Looks the room up, and lets the browser ask before the last copy of its texts is closed.
#[hook]
pub fn use_room(model: &Model, controller: &Controller) {
    use_effect_with(
        (controller.clone(), model.is_connected(), person::name()),
        |(controller, is_connected, _)| {
            // No relay keeps the static site's room, and asking would load the worker for questions.
            if *is_connected && !crate::site::is_site() {
                controller.spawn(async |controller| _ = look_up(controller).await);
            }
        },
    );
    use_effect_with(has_last_copy(model), |is_last| {
        let ask = |event: Event| {
            event.prevent_default();
            // Chromium before 119 needs this.
            _ = Reflect::set(&event, &"returnValue".into(), &true.into());
        };
        let window = web_sys::window().filter(|_| *is_last);
        let listener = window.map(|window| Listener::new(window.into(), "beforeunload", ask));
        move || drop(listener)
    });
}
