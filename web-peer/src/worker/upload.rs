//! Streams a text from the page into the cluster, with retries and reports of its progress.

use super::driver::random_bytes;
use super::signal::{Signal, Signals};
use super::tell_page;
use base::ids::{DocumentId, UploadId};
use bridge::failure::{request_error, text_of};
use bridge::{Attachment, CallId, ToPage, UploadOptions, UploadProgress};
use catalogue::Rights;
use futures_channel::oneshot;
use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use gloo_timers::future::TimeoutFuture;
use node::api::{ErrorCode, Reply, Request, RequestError};
use std::cell::Cell;
use std::rc::Rc;
use uploads::{Cluster, Session, TextUpload, Uploaded, may_repeat};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::spawn_local;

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
        let node = OwnNode { signals: signals.clone(), cancelled: cancelled.clone() };
        spawn_local(async move {
            let result = store(node, id, options, &text).await;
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

async fn store(
    node: OwnNode,
    id: CallId,
    UploadOptions { id: document, name, retention, origin, details }: UploadOptions,
    text: &Attachment,
) -> Result<Uploaded, RequestError> {
    let mut upload = TextUpload::new(Session::open(node.clone(), name, retention, document).await?);
    if let Some(details) = details {
        // The node knows better what this tab may do.
        upload.session.describe(*details, Rights::All).await?;
    }

    let report = |session: &Session<OwnNode>| {
        let progress = UploadProgress { bytes: text.size(), bytes_stored: session.bytes_stored() };
        node.signals.send(Signal::Tell(ToPage::UploadProgress { id, progress }));
    };
    for at in (0..text.size()).step_by(SLICE_BYTES) {
        let slice = text.read(at, SLICE_BYTES).await.map_err(unreadable)?;
        if node.cancelled.get() {
            return Err(request_error(ErrorCode::Conflict, "the upload was cancelled", "start it again"));
        }

        let stored_before = upload.session.bytes_stored();
        upload.push(&slice).await?;
        // Otherwise the page would see no progress until the window is full.
        upload.session.next_confirmation().now_or_never().flatten().transpose()?;
        if upload.session.bytes_stored() > stored_before {
            report(&upload.session);
        }
    }

    upload.flush().await?;
    while let Some(stored) = upload.session.next_confirmation().await {
        stored?;
        report(&upload.session);
    }
    upload.finish(origin).await
}

/// The node in this worker, as one upload sees it. Requests that fail while the room is unavailable are repeated.
#[derive(Clone)]
struct OwnNode {
    signals: Signals,
    cancelled: Rc<Cell<bool>>,
}

impl OwnNode {
    /// Sends the request before the future is polled.
    fn ask_once(&self, request: Request) -> impl Future<Output = Result<Reply, RequestError>> + use<> {
        let (reply, answer) = oneshot::channel();
        let is_change = request.is_change();
        self.signals.send(Signal::Call { request, reply });
        answer.map(move |answer| {
            answer.unwrap_or_else(|oneshot::Canceled| {
                let hint = "start it again, then upload the text again";
                Err(RequestError::stopped(is_change, "this tab's node has stopped", hint))
            })
        })
    }
}

impl Cluster for OwnNode {
    type Sent = LocalBoxFuture<'static, Result<Reply, RequestError>>;

    fn send(&self, request: Request) -> Self::Sent {
        let mut attempt = self.ask_once(request.clone());
        let node = self.clone();
        let retrying = async move {
            for _ in 1..ATTEMPTS_MAX {
                let outcome = attempt.await;
                let is_temporary = outcome.as_ref().is_err_and(|error| may_repeat(&request, error.code));
                if !is_temporary || node.cancelled.get() || node.signals.are_unheard() {
                    return outcome;
                }

                TimeoutFuture::new(ATTEMPT_INTERVAL_MS).await;
                attempt = node.ask_once(request.clone());
            }
            attempt.await
        };
        retrying.boxed_local()
    }

    fn new_id(&self) -> DocumentId {
        DocumentId::from_bytes(random_bytes().expect("the node has had random numbers too"))
    }

    fn abandon(&self, upload: UploadId) {
        spawn_local(uploads::discard(self.clone(), upload));
    }
}

fn unreadable(thrown: JsValue) -> RequestError {
    let message = format!("the file cannot be read: {}", text_of(&thrown));
    request_error(ErrorCode::BadRequest, &message, "it may have been changed or deleted: choose it again")
}
