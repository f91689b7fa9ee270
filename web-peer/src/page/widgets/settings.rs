//! The settings of an answer. They come after its chart, and are one line until they are opened.

use yew::prelude::*;

/// `summary` says how they are now.
pub fn settings(summary: &str, controls: Html) -> Html {
    html! {
        <details class="settings">
            <summary>{ "Change: " }<bdi>{ summary }</bdi></summary>
            <div class="choices">{ controls }</div>
        </details>
    }
}
