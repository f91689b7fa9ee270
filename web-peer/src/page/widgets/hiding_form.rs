//! The controls that narrow down a list of words.

use super::delay::use_lasting;
use super::markup::{self, value_of};
use super::popover::Popover;
use crate::page::browser::format::capitalised;
use crate::page::browser::http::use_answer;
use crate::page::state::hidden_words::{Hidden, Undecided, language_of, list_of, use_hidden};
use api::{StopWordList, StopWordLists};
use yew::prelude::*;

/// A list of words is not held back for longer.
const RECOGNITION_MS: u32 = 2500;

/// Whether a list that `is_ready` should wait, or it would show stop words for a moment.
#[hook]
pub fn use_waits_for_language(is_ready: bool) -> bool {
    let is_undecided = use_context::<Undecided>().is_some_and(|it| it.0) && is_ready;
    let is_late = use_lasting(is_undecided, RECOGNITION_MS);
    is_undecided && !is_late
}

/// The form that selects the words to hide.
#[component]
pub fn Hiding() -> Html {
    let hidden = use_hidden();
    let lists = use_answer::<StopWordLists>("stop-words".to_owned());
    let change = {
        let hidden = hidden.clone();
        move |changed: Hidden| {
            changed.remember();
            hidden.set(changed);
        }
    };
    let toggle = |name: &str| {
        let mut changed = (*hidden).clone();
        let change = change.clone();
        changed.is_automatic = false;
        changed.kept.clear();
        if !(changed.lists.remove(name) | changed.lists.remove(&list_of(name))) {
            changed.lists.insert(list_of(name));
        }
        move |_: Event| change(changed.clone())
    };
    let write = {
        let hidden = hidden.clone();
        let change = change.clone();
        move |event: Event| change(Hidden { own: value_of(&event), ..(*hidden).clone() })
    };
    let list = |StopWordList { name, .. }: &StopWordList| {
        html! {
            <label key={name.clone()}>
                <input type="checkbox" checked={hidden.lists.iter().any(|list| language_of(list) == name)} onchange={toggle(name)} />
                { capitalised(name) }
            </label>
        }
    };
    html! {
        <div class="hiding">
            <Popover label="Hide words">
                <label>
                    { "Your own words, with commas between them" }
                    <input type="search" autocomplete="off" autocapitalize="off" spellcheck="false" placeholder="chapter, replied" value={hidden.own.clone()} onchange={write} />
                </label>
                if let Some(Ok(StopWordLists { languages })) = lists.as_deref() {
                    <fieldset class="ticks">
                        <legend>{ "Common words (stop words). Phrases are hidden if they begin or end with one, unless it is a negation. Totals still include them." }</legend>
                        { for languages.iter().map(list) }
                    </fieldset>
                }
            </Popover>
            if let Some(description) = hidden.description() {
                <p class="quiet" role="status">
                    { markup::quoting(&format!("Hidden: {description}. ")) }
                    if !hidden.kept.is_empty() {
                        { "Those that mean something in another of these languages stay visible. " }
                    }
                    <button class="link" onclick={move |_: MouseEvent| change(Hidden::default())}>{ "Show all words" }</button>
                </p>
            }
        </div>
    }
}

/// Says above a list what the form below it has hidden.
#[component]
pub fn HiddenWords() -> Html {
    let description = use_hidden().description();
    description.map(|hidden| html! { <p class="quiet" aria-hidden="true">{ markup::quoting(&format!("Hidden: {hidden}.")) }</p> }).unwrap_or_default()
}

/// The controls below a list of words or phrases.
pub fn filters(id: &'static str, label: &'static str, oninput: Callback<InputEvent>) -> Html {
    html! {
        <div class="filters">
            <input {id} type="search" placeholder="Starting with" aria-label={label} autocomplete="off" spellcheck="false" {oninput} />
            <Hiding />
        </div>
    }
}
