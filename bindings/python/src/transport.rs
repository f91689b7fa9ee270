//! The IO of the API's client. Python's own HTTP library sends the requests, so that its proxies and certificates apply. It blocks,
//! so each step runs on a thread, while the caller's thread watches timers and Ctrl-C.

use crate::SIGNAL_INTERVAL;
use api::client::{Broken, HeaderMap, Outgoing, StatusCode, Transport};
use base::time::{Duration, Time};
use bytes::Bytes;
use futures_channel::oneshot;
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use pyo3::types::PyBytes;
use std::cell::RefCell;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::Instant;

/// Has a `wordraft._connection.Http`.
pub struct Http {
    http: Py<PyAny>,
    started: Instant,
}

/// Receives the outcome of a step from its thread.
#[pyclass]
struct Callback(Option<oneshot::Sender<Result<Py<PyAny>, Broken>>>);

#[pymethods]
impl Callback {
    fn succeed(&mut self, value: Py<PyAny>) {
        self.0.take().map(|sender| sender.send(Ok(value)));
    }

    fn fail(&mut self, kind: &str, reason: String) {
        self.0.take().map(|sender| sender.send(Err(bindings::broken(kind, reason))));
    }
}

impl Http {
    pub fn new(http: Py<PyAny>) -> Http {
        Http { http, started: Instant::now() }
    }

    /// The next item of an exchange, which is a generator.
    async fn step<T: for<'a, 'py> FromPyObject<'a, 'py>>(&self, exchange: &Py<PyAny>) -> Result<T, Broken> {
        let (sender, outcome) = oneshot::channel();
        Python::attach(|py| self.http.call_method1(py, "step", (exchange, Callback(Some(sender)))))
            .map_err(lost)?;
        let value = outcome.await.map_err(lost)??;
        Python::attach(|py| value.extract(py).map_err(|error: T::Error| lost(error.into())))
    }
}

fn lost(error: impl ToString) -> Broken {
    Broken::Lost(error.to_string())
}

impl Transport for Http {
    type Body = Py<PyAny>;

    async fn send(&self, request: Outgoing) -> Result<(StatusCode, HeaderMap, Py<PyAny>), Broken> {
        let Outgoing { method, url, headers, body } = request;
        let (headers, body) = (bindings::header_pairs(&headers), body.into_bytes().await?);
        let begin = |py: Python| {
            self.http.call_method1(py, "exchange", (method.as_str(), url, headers, PyBytes::new(py, &body)))
        };
        let exchange = Python::attach(begin).map_err(lost)?;
        let (status, headers): (u16, _) = self.step(&exchange).await?;
        Ok((status.try_into().map_err(lost)?, bindings::header_map(headers), exchange))
    }

    async fn read(&self, exchange: &mut Py<PyAny>) -> Result<Option<Bytes>, Broken> {
        Ok(self.step::<Option<PyBackedBytes>>(exchange).await?.map(|piece| Bytes::copy_from_slice(&piece)))
    }

    fn now(&self) -> Time {
        Time::ZERO + self.started.elapsed()
    }

    async fn sleep(&self, time: Duration) {
        let end = self.now() + time;
        std::future::poll_fn(|context| match end.since(self.now()) {
            Duration::ZERO => Poll::Ready(()),
            _ => {
                SLEEPERS.with_borrow_mut(|sleepers| sleepers.push(context.waker().clone()));
                Poll::Pending
            }
        })
        .await;
    }

    fn random(&self) -> [u8; 16] {
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes).expect("the operating system gives randomness");
        bytes
    }
}

thread_local! {
    /// They are woken in each round of [`block_on`], and look at the clock.
    static SLEEPERS: RefCell<Vec<Waker>> = const { RefCell::new(Vec::new()) };
}

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Unpark>) {
        self.0.unpark();
    }
}

/// Runs a future on this thread, and waits without the interpreter lock. Ctrl-C cancels it.
pub fn block_on<T>(py: Python<'_>, future: impl Future<Output = T>) -> PyResult<T> {
    let (mut future, waker) = (std::pin::pin!(future), Waker::from(Arc::new(Unpark(thread::current()))));
    loop {
        SLEEPERS.take().into_iter().for_each(Waker::wake);
        // Uses up the wake-up that this has caused.
        thread::park_timeout(Duration::ZERO);
        if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(&waker)) {
            return Ok(output);
        }
        py.detach(|| thread::park_timeout(SIGNAL_INTERVAL));
        py.check_signals()?;
    }
}
