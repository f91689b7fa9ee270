//! Everything that wakes the driver, in one queue.

use super::clock::scope;
use super::counting::CounterSignal;
use super::transport::LinkSignal;
use bridge::{Attachment, CallId, ToPage, ToWorker};
use futures_channel::{mpsc, oneshot};
use gloo_timers::future::TimeoutFuture;
use node::api::{Reply, Request, RequestError};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::StorageEstimate;

pub enum Signal {
    Page(ToWorker, Attachment),
    Link(LinkSignal),
    Deadline,
    /// Time for the next step of block storage work.
    StorageTurn,
    /// Time to sync the current batch.
    WriteTurn,
    Counter(CounterSignal),
    /// An upload's request to the node.
    Call {
        request: Request,
        reply: oneshot::Sender<Result<Reply, RequestError>>,
    },
    /// A request from the worker that answers questions.
    Peek {
        request: Request,
        reply: oneshot::Sender<Result<Reply, RequestError>>,
    },
    /// An upload's message to the page.
    Tell(ToPage),
    UploadEnded(CallId),
    Usage(Usage),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Usage {
    pub persistent: bool,
    pub used_bytes: u64,
    pub quota_bytes: u64,
}

/// The sending end. After the driver has ended, signals go nowhere.
#[derive(Clone)]
pub struct Signals(mpsc::UnboundedSender<Signal>);

/// Unbounded, but drained whenever the driver runs, so it holds at most the events of one turn.
pub fn queue() -> (Signals, mpsc::UnboundedReceiver<Signal>) {
    let (sender, receiver) = mpsc::unbounded();
    (Signals(sender), receiver)
}

impl Signals {
    /// The driver has ended.
    pub fn are_unheard(&self) -> bool {
        self.0.is_closed()
    }

    pub fn send(&self, signal: Signal) {
        let _driver_has_ended = self.0.unbounded_send(signal);
    }
}

const USAGE_INTERVAL_MS: u32 = 5000;

/// Polls the browser for this origin's storage usage and quota.
pub fn watch_usage(signals: Signals) {
    spawn_local(async move {
        // Stop polling if the browser gives no estimate.
        while let Ok(usage) = estimate_usage().await
            && !signals.are_unheard()
        {
            signals.send(Signal::Usage(usage));
            TimeoutFuture::new(USAGE_INTERVAL_MS).await;
        }
    });
}

async fn estimate_usage() -> Result<Usage, JsValue> {
    let storage = scope().navigator().storage();
    if storage.is_undefined() {
        return Err(JsValue::UNDEFINED);
    }
    let estimate: StorageEstimate = JsFuture::from(storage.estimate()?).await?.unchecked_into();
    let persistent = JsFuture::from(storage.persisted()?).await?.is_truthy();
    let bytes = |figure: Option<f64>| figure.unwrap_or_default() as u64;
    Ok(Usage {
        persistent,
        used_bytes: bytes(estimate.get_usage()),
        quota_bytes: bytes(estimate.get_quota()),
    })
}
