//! Hides stop words and the user's own list of words from tables. Totals still include them.

use super::languages::{Languages, Recognition, use_recognised};
use super::model::Model;
use super::question::settings_of_address;
use super::word_rules::use_mode;
use crate::page::browser::format::{capitalised, list};
use crate::page::browser::http::{parameters, use_fetched};
use crate::page::browser::{address, storage};
use questions::content_words::ContentWordList;
use questions::{Common, EXTENDED_STOP_WORDS};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeSet;
use yew::platform::spawn_local;
use yew::prelude::*;

/// In local storage.
const KEY: &str = "wordraft hidden words";

const IN_ADDRESS: [&str; 3] = ["hide", "without", "keep"];

thread_local! {
    static REMEMBERED: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Loads the stored setting. Call it before the first render.
pub async fn recall() {
    if let Some(local) = address::local() {
        REMEMBERED.set(storage::load(&local, KEY).await);
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Hidden {
    /// Names of stop lists.
    pub lists: BTreeSet<String>,
    /// The user's own words, as typed.
    pub own: String,
    /// Whether the lists follow the languages of the room.
    #[serde(default)]
    pub is_automatic: bool,
    /// The words of guessed lists that are content words in another of those languages, with commas between them.
    #[serde(skip)]
    pub kept: String,
}

impl Hidden {
    pub fn is_empty(&self) -> bool {
        self.lists.is_empty() && self.own_words().is_empty()
    }

    pub fn description(&self) -> Option<String> {
        let languages: Vec<_> = self.lists.iter().map(|list| capitalised(language_of(list))).collect();
        let common = (!languages.is_empty()).then(|| format!("common {} words", list(&languages)));
        let own = match self.own_words() {
            own if own.len() > 8 => vec![format!("{} other words", own.len())],
            own => own
                .iter()
                .map(|word| format!("{}“{word}”", if word.contains(' ') { "the phrase " } else { "" }))
                .collect(),
        };
        (!self.is_empty()).then(|| common.into_iter().chain(own).collect::<Vec<_>>().join(", "))
    }

    pub fn in_address(&self) -> String {
        parameters(&[
            (IN_ADDRESS[0], &self.options().stop_words),
            (IN_ADDRESS[1], &self.own),
            (IN_ADDRESS[2], &self.kept),
        ])
    }

    /// A link to an answer names what its sender hid.
    pub fn of_address() -> Option<Hidden> {
        let [lists, own, kept] = settings_of_address(IN_ADDRESS)?;
        let lists = lists.iter().flat_map(|lists| lists.split(',')).map(str::to_owned).collect();
        Some(Hidden {
            lists,
            own: own.unwrap_or_default(),
            is_automatic: false,
            kept: kept.unwrap_or_default(),
        })
    }

    fn own_words(&self) -> Vec<&str> {
        // With commas, an entry can be a phrase.
        let separator = if self.own.contains(',') { ',' } else { ' ' };
        self.own.split(separator).map(str::trim).filter(|word| !word.is_empty()).collect()
    }

    /// The options of a request that hides these words.
    pub fn options(&self) -> Common {
        let lists: Vec<&str> = self.lists.iter().map(String::as_str).collect();
        Common {
            stop_words: lists.join(","),
            without: self.own_words().join(","),
            keep_words: self.kept.clone(),
            ..Common::default()
        }
    }

    pub fn remember(&self) {
        if let Ok(words) = serde_json::to_string(self) {
            REMEMBERED.set(Some(words.clone()));
            spawn_local(async move {
                if let Some(local) = address::local() {
                    // Without storage, the setting lasts until the page is closed.
                    let _refused = storage::store(&local, KEY, "hidden words", &words).await;
                }
            });
        }
    }

    fn remembered() -> Hidden {
        let words = REMEMBERED.with_borrow(Clone::clone);
        words
            .and_then(|words| serde_json::from_str(&words).ok())
            .unwrap_or(Hidden { is_automatic: true, ..Hidden::default() })
    }
}

/// Whether the stop words are still to be chosen, because the language is not known yet.
#[derive(Clone, PartialEq)]
pub struct Undecided(pub bool);

#[derive(PartialEq, Properties)]
pub struct ProviderProps {
    pub model: UseReducerHandle<Model>,
    pub children: Html,
}

/// The longest list of a language.
pub fn list_of(language: &str) -> String {
    EXTENDED_STOP_WORDS
        .iter()
        .find(|(name, _)| language_of(name) == language)
        .map_or(language, |(name, _)| name)
        .to_owned()
}

pub fn language_of(list: &str) -> &str {
    list.trim_end_matches("-extended")
}

/// The guessed `lists` with the words that they must not hide. `None` until these are known.
#[hook]
fn use_guess(model: &Model, lists: BTreeSet<String>) -> Option<(BTreeSet<String>, String)> {
    let mode = use_mode();
    let names: Vec<&str> = lists.iter().map(String::as_str).collect();
    let query = parameters(&[("stop_words", &names.join(",")), ("mode", mode.as_str())]);
    let path = if lists.len() > 1 { format!("content-words?{query}") } else { String::new() };
    // The answer takes a scan of all texts, so a class that uploads must not ask for it after each one.
    let fetched = use_fetched(path.clone(), model.number_of_texts().max(1).ilog2());
    if path.is_empty() {
        return Some((lists, String::new()));
    }

    Some(match &*fetched.filter(|fetched| fetched.path == path)?.answer::<ContentWordList>() {
        Ok(found) => (lists, found.words.join(",")),
        // Without the answer, any of the lists might hide a topic.
        Err(_) => Default::default(),
    })
}

/// All tables below it hide the same words. Until the user chooses, these are the stop words of the texts' languages.
#[component]
pub fn Provider(props: &ProviderProps) -> Html {
    let hidden = use_state_eq(|| match Hidden::of_address() {
        Some(hidden) if hidden.own.is_empty() => Hidden { own: Hidden::remembered().own, ..hidden },
        named => named.unwrap_or_else(Hidden::remembered),
    });
    let Recognition { languages, is_pending } = use_recognised(&props.model);
    let lists: BTreeSet<String> = languages.0.iter().map(|language| list_of(language)).collect();
    let follows_guess = hidden.is_automatic || !lists.is_empty() && hidden.lists == lists;
    let guess = use_guess(&props.model, if follows_guess { lists } else { BTreeSet::new() });

    let is_current =
        guess.as_ref().is_some_and(|(lists, kept)| (lists, kept) == (&hidden.lists, &hidden.kept));
    let undecided = Undecided(follows_guess && (is_pending || !is_current));
    use_effect_with(guess.filter(|_| follows_guess && !(is_current && hidden.is_automatic)), {
        let hidden = hidden.clone();
        move |guess| {
            if let Some((lists, kept)) = guess.clone() {
                hidden.set(Hidden { lists, kept, is_automatic: true, ..(*hidden).clone() });
            }
        }
    });
    html! {
        <ContextProvider<Languages> context={languages}>
            <ContextProvider<UseStateHandle<Hidden>> context={hidden}>
                <ContextProvider<Undecided> context={undecided}>{ props.children.clone() }</ContextProvider<Undecided>>
            </ContextProvider<UseStateHandle<Hidden>>>
        </ContextProvider<Languages>>
    }
}

#[hook]
pub fn use_hidden() -> UseStateHandle<Hidden> {
    use_context().expect("the page provides the words that are hidden")
}
