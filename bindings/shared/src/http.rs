//! Links, requests and responses, as the HTTP client of the host language sees them.

use crate::Error;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use serde_json::Value;
use session::link::RoomLink;

/// The longest path that relays accept, less some space for the room.
const PATH_BYTES_MAX: usize = 65_000;

/// What an HTTP client needs to know about a link.
#[derive(Debug, Serialize)]
pub struct Address {
    /// Scheme, host and port of each relay.
    pub origins: Vec<String>,
    pub room: String,
    /// The bearer token. The secret itself is never sent.
    pub token: Option<String>,
    /// The first half of the SHA-256 of the relay's own certificate authority, in hexadecimal.
    pub authority: Option<String>,
}

impl Address {
    pub fn parse(link: &str) -> Result<Address, Error> {
        let RoomLink { origins, room, fragment } =
            link.trim().parse::<RoomLink>().map_err(|error| Error::invalid(error.to_string(), ""))?;
        let token = fragment.pass.map(|pass| pass.credential().to_text());
        Ok(Address {
            origins,
            room: room.to_string(),
            token,
            authority: fragment.authority.map(|it| it.to_string()),
        })
    }
}

pub struct Request {
    pub method: &'static str,
    /// The path below the room, with the query.
    pub path: String,
    pub content_type: &'static str,
    pub body: Option<Vec<u8>>,
    /// How long to wait before sending it.
    pub delay_milliseconds: u32,
}

pub struct Response {
    pub status: u16,
    pub body: Vec<u8>,
}

/// The HTTP client of the host language.
pub trait Http {
    /// The host's exception.
    type Error;

    /// Sends a request. Any status is a response.
    fn send(&self, request: Request) -> impl Future<Output = Result<Response, Self::Error>>;

    fn exception(&self, error: Error) -> Self::Error;
}

impl Response {
    /// The error that the body describes.
    pub fn error(&self) -> Error {
        let body = serde_json::from_slice::<Value>(&self.body).unwrap_or_default();
        serde_json::from_value(body["error"].clone()).unwrap_or_else(|_| {
            let message =
                format!("the answer, with the status {}, is not from a wordraft relay", self.status);
            Error::new("unreachable", message, "check the link, and any proxy in between")
        })
    }
}

pub(crate) fn get(path: String) -> Request {
    Request {
        method: "GET",
        path,
        content_type: "application/octet-stream",
        body: None,
        delay_milliseconds: 0,
    }
}

pub(crate) fn with_json(method: &'static str, path: &str, body: &Value) -> Request {
    Request {
        method,
        content_type: "application/json",
        body: Some(body.to_string().into()),
        ..get(path.to_owned())
    }
}

/// Appends the properties of JSON objects, except those that are `null`.
pub(crate) fn with_query(path: &str, objects: &[Value]) -> Result<String, Error> {
    let given = objects.iter().filter_map(Value::as_object).flatten().filter(|(_, value)| !value.is_null());
    let parameter = |(name, value): (&String, &Value)| {
        let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        format!("{name}={}", utf8_percent_encode(&value, NON_ALPHANUMERIC))
    };
    let path = format!("{path}?{}", given.map(parameter).collect::<Vec<_>>().join("&"));
    if path.len() > PATH_BYTES_MAX {
        return Err(Error::new(
            "too_large",
            "there are too many words or texts for one request",
            "name fewer",
        ));
    }
    Ok(path)
}
