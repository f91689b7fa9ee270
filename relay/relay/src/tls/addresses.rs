//! Selects the IP addresses for a certificate: stable ones, in local networks.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// Networks without public sites, as address and prefix length.
pub const LOCAL: [(IpAddr, u8); 9] = [
    (IpAddr::V4(Ipv4Addr::new(10, 0, 0, 0)), 8),
    (IpAddr::V4(Ipv4Addr::new(172, 16, 0, 0)), 12),
    (IpAddr::V4(Ipv4Addr::new(192, 168, 0, 0)), 16),
    (IpAddr::V4(Ipv4Addr::new(100, 64, 0, 0)), 10),
    (IpAddr::V4(Ipv4Addr::new(169, 254, 0, 0)), 16),
    (IpAddr::V4(Ipv4Addr::new(127, 0, 0, 0)), 8),
    (IpAddr::V6(Ipv6Addr::new(0xfc00, 0, 0, 0, 0, 0, 0, 0)), 7),
    (IpAddr::V6(Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, 0)), 10),
    (IpAddr::V6(Ipv6Addr::LOCALHOST), 128),
];

pub fn is_local(ip: IpAddr) -> bool {
    LOCAL.iter().any(|(network, bits)| match (ip, network) {
        (IpAddr::V4(ip), IpAddr::V4(network)) => {
            (ip.to_bits() ^ network.to_bits()).leading_zeros() >= u32::from(*bits)
        }
        (IpAddr::V6(ip), IpAddr::V6(network)) => {
            (ip.to_bits() ^ network.to_bits()).leading_zeros() >= u32::from(*bits)
        }
        _ => false,
    })
}

/// This machine's addresses without temporary ones: each new certificate has to be accepted in browsers again.
pub fn stable() -> Vec<IpAddr> {
    // Only Linux has this file. Other systems do not say which ones are temporary.
    let temporary = temporary_in(&std::fs::read_to_string("/proc/net/if_inet6").unwrap_or_default());
    // Link-local addresses change as containers start and stop, and are useless without an interface name.
    let is_link_local = |ip: &IpAddr| match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    let mut addresses: Vec<IpAddr> = interfaces.iter().map(|interface| interface.ip()).collect();
    addresses.retain(|ip| !is_link_local(ip) && !temporary.contains(ip));
    addresses.sort_unstable();
    addresses.dedup();
    addresses
}

/// Privacy addresses (RFC 8981), which change every day.
///
/// Each line starts with an address. The fifth column has flags, whose lowest bit means temporary (if_addr.h).
fn temporary_in(table: &str) -> Vec<IpAddr> {
    let temporary = |line: &str| {
        let mut columns = line.split_ascii_whitespace();
        let address = u128::from_str_radix(columns.next()?, 16).ok()?;
        let flags = u32::from_str_radix(columns.nth(3)?, 16).ok()?;
        (flags & 1 == 1).then(|| Ipv6Addr::from_bits(address).into())
    };
    table.lines().filter_map(temporary).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_networks_are_recognised() {
        let check = |text: &str, expected| assert_eq!(is_local(text.parse().unwrap()), expected, "{text}");
        for local in
            ["10.1.2.3", "172.31.0.1", "192.168.1.5", "100.101.1.1", "127.0.0.1", "::1", "fd00::5", "fe80::1"]
        {
            check(local, true);
        }
        for public in
            ["11.0.0.1", "172.32.0.1", "100.128.0.1", "203.0.113.7", "2001:db8::7", "::2", "::a00:1"]
        {
            check(public, false);
        }
    }

    #[test]
    fn privacy_addresses_do_not_last() {
        let table = "20010db8000000000211d8fffe000007 02 40 00 00     eth0\n\
                     20010db800000000c5b1ed5a0b2dca7b 02 40 00 01     eth0\n\
                     fd00000000000000d1c5f2a1e0c3b4a5 02 40 00 01     eth0\n\
                     00000000000000000000000000000001 01 80 10 80       lo\n";
        let temporary = ["2001:db8::c5b1:ed5a:b2d:ca7b", "fd00::d1c5:f2a1:e0c3:b4a5"];
        assert_eq!(temporary_in(table), temporary.map(|ip| ip.parse::<IpAddr>().unwrap()));
    }
}
