//! Drives the real broker as the test cluster's relay.

use super::{Cluster, Coming, HOP, RECONNECT};
use crate::program::Program;
use crate::wire::session::{Attempt, Claim, Class, ClientFrame, Profile, Refusal, RelayFrame};
use crate::{Input, Outgoing, RelayNotice};
use base::ids::{ClusterId, NodeId, RelayId, RoomName};
use base::time::Time;
use broker::{Admitted, Broker, Config, ConnectionId, Link, Offered, Records, TICK};
use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, Sender, channel};

pub(super) struct Relay {
    broker: Broker,
    ticked_at: Time,
    pub connections: BTreeMap<NodeId, ConnectionId>,
    /// The frames for all members, in order.
    outbox: (Sender<Addressed>, Receiver<Addressed>),
    /// Requests to reserve the room are lost.
    pub is_withheld: bool,
    /// The room that nodes connect to.
    pub room: RoomName,
    /// All nodes seem to run the newest program, so that the relay admits them.
    pub is_deceived: bool,
}

#[derive(Debug)]
struct Socket(NodeId, Sender<Addressed>);

type Addressed = (NodeId, RelayFrame);

impl Link<RelayFrame> for Socket {
    fn offer(&self, _: Class, frame: RelayFrame) -> Offered {
        self.1.send((self.0, frame)).expect("the relay outlives its sockets");
        Offered::Queued
    }

    fn cut(&self, reason: Refusal) {
        self.offer(Class::Control, RelayFrame::Refused(reason));
    }
}

impl Relay {
    pub fn new(now: Time) -> Relay {
        let broker = Broker::new(Config::new(RelayId::from_bytes([1; 10])), Records::default(), now);
        Relay {
            broker,
            ticked_at: now,
            connections: BTreeMap::new(),
            outbox: channel(),
            is_withheld: false,
            room: RoomName::default(),
            is_deceived: false,
        }
    }

    fn perceive(&self, profile: Profile) -> Profile {
        if self.is_deceived { Profile { program: Program::this(), ..profile } } else { profile }
    }
}

impl Cluster {
    pub fn forwarded_bytes(&self) -> u64 {
        self.relay.broker.traffic().forwarded_bytes
    }

    pub(super) fn hello(&mut self, id: NodeId, run: u32) {
        let member = &self.members[&id];
        let node = member.node.as_ref().expect("a running node");
        let fresh = || Claim::Fresh { proposed: ClusterId::random(&mut self.rng) };
        let claim = member.disk.cluster.map_or_else(fresh, Claim::Member);
        let attempt = Attempt { run: Time::from_micros(run.into()), number: self.sequence as u32 };
        let admitted = Admitted {
            node: id,
            claim,
            profile: self.relay.perceive(node.introduction().clone()),
            attempt,
            evidence: None,
            invitation: None,
        };
        let admit = |cluster: &mut Cluster| {
            let socket = Socket(id, cluster.relay.outbox.0.clone());
            let admission = cluster.relay.broker.admit(&cluster.relay.room, admitted.clone(), socket);
            cluster.relay.connections.extend(admission.iter().map(|connection| (id, *connection)));
            cluster.flush_relay();
            admission
        };
        // The first attempt may only make the relay record the room's new owner.
        if let Err(Refusal::Founding) = admit(self).or_else(|_| admit(self)) {
            self.later(RECONNECT, id, Coming::Hello { run });
        }
    }

    pub(super) fn tick_relay(&mut self) {
        if self.now.since(self.relay.ticked_at) >= TICK {
            self.relay.ticked_at = self.now;
            self.relay.broker.tick(self.now);
            self.flush_relay();
        }
    }

    /// Saves the broker's records at once, and sends its frames.
    fn flush_relay(&mut self) {
        while let Some(records) = self.relay.broker.unsaved() {
            self.relay.broker.saved(records);
        }
        for (to, frame) in self.relay.outbox.1.try_iter().collect::<Vec<_>>() {
            if let Some(&connection) = self.relay.connections.get(&to) {
                self.later(HOP, to, Coming::Frame { connection, frame: Box::new(frame) });
            }
        }
    }

    pub(super) fn receive(&mut self, id: NodeId, frame: RelayFrame) {
        if let RelayFrame::Refused(refusal) = frame {
            self.disconnect(id);
            if refusal == Refusal::Founding {
                self.connect(id);
            }
        } else if let Some(input) = Input::from_relay(frame) {
            self.handle(id, input);
        }
    }

    pub(super) fn drop_connection(&mut self, id: NodeId) {
        if let Some(connection) = self.relay.connections.remove(&id) {
            self.relay.broker.leave(connection);
            self.flush_relay();
        }
    }

    pub(super) fn notice(&mut self, id: NodeId, notice: RelayNotice) {
        match notice {
            RelayNotice::Reserve if self.relay.is_withheld => {}
            RelayNotice::Profile(profile) => {
                self.send_to_relay(id, ClientFrame::Profile(self.relay.perceive(profile)))
            }
            notice => self.send_to_relay(id, notice.into()),
        }
    }

    pub(super) fn send(&mut self, from: NodeId, outgoing: Vec<Outgoing>) {
        for Outgoing { to, class, frame } in outgoing {
            if (self.link)(from, to) {
                self.send_to_relay(from, ClientFrame::Send { to, class, frame });
            }
        }
    }

    fn send_to_relay(&mut self, id: NodeId, frame: ClientFrame) {
        if let Some(&connection) = self.relay.connections.get(&id) {
            self.relay.broker.handle(connection, frame).expect("no Hello is sent");
            self.flush_relay();
        }
    }
}
