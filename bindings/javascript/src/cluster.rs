//! The API's client, with its event streams and locks, as JavaScript classes. A method that may wait for long takes a promise that
//! cancels it.

use crate::transport::Host;
use crate::{Disk, JsSource, call, exception, inputs};
use api::client::{self, HeaderName, Request, race};
use bindings::{Address, Error, HostRequest};
use js_sys::{Array, Promise, Uint8Array};
use serde_json::json;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

/// `None` if `cancel` settles first.
async fn until<T>(
    cancel: Promise,
    work: impl Future<Output = Result<T, Error>>,
) -> Result<Option<T>, JsValue> {
    race(async { JsFuture::from(cancel).await.map(|_| None) }, async {
        work.await.map(Some).map_err(exception)
    })
    .await
}

#[wasm_bindgen]
pub struct Client(client::Client<Host>);

#[wasm_bindgen]
impl Client {
    #[wasm_bindgen(constructor)]
    pub fn new(link: &str, host: Host, timeout: Option<f64>) -> Result<Client, JsValue> {
        Address::client(link, host, timeout).map(Client).map_err(exception)
    }

    /// `sides` is a JSON array of selections.
    pub async fn ask(&self, function: String, sides: String, options: String) -> Result<String, JsValue> {
        let sides: Vec<_> = serde_json::from_str(&sides).map_err(JsError::from)?;
        Ok(json!(call(&function, &options)?.on_cluster(&self.0, &sides).await.map_err(exception)?)
            .to_string())
    }

    pub async fn add(&self, disk: Disk, sources: Vec<JsSource>, options: String) -> Result<String, JsValue> {
        let (call, (inputs, warnings)) = (call("add", &options)?, inputs(&disk, &sources)?);
        Ok(json!(call.add(&self.0, inputs).await.map_err(exception)?.after(warnings)).to_string())
    }

    /// Returns the version in the response's `ETag`, and its body.
    pub async fn fetch(&self, request: String, body: Vec<u8>) -> Result<Array, JsValue> {
        let request = HostRequest::parse(&request).map_err(exception)?;
        let (response, body) = self.0.download(request.body(body)).await.map_err(exception)?;
        let version = response.number(HeaderName::from_static("etag")).map(|version| version as f64);
        Ok(Array::of2(&version.into(), &Uint8Array::from(&body[..])))
    }

    /// `last_id` is the event to resume after, or empty.
    pub fn events(&self, path: &str, last_id: &str) -> Events {
        let request = Request::get(path);
        Events(self.0.events(
            if last_id.is_empty() { request } else { request.header("last-event-id", last_id) },
            true,
        ))
    }

    pub fn lease(&self, name: &str, holder: &str, ttl: f64) -> Result<Lease, JsValue> {
        bindings::lease(&self.0, name, holder, ttl).map(Lease).map_err(exception)
    }
}

#[wasm_bindgen]
pub struct Events(client::Events<Host>);

#[wasm_bindgen]
impl Events {
    /// Returns the name, the JSON and the id to resume after.
    pub async fn next(&mut self, cancel: Promise) -> Result<Option<Vec<String>>, JsValue> {
        let event = until(cancel, self.0.next()).await?;
        Ok(event.map(|event| vec![event.name, event.data, self.0.last_id().to_owned()]))
    }
}

#[wasm_bindgen]
pub struct Lease(client::Lease<Host>);

#[wasm_bindgen]
impl Lease {
    pub async fn acquire(&self, timeout: Option<f64>, cancel: Promise) -> Result<Option<f64>, JsValue> {
        until(cancel, async {
            Ok(self.0.acquire(bindings::seconds("timeout", timeout)?, |_| {}).await?.get() as f64)
        })
        .await
    }

    /// Throws if the lock is lost.
    pub async fn keep(&self, cancel: Promise) -> Result<(), JsValue> {
        until(cancel, async { Err::<(), _>(self.0.keep().await) }).await.map(drop)
    }

    pub fn check(&self) -> Result<(), JsValue> {
        self.0.check().map_err(exception)
    }

    pub async fn release(&self) {
        self.0.release().await;
    }
}
