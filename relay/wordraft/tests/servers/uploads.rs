//! A relay that is killed while a text comes goes on with it.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;
use testkit::cluster::PATIENCE;
use testkit::line::Quality;
use testkit::{Finished, SlowLine, TestRelay, Text, until, wordraft};

/// Slow enough for a relay to be killed in the middle of a text.
const LINE: Quality =
    Quality { bits_per_second: 60_000_000, delay: Duration::from_millis(1), one_lost_of: 0 };

const TEXT_BYTES: u64 = 20_000_000;

/// Of a part that has not arrived when the relay is killed, of what is under way then, and of what HTTP adds.
const TWICE_BYTES_MAX: u64 = 6 << 20;

/// What the relay has written down of each upload.
fn logs(relay: &TestRelay) -> BTreeMap<PathBuf, String> {
    let files = std::fs::read_dir(relay.data().join("relay/uploads")).into_iter().flatten().flatten();
    files.filter_map(|file| Some((file.path(), std::fs::read_to_string(file.path()).ok()?))).collect()
}

/// Starts a killed relay again when it was missed.
async fn bring_back(relay: &mut TestRelay, line: &SlowLine) {
    let connections = line.connections();
    until(
        "another attempt",
        PATIENCE,
        async || {
            if line.connections() > connections { Ok(()) } else { Err("none") }
        },
    )
    .await;
    relay.restart().await;
}

/// Runs a command to its end. The relay is killed when it has acknowledged some of its text, and comes back when it was missed.
async fn disturbed(
    (relay, line): (&mut TestRelay, &SlowLine),
    arguments: &[&str],
    stdin: &[u8],
    forgets: bool,
) -> Finished {
    let before = logs(relay);
    let disturb = async {
        until("a text under way", PATIENCE, async || {
            let logs = logs(relay);
            let mut new = logs.iter().filter(|(path, _)| !before.contains_key(*path));
            if new.any(|(_, log)| log.matches("received").count() >= 2) { Ok(()) } else { Err(logs) }
        })
        .await;
        relay.kill();
        if forgets {
            std::fs::remove_dir_all(relay.data().join("relay/uploads")).unwrap();
        }
        bring_back(relay, line).await;
    };
    let (finished, ()) = tokio::join!(wordraft(arguments, stdin), disturb);
    assert!(finished.stderr.contains("waiting for the relay"), "{:?} {}", finished.code, finished.stderr);
    finished
}

#[tokio::test(flavor = "multi_thread")]
async fn a_text_goes_on_where_the_killed_relay_was() {
    let mut relay = TestRelay::start(3).await;
    let line = SlowLine::start(relay.port(), LINE).await;
    let text = Text::generate(TEXT_BYTES, 7);
    let written = std::fs::read(text.path()).unwrap();
    let add = ["documents", "add", "--relay", &line.link(), "--json", "-"];
    let added = disturbed((&mut relay, &line), &add, &written, false).await.json();
    let sent = line.bytes();
    assert!((text.bytes..text.bytes + TWICE_BYTES_MAX).contains(&sent), "{sent} of {} bytes", text.bytes);

    let id = added["documents"][0]["id"].as_str().expect("an id");
    let stored = relay.room().get(&format!("documents/{id}/content")).await.expect("an answer").ok();
    assert!(stored.body == written, "{} of {} bytes", stored.body.len(), text.bytes);
    let documents = relay.room().get("documents").await.expect("an answer").ok().json();
    assert_eq!(documents["documents"].as_array().map(Vec::len), Some(1), "stored once: {documents}");

    let lost = disturbed((&mut relay, &line), &add, &written, true).await;
    assert_eq!(lost.code, Some(1), "{}", lost.stderr);
    assert!(lost.stderr.contains("cannot be read again"), "{}", lost.stderr);
}

/// It does not travel far.
#[tokio::test(flavor = "multi_thread")]
async fn a_file_on_the_relays_own_machine_begins_anew() {
    let mut relay = TestRelay::start(1).await;
    let line = SlowLine::start(relay.port(), LINE).await;
    let text = Text::generate(TEXT_BYTES, 8);
    let path = text.path().display().to_string();
    let count = ["count", "--relay", &line.link(), "--json", &path];
    let disturb = async {
        until("half of the text", PATIENCE, async || {
            if line.bytes() > TEXT_BYTES / 2 { Ok(()) } else { Err(line.bytes()) }
        })
        .await;
        relay.kill();
        bring_back(&mut relay, &line).await;
    };
    let (counted, ()) = tokio::join!(wordraft(&count, b""), disturb);
    assert!(counted.stderr.contains("waiting for the relay"), "{:?} {}", counted.code, counted.stderr);
    let counted = counted.json();
    assert_eq!((&counted["total"], &counted["bytes"]), (&text.total.into(), &text.bytes.into()));
}
