//! The Wasm module of the npm package. Results and errors cross to JavaScript as JSON, which it parses faster than Wasm
//! could build objects.

#![cfg(target_family = "wasm")]

mod cluster;
mod transport;

use bindings::{Address, Call, Error, Source};
use local::{FileSystem, FolderEntry, Input};
use serde_json::json;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wasm_bindgen::prelude::*;

#[wasm_bindgen]
extern "C" {
    /// `{path}`, `{name, text}` or `{name, bytes}`.
    pub type JsSource;
    #[wasm_bindgen(method, getter)]
    fn path(this: &JsSource) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn name(this: &JsSource) -> String;
    #[wasm_bindgen(method, getter)]
    fn text(this: &JsSource) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn bytes(this: &JsSource) -> Vec<u8>;

    /// The host's file system.
    pub type Disk;
    #[wasm_bindgen(method, js_name = isFolder)]
    fn folder_exists(this: &Disk, path: &str) -> Option<bool>;
    /// The names of folders end with a slash.
    #[wasm_bindgen(method, catch, js_name = list)]
    fn names(this: &Disk, folder: &str) -> Result<Vec<String>, SystemError>;
    #[wasm_bindgen(method, catch)]
    fn read(this: &Disk, path: &str) -> Result<Vec<u8>, SystemError>;

    type SystemError;
    #[wasm_bindgen(method, getter)]
    fn code(this: &SystemError) -> Option<String>;
    #[wasm_bindgen(method, getter)]
    fn message(this: &SystemError) -> String;
}

/// `b` is the second side of `compare`.
#[wasm_bindgen(js_name = onFiles)]
pub fn on_files(
    disk: &Disk,
    function: &str,
    a: Vec<JsSource>,
    b: Option<Vec<JsSource>>,
    options: &str,
) -> Result<String, JsValue> {
    let call = call(function, options)?;
    let sides = [a].into_iter().chain(b).map(|side| inputs(disk, &side));
    let (sides, warnings): (_, Vec<_>) = sides.collect::<Result<_, _>>()?;
    Ok(json!(call.on_files(sides, &Arc::default()).map_err(exception)?.after(warnings.concat())).to_string())
}

#[wasm_bindgen]
pub fn address(link: &str) -> Result<String, JsValue> {
    Ok(json!(Address::parse(link).map_err(exception)?).to_string())
}

fn call(function: &str, options: &str) -> Result<Call, JsValue> {
    words::load_dictionaries();
    Call::new(function, options).map_err(exception)
}

fn inputs(disk: &Disk, sources: &[JsSource]) -> Result<(Vec<Input>, Vec<String>), JsValue> {
    let sources = sources.iter().map(|source| match (source.path(), source.text()) {
        (Some(path), _) => Source::Path(path.into()),
        (_, Some(text)) => Source::Memory(Input::text(source.name(), text)),
        _ => Source::Memory(Input::bytes(source.name(), source.bytes())),
    });
    let open = |path: PathBuf| {
        let name = path.to_string_lossy();
        let bytes = disk.read(&name).map_err(|error| local::Error::input(&name, &error.into()))?;
        Ok(Input::bytes(name, bytes))
    };
    bindings::inputs(sources.collect(), disk, open, "{ text: \"...\" }").map_err(exception)
}

fn exception(error: Error) -> JsValue {
    json!(error).to_string().into()
}

impl FileSystem for Disk {
    fn is_folder(&self, path: &Path) -> Option<bool> {
        self.folder_exists(&path.to_string_lossy())
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<FolderEntry>> {
        let entry = |name: &String| FolderEntry {
            name: name.trim_end_matches('/').into(),
            is_folder: name.ends_with('/'),
        };
        Ok(self.names(&folder.to_string_lossy())?.iter().map(entry).collect())
    }
}

impl From<SystemError> for io::Error {
    fn from(error: SystemError) -> io::Error {
        let kind = match error.code().as_deref() {
            Some("ENOENT") => io::ErrorKind::NotFound,
            Some("EACCES" | "EPERM") => io::ErrorKind::PermissionDenied,
            _ => io::ErrorKind::Other,
        };
        io::Error::new(kind, error.message())
    }
}
