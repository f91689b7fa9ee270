//! A relay that is killed while a text comes goes on with it.

use testkit::cluster::TIMEOUT;
use testkit::{Finished, Gate, Hold, TestRelay, Text, until, wordraft};

const TEXT_BYTES: u64 = 12_000_000;

/// The relay is killed after this much of a text. By then it has acknowledged two parts of a resumable upload.
const KILLED_AFTER_BYTES: u64 = 10_000_000;

/// Of a part that has not arrived when the relay is killed, of what is under way then, and of what HTTP adds.
const TWICE_BYTES_MAX: u64 = 6 << 20;

/// Runs a command to its end. The relay is killed in the middle of the text, and restarted once the command has missed it.
async fn disturbed(
    (relay, gate): (&mut TestRelay, &Gate),
    arguments: &[&str],
    stdin: &[u8],
    forgets: bool,
) -> Finished {
    gate.hold(Hold::After(gate.bytes() + KILLED_AFTER_BYTES));
    let disturb = async {
        gate.reached().await;
        let connections = gate.connections();
        relay.kill();
        if forgets {
            std::fs::remove_dir_all(relay.data().join("relay/uploads")).unwrap();
        }
        let has_retried = async || (gate.connections() > connections).then_some(()).ok_or("none");
        until("another attempt", TIMEOUT, has_retried).await;
        gate.open();
        relay.restart().await;
    };
    let (finished, ()) = tokio::join!(wordraft(arguments, stdin), disturb);
    assert!(finished.stderr.contains("waiting for the relay"), "{:?} {}", finished.code, finished.stderr);
    finished
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upload_resumes_after_the_relay_is_killed() {
    let mut relay = TestRelay::start(3).await;
    let gate = Gate::start(relay.port()).await;
    let text = Text::generate(TEXT_BYTES, 7);
    let written = std::fs::read(text.path()).unwrap();
    let add = ["documents", "add", "--relay", &gate.link(), "--json", "-"];
    let added = disturbed((&mut relay, &gate), &add, &written, false).await.json();
    let sent = gate.bytes();
    assert!((text.bytes..text.bytes + TWICE_BYTES_MAX).contains(&sent), "{sent} of {} bytes", text.bytes);

    let id = added["documents"][0]["id"].as_str().expect("an id");
    let stored = relay.room().get(&format!("documents/{id}/content")).await.expect("an answer").ok();
    assert!(stored.body == written, "{} of {} bytes", stored.body.len(), text.bytes);
    let documents = relay.room().get("documents").await.expect("an answer").ok().json();
    assert_eq!(documents["documents"].as_array().map(Vec::len), Some(1), "stored once: {documents}");

    let lost = disturbed((&mut relay, &gate), &add, &written, true).await;
    assert_eq!(lost.code, Some(1), "{}", lost.stderr);
    assert!(lost.stderr.contains("cannot be read again"), "{}", lost.stderr);
}

/// It does not travel far.
#[tokio::test(flavor = "multi_thread")]
async fn an_upload_over_loopback_starts_over() {
    let mut relay = TestRelay::start(1).await;
    let gate = Gate::start(relay.port()).await;
    let text = Text::generate(TEXT_BYTES, 8);
    let path = text.path().display().to_string();
    let count = ["count", "--relay", &gate.link(), "--json", &path];
    let counted = disturbed((&mut relay, &gate), &count, b"", false).await.json();
    assert_eq!((&counted["total"], &counted["bytes"]), (&text.total.into(), &text.bytes.into()));
}
