//! A relay with TLS: who trusts it, and what those find who come without.

use crate::kit::{PATIENCE, TestRelay};
use node::NodeConfig;
use node::wire::fragment::{Fingerprint, Fragment};
use relay::tls::{Source, trust};
use reqwest::{Client, StatusCode, header, redirect};
use server::driver::{Connection, NodeHandle, NodeOptions, RelayAddress, start_node};
use sha2::{Digest as _, Sha256};
use std::path::Path;
use tokio::time::timeout;

async fn start() -> (TestRelay, Fingerprint) {
    let relay = TestRelay::start_with(0, |options, _| options.tls = Some(Source::Own)).await;
    let (address, fragment) = relay.relay.link.split_once('#').expect("the link names the authority");
    assert!(address.starts_with("https://"), "{address}");
    let authority = Fragment::parse(fragment).authority.expect("a fingerprint");
    (relay, authority)
}

async fn node(relay: &TestRelay, authority: Fingerprint, directory: &Path) -> NodeHandle {
    let origin = format!("https://{}", relay.relay.addr);
    let options = NodeOptions {
        relay: RelayAddress { origin, authority: Some(authority), ..relay.address() },
        data: Some(directory.to_owned()),
        name: None,
        http: None,
        domain: None,
        threads: Some(1),
        record: None,
        voter: true,
        config: NodeConfig::default(),
    };
    start_node(options).await.unwrap()
}

fn browser() -> reqwest::ClientBuilder {
    let _installed = rustls::crypto::ring::default_provider().install_default();
    Client::builder().redirect(redirect::Policy::none())
}

#[tokio::test]
async fn nodes_trust_the_authority_that_their_link_names_and_no_other() {
    let (relay, authority) = start().await;
    let directories = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let node_of =
        async |authority, directory: &tempfile::TempDir| node(&relay, authority, directory.path()).await;
    let member = node_of(authority, &directories[0]).await;
    let mut connection = member.connection();
    let connected = connection.wait_for(|state| *state == Connection::Connected);
    timeout(PATIENCE, connected).await.expect("it is let in").unwrap();

    let misled = node_of(Fingerprint::new([7; 32]), &directories[1]).await;
    let mut connection = misled.connection();
    let refused = connection.wait_for(|state| matches!(state, Connection::Connecting { trouble: Some(_) }));
    let refused = format!("{:?}", *timeout(PATIENCE, refused).await.expect("it is told").unwrap());
    assert!(refused.contains("certificate"), "{refused}");
}

#[tokio::test]
async fn a_browser_without_tls_may_choose() {
    let (relay, authority) = start().await;
    let browser = browser().build().unwrap();
    let get =
        async |path: &str| browser.get(format!("http://{}{path}", relay.relay.addr)).send().await.unwrap();
    let choice = "Help from here";
    assert!(get("/r/lobby").await.text().await.unwrap().contains(choice));
    assert!(!get("/r/lobby?here").await.text().await.unwrap().contains(choice));
    let certificate = get("/wordraft.crt").await.bytes().await.unwrap();
    assert_eq!(Fingerprint::new(Sha256::digest(&certificate).into()), authority);

    let trusting =
        self::browser().tls_backend_preconfigured(trust::client_config(authority)).build().unwrap();
    let page = trusting.get(format!("https://localhost:{}/r/lobby", relay.relay.addr.port()));
    assert!(!page.send().await.unwrap().text().await.unwrap().contains(choice));
}

#[tokio::test]
async fn others_come_by_an_address_that_the_machine_does_not_know() {
    let relay = TestRelay::start_with(0, |options, _| {
        options.tls = Some(Source::Own);
        options.public_url = Some("https://words.local:8443".parse().unwrap());
    })
    .await;
    let (address, fragment) = relay.relay.link.split_once('#').unwrap();
    assert_eq!(address, "https://words.local:8443/r/lobby");
    let authority = Fragment::parse(fragment).authority.expect("a fingerprint");
    let forwarded = browser().resolve("words.local", relay.relay.addr).no_proxy();
    let guest = forwarded.tls_backend_preconfigured(trust::client_config(authority)).build().unwrap();
    let page = guest.get(format!("https://words.local:{}/livez", relay.relay.addr.port())).send().await;
    assert_eq!(page.unwrap().status(), StatusCode::OK);
}

#[tokio::test]
async fn with_a_certificate_that_all_trust_everybody_is_sent_to_tls() {
    let relay = TestRelay::start_with(0, |options, directory| {
        let made = rcgen::generate_simple_self_signed(["words.example".to_owned()]).unwrap();
        let [certificate, key] = ["certificate", "key"].map(|name| directory.join(name));
        std::fs::write(&certificate, made.cert.pem()).unwrap();
        std::fs::write(&key, made.signing_key.serialize_pem()).unwrap();
        options.tls = Some(Source::Files { certificate, key });
        options.public_url = Some("https://words.example".parse().unwrap());
    })
    .await;
    let request = browser().build().unwrap().get(format!("http://{}/r/lobby?record", relay.relay.addr));
    let answer = request.header(header::HOST, "words.example").send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::PERMANENT_REDIRECT);
    assert_eq!(answer.headers()[header::LOCATION], "https://words.example/r/lobby?record");
}
