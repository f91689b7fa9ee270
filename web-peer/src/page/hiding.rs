//! Hides stop words and the user's own list of words from tables. Totals still include them.

use super::answer::{parameters, use_answer, use_latest};
use super::ask::hidden_of_address;
use super::format::plural;
use super::markup::value_of;
use super::model::Model;
use super::popover::Popover;
use super::{place, storage, text};
use node::state_machine::{JobKind, JobState};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeSet;
use yew::platform::spawn_local;
use yew::prelude::*;

/// In local storage.
const KEY: &str = "wordraft hidden words";

/// A language is recognised if this many of the most frequent words are its stop words.
const MATCHES_MIN: u64 = 12;
const SAMPLED: usize = 50;

/// The same for a count from the command line, whose summary has only the first ten words.
const SHORT_MATCHES_MIN: u64 = 8;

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

    pub fn description(&self) -> Option<String> {
        (!self.is_empty()).then(|| text::hidden(&self.lists, self.own_words().len()))
    }

    fn own_words(&self) -> Vec<&str> {
        // With commas, an entry can be a phrase.
        let separator = if self.own.contains(',') { ',' } else { ' ' };
        self.own.split(separator).map(str::trim).filter(|word| !word.is_empty()).collect()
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
    pub model: UseReducerHandle<Model>,
    pub children: Html,
}

/// The language of the largest count: the one with the most stop words among its most frequent words. The generated words
/// of a slow count are in no language.
#[hook]
fn use_language(model: &Model) -> Option<String> {
    let results = model.jobs.values().filter_map(|job| match &job.state {
        JobState::Done(result) if job.kind == JobKind::Words && !job.is_slow() => Some(&result.summary),
        _ => None,
    });
    let largest = results.max_by_key(|summary| summary.totals.total);
    let top = largest.into_iter().flat_map(|summary| &summary.top);
    let words: Vec<&str> = top.take(SAMPLED).filter_map(|word| str::from_utf8(&word.prefix).ok()).collect();
    let path = format!("stop-words?{}", parameters(&[("words", &words.join(" "))]));
    let is_cut_short = words.len() < MATCHES_MIN as usize
        && largest.is_some_and(|summary| summary.totals.unique >= SAMPLED as u64);
    let matches_min = if is_cut_short { SHORT_MATCHES_MIN } else { MATCHES_MIN };
    let (_, answer) =
        use_latest::<Lists>(if words.len() < matches_min as usize { String::new() } else { path })?;
    let best = answer.as_ref().as_ref().ok()?.languages.iter().max_by_key(|list| list.matches)?;
    (best.matches >= matches_min).then(|| best.name.clone())
}

/// All tables below it hide the same words. Until the user chooses, these are the stop words of the texts' language.
#[component]
pub fn Provider(props: &ProviderProps) -> Html {
    // A link to an answer names the lists that its sender hid.
    let linked = use_memo((), |()| hidden_of_address());
    let hidden = use_state(|| match &*linked {
        Some(lists) if !lists.is_empty() => {
            Hidden { lists: lists.split(',').map(str::to_owned).collect(), ..Hidden::remembered() }
        }
        _ => Hidden::remembered(),
    });
    let language = use_language(&props.model);
    use_effect_with(language, {
        let hidden = hidden.setter();
        move |language| {
            if linked.is_none() && REMEMBERED.with_borrow(Option::is_none) {
                hidden.set(Hidden { lists: language.iter().cloned().collect(), own: String::new() });
            }
        }
    });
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
    #[serde(default)]
    matches: u64,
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
        move |event: Event| change(Hidden { own: value_of(&event), ..(*hidden).clone() })
    };
    let list = |List { name, words, .. }: &List| {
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
            <Popover label="Hide words">
                if let Some(Ok(Lists { languages })) = lists.as_deref() {
                    <fieldset class="ticks">
                        <legend>{ "Common words (stop words). Phrases are hidden if they begin or end with one." }</legend>
                        { for languages.iter().map(list) }
                    </fieldset>
                }
                <label>
                    { "Other words " }
                    <input type="search" autocomplete="off" spellcheck="false" placeholder="chapter, said" value={hidden.own.clone()} onchange={write} />
                </label>
            </Popover>
            if let Some(description) = hidden.description() {
                <p class="quiet" role="status">
                    { description }
                    { " " }
                    <button class="link" onclick={move |_: MouseEvent| change(Hidden::default())}>{ "Show all words" }</button>
                </p>
            }
        </div>
    }
}
