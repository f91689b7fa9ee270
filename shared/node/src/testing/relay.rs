//! A mock relay: assigns the room, forwards frames and reports presence.

use super::{Cluster, Coming, HOP, RECONNECT};
use crate::wire::session::{Peer, Presence, Welcome};
use crate::{Input, Outgoing, RelayNotice};
use base::ids::{ClusterId, NodeId};
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct Relay {
    pub cluster: Option<ClusterId>,
    pub founder: Option<NodeId>,
    pub connected: BTreeSet<NodeId>,
    /// The cluster keeps the room, and may store something.
    pub is_reserved: bool,
    pub is_withheld: bool,
    /// Other clusters, which have stored nothing.
    pub unused: BTreeSet<ClusterId>,
    pub blocked: BTreeSet<NodeId>,
}

impl Cluster {
    /// Admits a node, as the founder if the room has no cluster yet.
    pub(super) fn hello(&mut self, id: NodeId, run: u32) {
        if self.relay.blocked.contains(&id) {
            return;
        }
        let claimed = self.members[&id].disk.cluster;
        if self.relay.founder.is_some() {
            self.later(RECONNECT, id, Coming::Hello { run });
            return;
        }
        let founder = self.relay.cluster.is_none() && claimed.is_none();
        if founder {
            self.relay.founder = Some(id);
        }
        let rng = &mut self.rng;
        let cluster =
            *(self.relay.cluster).get_or_insert_with(|| claimed.unwrap_or_else(|| ClusterId::random(rng)));
        let unused = claimed.filter(|claimed| self.relay.unused.contains(claimed));
        assert!(
            claimed.is_none_or(|claimed| claimed == cluster) || unused.is_some(),
            "a node of another cluster"
        );
        let by = self.relay.connected.first().copied();
        let peer = |node: &NodeId| Peer { node: *node, profile: self.members[node].profile.clone() };
        let present = self.relay.connected.iter().map(peer).collect();
        let me = peer(&id);
        self.relay.connected.insert(id);
        self.tell_others(id, Presence::Joined(me));
        let reserved = self.relay.is_reserved;
        let cluster_then = unused.unwrap_or(cluster);
        self.handle(
            id,
            Input::Connected(Welcome {
                node: id,
                cluster: cluster_then,
                founder,
                reserved,
                follows: None,
                present,
            }),
        );
        if let (Some(_), Some(by)) = (unused, by) {
            self.later(
                HOP,
                id,
                Coming::Input { run: Some(run), input: Box::new(Input::Succeeded { cluster, by }) },
            );
        }
    }

    pub(super) fn drop_connection(&mut self, id: NodeId) {
        if self.relay.founder == Some(id) {
            (self.relay.founder, self.relay.cluster) = (None, None);
        }
        if self.relay.connected.remove(&id) {
            self.tell_others(id, Presence::Left(id));
        }
    }

    fn tell_others(&mut self, id: NodeId, presence: Presence) {
        let others: Vec<NodeId> =
            self.relay.connected.iter().filter(|other| **other != id).copied().collect();
        for other in others {
            let input = Box::new(Input::Presence(presence.clone()));
            self.later(HOP, other, Coming::Input { run: None, input });
        }
    }

    pub(super) fn notice(&mut self, id: NodeId, notice: RelayNotice) {
        match notice {
            RelayNotice::Founded if self.relay.founder == Some(id) => {
                self.relay.founder = None;
                let run = Some(self.members[&id].run);
                self.later(HOP, id, Coming::Input { run, input: Box::new(Input::Founded) });
            }
            RelayNotice::Founded => {}
            RelayNotice::Block(blocked) => {
                let cut = self.relay.connected.intersection(&blocked).copied().collect::<Vec<_>>();
                self.relay.blocked = blocked;
                cut.into_iter().for_each(|node| self.disconnect(node));
            }
            RelayNotice::Reserve if self.relay.is_withheld => {}
            RelayNotice::Reserve => {
                self.relay.is_reserved = true;
                for node in self.relay.connected.clone() {
                    self.later(HOP, node, Coming::Input { run: None, input: Box::new(Input::Reserved) });
                }
            }
            RelayNotice::Succeed { former, cluster, voters, last } => {
                let is_here = |voter: &&NodeId| self.relay.connected.contains(voter);
                let has_disk = |node: &NodeId| self.members[node].profile.durable;
                let is_best = self.relay.connected.iter().all(|node| self.status(*node).last <= last);
                if self.relay.cluster != Some(former)
                    || voters.iter().filter(is_here).count() > voters.len() / 2
                    || voters.iter().any(has_disk)
                    || !is_best
                {
                    return;
                }
                self.relay.cluster = Some(cluster);
                for node in self.relay.connected.clone() {
                    let input = Box::new(Input::Succeeded { cluster, by: id });
                    self.later(HOP, node, Coming::Input { run: None, input });
                }
            }
            RelayNotice::Profile(profile) => {
                if self.relay.connected.contains(&id) {
                    self.tell_others(id, Presence::Changed(Peer { node: id, profile }));
                }
            }
        }
    }

    pub(super) fn send(&mut self, from: NodeId, outgoing: Vec<Outgoing>) {
        for Outgoing { to, class: _, frame } in outgoing {
            if self.relay.connected.contains(&from) && (self.link)(from, to) {
                let input = Box::new(Input::frame(from, frame));
                self.later(HOP, to, Coming::Input { run: None, input });
            }
        }
    }
}
