//! Requests to the relay, from a member's page or from `/r/ROOM/lab/standalone#TOKEN/…`.

use crate::{browser, frame};
use std::sync::OnceLock;
use trace::room::{Incident, Report};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Headers, RequestInit, Response};

const UNREACHABLE: &str = "The relay doesn't answer. Trying again …";

static ROOM: OnceLock<Option<String>> = OnceLock::new();

/// The name of the room that the lab shows, if any.
pub fn room() -> Option<String> {
    ROOM.get()?.clone()
}

/// Call it before the first render. The room of a member's page counts only if the relay can show it.
pub async fn find_room() {
    let path = browser::window().location().pathname().unwrap_or_default();
    let room = match frame::room().filter(|room| !room.is_empty()) {
        Some(room) => shown_room().await.filter(|shown| *shown == room),
        None if browser::is_site() => None,
        None => path.strip_prefix("/r/").and_then(|rest| rest.split('/').next()).map(str::to_owned),
    };
    ROOM.get_or_init(|| room);
}

async fn shown_room() -> Option<String> {
    let response = JsFuture::from(browser::window().fetch_with_str("/lab/room")).await.ok()?;
    JsFuture::from(response.unchecked_into::<Response>().text().ok()?).await.ok()?.as_string()
}

pub async fn report(query: &str) -> Result<(Report, Vec<Incident>), String> {
    let response = fetch(&format!("lab?incidents=true{query}"), None).await?;
    let bytes = async { JsFuture::from(response.array_buffer()?).await }.await.map_err(|_| UNREACHABLE)?;
    Report::decode(&js_sys::Uint8Array::new(&bytes).to_vec())
        .ok_or_else(|| "The relay has another version than this page. Reload the page.".to_owned())
}

pub async fn post(path: &str, json: &str) -> Result<(), String> {
    fetch(path, Some(json)).await.map(drop)
}

async fn fetch(path: &str, json: Option<&str>) -> Result<Response, String> {
    let send = async {
        let (headers, request) = (Headers::new()?, RequestInit::new());
        if let Some(token) = frame::token().or_else(browser::token) {
            headers.set("authorization", &format!("Bearer {token}"))?;
        }
        if let Some(json) = json {
            headers.set("content-type", "application/json")?;
            if let Some(author) = frame::author() {
                headers.set("wordraft-client", &String::from(js_sys::encode_uri_component(&author)))?;
            }
            request.set_method("POST");
            request.set_body(&json.into());
        }
        request.set_headers(&headers);
        let url = format!("/api/v1/rooms/{}/{path}", room().unwrap_or_default());
        JsFuture::from(browser::window().fetch_with_str_and_init(&url, &request))
            .await?
            .dyn_into::<Response>()
    };
    let response = send.await.map_err(|_| UNREACHABLE)?;
    if response.ok() {
        return Ok(response);
    }
    let body =
        async { js_sys::Reflect::get(&JsFuture::from(response.json()?).await?, &"error".into()) }.await;
    let field = |name: &str| js_sys::Reflect::get(body.as_ref().ok()?, &name.into()).ok()?.as_string();
    Err(match (field("code").as_deref(), field("message")) {
        (Some("secret_needed" | "wrong_secret"), _) => {
            "This link is incomplete or out of date. Ask your teacher for a new one.".to_owned()
        }
        (_, Some(message)) => format!(
            "The relay refuses: {message}. {}",
            field("hint").map(|hint| format!("Hint: {hint}.")).unwrap_or_default()
        ),
        (_, None) => UNREACHABLE.to_owned(),
    })
}
