//! The recovery phase: without faults, the cluster must converge and still have everything that it acknowledged.

use super::{Due, World};
use base::ids::{Hash, NodeId};
use base::limits;
use base::time::Duration;
use node::state_machine::{BlockRef, StateMachine};
use node::{BlockName, Input, live_blocks};
use raft::Membership;
use simulation::checker::Violation;
use simulation::disk;
use simulation::member::Member;

impl World {
    pub(super) fn end_trouble(&mut self) -> Result<(), Violation> {
        self.troubled = false;
        self.targeted_crash = None;
        for member in self.engine.members.values_mut() {
            member.full_until = self.engine.now;
            member.disk.calm();
        }
        self.announce("no faults", || {
            "The faults end. The cluster now has two minutes to recover".to_owned()
        });
        self.heal();
        let nodes: Vec<NodeId> = self.engine.members.keys().copied().collect();
        for node in nodes {
            let boot = self.engine.boot_of(node);
            match self.engine.members.get(&node).map(Member::is_up) {
                Some(true) => {
                    // A connection that ends at this very moment must be reported as lost before the next one begins.
                    if self.network.connection_of(node).is_none() {
                        self.engine.plan(self.engine.now, Due::Connect { node, boot });
                    }
                    self.engine.plan_input(self.engine.now + Duration::from_millis(1), node, Input::Deadline);
                }
                _ => self.engine.plan(self.engine.now, Due::Start { node }),
            }
        }
        let turns = self.keys.trouble_over(self.engine.now, &mut self.engine.rng);
        self.take_turns(turns);
        self.thaw_all()
    }

    /// Checks durability with a final power failure.
    pub(super) fn check_disks(&mut self) -> Result<(), Violation> {
        self.announce("power off", || {
            "The cluster has recovered. A last power failure tests its disks".to_owned()
        });
        for member in self.engine.members.values_mut() {
            member.disk.crash(&mut self.engine.rng);
            if let Some(what) = member.disk.lost() {
                return Err(Violation::Lost { node: member.id, what: what.to_owned() });
            }
        }
        Ok(())
    }

    /// Adds the final state of all members and the network to the transcript, for debugging.
    pub(super) fn dump_state(&mut self) {
        if let Some(mut keeping) = self.keeping() {
            keeping.dump_state();
        }
        for member in self.engine.members.values() {
            let sleeps = if self.sleepers.contains_key(&member.id) { ", frozen" } else { "" };
            let stands = member.process.as_ref().map_or("is down".to_owned(), |process| {
                let raft = process.node.inspect().raft;
                let voters = &raft.membership.voters;
                format!(
                    "{:?} in term {}, leader {:?}, log to {}, committed to {}, voters {voters:?}{sleeps}",
                    raft.role, raft.term, raft.leader, raft.last, raft.commit
                )
            });
            let name = self.transcript.name(member.id);
            self.transcript.line(self.engine.now, || format!("== {name}: {stands}; {:?}", member.clock));
        }
        self.transcript.line(self.engine.now, || format!("== {}", self.network));
    }

    /// The first unmet condition of recovery, if any.
    pub(super) fn what_is_missing(&mut self) -> Result<Option<String>, Violation> {
        if let Some(step) = self.operator.steps.front() {
            return Ok(Some(format!("the end of the operator's step {step:?}")));
        }
        if let Some(missing) = self.keeping().and_then(|keeping| keeping.missing()) {
            return Ok(Some(missing));
        }
        let seen: Vec<_> = (self.engine.members.values())
            .filter_map(|member| Some((member.id, member.process.as_ref()?.node.inspect())))
            .collect();
        if seen.len() < self.engine.members.len() {
            return Ok(Some("the start of all members".to_owned()));
        }
        let Some((leader, top)) = seen.iter().find(|(_, node)| node.raft.is_leader() && node.raft.ready)
        else {
            return Ok(Some("a leader".to_owned()));
        };
        if let Some((behind, _)) = seen.iter().find(|(_, node)| node.applied != top.applied) {
            return Ok(Some(format!("{behind} at the leader's index")));
        }
        let leader = *leader;
        let Some(process) = self.engine.members.get(&leader).and_then(|member| member.process.as_ref())
        else {
            return Ok(Some("a leader".to_owned()));
        };
        if !process.node.machine().is_converted() {
            return Ok(Some("the conversion".to_owned()));
        }
        self.named = self.faulty.named(process.node.state())?;
        if let Some(missing) = self.workload.missing(process.node.machine())? {
            return Ok(Some(missing));
        }
        let clients = self.workload.stored_clients.as_ref();
        if let Some(missing) = clients.and_then(|clients| clients.missing(self.engine.members.values())) {
            return Ok(Some(missing));
        }
        if let Some(missing) = self.keys.missing(process.node.state())? {
            return Ok(Some(missing));
        }
        self.told_in_full = self.keys.is_told_in_full(process.node.state());
        if self.memory.votes_in(&top.raft.membership) {
            return Ok(Some("votes of members with a disk alone".to_owned()));
        }
        if let Some(missing) = self.missing_of_relays(&top.raft.membership.voters) {
            return Ok(Some(missing));
        }
        let lost = |hash: &Hash| !self.is_on_disk(hash);
        if let Some(hash) = self.workload.blocks().find(lost) {
            return Ok(Some(format!("block {hash:?} of an acknowledged document")));
        }
        let rotten = self.engine.members.values().find_map(|member| Some((member.id, member.disk.rotten()?)));
        if let Some((node, name)) = rotten {
            return Ok(Some(format!("the repair of {}, which is damaged on {node}", disk::describe(name))));
        }
        let in_danger = self.in_danger(&top.raft.membership, process.node.machine());
        if in_danger.is_none() {
            let found =
                |name| self.engine.members.values().find_map(|member| member.disk.whole(name).cloned());
            self.workload.check_tables(process.node.state(), |hash| found(BlockName::Content(hash)))?;
        }
        Ok(in_danger)
    }

    /// Finds a block that is under-replicated, or would be lost with a minority of the voters.
    fn in_danger(&self, membership: &Membership, machine: &StateMachine) -> Option<String> {
        if membership.is_joint() {
            return Some("the end of a change of voters".to_owned());
        }
        let disks = self
            .engine
            .members
            .values()
            .filter(|member| member.profile.durable && !member.is_guest())
            .count();
        let in_danger = |block: &BlockRef| {
            let holds_it = |voter: &&NodeId| {
                self.engine.members.get(*voter).is_some_and(|member| holds(member, &block.hash))
            };
            let copies = membership.voters.iter().filter(holds_it).count();
            let kept = self.engine.members.values().filter(|member| member.keeps(&block.hash)).count();
            copies < membership.voters.len().div_ceil(2) || kept < disks.min(limits::COPIES)
        };
        let block = live_blocks(machine).find(in_danger)?;
        let holders: Vec<String> = (self.engine.members.values())
            .filter(|member| holds(member, &block.hash))
            .map(|member| member.id.to_string())
            .collect();
        Some(format!(
            "enough copies of block {:?} on disks (it is held by {}, on disk or in memory)",
            block.hash,
            trace::list(holders)
        ))
    }
}

fn holds(member: &Member, hash: &Hash) -> bool {
    member.disk.holds(BlockName::Content(*hash))
}
