//! A member restarts without acknowledged log entries, as after restoring an old disk image. Raft survives that only if
//! a majority of the voters has those entries without it, so the fault is injected only then.

use super::World;
use base::ids::NodeId;
use base::time::Duration;
use raft::{Entry, Index, Payload, Position, Stored};
use trace::Process;

impl World {
    pub(super) fn log_gets_old(&mut self, node: NodeId, down: Duration) {
        let is_up = |member: &&_| simulation::member::Member::is_up(member);
        let may_lose =
            |member: &&simulation::member::Member| member.profile.durable && !member.disk.has_stores();
        if self.engine.members.get(&node).filter(is_up).filter(may_lose).is_none() {
            return;
        }
        self.crash(node, down);
        let Some(log) = self.engine.members.get(&node).map(|member| member.disk.log()) else { return };
        let (first, last) = (oldest(log), end_of(log));
        if first >= last.index || !self.is_held_by_others(node, last) {
            return;
        }
        let kept = Index::new(first.get() + self.engine.rng.below(last.index.get() - first.get()));
        self.note(node, "old disk", || {
            format!("gets an old copy of its disk, without the entries after {kept}")
        });
        self.engine.durability.forgives_entries(node);
        if let Some(member) = self.engine.members.get_mut(&node) {
            member.disk.edit(|log| log.raft.entries.retain(|entry| entry.index <= kept));
        }
        self.trace_process(node, Process::Crashed);
    }

    /// Whether other members with `last` on disk are a majority of both halves of every possible configuration.
    fn is_held_by_others(&self, node: NodeId, last: Position) -> bool {
        let holds = |voter: &&NodeId| {
            let member = self.engine.members.get(*voter).filter(|_| **voter != node);
            member.is_some_and(|member| holds(member.disk.log(), last))
        };
        let running = self.engine.members.values().filter_map(|member| member.process.as_ref());
        let memberships = running.map(|process| process.node.inspect().raft.membership);
        // A new member knows no voters yet.
        let mut memberships = memberships.filter(|membership| !membership.voters.is_empty()).peekable();
        memberships.peek().is_some()
            && memberships.all(|membership| {
                [&membership.voters, &membership.outgoing]
                    .iter()
                    .all(|half| half.is_empty() || half.iter().filter(holds).count() * 2 > half.len())
            })
    }
}

fn holds(log: &Stored, position: Position) -> bool {
    let covered = log.snapshot.as_ref().is_some_and(|snapshot| snapshot.meta.last.index >= position.index);
    covered || log.entries.iter().any(|entry| entry.position() == position)
}

/// The snapshot and the latest configuration must survive. With an older configuration, the member could elect itself
/// in a term that already has a leader.
fn oldest(log: &Stored) -> Index {
    let snapshot = log.snapshot.as_ref().map_or(Index::new(1), |snapshot| snapshot.meta.last.index);
    let has_members = |entry: &&Entry| matches!(entry.payload, Payload::Membership(_));
    log.entries.iter().rfind(has_members).map_or(snapshot, |entry| entry.index.max(snapshot))
}

fn end_of(log: &Stored) -> Position {
    let snapshot = log.snapshot.as_ref().map(|snapshot| snapshot.meta.last);
    log.entries.last().map(|entry| entry.position()).or(snapshot).unwrap_or_default()
}
