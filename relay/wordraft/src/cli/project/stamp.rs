//! What shows that a file has changed, without reading it.

use serde::{Deserialize, Serialize};
use std::fs::Metadata;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// FAT rounds times to this. A file that is younger may change again without getting a new time.
const TIME_RESOLUTION: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Stamp {
    bytes: u64,
    /// Since 1970.
    modified: Duration,
    /// Files from one archive can agree in size and time, and some programs restore the time after an edit.
    identity: Option<Identity>,
}

/// Its inode with the time at which that changed, or when it was created.
type Identity = [i64; 3];

impl Stamp {
    pub fn of(path: &Path) -> Option<Stamp> {
        let metadata = path.metadata().ok()?;
        let modified = metadata.modified().ok()?.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        Some(Stamp { bytes: metadata.len(), modified, identity: identity(&metadata) })
    }

    /// Whether both exist, and nothing says that the file has changed between them.
    pub fn agree(one: Option<Stamp>, other: Option<Stamp>) -> bool {
        one.zip(other).is_some_and(|(one, other)| {
            let is_same_file = one.identity.zip(other.identity).is_none_or(|(one, other)| one == other);
            (one.bytes, one.modified) == (other.bytes, other.modified) && is_same_file
        })
    }

    /// Whether any later change will show.
    pub fn is_final(self) -> bool {
        !(SystemTime::UNIX_EPOCH + self.modified).elapsed().is_ok_and(|age| age < TIME_RESOLUTION)
    }
}

/// `None` for a file that a cloud drive has evicted, which changes its inode but not its content.
#[cfg(unix)]
fn identity(metadata: &Metadata) -> Option<Identity> {
    use std::os::unix::fs::MetadataExt as _;

    #[cfg(target_os = "macos")]
    {
        const SF_DATALESS: u32 = 0x4000_0000;
        if std::os::macos::fs::MetadataExt::st_flags(metadata) & SF_DATALESS != 0 {
            return None;
        }
    }
    Some([metadata.ino() as i64, metadata.ctime(), metadata.ctime_nsec()])
}

#[cfg(not(unix))]
fn identity(metadata: &Metadata) -> Option<Identity> {
    let created = metadata.created().ok()?.duration_since(SystemTime::UNIX_EPOCH).ok()?;
    Some([0, created.as_secs() as i64, created.subsec_nanos().into()])
}
