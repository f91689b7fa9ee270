//! Portable wrappers around system calls: randomness, time, durable files and socket options.

use base::time::Time;
use serde::de::DeserializeOwned;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::net::{TcpSocket, TcpStream};

const LOG: &str = "relay::os";

/// Limits the kernel's unsent data for a connection, because a heartbeat has to queue behind it.
#[cfg(target_os = "linux")]
const UNSENT_BYTES_MAX: u32 = 16 << 10;

/// Secure random bytes, for keys and seeds.
pub fn random_bytes<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).expect("the operating system gives randomness");
    bytes
}

/// The wall-clock time, for expiry dates.
pub fn now() -> Time {
    Time::ZERO + SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// This machine's host name, without its domain.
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

/// This machine's mDNS name.
pub fn local_name() -> String {
    format!("{}.local", host_name().to_ascii_lowercase())
}

/// Replaces a file atomically and durably. Only its owner can read it.
pub fn replace_file(directory: &Path, name: &str, bytes: &[u8]) -> io::Result<()> {
    let temporary = directory.join(format!("{name}.new"));
    let write = || -> io::Result<()> {
        let mut file = make_file(&temporary)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        inherit_owner(&temporary, directory);
        fs::rename(&temporary, directory.join(name))
    };
    write().inspect_err(|_| {
        // Frees the space, in case the disk is full.
        let _is_overwritten_later = fs::remove_file(&temporary);
    })?;
    sync_folder(directory)
}

/// Parses a JSON file. `None` if it does not exist.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        bytes => Ok(Some(serde_json::from_slice(&bytes?)?)),
    }
}

/// Creates or truncates a file that only its owner can read.
pub fn make_file(path: &Path) -> io::Result<File> {
    creating_privately().truncate(true).open(path)
}

/// Opens a file for reading and writing. If it is missing, it is created so that only its owner can read it.
pub fn open_file(path: &Path) -> io::Result<File> {
    creating_privately().truncate(false).read(true).open(path)
}

fn creating_privately() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.create(true).write(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
}

/// Takes all permissions for a file or folder from users other than its owner. On Windows, files have those of their folder.
pub fn make_private(path: &Path) {
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt as _;
        const OF_OTHERS: u32 = 0o077;
        let Ok(mode) = fs::metadata(path).map(|file| file.permissions().mode()) else { return };
        // Some file systems have no permissions, which is no reason not to start.
        if mode & OF_OTHERS != 0
            && let Err(error) = fs::set_permissions(path, fs::Permissions::from_mode(mode & !OF_OTHERS))
        {
            tracing::warn!(target: LOG, path = %path.display(), %error, "other users of this computer may be able to read this");
        }
    }
    #[cfg(not(unix))]
    let _ = path;
}

/// Gives `path` the owner of `directory`, so that a service can read files that root creates there.
pub fn inherit_owner(path: &Path, directory: &Path) {
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt as _, lchown};
        if let Ok(owner) = fs::metadata(directory) {
            // Only root may do this, and only root needs to.
            let _refused = lchown(path, Some(owner.uid()), Some(owner.gid()));
        }
    }
    #[cfg(not(unix))]
    let _ = (path, directory);
}

/// Durably creates a folder and its missing parents. Only their owner can enter them.
pub fn make_folders(path: &Path) -> io::Result<()> {
    let parent = folder_of(path);
    if path.is_dir() {
        // Its creator may have crashed before syncing it. This can fail if another user owns the parent.
        let _is_durable = sync_folder(parent);
        return Ok(());
    }
    // A drive that does not exist is its own parent.
    if parent != path {
        make_folders(parent)?;
    }
    #[cfg_attr(windows, expect(unused_mut))]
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

/// The parent of `path`, or `.` for a bare file name.
pub fn folder_of(path: &Path) -> &Path {
    match path.parent() {
        Some(folder) if folder.as_os_str().is_empty() => Path::new("."),
        folder => folder.unwrap_or(path),
    }
}

/// Makes the folder's entries durable. Only on Unix: other systems cannot open folders.
pub fn sync_folder(directory: &Path) -> io::Result<()> {
    #[cfg(unix)]
    File::open(directory)?.sync_all()?;
    #[cfg(not(unix))]
    let _ = directory;
    Ok(())
}

/// Raises the soft limit on open files to the hard limit. A relay accepts more connections than the usual 1,024.
pub fn allow_open_files() {
    #[cfg(unix)]
    {
        use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
        let Rlimit { maximum, .. } = getrlimit(Resource::Nofile);
        // macOS reports no hard limit, but may refuse more than its OPEN_MAX.
        let current = maximum.or(Some(10_240));
        if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current, maximum }) {
            tracing::debug!(target: LOG, %error, "cannot raise the limit on open files");
        }
    }
}

/// The available space on the disk of `path`. `None` if unknown: a full disk is then detected when a write fails.
pub fn free_bytes(path: &Path) -> Option<u64> {
    #[cfg(unix)]
    {
        let disk = rustix::fs::statvfs(path).ok()?;
        Some(disk.f_bavail.saturating_mul(disk.f_frsize))
    }
    #[cfg(windows)]
    fs4::available_space(path).ok()
}

/// Binds a server's socket, with Linux's rules on every system.
pub fn bind(socket: &TcpSocket, address: SocketAddr) -> io::Result<()> {
    // Other systems let one program listen on 0.0.0.0 and another on 127.0.0.1, with the same port.
    let loopback = SocketAddr::from((Ipv4Addr::LOCALHOST, address.port()));
    if !cfg!(target_os = "linux")
        && (address.ip().is_unspecified() || address == loopback)
        && std::net::TcpStream::connect_timeout(&loopback, Duration::from_millis(50)).is_ok()
    {
        return Err(io::ErrorKind::AddrInUse.into());
    }
    // On Windows, this option would let other processes bind the same address.
    #[cfg(unix)]
    socket.set_reuseaddr(true)?;
    #[cfg(windows)]
    if address.is_ipv6() {
        socket2::SockRef::from(socket).set_only_v6(false)?;
    }
    socket.bind(address)
}

/// Tunes a socket for latency: disables Nagle's algorithm, and keeps the kernel's send queue short.
pub fn set_low_latency(stream: &TcpStream) {
    let made = stream.set_nodelay(true);
    #[cfg(target_os = "linux")]
    let made = made.and_then(|()| socket2::SockRef::from(stream).set_tcp_notsent_lowat(UNSENT_BYTES_MAX));
    if let Err(error) = made {
        tracing::debug!(target: LOG, %error, "cannot set a socket's low-latency options");
    }
}
