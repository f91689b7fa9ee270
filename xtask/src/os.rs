//! Differences between Linux, macOS and Windows: the names of programs, links, and how processes are stopped.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

#[cfg(unix)]
pub use unix::*;
#[cfg(windows)]
pub use windows::*;

/// The values are those of `nice`.
#[derive(Clone, Copy)]
pub enum Priority {
    /// About half the share of an ordinary process.
    Lower = 3,
    /// Only what others leave.
    Lowest = 19,
}

/// The path of a compiled program, with `.exe` on Windows.
pub fn exe(path: &Path) -> PathBuf {
    with_suffix(path, std::env::consts::EXE_SUFFIX)
}

/// The file that runs under this name, if there is one.
pub fn find_program(path: &Path) -> Option<PathBuf> {
    // On Windows, npm has a file without a suffix too, but it is a script for Unix shells.
    let suffixes: &[&str] =
        if cfg!(windows) && path.extension().is_none() { &[".exe", ".cmd", ".bat"] } else { &[""] };
    suffixes.iter().map(|suffix| with_suffix(path, suffix)).find(|file| file.is_file())
}

fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut path = path.to_owned();
    path.as_mut_os_string().push(suffix);
    path
}

/// Where the installers of Chrome and Chromium put them. Only on Linux are they on the PATH.
pub fn browser_places() -> Vec<PathBuf> {
    let variable = |name| std::env::var_os(name).map(PathBuf::from);
    let (folders, programs) = if cfg!(windows) {
        let folders = ["ProgramFiles", "ProgramFiles(x86)", "LOCALAPPDATA"].map(variable).to_vec();
        (folders, [r"Google\Chrome\Application\chrome.exe", r"Chromium\Application\chrome.exe"])
    } else if cfg!(target_os = "macos") {
        let folders =
            vec![Some("/Applications".into()), variable("HOME").map(|home| home.join("Applications"))];
        (folders, ["Google Chrome.app/Contents/MacOS/Google Chrome", "Chromium.app/Contents/MacOS/Chromium"])
    } else {
        return Vec::new();
    };
    folders.iter().flatten().flat_map(|folder| programs.map(|program| folder.join(program))).collect()
}

/// The line that sets a variable in the system's usual shell.
pub fn export_line(name: &str, value: &str) -> String {
    if cfg!(windows) { format!("$env:{name} = '{value}'") } else { format!("export {name}={value}") }
}

/// From now on, Ctrl-C and the other termination signals set the returned flag instead of ending this process.
pub fn catch_termination() -> io::Result<Arc<AtomicBool>> {
    let flag = Arc::new(AtomicBool::new(false));
    for signal in TERMINATION_SIGNALS {
        signal_hook::flag::register(signal, Arc::clone(&flag))?;
    }
    Ok(flag)
}

/// Waits until a child has ended, without reaping it. Returns its processor time, with that of the processes that it has waited for.
#[cfg(target_os = "linux")]
pub fn processor_time_at_exit(child: &Child) -> Option<Duration> {
    use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};
    /// Linux's `USER_HZ` is 100.
    const TICK: Duration = Duration::from_millis(10);

    waitid(WaitId::Pid(Pid::from_child(child)), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT).ok()?;
    let status = std::fs::read_to_string(format!("/proc/{}/stat", child.id())).ok()?;

    // Fields 14 to 17 of proc_pid_stat(5). The second is a name in brackets, which may have spaces.
    let times = status.rsplit_once(") ")?.1.split(' ').skip(11).take(4);
    times.map(|ticks| Some(TICK * ticks.parse().ok()?)).sum()
}

/// Only Linux tells it to safe Rust.
#[cfg(not(target_os = "linux"))]
pub fn processor_time_at_exit(_child: &Child) -> Option<Duration> {
    None
}

#[cfg(unix)]
mod unix {
    use rustix::process::{Pid, Signal, kill_process, kill_process_group, setpriority_process};
    use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
    use std::io;
    pub use std::os::unix::fs::{symlink as link_file, symlink as link_folder};
    use std::os::unix::process::CommandExt as _;
    use std::process::{Child, Command};

    pub const PYTHON: &str = "python3";
    /// The folder of a virtual environment that holds its programs.
    pub const VENV_PROGRAMS: &str = "bin";
    pub(super) const TERMINATION_SIGNALS: [i32; 3] = [SIGINT, SIGTERM, SIGHUP];

    pub fn is_root() -> bool {
        rustix::process::geteuid().is_root()
    }

    /// In its own process group, a command does not receive Ctrl-C, and can be stopped together with its children.
    pub fn own_group(command: &mut Command) {
        command.process_group(0);
    }

    pub fn spawn_at(priority: super::Priority, command: &mut Command) -> io::Result<Child> {
        let child = command.spawn()?;
        let _best_effort = setpriority_process(Some(Pid::from_child(&child)), priority as i32);
        Ok(child)
    }

    /// Passes Ctrl-C on to a process that was started with [`own_group`].
    pub fn forward_interrupt(pid: u32) {
        send(pid, Signal::INT);
    }

    pub fn terminate(pid: u32) {
        send(pid, Signal::TERM);
    }

    pub fn kill(pid: u32) {
        send(pid, Signal::KILL);
    }

    /// Signals the group that the process leads, or else only the process.
    fn send(pid: u32, signal: Signal) {
        if let Some(pid) = i32::try_from(pid).ok().and_then(Pid::from_raw) {
            let _may_have_ended = kill_process_group(pid, signal).or_else(|_| kill_process(pid, signal));
        }
    }
}

#[cfg(windows)]
mod windows {
    use signal_hook::consts::{SIGBREAK, SIGINT};
    use std::io;
    pub use std::os::windows::fs::symlink_dir as link_folder;
    use std::os::windows::process::CommandExt as _;
    use std::path::Path;
    use std::process::{Child, Command};

    /// `python3` is usually a stub that opens the Microsoft Store.
    pub const PYTHON: &str = "python";
    pub const VENV_PROGRAMS: &str = "Scripts";
    pub(super) const TERMINATION_SIGNALS: [i32; 2] = [SIGINT, SIGBREAK];
    const IDLE_PRIORITY_CLASS: u32 = 0x40;

    pub fn is_root() -> bool {
        false
    }

    /// Copies the file, because symbolic links need a privilege.
    pub fn link_file(original: impl AsRef<Path>, link: impl AsRef<Path>) -> io::Result<()> {
        std::fs::copy(original, link).map(drop)
    }

    /// Safe Rust cannot send Ctrl-C, so children stay in our group and receive it from the console.
    pub fn own_group(_command: &mut Command) {}

    pub fn spawn_at(priority: super::Priority, command: &mut Command) -> io::Result<Child> {
        // Windows has no shares: any lower class runs only when the others wait.
        if let super::Priority::Lowest = priority {
            command.creation_flags(IDLE_PRIORITY_CLASS);
        }
        command.spawn()
    }

    /// The console has delivered it already.
    pub fn forward_interrupt(_pid: u32) {}

    pub fn terminate(pid: u32) {
        kill(pid);
    }

    pub fn kill(pid: u32) {
        let _may_have_ended = Command::new("taskkill").args(["/F", "/T", "/PID", &pid.to_string()]).output();
    }
}
