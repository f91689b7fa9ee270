//! How the work on texts and tables reaches a node. A server, a tab and the simulator each have their own way.

use base::ids::{DocumentId, UploadId};
use node::api::{ErrorCode, Reply, Request, RequestError};

pub trait Cluster: Clone {
    type Sent: Future<Output = Result<Reply, RequestError>>;

    /// Sends a request at once, whether its reply is awaited or not.
    fn send(&self, request: Request) -> Self::Sent;

    /// Sends a request with a chunk of this many bytes. A node that serves many uploads lets it wait for memory first.
    fn send_chunk(&self, request: Request, _bytes: usize) -> impl Future<Output = Self::Sent> {
        std::future::ready(self.send(request))
    }

    /// Returns a random id.
    fn new_id(&self) -> DocumentId;

    /// Runs [`discard`](crate::discard) in the background.
    fn abandon(&self, upload: UploadId);
}

/// Whether a request that has failed in this way may succeed later, and does no harm if it arrives twice.
pub fn may_repeat(request: &Request, failure: ErrorCode) -> bool {
    match failure {
        ErrorCode::NotReady | ErrorCode::NoQuorum | ErrorCode::Busy => true,
        ErrorCode::Timeout | ErrorCode::UnknownOutcome => {
            matches!(request, Request::UploadChunk { .. } | Request::FinishUpload { .. })
        }
        _ => false,
    }
}

/// The error does not show the reply, since the code that formats every kind of reply would be in the page's first download.
pub fn unexpected_reply() -> RequestError {
    RequestError {
        code: ErrorCode::Internal,
        message: "the node sent an unexpected reply".to_owned(),
        hint: "this is a bug in wordraft: please report it".to_owned(),
    }
}
