//! Members that a manager has removed and keeps out: the relay closes their connections, and accepts no new ones.

use crate::context::Env;
use crate::contract::{Ready, RelayNotice};
use base::ids::NodeId;
use std::collections::BTreeSet;

/// The block list that this leader last sent to the relay, which disconnects and rejects the nodes on it.
#[derive(Debug, Default)]
pub(crate) struct Blocking(Option<BTreeSet<NodeId>>);

impl Blocking {
    /// Sends the list again, in case the relay was restarted.
    pub fn tell_again(&mut self) {
        self.0 = None;
    }

    pub fn look(&mut self, env: &Env, ready: &mut Ready) {
        if env.leader != Some(env.me) {
            self.0 = None;
            return;
        }
        // A voter is blocked only once its demotion is committed, which may need its vote.
        let is_needed = |node: &NodeId| env.membership.is_voter(*node) || env.settled.is_voter(*node);
        let blocked = || {
            let blocked = env.machine.state().policies.blocked().map(|(node, _)| node);
            blocked.filter(|node| !is_needed(node) && *node != env.me)
        };
        if self.0.as_ref().is_none_or(|told| !told.iter().copied().eq(blocked())) {
            let blocked: BTreeSet<NodeId> = blocked().collect();
            ready.to_relay.push(RelayNotice::Block(blocked.clone()));
            self.0 = Some(blocked);
        }
    }
}
