//! Three members of etcd, with the default settings.

use crate::client::Client;
use crate::client::grpc::Grpc;
use crate::servers::MEMBERS;
use crate::wordraft::peak_bytes;
use anyhow::{Context as _, ensure};
use std::net::Ipv4Addr;
use std::process::Command;
use tempfile::TempDir;
use testkit::cluster::TIMEOUT;
use testkit::network::Host;
use testkit::{Process, until};

pub struct Etcd {
    members: Vec<Member>,
    cluster: String,
}

struct Member {
    process: Process,
    name: String,
    /// For clients, and for the other members.
    addresses: [String; 2],
    data: TempDir,
    host: Option<Host>,
}

impl Etcd {
    /// On loopback, or on hosts of a test network.
    pub fn start(hosts: [Option<Host>; MEMBERS]) -> Etcd {
        let addresses = hosts.each_ref().map(|host| {
            let ip = host.as_ref().map_or(Ipv4Addr::LOCALHOST, |host| host.address);
            // Members have to know each other's addresses before any of them listens.
            [(); 2].map(|()| format!("{ip}:{}", testkit::reserve_port()))
        });
        let names = ["e0", "e1", "e2"];
        let cluster: Vec<String> = (names.iter().zip(&addresses))
            .map(|(name, [_, peers])| format!("{name}=http://{peers}"))
            .collect();
        let cluster = cluster.join(",");
        let start = |((name, addresses), host): ((&str, [String; 2]), Option<Host>)| {
            let data = tempfile::tempdir().expect("a directory for a benchmark can be made");
            let process = launch(host.as_ref(), name, &addresses, &data, &cluster);
            Member { process, name: name.to_owned(), addresses, data, host }
        };
        Etcd { members: names.into_iter().zip(addresses).zip(hosts).map(start).collect(), cluster }
    }

    pub fn client(&self, member: usize) -> Client {
        Client::etcd(&self.members[member].addresses[0])
    }

    pub async fn leader(&self) -> usize {
        let mut asked: Vec<Grpc> =
            self.members.iter().map(|member| Grpc::new(&member.addresses[0])).collect();
        until("three members that agree", TIMEOUT, async || {
            let mut statuses = Vec::new();
            for member in &mut asked {
                statuses.push(member.status().await?);
            }
            let same = |one: &[u64]| one.iter().all(|value| *value == one[0]);
            ensure!(same(&statuses.iter().map(|status| status.leader).collect::<Vec<_>>()), "{statuses:?}");
            ensure!(same(&statuses.iter().map(|status| status.applied).collect::<Vec<_>>()), "{statuses:?}");
            statuses.iter().position(|status| status.is_leader()).context("no leader")
        })
        .await
    }

    pub async fn term(&self) -> anyhow::Result<u64> {
        Ok(Grpc::new(&self.members[0].addresses[0]).status().await?.term)
    }

    pub fn peaks(&self) -> anyhow::Result<Vec<u64>> {
        self.members.iter().map(|member| peak_bytes(&member.process)).collect()
    }

    pub fn process(&mut self, member: usize) -> &mut Process {
        &mut self.members[member].process
    }

    pub fn restart(&mut self, member: usize) {
        let member = &mut self.members[member];
        member.process =
            launch(member.host.as_ref(), &member.name, &member.addresses, &member.data, &self.cluster);
    }
}

fn launch(
    host: Option<&Host>,
    name: &str,
    [clients, peers]: &[String; 2],
    data: &TempDir,
    cluster: &str,
) -> Process {
    let [clients, peers] = [clients, peers].map(|address| format!("http://{address}"));
    let mut command = host.map_or_else(|| Command::new("etcd"), |host| host.command("etcd"));
    command.args(["--name", name, "--initial-cluster", cluster, "--data-dir"]).arg(data.path());
    command.args(["--listen-client-urls", &clients, "--advertise-client-urls", &clients]);
    command.args(["--listen-peer-urls", &peers, "--initial-advertise-peer-urls", &peers]);
    Process::start(name, command)
}
