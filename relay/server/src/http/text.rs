//! The body of a request as a text on its way into the cluster.

use super::error::{ApiError, ApiResult};
use super::keep_alive::Reading;
use axum::body::{Body, BodyDataStream, Bytes};
use axum::http::StatusCode;
use base::limits;
use futures_util::{Stream, StreamExt as _};

/// Streams a body. Ends with an error if the connection breaks or stalls.
pub fn text(body: Body, reading: Reading) -> impl Stream<Item = ApiResult<Bytes>> {
    futures_util::stream::unfold((body.into_data_stream(), reading), |(mut pieces, reading)| async move {
        Some((next_piece(&mut pieces).await?, (pieces, reading)))
    })
}

async fn next_piece(pieces: &mut BodyDataStream) -> Option<ApiResult<Bytes>> {
    match tokio::time::timeout(limits::UPLOAD_IDLE_MAX, pieces.next()).await {
        Ok(piece) => Some(piece?.map_err(|error| {
            ApiError::bad_request(format!("the text broke off: {error}")).hint("send it again")
        })),
        Err(_elapsed) => {
            let message = format!("nothing of the text came for {} s", limits::UPLOAD_IDLE_MAX.as_secs());
            let error = ApiError::new(StatusCode::REQUEST_TIMEOUT, "timeout", message);
            Some(Err(error.hint("send it again, and without long pauses")))
        }
    }
}
