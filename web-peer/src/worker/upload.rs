//! Streams a text from the page into the cluster, with a bounded window of chunks in flight.

use super::signal::{Signal, Signals};
use super::tell_page;
use base::ids::{Hash, UploadId};
use base::limits;
use bridge::failure::{request_error, text_of};
use bridge::{Attachment, CallId, ToPage, UploadOptions, UploadProgress, Uploaded};
use bytes::Bytes;
use catalogue::Rights;
use futures_channel::oneshot;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt as _};
use gloo_timers::future::TimeoutFuture;
use node::api::{ErrorCode, Reply, Request, RequestError};
use std::cell::Cell;
use std::rc::Rc;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::spawn_local;
use words::Chunker;

/// The size of one read.
const SLICE_BYTES: usize = 1 << 20;

/// Retry for five minutes, in case the tab has not joined yet or the relay is restarting.
const ATTEMPTS_MAX: u32 = 600;
const ATTEMPT_INTERVAL_MS: u32 = 500;

/// A handle to a running upload. Dropping it has no effect; cancelling stops the upload at the next chunk.
pub struct Upload {
    cancelled: Rc<Cell<bool>>,
}

impl Upload {
    pub fn start(id: CallId, options: UploadOptions, text: Attachment, signals: Signals) -> Upload {
        let cancelled = Rc::new(Cell::new(false));
        let work = Work { id, text, signals: signals.clone(), cancelled: cancelled.clone() };
        spawn_local(async move {
            let result = work.carry_out(options).await;
            // Reply directly, because the node may have stopped while the page is still waiting.
            tell_page(&ToPage::Uploaded { id, result });
            signals.send(Signal::UploadEnded(id));
        });
        Upload { cancelled }
    }

    pub fn cancel(&self) {
        self.cancelled.set(true);
    }
}

struct Work {
    id: CallId,
    text: Attachment,
    signals: Signals,
    cancelled: Rc<Cell<bool>>,
}

impl Work {
    async fn carry_out(&self, options: UploadOptions) -> Result<Uploaded, RequestError> {
        let UploadOptions { name, retention, origin, details } = options;
        let upload = match self.ask(Request::OpenUpload { name, retention, document: None }).await? {
            Reply::UploadOpened { upload } => upload,
            _ => return Err(unexpected()),
        };
        // The node knows better what this tab may do.
        if let Some(details) = details {
            self.ask(Request::DescribeUpload { upload, details, rights: Rights::All }).await?;
        }

        let chunker = match self.send_chunks(upload).await {
            Ok(chunker) => chunker,
            Err(error) => {
                let _best_effort = self.ask_once(Request::AbortUpload { upload }).await;
                return Err(error);
            }
        };

        let origin = origin.map(|origin| origin.counted_by(&chunker));
        match self.ask(Request::FinishUpload { upload, origin }).await? {
            Reply::Placed { document, report, .. } => Ok(Uploaded::Stored { document: document.id, report }),
            Reply::Document(document) => {
                Ok(Uploaded::Stored { document: document.id, report: Box::default() })
            }
            Reply::InDoubt(doubt) => {
                let _best_effort = self.ask_once(Request::AbortUpload { upload }).await;
                Ok(Uploaded::InDoubt(doubt))
            }
            _ => Err(unexpected()),
        }
    }

    /// Returns the chunker, which has counted the text's words and characters.
    async fn send_chunks(&self, upload: UploadId) -> Result<Chunker, RequestError> {
        let mut progress = UploadProgress { bytes: self.text.size(), bytes_stored: 0 };
        let mut report = |stored: u64| {
            progress.bytes_stored += stored;
            self.signals.send(Signal::Tell(ToPage::UploadProgress { id: self.id, progress }));
        };
        let mut chunks = Chunks { text: &self.text, at: 0, chunker: Chunker::new() };
        let mut on_their_way = FuturesUnordered::new();
        let mut positions = 0u32..;
        while let Some(chunk) = chunks.next().await? {
            if self.cancelled.get() {
                return Err(request_error(ErrorCode::Conflict, "the upload was cancelled", "start it again"));
            }
            if on_their_way.len() >= limits::UPLOAD_WINDOW_CHUNKS
                && let Some(stored) = on_their_way.next().await
            {
                report(stored?);
            }
            let position = positions.next().ok_or_else(too_long)?;
            on_their_way.push(self.send_chunk(upload, position, chunk));
            // A chunk is not sent until its future is polled.
            if let Some(Some(stored)) = on_their_way.next().now_or_never() {
                report(stored?);
            }
        }
        while let Some(stored) = on_their_way.next().await {
            report(stored?);
        }
        Ok(chunks.chunker)
    }

    async fn send_chunk(&self, upload: UploadId, position: u32, bytes: Bytes) -> Result<u64, RequestError> {
        let length = bytes.len() as u64;
        let hash = Hash::of(&bytes);
        self.ask(Request::UploadChunk { upload, position, hash, bytes }).await.map(|_| length)
    }

    /// Retries on temporary errors. All upload requests are idempotent.
    async fn ask(&self, request: Request) -> Result<Reply, RequestError> {
        let mut attempt = 1;
        loop {
            let error = match self.ask_once(request.clone()).await {
                Ok(reply) => return Ok(reply),
                Err(error) => error,
            };
            let passes = match error.code {
                ErrorCode::NotReady | ErrorCode::NoQuorum | ErrorCode::Busy => true,
                ErrorCode::Timeout | ErrorCode::UnknownOutcome => {
                    matches!(request, Request::UploadChunk { .. } | Request::FinishUpload { .. })
                }
                _ => false,
            };
            if !passes || attempt == ATTEMPTS_MAX || self.cancelled.get() || self.signals.are_unheard() {
                return Err(error);
            }
            attempt += 1;
            TimeoutFuture::new(ATTEMPT_INTERVAL_MS).await;
        }
    }

    async fn ask_once(&self, request: Request) -> Result<Reply, RequestError> {
        let (reply, answer) = oneshot::channel();
        let is_change = request.is_change();
        self.signals.send(Signal::Call { request, reply });
        answer.await.unwrap_or_else(|oneshot::Canceled| {
            let hint = "start it again, then upload the text again";
            Err(RequestError::stopped(is_change, "this tab's node has stopped", hint))
        })
    }
}

/// Splits a text into chunks, with at most one slice and one chunk in memory.
struct Chunks<'a> {
    text: &'a Attachment,
    at: u64,
    chunker: Chunker,
}

impl Chunks<'_> {
    async fn next(&mut self) -> Result<Option<Bytes>, RequestError> {
        let size = self.text.size();
        loop {
            if let Some(chunk) = self.chunker.next_chunk() {
                return Ok(Some(chunk));
            }
            if self.at >= size {
                return Ok(self.chunker.finish());
            }
            self.chunker.push(&self.text.read(self.at, SLICE_BYTES).await.map_err(unreadable)?);
            self.at += SLICE_BYTES as u64;
        }
    }
}

fn unreadable(thrown: JsValue) -> RequestError {
    let message = format!("the file cannot be read: {}", text_of(&thrown));
    request_error(ErrorCode::BadRequest, &message, "it may have been changed or deleted: choose it again")
}

fn too_long() -> RequestError {
    request_error(ErrorCode::TooLarge, "the text has too many chunks", "split the text")
}

/// It does not show the reply, since the code that formats every kind of reply would be in the first load.
fn unexpected() -> RequestError {
    let message = "the node sent an unexpected reply to an upload";
    request_error(ErrorCode::Internal, message, "this is a bug in wordraft: please report it")
}
