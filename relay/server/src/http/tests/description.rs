//! Checks the OpenAPI description against the routes.

use super::{Server, entrance, error_of, fake};
use crate::http::{AppState, OpenUploads, described, router};
use base::ids::RoomName;
use node::wire::identity::RoomToken;
use reqwest::{Method, StatusCode};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The method, path and description of each operation.
pub fn operations(description: &Value) -> impl Iterator<Item = (&str, &str, &Value)> {
    let paths = description["paths"].as_object().unwrap().iter();
    paths.flat_map(|(path, item)| {
        item.as_object()
            .unwrap()
            .iter()
            .map(|(method, operation)| (method.as_str(), path.as_str(), operation))
    })
}

/// Fills in a path's parameters.
pub fn filled(path: &str) -> String {
    let path = path.replace("{room}", "lobby").replace("{key}", "a%2Fb");
    path.split('/')
        .map(|part| if part.starts_with('{') { "aaaaaaaaaaaaaaaa" } else { part })
        .collect::<Vec<_>>()
        .join("/")
}

pub async fn description(server: &Server) -> Value {
    let answer = server.http.get(format!("{}/api/openapi.json", server.origin)).send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::OK);
    answer.json().await.unwrap()
}

#[test]
fn every_route_is_described() {
    let room = RoomName::default();
    let state = AppState {
        nodes: Vec::new(),
        room,
        rooms: None,
        token: None,
        chaos: None,
        hub: None,
        mesh: None,
        entrance: entrance(),
        uploads: OpenUploads::open(PathBuf::new(), RoomName::default()),
        writers: std::sync::Arc::default(),
    };
    let described: BTreeSet<String> = described(&state).description.paths.paths.into_keys().collect();
    // A router exposes its paths only through `Debug`. The undescribed ones are the page's.
    let routes = format!("{:?}", router(state)).replace("{*", "{");
    let routes = routes.split('"').filter(|text| text.starts_with('/'));
    let undescribed: BTreeSet<&str> = routes.filter(|path| !described.contains(*path)).collect();
    assert_eq!(undescribed, BTreeSet::from(["/", "/lab/room", "/{__private__axum_fallback}"]));
}

#[tokio::test]
async fn methods_and_parameters_are_those_of_the_routes() {
    let server = Server::start().await;
    let description = description(&server).await;
    for (_, path, _) in operations(&description) {
        let url = format!("{}{}", server.origin, filled(path));
        let refused = server.http.request(Method::TRACE, url).send().await.unwrap();
        let allowed: BTreeSet<String> =
            refused.headers()["allow"].to_str().unwrap().split(',').map(str::to_lowercase).collect();
        let mut methods: BTreeSet<String> =
            description["paths"][path].as_object().unwrap().keys().cloned().collect();
        if methods.contains("get") {
            methods.insert("head".to_owned());
        }
        assert_eq!(methods, allowed, "{path}");
    }
    for (method, path, operation) in operations(&description).filter(|(_, path, _)| path.contains("{room}")) {
        let url = format!("{}{}?no-such=1", server.origin, filled(path));
        let refused = server.http.request(method.to_uppercase().parse().unwrap(), url).send().await.unwrap();
        assert_eq!(refused.status(), StatusCode::BAD_REQUEST, "{method} {path}");
        let body: Value = refused.json().await.unwrap();
        let known = body["error"]["hint"].as_str().unwrap().strip_prefix("it has ").unwrap_or_default();
        let parameters = operation["parameters"].as_array().unwrap().iter();
        let queried = parameters
            .filter(|parameter| parameter["in"] == "query")
            .map(|parameter| parameter["name"].as_str().unwrap());
        let queried: Vec<&str> = queried.filter(|name| *name != "redirect").collect();
        assert_eq!(queried.join(", "), known, "{method} {path}");
    }
}

#[tokio::test]
async fn every_reference_in_the_description_resolves() {
    let description = description(&Server::start().await).await;
    let text = description.to_string();
    let references = text.split("\"#").skip(1).map(|rest| rest.split('"').next().unwrap());
    let missing: BTreeSet<&str> =
        references.filter(|pointer| description.pointer(pointer).is_none()).collect();
    assert_eq!(missing, BTreeSet::new());
    let names: BTreeSet<&str> = operations(&description)
        .map(|(_, _, operation)| operation["operationId"].as_str().unwrap())
        .collect();
    assert_eq!(names.len(), operations(&description).count(), "each has a name of its own");
}

#[tokio::test]
async fn a_room_with_a_secret_says_so() {
    assert_eq!(description(&Server::start().await).await["components"].get("securitySchemes"), None);
    let server = Server::with(Some(RoomToken::member("correct horse")), Some(fake::node(true))).await;
    let description = description(&server).await;
    for (method, path, operation) in operations(&description) {
        let url = format!("{}{}", server.origin, filled(path));
        let answer = server.http.request(method.to_uppercase().parse().unwrap(), url).send().await.unwrap();
        let is_asked = answer.status() == StatusCode::UNAUTHORIZED;
        assert_eq!(operation.get("security").is_some(), is_asked, "{method} {path}");
        if is_asked {
            assert_eq!(error_of(answer).await.1, "secret_needed");
        }
    }
}

#[tokio::test]
async fn the_page_to_try_it_has_all_its_parts() {
    let server = Server::start().await;
    let get = |path: &str| server.http.get(format!("{}/api/{path}", server.origin));
    let page = get("docs").send().await.unwrap();
    let policy = page.headers()["content-security-policy"].to_str().unwrap().to_owned();
    let page = page.text().await.unwrap();
    assert!(policy.contains("default-src 'none'") && policy.contains("'sha256-"), "{policy}");
    let parts = page.split('"').filter(|text| text.starts_with("docs/"));
    let mut found = 0;
    for part in parts {
        let plain = get(part).send().await.unwrap();
        assert_eq!(
            (plain.status(), plain.headers().get("content-encoding")),
            (StatusCode::OK, None),
            "{part}"
        );
        let packed = get(part).header("accept-encoding", "gzip").send().await.unwrap();
        assert_eq!(packed.headers()["content-encoding"], "gzip");
        assert!(packed.bytes().await.unwrap().len() < plain.bytes().await.unwrap().len());
        found += 1;
    }
    assert_eq!(found, 2);
    assert_eq!(get("docs/").send().await.unwrap().headers()["location"], "/api/docs");
    assert_eq!(error_of(get("docs/index.html").send().await.unwrap()).await.0, 404);
}
