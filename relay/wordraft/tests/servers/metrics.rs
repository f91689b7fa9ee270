//! What Prometheus gets, and who gets it. Each alert of `docs/alerts.yaml` is raised when what it warns of happens to real
//! nodes, and no other is.

use crate::kit::{self, TIMEOUT, TestRelay};
use crate::peer::Peer;
use crate::prometheus::{Look, assert_alerts, promtool, rules};
use bytes::Bytes;
use futures_util::future::join_all;
use node::api::Request;
use node::compute::faulty::FaultyCounter;
use node::state_machine::KeyChange;
use node::wire::identity::RoomToken;
use node::wire::session::{Class, ClientFrame, Frame};
use serde_json::json;
use server::driver::RunTask;
use std::collections::BTreeSet;
use std::time::Duration;
use testkit::node::http_in;
use testkit::os::write_at;
use testkit::{Cluster, Http, TestNode, until};

const ROOM: &str = "api/v1/rooms/lobby";

fn http(relay: &TestRelay) -> Http {
    Http::new(&relay.address().origin)
}

/// Looks until it looks like that.
async fn see(server: &Http, what: &str, holds: impl Fn(&Look) -> bool) -> Look {
    let mut last = Look::default();
    until(what, TIMEOUT, async || {
        let look = Look::at(server).await;
        look.assert_follows(&last);
        last = look.clone();
        if holds(&look) { Ok(look) } else { Err(format!("{:?}", look.series)) }
    })
    .await
}

/// All nodes of the process know their leader and could lose one of three voters.
fn is_well(look: &Look) -> bool {
    let nodes = look.sum("wordraft_node_up");
    nodes > 0.0
        && look.sum("wordraft_failure_tolerance") == nodes
        && look.sum("wordraft_raft_has_leader") == nodes
        && look.sum("wordraft_trouble") == 0.0
}

/// Until the loss is confirmed, its blocks count as lacking copies.
fn has_lost_a_text(look: &Look) -> bool {
    look.sum("wordraft_texts_lost") == 1.0 && look.sum("wordraft_blocks_lacking_copies") == 0.0
}

/// Like [`assert_alerts`], but without what a busy machine causes by itself, unless the test expects that alert.
fn assert_caused(before: &Look, after: &Look, expected: &[&str]) {
    let mut after = after.clone();
    for (metric, alert) in [
        ("wordraft_raft_leader_changes", "WordraftManyLeaderChanges"),
        ("wordraft_peer_round_trip", "WordraftSlowMembers"),
        ("wordraft_disk_sync", "WordraftSlowDisk"),
    ] {
        if !expected.contains(&alert) {
            after
                .series
                .extend(before.series.clone().into_iter().filter(|(series, _)| series.starts_with(metric)));
        }
    }
    assert_alerts(before, &after, expected);
}

/// A cluster of one.
fn is_led(look: &Look) -> bool {
    look.sum("wordraft_raft_is_leader") == 1.0 && look.sum("wordraft_trouble") == 0.0
}

#[tokio::test]
async fn metrics_need_membership_or_a_metrics_token() {
    let relay = TestRelay::start_with(1, |options, directory| {
        let secret = directory.join("secret");
        std::fs::write(&secret, "correct horse").unwrap();
        options.secret_file = Some(secret);
    })
    .await;
    let member = RoomToken::member("correct horse");
    let status = async |token: Option<&RoomToken>, path: &str| {
        let server = match token {
            Some(token) => Http::with_token(&relay.address().origin, &token.to_text()),
            None => http(&relay),
        };
        server.get(path).await.unwrap().status
    };
    assert_eq!(status(None, "metrics").await, 401);
    assert_eq!(status(Some(&RoomToken::member("wrong horse").metrics()), "metrics").await, 403);
    assert_eq!(status(Some(&member), "metrics").await, 200);
    assert_eq!(status(Some(&member.metrics()), "metrics").await, 200);
    assert_eq!(
        status(Some(&member.metrics()), &format!("{ROOM}/cluster")).await,
        403,
        "it opens nothing else"
    );
    // As `b3sum` derives it in docs/monitoring.md.
    let derived = "57c318c12580da378eec8566654eff997a10e287e5f716a84456df55b5a8d690";
    assert_eq!(member.metrics().to_text(), derived);
}

#[tokio::test]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn a_node_with_http_serves_its_own_metrics() {
    let relay = TestRelay::start(0).await;
    let mut node = TestNode::start_with(&relay.relay.link, "Ash", &["--http", "127.0.0.1:0"]);
    let address = node.process().logged("an address", http_in).await;
    let server = Http::new(&format!("http://{address}"));
    let look = see(&server, "a leader", is_led).await;
    assert_eq!(look.series.get("wordraft_raft_is_leader{node=\"1\"}"), Some(&1.0));
    assert!(!look.metrics.contains("wordraft_relay_rooms"), "it is no relay");
}

#[test]
#[ignore = "needs promtool: cargo xtask test operations"]
fn the_configuration_in_the_manual_is_valid() {
    let manual = include_str!("../../../../docs/monitoring.md");
    let mut examples = manual.split("```yaml\n").skip(1).filter_map(|rest| rest.split("```").next());
    let example = examples.find(|example| example.contains("scrape_configs")).expect("an example");
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), example).unwrap();
    promtool(&["check", "config", "--syntax-only", file.path().to_str().unwrap()], "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn a_majority_is_gone() {
    let relay = TestRelay::start(3).await;
    let server = http(&relay);
    let before = see(&server, "three voters", is_well).await;
    let [survivor, others @ ..] = &relay.relay.nodes[..] else { panic!("three nodes") };
    for other in others {
        other.shutdown().await;
    }
    see(&server, "a node alone", |look| look.sum("wordraft_raft_has_leader") == 0.0).await;
    // More than five a second, by people without patience.
    let change = KeyChange::put("k".parse().unwrap(), Bytes::new());
    let changes = (0..400).map(|_| {
        let request = Request::ChangeKey { change: change.clone() };
        tokio::time::timeout(Duration::from_millis(200), survivor.request(request))
    });
    assert!(join_all(changes).await.iter().all(Result::is_err), "nobody is left to agree");
    let after = see(&server, "that they failed", |look| {
        look.sum("wordraft_raft_proposals_failed_total") == 400.0 && look.sum("wordraft_trouble") == 1.0
    });
    let alerts = [
        "WordraftFailedChanges",
        "WordraftNoLeader",
        "WordraftNoMajority",
        "WordraftNoSpareVoter",
        "WordraftNodeStopped",
        "WordraftTrouble",
    ];
    assert_caused(&before, &after.await, &alerts);

    relay.relay.shutdown().await;
    assert_caused(&before, &Look::at(&server).await, &["WordraftDown"]);
}

#[tokio::test]
#[ignore = "needs promtool and a C compiler: cargo xtask test operations"]
async fn a_disk_stalls() {
    let folder = tempfile::tempdir().unwrap();
    let trigger = folder.path().join("stall");
    let program =
        crate::failed_sync::on_failing_disk(folder.path(), "stalled_disk.c", "STALL_WHILE", &trigger);
    let relay = testkit::TestRelay::start_program(&program, 3, &[]).await;
    let server = relay.http();
    see(&server, "three voters", is_well).await;
    for number in 0..12 {
        let text = format!("{}{number}", "a word ".repeat(20_000));
        relay.room().post(&format!("documents?name={number}"), text).await.unwrap().ok();
    }
    let before = see(&server, "their copies", is_well).await;

    std::fs::write(&trigger, "").unwrap();
    let room = relay.room();
    let question = tokio::spawn(async move { room.get("find?phrase=a%20word&limit=1").await });
    let after = see(&server, "the stall", |look| {
        look.sum("wordraft_trouble") == 1.0 && look.sum("wordraft_failure_tolerance") == 0.0
    });
    assert_caused(&before, &after.await, &["WordraftDiskStalled", "WordraftNoSpareVoter"]);
    assert_eq!(server.get("readyz").await.unwrap().json()["code"], "disk_stalled");
    relay.cluster().see_problem("disk_stalled").await;

    std::fs::remove_file(&trigger).unwrap();
    question.await.unwrap().unwrap().ok();
    see(&server, "the disk's return", is_well).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn a_relay_is_away() {
    let relay = TestRelay::start(3).await;
    let other =
        TestRelay::start_with(0, |options, _| options.join.origins = vec![relay.address().origin]).await;
    let (server, linked) = (http(&relay), |look: &Look| look.sum("wordraft_relays_linked"));
    let before = see(&server, "two relays", |look| is_well(look) && linked(look) == 2.0).await;
    // One of two relays serves only a cluster that has stored something.
    until("a write", TIMEOUT, async || {
        let answer = server.put(&format!("{ROOM}/kv/key"), "value").await.unwrap();
        (answer.status < 300).then_some(()).ok_or_else(|| answer.text())
    })
    .await;
    other.relay.shutdown().await;
    assert_caused(
        &before,
        &see(&server, "one relay", |look| linked(look) == 1.0).await,
        &["WordraftRelayAway"],
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn leader_changes_raise_their_alerts() {
    let relay = TestRelay::start(3).await;
    let server = http(&relay);
    let before = see(&server, "three voters", is_well).await;
    // A voter that is too new is refused.
    until("a transfer of leadership", TIMEOUT, async || {
        let answer = server.post(&format!("{ROOM}/cluster/transfer"), "").await.unwrap();
        if answer.status == 200 { Ok(()) } else { Err(answer.text()) }
    })
    .await;
    let leaders = before.sum("wordraft_raft_leader_changes_total");
    let after = see(&server, "another leader, whom all know", |look| {
        look.sum("wordraft_raft_leader_changes_total") >= leaders + 3.0 && is_well(look)
    });
    assert_caused(&before, &after.await, &["WordraftManyLeaderChanges"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn links_between_members_are_slow() {
    let relay = TestRelay::start_with(3, |options, _| options.chaos = true).await;
    let server = http(&relay);
    let before = see(&server, "three voters", is_well).await;
    let slow = json!({"faults": [{"fault": "slow", "millis": 100, "from": null, "to": null}]});
    server.post_json(&format!("{ROOM}/cluster/faults"), &slow).await.unwrap().ok();
    let waited = "wordraft_peer_round_trip_seconds_sum";
    let enough = before.sum(waited) + 5.0;
    let after = see(&server, "many slow answers", |look| look.sum(waited) >= enough && is_well(look)).await;
    assert_caused(&before, &after, &["WordraftSlowMembers"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn a_store_is_full_and_then_its_disk_forgets() {
    let room_bytes = 24 << 20;
    let relay = TestRelay::start_with(1, |options, _| options.config.store_bytes_max = room_bytes).await;
    let server = http(&relay);
    let before = see(&server, "a leader", is_led).await;
    let text = |number: u32| -> Vec<u8> {
        (0..125_000_u32).flat_map(|word| format!("{:07x} ", word + (number << 20)).into_bytes()).collect()
    };
    let mut texts = 0;
    let (last, status) = loop {
        texts += 1;
        let answer = server.post(&format!("{ROOM}/documents?name={texts}"), text(texts)).await.unwrap();
        if answer.status != 201 {
            break (texts - 1, answer.status);
        }
    };
    assert_eq!(status, 507, "after {last} texts");
    let after =
        see(&server, "what is stored", |look| look.sum("wordraft_store_bytes") >= f64::from(last) * 1e6);
    assert_caused(&before, &after.await, &["WordraftStoreFull"]);

    let TestRelay { relay: running, directory } = relay;
    running.shutdown().await;
    let path = directory.path().join("node-1/blocks.data");
    let place = {
        let bytes = std::fs::read(&path).unwrap();
        bytes.windows(64).position(|window| window == &text(1)[..64]).expect("the first text is there")
    };
    let file = std::fs::File::options().write(true).open(&path).unwrap();
    write_at(&file, b"X", place as u64).unwrap();
    let relay = server::host::start(kit::options(1, directory.path())).await.unwrap();
    let server = Http::new(&format!("http://{}", relay.addr));
    let before = see(&server, "a leader", is_led).await;
    let documents = server.get(&format!("{ROOM}/documents")).await.unwrap().ok().json();
    for document in documents["documents"].as_array().unwrap() {
        // One of them cannot be read any more.
        let id = document["id"].as_str().unwrap();
        let _broken = server.get(&format!("{ROOM}/documents/{id}/content")).await;
    }
    // It was the only copy.
    let is_seen = |look: &Look| look.sum("wordraft_blocks_damaged_total") == 1.0 && has_lost_a_text(look);
    let after = see(&server, "the damage", is_seen).await;
    assert_caused(&before, &after, &["WordraftBlocksDamaged", "WordraftTextsLost"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn the_only_copy_of_a_text_is_lost() {
    let TestRelay { relay: running, directory } = TestRelay::start(1).await;
    let server = Http::new(&format!("http://{}", running.addr));
    server.post(&format!("{ROOM}/documents"), "one two two").await.unwrap().ok();
    running.shutdown().await;
    for name in ["blocks.data", "blocks.redb"] {
        std::fs::remove_file(directory.path().join("node-1").join(name)).unwrap();
    }
    let relay = server::host::start(kit::options(1, directory.path())).await.unwrap();
    let server = Http::new(&format!("http://{}", relay.addr));
    let after = see(&server, "the loss", has_lost_a_text).await;
    let mut before = after.clone();
    before.series.retain(|series, _| !series.starts_with("wordraft_trouble"));
    before.series.insert("wordraft_texts_lost{node=\"1\"}".to_owned(), 0.0);
    assert_caused(&before, &after, &["WordraftTextsLost"]);
}

/// It is no voter whose absence is felt, and the cluster removes it soon.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn a_server_without_a_vote_stops() {
    let relay = TestRelay::start(1).await;
    let server = http(&relay);
    let mut node = TestNode::start(&relay.relay.link, "Ash");
    let cluster = Cluster::new(Http::new(&format!("{}/{ROOM}", relay.address().origin)));
    cluster.see_member("Ash").await;
    let before = see(&server, "a leader", is_led).await;
    node.kill();
    let after = see(&server, "its absence", |look| look.sum("wordraft_servers_offline") == 1.0).await;
    assert_caused(&before, &after, &["WordraftServerOffline"]);
    let told = |view: &serde_json::Value| view["problems"].to_string().contains("The server Ash is offline");
    cluster.see("who is missing", told).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn a_slow_reader_raises_its_alert() {
    let relay = TestRelay::start(0).await;
    let server = http(&relay);
    let (slow, _) = Peer::enter(&relay, 1).await;
    let (mut writer, _) = Peer::enter(&relay, 2).await;
    let before = Look::at(&server).await;
    assert_eq!(before.sum("wordraft_relay_connections"), 2.0);
    let frame = Frame { head: vec![0; 1 << 20].into(), bulk: Bytes::new() };
    // More than the queue and whatever the operating system holds back.
    for _ in 0..64 {
        let (to, frame) = (slow.identity.id(), frame.clone());
        writer.send(&ClientFrame::Send { to, class: Class::Control, frame }).await;
    }
    let after = see(&server, "the cut", |look| look.sum("wordraft_relay_slow_readers_total") == 1.0).await;
    assert_eq!(after.sum("wordraft_relay_connections"), 1.0);
    assert_caused(&before, &after, &["WordraftSlowReaders"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn a_member_counts_wrong() {
    let relay = TestRelay::start(2).await;
    let server = http(&relay);
    let lie: RunTask =
        |function, inputs, blocks, clock| FaultyCounter(0).run(function, inputs, blocks, clock);
    let (liar, _data) = kit::member(relay.address(), kit::config(), lie).await;
    let before = see(&server, "three voters", is_well).await;
    // Whoever takes too long is not waited for, and so not found out.
    let after = until("a member in quarantine", TIMEOUT, async || {
        server.post(&format!("{ROOM}/count?verify=3"), "one two two").await.unwrap().ok();
        let look = Look::at(&server).await;
        let is_named = look.sum("wordraft_members_quarantined") == 2.0 && is_well(&look);
        if is_named { Ok(look) } else { Err(format!("{:?}", look.series)) }
    });
    assert_caused(&before, &after.await, &["WordraftCountedWrong"]);
    liar.shutdown().await;
}

/// Nothing makes a disk slow, or lets the data of members differ.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn alerts_that_tests_cannot_provoke_fire_on_synthetic_metrics() {
    let relay = TestRelay::start(1).await;
    let before = see(&http(&relay), "a leader", is_led).await;
    // A hundred more writes, each of which took so many seconds.
    let with_writes_of = |seconds: f64| {
        let mut look = before.clone();
        for (series, value) in &mut look.series {
            let Some(rest) = series.strip_prefix("wordraft_disk_sync_duration_seconds") else { continue };
            let bound = rest.split("le=\"").nth(1).and_then(|bound| bound.split('"').next());
            let bound: f64 = bound.map_or(f64::INFINITY, |bound| bound.parse().expect("a number"));
            *value += if bound >= seconds { 100.0 } else { 0.0 };
        }
        assert_ne!(look.series, before.series);
        look
    };
    assert_alerts(&before, &with_writes_of(0.4), &[]);
    assert_alerts(&before, &with_writes_of(0.9), &["WordraftSlowDisk"]);
    assert_alerts(&before, &with_writes_of(2.0), &["WordraftSlowDisk", "WordraftVerySlowDisk"]);

    let mut look = before.clone();
    look.series.insert("wordraft_trouble{node=\"1\",code=\"states_differ\"}".to_owned(), 1.0);
    assert_alerts(&before, &look, &["WordraftStatesDiffer"]);

    let mut look = before.clone();
    look.series.insert("wordraft_clock_difference_seconds{node=\"1\"}".to_owned(), 90_000.0);
    assert_alerts(&before, &look, &["WordraftClocksDiffer"]);
    // `old_data.rs` shows that the metric says so.
    let mut look = before.clone();
    look.series.insert("wordraft_members_lost_entries{node=\"1\"}".to_owned(), 1.0);
    assert_alerts(&before, &look, &["WordraftEntriesLost"]);

    let mut look = before.clone();
    look.series.insert("wordraft_blocks_lacking_copies{node=\"1\"}".to_owned(), 12.0);
    look.series.insert("wordraft_relays_with_other_cluster".to_owned(), 1.0);
    assert_alerts(&before, &look, &["WordraftCopiesMissing", "WordraftTwoClusters"]);

    let mut look = before.clone();
    look.series.insert(r#"wordraft_kept_room_trouble{room="class",code="node_stopped"}"#.to_owned(), 1.0);
    assert_alerts(&before, &look, &["WordraftRoomInTrouble"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs promtool: cargo xtask test operations"]
async fn every_alert_has_its_test_and_every_metric_that_is_named_exists() {
    promtool(&["check", "rules", "--lint=all", "--lint-fatal", rules().to_str().unwrap()], "");
    let rules = std::fs::read_to_string(rules()).unwrap();
    let tests = include_str!("metrics.rs");
    let alerts: Vec<&str> = rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    assert!(alerts.len() > 10 && alerts.len() == rules.matches("summary: ").count(), "{alerts:?}");
    for alert in alerts {
        assert!(tests.contains(&format!("\"{alert}\"")), "no test raises {alert}");
    }

    let relay = TestRelay::start(1).await;
    let look = see(&http(&relay), "a leader", is_led).await;
    let docs = include_str!("../../../../docs/monitoring.md");
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    // With a letter in upper case, it is the name of a file.
    let is_metric =
        |word: &&str| word.starts_with("wordraft_") && !word.contains(|c: char| c.is_ascii_uppercase());
    let words = [rules.as_str(), docs].into_iter().flat_map(|text| text.split(|c| !is_name(c)));
    let named: BTreeSet<&str> = words.filter(is_metric).collect();
    for name in named {
        assert!(look.metrics.contains(name.trim_end_matches("_bucket")), "there is no metric {name}");
    }
}
