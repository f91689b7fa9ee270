//! Suspends and resumes processes, as browsers do with tabs.

use super::{Due, Sleep, World};
use crate::checker::Violation;
use base::ids::NodeId;
use base::limits;
use base::time::Duration;
use node::Input;

impl World {
    /// A second freeze may make a sleep longer, never shorter.
    pub(super) fn freeze(&mut self, node: NodeId, time: Duration, stops_clock: bool) {
        if !self.members.get(&node).is_some_and(|member| member.is_up()) {
            return;
        }
        let until = self.now + time;
        let since = self.now;
        let sleep = (self.sleepers.entry(node)).or_insert_with(|| Sleep {
            stops_clock,
            since,
            until,
            missed: Vec::new(),
        });
        sleep.until = sleep.until.max(until);
        self.agenda.plan(until, Due::Thaw { node });
    }

    /// Defers the events of a frozen process. They keep their order, as they would in its sockets and queues.
    pub(super) fn unless_frozen(&mut self, due: Due) -> Option<Due> {
        let node = match &due {
            Due::Frame { to, .. } | Due::Notification { to, .. } => *to,
            Due::Input { node, .. }
            | Due::Deadline { node, .. }
            | Due::Synced { node, .. }
            | Due::BlockDone { node, .. }
            | Due::TaskDone { node, .. }
            | Due::Connect { node, .. } => *node,
            Due::Start { .. }
            | Due::Thaw { .. }
            | Due::Relay(_)
            | Due::Fault
            | Due::Client
            | Due::Turn(_)
            | Due::Foreign
            | Due::GuestsLeave
            | Due::Stop(_)
            | Due::TroubleOver => {
                return Some(due);
            }
        };
        match self.sleepers.get_mut(&node) {
            None => Some(due),
            Some(sleep) => {
                sleep.missed.push(due);
                None
            }
        }
    }

    pub(super) fn thaw(&mut self, node: NodeId) -> Result<(), Violation> {
        if self.sleepers.get(&node).is_none_or(|sleep| sleep.until > self.now) {
            return Ok(());
        }
        let Some(sleep) = self.sleepers.remove(&node) else { return Ok(()) };
        let slept = self.now.since(sleep.since);
        let process = self.members.get_mut(&node).and_then(|member| member.process.as_mut());
        if let Some(process) = process.filter(|_| sleep.stops_clock) {
            process.clock.slept(slept);
            self.clock_bounds.slept(slept);
        }
        // Drivers detect most suspensions, but correctness must not depend on it: one in four goes unreported.
        let is_noticed = !slept.as_micros().is_multiple_of(4);
        if slept >= limits::SUSPENSION_MIN && is_noticed {
            self.handle(node, Input::Woke)?;
        }
        sleep.missed.into_iter().try_for_each(|due| self.happen(due))
    }

    pub(super) fn thaw_all(&mut self) -> Result<(), Violation> {
        self.sleepers.values_mut().for_each(|sleep| sleep.until = self.now);
        let nodes: Vec<NodeId> = self.sleepers.keys().copied().collect();
        nodes.into_iter().try_for_each(|node| self.thaw(node))
    }
}
