//! The kept rooms in a relay's data folder: `rooms/index.json`, and a node's folder for each in `rooms/ID`.

use super::LOG;
use crate::driver::DataDirectory;
use base::ids::RoomName;
use relay::broker::RoomLinks;
use relay::os;
use rooms::{Folder, Index};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};
use unicode_normalization::UnicodeNormalization as _;

pub const FOLDER: &str = "rooms";

/// A room's id has no dot, so this is not the folder of one.
const INDEX_FILE: &str = "index.json";

/// The invitations that were revoked when the backup was made from which this folder was restored.
const REVOCATIONS_FILE: &str = "revoked-links.json";

const ID_WORDS_BYTES_MAX: usize = 24;

pub fn of_room(data: &Path, room: &RoomName) -> PathBuf {
    data.join(FOLDER).join(room.as_str())
}

pub fn of_index(data: &Path) -> PathBuf {
    data.join(FOLDER).join(INDEX_FILE)
}

pub fn of_revocations(data: &Path) -> PathBuf {
    data.join(FOLDER).join(REVOCATIONS_FILE)
}

/// Has one folder for each running observer.
pub(super) fn of_observers(data: &Path) -> PathBuf {
    data.join("relay").join("observers")
}

pub fn read_index(data: &Path) -> io::Result<Index> {
    Ok(os::read_json(&of_index(data))?.unwrap_or_default())
}

/// A relay that has never had a kept room gets no folder for them.
pub fn write_index(data: &Path, index: &Index) -> io::Result<()> {
    let folder = data.join(FOLDER);
    if index.is_empty() && !folder.exists() {
        return Ok(());
    }
    os::make_folders(&folder)?;
    os::replace_file(&folder, INDEX_FILE, &serde_json::to_vec(index)?)
}

pub fn read_revocations(data: &Path) -> io::Result<BTreeMap<RoomName, RoomLinks>> {
    Ok(os::read_json(&of_revocations(data))?.unwrap_or_default())
}

pub fn write_revocations(data: &Path, rooms: &BTreeMap<RoomName, RoomLinks>) -> io::Result<()> {
    if rooms.is_empty() {
        return Ok(());
    }
    let folder = data.join(FOLDER);
    os::make_folders(&folder)?;
    os::replace_file(&folder, REVOCATIONS_FILE, &serde_json::to_vec(rooms)?)
}

pub fn folders(data: &Path) -> io::Result<BTreeMap<RoomName, Folder>> {
    let mut folders = BTreeMap::new();
    let entries = match fs::read_dir(data.join(FOLDER)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(folders),
        entries => entries?,
    };
    let saved_at = fs::metadata(of_index(data)).and_then(|file| file.modified()).ok();
    for entry in entries {
        let entry = entry?;
        if let Some(room) = entry.file_name().to_str().and_then(|name| name.parse().ok()) {
            let path = entry.path();
            let is_modified = DataDirectory::log_modified_at(&path) > saved_at;
            folders.insert(room, Folder { has_log: DataDirectory::has_log(&path), is_modified });
        }
    }
    Ok(folders)
}

pub(super) fn delete(folder: &Path) {
    if let Err(error) = fs::remove_dir_all(folder)
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::warn!(target: LOG, %error, folder = %folder.display(), "cannot delete a room's folder");
    }
}

/// The name's Latin letters and digits, and 40 random bits.
pub(super) fn new_id(name: &str) -> RoomName {
    let plain = name.nfkd().filter(char::is_ascii).collect::<String>().to_lowercase();
    let start = &plain[..plain.len().min(ID_WORDS_BYTES_MAX)];
    let words = start.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    let random = data_encoding::BASE32_NOPAD.encode(&os::random_bytes::<5>()).to_lowercase();
    words
        .chain([&*random])
        .collect::<Vec<_>>()
        .join("-")
        .parse()
        .expect("it is short, and has only such letters")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_gives_an_id() {
        for (name, start) in [("Español 7b: ¡verano!", "espanol-7b-verano-"), ("国語", ""), ("../..", "")]
        {
            assert_eq!(new_id(name).as_str().strip_prefix(start).map(str::len), Some(8), "{name}");
        }
    }
}
