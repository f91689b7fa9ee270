//! Node identities of this browser in a room. A slot is an OPFS directory that one tab at a time holds with a Web Lock.
//! A reloaded or new tab takes a free slot, and so restarts the node stored there.

use super::clock::scope;
use super::storage::{OpfsFile, io_error};
use crate::locks::{Lock, Wait, lock};
use base::ids::RoomName;
use base::time::Duration;
use bridge::failure::text_of;
use bridge::{FOLDER, FormerSlot, Start, slot_folder, slot_lock};
use gloo_timers::future::TimeoutFuture;
use js_sys::Promise;
use std::io;
use std::ops::Range;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    FileSystemDirectoryHandle, FileSystemFileHandle, FileSystemGetDirectoryOptions, FileSystemGetFileOptions,
};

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

/// A slot that belongs to this tab until it is dropped.
#[derive(Debug)]
pub struct Slot {
    pub number: u32,
    _lock: Lock,
    /// Says that it is held by a stand-in.
    _mark: Option<Lock>,
}

/// Takes `preferred` if it comes free soon, else the lowest free one of these slots. `None`: there are none, or no locks.
pub async fn take_slot(start: &Start, slots: &Range<u32>) -> Option<Slot> {
    let take = async |number, wait| {
        let taken = lock(&slot_lock(&start.room, number), wait).await;
        taken.map(|taken| Some(Slot { number, _lock: taken?, _mark: None }))
    };
    let mark = async |number| lock(&(slot_lock(&start.room, number) + "/stand-in"), Wait::Never).await;

    if let Some(number) = start.stands_in {
        let slot = take(number, Wait::Never).await.ok()??;
        return Some(Slot { _mark: mark(number).await.ok()?, ..slot });
    }
    // On the static site, only the first slot founds the room.
    let is_founded = start.channel.is_none() || is_stored(&start.room, 0).await;
    let former = start.former_slot.filter(|slot| is_founded && slots.contains(&slot.number));
    if let Some(FormerSlot { number, is_closed }) = former {
        let wait = if is_closed { CLOSED_SLOT_WAIT_MAX } else { SLOT_WAIT_MAX };
        if let Ok(Some(slot)) = take(number, Wait::For(wait)).await {
            return Some(slot);
        }
    }
    for number in slots.clone() {
        // A stand-in gives way to a tab that waits for its slot.
        let has_stand_in = start.channel.is_some() && mark(number).await.ok()?.is_none();
        let wait = if has_stand_in { Wait::For(SLOT_WAIT_MAX) } else { Wait::Never };
        if let Some(slot) = take(number, wait).await.ok()? {
            return Some(slot);
        }
    }
    None
}

pub async fn is_stored(room: &RoomName, slot: u32) -> bool {
    let Ok(root) = Directory::root().await else { return false };
    let Ok(room) = root.directory(room.as_str()).await else { return false };
    JsFuture::from(room.0.get_directory_handle(&slot_folder(slot))).await.is_ok()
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
        room.directory(&slot_folder(slot.number)).await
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
    let lock = lock("wordraft/browser", Wait::For(SLOT_WAIT_MAX)).await;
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
