//! A counter replicated across three members in one process: `cargo run -p wordraft-raft --example raft_counter`
//!
//! The network is a queue, the disks are in memory, and the clock advances whenever the queue is empty.

use raft::{
    Bytes, Config, Duration, Entry, Message, NodeId, Output, Payload, Position, Raft, Rng, Stored, Time,
};
use std::collections::{BTreeMap, VecDeque};

#[derive(Default)]
struct Member {
    /// `None` while the member is stopped. Its disk survives.
    raft: Option<Raft>,
    disk: Stored,
    /// The state machine: all committed increments.
    increments: Vec<Position>,
}

#[derive(Default)]
struct Cluster {
    now: Time,
    members: BTreeMap<NodeId, Member>,
    in_flight: VecDeque<(NodeId, NodeId, Message)>,
    /// The number of increments acknowledged to the client.
    acknowledged: usize,
}

fn main() {
    let ids = [1, 2, 3].map(|number| NodeId::from_bytes([number; 10]));
    let mut cluster = Cluster::default();
    // Bootstrap every member with the same initial configuration.
    for id in ids {
        let disk = Stored::bootstrap(ids);
        cluster.members.insert(id, Member { disk, ..Member::default() });
        cluster.start(id);
    }

    let leader = cluster.wait_for_leader();
    (0..3).for_each(|_| cluster.increment(leader));
    let lost = cluster.input(leader, |raft, now| raft.propose(now, [Bytes::from("+1")]));
    assert!(lost.is_some_and(|proposed| proposed.is_ok()));
    cluster.in_flight.clear();
    cluster.members.get_mut(&leader).expect("it is one of three").raft = None;
    cluster.say(leader, "accepts one more command, but stops before replicating it: it is not acknowledged");

    let next = cluster.wait_for_leader();
    (0..2).for_each(|_| cluster.increment(next));
    cluster.start(leader);
    cluster.say(leader, "is back, with what is on its disk");
    let wanted = cluster.acknowledged;
    cluster.run_until(|cluster| cluster.members.values().all(|member| member.increments.len() == wanted));
    ids.iter().for_each(|id| cluster.say(*id, &format!("counts {wanted}, as many as were acknowledged")));
}

impl Cluster {
    fn start(&mut self, id: NodeId) {
        let member = self.members.get_mut(&id).expect("it has a disk");
        // After a restart, Raft delivers all committed entries again.
        member.increments.clear();
        let (disk, rng) = (member.disk.clone(), Rng::from_u64(id.as_bytes()[0].into()));
        member.raft =
            Some(Raft::new(id, Config::default(), disk, rng, self.now).expect("the disk is in order"));
    }

    fn wait_for_leader(&mut self) -> NodeId {
        let leads = |member: &Member| member.raft.as_ref().is_some_and(|raft| raft.status().ready);
        let leader =
            |cluster: &Cluster| cluster.members.iter().find(|(_, member)| leads(member)).map(|(id, _)| *id);
        self.run_until(|cluster| leader(cluster).is_some());
        let id = leader(self).expect("it was there just now");
        self.say(id, "leads: a majority has voted for it");
        id
    }

    /// Proposes an increment, and acknowledges it once it is committed at the proposed position.
    fn increment(&mut self, leader: NodeId) {
        let proposed = self.input(leader, |raft, now| raft.propose(now, [Bytes::from("+1")]));
        let position = proposed.expect("it runs").expect("it leads")[0].position();
        self.run_until(|cluster| cluster.members[&leader].increments.contains(&position));
        self.acknowledged += 1;
        let Position { term, index } = position;
        let place = format!("index {index} of term {term}");
        self.say(leader, &format!("has increment {} on a majority of disks, at {place}", self.acknowledged));
    }

    /// Delivers messages, advancing the clock whenever none are left.
    fn run_until(&mut self, is_done: impl Fn(&Cluster) -> bool) {
        while !is_done(self) {
            if let Some((from, to, message)) = self.in_flight.pop_front() {
                // Errors are normal here: late responses are rejected.
                self.input(to, |raft, now| _ = raft.step(now, from, message));
                continue;
            }
            self.now = self.now + Duration::from_millis(10);
            for id in self.members.keys().copied().collect::<Vec<_>>() {
                self.input(id, Raft::tick);
            }
        }
    }

    /// Feeds an input to a running member and processes its output.
    fn input<R>(&mut self, id: NodeId, input: impl FnOnce(&mut Raft, Time) -> R) -> Option<R> {
        let Member { raft, disk, increments } = self.members.get_mut(&id)?;
        let raft = raft.as_mut()?;
        let result = input(raft, self.now);
        loop {
            // This example has no reads, and its log stays too short for snapshots.
            let Output { send_now, persist, send_after_persist, committed, .. } = raft.take_output();
            self.in_flight.extend(send_now.into_iter().map(|(to, message)| (id, to, message)));
            let commands = committed.iter().filter(|entry| matches!(entry.payload, Payload::Command(_)));
            increments.extend(commands.map(Entry::position));
            let Some((sequence, writes)) = persist else { return Some(result) };
            writes.into_iter().for_each(|write| disk.apply(write));
            self.in_flight.extend(send_after_persist.into_iter().map(|(to, message)| (id, to, message)));
            raft.persisted(self.now, sequence);
        }
    }

    fn say(&self, id: NodeId, what: &str) {
        println!("{:>5} ms  member {} {what}", self.now.as_millis(), id.as_bytes()[0]);
    }
}
