//! Streams a text into the cluster, and keeps its upload alive while the client is slow.

use super::unexpected_reply;
use crate::driver::NodeHandle;
use base::ids::DocumentId;
use base::limits;
use base::time::Duration;
use bytes::Bytes;
use catalogue::{Rights, Upload};
use futures_util::{Stream, StreamExt as _};
use node::api::RequestError;
use node::state_machine::{Document, Origin, Retention};
use std::pin::pin;
use tokio::time::sleep;
use uploads::{Session, TextUpload, Uploaded};

/// What is known of a text besides its content. A reader knows some of it only at the end.
#[derive(Default)]
pub(crate) struct About {
    pub origin: Option<Origin>,
    /// `None`: the text replaces nothing, and has no fields.
    pub details: Option<(Upload, Rights)>,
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
        Ok(*placed.map_err(|_| unexpected_reply())?.document)
    }

    /// Like [`Self::store_document`], with its fields and its source. `about` is called before the stream begins, and after it ends.
    pub(crate) async fn store_text<E: From<RequestError>>(
        &self,
        name: String,
        retention: Retention,
        id: Option<DocumentId>,
        text: impl Stream<Item = Result<Bytes, E>>,
        about: impl Fn() -> About,
    ) -> Result<Uploaded, E> {
        let session = Session::open(self.clone(), name, retention, id).await?;
        store(limits::UPLOAD_KEEP_INTERVAL, TextUpload::new(session), text, about).await
    }
}

async fn store<E: From<RequestError>>(
    keep_interval: Duration,
    mut upload: TextUpload<NodeHandle>,
    text: impl Stream<Item = Result<Bytes, E>>,
    about: impl Fn() -> About,
) -> Result<Uploaded, E> {
    // If the voters run out of space, it matters whose upload this is.
    let described = about().details;
    if let Some((details, rights)) = described.clone() {
        upload.session.describe(details, rights).await?;
    }

    let mut text = pin!(text);
    let mut pause = pin!(sleep(keep_interval));
    loop {
        tokio::select! {
            // A chunk that has failed ends the upload without waiting for the client.
            biased;
            Some(stored) = upload.session.next_confirmation() => stored?,
            // Some formats yield no text until the whole file has arrived.
            () = &mut pause => {
                upload.session.keep_alive().await?;
                pause.set(sleep(keep_interval));
            }
            piece = text.next() => {
                let Some(piece) = piece else { break };
                let piece = piece?;
                upload.push(&piece).await?;
            }
        }
    }

    // The first description holds until all chunks have found space.
    upload.flush().await?;
    upload.session.drain().await?;
    let About { origin, details } = about();
    if details != described
        && let Some((details, rights)) = details
    {
        upload.session.describe(details, rights).await?;
    }
    Ok(upload.finish(origin).await?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::ids::UploadId;
    use node::api::{ErrorCode, Reply, Request};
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
        let session = Session::open(node, "text".to_owned(), Retention::Keep, None).await.expect("opened");
        let until_heard = async {
            while let Some(request) = hears.recv().await {
                if wanted(&request) {
                    return;
                }
            }
        };
        tokio::select! {
            stored = store(keep_interval, TextUpload::new(session), text, About::default) => panic!("{stored:?}"),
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
