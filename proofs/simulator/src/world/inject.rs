//! Injects faults, within the bounds that the cluster guarantees to survive.

use super::mesh::RelayEvent;
use super::{Due, Stall, World};
use crate::faults::Fault;
use crate::slow_link::SlowLink;
use crate::targeted_crash::RaftState;
use base::ids::NodeId;
use base::limits;
use base::time::Duration;
use node::wire::session::Kind;
use node::{BlockName, Input, live_blocks};
use simulation::disk;
use simulation::member::Member;
use trace::Process;

/// More than this many members would only make runs slow.
const MEMBERS_MAX: usize = 7;

impl World {
    /// The process dies, and the relay notices.
    pub(super) fn kill(&mut self, node: NodeId) {
        let Some((member, rng)) = self.engine.kill(node) else { return };
        member.disk.crash(rng);
        self.trace_process(node, Process::Crashed);
        self.sleepers.remove(&node);
        self.workload.lost(node);
        let turns = self.keys.lost(node, self.engine.now, &mut self.engine.rng);
        self.take_turns(turns);
        self.hang_up(node).into_iter().for_each(|seated| self.leave(seated, false));
    }

    /// The member leaves for good, with its disk.
    pub(super) fn remove(&mut self, node: NodeId) {
        self.kill(node);
        self.trace_process(node, Process::Absent);
        self.engine.members.remove(&node);
    }

    pub(super) fn fault(&mut self) {
        if !self.troubled {
            return;
        }
        let nodes: Vec<NodeId> = self.engine.members.keys().copied().collect();
        let draw = if self.is_slow { Fault::draw_slow } else { Fault::draw };
        let fault = draw(&nodes, &mut self.engine.rng);
        let fault = if self.operator.is_present() { fault.for_operator() } else { fault };
        // Other faults would disrupt a series of targeted crashes.
        let pause_max = if matches!(fault, Fault::TargetedCrash(_)) { 6_000 } else { 1_500 };
        let next = self.engine.now
            + self.engine.rng.between(Duration::from_millis(20), Duration::from_millis(pause_max))
                * self.operator.calm;
        self.engine.plan(next, Due::Fault);
        if self.engine.now < self.operator.spared_until {
            return;
        }
        self.faults += 1;
        self.transcript.line(self.engine.now, || format!("-- {fault:?}"));
        self.close_tabs();
        self.inject(fault, nodes);
    }

    /// `nodes`: the members when the fault was drawn.
    fn inject(&mut self, fault: Fault, nodes: Vec<NodeId>) {
        match fault {
            Fault::Crash { node, down } => self.crash(node, down),
            Fault::CrashLeader { down } => {
                if let Some(leader) = self.leader() {
                    self.crash(leader, down);
                }
            }
            Fault::CrashAll { down } => {
                nodes.into_iter().for_each(|node| self.crash(node, down));
            }
            // Leases assume that clocks keep running.
            Fault::Freeze { node, time, stops_clock } => {
                self.freeze(node, time, stops_clock && !self.engine.config.raft.lease_reads);
            }
            Fault::SetClock { node } => {
                if let Some(member) = self.engine.members.get_mut(&node) {
                    self.clock_bounds.step(&mut member.clock, &mut self.engine.rng);
                    self.note(node, "clock", || "sees its clock jump".to_owned());
                }
            }
            Fault::Disconnect { node, time } => self.disconnect(node, time),
            Fault::Partition { group, one_way } => {
                let others: Vec<NodeId> =
                    self.engine.members.keys().copied().filter(|node| !group.contains(node)).collect();
                self.cut(&group, &others, one_way);
            }
            Fault::Cut { from, to } => self.cut(&[from], &[to], true),
            Fault::Heal => self.heal(),
            Fault::Weather(weather) => {
                self.network.weather = weather;
                self.announce("network", || weather.to_string());
            }
            Fault::Rot { node } => self.rot(node),
            Fault::Full { node, time } => {
                if let Some(member) = self.engine.members.get_mut(&node) {
                    member.full_until = self.engine.now + time;
                    self.workload.disk_filled();
                    self.note(node, "full", || format!("has a full disk for {} ms", time.as_millis()));
                }
            }
            Fault::OldLog { node, down } => self.log_gets_old(node, down),
            Fault::Replace { node } => self.replace(node),
            Fault::SlowLink { node, bytes_per_second } => {
                self.network.slow_links.entry(node).or_insert_with(|| SlowLink::new(bytes_per_second));
            }
            Fault::Stall { node, time, includes_log } => {
                self.stalls.insert(node, Stall { until: self.engine.now + time, includes_log });
            }
            Fault::Foreign => self.foreign_joins(),
            Fault::Join => self.join(Kind::Tab),
            Fault::Stop { nodes, returns, down } => self.stop_together(nodes, returns, down),
            Fault::Guests { guests, stay } => self.guests_join(guests, stay),
            Fault::TargetedCrash(crash) => {
                // Its triggers need a working cluster.
                self.heal();
                self.targeted_crash = Some(crash);
            }
        }
    }

    /// With several relays, the member may instead move at once, while its relay still waits for a timeout.
    fn disconnect(&mut self, node: NodeId, time: Duration) {
        // A frozen member may be disconnected already, and would see the second loss after reconnecting.
        let Some(seated) = self.relays.seated(node) else { return };
        self.note(node, "disconnect", || "loses its connection to the relay".to_owned());
        if self.relays.are_several() && self.relays.rng.below(2) == 0 {
            self.relays.half_open.push((node, seated));
            self.engine.plan(self.engine.now + limits::SILENCE_MAX, Due::Relay(RelayEvent::TimedOut(seated)));
            return self.lose_connection(node, None);
        }
        self.hang_up(node);
        self.leave(seated, true);
        let boot = self.engine.boot_of(node);
        self.engine.plan_input(self.engine.now, node, Input::Disconnected);
        self.engine.plan(self.engine.now + time, Due::Connect { node, boot });
    }

    /// Crashes `node` if its last transition triggers the pending targeted crash.
    pub(super) fn strike(&mut self, node: NodeId, before: RaftState, after: RaftState) {
        let Some(crash) = self.targeted_crash.take_if(|crash| crash.strikes(before, after)) else { return };
        self.faults += 1;
        self.transcript.line(self.engine.now, || format!("-- {node:?} triggers {crash:?}"));
        let victims =
            if crash.is_power_cut() { self.engine.members.keys().copied().collect() } else { vec![node] };
        for victim in victims {
            let down = crash.down(&mut self.engine.rng);
            self.crash(victim, down);
        }
        if let Some(fallen) = crash.fallen() {
            self.engine.plan(self.engine.now, Due::Start { node: fallen });
        }
        self.targeted_crash = crash.next(node, &mut self.engine.rng);
    }

    fn cut(&mut self, group: &[NodeId], others: &[NodeId], one_way: bool) {
        for &inside in group {
            for &outside in others {
                self.network.cut(inside, outside);
                if !one_way {
                    self.network.cut(outside, inside);
                }
            }
        }
        if group.is_empty() || others.is_empty() || group == others {
            return;
        }
        let [group, others] = [group, others].map(|nodes| trace::list(nodes.iter().map(NodeId::to_string)));
        self.announce("cut", || match one_way {
            true => format!("Messages from {group} to {others} are now lost"),
            false => format!("The network is split, with {group} on one side and {others} on the other"),
        });
        self.trace_cuts();
    }

    pub(super) fn heal(&mut self) {
        if self.network.heal() {
            self.announce("heal", || "The network is back to normal".to_owned());
            self.trace_cuts();
        }
    }

    fn join(&mut self, kind: Kind) {
        if self.engine.members.values().filter(|member| !member.is_guest()).count() < MEMBERS_MAX {
            self.newcomer(kind);
        }
    }

    /// A founder crashed before it notified the relay, and another cluster took the room. As an operator would, this
    /// wipes its disk and adds it as a new member.
    pub(super) fn start_over(&mut self, node: NodeId) {
        self.note(node, "start over", || {
            "belongs to a cluster that was never founded, and starts over".to_owned()
        });
        let Some(kind) = self.engine.members.get(&node).map(|member| member.profile.kind) else { return };
        self.remove(node);
        match self.operator.hosts.get(&node) {
            Some(&machine) => self.add_server(machine),
            None => self.newcomer(kind),
        }
    }

    /// A disk is lost, and its member with it.
    fn replace(&mut self, node: NodeId) {
        let has_disk = self.engine.members.get(&node).filter(|member| member.profile.durable);
        let Some(kind) = has_disk.map(|member| member.profile.kind) else { return };
        if self.lost.is_some() || self.engine.members.len() < 4 || !self.can_spare(node) {
            return;
        }
        self.lost = Some(node);
        self.note(node, "lost disk", || "loses its disk".to_owned());
        self.remove(node);
        self.newcomer(kind);
    }

    /// Corrupts a block, but never its last good copy.
    fn rot(&mut self, node: NodeId) {
        if !self.rots {
            return;
        }
        let others: Vec<&Member> = self.engine.members.values().filter(|member| member.id != node).collect();
        let Some(member) = self.engine.members.get(&node) else { return };
        let may_rot = |name: &BlockName| match name {
            BlockName::Content(hash) => others.iter().any(|other| other.keeps(hash)),
            BlockName::Partial(_) | BlockName::Receipt(_) => true,
        };
        let names: Vec<BlockName> = member.disk.names().filter(may_rot).collect();
        for _ in 0..1 + self.engine.rng.below(8).min(names.len() as u64) {
            let Some(name) = names.get(self.engine.rng.below(names.len().max(1) as u64) as usize) else {
                return;
            };
            if let Some(member) = self.engine.members.get_mut(&node) {
                member.disk.rot(*name, &mut self.engine.rng);
            }
            self.note(node, "bit rot", || format!("gets a flipped bit in {}", disk::describe(*name)));
        }
    }

    /// Whether losing this disk is within the guarantees: no member is down, both halves of every possible
    /// configuration keep a majority, and no block loses its only copy, as it could just after the cluster has grown.
    fn can_spare(&self, node: NodeId) -> bool {
        let stays = |voter: &&NodeId| **voter != node && self.engine.members.contains_key(*voter);
        let others = || self.engine.members.values().filter(|member| member.id != node);
        let states =
            self.engine.members.values().filter_map(|member| Some(member.process.as_ref()?.node.machine()));
        let stored = states.flat_map(live_blocks).map(|block| block.hash);
        if !self.workload.blocks().chain(stored).all(|hash| others().any(|member| member.keeps(&hash))) {
            return false;
        }
        self.engine.members.values().all(|member| {
            let Some(process) = &member.process else { return false };
            let membership = process.node.inspect().raft.membership;
            [&membership.voters, &membership.outgoing]
                .iter()
                .all(|half| half.is_empty() || half.iter().filter(stays).count() * 2 > half.len())
        })
    }

    pub(super) fn leader(&self) -> Option<NodeId> {
        self.engine.members.values().find_map(|member| {
            let process = member.process.as_ref()?;
            process.node.inspect().raft.is_leader().then_some(member.id)
        })
    }
}
