//! *Open a voting tab* in other rooms than the README's, and a page without a relay.

use testkit::cluster::TIMEOUT;
use testkit::{Browser, Gate, Hold, Tab, TestRelay};

async fn hints(tab: &Tab, text: &str) {
    tab.until(&format!("document.querySelector('#experiment')?.innerText.includes('{text}')"), TIMEOUT).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_tab_of_a_manager_leads_without_a_trial_period() {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "correct-horse").unwrap();
    let relay = TestRelay::start_with(3, &["--secret-file", secret.path().to_str().unwrap()]).await;
    let browser = Browser::start().await;
    let first = browser.open(&format!("{}/cluster#correct-horse", relay.link())).await;
    first.joined().await;
    let second = browser.opened_by(first.click("#open-voter")).await;
    hints(&second, "This tab leads").await;
    second.until("location.search + location.hash == ''", TIMEOUT).await;
    hints(&first, "close the leader’s tab").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_room_without_servers_asks_for_a_third_tab() {
    let (relay, browser) = (TestRelay::start(0).await, Browser::start().await);
    let first = browser.open(&format!("{}/cluster", relay.link())).await;
    first.joined().await;
    let second = browser.opened_by(first.click("#open-voter")).await;
    hints(&second, "Open one more tab").await;
    let third = browser.opened_by(second.click("#open-voter")).await;
    hints(&third, "This tab leads").await;
    let timeline = first.text("#timeline").await;
    assert!(!timeline.contains("protocol level"), "{timeline}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn only_a_page_that_never_had_a_relay_says_how_to_start_one() {
    let (mut relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let gate = Gate::start(relay.port()).await;
    gate.hold(Hold::Requests("GET /ws"));
    let tab = browser.open(&gate.link()).await;
    assert!(tab.text("#no-relay").await.contains("Start one with cargo xtask run or wordraft relay."));
    tab.has_no_barriers("no-relay").await;
    gate.open();
    tab.joined().await;
    tab.until("!document.querySelector('#no-relay')", TIMEOUT).await;
    relay.kill();
    assert_eq!(tab.text("#no-relay").await, "No relay answers. This page connects as soon as one does.");
}
