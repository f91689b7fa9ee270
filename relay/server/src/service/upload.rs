//! Streams a text into the cluster, with a bounded window of chunks in flight.

use super::{ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use base::ids::{DocumentId, Hash, UploadId};
use base::limits;
use base::time::Duration;
use bytes::Bytes;
use catalogue::identity::Doubt;
use catalogue::{Fate, Report, Rights, Upload};
use futures_util::stream::FuturesUnordered;
use futures_util::{Stream, StreamExt as _};
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::state_machine::{Document, Origin, Retention, TextFields};
use std::future::Future;
use std::pin::{Pin, pin};
use tokio::time::Instant;
use words::Chunker;

/// What is known of a text besides its content. A reader knows some of it only at the end.
#[derive(Default)]
pub(crate) struct About {
    pub origin: Option<Origin>,
    /// `None`: the text replaces nothing, and has no fields.
    pub details: Option<(Upload, Rights)>,
}

/// The text that stands for an upload.
#[derive(Debug)]
pub(crate) struct Placed {
    pub document: Document,
    pub fields: TextFields,
    pub report: Report,
}

/// Why a text was not stored.
#[derive(Debug)]
pub(crate) enum Unplaced {
    InDoubt(Doubt),
    /// A person has deleted it from its project.
    Withdrawn,
}

impl Placed {
    pub fn is_unchanged(&self) -> bool {
        matches!(self.report.upload, Some((_, Fate::Unchanged)))
    }
}

impl NodeHandle {
    /// Stores a text under `id`, or a random id. On return it is durable and survives the failure of any minority. If the
    /// stream fails or the future is dropped, the upload is aborted.
    pub async fn store_document<E: From<RequestError>>(
        &self,
        name: String,
        retention: Retention,
        id: Option<DocumentId>,
        text: impl Stream<Item = Result<Bytes, E>>,
    ) -> Result<Document, E> {
        let placed = self.store_text(name, retention, id, text, About::default).await?;
        Ok(placed.map_err(|_| unexpected_reply())?.document)
    }

    /// Like [`Self::store_document`], with its fields and its source. `about` is called before the stream begins, and after it ends.
    pub(crate) async fn store_text<E: From<RequestError>>(
        &self,
        name: String,
        retention: Retention,
        id: Option<DocumentId>,
        text: impl Stream<Item = Result<Bytes, E>>,
        about: impl Fn() -> About,
    ) -> Result<Result<Placed, Unplaced>, E> {
        let open = Request::OpenUpload { name, retention, document: id };
        store(limits::UPLOAD_KEEP_INTERVAL, self, open, text, about).await
    }
}

async fn store<E: From<RequestError>>(
    keep_interval: Duration,
    node: &NodeHandle,
    open: Request,
    text: impl Stream<Item = Result<Bytes, E>>,
    about: impl Fn() -> About,
) -> Result<Result<Placed, Unplaced>, E> {
    let Reply::UploadOpened { upload } = node.request(open).await? else {
        return Err(unexpected_reply().into());
    };
    let (window, sent_at) = (FuturesUnordered::new(), Instant::now());
    let mut flight = InFlight { node, upload, position: 0, window, sent_at, finished: false };

    // If the voters run out of space, it matters whose upload this is.
    let described = about().details;
    flight.describe(described.clone()).await?;

    let mut chunker = Chunker::new();
    let mut text = pin!(text);
    loop {
        let piece = tokio::select! {
            // Poll the window first: a chunk is not sent until its future is polled.
            biased;
            Some(stored) = flight.window.next() => {
                stored?;
                continue;
            }
            piece = text.next() => piece,
            // Some formats yield no text until the whole file has arrived.
            () = tokio::time::sleep_until(flight.sent_at + keep_interval) => {
                flight.keep(keep_interval).await?;
                continue;
            }
        };
        let Some(piece) = piece else { break };
        chunker.push(&piece?);
        while let Some(chunk) = chunker.next_chunk() {
            flight.send(chunk).await?;
        }
        flight.keep(keep_interval).await?;
    }
    while let Some(chunk) = chunker.finish() {
        flight.send(chunk).await?;
    }
    while let Some(stored) = flight.window.next().await {
        stored?;
    }

    let About { origin, details } = about();
    if details != described {
        flight.describe(details).await?;
    }
    let origin = origin.map(|origin| origin.counted_by(&chunker));
    let finished = node.request(Request::FinishUpload { upload, origin }).await?;
    flight.finished = !matches!(finished, Reply::InDoubt(_));
    match finished {
        Reply::Placed { document, fields, report } => {
            Ok(Ok(Placed { document: *document, fields, report: *report }))
        }
        Reply::Document(document) => {
            Ok(Ok(Placed { document: *document, fields: TextFields::new(), report: Report::default() }))
        }
        Reply::InDoubt(doubt) => Ok(Err(Unplaced::InDoubt(doubt))),
        Reply::Edited(report) if report.is_withdrawn => Ok(Err(Unplaced::Withdrawn)),
        _ => Err(unexpected_reply().into()),
    }
}

type PendingChunk<'a> = Pin<Box<dyn Future<Output = ServiceResult<Reply>> + Send + 'a>>;

/// The chunks in flight. A full window applies back-pressure to the client.
struct InFlight<'a> {
    node: &'a NodeHandle,
    upload: UploadId,
    position: u32,
    window: FuturesUnordered<PendingChunk<'a>>,
    /// When the node last heard of the upload.
    sent_at: Instant,
    finished: bool,
}

impl InFlight<'_> {
    async fn describe(&mut self, details: Option<(Upload, Rights)>) -> ServiceResult<()> {
        let Some((details, rights)) = details else { return Ok(()) };
        let request = Request::DescribeUpload { upload: self.upload, details: Box::new(details), rights };
        self.node.request(request).await.map(drop).map_err(given_up)
    }

    async fn send(&mut self, bytes: Bytes) -> ServiceResult<()> {
        while self.window.len() >= limits::UPLOAD_WINDOW_CHUNKS {
            self.window.next().await.transpose()?;
        }
        let mut turn = pin!(self.node.upload_bytes.acquire_many(bytes.len() as u32));
        let permit = loop {
            tokio::select! {
                // This upload's own chunks may hold the permits.
                biased;
                Some(stored) = self.window.next() => drop(stored?),
                permit = &mut turn => break permit,
            }
        };
        let (upload, position, hash) = (self.upload, self.position, Hash::of(&bytes));
        let (node, chunk) = (self.node, Request::UploadChunk { upload, position, hash, bytes });
        self.window.push(Box::pin(async move {
            let _permit = permit;
            node.request(chunk).await.map_err(given_up)
        }));
        self.position += 1;
        self.sent_at = Instant::now();
        Ok(())
    }

    /// Sends a keep-alive. The node sees only whole chunks, and would otherwise take a slow upload for an abandoned one.
    async fn keep(&mut self, interval: Duration) -> ServiceResult<()> {
        if self.sent_at.elapsed() >= interval {
            self.sent_at = Instant::now();
            self.node.request(Request::KeepUpload { upload: self.upload }).await.map_err(given_up)?;
        }
        Ok(())
    }
}

/// The node drops an upload that takes too long. A client that has the whole text can retry.
fn given_up(error: RequestError) -> RequestError {
    let code = if error.code == ErrorCode::NotFound { ErrorCode::Timeout } else { error.code };
    RequestError { code, ..error }
}

/// Aborts an unfinished upload on drop, after an error or a client disconnect.
impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        if !self.finished {
            self.window.clear();
            let (node, upload) = (self.node.clone(), self.upload);
            tokio::spawn(async move {
                // If this fails, the node drops the upload after its idle timeout.
                let _best_effort = node.request(Request::AbortUpload { upload }).await;
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::sync::{broadcast, mpsc};

    /// Longer than anything here takes on a busy machine.
    const TIMEOUT: Duration = Duration::from_secs(60);

    /// An upload that stalls after its first piece, and the requests that the node receives.
    async fn heard_of(piece: Vec<u8>, keep_interval: Duration, wanted: impl Fn(&Request) -> bool) {
        let (heard, mut hears) = mpsc::unbounded_channel();
        let node = NodeHandle::mock(broadcast::channel(1).0, move |request| {
            let reply = match &request {
                Request::OpenUpload { .. } => Reply::UploadOpened { upload: UploadId::from_bytes([1; 10]) },
                _ => Reply::Done,
            };
            // The test may have heard enough.
            let _ = heard.send(request);
            Ok(reply)
        });
        let pieces = futures_util::stream::iter([Ok::<_, RequestError>(piece)]);
        let text = pieces.map(|piece| piece.map(Bytes::from)).chain(futures_util::stream::pending());
        let open =
            Request::OpenUpload { name: "text".to_owned(), retention: Retention::Keep, document: None };
        let until_heard = async {
            while let Some(request) = hears.recv().await {
                if wanted(&request) {
                    return;
                }
            }
        };
        tokio::select! {
            stored = store(keep_interval, &node, open, text, About::default) => panic!("{stored:?}"),
            heard = tokio::time::timeout(TIMEOUT, until_heard) => heard.expect("the node hears of it"),
        }
    }

    #[tokio::test]
    async fn a_chunk_is_sent_before_the_text_continues() {
        let piece = b"word ".repeat(limits::CHUNK_BYTES_MAX / 5 + 1);
        let is_chunk = |request: &Request| matches!(request, Request::UploadChunk { position: 0, .. });
        heard_of(piece, limits::UPLOAD_KEEP_INTERVAL, is_chunk).await;
    }

    #[tokio::test]
    async fn a_text_that_is_refused_in_the_end_gives_its_place_free() {
        let (heard, mut hears) = mpsc::unbounded_channel();
        let node = NodeHandle::mock(broadcast::channel(1).0, move |request| {
            let reply = match &request {
                Request::OpenUpload { .. } => {
                    Ok(Reply::UploadOpened { upload: UploadId::from_bytes([1; 10]) })
                }
                Request::FinishUpload { .. } => Err(RequestError {
                    code: ErrorCode::Reused,
                    message: "another text has this key".to_owned(),
                    hint: String::new(),
                }),
                _ => Ok(Reply::Done),
            };
            // The test may have heard enough.
            let _ = heard.send(request);
            reply
        });
        let text = futures_util::stream::iter([Ok::<_, RequestError>(Bytes::from_static(b"words"))]);
        let stored = node.store_document("text".to_owned(), Retention::Keep, None, text).await;
        assert_eq!(stored.expect_err("refused").code, ErrorCode::Reused);
        let aborted = async {
            while let Some(request) = hears.recv().await {
                if matches!(request, Request::AbortUpload { .. }) {
                    return;
                }
            }
            panic!("nobody told the node");
        };
        tokio::time::timeout(TIMEOUT, aborted).await.expect("the node hears of it");
    }

    #[tokio::test]
    async fn an_upload_that_the_node_aborted_can_be_repeated() {
        let node = NodeHandle::mock(broadcast::channel(1).0, |request| match request {
            Request::OpenUpload { .. } => Ok(Reply::UploadOpened { upload: UploadId::from_bytes([1; 10]) }),
            _ => Err(RequestError {
                code: ErrorCode::NotFound,
                message: "there is no such upload".to_owned(),
                hint: String::new(),
            }),
        });
        let text = futures_util::stream::iter([Ok::<_, RequestError>(Bytes::from_static(b"words"))]);
        let stored = node.store_document("text".to_owned(), Retention::Keep, None, text).await;
        assert_eq!(stored.expect_err("forgotten").code, ErrorCode::Timeout);
    }

    #[tokio::test]
    async fn an_upload_waits_while_others_have_the_most_chunks_in_flight() {
        let node = NodeHandle::mock(broadcast::channel(1).0, |request| match request {
            Request::OpenUpload { .. } => Ok(Reply::UploadOpened { upload: UploadId::from_bytes([1; 10]) }),
            _ => Err(RequestError {
                code: ErrorCode::Conflict,
                message: "a chunk".to_owned(),
                hint: String::new(),
            }),
        });
        let others = node.upload_bytes.acquire_many(limits::UPLOADS_BYTES_MAX as u32 - 1).await;
        let text = futures_util::stream::iter([Ok::<_, RequestError>(Bytes::from_static(b"words"))]);
        let mut stored = pin!(node.store_document("text".to_owned(), Retention::Keep, None, text));
        assert!(tokio::time::timeout(Duration::from_millis(200), &mut stored).await.is_err());
        drop(others);
        assert_eq!(stored.await.expect_err("the mock refuses it").message, "a chunk");
    }

    #[tokio::test]
    async fn a_slow_upload_is_kept_alive() {
        let is_kept = |request: &Request| matches!(request, Request::KeepUpload { .. });
        heard_of(b"no chunk yet".to_vec(), Duration::ZERO, is_kept).await;
    }
}
