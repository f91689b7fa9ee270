//! Hands files to the browser, which saves them.

use gloo_timers::callback::Timeout;
use js_sys::{Array, Uint8Array};
use wasm_bindgen::prelude::*;
use web_sys::{Blob, BlobPropertyBag, Document, HtmlAnchorElement, Url, window};

/// How long the object URL of a download stays valid.
const SAVING_TIME_MAX_MS: u32 = 60_000;

pub fn typed_blob(bytes: &[u8], media_type: &str) -> Result<Blob, JsValue> {
    let options = BlobPropertyBag::new();
    options.set_type(media_type);
    Blob::new_with_u8_array_sequence_and_options(&Array::of1(&Uint8Array::from(bytes)), &options)
}

pub fn blob_of(bytes: &[u8]) -> Option<Blob> {
    typed_blob(bytes, "").ok()
}

pub fn document() -> Result<Document, JsValue> {
    window().and_then(|window| window.document()).ok_or(JsValue::NULL)
}

/// Makes the browser save a file under `name`.
pub fn save(name: &str, file: &Blob) {
    let saved = Url::create_object_url_with_blob(file).and_then(|url| {
        let link: HtmlAnchorElement = document()?.create_element("a")?.unchecked_into();
        link.set_href(&url);
        link.set_download(name);
        link.click();
        // Safari reads the file only after the user confirms.
        Timeout::new(SAVING_TIME_MAX_MS, move || drop(Url::revoke_object_url(&url))).forget();
        Ok(())
    });
    debug_assert!(saved.is_ok(), "a blob can always be saved");
}
