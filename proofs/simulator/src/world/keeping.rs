//! Connects the [kept rooms](crate::kept) to the world: their events, and the operator's steps that concern them.

use super::World;
use crate::kept::Keeping;
use crate::procedures::{RoomStep, Step};
use base::ids::{NodeId, RelayId};
use node::safety::Outage;
use simulation::Scenario;
use simulation::checker::Violation;
use std::collections::BTreeSet;

/// A client comes at one tick of the relays in so many.
const TICKS_PER_VISIT: u64 = 15;

impl World {
    /// `None` in a run without kept rooms.
    pub(super) fn keeping(&mut self) -> Option<Keeping<'_>> {
        let kept = self.kept.as_mut()?;
        kept.engine.now = self.engine.now;
        Some(Keeping {
            kept,
            relays: &mut self.relays,
            transcript: &mut self.transcript,
            rival: self.operator.rival,
        })
    }

    /// Processes their events up to the main room's next one.
    pub(super) fn run_kept_rooms(&mut self) -> Result<(), Violation> {
        while let Some(kept) = &mut self.kept
            && kept.engine.next_at() < self.engine.next_at()
            && let Some(due) = kept.engine.advance()
        {
            self.engine.now = kept.engine.now;
            self.steps += 1;
            self.keeping().map_or(Ok(()), |mut keeping| keeping.happen(due))?;
            self.drain_relays()?;
        }
        Ok(())
    }

    pub(super) fn tick_kept_rooms(&mut self) -> Result<(), Violation> {
        let has_clients = self.troubled && self.acknowledging.is_some();
        let Some(mut keeping) = self.keeping() else { return Ok(()) };
        if has_clients && keeping.kept.engine.rng.below(TICKS_PER_VISIT) == 0 {
            keeping.begin_visit();
        }
        keeping.tick()
    }

    /// What the relay on `asked` says about an outage of `machine`. `answered` has the main room's nodes that have just answered.
    pub(super) fn rooms_permit(
        &mut self,
        asked: usize,
        outage: Option<Outage>,
        machine: usize,
        answered: &BTreeSet<NodeId>,
    ) -> bool {
        let Some(rooms) = self.kept.as_ref().and_then(|kept| kept.rooms_at(asked)) else { return true };
        let Some(outage) = outage else {
            return rooms.judge().weakest.is_none_or(|(least, _)| least.machines > 0);
        };

        let relays = self.relays.all[asked]
            .broker
            .iter()
            .flat_map(|broker| broker.mesh_status(broker.main_room()).relays);
        let hosts = answered.iter().filter_map(|node| self.operator.hosts.get(node));
        let left: Vec<String> = hosts.filter(|host| **host != machine).map(usize::to_string).collect();
        let affected: Vec<RelayId> = relays
            .filter(|it| !it.address.iter().any(|address| left.contains(address)))
            .map(|it| it.relay)
            .collect();
        let risks = rooms.risks(outage, &affected, &[]);
        self.transcript
            .line(self.engine.now, || format!("-- operator: relay {asked} names the risks {risks:?}"));
        risks.is_empty()
    }

    /// `false`: the operator has to wait, and try again.
    pub(super) fn take_room_step(&mut self, step: RoomStep) -> bool {
        match step {
            RoomStep::AwaitCalm => {
                self.operator.spares_relays = true;
                let are_up = self.machines().iter().all(|machine| self.relays.all[*machine].broker.is_some());
                return are_up && self.relays.stalled.values().all(|until| *until <= self.engine.now);
            }
            RoomStep::ReplaceIfPermitted { machine, attempts } => {
                if self.is_safe(Some(Outage::Wipe), machine) {
                    for step in [Step::Start(machine), Step::Wipe(machine), Step::Stop(machine)] {
                        self.operator.steps.push_front(step);
                    }
                } else if attempts > 0 {
                    self.operator.steps.push_front(Step::Room(RoomStep::ReplaceIfPermitted {
                        machine,
                        attempts: attempts - 1,
                    }));
                    self.operator.steps.push_front(Step::Pause(broker::TICK));
                }
            }
            RoomStep::DamageLog(machine) => {
                return self.keeping().is_none_or(|mut keeping| keeping.damage_log(machine));
            }
            RoomStep::Recover { machine, is_mistake } => {
                _ = self.keeping().and_then(|mut keeping| keeping.recover_room(machine, is_mistake))
            }
            RoomStep::Repair(machine) => {
                return self.keeping().is_none_or(|mut keeping| keeping.repair(machine));
            }
            RoomStep::DeleteAtRival => {
                if let Some(mut keeping) = self.keeping() {
                    keeping.delete_at_rival();
                }
            }
        }
        true
    }
}
