//! Drives each relay's [`Rooms`] and their nodes, as `relay/server/src/room_host` does.

use super::{Event, Keeping};
use crate::relays::{MemberLink, Output};
use base::ids::{NodeId, RoomName};
use base::time::Duration;
use broker::{Admitted, Broker, ConnectionId};
use node::api::{Reply, Request, RequestError};
use node::storage::StorageError;
use node::wire::session::{Attempt, Refusal};
use node::{ComputeTask, Outgoing, PersistSequence, RelayNotice, RequestId};
use rooms::{Action, Config, Folder, Input, OBSERVATION_INTERVAL, Observation, Role, Rooms};
use simulation::checker::Violation;
use simulation::{Engine, Scenario};

const ROOMS_MAX: usize = 4;

const IDLE_TIME: Duration = Duration::from_secs(1);

/// Between a relay and its own nodes.
const LATENCY: Duration = Duration::from_micros(100);

const RECONNECT_DELAY: Duration = Duration::from_millis(50);

/// Visits are numbered from 1.
const OF_THE_RELAY: RequestId = RequestId(0);

impl Keeping<'_> {
    pub fn start_relay(&mut self, machine: usize) {
        let kept = &mut *self.kept;
        let config = Config {
            me: self.relays.all[machine].config.me,
            has_nodes: true,
            rooms_max: ROOMS_MAX,
            working_max: kept.working_max,
            idle_time: IDLE_TIME,
            chore_period: kept.engine.config.scrub_period,
            timeout_scale: Default::default(),
            mutation: kept.mutation,
        };
        let host = kept.hosts.entry(machine).or_default();
        let folder = |room: &RoomName| {
            (room.clone(), Folder { has_log: true, is_modified: host.modified.contains(room) })
        };
        let folders = host.folders.keys().map(folder).collect();
        host.rooms = Some(Rooms::new(config, host.saved.clone(), &folders, kept.engine.now));
        self.input(machine, Input::Tick);
    }

    pub fn kill_relay(&mut self, machine: usize) {
        self.kept.visits.retain(|_, visit| visit.machine != machine);
        let host = self.kept.host(machine);
        host.rooms = None;
        for node in host.folders.clone().into_values() {
            self.kill(node);
        }
    }

    pub fn tick(&mut self) -> Result<(), Violation> {
        for machine in 0..self.relays.all.len() {
            self.save_index(machine);
            self.input(machine, Input::Tick);
        }
        self.check_rooms()?;
        self.advance_visits()
    }

    pub(super) fn save_index(&mut self, machine: usize) {
        let host = self.kept.host(machine);
        if let Some(rooms) = host.rooms.as_ref().filter(|_| host.has_unsaved) {
            host.saved = rooms.index().clone();
            host.has_unsaved = false;
            host.modified.retain(|room| rooms.phase(room) != rooms::Phase::Sleeping);
        }
    }

    /// A new link begins with the whole report.
    pub fn link(&mut self, from: usize, to: usize, link: u64) {
        let Some(report) = self.kept.rooms_at(from).map(Rooms::report) else { return };
        self.kept.host(from).sent.insert(to, report.clone());
        self.relays.outputs.push(Output::Report { from, to, link, report: report.into() });
    }

    pub fn input(&mut self, machine: usize, input: Input) {
        let now = self.kept.engine.now;
        let host = self.kept.host(machine);
        let Some(rooms) = &mut host.rooms else { return };
        let Some(broker) = &mut self.relays.all[machine].broker else {
            return;
        };
        let actions = rooms.handle(now, input, broker);
        let changes = rooms.take_changes();
        host.has_unsaved |= changes.index;

        if changes.report {
            let whole = rooms.report();
            for (&(from, to), end) in self.relays.ends.range((machine, 0)..(machine + 1, 0)) {
                let sent = host.sent.insert(to, whole.clone()).unwrap_or_default();
                self.relays.outputs.push(Output::Report {
                    from,
                    to,
                    link: end.link,
                    report: whole.since(&sent).into(),
                });
            }
        }
        for action in actions {
            self.note(|| format!("relay {machine}: {action:?}"));
            self.act(machine, action);
        }
    }

    fn act(&mut self, machine: usize, action: Action) {
        match action {
            Action::Start(room, Role::Keeper) => self.start_node(machine, room),
            Action::Start(room, Role::Observer) => unreachable!("{room} is held, and is not kept"),
            Action::HoldWrites(room, held) => {
                if let Some(node) = self.kept.node_in(machine, &room) {
                    self.request(node, OF_THE_RELAY, Request::HoldWrites { held });
                }
            }
            Action::Stop(room) => {
                if let Some(node) = self.kept.node_in(machine, &room) {
                    self.end_node(node, None);
                }
            }
            Action::Erase(room) => {
                self.remove_folder(machine, &room);
                self.answer(machine, Input::Erased(room));
            }
            Action::Created(room, result) => self.created(machine, room, result.is_ok()),
        }
    }

    /// Reports the end of an action, which takes a moment.
    fn answer(&mut self, machine: usize, input: Input) {
        let engine = &mut self.kept.engine;
        let at = engine.now + engine.rng.between(LATENCY, Duration::from_millis(30));
        engine.plan(at, Event::Input { machine, boot: self.relays.all[machine].boot, input });
    }

    pub(super) fn request(&mut self, node: NodeId, id: RequestId, request: Request) {
        self.kept.engine.plan_input(self.kept.engine.now, node, node::Input::request(id, request));
    }

    fn start_node(&mut self, machine: usize, room: RoomName) {
        let node = self.kept.folder(machine, &room);
        if self.kept.keeper(node).has_damaged_log {
            return self
                .answer(machine, Input::Stopped { room, failure: Some("its log is damaged".to_owned()) });
        }
        self.kept.host(machine).modified.insert(room);
        self.kept.keeper(node).attempt = Attempt::of_run(self.kept.engine.now);

        let engine = &mut self.kept.engine;
        engine.start(node).expect("its disk has kept its promises");
        let boot = engine.boot_of(node);
        let at = engine.now + engine.rng.between(LATENCY, Duration::from_millis(100));
        engine.plan(at, Event::Connect { node, boot });
        engine.plan(at, Event::Observe { node, boot });
        self.request(node, OF_THE_RELAY, Request::HoldWrites { held: true });
    }

    /// Stops a node if it runs, after its pending writes.
    pub(super) fn end_node(&mut self, node: NodeId, failure: Option<String>) {
        let Some(member) = self.kept.engine.members.get_mut(&node).filter(|member| member.is_up()) else {
            return;
        };
        member.disk.sync(PersistSequence(u64::MAX)).expect("only real stores fail");
        self.kill(node);
        let keeper = &self.kept.keepers[&node];
        self.answer(keeper.machine, Input::Stopped { room: keeper.room.clone(), failure });
    }

    fn kill(&mut self, node: NodeId) {
        if let Some((broker, connection)) = self.connection_of(node) {
            broker.leave(connection);
        }
        self.kept.keeper(node).connection = None;
        if let Some((member, rng)) = self.kept.engine.kill(node) {
            member.disk.crash(rng);
        }
    }

    fn connection_of(&mut self, node: NodeId) -> Option<(&mut Broker, ConnectionId)> {
        let keeper = self.kept.keepers.get(&node)?;
        self.relays.all[keeper.machine].broker.as_mut().zip(keeper.connection)
    }

    fn connect(&mut self, node: NodeId) -> Option<()> {
        let kept = &mut *self.kept;
        let member = kept.engine.members.get_mut(&node)?;
        let keeper = kept.keepers.get_mut(&node)?;
        let claim = keeper.succession.clone().or(member.claim(&mut kept.engine.rng))?;
        let profile = member.process.as_ref()?.node.introduction().clone();
        let attempt = keeper.attempt.advance();
        let link = MemberLink { outputs: kept.outputs.clone(), node, attempt };
        let broker = self.relays.all[keeper.machine].broker.as_mut()?;
        match broker.admit(
            &keeper.room,
            Admitted { node, claim, profile, attempt, evidence: None, invitation: None },
            link,
        ) {
            Ok(connection) => keeper.connection = Some(connection),
            Err(refusal) => self.refused(node, &refusal),
        }
        Some(())
    }

    fn refused(&mut self, node: NodeId, refusal: &Refusal) {
        let engine = &mut self.kept.engine;
        if refusal.is_temporary() {
            return engine
                .plan(engine.now + RECONNECT_DELAY, Event::Connect { node, boot: engine.boot_of(node) });
        }
        let log = engine.members[&node].disk.log();
        let steps_back = matches!(refusal, Refusal::OtherCluster { .. })
            && log.entries.is_empty()
            && log.snapshot.is_none();

        let keeper = self.kept.keeper(node);
        keeper.succession = None;
        let machine = keeper.machine;
        let room = keeper.room.clone();
        self.note(|| format!("relay {machine} refuses its node in {room}: {refusal}"));
        if steps_back {
            self.remove_folder(machine, &room)
        } else {
            self.end_node(node, Some(refusal.to_string()))
        }
    }

    fn observe(&mut self, node: NodeId, boot: u64) {
        let engine = &mut self.kept.engine;
        let Some(seen) = engine.process(node).map(|process| Observation::of(&process.node)) else { return };
        engine.plan(engine.now + OBSERVATION_INTERVAL, Event::Observe { node, boot });
        let keeper = &self.kept.keepers[&node];
        self.input(keeper.machine, Input::Observed(keeper.room.clone(), seen.into()));
    }
}

impl Scenario for Keeping<'_> {
    type Event = Event;

    fn engine(&mut self) -> &mut Engine<Event> {
        &mut self.kept.engine
    }

    fn receiver(_: &Event) -> Option<NodeId> {
        None
    }

    fn event(&mut self, event: Event) -> Result<(), Violation> {
        match event {
            Event::Connect { node, boot } if self.kept.engine.boot_of(node) == boot => _ = self.connect(node),
            Event::Observe { node, boot } if self.kept.engine.boot_of(node) == boot => {
                self.observe(node, boot)
            }
            Event::Input { machine, boot, input } if self.relays.all[machine].boot == boot => {
                self.input(machine, input)
            }
            // The event's process has ended.
            _ => {}
        }
        Ok(())
    }

    fn run_relays(&mut self) -> Result<(), Violation> {
        while let Some(Output::ToMember { node, attempt, frame }) = self.kept.outputs.pop() {
            if !self
                .kept
                .keepers
                .get(&node)
                .is_some_and(|keeper| keeper.connection.is_some() && keeper.attempt == attempt)
            {
                continue;
            }
            let input = frame.map_or_else(
                |refusal| {
                    self.kept.keeper(node).connection = None;
                    self.refused(node, &refusal);
                    Some(node::Input::Disconnected)
                },
                node::Input::from_relay,
            );
            if let Some(input) = input {
                self.kept.engine.plan_input(self.kept.engine.now + LATENCY, node, input);
            }
        }
        Ok(())
    }

    fn handle(&mut self, node: NodeId, input: node::Input) -> Result<(), Violation> {
        let Some((ready, seen)) = self.kept.engine.step(node, input) else { return Ok(()) };
        self.carry_out(node, ready, &seen)
    }

    fn route(&mut self, from: NodeId, Outgoing { to, class, frame }: Outgoing) {
        if let Some((broker, connection)) = self.connection_of(from) {
            broker.route(connection, to, class, frame);
        }
    }

    fn notice(&mut self, node: NodeId, notice: RelayNotice) {
        if let Some((broker, connection)) = self.connection_of(node) {
            broker.handle(connection, notice.into()).expect("no Hello is sent");
        }
    }

    fn compute(&mut self, _: NodeId, _: ComputeTask) {
        unreachable!("no client counts in these rooms")
    }

    fn reply(&mut self, id: RequestId, result: Result<Reply, RequestError>) -> Result<(), Violation> {
        self.answered(id, result)
    }

    fn disk_latency(&mut self, _: NodeId) -> Duration {
        self.kept.engine.rng.between(LATENCY, Duration::from_millis(5))
    }

    fn disk_failed(&mut self, _: NodeId, error: &StorageError) {
        unreachable!("only real stores fail: {error}")
    }
}
