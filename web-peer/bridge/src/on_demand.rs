//! Starts the workers that a page loads on demand. By then its relay may have been upgraded, and may serve a worker whose messages
//! the page does not know. So the page names its version, and a worker of another version fails to start.

use crate::READY;
use wasm_bindgen::prelude::*;
use web_sys::{DedicatedWorkerGlobalScope, Worker, WorkerOptions};

const WORKER_NAME: &str = concat!("wordraft ", env!("CARGO_PKG_VERSION"));

#[wasm_bindgen]
extern "C" {
    /// Unlike an exception inside a promise, this reaches the parent's `onerror`.
    #[wasm_bindgen(js_name = reportError)]
    fn report_error(message: &str);
}

pub fn start(url: &str) -> Result<Worker, JsValue> {
    let options = WorkerOptions::new();
    options.set_name(WORKER_NAME);
    Worker::new_with_options(url, &options)
}

/// Posts [`READY`] if a page of the same version has [started](start) this worker, and otherwise reports an error to that page.
pub fn announce(scope: &DedicatedWorkerGlobalScope) {
    if scope.name() == WORKER_NAME {
        let _torn_down = scope.post_message(&READY.into());
    } else {
        report_error("this page is out of date: reload it");
    }
}
