//! Texts on real disks: servers that are killed while texts come in, disks that are full, and bytes that turn into others.

use base::ids::{Hash, RoomName};
use node::NodeConfig;
use node::api::{Reply, Request};
use reqwest::Method;
use serde_json::Value;
use server::driver::{NodeOptions, RelayAddress, start_node};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use testkit::cluster::{TIMEOUT, members};
use testkit::http::Answer;
use testkit::network::{Network, is_inside, run_inside};
use testkit::os::write_at;
use testkit::{Cluster, TestNode, TestRelay, until};

const NAMES: [&str; 3] = ["Ash", "Birch", "Cedar"];

/// `ROUNDS=100 cargo test -p wordraft --test servers storage::acknowledged_texts -- --nocapture` kills that often.
fn rounds() -> usize {
    std::env::var("ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(3)
}

struct Server {
    process: TestNode,
    cluster: Cluster,
}

impl Server {
    async fn start(relay: &TestRelay, name: &str, more: &[&str]) -> Server {
        let arguments = [&["--http", "127.0.0.1:0"], more].concat();
        let mut process = TestNode::start_with(&relay.link(), name, &arguments);
        let cluster = process.cluster().await;
        Server { process, cluster }
    }

    async fn restart(&mut self) {
        self.process.restart();
        self.cluster = self.process.cluster().await;
    }
}

async fn servers(relay: &TestRelay, more: &[&str]) -> Vec<Server> {
    let mut servers = Vec::new();
    for name in NAMES {
        servers.push(Server::start(relay, name, more).await);
    }
    for server in &servers {
        server.cluster.see_voters(NAMES.len()).await;
    }
    servers
}

/// The same for the same number, and like no other.
fn text(number: usize, bytes: usize) -> Vec<u8> {
    let words = (0..).map(|word: usize| format!("w{number}x{} ", word.wrapping_mul(2_654_435_761) % 999_983));
    let mut text: Vec<u8> = words.take(bytes / 8).flat_map(String::into_bytes).collect();
    text.truncate(bytes);
    text
}

/// Adds a text. Its id, if it was acknowledged; else what was said.
async fn add(cluster: &Cluster, name: &str, text: Vec<u8>) -> Result<String, (u16, Value)> {
    let path = format!("documents?name={name}");
    match cluster.room().post(&path, text).await {
        Ok(answer) if answer.status == 201 => {
            Ok(answer.json()["id"].as_str().expect("an id is a text").to_owned())
        }
        Ok(answer) => Err((answer.status, answer.json())),
        Err(error) => Err((0, Value::from(error.to_string()))),
    }
}

/// Reads a document at this node, in the end: members may still be on their way back.
async fn assert_whole(cluster: &Cluster, id: &str, expected: &[u8]) {
    let path = format!("documents/{id}/content");
    let read = until("a whole document", TIMEOUT, async || {
        let answer = cluster.room().get(&path).await.map_err(|error| error.to_string())?;
        if answer.status == 200 { Ok(answer.body) } else { Err(answer.text()) }
    });
    assert!(read.await == expected, "document {id} is another text");
}

/// A text on its way to a server that is killed at some moment of it, and then another one, and another.
#[tokio::test]
async fn acknowledged_texts_survive_kills_during_uploads() {
    let relay = TestRelay::start(0).await;
    let mut servers = servers(&relay, &[]).await;
    let (mut acknowledged, mut refused) = (BTreeMap::new(), 0);
    for round in 0..rounds() {
        let victim = round % servers.len();
        // Of one to five chunks; the same chunk in several texts is stored once.
        let bytes = 700_000 + round * 524_287 % 4_000_000;
        let uploads: Vec<_> = (0..3)
            .map(|at| {
                let cluster = servers[(victim + at) % NAMES.len()].cluster.clone();
                let (name, text) = (format!("round-{round}-{at}"), text(round * 3 + at, bytes));
                tokio::spawn(async move { (add(&cluster, &name, text.clone()).await, text) })
            })
            .collect();
        // There is nothing to wait for: any moment will do.
        tokio::time::sleep(Duration::from_millis((round as u64 * 37) % 400)).await;
        servers[victim].process.kill();
        for upload in uploads {
            match upload.await.expect("an upload does not panic") {
                (Ok(id), text) => drop(acknowledged.insert(id, text)),
                (Err(_), _) => refused += 1,
            }
        }
        servers[victim].restart().await;
        servers[victim].cluster.see_voters(NAMES.len()).await;
    }
    println!("{} texts acknowledged, {refused} not, {} kills", acknowledged.len(), rounds());
    assert!(!acknowledged.is_empty());
    for (at, (id, text)) in acknowledged.iter().enumerate() {
        assert_whole(&servers[at % NAMES.len()].cluster, id, text).await;
    }
    assert_no_orphan_is_left(&relay, servers).await;
}

/// Nodes that keep what nothing refers to only for a moment find on these disks all that the log names, and no more.
async fn assert_no_orphan_is_left(relay: &TestRelay, mut servers: Vec<Server>) {
    let view = servers[0].cluster.see_voters(NAMES.len()).await;
    let before: Vec<&Value> = members(&view).iter().map(|member| &member["chunks"]).collect();
    let mut nodes = Vec::new();
    for server in &mut servers {
        server.process.stop().await;
        let address = RelayAddress {
            origin: format!("http://127.0.0.1:{}", relay.port()),
            others: Vec::new(),
            room: RoomName::default(),
            token: None,
            authority: None,
        };
        let options = NodeOptions {
            relay: address,
            data: Some(server.process.data().to_owned()),
            name: None,
            http: None,
            domain: None,
            threads: Some(1),
            record: None,
            voter: true,
            config: NodeConfig { orphan_age: base::time::Duration::from_secs(2), ..crate::kit::config() },
        };
        nodes.push(start_node(options).await.expect("a node on the same disk"));
    }
    let found = until("all that is on the disks to be named by the log", TIMEOUT, async || {
        let Ok(Reply::Documents(documents)) = nodes[0].request(Request::ListDocuments).await else {
            return Err("no documents yet".to_owned());
        };
        let named: BTreeSet<Hash> =
            documents.iter().flat_map(|document| &document.blocks).map(|block| block.hash).collect();
        let Ok(Reply::Cluster(view)) = nodes[0].request(Request::Cluster).await else {
            return Err("no view".to_owned());
        };
        let held: Vec<u64> = view.members.iter().map(|member| member.chunks).collect();
        let is_all = held.len() == NAMES.len() && held.iter().all(|chunks| *chunks == named.len() as u64);
        let shown = format!("{} blocks named, {held:?} held", named.len());
        if is_all { Ok(shown) } else { Err(shown) }
    });
    println!("{}, {before:?} before", found.await);
    for node in nodes {
        node.shutdown().await;
    }
}

/// Where these bytes stand in a file.
fn place_of(path: &Path, needle: &[u8]) -> Option<u64> {
    let bytes = std::fs::read(path).expect("a file of the test");
    bytes.windows(needle.len()).position(|window| window == needle).map(|at| at as u64)
}

#[tokio::test]
async fn a_byte_that_turned_into_another_on_a_disk_is_never_given_out_and_is_repaired() {
    let relay = TestRelay::start(0).await;
    let mut servers = servers(&relay, &[]).await;
    let text = text(1, 3_000_000);
    let id = add(&servers[0].cluster, "text", text.clone()).await.expect("room for a text");
    // The last copy may be written after the text is acknowledged.
    let has_text = |member: &Value| member["bytes"].as_u64() >= Some(text.len() as u64);
    servers[0].cluster.see("three copies", |view| members(view).iter().all(has_text)).await;
    for server in &mut servers[1..] {
        server.process.stop().await;
        let path = server.process.data().join("blocks.data");
        let file = std::fs::File::options().write(true).open(&path).expect("the blocks");
        for at in [200_000, 1_700_000] {
            let place = place_of(&path, &text[at..at + 32]).expect("the chunk is in the file");
            write_at(&file, &[text[at] ^ 1], place).expect("a byte is written");
        }
        server.restart().await;
    }
    for server in &servers {
        server.cluster.see_voters(NAMES.len()).await;
        assert_whole(&server.cluster, &id, &text).await;
    }
    servers[0]
        .cluster
        .see("what was damaged, and repaired", |view| {
            let counts = |what: &str| -> Vec<u64> {
                members(view).iter().filter_map(|member| member["store"][what].as_u64()).collect()
            };
            let sums = (counts("damaged").iter().sum::<u64>(), counts("repaired").iter().sum::<u64>());
            sums == (4, 4)
        })
        .await;
    for server in &mut servers[1..] {
        server.process.stop().await;
        let path = server.process.data().join("blocks.data");
        assert!(place_of(&path, &text[200_000..200_032]).is_some(), "whole on the disk again");
        server.restart().await;
    }
}

const DISK_BYTES: u64 = 112 << 20;

#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn full_disks_are_reported_lose_nothing_and_recover() {
    if !is_inside() {
        return run_inside(full_disks_are_reported_lose_nothing_and_recover);
    }
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let _network = Network::new();
        let relay = TestRelay::start(0).await;
        let mut servers = Vec::new();
        for name in NAMES {
            servers.push(start_on_small_disk(&relay, name).await);
        }
        let cluster = servers[0].cluster.clone();
        cluster.see_voters(NAMES.len()).await;
        let first = text(1, 2_000_000);
        let id = add(&cluster, "first", first.clone()).await.expect("there is room");

        for server in &servers {
            let filler = std::fs::File::create(server.process.data().join("filler")).expect("a file");
            let zeros = vec![0; (DISK_BYTES - (80 << 20)) as usize];
            write_at(&filler, &zeros, 0).expect("room for a filler");
        }
        let second = text(2, 20_000_000);
        let (status, said) = add(&cluster, "second", second.clone()).await.expect_err("no room");
        assert_eq!((status, &said["error"]["code"]), (507, &Value::from("storage_full")), "{said}");
        assert!(
            said["error"]["hint"].as_str().is_some_and(|hint| hint.contains("wordraft status")),
            "{said}"
        );
        cluster
            .see("that all are full", |view| members(view).iter().all(|member| member["store"]["room"] == 0))
            .await;
        // The log has room that blocks do not take.
        let put = Answer::of(cluster.room().request(Method::PUT, "kv/key").body("value")).await;
        assert!((200..300).contains(&put.expect("an answer").status));
        assert_whole(&cluster, &id, &first).await;

        for server in &servers {
            std::fs::remove_file(server.process.data().join("filler")).expect("our own file");
        }
        let again = until("a text that is taken again", TIMEOUT, async || {
            add(&cluster, "second", second.clone()).await.map_err(|(_, said)| said.to_string())
        });
        let again = again.await;
        for server in &servers {
            assert_whole(&server.cluster, &again, &second).await;
            assert_whole(&server.cluster, &id, &first).await;
        }

        // Not even the log has room: this one stops, the others go on, and it comes back with what it had.
        let unlucky = servers.last_mut().expect("three servers");
        let filler = unlucky.process.data().join("filler");
        fill(&filler);
        let ended = until("the end of a node that cannot write", TIMEOUT, async || {
            let value = vec![b'x'; 500_000];
            let put = Answer::of(cluster.room().request(Method::PUT, "kv/large").body(value)).await;
            assert!((200..300).contains(&put.expect("an answer").status), "two of three go on");
            unlucky.process.process().ended().ok_or("it still runs")
        });
        assert_eq!(ended.await.code(), Some(1));
        let said = unlucky.process.process().log().join("\n");
        assert!(said.contains("free up space on this disk, then start the node again"), "{said}");

        run_mount(&["-o", "remount,ro"], unlucky.process.data());
        unlucky.process.restart();
        assert!(!unlucky.process.process().end().await.success());
        let said = unlucky.process.process().log().join("\n");
        assert!(said.contains("Read-only") && said.contains("choose another data directory"), "{said}");

        run_mount(&["-o", "remount,rw"], unlucky.process.data());
        std::fs::remove_file(filler).expect("our own file");
        unlucky.restart().await;
        cluster.see_voters(NAMES.len()).await;
        assert_whole(&unlucky.cluster, &again, &second).await;
    });
}

async fn start_on_small_disk(relay: &TestRelay, name: &str) -> Server {
    let disk = tempfile::tempdir_in("/run").expect("a directory for a test can be made");
    mount_disk(disk.path());
    let mut process = TestNode::start_in(disk, &relay.link(), name, &["--http", "127.0.0.1:0"]);
    let cluster = process.cluster().await;
    Server { process, cluster }
}

/// To the last byte.
pub fn fill(path: &Path) {
    let file = std::fs::File::create(path).expect("a file");
    for bytes in [1 << 20, 4096] {
        let zeros = vec![0; bytes];
        while std::io::Write::write_all(&mut &file, &zeros).is_ok() {}
    }
}

pub fn mount_disk(path: &Path) {
    run_mount(&["-t", "tmpfs", "-o", &format!("size={DISK_BYTES}"), "none"], path);
}

fn run_mount(arguments: &[&str], path: &Path) {
    let mounted = Command::new("mount").args(arguments).arg(path).status();
    assert!(mounted.expect("mount (util-linux) starts").success());
}

#[tokio::test]
async fn a_server_respects_its_storage_limit() {
    let relay = TestRelay::start(0).await;
    let servers = servers(&relay, &["--store-max", "6MB"]).await;
    let cluster = &servers[0].cluster;
    let first = text(1, 3_000_000);
    let id = add(cluster, "first", first.clone()).await.expect("there is room");
    let (status, said) = add(cluster, "second", text(2, 9_000_000)).await.expect_err("no room");
    assert_eq!((status, &said["error"]["code"]), (507, &Value::from("storage_full")), "{said}");
    let view = cluster.see_voters(NAMES.len()).await;
    assert!(members(&view).iter().all(|member| member["bytes"].as_u64() <= Some(6_000_000)), "{view}");
    assert_whole(&servers[2].cluster, &id, &first).await;
}
