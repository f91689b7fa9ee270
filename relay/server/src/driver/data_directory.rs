//! A node's directory: its key, its stores, and the lock that keeps a second process out.

use super::RelayAddress;
use node::storage::StorageError;
use node::wire::identity::Identity;
use relay::os::{make_folders, make_private, open_file, random_bytes, replace_file};
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

const LOG: &str = "relay::driver::data_directory";

const LOCK_FILE: &str = "LOCK";
const KEY_FILE: &str = "node.key";
const LOG_FILE: &str = "log.journal";
const BLOCKS_FILE: &str = "blocks.redb";

/// The most default data directories for one user, relay and room.
const SLOTS_MAX: u32 = 64;

/// A data directory, locked until this value is dropped.
#[derive(Debug)]
pub struct DataDirectory {
    path: PathBuf,
    lock: File,
}

impl Drop for DataDirectory {
    fn drop(&mut self) {
        // Closing is not enough: a child process that is being started shares the file, and with it the lock.
        let _closing_unlocks_too = self.lock.unlock();
    }
}

#[derive(Debug, thiserror::Error)]
pub enum DataError {
    #[error("{} cannot be written: {source}; choose another data directory", path.display())]
    Unwritable { path: PathBuf, source: io::Error },
    #[error("{} is in use by another process: stop it, or choose another data directory", path.display())]
    InUse { path: PathBuf },
    #[error("{} is not a valid node key: restore it, or choose another data directory", path.display())]
    BadKey { path: PathBuf },
    #[error("{} has a log but no {KEY_FILE}: restore the key, or choose another data directory", path.display())]
    KeyMissing { path: PathBuf },
    #[error("{}: {source}; rename this file, and the node joins under a new id and fetches from the others what they have. If they are too few, restore a backup", path.display())]
    DamagedLog { path: PathBuf, source: StorageError },
    #[error("{}: {source}; rename this file, and the node fetches its blocks from the others. Texts of which no other member has a copy are lost with it", path.display())]
    DamagedBlocks { path: PathBuf, source: StorageError },
    #[error("{}: {source}; {}", path.display(), remedy(source))]
    Storage { path: PathBuf, source: StorageError },
    #[error("this system has no directory for a user's data: name one with --data")]
    NoHome,
    #[error("all {SLOTS_MAX} slots in {} are in use: name a directory with --data", path.display())]
    NoFreeSlot { path: PathBuf },
}

/// Advice for the operator.
pub(super) fn remedy(error: &StorageError) -> &'static str {
    match error {
        StorageError::Full => "free up space on this disk",
        StorageError::Locked => "stop the other process that uses this directory",
        StorageError::OtherFormat { .. } => "or choose another data directory",
        StorageError::Damaged(_) | StorageError::Failed(_) => {
            "check this disk, or choose another data directory"
        }
    }
}

impl DataDirectory {
    /// Opens and locks the directory, creating it if necessary.
    pub fn open(path: &Path) -> Result<DataDirectory, DataError> {
        let unwritable = |source| DataError::Unwritable { path: path.to_owned(), source };
        make_folders(path).map_err(unwritable)?;
        DataDirectory::make_private(path);
        let lock = open_file(&path.join(LOCK_FILE)).map_err(unwritable)?;
        match lock.try_lock() {
            Ok(()) => Ok(DataDirectory { path: path.to_owned(), lock }),
            Err(TryLockError::WouldBlock) => Err(DataError::InUse { path: path.to_owned() }),
            Err(TryLockError::Error(source)) => Err(unwritable(source)),
        }
    }

    /// Earlier releases let everyone read the stores. The directory itself keeps its mode, since it may have the user's other files.
    pub(crate) fn make_private(path: &Path) {
        let is_ours = |name: &str| [LOCK_FILE, KEY_FILE].contains(&name) || is_store(name);
        for file in entries_in(path, is_ours) {
            make_private(&file);
        }
    }

    /// The first directory for this room of this relay that no other process uses.
    pub fn open_free_slot(relay: &RelayAddress) -> Result<DataDirectory, DataError> {
        let parent = user_directory()?.join(relay.directory_name());
        for number in 1..=SLOTS_MAX {
            match DataDirectory::open(&parent.join(format!("slot-{number}"))) {
                Err(DataError::InUse { .. }) => {}
                other => return other,
            }
        }
        Err(DataError::NoFreeSlot { path: parent })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn has_log(path: &Path) -> bool {
        fs::metadata(path.join(LOG_FILE)).is_ok_and(|file| file.len() > 0)
    }

    pub(crate) fn log_modified_at(path: &Path) -> Option<std::time::SystemTime> {
        fs::metadata(path.join(LOG_FILE)).ok()?.modified().ok()
    }

    pub(super) fn log_path(&self) -> PathBuf {
        self.path.join(LOG_FILE)
    }

    pub(super) fn blocks_path(&self) -> PathBuf {
        self.path.join(BLOCKS_FILE)
    }

    /// The node's key, created on the first start. A node that lost its log has forgotten its votes and
    /// acknowledgements, so it gets a new key, and with it a new id.
    pub(super) fn identity(&self) -> Result<Identity, DataError> {
        let path = self.path.join(KEY_FILE);
        let has_log = DataDirectory::has_log(&self.path);
        match fs::read(&path) {
            Ok(seed) if has_log => match seed.try_into() {
                Ok(seed) => Ok(Identity::from_seed(seed)),
                Err(_) => Err(DataError::BadKey { path }),
            },
            Ok(_) => {
                tracing::warn!(target: LOG, directory = %self.path.display(), "the log is missing: the node joins under a new id");
                self.new_identity()
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => match has_log {
                true => Err(DataError::KeyMissing { path: self.path.clone() }),
                false => self.new_identity(),
            },
            Err(source) => Err(DataError::Unwritable { path, source }),
        }
    }

    fn new_identity(&self) -> Result<Identity, DataError> {
        let identity = Identity::from_seed(random_bytes());
        replace_file(&self.path, KEY_FILE, &identity.seed())
            .map_err(|source| DataError::Unwritable { path: self.path.join(KEY_FILE), source })?;
        Ok(identity)
    }
}

/// Whether the slot that [`DataDirectory::open_free_slot`] would pick already has data.
pub fn has_data_here(relay: &RelayAddress) -> Result<bool, DataError> {
    let parent = user_directory()?.join(relay.directory_name());
    let mut slots = (1..=SLOTS_MAX).map(|number| parent.join(format!("slot-{number}")));
    let free = slots.find(|slot| !slot.exists() || DataDirectory::open(slot).is_ok());
    Ok(free.is_some_and(|slot| DataDirectory::has_log(&slot)))
}

/// Unlocked slots with data for a room of the same name at another relay address.
pub fn earlier_folders(relay: &RelayAddress) -> Result<Vec<PathBuf>, DataError> {
    let (here, room) = (relay.directory_name(), format!("{}-", relay.room));
    let rooms = entries_in(&user_directory()?, |name| name.starts_with(&room) && name != here);
    let slots = rooms.iter().flat_map(|room| entries_in(room, |name| name.starts_with("slot-")));
    Ok(slots.filter(|slot| DataDirectory::has_log(slot) && DataDirectory::open(slot).is_ok()).collect())
}

/// Whether a file is the log, the blocks, or a copy that a recovery has left, such as `log-CLUSTER.journal`.
fn is_store(name: &str) -> bool {
    name.starts_with("blocks.") || name.starts_with("log") && name.contains(".journal")
}

/// The matching entries, sorted. An unreadable folder counts as empty.
fn entries_in(parent: &Path, is_wanted: impl Fn(&str) -> bool) -> Vec<PathBuf> {
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    let wanted = entries.filter(|entry| entry.file_name().to_str().is_some_and(&is_wanted));
    let mut folders: Vec<PathBuf> = wanted.map(|entry| entry.path()).collect();
    folders.sort();
    folders
}

/// The default data directory of the current user.
pub fn user_directory() -> Result<PathBuf, DataError> {
    use etcetera::BaseStrategy as _;
    let base = etcetera::choose_base_strategy().map_err(|_| DataError::NoHome)?;
    // Earlier releases used this folder on every system, and ignored XDG_DATA_HOME on Windows.
    let earlier = base.data_dir().join("wordraft");
    if earlier.is_dir() {
        return Ok(earlier);
    }
    let chosen = std::env::var_os("XDG_DATA_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
    let parent = match std::env::consts::OS {
        // This is AppData\Local. A roaming profile could bring back an old copy of a node.
        "windows" => base.cache_dir(),
        "macos" => base.home_dir().join("Library/Application Support"),
        _ => base.data_dir(),
    };
    Ok(chosen.unwrap_or(parent).join("wordraft"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_is_unlocked_although_its_lock_file_is_still_open() {
        let folder = tempfile::tempdir().unwrap();
        let directory = DataDirectory::open(folder.path()).unwrap();
        let _inherited = directory.lock.try_clone().unwrap();
        drop(directory);
        DataDirectory::open(folder.path()).unwrap();
    }

    #[test]
    fn a_directory_belongs_to_one_process_at_a_time() {
        let parent = tempfile::tempdir().unwrap();
        let path = parent.path().join("deep/down");
        let first = DataDirectory::open(&path).unwrap();
        assert!(matches!(DataDirectory::open(&path), Err(DataError::InUse { .. })));
        drop(first);
        assert!(DataDirectory::open(&path).is_ok());
    }

    #[test]
    fn a_data_path_that_is_not_a_directory_is_named() {
        let parent = tempfile::tempdir().unwrap();
        let file = parent.path().join("file");
        fs::write(&file, "").unwrap();
        let error = DataDirectory::open(&file.join("node")).expect_err("a file in the way");
        assert!(error.to_string().contains("cannot be written"), "{error}");
    }

    #[test]
    fn the_key_stays_as_long_as_the_log_does() {
        let parent = tempfile::tempdir().unwrap();
        let directory = DataDirectory::open(parent.path()).unwrap();
        let first = directory.identity().unwrap().id();
        fs::write(directory.log_path(), "a log").unwrap();
        assert_eq!(directory.identity().unwrap().id(), first);
        fs::remove_file(directory.log_path()).unwrap();
        assert_ne!(directory.identity().unwrap().id(), first, "storage was lost");
    }

    #[test]
    fn a_log_without_its_key_and_a_bad_key_are_refused() {
        let parent = tempfile::tempdir().unwrap();
        let directory = DataDirectory::open(parent.path()).unwrap();
        fs::write(directory.log_path(), "a log").unwrap();
        assert!(matches!(directory.identity(), Err(DataError::KeyMissing { .. })));
        fs::write(parent.path().join(KEY_FILE), "short").unwrap();
        assert!(matches!(directory.identity(), Err(DataError::BadKey { .. })));
    }

    #[test]
    #[cfg_attr(windows, ignore = "needs Unix permissions")]
    fn only_the_owner_enters_the_folder_and_reads_the_key() {
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt as _;
            let parent = tempfile::tempdir().unwrap();
            let folder = parent.path().join("node");
            DataDirectory::open(&folder).unwrap().identity().unwrap();
            let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
            assert_eq!((mode(&folder), mode(&folder.join(KEY_FILE))), (0o700, 0o600));
        }
    }

    #[test]
    #[cfg(unix)]
    fn the_stores_become_private_and_the_users_other_files_stay_as_they_are() {
        use std::os::unix::fs::PermissionsExt as _;
        let folder = tempfile::tempdir().unwrap();
        let mode = |name: &str| fs::metadata(folder.path().join(name)).unwrap().permissions().mode() & 0o777;
        let directory = DataDirectory::open(folder.path()).unwrap();
        crate::driver::storage::open_log(&directory).unwrap();
        crate::driver::storage::open_blocks(&directory.blocks_path()).unwrap();
        let stores = [LOG_FILE, BLOCKS_FILE, "blocks.data"];
        assert_eq!(stores.map(mode), [0o600; 3]);
        drop(directory);

        for name in stores.into_iter().chain(["log-former.journal", "logbook.txt"]) {
            let file = open_file(&folder.path().join(name)).unwrap();
            file.set_permissions(fs::Permissions::from_mode(0o644)).unwrap();
        }
        DataDirectory::open(folder.path()).unwrap();
        assert_eq!(stores.map(mode), [0o600; 3]);
        assert_eq!(["log-former.journal", "logbook.txt"].map(mode), [0o600, 0o644]);
    }
}
