//! The errors of all routes, and the mapping from a node's errors to HTTP statuses.

use api::{Candidate, Error, ErrorResponse, code};
use axum::Json;
use axum::extract::rejection::{BytesRejection, JsonRejection};
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use catalogue::identity::Doubt;
use node::api::{ErrorCode, RequestError};

/// An [`ErrorResponse`] with its status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiError {
    status: StatusCode,
    code: &'static str,
    message: String,
    hint: String,
    received: Option<u64>,
    candidates: Vec<Candidate>,
    /// Boxed to keep [`ApiResult`] small: few errors have a header.
    header: Option<Box<(HeaderName, HeaderValue)>>,
}

/// An error's code, attached to the response for the request log.
#[derive(Clone, Copy, Debug)]
pub struct Reason(pub &'static str);

pub type ApiResult<T> = Result<T, ApiError>;

impl ApiError {
    pub fn new(status: StatusCode, code: &'static str, message: impl Into<String>) -> ApiError {
        ApiError {
            status,
            code,
            message: message.into(),
            hint: String::new(),
            received: None,
            candidates: Vec::new(),
            header: None,
        }
    }

    pub fn hint(self, hint: impl Into<String>) -> ApiError {
        ApiError { hint: hint.into(), ..self }
    }

    pub fn header(self, name: HeaderName, value: HeaderValue) -> ApiError {
        ApiError { header: Some(Box::new((name, value))), ..self }
    }

    pub fn bad_request(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::BAD_REQUEST, code::BAD_REQUEST, message)
    }

    pub fn not_found(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::NOT_FOUND, code::NOT_FOUND, message)
    }

    pub fn conflict(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::CONFLICT, code::CONFLICT, message)
    }

    /// A part of an upload begins after the bytes that have been `received`.
    pub fn gap(first: u64, received: u64) -> ApiError {
        let message = format!("this part begins with byte {first}, and only {received} bytes are here");
        ApiError { received: Some(received), ..ApiError::conflict(message) }
            .hint(format!("resume at byte {received}"))
    }

    /// The `first` text of a file may be a version of a stored one, and so may `more`.
    pub fn in_doubt(first: &Doubt, more: &[Doubt]) -> ApiError {
        let mut candidates = Vec::new();
        for doubt in [first].into_iter().chain(more) {
            candidates.extend(doubt.candidates.iter().map(|candidate| Candidate {
                id: candidate.id,
                name: candidate.name.clone(),
                upload: doubt.name.clone(),
                can_replace: doubt.can_replace(),
            }));
        }

        let message = match more.len() {
            0 => first.to_string(),
            more => format!("{first}, and the same holds for {more} more in its archive"),
        };
        let hint = if candidates.iter().all(|candidate| candidate.can_replace) {
            "add replace=name if it is, or keep_both=true"
        } else {
            "add keep_both=true, or first delete the texts that are outdated"
        };
        ApiError { candidates, ..ApiError::new(StatusCode::CONFLICT, code::MAY_BE_VERSION, message) }
            .hint(hint)
    }

    /// The request has stopped arriving.
    pub fn stalled(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::REQUEST_TIMEOUT, code::TIMEOUT, message)
    }

    /// A limit is reached, and nothing has changed.
    pub fn busy(message: impl Into<String>) -> ApiError {
        ApiError::new(StatusCode::TOO_MANY_REQUESTS, code::BUSY, message)
            .header(header::RETRY_AFTER, HeaderValue::from_static("1"))
    }

    /// The error for a request body that an extractor rejected.
    fn body(status: StatusCode, message: String) -> ApiError {
        match status {
            StatusCode::PAYLOAD_TOO_LARGE => ApiError::new(status, code::TOO_LARGE, message),
            _ => ApiError::bad_request(message),
        }
    }

    pub fn wrong_origin() -> ApiError {
        let message = "pages of another site may not use this relay";
        ApiError::new(StatusCode::FORBIDDEN, "wrong_origin", message)
            .hint("open the page of this relay itself; behind a proxy, start the relay with --public-url https://HOST")
    }

    pub fn defect(message: &'static str) -> ApiError {
        ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", message)
            .hint("this is a bug in wordraft: please report it")
    }

    /// Whether the same request may succeed later.
    pub fn is_retryable(&self) -> bool {
        let is_for_now = matches!(
            self.status,
            StatusCode::REQUEST_TIMEOUT | StatusCode::CONFLICT | StatusCode::TOO_MANY_REQUESTS
        );
        is_for_now && self.code != code::MAY_BE_VERSION || self.status.is_server_error()
    }

    pub fn code(&self) -> &'static str {
        self.code
    }
}

impl From<BytesRejection> for ApiError {
    fn from(rejection: BytesRejection) -> ApiError {
        ApiError::body(rejection.status(), rejection.body_text())
    }
}

impl From<JsonRejection> for ApiError {
    fn from(rejection: JsonRejection) -> ApiError {
        ApiError::body(rejection.status(), rejection.body_text())
    }
}

impl From<RequestError> for ApiError {
    fn from(error: RequestError) -> ApiError {
        let (status, code) = match error.code {
            ErrorCode::NoQuorum => (StatusCode::SERVICE_UNAVAILABLE, code::NO_QUORUM),
            ErrorCode::NotReady => (StatusCode::SERVICE_UNAVAILABLE, code::NOT_READY),
            ErrorCode::NotFound => (StatusCode::NOT_FOUND, code::NOT_FOUND),
            ErrorCode::Conflict => (StatusCode::CONFLICT, code::CONFLICT),
            ErrorCode::BadRequest => (StatusCode::BAD_REQUEST, code::BAD_REQUEST),
            ErrorCode::TooLarge => (StatusCode::PAYLOAD_TOO_LARGE, code::TOO_LARGE),
            ErrorCode::Busy => (StatusCode::TOO_MANY_REQUESTS, code::BUSY),
            ErrorCode::StorageFull => (StatusCode::INSUFFICIENT_STORAGE, "storage_full"),
            ErrorCode::NotPermitted => (StatusCode::FORBIDDEN, "not_permitted"),
            ErrorCode::Reused => (StatusCode::UNPROCESSABLE_ENTITY, "key_reused"),
            ErrorCode::Timeout => (StatusCode::GATEWAY_TIMEOUT, code::TIMEOUT),
            ErrorCode::UnknownOutcome => (StatusCode::GATEWAY_TIMEOUT, code::UNKNOWN_OUTCOME),
            ErrorCode::Internal => (StatusCode::INTERNAL_SERVER_ERROR, "internal"),
        };
        let wait = matches!(error.code, ErrorCode::NoQuorum | ErrorCode::NotReady | ErrorCode::Busy);
        let header = wait.then(|| Box::new((header::RETRY_AFTER, HeaderValue::from_static("1"))));
        ApiError {
            status,
            code,
            message: error.message,
            hint: error.hint,
            received: None,
            candidates: Vec::new(),
            header,
        }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let ApiError { status, code, message, hint, received, candidates, header } = self;
        let body = ErrorResponse { error: Error { received, candidates, ..Error::new(code, message, hint) } };
        let mut response = (status, Json(body)).into_response();
        response.extensions_mut().insert(Reason(code));
        if let Some((name, value)) = header.map(|header| *header) {
            response.headers_mut().insert(name, value);
        }
        response
    }
}
