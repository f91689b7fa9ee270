//! Fetches the dictionaries for scripts without spaces. They are larger than most workers, and few texts need them.

use crate::failure::text_of;
use js_sys::Uint8Array;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{AbortSignal, RequestInit, Response, WorkerGlobalScope};
use words::dictionary_file;

/// Enough for a poor mobile connection.
const DOWNLOAD_MILLIS_MAX: u32 = 5 * 60 * 1000;

/// Gives this worker the dictionaries, unless it has them. The error says why they are still missing.
pub async fn load() -> Result<(), String> {
    if dictionary_file::is_loaded() {
        return Ok(());
    }

    let loaded = match download().await {
        Ok(file) => dictionary_file::load(file).map_err(|damaged| damaged.to_string()),
        Err(thrown) => Err(text_of(&thrown)),
    };
    loaded.map_err(|why| format!("the dictionaries for scripts without spaces could not be loaded ({why})"))
}

async fn download() -> Result<Vec<u8>, JsValue> {
    let request = RequestInit::new();
    request.set_signal(Some(&AbortSignal::timeout_with_u32(DOWNLOAD_MILLIS_MAX)));

    // The file is next to the worker's script, on a relay and on the static site.
    let scope: WorkerGlobalScope = js_sys::global().unchecked_into();
    let response = JsFuture::from(scope.fetch_with_str_and_init(dictionary_file::NAME, &request)).await?;
    let response: Response = response.unchecked_into();
    if !response.ok() {
        return Err(js_sys::Error::new(&format!("status {}", response.status())).into());
    }
    Ok(Uint8Array::new(&JsFuture::from(response.array_buffer()?).await?).to_vec())
}
