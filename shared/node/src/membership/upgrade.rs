//! Decides when the leader raises the cluster's level.
//!
//! A level needs a majority of the voters, or the cluster would stop, and all connected servers, which an operator is upgrading one by
//! one. Tabs and offline members are not waited for: the relay refuses them, so a tab reloads and a server is told to upgrade.

use super::autopilot::majority;
use crate::context::Env;
use crate::program::Level;
use base::ids::{Kind, NodeId};
use base::time::Time;
use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub(crate) struct LevelUpgrade {
    /// Since when enough members have supported the next level.
    since: Option<Time>,
}

impl LevelUpgrade {
    /// Returns the level to propose now, if there is one.
    pub fn update(&mut self, env: &Env) -> Option<Level> {
        let current = env.machine.state().programs.level();
        let is_unused = env.machine.state().is_unused();
        let next = if is_unused && current < Level::TEXTS && is_supported(env, Level::TEXTS) {
            Level::TEXTS
        } else {
            current.next().max(Level::FLOOR)
        };

        // The conversion of a large room takes many steps, which all come before the next level.
        let is_converting = current >= Level::FLOOR && !env.machine.is_converted();
        if is_converting || !is_supported(env, next) {
            self.since = None;
            return None;
        }

        // A server that has only lost its connection gets time to return, unless clients are waiting or nothing is stored yet.
        let is_urgent = current < Level::TEXTS || is_unused;
        let since = *self.since.get_or_insert(env.now);
        (is_urgent || env.now.since(since) >= env.config.autopilot.raise_after).then_some(next)
    }
}

fn is_supported(env: &Env, level: Level) -> bool {
    let speaks = |node: &&NodeId| env.program_of(**node).is_some_and(|program| program.speaks(level));
    let has_majority = |voters: &BTreeSet<NodeId>| {
        voters.is_empty() || voters.iter().filter(speaks).count() >= majority(voters.len())
    };
    let configurations = [&env.membership, &env.settled];
    env.profile.program.speaks(level)
        && configurations
            .iter()
            .all(|members| has_majority(&members.voters) && has_majority(&members.outgoing))
        && outdated_servers(env, level).next().is_none()
}

/// The connected servers of the cluster that do not support `level`.
pub(crate) fn outdated_servers(env: &Env, level: Level) -> impl Iterator<Item = NodeId> {
    let servers =
        env.peers.iter().filter(|(node, peer)| peer.kind == Kind::Server && env.membership.contains(**node));
    servers.filter(move |(_, peer)| !peer.program.speaks(level)).map(|(node, _)| *node)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::program::Program;
    use crate::state_machine::{Command, Retention, StateMachine};
    use crate::testing::desk::{Desk, node};
    use base::ids::DocumentId;

    const NEXT: Level = Level::NEWEST.next();

    /// A leader of three voters, of which only the leader supports [`NEXT`].
    fn leader() -> Desk {
        let mut desk = Desk::leader_of(2);
        desk.env.profile.program.to = NEXT;
        let id = DocumentId::from_bytes([1; 10]);
        desk.apply(Command::AddDocument {
            id,
            name: "a".into(),
            blocks: Vec::new(),
            retention: Retention::Keep,
        });
        desk
    }

    fn connect(desk: &mut Desk, number: u8, kind: Kind, to: Level) {
        let profile = desk.env.peers.get_mut(&node(number)).expect("a peer");
        profile.kind = kind;
        profile.program = Program { to, ..Program::this() };
    }

    /// The proposals at once, and after the delay.
    fn proposals(desk: &mut Desk) -> [Option<Level>; 2] {
        let mut upgrade = LevelUpgrade::default();
        let at_once = upgrade.update(&desk.env);
        desk.pass(desk.env.config.autopilot.raise_after);
        [at_once, upgrade.update(&desk.env)]
    }

    #[test]
    fn a_level_waits_for_connected_servers_but_not_for_offline_ones() {
        let mut desk = leader();
        connect(&mut desk, 1, Kind::Server, NEXT);
        connect(&mut desk, 2, Kind::Server, Level::NEWEST);
        assert_eq!(proposals(&mut desk), [None, None]);

        desk.env.peers.remove(&node(2));
        assert_eq!(proposals(&mut desk), [None, Some(NEXT)]);
    }

    #[test]
    fn a_level_waits_for_tabs_only_if_the_majority_needs_them() {
        let mut desk = leader();
        connect(&mut desk, 1, Kind::Tab, Level::NEWEST);
        connect(&mut desk, 2, Kind::Tab, Level::NEWEST);
        assert_eq!(proposals(&mut desk), [None, None]);

        connect(&mut desk, 1, Kind::Tab, NEXT);
        assert_eq!(proposals(&mut desk), [None, Some(NEXT)]);
    }

    #[test]
    fn an_empty_cluster_serves_texts_at_once_and_after_one_step() {
        let mut desk = leader();
        desk.env.machine = StateMachine::default();
        desk.env.peers.remove(&node(2));
        assert_eq!(proposals(&mut desk), [Some(Level::TEXTS); 2]);
    }
}
