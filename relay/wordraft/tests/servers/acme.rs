//! A relay that gets its certificate by itself, from an authority on this machine.

use crate::pebble::Pebble;
use crate::place::NAME;
use node::wire::identity::RoomToken;
use reqwest::tls::TlsInfo;
use reqwest::{Client, StatusCode, header, redirect};
use std::path::PathBuf;
use std::process::Command;
use tempfile::TempDir;
use testkit::wait::TIMEOUT;
use testkit::{Process, reserve_port, until, wordraft};
use tokio::time::timeout;

const A_DAY: u32 = 24 * 60 * 60;

/// A relay for a public name, of which it has port 443, as far as the authority knows.
struct Site {
    port: u16,
    data: TempDir,
}

impl Site {
    fn new() -> Site {
        Site { port: reserve_port(), data: tempfile::tempdir().unwrap() }
    }

    fn start(&self, authority: &Pebble) -> Process {
        let mut command = Command::new(env!("CARGO_BIN_EXE_wordraft"));
        command.args(["relay", "--nodes", "1", "--listen", &format!("127.0.0.1:{}", self.port), "--data"]);
        command.arg(self.data.path()).args(["--acme", NAME, "--acme-directory", &authority.directory()]);
        command.args(["--acme-email", "we@words.example", "--acme-root"]).arg(authority.root());
        Process::start("relay", command)
    }

    /// Somebody who knows the public name, and trusts the authority alone.
    fn client(&self, issuer: &reqwest::Certificate) -> Client {
        Client::builder()
            .tls_certs_only([issuer.clone()])
            .tls_info(true)
            .resolve(NAME, ([127, 0, 0, 1], self.port).into())
            .redirect(redirect::Policy::none())
            .no_proxy()
            .build()
            .unwrap()
    }

    /// The certificate that the relay shows, in DER, once there is one other than `before`.
    async fn certificate(&self, issuer: &reqwest::Certificate, before: &[u8]) -> Vec<u8> {
        until("another certificate", TIMEOUT, async || {
            // Somebody who was there before goes on with the session of then.
            let stranger = self.client(issuer);
            let answer = stranger.get(format!("https://{NAME}:{}/livez", self.port)).send().await;
            let answer = answer.map_err(|error| format!("{error:?}"))?;
            let shown = answer.extensions().get::<TlsInfo>().and_then(TlsInfo::peer_certificate);
            shown.filter(|shown| *shown != before).map(<[u8]>::to_vec).ok_or("the same as before".to_owned())
        })
        .await
    }

    fn file(&self, name: &str) -> PathBuf {
        self.data.path().join("relay").join(name)
    }
}

fn install_provider() {
    testkit::http::install_crypto_provider();
}

#[tokio::test]
#[ignore = "needs Pebble: cargo xtask test operations"]
async fn a_relay_gets_a_certificate_once() {
    install_provider();
    let site = Site::new();
    let authority = Pebble::start(site.port, 90 * A_DAY).await;
    let mut relay = site.start(&authority);
    let issuer = authority.issuer().await;
    let certificate = site.certificate(&issuer, &[]).await;

    // With the secret that a public relay always has.
    let secret = std::fs::read_to_string(site.file("secret")).unwrap();
    let token = RoomToken::member(secret.trim()).to_text();
    let client = site.client(&issuer);
    let url = format!("https://{NAME}:{}/api/v1/rooms/lobby/kv/colour", site.port);
    assert_eq!(client.put(&url).body("blue").send().await.unwrap().status(), StatusCode::UNAUTHORIZED);
    let put = client.put(&url).bearer_auth(&token).body("blue").send().await.unwrap();
    assert_eq!(put.status(), StatusCode::CREATED);
    assert_eq!(client.get(&url).bearer_auth(&token).send().await.unwrap().text().await.unwrap(), "blue");
    let plain = client.get(format!("http://{NAME}:{}/r/lobby", site.port)).send().await.unwrap();
    assert_eq!(plain.headers()[header::LOCATION], format!("https://{NAME}:{}/r/lobby", site.port));

    for name in ["acme-account.json", "acme-certificate.pem"] {
        let mode = testkit::os::mode(&site.file(name));
        assert_eq!(mode & 0o077, 0, "{name} has a key that nobody else may read");
    }
    relay.stop().await;
    let link = format!("open https://{NAME}/r/lobby");
    assert!(relay.log().contains(&link), "{:?}", relay.log());

    let mut again = site.start(&authority);
    assert_eq!(site.certificate(&issuer, &[]).await, certificate);
    again.stop().await;
    assert!(!again.log().iter().any(|line| line.contains("asking for a certificate")), "{:?}", again.log());
}

#[tokio::test]
#[ignore = "needs Pebble: cargo xtask test operations"]
async fn an_order_resumes_after_a_restart() {
    install_provider();
    let site = Site::new();
    let authority = Pebble::start(site.port, 90 * A_DAY).await;
    let mut relay = site.start(&authority);
    let open = site.file("acme-order.json");
    let order = until("an order", TIMEOUT, async || std::fs::read(&open)).await;
    let issuer = authority.issuer().await;
    let certificate = site.certificate(&issuer, &[]).await;
    until("the end of the order", TIMEOUT, async || if open.exists() { Err("open") } else { Ok(()) }).await;
    relay.stop().await;

    // As it is when the relay is stopped before the certificate comes.
    std::fs::remove_file(site.file("acme-certificate.pem")).unwrap();
    std::fs::write(&open, order).unwrap();
    let _relay = site.start(&authority);
    assert_eq!(site.certificate(&issuer, &[]).await, certificate, "another one was ordered");
}

#[tokio::test]
#[ignore = "needs Pebble: cargo xtask test operations"]
async fn a_certificate_is_renewed_while_the_relay_runs() {
    install_provider();
    let site = Site::new();
    let authority = Pebble::start(site.port, 10).await;
    let _relay = site.start(&authority);
    let issuer = authority.issuer().await;
    let first = site.certificate(&issuer, &[]).await;
    site.certificate(&issuer, &first).await;
}

#[tokio::test]
#[ignore = "needs Pebble: cargo xtask test operations"]
async fn a_relay_without_a_certificate_says_why_and_keeps_running() {
    install_provider();
    let site = Site::new();
    // Nothing listens where it looks for the name.
    let authority = Pebble::start(reserve_port(), A_DAY).await;
    let mut relay = site.start(&authority);
    let told = |line: &str| line.contains("no new certificate").then(|| line.to_owned());
    let told = relay.logged("the refusal", told).await;
    for part in ["port 443 of words.example", "--listen 0.0.0.0:443", "next_attempt_in_minutes"] {
        assert!(told.contains(part), "{told}");
    }
    let alive = Client::new().get(format!("http://127.0.0.1:{}/livez", site.port)).send().await.unwrap();
    assert_eq!(alive.status(), StatusCode::OK);
}

#[tokio::test]
async fn options_that_contradict_each_other_are_refused() {
    // Should one of them be taken after all, nobody is asked.
    let nobody = ["--acme-directory", "https://127.0.0.1:1/dir"];
    let acme = |options: &[&'static str]| [&nobody, options].concat();
    for (options, said) in [
        (acme(&["--acme", "192.0.2.1"]), "--tls"),
        (acme(&["--acme", NAME, "--tls"]), "--tls"),
        (acme(&["--acme", NAME, "--public-url", "https://other.example"]), "the same name"),
        (vec!["--acme", NAME, "--acme-directory", "http://127.0.0.1:1/dir"], "https://"),
        (vec!["--acme-email", "we@words.example"], "--acme <NAME>"),
        (vec!["--tls", "--public-url", "http://192.0.2.1:3000"], "https://"),
        (vec!["--tls", "--public-url", "https://words.example"], "--acme words.example"),
    ] {
        let data = tempfile::tempdir().unwrap();
        let arguments = ["relay", "--listen", "127.0.0.1:0", "--data", data.path().to_str().unwrap()];
        let arguments = [&arguments, &options[..]].concat();
        let ended = timeout(TIMEOUT, wordraft(&arguments, b"")).await.expect("it does not start");
        assert_eq!(ended.code, Some(2), "{options:?}: {}", ended.stderr);
        assert!(ended.stderr.contains(said), "{options:?}: {}", ended.stderr);
    }
}
