//! Relays with TLS: who trusts them, what those find who come without, and how several share one authority.

use crate::kit::{TIMEOUT, TestRelay};
use crate::relay_secrets::{cluster, make_new_secret};
use crate::relay_settings::{restart, see_logged, see_problem, see_three_in_order};
use node::wire::fragment::{Fingerprint, Fragment};
use reqwest::{Client, StatusCode, header, redirect};
use server::driver::{Connection, NodeHandle, NodeOptions, RelayAddress, start_node};
use sha2::{Digest as _, Sha256};
use std::path::Path;
use testkit::machine::{self, Machine, SECRET, leader};
use testkit::wordraft;
use tokio::time::timeout;
use wordraft_relay::tls::{Source, trust};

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
        config: crate::kit::config(),
    };
    start_node(options).await.unwrap()
}

fn browser() -> reqwest::ClientBuilder {
    testkit::http::install_crypto_provider();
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
    timeout(TIMEOUT, connected).await.expect("it is let in").unwrap();

    let misled = node_of(Fingerprint::new([7; 32]), &directories[1]).await;
    let mut connection = misled.connection();
    let refused = connection.wait_for(|state| matches!(state, Connection::Connecting { trouble: Some(_) }));
    let refused = format!("{:?}", *timeout(TIMEOUT, refused).await.expect("it is told").unwrap());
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
async fn clients_connect_through_a_forwarded_address() {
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

/// The link to all of these machines, with the authority in `printed`.
fn link_with_authority(machines: &[Machine], printed: &str) -> String {
    let (_, authority) = printed.split_once("&ca=").expect("the link names the authority");
    format!("{}&ca={authority}", machine::link(machines).replace("http://", "https://"))
}

/// Three machines, of which the first has made the authority. Also returns the link to all of them.
async fn three_with_tls() -> ([Machine; 3], String) {
    let mut machines = [(); 3].map(|()| Machine::local());
    let printed = machines[0].start_with_tls().await;
    machines[0].cluster().put("started", "yes").await;
    machines[1..].iter_mut().for_each(|machine| machine.join(&printed));
    leader(&machines).await;
    let link = link_with_authority(&machines, &printed);
    (machines, link)
}

fn has_key(machine: &Machine) -> bool {
    machine.data().join("relay/authority.pem").exists()
}

/// Reads the first key over TLS, from this machine only.
async fn assert_trusted(machine: &Machine, link: &str) {
    let own = link_with_authority(std::slice::from_ref(machine), link);
    assert_eq!(machine.cluster().get("started").await, "yes");
    assert_eq!(wordraft(&["kv", "get", "started", "--relay", &own], b"").await.output().trim(), "yes");
}

#[tokio::test]
async fn the_machine_that_made_the_authority_returns_with_an_empty_disk() {
    let (mut machines, link) = three_with_tls().await;
    machines[0].lose_disk();
    machines[0].join(&link);
    see_three_in_order(&machines[0].cluster()).await;
    assert_trusted(&machines[0], &link).await;
    assert!(machines.iter().all(has_key));
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn the_authority_outlives_every_disk() {
    let (mut machines, link) = three_with_tls().await;
    for machine in &mut machines {
        machine.lose_disk();
        machine.start(&["--tls", "--join", &link]);
        see_three_in_order(&machine.cluster()).await;
        assert_trusted(machine, &link).await;
    }

    // A relay needs no other one for its certificate.
    machines[..2].iter_mut().for_each(|machine| machine.process().kill());
    machines[1].restart();
    assert_trusted(&machines[1], &link).await;
}

/// A relay of 4b76708 that has joined has the same files: a certificate, and no key.
#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_relay_without_the_key_gets_it_only_with_the_current_secret() {
    let (mut machines, link) = three_with_tls().await;
    let [first, second, third] = &mut machines;
    for machine in [&mut *second, &mut *third] {
        machine.process().stop().await;
        std::fs::remove_file(machine.data().join("relay/authority.pem")).unwrap();
    }
    let secret = make_new_secret(first, &link).await;
    second.restart();
    see_problem(&second.cluster(), "other_secret", &["old links work here"]).await;
    see_problem(&second.cluster(), "authority_at_risk", &[&first.address.to_string()]).await;
    assert!(!has_key(second));

    let mut stranger = Machine::local();
    stranger.join(&link);
    assert_eq!(stranger.process().end().await.code(), Some(4));
    see_logged(&mut stranger, "", "has been revoked").await;

    let link = link.replace(SECRET, &secret);
    third.join(&link);
    restart(second, &["--join", &link]).await;
    restart(first, &["--join", &link]).await;
    for machine in &machines {
        see_three_in_order(&cluster(machine, &secret)).await;
    }
    testkit::until("the keys", TIMEOUT, async || machines.iter().all(has_key).then_some(()).ok_or("not all"))
        .await;
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn the_same_command_with_tls_everywhere_is_named_and_its_remedy_works() {
    for (scheme, warning, code, phrase) in [
        ("http://", "not encrypted", "authority_at_risk", "Only the relay"),
        ("https://", "no &ca=", "link_refused", "unknown authority"),
    ] {
        let mut machines = [(); 3].map(|()| Machine::local());
        let link = machine::link(&machines).replace("http://", scheme);
        machines.iter_mut().for_each(|machine| machine.start(&["--tls", "--json", "--join", &link]));
        for machine in &mut machines {
            see_logged(machine, "WARN", warning).await;
            see_problem(&machine.cluster(), "unsafe_setting", &[warning]).await;
            see_problem(&machine.cluster(), code, &[phrase]).await;
        }

        let printed = machines[0].printed_link().await;
        let link = link_with_authority(&machines, &printed);
        for machine in &mut machines {
            restart(machine, &["--tls", "--json", "--join", &link]).await;
            machine.printed_link().await;
        }
        for machine in &machines {
            see_three_in_order(&machine.cluster()).await;
        }
    }
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_relay_that_could_never_get_its_certificate_does_not_start() {
    let mut machine = Machine::local();
    machine.join(&format!("{}&ca={}", machine.link(), Fingerprint::new([7; 32])));
    assert_eq!(machine.process().end().await.code(), Some(2));
    see_logged(&mut machine, "", "no address with https://").await;
}
