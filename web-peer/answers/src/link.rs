//! Asks the tab's node.

use base::ids::{DocumentId, UploadId};
use bridge::{CallId, ToPage, ToWorker, from_value, post};
use catalogue::Rights;
use futures_channel::oneshot;
use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use gloo_timers::future::TimeoutFuture;
use node::api::{Reply, Request};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use stored::ServiceResult;
pub use uploads::unexpected_reply as unexpected;
use uploads::{Cluster, may_repeat};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::{MessageEvent, MessagePort, WorkerGlobalScope};

/// Retry for five minutes, as uploads do, in case the tab has not joined yet or the relay is restarting.
const ATTEMPTS_MAX: u32 = 600;
const ATTEMPT_INTERVAL_MS: u32 = 500;

type Replies = Vec<ServiceResult<Reply>>;

/// Clones use the same port.
#[derive(Clone)]
pub struct NodeLink {
    shared: Rc<Shared>,
    attempts_max: u32,
}

struct Shared {
    port: MessagePort,
    last_call: Cell<u64>,
    calls: RefCell<BTreeMap<CallId, oneshot::Sender<Replies>>>,
    /// Each is closed when an abandoned upload has been discarded.
    discards: RefCell<Vec<oneshot::Receiver<()>>>,
}

impl NodeLink {
    pub fn new(port: MessagePort) -> NodeLink {
        let shared = Rc::new(Shared {
            port,
            last_call: Cell::new(0),
            calls: RefCell::default(),
            discards: RefCell::default(),
        });
        let receiver = shared.clone();
        let on_message = Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| {
            if let Ok((ToPage::Replies { id, results }, _)) = from_value(&event.data())
                && let Some(done) = receiver.calls.borrow_mut().remove(&id)
            {
                let _gone = done.send(results);
            }
        });
        shared.port.set_onmessage(Some(on_message.into_js_value().unchecked_ref()));
        NodeLink { shared, attempts_max: 1 }
    }

    /// The same node. As a [`Cluster`], it repeats the requests that fail while the room is unavailable.
    pub fn with_retries(&self) -> NodeLink {
        NodeLink { attempts_max: ATTEMPTS_MAX, ..self.clone() }
    }

    /// Sends the requests at once, before the future is polled.
    pub fn ask_all(&self, requests: Vec<Request>) -> impl Future<Output = Replies> + use<> {
        let Shared { port, last_call, calls, .. } = &*self.shared;
        let id = CallId(last_call.replace(last_call.get() + 1));
        let (done, replies) = oneshot::channel();
        calls.borrow_mut().insert(id, done);
        let _torn_down = post(port, &ToWorker::Requests { id, requests });
        replies.map(Result::unwrap_or_default)
    }

    pub fn ask(&self, request: Request) -> impl Future<Output = ServiceResult<Reply>> + use<> {
        self.ask_all(vec![request]).map(|mut replies| replies.pop().ok_or_else(unexpected)?)
    }

    /// Which texts this tab may change.
    pub async fn rights(&self, is_manager: bool) -> ServiceResult<Rights> {
        let Reply::Cluster(view) = self.send(Request::Cluster).await? else { return Err(unexpected()) };
        Ok(if is_manager { Rights::All } else { Rights::Own(Some(view.node)) })
    }

    /// Waits until the node has dropped the uploads that were abandoned so far.
    pub async fn finish_discards(&self) {
        for discard in self.shared.discards.take() {
            let _closed = discard.await;
        }
    }
}

impl Cluster for NodeLink {
    type Sent = LocalBoxFuture<'static, ServiceResult<Reply>>;

    fn send(&self, request: Request) -> Self::Sent {
        let first = self.ask(request.clone());
        let node = self.clone();
        let retrying = async move {
            let mut outcome = first.await;
            for _ in 1..node.attempts_max {
                if !outcome.as_ref().is_err_and(|error| may_repeat(&request, error.code)) {
                    break;
                }
                TimeoutFuture::new(ATTEMPT_INTERVAL_MS).await;
                outcome = node.ask(request.clone()).await;
            }
            outcome
        };
        retrying.boxed_local()
    }

    fn new_id(&self) -> DocumentId {
        let mut bytes = [0; size_of::<DocumentId>()];
        let crypto = js_sys::global().unchecked_into::<WorkerGlobalScope>().crypto();
        crypto
            .and_then(|crypto| crypto.get_random_values_with_u8_array(&mut bytes))
            .expect("the node has had random numbers too");
        DocumentId::from_bytes(bytes)
    }

    fn abandon(&self, upload: UploadId) {
        let (done, discard) = oneshot::channel();
        self.shared.discards.borrow_mut().push(discard);
        let node = NodeLink { attempts_max: 1, ..self.clone() };
        spawn_local(uploads::discard(node, upload).map(|()| drop(done)));
    }
}
