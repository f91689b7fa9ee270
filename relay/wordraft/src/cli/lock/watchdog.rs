//! Ends a command whose `wordraft lock` has crashed or was killed, before the lock expires and another process takes it.

use rustix::process::Pid;
use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

/// The second `read` returns when the pipe closes, however this process has ended.
const SCRIPT: &str = r#"read -r group || exit; read -r _; kill -s KILL -- "-$group""#;

/// A shell that kills a process group if this process ends without dropping it.
pub struct Watchdog(Child);

impl Watchdog {
    /// Returns `None` on a system without a shell.
    pub fn start() -> Option<Watchdog> {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", SCRIPT]).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        // A signal to the group of this process, or to that of the command, must not reach it.
        shell.process_group(0);
        shell.spawn().ok().map(Watchdog)
    }

    pub fn guard(&mut self, group: Pid) {
        if let Some(pipe) = &mut self.0.stdin {
            let _shell_was_killed = pipe.write_all(format!("{}\n", group.as_raw_nonzero()).as_bytes());
        }
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        let _has_ended = self.0.kill().and_then(|()| self.0.wait());
    }
}
