//! A few lines of a stored text. They are fetched each time, so nothing but the text has them.

use crate::page::browser::address::RoomAddress;
use crate::page::browser::format::readable;
use crate::page::browser::http::Stop;
use base::ids::DocumentId;
use js_sys::Uint8Array;
use std::ops::Range;
use wasm_bindgen_futures::JsFuture;
use web_sys::AbortSignal;
use yew::platform::spawn_local;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub text: DocumentId,
    /// The size of the whole text.
    pub bytes: u64,
    pub shown: Range<u64>,
    /// The hits, in order.
    pub marked: Vec<Range<u64>>,
}

async fn fetch(text: DocumentId, part: Range<u64>, stop: AbortSignal) -> Option<Vec<u8>> {
    let path = format!("documents/{text}/content?start={}&end={}", part.start, part.end);
    let answer =
        RoomAddress::here().ok()?.fetch(&path, Some(&stop)).await.ok().filter(|answer| answer.ok())?;
    Some(Uint8Array::new(&JsFuture::from(answer.array_buffer().ok()?).await.ok()?).to_vec())
}

#[component]
pub fn Excerpt(Props { text, bytes, shown, marked }: &Props) -> Html {
    let fetched = use_state(|| None);
    use_effect_with((*text, shown.clone()), {
        let fetched = fetched.setter();
        move |(text, shown)| {
            let stop = Stop::new();
            let signal = stop.signal();
            let request = fetch(*text, shown.clone(), signal.clone());
            spawn_local(async move {
                let content = request.await;
                if !signal.aborted() {
                    fetched.set(Some(content));
                }
            });
            move || drop(stop)
        }
    });
    let Some(content) = &*fetched else { return html! { "…" } };
    let Some(content) = content else {
        return html! { <span class="quiet">{ "It can’t be read right now." }</span> };
    };

    let offset = |at: u64| (at.saturating_sub(shown.start) as usize).min(content.len());
    // The ends may cut a character.
    let part =
        |bytes: Range<usize>| readable(String::from_utf8_lossy(&content[bytes]).trim_matches('\u{FFFD}'));

    let mut runs = Vec::new();
    let mut done = 0;
    for hit in marked {
        // The hits of several searches can overlap.
        let [start, end] = [hit.start, hit.end].map(|at| offset(at).max(done));
        if start < end {
            runs.push(html! { <>{ part(done..start) }<mark>{ part(start..end) }</mark></> });
            done = end;
        }
    }
    html! {
        <span dir="auto" translate="no">
            { (shown.start > 0).then_some("…") }{ for runs }{ part(done..content.len()) }{ (shown.end < *bytes).then_some("…") }
        </span>
    }
}
