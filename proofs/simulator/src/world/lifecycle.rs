//! The lifecycle of members: joining, crashing and shutting down, and invited groups that leave with their disks.

use super::{Due, World};
use crate::workload::Call;
use base::ids::{Hash, NodeId};
use base::time::Duration;
use node::api::Request;
use node::state_machine::JobState;
use node::wire::session::{Eligibility, Kind, Profile};
use node::{Input, RequestId, live_blocks};
use simulation::disk::Disk;
use simulation::member::Member;

impl World {
    pub(super) fn newcomer(&mut self, kind: Kind) {
        let soon = self.engine.rng.between(Duration::ZERO, Duration::from_millis(300));
        self.join_after(soon, kind, Eligibility::AtOnce);
    }

    pub(super) fn join_after(&mut self, delay: Duration, kind: Kind, eligibility: Eligibility) -> NodeId {
        let id = NodeId::random(&mut self.engine.rng);
        let domain = self.engine.rng.next_u64();
        let clock = self.clock_bounds.clock(&mut self.engine.rng);
        let name = self.transcript.next_name();
        let durable = eligibility == Eligibility::Never || self.memory.gives_disk(id, kind);
        let profile =
            Profile { threads: 2, domain, durable, eligibility, reserves: true, ..Profile::new(name, kind) };
        self.meet(id, &profile);
        let disk = if durable { self.disks.disk_of(kind) } else { Disk::default() };
        self.engine.members.insert(id, Member::new(id, profile, clock, disk));
        self.engine.plan(self.engine.now + delay, Due::Start { node: id });
        id
    }

    /// With several relays, each runs one of the first servers, and the first relay sometimes two more.
    pub(super) fn host_servers(&mut self) {
        if !self.relays.are_several() {
            return;
        }
        let extra = if self.relays.rng.below(4) == 0 { 2 } else { 0 };
        (0..extra).for_each(|_| self.newcomer(Kind::Server));
        let hosts = std::iter::repeat_n(0, extra).chain(0..self.relays.all.len());
        for (member, relay) in self.engine.members.values_mut().zip(hosts) {
            host(member, relay);
        }
    }

    pub(super) fn crash(&mut self, node: NodeId, down: Duration) {
        self.end_process(node, down, ["crash", "crashes"]);
    }

    pub(super) fn shut_down(&mut self, node: NodeId, down: Duration) {
        self.end_process(node, down, ["stop", "stops"]);
    }

    /// Ends a process and restarts it after `down`. Members without a disk are spared while others depend on them.
    fn end_process(&mut self, node: NodeId, down: Duration, [caption, verb]: [&str; 2]) {
        let Some(member) = self.engine.members.get(&node).filter(|member| member.is_up()) else { return };
        let (kind, durable) = (member.profile.kind, member.profile.durable);
        if durable {
            self.note(node, caption, || verb.to_owned());
            self.kill(node);
            self.engine.plan(self.engine.now + down, Due::Start { node });
        } else if self.memory.is_expendable || self.is_unheard(node) {
            self.note(node, "closed", || "is closed, and loses all that it had in memory".to_owned());
            self.remove(node);
            self.join_after(down, kind, Eligibility::AtOnce);
        }
    }

    /// Whether the node is the only member of its cluster, and no request has been acknowledged.
    fn is_unheard(&self, node: NodeId) -> bool {
        let cluster = |member: &Member| member.disk.issued_cluster();
        let own = self.engine.members.get(&node).and_then(cluster);
        let is_alone = self.engine.members.values().all(|other| other.id == node || cluster(other) != own);
        // The relays would wait minutes for a member that they did not see leave.
        let is_connected = self.network.connection_of(node).is_some();
        own.is_some()
            && is_connected
            && is_alone
            && !self.workload.has_been_answered()
            && self.keys.answered == 0
    }

    /// Occasionally closes all tabs without a disk.
    pub(super) fn close_tabs(&mut self) {
        if self.memory.are_closed() {
            let tabs = self.engine.members.keys().copied().filter(|node| self.memory.contains(*node));
            tabs.collect::<Vec<NodeId>>()
                .into_iter()
                .for_each(|tab| self.crash(tab, Duration::from_millis(500)));
        }
    }

    /// Marks tabs without a disk as expendable, once members with disks have all votes and all acknowledged data.
    pub(super) fn look_at_disks(&mut self) {
        if self.memory.is_expendable || !self.workload.is_idle() || self.leader().is_none() || !self.is_kept()
        {
            return;
        }
        let has_settled = |member: &Member| {
            member.process.as_ref().is_some_and(|process| {
                let raft = process.node.inspect().raft;
                let is_running = |state: &JobState| matches!(state, JobState::Running);
                raft.is_settled()
                    && !self.memory.votes_in(&raft.membership)
                    && !process.node.state().jobs.values().any(|job| is_running(&job.state))
            })
        };
        let states =
            self.engine.members.values().filter_map(|member| Some(member.process.as_ref()?.node.machine()));
        let mut promised = self.workload.blocks().chain(states.flat_map(live_blocks).map(|block| block.hash));
        if self.engine.members.values().all(has_settled) && promised.all(|hash| self.is_on_disk(&hash)) {
            self.memory.is_expendable = true;
            self.transcript.line(self.engine.now, || "-- disks have all that was promised".to_owned());
        }
    }

    pub(super) fn is_on_disk(&self, hash: &Hash) -> bool {
        self.engine.members.values().any(|member| member.keeps(hash))
    }

    /// Adds a group of invited members to an established room, one group at a time.
    pub(super) fn guests_join(&mut self, guests: u64, stay: Duration) {
        if self.leader().is_none() || !self.is_kept() || !self.guests().is_empty() {
            return;
        }
        for number in 0..guests {
            let kind = if number % 2 == 0 { Kind::Server } else { Kind::Tab };
            self.join_after(Duration::ZERO, kind, Eligibility::Never);
        }
        self.engine.plan(self.engine.now + stay, Due::GuestsLeave);
    }

    pub(super) fn guests_leave(&mut self) {
        for guest in self.guests() {
            self.note(guest, "leave", || "was only invited, and leaves for good".to_owned());
            self.remove(guest);
        }
    }

    fn guests(&self) -> Vec<NodeId> {
        (self.engine.members.values()).filter(|member| member.is_guest()).map(|member| member.id).collect()
    }
}

/// Puts a server on the machine of a relay.
pub(super) fn host(member: &mut Member, relay: usize) {
    (member.host, member.profile.domain) = (Some(relay), relay as u64 + 1);
}

/// The time allowed for a graceful shutdown, as on servers.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(3);

/// Request ids from here on belong to shutdown requests.
const FIRST_REQUEST: u64 = 1 << 40;

/// A process that is shutting down.
pub(super) struct Stop {
    node: NodeId,
    boot: u64,
    down: Duration,
}

pub(super) fn is_stop_request(id: RequestId) -> bool {
    id.0 >= FIRST_REQUEST
}

impl World {
    pub(super) fn stop_together(&mut self, nodes: Vec<NodeId>, returns: bool, down: Duration) {
        for node in nodes {
            let Some(boot) =
                self.engine.members.get(&node).filter(|member| member.is_up()).map(|member| member.boot)
            else {
                continue;
            };
            let id = RequestId(FIRST_REQUEST + self.stops);
            self.stops += 1;
            self.note(node, "shutdown", || "begins to shut down".to_owned());
            self.stopping.insert(id, Stop { node, boot, down });
            self.call(Call { node, input: Input::request(id, Request::Leave { returns }) });
            self.engine.plan(self.engine.now + LEAVE_TIMEOUT, Due::Stop(id));
        }
    }

    pub(super) fn is_stopping(&self, node: NodeId) -> bool {
        self.stopping.values().any(|stop| stop.node == node)
    }

    pub(super) fn stop(&mut self, id: RequestId) {
        let Some(Stop { node, boot, down }) = self.stopping.remove(&id) else { return };
        if self.engine.boot_of(node) == boot {
            self.shut_down(node, down);
        }
        // A tab that others depend on is not closed after all.
        if self.engine.boot_of(node) == boot && self.engine.members.get(&node).is_some_and(Member::is_up) {
            self.call(Call { node, input: Input::Leaving(false) });
        }
    }
}
