//! `TcpTransport` on its own.

use crate::kit::{finishes, id, pause, transport};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use wordraft_raft_driver::raft::{Entry, Index, Message, Payload, Position, Term};
use wordraft_raft_driver::{AddressBook, Losses, TcpTransport, Transport};

const SMALL: Message = Message::TimeoutNow { term: Term::new(1) };

/// Sends `SMALL` to member 2 repeatedly, as Raft would, until `done` completes.
async fn keep_sending<T>(sender: &mut TcpTransport, done: impl Future<Output = T>) -> T {
    let mut done = std::pin::pin!(done);
    loop {
        tokio::select! {
            result = &mut done => return result,
            () = pause() => sender.send(id(2), SMALL),
        }
    }
}

#[tokio::test]
async fn a_closed_connection_is_reopened() {
    finishes(async {
        let addresses = AddressBook::default();
        let mut sender = transport(1, &addresses).await;
        let losses = Losses::default();
        sender.report_losses_to(losses.clone());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        addresses.insert(id(2), listener.local_addr().unwrap());
        drop(keep_sending(&mut sender, listener.accept()).await.unwrap());
        let mut receiver = TcpTransport::new(id(2), listener, addresses);
        assert_eq!(keep_sending(&mut sender, receiver.receive()).await.unwrap(), (id(1), SMALL));
        assert_eq!(losses.next().await, id(2));
    })
    .await;
}

#[tokio::test]
async fn a_full_queue_drops_messages_and_recovers() {
    finishes(async {
        let addresses = AddressBook::default();
        let (mut sender, mut receiver) = (transport(1, &addresses).await, transport(2, &addresses).await);
        let (term, index) = (Term::new(1), Index::new(1));
        let entries = vec![Entry { term, index, payload: Payload::Command(vec![0; 3 << 20].into()) }].into();
        let large = Message::Append { term, previous: Position::ZERO, entries, commit: index };
        let losses = Losses::default();
        sender.report_losses_to(losses.clone());
        // The runtime has one thread, so nothing leaves the queue during this loop. Five messages fit into 16 MiB.
        (0..8).for_each(|_| sender.send(id(2), large.clone()));
        for _ in 0..5 {
            assert!(receiver.receive().await.unwrap().1 == large);
        }
        assert_eq!(losses.next().await, id(2));
        sender.send(id(2), SMALL);
        assert!(receiver.receive().await.unwrap().1 == SMALL);
        sender.send(id(2), large.clone());
        assert!(receiver.receive().await.unwrap().1 == large);
    })
    .await;
}

#[tokio::test]
async fn invalid_connections_are_closed() {
    finishes(async {
        let addresses = AddressBook::default();
        let (mut sender, mut receiver) = (transport(1, &addresses).await, transport(2, &addresses).await);
        let valid = [0, 0, 0, 2, 10, 1];
        let connection =
            |magic: &[u8], from, to, frame: &[u8]| [magic, &[from; 10], &[to; 10], frame].concat();
        let connect = async |bytes: &[u8]| {
            let mut stream = TcpStream::connect(addresses.get(id(2)).unwrap()).await.unwrap();
            stream.write_all(bytes).await.unwrap();
            stream
        };
        for (case, bytes) in [
            ("another version", connection(b"wraft/2\n", 1, 2, &valid)),
            ("an unknown sender", connection(b"wraft/1\n", 9, 2, &valid)),
            ("another recipient", connection(b"wraft/1\n", 1, 3, &valid)),
            ("an oversized frame", connection(b"wraft/1\n", 1, 2, &[0, 0x80, 0, 1])),
            ("an unknown message", connection(b"wraft/1\n", 1, 2, &[0, 0, 0, 1, 99])),
        ] {
            let mut stream = connect(&bytes).await;
            tokio::select! {
                received = receiver.receive() => panic!("{case}: received {received:?}"),
                read = stream.read_u8() => assert!(read.is_err(), "{case}"),
            }
        }
        let mut stream = connect(&connection(b"wraft/1\n", 1, 2, &valid)).await;
        assert_eq!(receiver.receive().await.unwrap(), (id(1), SMALL));
        // A newer connection from the same member replaces it.
        assert_eq!(keep_sending(&mut sender, receiver.receive()).await.unwrap(), (id(1), SMALL));
        assert!(stream.read_u8().await.is_err());
    })
    .await;
}
