//! Hosts as addresses name them.

use core::net::IpAddr;

/// Header in which our programs name the host that they connected to: some proxies change `Host`, and add no header that would show it.
pub const HOST_HEADER: &str = "wordraft-host";

/// Whether this leads no further than the machine itself. `host`: with or without a port.
pub fn is_loopback(host: &str) -> bool {
    let name = match host.strip_prefix('[') {
        Some(rest) => rest.split(']').next().unwrap_or(""),
        None => host.split(':').next().unwrap_or(""),
    };
    name.eq_ignore_ascii_case("localhost") || name.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_this_machine_is_this_machine() {
        for host in ["127.0.0.1", "127.8.8.8:3000", "[::1]", "[::1]:80", "localhost", "LocalHost:3000"] {
            assert!(is_loopback(host), "{host}");
        }
        for host in
            ["", "127.example", "127.0.0.1.example", "localhost.example:80", "192.168.1.5", "[fd00::5]:80"]
        {
            assert!(!is_loopback(host), "{host}");
        }
    }
}
