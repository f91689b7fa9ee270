//! A connection to the [relay in one of this browser's tabs](crate::tab_relay).

use super::slots::is_stored;
use super::transport::LinkEvent;
use crate::channel::{Announcement, Channel, line_name, random_number};
use crate::locks::{Lock, Wait, lock};
use bridge::Start;
use std::cell::OnceCell;
use std::rc::{Rc, Weak};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::spawn_local;

#[derive(Clone)]
pub struct TabRelay {
    /// The name of the common channel.
    channel: String,
    /// When this node may found the room, by the wall clock in milliseconds.
    founds_from: f64,
}

/// If the first slot has lost its log, stand-ins bring the room back from the others in this time.
const FOUNDING_DELAY_MS: f64 = 10_000.0;

impl TabRelay {
    /// `None` unless the page is the static site.
    pub async fn of(start: &Start, slot: u32) -> Option<TabRelay> {
        let channel = start.channel.clone()?;
        let founds_from = match slot {
            0 if is_stored(&start.room, 1).await => js_sys::Date::now() + FOUNDING_DELAY_MS,
            0 => 0.0,
            _ => f64::INFINITY,
        };
        Some(TabRelay { channel, founds_from })
    }
}

/// It closes when it is dropped.
pub struct Line(Rc<Channels>);

#[derive(Default)]
struct Channels {
    common: OnceCell<Channel>,
    own: OnceCell<(Channel, Option<Lock>)>,
}

impl Line {
    /// Connects to the first relay that announces itself, and closes when another does.
    pub fn open(to: &TabRelay, tell: Rc<dyn Fn(LinkEvent)>) -> Result<Line, JsValue> {
        let channels = Rc::new(Channels::default());
        let weak = Rc::downgrade(&channels);
        let may_found = js_sys::Date::now() >= to.founds_from;
        let mut current = None;
        let common = Channel::open_common(&to.channel, move |announcement| {
            let Announcement::Here { relay } = announcement else { return };
            match current.replace(relay) {
                None => spawn_local(connect(weak.clone(), relay, may_found, tell.clone())),
                Some(former) if former == relay => {}
                Some(_) => tell(LinkEvent::Closed { reason: "another tab connects the tabs now".to_owned() }),
            }
        })?;

        channels.common.get_or_init(|| common).announce(Announcement::Wanted);
        Ok(Line(channels))
    }

    pub fn send(&self, message: &[u8]) {
        self.0.own.get().inspect(|(channel, _)| channel.send(message));
    }
}

async fn connect(channels: Weak<Channels>, relay: u64, may_found: bool, tell: Rc<dyn Fn(LinkEvent)>) {
    let line = random_number();
    let name = line_name(line);
    let held = lock(&name, Wait::Never).await.unwrap_or_default();
    if let Some(channels) = channels.upgrade()
        && let Ok(own) = Channel::open(&name, move |data| tell(LinkEvent::Message(data)))
    {
        channels.own.get_or_init(|| (own, held));
        channels
            .common
            .get()
            .inspect(|common| common.announce(Announcement::Open { relay, line, may_found }));
    }
}
