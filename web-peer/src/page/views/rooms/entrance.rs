//! What a visitor without a valid link sees: why, a form for the join code, this browser's rooms, and a form for a link.

use super::{list, use_work};
use crate::bridge::{Connection, Remedy};
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::format::sentence;
use crate::page::browser::http::call;
use crate::page::browser::{link, person};
use crate::page::state::model::ModelProps;
use crate::page::widgets::markup::value_in;
use api::{JoinRequest, Joined};
use node::wire::fragment::Pass;
use yew::prelude::*;

#[component]
pub fn Entrance(ModelProps { model }: &ModelProps) -> Html {
    if let Some(Connection::Refused { reason, remedy: Remedy::Unknown }) = &model.connection
        && !is_deleted(reason)
    {
        return html! {
            <section class="notice" id="refused" role="alert">
                <h2>{ "This tab can’t join the room" }</h2>
                <p>{ sentence(reason.clone()) }</p>
                <p>{ "Reload the page to try again." }</p>
            </section>
        };
    }

    let refusal = match (&model.connection, RoomAddress::here()) {
        (Some(Connection::Refused { reason, .. }), Ok(place)) => explain(reason, &place),
        _ => None,
    };
    html! {
        <section class="notice rooms" id="refused">
            if let Some([title, advice]) = refusal {
                <div role="alert"><h2>{ title }</h2><p>{ advice }</p></div>
            } else {
                <h2>{ "Join a room" }</h2>
            }
            <CodeForm />
            <list::Rooms is_inside=false />
            if !address::is_entrance() {
                <LinkForm />
            }
        </section>
    }
}

fn is_deleted(reason: &str) -> bool {
    reason.to_lowercase().contains(base::ROOM_DELETED)
}

fn explain(reason: &str, place: &RoomAddress) -> Option<[String; 2]> {
    let ask = "Ask the person who invited you for a new link or code.";
    Some(match place.pass() {
        _ if is_deleted(reason) => {
            ["This room was deleted", "Someone who managed it has deleted it, with its texts."]
                .map(String::from)
        }
        None => return None,
        _ if place.has_ended() => ["This link has expired", ask].map(String::from),
        _ => ["This link does not open the room".to_owned(), sentence(reason.to_owned())],
    })
}

#[component]
fn CodeForm() -> Html {
    let code = use_node_ref();
    let name = use_node_ref();
    let work = use_work();
    // The QR code has it after the `#`.
    let scanned =
        link::fragment_of_address().pass.filter(|_| address::is_entrance()).map(|code| code.to_string());
    use_effect_with((scanned, code.clone()), |(scanned, code)| {
        let field = code.cast::<web_sys::HtmlInputElement>();
        field.zip(scanned.as_ref()).inspect(|(field, scanned)| field.set_value(scanned));
        address::is_entrance()
            .then(|| address::focus(if scanned.is_some() { "join-name" } else { "join-code" }));
    });
    let fields = [code.clone(), name.clone()];
    let onsubmit = work.on(async move || {
        let [code, name] = fields.map(|field| value_in(&field));
        let request = serde_json::to_string(&JoinRequest { code }).ok();
        let Joined { room, invitation } = call("POST", "/api/v1/join", request).await?;
        person::set_name(&name).await;
        link::open(&room, invitation.as_deref().and_then(Pass::parse)).await
    });
    html! {
        <form id="join" {onsubmit}>
            <label>
                { "Code" }
                <input ref={code} id="join-code" required=true maxlength="16" placeholder="XXXX-XXXX" translate="no"
                    autocomplete="off" autocapitalize="characters" autocorrect="off" spellcheck="false" />
            </label>
            <label>
                { "Your name" }
                <input ref={name} id="join-name" required=true maxlength="64" autocomplete="off" autocapitalize="words" />
                <small>{ "A nickname is fine. Everyone in the room sees it." }</small>
            </label>
            <button class="primary">{ if work.is_busy() { "Joining …" } else { "Join" } }</button>
            { work.problem() }
        </form>
    }
}

/// For visitors who came without the room's link, or want to keep it out of the browser's history.
#[component]
pub fn LinkForm() -> Html {
    let field = use_node_ref();
    let work = use_work();
    let pasted = field.clone();
    html! {
        <form id="link-form" onsubmit={work.on(async move || link::enter(&value_in(&pasted)).await)}>
            <label for="room-link">{ "Have a link instead? Paste it here" }</label>
            <p class="choices">
                // Not a password field: the browser would offer to save it.
                <input ref={field} id="room-link" type="search" required=true autocomplete="off" autocapitalize="off" spellcheck="false" />
                <button>{ "Open" }</button>
            </p>
            { work.problem() }
        </form>
    }
}
