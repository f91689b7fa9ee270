//! Shows a part of the page whose code has to be loaded first.

use super::delay::use_lasting;
use crate::page::state::loading::{Props, Render, load};
use yew::platform::spawn_local;
use yew::prelude::*;

/// A part usually loads in less time, and then shows no notice.
const LOADING_MS: u32 = 600;

/// Shows a part once it has loaded. After a failure, it tries again whenever the connection to the relay changes.
#[component]
pub fn Lazy(props: &Props) -> Html {
    let loaded = use_state(|| None::<Option<Render>>);
    let is_connected = props.model.is_connected();
    use_effect_with((props.part, is_connected), {
        let loaded = loaded.clone();
        move |&(part, _)| {
            if loaded.flatten().is_none() {
                spawn_local(async move { loaded.set(Some(load(part).await)) });
            }
        }
    });
    let is_slow = use_lasting(loaded.is_none(), LOADING_MS);
    match *loaded {
        Some(Some(Render(render, _))) => render(props),
        // After an upgrade, the relay no longer has this page's modules.
        Some(None) => html! {
            <section class="notice unloaded" role="alert">
                <h2>{ "This view could not be loaded" }</h2>
                <p>{ if is_connected { "Reload the page to try again." } else { "It will appear when the relay can be reached again." } }</p>
            </section>
        },
        None if is_slow => html! { <p class="notice quiet">{ "Loading …" }</p> },
        None => Html::default(),
    }
}
