//! A peer of an unknown version. It sends newer, unknown and malformed messages, and never replies. No member may crash
//! or stall because of it.

use super::{Due, World};
use base::ids::{NodeId, RoomName};
use base::time::Duration;
use bytes::Bytes;
use node::Outgoing;
use node::wire::PEER_VERSION;
use node::wire::session::{Claim, Class, Frame, Kind, Profile};
use simulation::Scenario;
use simulation::checker::Violation;
use trace::Process;

impl World {
    pub(super) fn foreign_joins(&mut self) {
        // It must not keep a room that would otherwise be freed.
        if self.foreign.is_some() || !self.is_kept() {
            return;
        }
        let node = NodeId::random(&mut self.engine.rng);
        self.meet(node, &Profile::new(self.transcript.next_name(), Kind::Tab));
        self.note(node, "foreign", || {
            "connects with an unknown version, and sends unreadable messages".to_owned()
        });
        self.trace_process(node, Process::Unknown);
        self.relays.start_client(node, None, self.engine.now);
        self.foreign = Some(node);
        self.engine.plan(self.engine.now, Due::Foreign);
    }

    pub(super) fn foreign_speaks(&mut self) -> Result<(), Violation> {
        let Some(foreign) = self.foreign else { return Ok(()) };
        let cluster = self.relays.brokers().find_map(|broker| broker.cluster_of(&RoomName::default()));
        if let Some(cluster) =
            cluster.filter(|_| self.network.connection_of(foreign).is_none() && self.is_kept())
        {
            let profile =
                Profile { reserves: true, ..Profile::new(self.transcript.name(foreign), Kind::Tab) };
            let _tries_again_next_time = self.admit(foreign, Claim::Member(cluster), profile);
        }
        let next = self.engine.now
            + self.engine.rng.between(Duration::from_millis(50), Duration::from_millis(1_500));
        self.engine.plan(next, Due::Foreign);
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
        let start = match self.engine.rng.below(3) {
            0 => vec![PEER_VERSION + 1, self.engine.rng.below(8) as u8],
            1 => vec![PEER_VERSION, 5 + self.engine.rng.below(100) as u8],
            _ => vec![PEER_VERSION, 0, 120],
        };
        let rest = self.engine.rng.below(20);
        start.into_iter().chain((0..rest).map(|_| self.engine.rng.next_u64() as u8)).collect()
    }
}
