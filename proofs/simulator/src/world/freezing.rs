//! Suspends and resumes processes, as browsers do with tabs.

use super::{Due, Sleep, World};
use base::ids::NodeId;
use base::limits;
use base::time::Duration;
use node::Input;
use simulation::Scenario;
use simulation::checker::Violation;
use trace::Process;

impl World {
    /// A second freeze may make a sleep longer, never shorter.
    pub(super) fn freeze(&mut self, node: NodeId, time: Duration, stops_clock: bool) {
        if !self.engine.members.get(&node).is_some_and(|member| member.is_up()) {
            return;
        }
        let until = self.engine.now + time;
        let since = self.engine.now;
        let sleep = self.sleepers.entry(node).or_insert(Sleep { stops_clock, since, until });
        self.engine.frozen.entry(node).or_default();
        sleep.until = sleep.until.max(until);
        self.engine.plan(until, Due::Thaw { node });
        self.note(node, "freeze", || "freezes".to_owned());
        self.amend(node, |state| state.process = Process::Frozen);
    }

    pub(super) fn thaw(&mut self, node: NodeId) -> Result<(), Violation> {
        if self.sleepers.get(&node).is_none_or(|sleep| sleep.until > self.engine.now) {
            return Ok(());
        }
        let Some(sleep) = self.sleepers.remove(&node) else { return Ok(()) };
        let deferred = self.engine.frozen.remove(&node).unwrap_or_default();
        self.note(node, "thaw", || "resumes".to_owned());
        self.amend(node, |state| state.process = Process::Running);
        let slept = self.engine.now.since(sleep.since);
        let process = self.engine.members.get_mut(&node).and_then(|member| member.process.as_mut());
        if let Some(process) = process.filter(|_| sleep.stops_clock) {
            process.clock.slept(slept);
            self.clock_bounds.slept(slept);
        }
        // Drivers detect most suspensions, but correctness must not depend on it: one in four goes unreported.
        let is_noticed = !slept.as_micros().is_multiple_of(4);
        if slept >= limits::SUSPENSION_MIN && is_noticed {
            self.handle(node, Input::Woke)?;
        }
        deferred.into_iter().try_for_each(|due| self.happen(due))
    }

    pub(super) fn thaw_all(&mut self) -> Result<(), Violation> {
        self.sleepers.values_mut().for_each(|sleep| sleep.until = self.engine.now);
        let nodes: Vec<NodeId> = self.sleepers.keys().copied().collect();
        nodes.into_iter().try_for_each(|node| self.thaw(node))
    }
}
