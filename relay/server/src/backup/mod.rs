//! Backup and restore. A backup is one file with a snapshot of the state, and every text and table that it refers to.

mod collect;
mod existing;
mod format;
mod restore;
#[cfg(test)]
mod tests;

pub(crate) use collect::collect;
pub use collect::{Backup, manifest};
pub use existing::{Existing, ReasonToKeep};
pub use format::{Manifest, Missing, ReadError, Reader, Record};
pub use restore::{Checked, RestoreError, check, check_empty};

use relay::os::{folder_of, sync_folder};
use std::io;
use std::path::Path;
use tempfile::NamedTempFile;

/// Durably moves a finished backup to `path`.
pub fn keep(file: NamedTempFile, path: &Path) -> io::Result<()> {
    file.as_file().sync_all()?;
    file.persist(path)?;
    sync_folder(folder_of(path))
}
