//! Which bytes of a file a request has.

use crate::http::error::{ApiError, ApiResult};
use axum::extract::FromRequestParts;
use axum::http::header;
use axum::http::request::Parts;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    pub first: u64,
    /// Exclusive. `None`: up to the end of the file.
    pub end: Option<u64>,
    /// The file's length, if known.
    pub total: Option<u64>,
}

impl Part {
    pub fn whole() -> Part {
        Part { first: 0, end: None, total: None }
    }

    /// Parses `bytes FIRST-LAST/TOTAL` (RFC 9110, 14.4), or `bytes */TOTAL`, which ends a file of unknown length.
    pub fn parse(range: &str) -> Option<Part> {
        let (positions, total) = range.strip_prefix("bytes ")?.split_once('/')?;
        if positions == "*" {
            let total = total.parse().ok()?;
            return Some(Part { first: total, end: Some(total), total: Some(total) });
        }
        let (first, last) = positions.split_once('-')?;
        let (first, end) = (first.parse().ok()?, last.parse::<u64>().ok()?.checked_add(1)?);
        let total = if total == "*" { None } else { Some(total.parse().ok()?) };
        (first < end && total.is_none_or(|total| end <= total)).then_some(Part {
            first,
            end: Some(end),
            total,
        })
    }

    pub fn is_last(&self) -> bool {
        self.end == self.total
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Part {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> ApiResult<Part> {
        let Some(range) = parts.headers.get(header::CONTENT_RANGE) else { return Ok(Part::whole()) };
        range.to_str().ok().and_then(Part::parse).ok_or_else(|| {
            ApiError::bad_request("this Content-Range cannot be read").hint(
                "send one such as \"bytes 0-49999999/120000000\", with * for a length that is not known yet",
            )
        })
    }
}
