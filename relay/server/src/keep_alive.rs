//! Timeouts of HTTP connections: a short one for receiving a request's headers, and a long one between two requests.
//!
//! hyper has one timeout for both. It starts a timer when it begins to wait for a request; this timer switches from the long timeout
//! to the short one when the first byte arrives.

use super::listener::Bounds;
use hyper::rt;
use hyper_util::rt::TokioIo;
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

/// Idle connections are closed after this time. Load balancers close theirs after ten minutes or less, and have to be first: a
/// request that is sent on a closing connection is lost.
pub const IDLE_TIME_MAX: Duration = Duration::from_secs(620);

/// Whether the first byte of the next request has arrived.
type Begun = Arc<AtomicBool>;

/// Wraps a connection, and returns the timer to give to hyper.
pub fn watched<S: AsyncRead + AsyncWrite + Unpin>(stream: S, bounds: Bounds) -> (TokioIo<Watched<S>>, Timer) {
    let begun = Begun::default();
    let timer = Timer { bounds, begun: begun.clone(), has_served: AtomicBool::new(false) };
    (TokioIo::new(Watched { stream, begun }), timer)
}

#[derive(Debug)]
pub struct Watched<S> {
    stream: S,
    begun: Begun,
}

#[derive(Debug)]
pub struct Timer {
    bounds: Bounds,
    begun: Begun,
    /// False until the first request, which gets only the short timeout.
    has_served: AtomicBool,
}

impl rt::Timer for Timer {
    fn sleep(&self, _: Duration) -> Pin<Box<dyn rt::Sleep>> {
        let has_served = self.has_served.swap(true, Ordering::Relaxed);
        self.begun.store(!has_served, Ordering::Relaxed);
        let Bounds { header_time_max, idle_time_max, .. } = self.bounds;
        Box::pin(Silence {
            begun: self.begun.clone(),
            header_time_max,
            idle: Box::pin(sleep(idle_time_max)),
            header: None,
        })
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn rt::Sleep>> {
        self.sleep(deadline.saturating_duration_since(Instant::now()))
    }
}

/// Resolves when one of the timeouts has passed.
struct Silence {
    begun: Begun,
    header_time_max: Duration,
    idle: Pin<Box<Sleep>>,
    /// Starts with the request's first byte.
    header: Option<Pin<Box<Sleep>>>,
}

impl rt::Sleep for Silence {}

impl Future for Silence {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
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
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        pieces: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, pieces)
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
