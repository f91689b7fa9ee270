//! A tab whose page is too old for its cluster loads it anew, once, and then says what is wrong.

use crate::kit::{TIMEOUT, TestRelay};
use crate::peer::{Peer, Read, cluster, profile};
use node::program::{Level, Program};
use node::wire::session::{Claim, ClientFrame, Hello, Profile, RelayFrame};
use std::time::Duration;
use testkit::Browser;

const REFUSED: &str = "document.querySelector('#refused')?.textContent.includes('reload the page')";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn an_outdated_page_reloads_once() {
    let relay = TestRelay::start(0).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.relay.link).await;
    tab.joined().await;
    tab.run("window.isFirst = true").await;

    // A member with a program that does not exist yet says that the cluster has gone on.
    let mut newer = Peer::dial(&relay, 9).await;
    let level = Level::NEWEST.next();
    let program = Program { version: "next".to_owned(), from: Level::FIRST, to: level };
    let profile = Profile { program, level, ..profile("newer") };
    let claim = Claim::Fresh { proposed: cluster(9) };
    let hello = Hello { claim, profile, ..newer.hello_frame(None).await };
    newer.send(&ClientFrame::Hello(hello)).await;
    assert!(matches!(newer.read().await, Read::Frame(RelayFrame::Welcome(_))));

    tab.until(&format!("!window.isFirst && {REFUSED}"), TIMEOUT).await;
    tab.run("window.isSecond = true").await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(tab.run("return window.isSecond").await, true, "it is not loaded again and again");
    tab.screenshot("outdated").await;
}
