//! What every part needs of the operating system.

use base::time::Time;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};
use tokio::net::TcpStream;

const LOG: &str = "relay::os";

/// What the kernel holds unsent for a connection leaves before any heartbeat that comes later.
#[cfg(target_os = "linux")]
const UNSENT_BYTES_MAX: u32 = 16 << 10;

/// Randomness of the operating system, for keys and seeds.
pub fn random_bytes<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).expect("the operating system gives randomness");
    bytes
}

/// What the wall clock shows, for ends that people have set.
pub fn now() -> Time {
    Time::ZERO + SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// What people call this machine, without its domain.
pub fn host_name() -> String {
    #[cfg(unix)]
    let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    #[cfg(not(unix))]
    let name = std::env::var("COMPUTERNAME").unwrap_or_default();
    match name.split('.').next() {
        Some(name) if !name.is_empty() => name.to_owned(),
        _ => "wordraft".to_owned(),
    }
}

/// By which the local network may find this machine.
pub fn local_name() -> String {
    format!("{}.local", host_name().to_ascii_lowercase())
}

/// Writes a file that only its owner reads, at once or not at all, and durably.
pub fn replace_file(directory: &Path, name: &str, bytes: &[u8]) -> io::Result<()> {
    let temporary = directory.join(format!("{name}.new"));
    let write = || -> io::Result<()> {
        let mut file = make_file(&temporary)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        hand_over(&temporary, directory);
        fs::rename(&temporary, directory.join(name))
    };
    write().inspect_err(|_| {
        // On a full disk others need the room.
        let _is_overwritten_later = fs::remove_file(&temporary);
    })?;
    sync_folder(directory)
}

/// An empty file that only its owner reads.
pub fn make_file(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.create(true).truncate(true).write(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)
}

/// What an administrator makes in the directory of a service is the service's: it could not read it otherwise.
pub fn hand_over(path: &Path, directory: &Path) {
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt as _, lchown};
        if let Ok(owner) = fs::metadata(directory) {
            // Only the administrator can, and only for them it makes a difference.
            let _refused = lchown(path, Some(owner.uid()), Some(owner.gid()));
        }
    }
    #[cfg(not(unix))]
    let _ = (path, directory);
}

/// Makes a folder where there is none, with all that it is to lie in. Only their owner can enter them, and their names are durable.
pub fn make_folders(path: &Path) -> io::Result<()> {
    let parent = folder_of(path);
    if path.is_dir() {
        // Whoever made it may have ended before its name was synced. What belongs to others cannot always be synced.
        let _is_durable = sync_folder(parent);
        return Ok(());
    }
    make_folders(parent)?;
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    match builder.create(path) {
        // Another process was faster.
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && path.is_dir() => {}
        made => made?,
    }
    sync_folder(parent)
}

/// Where a file is, or is to be.
pub fn folder_of(path: &Path) -> &Path {
    match path.parent() {
        Some(folder) if folder.as_os_str().is_empty() => Path::new("."),
        folder => folder.unwrap_or(path),
    }
}

/// A new name is durable once its folder is; elsewhere than on Unix folders cannot be opened.
pub fn sync_folder(directory: &Path) -> io::Result<()> {
    #[cfg(unix)]
    File::open(directory)?.sync_all()?;
    #[cfg(not(unix))]
    let _ = directory;
    Ok(())
}

/// Raises the number of files and connections that this process may have open to what the administrator allows. The usual 1,024 are
/// fewer than the connections that a relay accepts.
pub fn allow_open_files() {
    #[cfg(unix)]
    {
        use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
        let Rlimit { maximum, .. } = getrlimit(Resource::Nofile);
        if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }) {
            tracing::debug!(target: LOG, %error, "the limit of open files stays");
        }
    }
}

/// What the file's disk has left for us. `None` where the system does not say: a full disk then shows when it is written to.
pub fn free_bytes(path: &Path) -> Option<u64> {
    #[cfg(unix)]
    {
        let disk = rustix::fs::statvfs(path).ok()?;
        Some(disk.f_bavail.saturating_mul(disk.f_frsize))
    }
    #[cfg(not(unix))]
    {
        let _ = path;
        None
    }
}

/// For sockets of members: frames are small and somebody waits for each, so none is delayed to gather more, and none finds much
/// in front of it that the kernel holds for a slow connection.
pub fn make_prompt(stream: &TcpStream) {
    let made = stream.set_nodelay(true);
    #[cfg(target_os = "linux")]
    let made = made.and_then(|()| socket2::SockRef::from(stream).set_tcp_notsent_lowat(UNSENT_BYTES_MAX));
    if let Err(error) = made {
        tracing::debug!(target: LOG, %error, "a connection keeps its delay");
    }
}
