//! The page's handle on the node in the worker. It starts the worker, restarts it if startup hangs, queues messages
//! until it is ready, and matches replies to requests.

#[cfg(all(test, target_arch = "wasm32"))]
mod tests;

use base::limits;
use base::time::Duration;
use bridge::{
    Attachment, CallId, Connection, READY, Relays, SelfView, Start, StorageView, ToPage, ToWorker,
    UploadOptions, UploadProgress, from_value, in_pieces, post, post_with,
};
use futures_channel::oneshot;
use gloo_timers::callback::Timeout;
use node::api::{Event, Reply, Request, RequestError};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::Future;
use std::rc::Rc;
use uploads::Uploaded;
use wasm_bindgen::prelude::*;
use web_sys::{Blob, MessageEvent, MessagePort, Worker};

/// The size of a batch of requests: well below the message limit, but enough to amortise a message.
const REQUESTS_BYTES_MAX: usize = 1 << 20;

/// A notification from the node.
#[derive(Clone, Debug, PartialEq)]
pub enum Notice {
    Identity(SelfView),
    Connection(Connection),
    Relays(Relays),
    Storage(StorageView),
    Event(Event),
    /// A server whose name is only that of its machine.
    Unnamed(base::ids::NodeId),
    /// The node has stopped with an error.
    Failed(String),
    /// The node has stopped on request.
    Stopped,
}

/// The node of this tab. Clones are the same node.
#[derive(Clone)]
pub struct Client(Rc<Inner>);

type Listener = Closure<dyn FnMut(JsValue)>;
pub type OnHeartbeat = Rc<dyn Fn(bridge::Heartbeat)>;
type Answers = oneshot::Sender<Vec<Result<Reply, RequestError>>>;

struct Inner {
    worker: RefCell<Option<Worker>>,
    start: RefCell<Start>,
    starts: Cell<u32>,
    /// The startup timeout.
    limit: RefCell<Option<Timeout>>,
    /// Messages queued until the worker is ready.
    unsent: RefCell<Option<Vec<(ToWorker, Attachment)>>>,
    next_call: Cell<u64>,
    calls: RefCell<BTreeMap<CallId, Answers>>,
    uploads: RefCell<BTreeMap<CallId, PendingUpload>>,
    on_notice: Box<dyn Fn(Notice)>,
    /// Heartbeats are no notices, because each of those renders the whole page.
    on_heartbeat: RefCell<Option<OnHeartbeat>>,
    listeners: RefCell<Vec<Listener>>,
    /// The last recording received.
    recording: RefCell<Option<Blob>>,
    recording_wanted: RefCell<Vec<oneshot::Sender<Blob>>>,
    ended: Cell<bool>,
    closed: Cell<bool>,
}

struct PendingUpload {
    on_progress: Box<dyn Fn(UploadProgress)>,
    done: oneshot::Sender<Result<Uploaded, RequestError>>,
}

impl Client {
    /// Starts this tab's node. `on_notice` receives its notifications.
    pub fn start(start: Start, on_notice: impl Fn(Notice) + 'static) -> Result<Client, String> {
        let client = Client(Rc::new(Inner {
            worker: RefCell::default(),
            start: RefCell::new(start),
            starts: Cell::new(0),
            limit: RefCell::default(),
            unsent: RefCell::new(Some(Vec::new())),
            next_call: Cell::new(0),
            calls: RefCell::default(),
            uploads: RefCell::default(),
            on_notice: Box::new(on_notice),
            on_heartbeat: RefCell::default(),
            listeners: RefCell::default(),
            recording: RefCell::default(),
            recording_wanted: RefCell::default(),
            ended: Cell::new(false),
            closed: Cell::new(false),
        }));
        client.launch()?;
        Ok(client)
    }

    /// Asks the node. Every request is answered, at the latest when the node stops.
    pub async fn request(&self, request: Request) -> Result<Reply, RequestError> {
        let is_change = request.is_change();
        self.requests(vec![request]).await.pop().unwrap_or_else(|| Err(stopped(is_change)))
    }

    /// Sends a batch of requests, which is much cheaper than one at a time. Returns their results in order.
    pub async fn requests(&self, requests: Vec<Request>) -> Vec<Result<Reply, RequestError>> {
        if self.0.ended.get() {
            return requests.iter().map(|_| Err(never_asked())).collect();
        }
        let pieces = in_pieces(requests, limits::REQUESTS_WAITING_MAX, REQUESTS_BYTES_MAX);
        // All are sent before the first is waited for.
        let calls: Vec<_> = pieces.into_iter().map(|requests| self.call(requests)).collect();
        let mut results = Vec::new();
        for call in calls {
            results.extend(call.await);
        }
        results
    }

    /// Sends the message immediately, before the future is polled.
    fn call(&self, requests: Vec<Request>) -> impl Future<Output = Vec<Result<Reply, RequestError>>> {
        let id = self.next_call();
        let are_changes: Vec<bool> = requests.iter().map(Request::is_change).collect();
        let (done, answers) = oneshot::channel();
        self.0.calls.borrow_mut().insert(id, done);
        let abandon = AbandonOnDrop { client: self, id };
        self.post(ToWorker::Requests { id, requests });
        async move {
            let results = answers.await.unwrap_or_else(|oneshot::Canceled| {
                are_changes.into_iter().map(|is_change| Err(stopped(is_change))).collect()
            });
            drop(abandon);
            results
        }
    }

    pub async fn upload(
        &self,
        text: Attachment,
        options: UploadOptions,
        on_progress: impl Fn(UploadProgress) + 'static,
    ) -> Result<Uploaded, RequestError> {
        if self.0.ended.get() {
            return Err(never_asked());
        }
        let id = self.next_call();
        let (done, answer) = oneshot::channel();
        self.0.uploads.borrow_mut().insert(id, PendingUpload { on_progress: Box::new(on_progress), done });
        let abandon = AbandonOnDrop { client: self, id };
        if self.send(ToWorker::Upload { id, options }, text).is_err() {
            self.0.uploads.borrow_mut().remove(&id);
        }
        let result = answer.await.unwrap_or_else(|oneshot::Canceled| Err(stopped(true)));
        drop(abandon);
        result
    }

    pub fn rename(&self, name: String) {
        self.post(ToWorker::Rename { name });
    }

    /// See [`ToWorker::Practise`].
    pub fn practise(&self, words: String) {
        self.post(ToWorker::Practise { words });
    }

    /// Marks this tab as a poor choice for leader.
    pub fn set_hidden(&self, hidden: bool) {
        self.post(ToWorker::Hidden(hidden));
    }

    /// Reports heartbeats from now on, or stops that.
    pub fn follow_heartbeats(&self, listener: Option<OnHeartbeat>) {
        self.post(ToWorker::Heartbeats(listener.is_some()));
        self.0.on_heartbeat.replace(listener);
    }

    /// The recording of the node's inputs so far.
    pub async fn recording(&self) -> Option<Blob> {
        if self.0.ended.get() {
            return self.0.recording.borrow().clone();
        }
        let (done, answer) = oneshot::channel();
        self.0.recording_wanted.borrow_mut().push(done);
        self.post(ToWorker::Recording);
        answer.await.ok()
    }

    /// Announces that this tab may disappear at any moment, or withdraws that.
    pub fn set_leaving(&self, leaving: bool) {
        self.post(ToWorker::Leaving(leaving));
    }

    /// Stops this tab's node; [`Notice::Stopped`] follows. What it has stored stays.
    pub fn stop(&self) {
        self.stop_by(ToWorker::Stop);
    }

    /// A worker that is still starting cannot receive messages, so it is terminated instead.
    fn stop_by(&self, message: ToWorker) {
        match self.is_starting() {
            true => self.take(ToPage::Stopped),
            false => self.post(message),
        }
    }

    /// For a page that is closed or reloaded: the node hands over leadership and releases its slot.
    pub fn close(&self) {
        self.0.closed.set(true);
        self.set_leaving(true);
        self.stop_by(ToWorker::Close);
    }

    pub fn settings(&self) -> Start {
        self.0.start.borrow().clone()
    }

    /// Lets another worker ask the node through this port.
    pub fn attach(&self, port: MessagePort) {
        let _torn_down = self.send(ToWorker::Attach, Attachment::Port(port));
    }

    /// Ends the node at once, as a crash would, which frees its slot. Later requests wait for [`Client::resume`].
    pub fn suspend(&self) {
        self.terminate();
        self.0.unsent.borrow_mut().get_or_insert_default();
        self.0.calls.borrow_mut().clear();
        self.0.uploads.borrow_mut().clear();
        (self.0.on_notice)(Notice::Connection(Connection::Connecting));
    }

    /// Starts a node in any slot, since another tab may have the former one by now.
    pub fn resume(&self, hidden: bool) {
        if self.0.ended.get() || self.0.worker.borrow().is_some() {
            return;
        }
        self.0.start.replace_with(|start| Start { former_slot: None, hidden, ..start.clone() });
        self.0.starts.set(0);
        if let Err(message) = self.launch() {
            self.take(ToPage::Failed { message });
        }
    }

    pub fn is_closed(&self) -> bool {
        self.0.closed.get()
    }

    fn next_call(&self) -> CallId {
        CallId(self.0.next_call.replace(self.0.next_call.get() + 1))
    }

    fn post(&self, message: ToWorker) {
        // Posting bytes to a worker of our own fails only when the page is being torn down.
        let _torn_down = self.send(message, Attachment::None);
    }

    fn take(&self, message: ToPage) {
        let notice = match message {
            ToPage::Replies { id, results } => {
                let waiting = self.0.calls.borrow_mut().remove(&id);
                // The caller may have stopped waiting.
                let _gone = waiting.map(|done| done.send(results));
                return;
            }
            ToPage::UploadProgress { id, progress } => {
                if let Some(upload) = self.0.uploads.borrow().get(&id) {
                    (upload.on_progress)(progress);
                }
                return;
            }
            ToPage::Uploaded { id, result } => {
                let waiting = self.0.uploads.borrow_mut().remove(&id);
                let _gone = waiting.map(|upload| upload.done.send(result));
                return;
            }
            // Handled in `listen`, which has the attached blob.
            ToPage::Recording => return,
            ToPage::Opened => return self.has_opened(),
            ToPage::Identity(me) => {
                // A node without a disk sends no `Opened`.
                self.has_opened();
                Notice::Identity(me)
            }
            ToPage::Connection(connection) => Notice::Connection(connection),
            ToPage::Relays(relays) => Notice::Relays(relays),
            ToPage::Storage(storage) => Notice::Storage(storage),
            ToPage::Event(event) => Notice::Event(event),
            ToPage::Unnamed(node) => Notice::Unnamed(node),
            ToPage::Heartbeat(heartbeat) => {
                let listener = self.0.on_heartbeat.borrow().clone();
                listener.inspect(|listener| listener(heartbeat));
                return;
            }
            ToPage::Failed { message } => {
                self.end();
                Notice::Failed(message)
            }
            ToPage::Stopped => {
                self.end();
                Notice::Stopped
            }
        };
        (self.0.on_notice)(notice);
    }

    fn take_recording(&self, blob: &Blob) {
        self.0.recording.replace(Some(blob.clone()));
        for wanted in self.0.recording_wanted.take() {
            let _gone = wanted.send(blob.clone());
        }
    }

    /// Terminates the worker and fails all pending calls.
    fn end(&self) {
        self.0.ended.set(true);
        self.0.recording_wanted.take();
        self.terminate();
        self.0.calls.borrow_mut().clear();
        self.0.uploads.borrow_mut().clear();
    }
}

/// Cancels a call in the worker when its future is dropped.
struct AbandonOnDrop<'a> {
    client: &'a Client,
    id: CallId,
}

impl Drop for AbandonOnDrop<'_> {
    fn drop(&mut self) {
        let inner = &self.client.0;
        let call = inner.calls.borrow_mut().remove(&self.id);
        let upload = inner.uploads.borrow_mut().remove(&self.id);
        if call.is_some() || upload.is_some() {
            self.client.post(ToWorker::Abandon { id: self.id });
        }
    }
}

/// The error for a request that was never sent, and so had no effect.
fn never_asked() -> RequestError {
    stopped(false)
}

fn stopped(is_change: bool) -> RequestError {
    RequestError::stopped(is_change, "this tab's node has stopped", "start it again, or reload the page")
}

pub const WORKER_SCRIPT: &str = "worker_loader.js";

/// Timeouts for loading the worker's script and for opening its files. They grow with each attempt, for slow machines.
const LOADING_TIME_MAX_MS: u32 = 60_000;
const OPENING_TIME_MAX_MS: u32 = 20_000;

impl Client {
    /// Starts the worker, replacing one that failed to start.
    fn launch(&self) -> Result<(), String> {
        self.terminate();
        let worker = Worker::new(&crate::site::url_of(WORKER_SCRIPT)).map_err(|error| {
            format!("the worker that runs this tab's node could not be started: {error:?}")
        })?;
        self.listen(&worker);
        self.0.worker.replace(Some(worker));
        self.0.starts.set(self.0.starts.get() + 1);
        self.limit(LOADING_TIME_MAX_MS);
        Ok(())
    }

    /// Restarts the worker after a timeout. Browsers can block a worker for minutes on files that the previous page's
    /// worker held, while a new worker gets them.
    fn limit(&self, time_ms: u32) {
        let (client, time_ms) = (self.clone(), time_ms.saturating_mul(self.0.starts.get()));
        let restart = move || {
            let reason = format!("the browser has not started its node for {} s", time_ms / 1000);
            let waiting = Connection::Waiting { reconnect_in: Duration::ZERO, reason };
            (client.0.on_notice)(Notice::Connection(waiting));
            if let Err(message) = client.launch() {
                client.take(ToPage::Failed { message });
            }
        };
        self.0.limit.replace(Some(Timeout::new(time_ms, restart)));
    }

    /// Startup is complete: sends the queued messages.
    fn has_opened(&self) {
        self.0.limit.take();
        for (message, attachment) in self.0.unsent.take().into_iter().flatten() {
            let _torn_down = self.send(message, attachment);
        }
    }

    fn is_starting(&self) -> bool {
        self.0.unsent.borrow().is_some()
    }

    fn send(&self, message: ToWorker, attachment: Attachment) -> Result<(), JsValue> {
        if let Some(unsent) = &mut *self.0.unsent.borrow_mut() {
            unsent.push((message, attachment));
            return Ok(());
        }
        let worker = self.0.worker.borrow();
        worker.as_ref().map_or(Ok(()), |worker| post_with(worker, &message, attachment))
    }

    /// Installs the message handlers. `Start` is sent only after the worker has posted [`READY`].
    fn listen(&self, worker: &Worker) {
        let client = self.clone();
        let on_message = Closure::new(move |event: JsValue| {
            let data = event.unchecked_into::<MessageEvent>().data();
            if data.as_string().as_deref() == Some(READY) {
                client.limit(OPENING_TIME_MAX_MS);
                if let Some(worker) = &*client.0.worker.borrow() {
                    let _torn_down = post(worker, &ToWorker::Start(client.0.start.borrow().clone()));
                }
                return;
            }
            match from_value::<ToPage>(&data) {
                Ok((ToPage::Recording, Attachment::Blob(blob))) => client.take_recording(&blob),
                Ok((message, _)) => client.take(message),
                Err(error) => client.take(ToPage::Failed {
                    message: format!(
                        "the page and its worker do not understand each other ({error}): reload the page"
                    ),
                }),
            }
        });
        let client = self.clone();
        let on_error = Closure::new(move |event: JsValue| {
            client.take(ToPage::Failed {
                message: bridge::failure::message_of(&event)
                    .unwrap_or_else(|| "its script could not be loaded: reload the page".to_owned()),
            });
        });
        worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(on_error.as_ref().unchecked_ref()));
        self.0.listeners.replace(vec![on_message, on_error]);
    }

    fn terminate(&self) {
        self.0.limit.take();
        if let Some(worker) = self.0.worker.take() {
            worker.set_onmessage(None);
            worker.set_onerror(None);
            worker.terminate();
        }
    }
}
