//! Firefox, where a worker can outlive its page and keep the tab's storage locked.

use testkit::cluster::{TIMEOUT, members};
use testkit::{Browser, TestRelay};

const RELOADS: usize = 50;

#[tokio::test]
#[ignore = "needs Firefox: cargo xtask test firefox"]
async fn a_tab_counts_and_answers_and_stays_the_same_member_through_reloads() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start_firefox().await;
    let tab = browser.open(&relay.link()).await;
    let node = tab.joined().await;

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("voyage.html");
    std::fs::write(&file, "<html><p>The old ship left, and the deep sea was calm.</p>".repeat(30)).unwrap();
    tab.choose_files("#file", &[&file]).await;
    tab.until("document.querySelector('#total-words')?.textContent == '300'", TIMEOUT).await;
    tab.type_into("#phrase", "deep sea").await;
    tab.click("#ask-word button").await;
    let has_hits = "document.querySelectorAll('#concordance tr[dir]').length == 30";
    tab.until(has_hits, TIMEOUT).await;
    tab.screenshot("firefox").await;

    for reload in 1..=RELOADS {
        tab.reload().await;
        assert_eq!(tab.joined().await, node, "reload {reload} made the tab another member");
    }
    tab.until(has_hits, TIMEOUT).await;
    relay.cluster().see("the relay's node and the tab", |view| members(view).len() == 2).await;
    browser.close().await;
}
