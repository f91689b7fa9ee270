//! Dispatches scheduled events.

use super::{Due, TROUBLE, World};
use crate::keys::Turn;
use crate::targeted_crash::RaftState;
use crate::workload::Call;
use base::ids::NodeId;
use base::time::Duration;
use node::Input;
use node::program::Level;
use node::wire::session::Kind;
use simulation::Scenario;
use simulation::checker::Violation;
use simulation::member::Member;
use trace::Process;

const LIBRARY_INTERVAL: Duration = Duration::from_millis(100);
const STORED_CLIENTS_INTERVAL: Duration = Duration::from_millis(50);

impl World {
    pub(super) fn dispatch(&mut self, due: Due) -> Result<(), Violation> {
        match due {
            Due::Frame { to, connection, from, frame_id, frame, message }
                if frame_id.is_none_or(|frame_id| self.network.arrives(from, frame_id))
                    && self.network.connection_of(to) == Some(connection) =>
            {
                self.handle_message(to, Input::frame(from, frame), message)
            }
            Due::Frame { message, .. } => {
                self.trace_loss(message);
                Ok(())
            }
            Due::Notification { to, connection, news }
                if self.network.connection_of(to) == Some(connection) =>
            {
                self.handle(to, news)
            }
            Due::TaskDone { node, boot, task } if self.engine.boot_of(node) == boot => {
                self.task_done(node, task)
            }
            Due::ServerTaskDone { node, boot, task } if self.engine.boot_of(node) == boot => {
                self.server_task_done(node, &task)
            }
            Due::Start { node } => self.start(node),
            Due::Connect { node, boot } if self.engine.boot_of(node) == boot => self.connect(node),
            Due::Thaw { node } => self.thaw(node),
            Due::Relay(event) => self.relay_event(event),
            Due::Fault => {
                self.fault();
                Ok(())
            }
            Due::Client => self.client(),
            Due::Library => {
                self.library_acts();
                Ok(())
            }
            Due::StoredClients => self.stored_clients_act(),
            Due::Turn(turn) => {
                let (calls, next) = self.keys.act(turn, &self.up(), &mut self.engine.rng);
                calls.into_iter().for_each(|call| self.call(call));
                self.take_turns(next);
                Ok(())
            }
            Due::Foreign => self.foreign_speaks(),
            Due::Operator => self.operate(),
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

    pub(super) fn start(&mut self, node: NodeId) -> Result<(), Violation> {
        let Some(member) = self.engine.members.get_mut(&node).filter(|member| !member.is_up()) else {
            return Ok(());
        };
        // It starts with its relay.
        if self.operator.is_present()
            && member.host.is_some_and(|host| self.relays.all[host].broker.is_none())
        {
            return Ok(());
        }
        member.profile.level = Level::FIRST;
        let event = if member.boot == 0 {
            format!("starts as {}", description(member))
        } else {
            "restarts".to_owned()
        };
        self.note(node, "start", || event);
        self.trace_process(node, Process::Running);
        self.engine.start(node)?;
        let Some(member) = self.engine.members.get_mut(&node) else { return Ok(()) };
        if let Some(process) = &member.process {
            member.profile = process.node.introduction().clone();
            self.raft_states.insert(node, RaftState::of(&process.node.inspect()));
        }
        let boot = member.boot;
        self.relays.start_client(node, member.host, self.engine.now);
        self.handle(node, Input::Deadline)?;
        self.accept_server_tasks(node)?;
        self.engine.plan(self.engine.now + Duration::from_millis(1), Due::Connect { node, boot });
        Ok(())
    }

    fn client(&mut self) -> Result<(), Violation> {
        if !self.troubled {
            return Ok(());
        }
        let pause = self.engine.rng.between(Duration::from_millis(100), Duration::from_millis(900));
        // Texts take most of the processor time, so a longer run gets no more of them.
        let stretch = self.trouble().as_secs() / TROUBLE.as_secs();
        self.engine.plan(self.engine.now + pause * stretch as u32, Due::Client);
        self.look_at_disks();
        let up = self.up();
        if up.is_empty() {
            return Ok(());
        }
        let node = up[self.engine.rng.below(up.len() as u64) as usize];
        let call = if self.engine.rng.below(10) == 0 {
            self.workload.delete(node, &mut self.engine.rng)
        } else {
            Some(self.workload.begin(node, &mut self.engine.rng))
        };
        if let Some(call) = call {
            self.call(call);
        }
        Ok(())
    }

    fn library_acts(&mut self) {
        self.engine.plan(self.engine.now + LIBRARY_INTERVAL, Due::Library);
        let members = self.up();

        let library = self.workload.library.iter_mut();
        let calls: Vec<Call> =
            library.flat_map(|library| library.act(self.engine.now, &members, self.troubled)).collect();
        calls.into_iter().for_each(|call| self.call(call));
    }

    fn stored_clients_act(&mut self) -> Result<(), Violation> {
        let members = self.up();
        let Some(clients) = &mut self.workload.stored_clients else { return Ok(()) };
        self.engine.plan(self.engine.now + STORED_CLIENTS_INTERVAL, Due::StoredClients);
        clients.act(self.engine.now, members, self.troubled)?.into_iter().for_each(|call| self.call(call));
        Ok(())
    }

    /// The members that clients may contact: all running ones, including unconfirmed founders, which acknowledge
    /// nothing. Only a cluster that the operator has recovered by mistake is left out.
    pub(super) fn up(&self) -> Vec<NodeId> {
        let is_rival = |member: &Member| member.host.is_some() && member.host == self.operator.rival;
        self.engine.members.values().filter(|it| it.is_up() && !is_rival(it)).map(|it| it.id).collect()
    }

    pub(super) fn take_turns(&mut self, turns: impl IntoIterator<Item = Turn>) {
        turns.into_iter().for_each(|turn| self.engine.plan(turn.at, Due::Turn(turn)));
    }

    pub(super) fn call(&mut self, call: Call) {
        let Call { node, input } = call;
        self.engine.plan_input(self.engine.now + Duration::from_micros(100), node, input);
    }
}

fn description(member: &Member) -> String {
    let kind = if member.profile.kind == Kind::Server { "a server" } else { "a tab" };
    let traits = [
        (!member.profile.durable).then(|| " without a disk".to_owned()),
        member.host.map(|relay| format!(" on the machine of relay {relay}")),
        member.is_guest().then(|| ", by invitation".to_owned()),
    ];
    std::iter::once(kind.to_owned()).chain(traits.into_iter().flatten()).collect()
}
