//! The secret or invitation in the link that opened this page. The page removes it from the address bar, where others could read it, and
//! stores it for when the tab is reloaded.

use super::navigation::View;
use super::place::{RoomAddress, reload, replace_address, session};
use super::storage;
use base::ids::{Hash, RoomName};
use node::wire::fragment::{Fragment, Pass, split_question};
use std::cell::RefCell;
use wasm_bindgen::JsValue;
use web_sys::{HtmlInputElement, Url, window};
use yew::platform::spawn_local;
use yew::prelude::*;

/// Session storage: the secret or invitation; the room's name follows.
const LINK_KEY: &str = "wordraft link ";

/// Session storage: set if the link was pasted into the page, so that the browser's history does not have it.
const PASTED_KEY: &str = "wordraft pasted";

thread_local! {
    static PASS: RefCell<Option<Pass>> = const { RefCell::new(None) };
}

/// The fragment of the link that opened this page.
pub fn fragment() -> Fragment {
    let fragment = fragment_of_address();
    if fragment.pass.is_some() {
        fragment
    } else {
        Fragment { pass: PASS.with_borrow(Clone::clone), ..fragment }
    }
}

/// The fragment in the address bar.
pub fn fragment_of_address() -> Fragment {
    let hash = window().and_then(|window| window.location().hash().ok()).unwrap_or_default();
    Fragment::parse(hash.strip_prefix('#').unwrap_or_default())
}

/// Stores the link's secret, or restores it after a reload. Call it before the first render.
pub async fn recall() {
    let (Ok(place), Some(session)) = (RoomAddress::here(), session()) else { return };
    let pass = match place.pass().cloned() {
        Some(pass) => {
            let given = pass.clone();
            spawn_local(async move {
                if keep(&place.room, &given).await.is_ok() {
                    clean_address();
                }
            });
            Some(pass)
        }
        None => {
            let kept = storage::load(&session, &format!("{LINK_KEY}{}", place.room)).await;
            kept.and_then(|text| Pass::parse(&text))
        }
    };
    PASS.set(pass);
}

/// Tabs opened with the same link share a file. Two bytes of the hash do not reveal the secret.
async fn keep(room: &RoomName, pass: &Pass) -> Result<(), JsValue> {
    let session = session().ok_or(JsValue::NULL)?;
    let [a, b, ..] = *Hash::of(pass.to_string().as_bytes()).as_bytes();
    let file = format!("link {room} {a:02x}{b:02x}");
    storage::store(&session, &format!("{LINK_KEY}{room}"), &file, &pass.to_string()).await
}

/// Deletes what this tab has stored of its link.
pub async fn forget() {
    if let (Ok(place), Some(session)) = (RoomAddress::here(), session()) {
        storage::forget(&session, &format!("{LINK_KEY}{}", place.room)).await;
    }
}

/// Removes the secret or invitation from the address bar.
pub fn clean_address() {
    let Some(window) = window() else { return };
    let location = window.location();
    let (path, search, hash) = (location.pathname(), location.search(), location.hash());
    let fragment = Fragment { pass: None, ..fragment_of_address() };
    let fragment = match split_question(&hash.unwrap_or_default()).1 {
        Some(question) => fragment.with_question(question),
        None => fragment.to_string(),
    };
    replace_address(&format!("{}{}{fragment}", path.unwrap_or_default(), search.unwrap_or_default()));
}

/// Whether nothing but the page's address may get into the browser's history.
pub fn leaves_no_history() -> bool {
    session().is_some_and(|session| matches!(session.get_item(PASTED_KEY), Ok(Some(_))))
}

/// Opens the room of a pasted link, or this room with its secret.
pub async fn enter(text: &str) -> Result<(), String> {
    let (here, text) = (RoomAddress::here()?, text.trim());
    let location = window().ok_or("there is no window")?.location();
    let (room, pass) = match url_of(text, &here) {
        // To open it from here would put it into the browser's history.
        Some(url) if url.origin() != here.origin => {
            return Err(format!(
                "This link is for another relay. Open {}, and paste it there.",
                url.origin()
            ));
        }
        Some(url) => {
            let room = url.pathname().strip_prefix("/r/").and_then(|path| View::split(path).0.parse().ok());
            (room.unwrap_or_default(), Fragment::parse(url.hash().trim_start_matches('#')).pass)
        }
        None => (here.room.clone(), Pass::parse(text)),
    };
    let pass = pass.ok_or("The secret is missing: copy the whole link, with the part after #.")?;
    let kept =
        keep(&room, &pass).await.and_then(|()| session().ok_or(JsValue::NULL)?.set_item(PASTED_KEY, ""));
    kept.map_err(|_| "This browser stores nothing: open the link itself.".to_owned())?;
    clean_address();
    if room == here.room {
        reload();
        return Ok(());
    }
    location.set_href(&format!("/r/{room}")).map_err(|_| "The browser does not open this room.".to_owned())
}

/// `None` if the text is not a URL, and so is taken as a secret.
fn url_of(text: &str, here: &RoomAddress) -> Option<Url> {
    let is_web = |url: &Url| matches!(url.protocol().as_str(), "http:" | "https:");
    let scheme = here.origin.split_once("://").map_or("https", |(scheme, _)| scheme);
    let url = match text.contains("://") {
        true => Url::new(text),
        // The scheme is often omitted.
        false if text.contains("/r/") => Url::new(&format!("{scheme}://{text}")),
        false => return None,
    };
    url.ok().filter(is_web)
}

/// For visitors who came without the room's link, or want to keep it out of the browser's history.
#[component]
pub fn LinkForm() -> Html {
    let (field, problem) = (use_node_ref(), use_state(|| None::<String>));
    let submit = {
        let (field, problem) = (field.clone(), problem.clone());
        move |event: SubmitEvent| {
            event.prevent_default();
            let Some(input) = field.cast::<HtmlInputElement>() else { return };
            let problem = problem.clone();
            spawn_local(async move { problem.set(enter(&input.value()).await.err()) });
        }
    };
    html! {
        <form id="link-form" onsubmit={submit}>
            <label for="room-link">{ "Paste the room’s link, or type its secret" }</label>
            <p class="choices">
                // Not a password field: the browser would offer to save it.
                <input ref={field} id="room-link" type="search" required=true autocomplete="off" autocapitalize="off" spellcheck="false" />
                <button class="primary">{ "Join" }</button>
            </p>
            if let Some(problem) = &*problem {
                <p role="alert">{ problem.clone() }</p>
            }
        </form>
    }
}
