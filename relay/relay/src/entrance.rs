//! Finds the addresses at which other machines reach this server, and builds the links to a room from them.

use crate::tls::is_local;
use base::ids::RoomName;
use session::fragment::{Fingerprint, Fragment, Pass};
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};
use std::str::FromStr;
use url::{Host, Url};

/// A server's URL behind a proxy or forwarded port: `https://HOST`, normalised as in the `Origin` header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicUrl(String);

impl PublicUrl {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn host(&self) -> Option<Host<String>> {
        Url::parse(&self.0).ok()?.host().map(|host| host.to_owned())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}; expected https://HOST or https://HOST:PORT")]
pub struct ParsePublicUrlError(&'static str);

impl FromStr for PublicUrl {
    type Err = ParsePublicUrlError;

    fn from_str(text: &str) -> Result<PublicUrl, ParsePublicUrlError> {
        let url = Url::parse(text).map_err(|_| ParsePublicUrlError("this is not a URL"))?;
        if !matches!(url.scheme(), "https" | "http") {
            return Err(ParsePublicUrlError("it must start with https:// or http://"));
        }
        if !url.username().is_empty() || url.password().is_some() {
            return Err(ParsePublicUrlError("it must not contain a user name or password"));
        }
        if url.path() != "/" || url.query().is_some() || url.fragment().is_some() {
            return Err(ParsePublicUrlError("it must not have a path, query or fragment"));
        }
        Ok(PublicUrl(url.origin().ascii_serialization()))
    }
}

/// Builds the links to a room. They are not cached, because a machine's addresses can change.
#[derive(Clone, Debug)]
pub struct Entrance {
    pub place: Origin,
    pub room: RoomName,
    /// The certificate authority to pin. `None` without TLS, or with a publicly trusted certificate.
    pub authority: Option<Fingerprint>,
}

#[derive(Clone, Debug)]
pub enum Origin {
    /// `http://HOST:PORT`, without a path.
    Known(String),
    Here {
        scheme: &'static str,
        listen: SocketAddr,
    },
}

impl Entrance {
    /// One link for each address, the best first. Never empty.
    pub fn links(&self, pass: Option<&Pass>) -> Vec<String> {
        let origins = match &self.place {
            Origin::Known(origin) => vec![origin.clone()],
            Origin::Here { scheme, listen } => origins(scheme, *listen),
        };
        let fragment = Fragment { pass: pass.cloned(), authority: self.authority };
        origins.iter().map(|origin| format!("{origin}/r/{}{fragment}", self.room)).collect()
    }
}

/// The best origin for reaching `listen`, which may be a wildcard address.
pub fn origin(scheme: &str, listen: SocketAddr) -> String {
    origins(scheme, listen).swap_remove(0)
}

fn origins(scheme: &str, listen: SocketAddr) -> Vec<String> {
    let own = || if_addrs::get_if_addrs().unwrap_or_default().iter().map(if_addrs::Interface::ip).collect();
    let addresses = match listen.ip().is_unspecified() {
        true => reachable(listen.ip(), own(), outward()),
        false => vec![listen.ip()],
    };
    // Of the other addresses, the relay's own authority certifies only local ones.
    let is_certified = |(number, ip): &(usize, &IpAddr)| scheme == "http" || *number == 0 || is_local(**ip);
    let addresses = addresses.iter().enumerate().filter(is_certified).map(|(_, ip)| ip);
    addresses.map(|ip| format!("{scheme}://{}", SocketAddr::new(*ip, listen.port()))).collect()
}

/// The addresses in `own` that reach `listen`. The default route's address comes first, since the others may belong to
/// containers and tunnels.
fn reachable(listen: IpAddr, mut own: Vec<IpAddr>, outward: Option<IpAddr>) -> Vec<IpAddr> {
    // A link-local address needs an interface name, which a link cannot carry.
    let is_local = |ip: &IpAddr| matches!(ip, IpAddr::V6(ip) if ip.is_unicast_link_local());
    own.extend(outward);
    own.retain(|ip| leads_to(listen, *ip) && !is_local(ip));
    own.sort_unstable_by_key(|ip| (Some(*ip) != outward, *ip));
    own.dedup();
    if own.is_empty() { vec![Ipv4Addr::LOCALHOST.into()] } else { own }
}

/// Whether other machines reach a socket bound to `listen` at this machine's address `own`.
pub fn leads_to(listen: IpAddr, own: IpAddr) -> bool {
    let everywhere = listen.is_unspecified() && (listen.is_ipv6() || own.is_ipv4());
    !own.is_loopback() && (everywhere || listen == own)
}

/// The source address of the default route. Connecting a UDP socket finds it without sending a packet.
pub fn outward() -> Option<IpAddr> {
    let route = || {
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
        socket.connect((Ipv4Addr::new(192, 0, 2, 1), 9))?;
        Ok::<IpAddr, io::Error>(socket.local_addr()?.ip())
    };
    route().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_can_be_reached() {
        let origin_of = |addr: &str| origin("http", addr.parse().unwrap());
        assert_eq!(origin_of("127.0.0.1:3000"), "http://127.0.0.1:3000");
        assert_eq!(origin_of("[::1]:80"), "http://[::1]:80");
        let everywhere = origin_of("0.0.0.0:80");
        assert!(!everywhere.contains("0.0.0.0"), "{everywhere}");
    }

    #[test]
    fn addresses_are_sorted_by_preference_with_loopback_as_a_fallback() {
        let ips = |texts: &[&str]| texts.iter().map(|text| text.parse().unwrap()).collect::<Vec<IpAddr>>();
        let own = ["127.0.0.1", "::1", "172.17.0.1", "192.168.1.20", "fe80::1", "fd00::5", "10.8.0.2"];
        let check = |listen: &str, own: &[&str], outward: Option<&str>, expected: &[&str]| {
            let outward = outward.map(|ip| ip.parse().unwrap());
            assert_eq!(reachable(listen.parse().unwrap(), ips(own), outward), ips(expected), "{listen}");
        };
        check("0.0.0.0", &own, Some("192.168.1.20"), &["192.168.1.20", "10.8.0.2", "172.17.0.1"]);
        check("::", &own, Some("192.168.1.20"), &["192.168.1.20", "10.8.0.2", "172.17.0.1", "fd00::5"]);
        check("0.0.0.0", &own, None, &["10.8.0.2", "172.17.0.1", "192.168.1.20"]);
        check("0.0.0.0", &["127.0.0.1"], Some("127.0.0.1"), &["127.0.0.1"]);
        check("0.0.0.0", &[], None, &["127.0.0.1"]);
    }

    #[test]
    fn a_link_includes_its_credentials() {
        let place = Origin::Known("https://relay.example".to_owned());
        let entrance =
            Entrance { place, room: RoomName::default(), authority: Some(Fingerprint::new([7; 32])) };
        let secret = Pass::Secret("secret".to_owned());
        let authority = "&ca=07070707070707070707070707070707";
        assert_eq!(
            entrance.links(Some(&secret)),
            [format!("https://relay.example/r/lobby#secret{authority}")]
        );
        assert_eq!(entrance.links(None), [format!("https://relay.example/r/lobby#{authority}")]);
    }
}
