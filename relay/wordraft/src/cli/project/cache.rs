//! What a project keeps on its own computer. If that is lost, it finds its room again, and reads all files once more.

use super::scan::Stamps;
use crate::cli::failure::Failure;
use crate::cli::link::Link;
use base::ids::{Hash, RoomName};
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::path::{Path, PathBuf};
use wordraft_relay::os;

#[derive(Debug, Serialize, Deserialize)]
pub struct Cache {
    /// A double click on the program opens the latest folder again.
    pub folder: String,
    pub room: RoomName,
    /// How the files are read, for as long as the room cannot keep that.
    pub options: Vec<String>,
    pub stamps: Stamps,
}

/// Where the files of one project are.
pub struct Paths {
    /// Without an extension.
    stem: PathBuf,
}

const CACHE: &str = "cache";
const RECORD: &str = "json";

fn directory() -> Result<PathBuf, Failure> {
    let directory = server::driver::user_directory().map_err(|error| crate::cli::relay::unusable(&error))?;
    Ok(directory.join("projects"))
}

/// The folder of the project that was opened last, if it still exists.
#[cfg(windows)]
pub fn latest() -> Option<PathBuf> {
    #[derive(Deserialize)]
    struct Either {
        folder: PathBuf,
    }

    let paths = std::fs::read_dir(directory().ok()?).ok()?.flatten().map(|entry| entry.path());
    let paths = paths
        .filter(|path| path.extension().is_some_and(|extension| extension == CACHE || extension == RECORD));
    let path = paths.max_by_key(|path| path.metadata().and_then(|file| file.modified()).ok())?;
    let Either { folder } = os::read_json(&path).ok()??;
    Some(folder).filter(|folder| folder.is_dir())
}

impl Paths {
    pub fn of(relay: &Link, folder: &Path) -> Result<Paths, Failure> {
        // One relay on this computer has several names.
        let origin = relay.origin().replace("//localhost:", "//127.0.0.1:");
        let name = Hash::of(&[origin.as_bytes(), b" ", folder.as_os_str().as_encoded_bytes()].concat());
        Ok(Paths { stem: directory()?.join(format!("{:.32}", name.to_string())) })
    }

    /// The [record](super::migrate) of release 0.4.0.
    pub fn record(&self) -> PathBuf {
        self.stem.with_extension(RECORD)
    }

    /// `None` if another process follows the folder.
    pub fn lock(&self) -> Result<Option<File>, Failure> {
        let directory = os::folder_of(&self.stem);
        os::make_folders(directory).map_err(|error| Failure::unwritable(directory, &error))?;

        let path = self.stem.with_extension("lock");
        let file = File::create(&path).map_err(|error| Failure::unwritable(&path, &error))?;
        Ok(file.try_lock().ok().map(|()| file))
    }

    /// Whether the folder has been opened as a project.
    pub fn exist(&self) -> bool {
        self.stem.with_extension(CACHE).exists()
    }

    /// A damaged cache is as good as none.
    pub fn load(&self) -> Option<Cache> {
        os::read_json(&self.stem.with_extension(CACHE)).ok()?
    }

    pub fn save(&self, cache: &Cache) -> Result<(), Failure> {
        let path = self.stem.with_extension(CACHE);
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let json = serde_json::to_vec(cache).expect("its maps have strings as keys");
        os::replace_file(os::folder_of(&path), &name, &json)
            .map_err(|error| Failure::unwritable(&path, &error))
    }
}
