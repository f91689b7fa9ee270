//! Converts between the client's types and the plain values of a host language.

use api::Error;
use api::client::{Broken, Client, HeaderMap, HeaderName, Lease, Request, Timeouts, Transport, are_loopback};
use base::time::Duration;
use serde::{Deserialize, Serialize};
use session::link::RoomLink;
use std::collections::BTreeMap;

/// What the host's HTTP library needs to know about a link.
#[derive(Debug, Serialize)]
pub struct Address {
    /// Scheme, host and port of each relay.
    origins: Vec<String>,
    room: String,
    has_token: bool,
    /// All relays are on this machine, so no proxy may be used.
    is_loopback: bool,
    /// The first half of the SHA-256 of the relay's own certificate authority, in hexadecimal.
    authority: Option<String>,
}

fn parse(link: &str) -> Result<RoomLink, Error> {
    link.trim().parse::<RoomLink>().map_err(|error| Error::invalid(error.to_string(), ""))
}

impl Address {
    pub fn parse(link: &str) -> Result<Address, Error> {
        let RoomLink { origins, room, fragment } = parse(link)?;
        Ok(Address {
            is_loopback: are_loopback(&origins),
            origins,
            room: room.to_string(),
            has_token: fragment.pass.is_some(),
            authority: fragment.authority.map(|it| it.to_string()),
        })
    }

    /// `timeout` is how many seconds a relay may be silent or away. `None` is the command line's limits.
    pub fn client<T: Transport>(link: &str, transport: T, timeout: Option<f64>) -> Result<Client<T>, Error> {
        let all = |time| Timeouts { answer: time, upload_piece: time, upload_answer: time, retry: time };
        Ok(Client::new(transport, parse(link)?, seconds("timeout", timeout)?.map(all).unwrap_or_default()))
    }
}

pub fn seconds(name: &str, seconds: Option<f64>) -> Result<Option<Duration>, Error> {
    let wrong = |_| Error::invalid(format!("{name} must be a number of seconds"), "");
    seconds.map(|seconds| Duration::try_from_secs_f64(seconds).map_err(wrong)).transpose()
}

/// `ttl` is in seconds.
pub fn lease<T: Transport>(
    client: &Client<T>,
    name: &str,
    holder: &str,
    ttl: f64,
) -> Result<Lease<T>, Error> {
    let key = name.parse().map_err(|error| Error::invalid(format!("{error}"), "choose another name"))?;
    Lease::new(client.clone(), key, holder, seconds("ttl", Some(ttl))?.unwrap_or_default())
}

/// A request that a package has put together.
#[derive(Deserialize)]
pub struct HostRequest {
    method: String,
    path: String,
    headers: BTreeMap<String, String>,
}

impl HostRequest {
    pub fn parse(json: &str) -> Result<Request, Error> {
        let invalid =
            |error: &dyn std::fmt::Display| Error::invalid(format!("the request is invalid: {error}"), "");
        let HostRequest { method, path, headers } =
            serde_json::from_str(json).map_err(|error| invalid(&error))?;
        let request = Request::new(method.parse().map_err(|error| invalid(&error))?, path);
        headers.into_iter().try_fold(request, |request, (name, value)| {
            Ok(request.header(name.parse::<HeaderName>().map_err(|error| invalid(&error))?, &value))
        })
    }
}

/// Leaves out what is not a valid header.
pub fn header_map(pairs: Vec<(String, String)>) -> HeaderMap {
    pairs
        .into_iter()
        .filter_map(|(name, value)| Some((name.parse::<HeaderName>().ok()?, value.parse().ok()?)))
        .collect()
}

pub fn header_pairs(headers: &HeaderMap) -> Vec<(String, String)> {
    headers
        .iter()
        .filter_map(|(name, value)| Some((name.to_string(), value.to_str().ok()?.to_owned())))
        .collect()
}

/// `kind` is `unsent`, `lost` or `silent`.
pub fn broken(kind: &str, reason: String) -> Broken {
    match kind {
        "unsent" => Broken::Unsent(reason),
        "silent" => Broken::Silent,
        _ => Broken::Lost(reason),
    }
}
