//! Node identities of this browser in a room. A slot is an OPFS directory that one tab at a time holds with a Web Lock.
//! A reloaded or new tab takes a free slot, and so restarts the node stored there.

use super::clock::scope;
use super::storage::{OpfsFile, io_error};
use crate::bridge::{FOLDER, FormerSlot};
use crate::failure::text_of;
use base::ids::RoomName;
use base::time::Duration;
use futures_channel::oneshot;
use futures_util::future::{Either, select};
use gloo_timers::future::TimeoutFuture;
use js_sys::{Object, Promise, Reflect};
use std::io;
use std::ops::Range;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    AbortSignal, FileSystemDirectoryHandle, FileSystemFileHandle, FileSystemGetDirectoryOptions,
    FileSystemGetFileOptions,
};

/// Tabs of one browser in one room.
pub const SLOTS_MAX: u32 = 64;

/// Next to the rooms' directories.
const BROWSER_FILE: &str = "browser";

/// How long a tab waits for its previous slot if another open tab may hold it.
const SLOT_WAIT_MAX: Duration = Duration::from_secs(2);

/// The wait if the holder is closing. Workers can outlive their page, especially in Firefox, and another slot would
/// make this tab a different member.
const CLOSED_SLOT_WAIT_MAX: Duration = Duration::from_secs(10);

/// A file whose lock is free may stay open for a moment while its former worker is torn down.
const REOPEN_ATTEMPTS_MAX: u32 = 40;
const REOPEN_INTERVAL_MS: u32 = 50;

#[wasm_bindgen]
extern "C" {
    // web-sys keeps its `LockManager` behind a flag for unstable interfaces.
    #[wasm_bindgen(js_namespace = ["navigator", "locks"], js_name = request, catch)]
    fn lock_request(name: &str, options: &JsValue, callback: &JsValue) -> Result<Promise, JsValue>;
}

/// A Web Lock, released when this is dropped or the worker ends in whatever way.
#[derive(Debug)]
pub struct Lock {
    release: js_sys::Function,
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _cannot_fail = self.release.call0(&JsValue::NULL);
    }
}

/// Takes a lock, waiting for at most `wait`, or not at all. `None` if it was not released in time.
async fn lock(name: &str, wait: Option<Duration>) -> Result<Option<Lock>, JsValue> {
    let options = Object::new();
    match wait {
        None => Reflect::set(&options, &"ifAvailable".into(), &JsValue::TRUE)?,
        Some(wait) => {
            let signal = AbortSignal::timeout_with_u32(u32::try_from(wait.as_millis()).unwrap_or(u32::MAX));
            Reflect::set(&options, &"signal".into(), &signal)?
        }
    };
    let (sender, receiver) = oneshot::channel();
    let callback = Closure::once(move |granted: JsValue| -> JsValue {
        if granted.is_null() {
            return JsValue::UNDEFINED;
        }
        let mut sender = Some(sender);
        // The browser holds the lock until this promise is resolved.
        Promise::new(&mut |release, _| {
            let _nobody_waits = sender.take().map(|sender| sender.send(Lock { release }));
        })
        .into()
    });
    let ended = JsFuture::from(lock_request(name, &options, callback.as_ref())?);
    // The request stays pending while the lock is held, so it ends first only if the lock was refused.
    let granted = select(receiver, ended).await;
    drop(callback);
    Ok(match granted {
        Either::Left((lock, _)) => lock.ok(),
        Either::Right(_) => None,
    })
}

/// A slot that belongs to this tab until it is dropped.
#[derive(Debug)]
pub struct Slot {
    pub number: u32,
    _lock: Lock,
}

/// Takes `preferred` if it comes free soon, else the lowest free one of these slots. `None`: there are none, or no locks.
pub async fn take_slot(room: &RoomName, slots: &Range<u32>, preferred: Option<FormerSlot>) -> Option<Slot> {
    if let Some(FormerSlot { number, is_closed }) = preferred.filter(|slot| slots.contains(&slot.number)) {
        let wait = if is_closed { CLOSED_SLOT_WAIT_MAX } else { SLOT_WAIT_MAX };
        if let Ok(Some(lock)) = lock(&lock_name(room, number), Some(wait)).await {
            return Some(Slot { number, _lock: lock });
        }
    }
    for number in slots.clone() {
        if let Some(lock) = lock(&lock_name(room, number), None).await.ok()? {
            return Some(Slot { number, _lock: lock });
        }
    }
    None
}

fn lock_name(room: &RoomName, slot: u32) -> String {
    format!("wordraft/{room}/slot-{slot}")
}

/// A directory of the origin's private file system.
#[derive(Clone, Debug)]
pub struct Directory(FileSystemDirectoryHandle);

impl Directory {
    pub async fn root() -> Result<Directory, io::Error> {
        let storage = scope().navigator().storage();
        if storage.is_undefined() {
            return Err(io::Error::new(
                io::ErrorKind::Unsupported,
                "this browser has no private file storage",
            ));
        }
        Directory(settled(storage.get_directory()).await?).directory(FOLDER).await
    }

    pub async fn of_slot(room: &RoomName, slot: &Slot) -> Result<Directory, io::Error> {
        let name = match room.as_str() {
            BROWSER_FILE => "room browser",
            name => name,
        };
        let room = Directory::root().await?.directory(name).await?;
        room.directory(&format!("slot-{}", slot.number)).await
    }

    async fn directory(&self, name: &str) -> Result<Directory, io::Error> {
        let options = FileSystemGetDirectoryOptions::new();
        options.set_create(true);
        settled(self.0.get_directory_handle_with_options(name, &options)).await.map(Directory)
    }

    /// Opens or creates a file.
    pub async fn open(&self, name: &str) -> Result<OpfsFile, io::Error> {
        let options = FileSystemGetFileOptions::new();
        options.set_create(true);
        let file: FileSystemFileHandle = settled(self.0.get_file_handle_with_options(name, &options)).await?;
        let mut attempt = 1;
        loop {
            match settled(file.create_sync_access_handle()).await {
                Err(error)
                    if error.kind() == io::ErrorKind::ResourceBusy && attempt < REOPEN_ATTEMPTS_MAX =>
                {
                    TimeoutFuture::new(REOPEN_INTERVAL_MS).await;
                    attempt += 1;
                }
                opened => return opened.map(OpfsFile::new),
            }
        }
    }
}

/// The failure domain shared by all tabs of this browser.
pub async fn browser_domain(fresh: [u8; 8]) -> Result<u64, io::Error> {
    let lock = lock("wordraft/browser", Some(SLOT_WAIT_MAX)).await;
    let file = Directory::root().await?.open(BROWSER_FILE).await?;
    let domain = match file.read_all()?.try_into() {
        Ok(known) => known,
        Err(_) => {
            file.write_all(&fresh)?;
            fresh
        }
    };
    drop(file);
    drop(lock);
    Ok(u64::from_le_bytes(domain))
}

async fn settled<T: JsCast>(promise: Promise) -> Result<T, io::Error> {
    let value = JsFuture::from(promise).await.map_err(|error| io_error(&error))?;
    value.dyn_into().map_err(|other| io::Error::other(text_of(&other)))
}
