//! The process group of a command that runs under a lock.

use super::forwarding::{Signal, Signals, TERMINATE};
#[cfg(unix)]
use super::watchdog::Watchdog;
use crate::cli::failure::Failure;
use crate::cli::output::printable;
use base::key::Version;
#[cfg(unix)]
use rustix::process::{self, Pid, WaitId, WaitIdOptions};
use std::ffi::OsString;
use std::io::IsTerminal as _;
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
    signals: Signals,
    #[cfg(unix)]
    id: Option<Pid>,
    #[cfg(unix)]
    _watchdog: Option<Watchdog>,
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

        let mut signals = Signals::catch();
        #[cfg(unix)]
        let mut watchdog = Watchdog::start();

        let shell = if cfg!(windows) { "cmd /c \"LINE\"" } else { "sh -c 'LINE'" };
        let child = command.spawn().map_err(|error| {
            Failure::failed(format!("{} cannot be started: {error}", printable(&words[0].to_string_lossy())))
                .hint(format!("for a line of the shell, use: -- {shell}"))
        })?;
        signals.catch_from_terminal();

        #[cfg(unix)]
        let id = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?));
        #[cfg(unix)]
        if let (Some(watchdog), Some(id)) = (&mut watchdog, id) {
            watchdog.guard(id);
        }
        Ok(Group {
            child,
            grace: grace.min(GRACE_MAX),
            signals,
            #[cfg(unix)]
            id,
            #[cfg(unix)]
            _watchdog: watchdog,
        })
    }

    /// Waits for the command's end, and passes on the signals that would end this process.
    pub async fn wait(&mut self) -> Result<ExitStatus, Failure> {
        let mut was_signalled = false;
        let status = loop {
            tokio::select! {
                status = self.child.wait() => break status,
                signal = self.signals.next() => {
                    self.signal(signal);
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
            self.wait_for_children().await;
        }
        status.map_err(|error| Failure::failed(format!("the command cannot be awaited: {error}")))
    }

    /// Asks all processes to stop, and waits for at most this long.
    pub async fn stop(&mut self, time: Duration) {
        self.signal(TERMINATE);
        let ended = async {
            let _status = self.child.wait().await;
            self.wait_for_children().await;
        };
        let _killed_when_dropped = timeout(time, ended).await;
    }

    /// A signal ends a shell at once, while the programs that it has started are still cleaning up.
    async fn wait_for_children(&mut self) {
        let grace = self.grace;
        let emptied = async {
            while self.has_processes() {
                tokio::select! {
                    () = sleep(POLL_INTERVAL) => {}
                    _second = self.signals.next() => break,
                }
            }
        };
        let _killed_when_dropped = timeout(grace, emptied).await;
    }
}

#[cfg(unix)]
impl Group {
    #[expect(unsafe_code, reason = "rustix has no safe way to name a real-time signal")]
    fn signal(&mut self, signal: Signal) {
        let Some(id) = self.id else { return };

        // A stopped process acts on a signal only once it continues.
        for signal in [signal, libc::SIGCONT] {
            // SAFETY: the call takes only integers, and the group is not that of this process.
            let _all_have_ended = unsafe { libc::killpg(id.as_raw_nonzero().get(), signal) };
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
        matches!(status.stopping_signal(), Some(libc::SIGTTIN | libc::SIGTTOU))
    }
}

#[cfg(windows)]
impl Group {
    /// The console sends Ctrl-C to the command itself. Windows has no other way to ask it to stop.
    fn signal(&mut self, signal: Signal) {
        if let Some(id) = self.child.id().filter(|_| signal != super::forwarding::INTERRUPT) {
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
        #[cfg(unix)]
        self.signal(libc::SIGKILL);
        #[cfg(windows)]
        self.signal(TERMINATE);
    }
}
