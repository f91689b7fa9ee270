//! The API's client, with its event streams and locks, as Python classes.

use crate::transport::{Http, block_on};
use crate::{PySource, PyTable, exception, inputs, to_python};
use api::client::{self, HeaderName, race};
use bindings::{Address, Call, Error, HostRequest};
use pyo3::prelude::*;
use std::task::Poll;

/// Waits for a future, and raises its error.
fn run<T>(py: Python<'_>, future: impl Future<Output = Result<T, Error>>) -> PyResult<T> {
    block_on(py, future)?.map_err(|error| exception(py, error))
}

#[pyclass(frozen)]
pub struct Client(client::Client<Http>);

#[pymethods]
impl Client {
    #[new]
    fn new(py: Python<'_>, link: &str, http: Py<PyAny>, timeout: Option<f64>) -> PyResult<Client> {
        run(py, async { Address::client(link, Http::new(http), timeout).map(Client) })
    }

    fn ask<'py>(
        &self,
        py: Python<'py>,
        function: &str,
        sides: Vec<Option<String>>,
        options: &str,
    ) -> PyResult<PyTable<'py>> {
        to_python(py, run(py, async { Call::new(function, options)?.on_cluster(&self.0, &sides).await })?)
    }

    fn add<'py>(&self, py: Python<'py>, sources: Vec<PySource>, options: &str) -> PyResult<PyTable<'py>> {
        let add = async {
            let (call, (inputs, warnings)) = (Call::new("add", options)?, inputs(sources)?);
            Ok(call.add(&self.0, inputs).await?.after(warnings))
        };
        to_python(py, run(py, add)?)
    }

    /// Returns the version in the response's `ETag`, and its body.
    fn fetch(&self, py: Python<'_>, request: &str, body: &[u8]) -> PyResult<(Option<u64>, Vec<u8>)> {
        let (response, body) =
            run(py, async { self.0.download(HostRequest::parse(request)?.body(body.to_vec())).await })?;
        Ok((response.number(HeaderName::from_static("etag")), body))
    }

    fn events(&self, path: &str) -> Events {
        Events(self.0.events(client::Request::get(path), true))
    }

    fn lease(&self, py: Python<'_>, name: &str, holder: &str, ttl: f64) -> PyResult<Lease> {
        run(py, async { bindings::lease(&self.0, name, holder, ttl).map(Lease) })
    }
}

#[pyclass]
pub struct Events(client::Events<Http>);

#[pymethods]
impl Events {
    /// Returns the name and the JSON.
    fn next(&mut self, py: Python<'_>) -> PyResult<(String, String)> {
        run(py, self.0.next()).map(|event| (event.name, event.data))
    }
}

#[pyclass(frozen)]
pub struct Lease(client::Lease<Http>);

#[pymethods]
impl Lease {
    fn acquire(&self, py: Python<'_>, timeout: Option<f64>) -> PyResult<u64> {
        run(py, async { Ok(self.0.acquire(bindings::seconds("timeout", timeout)?, |_| {}).await?.get()) })
    }

    /// Renews the lock until `is_done` returns true. Raises if the lock is lost.
    fn keep(&self, is_done: Bound<'_, PyAny>) -> PyResult<()> {
        // `block_on` polls this several times a second.
        let done = std::future::poll_fn(|_| match is_done.call0().and_then(|done| done.is_truthy()) {
            Ok(false) => Poll::Pending,
            _ => Poll::Ready(Ok(())),
        });
        run(is_done.py(), race(done, async { Err(self.0.keep().await) }))
    }

    fn check(&self, py: Python<'_>) -> PyResult<()> {
        run(py, async { self.0.check() })
    }

    fn release(&self, py: Python<'_>) -> PyResult<()> {
        block_on(py, self.0.release())
    }
}
