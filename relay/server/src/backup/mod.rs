//! A cluster's state at one index in one file, with every text and table that it names.

mod collect;
mod format;
mod restore;
#[cfg(test)]
mod tests;

pub use collect::{Backup, collect, manifest};
pub use format::{Manifest, Missing, ReadError, Reader, Record};
pub use restore::{Checked, RestoreError, check, check_empty};

use relay::os::{folder_of, sync_folder};
use std::io;
use std::path::Path;
use tempfile::NamedTempFile;

/// Puts a finished backup where it belongs. From then on it survives a power failure.
pub fn keep(file: NamedTempFile, path: &Path) -> io::Result<()> {
    file.as_file().sync_all()?;
    file.persist(path)?;
    sync_folder(folder_of(path))
}
