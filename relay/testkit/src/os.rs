//! The calls that differ between systems, so that every test compiles everywhere.
//!
//! Those that Windows lacks panic there. A test that uses one is skipped by name, with a reason that starts with "needs Unix" or
//! "needs Linux": `#[cfg_attr(windows, ignore = "needs Unix signals")]`.

use std::fs::File;
use std::io::{self, Seek as _, SeekFrom, Write as _};

#[cfg(unix)]
pub use unix::*;
#[cfg(windows)]
pub use windows::*;

#[derive(Clone, Copy, Debug)]
pub enum Signal {
    Abort,
    Continue,
    Interrupt,
    Kill,
    Stop,
    Terminate,
}

/// The file name of a compiled program.
pub fn exe(name: &str) -> String {
    format!("{name}{}", std::env::consts::EXE_SUFFIX)
}

/// The environment in which Debian's libfaketime sets a process's time of day. Its timers keep running as before.
pub fn faketime() -> Vec<(&'static str, std::ffi::OsString)> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut found = std::env::split_paths(&path).map(|folder| folder.join("libfaketimeMT.so.1"));
    let library =
        found.find(|library| library.is_file()).expect("`cargo xtask test` puts it into target/tools/bin");
    vec![("LD_PRELOAD", library.into()), ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into())]
}

pub fn write_at(mut file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    file.seek(SeekFrom::Start(offset))?;
    file.write_all(bytes)
}

/// macOS starts a process with a limit of 256 open files, which parallel tests with sockets exceed.
pub fn allow_open_files() {
    #[cfg(target_os = "macos")]
    {
        use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
        const OPEN_MAX: u64 = 10_240;
        let limit = getrlimit(Resource::Nofile);
        let current = limit.current.map(|current| current.max(OPEN_MAX));
        let _best_effort = setrlimit(Resource::Nofile, Rlimit { current, ..limit });
    }
}

#[cfg(unix)]
mod unix {
    use super::Signal;
    use rustix::process::{self, Pid};
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt as _;
    use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
    use std::os::unix::process::CommandExt as _;
    use std::path::Path;
    use std::process::{Child, Command};
    use std::{fs, io};

    pub(crate) fn own_group(command: &mut Command) {
        command.process_group(0);
    }

    pub(crate) fn kill_with_children(child: &mut Child) {
        let _may_be_empty = process::kill_process_group(Pid::from_child(child), process::Signal::KILL);
    }

    pub fn send(pid: u32, signal: Signal) -> io::Result<()> {
        Ok(process::kill_process(native_pid(pid), native_signal(signal))?)
    }

    pub fn signal_number(signal: Signal) -> i32 {
        native_signal(signal).as_raw()
    }

    fn native_pid(pid: u32) -> Pid {
        i32::try_from(pid).ok().and_then(Pid::from_raw).expect("a pid is a positive number")
    }

    fn native_signal(signal: Signal) -> process::Signal {
        match signal {
            Signal::Abort => process::Signal::ABORT,
            Signal::Continue => process::Signal::CONT,
            Signal::Interrupt => process::Signal::INT,
            Signal::Kill => process::Signal::KILL,
            Signal::Stop => process::Signal::STOP,
            Signal::Terminate => process::Signal::TERM,
        }
    }

    /// In a container without an init process, a killed orphan remains as a zombie.
    pub fn is_alive(pid: u32) -> bool {
        let is_zombie =
            fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| stat.contains(") Z "));
        process::test_kill_process(native_pid(pid)).is_ok() && !is_zombie
    }

    /// The permission bits, such as `0o600`.
    pub fn mode(path: &Path) -> u32 {
        fs::metadata(path).expect("the file exists").mode() & 0o777
    }

    pub fn set_mode(path: &Path, mode: u32) {
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).expect("the file is the test's");
    }

    pub fn device_and_inode(path: &Path) -> (u64, u64) {
        let metadata = fs::metadata(path).expect("the file exists");
        (metadata.dev(), metadata.ino())
    }

    pub fn link_folder(original: &Path, link: &Path) -> io::Result<()> {
        std::os::unix::fs::symlink(original, link)
    }

    /// Only Linux stores names that are not UTF-8.
    pub fn file_name(bytes: &[u8]) -> &OsStr {
        OsStr::from_bytes(bytes)
    }
}

#[cfg(windows)]
mod windows {
    use super::Signal;
    use std::ffi::OsStr;
    use std::io;
    use std::path::Path;
    use std::process::{Child, Command};

    /// Windows finds the children of a process without a group.
    pub(crate) fn own_group(_command: &mut Command) {}

    pub(crate) fn kill_with_children(child: &mut Child) {
        if matches!(child.try_wait(), Ok(None)) {
            let pid = child.id().to_string();
            let _best_effort = Command::new("taskkill").args(["/F", "/T", "/PID", &pid]).output();
            let _may_have_ended = child.kill();
        }
    }

    pub fn send(_pid: u32, _signal: Signal) -> io::Result<()> {
        needs_unix("signals")
    }

    pub fn signal_number(_signal: Signal) -> i32 {
        needs_unix("signals")
    }

    pub fn is_alive(_pid: u32) -> bool {
        needs_unix("signals")
    }

    pub fn mode(_path: &Path) -> u32 {
        needs_unix("permissions")
    }

    pub fn set_mode(_path: &Path, _mode: u32) {
        needs_unix("permissions")
    }

    pub fn device_and_inode(_path: &Path) -> (u64, u64) {
        needs_unix("inodes")
    }

    pub fn link_folder(original: &Path, link: &Path) -> io::Result<()> {
        std::os::windows::fs::symlink_dir(original, link)
    }

    pub fn file_name(bytes: &[u8]) -> &OsStr {
        str::from_utf8(bytes).expect("only Linux stores names that are not UTF-8").as_ref()
    }

    fn needs_unix(what: &str) -> ! {
        panic!("mark this test with #[cfg_attr(windows, ignore = \"needs Unix {what}\")]")
    }
}
