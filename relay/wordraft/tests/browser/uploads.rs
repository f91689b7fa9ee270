//! A tab whose relay is killed while it brings a text.

use std::time::Duration;
use testkit::cluster::TIMEOUT;
use testkit::line::Quality;
use testkit::{Browser, SlowLine, TestRelay, Text};

/// Slow enough for a relay to be killed in the middle of a text.
const LINE: Quality =
    Quality { bits_per_second: 40_000_000, delay: Duration::from_millis(1), one_lost_of: 0 };

/// Bytes of the text that are stored, as the page shows them.
const STORED: &str = "(document.querySelector('.progress progress[value]')?.value ?? 0)";

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_tab_resumes_its_upload_when_the_relay_is_back() {
    let mut relay = TestRelay::start(1).await;
    let line = SlowLine::start(relay.port(), LINE).await;
    let text = Text::generate(15_000_000, 9);
    let browser = Browser::start().await;
    let tab = browser.open(&line.link()).await;
    tab.joined().await;
    let before = line.bytes();
    tab.drop_files("#drop", &[text.path()]).await;
    tab.until(&format!("{STORED} > 4_000_000"), TIMEOUT).await;
    relay.kill();
    relay.restart().await;
    let total = format!(
        "document.querySelector('#job[data-state=done] #total-words')?.textContent.replaceAll(',', '') === '{}'",
        text.total
    );
    tab.until(&total, TIMEOUT).await;
    // What was under way is sent again; the tab may take in what the relay's node counts, and brings results.
    let sent = line.bytes() - before;
    assert!(sent < text.bytes + (12 << 20), "{sent} bytes for a text of {}", text.bytes);
    let documents = relay.room().get("documents").await.expect("an answer").ok().json();
    assert_eq!(documents["documents"].as_array().map(Vec::len), Some(1), "stored once: {documents}");
    assert_eq!(documents["documents"][0]["bytes"], text.bytes);
}
