//! Three servers of either kind, as both benchmarks treat them.

use crate::client::Client;
use crate::etcd::Etcd;
use crate::wordraft::{Layout, MEMCACHED, Wordraft};

pub const MEMBERS: usize = 3;

pub enum Servers {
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

    pub async fn etcd() -> Servers {
        Servers::Etcd(Etcd::start().await)
    }

    pub fn name(&self) -> &'static str {
        match self {
            Servers::Wordraft(wordraft) => wordraft.name(),
            Servers::Etcd(_) => "etcd",
        }
    }

    /// A client with a connection of its own to one member.
    pub fn client(&self, member: usize) -> Client {
        match self {
            Servers::Wordraft(wordraft) => wordraft.client(member),
            Servers::Etcd(etcd) => etcd.client(member),
        }
    }

    /// Waits until all members are online, have caught up and agree on a leader. Returns the leader.
    pub async fn leader(&self) -> usize {
        match self {
            Servers::Wordraft(wordraft) => wordraft.leader().await,
            Servers::Etcd(etcd) => etcd.leader().await,
        }
    }

    pub async fn term(&self) -> anyhow::Result<u64> {
        match self {
            Servers::Wordraft(wordraft) => wordraft.term().await,
            Servers::Etcd(etcd) => etcd.term().await,
        }
    }

    /// The peak memory of the largest process, in bytes.
    pub fn peak(&mut self) -> anyhow::Result<u64> {
        let peaks: Vec<u64> = match self {
            Servers::Wordraft(wordraft) => wordraft.peaks()?.into_iter().map(|(_, peak)| peak).collect(),
            Servers::Etcd(etcd) => etcd.peaks()?,
        };
        Ok(peaks.into_iter().max().unwrap_or_default())
    }

    /// kill -9.
    pub fn kill(&mut self, member: usize) {
        match self {
            Servers::Wordraft(wordraft) => wordraft.kill(member),
            Servers::Etcd(etcd) => etcd.kill(member),
        }
    }

    /// The killed member again, with its data.
    pub async fn restart(&mut self, member: usize) {
        match self {
            Servers::Wordraft(wordraft) => wordraft.restart(member).await,
            Servers::Etcd(etcd) => etcd.restart(member),
        }
    }
}
