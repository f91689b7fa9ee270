//! Announces and finds relays in the local network, with DNS-SD over multicast DNS (RFC 6763, RFC 6762).
//!
//! A relay announces its name, address, room and cluster, whether the room has a secret, and how to verify its certificate. It
//! never announces the secret.

use crate::entrance::{PublicUrl, leads_to};
use crate::os;
use base::ids::{ClusterId, RoomName};
use data_encoding::HEXLOWER;
use futures_util::future::join_all;
use mdns_sd::{IfKind, IfPredicate, ResolvedService, ServiceDaemon, ServiceEvent, ServiceInfo};
use session::fragment::{Fingerprint, Fragment};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout, timeout_at};

const SERVICE: &str = "_wordraft._tcp.local.";

/// The TXT key that is present if the relay has TLS.
const CERTIFICATE: &str = "tls";

/// Long enough for three queries, sent after 0, 1 and 3 seconds.
const FIRST_ANSWER_TIME_MAX: Duration = Duration::from_secs(4);

/// How long to keep listening after the first answer: enough for one more query.
const OTHER_ANSWERS_TIME: Duration = Duration::from_millis(1500);

/// An address that accepts no connection within this time counts as unreachable.
const CONNECT_TIME_MAX: Duration = Duration::from_secs(1);

/// Time to send one goodbye packet on each interface.
const GOODBYE_TIME_MAX: Duration = Duration::from_millis(500);

#[derive(Debug, thiserror::Error)]
#[error("multicast DNS does not work on this machine: {0}")]
pub struct DiscoveryError(#[from] mdns_sd::Error);

/// Answers mDNS queries for a relay until [`Announcement::withdraw`].
pub struct Announcement {
    daemon: ServiceDaemon,
    /// The instance name. A number is appended if another relay already has it.
    pub name: String,
    host: String,
    listen: SocketAddr,
    properties: Vec<(&'static str, String)>,
}

/// How to verify a relay's certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Certificate {
    /// The relay's own authority signed it.
    Authority(Fingerprint),
    /// It is valid for this URL, and signed by a public authority.
    Url(PublicUrl),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundRelay {
    pub name: String,
    pub room: RoomName,
    /// `None` if the room has none yet.
    pub cluster: Option<ClusterId>,
    /// One of its addresses, preferably one that is reachable from here.
    pub address: SocketAddr,
    pub needs_secret: bool,
    /// `None`: the relay has no TLS.
    pub certificate: Option<Certificate>,
}

/// Announces the relay under every address of this machine that reaches `listen`.
pub fn announce(
    listen: SocketAddr,
    room: &RoomName,
    needs_secret: bool,
    certificate: Option<&Certificate>,
) -> Result<Announcement, DiscoveryError> {
    let name = format!("{}:{}", os::host_name(), listen.port());
    // Not the machine's own host name, which another responder such as Avahi may own.
    let host = format!("wordraft-{}.local.", HEXLOWER.encode(&os::random_bytes::<8>()));
    let mut properties = vec![
        ("path", format!("/r/{room}")),
        ("room", room.to_string()),
        ("secret", if needs_secret { "yes" } else { "no" }.to_owned()),
    ];
    properties.extend(certificate.map(|certificate| (CERTIFICATE, certificate.to_text())));
    let announcement = Announcement { daemon: ServiceDaemon::new()?, name, host, listen, properties };
    announcement.register(&announcement.properties)?;
    Ok(announcement)
}

impl FoundRelay {
    /// Whether both are known to serve the same cluster. Any host can announce its id, so they must also need the same certificate.
    pub fn has_cluster_of(&self, other: &FoundRelay) -> bool {
        self.cluster.is_some()
            && (self.cluster, &self.room, &self.certificate)
                == (other.cluster, &other.room, &other.certificate)
    }
}

impl Certificate {
    /// The form used in links: `&ca=FINGERPRINT`, or the origin.
    fn to_text(&self) -> String {
        match self {
            Certificate::Authority(authority) => {
                Fragment { pass: None, authority: Some(*authority) }.to_string().replace('#', "")
            }
            Certificate::Url(url) => url.as_str().to_owned(),
        }
    }

    fn from_text(text: &str) -> Option<Certificate> {
        let authority = Fragment::parse(text).authority.map(Certificate::Authority);
        authority.or_else(|| text.parse().ok().map(Certificate::Url))
    }
}

impl Announcement {
    /// Adds the room's cluster to the announcement, or replaces it.
    pub fn set_cluster(&self, cluster: ClusterId) -> Result<(), DiscoveryError> {
        self.register(&[&self.properties[..], &[("cluster", cluster.to_string())]].concat())
    }

    fn register(&self, properties: &[(&str, String)]) -> Result<(), DiscoveryError> {
        let listen = self.listen;
        let service = ServiceInfo::new(SERVICE, &self.name, &self.host, (), listen.port(), properties)?;
        // The library polls for address changes every few seconds.
        let mut service = service.enable_addr_auto();
        let reaches = IfPredicate::new(move |interface| leads_to(listen.ip(), interface.ip()));
        service.set_interfaces(vec![IfKind::Predicate(reaches)]);
        Ok(self.daemon.register(service)?)
    }

    /// Sends goodbye packets, so that clients drop the relay from their caches.
    pub async fn withdraw(self) {
        if let Ok(ended) = self.daemon.shutdown() {
            let _late = timeout(GOODBYE_TIME_MAX, ended.recv_async()).await;
        }
    }
}

/// Browses for a few seconds, and returns the relays sorted by name.
pub async fn find() -> Result<Vec<FoundRelay>, DiscoveryError> {
    let daemon = ServiceDaemon::new()?;
    daemon.disable_interface(vec![IfKind::LoopbackV4, IfKind::LoopbackV6])?;
    let events = daemon.browse(SERVICE)?;
    let mut services = BTreeMap::new();
    let mut until = Instant::now() + FIRST_ANSWER_TIME_MAX;
    while let Ok(Ok(event)) = timeout_at(until, events.recv_async()).await {
        match event {
            ServiceEvent::ServiceResolved(service) => {
                if services.is_empty() {
                    until = Instant::now() + OTHER_ANSWERS_TIME;
                }
                // A later answer from the same relay has more of its addresses.
                services.insert(service.fullname.clone(), service);
            }
            ServiceEvent::ServiceRemoved(_, name) => drop(services.remove(&name)),
            _ => {}
        }
    }
    let _nobody_waits = daemon.shutdown();
    let mut found: Vec<FoundRelay> =
        join_all(services.values().map(|service| relay_of(service))).await.into_iter().flatten().collect();
    found.sort_by(|one, other| {
        (&one.name, &one.room, one.address).cmp(&(&other.name, &other.room, other.address))
    });
    Ok(found)
}

/// `None` if the record is invalid, or has no address that fits in a link.
async fn relay_of(service: &ResolvedService) -> Option<FoundRelay> {
    let room = service.get_property_val_str("room")?.parse().ok()?;
    let needs_secret = service.get_property_val_str("secret") != Some("no");
    let addresses = service.addresses.iter().map(|address| address.to_ip_addr());
    let address = best_of(addresses.collect(), service.port).await?;
    let name = mdns_sd::instance_name_unescaped(&service.fullname);
    let certificate = service.get_property_val_str(CERTIFICATE).and_then(Certificate::from_text);
    let cluster = service.get_property_val_str("cluster").and_then(|cluster| cluster.parse().ok());
    Some(FoundRelay { name, room, cluster, address, needs_secret, certificate })
}

/// The first reachable address, IPv4 first. Falls back to an unreachable one, which an error can then name.
async fn best_of(mut addresses: Vec<IpAddr>, port: u16) -> Option<SocketAddr> {
    // A link-local address needs an interface name, which a link cannot carry.
    addresses.retain(|address| !matches!(address, IpAddr::V6(address) if address.is_unicast_link_local()));
    addresses.sort();
    let addresses: Vec<SocketAddr> =
        addresses.into_iter().map(|address| SocketAddr::new(address, port)).collect();
    for address in &addresses {
        if let Ok(Ok(_)) = timeout(CONNECT_TIME_MAX, TcpStream::connect(address)).await {
            return Some(*address);
        }
    }
    addresses.first().copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_announced_certificate_reads_back() {
        let url = Certificate::Url("https://words.example:8443".parse().unwrap());
        for certificate in [Certificate::Authority(Fingerprint::new([7; 32])), url] {
            assert_eq!(Certificate::from_text(&certificate.to_text()), Some(certificate));
        }
        assert_eq!(Certificate::from_text("another way"), None);
    }

    #[test]
    fn a_relay_is_announced_where_others_reach_it() {
        let leads = |listen: &str, own: &str| leads_to(listen.parse().unwrap(), own.parse().unwrap());
        assert!(
            leads("0.0.0.0", "10.0.0.5") && !leads("0.0.0.0", "fd00::5") && !leads("0.0.0.0", "127.0.0.1")
        );
        assert!(leads("::", "10.0.0.5") && leads("::", "fd00::5") && !leads("::", "::1"));
        assert!(leads("10.0.0.5", "10.0.0.5") && !leads("10.0.0.5", "10.0.0.6"));
    }
}
