//! Values that this browser stores for the page and can delete without a trace. Web storage is a log on disk, in which deleted values
//! remain for a while. Files of the origin private file system are deleted at once, but only secure contexts have it.

use base::ids::RoomName;
use bridge::{FOLDER, SLOTS_MAX, slot_folder};
use js_sys::Reflect;
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    Blob, DomException, FileSystemDirectoryHandle, FileSystemFileHandle, FileSystemGetDirectoryOptions,
    FileSystemGetFileOptions, FileSystemRemoveOptions, FileSystemWritableFileStream, Storage, window,
};

/// All of the page's keys in web storage begin with it.
const KEY_PREFIX: &str = "wordraft ";

/// The prefix of a web storage entry that points to a file.
const IN_FILE: &str = "file: ";

/// Stores a value. `file` must contain a space, so that it cannot clash with a room's folder.
pub async fn store(storage: &Storage, key: &str, file: &str, value: &str) -> Result<(), JsValue> {
    match write(file, value).await {
        Ok(()) => storage.set_item(key, &format!("{IN_FILE}{file}")),
        Err(_) => storage.set_item(key, value),
    }
}

pub async fn load(storage: &Storage, key: &str) -> Option<String> {
    let value = storage.get_item(key).ok()??;
    match value.strip_prefix(IN_FILE) {
        Some(file) => read(file).await.ok(),
        None => Some(value),
    }
}

pub async fn forget(storage: &Storage, key: &str) {
    let file = storage.get_item(key).ok().flatten();
    if let Some(file) = file.as_deref().and_then(|value| value.strip_prefix(IN_FILE)) {
        let _missing = remove(file).await;
    }
    let _refused = storage.remove_item(key);
}

async fn write(name: &str, text: &str) -> Result<(), JsValue> {
    let file = open(name).await?;
    // Some browsers write in workers only.
    if !Reflect::has(&file, &"createWritable".into())? {
        return Err(JsValue::NULL);
    }
    let stream: FileSystemWritableFileStream = JsFuture::from(file.create_writable()).await?.unchecked_into();
    JsFuture::from(stream.write_with_str(text)?).await?;
    JsFuture::from(stream.close()).await.map(drop)
}

async fn read(name: &str) -> Result<String, JsValue> {
    let file: Blob = JsFuture::from(open(name).await?.get_file()).await?.unchecked_into();
    JsFuture::from(file.text()).await?.as_string().ok_or(JsValue::NULL)
}

async fn remove(name: &str) -> Result<(), JsValue> {
    JsFuture::from(folder().await?.remove_entry(name)).await.map(drop)
}

async fn open(name: &str) -> Result<FileSystemFileHandle, JsValue> {
    let create = FileSystemGetFileOptions::new();
    create.set_create(true);
    Ok(JsFuture::from(folder().await?.get_file_handle_with_options(name, &create)).await?.unchecked_into())
}

/// Fails outside secure contexts, and in some private windows.
async fn root() -> Result<FileSystemDirectoryHandle, JsValue> {
    let storage = window().ok_or(JsValue::NULL)?.navigator().storage();
    if storage.is_undefined() {
        return Err(JsValue::NULL);
    }
    Ok(JsFuture::from(storage.get_directory()).await?.unchecked_into())
}

async fn folder() -> Result<FileSystemDirectoryHandle, JsValue> {
    let root = root().await?;
    let create = FileSystemGetDirectoryOptions::new();
    create.set_create(true);
    Ok(JsFuture::from(root.get_directory_handle_with_options(FOLDER, &create)).await?.unchecked_into())
}

/// The slots in which this browser has stored a node of the room.
pub async fn slots(room: &RoomName) -> Result<Vec<u32>, JsValue> {
    let room = JsFuture::from(folder().await?.get_directory_handle(room.as_str())).await?;
    let room: FileSystemDirectoryHandle = room.unchecked_into();
    let mut slots = Vec::new();
    for slot in 0..SLOTS_MAX {
        slots.extend(JsFuture::from(room.get_directory_handle(&slot_folder(slot))).await.ok().map(|_| slot));
    }
    Ok(slots)
}

/// Deletes the data of all rooms, for users of shared computers. Fails if another tab has files open.
pub async fn erase() -> Result<(), JsValue> {
    let window = window().ok_or(JsValue::NULL)?;
    // This comes first, since it may have the secret.
    for storage in [window.local_storage()?, window.session_storage()?].into_iter().flatten() {
        // Other sites may share the host name, as on GitHub Pages.
        for key in js_sys::Object::keys(&storage).iter().filter_map(|key| key.as_string()) {
            if key.starts_with(KEY_PREFIX) {
                storage.remove_item(&key)?;
            }
        }
    }
    // Without a root, no file was stored.
    if let Ok(root) = root().await {
        let options = FileSystemRemoveOptions::new();
        options.set_recursive(true);
        let removed = JsFuture::from(root.remove_entry_with_options(FOLDER, &options)).await;
        removed.map(drop).or_else(|error| if is_missing(&error) { Ok(()) } else { Err(error) })?;
    }
    // Remove the room's name from the address too.
    window.history()?.replace_state_with_url(&JsValue::NULL, "", Some(super::address::home()))
}

fn is_missing(error: &JsValue) -> bool {
    error.dyn_ref::<DomException>().is_some_and(|error| error.name() == "NotFoundError")
}
