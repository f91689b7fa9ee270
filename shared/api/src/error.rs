//! The error of every request, whether the relay has sent it or a client has made it.

use crate::Candidate;
use http::StatusCode;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The codes that clients act on. `docs/http-api.md` lists all.
pub mod code {
    pub const BAD_REQUEST: &str = "bad_request";
    pub const BUSY: &str = "busy";
    pub const CONFLICT: &str = "conflict";
    /// An upload may be a version of a stored text, and was not stored.
    pub const MAY_BE_VERSION: &str = "may_be_version";
    pub const NO_NODE: &str = "no_node";
    /// A manager has deleted the room.
    pub const ROOM_DELETED: &str = "room_deleted";
    pub const NO_QUORUM: &str = "no_quorum";
    pub const NOT_FOUND: &str = "not_found";
    pub const NOT_READY: &str = "not_ready";
    pub const TIMEOUT: &str = "timeout";
    pub const TOO_LARGE: &str = "too_large";
    pub const UNKNOWN_OUTCOME: &str = "unknown_outcome";
    pub const UNREADABLE_FILE: &str = "unreadable_file";
    pub const WRONG_SECRET: &str = "wrong_secret";
    /// No relay has answered. Only clients make this one.
    pub const UNREACHABLE: &str = "unreachable";
}

/// The body of every error response.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ErrorResponse {
    /// What went wrong, and how to fix it
    pub error: Error,
}

/// The code and explanation of an error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ErrorDetails))]
pub struct Error {
    /// A machine-readable code
    #[cfg_attr(feature = "schema", schema(example = "no_quorum"))]
    pub code: String,
    /// What went wrong, for people to read. The wording may change
    pub message: String,
    /// How to fix the problem
    #[cfg_attr(feature = "schema", schema(required))]
    #[serde(default)]
    pub hint: String,
    /// If a part of an upload would leave a gap: the number of bytes that the relay has
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub received: Option<u64>,
    /// With `may_be_version`: the stored texts of which the upload may be a version
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub candidates: Vec<Candidate>,
    #[serde(skip)]
    pub cause: Cause,
}

/// Where an error comes from, as a client sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Cause {
    /// This program has found the fault itself.
    #[default]
    Local,
    Relay(StatusCode),
    /// Another server has answered, such as a proxy.
    Foreign(StatusCode),
    /// No connection was made, so nothing has changed.
    Unreachable,
    /// An established connection was lost.
    Interrupted,
    /// No answer came in time, or a change got none at all.
    Unanswered,
}

impl Error {
    pub fn new(code: &str, message: impl Into<String>, hint: impl Into<String>) -> Error {
        Error {
            code: code.to_owned(),
            message: message.into(),
            hint: hint.into(),
            received: None,
            candidates: Vec::new(),
            cause: Cause::Local,
        }
    }

    pub fn invalid(message: impl Into<String>, hint: impl Into<String>) -> Error {
        Error::new(code::BAD_REQUEST, message, hint)
    }

    pub(crate) fn without_answer(cause: Cause, message: impl Into<String>, hint: impl Into<String>) -> Error {
        Error { cause, ..Error::new(code::UNREACHABLE, message, hint) }
    }

    /// The error that a body describes. A slow request gets a success status early, and may still end with one.
    pub fn in_body(status: StatusCode, body: &[u8]) -> Option<Error> {
        let ErrorResponse { error } = serde_json::from_slice(body).ok()?;
        Some(Error { cause: Cause::Relay(status), ..error })
    }

    /// The error of a response with an error status.
    pub fn of_response(origin: &str, status: StatusCode, body: &[u8]) -> Error {
        Error::in_body(status, body).unwrap_or_else(|| {
            let status_text = status.as_str();
            let (message, hint) = match is_gateway_failure(status) {
                true => (
                    format!("{origin} answered {status_text}: a proxy got no answer from the relay"),
                    "check that a relay is running, and try again. A change may have happened all the same",
                ),
                false => (
                    format!("{origin} answered {status_text}, and is not a wordraft relay"),
                    "check that the link leads to a wordraft relay",
                ),
            };
            Error::without_answer(Cause::Foreign(status), message, hint)
        })
    }

    /// Fails if relays would not take a path as long as this.
    pub fn check_path(path: &str) -> Result<(), Error> {
        if path.len() <= crate::PATH_BYTES_MAX {
            return Ok(());
        }
        let hint = "name fewer, or select the texts by a field";
        Err(Error::new(code::TOO_LARGE, "there are too many words or texts for one request", hint))
    }

    pub fn is(&self, code: &str) -> bool {
        self.code == code
    }

    pub fn status(&self) -> Option<StatusCode> {
        match self.cause {
            Cause::Relay(status) | Cause::Foreign(status) => Some(status),
            Cause::Local | Cause::Unreachable | Cause::Interrupted | Cause::Unanswered => None,
        }
    }

    /// Whether the outcome is unknown: a change may have happened.
    pub fn is_timeout(&self) -> bool {
        self.cause == Cause::Unanswered
            || matches!(self.code.as_str(), code::TIMEOUT | code::UNKNOWN_OUTCOME)
            || matches!(self.status(), Some(StatusCode::REQUEST_TIMEOUT | StatusCode::GATEWAY_TIMEOUT))
    }

    /// Whether the relay or its cluster may be back soon.
    pub fn is_temporary(&self) -> bool {
        self.is_timeout()
            || matches!(self.cause, Cause::Unreachable | Cause::Interrupted)
            || matches!(self.code.as_str(), code::NO_QUORUM | code::NOT_READY | code::NO_NODE | code::BUSY)
            || self
                .status()
                .is_some_and(|status| status == StatusCode::TOO_MANY_REQUESTS || is_gateway_failure(status))
    }

    pub fn with_hint(self, hint: impl Into<String>) -> Error {
        Error { hint: hint.into(), ..self }
    }
}

/// Cloudflare reports an unreachable origin with 520 to 530.
pub(crate) fn is_gateway_failure(status: StatusCode) -> bool {
    matches!(status.as_u16(), 502..=504 | 520..=530)
}

/// A message with its hint, on one line.
pub fn one_line(message: &str, hint: &str) -> String {
    match hint {
        "" => message.to_owned(),
        hint if message.ends_with('.') => format!("{message} {hint}"),
        hint => format!("{message}: {hint}"),
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&one_line(&self.message, &self.hint))
    }
}

impl std::error::Error for Error {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_without_its_relay_is_not_called_a_wrong_address() {
        let error = |status| Error::of_response("URL", StatusCode::from_u16(status).unwrap(), b"<html>");
        assert_eq!([502, 503, 504, 521].map(|status| error(status).message.contains("a proxy")), [true; 4]);
        assert_eq!([404, 429, 500].map(|status| error(status).message.contains("a proxy")), [false; 3]);
    }

    #[test]
    fn an_error_after_a_success_status_is_recognised() {
        let body =
            b"\n\n{\"error\":{\"code\":\"timeout\",\"message\":\"It is late.\",\"hint\":\"Try again.\"}}";
        let error = Error::in_body(StatusCode::OK, body).expect("an error");
        assert_eq!((error.is_timeout(), error.to_string().as_str()), (true, "It is late. Try again."));
        assert_eq!(Error::in_body(StatusCode::OK, b"\n\n{\"job\":"), None);
    }
}
