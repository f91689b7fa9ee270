//! Passes requests that no server can answer to this tab's own worker, `web-peer/answers`.

use super::controller::{Controller, use_controller};
use crate::page::browser::address::{OWN_ANSWERS, permission};
use crate::page::browser::lifecycle::{self, Listener};
use crate::site::{is_site, url_of};
use bridge::answers::{FromAnswers, ToAnswers};
use bridge::{Attachment, READY, from_value, on_demand, post, post_with};
use futures_channel::oneshot;
use futures_util::FutureExt as _;
use gloo_timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use wasm_bindgen::JsCast as _;
use web_sys::{AbortSignal, MessageChannel, MessageEvent, Response, ResponseInit, Worker};
use yew::prelude::*;

pub(super) const ANSWERS_SCRIPT: &str = "answers_loader.js";

/// The worker comes from the relay, so it is loaded while the relay is up, but after what the page needs first.
const PRELOAD_AFTER_MS: u32 = 5000;

#[derive(Default)]
struct Answers {
    controller: Option<Controller>,
    worker: Option<Running>,
    last_id: u32,
    pending: BTreeMap<u32, Pending>,
}

struct Running {
    worker: Worker,
    is_ready: bool,
    _listeners: [Listener; 2],
}

impl Drop for Running {
    fn drop(&mut self) {
        self.worker.terminate();
    }
}

struct Pending {
    path: String,
    done: oneshot::Sender<Response>,
}

thread_local! {
    static ANSWERS: RefCell<Answers> = RefCell::default();
    /// The parts that ask set it, which keeps this code out of the static site's first download.
    static RESTART: Cell<Option<fn()>> = const { Cell::new(None) };
}

/// From its first render on, the tab answers where no server does.
#[hook]
pub fn use_own_answers(is_preloaded: bool) {
    let controller = use_controller();
    use_memo((), |()| {
        ANSWERS.with_borrow_mut(|answers| answers.controller = Some(controller));
        RESTART.set(Some(restart_worker));
        OWN_ANSWERS.set(Some(Rc::new(|path, stop| ask(path.to_owned(), stop.cloned()).boxed_local())));
    });
    use_effect_with(is_preloaded, |is_preloaded| {
        let is_wanted = *is_preloaded && (is_site() || !lifecycle::is_metered());
        let delay = if is_site() { 0 } else { PRELOAD_AFTER_MS };
        let timer = is_wanted.then(|| Timeout::new(delay, || ANSWERS.with_borrow_mut(Answers::start)));
        move || drop(timer)
    });
}

/// Call it when the tab has a new node, which the worker cannot reach.
pub fn restart() {
    RESTART.get().inspect(|restart| restart());
}

fn restart_worker() {
    ANSWERS.with_borrow_mut(|answers| {
        if answers.worker.take().is_some() {
            answers.start();
        }
    });
}

async fn ask(path: String, stop: Option<AbortSignal>) -> Option<Response> {
    let (done, answer) = oneshot::channel();
    let id = ANSWERS.with_borrow_mut(|answers| {
        answers.last_id += 1;
        answers.tell(&ToAnswers::Get { id: answers.last_id, path: path.clone() });
        answers.pending.insert(answers.last_id, Pending { path, done });
        answers.start();
        answers.last_id
    });

    let cancel = move || {
        ANSWERS.with_borrow_mut(|answers| {
            answers.pending.remove(&id);
            answers.tell(&ToAnswers::Cancel { id });
        });
    };
    if stop.as_ref().is_some_and(AbortSignal::aborted) {
        cancel();
    }
    let _stopping = stop.map(|stop| Listener::new(stop.into(), "abort", move |_| cancel()));
    answer.await.ok()
}

impl Answers {
    fn start(&mut self) {
        if self.worker.is_some() {
            return;
        }

        // A page that only views has no node.
        let node = self.controller.as_ref().and_then(Controller::client);
        let Some(worker) = node.and_then(|_| on_demand::start(&url_of(ANSWERS_SCRIPT)).ok()) else {
            return self.pending.clear();
        };
        let on_message =
            |event: Event| ANSWERS.with_borrow_mut(|answers| answers.take(event.unchecked_ref()));
        let on_error = |_| ANSWERS.with_borrow_mut(|answers| answers.fail("its worker has stopped"));
        let _listeners = [
            Listener::new(worker.clone().into(), "message", on_message),
            Listener::new(worker.clone().into(), "error", on_error),
        ];
        self.worker = Some(Running { worker, is_ready: false, _listeners });
    }

    /// A worker that is not ready gets the pending requests later.
    fn tell(&self, message: &ToAnswers) {
        if let Some(running) = self.worker.as_ref().filter(|running| running.is_ready) {
            let _torn_down = post(&running.worker, message);
        }
    }

    fn take(&mut self, event: &MessageEvent) {
        let data = event.data();
        if let Some(state) = data.as_string() {
            // While the worker is being built, the requests stay pending.
            if state == READY {
                self.attach();
            }
            return;
        }
        match from_value(&data) {
            Ok((FromAnswers::Answer { id, status }, body)) => {
                if let Some((pending, answer)) = self.pending.remove(&id).zip(response(status, &body)) {
                    let _gone = pending.done.send(answer);
                }
            }
            Ok((FromAnswers::Unknown { id }, _)) => _ = self.pending.remove(&id),
            Ok((FromAnswers::Imported(_), _)) => {}
            Ok((FromAnswers::Crashed { message }, _)) => self.fail(&message),
            Err(error) => self.fail(&error.to_string()),
        }
    }

    fn attach(&mut self) -> Option<()> {
        let channel = MessageChannel::new().ok()?;
        self.controller.as_ref()?.client()?.attach(channel.port1());
        let running = self.worker.as_mut()?;
        post_with(&running.worker, &ToAnswers::Attach(permission()), Attachment::Port(channel.port2()))
            .ok()?;
        running.is_ready = true;

        for (id, Pending { path, .. }) in &self.pending {
            self.tell(&ToAnswers::Get { id: *id, path: path.clone() });
        }
        Some(())
    }

    /// The next request starts another worker.
    fn fail(&mut self, why: &str) {
        self.worker = None;
        let error = api::Error::new(
            "",
            format!("this tab could not answer ({why})"),
            "select fewer texts, or reload the page",
        );
        let body = serde_json::to_vec(&api::ErrorResponse { error }).unwrap_or_default();
        for (_, pending) in std::mem::take(&mut self.pending) {
            // With a relay, its absence is the better explanation.
            let answer = response(500, &Attachment::Bytes(body[..].into())).filter(|_| is_site());
            let _gone = answer.map(|answer| pending.done.send(answer));
        }
    }
}

fn response(status: u16, body: &Attachment) -> Option<Response> {
    let head = ResponseInit::new();
    head.set_status(status);
    match body {
        Attachment::Bytes(bytes) => Response::new_with_opt_buffer_source_and_init(Some(bytes), &head).ok(),
        Attachment::Blob(blob) => Response::new_with_opt_blob_and_init(Some(blob), &head).ok(),
        Attachment::None | Attachment::Port(_) => None,
    }
}
