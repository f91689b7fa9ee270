//! Keeps the connection alive while an answer is computed: proxies close it when they receive nothing for a minute.
//!
//! The answer begins before its outcome is known, with white space, which JSON allows in front of a value.

use super::error::ApiResult;
use axum::body::{Body, Bytes, to_bytes};
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use futures_util::Stream;
use std::io;
use std::pin::Pin;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

/// Tells nginx to pass on each part at once instead of buffering the answer.
pub const UNBUFFERED: (HeaderName, HeaderValue) =
    (HeaderName::from_static("x-accel-buffering"), HeaderValue::from_static("no"));

/// The longest time without a byte for a client whose request has been read. Proxies wait for a minute.
const SILENCE_MAX: Duration = Duration::from_secs(15);

/// The same without a proxy. Clients wait for up to ten minutes, and get the real status in that time.
const SILENCE_MAX_DIRECT: Duration = Duration::from_secs(5 * 60);

const KEEP_ALIVE: Bytes = Bytes::from_static(b"\n");

/// Time for the error to be sent before the response is aborted.
const FLUSH_TIME: Duration = Duration::from_millis(200);

/// Dropped when the request has been read to its end: from then on, its client waits.
pub type Reading = oneshot::Sender<()>;

/// The work that leads to an answer.
pub trait Work: Future<Output = ApiResult<Response>> + Send + 'static {}

impl<F: Future<Output = ApiResult<Response>> + Send + 'static> Work for F {}

/// Returns the response of `work` if it finishes in time. Otherwise starts a response with `status` and white space. If
/// `work` then fails, the error is sent and the response aborted, so that no client mistakes it for a result.
pub async fn answer<F: Work>(status: StatusCode, work: impl FnOnce(Reading) -> F) -> Response {
    answer_within(SILENCE_MAX, status, work).await
}

/// Like [`answer`], for a write. If the outcome takes too long, the status is 202 Accepted, which promises nothing.
pub async fn answer_change<F: Work>(is_proxied: bool, work: impl FnOnce(Reading) -> F) -> Response {
    let silence_max = if is_proxied { SILENCE_MAX } else { SILENCE_MAX_DIRECT };
    answer_within(silence_max, StatusCode::ACCEPTED, work).await
}

async fn answer_within<F: Work>(
    silence_max: Duration,
    status: StatusCode,
    work: impl FnOnce(Reading) -> F,
) -> Response {
    let (reading, is_read) = oneshot::channel();
    let mut work = Box::pin(work(reading));
    let silence = async {
        let _dropped = is_read.await;
        sleep(silence_max).await;
    };
    tokio::select! {
        biased;
        done = &mut work => return done.into_response(),
        () = silence => {}
    }
    let kind = (header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    (status, [kind, UNBUFFERED], Body::from_stream(keep_alive(silence_max, work))).into_response()
}

enum Stage {
    Working(Pin<Box<dyn Work>>),
    Failed,
    Done,
}

fn keep_alive(interval: Duration, work: Pin<Box<dyn Work>>) -> impl Stream<Item = Result<Bytes, io::Error>> {
    // The first keep-alive is sent immediately.
    futures_util::stream::unfold((Duration::ZERO, Stage::Working(work)), move |(wait, stage)| async move {
        match stage {
            Stage::Working(mut work) => match timeout(wait, &mut work).await {
                Err(_elapsed) => Some((Ok(KEEP_ALIVE), (interval, Stage::Working(work)))),
                Ok(done) => {
                    let response = done.into_response();
                    let next = if response.status().is_success() { Stage::Done } else { Stage::Failed };
                    let body = to_bytes(response.into_body(), usize::MAX).await.map_err(io::Error::other);
                    Some((body, (interval, next)))
                }
            },
            Stage::Failed => {
                sleep(FLUSH_TIME).await;
                let error = io::Error::other("the work failed after its answer had begun");
                Some((Err(error), (interval, Stage::Done)))
            }
            Stage::Done => None,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::ApiError;
    use axum::Json;
    use futures_util::StreamExt as _;

    const SHORT: Duration = Duration::from_millis(5);

    /// The status, the body, and whether the body was complete.
    async fn read(response: Response) -> (StatusCode, String, bool) {
        let status = response.status();
        let (mut text, mut is_whole) = (String::new(), true);
        let mut pieces = response.into_body().into_data_stream();
        while let Some(piece) = pieces.next().await {
            match piece {
                Ok(piece) => text.push_str(std::str::from_utf8(&piece).unwrap()),
                Err(_) => is_whole = false,
            }
        }
        (status, text, is_whole)
    }

    fn result() -> ApiResult<Response> {
        Ok((StatusCode::CREATED, Json(7)).into_response())
    }

    #[tokio::test]
    async fn a_quick_answer_is_as_it_was_made() {
        let quick = answer_within(SHORT, StatusCode::OK, |_reading| async { result() }).await;
        assert_eq!(read(quick).await, (StatusCode::CREATED, "7".to_owned(), true));
        let failed = answer(StatusCode::OK, |_reading| async { Err(ApiError::not_found("no")) }).await;
        assert_eq!(read(failed).await.0, StatusCode::NOT_FOUND);
    }

    #[tokio::test]
    async fn no_answer_begins_before_the_request_is_read() {
        let slow = answer_within(SHORT, StatusCode::OK, |reading| async {
            sleep(SHORT * 10).await;
            drop(reading);
            result()
        });
        assert_eq!(read(slow.await).await, (StatusCode::CREATED, "7".to_owned(), true));
    }

    #[tokio::test]
    async fn a_slow_answer_begins_with_white_space_and_a_late_failure_breaks_off() {
        let slow = async |done: ApiResult<Response>| {
            let (finish, finished) = oneshot::channel();
            let answer = answer_within(SHORT, StatusCode::OK, |reading| async {
                drop(reading);
                finished.await.unwrap();
                done
            });
            let (parts, body) = answer.await.into_parts();
            let mut pieces = body.into_data_stream();
            for _ in 0..3 {
                assert_eq!(pieces.next().await.unwrap().unwrap(), KEEP_ALIVE);
            }
            finish.send(()).unwrap();
            read(Response::from_parts(parts, Body::from_stream(pieces))).await
        };
        let (status, text, is_whole) = slow(result()).await;
        assert_eq!((status, text.trim(), is_whole), (StatusCode::OK, "7", true));
        let (status, text, is_whole) = slow(Err(ApiError::not_found("no"))).await;
        assert_eq!((status, is_whole), (StatusCode::OK, false));
        assert!(text.contains("\"code\":\"not_found\""), "{text:?}");
    }
}
