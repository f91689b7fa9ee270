//! The leader's bulletin on all members. It grows with their number, so most members get only its changes.
//!
//! Messages can be lost, so it is also repeated in full: to the voters each time, and to one learner in turn. The traffic of an idle
//! learner therefore does not depend on the size of its class.

use crate::context::Env;
use crate::contract::Ready;
use crate::wire::peer::{Gossip, MachineView, NodeStatus, PeerMessage, Redundancy};
use crate::wire::session::{Eligibility, Profile};
use base::ids::{Kind, NodeId};
use base::time::Time;

#[derive(Debug, Default, PartialEq)]
pub(super) struct Bulletin {
    /// Sorted by id.
    pub statuses: Vec<(NodeId, NodeStatus)>,
    pub machines: Vec<(NodeId, MachineView)>,
    pub redundancy: Redundancy,
}

#[derive(Debug, Default)]
pub(super) struct Publisher {
    sent: Bulletin,
    sent_at: Time,
    repeated_at: Time,
    repetitions: usize,
}

impl Bulletin {
    fn status_of(&self, node: NodeId) -> Option<&NodeStatus> {
        let index = self.statuses.binary_search_by_key(&node, |(node, _)| *node).ok()?;
        Some(&self.statuses[index].1)
    }
}

impl Publisher {
    /// Returns whether anything has changed or was repeated.
    pub fn publish(&mut self, env: &Env, bulletin: Bulletin, ready: &mut Ready) -> bool {
        let repeats = env.now.since(self.repeated_at) >= env.config.gossip_idle_interval;
        if repeats {
            self.repeated_at = env.now;
            self.repetitions += 1;
        } else if bulletin == self.sent {
            return false;
        }

        let mut changed = bulletin.statuses.clone();
        changed.retain(|(node, status)| self.sent.status_of(*node) != Some(status));
        for (position, (&peer, profile)) in env.peers.iter().enumerate() {
            let has_turn = env.membership.is_voter(peer) || position == self.repetitions % env.peers.len();
            if !(repeats && has_turn || shows_statuses(profile)) {
                continue;
            }
            let gets_all = repeats && has_turn || self.lacks_previous(env, peer);
            let mut send = |message| ready.control(peer, &PeerMessage::Gossip(message));

            let statuses = if gets_all { &bulletin.statuses } else { &changed };
            if !statuses.is_empty() {
                send(Gossip::Statuses(statuses.clone()));
            }
            if gets_all || bulletin.machines != self.sent.machines {
                send(Gossip::Machines(bulletin.machines.clone()));
            }
            let needs_redundancy =
                gets_all || answers_operators(profile) || bulletin.redundancy != self.sent.redundancy;
            if needs_redundancy {
                send(Gossip::Redundancy(bulletin.redundancy.clone()));
            }
        }
        self.sent = bulletin;
        self.sent_at = env.now;
        true
    }

    /// A member ignores bulletins until it knows its leader. Its first status of the term shows that it does.
    fn lacks_previous(&self, env: &Env, peer: NodeId) -> bool {
        let was_connected = env.present_since.get(&peer).is_some_and(|since| *since < self.sent_at);
        let knew_leader = self.sent.status_of(peer).is_some_and(|status| status.term == env.term.get());
        !(was_connected && knew_leader)
    }
}

/// An invited server without an HTTP port has nobody to show them to.
fn shows_statuses(profile: &Profile) -> bool {
    profile.kind == Kind::Tab || profile.http.is_some() || answers_operators(profile)
}

/// Such a member's judgement of safety must not lag until its turn.
fn answers_operators(profile: &Profile) -> bool {
    profile.kind == Kind::Server && (profile.observer || profile.eligibility > Eligibility::Never)
}
