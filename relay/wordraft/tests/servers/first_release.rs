//! What the first release documents for HTTP, and which fields its program reads. It fails if a field is missing, has another type, or
//! has a value that it does not know.

use reqwest::{Method, header};
use serde_json::{Value, json};
use testkit::wait::TIMEOUT;
use testkit::{Answer, TestRelay, until};
use tokio::time::timeout;

/// What a field may be.
#[derive(Clone, Copy, Debug)]
enum Of {
    Text,
    Number,
    Truth,
    List,
    /// `null`, or nothing at all, as well.
    Maybe(&'static Of),
    /// One of these texts.
    Any(&'static [&'static str]),
}

use Of::{Any, List, Maybe, Number, Text, Truth};

type Fields = &'static [(&'static str, Of)];

const DOCUMENT: Fields = &[
    ("/id", Text),
    ("/name", Text),
    ("/bytes", Number),
    ("/chunks", Number),
    ("/added_at", Number),
    ("/expires_at", Maybe(&Number)),
];

const JOB: Fields = &[
    ("/id", Text),
    ("/state", Any(&["running", "done", "cancelled", "failed"])),
    ("/mode", Any(&["unicode", "whitespace", "ascii"])),
    ("/documents", List),
    ("/submitted_at", Number),
    ("/verify", Maybe(&Number)),
    ("/reason", Maybe(&Text)),
];

const FIGURES: Fields = &[
    ("/figures/bytes", Number),
    ("/figures/total", Number),
    ("/figures/unique", Number),
    ("/figures/seconds", Number),
];

const REPORT: Fields = &[
    ("/job", Maybe(&Text)),
    ("/mode", Any(&["unicode", "whitespace", "ascii"])),
    ("/documents", List),
    ("/bytes", Number),
    ("/lines", Number),
    ("/total", Number),
    ("/unique", Number),
    ("/max/word", Text),
    ("/max/count", Number),
    ("/min/word", Text),
    ("/top/0/word", Text),
    ("/top/0/count", Number),
    ("/letters/a/total", Number),
    ("/letters/other/unique", Number),
    ("/seconds", Number),
    ("/workers/0/node", Text),
    ("/workers/0/name", Text),
    ("/workers/0/kind", Text),
    ("/workers/0/bytes", Number),
    ("/workers/0/tasks", Number),
];

const CLUSTER: Fields = &[
    ("/node", Text),
    ("/cluster", Maybe(&Text)),
    ("/term", Number),
    ("/leader", Maybe(&Text)),
    ("/quorum/voters", Number),
    ("/quorum/online", Number),
    ("/quorum/needed", Number),
    ("/quorum/can_lose", Number),
    ("/quorum/healthy", Truth),
    ("/trouble", Maybe(&Text)),
    ("/remedy", Maybe(&Text)),
    ("/trouble_code", Maybe(&Text)),
    ("/members/0/node", Text),
    ("/members/0/name", Text),
    ("/members/0/kind", Any(&["tab", "server"])),
    ("/members/0/role", Any(&["leader", "candidate", "follower", "learner", "joining"])),
    ("/members/0/online", Truth),
    ("/members/0/hidden", Truth),
    ("/members/0/http", Maybe(&Text)),
    ("/members/0/term", Number),
    ("/members/0/last", Number),
    ("/members/0/commit", Number),
    ("/members/0/applied", Number),
    ("/members/0/lag", Number),
    ("/members/0/chunks", Number),
    ("/members/0/bytes", Number),
    ("/members/0/speed", Number),
    ("/members/0/threads", Number),
    ("/members/0/busy", Number),
    ("/members/0/store/scrubbed", Number),
    ("/members/0/store/damaged", Number),
    ("/members/0/store/repaired", Number),
    ("/members/0/store/room", Maybe(&Number)),
    ("/members/0/digest", Text),
    ("/members/0/quarantine", Maybe(&Text)),
];

const KEY: Fields = &[("/key", Text), ("/version", Number)];

const KEYS: Fields = &[
    ("/keys/0/key", Text),
    ("/keys/0/version", Number),
    ("/keys/0/bytes", Number),
    ("/keys/0/ttl", Maybe(&Number)),
    ("/keys/0/value", Text),
    ("/cursor", Maybe(&Text)),
    ("/version", Number),
];

const WORDS: Fields = &[("/words/0/word", Text), ("/words/0/count", Number), ("/cursor", Maybe(&Text))];

const ERROR: Fields = &[("/error/code", Text), ("/error/message", Text), ("/error/hint", Text)];

impl Of {
    fn takes(self, value: Option<&Value>) -> bool {
        match (self, value) {
            (Maybe(_), None | Some(Value::Null)) => true,
            (Maybe(of), value) => of.takes(value),
            (_, None) => false,
            (Text, Some(value)) => value.is_string(),
            (Number, Some(value)) => value.is_number(),
            (Truth, Some(value)) => value.is_boolean(),
            (List, Some(value)) => value.is_array(),
            (Any(known), Some(value)) => value.as_str().is_some_and(|value| known.contains(&value)),
        }
    }
}

#[track_caller]
fn check(about: &str, read: &Value, fields: Fields) {
    for (field, of) in fields {
        assert!(of.takes(read.pointer(field)), "{about}: {field} is to be {of:?} in {read}");
    }
}

/// Sends requests as that program does, without a `User-Agent`.
struct Program(TestRelay);

impl Program {
    async fn send(&self, request: reqwest::RequestBuilder, about: &str, status: u16) -> Answer {
        let answer = Answer::of(request).await.unwrap();
        assert_eq!(answer.status, status, "{about}: {}", answer.text());
        answer
    }

    async fn get(&self, path: &str, status: u16, fields: Fields) -> Value {
        let read = self.send(self.0.room().request(Method::GET, path), path, status).await.json();
        check(path, &read, fields);
        read
    }

    /// With a body, and with what the documents say of the answer's headers.
    async fn change(
        &self,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
        status: u16,
    ) -> Answer {
        let mut request = self.0.room().request(method.clone(), path).body(body.to_vec());
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        self.send(request, &format!("{method} {path}"), status).await
    }

    /// As `wordraft count` and `documents add` send a file.
    async fn add(&self, name: &str, keep: bool, file: &[u8]) -> Value {
        let path = format!("documents?name={name}&keep={keep}");
        let added = self.change(Method::POST, &path, &[], file, 201).await;
        let document = added.json();
        check(&path, &document, DOCUMENT);
        let location = added.headers[header::LOCATION].to_str().unwrap();
        assert!(
            location.ends_with(&format!("/documents/{}", document["id"].as_str().unwrap())),
            "{location}"
        );
        document
    }

    /// As `wordraft count` has texts counted, and follows the job.
    async fn count(&self, documents: &[&Value], mode: &str) -> String {
        let ids: Vec<&Value> = documents.iter().map(|document| &document["id"]).collect();
        let wanted = json!({"documents": ids, "mode": mode, "top": 10, "verify": 1});
        let request = self.0.room().request(Method::POST, "jobs").json(&wanted);
        let submitted = self.send(request, "POST jobs", 202).await;
        assert!(submitted.headers.contains_key(header::LOCATION));
        let job = submitted.json()["id"].as_str().expect("an id").to_owned();
        let events =
            self.send(self.0.room().request(Method::GET, &format!("jobs/{job}/events")), "events", 200);
        let events = events.await.text();
        let told = events.split("event: job\n").skip(1).map(|event| {
            let data = event.lines().find_map(|line| line.strip_prefix("data: ")).expect("data");
            serde_json::from_str::<Value>(data).unwrap()
        });
        let told: Vec<Value> = told.collect();
        told.iter().for_each(|view| check("the event job", view, JOB));
        assert_eq!(told.last().expect("an end")["state"], "done", "{events}");
        job
    }
}

async fn start() -> Program {
    Program(TestRelay::start(1).await)
}

#[tokio::test]
async fn keys_are_read_changed_and_watched_as_before() {
    let program = start().await;
    let put = async |path: &str, headers: &[(&str, &str)], status| {
        program.change(Method::PUT, path, headers, b"red", status).await
    };
    let first = put("kv/colour", &[], 201).await;
    check("PUT", &first.json(), KEY);
    let tag = first.headers[header::ETAG].to_str().unwrap().to_owned();
    assert_eq!(tag, format!("\"{}\"", first.json()["version"]));
    let read = program.send(program.0.room().request(Method::GET, "kv/colour"), "GET", 200).await;
    assert_eq!((read.text().as_str(), read.headers[header::ETAG].to_str().unwrap()), ("red", tag.as_str()));
    put("kv/colour", &[("if-match", &tag)], 200).await;
    check("a conflict", &put("kv/colour", &[("if-match", &tag)], 412).await.json(), ERROR);
    put("kv/lock?ttl=30s", &[("if-none-match", "*")], 201).await;
    put("kv/lock?ttl=30s", &[("if-none-match", "*")], 412).await;
    let lock = program.send(program.0.room().request(Method::GET, "kv/lock"), "GET", 200).await;
    assert!(lock.headers.contains_key("wordraft-ttl"));
    program.get("kv?prefix=&limit=1000&values=true", 200, KEYS).await;
    program.get("kv/none", 404, ERROR).await;
    program.get("kv?colour=red", 400, ERROR).await;

    let watch = program.0.room().request(Method::GET, "kv?watch=true&values=true&prefix=col");
    let mut watch = watch.send().await.unwrap();
    program.change(Method::DELETE, "kv/colour", &[], b"", 204).await;
    let mut events = String::new();
    while !events.contains("event: delete") {
        let piece = timeout(TIMEOUT, watch.chunk()).await.expect("an event").unwrap().expect("no end");
        events.push_str(str::from_utf8(&piece).unwrap());
    }
    assert!(events.contains("event: watching"), "{events}");
}

#[tokio::test]
async fn texts_are_stored_counted_and_listed_as_before() {
    let program = start().await;
    let text = b"to be or not to be\nthat is the question a b c";
    let stored = program.add("hamlet.txt", true, text).await;
    let id = stored["id"].as_str().unwrap();
    program.get(&format!("documents/{id}"), 200, DOCUMENT).await;
    let listed = program.get("documents", 200, &[("/documents", List)]).await;
    check("a list", &listed["documents"][0], DOCUMENT);

    let job = program.count(&[&stored], "unicode").await;
    let view = program.get(&format!("jobs/{job}?top=10"), 200, JOB).await;
    check("figures", &view, FIGURES);
    check("a report", &view["result"], REPORT);
    assert_eq!(view["result"]["letters"].as_object().map(serde_json::Map::len), Some(27));
    program.get(&format!("jobs/{job}/words?prefix=&order=count&limit=100"), 200, WORDS).await;
    let table =
        program.0.room().request(Method::GET, &format!("jobs/{job}/words?format=csv&order=word&prefix="));
    assert!(program.send(table, "the table", 200).await.text().starts_with("word,count\n"));
    let counted = program.change(Method::POST, "count?mode=ascii&top=3&verify=1", &[], text, 200).await;
    check("POST count", &counted.json(), REPORT);

    // A later program counts in a mode that this one does not know.
    let later = program.count(&[&stored], "words").await;
    assert_eq!(program.0.room().get(&format!("jobs/{later}")).await.unwrap().json()["mode"], "words");
    let jobs = program.get("jobs", 200, &[("/jobs", List)]).await;
    let jobs = jobs["jobs"].as_array().unwrap();
    assert_eq!(jobs.len(), 3);
    jobs.iter().for_each(|job| check("jobs", job, JOB));

    program.change(Method::DELETE, &format!("documents/{id}"), &[], b"", 204).await;
    program.get(&format!("documents/{id}"), 404, ERROR).await;
    program.change(Method::PATCH, "jobs", &[], b"", 405).await;
}

#[tokio::test]
async fn every_file_is_one_text_and_no_word_is_missing() {
    let program = start().await;
    let archive = testkit::archive::tar(&[("one.txt", b"one two"), ("two.txt", b"three")]);
    let picture = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR".as_slice();

    let both = program.add("both.tar", false, &archive).await;
    let nothing = program.add("photo.png", false, picture).await;
    assert!(nothing["name"].as_str().unwrap().contains("photo.png (not counted: "), "{nothing}");
    let job = program.count(&[&both, &nothing], "unicode").await;
    let view = program.get(&format!("jobs/{job}?top=10"), 200, JOB).await;
    assert_eq!((&view["result"]["total"], &view["result"]["unique"]), (&json!(3), &json!(3)), "{view}");

    // What is kept comes back as it was.
    for (name, file) in [("both.tar", archive.as_slice()), ("photo.png", picture)] {
        let kept = program.add(name, true, file).await;
        let path = format!("documents/{}/content", kept["id"].as_str().unwrap());
        let read = program.send(program.0.room().request(Method::GET, &path), name, 200).await;
        assert!(read.body == file, "{name} has other bytes now");
    }
}

#[tokio::test]
async fn the_cluster_is_shown_as_before() {
    let program = start().await;
    let view = program.get("cluster", 200, CLUSTER).await;
    let node = view["node"].as_str().unwrap();
    let mut events = program.0.room().request(Method::GET, "cluster/events").send().await.unwrap();
    let first = timeout(TIMEOUT, events.chunk()).await.expect("an event").unwrap().expect("no end");
    assert!(str::from_utf8(&first).unwrap().starts_with("event: cluster\ndata: {"));
    let refused = program.change(Method::POST, "cluster/transfer", &[], b"", 409).await;
    check("a transfer to nobody", &refused.json(), ERROR);
    program.change(Method::DELETE, &format!("cluster/members/{node}"), &[], b"", 409).await;
    program.change(Method::DELETE, &format!("cluster/members/{node}/quarantine"), &[], b"", 404).await;
    program.get("cluster/faults", 403, ERROR).await;
    until("health", TIMEOUT, async || match program.0.http().get("readyz").await {
        Ok(answer) if answer.status == 200 => Ok(()),
        other => Err(other),
    })
    .await;
}
