//! Broadcast channels, which take the place of WebSockets among the tabs of one browser.
//!
//! Nodes and relays find each other on a common channel. Each connection then has its own, a *line*, which carries the session protocol.
//! The node holds a lock of that name, so the relay learns at once when it has gone.

use base::ids::NodeId;
use bridge::{from_value, post};
use broker::timed_faults::Effect;
use js_sys::Uint8Array;
use serde::{Deserialize, Serialize};
use wasm_bindgen::prelude::*;
use web_sys::{BroadcastChannel, MessageEvent};

/// A message on the common channel.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum Announcement {
    /// Asks the relay to announce itself.
    Wanted,
    /// A later relay has a greater number.
    Here { relay: u64 },
    /// Only one node `may_found` the room, so that a new tab cannot hide the texts of those that are closed.
    Open { relay: u64, line: u64, may_found: bool },
    /// Asks the relay for a timed fault. Zero seconds end it.
    Fault { node: NodeId, effect: Effect, seconds: u8 },
}

/// It closes when it is dropped.
pub struct Channel {
    channel: BroadcastChannel,
    _listener: Closure<dyn FnMut(MessageEvent)>,
}

impl Channel {
    pub fn open(name: &str, mut take: impl FnMut(JsValue) + 'static) -> Result<Channel, JsValue> {
        let channel = BroadcastChannel::new(name)?;
        let listener = Closure::new(move |event: MessageEvent| take(event.data()));
        channel.set_onmessage(Some(listener.as_ref().unchecked_ref()));
        Ok(Channel { channel, _listener: listener })
    }

    pub fn open_common(name: &str, mut take: impl FnMut(Announcement) + 'static) -> Result<Channel, JsValue> {
        Channel::open(name, move |data| _ = from_value(&data).map(|(announcement, _)| take(announcement)))
    }

    pub fn announce(&self, announcement: Announcement) {
        let _closing = post(&self.channel, &announcement);
    }

    pub fn send(&self, message: &[u8]) {
        let _closing = self.channel.post_message(&Uint8Array::from(message).buffer());
    }
}

impl Drop for Channel {
    fn drop(&mut self) {
        self.channel.set_onmessage(None);
        self.channel.close();
    }
}

/// The name of a line's channel, and of its lock.
pub fn line_name(line: u64) -> String {
    format!("wordraft/line-{line}")
}

pub fn random_number() -> u64 {
    (js_sys::Math::random() * js_sys::Number::MAX_SAFE_INTEGER) as u64
}
