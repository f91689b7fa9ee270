//! A relay behind nginx and Caddy, with the files that the manual gives to people.

use crate::kit::{TIMEOUT, TestRelay};
use crate::place::{NAME, Place};
use crate::proxy::{self, Host, Kind, Proxy};
use base::ids::RoomName;
use base::time::Time;
use futures_util::StreamExt as _;
use node::compute::{self, Blocks, Function, TaskOutput};
use node::wire::identity::RoomToken;
use node::wire::invitation::Credential;
use node::wire::session::Refusal;
use node::{BlockName, ComputeError};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde_json::Value;
use server::driver::{
    ComputePool, DataDirectory, Launch, NodeEnd, NodeHandle, RelayAddress, RunTask, Way, launch,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tempfile::TempDir;
use tokio::time::timeout;

/// nginx takes a megabyte unless it is told otherwise.
const UPLOAD_MB: usize = 5;

/// A relay that only its proxy reaches, with one node, and somebody who has the link.
struct Site {
    relay: TestRelay,
    proxy: Proxy,
    http: reqwest::Client,
    token: RoomToken,
}

impl Site {
    async fn open(kind: Kind, host: Host) -> Site {
        let place = Place::new();
        let url = place.url();
        let relay =
            TestRelay::start_with(1, |options, _| options.public_url = Some(url.parse().unwrap())).await;
        let (page, secret) = relay.relay.link.split_once('#').expect("a room behind a proxy has a secret");
        assert_eq!(page, format!("{url}/r/lobby"));
        let token = RoomToken::member(secret);
        let proxy = place.open(kind, host, relay.relay.addr).await;
        Site { http: client(&proxy.place), relay, proxy, token }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.http.request(method, format!("{}/api/v1/rooms/lobby/{path}", self.proxy.place.url()))
    }

    async fn send(&self, request: RequestBuilder) -> Response {
        request.bearer_auth(self.token.to_text()).send().await.unwrap()
    }

    /// As the page of `origin` does.
    async fn open_socket(&self, origin: &str) -> StatusCode {
        let request = self.http.get(format!("{}/ws/lobby", self.proxy.place.url())).header("origin", origin);
        let request = request.header("connection", "upgrade").header("upgrade", "websocket");
        let request = request.header("sec-websocket-version", "13");
        request.header("sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ==").send().await.unwrap().status()
    }

    /// A node that comes through the proxy.
    async fn join(&self, token: Option<RoomToken>, run_task: RunTask) -> (NodeHandle, TempDir) {
        let data = tempfile::tempdir().unwrap();
        let address = RelayAddress {
            origin: format!("https://127.0.0.1:{}", self.proxy.place.port),
            others: Vec::new(),
            room: RoomName::default(),
            token: token.map(Credential::Member),
            authority: Some(self.proxy.place.fingerprint),
        };
        let node = launch(Launch {
            directory: DataDirectory::open(data.path()).unwrap(),
            way: Way::Remote(address),
            name: None,
            // An address that only its own network reaches.
            http: Some("http://127.0.0.1:9".to_owned()),
            domain: None,
            threads: 1,
            pool: Arc::new(ComputePool::with(1, run_task).unwrap()),
            record: None,
            voter: true,
            config: crate::kit::config(),
            observer: false,
        });
        (node.await.unwrap(), data)
    }

    async fn see_members(&self, wanted: usize) {
        testkit::until("all members", TIMEOUT, async || {
            let cluster: Value = self.send(self.request(Method::GET, "cluster")).await.json().await.unwrap();
            let members = cluster["members"].as_array().unwrap();
            let online = members.iter().filter(|member| member["online"] == true).count();
            if online == wanted { Ok(()) } else { Err(online) }
        })
        .await;
    }
}

fn client(place: &Place) -> reqwest::Client {
    testkit::http::install_crypto_provider();
    let authority = reqwest::Certificate::from_pem(place.authority.as_bytes()).unwrap();
    reqwest::Client::builder()
        .tls_certs_only([authority])
        .resolve(NAME, ([127, 0, 0, 1], place.port).into())
        .redirect(reqwest::redirect::Policy::none())
        .no_proxy()
        .build()
        .unwrap()
}

#[tokio::test]
#[ignore = "needs nginx: cargo xtask test operations"]
async fn nginx_admits_holders_of_the_link() {
    everything_works(Kind::Nginx, Host::Replaced).await;
    everything_works(Kind::Nginx, Host::Kept).await;
}

#[tokio::test]
#[ignore = "needs Caddy: cargo xtask test operations"]
async fn caddy_admits_holders_of_the_link() {
    everything_works(Kind::Caddy, Host::Kept).await;
    everything_works(Kind::Caddy, Host::Replaced).await;
}

async fn everything_works(kind: Kind, host: Host) {
    let site = Site::open(kind, host).await;
    nobody_else_gets_in(&site).await;

    // A page of another origin can write only with the token, and cannot open a socket.
    let from = |origin: String| site.request(Method::PUT, "kv/page").header("origin", origin).body("1");
    assert_eq!(site.send(from(site.proxy.place.url())).await.status(), StatusCode::CREATED);
    assert_eq!(from("https://evil.example".to_owned()).send().await.unwrap().status(), StatusCode::FORBIDDEN);
    assert_eq!(site.send(from("https://app.example".to_owned())).await.status(), StatusCode::OK);

    assert_eq!(site.open_socket(&site.proxy.place.url()).await, StatusCode::SWITCHING_PROTOCOLS);
    assert_eq!(site.open_socket("https://evil.example").await, StatusCode::FORBIDDEN);

    // An event comes although nothing follows that would push it through a buffer.
    let watch = site.send(site.request(Method::GET, "kv?watch=true&values=true")).await;
    let mut events = watch.bytes_stream();
    let mut seen = String::new();
    let mut until_seen = async |wanted: &str| {
        while !seen.contains(wanted) {
            let piece = timeout(TIMEOUT, events.next()).await.expect("an event").expect("no end").unwrap();
            seen.push_str(std::str::from_utf8(&piece).unwrap());
        }
    };
    until_seen("event: watching").await;
    let sent = Instant::now();
    site.send(site.request(Method::PUT, "kv/colour").body("blue")).await;
    until_seen("event: put").await;
    println!("the event took {:?}", sent.elapsed());

    let megabytes = wanted("UPLOAD_MB").unwrap_or(UPLOAD_MB);
    let text = b"some words\n".repeat((megabytes << 20) / 11);
    let bytes = text.len();
    let added = site.send(site.request(Method::POST, "documents").body(text)).await;
    assert_eq!(added.status(), StatusCode::CREATED);
    assert_eq!(added.json::<Value>().await.unwrap()["bytes"], bytes);

    let (member, _data) = site.join(Some(site.token.clone()), compute::run).await;
    let (another, _more_data) = site.join(Some(site.token.clone()), compute::run).await;
    site.see_members(3).await;

    // When one of them leads, nobody is sent to its inner address, least of all with a token.
    let to = serde_json::json!({"to": member.id()});
    testkit::until("the other leader", TIMEOUT, async || {
        match site.send(site.request(Method::POST, "cluster/transfer").json(&to)).await.status() {
            StatusCode::OK => Ok(()),
            other => Err(other),
        }
    })
    .await;
    let answer = site.send(site.request(Method::PUT, "kv/colour?redirect=1").body("red")).await;
    assert_eq!(answer.status(), StatusCode::OK);
    for node in [member, another] {
        node.shutdown().await;
    }
    site.relay.relay.shutdown().await;
}

fn wanted(variable: &str) -> Option<usize> {
    std::env::var(variable).ok()?.parse().ok()
}

async fn nobody_else_gets_in(site: &Site) {
    let description = format!("{}/api/openapi.json", site.proxy.place.url());
    let description: Value = site.http.get(description).send().await.unwrap().json().await.unwrap();
    let mut asked = 0;
    for (path, methods) in description["paths"].as_object().unwrap() {
        let Some(route) = path.strip_prefix("/api/v1/rooms/{room}/") else { continue };
        for method in methods.as_object().unwrap().keys().filter(|name| *name != "parameters") {
            let method = Method::from_bytes(method.to_uppercase().as_bytes()).unwrap();
            let answer = site.request(method.clone(), &route.replace(['{', '}'], "")).send().await.unwrap();
            assert_eq!(answer.status(), StatusCode::UNAUTHORIZED, "{method} {path}");
            asked += 1;
        }
    }
    assert!(asked > 20, "only {asked} routes");
    let (stranger, _data) = site.join(None, compute::run).await;
    let end = timeout(TIMEOUT, stranger.ended()).await.expect("a stranger is turned away");
    assert!(matches!(end, NodeEnd::Refused(Refusal::SecretNeeded)), "{end}");
}

#[tokio::test]
#[ignore = "needs nginx and Caddy: cargo xtask test operations"]
async fn a_relay_without_a_secret_answers_no_proxy() {
    for (kind, host) in [
        (Kind::Nginx, Host::Replaced),
        (Kind::BareNginx, Host::Replaced),
        (Kind::BareNginx, Host::Kept),
        (Kind::Caddy, Host::Replaced),
        (Kind::Caddy, Host::Kept),
    ] {
        let relay = TestRelay::start(0).await;
        let proxy = Place::new().open(kind, host, relay.relay.addr).await;
        let http = client(&proxy.place);
        for (path, status) in [
            ("/", 403),
            ("/r/lobby", 403),
            ("/ws/lobby", 403),
            ("/api/v1/rooms/lobby/cluster", 403),
            ("/livez", 200),
        ] {
            let answer = http.get(format!("{}{path}", proxy.place.url())).send().await.unwrap();
            assert_eq!(answer.status(), status, "{path} by {kind:?}");
            if status == 403 {
                assert!(answer.text().await.unwrap().contains("--public-url"), "the setting is named");
            }
        }
        relay.relay.shutdown().await;
    }
}

/// Set when the slow member may count.
static MAY_COUNT: AtomicBool = AtomicBool::new(false);

fn count_when_told(
    function: &Function,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    clock: &dyn Fn() -> Time,
) -> Result<TaskOutput, ComputeError> {
    while !MAY_COUNT.load(Ordering::Relaxed) {
        std::thread::sleep(Duration::from_millis(10));
    }
    compute::run(function, inputs, blocks, clock)
}

#[tokio::test]
#[ignore = "needs nginx: cargo xtask test operations"]
async fn a_count_may_take_longer_than_a_proxy_waits_for_silent_servers() {
    let site = Site::open(Kind::Nginx, Host::Replaced).await;
    let (member, _data) = site.join(Some(site.token.clone()), count_when_told).await;
    site.see_members(2).await;
    // Both members have to count.
    let answer = site.send(site.request(Method::POST, "count?verify=2").body("one two two")).await;
    assert_eq!(answer.status(), StatusCode::ACCEPTED, "it is not counted yet");
    let mut body = answer.bytes_stream();
    let begun = Instant::now();
    let seconds = wanted("COUNT_SECONDS").map_or(proxy::SILENCE_SECONDS + 1, |seconds| seconds as u64);
    while begun.elapsed() < Duration::from_secs(seconds) {
        let sign = timeout(TIMEOUT, body.next()).await.expect("a sign of life").expect("no end").unwrap();
        assert!(sign.iter().all(u8::is_ascii_whitespace), "{sign:?}");
    }
    MAY_COUNT.store(true, Ordering::Relaxed);
    let mut report = Vec::new();
    while let Some(piece) = body.next().await {
        report.extend_from_slice(&piece.unwrap());
    }
    let report: Value = serde_json::from_slice(&report).unwrap();
    assert_eq!(report["total"], 3);
    member.shutdown().await;
    site.relay.relay.shutdown().await;
}
