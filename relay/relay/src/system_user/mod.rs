//! Finds out whether a loopback socket belongs to the system user who runs this process. A socket with an unknown owner counts as
//! another user's. Root is another user too, since proxies often run as root.

cfg_select! {
    target_os = "linux" => {
        mod socket_diagnostics;
        use socket_diagnostics as system;
    }
    _ => {
        mod process_table;
        use process_table as system;
    }
}

use std::net::{Ipv4Addr, SocketAddr};
use tokio::net::{TcpListener, TcpStream};

/// The two ends of a TCP connection.
#[derive(Clone, Copy, Debug)]
pub struct Ends {
    near: SocketAddr,
    far: SocketAddr,
}

impl Ends {
    /// `None` if the connection has broken, or leads to another machine.
    pub fn on_loopback(stream: &TcpStream) -> Option<Ends> {
        let ends = Ends { near: stream.local_addr().ok()?, far: stream.peer_addr().ok()? };
        ends.far.ip().is_loopback().then_some(ends)
    }
}

/// Whether this user has the far end of a connection. If that end is a server, it must have accepted the connection.
pub async fn owns_far_end(ends: Ends) -> bool {
    system::owns_far_end(ends).await
}

/// Whether this user has the socket that accepts connections at a loopback address.
pub async fn owns_listener(address: SocketAddr) -> bool {
    system::owns_listener(address).await
}

/// Whether this system recognises the user's own connections. A sandbox may forbid the question.
pub async fn is_recognised() -> bool {
    // Under WSL, the browser runs on Windows, and its connections arrive from a forwarder that belongs to root.
    if cfg!(target_os = "linux") && std::env::var_os("WSL_DISTRO_NAME").is_some() {
        return false;
    }

    let Ok((_client, server)) = connect_to_self().await else { return false };
    let Some(ends) = Ends::on_loopback(&server) else { return false };
    owns_far_end(ends).await
}

/// Returns the client's end of a new connection, and the server's.
async fn connect_to_self() -> std::io::Result<(TcpStream, TcpStream)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let client = TcpStream::connect(listener.local_addr()?).await?;
    let (server, _) = listener.accept().await?;
    Ok((client, server))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn both_ends_of_a_connection_within_this_process_are_its_own() {
        let (client, server) = connect_to_self().await.unwrap();
        for stream in [&client, &server] {
            assert!(owns_far_end(Ends::on_loopback(stream).unwrap()).await);
        }
    }

    /// Linux reports a closed socket as root's, so a relay that root runs would admit every client that hangs up early.
    #[tokio::test]
    async fn a_closed_socket_has_no_owner() {
        let (client, server) = connect_to_self().await.unwrap();
        let ends = Ends::on_loopback(&server).unwrap();
        drop(client);
        assert!(!owns_far_end(ends).await);
    }

    /// Linux answers with the listener if it finds no connection.
    #[tokio::test]
    async fn a_listener_is_not_taken_for_a_connection() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let address = listener.local_addr().unwrap();
        assert!(owns_listener(address).await);
        assert!(!owns_far_end(Ends { near: (Ipv4Addr::LOCALHOST, 1).into(), far: address }).await);
    }
}
