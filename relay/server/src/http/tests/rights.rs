//! Every route gives what its description says, and nothing to anybody else.

use super::description::{description, filled, operations};
use super::{Server, error_of, fake};
use base::ids::RoomName;
use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use node::wire::minute::Minute;
use reqwest::{Method, StatusCode};
use std::collections::BTreeMap;

/// Why a request is refused for what it shows, if it is.
async fn refusal(server: &Server, method: &str, path: &str, shown: Option<&str>) -> Option<String> {
    let url = format!("{}{}", server.origin, filled(path));
    let request = server.http.request(method.to_uppercase().parse().unwrap(), url);
    let request = shown.iter().fold(request, |request, shown| request.bearer_auth(shown));
    let answer = request.send().await.unwrap();
    if !matches!(answer.status(), StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) {
        return None;
    }
    // Without --chaos, the fault routes refuse every permission.
    Some(error_of(answer).await.1).filter(|code| code != "no_chaos")
}

/// A new route is added here, by somebody who has thought about what it gives away.
const ROUTES_BY_PERMISSION: [&str; 6] = [
    "contribute: delete documents/{document}, delete jobs/{job}, get /metrics, get count, \
     get keys/changes, get keys/events, get kv, get kv/{key}, get lab, get links, get uploads/{upload}, patch documents, patch documents/{document}, \
     patch versions, post count, post deletions, post documents, post jobs, post lab/predictions, post preview, put uploads/{upload}",
    "manage: delete /api/v1/rooms/{room}, delete cluster/members/{node}, delete cluster/members/{node}/quarantine, \
     delete cluster/relays/{relay}, delete code, delete kv/{key}, delete project/doubts, delete trash, get backup, get cluster/faults, get cluster/guests, get cluster/members/{node}/link, get code, get download, \
     get project, get project/doubts, get rounds, get rounds/{round}/texts, get rounds/{round}/texts/{document}, get rounds/{round}/writers, get trash, \
     patch project, patch project/doubts, patch rounds/{round}, patch trash, post cluster/faults, post cluster/transfer, \
     post lab/faults, post lab/voters, post revocations, post rounds, post rounds/{round}/texts, put cluster/members/{node}/policy, put code, put kv/{key}, put word-rules",
    "nothing: get /api/docs, get /api/openapi.json, get /livez, get /readyz, post /api/v1/join",
    "read: get collocates, get documents/{document}/content, get find, get parts, get passage, get texts",
    "secret: get /api/v1/rooms, post /api/v1/rooms",
    "view: get /api/v1/rooms/{room}, get answers/{answer}, get changes, get cluster, get cluster/events, get cluster/live, get cluster/members, get cluster/safety, get compare, get content-words, get dispersion, \
     get documents, get documents/{document}, get frequencies, get invitations, get jobs, get jobs/{job}, get jobs/{job}/events, get jobs/{job}/words, \
     get keywords, get mentions, get rows, get stop-words, get tables, get trend, get variety, get word-rules, get words",
];

#[tokio::test]
async fn every_route_requires_its_documented_permission() {
    let token = RoomToken::member("correct horse");
    let server = Server::with(Some(token.clone()), Some(fake::node(true))).await;
    let invitation = |token: &RoomToken, room: &str, right, until| {
        Invitation::new(token, &room.parse().unwrap(), right, until).to_string()
    };
    let lobby = RoomName::default().to_string();
    let over = Minute::from_text("20200101T0000Z");
    let shown = Permission::BY_ACCESS
        .map(|permission| (permission, invitation(&token, &lobby, permission, Some(Minute::LAST))));
    let refused = [
        (None, "secret_needed"),
        (Some("watch"), "wrong_secret"),
        (Some(&*RoomToken::member("wrong horse").to_text()), "wrong_secret"),
        (
            Some(&*invitation(&RoomToken::member("wrong horse"), &lobby, Permission::Manage, None)),
            "wrong_secret",
        ),
        (Some(&*invitation(&token, "attic", Permission::Manage, None)), "wrong_secret"),
        (Some(&*invitation(&token, &lobby, Permission::Manage, over)), "expired"),
        (Some(&*invitation(&token, &lobby, Permission::View, over)), "expired"),
    ];
    let mut needed: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let description = description(&server).await;
    for (method, path, operation) in operations(&description) {
        let code = async |shown| refusal(&server, method, path, shown).await;
        let asks = operation.pointer("/security/0/secret/0").and_then(|permission| permission.as_str());
        for (shown, expected) in refused {
            let is_for_one_room = asks == Some("secret") && shown.and_then(Invitation::from_text).is_some();
            let expected = asks.map(|_| if is_for_one_room { "not_permitted" } else { expected });
            assert_eq!(code(shown).await.as_deref(), expected, "{method} {path} with {shown:?}");
        }
        let least = match asks {
            None | Some("view") => Permission::View,
            Some("contribute") => Permission::Contribute,
            Some("read") => Permission::Read,
            Some("manage" | "secret") => Permission::Manage,
            Some(other) => panic!("{method} {path} asks for {other}"),
        };
        for (permission, shown) in &shown {
            let expected = match permission {
                _ if asks == Some("secret") => Some("not_permitted"),
                permission if *permission >= least => None,
                Permission::View | Permission::Read => Some("only_watches"),
                _ => Some("not_permitted"),
            };
            assert_eq!(code(Some(shown)).await.as_deref(), expected, "{method} {path} with {permission:?}");
        }
        assert_eq!(code(Some(&token.to_text())).await, None, "{method} {path} with the secret");
        let route = format!("{method} {}", path.trim_start_matches("/api/v1/rooms/{room}/"));
        needed.entry(asks.unwrap_or("nothing").to_owned()).or_default().push(route);
    }
    needed.values_mut().for_each(|routes| routes.sort());
    let needed = needed.iter().map(|(asks, routes)| format!("{asks}: {}", routes.join(", ")));
    assert_eq!(needed.collect::<Vec<_>>(), ROUTES_BY_PERMISSION);
}

#[tokio::test]
async fn a_view_only_link_shows_nothing_from_which_a_text_could_be_put_together() {
    let token = RoomToken::member("correct horse");
    let server = Server::with(Some(token.clone()), Some(fake::node(true))).await;
    let link = |permission| Invitation::new(&token, &RoomName::default(), permission, None).to_string();
    let [view, contribute] = [Permission::View, Permission::Contribute].map(link);
    for (path, is_shown) in [
        ("words?by_text=true", true),
        ("words?by_text=true&mode=whitespace", false),
        ("words?length=2", false),
        ("words?mentioning=one", false),
        ("keywords?length=2", false),
        ("compare?a=*&mentioning=one", false),
        ("rows?mentioning=one", false),
        ("tables?mentioning=one", false),
        ("dispersion?phrase=one", true),
        ("dispersion?phrase=one+two", false),
        ("dispersion?phrase=one&mode=whitespace", false),
        ("dispersion?phrase=one&mode=ascii", false),
        ("frequencies?words=one,two", true),
        ("frequencies?words=one,two|one+two", false),
        ("frequencies?words=one&mode=whitespace", false),
        ("trend?words=a+name=one&forms=english", true),
        ("frequencies?names=true&words=|a=one+two", false),
        ("trend?words=name=one+two", false),
        ("trend?words=one&parts=100", false),
        ("trend?words=one&headings=one", false),
        ("trend?words=.*+.*&regex=true", false),
        ("words?lemmas=text", false),
        ("compare?a=text&reference_list=text", false),
        ("variety", true),
        ("variety?window=5", false),
        ("variety?mode=whitespace", false),
        ("variety?mode=words,no-numbers", false),
        ("dispersion?phrase=one&mode=words,turkish", false),
    ] {
        let status = async |link: &str| {
            server.request(Method::GET, path).bearer_auth(link).send().await.unwrap().status()
        };
        assert_eq!(status(&view).await != StatusCode::FORBIDDEN, is_shown, "{path}");
        assert_ne!(status(&contribute).await, StatusCode::FORBIDDEN, "{path}");
    }
}

/// Compared between phrases of two, three and four words, the letters that they begin with would spell the end of a text.
#[tokio::test]
async fn a_view_only_link_shows_no_letters_of_phrases() {
    let token = RoomToken::member("correct horse");
    let server = Server::with(Some(token.clone()), Some(fake::node(true))).await;
    let send = async |method: Method, path: &str, body: String| {
        let request = server.request(method, path).bearer_auth(token.to_text());
        let request = request.header("content-type", "application/json").body(body);
        request.send().await.unwrap().json::<serde_json::Value>().await.unwrap()
    };
    let text = send(Method::POST, "documents?name=text", "a rose is a rose".to_owned()).await;
    let view = Invitation::new(&token, &RoomName::default(), Permission::View, None).to_string();
    for (sequence, expected) in [(1, 2), (2, 0)] {
        let body = serde_json::json!({"documents": [text["id"]], "sequence": sequence}).to_string();
        let job = send(Method::POST, "jobs", body).await;
        let path = format!("jobs/{}", job["id"].as_str().unwrap());
        // The count ends after it was looked at.
        send(Method::GET, &path, String::new()).await;
        let seen = server.request(Method::GET, &path).bearer_auth(&view).send().await.unwrap();
        let seen: serde_json::Value = seen.json().await.unwrap();
        assert_eq!(seen["result"]["letters"]["a"]["total"], expected, "{seen}");
    }
}

#[tokio::test]
async fn the_scheme_of_a_token_is_the_same_in_capitals() {
    let token = RoomToken::member("correct horse");
    let server = Server::with(Some(token.clone()), Some(fake::node(true))).await;
    for (scheme, expected) in [
        ("Bearer", StatusCode::OK),
        ("bearer", StatusCode::OK),
        ("BEARER ", StatusCode::OK),
        ("Basic", StatusCode::FORBIDDEN),
    ] {
        let shown = format!("{scheme} {}", token.to_text());
        let request = server.request(Method::GET, "cluster").header("authorization", shown);
        assert_eq!(request.send().await.unwrap().status(), expected, "{scheme}");
    }
}

#[tokio::test]
async fn contributors_change_only_their_own_texts_and_jobs() {
    let token = RoomToken::member("correct horse");
    let server = Server::with(Some(token.clone()), Some(fake::node(true))).await;
    let link = Invitation::new(&token, &RoomName::default(), Permission::Contribute, None).to_string();
    let send = async |method: Method, path: &str, shown: &str, key: Option<&str>| {
        let request = server.request(method, path).bearer_auth(shown).body("one two");
        key.into_iter()
            .fold(request, |request, key| request.header("wordraft-client-key", key))
            .send()
            .await
            .unwrap()
    };
    let [ada, bob] = ["the key of Ada's laptop", "the key of Bob's laptop"].map(Some);
    for (key, shown, expected) in [
        (bob, link.as_str(), StatusCode::FORBIDDEN),
        (None, &link, StatusCode::FORBIDDEN),
        (ada, &link, StatusCode::NO_CONTENT),
        (None, &token.to_text(), StatusCode::NO_CONTENT),
    ] {
        let added: serde_json::Value =
            send(Method::POST, "documents?name=essay", &link, ada).await.json().await.unwrap();
        let path = format!("documents/{}", added["id"].as_str().unwrap());
        let rename = server
            .request(Method::PATCH, &path)
            .bearer_auth(shown)
            .json(&serde_json::json!({"name": "mine"}));
        let rename = key.into_iter().fold(rename, |request, key| request.header("wordraft-client-key", key));
        let renamed = if expected.is_success() { StatusCode::OK } else { expected };
        assert_eq!(rename.send().await.unwrap().status(), renamed, "{key:?}");
        assert_eq!(send(Method::DELETE, &path, shown, key).await.status(), expected, "{key:?}");
    }
    // What nobody has put a key to, is nobody's.
    let added: serde_json::Value = send(Method::POST, "documents", &link, None).await.json().await.unwrap();
    let path = format!("documents/{}", added["id"].as_str().unwrap());
    assert_eq!(send(Method::DELETE, &path, &link, None).await.status(), StatusCode::FORBIDDEN);
}
