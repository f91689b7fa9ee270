//! Serves the OpenAPI description as JSON, and through an embedded Swagger UI.

use super::{Shared, packed, page, schemas};
use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{Html, IntoResponse, Redirect, Response};
use flate2::read::GzDecoder;
use serde_json::{Value, json};
use std::io::Read as _;
use std::sync::Arc;

const PAGE: &str = include_str!("docs.html");

/// Get the OpenAPI description
#[utoipa::path(
    get, path = "/api/openapi.json", tag = "server", operation_id = "describe",
    responses((status = 200, body = Object)),
)]
pub async fn description(State(state): State<Shared>) -> Json<Value> {
    Json(schemas::for_generators(json!(super::described(&state).description)))
}

/// Browse and try the API
#[utoipa::path(
    get, path = "/api/docs", tag = "server", operation_id = "show_description",
    responses((status = 200, body = String, content_type = "text/html")),
)]
pub async fn show() -> Response {
    (page::policy_of(PAGE.as_bytes()), Html(PAGE)).into_response()
}

/// Serves Swagger UI's script and style sheet, which are embedded in gzip format.
pub fn file(name: &str, request: &HeaderMap) -> Option<Response> {
    if name.is_empty() {
        return Some(Redirect::temporary("/api/docs").into_response());
    }
    // Serve only the files that our page uses: Swagger UI's own index page shows a sample API.
    if !PAGE.contains(&format!("\"docs/{name}\"")) {
        return None;
    }
    let file = utoipa_swagger_ui::serve(name, Arc::default()).ok()??;
    let mut headers = HeaderMap::new();
    headers.insert(header::CONTENT_TYPE, HeaderValue::try_from(file.content_type).ok()?);
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("max-age=86400"));
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    let mut bytes = file.bytes.into_owned();
    if file.gzpipped && packed::is_taken(request, "gzip") {
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    } else if file.gzpipped {
        let packed = std::mem::take(&mut bytes);
        GzDecoder::new(packed.as_slice()).read_to_end(&mut bytes).ok()?;
    }
    Some((headers, bytes).into_response())
}
