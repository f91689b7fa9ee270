//! Each kind of hidden data has a marker. No route of the OpenAPI description shows one to a link that must not see it.

use crate::kept_rooms::files_with;
use crate::kit::{TIMEOUT, TestRelay};
use api::migrate::{SAVED_FIGURES, SAVED_SUMMARIES};
use base::ids::{DocumentId, Hash};
use catalogue::{Placement, Rights, Upload};
use node::api::{Reply, Request};
use node::state_machine::Retention;
use node::wire::identity::RoomToken;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use testkit::{Answer, Http, TestNode, until};

const SECRET: &str = "open-sesame-1001";

/// The words of earlier versions of a text and a row, and a column that only that row has.
const EARLIER: [&str; 4] = ["zzearlier", "zzoldrow", "zzoldcell", "zzoldcolumn"];
/// The words, draft, title and pupil of a hand-in that is not revealed, and an answer that was saved about it.
const UNREVEALED: [&str; 5] = ["zzessay", "zzdraft", "zztitle", "zzpupil", "zzsaved"];
/// The words and the name of a file that the manager has counted, and a cell of a temporary table.
const COUNTED: [&str; 3] = ["zzcounted", "zzexam", "zztemporarycell"];
/// The earlier version and the temporary text of the contributor Ada.
const OF_ADA: [&str; 2] = ["zzadadraft", "zzadatemporary"];
/// A row's cell and name, a short text's field and name, and the pupil of a revealed hand-in.
const DETAILS: [&str; 6] =
    ["zzcell", "zzrowname", "zzfieldname", "zzfieldvalue", "zzshortname", "zzrevealed"];

/// Marks the last change that a stream has to report. Every link sees a long text and its name.
const LAST_TEXT: &str = "the-last-text";

const ANSWER: DocumentId = DocumentId::from_bytes([7; 10]);

struct Link {
    name: &'static str,
    http: Http,
    key: Option<&'static str>,
    hidden: Vec<&'static str>,
}

impl Link {
    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.http.request(method, path);
        self.key.iter().fold(request, |request, key| request.header("wordraft-client-key", *key))
    }

    async fn send(&self, method: Method, path: &str, body: &str) -> Answer {
        let request = self.request(method, &format!("api/v1/rooms/lobby/{path}")).body(body.to_owned());
        Answer::of(request.header("content-type", "application/json")).await.unwrap()
    }

    async fn get(&self, path: &str) -> Answer {
        self.send(Method::GET, path, "").await
    }

    async fn post(&self, path: &str, body: &str) -> Value {
        self.send(Method::POST, path, body).await.ok().json()
    }

    /// Returns the markers in a response, none of which may be hidden from this link.
    fn check(&self, request: &str, response: &[u8]) -> Vec<&'static str> {
        let response = String::from_utf8_lossy(response).to_lowercase();
        let shown: Vec<&str> = all_markers().into_iter().filter(|it| response.contains(it)).collect();
        let leaked: Vec<&&str> = shown.iter().filter(|marker| self.hidden.contains(marker)).collect();
        assert!(leaked.is_empty(), "{request} shows {leaked:?} to {}: {response}", self.name);
        shown
    }
}

fn all_markers() -> Vec<&'static str> {
    [&EARLIER[..], &UNREVEALED, &COUNTED, &OF_ADA, &DETAILS].concat()
}

struct Room {
    relay: TestRelay,
    manager: Link,
    /// Ada's comes first.
    links: Vec<Link>,
}

impl Room {
    async fn start() -> Room {
        let relay = TestRelay::start_with(1, |options, directory| {
            let file = directory.join("secret");
            std::fs::write(&file, SECRET).unwrap();
            options.secret_file = Some(file);
        })
        .await;
        let origin = relay.address().origin;
        let link = |name, token: &str, key, hidden: &[&[&'static str]]| Link {
            name,
            http: Http::with_token(&origin, token),
            key,
            hidden: hidden.concat(),
        };

        let manager = link("the manager", &RoomToken::member(SECRET).to_text(), None, &[]);
        let invitations = manager.get("invitations").await.ok().json();
        let [view, read, contribute] = [0, 1, 2].map(|at| invitations["invitations"][at].as_str().unwrap());
        let of_others: [&[&str]; 3] = [&EARLIER, &UNREVEALED, &COUNTED];
        let of_all = [&of_others.concat()[..], &OF_ADA].concat();
        let links = vec![
            link("Ada", contribute, Some("the key of Ada's laptop"), &of_others),
            link("Bob", contribute, Some("the key of Bob's laptop"), &[&of_all]),
            link("a contributor without a key", contribute, None, &[&of_all]),
            link("a reader", read, None, &[&of_all]),
            link("a viewer", view, None, &[&of_all, &DETAILS]),
        ];
        Room { relay, manager, links }
    }

    async fn hand_in(&self, round: u32, pupil: &str, title: &str, text: &str) -> Value {
        let path = format!("api/v1/rooms/lobby/rounds/{round}/texts?title={title}");
        let request = self.manager.request(Method::POST, &path).header("wordraft-client", pupil);
        let request = request.header("wordraft-client-key", "the key of a phone").body(text.to_owned());
        Answer::of(request).await.unwrap().ok().json()["own"]["id"].take()
    }

    async fn reveal(&self, round: u32) {
        self.manager.send(Method::PATCH, &format!("rounds/{round}"), r#"{"state":"revealed"}"#).await.ok();
    }

    async fn plant(&self) {
        let Room { manager, links, .. } = self;
        manager.post("documents?name=talk", "the zzearlier story").await;
        manager.post("documents?name=talk&replace=name", "the redacted story").await;
        let fields = api::url_part(r#"{"zzfieldname":"zzfieldvalue"}"#);
        manager.post(&format!("documents?name=zzshortname&fields={fields}"), "the short note").await;

        let table = "documents?name=survey.csv&column=text&rows=true";
        let first = "id,zzoldcolumn,text\nzzrowname,zzoldcell,the zzoldrow answer\nP2,x,the second answer\n";
        manager.post(table, first).await;
        let second = "id,other,text\nzzrowname,zzcell,the first answer\nP2,y,the second answer\n";
        manager.post(&format!("{table}&replace=name"), second).await;

        manager.post("count?name=zzexam", "the zzcounted solution").await;
        let temporary = "id,other,text\nP1,zztemporarycell,the zzcounted row\n";
        manager.post("documents?name=marks.csv&column=text&rows=true&keep=false", temporary).await;

        let ada = &links[0];
        ada.post("documents?name=poem", "the zzadadraft line").await;
        ada.post("documents?name=poem&replace=name", "the final line").await;
        ada.post("count?name=mine", "the zzadatemporary line").await;

        manager.post("rounds", r#"{"name":"First"}"#).await;
        self.hand_in(1, "zzrevealed", "Home", "the revealed essay").await;
        self.reveal(1).await;
        manager.post("rounds", r#"{"name":"Second"}"#).await;
        self.hand_in(2, "zzpupil", "zztitle", "the zzdraft").await;
        let essay = self.hand_in(2, "zzpupil", "zztitle", "the zzessay").await;

        let summary =
            json!({"title": "zzsaved", "texts": 1, "selection": "", "fingerprint": "", "is_shared": true});
        let figures = json!({"pictures": [["zzsaved", ""]], "tables": [], "versions": [[essay, "zztitle"]]});
        self.save_answer(&essay, &summary, &figures).await;

        // Earlier releases have saved answers as keys.
        for (prefix, value) in [(SAVED_SUMMARIES, summary), (SAVED_FIGURES, figures)] {
            let path = format!("kv/{}1", api::url_part(prefix));
            manager.send(Method::PUT, &path, &value.to_string()).await.ok();
        }
    }

    /// Saves [`ANSWER`] about one text or table, as the page does.
    async fn save_answer(&self, text: &Value, summary: &Value, figures: &Value) {
        let ask = async |request| self.relay.relay.nodes[0].request(request).await.unwrap();
        let open =
            Request::OpenUpload { name: "answer".into(), retention: Retention::Keep, document: Some(ANSWER) };
        let Reply::UploadOpened { upload } = ask(open).await else { panic!("no upload") };

        let texts = vec![text.as_str().unwrap().parse().unwrap()];
        let details = Box::new(Upload::new(Placement::SavedAnswer { texts }, Default::default()));
        ask(Request::DescribeUpload { upload, details, rights: Rights::All }).await;
        let json = json!({"summary": summary, "figures": figures}).to_string();
        ask(Request::UploadChunk {
            upload,
            position: 0,
            hash: Hash::of(json.as_bytes()),
            bytes: json.into(),
        })
        .await;
        ask(Request::FinishUpload { upload, origin: None }).await;
    }

    /// Has each text and row counted alone, and all that a reader sees together. Returns the ids of all texts and of all jobs.
    async fn count(&self) -> [Vec<String>; 2] {
        let listed = async |path: &str, list: &str| -> Vec<Value> {
            self.manager.get(path).await.ok().json()[list].as_array().unwrap().clone()
        };
        let ids =
            |all: Vec<Value>| Vec::from_iter(all.iter().map(|it| it["id"].as_str().unwrap().to_owned()));

        let texts = ids(listed("documents?offset=0", "documents").await);
        for text in &texts {
            let job = self.manager.post("jobs", &json!({"documents": [text]}).to_string()).await;
            self.manager.get(&format!("jobs/{}/events", job["id"].as_str().unwrap())).await.ok();
        }
        self.links[3].get("words").await.ok();

        let tables = ids(listed("documents?tables=true", "documents").await);
        let texts = BTreeSet::from_iter(texts.into_iter().chain(tables));
        [texts.into_iter().collect(), ids(listed("jobs", "jobs").await)]
    }

    async fn add_last_text(&self) {
        self.manager.post(&format!("documents?name={LAST_TEXT}"), &"the long text ".repeat(400)).await;
    }
}

/// The values to try for a parameter. One that is not listed here gets its example, or else a word of every text.
fn values_of(parameter: &Value, [texts, jobs]: &[Vec<String>; 2]) -> Vec<String> {
    let words = |words: &[&str]| Vec::from_iter(words.iter().copied().map(str::to_owned));
    let is_required = parameter["required"] == true;
    match parameter["name"].as_str().unwrap() {
        "room" => words(&["lobby"]),
        "document" | "text" => texts.clone(),
        "job" => jobs.clone(),
        "round" => words(&["1", "2"]),
        "answer" => vec![ANSWER.to_string()],
        "key" => Vec::from([SAVED_SUMMARIES, SAVED_FIGURES].map(|it| api::url_part(it) + "1")),
        "documents" | "a" | "b" => [&texts[..], jobs, &words(&["*", "unknown", "no=such", "id!=x"])].concat(),
        "by" | "sort" | "field" => words(&["*", "other", "author", "id", "unknown"]),
        "after" => words(&["0"]),
        "wait" => words(&["1"]),
        // The other routes for keys have the same stream.
        "watch" | "redirect" => Vec::new(),
        _ if parameter["schema"]["type"] == "boolean" => words(&["true"]),
        _ if is_required => words(&["the"]),
        _ => Vec::new(),
    }
}

/// The requests for one operation. Each parameter takes each of its values once, while the others are left out if they can be.
fn paths_of(route: &str, operation: &Value, ids: &[Vec<String>; 2]) -> BTreeSet<String> {
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    let parameters: Vec<(&Value, Vec<String>)> = parameters
        .filter(|it| it["in"] == "path" || it["in"] == "query")
        .map(|it| (it, values_of(it, ids)))
        .collect();

    let path_with = |varied: Option<(&Value, &String)>| {
        let mut path = route.trim_start_matches('/').to_owned();
        let mut query = Vec::new();
        for (parameter, values) in &parameters {
            let name = parameter["name"].as_str().unwrap();
            // Without these, a request for changes of keys would wait, and report nothing.
            let is_needed = parameter["required"] == true
                || route.contains("/keys/") && ["after", "wait", "values"].contains(&name);
            let own = varied.filter(|(varied, _)| varied == parameter).map(|(_, value)| value);
            match own.or(values.first().filter(|_| is_needed)) {
                Some(value) if parameter["in"] == "path" => {
                    path = path.replace(&format!("{{{name}}}"), value)
                }
                Some(value) => query.push(format!("{name}={}", api::url_part(value))),
                None => {}
            }
        }
        format!("{path}?{}", query.join("&"))
    };

    let varied =
        parameters.iter().flat_map(|(it, values)| values.iter().map(move |value| Some((*it, value))));
    varied.chain([None]).map(path_with).collect()
}

/// The bodies to try for an operation that takes JSON. Each names one text, unless the path does.
fn bodies_of(route: &str, operation: &Value, texts: &[String]) -> Vec<String> {
    if operation["requestBody"]["content"]["application/json"].is_null() {
        return vec!["the upload".to_owned()];
    }
    if route.contains("{document}") {
        return vec![json!({"name": "renamed"}).to_string()];
    }
    let bodies =
        |text: &String| [json!({"documents": [text]}), json!({"texts": [{"text": text, "fields": {}}]})];
    texts.iter().flat_map(bodies).map(|body| body.to_string()).collect()
}

/// Whether the operation is a stream that does not end by itself.
fn is_endless(route: &str, operation: &Value) -> bool {
    let types = operation["responses"]["200"]["content"].as_object();
    let is_stream = types.is_some_and(|types| types.keys().all(|kind| kind.contains("event")));
    is_stream && !route.contains("{job}")
}

async fn operations(room: &Room) -> Vec<(Method, String, Value)> {
    let description = Http::new(&room.relay.address().origin).get("api/openapi.json").await.unwrap().json();
    let mut all = Vec::new();
    for (route, operations) in description["paths"].as_object().unwrap() {
        for (method, operation) in operations.as_object().unwrap() {
            all.push((method.to_uppercase().parse().unwrap(), route.clone(), operation.clone()));
        }
    }
    all
}

#[tokio::test]
async fn no_route_shows_a_link_what_is_hidden_from_it() {
    let room = Room::start().await;
    room.plant().await;
    let ids = room.count().await;
    let mut operations = operations(&room).await;
    operations.retain(|(_, route, operation)| !is_endless(route, operation));
    operations.sort_by_key(|(method, ..)| *method != Method::GET);

    // Ada comes last, since her requests delete her own texts. The manager only reads.
    for link in [&room.manager].into_iter().chain(room.links.iter().rev()) {
        let mut shown = BTreeSet::new();
        for (method, route, operation) in &operations {
            let is_reading = *method == Method::GET;
            let bodies = if is_reading { vec![String::new()] } else { bodies_of(route, operation, &ids[0]) };
            let paths = paths_of(route, operation, &ids);
            let paths = paths.iter().filter(|_| is_reading || !link.hidden.is_empty());
            for (path, body) in paths.flat_map(|path| bodies.iter().map(move |body| (path, body))) {
                let request = link.request(method.clone(), path).header("content-type", "application/json");
                let answer = Answer::of(request.body(body.clone())).await.unwrap();
                let response = [format!("{:?}", answer.headers).as_bytes(), &answer.body[..]].concat();
                shown.extend(link.check(&format!("{method} {path} {body}"), &response));
            }
        }

        // Requests that reach nothing would leak nothing either.
        let mut expected = BTreeSet::from_iter(all_markers());
        expected.retain(|marker| !link.hidden.contains(marker));
        assert_eq!(shown, expected, "{}", link.name);
    }
}

/// Reads a stream until it has named the last text.
async fn read_to_the_last_text(mut stream: reqwest::Response) -> Vec<u8> {
    let mut bytes = Vec::new();
    while !String::from_utf8_lossy(&bytes).contains(LAST_TEXT) {
        let piece = tokio::time::timeout(TIMEOUT, stream.chunk()).await.expect("the stream continues");
        bytes.extend(piece.unwrap().expect("the stream stays open"));
    }
    bytes
}

#[tokio::test]
async fn no_stream_shows_a_link_what_is_hidden_from_it() {
    let room = Room::start().await;
    let mut operations = operations(&room).await;
    operations.retain(|(_, route, operation)| is_endless(route, operation));
    assert!(operations.len() >= 3, "{operations:?}");

    // Streams that are open from the start report each change, and later ones begin with the whole state.
    let mut streams = Vec::new();
    for is_late in [false, true] {
        if is_late {
            room.plant().await;
            room.count().await;
        }
        for (_, route, operation) in &operations {
            let path = paths_of(route, operation, &Default::default()).pop_first().unwrap();
            for link in &room.links {
                let stream = link.request(Method::GET, &path).send().await.unwrap();
                if stream.status() != 403 {
                    streams.push((link, path.clone(), stream, is_late));
                }
            }
        }
    }
    room.add_last_text().await;
    room.manager.send(Method::PUT, &format!("kv/{LAST_TEXT}"), "").await.ok();

    let mut shown = BTreeSet::new();
    for (link, path, stream, is_late) in streams {
        let mut events = String::from_utf8_lossy(&read_to_the_last_text(stream).await).into_owned();
        // An early stream may have reported the table's first version while that was the current one.
        if !is_late && !link.hidden.contains(&"zzcell") {
            events = events.replace("zzoldcell", "").replace("zzoldcolumn", "");
        }
        shown.extend(link.check(&path, events.as_bytes()));
    }
    // An event names a table, and has nothing of its rows.
    assert_eq!(
        DETAILS.map(|marker| shown.contains(marker)),
        [false, false, true, true, true, true],
        "{shown:?}"
    );
}

#[tokio::test]
async fn a_viewer_has_the_figures_of_all_texts_but_of_no_single_answer() {
    let room = Room::start().await;
    room.plant().await;
    room.add_last_text().await;
    let [texts, _] = room.count().await;
    let [.., reader, viewer] = &room.links[..] else { unreachable!() };

    let [all, pooled] = [reader.get("words").await.ok().json(), viewer.get("words").await.ok().json()];
    assert_eq!(pooled["total"], all["total"]);
    assert_eq!(
        [&all["texts"], &pooled["texts"]],
        [7, 4],
        "the table, the round and the short texts are one each"
    );

    let listed = viewer.get("documents").await.ok().json();
    let listed: Vec<&str> =
        listed["documents"].as_array().unwrap().iter().map(|it| it["id"].as_str().unwrap()).collect();
    for text in texts.iter().filter(|text| !listed.contains(&text.as_str())) {
        assert_eq!(viewer.get(&format!("words?documents={text}")).await.status, 404, "{text}");
    }
    assert_eq!(viewer.get("variety").await.ok().json()["texts"].as_array().unwrap().len(), listed.len());
}

#[tokio::test]
async fn a_hand_in_and_its_shared_answer_appear_when_the_round_is_revealed_but_not_its_draft() {
    let room = Room::start().await;
    room.plant().await;
    let [.., reader, viewer] = &room.links[..] else { unreachable!() };
    assert_eq!(viewer.get(&format!("answers/{ANSWER}")).await.status, 404);

    room.reveal(2).await;
    let found = reader.get("find?phrase=the").await.ok().text();
    assert!(found.contains("zzessay") && !found.contains("zzdraft"), "{found}");
    let answer = viewer.get(&format!("answers/{ANSWER}")).await.ok().text();
    assert!(answer.contains("zzsaved") && !answer.contains("zztitle"), "{answer}");
}

#[tokio::test]
async fn a_contributors_node_neither_receives_nor_stores_private_texts() {
    let room = Room::start().await;
    let manager = &room.manager;
    let invitations = manager.get("invitations").await.ok().json();
    let link = format!(
        "{}/r/lobby#{}",
        room.relay.address().origin,
        invitations["invitations"][2].as_str().unwrap()
    );
    let received = tempfile::tempdir().unwrap();
    let recording = received.path().join("guest.recording");
    let mut guest = TestNode::start_with(&link, "guest", &["--record", recording.to_str().unwrap()]);

    let text_with = |marker: &str| format!("a {marker} {marker}");
    manager.post("rounds", r#"{"name":"First"}"#).await;
    room.hand_in(1, "Ana", "Home", &text_with("zzdraft")).await;
    let essay = room.hand_in(1, "Ana", "Home", &text_with("zzessay")).await;
    room.save_answer(&essay, &json!({"title": "zzsaved"}), &json!({"tables": [["zzessay"]]})).await;
    assert!(
        manager
            .post("count?name=exam&sequence=2", &text_with("zzcounted"))
            .await
            .to_string()
            .contains("a zzcounted")
    );
    manager.post("count?name=exam", &text_with("zzcounted")).await;
    let table = format!("id,other,text\nzzrowname,zztemporarycell,{}\n", text_with("zztemporaryrow"));
    manager.post("documents?name=marks.csv&column=text&rows=true&keep=false", &table).await;
    let [private, _] = room.count().await;
    let shared = manager.post("documents?name=novel", &text_with("zzshared")).await;

    // A verified count needs a second member, and there is only the guest.
    let verify = async |text: &str| {
        manager.send(Method::POST, "jobs", &json!({"documents": [text], "verify": 2}).to_string()).await
    };
    let job = until("the guest", TIMEOUT, async || {
        let answer = verify(shared["id"].as_str().unwrap()).await;
        if answer.status == 409 { Err(answer.text()) } else { Ok(answer.ok().json()) }
    })
    .await;
    manager.get(&format!("jobs/{}/events", job["id"].as_str().unwrap())).await.ok();
    for text in &private {
        assert_eq!(verify(text).await.status, 409, "{text}");
    }
    room.count().await;
    guest.stop().await;

    for place in [received.path(), guest.data()] {
        assert!(!files_with(place, "zzshared").is_empty(), "{place:?}");
        for marker in
            ["zzdraft", "zzessay", "zzsaved", "zzcounted", "zzrowname", "zztemporarycell", "zztemporaryrow"]
        {
            assert_eq!(files_with(place, marker), [], "{marker}");
        }
    }
}

#[tokio::test]
async fn a_shared_answer_ends_when_one_of_its_rows_is_deleted() {
    let room = Room::start().await;
    let [.., viewer] = &room.links[..] else { unreachable!() };
    let manager = &room.manager;
    manager.post("documents?name=survey.csv&column=text&rows=true", "id,text\nP1,one\nP2,two\n").await;
    let tables = manager.get("tables").await.ok().json();
    let summary = json!({
        "title": "Words", "texts": 2, "selection": "", "fingerprint": tables["fingerprint"], "is_shared": true,
    });
    room.save_answer(&tables["tables"][0]["id"], &summary, &json!({"pictures": [], "tables": []})).await;

    room.add_last_text().await;
    assert_eq!(viewer.get(&format!("answers/{ANSWER}")).await.status, 200);
    let row = manager.get("documents?documents=P1").await.ok().json()["documents"][0]["id"].take();
    manager.send(Method::DELETE, &format!("documents/{}", row.as_str().unwrap()), "").await.ok();
    assert_eq!(viewer.get(&format!("answers/{ANSWER}")).await.status, 404);
}
