//! Three machines in network namespaces, with a tab at each. One fails while a client writes: how long is nothing acknowledged?

use crate::client::Client;
use crate::etcd::Etcd;
use crate::servers::{MEMBERS, Servers};
use anyhow::{Context as _, ensure};
use bytes::Bytes;
use others::figures::{median, milliseconds, percentile};
use std::time::{Duration, Instant};
use testkit::cluster::TIMEOUT;
use testkit::network::{CENTRE, Host};
use testkit::{Browser, Machine, Network, Tab};
use tokio::task::JoinSet;

/// The interval between requests, which do not wait for earlier ones.
const REQUEST_EVERY: Duration = Duration::from_millis(5);

/// Writes every 20 ms, and records when each write is acknowledged.
const TAB_WRITES: &str = "
    window.acknowledged = [performance.now()];
    window.writer = setInterval(() => wordraft.put('tab', 'x').then(() => acknowledged.push(performance.now()), () => {}), 20);";

/// Stops the writes after one more, and returns the longest time without an acknowledged one.
const TAB_PAUSE: &str = "
    clearInterval(writer);
    while (!await wordraft.put('tab', 'x').catch(() => false));
    const times = [...acknowledged, performance.now()];
    return Math.max(...times.slice(1).map((time, at) => time - times[at]));";

#[derive(Clone, Copy, PartialEq)]
enum Fault {
    Kill,
    LoseDisk,
    Terminate,
    Hang,
    /// No packet gets in or out, as without power or a cable.
    Unplug,
    /// The machine cannot reach one of the two others.
    CutLink,
}

/// The name, the fault, and whether it hits the leader.
const FAILURES: [(&str, Fault, bool); 8] = [
    ("leader: `kill -9`", Fault::Kill, true),
    ("follower: `kill -9`", Fault::Kill, false),
    ("leader: no power or cable", Fault::Unplug, true),
    ("follower: no power or cable", Fault::Unplug, false),
    ("leader: `SIGSTOP`", Fault::Hang, true),
    ("leader: `SIGTERM`", Fault::Terminate, true),
    ("leader: its link to one follower is cut", Fault::CutLink, true),
    // Last, since it adds members.
    ("leader: disk lost", Fault::LoseDisk, true),
];

struct Cluster {
    servers: Servers,
    hosts: [Host; MEMBERS],
    /// One at each machine, with its link. etcd has none.
    tabs: Vec<(Tab, String)>,
    written: usize,
}

pub async fn report(rounds: usize, other_rounds: usize) -> anyhow::Result<()> {
    let network = Network::new();
    let browser = Browser::start().await;
    let [ours, theirs] = [[2, 3, 4], [5, 6, 7]].map(|numbers| numbers.map(|number| network.host(number)));
    let machines = ours.clone().map(Machine::on);
    let links = machines.each_ref().map(Machine::link);
    let mut ours =
        Cluster { servers: Servers::mesh(machines).await, hosts: ours, tabs: Vec::new(), written: 0 };
    for link in links {
        ours.tabs.push((browser.open(&link).await, link));
    }
    let servers = Servers::Etcd(Etcd::start(theirs.clone().map(Some)));
    let mut theirs = Cluster { servers, hosts: theirs, tabs: Vec::new(), written: 0 };
    println!(
        "| ms without a write: median, longest | rounds | wordraft | etcd | ratio | a tab at that machine |\n|---|--:|--:|--:|--:|--:|"
    );
    for (number, (name, fault, hits_leader)) in FAILURES.into_iter().enumerate() {
        let rounds = if number == 0 { rounds } else { other_rounds };
        let (mut own, mut other, mut tabs) = (Vec::new(), Vec::new(), Vec::new());
        for _ in 0..rounds {
            let (pause, of_tab) = ours.fail(fault, hits_leader).await?;
            own.push(pause);
            tabs.extend(of_tab);
            // An operator has to replace a member of etcd that has lost its disk.
            if fault != Fault::LoseDisk {
                other.push(theirs.fail(fault, hits_leader).await?.0);
            }
        }
        let figures = |pauses: &[f64]| match pauses {
            [] => String::new(),
            _ => format!("{:.0}, {:.0}", median(pauses), percentile(pauses, 100)),
        };
        let ratio =
            if other.is_empty() { String::new() } else { format!("{:.2}", median(&own) / median(&other)) };
        println!(
            "| {name} | {rounds} | {} | {} | {ratio} | {} |",
            figures(&own),
            figures(&other),
            figures(&tabs)
        );
    }
    Ok(())
}

impl Cluster {
    /// Returns the client's longest pause, and that of the tab at the machine, in milliseconds.
    async fn fail(&mut self, fault: Fault, hits_leader: bool) -> anyhow::Result<(f64, Option<f64>)> {
        for (tab, _) in &self.tabs {
            tab.joined().await;
            tab.run("return wordraft.put('tab', 'x')").await;
        }
        let victim = (self.servers.leader().await + usize::from(!hits_leader)) % MEMBERS;
        let [next, last] = [1, 2].map(|step| (victim + step) % MEMBERS);
        if let Some((tab, _)) = self.tabs.get(victim) {
            tab.run(TAB_WRITES).await;
        }
        let mut clients = vec![self.servers.client(next), self.servers.client(last)];
        let mut watched = Duration::from_millis(500);
        let began = Instant::now();
        match fault {
            Fault::Kill | Fault::LoseDisk => self.servers.process(victim).kill(),
            Fault::Terminate => self.servers.process(victim).ask_to_terminate(),
            Fault::Hang => self.servers.process(victim).pause(),
            Fault::Unplug => {
                self.hosts[victim].cut_from(&[self.hosts[next].address, self.hosts[last].address, CENTRE])
            }
            Fault::CutLink => {
                self.hosts[victim].cut_from(&[self.hosts[last].address]);
                // The client is at the machine that reaches both, and watches until the link has timed out.
                clients.truncate(1);
                watched = Duration::from_secs(5);
            }
        }
        // Setting up a packet filter takes a while, during which nothing has failed.
        let began = if matches!(fault, Fault::Unplug | Fault::CutLink) { Instant::now() } else { began };
        let (pause, keys) = self.write(&clients, began, watched).await;
        let of_tab = match self.tabs.get(victim) {
            Some((tab, _)) => Some(tab.run(TAB_PAUSE).await.as_f64().context("a number")?),
            None => None,
        };
        self.mend(victim, fault).await;
        let mut client = self.servers.client(victim);
        for key in keys {
            ensure!(client.get(&key).await?.is_some(), "{} has lost the key {key}", self.servers.name());
        }
        Ok((milliseconds(pause), of_tab))
    }

    /// Writes until a write is acknowledged after `watched`. Returns the longest time without one, and the acknowledged keys.
    async fn write(
        &mut self,
        clients: &[Client],
        began: Instant,
        watched: Duration,
    ) -> (Duration, Vec<String>) {
        let mut clock = tokio::time::interval(REQUEST_EVERY);
        let (mut under_way, mut keys) = (JoinSet::new(), Vec::new());
        let (mut latest, mut longest) = (began, Duration::ZERO);
        while latest < began + watched {
            assert!(latest.elapsed() < TIMEOUT, "{} acknowledges nothing", self.servers.name());
            tokio::select! {
                _ = clock.tick() => {
                    self.written += 1;
                    let (mut client, key) = (clients[self.written % clients.len()].clone(), format!("key-{}", self.written));
                    under_way.spawn(async move { client.put(&key, Bytes::from_static(b"x")).await.map(|()| key) });
                }
                Some(answer) = under_way.join_next() => if let Ok(key) = answer.expect("a request does not panic") {
                    keys.push(key);
                    (longest, latest) = (longest.max(latest.elapsed()), Instant::now());
                },
            }
        }
        (longest, keys)
    }

    async fn mend(&mut self, victim: usize, fault: Fault) {
        match fault {
            Fault::Hang => self.servers.process(victim).resume(),
            Fault::Unplug | Fault::CutLink => self.hosts[victim].cut_from(&[]),
            Fault::Kill | Fault::LoseDisk | Fault::Terminate => {
                self.servers.process(victim).end().await;
                if let (Fault::LoseDisk, Servers::Mesh(machines)) = (fault, &mut self.servers) {
                    machines[victim].lose_disk();
                }
                self.servers.restart(victim).await;
            }
        }
        self.servers.leader().await;
        // A tab does not move back by itself.
        if let Some((tab, link)) = self.tabs.get(victim) {
            tab.goto("about:blank").await;
            tab.goto(link).await;
        }
    }
}
