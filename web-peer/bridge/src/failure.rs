//! Reports failed requests, JavaScript exceptions and worker panics. Panics need a hook, because a trap inside a promise
//! never reaches the parent's `onerror`.

use js_sys::Reflect;
use node::api::{ErrorCode, RequestError};
use std::cell::RefCell;
use std::panic;
use wasm_bindgen::prelude::*;

type Report = Box<dyn Fn(String)>;

thread_local! {
    static REPORT: RefCell<Option<Report>> = const { RefCell::new(None) };
}

/// Sends panics to `report` and the console, then closes the worker: its state may be inconsistent.
pub fn report_panics(report: impl Fn(String) + 'static) {
    REPORT.set(Some(Box::new(report)));
    panic::set_hook(Box::new(|panic| {
        let message = panic.to_string();
        web_sys::console::error_1(&JsValue::from_str(&message));
        // A second panic while the first is reported finds nothing here, and is only logged.
        if let Some(report) = REPORT.take() {
            report(message);
        }
        js_sys::global().unchecked_into::<web_sys::DedicatedWorkerGlobalScope>().close();
    }));
}

/// The message of a JavaScript exception.
pub fn text_of(thrown: &JsValue) -> String {
    message_of(thrown).unwrap_or_else(|| format!("{thrown:?}"))
}

/// The message of an exception or an error event, if it has one.
pub fn message_of(error: &JsValue) -> Option<String> {
    Reflect::get(error, &"message".into()).ok()?.as_string()
}

pub fn request_error(code: ErrorCode, message: &str, hint: &str) -> RequestError {
    RequestError { code, message: message.to_owned(), hint: hint.to_owned() }
}
