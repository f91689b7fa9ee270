//! A TCP proxy that emulates a slow, lossy link to a local relay, without needing `netem`.
//!
//! A lost packet arrives one round trip late and blocks those behind it, as in TCP. Buffers are as small as a modem's,
//! so that the sender feels back-pressure.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};

const PACKET_BYTES: usize = 1448;

/// The kernel's buffer on each side of the proxy.
const SOCKET_BUFFER_BYTES: u32 = 4096;

/// The queue length, as transmission time.
const QUEUE_TIME: Duration = Duration::from_millis(200);

/// The link's properties in each direction.
#[derive(Clone, Copy, Debug)]
pub struct Quality {
    pub bits_per_second: u64,
    pub delay: Duration,
    /// One in this many packets is lost; 0 for none.
    pub one_lost_of: u64,
}

/// It ends when it is dropped.
pub struct SlowLine {
    port: u16,
    state: Arc<State>,
    task: JoinHandle<()>,
}

#[derive(Default)]
struct State {
    connections: AtomicUsize,
    /// To the relay.
    bytes: AtomicU64,
    dead: AtomicBool,
}

impl SlowLine {
    /// To this port of the same machine.
    pub async fn start(to: u16, quality: Quality) -> SlowLine {
        let socket = TcpSocket::new_v4().expect("a socket");
        socket.set_recv_buffer_size(SOCKET_BUFFER_BYTES).expect("a small buffer");
        socket.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
        let listener = socket.listen(64).expect("a listener");
        let port = listener.local_addr().expect("it listens").port();
        let state = Arc::new(State::default());
        let task = tokio::spawn(accept(listener, to, quality, state.clone()));
        SlowLine { port, state, task }
    }

    /// The link to a room on the relay, over this line.
    pub fn link(&self) -> String {
        format!("http://127.0.0.1:{}/r/lobby", self.port)
    }

    pub fn connections(&self) -> usize {
        self.state.connections.load(Ordering::Relaxed)
    }

    /// Total bytes sent to the relay.
    pub fn bytes(&self) -> u64 {
        self.state.bytes.load(Ordering::Relaxed)
    }

    /// A dead link silently drops everything, like an unplugged cable.
    pub fn set_dead(&self, dead: bool) {
        self.state.dead.store(dead, Ordering::Relaxed);
    }
}

impl Drop for SlowLine {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn accept(listener: TcpListener, to: u16, quality: Quality, state: Arc<State>) {
    while let Ok((near, _)) = listener.accept().await {
        state.connections.fetch_add(1, Ordering::Relaxed);
        let state = state.clone();
        tokio::spawn(async move {
            let Ok(far) = connect(to).await else { return };
            let _ = (near.set_nodelay(true), far.set_nodelay(true));
            let ((near_out, near_in), (far_out, far_in)) = (near.into_split(), far.into_split());
            let count = |bytes| {
                state.bytes.fetch_add(bytes, Ordering::Relaxed);
            };
            // The end of one way is the end of the other.
            tokio::select! {
                _ = carry(near_out, far_in, quality, &state, count) => {}
                _ = carry(far_out, near_in, quality, &state, |_| ()) => {}
            }
        });
    }
}

async fn connect(to: u16) -> io::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    socket.set_recv_buffer_size(SOCKET_BUFFER_BYTES)?;
    socket.connect(([127, 0, 0, 1], to).into()).await
}

async fn carry(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    quality: Quality,
    state: &State,
    count: impl Fn(u64),
) -> io::Result<()> {
    let (sender, mut under_way) = mpsc::unbounded_channel::<(Instant, Vec<u8>)>();
    let deliver = async {
        while let Some((at, packet)) = under_way.recv().await {
            sleep_until(at).await;
            if !state.dead.load(Ordering::Relaxed) {
                to.write_all(&packet).await?;
            }
        }
        io::Result::Ok(())
    };
    let take = async {
        let (mut free_at, mut packets) = (Instant::now(), 0_u64);
        loop {
            let mut packet = vec![0; PACKET_BYTES];
            let bytes = from.read(&mut packet).await?;
            if bytes == 0 {
                return io::Result::Ok(());
            }
            packet.truncate(bytes);
            count(bytes as u64);
            packets += 1;
            let takes = Duration::from_micros(bytes as u64 * 8_000_000 / quality.bits_per_second);
            free_at = free_at.max(Instant::now()) + takes;
            if quality.one_lost_of > 0 && packets.is_multiple_of(quality.one_lost_of) {
                free_at += 2 * quality.delay;
            }
            let _ended = sender.send((free_at + quality.delay, packet));
            sleep_until(free_at - QUEUE_TIME).await;
        }
    };
    tokio::select! {
        ended = deliver => ended,
        ended = take => ended,
    }
}
