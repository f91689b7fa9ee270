//! The node's worker on its way: a browser may keep it waiting, and messages must not get lost meanwhile.

use super::{Client, ClientError, Notice};
use crate::bridge::{Attachment, Connection, READY, ToPage, ToWorker, from_value, post, post_with};
use base::time::Duration;
use gloo_timers::callback::Timeout;
use wasm_bindgen::prelude::*;
use web_sys::{MessageEvent, Worker};

/// The script that loads the node's worker. Absolute, because the page lives under `/r/ROOM`.
const WORKER_SCRIPT: &str = "/worker_loader.js";

/// Timeouts for loading the worker's script and for opening its files. They grow with each attempt, for slow machines.
const LOADING_TIME_MAX_MS: u32 = 60_000;
const OPENING_TIME_MAX_MS: u32 = 20_000;

impl Client {
    /// Starts the worker, replacing one that failed to start.
    pub(super) fn launch(&self) -> Result<(), ClientError> {
        self.terminate();
        let worker = Worker::new(WORKER_SCRIPT).map_err(|error| ClientError(format!("{error:?}")))?;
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
            if let Err(error) = client.launch() {
                client.take(ToPage::Failed { message: error.to_string() });
            }
        };
        self.0.limit.replace(Some(Timeout::new(time_ms, restart)));
    }

    /// Startup is complete: sends the queued messages.
    pub(super) fn has_opened(&self) {
        self.0.limit.take();
        for (message, attachment) in self.0.unsent.take().into_iter().flatten() {
            let _torn_down = self.send(message, attachment);
        }
    }

    pub(super) fn is_starting(&self) -> bool {
        self.0.unsent.borrow().is_some()
    }

    pub(super) fn send(&self, message: ToWorker, attachment: Attachment) -> Result<(), JsValue> {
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
                    let _torn_down = post(worker, &ToWorker::Start(client.0.start.clone()));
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
            let message =
                js_sys::Reflect::get(&event, &"message".into()).ok().and_then(|text| text.as_string());
            client.take(ToPage::Failed {
                message: message
                    .unwrap_or_else(|| "its script could not be loaded: reload the page".to_owned()),
            });
        });
        worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(on_error.as_ref().unchecked_ref()));
        self.0.listeners.replace(vec![on_message, on_error]);
    }

    pub(super) fn terminate(&self) {
        self.0.limit.take();
        if let Some(worker) = self.0.worker.take() {
            worker.set_onmessage(None);
            worker.set_onerror(None);
            worker.terminate();
        }
    }
}
