//! Lets uploads and the work on tables reach this server's node.

use super::{ServiceResult, defect};
use crate::driver::NodeHandle;
use base::ids::{DocumentId, UploadId};
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, Either, Ready, ready};
use node::api::{Reply, Request};
use relay::os::random_bytes;
use uploads::Cluster;

/// A task that ends when its handle is dropped.
struct Task(tokio::task::JoinHandle<ServiceResult<Reply>>);

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Cluster for NodeHandle {
    type Sent = Either<Ready<ServiceResult<Reply>>, BoxFuture<'static, ServiceResult<Reply>>>;

    fn send(&self, request: Request) -> Self::Sent {
        // The first poll sends it.
        let node = self.clone();
        let mut reply = async move { node.request(request).await }.boxed();
        match (&mut reply).now_or_never() {
            Some(reply) => Either::Left(ready(reply)),
            None => Either::Right(reply),
        }
    }

    async fn send_chunk(&self, request: Request, bytes: usize) -> Self::Sent {
        let permit = self.upload_bytes.clone().acquire_many_owned(bytes as u32).await;
        let sent = self.send(request);

        // A task gives the permit back when the chunk is stored, even if its upload is waiting for its client or for further permits.
        let mut task = Task(tokio::spawn(async move {
            let _permit = permit;
            sent.await
        }));
        let reply = async move { (&mut task.0).await.unwrap_or_else(|error| Err(defect(error.to_string()))) };
        Either::Right(reply.boxed())
    }

    fn new_id(&self) -> DocumentId {
        DocumentId::from_bytes(random_bytes())
    }

    fn abandon(&self, upload: UploadId) {
        tokio::spawn(uploads::discard(self.clone(), upload));
    }
}
