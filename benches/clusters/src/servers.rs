//! Three servers of either kind, as the benchmarks treat them.

use crate::client::Client;
use crate::etcd::Etcd;
use crate::wordraft::{Layout, MEMCACHED, Wordraft, peak_bytes};
use anyhow::Context as _;
use testkit::Process;
use testkit::machine::{self, Machine, SECRET};

pub const MEMBERS: usize = 3;

pub enum Servers {
    /// Three relays with a node each.
    Mesh(Box<[Machine; MEMBERS]>),
    Wordraft(Wordraft),
    Etcd(Etcd),
}

impl Servers {
    pub async fn wordraft(layout: Layout) -> Servers {
        Servers::Wordraft(Wordraft::start(layout).await)
    }

    /// The relay apart, and clients of memcached.
    pub async fn memcached() -> Servers {
        Servers::Wordraft(Wordraft::start_with(Layout::Apart, MEMBERS, &MEMCACHED).await)
    }

    pub async fn mesh(machines: [Machine; MEMBERS]) -> Servers {
        Servers::Mesh(machine::start_all(machines).await.into())
    }

    pub fn etcd() -> Servers {
        Servers::Etcd(Etcd::start(Default::default()))
    }

    pub fn name(&self) -> &'static str {
        match self {
            Servers::Mesh(_) => "wordraft",
            Servers::Wordraft(wordraft) => wordraft.name(),
            Servers::Etcd(_) => "etcd",
        }
    }

    /// A client with a connection of its own to one member.
    pub fn client(&self, member: usize) -> Client {
        match self {
            Servers::Mesh(machines) => {
                Client::wordraft(&machines[member].room().url("kv"), Some(&machine::token(SECRET)))
            }
            Servers::Wordraft(wordraft) => wordraft.client(member),
            Servers::Etcd(etcd) => etcd.client(member),
        }
    }

    /// Waits until all members are online, have caught up and agree on a leader. Returns the leader.
    pub async fn leader(&self) -> usize {
        match self {
            Servers::Mesh(machines) => machine::leader(&**machines).await,
            Servers::Wordraft(wordraft) => wordraft.leader().await,
            Servers::Etcd(etcd) => etcd.leader().await,
        }
    }

    pub async fn term(&self) -> anyhow::Result<u64> {
        match self {
            Servers::Mesh(machines) => {
                machines[0].cluster().see("the term", |_| true).await["term"].as_u64().context("a term")
            }
            Servers::Wordraft(wordraft) => wordraft.term().await,
            Servers::Etcd(etcd) => etcd.term().await,
        }
    }

    /// The peak memory of the largest process, in bytes.
    pub fn peak(&mut self) -> anyhow::Result<u64> {
        let peaks: Vec<u64> = match self {
            Servers::Mesh(machines) => {
                machines.iter_mut().map(|it| peak_bytes(it.process())).collect::<Result<_, _>>()?
            }
            Servers::Wordraft(wordraft) => wordraft.peaks()?.into_iter().map(|(_, peak)| peak).collect(),
            Servers::Etcd(etcd) => etcd.peaks()?,
        };
        Ok(peaks.into_iter().max().unwrap_or_default())
    }

    pub fn process(&mut self, member: usize) -> &mut Process {
        match self {
            Servers::Mesh(machines) => machines[member].process(),
            Servers::Wordraft(wordraft) => wordraft.node(member).process(),
            Servers::Etcd(etcd) => etcd.process(member),
        }
    }

    /// The killed member again, with its data.
    pub async fn restart(&mut self, member: usize) {
        match self {
            Servers::Mesh(machines) => machines[member].restart(),
            Servers::Wordraft(wordraft) => wordraft.restart(member).await,
            Servers::Etcd(etcd) => etcd.restart(member),
        }
    }
}
