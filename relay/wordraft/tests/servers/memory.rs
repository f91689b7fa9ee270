//! A relay with little memory, and thousands of clients that announce much and send little.

use std::fs;
use std::net::SocketAddr;
use testkit::TestRelay;
use testkit::cli::wordraft_binary;
use testkit::cluster::TIMEOUT;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};

const CONNECTIONS: usize = 4000;
const VALUE_BYTES: usize = 1_000_000;
const ADDRESS_SPACE: usize = 1_500_000_000;

/// All from one address, which is not that of other clients.
async fn begin(address: SocketAddr, request: &[u8], bytes: usize) -> Vec<TcpStream> {
    let mut connections = Vec::new();
    for _ in 0..CONNECTIONS {
        let socket = TcpSocket::new_v4().expect("a socket");
        socket.bind(SocketAddr::from(([127, 0, 0, 2], 0))).expect("an address of this machine");
        let mut connection = socket.connect(address).await.expect("a connection");
        connection.write_all(request).await.expect("the relay reads");
        connection.write_all(&vec![b'x'; bytes]).await.expect("the relay reads");
        connections.push(connection);
    }
    connections
}

/// A value of a megabyte on each port.
async fn write(relay: &TestRelay, memcached: SocketAddr) {
    let value = vec![b'v'; VALUE_BYTES];
    let answer = relay.room().put("kv/mine", value.clone()).await.expect("an answer");
    assert!(matches!(answer.status, 200 | 201), "{} {}", answer.status, answer.text());
    let mut client = TcpStream::connect(memcached).await.expect("a connection");
    client.write_all(format!("set mine 0 0 {VALUE_BYTES}\r\n").as_bytes()).await.expect("the relay reads");
    client.write_all(&value).await.expect("the relay reads");
    client.write_all(b"\r\n").await.expect("the relay reads");
    let mut answer = [0; 8];
    let read = tokio::time::timeout(TIMEOUT, client.read_exact(&mut answer)).await;
    read.expect("an answer in time").expect("an answer");
    assert_eq!(&answer, b"STORED\r\n");
}

#[tokio::test]
#[ignore = "needs prlimit: cargo xtask test operations"]
async fn thousands_of_unfinished_requests_leave_memory_for_others() {
    wordraft_relay::os::allow_open_files();
    let folder = tempfile::tempdir().expect("a directory for a test can be made");
    let program = folder.path().join("wordraft");
    let script =
        format!("#!/bin/sh\nexec prlimit --as={ADDRESS_SPACE} '{}' \"$@\"\n", wordraft_binary().display());
    fs::write(&program, script).expect("a script can be written");
    testkit::os::set_mode(&program, 0o700);
    let data = tempfile::tempdir().expect("a directory for a test can be made");
    let mut relay = TestRelay::start_in(data, &program, 1, &["--memcached", "127.0.0.1:0"]).await;
    let address = |line: &str| line.split_once("memcached=")?.1.split_whitespace().next()?.parse().ok();
    let memcached: SocketAddr = relay.process().logged("the port of memcached", address).await;
    let http = SocketAddr::from(([127, 0, 0, 1], relay.port()));

    let set = format!("set theirs 0 0 {VALUE_BYTES}\r\n");
    let put = format!(
        "PUT /api/v1/rooms/lobby/kv/theirs HTTP/1.1\r\nhost: localhost\r\ncontent-length: {VALUE_BYTES}\r\n\r\n"
    );
    // A frame with the mask and the length of the value.
    let socket = "GET /ws/lobby HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket\r\n\
                  sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
    let frame = [&[0x82, 0xff][..], &(VALUE_BYTES as u64).to_be_bytes(), &[1, 2, 3, 4]].concat();
    let socket = [socket.as_bytes(), &frame].concat();
    // Some send more than each may have without asking for a share of the memory.
    let kinds = [
        (memcached, set.as_bytes(), 100),
        (memcached, set.as_bytes(), 20_000),
        (http, put.as_bytes(), 100),
        (http, put.as_bytes(), 20_000),
        (http, &socket, 100),
    ];
    for (address, request, bytes) in kinds {
        let unfinished = begin(address, request, bytes).await;
        write(&relay, memcached).await;
        drop(unfinished);
    }
    assert!(relay.process().ended().is_none());
}
