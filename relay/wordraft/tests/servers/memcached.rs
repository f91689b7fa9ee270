//! Clients of memcached, against the nodes of a relay.

use crate::kit::{TIMEOUT, TestRelay};
use node::api::{Consistency, KeyQuery};
use node::state_machine::Condition;
use server::host::RunningRelay;
use std::net::SocketAddr;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

struct Client(BufReader<TcpStream>);

impl Client {
    async fn connect(address: SocketAddr) -> Client {
        Client(BufReader::new(TcpStream::connect(address).await.unwrap()))
    }

    async fn send(&mut self, bytes: &[u8]) {
        self.0.get_mut().write_all(bytes).await.unwrap();
    }

    async fn line(&mut self) -> String {
        let mut line = String::new();
        tokio::time::timeout(TIMEOUT, self.0.read_line(&mut line)).await.expect("an answer").unwrap();
        line.strip_suffix("\r\n").expect("a whole line").to_owned()
    }

    async fn ask(&mut self, command: &str) -> String {
        self.send(format!("{command}\r\n").as_bytes()).await;
        self.line().await
    }
}

async fn start(nodes: usize) -> (RunningRelay, SocketAddr, TempDir) {
    let loopback = "127.0.0.1:0".parse().ok();
    let TestRelay { relay, directory } =
        TestRelay::start_with(nodes, |options, _| options.memcached = loopback).await;
    let address = relay.memcached.unwrap();
    (relay, address, directory)
}

#[tokio::test(flavor = "multi_thread")]
async fn values_are_kept_with_their_flags_and_versions() {
    let (relay, address, _directory) = start(1).await;
    let mut client = Client::connect(address).await;
    assert_eq!(client.ask("set colour 7 0 3\r\nred").await, "STORED");
    assert_eq!(client.ask("get colour none").await, "VALUE colour 7 3");
    assert_eq!([client.line().await, client.line().await], ["red", "END"]);
    let line = client.ask("gets colour").await;
    let version = line.rsplit(' ').next().unwrap().to_owned();
    assert_eq!([client.line().await, client.line().await], ["red", "END"]);
    assert_eq!(client.ask("append colour 0 0 5\r\ndish!").await, "STORED");
    assert_eq!(client.ask(&format!("cas colour 0 0 1 {version}\r\nx")).await, "EXISTS");
    assert_eq!(client.ask("add colour 0 0 1\r\nx").await, "NOT_STORED");
    assert_eq!(client.ask("incr colour 1").await.split(' ').next(), Some("CLIENT_ERROR"));
    // What is too long, or not as long as it says, is named, and the connection goes on.
    assert_eq!(
        client.ask(&format!("set big 0 0 2000000\r\n{}", "x".repeat(2_000_000))).await,
        "SERVER_ERROR object too large for cache"
    );
    assert_eq!(client.ask("set short 0 0 1\r\nlong").await, "CLIENT_ERROR bad data chunk");
    assert_eq!(client.ask("nonsense").await, "ERROR");
    // Others see the same keys, through the key-value API.
    let node = &relay.nodes[0];
    let view = node.key("mc/colour".parse().unwrap(), Consistency::Linearizable).await.unwrap();
    assert_eq!(view.value.as_deref(), Some(&b"reddish!"[..]));
    node.put_key("other".parse().unwrap(), Condition::Any, "x".into(), None).await.unwrap().unwrap();
    assert_eq!(client.ask("flush_all").await, "OK");
    let left =
        node.keys(KeyQuery { limit: 9, ..KeyQuery::default() }, Consistency::Linearizable).await.unwrap();
    assert_eq!(left.keys.len(), 1);
    client.send(b"quit\r\n").await;
    assert_eq!(client.0.read(&mut [0]).await.unwrap(), 0);
    relay.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn one_line_reads_twenty_thousand_keys() {
    let (relay, address, _directory) = start(1).await;
    let mut client = Client::connect(address).await;
    let name = |number: usize| format!("a-key-with-a-name-of-some-length-{number}");
    let stored = [0, 9_999, 19_999];
    for number in stored {
        assert_eq!(client.ask(&format!("set {} 0 0 1\r\nx", name(number))).await, "STORED");
    }
    let names: Vec<String> = (0..20_000).map(name).collect();
    client.send(format!("get {}\r\n", names.join(" ")).as_bytes()).await;
    for number in stored {
        let value = [client.line().await, client.line().await];
        assert_eq!(value, [format!("VALUE {} 0 1", name(number)), "x".to_owned()]);
    }
    assert_eq!(client.line().await, "END");
    relay.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_outdated_value_is_never_read() {
    let (relay, address, _directory) = start(1).await;
    let mut client = Client::connect(address).await;
    let large = "x".repeat(2_000_000);
    for (command, is_left) in [("set", false), ("replace", true), ("append", true)] {
        assert_eq!(client.ask("set colour 0 0 3\r\nred").await, "STORED");
        let refused = client.ask(&format!("{command} colour 0 0 {}\r\n{large}", large.len())).await;
        assert_eq!(refused, "SERVER_ERROR object too large for cache");
        let read = client.ask("get colour").await;
        assert_eq!(read != "END", is_left, "after {command}: {read}");
        if is_left {
            assert_eq!([client.line().await, client.line().await], ["red", "END"]);
        }
    }
    relay.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn many_clients_count_together_and_none_is_lost() {
    let (relay, address, _directory) = start(3).await;
    Client::connect(address).await.ask("set n 0 0 1\r\n0").await;
    let clients = (0..8).map(|_| async move {
        let mut client = Client::connect(address).await;
        // All at once: answers come in order.
        client.send(&b"incr n 1\r\n".repeat(25)).await;
        let mut last = 0;
        for _ in 0..25 {
            let number: u64 = client.line().await.parse().unwrap();
            assert!(number > last);
            last = number;
        }
    });
    futures_util::future::join_all(clients).await;
    assert_eq!(Client::connect(address).await.ask("incr n 0").await, "200");
    relay.shutdown().await;
}
