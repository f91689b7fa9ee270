//! Forwards page lifecycle events to the node. A tab that is hidden, frozen, low on battery or closing should not lead,
//! and has only milliseconds to say so.

use super::address::{self, RoomAddress};
use super::link;
use crate::client::Client;
use node::api::Request;
use std::cell::Cell;
use std::rc::Rc;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Event, EventTarget, window};
use yew::platform::spawn_local;

/// Below this level, a discharging device may soon stop the tab.
const BATTERY_LOW: f64 = 0.15;

#[wasm_bindgen]
extern "C" {
    /// The Battery Status API, which only some browsers have.
    #[wasm_bindgen(extends = EventTarget)]
    #[derive(Clone)]
    type Battery;

    #[wasm_bindgen(method, getter)]
    fn charging(this: &Battery) -> bool;

    #[wasm_bindgen(method, getter)]
    fn level(this: &Battery) -> f64;

    /// The Network Information API, which only some browsers have.
    #[wasm_bindgen(extends = EventTarget)]
    #[derive(Clone)]
    type Network;

    #[wasm_bindgen(method, getter = saveData)]
    fn saves_data(this: &Network) -> Option<bool>;

    #[wasm_bindgen(method, getter = "type")]
    fn kind(this: &Network) -> Option<String>;

    type Navigator;

    #[wasm_bindgen(method, getter)]
    fn connection(this: &Navigator) -> Option<Network>;

    #[wasm_bindgen(method, catch, js_name = getBattery)]
    fn get_battery(this: &Navigator) -> Result<js_sys::Promise, JsValue>;
}

struct Tab {
    client: Client,
    battery_low: Cell<bool>,
}

impl Tab {
    /// The node ends with its page: workers may outlive theirs, and a reloaded tab needs its slot.
    fn close(&self) {
        address::remember_closing();
        self.client.close();
    }

    /// Reloads a closed page that was restored from the back/forward cache.
    fn come_back(&self) {
        if self.client.is_closed() {
            address::reload();
        }
    }

    fn tell_hidden(&self) {
        self.client.set_hidden(address::is_hidden() || self.battery_low.get());
    }

    fn look_at(&self, battery: &Battery) {
        self.battery_low.set(!battery.charging() && battery.level() <= BATTERY_LOW);
        self.tell_hidden();
    }
}

pub fn watch(client: Client) {
    let Some(window) = window() else { return };
    let tab = Rc::new(Tab { client, battery_low: Cell::new(false) });
    let on = |target: &EventTarget, event: &str, act: fn(&Tab)| {
        let tab = tab.clone();
        listen(target, &[event], move || act(&tab));
    };
    on(&window, "pagehide", Tab::close);
    on(&window, "pageshow", Tab::come_back);
    if let Some(document) = window.document() {
        on(&document, "freeze", |tab| tab.client.set_leaving(true));
        on(&document, "resume", |tab| tab.client.set_leaving(false));
        on(&document, "visibilitychange", Tab::tell_hidden);
    }
    let navigator: Navigator = JsValue::from(window.navigator()).unchecked_into();
    if let Some(network) = navigator.connection() {
        watch_network(tab.clone(), network);
    }
    // Browsers without the API throw, and count as fully charged.
    if let Ok(promise) = navigator.get_battery() {
        watch_battery(tab, promise);
    }
}

/// Whether the tab is on mobile data, or its user saves data.
pub fn is_metered() -> bool {
    let network = window().and_then(|window| window.navigator().unchecked_into::<Navigator>().connection());
    network.is_some_and(|it| it.saves_data() == Some(true) || it.kind().as_deref() == Some("cellular"))
}

/// A tab on a metered link takes no working copies.
fn watch_network(tab: Rc<Tab>, network: Network) {
    let mut was_metered = false;
    let mut look = move || {
        let metered = is_metered();
        if std::mem::replace(&mut was_metered, metered) != metered {
            let tab = tab.clone();
            spawn_local(async move { _ = tab.client.request(Request::SetMetered { metered }).await });
        }
    };
    look();
    listen(&network, &["change"], look);
}

/// Reloads when the user enters another link. Browsers do not reload if only the fragment changes.
pub fn follow_links() {
    let pass = || RoomAddress::here().map(|place| place.fragment().clone());
    let (Some(window), Ok(loaded)) = (window(), pass()) else { return };
    let follow = move || {
        // Navigating between questions also changes the fragment.
        match pass() {
            Ok(pass) if pass != loaded => address::reload(),
            _ => link::clean_address(),
        }
    };
    listen(&window, &["hashchange"], follow);
}

/// Calls back, as long as the page lives, when a visitor goes back or forward between answers.
pub fn on_history(call: impl FnMut() + 'static) {
    if let Some(window) = window() {
        listen(&window, &["popstate"], call);
    }
}

/// Listens to an event until it is dropped.
pub struct Listener(EventTarget, &'static str, Closure<dyn FnMut(Event)>);

impl Listener {
    pub fn new(target: EventTarget, event: &'static str, call: impl FnMut(Event) + 'static) -> Listener {
        let listener = Closure::<dyn FnMut(Event)>::new(call);
        let _torn_down = target.add_event_listener_with_callback(event, listener.as_ref().unchecked_ref());
        Listener(target, event, listener)
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        let _torn_down = self.0.remove_event_listener_with_callback(self.1, self.2.as_ref().unchecked_ref());
    }
}

fn watch_battery(tab: Rc<Tab>, promise: js_sys::Promise) {
    spawn_local(async move {
        let Ok(battery) = JsFuture::from(promise).await else { return };
        let battery: Battery = battery.unchecked_into();
        tab.look_at(&battery);
        let watched = battery.clone();
        listen(&battery, &["levelchange", "chargingchange"], move || tab.look_at(&watched));
    });
}

/// Listens as long as the page lives.
fn listen(target: &EventTarget, events: &[&str], on_event: impl FnMut() + 'static) {
    let listener = Closure::<dyn FnMut()>::new(on_event);
    for event in events {
        // Fails only for a target that is being torn down.
        let _torn_down = target.add_event_listener_with_callback(event, listener.as_ref().unchecked_ref());
    }
    listener.forget();
}
