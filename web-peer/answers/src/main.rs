//! The worker that answers the page's requests to the HTTP API where no server does: on the static site, and while the relay is away.
//!
//! Questions block while they read, and a worker cannot wait for another. It therefore fetches a question's blocks from the tab's node
//! first, and keeps them for the next.
//!
//! It has the code for tables, so it also tidies them, and a second instance of it imports them.

mod blocks;
mod count;
mod importing;
mod link;
mod room;
mod routes;
mod row_tasks;
mod tidying;

use bridge::answers::{FromAnswers, ToAnswers};
use bridge::failure::report_panics;
use bridge::{Attachment, from_value, on_demand, post, post_with};
use futures_channel::mpsc::{UnboundedReceiver, unbounded};
use futures_util::StreamExt as _;
use futures_util::future::{Either, select};
use gloo_timers::future::TimeoutFuture;
use link::NodeLink;
use node::api::{ErrorCode, RequestError};
use room::Room;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use stored::tables::ColumnCache;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

/// An idle worker frees the blocks after this time.
const BLOCKS_KEPT_MS: u32 = 5 * 60 * 1000;

/// Why a request gets no answer.
enum Failure {
    Refused(RequestError),
    UnknownRoute,
}

impl From<RequestError> for Failure {
    fn from(error: RequestError) -> Failure {
        Failure::Refused(error)
    }
}

impl From<questions::Error> for Failure {
    fn from(error: questions::Error) -> Failure {
        Failure::Refused(stored::refused(error))
    }
}

/// The requests for which the page still waits.
type Awaited = Rc<RefCell<BTreeSet<u32>>>;

/// Installs the message handler for the lifetime of the worker.
fn main() {
    report_panics(|message| tell_page(&FromAnswers::Crashed { message }));

    let (queue, requests) = unbounded();
    let (import, steps) = unbounded();
    let mut queues = Some((requests, steps));
    let awaited = Awaited::default();
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        match from_value(&event.data()).expect("the page and its worker are of one version") {
            (ToAnswers::Attach(permission), attachment) => {
                if let (Attachment::Port(port), Some((requests, steps))) = (attachment, queues.take()) {
                    let node = NodeLink::new(port);
                    let cache = Rc::new(ColumnCache::default());
                    let room = Room::new(node.clone(), permission, cache.clone());
                    spawn_local(serve(room, requests, awaited.clone()));
                    spawn_local(tidying::run(node.clone(), cache));
                    spawn_local(importing::serve(node, steps, |done| {
                        tell_page(&FromAnswers::Imported(done))
                    }));
                }
            }
            (ToAnswers::Get { id, path }, _) => {
                awaited.borrow_mut().insert(id);
                let _never_closed = queue.unbounded_send((id, path));
            }
            (ToAnswers::Import(step), attachment) => {
                let _never_closed = import.unbounded_send((step, attachment));
            }
            (ToAnswers::Cancel { id }, _) => _ = awaited.borrow_mut().remove(&id),
        }
    });

    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    scope.set_onmessage(Some(on_message.into_js_value().unchecked_ref()));
    on_demand::announce(&scope);
}

async fn serve(mut room: Room, mut requests: UnboundedReceiver<(u32, String)>, awaited: Awaited) {
    loop {
        let Either::Left((Some((id, path)), _)) =
            select(requests.next(), TimeoutFuture::new(BLOCKS_KEPT_MS)).await
        else {
            blocks::clear();
            continue;
        };

        // While this waits for the node, cancellations arrive.
        let refreshed = room.refresh().await;
        if !awaited.borrow_mut().remove(&id) {
            continue;
        }
        let outcome = match refreshed {
            Ok(()) => routes::answer(&mut room, &path).await,
            Err(error) => Err(error.into()),
        };
        match outcome {
            Ok(body) => respond(id, 200, body),
            Err(Failure::Refused(error)) => refuse(id, error),
            Err(Failure::UnknownRoute) => tell_page(&FromAnswers::Unknown { id }),
        }
    }
}

async fn load_dictionaries() -> Result<(), RequestError> {
    let loaded = bridge::dictionaries::load().await;
    loaded
        .map_err(|why| stored::request_error(ErrorCode::NotFound, why, "check the connection, and ask again"))
}

/// The page shows the message, and tells only a few statuses apart.
fn refuse(id: u32, RequestError { code, message, hint }: RequestError) {
    let status = if matches!(code, ErrorCode::NotReady | ErrorCode::NoQuorum) { 503 } else { 400 };
    respond(id, status, routes::json(&api::ErrorResponse { error: api::Error::new("", message, hint) }));
}

fn respond(id: u32, status: u16, body: Attachment) {
    let _torn_down = post_with(&js_sys::global(), &FromAnswers::Answer { id, status }, body);
}

fn tell_page(message: &FromAnswers) {
    let _torn_down = post(&js_sys::global(), message);
}
