//! Timeouts of HTTP connections: a short one for receiving a request's headers, and a long one between two requests.
//!
//! hyper has one timeout for both. It starts a timer when it begins to wait for a request; this timer switches from the long timeout
//! to the short one when the first byte arrives. Until the request is complete, the connection is [`Idle`].

use super::listener::Bounds;
use base::limits;
use hyper::rt;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::oneshot;
use tokio::time::{Sleep, sleep};

/// Idle connections are closed after this time. Load balancers close theirs after ten minutes or less, and have to be first: a
/// request that is sent on a closing connection is lost.
pub const IDLE_TIME_MAX: Duration = Duration::from_secs(620);

/// Whether the first byte of the next request has arrived.
type Begun = Arc<AtomicBool>;

/// Whether the current response is an event stream. Other responses may stall for ever, as a download into a pager does.
pub type IsEventStream = Arc<AtomicBool>;

/// Gives the client of a stalled watch time to read the event that says where to resume.
const EVENT_STREAM_STALL_MAX: Duration = limits::WATCH_STALL_MAX.saturating_mul(2);

/// A connection's place among the [`Idle`] ones, while it has one.
#[derive(Clone, Debug, Default)]
pub struct Waiting(Arc<Mutex<Option<Eviction>>>);

impl Waiting {
    /// Must be called when a request has arrived. hyper keeps its timer for the next one, so that cannot tell.
    pub fn end(&self) {
        *self.0.lock() = None;
    }
}

/// Wraps a connection, and returns the timer to give to hyper.
pub fn watched<S: AsyncRead + AsyncWrite + Unpin>(
    stream: S,
    bounds: Bounds,
    idle: Arc<Idle>,
    waiting: Waiting,
    is_event_stream: IsEventStream,
) -> (TokioIo<Watched<S>>, Timer) {
    let begun = Begun::default();
    let timer = Timer { bounds, idle, waiting, begun: begun.clone(), has_served: AtomicBool::new(false) };
    (TokioIo::new(Watched { stream, begun, is_event_stream, stall: None }), timer)
}

/// The connections that wait for a request, by how long they have waited. Closing one costs its client only a new connection.
#[derive(Debug, Default)]
pub struct Idle {
    next: AtomicU64,
    waiting: Mutex<BTreeMap<u64, oneshot::Sender<()>>>,
}

impl Idle {
    pub fn enter(self: &Arc<Idle>) -> Eviction {
        let (number, (sender, evicted)) = (self.next.fetch_add(1, Ordering::Relaxed), oneshot::channel());
        self.waiting.lock().insert(number, sender);
        Eviction { idle: self.clone(), number, evicted }
    }

    /// Returns whether there was one.
    pub fn evict_oldest(&self) -> bool {
        self.waiting.lock().pop_first().is_some()
    }
}

/// Resolves when an idle connection has to close. Drop it when the connection is busy.
#[derive(Debug)]
pub struct Eviction {
    idle: Arc<Idle>,
    number: u64,
    evicted: oneshot::Receiver<()>,
}

impl Future for Eviction {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if self.evicted.is_terminated() {
            Poll::Ready(())
        } else {
            Pin::new(&mut self.evicted).poll(context).map(drop)
        }
    }
}

impl Drop for Eviction {
    fn drop(&mut self) {
        self.idle.waiting.lock().remove(&self.number);
    }
}

#[derive(Debug)]
pub struct Watched<S> {
    stream: S,
    begun: Begun,
    is_event_stream: IsEventStream,
    /// Runs while an event stream cannot be written.
    stall: Option<Pin<Box<Sleep>>>,
}

impl<S> Watched<S> {
    fn unless_stalled<T>(
        &mut self,
        context: &mut Context<'_>,
        write: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if write.is_ready() || !self.is_event_stream.load(Ordering::Relaxed) {
            self.stall = None;
            return write;
        }
        ready!(
            self.stall.get_or_insert_with(|| Box::pin(sleep(EVENT_STREAM_STALL_MAX))).as_mut().poll(context)
        );
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

#[derive(Debug)]
pub struct Timer {
    bounds: Bounds,
    idle: Arc<Idle>,
    waiting: Waiting,
    begun: Begun,
    /// False until the first request, which gets only the short timeout.
    has_served: AtomicBool,
}

impl rt::Timer for Timer {
    fn sleep(&self, _: Duration) -> Pin<Box<dyn rt::Sleep>> {
        let has_served = self.has_served.swap(true, Ordering::Relaxed);
        self.begun.store(!has_served, Ordering::Relaxed);
        let Bounds { header_time_max, idle_time_max, .. } = self.bounds;
        *self.waiting.0.lock() = Some(self.idle.enter());
        Box::pin(Silence {
            begun: self.begun.clone(),
            header_time_max,
            idle: Box::pin(sleep(idle_time_max)),
            header: None,
            waiting: self.waiting.clone(),
        })
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn rt::Sleep>> {
        self.sleep(deadline.saturating_duration_since(Instant::now()))
    }
}

/// Resolves when one of the timeouts has passed, or the connection is needed for another client.
struct Silence {
    begun: Begun,
    header_time_max: Duration,
    idle: Pin<Box<Sleep>>,
    /// Starts with the request's first byte.
    header: Option<Pin<Box<Sleep>>>,
    waiting: Waiting,
}

impl rt::Sleep for Silence {}

impl Future for Silence {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if self.waiting.0.lock().as_mut().is_some_and(|eviction| Pin::new(eviction).poll(context).is_ready())
        {
            return Poll::Ready(());
        }
        if !self.begun.load(Ordering::Relaxed) {
            return self.idle.as_mut().poll(context);
        }
        let header_time_max = self.header_time_max;
        self.header.get_or_insert_with(|| Box::pin(sleep(header_time_max))).as_mut().poll(context)
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Watched<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        if buffer.filled().len() > before {
            self.begun.store(true, Ordering::Relaxed);
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Watched<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let write = Pin::new(&mut self.stream).poll_write(context, bytes);
        self.unless_stalled(context, write)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        pieces: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let write = Pin::new(&mut self.stream).poll_write_vectored(context, pieces);
        self.unless_stalled(context, write)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
