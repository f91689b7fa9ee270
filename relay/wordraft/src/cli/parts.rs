//! Resumable uploads. Long texts are sent in parts, because proxies limit the size and duration of a request, and so
//! that an upload survives a restart of the relay.

use super::failure::{Failure, Kind};
use super::retry::retry_while_unavailable;
use super::upload::{ByteStream, Transfer};
use bytes::{Buf as _, Bytes};
use data_encoding::HEXLOWER;
use futures_util::StreamExt as _;
use reqwest::Method;
use reqwest::header::CONTENT_RANGE;
use serde::Deserialize;
use server::api::AddedFile;
use server::http::GAP_HINT;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// A part stays in memory until it is acknowledged. Cloudflare allows 100 MB, other proxies less.
pub const PART_BYTES: usize = 4 << 20;

/// A part from a slow pipe is sent after this time, because the cluster aborts uploads that idle for two minutes.
const PART_TIME_MAX: Duration = Duration::from_secs(30);

/// How often an upload in parts is started before the text is sent in one request.
const ATTEMPTS_MAX: usize = 3;

/// The API's error code for an unknown upload.
const UNKNOWN: &str = "not_found";

/// The API's error code for a part that would leave a gap. A full cluster answers with it, too.
const CONFLICT: &str = "conflict";

struct Part {
    first: u64,
    pieces: Vec<Bytes>,
    bytes: u64,
    is_last: bool,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Answer {
    Added(Box<AddedFile>),
    Received(Received),
}

#[derive(Deserialize)]
struct Received {
    received: u64,
}

/// Uploads a text, in a single request if it fits in one part. `open` is called again if the upload must restart.
pub async fn send<P: ByteStream>(
    transfer: &Transfer<'_>,
    part_bytes: usize,
    mut open: impl FnMut() -> Result<P, Failure>,
) -> Result<AddedFile, Failure> {
    let mut attempts = 1;
    let path = format!("uploads/{}", transfer.key);
    let mut pieces = open()?;
    let mut part = next(&mut pieces, 0, part_bytes).await?;
    if part.is_last {
        let send = async || transfer.send_whole(pieces_of(&part, 0)).await;
        return retry_while_unavailable(transfer.timeouts.retry, false, transfer.bar, send).await;
    }
    loop {
        let first = match send_part(transfer, &path, &part).await {
            Ok(Some(added)) => return Ok(added),
            Ok(None) => part.first + part.bytes,
            Err(failure) if !is_unknown(&failure, &part) && !leaves_gap(&failure, &part) => {
                return Err(failure);
            }
            // Earlier relays do not support resumable uploads.
            Err(_) if part.first == 0 => {
                return transfer.send_whole(pieces_of(&part, 0).chain(pieces)).await;
            }
            // A load balancer may send each part to another relay.
            Err(_) if attempts == ATTEMPTS_MAX => return transfer.send_whole(open()?).await,
            // The relay has lost its folder, or the upload has expired.
            Err(_) => {
                attempts += 1;
                pieces = open()?;
                0
            }
        };
        part = next(&mut pieces, first, part_bytes).await?;
    }
}

/// Whether the relay does not know this upload, or lacks the route.
fn is_unknown(failure: &Failure, part: &Part) -> bool {
    failure.api_code() == Some(UNKNOWN) || (part.first == 0 && failure.kind() == Kind::NotFound)
}

/// Whether the relay lacks an earlier part, which went to another relay.
fn leaves_gap(failure: &Failure, part: &Part) -> bool {
    part.first > 0 && failure.api_code() == Some(CONFLICT) && failure.to_string().contains(GAP_HINT)
}

/// Returns the stored file after the last part.
async fn send_part(transfer: &Transfer<'_>, path: &str, part: &Part) -> Result<Option<AddedFile>, Failure> {
    let end = part.first + part.bytes;
    let total = if part.is_last { end.to_string() } else { "*".to_owned() };
    let mut is_sent = false;
    let send = async || {
        let mut from = part.first;
        // On a retry, skip the bytes that the relay already has.
        if std::mem::replace(&mut is_sent, true) {
            from = match transfer.client.get::<Received>(path).await {
                Ok(Received { received }) if received >= part.first => received.min(end),
                Err(failure) if part.first > 0 || !is_unknown(&failure, part) => return Err(failure),
                Err(_) => part.first,
                Ok(_) => return Err(Failure::conflict("the relay has lost a part of it").code(UNKNOWN)),
            };
        }
        let range = match from == end {
            true if !part.is_last => return Ok(None),
            true => format!("bytes */{total}"),
            false => format!("bytes {from}-{}/{total}", end - 1),
        };
        let request = transfer.client.upload_request(Method::PUT, path).header(CONTENT_RANGE, &range);
        match transfer.send(request, pieces_of(part, from - part.first)).await? {
            Answer::Added(added) => Ok(Some(*added)),
            Answer::Received(Received { received }) if received == end => Ok(None),
            Answer::Received(Received { received }) => {
                Err(Failure::failed(format!("the relay has {received} bytes of a text instead of {end}")))
            }
        }
    };
    retry_while_unavailable(transfer.timeouts.retry, part.first > 0, transfer.bar, send).await
}

/// The part without its first `arrived` bytes.
fn pieces_of(part: &Part, mut arrived: u64) -> impl ByteStream + use<> {
    let mut pieces = part.pieces.clone();
    for piece in &mut pieces {
        let of_piece = arrived.min(piece.len() as u64);
        piece.advance(of_piece as usize);
        arrived -= of_piece;
    }
    futures_util::stream::iter(pieces.into_iter().map(Ok))
}

async fn next(pieces: &mut impl ByteStream, first: u64, bytes_max: usize) -> Result<Part, Failure> {
    let mut part = Part { first, pieces: Vec::new(), bytes: 0, is_last: false };
    let mut until = None;
    while part.bytes < bytes_max as u64 {
        let piece = match until {
            None => pieces.next().await,
            Some(until) => match timeout_at(until, pieces.next()).await {
                Ok(piece) => piece,
                Err(_elapsed) => break,
            },
        };
        until.get_or_insert_with(|| Instant::now() + PART_TIME_MAX);
        match piece.transpose() {
            Ok(Some(piece)) => {
                part.bytes += piece.len() as u64;
                part.pieces.push(piece);
            }
            Ok(None) => {
                part.is_last = true;
                break;
            }
            // The reader thread has recorded the original error.
            Err(error) => return Err(Failure::failed(format!("the text cannot be read: {error}"))),
        }
    }
    Ok(part)
}

/// A random upload id.
pub fn name() -> String {
    let mut name = [0; 16];
    getrandom::fill(&mut name).expect("the operating system gives randomness");
    HEXLOWER.encode(&name)
}

#[cfg(test)]
mod tests {
    use super::super::client::Client;
    use super::*;
    use axum::body::Body;
    use axum::http::{HeaderMap, StatusCode};
    use axum::response::{IntoResponse as _, Response};
    use axum::routing::{MethodRouter, post, put};
    use axum::{Json, Router};
    use base::ids::RoomName;
    use indicatif::ProgressBar;
    use node::NodeConfig;
    use parking_lot::Mutex;
    use serde_json::{Value, json};
    use server::host::{self, RelayOptions};
    use std::sync::Arc;

    const TEXT: &str = "one two two, and some more words";

    async fn send_text(origin: String, part_bytes: usize) -> AddedFile {
        let client = Client::new(origin.parse().unwrap()).unwrap();
        let open = || {
            let pieces = TEXT.as_bytes().chunks(8).map(|piece| Ok(Bytes::from_static(piece)));
            Ok(futures_util::stream::iter(pieces))
        };
        send(&Transfer::to(&client, "text", &ProgressBar::hidden()), part_bytes, open).await.unwrap()
    }

    #[tokio::test]
    async fn a_text_in_parts_arrives_whole() {
        let data = tempfile::tempdir().unwrap();
        let relay = host::start(RelayOptions {
            listen: "127.0.0.1:0".parse().unwrap(),
            join: Default::default(),
            nodes: Some(1),
            data: Some(data.path().to_owned()),
            room: RoomName::default(),
            secret_file: None,
            new_secret: false,
            public_url: None,
            tls: None,
            memcached: None,
            chaos: false,
            domain: None,
            threads: Some(1),
            config: NodeConfig::default(),
        });
        let relay = relay.await.unwrap();
        // Cases: a short last part, an empty last part, a single part.
        for part_bytes in [24, 8, 1000] {
            let added = send_text(format!("http://{}", relay.addr), part_bytes).await;
            assert_eq!(added.first.document.bytes, TEXT.len() as u64, "parts of {part_bytes}");
        }
        relay.shutdown().await;
    }

    /// A mock of `PUT uploads/NAME`.
    #[derive(Default)]
    struct Forgetful {
        text: Vec<u8>,
        attempts: usize,
    }

    impl Forgetful {
        /// Loses the upload once, when the second part arrives.
        fn take(&mut self, range: &str, part: &[u8]) -> Response {
            let (first, total) = range.strip_prefix("bytes ").unwrap().split_once('/').unwrap();
            let first = first.split('-').next().unwrap();
            match first.parse::<usize>() {
                Ok(0) => *self = Forgetful { text: Vec::new(), attempts: self.attempts + 1 },
                Ok(_) if self.attempts == 1 => {
                    let error = json!({"error": {"code": "not_found", "message": "nothing is here"}});
                    return (StatusCode::NOT_FOUND, Json(error)).into_response();
                }
                _ => {}
            }
            self.text.extend_from_slice(part);
            if total == "*" {
                return (StatusCode::ACCEPTED, Json(json!({"received": self.text.len()}))).into_response();
            }
            Json(added(str::from_utf8(&self.text).unwrap())).into_response()
        }
    }

    fn added(name: &str) -> Value {
        json!({"id": "aaaaaaaaaaaaaaaa", "name": name, "bytes": 0, "chunks": 0, "added_at": 1, "expires_at": null})
    }

    #[tokio::test]
    async fn a_text_begins_anew_where_the_relay_has_lost_it() {
        let state = Arc::new(Mutex::new(Forgetful::default()));
        let relay = state.clone();
        let take = put(async move |headers: HeaderMap, part: Bytes| {
            relay.lock().take(headers["content-range"].to_str().unwrap(), &part)
        });
        let server = serve([("/api/v1/rooms/lobby/uploads/{name}", take)]).await;
        assert_eq!(send_text(server, 8).await.first.document.name, TEXT);
        assert_eq!(state.lock().attempts, 2);
    }

    #[tokio::test]
    async fn a_text_is_sent_whole_if_its_parts_reach_different_relays() {
        // The other relay has no part at all, or only earlier ones.
        for (status, code) in [(StatusCode::NOT_FOUND, "not_found"), (StatusCode::CONFLICT, "conflict")] {
            let take = put(async move |headers: HeaderMap, part: Bytes| {
                match headers["content-range"].to_str().unwrap().starts_with("bytes 0-") {
                    true => (StatusCode::ACCEPTED, Json(json!({"received": part.len()}))),
                    false => (status, Json(json!({"error": {"code": code, "message": "a part is missing"}}))),
                }
            });
            let add = post(async |text: String| Json(added(&text)));
            let routes =
                [("/api/v1/rooms/lobby/uploads/{name}", take), ("/api/v1/rooms/lobby/documents", add)];
            assert_eq!(send_text(serve(routes).await, 8).await.first.document.name, TEXT);
        }
    }

    #[tokio::test]
    async fn a_short_text_whose_answer_is_lost_is_sent_again_under_its_key() {
        let keys = Arc::new(Mutex::new(Vec::new()));
        let seen = keys.clone();
        let add = post(async move |headers: HeaderMap, text: String| {
            let mut seen = seen.lock();
            seen.push(headers["idempotency-key"].clone());
            let is_first = seen.len() == 1;
            let pieces = [Ok(added(&text).to_string()), Err(std::io::Error::other("the relay is killed"))];
            Body::from_stream(futures_util::stream::iter(pieces).skip(usize::from(is_first)).take(1))
        });
        let server = serve([("/api/v1/rooms/lobby/documents", add)]).await;
        assert_eq!(send_text(server, 1000).await.first.document.name, TEXT);
        let keys = keys.lock();
        assert!(keys.len() == 2 && keys[0] == keys[1], "{keys:?}");
    }

    async fn serve<const N: usize>(routes: [(&str, MethodRouter); N]) -> String {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let origin = format!("http://{}", listener.local_addr().unwrap());
        let routes = routes.into_iter().fold(Router::new(), |all, (path, route)| all.route(path, route));
        tokio::spawn(async move { axum::serve(listener, routes).await });
        origin
    }

    #[tokio::test]
    async fn a_relay_that_knows_no_parts_gets_the_text_as_a_whole() {
        let add = post(async |text: String| Json(added(&text)));
        let server = serve([("/api/v1/rooms/lobby/documents", add)]).await;
        assert_eq!(send_text(server, 10).await.first.document.name, TEXT);
    }
}
