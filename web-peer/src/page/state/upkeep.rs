//! What a page of the static site does in the place of a relay's operator: it runs a relay, and keeps the room's majority.

use super::controller::{Controller, use_controller};
use super::model::Model;
use super::own_answers;
use super::stand_ins::{LOOK_INTERVAL_MS, StandIns};
use crate::client::WORKER_SCRIPT;
use crate::page::browser::address;
use crate::page::browser::lifecycle::Listener;
use crate::site::url_of;
use bridge::Start;
use gloo_timers::future::TimeoutFuture;
use node::api::ClusterView;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use web_sys::{Worker, WorkerOptions, window};
use yew::platform::spawn_local;
use yew::prelude::*;

struct Upkeep {
    controller: Controller,
    channel: String,
    relay: RefCell<Option<Worker>>,
    stand_ins: StandIns,
    view: RefCell<Option<Rc<ClusterView>>>,
    /// This tab's node has a slot, and has not stopped.
    has_node: Cell<bool>,
}

impl Upkeep {
    fn start(controller: Controller, settings: Start) -> Rc<Upkeep> {
        let upkeep = Rc::new(Upkeep {
            controller,
            channel: settings.channel.clone().unwrap_or_default(),
            relay: RefCell::default(),
            stand_ins: StandIns::new(settings),
            view: RefCell::default(),
            has_node: Cell::new(false),
        });
        upkeep.start_relay();
        spawn_local(upkeep.clone().run());
        upkeep
    }

    /// Runs as long as the page lives.
    async fn run(self: Rc<Self>) {
        let Some((window, document)) = window().and_then(|window| Some((window.clone(), window.document()?)))
        else {
            return;
        };
        let on = |target: &web_sys::EventTarget, event, act: fn(&Upkeep)| {
            let upkeep = self.clone();
            Listener::new(target.clone(), event, move |_| act(&upkeep))
        };
        let _listeners = [
            on(&document, "freeze", Upkeep::freeze),
            on(&document, "resume", Upkeep::resume),
            on(&window, "pagehide", Upkeep::stop_helpers),
        ];

        loop {
            TimeoutFuture::new(LOOK_INTERVAL_MS).await;
            if self.has_node.get() {
                let view = self.view.borrow().clone();
                self.stand_ins.look(view.as_deref()).await;
            }
            // The tab may have been frozen or left meanwhile.
            if !self.has_node.get() || self.relay.borrow().is_none() {
                self.stand_ins.stop_all();
            }
        }
    }

    fn start_relay(&self) {
        let options = WorkerOptions::new();
        options.set_name(&self.channel);
        let mut relay = self.relay.borrow_mut();
        if relay.is_none() {
            *relay = Worker::new_with_options(&url_of(WORKER_SCRIPT), &options).ok();
        }
    }

    fn stop_helpers(&self) {
        self.stand_ins.stop_all();
        self.relay.take().inspect(Worker::terminate);
    }

    /// A frozen worker would keep its locks and files from the tabs that go on. Without a disk, the node has the only copy.
    fn freeze(&self) {
        self.stop_helpers();
        let is_durable = |view: &Rc<ClusterView>| {
            view.members.iter().all(|it| it.node != view.node || it.durable != Some(false))
        };
        if let Some(client) =
            self.controller.client().filter(|_| self.view.borrow().as_ref().is_none_or(is_durable))
        {
            client.suspend();
        }
    }

    fn resume(&self) {
        self.start_relay();
        self.controller.client().inspect(|client| client.resume(address::is_hidden()));
        own_answers::restart();
    }
}

#[hook]
pub fn use_upkeep(model: &Model) {
    let controller = use_controller();
    let upkeep = use_memo((), |()| Some(Upkeep::start(controller.clone(), controller.client()?.settings())));
    if let Some(upkeep) = &*upkeep {
        upkeep.view.replace(model.cluster.clone().filter(|_| model.is_connected()));
        upkeep.has_node.set(model.me.is_some() && model.end.is_none());
    }

    use_effect_with(model.deleted.len() + model.tables_changed as usize, move |deleted| {
        if let Some(upkeep) = upkeep.as_ref().as_ref().filter(|_| *deleted > 0) {
            upkeep.stand_ins.erase();
        }
    });
}
