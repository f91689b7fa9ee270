//! One of several relays with a node each, as `wordraft relay --join` starts it. It runs on loopback, or on a host of a test network.

use crate::cli::wordraft_binary;
use crate::cluster::{Cluster, members};
use crate::http::Http;
use crate::network::Host;
use crate::port::reserve_port;
use crate::process::Process;
use serde_json::Value;
use std::ffi::OsString;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// The secret of the room `lobby`.
pub const SECRET: &str = "three-machines-and-one-cluster";

/// The bearer token for a secret, derived as `docs/http-api.md` says.
pub fn token(secret: &str) -> String {
    data_encoding::HEXLOWER.encode(&blake3::derive_key("wordraft 2026 room token: member", secret.as_bytes()))
}

pub struct Machine {
    pub address: SocketAddr,
    /// The program that it runs from its next start on.
    pub program: PathBuf,
    /// The same for its environment.
    pub variables: Vec<(&'static str, OsString)>,
    process: Option<Process>,
    host: Option<Host>,
    arguments: Vec<String>,
    data: PathBuf,
    /// `None` if the caller owns the folder.
    _folder: Option<TempDir>,
}

impl Machine {
    /// A machine on loopback. It is not started yet.
    pub fn local() -> Machine {
        Machine::new((Ipv4Addr::LOCALHOST, reserve_port()).into(), None)
    }

    /// The same with an existing data folder.
    pub fn local_in(data: &Path) -> Machine {
        Machine { data: data.to_owned(), _folder: None, ..Machine::local() }
    }

    pub fn on(host: Host) -> Machine {
        Machine::new((host.address, 3000).into(), Some(host))
    }

    fn new(address: SocketAddr, host: Option<Host>) -> Machine {
        let folder = folder();
        let data = folder.path().to_owned();
        Machine {
            address,
            program: wordraft_binary(),
            variables: Vec::new(),
            process: None,
            host,
            arguments: Vec::new(),
            data,
            _folder: Some(folder),
        }
    }

    pub fn start(&mut self, arguments: &[&str]) {
        self.arguments = arguments.iter().map(|argument| (*argument).to_owned()).collect();
        self.restart();
    }

    pub fn join(&mut self, link: &str) {
        self.start(&["--join", link]);
    }

    /// Starts it as the first relay, without `--join`.
    pub fn start_alone(&mut self) {
        self.start_first(&[]);
    }

    pub fn start_first(&mut self, arguments: &[&str]) {
        let secret = self.data.join("given-secret");
        std::fs::write(&secret, SECRET).expect("the folder is the test's");
        self.start(&[arguments, &["--nodes", "1", "--secret-file", &secret.to_string_lossy()]].concat());
    }

    /// Starts it as the first relay, with its own certificate authority. Returns its link.
    pub async fn start_with_tls(&mut self) -> String {
        self.start_first(&["--tls", "--json"]);
        self.printed_link().await
    }

    /// The link that it has printed. Requires `--json`.
    pub async fn printed_link(&mut self) -> String {
        let link_in = |line: &str| Some(line.split_once("\"link\":")?.1.split('"').nth(1)?.to_owned());
        self.process().logged("a link", link_in).await
    }

    /// Starts it with the same arguments as before. It must not be running.
    pub fn restart(&mut self) {
        assert!(self.process.as_mut().is_none_or(|process| process.ended().is_some()), "it is running");
        let mut command = self
            .host
            .as_ref()
            .map_or_else(|| Command::new(&self.program), |host| host.command(&self.program));
        let address = self.address.to_string();
        command.args(["relay", "--listen", &address, "--machine", &address, "--data"]).arg(&self.data);
        command.args(&self.arguments).env("NO_COLOR", "1").envs(self.variables.clone());
        self.process = Some(Process::start(&address, command));
    }

    /// Kills it, and deletes its data.
    pub fn lose_disk(&mut self) {
        self.process().kill();
        std::fs::remove_dir_all(&self.data).expect("the folder is the test's");
    }

    pub fn process(&mut self) -> &mut Process {
        self.process.as_mut().expect("it has been started")
    }

    pub fn host(&self) -> &Host {
        self.host.as_ref().expect("it is in a test network")
    }

    pub fn data(&self) -> &Path {
        &self.data
    }

    pub fn link(&self) -> String {
        link([self])
    }

    pub fn room(&self) -> Http {
        Http::with_token(&format!("http://{}/api/v1/rooms/lobby", self.address), &token(SECRET))
    }

    pub fn cluster(&self) -> Cluster {
        Cluster::new(self.room())
    }
}

fn folder() -> TempDir {
    tempfile::tempdir().expect("a directory for a test can be made")
}

/// A link that names all of these machines.
pub fn link<'a>(machines: impl IntoIterator<Item = &'a Machine>) -> String {
    let hosts: Vec<String> = machines.into_iter().map(|machine| machine.address.to_string()).collect();
    format!("http://{}/r/lobby#{SECRET}", hosts.join(","))
}

/// Starts all machines with the same command, and waits until they are a cluster that accepts writes.
pub async fn start_all<const N: usize>(mut machines: [Machine; N]) -> [Machine; N] {
    let link = link(&machines);
    machines.iter_mut().for_each(|machine| if N == 1 { machine.start_alone() } else { machine.join(&link) });
    leader(&machines).await;
    machines[0].cluster().see_final_level().await;
    machines[0].cluster().put("started", "yes").await;
    machines
}

/// Waits until all machines are linked, vote, have caught up and agree on a leader. Returns the leader's index.
pub async fn leader(machines: &[Machine]) -> usize {
    loop {
        let mut views = Vec::new();
        for machine in machines {
            views.push(see_complete(&machine.cluster(), machines.len()).await);
        }
        assert!(
            views.iter().all(|view| view["cluster"] == views[0]["cluster"]),
            "several clusters: {views:?}"
        );
        if views.iter().all(|view| view["leader"] == views[0]["leader"]) {
            return views.iter().position(|view| view["node"] == view["leader"]).expect("a machine leads");
        }
    }
}

/// Members report at intervals, so under steady writes some lag may always be shown. A member has therefore caught up once it has
/// applied an entry that was written after all were online.
async fn see_complete(cluster: &Cluster, machines: usize) -> Value {
    let is_online = |member: &&Value| member["kind"] != "tab" && member["online"] == true;
    let is_linked = |relay: &&Value| relay["state"] == "here" || relay["state"] == "linked";
    let is_complete = |view: &Value| {
        let Value::Array(relays) = &view["relays"] else { return false };
        let quorum = &view["quorum"];
        quorum["healthy"] == true
            && quorum["online"] == quorum["voters"]
            && quorum["machines"] == machines
            && members(view).iter().filter(is_online).count() >= machines
            && relays.iter().filter(is_linked).count() == machines
    };
    let first = cluster.see("a complete cluster", is_complete).await;

    let leader = members(&first).iter().find(|member| member["node"] == first["leader"]);
    let last = leader.and_then(|leader| leader["last"].as_u64()).unwrap_or(u64::MAX);
    let is_current = |member: &&Value| member["lag"] == 0 || member["applied"].as_u64() > Some(last);
    let has_caught_up = |view: &Value| {
        is_complete(view) && members(view).iter().filter(is_online).filter(is_current).count() >= machines
    };
    cluster.see("the end of all lag", has_caught_up).await
}
