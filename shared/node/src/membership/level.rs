//! When the cluster goes on to the next level: once every member speaks it, and has for a while. Where nothing is stored yet,
//! at once.

use crate::context::Env;
use crate::program::{Level, Program};
use base::ids::NodeId;
use base::time::Time;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct Ripening {
    /// The versions that this leader has seen, including those of members now offline.
    seen: BTreeMap<NodeId, Program>,
    /// Since when all members have supported the next level.
    since: Option<Time>,
}

impl Ripening {
    /// Returns the next level once all members have supported it for a while; without delay if nothing is stored yet.
    pub fn look(&mut self, env: &Env) -> Option<Level> {
        let state = env.machine.state();
        let online = env.peers.iter().chain([(&env.me, &env.profile)]);
        self.seen.extend(online.map(|(node, profile)| (*node, profile.program.clone())));
        let mut members = env.membership.members();
        members.extend(env.settled.members());
        self.seen.retain(|node, _| members.contains(node));
        let next = state.programs.level().next();
        let speaks = |node: &NodeId| {
            self.seen
                .get(node)
                .or_else(|| state.programs.get(*node))
                .is_some_and(|program| program.speaks(next))
        };
        if !members.iter().all(speaks) {
            self.since = None;
            return None;
        }
        let since = *self.since.get_or_insert(env.now);
        (state.is_unused() || env.now.since(since) >= env.config.autopilot.raise_after).then_some(next)
    }
}
