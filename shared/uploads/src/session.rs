//! The requests of one upload: open it, describe it, send its chunks in a window, and finish or abort it.

use crate::{Cluster, unexpected_reply};
use base::ids::{DocumentId, Hash, UploadId};
use base::limits;
use bytes::Bytes;
use catalogue::{Fields, Placement, Rights, Upload};
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::state_machine::{Origin, Retention};
use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;

/// An upload that a node has opened. It is aborted if it is dropped before its commit.
///
/// The futures of its `&self` methods do not borrow it, so that a task can move between threads while it awaits them.
pub struct Session<C: Cluster> {
    cluster: C,
    id: UploadId,
    /// The number of chunks that have been sent.
    chunks: u32,
    /// The chunks that the node has yet to confirm. A full window applies back-pressure to the caller.
    window: Vec<InFlight<C::Sent>>,
    bytes_stored: u64,
    /// Whether the node has dropped the upload, or will do so without an abort.
    has_ended: bool,
}

struct InFlight<Sent> {
    reply: Pin<Box<Sent>>,
    bytes: usize,
}

impl<C: Cluster> Session<C> {
    /// Opens the upload of a text that gets this `id`, or else a random one.
    pub async fn open(
        cluster: C,
        name: String,
        retention: Retention,
        id: Option<DocumentId>,
    ) -> Result<Session<C>, RequestError> {
        let open = Request::OpenUpload { name, retention, document: id };
        let Reply::UploadOpened { upload } = cluster.send(open).await? else {
            return Err(unexpected_reply());
        };
        Ok(Session { cluster, id: upload, chunks: 0, window: Vec::new(), bytes_stored: 0, has_ended: false })
    }

    /// The number of chunks that have been sent, which is the position of the next one.
    pub fn chunks(&self) -> u32 {
        self.chunks
    }

    /// The size of the chunks that the node has confirmed.
    pub fn bytes_stored(&self) -> u64 {
        self.bytes_stored
    }

    /// Says what the upload replaces, and which fields it has. The last description counts. Without any, it replaces nothing.
    pub fn describe(
        &self,
        details: Upload,
        rights: Rights,
    ) -> impl Future<Output = Result<(), RequestError>> + use<C> {
        let describe = Request::DescribeUpload { upload: self.id, details: Box::new(details), rights };
        confirmed(self.cluster.send(describe))
    }

    /// The node sees only whole chunks, and would take a slow upload for an abandoned one.
    pub fn keep_alive(&self) -> impl Future<Output = Result<(), RequestError>> + use<C> {
        confirmed(self.cluster.send(Request::KeepUpload { upload: self.id }))
    }

    /// Sends the next chunk as soon as the window has space for it.
    pub async fn put(&mut self, chunk: Bytes) -> Result<(), RequestError> {
        while self.window.len() >= limits::UPLOAD_WINDOW_CHUNKS {
            self.next_confirmation().await.transpose()?;
        }

        let bytes = chunk.len();
        let hash = Hash::of(&chunk);
        let request = Request::UploadChunk { upload: self.id, position: self.chunks, hash, bytes: chunk };
        let reply = Box::pin(self.cluster.send_chunk(request, bytes).await);
        self.window.push(InFlight { reply, bytes });
        self.chunks += 1;
        Ok(())
    }

    /// Waits until any chunk is stored or has failed, so that a slow one does not hold up the window. The result is `None` if no chunk is in
    /// flight. Dropping the future loses nothing.
    pub async fn next_confirmation(&mut self) -> Option<Result<(), RequestError>> {
        if self.window.is_empty() {
            return None;
        }

        let first_reply = poll_fn(|context| {
            for (at, chunk) in self.window.iter_mut().enumerate() {
                if let Poll::Ready(reply) = chunk.reply.as_mut().poll(context) {
                    return Poll::Ready((at, reply));
                }
            }
            Poll::Pending
        });
        let (at, reply) = first_reply.await;

        let bytes = self.window.remove(at).bytes;
        if let Err(error) = reply {
            return Some(Err(given_up(error)));
        }
        self.bytes_stored += bytes as u64;
        Some(Ok(()))
    }

    /// Waits until all chunks so far are stored.
    pub async fn drain(&mut self) -> Result<(), RequestError> {
        while let Some(stored) = self.next_confirmation().await {
            stored?;
        }
        Ok(())
    }

    /// Commits the upload once its chunks are stored. After an error or a doubt it stays open, and can be finished again.
    pub async fn finish(&mut self, origin: Option<Origin>) -> Result<Reply, RequestError> {
        self.drain().await?;
        let reply = self.cluster.send(Request::FinishUpload { upload: self.id, origin }).await?;
        self.has_ended = !matches!(reply, Reply::InDoubt(_));
        Ok(reply)
    }

    pub fn has_ended(&self) -> bool {
        self.has_ended
    }

    /// Records that the commit was applied although its reply said otherwise, as after a change of leader.
    pub fn set_committed(&mut self) {
        self.has_ended = true;
    }

    /// Gives up an unfinished upload and has its blocks erased. An abort would leave them to the garbage collection.
    pub fn discard(&mut self) {
        if !std::mem::replace(&mut self.has_ended, true) {
            self.cluster.abandon(self.id);
        }
    }
}

impl<C: Cluster> Drop for Session<C> {
    fn drop(&mut self) {
        if !self.has_ended {
            // If this fails, the node drops the upload when that has been idle for long enough.
            self.window.clear();
            drop(self.cluster.send(Request::AbortUpload { upload: self.id }));
        }
    }
}

/// Ends an upload, and erases those of its blocks that no text has.
pub async fn discard<C: Cluster>(cluster: C, upload: UploadId) {
    let details = Box::new(Upload::new(Placement::Nowhere, Fields::new()));
    let is_described =
        cluster.send(Request::DescribeUpload { upload, details, rights: Rights::Own(None) }).await.is_ok();
    if !is_described || cluster.send(Request::FinishUpload { upload, origin: None }).await.is_err() {
        // The blocks are then collected with those of other failed uploads.
        let _best_effort = cluster.send(Request::AbortUpload { upload }).await;
    }
}

async fn confirmed(sent: impl Future<Output = Result<Reply, RequestError>>) -> Result<(), RequestError> {
    sent.await.map(drop).map_err(given_up)
}

/// The node forgets an upload that takes too long. That is reported as a timeout, since a client that has the whole file can retry.
fn given_up(error: RequestError) -> RequestError {
    let code = if error.code == ErrorCode::NotFound { ErrorCode::Timeout } else { error.code };
    RequestError { code, ..error }
}
