//! The page's four views, and their addresses: `/r/ROOM`, `/r/ROOM/cluster`, `/r/ROOM/keys` and `/r/ROOM/lab`. A static host has
//! no such paths, so there they are `?view=cluster` and so on.
//!
//! Switching views must not load a page, since that would stop the tab's node.

use super::address::{self, RoomAddress};
use super::{lifecycle, link};
use crate::site::is_site;
use node::wire::host::split_view;
use web_sys::window;
use yew::prelude::*;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum View {
    #[default]
    Texts,
    Cluster,
    Keys,
    Lab,
}

impl View {
    pub const ALL: [View; 4] = [View::Texts, View::Cluster, View::Keys, View::Lab];

    pub fn title(self) -> &'static str {
        match self {
            View::Texts => "Texts",
            View::Cluster => "Cluster",
            View::Keys => "Keys",
            View::Lab => "Lab",
        }
    }

    fn suffix(self) -> &'static str {
        match self {
            View::Texts => "",
            View::Cluster => "/cluster",
            View::Keys => "/keys",
            View::Lab => "/lab",
        }
    }

    /// Splits what follows `/r/` in a path into the room's name and the view.
    pub fn split(path: &str) -> (&str, View) {
        let (room, suffix) = split_view(path);
        (room, View::ALL.into_iter().find(|view| view.suffix() == suffix).unwrap_or_default())
    }

    fn of_address() -> View {
        if is_site() {
            let search = window().and_then(|window| window.location().search().ok()).unwrap_or_default();
            return View::ALL
                .into_iter()
                .find(|view| search.starts_with(&view.path()[2..]) && *view != View::Texts)
                .unwrap_or_default();
        }
        let path = window().and_then(|window| window.location().pathname().ok()).unwrap_or_default();
        let step = step().filter(|_| link::leaves_no_history());
        View::split(step.as_deref().or(path.strip_prefix("/r/")).unwrap_or_default()).1
    }

    pub fn path(self) -> String {
        if is_site() {
            return format!("./{}", self.suffix().replace('/', "?view="));
        }
        RoomAddress::here()
            .map_or_else(|_| "/".to_owned(), |place| format!("/r/{}{}", place.room, self.suffix()))
    }

    /// Adds a step to the browser's history, which keeps the current question.
    pub fn put_into_address(self) -> Option<()> {
        let window = window()?;
        let location = window.location();
        let history = window.history().ok()?;
        if link::leaves_no_history() {
            // The address must not name the room, so the step names the view.
            let step = format!("{}{}", View::split(&step().unwrap_or_default()).0, self.suffix());
            return history.push_state(&step.into(), "").ok();
        }
        let search = if is_site() { String::new() } else { location.search().ok()? };
        let address = format!("{}{search}{}", self.path(), location.hash().ok()?);
        history.push_state_with_url(&history.state().ok()?, "", Some(&address)).ok()
    }
}

/// The state of the current step in the browser's history.
fn step() -> Option<String> {
    window()?.history().ok()?.state().ok()?.as_string()
}

/// The view on show. It follows *Back* and *Forward*, and names the browser's tab, with a star if the tab `leads`.
#[hook]
pub fn use_view_of_address(room: String, leads: bool) -> UseStateHandle<View> {
    let view = use_state_eq(View::of_address);
    use_effect_with((), {
        let view = view.clone();
        move |()| lifecycle::on_history(move || view.set(View::of_address()))
    });
    use_effect_with((*view, room, leads), |(view, room, leads)| {
        // Browsers record titles in their history.
        let window = window().filter(|_| !link::leaves_no_history() && !address::is_entrance());
        if let Some(document) = window.and_then(|window| window.document()) {
            let star = if *leads { "★ " } else { "" };
            document.set_title(&format!("{star}{} · {room} · wordraft", view.title()));
        }
    });
    view
}

/// A link to a room with a random name, if this page may open one. It stays the same between renders.
#[hook]
pub fn use_new_room() -> Option<String> {
    let link = use_memo((), |()| RoomAddress::here().ok().and_then(|place| place.link_to_new_room()));
    (*link).clone()
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn a_room_may_be_named_like_a_view() {
        assert_eq!(View::split("lobby/keys/"), ("lobby", View::Keys));
        assert_eq!(View::split("keys"), ("keys", View::Texts));
        assert_eq!(View::split("keys/cluster"), ("keys", View::Cluster));
    }
}
