//! Leads a visitor back to their rooms.

use crate::page::browser::visits::{Visit, visited};
use yew::prelude::*;

/// Links to the rooms that this browser was in last.
#[component]
pub fn Recent() -> Html {
    let rooms = use_state(Vec::new);
    let set = rooms.setter();
    use_effect_with((), |()| yew::platform::spawn_local(async move { set.set(visited().await) }));
    let link = |Visit { room, title, .. }: &Visit| html! { <a class="button primary" href={format!("/r/{room}")}><bdi>{ title }</bdi></a> };
    html! { if !rooms.is_empty() { <p class="choices">{ "Back to your room:" }{ for rooms.iter().take(3).map(link) }</p> } }
}
