//! What a tab recorded in Wasm is replayed by the native program, to the same bytes.

use std::fs;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay, Text, wordraft};

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn a_tabs_recording_gives_the_same_bytes_natively() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("tab.recording");
    let relay = TestRelay::start(2).await;
    let browser = Browser::start().await;
    let tab = browser.open(&format!("{}?record", relay.link())).await;
    let node = tab.joined().await;
    let cluster = relay.cluster();
    cluster.see_voters(3).await;
    cluster.make_leader(&node).await;
    let text = Text::generate(3 << 20, 11);
    tab.drop_files("#drop", &[text.path()]).await;
    tab.until("document.querySelector('#job[data-state=done]')", TIMEOUT).await;

    tab.click("#to-cluster").await;
    tab.click("#cluster-details summary").await;
    fs::write(&file, tab.download(".recording").await).unwrap();
    let path = file.to_str().unwrap();
    let told = wordraft(&["replay", path], b"").await.output();
    assert!(told.contains("the same bytes out") && told.contains("the node was killed"), "{told}");
    for line in ["joins cluster", "== leader in term", "UploadChunk", "FinishJob"] {
        assert!(told.contains(line), "no \"{line}\" in\n{told}");
    }

    // A tab that was stopped still has it, with its end.
    tab.leave().await;
    tab.until("document.querySelector('.notice')", TIMEOUT).await;
    tab.screenshot("stopped-recording").await;
    fs::write(&file, tab.download(".notice .recording").await).unwrap();
    let told = wordraft(&["replay", path], b"").await.output();
    assert!(told.contains("the same bytes out") && told.contains("the node stopped"), "{told}");
}
