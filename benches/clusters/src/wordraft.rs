//! Nodes of wordraft and the relay that carries their messages: three with the default settings, if nothing else is said.

use crate::client::Client;
use crate::servers::MEMBERS;
use anyhow::{Context, ensure};
use http::Method;
use serde_json::Value;
use std::time::Duration;
use testkit::cluster::TIMEOUT;
use testkit::{Answer, Cluster, Process, TestNode, TestRelay, until};

const NAMES: [&str; MEMBERS] = ["Ash", "Birch", "Cedar"];

/// What a node is started with to answer clients of memcached.
pub const MEMCACHED: [&str; 2] = ["--memcached", "127.0.0.1:0"];

/// Where the relay runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// `wordraft relay --nodes 1` and two `wordraft node`: three processes, as on three machines.
    Within,
    /// `wordraft relay --nodes 3`: one process.
    Hosted,
    /// `wordraft relay --nodes 0` and three `wordraft node`: four processes, and any node can be killed alone.
    Apart,
}

pub struct Wordraft {
    all: usize,
    /// Those that the relay hosts are asked as one.
    // The nodes end before their relay.
    members: Vec<Member>,
    relay: TestRelay,
}

struct Member {
    cluster: Cluster,
    /// None: the relay's own.
    process: Option<TestNode>,
    /// Where it serving memcached clients: the benchmark's are such then.
    door: Option<String>,
}

impl Wordraft {
    pub async fn start(layout: Layout) -> Wordraft {
        Wordraft::start_with(layout, MEMBERS, &[]).await
    }

    /// Up to three members; `arguments` are for those with a process of their own.
    pub async fn start_with(layout: Layout, members: usize, arguments: &[&str]) -> Wordraft {
        let arguments = [&["--http", "127.0.0.1:0"], arguments].concat();
        let hosted = match layout {
            Layout::Hosted => members,
            Layout::Within => 1,
            Layout::Apart => 0,
        };
        let relay = TestRelay::start(hosted).await;
        let mut started = Vec::new();
        if hosted > 0 {
            started.push(Member { cluster: relay.cluster(), process: None, door: None });
        }
        for name in &NAMES[hosted..members] {
            let mut process = TestNode::start_with(&relay.link(), name, &arguments);
            let cluster = process.cluster().await;
            let door = match arguments.contains(&MEMCACHED[0]) {
                true => Some(process.process().logged("a door for clients of memcached", door_in).await),
                false => None,
            };
            started.push(Member { cluster, process: Some(process), door });
        }
        Wordraft { all: members, members: started, relay }
    }

    pub fn name(&self) -> &'static str {
        match &self.members[0] {
            Member { door: Some(_), .. } => "the same, as memcached",
            Member { process: None, .. } => "wordraft, one relay",
            Member { process: Some(_), .. } => "wordraft, relay apart",
        }
    }

    pub fn client(&self, member: usize) -> Client {
        match &self.members[member] {
            Member { door: Some(door), .. } => Client::memcached(door),
            Member { cluster, .. } => Client::wordraft(&cluster.room().url("kv"), None),
        }
    }

    /// The value for `--relay`.
    pub fn link(&self, member: usize) -> String {
        let url = self.member(member).room().url("");
        url.split("/api/").next().unwrap_or_default().to_owned()
    }

    /// One member, as it is asked over HTTP.
    pub fn member(&self, member: usize) -> &Cluster {
        &self.members[member].cluster
    }

    /// Waits until all members are online and have caught up, including learners.
    pub async fn complete(&self) {
        for member in &self.members {
            let is_complete = |view: &Value| {
                let members = testkit::cluster::members(view);
                members.len() == self.all
                    && members.iter().all(|member| member["online"] == true && member["lag"] == 0)
            };
            member.cluster.see("all members", is_complete).await;
        }
    }

    /// The most memory that each process has had so far, in bytes.
    pub fn peaks(&mut self) -> anyhow::Result<Vec<(String, u64)>> {
        let nodes = self.members.iter_mut().filter_map(|member| member.process.as_mut());
        let processes = std::iter::once(self.relay.process()).chain(nodes.map(TestNode::process));
        processes.map(|process| Ok((process.name().to_owned(), peak_bytes(process)?))).collect()
    }

    pub async fn leader(&self) -> usize {
        let asked = &self.members[0].cluster;
        let view = (asked.see("three voters that have caught up", |view| {
            let members = testkit::cluster::members(view);
            view["quorum"]["voters"] == MEMBERS
                && view["quorum"]["online"] == MEMBERS
                && view["quorum"]["healthy"] == true
                && members.iter().all(|member| member["lag"] == 0)
        }))
        .await;
        let mut leader = None;
        for (index, member) in self.members.iter().enumerate() {
            let seen = member.cluster.see("the same leader", |other| other["leader"] == view["leader"]).await;
            if seen["node"] == view["leader"] {
                leader = Some(index);
            }
        }
        leader.expect("a healthy quorum has a leader")
    }

    pub async fn restart(&mut self, member: usize) {
        self.node(member).restart();
        let cluster = self.node(member).cluster().await;
        self.members[member].cluster = cluster;
    }

    /// Kills a member for good, and starts a new one with an empty disk in its place.
    pub async fn replace(&mut self, member: usize) -> anyhow::Result<()> {
        let id = self.member(member).see("its id", |_| true).await["node"].clone();
        self.node(member).kill();
        let mut process = TestNode::start_with(&self.relay.link(), NAMES[member], &["--http", "127.0.0.1:0"]);
        self.members[member] =
            Member { cluster: process.cluster().await, process: Some(process), door: None };
        let (other, path) = (
            self.member((member + 1) % MEMBERS),
            format!("cluster/members/{}", id.as_str().context("an id")?),
        );
        until("the former member to be removed", TIMEOUT, async || {
            let answer = Answer::of(other.room().request(Method::DELETE, &path)).await?;
            ensure!(answer.status < 300, "{answer:?}");
            Ok(())
        })
        .await;
        Ok(())
    }

    pub async fn term(&self) -> anyhow::Result<u64> {
        self.member(0).see("the term", |_| true).await["term"].as_u64().context("a view has a term")
    }

    pub fn node(&mut self, member: usize) -> &mut TestNode {
        self.members[member].process.as_mut().expect("a process of its own")
    }
}

fn door_in(line: &str) -> Option<String> {
    Some(line.split_once("memcached=")?.1.split_whitespace().next()?.to_owned())
}

pub fn processor_time(process: &Process) -> anyhow::Result<Duration> {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", process.pid()))?;
    // User and system time, in hundredths of a second.
    let ticks = stat.rsplit(") ").next().unwrap_or_default().split(' ').skip(11).take(2);
    Ok(Duration::from_millis(10 * ticks.map(str::parse::<u64>).sum::<Result<u64, _>>()?))
}

pub fn peak_bytes(process: &Process) -> anyhow::Result<u64> {
    let status = std::fs::read_to_string(format!("/proc/{}/status", process.pid()))?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB"));
    Ok(peak.context("Linux tells the peak of a process")?.parse::<u64>()? << 10)
}
