//! A tab whose page is too old for its cluster reloads once, and then says what is wrong.

use crate::kit::{TIMEOUT, TestRelay};
use crate::peer::{Peer, Read, cluster, profile};
use node::program::{Level, Program};
use node::wire::session::{Claim, ClientFrame, Hello, Profile, RelayFrame};
use std::time::Duration;
use testkit::{Browser, until};

const REFUSED: &str = "document.querySelector('#refused')?.textContent.includes('reload the page')";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn an_outdated_page_reloads_once() {
    let relay = TestRelay::start(0).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.relay.link).await;
    tab.joined().await;
    tab.run("window.isFirst = true").await;

    // A member with a later program reports that the cluster has reached its level. It is refused until the founding is recorded.
    let level = Level::NEWEST.next();
    let join = async || {
        let mut newer = Peer::dial(&relay, 9).await;
        let program = Program { version: "next".to_owned(), from: Level::FIRST, to: level };
        let profile = Profile { program, level, ..profile("newer") };
        let claim = Claim::Fresh { proposed: cluster(9) };
        let hello = Hello { claim, profile, ..newer.hello_frame(None).await };
        newer.send(&ClientFrame::Hello(hello)).await;
        matches!(newer.read().await, Read::Frame(RelayFrame::Welcome(_))).then_some(newer).ok_or("refused")
    };
    let _newer = until("a welcome", TIMEOUT, join).await;

    tab.until(&format!("!window.isFirst && {REFUSED}"), TIMEOUT).await;
    tab.run("window.isSecond = true").await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(tab.run("return window.isSecond").await, true, "it is not loaded again and again");
    tab.screenshot("outdated").await;
}

/// Starts a worker without naming a version, and returns its first message or its error.
const START_WORKER: &str = "
    return new Promise((done) => {
        const worker = new Worker(arguments[0]);
        worker.onmessage = ({ data }) => done(data);
        worker.onerror = (error) => {
            error.preventDefault();
            done(error.message);
        };
    });";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_worker_tells_a_page_of_another_version_to_reload() {
    let relay = TestRelay::start(0).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.relay.link).await;
    tab.joined().await;

    for script in ["/files_loader.js", "/answers_loader.js"] {
        let said = tab.run_with(START_WORKER, vec![script.into()]).await;
        assert!(said.as_str().is_some_and(|said| said.contains("out of date: reload")), "{script}: {said}");
    }
}
