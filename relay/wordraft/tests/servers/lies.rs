//! Members that count wrong on purpose, each a process of its own: where several members count each part, nothing of it
//! gets into a result, and the liars are named.

use base::ids::RoomName;
use node::compute::faulty::FaultyCounter;
use serde_json::Value;
use server::driver::{ComputePool, DataDirectory, Launch, RelayAddress, Way, launch};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use tempfile::TempDir;
use testkit::cluster::members;
use testkit::{Cluster, Process, TestNode, TestRelay, Text, wordraft};

/// Where this is set to a name and the address of a relay, this very test is a liar there.
const LIAR: &str = "WORDRAFT_TEST_LIAR";

/// `ROUNDS=100 cargo test -p wordraft --test servers lies:: -- --ignored --nocapture` counts 200 texts.
fn rounds() -> usize {
    std::env::var("ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(2)
}

#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn liars_get_no_word_into_a_verified_count_and_are_named() {
    if let Ok(liar) = std::env::var(LIAR) {
        let (name, relay) = liar.split_once(' ').expect("a name and an address");
        return lie(name, relay).await;
    }
    outvote(&["Ash"], &["Pinocchio"]).await;
    outvote(&["Ash", "Birch"], &["Pinocchio", "Reynard"]).await;
}

async fn lie(name: &str, relay: &str) {
    let relay = RelayAddress {
        origin: relay.to_owned(),
        others: Vec::new(),
        room: RoomName::default(),
        token: None,
        authority: None,
    };
    let node = launch(Launch {
        directory: DataDirectory::open(Path::new(".")).expect("a directory of its own"),
        way: Way::Remote(relay),
        name: Some(name.to_owned()),
        http: None,
        domain: None,
        threads: 1,
        pool: Arc::new(
            ComputePool::with(1, |function, inputs, blocks, clock| {
                FaultyCounter(0).run(function, inputs, blocks, clock)
            })
            .expect("a thread"),
        ),
        record: None,
        voter: true,
        config: crate::kit::config(),
        observer: false,
    });
    let end = node.await.expect("a node that starts").ended().await;
    panic!("the liar ended: {end}");
}

/// A liar's process, and its data.
type Liar = (Process, TempDir);

fn start_liar(relay: &TestRelay, name: &str) -> Liar {
    let data = tempfile::tempdir().expect("a directory for a test can be made");
    let mut command = Command::new(std::env::current_exe().expect("a running test has a path"));
    command.args([
        "--nocapture",
        "--include-ignored",
        "--exact",
        "lies::liars_get_no_word_into_a_verified_count_and_are_named",
    ]);
    command.current_dir(data.path()).env(LIAR, format!("{name} http://127.0.0.1:{}", relay.port()));
    (Process::start(name, command), data)
}

/// All members count every text, and each has its turn as the leader, the liars too. The relay's own node is honest.
async fn outvote(honest: &[&str], liars: &[&str]) {
    let relay = TestRelay::start(1).await;
    let cluster = relay.cluster();
    let _honest: Vec<TestNode> = honest.iter().map(|name| TestNode::start(&relay.link(), name)).collect();
    let _liars: Vec<Liar> = liars.iter().map(|name| start_liar(&relay, name)).collect();
    let everybody = 1 + honest.len() + liars.len();
    let view = cluster.see_voters(everybody).await;
    let ids: Vec<&str> = members(&view).iter().filter_map(|member| member["node"].as_str()).collect();
    for round in 0..rounds() {
        cluster.make_leader(ids[round % everybody]).await;
        // Short tasks: who takes too long for one is not waited for, and so not named, however busy this machine is.
        let text = Text::generate(200_000, (everybody * 1000 + round) as u64);
        let (link, verify) = (relay.link(), everybody.to_string());
        let path = text.path().to_str().expect("a plain path");
        let count = ["count", "--relay", &link, "--verify", &verify, "--json", path];
        let report = wordraft(&count, b"").await.json();
        let job = report["job"].as_str().expect("an id is a text");
        cluster.assert_exact(job, &text).await;
        assert_named(&cluster, &link, job, liars).await;
        println!("{} of {everybody} lie, round {round}: exact after {} s", liars.len(), report["seconds"]);
    }
}

/// In the API, in `status` and in `members`; then they are trusted again, for the next round.
async fn assert_named(cluster: &Cluster, link: &str, job: &str, liars: &[&str]) {
    let named = |view: &Value| -> Vec<String> {
        let accused = members(view).iter().filter(|member| member["quarantine"]["job"] == job);
        let mut names: Vec<String> =
            accused.map(|member| member["name"].as_str().unwrap().to_owned()).collect();
        names.sort();
        names
    };
    cluster.see("the liars in quarantine, and nobody else", |view| named(view) == liars).await;
    let status = wordraft(&["status", "--relay", link], b"").await.output();
    for liar in liars {
        let line = format!("{liar} counted wrong in job {job}");
        assert!(status.contains(&line), "{line} is not in\n{status}");
        wordraft(&["members", "pardon", liar, "--relay", link], b"").await.output();
    }
    cluster.see("nobody in quarantine", |view| named(view).is_empty()).await;
}
