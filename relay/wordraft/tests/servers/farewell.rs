//! The last frames of a WebSocket. Close frames are answered: browsers and proxies report a failure otherwise.

use crate::kit::{TIMEOUT, TestRelay};
use crate::peer::Peer;
use base::ids::RoomName;
use futures_util::StreamExt as _;
use server::driver::{NodeOptions, RelayAddress, start_node};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::CloseFrame;
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::{WebSocketStream, accept_async};

/// Closes a connection, and sees that the other side answers.
async fn close<S: AsyncRead + AsyncWrite + Unpin>(socket: &mut WebSocketStream<S>) {
    let code = CloseCode::Away;
    socket.close(Some(CloseFrame { code, reason: "".into() })).await.unwrap();
    let answer = async {
        loop {
            match socket.next().await {
                Some(Ok(Message::Close(close))) => return close,
                Some(Ok(_)) => {}
                other => panic!("not answered: {other:?}"),
            }
        }
    };
    assert_eq!(timeout(TIMEOUT, answer).await.expect("an answer").expect("a code").code, code);
}

#[tokio::test]
async fn a_relay_answers_a_close_frame() {
    let relay = TestRelay::start(0).await;
    let (mut member, _) = Peer::enter(&relay, 1).await;
    close(&mut member.socket).await;
    close(&mut Peer::dial(&relay, 2).await.socket).await;
}

#[tokio::test]
async fn a_node_answers_a_relay_that_closes() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let origin = format!("http://{}", listener.local_addr().unwrap());
    let data = tempfile::tempdir().unwrap();
    let node = start_node(NodeOptions {
        relay: RelayAddress {
            origin,
            others: Vec::new(),
            room: RoomName::default(),
            token: None,
            authority: None,
        },
        data: Some(data.path().to_owned()),
        name: None,
        http: None,
        domain: None,
        threads: Some(1),
        record: None,
        voter: true,
        config: crate::kit::config(),
    });
    let node = node.await.unwrap();
    let (stream, _) = listener.accept().await.unwrap();
    close(&mut accept_async(stream).await.unwrap()).await;
    node.shutdown().await;
}
