//! The secret or invitation in the link that opened this page. The page removes it from the address bar, where others could read it, and
//! stores it for when the tab is reloaded.

use super::address::{self, RoomAddress, reload, replace_address, session};
use super::navigation::View;
use super::{relays, storage, visits};
use base::ids::{Hash, RoomName};
use node::wire::fragment::{Fragment, Pass, split_question};
use std::cell::RefCell;
use wasm_bindgen::JsValue;
use web_sys::{Url, window};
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
    // There, a code follows the `#`.
    if address::is_entrance() {
        return;
    }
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
            let visited = visits::visited().await.into_iter().find(|visit| visit.room == place.room.as_str());
            kept.or(visited.map(|visit| visit.invitation)).and_then(|text| Pass::parse(&text))
        }
    };
    PASS.set(pass);
}

/// Tabs opened with the same link share a file. Two bytes of the hash do not reveal the secret.
async fn keep(room: &RoomName, pass: &Pass) -> Result<(), JsValue> {
    let session = session().ok_or(JsValue::NULL)?;
    let hash = Hash::of(pass.to_string().as_bytes());
    let file = format!("link {room} {}", base::digits::hex(&hash.as_bytes()[..2]));
    storage::store(&session, &format!("{LINK_KEY}{room}"), &file, &pass.to_string()).await
}

/// Deletes what this browser has stored of a room's link, and leaves if that is this room.
pub async fn forget(room: RoomName) {
    visits::set_visited(room.as_str(), None).await;
    if let Some(session) = session() {
        storage::forget(&session, &format!("{LINK_KEY}{room}")).await;
    }
    if RoomAddress::here().is_ok_and(|here| here.room == room) {
        address::go_home();
    }
}

/// Removes the secret or invitation from the address bar.
pub fn clean_address() {
    let Some(window) = window() else { return };
    let location = window.location();
    let path = location.pathname();
    let search = location.search();
    let hash = location.hash();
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
    let here = RoomAddress::here()?;
    let text = text.trim();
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

/// Opens a room in this tab, without its pass in the browser's history if the browser can store it.
pub async fn open(room: &str, pass: Option<Pass>) -> Result<(), String> {
    let here = RoomAddress::here()?;
    let mut pass = pass;
    let there = here.other(room, None).ok_or("this is not a room")?;
    if let Some(given) = &pass
        && relays::moved_to().is_none()
        && keep(&there.room, given).await.is_ok()
    {
        pass = None;
    }
    let location = window().ok_or("there is no window")?.location();
    let link = there.at(&there.relay()).link(pass.as_ref());
    // Browsers do not load a page if only the fragment changes.
    if link.split('#').next() == location.href().unwrap_or_default().split('#').next() {
        replace_address(&link);
        reload();
        return Ok(());
    }
    location.set_href(&link).map_err(|_| "the browser does not open this room".to_owned())
}

/// The address and the click of an anchor that opens `link` in a tab such as `_blank`. The address has no pass, because browsers offer to
/// copy it.
pub fn anchor(link: String, tab: &'static str) -> (String, Callback<MouseEvent>) {
    let address = link.split('#').next().unwrap_or_default().to_owned();
    let open = move |event: MouseEvent| {
        event.prevent_default();
        window().map(|window| window.open_with_url_and_target_and_features(&link, tab, "noopener"));
    };
    (address, open.into())
}
