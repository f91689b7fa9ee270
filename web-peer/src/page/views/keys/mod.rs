//! The view *Keys*: the key-value store as a tree, one key's value, and the changes as they happen.

mod editor;
mod form;
mod tree;
mod watch;

use crate::page::browser::format::{self, count};
use crate::page::browser::{address, link};
use crate::page::state::controller::use_controller;
use crate::page::widgets::typing::use_typed;
use editor::Editor;
use node::state_machine::Key;
use node::wire::fragment::{RULES, split_question};
use web_sys::{UrlSearchParams, window};
use yew::prelude::*;

/// The parameter of the address that names the selected key.
const KEY: &str = "key";

#[derive(PartialEq, Properties)]
pub struct Props {
    /// Keys are loaded and watched only while the view is open.
    pub is_open: bool,
}

#[component]
pub fn Keys(props: &Props) -> Html {
    match address::only_watches() {
        true => html! { <p class="notice">{ "View-only links show no keys." }</p> },
        false => html! { <Store is_open={props.is_open} /> },
    }
}

#[component]
fn Store(props: &Props) -> Html {
    let controller = use_controller();
    let (search, on_search) = use_typed();
    let selected = use_state(key_of_address);
    use_effect_with(((*selected).clone(), props.is_open), move |(key, is_open)| {
        if *is_open {
            put_into_address(key.as_ref());
        }
    });
    let store = watch::use_store(controller, &search, props.is_open);
    let on_select = {
        let selected = selected.setter();
        Callback::from(move |key| selected.set(key))
    };
    let keys = store.keys.keys().filter(|key| key.as_str().to_lowercase().contains(&search.to_lowercase()));
    let keys: Vec<Key> = keys.cloned().collect();
    let change = |change: &watch::Change| {
        let key = change.key.clone();
        html! {
            <li key={change.version.get()}>
                <time>{ format::clock(change.at) }</time>
                <div>
                    <button class="link" onclick={on_select.reform(move |_| Some(key.clone()))}><code>{ change.key.as_str() }</code></button>
                    <p><bdi>{ change.text() }</bdi></p>
                </div>
            </li>
        }
    };
    html! {
        <div class="split three">
            <style>{ include_str!("keys.css") }</style>
            <div class="side">
                <input id="find-key" type="search" placeholder="Find a key" aria-label="Find a key" autocomplete="off" spellcheck="false" oninput={on_search} />
                if editor::may_write() {
                    <button id="new-key" class="link" onclick={on_select.reform(|_| None)}>{ "+ New key" }</button>
                }
                <tree::Tree keys={keys.clone()} selected={(*selected).clone()} is_searched={!search.is_empty()} on_select={on_select.reform(Some)} />
                if let Some(trouble) = &store.trouble {
                    <p class="warning" role="status">{ trouble }</p>
                } else if store.has_more {
                    <p class="quiet">{ format!("These are the first {} keys. To find others, type how they begin.", count(store.keys.len() as u64)) }</p>
                } else if !store.is_loaded {
                    <p class="quiet">{ "Loading …" }</p>
                } else if keys.is_empty() {
                    <p class="quiet">{ if search.is_empty() { "No keys yet." } else { "No key matches." } }</p>
                }
            </div>
            <div class="work">
                <Editor key={selected.as_ref().map_or("", Key::as_str)} name={(*selected).clone()} on_created={on_select.reform(Some)}
                    version={selected.as_ref().and_then(|key| store.keys.get(key)).copied()} />
            </div>
            <div class="changes">
                <h3>{ "Live changes" }</h3>
                if store.changes.is_empty() {
                    <p class="quiet">{ "Changes appear here as they happen, from any member or client." }</p>
                }
                <ol id="changes">{ for store.changes.iter().map(change) }</ol>
            </div>
        </div>
    }
}

/// The parameters after the `#`, which no server logs. They may also hold the question of the view *Texts*.
fn parameters() -> Option<UrlSearchParams> {
    UrlSearchParams::new_with_str(split_question(&window()?.location().hash().ok()?).1.unwrap_or_default())
        .ok()
}

fn key_of_address() -> Option<Key> {
    parameters()?.get(KEY)?.parse().ok()
}

/// Makes a reload, or a link copied from the address bar, show the same key.
fn put_into_address(key: Option<&Key>) -> Option<()> {
    let parameters =
        parameters().filter(|_| !link::leaves_no_history() && key != key_of_address().as_ref())?;
    match key {
        Some(key) => parameters.set(KEY, key.as_str()),
        None => parameters.delete(KEY),
    }
    // This name distinguishes parameters from the end of a secret.
    parameters.set(RULES, &parameters.get(RULES).unwrap_or_default());
    let fragment = link::fragment_of_address().with_question(&String::from(parameters.to_string()));
    let history = window()?.history().ok()?;
    history.replace_state_with_url(&history.state().ok()?, "", Some(&fragment)).ok()
}
