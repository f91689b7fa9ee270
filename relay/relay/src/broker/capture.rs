//! What a relay with `--chaos` keeps for the lab: the last minute of Raft's messages in one room, and faults that end by themselves.

use super::faults::Fate;
use base::ids::NodeId;
use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};
use trace::Micros;
use trace::room::{Packet, RoomMember, TimedFault, WINDOW};

/// For heartbeats, that is a minute of a room with 50 members.
const PACKETS_MAX: usize = 100_000;
const FAULTS_MAX: usize = 256;

/// The live view is polled by a whole class. It needs only the latest messages, and enough heartbeats to tell who leads.
const LIVE_PACKETS: usize = 2_000;
const LIVE_HEARTBEATS: Micros = 1_000_000;

#[derive(Debug)]
pub struct Capture {
    started: Instant,
    heartbeats: VecDeque<Packet>,
    others: VecDeque<Packet>,
    faults: VecDeque<TimedFault>,
    /// The members that have been shown, and when they were last in the cluster.
    members: BTreeMap<NodeId, (String, Micros)>,
}

impl Default for Capture {
    fn default() -> Capture {
        let (heartbeats, others, faults, members) = Default::default();
        Capture { started: Instant::now(), heartbeats, others, faults, members }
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
    pub fn pass(&mut self, link: [NodeId; 2], packet: Option<Packet>, fate: Fate) -> Fate {
        let now = self.now();
        let delay = match fate {
            Fate::Delivered => Some(0),
            Fate::Late(delay) => Some(delay.as_micros() as Micros),
            Fate::Lost => None,
        };
        let mut active = self.faults.iter().filter(|fault| fault.until > now && link.contains(&fault.node));
        let delay = delay.and_then(|delay| active.try_fold(delay, |sum, fault| Some(sum + fault.delay?)));
        if let Some(mut packet) = packet {
            (packet.at, packet.delay) = (now, delay);
            let packets = if packet.is_heartbeat() { &mut self.heartbeats } else { &mut self.others };
            packets.push_back(packet);
            while packets.len() > PACKETS_MAX
                || packets.front().is_some_and(|packet| packet.at + WINDOW < now)
            {
                packets.pop_front();
            }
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

    /// Notes the present members, and returns those that have left within the window: a replay still needs them.
    pub fn departed(&mut self, present: &[RoomMember]) -> Vec<RoomMember> {
        let now = self.now();
        self.members
            .retain(|node, (_, seen)| *seen + WINDOW > now && present.iter().all(|it| it.node != *node));
        let departed = self.members.iter().map(|(node, (name, _))| RoomMember {
            node: *node,
            name: name.clone(),
            votes: false,
        });
        let departed = departed.collect();
        self.members.extend(present.iter().map(|member| (member.node, (member.name.clone(), now))));
        departed
    }

    /// The messages among these members, in order.
    pub fn packets(&self, members: &[NodeId], is_replay: bool) -> Vec<Packet> {
        let (now, most) = (self.now(), if is_replay { PACKETS_MAX } else { LIVE_PACKETS });
        let heartbeats = (&self.heartbeats, if is_replay { WINDOW } else { LIVE_HEARTBEATS });
        let mut found = Vec::new();
        for (packets, age_max) in [(&self.others, WINDOW), heartbeats] {
            let recent = packets.range(
                packets.partition_point(|it| it.at + age_max < now).max(packets.len().saturating_sub(most))..,
            );
            found.extend(recent.filter(|it| members.contains(&it.from) && members.contains(&it.to)).cloned());
        }
        found.sort_by_key(|packet| packet.at);
        found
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
            [[a, b], [b, a], [b, c]].map(|link| capture.pass(link, None, Fate::Delivered))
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
