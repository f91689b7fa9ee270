//! A WebSocket to the relay, or a line to that of a tab. Bulk data is paced and sent in pieces, so that it does not delay control frames.

use super::clock::after;
use super::line::{Line, TabRelay};
use super::signal::{Signal, Signals};
use super::transport::{LinkEvent, LinkSignal};
use base::ids::NodeId;
use base::limits;
use base::time::Duration;
use gloo_timers::callback::Timeout;
use node::wire::SESSION_VERSION;
use node::wire::cutter::Cutter;
use node::wire::outbox::{Offered, Outbox};
use node::wire::pieces::{Arrived, Joiner, PieceError};
use node::wire::session::{Class, ClientFrame};
use std::rc::Rc;
use wasm_bindgen::prelude::*;
use web_sys::{BinaryType, CloseEvent, MessageEvent, WebSocket};

/// Browsers have no event for a drained send buffer, so it is polled. They clamp this to 4 ms, still enough to fill a
/// network.
const PUMP_INTERVAL: Duration = Duration::from_millis(2);

/// A socket that closes when it is dropped.
pub struct Socket {
    wire: Wire,
    connection: u64,
    signals: Signals,
    outbox: Outbox<ClientFrame>,
    dropped_for: Vec<NodeId>,
    cutter: Cutter,
    joiner: Joiner,
    /// The time in milliseconds and the buffered bytes at the start of a throughput measurement.
    held: Option<(f64, usize)>,
    is_too_slow: bool,
    pump: Option<Timeout>,
}

enum Wire {
    Web {
        socket: WebSocket,
        _on_message: Closure<dyn FnMut(MessageEvent)>,
        _on_close: Closure<dyn FnMut(CloseEvent)>,
    },
    Tabs(Line),
}

impl Wire {
    fn open(url: &str, tell: Rc<dyn Fn(LinkEvent)>) -> Result<Wire, JsValue> {
        let socket = WebSocket::new(&format!("{url}?session={SESSION_VERSION}"))?;
        socket.set_binary_type(BinaryType::Arraybuffer);
        let on_close = {
            let tell = tell.clone();
            Closure::new(move |event: CloseEvent| tell(LinkEvent::Closed { reason: reason_of(&event) }))
        };
        let on_message = Closure::new(move |event: MessageEvent| tell(LinkEvent::Message(event.data())));
        socket.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        socket.set_onclose(Some(on_close.as_ref().unchecked_ref()));
        Ok(Wire::Web { socket, _on_message: on_message, _on_close: on_close })
    }
}

impl Socket {
    /// Connects to `url`, unless there is a relay in a tab.
    pub fn open(
        url: &str,
        in_tab: Option<&TabRelay>,
        connection: u64,
        signals: &Signals,
    ) -> Result<Socket, JsValue> {
        let tell = {
            let signals = signals.clone();
            Rc::new(move |what| signals.send(Signal::Link(LinkSignal { connection, what })))
        };
        let wire = match in_tab {
            Some(relay) => Wire::Tabs(Line::open(relay, tell)?),
            None => Wire::open(url, tell)?,
        };
        Ok(Socket {
            wire,
            connection,
            signals: signals.clone(),
            outbox: Outbox::default(),
            dropped_for: Vec::new(),
            cutter: Cutter::default(),
            joiner: Joiner::default(),
            held: None,
            is_too_slow: false,
            pump: None,
        })
    }

    /// Sends immediately, bypassing the queue.
    pub fn send(&self, frame: &ClientFrame) {
        self.give(&frame.encode());
    }

    fn give(&self, message: &[u8]) {
        match &self.wire {
            // Fails only on a closing socket, whose close event follows.
            Wire::Web { socket, .. } => _ = socket.send_with_u8_array(message),
            Wire::Tabs(line) => line.send(message),
        }
    }

    /// The members for which frames were dropped, once there is room for those.
    pub fn take_losses(&mut self) -> Vec<NodeId> {
        if self.outbox.has_bulk() { Vec::new() } else { std::mem::take(&mut self.dropped_for) }
    }

    /// Queues a frame. Small control frames are sent immediately, unless they would overtake earlier ones on a fast
    /// connection. Excess bulk data is dropped, as at the relay, and requested again.
    pub fn offer(&mut self, class: Class, bytes: usize, frame: ClientFrame) {
        let is_small = class == Class::Control && bytes <= limits::PIECE_BYTES_MIN;
        if is_small && self.cutter.lets_pass(&self.outbox) || matches!(self.wire, Wire::Tabs(_)) {
            return self.send(&frame);
        }
        let to = if let ClientFrame::Send { to, .. } = frame { Some(to) } else { None };
        match self.outbox.offer(class, bytes, frame) {
            Offered::Queued => {}
            Offered::Dropped => self.dropped_for.extend(to.filter(|to| !self.dropped_for.contains(to))),
            Offered::TooSlow => self.is_too_slow = true,
        }
        if self.pump.is_none() {
            self.pump();
        }
    }

    pub fn pump(&mut self) {
        self.pump = None;
        self.measure_throughput();
        // Buffer two pieces, so that the connection never idles.
        while self.unsent_bytes() < 2 * self.cutter.piece_bytes() {
            let Some(message) = self.cutter.next(|wanted| self.outbox.take(wanted)) else {
                self.held = None;
                return;
            };
            self.give(&message);
        }
        if self.held.is_none() {
            self.held = Some((js_sys::Date::now(), self.unsent_bytes()));
        }
        let (connection, signals) = (self.connection, self.signals.clone());
        let what = LinkEvent::Pump;
        self.pump = Some(after(PUMP_INTERVAL, move || {
            signals.send(Signal::Link(LinkSignal { connection, what }));
        }));
    }

    /// Estimates the throughput from how fast the send buffer drains.
    fn measure_throughput(&mut self) {
        let Some((since, bytes)) = self.held else { return };
        let left = self.unsent_bytes();
        if left < bytes {
            let millis = (js_sys::Date::now() - since).max(0.0);
            let sent = (bytes - left) as f64;
            let of_a_piece = millis * self.cutter.piece_bytes() as f64 / sent;
            self.cutter.sent(self.cutter.piece_bytes(), Duration::from_millis(of_a_piece as u64));
            self.held = None;
        }
    }

    pub fn join(&mut self, message: Vec<u8>) -> Result<Arrived, PieceError> {
        self.joiner.take(message.into())
    }

    /// Not even its control frames get through.
    pub fn is_too_slow(&self) -> bool {
        self.is_too_slow || self.unsent_bytes() > limits::CONTROL_QUEUE_BYTES_MAX
    }

    /// Bytes that the browser has taken and not sent.
    fn unsent_bytes(&self) -> usize {
        if let Wire::Web { socket, .. } = &self.wire { socket.buffered_amount() as usize } else { 0 }
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        if let Wire::Web { socket, .. } = &self.wire {
            socket.set_onmessage(None);
            socket.set_onclose(None);
            let _closed_already = socket.close();
        }
    }
}

/// Browsers hide why a connection failed.
fn reason_of(event: &CloseEvent) -> String {
    match event.reason() {
        reason if !reason.is_empty() => reason,
        _ if event.was_clean() => "the relay closed the connection".to_owned(),
        _ => "the relay cannot be reached".to_owned(),
    }
}

#[cfg(all(test, target_arch = "wasm32"))]
mod tests {
    use super::*;
    use crate::worker::signal;
    use bytes::Bytes;
    use node::wire::session::Frame;
    use wasm_bindgen_test::wasm_bindgen_test;

    /// A mock WebSocket that records messages, and does not drain by itself.
    const SLUGGISH: &str = "self.WebSocket = class {
        constructor() { this.bufferedAmount = 0; self.given = []; }
        send(bytes) { self.given.push(bytes.slice()); this.bufferedAmount += bytes.length; }
        close() {}
    }";

    #[wasm_bindgen_test]
    fn on_a_fast_connection_control_frames_arrive_in_their_order() {
        js_sys::Function::new_no_args(SLUGGISH).call0(&JsValue::NULL).unwrap();
        let (signals, _inbox) = signal::queue();
        let mut socket = Socket::open("ws://relay/ws/lobby", None, 1, &signals).unwrap();
        while socket.cutter.piece_bytes() < limits::PIECE_BYTES_MAX {
            socket.cutter.sent(limits::PIECE_BYTES_MAX, Duration::ZERO);
        }
        let sizes = [5, 4 * limits::PIECE_BYTES_MAX, 30, 20_000, 7];
        for bytes in sizes {
            let frame = Frame { head: vec![1; bytes].into(), bulk: Bytes::new() };
            let to = NodeId::from_bytes([1; 10]);
            socket.offer(Class::Control, bytes, ClientFrame::Send { to, class: Class::Control, frame });
        }
        while !socket.outbox.is_empty() || socket.pump.is_some() {
            let Wire::Web { socket: mock, .. } = &socket.wire else { unreachable!() };
            js_sys::Reflect::set(mock, &"bufferedAmount".into(), &0.into()).unwrap();
            socket.pump();
        }
        let given = js_sys::Reflect::get(&js_sys::global(), &"given".into()).unwrap();
        let mut joiner = Joiner::default();
        let arrived = js_sys::Array::from(&given).into_iter().filter_map(|message| {
            let frame = match joiner.take(js_sys::Uint8Array::new(&message).to_vec().into()).unwrap() {
                Arrived::Nothing => return None,
                Arrived::Whole(frame) => ClientFrame::decode(&frame).unwrap(),
                Arrived::Joined(joined) => ClientFrame::join(joined).unwrap(),
            };
            let ClientFrame::Send { frame, .. } = frame else { panic!("nothing else was sent") };
            Some(frame.bytes())
        });
        assert_eq!(arrived.collect::<Vec<_>>(), sizes);
    }
}
