//! Faults of one member's links that end by themselves, for the lab and for *Crash the leader during a count*.
//!
//! A relay asks [`TimedFaults::delay`] about each frame before it has the broker route it.

use base::ids::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A time by the relay's clock, or a duration.
pub type Micros = u64;

/// A forgotten fault must not outlast a lesson's next step.
pub const SECONDS_MAX: u8 = 60;

/// Those that have ended are kept for replays, up to this number.
const INCIDENTS_MAX: usize = 256;

/// A fault of one member: one that was injected, or one that the relay has noticed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Incident {
    pub node: NodeId,
    pub effect: Effect,
    /// Who injected it.
    pub by: Option<String>,
    pub since: Micros,
    /// [`Micros::MAX`] while its end is unknown.
    pub until: Micros,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Effect {
    /// The member's messages are lost, and so are those to it.
    Cut,
    /// Each of them takes this long.
    Slow(Micros),
    /// It sends nothing, and messages to it wait.
    Frozen,
    /// It is disconnected, and the others know that.
    Away,
    /// Its own messages are lost. The others cannot tell that from a crash, but it still sees what they do.
    Mute,
}

impl Incident {
    pub fn is_injected_at(&self, now: Micros) -> bool {
        self.by.is_some() && self.until > now
    }
}

/// A member has at most one fault at a time.
#[derive(Debug, Default)]
pub struct TimedFaults(VecDeque<Incident>);

impl TimedFaults {
    /// Ends the member's fault.
    pub fn end(&mut self, node: NodeId, now: Micros) {
        for fault in self.0.iter_mut().filter(|fault| fault.node == node) {
            fault.until = fault.until.min(now);
        }
    }

    pub fn end_all(&mut self, now: Micros) {
        for fault in &mut self.0 {
            fault.until = fault.until.min(now);
        }
    }

    /// Replaces the member's fault. One without a duration only ends that.
    pub fn begin(&mut self, fault: Incident) {
        self.end(fault.node, fault.since);
        if fault.until > fault.since {
            self.0.push_back(fault);
        }
        if self.0.len() > INCIDENTS_MAX {
            self.0.pop_front();
        }
    }

    pub fn has(&self, node: NodeId, effect: Effect, now: Micros) -> bool {
        self.after(now).any(|fault| fault.node == node && fault.effect == effect)
    }

    /// Those that had not ended at that time.
    pub fn after(&self, time: Micros) -> impl Iterator<Item = &Incident> {
        self.0.iter().filter(move |fault| fault.until > time)
    }

    /// How long a frame is held back, or `None` if it is lost.
    pub fn delay(&self, from: NodeId, to: NodeId, now: Micros) -> Option<Micros> {
        let mut delay = 0;
        for fault in self.after(now).filter(|fault| fault.node == from || fault.node == to) {
            delay += match fault.effect {
                Effect::Cut | Effect::Away => return None,
                Effect::Frozen | Effect::Mute if fault.node == from => return None,
                Effect::Frozen => fault.until - now,
                Effect::Mute => 0,
                Effect::Slow(delay) => delay,
            };
        }
        Some(delay)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_affects_one_members_links_until_it_ends_or_is_replaced() {
        let [a, b, c] = [1, 2, 3].map(|number| NodeId::from_bytes([number; 10]));
        let fault = |node, effect, since, until| Incident { node, effect, by: None, since, until };
        let delays = |faults: &TimedFaults, now| {
            [(a, b), (b, a), (b, c)].map(|(from, to)| faults.delay(from, to, now))
        };
        let mut faults = TimedFaults::default();

        faults.begin(fault(a, Effect::Cut, 0, 30));
        assert_eq!(delays(&faults, 0), [None, None, Some(0)]);
        faults.begin(fault(a, Effect::Slow(7), 1, 30));
        faults.begin(fault(c, Effect::Cut, 1, 50));
        assert_eq!(delays(&faults, 1), [Some(7), Some(7), None]);
        assert_eq!(delays(&faults, 40), [Some(0), Some(0), None]);
        faults.end_all(40);
        assert_eq!(delays(&faults, 40), [Some(0); 3]);

        faults.begin(fault(a, Effect::Frozen, 50, 80));
        assert_eq!(delays(&faults, 60), [None, Some(20), Some(0)]);
        faults.begin(fault(a, Effect::Mute, 60, 90));
        assert_eq!(delays(&faults, 60), [None, Some(0), Some(0)]);
        faults.begin(fault(a, Effect::Mute, 70, 70));
        assert_eq!(delays(&faults, 70), [Some(0); 3]);
    }
}
