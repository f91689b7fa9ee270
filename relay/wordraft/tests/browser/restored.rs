//! Tabs that stay open while their cluster is lost: it is restored from a backup, or founded anew by one of them.

use std::fs;
use testkit::cluster::members;
use testkit::wait::{TIMEOUT, until};
use testkit::{Browser, TestRelay, wordraft};

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn an_open_tab_joins_the_restored_cluster_by_itself() {
    let mut relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    let before = tab.joined().await;
    relay.room().put("kv/colour", "red").await.expect("an answer").ok();

    let folder = tempfile::tempdir().expect("a directory for a test can be made");
    let [file, data] = ["all.backup", "data"].map(|name| folder.path().join(name).display().to_string());
    wordraft(&["backup", &file, "--relay", &relay.link()], b"").await.output();
    relay.stop().await;
    for lost in ["relay", "node-1"] {
        fs::remove_dir_all(relay.data().join(lost)).expect("the relay has let go of it");
    }
    wordraft(&["restore", &file, "--data", &data], b"").await.output();
    fs::rename(format!("{data}/node-1"), relay.data().join("node-1")).expect("a folder can be moved");
    relay.restart().await;

    let joined = |view: &serde_json::Value| {
        let mut tabs =
            members(view).iter().filter(|member| member["kind"] == "tab" && member["node"] != *before);
        tabs.any(|tab| tab["online"] == true && tab["role"] != "joining")
    };
    relay.cluster().see("the tab under a new id", joined).await;
    let read = "return wordraft.get('colour').then((value) => new TextDecoder().decode(value))";
    assert_eq!(tab.run(read).await, "red");
}

/// Two phones, and the one that leaves had the only vote.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn diskless_tabs_continue_when_the_first_is_closed() {
    let relay = TestRelay::start(0).await;
    let browser = Browser::start_without_disk().await;
    let first = browser.open(&relay.link()).await;
    first.joined().await;
    let second = browser.open(&relay.link()).await;
    let left = second.joined().await;
    let in_memory = |view: &serde_json::Value| members(view).iter().all(|member| member["durable"] == false);
    relay.cluster().see("tabs without a disk", in_memory).await;
    relay.room().put("kv/colour", "red").await.expect("an answer").ok();

    first.close().await;
    until("a change that the other one takes", TIMEOUT * 3, async || {
        match relay.room().put("kv/size", "small").await {
            Ok(answer) if answer.status < 300 => Ok(()),
            other => Err(format!("{:?}", other.map(|answer| answer.text()))),
        }
    })
    .await;
    assert_eq!(relay.room().get("kv/colour").await.expect("an answer").ok().text(), "red");
    let view = relay.cluster().see("a leader", |view| view["quorum"]["healthy"] == true).await;
    assert!(
        members(&view).iter().any(|member| member["node"] == *left && member["role"] == "leader"),
        "{view}"
    );
}
