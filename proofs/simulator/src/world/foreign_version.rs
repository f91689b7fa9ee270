//! A peer of an unknown version. It sends newer, unknown and malformed messages, and never replies. No member may crash
//! or stall because of it.

use super::{Due, World};
use crate::checker::Violation;
use base::ids::NodeId;
use base::time::Duration;
use bytes::Bytes;
use node::Outgoing;
use node::wire::PEER_VERSION;
use node::wire::session::{Class, Frame, Kind, Peer, Presence, Profile};

impl World {
    pub(super) fn foreign_joins(&mut self) {
        if self.foreign.is_some() {
            return;
        }
        let node = NodeId::random(&mut self.rng);
        let name = self.transcript.next_name();
        let profile = Profile::new(name, Kind::Tab);
        self.transcript.meet(node, &profile);
        self.network.connect(node);
        let peer = Peer { node, profile };
        self.tell(node, &Presence::Joined(peer.clone()));
        self.foreign = Some(peer);
        self.agenda.plan(self.now, Due::Foreign);
    }

    pub(super) fn foreign_speaks(&mut self) -> Result<(), Violation> {
        let Some(foreign) = self.foreign.as_ref().map(|peer| peer.node) else { return Ok(()) };
        let next = self.now + self.rng.between(Duration::from_millis(50), Duration::from_millis(1_500));
        self.agenda.plan(next, Due::Foreign);
        let others = self.network.connected().into_iter().filter(|node| *node != foreign);
        let outgoing = others.collect::<Vec<_>>().into_iter().map(|to| {
            let frame = Frame { head: self.strange_head(), bulk: Bytes::new() };
            Outgoing { to, class: Class::Control, frame }
        });
        let outgoing = outgoing.collect();
        self.send(foreign, outgoing)
    }

    fn strange_head(&mut self) -> Bytes {
        // The version byte is followed by the message kind. Known kinds are 0 (Raft) to 4.
        let start = match self.rng.below(3) {
            0 => vec![PEER_VERSION + 1, self.rng.below(8) as u8],
            1 => vec![PEER_VERSION, 5 + self.rng.below(100) as u8],
            _ => vec![PEER_VERSION, 0, 120],
        };
        let rest = self.rng.below(20);
        start.into_iter().chain((0..rest).map(|_| self.rng.next_u64() as u8)).collect()
    }
}
