//! Members whose connection is slow, dead for a while, or not looked after: nobody else notices much.

use std::time::{Duration, Instant};
use testkit::line::Quality;
use testkit::{Cluster, SlowLine, TestNode, TestRelay, Text};

/// A bad mobile network.
const BAD: Quality =
    Quality { bits_per_second: 500_000, delay: Duration::from_millis(200), one_lost_of: 100 };

/// `SLOW_MEGABYTES=20` counts so much, and reads a quarter of it over the slow line.
fn megabytes() -> Option<u64> {
    crate::disturbance::number("SLOW_MEGABYTES")
}

/// Only the long run checks times and terms, and it needs an idle machine: a busy one causes delays and elections by itself.
fn check_on_idle_machine(holds: bool, figure: &str) {
    println!("{figure}");
    assert!(holds || megabytes().is_none(), "{figure}");
}

async fn check_term(cluster: &Cluster, before: u64) {
    let after = term(cluster).await;
    check_on_idle_machine(after == before, &format!("{} elections", after - before));
}

async fn term(cluster: &Cluster) -> u64 {
    cluster.see("a term", |view| view["term"].is_u64()).await["term"].as_u64().expect("just seen")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "waits for a slow connection: cargo xtask test rounds"]
async fn a_member_on_a_slow_line_does_not_disturb_the_others() {
    testkit::use_default_timeouts();
    let relay = TestRelay::start(3).await;
    let line = SlowLine::start(relay.port(), BAD).await;
    let mut slow = TestNode::start_with(&line.link(), "Slow Snail", &["--http", "127.0.0.1:0"]);
    let cluster = relay.cluster();
    cluster.see_member("Slow Snail").await;
    let (connections, before) = (line.connections(), term(&cluster).await);

    let bytes = megabytes().unwrap_or(2) * 1_000_000;
    let text = Text::generate(bytes, 7);
    let counted = testkit::wordraft(
        &["count", "--relay", &relay.link(), "--json", &text.path().display().to_string()],
        b"",
    )
    .await
    .json();
    assert_eq!((&counted["total"], &counted["bytes"]), (&text.total.into(), &text.bytes.into()));

    // Blocks come over the line, and meanwhile the member answers.
    let near = slow.cluster().await;
    let small = Text::generate(bytes / 4, 8);
    let path = small.path().display().to_string();
    let add = ["documents", "add", "--relay", &relay.link(), "--json", &path];
    let added = testkit::wordraft(&add, b"").await.json();
    let id = added["documents"][0]["id"].as_str().expect("an id").to_owned();
    let content = near.room().clone();
    let reading = tokio::spawn(async move { content.get(&format!("documents/{id}/content")).await });
    let (mut slowest, mut overtaken) = (Duration::ZERO, 0);
    while !reading.is_finished() {
        let begun = Instant::now();
        let answer = near.room().put("kv/greeting", b"hello".to_vec()).await.expect("an answer");
        assert!(answer.status < 300, "{}", answer.text());
        slowest = slowest.max(begun.elapsed());
        overtaken += u32::from(!reading.is_finished());
    }
    let read = reading.await.unwrap().expect("an answer").ok();
    assert_eq!(read.text().len() as u64, small.bytes);
    // The first write may have been sent before the text.
    assert!(overtaken > 1, "keys wait behind a text");
    check_on_idle_machine(slowest < Duration::from_secs(5), &format!("the slowest write took {slowest:?}"));
    assert_eq!(line.connections(), connections, "it has lost its connection");
    check_term(&cluster, before).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "waits for a slow connection: cargo xtask test rounds"]
async fn a_member_returns_after_its_line_or_process_stalled() {
    testkit::use_default_timeouts();
    let relay = TestRelay::start(3).await;
    let good = Quality { bits_per_second: 100_000_000, delay: Duration::from_millis(1), one_lost_of: 0 };
    let line = SlowLine::start(relay.port(), good).await;
    let mut node = TestNode::start(&line.link(), "Sleepy Owl");
    let cluster = relay.cluster();
    let id = cluster.see_member("Sleepy Owl").await;
    let before = term(&cluster).await;
    let is_online = |view: &serde_json::Value| {
        testkit::cluster::members(view).iter().any(|member| member["node"] == *id && member["online"] == true)
    };
    let see_it_back = async || {
        let begun = Instant::now();
        cluster.see("that it is back", is_online).await;
        let took = begun.elapsed();
        check_on_idle_machine(took < Duration::from_secs(10), &format!("back after {took:?}"));
    };
    let connections = line.connections();
    line.set_dead(true);
    cluster.see("that it is gone", |view| !is_online(view)).await;
    line.set_dead(false);
    see_it_back().await;
    assert!(line.connections() > connections);

    node.process().pause();
    cluster.see("that it is gone", |view| !is_online(view)).await;
    // The relay may notice it sooner than the node would: two seconds beyond its longest wait, of one second.
    tokio::time::sleep(Duration::from_secs(3)).await;
    node.process().resume();
    see_it_back().await;
    node.process().logged("a word about it", |line| line.contains("was paused").then_some(())).await;
    check_term(&cluster, before).await;
}
