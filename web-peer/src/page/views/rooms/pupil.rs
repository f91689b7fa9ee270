//! A pupil's identity in a round, and the requests that the round's token allows. This page runs no node.

use crate::page::browser::address::{local, session};
use crate::page::browser::format::readable;
use crate::page::browser::http::{parameters, reason_of};
use crate::page::browser::person;
use api::{HAND_IN_BYTES_MAX, HandInToken, HandInView, ROOMS_PATH};
use base::ids::DocumentId;
use js_sys::encode_uri_component;
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, Headers, RequestInit, Response, window};

const LOST: &str = "the teacher’s computer cannot be reached. Keep this page open, and try again";

#[derive(Clone, PartialEq)]
pub struct Pupil {
    token: HandInToken,
    /// Proves which text is the pupil's own.
    key: String,
}

/// What a pupil has typed.
#[derive(Clone, Default, PartialEq)]
pub struct Draft {
    pub name: String,
    pub title: String,
    pub text: String,
}

fn random_key() -> String {
    let mut bytes = [0; 16];
    let crypto =
        window().and_then(|window| window.crypto().ok()).expect("every browser has it, even without TLS");
    crypto.get_random_values_with_u8_array(&mut bytes).expect("these are few bytes");
    base::digits::hex(&bytes)
}

impl Pupil {
    /// The key is in local storage, which also works over plain http, and outlasts the tab: a second scan of the code opens a new one.
    pub fn recall(token: HandInToken) -> Pupil {
        let mut pupil = Pupil { token, key: random_key() };
        if let Some(storage) = local().or_else(session) {
            match storage.get_item(&pupil.storage_key()) {
                Ok(Some(key)) => pupil.key = key,
                _ => _ = storage.set_item(&pupil.storage_key(), &pupil.key),
            }
        }
        pupil
    }

    fn storage_key(&self) -> String {
        format!("wordraft hand-in {} {}", self.token.room, self.token.round)
    }

    fn draft_key(&self) -> String {
        self.storage_key() + " draft"
    }

    /// For the next person at a shared computer.
    pub fn forget(&self) {
        for storage in [local(), session()].into_iter().flatten() {
            _ = storage.remove_item(&self.storage_key());
        }
        self.keep_draft(None);
    }

    pub fn draft(&self) -> Option<Draft> {
        let stored = session()?.get_item(&self.draft_key()).ok()??;
        let (name, rest) = stored.split_once('\n')?;
        let (title, text) = rest.split_once('\n')?;
        Some(Draft { name: name.to_owned(), title: title.to_owned(), text: text.to_owned() })
    }

    /// A phone may reload the page while its owner is in another app.
    pub fn keep_draft(&self, draft: Option<&Draft>) -> Option<()> {
        match draft {
            Some(Draft { name, title, text }) => {
                session()?.set_item(&self.draft_key(), &format!("{name}\n{title}\n{text}")).ok()
            }
            None => session()?.remove_item(&self.draft_key()).ok(),
        }
    }

    async fn send(&self, below: &str, request: RequestInit, name: Option<&str>) -> Result<String, String> {
        let fetch = async {
            let headers = Headers::new()?;
            headers.set("authorization", &format!("Bearer {}", self.token))?;
            headers.set("wordraft-client-key", &self.key)?;
            if let Some(name) = name {
                headers.set("wordraft-client", &String::from(encode_uri_component(name)))?;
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

    /// It also tells the teacher who is still writing.
    pub async fn view(&self) -> Result<HandInView, String> {
        let typed = self.draft().map(|draft| draft.name).filter(|name| !name.is_empty());
        let name = typed.or_else(person::name);
        parsed(&self.send("", RequestInit::new(), name.as_deref()).await?)
    }

    pub async fn read(&self, text: DocumentId) -> Result<String, String> {
        Ok(readable(&self.send(&format!("/{text}"), RequestInit::new(), None).await?))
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
        parsed(&self.send(&query, request, Some(&draft.name)).await?)
    }
}

fn parsed(json: &str) -> Result<HandInView, String> {
    serde_json::from_str(json).map_err(|_| LOST.to_owned())
}
