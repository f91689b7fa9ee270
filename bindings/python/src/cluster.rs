//! The API's client, with its event streams and locks, as Python classes. Whatever waits returns a [`Task`].

use crate::task::Task;
use crate::transport::Http;
use crate::{PySource, exception, inputs, to_python};
use api::client::{self, HeaderName};
use bindings::{Address, Call, HostRequest, Table};
use futures_util::lock::Mutex;
use pyo3::prelude::*;
use pyo3::types::PyTuple;
use std::sync::Arc;

struct Answer(Table);

impl<'py> IntoPyObject<'py> for Answer {
    type Target = PyTuple;
    type Output = Bound<'py, PyTuple>;
    type Error = PyErr;

    fn into_pyobject(self, py: Python<'py>) -> PyResult<Bound<'py, PyTuple>> {
        to_python(py, self.0)?.into_pyobject(py)
    }
}

#[pyclass(frozen)]
pub struct Client(client::Client<Http>);

#[pymethods]
impl Client {
    #[new]
    fn new(py: Python<'_>, link: &str, timeout: f64) -> PyResult<Client> {
        Address::client(link, Http, Some(timeout)).map(Client).map_err(|error| exception(py, error))
    }

    fn ask(&self, function: String, sides: Vec<Option<String>>, options: String) -> Task {
        let client = self.0.clone();
        Task::new(
            async move { Call::new(&function, &options)?.on_cluster(&client, &sides).await.map(Answer) },
        )
    }

    fn add(&self, sources: Vec<PySource>, options: String) -> Task {
        let client = self.0.clone();
        Task::new(async move {
            let (call, (inputs, warnings)) = (Call::new("add", &options)?, inputs(sources)?);
            Ok(Answer(call.add(&client, inputs).await?.after(warnings)))
        })
    }

    /// Gives the version in the response's `ETag`, and its body.
    fn fetch(&self, request: String, body: &[u8]) -> Task {
        let (client, body) = (self.0.clone(), body.to_vec());
        Task::new(async move {
            let (response, body) = client.download(HostRequest::parse(&request)?.body(body)).await?;
            Ok((response.number(HeaderName::from_static("etag")), body))
        })
    }

    fn events(&self, path: &str) -> Events {
        Events(Arc::new(Mutex::new(self.0.events(client::Request::get(path), true))))
    }

    fn lease(&self, py: Python<'_>, name: &str, holder: &str, ttl: f64) -> PyResult<Lease> {
        bindings::lease(&self.0, name, holder, ttl)
            .map(|lease| Lease(lease.into()))
            .map_err(|error| exception(py, error))
    }
}

#[pyclass(frozen)]
pub struct Events(Arc<Mutex<client::Events<Http>>>);

#[pymethods]
impl Events {
    /// Gives the name and the JSON.
    fn next(&self) -> Task {
        let events = self.0.clone();
        Task::new(async move { events.lock().await.next().await.map(|event| (event.name, event.data)) })
    }
}

#[pyclass(frozen)]
pub struct Lease(Arc<client::Lease<Http>>);

#[pymethods]
impl Lease {
    fn acquire(&self, timeout: Option<f64>) -> Task {
        let lease = self.0.clone();
        Task::new(
            async move { Ok(lease.acquire(bindings::seconds("timeout", timeout)?, |_| {}).await?.get()) },
        )
    }

    /// Ends only by failing.
    fn keep(&self) -> Task {
        let lease = self.0.clone();
        Task::new(async move { Err::<(), _>(lease.keep().await) })
    }

    fn check(&self, py: Python<'_>) -> PyResult<()> {
        self.0.check().map_err(|error| exception(py, error))
    }

    fn release(&self) -> Task {
        let lease = self.0.clone();
        Task::new(async move {
            lease.release().await;
            Ok(())
        })
    }
}
