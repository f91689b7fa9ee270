//! Resumable uploads. Long texts are sent in parts, because proxies limit the size and duration of a request, and so that an upload
//! survives a restart of the relay.

use super::upload::{Pieces, Transfer};
use super::{Request, Transport};
use crate::{AddedFile, Error, Received, code};
use base::time::Duration;
use bytes::{Buf as _, Bytes};
use futures_util::{StreamExt as _, stream};
use http::Method;
use http::header::CONTENT_RANGE;
use serde::Deserialize;

/// A part from a slow pipe is sent after this time, because the cluster aborts uploads that idle for two minutes.
const PART_TIME_MAX: Duration = Duration::from_secs(30);

/// How often an upload in parts is started before the text is sent in one request.
const ATTEMPTS_MAX: usize = 3;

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

impl<T: Transport> Transfer<'_, T> {
    /// Uses a single request if the text fits in one part.
    pub async fn send_in_parts(&self, part_bytes: usize) -> Result<AddedFile, Error> {
        let mut attempts = 1;
        let mut pieces = (self.file.open)()?;
        let mut part = self.next_part(&mut pieces, 0, part_bytes).await?;
        if part.is_last {
            return self
                .client
                .retry(false, self.file.waiting, async || self.send_whole(part.from(0)).await)
                .await;
        }
        loop {
            let first = match self.send_part(&part).await {
                Ok(Some(added)) => return Ok(added),
                Ok(None) => part.first + part.bytes,
                Err(error) if !is_lost(&error) => return Err(error),
                // Nothing beyond the first part has been read, so even a pipe can still be sent whole.
                Err(_) if part.first == 0 => {
                    return self.send_whole(part.from(0).chain(pieces).boxed()).await;
                }
                // A load balancer may send each part to another relay.
                Err(_) if attempts == ATTEMPTS_MAX => return self.send_whole(self.reopen()?).await,
                // The client has moved to another relay, the relay has lost its folder, or the upload has expired.
                Err(_) => {
                    attempts += 1;
                    pieces = self.reopen()?;
                    0
                }
            };
            part = self.next_part(&mut pieces, first, part_bytes).await?;
        }
    }

    fn reopen(&self) -> Result<Pieces, Error> {
        if self.file.is_rereadable {
            return (self.file.open)();
        }
        let message =
            format!("the relay has lost its part of {}, which cannot be read again", self.file.name);
        Err(Error::new(code::CONFLICT, message, "save it to a file, and upload that"))
    }

    /// Returns the stored file after the last part.
    async fn send_part(&self, part: &Part) -> Result<Option<AddedFile>, Error> {
        let (path, end) = (format!("uploads/{}", self.key), part.first + part.bytes);
        let total = if part.is_last { end.to_string() } else { "*".to_owned() };
        let mut is_retry = false;
        let send = async || {
            let mut from = part.first;
            // Skips the bytes that the relay already has. If it lacks earlier ones, it will say so.
            if std::mem::replace(&mut is_retry, true) {
                from = match self.client.get(&path).await {
                    Ok(Received { received }) => received.clamp(part.first, end),
                    Err(error) if part.first == 0 && is_lost(&error) => 0,
                    Err(error) => return Err(error),
                };
            }
            let range = match from == end {
                true if !part.is_last => return Ok(None),
                true => format!("bytes */{total}"),
                false => format!("bytes {from}-{}/{total}", end - 1),
            };
            let request = Request::new(Method::PUT, &path).header(CONTENT_RANGE, &range);
            match self.send(request, part.from(from - part.first)).await? {
                Answer::Added(added) => Ok(Some(*added)),
                Answer::Received(Received { received }) if received == end => Ok(None),
                Answer::Received(Received { received }) => Err(Error::new(
                    code::CONFLICT,
                    format!("the relay has {received} bytes of a text instead of {end}"),
                    "",
                )),
            }
        };
        self.client.retry(part.first > 0, self.file.waiting, send).await
    }

    async fn next_part(&self, pieces: &mut Pieces, first: u64, bytes_max: usize) -> Result<Part, Error> {
        let mut part = Part { first, pieces: Vec::new(), bytes: 0, is_last: false };
        part.push(pieces.next().await.transpose()?);
        let fill = async {
            while !part.is_last && part.bytes < bytes_max as u64 {
                part.push(pieces.next().await.transpose()?);
            }
            Ok::<(), Error>(())
        };
        self.client.timeout(PART_TIME_MAX, fill).await.transpose()?;
        Ok(part)
    }
}

/// Whether the relay lacks the upload, or one of its earlier parts.
fn is_lost(error: &Error) -> bool {
    error.is(code::NOT_FOUND) || error.received.is_some()
}

impl Part {
    /// `None` is the end of the text.
    fn push(&mut self, piece: Option<Bytes>) {
        self.is_last = piece.is_none();
        self.bytes += piece.as_ref().map_or(0, |piece| piece.len() as u64);
        self.pieces.extend(piece);
    }

    /// Its bytes from this offset on.
    fn from(&self, mut offset: u64) -> Pieces {
        let mut pieces = self.pieces.clone();
        for piece in &mut pieces {
            let skipped = offset.min(piece.len() as u64);
            piece.advance(skipped as usize);
            offset -= skipped;
        }
        stream::iter(pieces.into_iter().map(Ok)).boxed()
    }
}
