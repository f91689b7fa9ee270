//! The process group of a command that runs under a lock.

use crate::cli::failure::Failure;
use crate::cli::output::printable;
use crate::cli::signals;
use base::key::Version;
#[cfg(unix)]
use rustix::process::{self, Pid, Signal, WaitId, WaitIdOptions};
use std::ffi::OsString;
use std::io::IsTerminal as _;
use std::pin::pin;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::process::{Child, Command};
use tokio::time::{sleep, timeout};

/// No event reports that a process group has become empty.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Leftover processes may ignore the signal, and must not hold a day-long lock for hours.
const GRACE_MAX: Duration = Duration::from_secs(10);

/// The command with its children. Dropping it kills those that are left, since they would run without the lock.
pub struct Group {
    child: Child,
    grace: Duration,
    #[cfg(unix)]
    id: Option<Pid>,
}

impl Group {
    pub fn start(words: &[OsString], token: Version, grace: Duration) -> Result<Group, Failure> {
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).env("WORDRAFT_LOCK_TOKEN", token.to_string()).kill_on_drop(true);
        #[cfg(unix)]
        command.process_group(0);
        // Outside the terminal's own process group, reading from it would suspend the command.
        if std::io::stdin().is_terminal() {
            command.stdin(Stdio::null());
        }

        let shell = if cfg!(windows) { "cmd /c \"LINE\"" } else { "sh -c 'LINE'" };
        let child = command.spawn().map_err(|error| {
            Failure::failed(format!("{} cannot be started: {error}", printable(&words[0].to_string_lossy())))
                .hint(format!("for a line of the shell, use: -- {shell}"))
        })?;
        Ok(Group {
            #[cfg(unix)]
            id: child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)),
            child,
            grace: grace.min(GRACE_MAX),
        })
    }

    /// Waits for the command's end, and passes on the signals that would end this process.
    pub async fn wait(&mut self) -> Result<ExitStatus, Failure> {
        let mut signal = pin!(signals::received_from_terminal());
        let mut was_signalled = false;
        let status = loop {
            tokio::select! {
                status = self.child.wait() => break status,
                name = &mut signal => {
                    signal.set(signals::received_from_terminal());
                    self.signal(name);
                    was_signalled = true;
                }
                () = sleep(POLL_INTERVAL) => {}
            }
            if self.waits_for_terminal() {
                self.stop(self.grace).await;
                return Err(Failure::failed("the command was ended, because it tried to use the terminal")
                    .hint("a command under a lock cannot prompt: use an SSH agent, `sudo -n`, or a pipe for its input"));
            }
        };

        if was_signalled {
            tokio::select! {
                () = self.wait_for_children() => {}
                _second = signal => {}
            }
        }
        status.map_err(|error| Failure::failed(format!("the command cannot be awaited: {error}")))
    }

    /// Asks all processes to stop, and waits for at most this long.
    pub async fn stop(&mut self, time: Duration) {
        self.signal("SIGTERM");
        let ended = async {
            let _status = self.child.wait().await;
            self.wait_for_children().await;
        };
        let _killed_when_dropped = timeout(time, ended).await;
    }

    /// A signal ends a shell at once, while the programs that it has started are still cleaning up.
    async fn wait_for_children(&self) {
        let emptied = async {
            while self.has_processes() {
                sleep(POLL_INTERVAL).await;
            }
        };
        let _killed_when_dropped = timeout(self.grace, emptied).await;
    }
}

#[cfg(unix)]
impl Group {
    fn signal(&mut self, name: &str) {
        let Some(id) = self.id else { return };
        let signal = match name {
            "SIGINT" => Signal::INT,
            "SIGHUP" => Signal::HUP,
            "SIGQUIT" => Signal::QUIT,
            "SIGKILL" => Signal::KILL,
            _ => Signal::TERM,
        };

        // A stopped process acts on a signal only once it continues.
        for signal in [signal, Signal::CONT] {
            let _all_have_ended = process::kill_process_group(id, signal);
        }
    }

    fn has_processes(&self) -> bool {
        self.id.is_some_and(|id| process::test_kill_process_group(id).is_ok())
    }

    /// The kernel stops the whole group if one of its processes reads from the terminal, or turns off its echo.
    fn waits_for_terminal(&self) -> bool {
        let Some(id) = self.id else { return false };
        let Ok(Some(status)) =
            process::waitid(WaitId::Pid(id), WaitIdOptions::STOPPED | WaitIdOptions::NOHANG)
        else {
            return false;
        };
        matches!(status.stopping_signal().and_then(Signal::from_named_raw), Some(Signal::TTIN | Signal::TTOU))
    }
}

#[cfg(windows)]
impl Group {
    /// The console sends Ctrl-C to the command itself. Windows has no other way to ask it to stop.
    fn signal(&mut self, name: &str) {
        if let Some(id) = self.child.id().filter(|_| name != "SIGINT") {
            let with_children = ["/F", "/T", "/PID", &id.to_string()];
            let _best_effort = std::process::Command::new("taskkill").args(with_children).output();
            let _has_ended = self.child.start_kill();
        }
    }

    /// The children of a process that has ended cannot be found.
    fn has_processes(&self) -> bool {
        self.child.id().is_some()
    }

    /// Every process may use the console.
    fn waits_for_terminal(&self) -> bool {
        false
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.signal("SIGKILL");
    }
}
