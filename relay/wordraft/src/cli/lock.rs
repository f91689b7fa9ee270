//! `wordraft lock`: runs a command while it holds a [`Lease`].

use super::client::Client;
use super::failure::{Failure, Kind};
use super::lease::{Held, Lease};
use super::output::printable;
use super::{Global, kv, signals};
use node::state_machine::Key;
use server::api::Ttl;
use std::ffi::OsString;
use std::io::IsTerminal as _;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::process::{Child, Command};
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

/// With less, an ordinary election would end the command.
const TTL_MIN: Duration = Duration::from_secs(3);

/// Run a command while holding a lock
///
/// Waits for the lock, renews it while the command runs, and releases it afterwards. The command gets a fencing token, which is
/// larger for each later holder, in WORDRAFT_LOCK_TOKEN. If the lock is lost, the command and its children get SIGTERM and then
/// SIGKILL, and the exit code is 5. Otherwise it is the command's.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Name of the lock's key
    #[arg(value_parser = kv::reachable)]
    name: Key,
    /// How long the lock outlives a holder that has died. The command survives an outage of half this time
    #[arg(long, value_name = "TIME", default_value = "20s")]
    ttl: Ttl,
    /// Give up waiting for the lock after this time, such as 90s or 2h, with exit code 6
    #[arg(long, value_name = "TIME")]
    timeout: Option<Ttl>,
    /// The command and its arguments, after --
    #[arg(last = true, required = true)]
    command: Vec<OsString>,
}

/// Returns only if the command did not run to its end.
pub async fn run(global: &Global, arguments: Arguments) -> Result<(), Failure> {
    let Arguments { name, ttl: Ttl(ttl), timeout, command } = arguments;
    if ttl < TTL_MIN {
        return Err(Failure::usage(format!("--ttl is at least {} s", TTL_MIN.as_secs())));
    }
    let shown = printable(name.as_str()).to_string();
    let lease = Lease::new(Client::new(global.relay.clone())?, name, ttl);
    let mut holder = String::new();
    let waiting = |other: &str| {
        if other != holder && !global.json {
            print_message!("wordraft: waiting for the lock {shown}, which is held by {}", printable(other));
        }
        other.clone_into(&mut holder);
    };
    let acquired = tokio::select! {
        held = lease.acquire(waiting) => Ok(held?),
        () = sleep(timeout.map_or(Duration::MAX, |Ttl(time)| time)) => {
            Err(Failure::new(Kind::TimedOut, format!("the lock {shown} was not free in time")).hint("`wordraft kv get` shows its holder"))
        }
        _ = signals::received() => Err(Failure::interrupted()),
    };
    let ended = async { supervise(&lease, acquired?, &command).await }.await;
    // Even after a failure, a write may have succeeded.
    lease.release().await;
    std::process::exit(exit_code(ended?))
}

async fn supervise(lease: &Lease, mut held: Held, command: &[OsString]) -> Result<ExitStatus, Failure> {
    let mut group = Group::start(command, held)?;
    let keep = async {
        // Of the six intervals that the key lives, one passes before the renewal, three are for retries, one is for the
        // command to stop, and the last covers clocks that run at different rates.
        loop {
            sleep_until(held.since + lease.interval()).await;
            match timeout_at(held.since + 4 * lease.interval(), lease.renew(held)).await {
                Ok(Ok(renewed)) => held = renewed,
                Ok(Err(failure)) => return failure.to_string(),
                Err(_elapsed) => return "it could not be renewed in time".to_owned(),
            }
        }
    };
    let why = tokio::select! {
        status = group.wait() => return status,
        why = keep => why,
    };
    group.stop(held.since + 5 * lease.interval()).await;
    Err(Failure::conflict(format!("the lock was lost, so the command was ended: {why}"))
        .hint("see `wordraft status`; a longer --ttl survives longer outages"))
}

/// The command with its children. Dropping it kills those that are left, since they would run without the lock.
struct Group {
    child: Child,
    #[cfg(unix)]
    id: Option<rustix::process::Pid>,
}

impl Group {
    fn start(words: &[OsString], held: Held) -> Result<Group, Failure> {
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).env("WORDRAFT_LOCK_TOKEN", held.version.to_string()).kill_on_drop(true);
        #[cfg(unix)]
        command.process_group(0);
        // Outside the terminal's own process group, reading from it would suspend the command.
        if std::io::stdin().is_terminal() {
            command.stdin(Stdio::null());
        }
        let child = command.spawn().map_err(|error| {
            Failure::failed(format!("{} cannot be started: {error}", printable(&words[0].to_string_lossy())))
                .hint("for a line of the shell, use: -- sh -c 'LINE'")
        })?;
        Ok(Group {
            #[cfg(unix)]
            id: child.id().and_then(|id| rustix::process::Pid::from_raw(id.try_into().ok()?)),
            child,
        })
    }

    /// Passes on the signals that would end this process. The lock is kept until the command has finished.
    async fn wait(&mut self) -> Result<ExitStatus, Failure> {
        loop {
            tokio::select! {
                status = self.child.wait() => {
                    return status.map_err(|error| Failure::failed(format!("the command cannot be awaited: {error}")));
                }
                name = signals::received_or_hung_up() => self.signal(name),
            }
        }
    }

    async fn stop(mut self, deadline: Instant) {
        self.signal("SIGTERM");
        let _killed_anyway = timeout_at(deadline, self.child.wait()).await;
    }

    #[cfg(unix)]
    fn signal(&mut self, name: &str) {
        use rustix::process::{Signal, kill_process_group};
        let signal = match name {
            "SIGINT" => Signal::INT,
            "SIGHUP" => Signal::HUP,
            "SIGKILL" => Signal::KILL,
            _ => Signal::TERM,
        };
        let _all_have_ended = self.id.map(|id| kill_process_group(id, signal));
    }

    #[cfg(not(unix))]
    fn signal(&mut self, _: &str) {
        let _has_ended = self.child.start_kill();
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.signal("SIGKILL");
    }
}

/// As in a shell: 128 and the signal's number, if one has ended the command.
fn exit_code(status: ExitStatus) -> i32 {
    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return 128 + signal;
    }
    status.code().unwrap_or(1)
}
