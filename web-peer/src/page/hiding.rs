//! Hides stop words and the user's own list of words from tables. Totals still include them.

use super::answer::use_answer;
use super::format::plural;
use super::{place, storage, text};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeSet;
use web_sys::HtmlInputElement;
use yew::platform::spawn_local;
use yew::prelude::*;

/// In local storage.
const KEY: &str = "wordraft hidden words";

thread_local! {
    static REMEMBERED: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Loads the stored setting. Call it before the first render.
pub async fn recall() {
    if let Some(local) = place::local() {
        REMEMBERED.set(storage::load(&local, KEY).await);
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Hidden {
    /// Names of stop lists.
    lists: BTreeSet<String>,
    /// The user's own words, as typed.
    own: String,
}

impl Hidden {
    pub fn is_empty(&self) -> bool {
        self.lists.is_empty() && self.own_words().is_empty()
    }

    fn own_words(&self) -> Vec<&str> {
        let words = self.own.split(|letter: char| letter == ',' || letter.is_whitespace());
        words.filter(|word| !word.is_empty()).collect()
    }

    /// The query parameters `stop_words` and `without`.
    pub fn parameters(&self) -> [String; 2] {
        let lists: Vec<&str> = self.lists.iter().map(String::as_str).collect();
        [lists.join(","), self.own_words().join(",")]
    }

    fn remember(&self) {
        if let Ok(words) = serde_json::to_string(self) {
            REMEMBERED.set(Some(words.clone()));
            spawn_local(async move {
                if let Some(local) = place::local() {
                    // Without storage, the setting lasts until the page is closed.
                    let _refused = storage::store(&local, KEY, "hidden words", &words).await;
                }
            });
        }
    }

    fn remembered() -> Hidden {
        let words = REMEMBERED.with_borrow(Clone::clone);
        words.and_then(|words| serde_json::from_str(&words).ok()).unwrap_or_default()
    }
}

#[derive(PartialEq, Properties)]
pub struct ProviderProps {
    pub children: Html,
}

/// All tables below it hide the same words.
#[component]
pub fn Provider(props: &ProviderProps) -> Html {
    let hidden = use_state(Hidden::remembered);
    html! {
        <ContextProvider<UseStateHandle<Hidden>> context={hidden}>{ props.children.clone() }</ContextProvider<UseStateHandle<Hidden>>>
    }
}

#[hook]
pub fn use_hidden() -> UseStateHandle<Hidden> {
    use_context().expect("the page provides the words that are hidden")
}

#[derive(Deserialize)]
struct Lists {
    languages: Vec<List>,
}

#[derive(Deserialize)]
struct List {
    name: String,
    words: u64,
}

/// The form that selects the words to hide.
#[component]
pub fn Hiding() -> Html {
    let hidden = use_hidden();
    let lists = use_answer::<Lists>("stop-words".to_owned());
    let change = {
        let hidden = hidden.clone();
        move |changed: Hidden| {
            changed.remember();
            hidden.set(changed);
        }
    };
    let toggle = |name: &str| {
        let (mut changed, change) = ((*hidden).clone(), change.clone());
        if !changed.lists.remove(name) {
            changed.lists.insert(name.to_owned());
        }
        move |_: Event| change(changed.clone())
    };
    let write = {
        let (hidden, change) = (hidden.clone(), change.clone());
        move |event: Event| {
            let own = event.target_unchecked_into::<HtmlInputElement>().value();
            change(Hidden { own, ..(*hidden).clone() });
        }
    };
    let list = |List { name, words }: &List| {
        html! {
            <label key={name.clone()}>
                <input type="checkbox" checked={hidden.lists.contains(name)} onchange={toggle(name)} />
                { text::capitalised(name) }
                <span class="quiet">{ plural(*words, "word", "words") }</span>
            </label>
        }
    };
    html! {
        <div class="hiding">
            <details>
                <summary>{ "Hide common words" }</summary>
                if let Some(Ok(Lists { languages })) = lists.as_deref() {
                    <fieldset class="texts">
                        <legend class="unseen">{ "Stop words of a language" }</legend>
                        { for languages.iter().map(list) }
                    </fieldset>
                }
                <label>
                    { "Your own" }
                    <input type="search" autocomplete="off" spellcheck="false" placeholder="chapter, said" value={hidden.own.clone()} onchange={write} />
                </label>
            </details>
            if !hidden.is_empty() {
                <p class="quiet" role="status">
                    { text::hidden(&hidden.lists, hidden.own_words().len()) }
                    { " " }
                    <button class="link" onclick={move |_: MouseEvent| change(Hidden::default())}>{ "Show all words" }</button>
                </p>
            }
        </div>
    }
}
