//! What a visitor without a valid link sees: why, a form for the join code, this browser's rooms, and a form for a link.

use super::hand_in::HandIn;
use super::{list, use_work};
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::format::sentence;
use crate::page::browser::http::{call, refusal_of};
use crate::page::browser::{link, person};
use crate::page::state::model::ModelProps;
use crate::page::widgets::delay::use_lasting;
use crate::page::widgets::markup::value_in;
use api::{HandInToken, JoinRequest, Joined};
use bridge::{Connection, Remedy};
use node::wire::fragment::Pass;
use yew::platform::spawn_local;
use yew::prelude::*;

/// How long a refusal waits for the relay to say whether the room was deleted.
const LOOKUP_MS: u32 = 3000;

#[component]
pub fn Entrance(ModelProps { model }: &ModelProps) -> Html {
    let unexplained = match &model.connection {
        Some(Connection::Refused { reason, remedy: Remedy::Unknown }) => Some(reason),
        _ => None,
    };
    let pupil_name = use_state(|| None);
    let is_deleted = use_is_deleted(unexplained.is_some());
    let Some(is_deleted) = is_deleted else { return Html::default() };
    if let Some(token) = hand_in_token() {
        return html! { <HandIn {token} name={(*pupil_name).clone()} /> };
    }

    if let Some(reason) = unexplained
        && !is_deleted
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
        _ if is_deleted => Some(
            ["This room was deleted", "Someone who managed it has deleted it, with its texts."]
                .map(String::from),
        ),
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
            <CodeForm on_pupil={move |name| pupil_name.set(Some(name))} />
            <list::Rooms is_inside=false />
            if !address::is_entrance() {
                <LinkForm />
            }
        </section>
    }
}

fn hand_in_token() -> Option<HandInToken> {
    let pass = link::fragment_of_address().pass.filter(|_| address::is_entrance())?;
    HandInToken::parse(&pass.to_string())
}

/// The session protocol has no refusal for a deleted room, but the HTTP API has a code. Returns `None` while it asks.
#[hook]
fn use_is_deleted(is_refused: bool) -> Option<bool> {
    let known = use_state_eq(|| None);
    let is_late = use_lasting(is_refused, LOOKUP_MS);
    let answer = known.setter();
    use_effect_with(is_refused, move |is_refused| {
        if *is_refused {
            spawn_local(async move {
                answer.set(Some(error_code().await.as_deref() == Some(api::code::ROOM_DELETED)))
            });
        }
    });

    if !is_refused || is_late && known.is_none() { Some(false) } else { *known }
}

async fn error_code() -> Option<String> {
    let answer = RoomAddress::here().ok()?.fetch("cluster", None).await.ok()?;
    Some(refusal_of(&answer).await.code)
}

/// A title and advice, unless the visitor came without a link.
fn explain(reason: &str, place: &RoomAddress) -> Option<[String; 2]> {
    place.pass()?;
    if place.has_ended() {
        return Some(
            ["This link has expired", "Ask the person who invited you for a new link or code."]
                .map(String::from),
        );
    }
    Some(["This link does not open the room".to_owned(), sentence(reason.to_owned())])
}

#[derive(PartialEq, Properties)]
struct CodeFormProps {
    /// Reports the name that came with a round's code. The address then has that round's token.
    on_pupil: Callback<String>,
}

#[component]
fn CodeForm(props: &CodeFormProps) -> Html {
    let code = use_node_ref();
    let name = use_node_ref();
    let work = use_work();

    // The QR code has it after the `#`.
    let scanned =
        link::fragment_of_address().pass.filter(|_| address::is_entrance()).map(|code| code.to_string());
    use_effect_with((scanned, code.clone()), |(scanned, code)| {
        if let (Some(field), Some(scanned)) = (code.cast::<web_sys::HtmlInputElement>(), scanned) {
            field.set_value(scanned);
        }
        if address::is_entrance() {
            address::focus(if scanned.is_some() { "join-name" } else { "join-code" });
        }
    });

    let fields = [code.clone(), name.clone()];
    let on_pupil = props.on_pupil.clone();
    let onsubmit = work.on(async move || {
        let [code, name] = fields.map(|field| value_in(&field));
        let request = serde_json::to_string(&JoinRequest { code }).ok();
        let Joined { room, invitation, hand_in } = call("POST", "/api/v1/join", request).await?;
        if let Some(token) = hand_in {
            address::replace_address(&format!("/join#{token}"));
            on_pupil.emit(person::tidy(&name));
            return Ok(());
        }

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
