//! Backups, `wordraft restore` and `wordraft recover`. Both commands found a new cluster, and knowingly give up what its state lacks.

use super::World;
use crate::kept::KeptRooms;
use crate::operator::{Backup, Question};
use crate::procedures::Step;
use base::ids::{ClusterId, NodeId, RoomName};
use node::api::{Reply, Request};
use node::founding::{RecoveredState, founder};
use node::state_machine::StateMachine;
use node::{BlockName, Persist, PersistSequence, live_blocks};
use raft::{Position, Term};
use simulation::checker::Violation;
use simulation::disk::Log;
use trace::Process;

impl World {
    /// `false`: there is no backup yet.
    pub(super) fn back_up(&mut self) -> Result<bool, Violation> {
        let Some(Question { version, answer: Some(Reply::State { applied, snapshot }), .. }) =
            self.ask(Request::TakeState)
        else {
            return Ok(false);
        };
        let machine = StateMachine::restore(&snapshot).expect("a node has just encoded it");
        if machine.state().keys.version() < version {
            return Err(Violation::Keys(format!("a backup lacks version {version}, which clients had seen")));
        }
        let read =
            |name| Some((name, self.engine.members.values().find_map(|it| it.disk.whole(name))?.clone()));
        let blocks: Option<Vec<_>> =
            live_blocks(&machine).map(|block| BlockName::of_ref(&block)).map(read).collect();
        let Some(blocks) = blocks else { return Ok(false) };
        self.announce("backup", || "The operator takes a backup".to_owned());
        let rooms = self.kept.as_ref().map(KeptRooms::back_up).unwrap_or_default();
        self.operator.backup = Some(Backup { machine, index: applied, blocks, rooms });
        Ok(true)
    }

    pub(super) fn restore(&mut self, machine: usize) -> Result<(), Violation> {
        let Some(backup) = self.operator.backup.clone() else { return Ok(()) };
        self.lose_machines(self.machines());
        let node = self.hosted_by(machine)[0];
        self.note(node, "restored", || "is restored from the backup".to_owned());
        let disk = &mut self.engine.members.get_mut(&node).expect("it is hosted").disk;
        for (name, bytes) in backup.blocks {
            disk.put(name, bytes).and_then(|()| disk.sync_block(name)).expect("the block is whole");
        }
        let (cluster, state) =
            self.found(node, backup.machine, Position { term: Term::new(1), index: backup.index });
        if let Some(kept) = &mut self.kept {
            kept.restore(machine, cluster, backup.rooms);
        }
        self.continue_from(cluster, &state)
    }

    pub(super) fn recover(&mut self, machine: usize) -> Result<(), Violation> {
        let Some((cluster, state)) = self.run_recover(machine, false) else { return Ok(()) };
        self.lose_machines(self.machines().into_iter().filter(|other| *other != machine).collect());
        self.continue_from(cluster, &state)
    }

    pub(super) fn recover_cut_off(&mut self, machine: usize) {
        self.operator.rival = self.run_recover(machine, true).map(|_| machine);
    }

    fn lose_machines(&mut self, machines: Vec<usize>) {
        for machine in machines {
            self.switch_off(machine);
            self.wipe(machine);
        }
    }

    /// Does what the command does to a stopped relay's folder. If it refuses or warns, the operator only starts the machine again.
    fn run_recover(&mut self, machine: usize, is_mistake: bool) -> Option<(ClusterId, StateMachine)> {
        let has_all_rooms = self.keeping().is_none_or(|mut keeping| keeping.can_recover_relay(machine));
        let Some((survivor, former, known)) = self.survivor_on(machine).filter(|_| has_all_rooms) else {
            (self.operator.procedure, self.operator.steps) = (None, [Step::Start(machine)].into());
            return None;
        };
        self.note(survivor, "recovered", || "founds a new cluster with `wordraft recover`".to_owned());
        for node in self.hosted_by(machine) {
            self.engine.durability.forgives_all(node);
            self.engine.members.get_mut(&node)?.disk.edit(|log| *log = Log::default());
            self.trace_process(node, Process::Crashed);
        }
        let (cluster, state) = self.found(survivor, known.machine, known.last);
        self.relays.all[machine].disk.recover(&RoomName::default(), cluster, former);
        if let Some(mut keeping) = self.keeping() {
            keeping.recover_relay(machine, is_mistake);
        }
        Some((cluster, state))
    }

    /// The machine's node with the latest log, and its cluster. `None` if it lacks blocks, or the machine has a majority.
    fn survivor_on(&self, machine: usize) -> Option<(NodeId, ClusterId, RecoveredState)> {
        let nodes = self.hosted_by(machine);
        let read = |node: &NodeId| {
            let disk = &self.engine.members[node].disk;
            let cluster = disk.cluster().filter(|cluster| Some(*cluster) == self.acknowledging)?;
            Some((*node, cluster, RecoveredState::read(disk.log()).ok()?))
        };
        let (node, cluster, known) =
            nodes.iter().filter_map(read).max_by_key(|(.., known)| (known.last.term, known.last.index))?;
        let voters = known.membership.all_voters();
        let is_lost = nodes.iter().filter(|node| voters.contains(node)).count() <= voters.len() / 2;
        let is_whole = live_blocks(&known.machine).all(|block| self.engine.members[&node].keeps(&block.hash));
        (!voters.is_empty() && is_lost && is_whole).then_some((node, cluster, known))
    }

    /// Makes a stopped node with an empty log the only member of a new cluster.
    fn found(&mut self, node: NodeId, machine: StateMachine, last: Position) -> (ClusterId, StateMachine) {
        let (cluster, sequence) = (ClusterId::random(&mut self.operator.rng), PersistSequence::default());
        let disk = &mut self.engine.members.get_mut(&node).expect("it is hosted").disk;
        disk.write(Persist { sequence, operations: founder(node, cluster, machine, last).into() });
        disk.sync(sequence).expect("only real stores fail");
        let state = RecoveredState::read(disk.log()).expect("it was just written").machine;
        self.relays.reserved.insert(cluster);
        self.trace_process(node, Process::Crashed);
        (cluster, state)
    }

    /// Judges the former cluster's history, and from now on holds the new cluster to its first state. No node is running.
    fn continue_from(&mut self, cluster: ClusterId, machine: &StateMachine) -> Result<(), Violation> {
        self.judge()?;
        (self.acknowledging, self.operator.spread_at) = (Some(cluster), None);
        self.workload.continue_from(machine);
        self.keys.continue_from(machine.state()).map_err(Violation::Keys)
    }
}
