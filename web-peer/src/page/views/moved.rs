//! If the cluster has several relays: loads all parts of the page while their server is up, and says where else the page can be opened
//! once that has failed.

use crate::page::browser::address::RoomAddress;
use crate::page::browser::link;
use crate::page::state::loading::{Part, use_preload};
use bridge::Relays;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub relays: Relays,
}

#[component]
pub fn Moved(Props { relays }: &Props) -> Html {
    use_preload(&Part::ALL, !relays.others.is_empty());
    let closed_at = use_state(String::new);
    let has_moved = |place: &RoomAddress| place.origin != relays.current && *closed_at != relays.current;
    let Some(place) = RoomAddress::here().ok().filter(has_moved) else { return Html::default() };
    let current = relays.current.clone();
    let (href, onclick) = link::anchor(place.at(&current).link(place.pass()), "_blank");
    html! {
        <div class="trouble" id="moved">
            <p>
                { "This tab lost its server and has moved to another. You can keep working. If a file or a reload fails, open " }
                <a {href} {onclick}>{ current.clone() }</a>{ "." }
            </p>
            <button onclick={move |_: MouseEvent| closed_at.set(current.clone())}>{ "Close" }</button>
        </div>
    }
}
