//! The worker's clock and timers, and yielding to the event loop.

use base::limits;
use base::time::{Duration, Time};
use gloo_timers::callback::Timeout;
use node::Deadline;
use wasm_bindgen::prelude::*;
use web_sys::{MessageChannel, Performance, WorkerGlobalScope};

pub fn scope() -> WorkerGlobalScope {
    js_sys::global().unchecked_into()
}

/// A monotonic clock, aligned with the wall clock at the start and after the machine has slept.
#[derive(Debug)]
pub struct Clock {
    performance: Performance,
    origin_millis: f64,
    /// The last readings of the wall clock and the monotonic clock.
    looked: (f64, f64),
}

impl Clock {
    /// `None` where there is no `performance`; every browser that runs Wasm in workers has it.
    pub fn start() -> Option<Clock> {
        let performance = scope().performance()?;
        let origin_millis = performance.time_origin();
        let looked = (js_sys::Date::now(), performance.now());
        Some(Clock { performance, origin_millis, looked })
    }

    /// Whether the machine has slept since the last call, or the page was frozen well past `due`.
    pub fn was_suspended(&mut self, due: Option<Time>) -> bool {
        let (wall, monotonic) = (js_sys::Date::now(), self.performance.now());
        // Some browsers' monotonic clocks stop with the machine.
        let slept = (wall - self.looked.0) - (monotonic - self.looked.1);
        self.looked = (wall, monotonic);
        let standstill_millis = limits::SUSPENSION_MIN.as_millis() as f64;
        if slept >= standstill_millis {
            self.origin_millis += slept;
        }
        slept >= standstill_millis || due.is_some_and(|due| self.now().since(due) >= limits::SUSPENSION_MIN)
    }

    pub fn now(&self) -> Time {
        Time::from_micros(((self.origin_millis + self.performance.now()) * 1000.0) as u64)
    }
}

/// The timer for `Ready::deadline`. Heartbeats postpone the deadline far more often than it expires, so an earlier
/// timer is kept: firing early is harmless.
#[derive(Default)]
pub struct Alarm(Option<(Time, Timeout)>);

impl Alarm {
    pub fn set(&mut self, deadline: Option<Deadline>, now: Time, ring: impl FnOnce() + 'static) {
        match (deadline, &self.0) {
            (None, _) => self.0 = None,
            (Some(deadline), Some((at, _))) if *at <= deadline.at => {}
            (Some(deadline), _) => self.0 = Some((deadline.at, after(deadline.at.since(now), ring))),
        }
    }

    pub fn clear(&mut self) {
        self.0 = None;
    }
}

/// Calls back once after a while, unless the timer is dropped before.
pub fn after(delay: Duration, call: impl FnOnce() + 'static) -> Timeout {
    // Round up, so that the timer never fires early.
    let millis = delay.as_micros().div_ceil(1000);
    Timeout::new(u32::try_from(millis).unwrap_or(u32::MAX), call)
}

/// Calls back after one turn of the event loop, so that pending events, such as socket messages, run first. It uses a
/// message channel, because browsers delay nested zero timers by 4 ms.
pub struct Turns {
    channel: MessageChannel,
    _listener: Closure<dyn FnMut()>,
    requested: bool,
}

impl Turns {
    pub fn new(call: impl FnMut() + 'static) -> Result<Turns, JsValue> {
        let channel = MessageChannel::new()?;
        let listener = Closure::new(call);
        channel.port1().set_onmessage(Some(listener.as_ref().unchecked_ref()));
        Ok(Turns { channel, _listener: listener, requested: false })
    }

    /// Schedules the callback, unless it is already pending.
    pub fn request(&mut self) {
        if !self.requested {
            self.requested = self.channel.port2().post_message(&JsValue::NULL).is_ok();
        }
    }

    pub fn is_awaited(&self) -> bool {
        self.requested
    }

    pub fn came(&mut self) {
        self.requested = false;
    }
}
