//! A pupil's identity in a round, and the requests that the round's token allows. This page runs no node.

use crate::page::browser::address::{local, session};
use crate::page::browser::format::readable;
use crate::page::browser::http::{parameters, reason_of};
use api::{HAND_IN_BYTES_MAX, HandInToken, HandInView, ROOMS_PATH};
use base::ids::{DocumentId, NodeId};
use js_sys::encode_uri_component;
use std::fmt;
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, Headers, RequestInit, Response, Storage, window};

const LOST: &str = "the teacher’s computer cannot be reached. Keep this page open, and try again";

/// A pupil's entry with the key and the id of the text that was handed in.
const RECEIPT: &str = "receipt";

/// A pupil's entry with the text that has not been handed in yet.
const DRAFT: &str = "draft";

thread_local! {
    /// The key of a browser that stores nothing.
    static UNSTORED_KEY: String = random_key();
}

/// A pupil is a browser and a name. The browser's key for the round proves which text is the pupil's own.
#[derive(Clone, PartialEq)]
pub struct Pupil {
    token: HandInToken,
    /// It is empty until the pupil has entered it.
    pub name: String,
}

/// What a pupil has typed.
#[derive(Clone, Default, PartialEq)]
pub struct Draft {
    pub name: String,
    pub title: String,
    pub text: String,
}

impl Draft {
    pub fn parse(stored: &str) -> Option<Draft> {
        let (name, rest) = stored.split_once('\n')?;
        let (title, text) = rest.split_once('\n')?;
        Some(Draft { name: name.to_owned(), title: title.to_owned(), text: text.to_owned() })
    }

    pub fn is_blank(&self) -> bool {
        self.title.trim().is_empty() && self.text.trim().is_empty()
    }
}

impl fmt::Display for Draft {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n{}\n{}", self.name, self.title, self.text)
    }
}

/// Local storage also works over plain http, and outlasts the tab: a second scan of the code opens a new one.
fn storage() -> Option<Storage> {
    local().or_else(session)
}

fn stored(key: &str) -> Option<String> {
    storage()?.get_item(key).ok()?
}

fn random_key() -> String {
    let mut bytes = [0; 16];
    let crypto =
        window().and_then(|window| window.crypto().ok()).expect("every browser has it, even without TLS");
    crypto.get_random_values_with_u8_array(&mut bytes).expect("these are few bytes");
    base::digits::hex(&bytes)
}

impl Pupil {
    pub fn unnamed(token: HandInToken) -> Pupil {
        Pupil { token, name: String::new() }
    }

    pub fn named(&self, name: &str) -> Pupil {
        Pupil { token: self.token.clone(), name: name.to_owned() }
    }

    /// Where the browser's key for this round is. The names of the round's other entries begin with it.
    pub fn storage_key(&self) -> String {
        format!("wordraft hand-in {} {}", self.token.room, self.token.round)
    }

    /// Where an entry of this pupil is. It is the same for all spellings of the name that the relay takes for one.
    fn own_key(&self, entry: &str) -> String {
        let digest = catalogue::Pupil::new(NodeId::from_bytes([0; 10]), &self.name).name;
        format!("{} {entry} {digest}", self.storage_key())
    }

    /// The key with which the pupil has handed in, or else the browser's. It is read for each request, as another tab may sign out.
    fn key(&self) -> String {
        if let Some((key, _)) = stored(&self.own_key(RECEIPT)).as_deref().and_then(|it| it.split_once(' ')) {
            return key.to_owned();
        }
        stored(&self.storage_key()).unwrap_or_else(|| {
            let key = random_key();
            let is_stored =
                storage().is_some_and(|storage| storage.set_item(&self.storage_key(), &key).is_ok());
            if is_stored { key } else { UNSTORED_KEY.with(Clone::clone) }
        })
    }

    /// Notes which `key` opens the pupil's text, so that it still does after another pupil has signed out.
    fn keep_receipt(&self, key: &str, view: &HandInView) -> Option<()> {
        let receipt = format!("{key} {}", view.own.as_ref()?.id);
        // The pupil may have signed out while the request was under way.
        let storage = storage().filter(|_| self.key() == key)?;

        // A text whose author the teacher has corrected has two names, and signing out under one must close it for both.
        let own_key = self.own_key(RECEIPT);
        for other in js_sys::Object::keys(&storage).iter().filter_map(|other| other.as_string()) {
            let is_of_round = other.starts_with(&self.storage_key());
            if is_of_round && other != own_key && stored(&other).as_ref() == Some(&receipt) {
                storage.remove_item(&other).ok()?;
            }
        }
        storage.set_item(&own_key, &receipt).ok()
    }

    /// Makes sure that the pupil's name no longer opens a text or a draft in this browser.
    pub fn forget(&self) {
        let Some(storage) = storage() else { return };
        for key in [self.storage_key(), self.own_key(RECEIPT), self.own_key(DRAFT)] {
            let _refused = storage.remove_item(&key);
        }
    }

    pub fn draft(&self) -> Option<Draft> {
        Draft::parse(&stored(&self.own_key(DRAFT))?)
    }

    /// Saves an unsent text, unless it has no pupil yet. A phone may close the tab while its owner is in another app.
    pub fn keep_draft(&self, draft: Option<&Draft>) -> Option<()> {
        let storage = storage().filter(|_| !self.name.is_empty())?;
        match draft.filter(|draft| !draft.is_blank()) {
            Some(draft) => storage.set_item(&self.own_key(DRAFT), &draft.to_string()).ok(),
            None => storage.remove_item(&self.own_key(DRAFT)).ok(),
        }
    }

    async fn send(&self, below: &str, request: RequestInit, key: Option<&str>) -> Result<String, String> {
        let fetch = async {
            let headers = Headers::new()?;
            headers.set("authorization", &format!("Bearer {}", self.token))?;
            if let Some(key) = key {
                headers.set("wordraft-client-key", key)?;
            }
            if !self.name.is_empty() {
                headers.set("wordraft-client", &String::from(encode_uri_component(&self.name)))?;
            }
            request.set_headers(&headers);
            let url = format!("{ROOMS_PATH}/{}/rounds/{}/texts{below}", self.token.room, self.token.round);
            let answer = window().ok_or(JsValue::NULL)?.fetch_with_str_and_init(&url, &request);
            JsFuture::from(answer).await?.dyn_into::<Response>()
        };
        let answer = fetch.await.map_err(|_| LOST)?;
        if !answer.ok() {
            return Err(reason_of(&answer).await);
        }
        let text = JsFuture::from(answer.text().map_err(|_| LOST)?).await.map_err(|_| LOST)?;
        Ok(text.as_string().unwrap_or_default())
    }

    async fn send_for_view(&self, query: &str, request: RequestInit) -> Result<HandInView, String> {
        let key = self.key();
        let view = parsed(&self.send(query, request, Some(&key)).await?)?;
        self.keep_receipt(&key, &view);
        Ok(view)
    }

    /// It also tells the teacher who is still writing.
    pub async fn view(&self) -> Result<HandInView, String> {
        self.send_for_view("", RequestInit::new()).await
    }

    /// The round as anyone with its link sees it. The teacher sees no writer for this request.
    pub async fn public_view(&self) -> Result<HandInView, String> {
        parsed(&self.send("", RequestInit::new(), None).await?)
    }

    pub async fn read(&self, text: DocumentId) -> Result<String, String> {
        Ok(readable(&self.send(&format!("/{text}"), RequestInit::new(), Some(&self.key())).await?))
    }

    /// Hands in a `file` with its name, or else the draft's text.
    pub async fn hand_in(&self, draft: &Draft, file: Option<(String, Blob)>) -> Result<HandInView, String> {
        let request = RequestInit::new();
        request.set_method("POST");
        let file_name = match &file {
            Some((_, content)) if content.size() > HAND_IN_BYTES_MAX as f64 => {
                return Err("this file is too large: paste its text instead".to_owned());
            }
            Some((name, content)) => {
                request.set_body(content);
                name.as_str()
            }
            None => {
                request.set_body(&draft.text.as_str().into());
                ""
            }
        };
        let query = format!("?{}", parameters(&[("name", file_name), ("title", draft.title.trim())]));
        self.send_for_view(&query, request).await
    }
}

fn parsed(json: &str) -> Result<HandInView, String> {
    serde_json::from_str(json).map_err(|_| LOST.to_owned())
}
