//! One upload. Requests append parts to the spool, while a storing task reads it and sends the text to the cluster.

use super::spool::{self, Spool};
use crate::api::AddedFile;
use crate::http::body::check_file_length;
use crate::http::documents::AddParameters;
use crate::http::error::{ApiError, ApiResult};
use axum::body::Bytes;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use base::limits;
use futures_util::{Stream, StreamExt as _, stream};
use parking_lot::Mutex;
use std::io;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use tokio::io::AsyncReadExt as _;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

/// The most body chunks in one write.
const PIECES_AT_ONCE: usize = 16;

const READ_BYTES: usize = 256 << 10;

#[derive(Debug)]
pub struct Upload {
    pub parameters: AddParameters,
    spool: Mutex<Spool>,
    arrived: watch::Sender<Arrived>,
    /// Held by the request that is appending.
    turn: tokio::sync::Mutex<()>,
    /// Numbers the requests. A new one preempts its predecessor, which may be stalled behind a proxy.
    requests: watch::Sender<u64>,
    /// The outcome of the current or most recent storing task.
    outcome: Mutex<watch::Receiver<Outcome>>,
}

type Outcome = Option<ApiResult<AddedFile>>;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Arrived {
    bytes: u64,
    is_complete: bool,
}

/// Whether storing failed for a reason that a retry may fix.
pub fn is_retryable(outcome: &ApiResult<AddedFile>) -> bool {
    outcome.as_ref().is_err_and(ApiError::is_retryable)
}

pub fn spool_error(error: io::Error) -> ApiError {
    let message = format!("this server cannot write the upload to its disk: {error}");
    ApiError::new(StatusCode::INSUFFICIENT_STORAGE, "storage_full", message)
        .hint("free some disk space and send this part again: the earlier parts are kept for a while")
}

fn had_its_last_part() -> ApiError {
    ApiError::conflict("this upload is already complete").hint("use a new upload name for each file")
}

impl Upload {
    pub fn new(spool: Spool, parameters: AddParameters, stored: Option<AddedFile>) -> Arc<Upload> {
        let arrived = Arrived { bytes: spool.written(), is_complete: stored.is_some() };
        let outcome = stored.map(Ok);
        Arc::new(Upload {
            parameters,
            spool: Mutex::new(spool),
            arrived: watch::Sender::new(arrived),
            turn: tokio::sync::Mutex::default(),
            requests: watch::Sender::new(0),
            outcome: Mutex::new(watch::channel(outcome).1),
        })
    }

    /// Sets up a new storing task: returns a reader for the spool at `path`, and a sender for the outcome.
    pub fn start_reading(&self, path: &Path) -> ApiResult<(File, watch::Sender<Outcome>)> {
        let bytes = spool::reader(path).map_err(spool_error)?;
        let (result, outcome) = watch::channel(None);
        *self.outcome.lock() = outcome;
        Ok((File { bytes: bytes.into(), at: 0, arrived: self.arrived.subscribe() }, result))
    }

    /// Whether a storing task is running.
    pub fn is_open(&self) -> bool {
        let outcome = self.outcome.lock();
        let is_finished = outcome.borrow().is_some();
        !is_finished && outcome.has_changed().is_ok()
    }

    /// Whether the upload needs a new storing task.
    pub fn is_interrupted(&self) -> bool {
        let result = self.outcome.lock().borrow().as_ref().map(is_retryable);
        result.unwrap_or_else(|| self.is_orphaned())
    }

    /// Whether no task is storing the upload, or waiting to expire it.
    pub fn is_orphaned(&self) -> bool {
        self.outcome.lock().has_changed().is_err()
    }

    pub fn is_stored_by(&self, result: &watch::Sender<Outcome>) -> bool {
        self.outcome.lock().same_channel(&result.subscribe())
    }

    /// Aborts the request that is appending.
    pub fn preempt(&self) {
        self.requests.send_modify(|requests| *requests += 1);
    }

    /// Runs `work` on a blocking thread. It completes even if the future is dropped.
    pub async fn on_disk<T: Send + 'static>(
        self: &Arc<Upload>,
        work: impl FnOnce(&mut Spool) -> io::Result<T> + Send + 'static,
    ) -> ApiResult<T> {
        let upload = self.clone();
        let done = spawn_blocking(move || {
            let mut spool = upload.spool.lock();
            let done = work(&mut spool);
            upload.arrived.send_if_modified(|arrived| {
                let before = std::mem::replace(&mut arrived.bytes, spool.written());
                before != arrived.bytes
            });
            done
        });
        done.await.map_err(|_| ApiError::defect("an upload could not be written"))?.map_err(spool_error)
    }

    pub async fn received(self: &Arc<Upload>) -> ApiResult<u64> {
        self.on_disk(Spool::commit).await
    }

    /// Appends the new bytes of a part, and returns the durable length.
    pub async fn take(
        self: &Arc<Upload>,
        part: &Part,
        text: impl Stream<Item = ApiResult<Bytes>>,
    ) -> ApiResult<u64> {
        let mut requests = self.requests.subscribe();
        let mut this = 0;
        self.requests.send_modify(|requests| {
            *requests += 1;
            this = *requests;
        });
        let in_turn = async {
            let _turn = self.turn.lock().await;
            let added = self.add(part, text).await;
            // Commits the received bytes even if the part was interrupted.
            let received = self.received().await;
            added?;
            if received.is_ok() && part.is_last() {
                self.arrived.send_modify(|arrived| arrived.is_complete = true);
            }
            received
        };
        tokio::select! {
            biased;
            () = async { drop(requests.wait_for(|newest| *newest != this).await) } => {
                Err(ApiError::conflict("this part is being sent again"))
            }
            taken = in_turn => taken,
        }
    }

    async fn add(
        self: &Arc<Upload>,
        part: &Part,
        text: impl Stream<Item = ApiResult<Bytes>>,
    ) -> ApiResult<()> {
        let here = self.received().await?;
        if part.first > here {
            return Err(ApiError::gap(part.first, here));
        }
        if part.total.is_some_and(|total| total < here) {
            let message = format!("the total length is less than the {here} bytes already received");
            return Err(ApiError::bad_request(message));
        }
        check_file_length(part.total.or(part.end).unwrap_or(0))?;
        let mut at = part.first;
        let mut text = pin!(text.ready_chunks(PIECES_AT_ONCE));
        while let Some(pieces) = text.next().await {
            let from = at;
            let broken = pieces.iter().find_map(|piece| piece.as_ref().err().cloned());
            let pieces: Vec<Bytes> = pieces.into_iter().map_while(Result::ok).collect();
            at += pieces.iter().map(|piece| piece.len() as u64).sum::<u64>();
            if part.end.is_some_and(|end| at > end) {
                return Err(ApiError::bad_request("this part is longer than its Content-Range says"));
            }
            check_file_length(at)?;
            self.write(from, at, pieces).await?;
            broken.map_or(Ok(()), Err)?;
        }
        if part.end.is_some_and(|end| at < end) {
            return Err(ApiError::bad_request("this part is shorter than its Content-Range says")
                .hint("send it again"));
        }
        Ok(())
    }

    async fn write(self: &Arc<Upload>, mut from: u64, end: u64, pieces: Vec<Bytes>) -> ApiResult<()> {
        // The storing task may have failed, or found the file unreadable.
        if let Some(Err(error)) = &*self.outcome.lock().borrow() {
            return Err(error.clone());
        }
        let arrived = *self.arrived.borrow();
        if arrived.is_complete {
            return if end > arrived.bytes { Err(had_its_last_part()) } else { Ok(()) };
        }
        self.on_disk(move |spool| {
            pieces.iter().try_for_each(|piece| {
                spool.add(from, piece)?;
                from += piece.len() as u64;
                Ok(())
            })
        })
        .await
    }

    /// Waits for the storing task.
    pub async fn outcome(&self) -> ApiResult<AddedFile> {
        let mut outcome = self.outcome.lock().clone();
        let result = outcome.wait_for(Option::is_some).await.ok().and_then(|outcome| outcome.clone());
        result.unwrap_or_else(|| Err(ApiError::defect("an upload ended without an outcome")))
    }
}

/// Reads an upload from its first byte, waiting for parts as needed.
#[derive(Debug)]
pub struct File {
    bytes: tokio::fs::File,
    at: u64,
    arrived: watch::Receiver<Arrived>,
}

impl File {
    /// Ends with an error if the next part does not arrive in time.
    pub fn into_stream(self) -> impl Stream<Item = ApiResult<Bytes>> {
        stream::unfold(self, |mut file| async move { Some((file.next().await.transpose()?, file)) })
    }

    async fn next(&mut self) -> ApiResult<Option<Bytes>> {
        loop {
            let Arrived { bytes, is_complete } = *self.arrived.borrow_and_update();
            if self.at < bytes {
                return self.read(bytes - self.at).await.map(Some).map_err(spool_error);
            }
            if is_complete {
                return Ok(None);
            }
            let error = match timeout(limits::UPLOAD_IDLE_MAX, self.arrived.changed()).await {
                Ok(Ok(())) => continue,
                Ok(Err(_gone)) => ApiError::conflict("the upload was restarted"),
                Err(_elapsed) => {
                    let message = format!("no further part came for {} s", limits::UPLOAD_IDLE_MAX.as_secs());
                    ApiError::stalled(message)
                }
            };
            return Err(error.hint("resume at the first missing byte"));
        }
    }

    async fn read(&mut self, bytes: u64) -> io::Result<Bytes> {
        let mut piece = Vec::with_capacity(READ_BYTES.min(bytes as usize));
        let mut part = (&mut self.bytes).take(piece.capacity() as u64);
        if part.read_buf(&mut piece).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        self.at += piece.len() as u64;
        Ok(piece.into())
    }
}

/// The byte range of a file that one request carries.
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
        let is_valid = first < end && total.is_none_or(|total| end <= total);
        is_valid.then_some(Part { first, end: Some(end), total })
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_upload_without_a_storing_task_does_not_count_against_the_limit() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("uploads/a");
        let parameters: AddParameters = serde_json::from_str("{}").unwrap();
        let upload = Upload::new(Spool::begin(&path, &parameters).unwrap(), parameters, None);
        assert!(!upload.is_open());
        let (_file, result) = upload.start_reading(&path).unwrap();
        assert!(upload.is_open());
        result.send_replace(Some(Err(had_its_last_part())));
        assert!(!upload.is_open());
    }
}
