//! Relays that are found by multicast, between hosts in a network of the test's own.

use serde_json::Value;
use std::process::Output;
use tempfile::TempDir;
use testkit::network::{Host, is_inside, run_inside};
use testkit::wait::TIMEOUT;
use testkit::{Network, Process, cli, until};

const SECRET: &str = "open sesame";

/// What all hosts have: a file with the secret, and room for data.
struct Disk(TempDir);

impl Disk {
    fn new() -> Disk {
        let disk = Disk(tempfile::tempdir().unwrap());
        std::fs::write(disk.path("secret"), SECRET).unwrap();
        disk
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).to_str().expect("a path of ASCII").to_owned()
    }

    fn command(&self, host: &Host, arguments: &[&str]) -> std::process::Command {
        let mut command = host.command(cli::wordraft_binary());
        command.args(arguments).env("NO_COLOR", "1").env_remove("WORDRAFT_RELAY");
        command
    }

    /// A relay with a node, announced.
    async fn relay(&self, host: &Host, name: &str, more: &[&str]) -> Process {
        let (data, secret) = (self.path(name), self.path("secret"));
        let arguments = ["relay", "--mdns", "--nodes", "1", "--data", &data, "--secret-file", &secret];
        let mut relay = Process::start(name, self.command(host, &[&arguments, more].concat()));
        relay.logged("an announcement", |line| line.contains("announced").then_some(())).await;
        relay
    }

    fn node(&self, host: &Host, name: &str) -> Process {
        let (data, secret) = (self.path(name), self.path("secret"));
        let arguments =
            ["node", "--voter", "--mdns", "--name", name, "--data", &data, "--secret-file", &secret];
        Process::start(name, self.command(host, &arguments))
    }

    /// What a command that looks for a relay ends with, and says.
    fn ask(&self, host: &Host, arguments: &[&str]) -> (Option<i32>, String) {
        let output = self.command(host, &[arguments, &["--mdns"]].concat()).output().unwrap();
        let Output { status, stdout, stderr } = output;
        (status.code(), String::from_utf8([stdout, stderr].concat()).unwrap())
    }

    /// Waits until the relay that is found from here has a cluster of so many voters.
    async fn see_voters(&self, host: &Host, voters: u64) {
        until(&format!("{voters} voters"), TIMEOUT, async || {
            let secret = self.path("secret");
            let command = ["status", "--json", "--mdns", "--secret-file", &secret];
            let output = self.command(host, &command).output().unwrap();
            let view: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
            let quorum = &view["quorum"];
            let seen = quorum["voters"] == voters && quorum["healthy"] == true;
            if seen { Ok(()) } else { Err(format!("{quorum} {}", String::from_utf8_lossy(&output.stderr))) }
        })
        .await;
    }
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn nodes_find_the_only_relay_and_find_it_again() {
    if !is_inside() {
        return run_inside(nodes_find_the_only_relay_and_find_it_again);
    }
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let (network, disk) = (Network::new(), Disk::new());
        let [one, two, three] = [2, 3, 4].map(|number| network.host(number));
        let (code, said) = disk.ask(&two, &["node"]);
        assert_eq!(code, Some(3), "{said}");
        assert!(said.contains("no relay was found") && said.contains("5353"), "{said}");

        let listen = ["--listen", "0.0.0.0:3000"];
        let mut relay = disk.relay(&one, "relay", &listen).await;
        let (code, said) = disk.ask(&two, &["node"]);
        assert_eq!(code, Some(4), "{said}");
        assert!(said.contains("--secret-file") && said.contains("http://10.77.0.2:3000/r/lobby#"), "{said}");

        let _nodes = [disk.node(&two, "two"), disk.node(&three, "three")];
        disk.see_voters(&three, 3).await;

        assert!(relay.terminate().await.success());
        let (code, said) = disk.ask(&two, &["status"]);
        assert_eq!(code, Some(3), "{said}");
        let _relay = disk.relay(&one, "relay", &listen).await;
        disk.see_voters(&two, 3).await;
    });
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn nodes_use_the_tls_of_the_relay_that_they_find() {
    if !is_inside() {
        return run_inside(nodes_use_the_tls_of_the_relay_that_they_find);
    }
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let (network, disk) = (Network::new(), Disk::new());
        let [one, two] = [2, 3].map(|number| network.host(number));
        let _relay = disk.relay(&one, "relay", &["--listen", "0.0.0.0:3000", "--tls"]).await;
        let (_, said) = disk.ask(&two, &["status"]);
        assert!(said.contains("https://10.77.0.2:3000/r/lobby#SECRET&ca="), "{said}");
        let mut node = disk.node(&two, "two");
        let secure = |line: &str| line.contains("relay=https://").then_some(());
        node.logged("an address with TLS", secure).await;
        node.logged("a connection", |line| line.contains("connected to the relay").then_some(())).await;
    });
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn relays_of_one_cluster_count_as_one_choice() {
    if !is_inside() {
        return run_inside(relays_of_one_cluster_count_as_one_choice);
    }
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let (network, disk) = (Network::new(), Disk::new());
        let [one, two, three] = [2, 3, 4].map(|number| network.host(number));
        let join = ["--listen", "0.0.0.0:3000", "--join", "http://10.77.0.2:3000,10.77.0.3:3000/r/lobby"];
        let (mut first, _second) =
            (disk.relay(&one, "one", &join).await, disk.relay(&two, "two", &join).await);
        disk.see_voters(&three, 1).await;
        let _node = disk.node(&three, "three");
        disk.see_voters(&three, 3).await;
        // One of two relays serves only a cluster that has stored something.
        let (code, said) = disk.ask(&three, &["kv", "put", "a", "b", "--secret-file", &disk.path("secret")]);
        assert_eq!(code, Some(0), "{said}");
        first.kill();
        disk.see_voters(&three, 3).await;
    });
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn of_several_relays_one_is_chosen() {
    if !is_inside() {
        return run_inside(of_several_relays_one_is_chosen);
    }
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let (network, disk) = (Network::new(), Disk::new());
        let [one, two, three] = [2, 3, 4].map(|number| network.host(number));
        network.cable(&one, &three);
        let _lobby = disk.relay(&one, "lobby", &["--listen", "0.0.0.0:3000"]).await;
        let _attic = disk.relay(&two, "attic", &["--listen", "[::]:4000", "--room", "attic"]).await;

        let (code, said) = disk.ask(&three, &["node"]);
        assert_eq!(code, Some(2), "{said}");
        for part in
            [":3000/r/lobby ", "http://10.77.0.3:4000/r/attic ", "needs the secret", "--relay", "--room"]
        {
            assert!(said.contains(part), "{part}: {said}");
        }
        assert!(!said.contains(SECRET), "{said}");
        let secret = disk.path("secret");
        let of_room = |room| {
            disk.ask(&three, &["status", "--log-level", "debug", "--room", room, "--secret-file", &secret])
        };
        assert!(of_room("attic").1.contains("10.77.0.3:4000"), "{:?}", of_room("attic"));
        assert_eq!(of_room("cellar").0, Some(5), "{:?}", of_room("cellar"));

        // Over the second cable alone, and over IPv6 alone.
        let down = ["link", "set", "eth0", "down"];
        assert!(three.command("ip").args(down).status().unwrap().success());
        let (_, said) = disk.ask(&three, &["status"]);
        assert!(said.contains("http://10.78.0.2:3000/r/lobby#"), "{said}");
        let no_ipv4 = ["-4", "address", "flush", "dev", "eth0"];
        assert!(one.command("ip").args(no_ipv4).status().unwrap().success());
        let (_, said) = disk.ask(&one, &["status", "--room", "attic"]);
        assert!(said.contains("http://[fd77::3]:4000/r/attic#"), "{said}");
    });
}
