//! Ports for servers that must know theirs in advance.

use std::net::{Ipv4Addr, TcpListener};
use std::ops::Range;
use std::sync::Mutex;

/// Below the ephemeral ports of Linux, macOS and Windows. The system may give an ephemeral port to any other socket
/// whenever the server is not bound to it.
const PORTS: Range<u16> = 20_000..32_000;

/// A listener on an even port reserves the next port, among all test processes, until this one ends.
static RESERVATIONS: Mutex<Vec<TcpListener>> = Mutex::new(Vec::new());

/// A free port that neither the system nor another test will use.
pub fn reserve_port() -> u16 {
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok();
    // Processes start at different ports, so that a client left over from one test does not reach the next one's server.
    let pairs = PORTS.step_by(2);
    let first = std::process::id() as usize * 101 % pairs.len();
    let (reservation, port) = (pairs.clone().skip(first).chain(pairs.take(first)))
        .find_map(|even| Some((bind(even)?, bind(even + 1).map(|_| even + 1)?)))
        .expect("there are free ports");
    RESERVATIONS.lock().expect("pushing does not panic").push(reservation);
    port
}
