//! A cluster of five is upgraded, one member after the other and in any order, while keys are written and texts counted.
//!
//! `cargo xtask upgrade-test` builds the latest release and runs this.

use crate::clients::Clients;
use base::rng::Rng;
use linearizability::Operation;
use node::program::Level;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use testkit::cli::wordraft_binary;
use testkit::cluster::{TIMEOUT, members};
use testkit::{Answer, Browser, Cluster, Tab, TestNode, TestRelay, Text, until};

/// Answers after each step, before the next.
const PROGRESS: u64 = 100;

/// The longest that a request may take during the upgrade.
const WAIT_MAX: Duration = Duration::from_secs(5);

const TEXT_BYTES: u64 = 1_000_000;

struct World {
    relay: TestRelay,
    servers: Vec<(TestNode, Cluster)>,
    _browser: Browser,
    tabs: Vec<Tab>,
    clients: Clients,
    texts: u64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Relay,
    Server(usize),
    Tab(usize),
}

/// All of a cluster, in an order of its own for each round.
fn steps(rng: &mut Rng) -> Vec<Step> {
    let mut steps =
        vec![Step::Relay, Step::Server(0), Step::Server(1), Step::Server(2), Step::Tab(0), Step::Tab(1)];
    for at in (1..steps.len()).rev() {
        steps.swap(at, rng.below(at as u64 + 1) as usize);
    }
    steps
}

impl World {
    async fn start(program: &Path) -> World {
        let relay = TestRelay::start_program(program, 0, &[]).await;
        let mut servers = Vec::new();
        for name in ["Ash", "Birch", "Cedar"] {
            let arguments = ["--http", "127.0.0.1:0", "--threads", "1"];
            let mut node = TestNode::start_program(program, &relay.link(), name, &arguments);
            let cluster = node.cluster().await;
            cluster.see_member(name).await;
            servers.push((node, cluster));
        }
        let browser = Browser::start().await;
        let tabs = [browser.open(&relay.link()).await, browser.open(&relay.link()).await];
        for tab in &tabs {
            tab.joined().await;
        }
        servers[0].1.see_voters(5).await;
        let clients = Clients::start(servers.iter().map(|(_, cluster)| cluster.room().clone()).collect());
        World { relay, servers, _browser: browser, tabs: tabs.into(), clients, texts: 0 }
    }

    async fn replace(&mut self, step: Step, program: &Path) {
        match step {
            Step::Relay => self.relay.replace(program).await,
            Step::Server(at) => {
                self.servers[at].0.replace(program).await;
                self.reach(at).await;
            }
            Step::Tab(at) => {
                self.tabs[at].reload().await;
                self.tabs[at].joined().await;
            }
        }
    }

    async fn reach(&mut self, at: usize) {
        let (node, cluster) = &mut self.servers[at];
        *cluster = node.cluster().await;
        self.clients.reach(at, cluster.room().clone());
    }

    /// The leader is killed, if it is a server, and comes back.
    async fn kill_leader(&mut self) {
        let view = self.servers[0].1.see("a leader", |view| view["leader"].is_string()).await;
        let leader = members(&view).iter().find(|member| member["node"] == view["leader"]);
        let name = leader.expect("a member leads")["name"].as_str().expect("a name is a text").to_owned();
        let Some(at) = self.servers.iter().position(|(node, _)| node.name() == name) else { return };
        self.servers[at].0.kill();
        self.waits(&format!("{name}, which led, is dead")).await;
        self.servers[at].0.restart();
        self.reach(at).await;
    }

    async fn waits(&self, what: &str) {
        let first = self.clients.progress(PROGRESS, what).await;
        println!("  first answer after {:>5} ms: {what}", first.as_millis());
        assert!(first < WAIT_MAX, "{what}: {first:?}");
    }

    /// Begins to count a text of its own.
    async fn begin_count(&mut self) -> (String, Text) {
        self.texts += 1;
        let text = Text::generate(TEXT_BYTES, self.texts);
        let body = std::fs::read(text.path()).expect("a file of the test");
        let room = self.servers[0].1.room();
        let job = until("a count that has begun", TIMEOUT, async || {
            let document = accepted(room.post("documents?name=text", body.clone()).await)?;
            let job = json!({ "documents": [document["id"]] });
            accepted(room.post_json("jobs", &job).await)
        });
        (job.await["id"].as_str().expect("an id is a text").to_owned(), text)
    }
}

fn accepted(answer: Result<Answer, reqwest::Error>) -> Result<Value, String> {
    let answer = answer.map_err(|error| error.to_string())?;
    if answer.status < 300 { Ok(answer.json()) } else { Err(answer.text()) }
}

/// The longest time that any client went without an answer. All ask again and again.
fn longest_wait(history: &[Operation]) -> Duration {
    let mut answers: BTreeMap<u32, Vec<u64>> = BTreeMap::new();
    for operation in history {
        answers.entry(operation.client).or_default().extend(operation.answered.map(|(at, _)| at));
    }
    // One more client looks at the end, when the others have stopped.
    let of_one = |times: &mut Vec<u64>| {
        times.sort_unstable();
        times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
    };
    Duration::from_micros(answers.values_mut().map(of_one).max().unwrap_or_default())
}

fn released() -> PathBuf {
    let path =
        std::env::var_os("RELEASED").expect("RELEASED names the earlier program: cargo xtask upgrade-test");
    path.into()
}

#[tokio::test]
#[ignore = "it needs an earlier release: cargo xtask upgrade-test"]
async fn an_upgrade_does_not_disturb_open_tabs() {
    testkit::use_default_timeouts();
    let rounds = std::env::var("ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(20);
    let (old, new) = (released(), wordraft_binary());
    for round in 1..=rounds {
        let (began, mut rng) = (Instant::now(), Rng::from_u64(round));
        let mut world = World::start(&old).await;
        world.waits("all are old").await;

        // An upgraded server serves no texts until the cluster has the newest level.
        let early_count = world.begin_count().await;
        for step in steps(&mut rng) {
            world.replace(step, &new).await;
            world.waits(&format!("{step:?} is new")).await;
            if rng.below(2) == 0 {
                world.kill_leader().await;
            }
        }
        // A tab that was loaded before the relay was replaced has the earlier page.
        for at in 0..world.tabs.len() {
            world.replace(Step::Tab(at), &new).await;
        }
        let newest = Level::NEWEST.get();
        world.servers[0].1.see("the newest level", |view| view["level"] == newest).await;
        for (job, text) in [early_count, world.begin_count().await] {
            world.servers[0].1.assert_exact(&job, &text).await;
        }
        world.waits("the cluster is at the newest level").await;
        let history = world.clients.stop().await;
        linearizability::check(&history).unwrap_or_else(|error| panic!("{error}"));
        let longest = longest_wait(&history);
        println!(
            "round {round}: {} operations in {:.0?}, longest wait {longest:.1?}",
            history.len(),
            began.elapsed()
        );
        assert!(longest < WAIT_MAX, "somebody waited for {longest:?}");
    }
}
