//! The leader's process is killed while somebody writes: how long until a write is acknowledged again, and is all that
//! was acknowledged still there? And what if it is stopped politely?

use reqwest::Method;
use serde_json::json;
use std::time::Instant;
use testkit::cluster::{TIMEOUT, members};
use testkit::{Cluster, TestNode, TestRelay, until};

const NAMES: [&str; 3] = ["Ash", "Birch", "Cedar"];

/// `ROUNDS=20 cargo test -p wordraft --release --test servers failover:: -- --nocapture` prints a longer table.
fn rounds() -> usize {
    std::env::var("ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(3)
}

struct Server {
    process: TestNode,
    cluster: Cluster,
}

impl Server {
    async fn start(relay: &TestRelay, name: &str) -> Server {
        let mut process = TestNode::start_with(&relay.link(), name, &["--http", "127.0.0.1:0"]);
        let cluster = process.cluster().await;
        Server { process, cluster }
    }

    /// One attempt to store a text. What it ends in says nothing about whether the text is stored, unless it is `Ok`.
    async fn write(&self, name: &str) -> Result<(), String> {
        let path = format!("documents?name={name}");
        let answer =
            self.cluster.room().post(&path, name.to_owned()).await.map_err(|error| error.to_string())?;
        if answer.status == 201 { Ok(()) } else { Err(answer.text()) }
    }
}

#[tokio::test]
async fn writes_continue_after_the_leader_is_killed() {
    testkit::use_default_timeouts();
    let relay = TestRelay::start(0).await;
    let mut servers = Vec::new();
    for name in NAMES {
        servers.push(Server::start(&relay, name).await);
    }
    let mut times = Vec::new();
    let mut acknowledged = Vec::new();
    for round in 0..rounds() {
        let view = servers[0].cluster.see_voters(NAMES.len()).await;
        let leader =
            view["members"].as_array().expect("a list").iter().find(|member| member["role"] == "leader");
        let name = leader.and_then(|leader| leader["name"].as_str()).expect("a healthy quorum has a leader");
        let at = NAMES.iter().position(|other| name == *other).expect("one of ours");
        let written = format!("round-{round}");
        servers[at].process.kill();
        let killed = Instant::now();
        let survivors = [&servers[(at + 1) % NAMES.len()], &servers[(at + 2) % NAMES.len()]];
        let mut attempts = 0;
        until("a write that is acknowledged", TIMEOUT, async || {
            attempts += 1;
            survivors[attempts % survivors.len()].write(&written).await
        })
        .await;
        times.push(killed.elapsed());
        acknowledged.push(written);
        println!("{round:>3}  {name:<8} {:>5} ms  {attempts} attempts", times[round].as_millis());
        servers[at].process.restart();
        servers[at].cluster = servers[at].process.cluster().await;
    }
    times.sort_unstable();
    let at = |share: usize| times[(times.len() - 1) * share / 100].as_millis();
    println!("median {} ms, 95 of 100 {} ms, longest {} ms", at(50), at(95), at(100));

    servers[0].cluster.see_voters(NAMES.len()).await;
    let stored = servers[0].cluster.room().get("documents").await.expect("a live server answers").json();
    let stored = stored["documents"].as_array().expect("a list");
    for name in &acknowledged {
        let copies = stored.iter().filter(|document| document["name"] == name.as_str()).count();
        assert!(copies >= 1, "{name} was acknowledged and is gone");
    }
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix signals")]
async fn a_stopping_leader_hands_over_first() {
    let relay = TestRelay::start(0).await;
    let mut servers = Vec::new();
    for name in NAMES {
        servers.push(Server::start(&relay, name).await);
    }
    for round in 0..rounds() {
        let view = servers[0].cluster.see_voters(NAMES.len()).await;
        let leader =
            view["members"].as_array().expect("a list").iter().find(|member| member["role"] == "leader");
        let name = leader.and_then(|leader| leader["name"].as_str()).expect("a healthy quorum has a leader");
        let at = NAMES.iter().position(|other| name == *other).expect("one of ours");
        let witness = servers[(at + 1) % NAMES.len()].cluster.clone();
        let watch = witness.room().request(Method::GET, "cluster/events").send();
        let mut events = watch.await.expect("a live server answers");

        let told = Instant::now();
        let exit = servers[at].process.process().terminate().await;
        let stopped = told.elapsed();
        assert!(exit.success(), "{exit}");
        servers[(at + 1) % NAMES.len()].write(&format!("round-{round}")).await.expect("the first attempt");
        println!("{round:>3}  {name:<8} gone after {stopped:?}, written after {:?}", told.elapsed());

        let mut story = String::new();
        while !story.contains("member_left") {
            let piece = tokio::time::timeout(TIMEOUT, events.chunk()).await.expect("in time");
            story += &String::from_utf8_lossy(&piece.expect("a stream").expect("more of it"));
        }
        let elected = story.find("leader_elected").expect("a new leader");
        assert!(
            elected < story.find("member_left").expect("just seen"),
            "it went before it handed over: {story}"
        );
        servers[at].process.restart();
        servers[at].cluster = servers[at].process.cluster().await;
    }
}

#[tokio::test]
async fn the_routes_of_a_relay_work_whichever_of_its_nodes_is_cut_off() {
    let relay = TestRelay::start_with(3, &["--chaos"]).await;
    let cluster = relay.cluster();
    let view = cluster.see_voters(3).await;
    for member in members(&view) {
        let fault = |seconds: u8| json!({ "node": member["node"], "seconds": seconds });
        cluster.room().post_json("lab/faults", &fault(60)).await.unwrap().ok();
        let has_other_node = |view: &serde_json::Value| view["node"] != member["node"];
        cluster.see("another node to answer", has_other_node).await;
        cluster.put("cut-off", member["node"].as_str().unwrap()).await;

        cluster.room().post_json("lab/faults", &fault(0)).await.unwrap().ok();
        cluster.see("all to be up to date", |view| view["quorum"]["can_lose"] == 1).await;
    }
}
