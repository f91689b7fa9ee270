//! Deletes what this browser has stored for the pages of its relay: people leave computers that others use after them.

use crate::bridge::FOLDER;
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{DomException, FileSystemDirectoryHandle, FileSystemRemoveOptions, window};

/// Deletes the data of all rooms, for users of shared computers. Fails if another tab has files open.
pub async fn erase() -> Result<(), JsValue> {
    let window = window().ok_or(JsValue::NULL)?;
    let storage = window.navigator().storage();
    // The Storage API requires a secure context.
    if !storage.is_undefined() {
        let root: FileSystemDirectoryHandle = JsFuture::from(storage.get_directory()).await?.unchecked_into();
        let options = FileSystemRemoveOptions::new();
        options.set_recursive(true);
        let removed = JsFuture::from(root.remove_entry_with_options(FOLDER, &options)).await;
        removed.map(drop).or_else(|error| if is_missing(&error) { Ok(()) } else { Err(error) })?;
    }
    for storage in [window.local_storage()?, window.session_storage()?].into_iter().flatten() {
        storage.clear()?;
    }
    // Remove the room's name from the address too.
    window.history()?.replace_state_with_url(&JsValue::NULL, "", Some("/"))
}

fn is_missing(error: &JsValue) -> bool {
    error.dyn_ref::<DomException>().is_some_and(|error| error.name() == "NotFoundError")
}
