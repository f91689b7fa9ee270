//! Lets a user's commands find that user's relay where a link without a secret does not suffice: `open` has had to start the relay at
//! another port, or the system cannot tell the relay who is connected.
//!
//! Such a relay leaves a record in the user's data directory. The record counts only while the relay holds its lock, so that no command
//! sends a token to a program that has taken over the port.

use super::failure::Failure;
use super::link::Link;
use super::local_network::read_secret;
use serde::{Deserialize, Serialize};
use server::driver::user_directory;
use server::host::RunningRelay;
use std::fs::{File, TryLockError};
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use wordraft_relay::os;

const FOLDER: &str = "running";

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    listen: SocketAddr,
    /// `None` if the relay's own user needs no secret.
    secret_file: Option<PathBuf>,
}

/// The relay is found until this value is dropped.
pub struct Registration {
    _lock: File,
}

/// Leads links with the address `expected` to this relay. A failure is only logged, since the relay's whole link still works.
pub fn register(expected: SocketAddr, running: &RunningRelay) -> Option<Registration> {
    let save = || {
        let folder = user_directory().map_err(io::Error::other)?.join(FOLDER);
        let secret_file = running.secret_file.as_deref().map(std::path::absolute).transpose()?;
        write(&folder, expected, &Record { listen: running.addr, secret_file })
    };
    save().inspect_err(|error| tracing::warn!(%error, "other commands need this relay's whole link")).ok()
}

/// The link to the registered relay that stands in for this link's, or else the same link.
pub fn resolve(link: Link) -> Result<Link, Failure> {
    let Some(expected) = link.local_address().filter(|_| link.pass().is_none()) else { return Ok(link) };
    let Ok(directory) = user_directory() else { return Ok(link) };
    let Some(record) = read(&directory.join(FOLDER), expected) else { return Ok(link) };

    let secret = record.secret_file.as_deref().map(read_secret).transpose()?;
    Ok(Link::new(format!("http://{}", record.listen), link.room().clone(), None).or_pass(secret))
}

fn write(folder: &Path, expected: SocketAddr, record: &Record) -> io::Result<Registration> {
    os::make_folders(folder)?;
    // Windows lets no other process read a locked file, so the lock has a file of its own.
    let lock = os::open_file(&folder.join(file_name(expected, "lock")))?;
    lock.try_lock()?;
    os::replace_file(folder, &file_name(expected, "json"), &serde_json::to_vec(record)?)?;
    Ok(Registration { _lock: lock })
}

fn read(folder: &Path, expected: SocketAddr) -> Option<Record> {
    let lock = File::open(folder.join(file_name(expected, "lock"))).ok()?;
    let is_running = matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock));
    if !is_running {
        return None;
    }
    os::read_json(&folder.join(file_name(expected, "json"))).ok()?
}

fn file_name(address: SocketAddr, extension: &str) -> String {
    // Windows allows no colon in a name.
    format!("{address}.{extension}").replace(':', "-")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_counts_only_while_its_relay_runs() {
        let folder = tempfile::tempdir().unwrap();
        let expected = "127.0.0.1:3000".parse().unwrap();
        let record =
            Record { listen: "127.0.0.1:13000".parse().unwrap(), secret_file: Some("secret".into()) };
        assert_eq!(read(folder.path(), expected), None);

        let Registration { _lock: lock } = write(folder.path(), expected, &record).unwrap();
        assert_eq!(read(folder.path(), "127.0.0.1:3001".parse().unwrap()), None);
        assert_eq!(read(folder.path(), expected), Some(record));

        // A child process of another test may share the file, so closing it would not always unlock it.
        lock.unlock().unwrap();
        assert_eq!(read(folder.path(), expected), None);
    }
}
