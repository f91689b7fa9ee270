//! The send queue of a connection: an async wrapper around [`Outbox`], so that a slow reader never blocks a writer.

use crate::broker::{Link, Offered, Outbox};
use base::limits;
use bytes::Bytes;
use futures_util::{Sink, SinkExt as _};
use parking_lot::Mutex;
use session::cutter::Cutter;
use session::frames::{Carrier, Class, Refusal};
use session::outbox::SizeLimits;
use std::fmt::Debug;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;
use tokio::sync::Notify;

/// A queue of frames with many writers and one reader.
#[derive(Debug)]
pub struct Mailbox<T>(Arc<MailboxState<T>>);

#[derive(Debug)]
struct MailboxState<T> {
    content: Mutex<Content<T>>,
    changed: Notify,
    ended: Notify,
    /// Bulk frames dropped since the last [`Mailbox::take_dropped`].
    dropped: AtomicU64,
}

#[derive(Debug)]
struct Content<T> {
    outbox: Outbox<T>,
    cut: Option<Refusal>,
}

impl<T> Clone for Mailbox<T> {
    fn clone(&self) -> Mailbox<T> {
        Mailbox(self.0.clone())
    }
}

impl<T> Default for Mailbox<T> {
    fn default() -> Mailbox<T> {
        Mailbox::new(Outbox::default())
    }
}

impl<T: Carrier + Debug + Send> Link<T> for Mailbox<T> {
    fn offer(&self, class: Class, mut frame: T) -> Offered {
        let bytes = frame.carried().map_or(0, |carried| carried.bytes());
        self.put(class, bytes, frame)
    }

    fn has_bulk(&self) -> bool {
        self.0.content.lock().outbox.has_bulk()
    }

    fn cut(&self, reason: Refusal) {
        Mailbox::cut(self, reason);
    }
}

impl<T> Mailbox<T> {
    pub fn new(outbox: Outbox<T>) -> Mailbox<T> {
        let content = Mutex::new(Content { outbox, cut: None });
        Mailbox(Arc::new(MailboxState {
            content,
            changed: Notify::new(),
            ended: Notify::new(),
            dropped: AtomicU64::new(0),
        }))
    }

    pub fn put(&self, class: Class, bytes: usize, frame: T) -> Offered {
        let offered = self.0.content.lock().outbox.offer(class, bytes, frame);
        if offered == Offered::Dropped {
            self.0.dropped.fetch_add(1, Ordering::Relaxed);
        }
        self.0.changed.notify_one();
        offered
    }

    /// The next frame, or the reason why the connection was closed. One reader at a time.
    pub async fn next(&self) -> Result<T, Refusal> {
        self.until(|| self.take(SizeLimits::ANYTHING).map(|(_, frame)| frame)).await
    }

    /// Like [`Mailbox::next`], but encoded as a WebSocket message: a frame, or a piece of one.
    pub async fn next_message(&self, cutter: &mut Cutter) -> Result<Vec<u8>, Refusal>
    where
        T: Carrier,
    {
        self.until(|| cutter.next(|wanted| self.take(wanted))).await
    }

    async fn until<R>(&self, mut look: impl FnMut() -> Option<R>) -> Result<R, Refusal> {
        loop {
            if let Some(reason) = &self.0.content.lock().cut {
                return Err(reason.clone());
            }
            if let Some(found) = look() {
                return Ok(found);
            }
            self.0.changed.notified().await;
        }
    }

    fn take(&self, wanted: SizeLimits) -> Option<(Class, T)> {
        self.0.content.lock().outbox.take(wanted)
    }

    /// The number of bulk frames dropped since the last call.
    pub fn take_dropped(&self) -> u64 {
        match self.0.dropped.load(Ordering::Relaxed) {
            0 => 0,
            _ => self.0.dropped.swap(0, Ordering::Relaxed),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.content.lock().outbox.is_empty()
    }

    pub fn clear(&self) {
        self.0.content.lock().outbox.clear();
    }

    pub fn cut(&self, reason: Refusal) {
        let mut content = self.0.content.lock();
        content.outbox.clear();
        content.cut = Some(reason);
        self.0.changed.notify_one();
        self.0.ended.notify_one();
    }

    /// Waits until the connection is cut, even if the reader is blocked in a send. One waiter at a time.
    pub async fn until_cut(&self) -> Refusal {
        loop {
            if let Some(reason) = self.0.content.lock().cut.clone() {
                return reason;
            }
            self.0.ended.notified().await;
        }
    }
}

/// Sends a message from [`Mailbox::next_message`]. Small messages are buffered until the last one. Large ones are
/// flushed at once, and timed to estimate the connection's bandwidth.
pub async fn pass<M, S: Sink<M> + Unpin>(
    socket: &mut S,
    message: Vec<u8>,
    wrapped: impl FnOnce(Bytes) -> M,
    cutter: &mut Cutter,
    is_last: bool,
) -> Result<(), S::Error> {
    let bytes = message.len();
    let message = wrapped(message.into());
    if bytes < limits::PIECE_BYTES_MIN && !is_last {
        return socket.feed(message).await;
    }
    let begun = Instant::now();
    socket.send(message).await?;
    cutter.sent(bytes, begun.elapsed());
    Ok(())
}
