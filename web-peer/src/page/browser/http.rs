//! Fetches JSON from the relay's API, with hooks that abort outdated requests.

use super::address::{RoomAddress, is_for_manager};
use api::Error;
use js_sys::{JSON, Reflect, Uint8Array, encode_uri_component};
use serde::de::DeserializeOwned;
use std::any::Any;
use std::cell::OnceCell;
use std::rc::Rc;
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{AbortController, AbortSignal, ReadableStreamDefaultReader, Response};
use yew::platform::spawn_local;
use yew::prelude::*;

const LOST: &str = "the server cannot be reached";

/// Sends a request with any method, and turns a refusal into its reason.
pub async fn send(
    place: &RoomAddress,
    method: &str,
    path: &str,
    body: Option<String>,
) -> Result<Response, String> {
    let request = web_sys::RequestInit::new();
    request.set_method(method);
    request.set_body(&body.into());
    let answer =
        if method == "GET" { place.fetch(path, None).await } else { place.send(path, request).await };
    let answer = answer.map_err(|_| LOST)?;
    if answer.ok() { Ok(answer) } else { Err(reason_of(&answer).await) }
}

pub async fn call<T: DeserializeOwned>(method: &str, path: &str, body: Option<String>) -> Result<T, String> {
    let (answer, _) = read(&send(&RoomAddress::here()?, method, path, body).await?).await;
    serde_json::from_str(&answer).map_err(|_| LOST.to_owned())
}

/// The body of the answer to `GET path`, below the room's address; otherwise why there is none.
pub async fn get(path: &str, stop: &AbortSignal) -> Result<String, String> {
    Error::check_path(path).map_err(|error| api::one_line(&error.message, &error.hint))?;
    let answer = RoomAddress::here()?.fetch(path, Some(stop)).await.map_err(|_| LOST)?;
    if !answer.ok() {
        return Err(reason_of(&answer).await);
    }

    match read(&answer).await {
        (body, true) => Ok(body),
        // A late failure sends its error in the body, then breaks the stream.
        (body, false) => Err(error_message(&body).unwrap_or_else(|| LOST.to_owned())),
    }
}

/// Why a request was refused.
pub struct Refusal {
    /// One of [`api::code`], or empty.
    pub code: String,
    pub reason: String,
}

pub async fn refusal_of(answer: &Response) -> Refusal {
    let (body, _) = read(answer).await;
    let reason = failure(answer.status()).or(error_message(&body));
    Refusal {
        code: error_field(&body, "code").unwrap_or_default(),
        reason: reason.unwrap_or_else(|| format!("the relay answers with {}", answer.status())),
    }
}

pub async fn reason_of(answer: &Response) -> String {
    refusal_of(answer).await.reason
}

/// A field of an [`api::ErrorResponse`]. The browser parses it, to keep the page's first download small.
fn error_field(body: &str, name: &str) -> Option<String> {
    let error = Reflect::get(&JSON::parse(body).ok()?, &"error".into()).ok()?;
    Reflect::get(&error, &name.into()).ok()?.as_string()
}

fn error_message(body: &str) -> Option<String> {
    Some(api::one_line(&error_field(body, "message")?, &error_field(body, "hint").unwrap_or_default()))
}

/// Reads the body, and reports whether it is complete.
async fn read(answer: &Response) -> (String, bool) {
    let Some(body) = answer.body() else { return (String::new(), true) };
    let body = body.get_reader().unchecked_into();
    let mut bytes = Vec::new();
    loop {
        match next_piece(&body).await {
            Ok(Some(piece)) => bytes.extend(piece),
            ended => return (String::from_utf8_lossy(&bytes).into_owned(), ended.is_ok()),
        }
    }
}

/// Returns `None` at the end of the stream.
pub async fn next_piece(body: &ReadableStreamDefaultReader) -> Result<Option<Vec<u8>>, JsValue> {
    let piece = Reflect::get(&JsFuture::from(body.read()).await?, &"value".into())?;
    Ok((!piece.is_undefined()).then(|| Uint8Array::new(&piece).to_vec()))
}

/// Ends requests when it is dropped.
pub struct Stop(AbortController);

impl Stop {
    pub fn new() -> Stop {
        Stop(AbortController::new().expect("every browser can end a request"))
    }

    pub fn signal(&self) -> AbortSignal {
        self.0.signal()
    }
}

impl Drop for Stop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// The outcome of a request. It has no type until it is read, so that the page has the code for fetching only once.
pub struct Fetched {
    pub path: String,
    pub body: Result<String, String>,
    answer: OnceCell<Rc<dyn Any>>,
}

impl Fetched {
    pub fn parse<T: DeserializeOwned>(&self) -> Result<T, String> {
        let body = self.body.as_ref()?;
        serde_json::from_str(body).map_err(|error| format!("the relay sent an unexpected answer: {error}"))
    }

    /// Parses the body once for all renders.
    pub fn answer<T: DeserializeOwned + 'static>(&self) -> Answer<T> {
        let answer = self.answer.get_or_init(|| Rc::new(self.parse::<T>()));
        answer.clone().downcast().expect("a path has one type of answer")
    }
}

impl PartialEq for Fetched {
    fn eq(&self, other: &Fetched) -> bool {
        std::ptr::eq(self, other)
    }
}

/// Calls `take` with the outcome, unless the request was aborted.
pub fn fetch_until(stop: &Stop, path: String, take: Box<dyn FnOnce(Fetched)>) {
    let signal = stop.signal();
    spawn_local(async move {
        let body = get(&path, &signal).await;
        if !signal.aborted() {
            take(Fetched { path, body, answer: OnceCell::new() });
        }
    });
}

/// `name=value&…`, without those that are empty.
pub fn parameters(given: &[(&str, &str)]) -> String {
    let given = given.iter().filter(|(_, value)| !value.is_empty());
    let pairs: Vec<String> =
        given.map(|(name, value)| format!("{name}={}", String::from(encode_uri_component(value)))).collect();
    pairs.join("&")
}

pub type Answer<T> = Rc<Result<T, String>>;

/// Fetches again when the path changes. Returns `None` while loading.
#[hook]
pub fn use_answer<T: DeserializeOwned + 'static>(path: String) -> Option<Answer<T>> {
    use_revised(path, 0)
}

/// Also fetches again when the revision changes, and keeps the earlier answer meanwhile.
#[hook]
pub fn use_revised<T: DeserializeOwned + 'static>(path: String, revision: u32) -> Option<Answer<T>> {
    let latest = use_fetched(path.clone(), revision);
    latest.filter(|fetched| fetched.path == path).map(|fetched| fetched.answer())
}

/// The latest answer and its path, kept until the next arrives.
#[hook]
pub fn use_latest<T: DeserializeOwned + 'static>(path: String) -> Option<(String, Answer<T>)> {
    let latest = use_fetched(path, 0);
    latest.map(|fetched| (fetched.path.clone(), fetched.answer()))
}

/// The latest outcome, which may be that of an earlier path. An empty path fetches nothing.
#[hook]
pub fn use_fetched(path: String, revision: u32) -> Option<Rc<Fetched>> {
    let latest = use_state(|| None);
    use_effect_with((path, revision), {
        let latest = latest.clone();
        move |(path, _)| {
            let stop = Stop::new();
            if !path.is_empty() {
                fetch_until(&stop, path.clone(), Box::new(move |fetched| latest.set(Some(Rc::new(fetched)))));
            }
            move || drop(stop)
        }
    });
    (*latest).clone()
}

/// For other readers: why a request has failed with this status of HTTP, if the room is the cause.
pub fn failure(status: u16) -> Option<String> {
    let text = match status {
        _ if is_for_manager() => return None,
        503 => "the room isn’t available right now. Try again in a moment",
        504 => "the room didn’t answer in time. Check whether it worked before you try again",
        507 => "the room is full. Tell the person who invited you",
        _ => return None,
    };
    Some(text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use js_sys::Function;
    use wasm_bindgen_test::wasm_bindgen_test;

    /// As the relay answers where a question fails after its answer has begun.
    const BROKEN_OFF: &str = r#"
        const error = new TextEncoder().encode('\n\n{"error":{"code":"too_large","message":"too much","hint":"ask for less"}}');
        return new Response(new ReadableStream({
            start(stream) { stream.enqueue(error); setTimeout(() => stream.error(new Error("cut off")), 50); }
        }))"#;

    #[wasm_bindgen_test]
    async fn an_error_after_a_success_status_is_read() {
        let answer = |script| Function::new_no_args(script).call0(&JsValue::NULL).unwrap().unchecked_into();
        let (text, is_whole) = read(&answer(BROKEN_OFF)).await;
        let error = error_message(&text);
        assert_eq!((error.as_deref(), is_whole), (Some("too much: ask for less"), false));
        assert_eq!(read(&answer("return new Response('[1]')")).await, ("[1]".to_owned(), true));
    }
}
