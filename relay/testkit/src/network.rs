//! An isolated test network: hosts in network namespaces, and links that lose packets.
//!
//! It runs in a user namespace, so it needs no privileges and affects nothing outside. Only a single-threaded process
//! can enter one, so [`run_inside`] re-executes the test there. The kernel cleans up when it exits.

use std::any::type_name;
use std::ffi::OsStr;
use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::process::{Command, Stdio};

const INSIDE: &str = "WORDRAFT_TEST_INSIDE_ITS_NETWORK";

/// The address of the test itself and its ordinary child processes.
pub const CENTRE: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 1);

/// Whether this process is the one that [`run_inside`] started.
pub fn is_inside() -> bool {
    std::env::var_os(INSIDE).is_some()
}

/// Runs this test again, in a network of its own, and fails if it fails.
pub fn run_inside<Test: Fn()>(_: Test) {
    // The runner knows it by its path without the crate.
    let (_, test) = type_name::<Test>().split_once("::").expect("a test lies in a crate");
    let options = ["--exact", test, "--include-ignored", "--nocapture", "--test-threads=1"];
    let status = this_program_inside().args(options).status().expect("unshare (util-linux) starts");
    assert!(status.success(), "{test} inside its own network: {status}");
}

/// A command that runs this program in a separate network.
pub fn this_program_inside() -> Command {
    let mut command = Command::new("unshare");
    command
        .args(["--user", "--map-root-user", "--net", "--mount", "--pid", "--fork", "--kill-child"])
        .arg("--mount-proc")
        .arg(std::env::current_exe().expect("a running program has a path"))
        .env(INSIDE, "yes");
    command
}

/// The one network of this process.
pub struct Network(());

/// A host with its own network namespace.
#[derive(Clone)]
pub struct Host {
    pub address: Ipv4Addr,
    namespace: PathBuf,
}

/// Packets that are lost on their way between a host and a port of the centre.
#[derive(Clone, Copy, Debug)]
pub struct Loss {
    pub host: Ipv4Addr,
    pub way: Way,
    /// 100 cuts the link.
    pub percent: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    ToCentre,
    FromCentre,
}

impl Network {
    /// Sets up a bridge for hosts to be connected to.
    pub fn new() -> Network {
        assert!(is_inside(), "a network is made inside of run_inside only");
        // Where `ip netns` keeps its names; the mount is this test's own.
        run("mount", ["-t", "tmpfs", "none", "/run"]);
        run("ip", ["link", "set", "lo", "up"]);
        run("ip", ["link", "add", "centre", "type", "bridge"]);
        run("ip", ["address", "add", &format!("{CENTRE}/24"), "dev", "centre"]);
        run("ip", ["link", "set", "centre", "up"]);
        feed_nft(
            Command::new("nft"),
            "add table inet faults\n\
             add chain inet faults to_centre { type filter hook input priority 0; }\n\
             add chain inet faults from_centre { type filter hook output priority 0; }\n",
        );
        Network(())
    }

    /// Number 1 is the centre; others up to 254 may be taken once each.
    pub fn host(&self, number: u8) -> Host {
        assert!((2..255).contains(&number));
        let (name, link) = (format!("host{number}"), format!("link{number}"));
        let address = Ipv4Addr::new(10, 77, 0, number);
        run("ip", ["netns", "add", &name]);
        run("ip", ["link", "add", &link, "type", "veth", "peer", "name", "eth0", "netns", &name]);
        run("ip", ["link", "set", &link, "master", "centre", "up"]);
        let host = Host { address, namespace: PathBuf::from(format!("/run/netns/{name}")) };
        for arguments in [
            ["link", "set", "lo", "up"].as_slice(),
            &["address", "add", &format!("{address}/24"), "dev", "eth0"],
            &["address", "add", &format!("fd77::{number}/64"), "dev", "eth0", "nodad"],
            &["link", "set", "eth0", "up"],
        ] {
            succeed(host.command("ip").args(arguments));
        }
        host
    }

    /// Adds a direct link between two hosts: `eth1` on both, with addresses 10.78.0.NUMBER.
    pub fn cable(&self, one: &Host, other: &Host) {
        let ends = [one, other].map(|host| host.namespace.display().to_string());
        let names = ends.each_ref().map(|path| path.trim_start_matches("/run/netns/"));
        run(
            "ip",
            [
                "-n", names[0], "link", "add", "eth1", "type", "veth", "peer", "name", "eth1", "netns",
                names[1],
            ],
        );
        for host in [one, other] {
            let address = format!("10.78.0.{}/24", host.address.octets()[3]);
            succeed(host.command("ip").args(["address", "add", &address, "dev", "eth1"]));
            succeed(host.command("ip").args(["link", "set", "eth1", "up"]));
        }
    }

    /// Replaces the loss rules, for traffic of this port of the centre.
    pub fn lose(&self, port: u16, losses: &[Loss]) {
        let mut rules = "flush chain inet faults to_centre\nflush chain inet faults from_centre\n".to_owned();
        for Loss { host, way, percent } in losses {
            let (chain, address, side) = match way {
                Way::ToCentre => ("to_centre", "saddr", "dport"),
                Way::FromCentre => ("from_centre", "daddr", "sport"),
            };
            let chance =
                if *percent < 100 { format!("numgen random mod 100 < {percent}") } else { String::new() };
            let packets = format!("ip {address} {host} tcp {side} {port}");
            let _ = writeln!(rules, "add rule inet faults {chain} {packets} {chance} drop");
        }
        feed_nft(Command::new("nft"), &rules);
    }
}

impl Default for Network {
    fn default() -> Network {
        Network::new()
    }
}

impl Host {
    /// A command that runs on this host.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new("nsenter");
        command.arg(format!("--net={}", self.namespace.display())).arg("--").arg(program);
        command
    }

    /// Limits what this host sends, to a rate such as `40mbit`.
    pub fn limit(&self, rate: &str) {
        let queue = ["qdisc", "replace", "dev", "eth0", "root", "tbf", "burst", "64kb", "latency", "20ms"];
        succeed(self.command("tc").args(queue).args(["rate", rate]));
    }

    /// Drops all packets to and from these addresses, and no others. Neither side is notified, as when a cable is cut.
    pub fn cut_from(&self, others: &[Ipv4Addr]) {
        let mut rules = "flush ruleset\nadd table inet faults\n".to_owned();
        for (hook, side) in [("input", "saddr"), ("postrouting", "daddr")] {
            let _ = writeln!(rules, "add chain inet faults {hook} {{ type filter hook {hook} priority 0; }}");
            for other in others {
                let _ = writeln!(rules, "add rule inet faults {hook} ip {side} {other} drop");
            }
        }
        feed_nft(self.command("nft"), &rules);
    }
}

fn run<const N: usize>(program: &str, arguments: [&str; N]) {
    succeed(Command::new(program).args(arguments));
}

fn succeed(command: &mut Command) {
    let output = command.stdin(Stdio::null()).output();
    let output = output.unwrap_or_else(|error| panic!("cannot start {command:?}: {error}"));
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
}

fn feed_nft(mut nft: Command, rules: &str) {
    let file = tempfile::NamedTempFile::new_in("/run").expect("a file for rules");
    std::fs::write(file.path(), rules).expect("rules are written");
    succeed(nft.arg("-f").arg(file.path()));
}
