//! Serves the [worker that answers questions](bridge::answers), without a detour through the page.

use super::calls::replies;
use super::signal::{Signal, Signals};
use bridge::{ToWorker, from_value, post, release};
use futures_channel::oneshot;
use node::api::RequestError;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::{MessageEvent, MessagePort};

pub fn serve(port: &MessagePort, signals: Signals) {
    let back = port.clone();
    let on_message = Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| {
        let message = event.data();
        let Ok((ToWorker::Requests { id, requests }, _)) = from_value(&message) else { return };
        release(message.unchecked_ref());

        let mut answers = Vec::new();
        for request in requests {
            let (reply, answer) = oneshot::channel();
            signals.send(Signal::Peek { request, reply });
            answers.push(answer);
        }

        let back = back.clone();
        spawn_local(async move {
            let mut results = Vec::new();
            for answer in answers {
                let stopped =
                    |_| Err(RequestError::stopped(false, "the node that was asked has stopped", "ask again"));
                results.push(answer.await.unwrap_or_else(stopped));
            }
            let _torn_down = post(&back, &replies(id, results));
        });
    });
    port.set_onmessage(Some(on_message.into_js_value().unchecked_ref()));
}
