//! Keeps this worker from reading a table faster than the page stores it.
//!
//! `postMessage` has no backpressure, and a worker hears no message while it reads. Memory can be shared only in cross-origin isolated
//! pages, which rules out plain HTTP and the static site. So the worker sends an object URL after each batch of rows. The page revokes it
//! when it has stored them, and a synchronous request shows whether it has.

use bridge::files::FromFiles;
use bridge::post;
use js_sys::{Atomics, Int32Array, JSON, WebAssembly};
use std::collections::VecDeque;
use wasm_bindgen::prelude::*;
use web_sys::{Blob, Url};

const BATCH_BYTES: u32 = 1 << 20;

/// With several, the page has rows to store while the next batch is read.
const BATCHES_AHEAD_MAX: usize = 3;

/// The pause between two requests doubles, since each leaves some garbage.
const PAUSE_MIN_MS: f64 = 4.0;
const PAUSE_MAX_MS: f64 = 128.0;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = XMLHttpRequest)]
    type Request;

    #[wasm_bindgen(constructor, js_class = "XMLHttpRequest")]
    fn new() -> Request;

    #[wasm_bindgen(method, catch, js_class = "XMLHttpRequest")]
    fn open(this: &Request, method: &str, url: &str, is_async: bool) -> Result<(), JsValue>;

    #[wasm_bindgen(method, catch, js_class = "XMLHttpRequest")]
    fn send(this: &Request) -> Result<(), JsValue>;

    #[wasm_bindgen(method, getter, js_class = "XMLHttpRequest")]
    fn status(this: &Request) -> u16;
}

#[derive(Default)]
pub struct Pacing {
    /// The bytes that were sent since the last batch ended.
    bytes: u32,
    /// The URLs of the batches that the page may not have stored yet, the oldest first.
    batches: VecDeque<String>,
}

impl Pacing {
    /// Notes that rows were sent to the `page`, and blocks while that is too far behind.
    pub fn note_sent(&mut self, page: &JsValue, bytes: u32) -> Result<(), JsValue> {
        self.bytes += bytes;
        if self.bytes < BATCH_BYTES {
            return Ok(());
        }

        self.bytes = 0;
        let url = Url::create_object_url_with_blob(&Blob::new()?)?;
        post(page, &FromFiles::BatchEnd { url: url.clone() })?;
        self.batches.push_back(url);

        if self.batches.len() >= BATCHES_AHEAD_MAX
            && let Some(oldest) = self.batches.pop_front()
        {
            wait_until_revoked(&oldest);
        }
        Ok(())
    }
}

fn wait_until_revoked(url: &str) {
    let cell = shared_cell();
    let mut pause_ms = PAUSE_MIN_MS;
    while is_valid(url) {
        // A browser that refuses to sleep polls without a pause.
        if let Ok(cell) = &cell {
            let _timed_out = Atomics::wait_with_timeout(cell, 0, 0, pause_ms);
        }
        pause_ms = (pause_ms * 2.0).min(PAUSE_MAX_MS);
    }
}

fn is_valid(url: &str) -> bool {
    let request = Request::new();
    request.open("GET", url, false).and_then(|()| request.send()).is_ok() && request.status() == 200
}

/// Only shared memory can be waited on. Wasm may create it without isolation, as long as no other thread gets it.
fn shared_cell() -> Result<Int32Array, JsValue> {
    let limits = JSON::parse(r#"{"initial":1,"maximum":1,"shared":true}"#)?;
    Ok(Int32Array::new(&WebAssembly::Memory::new(limits.unchecked_ref())?.buffer()))
}
