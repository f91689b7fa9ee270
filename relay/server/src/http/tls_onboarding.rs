//! What a browser gets over plain HTTP from a relay with TLS: a page that explains how to trust the relay's certificate authority,
//! or a redirect to HTTPS if browsers trust it already.

use super::page;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::uri::PathAndQuery;
use axum::http::{StatusCode, header};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::get;
use data_encoding::BASE64;
use relay::tls::SharedAuthority;
use std::sync::Arc;

const PAGE: &str = include_str!("tls_onboarding.html");

/// `routes`, with a page in front of wordraft's own that offers the certificate: without TLS, a browser cannot store texts on disk.
/// `name`: this machine's name in the local network.
pub fn router(routes: Router, authority: &SharedAuthority, name: &str) -> Router {
    let page = PAGE.replace("{fingerprint}", &authority.fingerprint().to_string()).replace("{name}", name);
    // Node reads only this form.
    let lines: Vec<String> = authority.certificate().chunks(48).map(|line| BASE64.encode(line)).collect();
    let pem = format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"));
    let certificate = ([(header::CONTENT_TYPE, "application/x-x509-ca-cert")], authority.certificate());
    let choice = get(choose).with_state(page.into());
    routes
        .route("/", choice.clone())
        .route("/r/{room}", choice)
        .route("/wordraft.crt", get(move || async move { certificate }))
        .route("/wordraft.pem", get(move || async move { pem }))
}

async fn choose(State(page): State<Arc<str>>, request: Request) -> Response {
    let has_chosen = request.uri().query().is_some_and(|query| query.split('&').any(|word| word == "here"));
    if has_chosen {
        return page::serve(request).await;
    }
    (page::policy_of(page.as_bytes()), Html(page.to_string())).into_response()
}

/// `routes`, with pages redirected to HTTPS.
pub fn to_tls(routes: Router) -> Router {
    routes.route("/", get(go_to_tls)).route("/r/{room}", get(go_to_tls))
}

async fn go_to_tls(request: Request) -> Response {
    let host = request.headers().get(header::HOST).and_then(|host| host.to_str().ok());
    let Some(host) = host else { return StatusCode::BAD_REQUEST.into_response() };
    let path = request.uri().path_and_query().map_or("/", PathAndQuery::as_str);
    Redirect::permanent(&format!("https://{host}{path}")).into_response()
}
