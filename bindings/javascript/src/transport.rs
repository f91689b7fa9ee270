//! The IO of the API's client: `fetch` and timers, through lib/io.js.

use api::client::{Broken, HeaderMap, Outgoing, StatusCode, Transport};
use base::time::{Duration, Time};
use bytes::Bytes;
use js_sys::Uint8Array;
use serde_json::json;
use wasm_bindgen::prelude::*;

#[wasm_bindgen]
extern "C" {
    pub type Host;
    #[wasm_bindgen(method)]
    fn begin(this: &Host) -> Operation;
    #[wasm_bindgen(method, js_name = now)]
    fn milliseconds(this: &Host) -> f64;
    #[wasm_bindgen(method, js_name = random)]
    fn random_bytes(this: &Host) -> Vec<u8>;
    #[wasm_bindgen(method, getter, js_name = hint)]
    fn hint_text(this: &Host) -> String;

    /// One request or timer.
    pub type Operation;
    /// Returns `[status, headers]` as JSON.
    #[wasm_bindgen(method, catch)]
    async fn send(
        this: &Operation,
        method: &str,
        url: &str,
        headers: &str,
        body: Uint8Array,
    ) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(method, catch)]
    async fn read(this: &Operation) -> Result<JsValue, JsValue>;
    #[wasm_bindgen(method)]
    async fn sleep(this: &Operation, milliseconds: f64);
    #[wasm_bindgen(method)]
    fn close(this: &Operation);

    type Failure;
    #[wasm_bindgen(method, getter)]
    fn kind(this: &Failure) -> String;
    #[wasm_bindgen(method, getter)]
    fn reason(this: &Failure) -> String;
}

/// Cancels an operation when it is dropped, so that it does not keep Node running.
pub struct Running(Operation);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.close();
    }
}

fn broken(failure: JsValue) -> Broken {
    let failure: Failure = failure.unchecked_into();
    bindings::broken(&failure.kind(), failure.reason())
}

impl Transport for Host {
    type Body = Running;

    async fn send(&self, request: Outgoing) -> Result<(StatusCode, HeaderMap, Running), Broken> {
        let Outgoing { method, url, headers, body } = request;
        let (headers, body) = (
            json!(bindings::header_pairs(&headers)).to_string(),
            Uint8Array::from(&body.into_bytes().await?[..]),
        );
        let running = Running(self.begin());
        let head = running.0.send(method.as_str(), &url, &headers, body).await.map_err(broken)?;
        let (status, headers): (u16, _) =
            serde_json::from_str(&head.as_string().unwrap_or_default()).unwrap_or_default();
        let status = status.try_into().map_err(|_| Broken::Lost("the answer has no status".to_owned()))?;
        Ok((status, bindings::header_map(headers), running))
    }

    async fn read(&self, body: &mut Running) -> Result<Option<Bytes>, Broken> {
        let piece = body.0.read().await.map_err(broken)?;
        Ok((!piece.is_undefined()).then(|| piece.unchecked_into::<Uint8Array>().to_vec().into()))
    }

    fn now(&self) -> Time {
        Time::from_micros((self.milliseconds() * 1000.0) as u64)
    }

    async fn sleep(&self, time: Duration) {
        Running(self.begin()).0.sleep(time.as_secs_f64() * 1000.0).await;
    }

    fn random(&self) -> [u8; 16] {
        self.random_bytes().try_into().expect("io.js gives 16 bytes")
    }

    fn hint(&self, _: api::Cause) -> String {
        self.hint_text()
    }
}
