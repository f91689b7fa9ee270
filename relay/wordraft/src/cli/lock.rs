//! `wordraft lock`: runs a command while it holds a [`Lease`].

mod forwarding;
mod group;
#[cfg(unix)]
mod watchdog;

use super::client::{self, Http};
use super::failure::Failure;
use super::output::printable;
use super::{Global, kv, signals};
use api::Ttl;
use api::client::Lease;
use base::key::{Key, Version};
use group::Group;
use server::person;
use std::ffi::OsString;
use std::process::ExitStatus;
use std::time::Duration;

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
    let shown = printable(name.as_str()).to_string();
    let us =
        format!("{} on {}, process {}", person::name(), wordraft_relay::os::host_name(), std::process::id());
    let lease = Lease::new(client::of(&global.relay)?, name, &us, ttl)?;
    let mut holder = String::new();
    let waiting = |other: &str| {
        if other != holder && !global.json {
            print_message!("wordraft: waiting for the lock {shown}, which is held by {}", printable(other));
        }
        other.clone_into(&mut holder);
    };
    let acquired = tokio::select! {
        token = lease.acquire(timeout.map(|Ttl(time)| time), waiting) => token.map_err(Failure::from),
        _ = signals::received() => Err(Failure::interrupted()),
    };
    let ended = async { supervise(&lease, acquired?, &command, lease.interval()).await }.await;
    // Even after a failure, a write may have succeeded.
    lease.release().await;
    std::process::exit(exit_code(ended?))
}

/// `grace`: how long the command's children may take to stop after a signal, once the command itself has ended.
async fn supervise(
    lease: &Lease<Http>,
    token: Version,
    command: &[OsString],
    grace: Duration,
) -> Result<ExitStatus, Failure> {
    let mut group = Group::start(command, token, grace)?;
    let lost = tokio::select! {
        status = group.wait() => return status,
        lost = lease.keep() => lost,
    };
    group.stop(lease.time_left()).await;
    Err(Failure::conflict(format!("{}. The command was ended", lost.message)).hint(lost.hint))
}

/// As in a shell: 128 and the signal's number, if one has ended the command.
fn exit_code(status: ExitStatus) -> i32 {
    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return 128 + signal;
    }
    status.code().unwrap_or(1)
}
