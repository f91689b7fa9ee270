//! Asks the relay what endangers the kept rooms. A tab's node knows only its own cluster.

use crate::page::browser::http::call;
use api::RoomView;
use gloo_timers::callback::Interval;
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

const INTERVAL_MS: u32 = 5000;

/// In the main room, the warning about the worst kept room. In a kept room, its own.
#[hook]
pub fn use_warning(is_wanted: bool) -> Option<String> {
    let warning = use_state_eq(|| None);
    let setter = warning.setter();
    use_effect_with(is_wanted, move |is_wanted| {
        let ask = move || {
            let setter = setter.clone();
            spawn_local(async move {
                setter.set(call::<RoomView>("GET", "", None).await.ok().and_then(|room| room.warning))
            });
        };
        let timer = is_wanted.then(|| {
            ask();
            Interval::new(INTERVAL_MS, ask)
        });
        move || drop(timer)
    });
    (*warning).clone().filter(|_| is_wanted)
}
