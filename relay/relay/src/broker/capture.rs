//! What a relay with `--chaos` keeps for the lab: the last minute of Raft's messages in one room, and faults that end by themselves.

use super::faults::Fate;
use base::ids::NodeId;
use broker::timed_faults::TimedFaults;
use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};
use trace::Micros;
use trace::room::{Effect, Incident, Packet, RoomMember, WINDOW};

/// For heartbeats, that is a minute of a room with 50 members.
const PACKETS_MAX: usize = 100_000;

/// The live view is polled by a whole class. It needs only the latest messages, and enough heartbeats to tell who leads.
const LIVE_PACKETS: usize = 2_000;
const LIVE_HEARTBEATS: Micros = 1_500_000;

#[derive(Debug)]
pub struct Capture {
    started: Instant,
    heartbeats: VecDeque<Packet>,
    others: VecDeque<Packet>,
    faults: TimedFaults,
    /// When members were away or frozen by themselves.
    absences: TimedFaults,
    /// The members that have been shown, and when they were last in the cluster.
    members: BTreeMap<NodeId, (String, Micros)>,
}

impl Default for Capture {
    fn default() -> Capture {
        let (heartbeats, others, faults, absences, members) = Default::default();
        Capture { started: Instant::now(), heartbeats, others, faults, absences, members }
    }
}

impl Capture {
    pub fn now(&self) -> Micros {
        self.started.elapsed().as_micros() as Micros
    }

    /// Ends the member's fault, and starts another unless `lasts` is zero.
    pub fn set_fault(&mut self, node: NodeId, effect: Effect, lasts: Duration, by: String) {
        let since = self.now();
        let fault =
            Incident { node, effect, by: Some(by), since, until: since + lasts.as_micros() as Micros };
        self.faults.begin(fault);
    }

    /// Records that a member is away or frozen, or with `None`, that it is back.
    pub fn set_absence(&mut self, node: NodeId, effect: Option<Effect>) {
        let since = self.now();
        match effect.filter(|_| !self.keeps_away(node)) {
            Some(effect) => {
                self.absences.begin(Incident { node, effect, by: None, since, until: Micros::MAX })
            }
            None => self.absences.end(node, since),
        }
    }

    /// Whether a fault forbids the member to be connected.
    pub fn keeps_away(&self, node: NodeId) -> bool {
        self.faults.has(node, Effect::Away, self.now())
    }

    pub fn heal(&mut self) {
        let now = self.now();
        self.faults.end_all(now);
    }

    /// Applies the timed faults to a frame that other faults have given this fate, and records the result.
    pub fn pass(&mut self, link: [NodeId; 2], packet: Option<Packet>, fate: Fate) -> Fate {
        let now = self.now();
        let delay = match fate {
            Fate::Delivered => Some(0),
            Fate::Late(delay) => Some(delay.as_micros() as Micros),
            Fate::Lost => None,
        };

        // A process that was really frozen would not have sent it, so it is not recorded either.
        if self.faults.has(link[0], Effect::Frozen, now) {
            return Fate::Lost;
        }

        let delay = delay.and_then(|delay| Some(delay + self.faults.delay(link[0], link[1], now)?));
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

    /// Those that are active, or have ended within the window.
    pub fn incidents(&self) -> Vec<Incident> {
        let start = self.now().saturating_sub(WINDOW);
        let recent = self.faults.after(start).chain(self.absences.after(start));
        recent.map(|it| Incident { since: it.since.max(start), ..it.clone() }).collect()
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
    fn only_an_injected_absence_keeps_a_member_away() {
        let [a, b] = [1, 2].map(|number| NodeId::from_bytes([number; 10]));
        let mut capture = Capture::default();
        capture.set_fault(a, Effect::Away, Duration::from_secs(30), "Di".into());
        capture.set_absence(a, Some(Effect::Away));
        capture.set_absence(b, Some(Effect::Away));
        let causes =
            |capture: &Capture| Vec::from_iter(capture.incidents().into_iter().map(|it| (it.node, it.by)));
        assert_eq!(causes(&capture), [(a, Some("Di".into())), (b, None)]);
        assert!(capture.keeps_away(a) && !capture.keeps_away(b));
        capture.started -= Duration::from_secs(100);
        assert_eq!(causes(&capture), [(b, None)]);
        assert!(!capture.keeps_away(a));
    }
}
