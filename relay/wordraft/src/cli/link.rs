//! Links to rooms: `http://HOST:PORT/r/ROOM#SECRET`. For the command line, a link may name several hosts, separated by commas.

use base::ids::RoomName;
use node::wire::fragment::{Fingerprint, Fragment, Pass};
use node::wire::invitation::Credential;
use node::wire::link::{ParseLinkError, RoomLink};
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::str::FromStr;
use url::{Host, Url};

pub const DEFAULT: &str = "http://127.0.0.1:3000/r/lobby";

/// The address of a room, with its secret or invitation.
#[derive(Clone, PartialEq, Eq)]
pub struct Link {
    /// Scheme, host and port of each relay, without a slash at the end. Never empty, and all have the same scheme.
    origins: Vec<String>,
    room: RoomName,
    fragment: Fragment,
}

impl Link {
    /// A link to one relay, without a secret.
    pub fn new(origin: String, room: RoomName, authority: Option<Fingerprint>) -> Link {
        Link { origins: vec![origin], room, fragment: Fragment { pass: None, authority } }
    }

    /// With a placeholder for the secret, for hints.
    pub fn with_any_secret(&self) -> String {
        let authority = self.authority().map(|authority| format!("&ca={authority}"));
        format!("{self}#SECRET{}", authority.unwrap_or_default())
    }

    pub fn is_default(&self) -> bool {
        DEFAULT.parse().is_ok_and(|default: Link| default == *self)
    }

    /// Adds a secret or invitation, unless the link has one.
    pub fn or_pass(self, pass: Option<Pass>) -> Link {
        let fragment = Fragment { pass: self.fragment.pass.or(pass), ..self.fragment };
        Link { fragment, ..self }
    }

    /// The link to another room of the same relays.
    pub fn to_room(&self, room: RoomName) -> Link {
        Link { room, ..self.clone() }
    }

    /// Adds the hosts of another link to the same room, if it has the same scheme.
    pub fn with_hosts_of(mut self, other: &Link) -> Link {
        for origin in other.origins.iter().filter(|_| other.scheme() == self.scheme()).collect::<Vec<_>>() {
            if !self.origins.contains(origin) {
                self.origins.push(origin.clone());
            }
        }
        self
    }

    /// The whole link, with its secret.
    pub fn with_fragment(&self) -> String {
        format!("{self}{}", self.fragment)
    }

    /// The whole link with its first relay only, since browsers take no list of hosts.
    pub fn for_browser(&self) -> String {
        format!("{}/r/{}{}", self.origin(), self.room, self.fragment)
    }

    fn scheme(&self) -> &'static str {
        if self.origin().starts_with("https:") { "https" } else { "http" }
    }

    /// The first relay.
    pub fn origin(&self) -> &str {
        &self.origins[0]
    }

    pub fn origins(&self) -> &[String] {
        &self.origins
    }

    /// `HOST:PORT` of each relay.
    pub fn hosts(&self) -> impl Iterator<Item = &str> {
        self.origins.iter().filter_map(|origin| Some(origin.split_once("://")?.1))
    }

    /// The link's address, if a relay without options could serve it on this computer.
    pub fn local_address(&self) -> Option<SocketAddr> {
        let [origin] = self.origins() else { return None };
        let url = Url::parse(origin).ok().filter(|url| url.scheme() == "http")?;
        let ip = match url.host()? {
            Host::Domain(name) => (name == "localhost").then_some(Ipv4Addr::LOCALHOST)?.into(),
            Host::Ipv4(ip) => ip.into(),
            Host::Ipv6(ip) => ip.into(),
        };
        Some(SocketAddr::new(ip, url.port_or_known_default()?)).filter(|address| address.ip().is_loopback())
    }

    pub fn room(&self) -> &RoomName {
        &self.room
    }

    pub fn pass(&self) -> Option<&Pass> {
        self.fragment.pass.as_ref()
    }

    /// The credential sent to the relay. The secret itself is never sent.
    pub fn token(&self) -> Option<Credential> {
        self.pass().map(Pass::credential)
    }

    /// The pinned certificate authority. `None`: use the system's trust store.
    pub fn authority(&self) -> Option<Fingerprint> {
        self.fragment.authority
    }
}

/// Omits the secret, so that links can appear in messages and logs.
impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}/r/{}", self.scheme(), self.hosts().collect::<Vec<_>>().join(","), self.room)
    }
}

impl fmt::Debug for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Link({self})")
    }
}

impl From<&Link> for RoomLink {
    fn from(link: &Link) -> RoomLink {
        let Link { origins, room, fragment } = link.clone();
        RoomLink { origins, room, fragment }
    }
}

impl FromStr for Link {
    type Err = ParseLinkError;

    fn from_str(text: &str) -> Result<Link, ParseLinkError> {
        let RoomLink { origins, room, fragment } = text.parse()?;
        Ok(Link { origins, room, fragment })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use node::wire::identity::RoomToken;

    #[test]
    fn links_split_into_relay_room_and_secret() {
        let link: Link = "https://relay.example:8443/r/attic#s3cret".parse().unwrap();
        assert_eq!((link.origin(), link.room().as_str()), ("https://relay.example:8443", "attic"));
        assert_eq!(link.token(), Some(Credential::Member(RoomToken::member("s3cret"))));
        assert_eq!(link.to_string(), "https://relay.example:8443/r/attic", "a message shows no secret");
    }

    #[test]
    fn a_link_may_name_several_hosts() {
        let text = "https://a:1,[::1]:2,c/r/attic#s3cret";
        let link: Link = text.parse().unwrap();
        assert_eq!(link.origins(), ["https://a:1", "https://[::1]:2", "https://c"]);
        assert_eq!(link.with_fragment(), text);
        assert!("http://a,/r/b".parse::<Link>().is_err());
        for two in ["http://a:1,http://b:1/r/c", "http://a:1/r/c,http://b:1/r/c"] {
            assert!(two.parse::<Link>().unwrap_err().to_string().contains("several links"), "{two}");
        }
    }

    #[test]
    fn omitted_parts_have_defaults() {
        for text in
            ["http://127.0.0.1:3000", "127.0.0.1:3000", "http://127.0.0.1:3000/", "127.0.0.1:3000/r/lobby/#"]
        {
            assert_eq!(text.parse::<Link>(), DEFAULT.parse(), "{text}");
        }
        assert!("[::1]:3000".parse::<Link>().is_ok());
    }

    #[test]
    fn invalid_links_are_rejected() {
        for text in
            ["", "ftp://a/r/b", "http://", "http://a/b", "http://a/r/UPPER", "http://a b/r/c", "http://a/r/"]
        {
            assert!(text.parse::<Link>().is_err(), "{text}");
        }
    }
}
