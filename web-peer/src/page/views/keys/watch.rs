//! A live copy of the names and versions of keys: a list, then a watch from the version of that list.

use crate::page::browser::address::is_for_manager;
use crate::page::browser::format::shorten;
use crate::page::state::controller::{Controller, describe};
use base::limits;
use base::time::Time;
use futures_util::future::abortable;
use gloo_timers::future::TimeoutFuture;
use node::api::{Consistency, ErrorCode, KeyQuery, KeyView, Reply, Request, RequestError};
use node::state_machine::{Key, KeyEvent, KeyHappened, Version};
use std::collections::{BTreeMap, VecDeque};
use yew::platform::spawn_local;
use yew::prelude::*;

const CHANGES_MAX: usize = 30;
const PREVIEW_CHARS: usize = 60;
const RETRY_MS: u32 = 1000;

/// Between renders, so that a busy store does not keep the page busy too.
const PAUSE_MS: u32 = 100;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Store {
    pub keys: BTreeMap<Key, Version>,
    /// The store has more keys than were loaded.
    pub has_more: bool,
    pub is_loaded: bool,
    /// The newest first.
    pub changes: VecDeque<Change>,
    pub trouble: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Change {
    /// When this page heard of it.
    pub at: Time,
    pub key: Key,
    pub version: Version,
    action: &'static str,
    /// The start of the value that was set, for as long as the key has it.
    preview: Option<String>,
    by: Option<String>,
}

impl Change {
    pub fn text(&self) -> String {
        let mut text = self.action.to_owned();
        for (word, part) in [(" to ", &self.preview), (" by ", &self.by)] {
            if let Some(part) = part {
                text.extend([word, part]);
            }
        }
        text
    }
}

impl Store {
    fn apply(&mut self, KeyEvent { key, version, happened, by }: KeyEvent) {
        let (action, preview) = match &happened {
            KeyHappened::Put { value, .. } => ("set", Some(preview(value))),
            KeyHappened::Deleted => ("deleted", None),
            KeyHappened::Expired => ("expired", None),
        };
        match happened {
            KeyHappened::Put { .. }
                if self.keys.len() < 2 * limits::KEYS_PAGE_MAX || self.keys.contains_key(&key) =>
            {
                self.keys.insert(key.clone(), version);
            }
            KeyHappened::Put { .. } => self.has_more = true,
            KeyHappened::Deleted | KeyHappened::Expired => _ = self.keys.remove(&key),
        }

        for earlier in self.changes.iter_mut().filter(|earlier| earlier.key == key) {
            earlier.preview = None;
        }
        self.changes.push_front(Change {
            at: Time::from_millis(js_sys::Date::now() as u64),
            key,
            version,
            action,
            preview,
            by: by.map(|by| by.name.clone()),
        });
        self.changes.truncate(CHANGES_MAX);
    }

    fn replace_keys(&mut self, keys: Vec<KeyView>, has_more: bool) {
        self.keys =
            keys.into_iter().filter(|view| is_seen(&view.key)).map(|key| (key.key, key.version)).collect();
        self.has_more = has_more;
        self.is_loaded = true;
        self.trouble = None;

        // A key may have changed while it was not watched.
        for change in &mut self.changes {
            if self.keys.get(&change.key) != Some(&change.version) {
                change.preview = None;
            }
        }
    }
}

/// A saved answer of an earlier release may be about texts that this link does not see.
fn is_seen(key: &Key) -> bool {
    is_for_manager() || !api::migrate::is_saved_answer(key.as_str())
}

fn preview(value: &[u8]) -> String {
    let Ok(text) = str::from_utf8(value) else { return format!("{} bytes", value.len()) };
    format!("“{}”", shorten(text, PREVIEW_CHARS))
}

/// If the store is too large to load, `search` is taken as a prefix.
#[hook]
pub fn use_store(controller: Controller, search: &str, is_open: bool) -> UseStateHandle<Store> {
    let store = use_state(Store::default);
    let is_large = use_mut_ref(|| false);
    *is_large.borrow_mut() |= store.has_more;
    let prefix = if *is_large.borrow() { search } else { "" };
    use_effect_with((prefix.to_owned(), is_open), {
        let shown = store.setter();
        let mut store = (*store).clone();
        move |(prefix, is_open)| {
            let prefix = prefix.clone();
            let (following, handle) = abortable(async move {
                loop {
                    if let Err(error) = follow(&controller, &prefix, &mut store, &shown).await {
                        store.trouble = Some(describe(&error));
                        shown.set(store.clone());
                    }
                    TimeoutFuture::new(RETRY_MS).await;
                }
            });
            if *is_open {
                spawn_local(async { _ = following.await });
            }
            move || handle.abort()
        }
    });
    store
}

/// Returns when the keys have to be listed again.
async fn follow(
    controller: &Controller,
    prefix: &str,
    store: &mut Store,
    shown: &UseStateSetter<Store>,
) -> Result<(), RequestError> {
    let query = KeyQuery {
        prefix: prefix.to_owned(),
        after: None,
        limit: limits::KEYS_PAGE_MAX as u32,
        values: false,
    };
    let list =
        async |consistency| controller.ask(Request::ListKeys { query: query.clone(), consistency }).await;

    // Keys stay readable without a majority.
    let Some(Reply::Keys { keys, next, .. }) = list(Consistency::Stale).await.transpose()? else {
        return Ok(());
    };
    store.replace_keys(keys, next.is_some());
    shown.set(store.clone());

    // A tab that has just started applies old entries of the log. A watch from its stale list would take those for live changes.
    let Some(Ok(Reply::Keys { keys, next, version: mut after })) = list(Consistency::Linearizable).await
    else {
        return Ok(());
    };
    store.replace_keys(keys, next.is_some());
    loop {
        shown.set(store.clone());
        TimeoutFuture::new(PAUSE_MS).await;
        match controller.ask(Request::WatchKeys { prefix: prefix.to_owned(), after: Some(after) }).await {
            Some(Ok(Reply::KeyEvents { events, next })) => {
                events.into_iter().filter(|event| is_seen(&event.key)).for_each(|event| store.apply(event));
                after = next;
            }
            Some(Err(error)) if error.code == ErrorCode::Timeout => {}
            Some(Err(error)) => return Err(error),
            _ => return Ok(()),
        }
    }
}
