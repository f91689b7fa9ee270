//! The address, the focus, downloads, and the other things that the page needs from the browser.

use gloo_timers::callback::Timeout;
use wasm_bindgen::prelude::*;
use web_sys::{
    Blob, BlobPropertyBag, Document, HtmlAnchorElement, HtmlElement, Url, UrlSearchParams, Window,
    XmlSerializer,
};

/// How long the object URL of a download stays valid.
const DOWNLOAD_MILLIS: u32 = 60_000;
const TOKEN_DIGITS: usize = 64;

#[derive(Clone, Copy, PartialEq)]
pub enum Layout {
    Full,
    /// `?embed`: in a frame of another page.
    Embed,
    /// `?show`: on a projector.
    Show,
}

pub fn window() -> Window {
    web_sys::window().expect("the lab runs on the main thread")
}

fn document() -> Document {
    window().document().expect("a window has a document")
}

fn parameter(name: &str) -> Option<String> {
    UrlSearchParams::new_with_str(&window().location().search().ok()?).ok()?.get(name)
}

pub fn layout() -> Layout {
    match (parameter("show"), parameter("embed")) {
        (Some(_), _) => Layout::Show,
        (_, Some(_)) => Layout::Embed,
        _ => Layout::Full,
    }
}

/// `?at=`, in microseconds.
pub fn linked_moment() -> Option<u64> {
    Some((parameter("at")?.parse::<f64>().ok()? * 1e3).round() as u64)
}

/// The part of the address after `#`: a room's token, and the rest. Chat programs may have percent-encoded it.
fn token_and_fragment() -> (Option<String>, String) {
    let hash = window().location().hash().unwrap_or_default();
    let hash = hash.trim_start_matches('#');
    let hash = js_sys::decode_uri_component(hash).map_or_else(|_| hash.to_owned(), String::from);
    let (first, rest) = hash.split_once('/').unwrap_or((&hash, ""));
    let is_token = first.len() == TOKEN_DIGITS && first.bytes().all(|digit| digit.is_ascii_hexdigit());
    if is_token { (Some(first.to_owned()), rest.to_owned()) } else { (None, hash) }
}

pub fn token() -> Option<String> {
    token_and_fragment().0
}

pub fn fragment() -> String {
    token_and_fragment().1
}

/// Session storage: the link that the lab showed last in the frame of a room's page.
const LAST_LINK_KEY: &str = "wordraft lab";

/// A frame loses its address when the page around it is reloaded.
pub fn restore_fragment() -> Option<()> {
    let last = window().session_storage().ok()??.get_item(LAST_LINK_KEY).ok()??;
    fragment().is_empty().then(|| set_fragment(&last))
}

pub fn remember_fragment() -> Option<()> {
    window().session_storage().ok()??.set_item(LAST_LINK_KEY, &fragment()).ok()
}

/// A link within this page, which keeps the token.
pub fn href(link: &str) -> String {
    hash(token().as_deref(), link)
}

fn hash(token: Option<&str>, link: &str) -> String {
    token.map_or_else(|| format!("#{link}"), |token| format!("#{token}/{link}"))
}

/// Changes the address without a new entry in the history.
pub fn set_fragment(link: &str) {
    if let Some(history) = window().history().ok().filter(|_| fragment() != link) {
        let _address_stays = history.replace_state_with_url(&JsValue::NULL, "", Some(&href(link)));
    }
}

/// The address of a scene, for anyone. It names no room.
pub fn address(link: &str) -> String {
    format!("{}{}#{link}", window().location().origin().unwrap_or_default(), path())
}

/// Whether the page comes from a static host, in any folder, instead of a relay.
pub fn is_site() -> bool {
    document().get_element_by_id("site").is_some()
}

pub fn path() -> String {
    window().location().pathname().ok().filter(|_| is_site()).unwrap_or_else(|| "/lab".to_owned())
}

/// The manual's page about the lab.
pub fn manual() -> &'static str {
    if is_site() { "../manual/lab.html" } else { "/manual/lab" }
}

/// The address of the room's standalone lab, or without a room, of `/lab`. `query` is empty, or starts with `?`.
pub fn address_in_room(room: Option<String>, query: &str, token: Option<&str>, link: &str) -> String {
    let path = room.map_or_else(path, |room| format!("/r/{room}/lab/standalone"));
    format!("{}{path}{query}{}", window().location().origin().unwrap_or_default(), hash(token, link))
}

pub fn set_title(title: &str) {
    document().set_title(&format!("{title} · wordraft"));
}

/// Uses the theme that is chosen on the page of a room.
pub fn follow_theme() {
    apply_theme();
    window().set_onstorage(Some(Closure::<dyn Fn()>::new(apply_theme).into_js_value().unchecked_ref()));
}

fn apply_theme() {
    let theme =
        window().local_storage().ok().flatten().and_then(|local| local.get_item("wordraft theme").ok()?);
    if let (Some(theme), Some(root)) = (theme, document().document_element()) {
        let _never = root.set_attribute("data-theme", &theme);
    }
}

/// Whether the style sheet uses its layout for phones.
pub fn is_narrow() -> bool {
    window().inner_width().ok().and_then(|width| width.as_f64()).is_some_and(|width| width <= 760.0)
}

pub fn has_focus() -> bool {
    document().has_focus().unwrap_or(false)
}

pub fn has_lost_focus() -> bool {
    has_focus() && document().active_element().is_none_or(|element| element.tag_name() == "BODY")
}

pub fn focus(id: &str) {
    if let Some(element) = document().get_element_by_id(id) {
        let _stays = element.unchecked_into::<HtmlElement>().focus();
    }
}

pub fn save_svg(id: &str, name: &str) -> Option<()> {
    let text =
        XmlSerializer::new().ok()?.serialize_to_string(&document().get_element_by_id(id)?.into()).ok()?;
    let options = BlobPropertyBag::new();
    options.set_type("image/svg+xml");
    let blob = Blob::new_with_str_sequence_and_options(&js_sys::Array::of1(&text.into()), &options).ok()?;
    let url = Url::create_object_url_with_blob(&blob).ok()?;
    let link: HtmlAnchorElement = document().create_element("a").ok()?.unchecked_into();
    link.set_href(&url);
    link.set_download(name);
    link.click();
    Timeout::new(DOWNLOAD_MILLIS, move || drop(Url::revoke_object_url(&url))).forget();
    Some(())
}

/// A panic ends the module, so this replaces the page.
pub fn show_failure(reason: &str) {
    let text = match reason.contains("/redb-") && fragment().contains("/break.") {
        true => "The broken rule has damaged a store so badly that its database panics, which ends this page too. Put another seed into \
                 the address, and reload."
            .to_owned(),
        false => format!("The lab has failed. Reload the page, and please report this text with the page's address: {reason}"),
    };
    document().body().into_iter().for_each(|body| body.set_text_content(Some(&text)));
}
