//! A whole cluster in memory and virtual time: a relay, disks, block stores and pools, for tests of nodes.
//!
//! Messages take [`HOP`], a write to disk takes [`SYNC`]. A crash loses what is not synced. After every input the
//! invariants are checked: one leader in a term, one state at an applied index.

pub(super) mod desk;
mod driver;
mod relay;

use super::api::{Event, Reply, Request, RequestError, What};
use super::{
    BlockName, ComputeTask, Input, Node, NodeConfig, Outgoing, Persist, RequestId, Stored, friendly_name,
};
use crate::compute::faulty::FaultyCounter;
use crate::compute::server::ServerTask;
use crate::program::{Level, Program};
use crate::state_machine::{Command, Stamped};
use crate::wire::session::{Profile, RelayFrame};
use base::ids::{ClusterId, Hash, Kind, NodeId};
use base::rng::Rng;
use base::time::{Duration, Time};
use broker::ConnectionId;
use bytes::Bytes;
use raft::{Index, Status, Term};
use relay::Relay;
use std::collections::{BTreeMap, BTreeSet};

pub(super) const HOP: Duration = Duration::from_millis(1);
pub(super) const SYNC: Duration = Duration::from_millis(2);
const COMPUTE: Duration = Duration::from_millis(5);
const RECONNECT: Duration = Duration::from_millis(50);

/// Virtual time after which a test that waits has failed.
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) struct Cluster {
    pub now: Time,
    pub config: NodeConfig,
    /// The program version of new nodes.
    pub program: Program,
    /// Members that return wrong counts.
    pub liars: BTreeMap<NodeId, FaultyCounter>,
    /// The clock skew of members.
    pub ahead: BTreeMap<NodeId, Duration>,
    /// Frames for which this returns false are dropped.
    pub link: Box<dyn Fn(NodeId, NodeId) -> bool>,
    /// The most [steps](crate::steps) that an input has taken.
    pub steps_max: usize,
    /// If set, server tasks never end. Each is listed here until it is cancelled.
    pub endless_tasks: Option<Vec<(NodeId, crate::Ticket)>>,
    rng: Rng,
    members: BTreeMap<NodeId, Member>,
    relay: Relay,
    coming: BTreeMap<(Time, u64), (NodeId, Coming)>,
    sequence: u64,
    replies: BTreeMap<RequestId, Result<Reply, RequestError>>,
    requests: u64,
    pub events: Vec<(NodeId, Event)>,
    leaders: BTreeMap<(Option<ClusterId>, Term), NodeId>,
    digests: BTreeMap<(Option<ClusterId>, Index), u64>,
    /// Members whose memory was damaged on purpose: their states are not compared.
    damaged: BTreeSet<NodeId>,
}

struct Member {
    node: Option<Node>,
    /// Counts restarts, so that events for an earlier run can be dropped.
    run: u32,
    profile: Profile,
    disk: Disk,
    deadline: Option<Time>,
    /// The queued events of a frozen tab, whose timers do not fire.
    frozen: Option<Vec<Coming>>,
    /// A disk that hangs: no write to it is acknowledged.
    hung: Option<Vec<Coming>>,
    /// The same for the block store, and the tasks that read it.
    hung_blocks: Option<Vec<Coming>>,
}

#[derive(Default)]
struct Disk {
    cluster: Option<ClusterId>,
    raft: raft::Stored,
    blocks: BTreeMap<BlockName, Bytes>,
    /// Corrupted blocks.
    rotten: BTreeSet<BlockName>,
    is_full: bool,
    is_read_only: bool,
    /// The number of blocks rejected for lack of space.
    refused: u32,
    /// The blocks that tasks have read whole.
    read: Vec<BlockName>,
}

/// A delayed event for a node.
enum Coming {
    Hello { run: u32 },
    Frame { connection: ConnectionId, frame: Box<RelayFrame> },
    Input { run: u32, input: Box<Input> },
    Synced { run: u32, persist: Persist, send: Vec<Outgoing> },
    Compute { run: u32, task: ComputeTask },
    Serve { run: u32, task: Box<ServerTask> },
}

impl Cluster {
    pub fn new(seed: u64) -> Cluster {
        let now = Time::from_millis(1_000_000);
        Cluster {
            now,
            config: NodeConfig::default(),
            program: Program::this(),
            liars: BTreeMap::new(),
            ahead: BTreeMap::new(),
            link: Box::new(|_, _| true),
            steps_max: 0,
            endless_tasks: None,
            rng: Rng::from_u64(seed),
            members: BTreeMap::new(),
            relay: Relay::new(now),
            coming: BTreeMap::new(),
            sequence: 0,
            replies: BTreeMap::new(),
            requests: 0,
            events: Vec::new(),
            leaders: BTreeMap::new(),
            digests: BTreeMap::new(),
            damaged: BTreeSet::new(),
        }
    }

    /// A cluster of `count` servers with as many voters as the autopilot allows.
    pub fn of_servers(seed: u64, count: usize) -> (Cluster, Vec<NodeId>) {
        Cluster::of_servers_with(NodeConfig::default(), seed, count)
    }

    pub fn of_servers_with(config: NodeConfig, seed: u64, count: usize) -> (Cluster, Vec<NodeId>) {
        let mut cluster = Cluster::new(seed);
        cluster.config = config;
        let nodes: Vec<NodeId> = (0..count).map(|_| cluster.start(Kind::Server)).collect();
        let voters = if count.is_multiple_of(2) { count - 1 } else { count }.min(7);
        cluster.wait("every server to be a member", |cluster| cluster.is_settled(voters, count));
        (cluster, nodes)
    }

    /// A new node with an empty disk.
    pub fn start(&mut self, kind: Kind) -> NodeId {
        let node = NodeId::random(&mut self.rng);
        let domain = self.rng.next_u64();
        let program = self.program.clone();
        let profile = Profile {
            threads: 2,
            domain,
            program,
            reserves: true,
            ..Profile::new(friendly_name(node), kind)
        };
        self.members.insert(
            node,
            Member {
                node: None,
                run: 0,
                profile,
                disk: Disk::default(),
                deadline: None,
                frozen: None,
                hung: None,
                hung_blocks: None,
            },
        );
        self.restart(node);
        node
    }

    /// Starts a node that founds an empty cluster in another room, then disconnects.
    pub fn start_elsewhere(&mut self, kind: Kind) -> NodeId {
        self.start_elsewhere_with(kind, |cluster, node| {
            cluster.wait("a cluster of its own", |cluster| {
                cluster.node(node).state().programs.level() == Level::NEWEST
            });
        })
    }

    /// The same, but it disconnects after `stay`.
    pub fn start_elsewhere_with(&mut self, kind: Kind, stay: impl FnOnce(&mut Cluster, NodeId)) -> NodeId {
        let room = std::mem::replace(&mut self.relay.room, "elsewhere".parse().expect("a name"));
        let node = self.start(kind);
        stay(self, node);
        self.relay.room = room;
        self.disconnect(node);
        node
    }

    /// Sets whether the relay ignores reservation requests.
    pub fn withhold_room(&mut self, is_withheld: bool) {
        self.relay.is_withheld = is_withheld;
    }

    pub fn restart(&mut self, id: NodeId) {
        self.restart_cut_off(id);
        self.connect(id);
    }

    pub fn restart_cut_off(&mut self, id: NodeId) {
        let seed = self.rng.bytes();
        let now = self.now + self.ahead_of(id);
        let member = self.members.get_mut(&id).expect("a member of this test");
        assert!(member.node.is_none(), "{id:?} runs already");
        let disk = &member.disk;
        let blocks = disk.blocks.iter().map(|(name, bytes)| (*name, bytes.len() as u64)).collect();
        let stored = Stored { cluster: disk.cluster, raft: disk.raft.clone(), blocks };
        let node = Node::new(id, member.profile.clone(), self.config.clone(), stored, seed, now);
        member.node = Some(node.expect("what this node stored itself"));
        member.run += 1;
        let is_server = member.profile.kind == Kind::Server;
        self.handle(id, Input::Deadline);
        if is_server {
            self.handle(id, Input::request(driver::OF_THE_DRIVER, Request::AcceptServerTasks));
        }
    }

    /// The node stops, and starts with another program.
    pub fn install(&mut self, id: NodeId, program: Program) {
        self.crash(id);
        self.members.get_mut(&id).expect("a member of this test").profile.program = program;
        self.restart(id);
    }

    /// Like [`Cluster::install`], but the relay does not keep an outdated program out.
    pub fn install_unnoticed(&mut self, id: NodeId, program: Program) {
        self.relay.is_deceived = true;
        self.install(id, program);
    }

    /// The process is killed: the relay notices at once, and what was not synced is lost.
    pub fn crash(&mut self, id: NodeId) {
        let member = self.members.get_mut(&id).expect("a member of this test");
        member.node = None;
        member.deadline = None;
        self.drop_connection(id);
    }

    /// Erases a stopped node's disk.
    pub fn wipe(&mut self, id: NodeId) {
        self.members.get_mut(&id).expect("a member of this test").disk = Disk::default();
    }

    /// Corrupts a stored block.
    pub fn rot(&mut self, id: NodeId, name: BlockName) {
        self.members.get_mut(&id).expect("a member of this test").disk.rot(name);
    }

    /// Sets whether a member's disk is full.
    pub fn fill(&mut self, id: NodeId, is_full: bool) {
        self.members.get_mut(&id).expect("a member of this test").disk.is_full = is_full;
    }

    /// Fails every further write of a block.
    pub fn make_read_only(&mut self, id: NodeId) {
        self.members.get_mut(&id).expect("a member of this test").disk.is_read_only = true;
    }

    /// The number of blocks that a member's disk rejected for lack of space.
    pub fn refused_by(&self, id: NodeId) -> u32 {
        self.members[&id].disk.refused
    }

    /// Adds blocks to a stopped node's disk.
    pub fn add_blocks(&mut self, id: NodeId, blocks: impl Iterator<Item = Bytes>) {
        let disk = &mut self.members.get_mut(&id).expect("a member of this test").disk;
        disk.blocks.extend(blocks.map(|bytes| (BlockName::Content(Hash::of(&bytes)), bytes)));
    }

    /// Edits a stopped node's log.
    pub fn edit_disk(&mut self, id: NodeId, change: impl FnOnce(&mut raft::Stored)) {
        change(&mut self.members.get_mut(&id).expect("a member of this test").disk.raft);
    }

    /// The browser stops a tab's timers and messages; its connection stays.
    pub fn freeze(&mut self, id: NodeId) {
        self.members.get_mut(&id).expect("a member of this test").frozen = Some(Vec::new());
    }

    pub fn thaw(&mut self, id: NodeId) {
        let held = self.members.get_mut(&id).expect("a member of this test").frozen.take();
        for coming in held.into_iter().flatten() {
            self.later(Duration::ZERO, id, coming);
        }
    }

    /// Like [`Cluster::thaw`], but the node gets its inputs before it notices its overdue deadline.
    pub fn thaw_with_inputs_first(&mut self, id: NodeId) {
        let held = self.members.get_mut(&id).expect("a member of this test").frozen.take();
        held.into_iter().flatten().for_each(|coming| self.arrive(id, coming));
    }

    pub fn hang_disk(&mut self, id: NodeId) {
        self.members.get_mut(&id).expect("a member of this test").hung = Some(Vec::new());
    }

    pub fn hang_blocks(&mut self, id: NodeId) {
        self.members.get_mut(&id).expect("a member of this test").hung_blocks = Some(Vec::new());
    }

    pub fn heal_disk(&mut self, id: NodeId) {
        let member = self.members.get_mut(&id).expect("a member of this test");
        for coming in [member.hung.take(), member.hung_blocks.take()].into_iter().flatten().flatten() {
            self.later(Duration::ZERO, id, coming);
        }
    }

    pub fn connect(&mut self, id: NodeId) {
        let run = self.members[&id].run;
        self.later(HOP, id, Coming::Hello { run });
    }

    /// The connection breaks: both sides notice at once.
    pub fn disconnect(&mut self, id: NodeId) {
        self.drop_connection(id);
        self.handle(id, Input::Disconnected);
    }

    /// Changes a node's profile.
    pub fn show(&mut self, id: NodeId, change: impl FnOnce(&mut Profile)) {
        let member = self.members.get_mut(&id).expect("a member of this test");
        change(&mut member.profile);
        let profile = member.profile.clone();
        self.handle(id, Input::Profile(profile));
    }

    /// A node reconnects with another link, which changes the relay's statement about it.
    pub fn relink(&mut self, id: NodeId, change: impl FnOnce(&mut Profile)) {
        self.disconnect(id);
        self.show(id, change);
        self.connect(id);
        self.run_for(RECONNECT);
    }

    pub fn request(&mut self, id: NodeId, request: Request) -> RequestId {
        let request_id = self.next_request();
        self.handle(id, Input::request(request_id, request));
        request_id
    }

    pub fn next_request(&mut self) -> RequestId {
        self.requests += 1;
        RequestId(self.requests)
    }

    /// Modifies a node directly, then lets it react.
    pub fn poke(&mut self, id: NodeId, change: impl FnOnce(&mut Node)) {
        let member = self.members.get_mut(&id).expect("a member of this test");
        change(member.node.as_mut().expect("a running node"));
        self.handle(id, Input::Deadline);
    }

    /// Changes a member's state behind the log's back.
    pub fn damage(&mut self, id: NodeId, command: Command) {
        self.damaged.insert(id);
        let stamped = Stamped { at: self.now, by: id, command };
        self.poke(id, |node| drop(node.env.machine.apply(stamped, &mut Vec::new())));
    }

    pub(super) fn ahead_of(&self, id: NodeId) -> Duration {
        self.ahead.get(&id).copied().unwrap_or_default()
    }

    /// Advances the time without handling events.
    pub fn skip(&mut self, duration: Duration) {
        self.now = self.now + duration;
    }

    pub fn is_answered(&self, id: RequestId) -> bool {
        self.replies.contains_key(&id)
    }

    pub fn reply(&mut self, id: RequestId) -> Option<Result<Reply, RequestError>> {
        self.replies.remove(&id)
    }

    pub fn ask(&mut self, id: NodeId, request: Request) -> Result<Reply, RequestError> {
        let request_id = self.request(id, request);
        self.wait("a reply", |cluster| cluster.replies.contains_key(&request_id));
        self.reply(request_id).expect("waited for")
    }

    pub fn run_for(&mut self, duration: Duration) {
        let until = self.now + duration;
        while self.step(until) {}
        self.now = until;
    }

    pub fn wait(&mut self, what: &str, is_so: impl Fn(&Cluster) -> bool) {
        let until = self.now + WAIT_TIMEOUT;
        while !is_so(self) {
            if !self.step(until) {
                panic!("waited in vain for {what}\n{}", self.describe());
            }
        }
    }

    /// Whether all running members follow one leader, with these numbers of voters and members.
    pub fn is_settled(&self, voters: usize, members: usize) -> bool {
        let Some(leader) = self.leader() else { return false };
        self.running().all(|node| {
            let status = self.status(node);
            status.leader == Some(leader)
                && status.membership.voters.len() == voters
                && status.membership.members().len() == members
                && status.is_settled()
        })
    }

    pub fn leader(&self) -> Option<NodeId> {
        let leaders = self.running().filter(|node| self.status(*node).is_leader());
        leaders.max_by_key(|node| self.status(*node).term)
    }

    pub fn follower(&self) -> NodeId {
        let leader = self.leader();
        let voters = self.running().filter(|node| self.status(*node).membership.is_voter(*node));
        voters.into_iter().find(|node| Some(*node) != leader).expect("a follower")
    }

    pub fn running(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.members.iter().filter(|(_, member)| member.node.is_some()).map(|(id, _)| *id)
    }

    pub fn node(&self, id: NodeId) -> &Node {
        self.members[&id].node.as_ref().expect("a running node")
    }

    pub fn status(&self, id: NodeId) -> &Status {
        self.node(id).consensus.status()
    }

    pub fn kind(&self, id: NodeId) -> Kind {
        self.members[&id].profile.kind
    }

    /// The blocks that tasks have read since the last call, on all members.
    pub fn take_reads(&mut self) -> Vec<BlockName> {
        self.members.values_mut().flat_map(|member| std::mem::take(&mut member.disk.read)).collect()
    }

    pub fn blocks_of(&self, id: NodeId) -> &BTreeMap<BlockName, Bytes> {
        &self.members[&id].disk.blocks
    }

    /// A node's timeline, in order.
    pub fn told_by(&self, id: NodeId) -> Vec<&What> {
        (self.events.iter())
            .filter(|(node, _)| *node == id)
            .filter_map(|(_, event)| match event {
                Event::Happened(happening) => Some(&happening.what),
                _ => None,
            })
            .collect()
    }

    fn describe(&self) -> String {
        let line = |id: NodeId| {
            let status = self.status(id);
            let voters: Vec<String> =
                status.membership.voters.iter().map(|voter| format!("{voter:?}")).collect();
            format!(
                "{id:?} {:?} term {} leader {:?} commit {} last {} voters {voters:?} of {}\n",
                status.role,
                status.term,
                status.leader,
                status.commit,
                status.last,
                status.membership.members().len()
            )
        };
        self.running().map(line).collect()
    }
}
