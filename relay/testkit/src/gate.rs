//! A TCP proxy to a local relay that stops its clients at a chosen point, so that a test can act there without racing them.

use crate::cluster::TIMEOUT;
use crate::wait::until;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// The traffic that waits until the gate opens.
#[derive(Clone, Copy)]
pub enum Hold {
    /// The requests that start with this text, such as `GET /counter`.
    Requests(&'static str),
    /// Everything after this total of [`Gate::bytes`].
    After(u64),
}

pub struct Gate {
    port: u16,
    state: Arc<State>,
    task: JoinHandle<()>,
}

#[derive(Default)]
struct State {
    hold: watch::Sender<Option<Hold>>,
    is_reached: AtomicBool,
    connections: AtomicU64,
    bytes: AtomicU64,
}

impl Gate {
    /// An open gate to this port on loopback.
    pub async fn start(to: u16) -> Gate {
        Gate::to((Ipv4Addr::LOCALHOST, to).into()).await
    }

    pub async fn to(to: SocketAddr) -> Gate {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.expect("a free port");
        let port = listener.local_addr().expect("it listens").port();
        let state = Arc::new(State::default());
        Gate { port, task: tokio::spawn(accept(listener, to, state.clone())), state }
    }

    pub fn host(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// The link to the room `lobby`, through this gate.
    pub fn link(&self) -> String {
        format!("http://{}/r/lobby", self.host())
    }

    pub fn hold(&self, hold: Hold) {
        self.state.is_reached.store(false, Ordering::Relaxed);
        self.state.hold.send_replace(Some(hold));
    }

    /// Waits until a client is being held.
    pub async fn reached(&self) {
        let is_reached = async || self.state.is_reached.load(Ordering::Relaxed).then_some(()).ok_or("none");
        until("a client at the gate", TIMEOUT, is_reached).await;
    }

    pub fn open(&self) {
        self.state.hold.send_replace(None);
    }

    /// The number of connections accepted so far.
    pub fn connections(&self) -> u64 {
        self.state.connections.load(Ordering::Relaxed)
    }

    /// Total bytes sent to the relay.
    pub fn bytes(&self) -> u64 {
        self.state.bytes.load(Ordering::Relaxed)
    }
}

impl Drop for Gate {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn accept(listener: TcpListener, to: SocketAddr, state: Arc<State>) {
    while let Ok((client, _)) = listener.accept().await {
        state.connections.fetch_add(1, Ordering::Relaxed);
        tokio::spawn(carry(client, to, state.clone()));
    }
}

async fn carry(mut client: TcpStream, to: SocketAddr, state: Arc<State>) -> io::Result<()> {
    // If the relay is down, close only after the request has started. hyper can lose a request whose connection closes
    // while it is being queued (hyperium/hyper#4122), and the client then waits for its timeout.
    client.peek(&mut [0]).await?;
    let mut relay = TcpStream::connect(to).await?;
    client.set_nodelay(true).and(relay.set_nodelay(true))?;
    let ((mut from_client, mut to_client), (mut from_relay, mut to_relay)) = (client.split(), relay.split());
    let forward = async {
        let mut buffer = vec![0; 64 << 10];
        while let bytes @ 1.. = from_client.read(&mut buffer).await? {
            state.pass(&buffer[..bytes]).await;
            to_relay.write_all(&buffer[..bytes]).await?;
        }
        Ok(())
    };
    tokio::select! {
        ended = forward => ended,
        ended = tokio::io::copy(&mut from_relay, &mut to_client) => ended.map(drop),
    }
}

impl State {
    async fn pass(&self, piece: &[u8]) {
        let is_held = |hold: &Option<Hold>| match *hold {
            Some(Hold::Requests(start)) => piece.starts_with(start.as_bytes()),
            Some(Hold::After(bytes)) => self.bytes.load(Ordering::Relaxed) >= bytes,
            None => false,
        };
        let mut hold = self.hold.subscribe();
        while is_held(&hold.borrow_and_update()) {
            self.is_reached.store(true, Ordering::Relaxed);
            hold.changed().await.expect("the sender is in this state");
        }
        self.bytes.fetch_add(piece.len() as u64, Ordering::Relaxed);
    }
}
