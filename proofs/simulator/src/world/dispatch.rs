//! Dispatches scheduled events.

use super::{Due, World};
use crate::checker::Violation;
use crate::keys::Turn;
use crate::workload::Call;
use base::ids::NodeId;
use base::time::Duration;
use node::Input;
use node::program::{Level, Program};
use node::storage::StorageError;
use node::wire::session::Profile;

impl World {
    pub(super) fn happen(&mut self, due: Due) -> Result<(), Violation> {
        let Some(due) = self.unless_frozen(due) else { return Ok(()) };
        self.dispatch(due)?;
        self.run_relays()
    }

    fn dispatch(&mut self, due: Due) -> Result<(), Violation> {
        match due {
            Due::Frame { to, connection, from, frame_id, frame }
                if frame_id.is_none_or(|frame_id| self.network.arrives(from, frame_id))
                    && self.network.connection_of(to) == Some(connection) =>
            {
                self.handle(to, Input::frame(from, frame))
            }
            Due::Notification { to, connection, news }
                if self.network.connection_of(to) == Some(connection) =>
            {
                self.handle(to, news)
            }
            Due::Input { node, boot, input } if self.boot_of(node) == boot => self.handle(node, input),
            Due::Deadline { node, boot, number } if self.is_deadline(node, boot, number) => {
                self.handle(node, Input::Deadline)
            }
            Due::Synced { node, boot, sequence } if self.boot_of(node) == boot => {
                let Some(member) = self.members.get_mut(&node) else { return Ok(()) };
                if let Err(error) = member.disk.sync(sequence) {
                    self.disk_failed(node, &error);
                    return Ok(());
                }
                let Some(process) = &mut member.process else { return Ok(()) };
                let outgoing = process.held.remove(&sequence).unwrap_or_default();
                self.send(node, outgoing)?;
                self.handle(node, Input::Persisted(sequence))
            }
            Due::BlockDone { node, boot, operation, refused } if self.boot_of(node) == boot => {
                self.block_done(node, operation, refused)
            }
            Due::TaskDone { node, boot, task } if self.boot_of(node) == boot => self.task_done(node, task),
            Due::Start { node } => self.start(node),
            Due::Connect { node, boot } if self.boot_of(node) == boot => self.connect(node),
            Due::Thaw { node } => self.thaw(node),
            Due::Relay(event) => self.relay_event(event),
            Due::Fault => {
                self.fault();
                Ok(())
            }
            Due::Client => self.client(),
            Due::Turn(turn) => {
                let (calls, next) = self.keys.act(turn, &self.up(), &mut self.rng);
                calls.into_iter().for_each(|call| self.call(call));
                self.take_turns(next);
                Ok(())
            }
            Due::Foreign => self.foreign_speaks(),
            Due::GuestsLeave => {
                self.guests_leave();
                Ok(())
            }
            Due::Stop(id) => {
                self.stop(id);
                Ok(())
            }
            Due::TroubleOver => self.end_trouble(),
            // The event's process or connection no longer exists.
            _ => Ok(()),
        }
    }

    /// A process ends when its log cannot be written, and is started again.
    fn disk_failed(&mut self, node: NodeId, error: &StorageError) {
        self.faults += 1;
        self.note(node, || format!("stops: {error}"));
        let down = self.rng.between(Duration::from_millis(5), Duration::from_secs(1));
        self.crash(node, down);
    }

    fn is_deadline(&self, node: NodeId, boot: u64, number: u64) -> bool {
        let process = self.members.get(&node).filter(|member| member.boot == boot);
        process.and_then(|member| member.process.as_ref()).is_some_and(|process| process.deadline == number)
    }

    pub(super) fn start(&mut self, node: NodeId) -> Result<(), Violation> {
        let Some(member) = self.members.get_mut(&node).filter(|member| !member.is_up()) else {
            return Ok(());
        };
        if let Some(what) = member.disk.lost() {
            return Err(Violation::Lost { node, what: what.to_owned() });
        }
        self.durability.check(node, member.disk.log())?;
        let program = match self.troubled {
            true => self.upgrades.next_program(member.profile.program.clone()),
            false => Program::this(),
        };
        member.profile = Profile { program, level: Level::FIRST, ..member.profile.clone() };
        member
            .start(&self.config, &mut self.rng, self.now, self.record)
            .map_err(|error| Violation::NoStart { node, message: error.to_string() })?;
        member.profile = member.process.as_ref().map_or(&member.profile, |it| it.node.introduction()).clone();
        let boot = member.boot;
        self.relays.start_client(node, member.host, self.now);
        self.checkers.started(node);
        self.note(node, || "starts".to_owned());
        self.handle(node, Input::Deadline)?;
        self.agenda.plan(self.now + Duration::from_millis(1), Due::Connect { node, boot });
        Ok(())
    }

    fn client(&mut self) -> Result<(), Violation> {
        if !self.troubled {
            return Ok(());
        }
        let next = self.now + self.rng.between(Duration::from_millis(100), Duration::from_millis(900));
        self.agenda.plan(next, Due::Client);
        self.look_at_disks();
        let up = self.up();
        if up.is_empty() {
            return Ok(());
        }
        let node = up[self.rng.below(up.len() as u64) as usize];
        let call = if self.rng.below(10) == 0 {
            let process = self.members.get(&node).and_then(|member| member.process.as_ref());
            let level = process.map_or(Level::FIRST, |process| process.node.state().programs.level());
            self.workload.delete(node, level, &mut self.rng)
        } else {
            Some(self.workload.begin(node, &mut self.rng))
        };
        if let Some(call) = call {
            self.call(call);
        }
        Ok(())
    }

    /// The members that clients may contact: all running ones, including unconfirmed founders, which acknowledge
    /// nothing.
    fn up(&self) -> Vec<NodeId> {
        self.members.values().filter(|member| member.is_up()).map(|member| member.id).collect()
    }

    pub(super) fn take_turns(&mut self, turns: impl IntoIterator<Item = Turn>) {
        turns.into_iter().for_each(|turn| self.agenda.plan(turn.at, Due::Turn(turn)));
    }

    pub(super) fn call(&mut self, call: Call) {
        let Call { node, input } = call;
        let boot = self.boot_of(node);
        let at = self.now + Duration::from_micros(100);
        self.agenda.plan(at, Due::Input { node, boot, input });
    }
}
