//! Counts of which a member is lost in the middle, whoever it is and however it goes.

use base::rng::Rng;
use serde_json::{Value, json};
use std::time::{Duration, Instant};
use testkit::{Browser, Cluster, Tab, TestNode, TestRelay, Text};

/// Enough to be counted for a moment.
const TEXT_BYTES: u64 = 8_000_000;

/// A count may end so much later than it could have, whatever became of one member.
const LATE_MAX: Duration = Duration::from_secs(10);

/// What becomes of a member.
#[derive(Clone, Copy, Debug)]
pub enum Fault {
    Killed,
    /// A process that is stopped, a tab that is frozen.
    Paused,
    /// Its connection stands, and nothing passes.
    CutOff,
    /// As people do it: it may say goodbye.
    Closed,
}

const FAULTS: [Fault; 4] = [Fault::Killed, Fault::Paused, Fault::CutOff, Fault::Closed];

/// `ROUNDS=100` disturbs that many counts, and `SEED=100` others than `SEED=0`.
pub fn rounds() -> usize {
    number("ROUNDS").unwrap_or(3) as usize
}

/// The number in an environment variable.
pub fn number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok()?.parse().ok()
}

/// Servers first, then tabs.
pub struct World {
    relay: TestRelay,
    browser: Option<Browser>,
    members: Vec<Member>,
}

struct Member {
    body: Body,
    id: String,
}

enum Body {
    Server { process: Box<TestNode>, cluster: Cluster },
    Tab(Tab),
    Gone,
}

impl World {
    pub async fn start(servers: &[&str], tabs: usize) -> World {
        testkit::use_default_timeouts();
        let relay = TestRelay::start_with(0, &["--chaos"]).await;
        let mut members = Vec::new();
        for name in servers {
            let arguments = ["--http", "127.0.0.1:0", "--threads", "1"];
            let mut process = Box::new(TestNode::start_with(&relay.link(), name, &arguments));
            let cluster = process.cluster().await;
            let id = cluster.see_member(name).await;
            members.push(Member { body: Body::Server { process, cluster }, id });
        }
        let browser = if tabs > 0 { Some(Browser::start().await) } else { None };
        let mut world = World { relay, browser, members };
        for _ in 0..tabs {
            let tab = world.open_tab().await;
            world.members.push(tab);
        }
        world
    }

    async fn open_tab(&self) -> Member {
        let tab = self.browser.as_ref().expect("a world with tabs").open(&self.relay.link()).await;
        let id = tab.joined().await;
        Member { body: Body::Tab(tab), id }
    }

    /// Disturbs so many counts, whoever and however it is, and says how late each was.
    pub async fn disturb(&mut self, rounds: usize) {
        let members = self.members.len() as u64;
        self.disturb_by(rounds, |random| {
            (random.below(members) as usize, FAULTS[random.below(FAULTS.len() as u64) as usize])
        })
        .await;
    }

    /// The same, with a member and a fault to choose.
    pub async fn disturb_by(&mut self, rounds: usize, choose: impl Fn(&mut Rng) -> (usize, Fault)) {
        let (calm, _) = self.count(0, None).await;
        println!("undisturbed: {calm:.1?}");
        let (mut late, mut seed) = (Vec::new(), number("SEED").unwrap_or(0));
        let mut window = calm;
        while late.len() < rounds {
            seed += 1;
            let mut random = Rng::from_u64(seed);
            let (victim, fault) = choose(&mut random);
            let moment = random.between(Duration::ZERO, window);
            let (took, whom) = self.count(seed, Some((victim, fault, moment))).await;
            println!("{:>3}  {took:>6.1?}  {fault:?} after {moment:.1?}: {whom}", late.len());
            if whom == NOBODY {
                // The machine may have been busier during the first count.
                window = took;
            } else {
                late.push(took.saturating_sub(calm));
            }
        }
        late.sort_unstable();
        let at = |share: usize| late[(late.len() - 1) * share / 100];
        println!("late: median {:.1?}, 95 of 100 {:.1?}, longest {:.1?}", at(50), at(95), at(100));
        // On a machine that is busy with other tests this says nothing. `node/tests/losses.rs` has the same bound in simulated time.
        if number("ROUNDS").is_some() {
            assert!(at(100) < LATE_MAX, "{late:?}");
        }
    }

    /// Counts a text of its own, which must come out exact. How long that took, and whom it lost.
    async fn count(&mut self, seed: u64, fault: Option<(usize, Fault, Duration)>) -> (Duration, String) {
        let witness = self.witness(fault.map(|(victim, ..)| victim));
        let view = witness.see_voters(self.members.len()).await;
        let text = Text::generate(TEXT_BYTES, seed);
        let body = std::fs::read(text.path()).expect("a file of the test");
        let document = witness.room().post("documents?name=text", body).await.expect("an answer").ok().json();
        let job = json!({ "documents": [document["id"]] });
        let began = Instant::now();
        let job = witness.room().post_json("jobs", &job).await.expect("an answer").ok().json();
        let job = job["id"].as_str().expect("an id is a text");
        let mut whom = NOBODY.to_owned();
        if let Some((victim, fault, moment)) = fault {
            // There is nothing to wait for: any moment will do.
            tokio::time::sleep_until((began + moment).into()).await;
            let is_running = witness.job(job).await.is_ok_and(|view| view["state"] == "running");
            self.begin(victim, fault).await;
            if is_running {
                let Member { body, id } = &self.members[victim];
                let role = if view["leader"] == id.as_str() { "the leader" } else { "a follower" };
                let kind = if matches!(body, Body::Server { .. }) { "a server" } else { "a tab" };
                whom = format!("{role}, {kind}");
            }
        }
        let result = witness.assert_exact(job, &text).await;
        let took = Duration::from_secs_f64(result["seconds"].as_f64().expect("a number"));
        if let Some((victim, fault, _)) = fault {
            self.mend(victim, fault).await;
        }
        let path = format!("documents/{}", document["id"].as_str().expect("an id is a text"));
        witness.room().delete(&path).await.expect("an answer").ok();
        (took, whom)
    }

    /// A server that stays.
    fn witness(&self, victim: Option<usize>) -> Cluster {
        let others = self.members.iter().enumerate().filter(|(at, _)| Some(*at) != victim);
        let mut servers = others.filter_map(|(_, member)| match &member.body {
            Body::Server { cluster, .. } => Some(cluster.clone()),
            _ => None,
        });
        servers.next().expect("another server")
    }

    async fn begin(&mut self, victim: usize, fault: Fault) {
        let Member { body, id } = &mut self.members[victim];
        if let Fault::CutOff = fault {
            let cut =
                json!([{"fault": "cut", "from": id, "to": null}, {"fault": "cut", "from": null, "to": id}]);
            return self.set_faults(cut).await;
        }
        match (body, fault) {
            (Body::Server { process, .. }, Fault::Killed) => process.kill(),
            (Body::Server { process, .. }, Fault::Paused) => process.process().pause(),
            (Body::Server { process, .. }, _) => drop(process.process().terminate().await),
            (Body::Tab(tab), Fault::Paused) => tab.set_frozen(true).await,
            (body, fault) => match (std::mem::replace(body, Body::Gone), fault) {
                (Body::Tab(tab), Fault::Killed) => tab.crash().await,
                (Body::Tab(tab), _) => tab.close().await,
                _ => {}
            },
        }
    }

    async fn mend(&mut self, victim: usize, fault: Fault) {
        match (&mut self.members[victim].body, fault) {
            (_, Fault::CutOff) => self.set_faults(json!([])).await,
            (Body::Server { process, .. }, Fault::Paused) => process.process().resume(),
            (Body::Server { process, cluster }, _) => {
                process.restart();
                *cluster = process.cluster().await;
            }
            (Body::Tab(tab), _) => tab.set_frozen(false).await,
            (Body::Gone, _) => self.members[victim] = self.open_tab().await,
        }
    }

    async fn set_faults(&self, faults: Value) {
        let faults = json!({ "faults": faults });
        self.relay.room().post_json("cluster/faults", &faults).await.expect("an answer").ok();
    }
}

const NOBODY: &str = "nobody, it was over";
