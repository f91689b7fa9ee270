//! Collects the files of a drag and drop, including those in folders.
//!
//! Until the application has loaded, `index.html` shows a shell of the empty view, whose script queues the files that it is given.

use super::reading::InputFile;
use bridge::failure::text_of;
use js_sys::{Array, Function, Promise, Reflect, global};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{DataTransfer, File, FileList, FileSystemDirectoryEntry, FileSystemEntry, FileSystemFileEntry};

/// The dropped items. They must be taken from the `DataTransfer` before the event handler returns.
pub struct Dropped {
    entries: Vec<FileSystemEntry>,
    files: Vec<InputFile>,
}

pub fn files_of(list: Option<FileList>) -> Vec<InputFile> {
    list.iter().flat_map(|list| (0..list.length()).filter_map(|at| list.get(at))).map(brought).collect()
}

fn brought(file: File) -> InputFile {
    InputFile {
        name: file.name(),
        blob: Ok(file.into()),
        encoding: None,
        choice: None,
        title: None,
        replaces: None,
    }
}

/// The shell's queue. Each item is a list of files, or of entries of the file system.
fn shell_queue() -> Option<Array> {
    Reflect::get(&global(), &"earlyFiles".into()).ok()?.dyn_into().ok()
}

pub fn is_shell_shown() -> bool {
    shell_queue().is_some()
}

/// Passes on the shell's files, including those from a dialog that is still open.
pub fn take_from_shell(add: impl Fn(Dropped) + 'static) {
    let Some(queue) = shell_queue() else { return };
    let add = move |items: JsValue| {
        let (files, entries): (Vec<_>, Vec<_>) =
            Array::from(&items).iter().partition(JsCast::has_type::<File>);
        add(Dropped {
            files: files.into_iter().map(|file| brought(file.unchecked_into())).collect(),
            entries: entries.into_iter().map(JsCast::unchecked_into).collect(),
        });
    };
    queue.iter().for_each(&add);
    queue.set_length(0);
    _ = Reflect::set(&queue, &"push".into(), &Closure::<dyn Fn(JsValue)>::new(add).into_js_value());
}

impl Dropped {
    pub fn of(transfer: &DataTransfer) -> Dropped {
        let items = transfer.items();
        let entries: Vec<FileSystemEntry> =
            (0..items.length()).filter_map(|at| items.get(at)?.webkit_get_as_entry().ok()?).collect();
        Dropped { files: files_of(transfer.files().filter(|_| entries.is_empty())), entries }
    }

    /// Walks folders in name order, skipping hidden and system files. Files that cannot be opened are included, with their error.
    pub async fn into_files(self) -> Vec<InputFile> {
        let Dropped { entries: mut waiting, mut files } = self;
        waiting.reverse();
        while let Some(entry) = waiting.pop() {
            let name = entry.full_path().trim_start_matches('/').to_owned();
            let blob = if entry.is_directory() {
                match entries_of(entry.unchecked_ref()).await {
                    Ok(mut inner) => {
                        inner.retain(|entry| {
                            !entry.name().starts_with('.') && !texts::is_system_file(&entry.name())
                        });
                        inner.sort_by_key(|entry| std::cmp::Reverse(entry.name()));
                        waiting.extend(inner);
                        continue;
                    }
                    Err(thrown) => Err(thrown),
                }
            } else {
                let entry: &FileSystemFileEntry = entry.unchecked_ref();
                asked(|done, failed| entry.file_with_callback_and_callback(done, failed)).await
            };
            let blob = blob.map(JsCast::unchecked_into).map_err(|thrown| text_of(&thrown));
            files.push(InputFile { name, blob, encoding: None, choice: None, title: None, replaces: None });
        }
        files
    }
}

async fn entries_of(folder: &FileSystemDirectoryEntry) -> Result<Vec<FileSystemEntry>, JsValue> {
    let reader = folder.create_reader();
    let mut entries = Vec::new();
    // `readEntries` returns batches, and an empty one at the end.
    loop {
        let read = |done: &Function, failed: &Function| {
            // Errors also reach the `failed` callback.
            let _ = reader.read_entries_with_callback_and_callback(done, failed);
        };
        let more: Array = asked(read).await?.unchecked_into();
        if more.length() == 0 {
            return Ok(entries);
        }
        entries.extend(more.iter().map(JsCast::unchecked_into::<FileSystemEntry>));
    }
}

async fn asked(ask: impl Fn(&Function, &Function)) -> Result<JsValue, JsValue> {
    JsFuture::from(Promise::new(&mut |done, failed| ask(&done, &failed))).await
}
