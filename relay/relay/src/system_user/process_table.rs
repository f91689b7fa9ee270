//! Finds the processes that have a socket open on macOS and Windows, and compares their users with that of this process.
//!
//! The table has only the local address of each socket. That suffices, because these systems do not let a user bind an address that
//! another user's socket has.

use super::Ends;
use listeners::{Protocol, SocketState};
use std::net::SocketAddr;
use sysinfo::{Pid, Process, ProcessRefreshKind, ProcessesToUpdate, System, UpdateKind};
use tokio::task::spawn_blocking;

pub(super) async fn owns_far_end(Ends { near, far }: Ends) -> bool {
    // The near end is this user's, and must not vouch for the far one.
    near != far && spawn_blocking(move || owns(far, SocketState::Established)).await.unwrap_or(false)
}

pub(super) async fn owns_listener(address: SocketAddr) -> bool {
    spawn_blocking(move || owns(address, SocketState::Listen)).await.unwrap_or(false)
}

/// Whether there are sockets with this local address and state, and all are this user's.
fn owns(address: SocketAddr, state: SocketState) -> bool {
    let mut holders = Vec::new();
    for found in listeners::get_all().unwrap_or_default() {
        let ip = found.socket.ip().to_canonical();
        let listens_everywhere = state == SocketState::Listen && ip.is_unspecified();
        let has_address = found.socket.port() == address.port() && (ip == address.ip() || listens_everywhere);
        if found.protocol == Protocol::TCP && found.state == state && has_address {
            holders.push(Pid::from_u32(found.process.pid));
        }
    }

    let me = Pid::from_u32(std::process::id());
    let mut wanted = [&holders[..], &[me]].concat();
    wanted.sort_unstable();
    wanted.dedup();
    let Ok(mut system) = System::new() else { return false };
    let users = ProcessRefreshKind::nothing().with_user(UpdateKind::Always);
    system.refresh_processes_specifics(ProcessesToUpdate::Some(&wanted), false, users);

    let user_of = |process: Pid| system.process(process).and_then(Process::user_id);
    let Some(user) = user_of(me) else { return false };
    !holders.is_empty() && holders.iter().all(|holder| user_of(*holder) == Some(user))
}
