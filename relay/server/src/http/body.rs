//! Reads request bodies with limits on time and memory ([`crate::memory`]), either buffered or as a stream.

use super::error::{ApiError, ApiResult};
use super::keep_alive::Reading;
use crate::memory::Reservation;
use api::code;
use axum::body::{Body, BodyDataStream, Bytes, HttpBody as _};
use axum::extract::{FromRequest, Request};
use axum::http::{HeaderMap, StatusCode, header};
use base::limits;
use futures_util::{Stream, StreamExt as _};
use serde::de::DeserializeOwned;
use std::convert::Infallible;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

/// The body limit of axum's extractors.
const BYTES_MAX: usize = 2 << 20;

/// Twice the longest text, since a file may have markup or two bytes for each letter.
pub const FILE_BYTES_MAX: u64 = 32 << 30;

/// Buffers the body within the memory budget, and then runs the extractor `T`. The handler adds a hint to its rejection.
pub struct Buffered<T>(pub ApiResult<T>);

impl<S: Send + Sync, T: FromRequest<S, Rejection: Into<ApiError>>> FromRequest<S> for Buffered<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> ApiResult<Buffered<T>> {
        let extract = |request| async { Buffered(T::from_request(request, state).await.map_err(Into::into)) };
        let from = super::access::source(request.extensions());
        let length = announced_length(request.headers()).and_then(|length| usize::try_from(length).ok());
        let announced = length.unwrap_or(BYTES_MAX);
        let mut reservation = Reservation::new(from, announced);
        // Most bodies are small, and need no copy.
        if announced <= limits::UNFINISHED_BYTES_FREE {
            return reservation.next(0, extract(request)).await.map_err(broken_off);
        }
        let (parts, body) = request.into_parts();
        if announced > BYTES_MAX {
            // Lets the extractor produce its usual rejection.
            return Ok(extract(Request::from_parts(parts, too_long())).await);
        }
        let (mut body, mut bytes) = (body.into_data_stream(), Vec::new());
        while bytes.len() <= BYTES_MAX {
            match reservation.next(bytes.len(), body.next()).await.map_err(broken_off)? {
                Some(Ok(piece)) => bytes.extend_from_slice(&piece),
                Some(Err(error)) => return Err(ApiError::bad_request(error.to_string())),
                None => break,
            }
        }
        Ok(extract(Request::from_parts(parts, Body::from(bytes))).await)
    }
}

/// Parses a buffered body. `hint` shows a valid one.
pub fn json<T: DeserializeOwned>(body: ApiResult<Bytes>, hint: &str) -> ApiResult<T> {
    let body = body.map_err(|error| error.hint(hint))?;
    serde_json::from_slice(&body).map_err(|error| ApiError::bad_request(error.to_string()).hint(hint))
}

/// A body over the extractors' limit, made of static bytes.
fn too_long() -> Body {
    const PIECE: &[u8] = &[0; 64 << 10];
    let pieces =
        std::iter::repeat_n(Ok::<_, Infallible>(Bytes::from_static(PIECE)), BYTES_MAX / PIECE.len() + 1);
    Body::from_stream(futures_util::stream::iter(pieces))
}

fn broken_off(error: io::Error) -> ApiError {
    match error.kind() {
        io::ErrorKind::TimedOut => ApiError::stalled(error.to_string()).hint("send it again"),
        _ => ApiError::busy(error.to_string()).hint("try again in a moment"),
    }
}

/// Refuses a file before it is sent, if it is announced as too large. An archive's length says nothing about its texts.
pub fn check_announced(headers: &HeaderMap, name: Option<&str>) -> ApiResult<()> {
    let ending = name.and_then(|name| name.rsplit('.').next()).unwrap_or_default().to_ascii_lowercase();
    let is_archive = ["tar", "zip", "mbox", "gz", "tgz", "bz2", "xz", "zst"].contains(&ending.as_str());
    check_file_length(announced_length(headers).filter(|_| !is_archive).unwrap_or(0))
}

pub fn announced_length(headers: &HeaderMap) -> Option<u64> {
    headers.get(header::CONTENT_LENGTH)?.to_str().ok()?.parse().ok()
}

pub fn check_file_length(bytes: u64) -> ApiResult<()> {
    if bytes <= FILE_BYTES_MAX {
        return Ok(());
    }
    let message = format!("an uploaded file has at most {} GiB", FILE_BYTES_MAX >> 30);
    Err(ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, code::TOO_LARGE, message).hint("split it"))
}

/// Streams a body. Ends with an error if the connection breaks or stalls.
pub fn text(body: Body, reading: Reading) -> impl Stream<Item = ApiResult<Bytes>> {
    futures_util::stream::unfold((body.into_data_stream(), reading), |(mut pieces, reading)| async move {
        Some((next_piece(&mut pieces).await?, (pieces, reading)))
    })
}

async fn next_piece(pieces: &mut BodyDataStream) -> Option<ApiResult<Bytes>> {
    match tokio::time::timeout(limits::UPLOAD_IDLE_MAX, pieces.next()).await {
        Ok(piece) => Some(piece?.map_err(|error| {
            ApiError::bad_request(format!("the upload was interrupted: {error}")).hint("send it again")
        })),
        Err(_elapsed) => {
            let message = format!("no data arrived for {} s", limits::UPLOAD_IDLE_MAX.as_secs());
            Some(Err(ApiError::stalled(message).hint("send it again, and without long pauses")))
        }
    }
}

/// Drains the body for a while if its handler drops it (a lingering close). Otherwise a client that is still sending
/// would see a reset connection instead of the error response.
pub fn drain_on_drop(request: Request) -> Request {
    if request.body().is_end_stream() {
        return request;
    }
    request.map(|body| Body::from_stream(Lingering(Some(body.into_data_stream()))))
}

struct Lingering(Option<BodyDataStream>);

impl Stream for Lingering {
    type Item = Result<Bytes, axum::Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let Some(body) = &mut self.0 else { return Poll::Ready(None) };
        let piece = body.poll_next_unpin(context);
        if let Poll::Ready(None | Some(Err(_))) = piece {
            self.0 = None;
        }
        piece
    }
}

impl Drop for Lingering {
    fn drop(&mut self) {
        if let (Some(mut body), Ok(runtime)) = (self.0.take(), tokio::runtime::Handle::try_current()) {
            let rest = async move { while let Some(Ok(_)) = body.next().await {} };
            runtime.spawn(tokio::time::timeout(limits::LINGER_TIME_MAX, rest));
        }
    }
}
