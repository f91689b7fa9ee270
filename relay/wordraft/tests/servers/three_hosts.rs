//! Five servers on three hosts, of which the relay's has three: whichever host is lost, the others go on.

use node::wire::identity::RoomToken;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;
use testkit::cli::wordraft_binary;
use testkit::network::{CENTRE, Host, Network, is_inside, run_inside};
use testkit::node::http_in;
use testkit::{Cluster, Http, Process};

const SECRET: &str = "open sesame";

struct Server {
    host: Host,
    name: &'static str,
    link: String,
    data: TempDir,
    process: Process,
}

impl Server {
    fn start(host: Host, name: &'static str, link: &str) -> Server {
        let data = tempfile::tempdir().expect("a directory for a test can be made");
        let process = launch_node(&host, name, link, data.path());
        Server { host, name, link: link.to_owned(), data, process }
    }

    fn restart(&mut self) {
        self.process = launch_node(&self.host, self.name, &self.link, self.data.path());
    }

    async fn cluster(&mut self) -> Cluster {
        let address = self.process.logged("an address", http_in).await;
        let room = format!("http://{address}/api/v1/rooms/lobby");
        Cluster::new(Http::with_token(&room, &RoomToken::member(SECRET).to_text()))
    }

    /// Waits until the votes are spread over all three hosts, as this one sees it.
    async fn see_spread(&mut self) {
        let cluster = self.cluster().await;
        let view = cluster
            .see("three machines of which one may be lost", |view| {
                view["quorum"]["machines"] == 3 && view["quorum"]["machines_can_lose"] == 1
            })
            .await;
        assert_eq!(view["quorum"]["voters"], 3, "one on each: {view}");
    }

    async fn put(&mut self, key: &str) {
        let cluster = self.cluster().await;
        cluster.room().put(&format!("kv/{key}"), "value").await.expect("the server answers").ok();
    }
}

fn launch_node(host: &Host, name: &str, link: &str, data: &Path) -> Process {
    let mut command = host.command(wordraft_binary());
    let http = format!("{}:0", host.address);
    command.args([
        "node",
        "--voter",
        "--relay",
        link,
        "--name",
        name,
        "--machine",
        name,
        "--http",
        &http,
        "--data",
    ]);
    command.arg(data).env("NO_COLOR", "1");
    Process::start(name, command)
}

fn launch_relay(address: Ipv4Addr, port: u16, nodes: usize, folder: &Path) -> Process {
    let secret = folder.join("secret");
    std::fs::write(&secret, SECRET).expect("a test writes to its own folder");
    let mut command = Command::new(wordraft_binary());
    command.args(["relay", "--machine", "relay", "--nodes", &nodes.to_string()]);
    command.args(["--listen", &format!("{address}:{port}"), "--secret-file"]).arg(secret);
    command.arg("--data").arg(folder.join("data")).env("NO_COLOR", "1");
    Process::start("relay", command)
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn any_of_three_hosts_may_be_lost() {
    if !is_inside() {
        return run_inside(any_of_three_hosts_may_be_lost);
    }
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let network = Network::new();
        let [first, second] =
            [(); 2].map(|()| tempfile::tempdir().expect("a directory for a test can be made"));
        let mut relay = launch_relay(CENTRE, 0, 3, first.path());
        let port_in =
            |line: &str| line.strip_prefix("open ")?.split_once("/r/")?.0.rsplit_once(':')?.1.parse().ok();
        let port: u16 = relay.logged("a link", port_in).await;
        let link = format!("http://{CENTRE}:{port}/r/lobby#{SECRET}");
        let mut ash = Server::start(network.host(2), "ash", &link);
        let mut birch = Server::start(network.host(3), "birch", &link);
        ash.see_spread().await;

        birch.process.kill();
        ash.put("without-birch").await;
        birch.restart();
        birch.see_spread().await;

        ash.process.kill();
        birch.put("without-ash").await;
        ash.restart();
        ash.see_spread().await;

        // With the relay's host go three of five servers. Another relay takes its address.
        relay.kill();
        let _relay = launch_relay(CENTRE, port, 0, second.path());
        ash.put("without-the-relays-host").await;
    });
}
