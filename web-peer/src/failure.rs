//! Reports JavaScript exceptions and worker panics. Panics need a hook, because a trap inside a promise never reaches
//! the parent's `onerror`.

use js_sys::Reflect;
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
    let message = Reflect::get(thrown, &"message".into()).ok().and_then(|message| message.as_string());
    message.unwrap_or_else(|| format!("{thrown:?}"))
}
