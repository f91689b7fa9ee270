//! No client can use up what the others need.

use base::limits;
use std::net::{Ipv4Addr, SocketAddr};
use testkit::cluster::TIMEOUT;
use testkit::machine::{Machine, SECRET, start_all, token};
use testkit::{until, wordraft};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};

const ROOM: &str = "/api/v1/rooms/lobby";

/// Sends a request's head from a loopback address that ends in `client`.
async fn send(to: SocketAddr, client: u8, request: &str, token: &str, headers: &str) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind((Ipv4Addr::new(127, 0, 0, client), 0).into()).unwrap();
    let mut connection = socket.connect(to).await.unwrap();
    let head = format!("{request} HTTP/1.1\r\nhost: {to}\r\nauthorization: Bearer {token}\r\n{headers}\r\n");
    connection.write_all(head.as_bytes()).await.unwrap();
    connection
}

async fn status(connection: &mut TcpStream) -> u16 {
    let mut start = [0; 12];
    tokio::time::timeout(TIMEOUT, connection.read_exact(&mut start)).await.expect("an answer").unwrap();
    String::from_utf8_lossy(&start[9..]).parse().unwrap()
}

async fn metric(machine: &Machine, name: &str) -> u64 {
    let server = testkit::Http::with_token(&format!("http://{}", machine.address), &token(SECRET));
    let text = server.get("metrics").await.unwrap().ok().text();
    text.lines().find_map(|line| line.strip_prefix(&format!("wordraft_{name} "))).unwrap().parse().unwrap()
}

#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "needs Linux or Windows: the address 127.0.0.2")]
async fn watches_and_idle_connections_leave_room_for_others() {
    wordraft_relay::os::allow_open_files();
    let [mut machine] = start_all([Machine::local()]).await;
    let (address, token) = (machine.address, token(SECRET));
    let watch = async |client| {
        send(address, client, &format!("GET {ROOM}/keys/events?prefix=idle"), &token, "").await
    };
    let mut held = Vec::new();
    for number in 0..limits::CONNECTIONS_MAX as usize + 50 {
        let mut connection = watch(2).await;
        assert_eq!(status(&mut connection).await, if number < limits::WATCHES_MAX { 200 } else { 429 });
        held.push(connection);
    }
    assert_eq!(status(&mut send(address, 2, "GET /livez", "", "").await).await, 200);
    machine.cluster().put("key", "value").await;
    assert_eq!(status(&mut watch(3).await).await, 200, "another address gets its share");
    assert!(metric(&machine, "http_watches_refused_total").await > 1000);
    assert!(metric(&machine, "http_connections_evicted_total").await >= 50);
    machine.process().logged("a warning", |line| line.contains("a limit is reached").then_some(())).await;
}

#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "needs Linux or Windows: the address 127.0.0.2")]
async fn unfinished_uploads_of_contributors_do_not_block_a_manager() {
    let [machine] = start_all([Machine::local()]).await;
    let link = wordraft(&["link", "--contribute", "--relay", &machine.link()], b"").await.output();
    let invitation = link.split_whitespace().next().unwrap().split_once('#').unwrap().1;
    let part = async |client, number, token: &str| {
        let request = format!("PUT {ROOM}/uploads/{client}-{number}");
        let headers = "content-range: bytes 0-0/*\r\ncontent-length: 1\r\n";
        let mut connection = send(machine.address, client, &request, token, headers).await;
        connection.write_all(b"a").await.unwrap();
        status(&mut connection).await
    };
    let mut admitted = Vec::new();
    for client in 2..=5 {
        let mut count = 0;
        while part(client, count, invitation).await == 202 {
            count += 1;
        }
        admitted.push(count);
    }
    assert_eq!(admitted, [16, 16, 16, 0]);
    assert_eq!(part(2, 99, &token(SECRET)).await, 202);
    machine.room().post("documents?name=a.txt", "words").await.unwrap().ok();
    assert_eq!(metric(&machine, "http_uploads_refused_total").await, 4);
}

#[tokio::test]
async fn a_file_that_is_announced_as_too_large_is_refused_before_it_is_sent() {
    let [machine] = start_all([Machine::local()]).await;
    for route in ["POST ROOM/documents", "POST ROOM/count", "PUT ROOM/uploads/a", "PUT ROOM/kv/a"] {
        let request = route.replace("ROOM", ROOM);
        let headers = "content-length: 100000000000\r\n";
        assert_eq!(
            status(&mut send(machine.address, 1, &request, &token(SECRET), headers).await).await,
            413,
            "{route}"
        );
    }
}

#[tokio::test]
async fn a_long_poll_without_changes_moves_past_those_of_other_keys() {
    let [machine] = start_all([Machine::local()]).await;
    machine.cluster().put("other", "value").await;
    let poll = async || {
        machine.room().get("keys/changes?prefix=quiet&after=0&wait=1").await.map(|answer| answer.ok().json())
    };
    let now = machine.room().get("kv").await.unwrap().json()["version"].clone();
    assert_eq!(
        until("an answer", TIMEOUT, poll).await,
        serde_json::json!({"changes": [], "version": now, "missed": false})
    );
}

#[tokio::test]
async fn a_contributor_can_send_many_small_texts_at_once() {
    let [machine] = start_all([Machine::local()]).await;
    let link = wordraft(&["link", "--contribute", "--relay", &machine.link()], b"").await.output();
    let room = testkit::Http::with_token(&machine.room().url(""), link.trim().split_once('#').unwrap().1);

    let upload = async |number| room.post("documents", format!("text {number}")).await.unwrap().status;
    assert_eq!(futures_util::future::join_all((0..96).map(upload)).await, [201; 96]);
}
