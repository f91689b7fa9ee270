//! What a relay with `--chaos` keeps for the lab: the last minute of Raft's messages in one room, and faults that end by themselves.

use super::faults::Fate;
use base::ids::NodeId;
use node::wire::session::Frame;
use std::collections::VecDeque;
use std::time::{Duration, Instant};
use trace::Micros;
use trace::room::{Packet, TimedFault, WINDOW};

/// A minute of a room with 50 idle members.
const PACKETS_MAX: usize = 100_000;
const FAULTS_MAX: usize = 256;

/// The live view needs only enough heartbeats to tell who leads.
const LIVE_HEARTBEATS: Micros = 1_000_000;

#[derive(Debug)]
pub struct Capture {
    started: Instant,
    packets: VecDeque<Packet>,
    faults: VecDeque<TimedFault>,
}

impl Default for Capture {
    fn default() -> Capture {
        Capture { started: Instant::now(), packets: VecDeque::new(), faults: VecDeque::new() }
    }
}

impl Capture {
    pub fn now(&self) -> Micros {
        self.started.elapsed().as_micros() as Micros
    }

    /// Ends the member's fault, and starts another unless `lasts` is zero. Without a `delay`, its messages are lost.
    pub fn set_fault(&mut self, node: NodeId, delay: Option<Duration>, lasts: Duration) {
        let since = self.now();
        self.faults
            .iter_mut()
            .filter(|fault| fault.node == node)
            .for_each(|fault| fault.until = fault.until.min(since));
        if !lasts.is_zero() {
            let (delay, until) =
                (delay.map(|delay| delay.as_micros() as Micros), since + lasts.as_micros() as Micros);
            self.faults.push_back(TimedFault { node, delay, since, until });
        }
        self.faults.drain(..self.faults.len().saturating_sub(FAULTS_MAX));
    }

    pub fn heal(&mut self) {
        let now = self.now();
        self.faults.iter_mut().for_each(|fault| fault.until = fault.until.min(now));
    }

    /// Applies the timed faults to a frame that other faults have given this fate, and records the result.
    pub fn pass(&mut self, link: [NodeId; 2], frame: &Frame, fate: Fate) -> Fate {
        let now = self.now();
        let delay = match fate {
            Fate::Delivered => Some(0),
            Fate::Late(delay) => Some(delay.as_micros() as Micros),
            Fate::Lost => None,
        };
        let mut active = self.faults.iter().filter(|fault| fault.until > now && link.contains(&fault.node));
        let delay = delay.and_then(|delay| active.try_fold(delay, |sum, fault| Some(sum + fault.delay?)));
        self.packets.extend(Packet::of(now, link, delay, frame));
        while self.packets.len() > PACKETS_MAX
            || self.packets.front().is_some_and(|packet| packet.at + WINDOW < now)
        {
            self.packets.pop_front();
        }
        match delay {
            Some(0) => Fate::Delivered,
            Some(delay) => Fate::Late(Duration::from_micros(delay)),
            None => Fate::Lost,
        }
    }

    pub fn faults(&self) -> Vec<TimedFault> {
        self.faults.iter().filter(|fault| fault.until + WINDOW > self.now()).cloned().collect()
    }

    /// The messages among these members.
    pub fn packets(&self, members: &[NodeId], with_all_heartbeats: bool) -> Vec<Packet> {
        let now = self.now();
        let age_max = |packet: &Packet| {
            if packet.is_heartbeat() && !with_all_heartbeats { LIVE_HEARTBEATS } else { WINDOW }
        };
        let recent = self.packets.iter().filter(|packet| packet.at + age_max(packet) >= now);
        recent
            .filter(|packet| members.contains(&packet.from) && members.contains(&packet.to))
            .cloned()
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_affects_one_members_links_until_it_ends_or_is_replaced() {
        let [a, b, c] = [1, 2, 3].map(|number| NodeId::from_bytes([number; 10]));
        let (mut capture, second) = (Capture::default(), Duration::from_secs(1));
        let fates = |capture: &mut Capture| {
            [[a, b], [b, a], [b, c]].map(|link| capture.pass(link, &Frame::default(), Fate::Delivered))
        };
        capture.set_fault(a, None, 30 * second);
        assert_eq!(fates(&mut capture), [Fate::Lost, Fate::Lost, Fate::Delivered]);
        capture.set_fault(a, Some(second), 30 * second);
        capture.set_fault(c, None, 50 * second);
        assert_eq!(fates(&mut capture), [Fate::Late(second), Fate::Late(second), Fate::Lost]);
        capture.started -= 40 * second;
        assert_eq!(fates(&mut capture), [Fate::Delivered, Fate::Delivered, Fate::Lost]);
        capture.heal();
        assert_eq!(fates(&mut capture), [Fate::Delivered; 3]);
    }
}
