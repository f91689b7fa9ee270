//! The lab's relay: the production broker, which admits members and reports who is connected. It never fails.

use base::ids::{ClusterId, NodeId, RelayId, RoomName};
use base::rng::Rng;
use base::time::Time;
use broker::{Admitted, Broker, Config, ConnectionId, Link, Offered, Records};
use node::wire::session::{Attempt, Claim, Class, ClientFrame, Profile, Refusal, RelayFrame};
use node::{Input, RelayNotice};
use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, Sender, channel};

type Delivery = (NodeId, RelayFrame);

pub struct Relay {
    broker: Broker,
    pub cluster: ClusterId,
    connections: BTreeMap<NodeId, ConnectionId>,
    outbox: (Sender<Delivery>, Receiver<Delivery>),
}

#[derive(Debug)]
struct MemberLink(NodeId, Sender<Delivery>);

impl Link<RelayFrame> for MemberLink {
    fn offer(&self, _: Class, frame: RelayFrame) -> Offered {
        self.1.send((self.0, frame)).expect("the relay outlives its links");
        Offered::Queued
    }

    /// No member of a scene is refused or blocked.
    fn cut(&self, _: Refusal) {}
}

impl Relay {
    pub fn new(rng: &mut Rng, now: Time) -> Relay {
        let config = Config::new(RelayId::random(rng));
        let (broker, cluster) = (Broker::new(config, Records::default(), now), ClusterId::random(rng));
        Relay { broker, cluster, connections: BTreeMap::new(), outbox: channel() }
    }

    pub fn connect(&mut self, node: NodeId, profile: Profile, now: Time) -> Result<(), Refusal> {
        let (claim, attempt) = (Claim::Member(self.cluster), Attempt::of_run(now));
        let admitted = Admitted { node, claim, profile, attempt, evidence: None, invitation: None };
        let connection = match self.admit(admitted.clone()) {
            // The first member is admitted once the broker has recorded whose room this is.
            Err(Refusal::Founding) => self.admit(admitted)?,
            admitted => admitted?,
        };
        self.connections.insert(node, connection);
        Ok(())
    }

    fn admit(&mut self, admitted: Admitted) -> Result<ConnectionId, Refusal> {
        self.save();
        let link = MemberLink(admitted.node, self.outbox.0.clone());
        self.broker.admit(&RoomName::default(), admitted, link)
    }

    fn save(&mut self) {
        while let Some(records) = self.broker.unsaved() {
            self.broker.saved(records);
        }
    }

    pub fn disconnect(&mut self, node: NodeId) {
        self.connections.remove(&node).into_iter().for_each(|connection| self.broker.leave(connection));
    }

    pub fn notice(&mut self, node: NodeId, notice: RelayNotice) {
        let frame = match notice {
            RelayNotice::Founded => ClientFrame::Founded,
            RelayNotice::Reserve => ClientFrame::Reserve,
            RelayNotice::Block(nodes) => ClientFrame::Block(nodes),
            RelayNotice::Profile(profile) => ClientFrame::Profile(profile),
            // Only members without a disk offer that.
            RelayNotice::Succeed { .. } => return,
        };
        if let Some(connection) = self.connections.get(&node) {
            self.broker.handle(*connection, frame).expect("no Hello is sent");
        }
    }

    /// The next notification for a member.
    pub fn next(&mut self) -> Option<(NodeId, Input)> {
        self.save();
        self.outbox.1.try_iter().find_map(|(node, frame)| match frame {
            RelayFrame::Welcome(welcome) => Some((node, Input::Connected(welcome))),
            RelayFrame::Founded => Some((node, Input::Founded)),
            RelayFrame::Reserved => Some((node, Input::Reserved)),
            RelayFrame::Presence(presence) => Some((node, Input::Presence(presence))),
            _ => None,
        })
    }
}
