//! A request to a room, before a relay is chosen for it.

use crate::{idempotency, key_path};
use base::key::{Key, Version};
use bytes::Bytes;
use http::header::{CONTENT_TYPE, IF_MATCH, IF_NONE_MATCH, IntoHeaderName};
use http::{HeaderMap, Method};
use serde::Serialize;

#[derive(Clone, Debug)]
pub struct Request {
    pub(super) method: Method,
    /// With the query. It is below the room, unless it begins with [`crate::ROOMS_PATH`].
    pub(super) path: String,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
    pub(super) is_urgent: bool,
}

impl Request {
    pub fn new(method: Method, path: impl Into<String>) -> Request {
        Request { method, path: path.into(), headers: HeaderMap::new(), body: Bytes::new(), is_urgent: false }
    }

    pub fn get(path: impl Into<String>) -> Request {
        Request::new(Method::GET, path)
    }

    pub fn for_key(method: Method, key: &Key) -> Request {
        Request::new(method, key_path(key))
    }

    /// Does not wait for the cluster to be ready, because the caller has its own deadline.
    pub(super) fn urgent(self) -> Request {
        Request { is_urgent: true, ..self }
    }

    /// Appends a struct or a list of pairs, without the values that are `None`.
    pub fn query(self, parameters: &(impl Serialize + ?Sized)) -> Request {
        self.encoded_query(&serde_urlencoded::to_string(parameters).expect("parameters are flat"))
    }

    /// Adds one parameter, if it has a value.
    pub fn parameter(self, name: &str, value: Option<&str>) -> Request {
        self.query(&[(name, value)])
    }

    /// Adds parameters in the form `name=value&…`.
    pub fn encoded_query(mut self, query: &str) -> Request {
        if !query.is_empty() {
            self.path.push(if self.path.contains('?') { '&' } else { '?' });
            self.path.push_str(query);
        }
        self
    }

    /// The path with its query, for a caller that sends the request itself.
    pub fn into_path(self) -> String {
        self.path
    }

    /// A value that a header cannot have is replaced by one that the relay refuses, so that no condition is dropped.
    pub fn header(mut self, name: impl IntoHeaderName, value: &str) -> Request {
        self.headers.insert(
            name,
            value.parse().ok().filter(|_| value.is_ascii()).unwrap_or(http::HeaderValue::from_static("\\")),
        );
        self
    }

    /// `None`: only if the key does not exist.
    pub fn only_if(self, expected: Option<Version>) -> Request {
        match expected {
            None => self.header(IF_NONE_MATCH, "*"),
            Some(version) => self.header(IF_MATCH, &format!("\"{version}\"")),
        }
    }

    pub fn body(self, body: impl Into<Bytes>) -> Request {
        Request { body: body.into(), ..self }
    }

    pub fn json(self, body: &impl Serialize) -> Request {
        self.header(CONTENT_TYPE, "application/json").body(serde_json::to_vec(body).expect("a body is JSON"))
    }

    pub(super) fn is_change(&self) -> bool {
        self.method != Method::GET
    }

    /// Whether sending it twice has the same effect as sending it once.
    pub(super) fn is_repeatable(&self) -> bool {
        !self.is_change() || self.headers.contains_key(idempotency::HEADER)
    }
}
