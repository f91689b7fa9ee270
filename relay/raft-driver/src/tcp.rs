//! A [`Transport`] over TCP.
//!
//! Each member opens one connection to each peer and only sends on it. A connection starts with [`MAGIC`], the sender's
//! id and the recipient's id. Each frame is a big-endian `u32` length and a message in postcard format.

use crate::{Losses, Transport};
use parking_lot::Mutex;
use raft::{Duration, Message, NodeId};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep, sleep_until, timeout};

const MAGIC: [u8; 8] = *b"wraft/1\n";
const FRAME_BYTES_MAX: usize = 8 << 20;
/// Limits of each peer's send queue. Further messages are dropped.
const QUEUED_BYTES_MAX: usize = 2 * FRAME_BYTES_MAX;
const QUEUED_FRAMES_MAX: usize = 1_024;
/// Received messages waiting for the driver. Beyond this, connections are not read.
const RECEIVED_MAX: usize = 32;
const HANDSHAKES_MAX: usize = 64;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// The members' addresses. Clones share their contents, so you can change them while a transport is running.
#[derive(Clone, Debug, Default)]
pub struct AddressBook(Arc<Mutex<BTreeMap<NodeId, String>>>);

impl AddressBook {
    /// Adds a member or changes its address, given as `host:port`. Host names are resolved for each connection.
    pub fn insert(&self, id: NodeId, address: impl ToString) {
        self.0.lock().insert(id, address.to_string());
    }

    /// Removes a member. Messages to and from it are dropped from now on.
    pub fn remove(&self, id: NodeId) {
        self.0.lock().remove(&id);
    }

    /// Returns a member's address.
    pub fn get(&self, id: NodeId) -> Option<String> {
        self.0.lock().get(&id).cloned()
    }
}

/// Exchanges messages with the members in an [`AddressBook`], connecting and reconnecting on demand.
///
/// **Connections are neither authenticated nor encrypted.** Anyone who can reach the port can impersonate a member, so
/// use it only on a trusted network. Messages are limited to 8 MiB, and each peer's send queue to 16 MiB.
#[derive(Debug)]
pub struct TcpTransport {
    id: NodeId,
    addresses: AddressBook,
    listener: TcpListener,
    /// Set after a failed accept, such as when file descriptors run out.
    accept_paused_until: Option<Instant>,
    handshakes: JoinSet<io::Result<(NodeId, TcpStream)>>,
    incoming: BTreeMap<NodeId, Task>,
    outgoing: BTreeMap<NodeId, Link>,
    inbox: mpsc::Receiver<(NodeId, Message)>,
    inbox_sender: mpsc::Sender<(NodeId, Message)>,
    losses: Losses,
}

/// A task that is aborted on drop.
#[derive(Debug)]
struct Task(AbortHandle);

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// An encoded message and its share of the queue's byte limit.
type Frame = (Vec<u8>, OwnedSemaphorePermit);

#[derive(Debug)]
struct Link {
    address: String,
    queue: mpsc::Sender<Frame>,
    free_bytes: Arc<Semaphore>,
    /// A frame was lost, and that has yet to be reported.
    has_lost: Arc<AtomicBool>,
    _task: Task,
}

impl TcpTransport {
    /// Creates the transport of member `id`, which accepts connections on `listener`.
    pub fn new(id: NodeId, listener: TcpListener, addresses: AddressBook) -> TcpTransport {
        let (inbox_sender, inbox) = mpsc::channel(RECEIVED_MAX);
        TcpTransport {
            id,
            addresses,
            listener,
            accept_paused_until: None,
            handshakes: JoinSet::new(),
            incoming: BTreeMap::new(),
            outgoing: BTreeMap::new(),
            inbox,
            inbox_sender,
            losses: Losses::default(),
        }
    }

    /// Starts reading from a peer, replacing its previous connection.
    fn start_reading(&mut self, from: NodeId, stream: TcpStream) {
        if self.addresses.get(from).is_none() {
            return tracing::warn!(%from, "rejected a connection from a member that is not in the address book");
        }
        let inbox = self.inbox_sender.clone();
        let task = tokio::spawn(async move {
            if let Err(error) = read_frames(from, stream, inbox).await {
                tracing::debug!(%from, %error, "an incoming connection closed");
            }
        });
        if self.incoming.insert(from, Task(task.abort_handle())).is_some() {
            self.losses.report(from);
        }
    }
}

impl Transport for TcpTransport {
    fn send(&mut self, to: NodeId, message: Message) {
        let address = self.addresses.get(to);
        if self.outgoing.get(&to).is_some_and(|link| Some(&link.address) != address.as_ref()) {
            self.outgoing.remove(&to);
            self.losses.report(to);
        }
        let Some(address) = address else {
            return tracing::debug!(%to, "dropped a message to a member that is not in the address book");
        };
        let link =
            self.outgoing.entry(to).or_insert_with(|| Link::open(self.id, to, address, self.losses.clone()));
        let mut frame = vec![0; 4];
        if postcard::to_extend(&message, &mut frame).is_err() || frame.len() - 4 > FRAME_BYTES_MAX {
            return tracing::error!(%to, "dropped a message that exceeds the frame limit");
        }
        let length = frame.len() as u32 - 4;
        frame[..4].copy_from_slice(&length.to_be_bytes());
        let permit = link.free_bytes.clone().try_acquire_many_owned(length);
        if !permit.is_ok_and(|permit| link.queue.try_send((frame, permit)).is_ok()) {
            link.has_lost.store(true, Relaxed);
        }
    }

    fn report_losses_to(&mut self, losses: Losses) {
        self.losses = losses;
    }

    async fn receive(&mut self) -> io::Result<(NodeId, Message)> {
        loop {
            let paused_until = self.accept_paused_until;
            let may_accept = paused_until.is_none() && self.handshakes.len() < HANDSHAKES_MAX;
            tokio::select! {
                Some((from, message)) = self.inbox.recv() => {
                    if self.addresses.get(from).is_some() {
                        return Ok((from, message));
                    }
                    self.incoming.remove(&from);
                }
                accepted = self.listener.accept(), if may_accept => match accepted {
                    Ok((stream, _)) => _ = self.handshakes.spawn(read_handshake(self.id, stream)),
                    Err(error) => {
                        tracing::warn!(%error, "could not accept a connection");
                        self.accept_paused_until = Some(Instant::now() + RETRY_DELAY);
                    }
                },
                Some(handshake) = self.handshakes.join_next() => match handshake? {
                    Ok((from, stream)) => self.start_reading(from, stream),
                    Err(error) => tracing::warn!(%error, "rejected a connection"),
                },
                () = sleep_until(paused_until.unwrap_or_else(Instant::now)), if paused_until.is_some() => {
                    self.accept_paused_until = None;
                }
            }
        }
    }

    fn max_message_bytes(&self) -> usize {
        FRAME_BYTES_MAX
    }
}

impl Link {
    fn open(from: NodeId, to: NodeId, address: String, losses: Losses) -> Link {
        let (queue, mut frames) = mpsc::channel(QUEUED_FRAMES_MAX);
        let has_lost = Arc::<AtomicBool>::default();
        let target = address.clone();
        let is_unreported = has_lost.clone();
        let task = tokio::spawn(async move {
            let handshake = [&MAGIC[..], from.as_bytes(), to.as_bytes()].concat();
            let when_drained = || {
                if is_unreported.swap(false, Relaxed) {
                    losses.report(to);
                }
            };
            while let Some(first) = frames.recv().await {
                if let Err(error) = write_frames(&target, &handshake, first, &mut frames, when_drained).await
                {
                    tracing::debug!(%to, address = &*target, %error, "an outgoing connection failed");
                }
                // Raft repeats the backlog when the next connection stands.
                while frames.try_recv().is_ok() {}
                is_unreported.store(true, Relaxed);
                sleep(RETRY_DELAY).await;
            }
        });
        let free_bytes = Arc::new(Semaphore::new(QUEUED_BYTES_MAX));
        Link { address, queue, free_bytes, has_lost, _task: Task(task.abort_handle()) }
    }
}

/// Connects, then sends frames until the connection fails.
async fn write_frames(
    address: &str,
    handshake: &[u8],
    first: Frame,
    frames: &mut mpsc::Receiver<Frame>,
    when_drained: impl Fn(),
) -> io::Result<()> {
    let mut stream = timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await??;
    stream.set_nodelay(true)?;
    stream.write_all(handshake).await?;
    let mut next = Some(first);
    while let Some((frame, permit)) = next {
        timeout(WRITE_TIMEOUT, stream.write_all(&frame)).await??;
        drop((frame, permit));
        if frames.is_empty() {
            when_drained();
        }

        next = tokio::select! {
            frame = frames.recv() => frame,
            // The peer never sends, so the read completes only when the connection closes.
            _ = stream.read_u8() => return Err(ErrorKind::ConnectionReset.into()),
        };
    }
    Ok(())
}

/// Returns the id that the other end claims.
async fn read_handshake(id: NodeId, mut stream: TcpStream) -> io::Result<(NodeId, TcpStream)> {
    let (mut magic, mut from, mut to) = ([0; 8], [0; 10], [0; 10]);
    for field in [&mut magic[..], &mut from, &mut to] {
        timeout(CONNECT_TIMEOUT, stream.read_exact(field)).await??;
    }
    if magic != MAGIC || to != *id.as_bytes() {
        return Err(io::Error::other("it uses another protocol or is meant for another member"));
    }
    Ok((NodeId::from_bytes(from), stream))
}

async fn read_frames(
    from: NodeId,
    stream: TcpStream,
    inbox: mpsc::Sender<(NodeId, Message)>,
) -> io::Result<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let length = stream.read_u32().await? as usize;
        if length > FRAME_BYTES_MAX {
            return Err(io::Error::other(format!("a frame of {length} bytes exceeds the limit")));
        }
        let mut frame = vec![0; length];
        stream.read_exact(&mut frame).await?;
        let message = postcard::from_bytes(&frame).map_err(io::Error::other)?;
        if inbox.send((from, message)).await.is_err() {
            return Ok(());
        }
    }
}
