//! Shows a hit in its passage.

use super::concordance::first_hit;
use super::figures::without;
use crate::page::browser::address::RoomAddress;
use crate::page::browser::http::send;
use crate::page::state::controller::use_controller;
use crate::page::state::question::Question;
use crate::page::state::request::{use_ask, use_options};
use crate::page::widgets::markup::warning;
use base::ids::DocumentId;
use js_sys::Uint8Array;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Element, ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::platform::spawn_local;
use yew::prelude::*;

/// To each side.
const BYTES_AROUND: u64 = 200;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub document: DocumentId,
    /// The hit's offset and approximate length in bytes.
    pub at: u64,
    pub length: usize,
    pub phrase: String,
}

#[component]
pub fn Passage(props: &Props) -> Html {
    let controller = use_controller();
    let passage = use_state(|| None);
    let question = Question::reading(props.document, props.at, &props.phrase);
    let read_on = controller.on_click(move |controller| controller.open(Some(question.clone())));
    use_effect_with((props.document, props.at, props.length), {
        let passage = passage.clone();
        move |(document, at, length)| {
            let document = *document;
            let at = *at;
            let length = *length;
            spawn_local(async move { passage.set(Some(read(document, at, length).await)) });
        }
    });
    let quote = use_node_ref();
    use_effect_with((quote.clone(), (*passage).clone()), |(quote, _)| {
        let options = ScrollIntoViewOptions::new();
        options.set_block(ScrollLogicalPosition::Nearest);
        quote
            .cast::<Element>()
            .inspect(|quote| quote.scroll_into_view_with_scroll_into_view_options(&options));
    });
    match &*passage {
        None => html! { <p class="quiet" role="status">{ "Reading …" }</p> },
        Some(Err(reason)) => warning(reason),
        Some(Ok([before, place, after])) => html! {
            <blockquote ref={quote} class="passage" dir="auto" aria-live="polite">
                { before }<mark>{ place }</mark>{ after }
                <button class="primary" onclick={read_on}>{ "Read on" }</button>
            </blockquote>
        },
    }
}

#[derive(PartialEq, Properties)]
pub struct MarkedProps {
    pub document: DocumentId,
    /// Its size.
    pub bytes: u64,
    pub phrase: String,
    /// The mark's position from 0 to 1, rounded down.
    pub place: f64,
}

/// The first hit at or after a mark of the dispersion plot.
#[component]
pub fn Marked(props: &MarkedProps) -> Html {
    let MarkedProps { document, bytes, phrase, place } = props;
    let options = use_options("").without_mentioning();
    let at = (place * *bytes as f64).floor() as u64;
    let answer = use_ask(Some(first_hit(&options, phrase, &document.to_string(), at)));

    match answer.as_deref() {
        Some(Ok(found)) => html! {
            { for found.answer.lines.iter().map(|line| html! {
                <Passage document={*document} at={line.at} length={line.hit.len()} phrase={phrase.clone()} />
            }) }
        },
        answer => without(answer),
    }
}

/// Reads the left context, the hit and the right context.
async fn read(document: DocumentId, at: u64, length: usize) -> Result<[String; 3], String> {
    let from = at.saturating_sub(BYTES_AROUND);
    let to = at + length as u64 + BYTES_AROUND;
    // The bytes around the range show whether the text continues, and complete its last letter.
    let text_from = from.saturating_sub(1);
    let path = format!("documents/{document}/content?start={text_from}&end={}", to + 4);
    let answer = send(&RoomAddress::here()?, "GET", &path, None).await?;
    let broken = |_| "the passage did not arrive";
    let text =
        Uint8Array::new(&JsFuture::from(answer.array_buffer().map_err(broken)?).await.map_err(broken)?)
            .to_vec();
    let within = |place: u64| (place.saturating_sub(text_from) as usize).min(text.len());
    Ok(around(&text, [from, at, to].map(within), length))
}

/// Cut between words where that is near.
fn around(text: &[u8], [from, at, to]: [usize; 3], length: usize) -> [String; 3] {
    let is_inside = |at: usize| text.get(at).is_some_and(|byte| byte & 0xC0 == 0x80);
    let letter = |mut at: usize| {
        while is_inside(at) {
            at += 1;
        }
        at
    };
    let part = |from: usize, to: usize| String::from_utf8_lossy(&text[from.min(to)..to]).into_owned();
    let [from, at, end, to] = [from, at, (at + length).min(to), to].map(letter);
    let mut before = part(from, at);
    let place = part(at, end);
    let mut after = part(end, to);
    if from > 0
        && let Some((_, rest)) = before.split_once(char::is_whitespace)
    {
        before = format!("… {rest}");
    }
    if to < text.len()
        && let Some((rest, _)) = after.rsplit_once(char::is_whitespace)
    {
        after = format!("{rest} …");
    }
    [before, place, after]
}
