//! Parses links to rooms: `http://HOST:PORT/r/ROOM#SECRET`. For programs, a link may name several hosts, separated by commas.

use super::fragment::Fragment;
use super::host::split_view;
use base::ids::RoomName;
use std::str::FromStr;

#[derive(Debug)]
pub struct RoomLink {
    /// Scheme, host and port of each relay, without a slash at the end. Never empty, and all have the same scheme.
    pub origins: Vec<String>,
    pub room: RoomName,
    pub fragment: Fragment,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("\"{text}\" is not a link to a room: {reason}; expected http://HOST:PORT/r/ROOM#SECRET")]
pub struct ParseLinkError {
    text: String,
    reason: String,
}

impl FromStr for RoomLink {
    type Err = ParseLinkError;

    fn from_str(text: &str) -> Result<RoomLink, ParseLinkError> {
        let (address, fragment) = text.split_once('#').unwrap_or((text, ""));
        let shown = || address.chars().take(200).collect();
        let wrong = |reason: &str| ParseLinkError { text: shown(), reason: reason.to_owned() };
        let (scheme, rest) = address.split_once("://").unwrap_or(("http", address));
        if !matches!(scheme, "http" | "https") {
            return Err(wrong("it begins neither with http:// nor with https://"));
        }
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_' | ':' | '[' | ']');
        if path.contains("://") || path.starts_with('/') && authority.contains(',') {
            return Err(wrong(
                "it is several links; name the hosts in one, as in http://HOST:PORT,HOST:PORT/r/ROOM",
            ));
        }
        if authority.split(',').any(|host| host.is_empty() || !host.chars().all(plain)) {
            return Err(wrong("a host is missing or contains invalid characters"));
        }
        let origins = authority.split(',').map(|host| format!("{scheme}://{host}")).collect();
        let room = match path.trim_end_matches('/') {
            "" => RoomName::default(),
            path => {
                let name = path.strip_prefix("r/").ok_or_else(|| wrong("the path is not /r/ROOM"))?;
                split_view(name).0.parse().map_err(|error| wrong(&format!("{error}")))?
            }
        };
        Ok(RoomLink { origins, room, fragment: Fragment::parse(fragment) })
    }
}
