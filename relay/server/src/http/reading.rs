//! How a body is to be read.

use super::error::{ApiError, ApiResult};
use crate::intake::{ENCODINGS_HINT, Encoding, Options, Refusal, TextColumn};
use axum::http::StatusCode;
use utoipa::ToSchema;

/// The values of `as`.
#[derive(ToSchema)]
#[schema(rename_all = "lowercase")]
pub enum TakenAs {
    #[expect(dead_code, reason = "it only describes")]
    Plain,
}

/// Parses the parameters `encoding`, `column` and `as`. `None`: store the bytes unchanged.
pub fn options(
    encoding: Option<&str>,
    column: Option<String>,
    taken_as: Option<&str>,
) -> ApiResult<Option<Options>> {
    match taken_as {
        None => {}
        Some("plain") if encoding.is_none() && column.is_none() => return Ok(None),
        Some("plain") => {
            let error = ApiError::bad_request(
                "as=plain takes the bytes as they come, in no encoding and with all columns",
            );
            return Err(error.hint("leave out one of them"));
        }
        Some(other) => {
            let error = ApiError::bad_request(format!("a file cannot be taken as \"{other}\""));
            return Err(error.hint("leave `as` out, or send as=plain to have the bytes taken as they come"));
        }
    }
    let named = |name: &str| {
        Encoding::for_label(name.as_bytes()).ok_or_else(|| {
            ApiError::bad_request(format!("no encoding is called \"{name}\"")).hint(ENCODINGS_HINT)
        })
    };
    let column = column.map(|name| TextColumn { name, by_row: false });
    Ok(Some(Options { encoding: encoding.map(named).transpose()?, column }))
}

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> ApiError {
        let status = match refusal {
            Refusal::TooLarge { .. } | Refusal::TooManyRows { .. } => StatusCode::PAYLOAD_TOO_LARGE,
            _ => StatusCode::UNSUPPORTED_MEDIA_TYPE,
        };
        ApiError::new(status, "unreadable_file", refusal.to_string()).hint(refusal.hint())
    }
}
