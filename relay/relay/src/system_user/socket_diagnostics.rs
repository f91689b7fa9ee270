//! Asks Linux for the owner of one socket, as `ss` does: see sock_diag(7). The kernel finds it in a hash table, and never blocks.

use super::Ends;
use netlink_packet_core::{NLM_F_REQUEST, NetlinkHeader, NetlinkMessage, NetlinkPayload};
use netlink_packet_sock_diag::SockDiagMessage;
use netlink_packet_sock_diag::constants::{AF_INET, AF_INET6, IPPROTO_TCP, TCP_LISTEN};
use netlink_packet_sock_diag::inet::{ExtensionFlags, InetRequest, InetResponseHeader, SocketId, StateFlags};
use netlink_sys::Socket;
use std::net::SocketAddr;

/// The protocol's number in `linux/netlink.h`.
const NETLINK_SOCK_DIAG: i32 = 4;

/// With this cookie, the addresses alone identify a socket.
const NO_COOKIE: [u8; 8] = [0xff; 8];

/// The answer has about 130 bytes.
const ANSWER_BYTES_MAX: usize = 1024;

pub(super) async fn owns_far_end(Ends { near, far }: Ends) -> bool {
    look_up(far, near).is_some_and(|socket| socket.state != TCP_LISTEN && is_own(&socket))
}

pub(super) async fn owns_listener(address: SocketAddr) -> bool {
    // No connection comes from port 0, so the kernel finds the listener that would accept one.
    let client = SocketAddr::new(address.ip(), 0);
    look_up(address, client).is_some_and(|socket| is_own(&socket))
}

fn is_own(socket: &InetResponseHeader) -> bool {
    // A socket that no process has open is reported with root's id.
    let is_open = socket.inode != 0;
    is_open && socket.uid == rustix::process::geteuid().as_raw()
}

/// The socket at `local` that is connected to `remote`, or else the one that listens there.
fn look_up(local: SocketAddr, remote: SocketAddr) -> Option<InetResponseHeader> {
    let request = InetRequest {
        family: if local.is_ipv4() { AF_INET } else { AF_INET6 },
        protocol: IPPROTO_TCP,
        extensions: ExtensionFlags::empty(),
        states: StateFlags::all(),
        socket_id: SocketId {
            source_address: local.ip(),
            source_port: local.port(),
            destination_address: remote.ip(),
            destination_port: remote.port(),
            interface_id: 0,
            cookie: NO_COOKIE,
        },
    };
    let mut header = NetlinkHeader::default();
    header.flags = NLM_F_REQUEST;
    let mut message = NetlinkMessage::new(header, SockDiagMessage::InetRequest(request).into());
    message.finalize();
    let mut question = vec![0; message.buffer_len()];
    message.serialize(&mut question);

    let kernel = Socket::new(NETLINK_SOCK_DIAG).ok()?;
    kernel.send(&question, 0).ok()?;
    let mut answer = [0; ANSWER_BYTES_MAX];
    let length = kernel.recv(&mut answer, 0).ok()?;

    match NetlinkMessage::deserialize(&answer[..length]).ok()?.payload {
        NetlinkPayload::InnerMessage(SockDiagMessage::InetResponse(response)) => Some(response.header),
        _ => None,
    }
}
