//! The maintenance of several relays, as `docs/relays.md` describes it.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use testkit::cluster::TIMEOUT;
use testkit::machine::{self, Machine, leader, start_all};
use testkit::{Cluster, Process, TestNode, TestRelay, until, wordraft, wordraft_binary};

fn text(path: &Path) -> &str {
    path.to_str().expect("a path of ASCII")
}

async fn three() -> [Machine; 3] {
    start_all([(); 3].map(|()| Machine::local())).await
}

/// Waits until `status` with this link contains all of the phrases.
async fn see_status(link: &str, phrases: &[&str]) {
    until("the status", TIMEOUT, async || {
        let status = wordraft(&["status", "--relay", link], b"").await;
        let status = String::from_utf8_lossy(&status.stdout).into_owned() + &status.stderr;
        if phrases.iter().all(|phrase| status.contains(phrase)) { Ok(status) } else { Err(status) }
    })
    .await;
}

#[tokio::test]
async fn a_relay_that_is_away_is_shown_until_it_is_removed() {
    let [first, second, mut third] = three().await;
    see_status(&first.link(), &["1 of 3 machines", "linked"]).await;
    let remove = async |relay: &Machine| {
        wordraft(&["relays", "remove", &relay.address.to_string(), "--relay", &first.link()], b"").await
    };
    assert_eq!(remove(&third).await.code, Some(5), "it is running");
    third.process().kill();
    see_status(&first.link(), &["away for", "wordraft relays remove"]).await;
    until("the removal", TIMEOUT, async || {
        Some(remove(&third).await).filter(|it| it.code != Some(0)).map_or(Ok(()), Err)
    })
    .await;
    second.cluster().see("two relays", |view| view["relays"].as_array().unwrap().len() == 2).await;
}

#[tokio::test]
async fn a_watched_status_follows_a_relay_that_has_no_members() {
    let [first] = start_all([Machine::local()]).await;
    let mut command = Command::new(wordraft_binary());
    command.args(["status", "--watch", "--relay", &first.link()]);
    let mut status = Process::start("status", command);
    status.logged("the first status", |line| line.contains("1 online").then_some(())).await;
    let mut second = Machine::local();
    second.start(&["--join", &first.link(), "--nodes", "0"]);
    status.logged("the second relay", |line| line.contains(" linked ").then_some(())).await;
    second.process().kill();
    status.logged("its failure", |line| line.contains("is away").then_some(())).await;
}

#[tokio::test]
async fn the_last_machine_recovers_the_cluster_and_new_ones_join_it() {
    let mut machines = three().await;
    let link = machine::link(&machines);
    machines[1..].iter_mut().for_each(Machine::lose_disk);
    machines[0].process().stop().await;
    wordraft(&["recover", "--yes", "--data", text(machines[0].data()), "--relay", &link], b"").await.output();
    machines[0].restart();
    machines[0].cluster().put("recovered", "yes").await;
    machines[1..].iter_mut().for_each(Machine::restart);
    leader(&machines).await;
    assert_eq!(machines[2].cluster().get("started").await, "yes");
}

/// One relay and two `wordraft node` become three relays, while a client writes. `cargo xtask upgrade-test` sets `RELEASED`, the program
/// that they start with.
#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix signals")]
async fn a_cluster_with_one_relay_is_upgraded_to_three() {
    let old = std::env::var_os("RELEASED").map_or_else(wordraft_binary, PathBuf::from);
    let mut relay = TestRelay::start_program(&old, 1, &[]).await;
    let (link, cluster) = (relay.link(), relay.cluster());
    let mut nodes = ["Ash", "Birch"].map(|name| TestNode::start_program(&old, &link, name, &[]));
    let before = cluster.see_voters(3).await;
    let is_done = AtomicBool::new(false);
    let upgrade = async {
        relay.replace(&wordraft_binary()).await;
        let mut machines = Vec::new();
        for node in &mut nodes {
            cluster.see("three voters online", |view| view["quorum"]["online"] == 3).await;
            node.stop().await;
            cluster.see("that it has left", |view| view["quorum"]["online"] == 2).await;
            let mut machine = Machine::local_in(node.data());
            machine.join(&link);
            machines.push(machine);
        }
        let has_all =
            |view: &serde_json::Value| view["quorum"]["online"] == 3 && view["relays"][2].is_object();
        as_own_user(&machines[1]).see("three relays", has_all).await;
        is_done.store(true, Ordering::Relaxed);
        machines
    };
    let (machines, (written, longest)) = tokio::join!(upgrade, write_until(&cluster, &is_done));
    println!("{written} writes, the longest took {longest:.2?}");
    relay.kill();
    let cluster = as_own_user(&machines[0]);
    for number in 0..written {
        assert_eq!(cluster.get(&format!("key{number}")).await, "x");
    }
    let ids = |view: &serde_json::Value| {
        let ids = testkit::cluster::members(view).iter().map(|member| member["node"].to_string());
        ids.collect::<std::collections::BTreeSet<_>>()
    };
    assert_eq!(ids(&cluster.see("the members", |_| true).await), ids(&before), "they keep their ids");
}

/// A relay that has joined without a secret has one of its own.
fn as_own_user(machine: &Machine) -> Cluster {
    Cluster::new(testkit::Http::new(&format!("http://{}/api/v1/rooms/lobby", machine.address)))
}

/// Returns the number of acknowledged writes, and the longest time that one took.
async fn write_until(cluster: &Cluster, is_done: &AtomicBool) -> (usize, Duration) {
    let (mut written, mut longest) = (0, Duration::ZERO);
    while !is_done.load(Ordering::Relaxed) {
        let began = Instant::now();
        cluster.put(&format!("key{written}"), "x").await;
        (written, longest) = (written + 1, longest.max(began.elapsed()));
    }
    (written, longest)
}
