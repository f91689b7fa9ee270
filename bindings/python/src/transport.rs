//! The IO of the API's client. Python's own HTTP library sends the requests, so that its proxies and certificates apply.

use crate::task::NEEDS;
use api::client::{Broken, HeaderMap, Outgoing, StatusCode, Transport};
use base::time::{Duration, Time};
use bytes::Bytes;
use futures_channel::oneshot;
use pyo3::IntoPyObjectExt as _;
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use std::task::Poll;

pub struct Http;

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

/// Starts a request, or continues an exchange. Returns the exchange, and its next item.
async fn step<T: for<'a, 'py> FromPyObject<'a, 'py>>(
    of: impl for<'py> IntoPyObject<'py>,
) -> Result<(Py<PyAny>, T), Broken> {
    let (sender, outcome) = oneshot::channel();
    let step = Python::attach(|py| (of, Callback(Some(sender))).into_py_any(py)).map_err(lost)?;
    NEEDS.with_borrow_mut(|needs| needs.steps.push(step));
    let value = outcome.await.map_err(lost)??;
    Python::attach(|py| value.extract(py).map_err(lost))
}

fn lost(error: impl ToString) -> Broken {
    Broken::Lost(error.to_string())
}

impl Transport for Http {
    type Body = Py<PyAny>;

    async fn send(&self, request: Outgoing) -> Result<(StatusCode, HeaderMap, Py<PyAny>), Broken> {
        let Outgoing { method, url, headers, body } = request;
        let request = (method.to_string(), url, bindings::header_pairs(&headers), body.into_bytes().await?);
        let (exchange, (status, headers)): (_, (u16, _)) = step(request).await?;
        Ok((status.try_into().map_err(lost)?, bindings::header_map(headers), exchange))
    }

    async fn read(&self, exchange: &mut Py<PyAny>) -> Result<Option<Bytes>, Broken> {
        let (_, piece) = step::<Option<PyBackedBytes>>(Python::attach(|py| exchange.clone_ref(py))).await?;
        Ok(piece.map(|piece| Bytes::copy_from_slice(&piece)))
    }

    fn now(&self) -> Time {
        Time::ZERO + local::time_with_sleep()
    }

    async fn sleep(&self, time: Duration) {
        let end = self.now() + time;
        std::future::poll_fn(|context| match end.since(self.now()) {
            Duration::ZERO => Poll::Ready(()),
            left => {
                NEEDS.with_borrow_mut(|needs| needs.timers.push((left, context.waker().clone())));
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
