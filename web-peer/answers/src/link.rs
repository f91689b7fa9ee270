//! Asks the tab's node, one batch of requests at a time.

use bridge::{CallId, ToPage, ToWorker, from_value, post};
use futures_channel::mpsc::{UnboundedReceiver, unbounded};
use futures_util::StreamExt as _;
use node::api::{ErrorCode, Reply, Request, RequestError};
use stored::{ServiceResult, request_error};
use wasm_bindgen::prelude::*;
use web_sys::{MessageEvent, MessagePort};

pub struct NodeLink {
    port: MessagePort,
    replies: UnboundedReceiver<Vec<ServiceResult<Reply>>>,
}

impl NodeLink {
    pub fn new(port: MessagePort) -> NodeLink {
        let (queue, replies) = unbounded();
        let on_message = Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| {
            if let Ok((ToPage::Replies { results, .. }, _)) = from_value(&event.data()) {
                let _never_closed = queue.unbounded_send(results);
            }
        });
        port.set_onmessage(Some(on_message.into_js_value().unchecked_ref()));
        NodeLink { port, replies }
    }

    pub async fn ask_all(&mut self, requests: Vec<Request>) -> Vec<ServiceResult<Reply>> {
        let _torn_down = post(&self.port, &ToWorker::Requests { id: CallId(0), requests });
        self.replies.next().await.unwrap_or_default()
    }

    pub async fn ask(&mut self, request: Request) -> ServiceResult<Reply> {
        self.ask_all(vec![request]).await.pop().ok_or_else(unexpected)?
    }
}

pub fn unexpected() -> RequestError {
    request_error(
        ErrorCode::Internal,
        "the node sent an unexpected reply",
        "this is a bug in wordraft: please report it",
    )
}
