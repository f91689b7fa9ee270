//! Carries out the operator's steps. The operator sees only what the product's commands would show.

use super::{Due, World};
use crate::kept::KeptRooms;
use crate::operator::Question;
use crate::procedures::{Procedure, Setup, Step};
use crate::relays::FOUNDING_DELAY;
use crate::workload::Call;
use base::ids::{NodeId, RelayId, RoomName};
use base::time::Duration;
use broker::{Broker, RelayStatus, TICK};
use node::Input;
use node::api::{Reply, Request};
use node::safety::{Outage, RelayFacts};
use node::wire::session::{Eligibility, Kind};
use simulation::checker::Violation;
use simulation::member::Member;
use std::collections::BTreeSet;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// After this time without an answer, the operator asks again.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(3);

impl World {
    /// Sets up three or five machines. The first has three nodes in a third of the runs, as if it had once been alone.
    pub(super) fn set_up_machines(&mut self, setup: Setup) {
        let relays = match setup {
            Setup::Recommended if self.operator.rng.below(4) == 0 => 5,
            Setup::Recommended | Setup::FirstLink => 3,
            Setup::OneRelay => 1,
        };
        (0..relays).for_each(|_| self.add_machine());
        (0..relays).for_each(|machine| self.switch_on(machine));
        if self.operator.rng.below(3) == 0 {
            (0..2).for_each(|_| self.add_server(0));
        }
        if setup == Setup::OneRelay {
            (0..2).for_each(|_| self.newcomer(Kind::Server));
        }
        self.start_relays();
        self.engine.plan(self.engine.now, Due::Operator);
    }

    /// Takes the next step if that is possible now. After the faults, it only finishes the current procedure.
    pub(super) fn operate(&mut self) -> Result<(), Violation> {
        if self.operator.steps.is_empty() {
            self.next_procedure();
        }
        let mut pause = POLL_INTERVAL;
        while let Some(step) = self.operator.steps.pop_front() {
            if !self.take_step(step)? {
                self.operator.steps.push_front(step);
                break;
            }
            self.transcript.line(self.engine.now, || format!("-- operator: {step:?} is done"));
            if let Step::Pause(time) = step {
                pause = time;
                break;
            }
        }
        self.engine.plan(self.engine.now + pause, Due::Operator);
        Ok(())
    }

    fn next_procedure(&mut self) {
        if let Some(procedure) = self.operator.procedure.take() {
            *self.operator.completed.entry(procedure).or_default() += 1;
        }
        self.operator.spares_relays = false;
        let Some(setup) = self.operator.setup.filter(|_| self.troubled && self.acknowledging.is_some())
        else {
            return;
        };
        let (machines, unused) = (self.machines(), self.relays.all.len());
        let rng = &mut self.operator.rng;
        let is_for_room = self.kept.as_mut().is_some_and(|kept| rng.below(3) == 0 && kept.choose_patient());
        let procedure = if is_for_room { Procedure::draw_for_room(rng) } else { Procedure::draw(setup, rng) };
        if procedure != Procedure::Restore || self.operator.backup.is_some() {
            self.operator.steps = procedure.steps(&machines, unused, &mut self.operator.rng).into();
            self.operator.procedure = (!self.operator.steps.is_empty()).then_some(procedure);
        }
    }

    /// `false`: the operator has to wait, and try again.
    fn take_step(&mut self, step: Step) -> Result<bool, Violation> {
        match step {
            Step::AwaitPermission(outage, machine) => return Ok(self.is_safe(Some(outage), machine)),
            Step::AwaitTolerance(machine) => return Ok(self.is_safe(None, machine)),
            Step::Room(step) => return Ok(self.take_room_step(step)),
            Step::HandOver(machine) => {
                self.stop_together(self.hosted_by(machine), true, Duration::from_secs(1));
            }
            Step::Stop(machine) if self.hosted_by(machine).iter().any(|node| self.is_stopping(*node)) => {
                return Ok(false);
            }
            Step::Stop(machine) => self.switch_off(machine),
            Step::Wipe(machine) => {
                self.wipe(machine);
                self.check_texts()?;
            }
            Step::Retire(machine) => {
                self.announce("retired", || {
                    format!("The operator takes the machine of relay {machine} away")
                });
                self.hosted_by(machine).into_iter().for_each(|node| self.remove(node));
                if let Some(mut keeping) = self.keeping() {
                    keeping.wipe(machine);
                }
                self.check_texts()?;
            }
            Step::Add => self.add_machine(),
            Step::Start(machine) => {
                self.switch_on(machine);
                self.start_machine(machine)?;
            }
            Step::StartOnlyRelay => return self.start_only_relay(),
            Step::CutOff(machine, time) => self.cut_off(machine, time),
            Step::Pause(_) => {}
            Step::RemoveServers(machine) => return Ok(self.remove_servers(machine)),
            Step::RemoveRelay(machine) => return Ok(self.remove_relay(machine)),
            Step::BackUp => return self.back_up(),
            Step::Restore(machine) => self.restore(machine)?,
            Step::Recover(machine) => self.recover(machine)?,
            Step::RecoverCutOff(machine) => self.recover_cut_off(machine),
            Step::AwaitRival => {
                let mut relays =
                    self.usable_brokers().flat_map(|it| it.mesh_status(&RoomName::default()).relays);
                return Ok(relays.any(|relay| relay.rival.is_some()));
            }
        }
        Ok(true)
    }

    /// The machines with a relay that have not been retired.
    pub(super) fn machines(&self) -> Vec<usize> {
        (0..self.relays.all.len()).filter(|machine| !self.hosted_by(*machine).is_empty()).collect()
    }

    fn usable_brokers(&self) -> impl Iterator<Item = &Broker> {
        let relays = self.relays.all.iter().enumerate();
        relays
            .filter(|(at, _)| Some(*at) != self.operator.rival)
            .filter_map(|(_, relay)| relay.broker.as_ref())
    }

    fn add_machine(&mut self) {
        let machine = self.relays.add();
        self.add_server(machine);
    }

    pub(super) fn add_server(&mut self, machine: usize) {
        let node = self.join_after(Duration::ZERO, Kind::Server, Eligibility::AtOnce);
        self.engine
            .members
            .get_mut(&node)
            .into_iter()
            .for_each(|member| super::lifecycle::host(member, machine));
        self.operator.hosts.insert(node, machine);
    }

    /// Writes the machine's `--join`, and lets it start.
    fn switch_on(&mut self, machine: usize) {
        let join = match self.operator.setup {
            Some(Setup::Recommended) => self.machines(),
            Some(Setup::FirstLink) => vec![0],
            Some(Setup::OneRelay) | None => Vec::new(),
        };
        let relay = &mut self.relays.all[machine];
        (relay.config.join, relay.is_off) = (join.iter().map(usize::to_string).collect(), false);
    }

    pub(super) fn switch_off(&mut self, machine: usize) {
        self.relays.all[machine].is_off = true;
        self.kill_relay(machine, Duration::ZERO, false);
    }

    /// Starts a relay as `wordraft relay` does: its nodes connect before it links, one with data first.
    pub(super) fn start_machine(&mut self, machine: usize) -> Result<(), Violation> {
        let relay = &mut self.relays.all[machine];
        if relay.is_off || relay.broker.is_some() {
            return Ok(());
        }
        let has_records = relay.disk.owners().next().is_some() || relay.disk.unused().next().is_some();
        relay.config.founding_delay = if has_records { Duration::ZERO } else { FOUNDING_DELAY };
        self.start_relay(machine);
        // A node that crashed before it has connected would take its relay with it.
        let targeted_crash = self.targeted_crash.take();
        let mut nodes = self.hosted_by(machine);
        nodes.sort_by_key(|node| self.engine.members[node].disk.cluster().is_none());
        nodes.into_iter().try_for_each(|node| self.start(node).and_then(|()| self.connect(node)))?;
        self.targeted_crash = targeted_crash;
        if let Some(mut keeping) = self.keeping() {
            keeping.start_relay(machine);
        }
        Ok(())
    }

    /// A relay that no server reaches in time rightly starts an empty cluster. One server must be enough to prevent that.
    fn start_only_relay(&mut self) -> Result<bool, Violation> {
        let is_reconnecting = |member: &&Member| {
            member.host.is_none() && member.is_up() && !self.sleepers.contains_key(&member.id)
        };
        let servers: Vec<NodeId> =
            self.engine.members.values().filter(is_reconnecting).map(|it| it.id).collect();
        let Some((&punctual, others)) = servers.split_first() else { return Ok(false) };
        for &late in others {
            let down = self.operator.rng.between(Duration::ZERO, 2 * FOUNDING_DELAY);
            self.crash(late, down);
        }
        // If its node restarted meanwhile, the relay would forget that server.
        (self.operator.spared_until, self.targeted_crash) = (self.engine.now + FOUNDING_DELAY + TICK, None);
        self.switch_on(0);
        self.start_machine(0)?;
        self.connect(punctual).map(|()| true)
    }

    pub(super) fn wipe(&mut self, machine: usize) {
        self.announce("wiped", || format!("The machine of relay {machine} gets an empty folder"));
        self.relays.empty(machine);
        if let Some(mut keeping) = self.keeping() {
            keeping.wipe(machine);
        }
        for node in self.hosted_by(machine) {
            self.remove(node);
            self.add_server(machine);
        }
        self.operator.rival.take_if(|rival| *rival == machine);
    }

    fn check_texts(&self) -> Result<(), Violation> {
        self.kept.as_ref().map_or(Ok(()), KeptRooms::check_survival)?;
        let lost = self.workload.blocks().find(|hash| !self.is_on_disk(hash));
        lost.map_or(Ok(()), |block| Err(Violation::TextLost { block }))
    }

    /// Sends a request to the node of some relay, and returns it with its answer at a later call.
    pub(super) fn ask(&mut self, request: Request) -> Option<Question> {
        let now = self.engine.now;
        if let Some(question) = self.operator.question.take_if(|question| question.answer.is_some()) {
            return Some(question);
        }
        if self.operator.question.as_ref().is_none_or(|it| now.since(it.asked_at) > ANSWER_TIME_MAX) {
            let mut nodes = self.up();
            nodes.retain(|node| self.engine.members[node].host.is_some());
            let node = *nodes.get(self.operator.rng.below(nodes.len().max(1) as u64) as usize)?;
            let (id, version) = (self.command(node, request), self.keys.latest_version());
            self.operator.question = Some(Question { id, node, asked_at: now, version, answer: None });
        }
        None
    }

    fn command(&mut self, node: NodeId, request: Request) -> node::RequestId {
        let id = self.operator.next_request();
        self.call(Call { node, input: Input::request(id, request) });
        id
    }

    /// Gathers the same facts as `GET cluster/safety`. Without an `outage`, it is about an accident.
    pub(super) fn is_safe(&mut self, outage: Option<Outage>, machine: usize) -> bool {
        let Some(Question { node, answer: Some(Reply::Answers(answers)), .. }) =
            self.ask(Request::AskMembers)
        else {
            return false;
        };
        let Some(process) = self.engine.process(node) else { return false };
        let connected = process.node.connected_since().map(|(peer, _)| peer);
        let silent = connected.filter(|peer| answers.iter().all(|answer| answer.node != *peer));
        let lost: BTreeSet<NodeId> = self.hosted_by(machine).into_iter().chain(silent).collect();
        let facts = |relay: RelayStatus| RelayFacts {
            is_affected: relay.address == Some(machine.to_string()),
            votes: relay.votes,
            has_authority: false,
            has_other_cluster: relay.rival.is_some(),
        };
        // The only relay can never be spared, so its operator accepts the pause.
        let broker =
            self.relays.all[self.operator.hosts[&node]].broker.iter().filter(|_| self.relays.are_several());
        let relays: Vec<RelayFacts> =
            broker.flat_map(|broker| broker.mesh_status(&RoomName::default()).relays).map(facts).collect();
        let risks = process.node.safety().risks(outage.unwrap_or(Outage::Stop), &lost, &relays);
        self.transcript.line(self.engine.now, || format!("-- operator: {node} names the risks {risks:?}"));
        let answered = answers.iter().map(|answer| answer.node).collect();
        risks.is_empty() && self.rooms_permit(self.operator.hosts[&node], outage, machine, &answered)
    }

    fn remove_servers(&mut self, machine: usize) -> bool {
        let is_ready =
            |node: &NodeId| self.engine.process(*node).is_some_and(|it| it.node.measures().joining.is_none());
        let Some(ready) = self.hosted_by(machine).into_iter().find(is_ready) else { return false };
        let is_former =
            |(node, host): &(&NodeId, &usize)| **host == machine && !self.engine.members.contains_key(node);
        for node in self.operator.hosts.iter().filter(is_former).map(|(node, _)| *node).collect::<Vec<_>>() {
            self.command(ready, Request::RemoveMember { node });
        }
        true
    }

    fn remove_relay(&mut self, retired: usize) -> bool {
        let listed = |broker: &Broker| -> Vec<RelayId> {
            let relays = broker.mesh_status(&RoomName::default()).relays.into_iter();
            relays.filter(|it| it.address == Some(retired.to_string())).map(|it| it.relay).collect()
        };
        let machines = self.machines();
        let asked = machines[self.operator.rng.below(machines.len() as u64) as usize];
        if let Some(broker) = &mut self.relays.all[asked].broker
            && broker.mesh_status(&RoomName::default()).may_remove()
            && let Some(relay) = listed(broker).pop()
        {
            broker.remove_relay(relay);
        }
        let has_forgotten = |machine: &usize| {
            self.relays.all[*machine]
                .broker
                .as_ref()
                .is_some_and(|it| listed(it).is_empty() && !it.has_unsaved())
        };
        machines.iter().all(has_forgotten)
    }
}
