//! The state shared by a node's components. Only the node changes its [`Env`] freely. Components can read it, and borrow the right to
//! change what they need: a [`Context`] for the data plane, [`Acting`] for proposals and membership, and [`Observing`] for gossip.

use super::api::{Event, Reply, RequestError, Trouble};
use super::config::NodeConfig;
use super::consensus::clock::ClusterClock;
use super::contract::{BlockOp, ComputeTask, Outgoing, Ready, RequestId, Ticket};
use super::forwarding::Forwarding;
use super::membership::machines::Machine;
use super::membership::reservation::Reservation;
use super::observe::names::LoggedMembers;
use crate::program::Program;
use crate::state_machine::{Author, Command, NewText, State, StateMachine};
use crate::wire::invitation::Permission;
use crate::wire::peer::{LostEntries, PeerMessage, Redundancy};
use crate::wire::proof::Proofs;
use crate::wire::session::{Class, Profile};
use base::ids::{Kind, NodeId};
use base::rng::Rng;
use base::time::Time;
use bytes::Bytes;
use raft::{Index, Membership, Term};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::sync::Arc;

/// The other nodes that are currently connected to the room.
pub(super) type Peers = BTreeMap<NodeId, Profile>;

/// A component's read access to the node, and the buffers for its output.
pub(super) struct Context<'a> {
    pub now: Time,
    pub me: NodeId,
    pub rng: &'a mut Rng,
    pub profile: &'a Profile,
    pub peers: &'a Peers,
    /// The replicated state, as far as this node has applied the log.
    pub state: &'a State,
    /// The state together with its indexes.
    pub machine: &'a StateMachine,
    pub applied: Index,
    pub clock: &'a ClusterClock,
    pub leader: Option<NodeId>,
    pub term: Term,
    /// The active configuration.
    pub membership: &'a Membership,
    /// Members that reported a full store.
    pub full: &'a BTreeSet<NodeId>,
    /// See [`Health::unresponsive`].
    pub unresponsive: &'a BTreeSet<NodeId>,
    /// See [`Health::avoided`].
    pub stalled: &'a BTreeSet<NodeId>,
    pub holds_writes: bool,
    pub config: &'a NodeConfig,
    pub tickets: &'a mut Tickets,
    pub ready: &'a mut Ready,
    /// Commands that the node proposes or forwards once the input has been handled.
    pub submissions: &'a mut Vec<Submission>,
    /// Uploads that it plans then.
    pub arrivals: &'a mut Vec<Arrival>,
    /// See [`Env::proofs`].
    pub proofs: &'a mut BTreeMap<RequestId, Proofs>,
}

/// The owned state behind a [`Context`].
#[derive(Debug)]
pub(super) struct Env {
    pub now: Time,
    pub me: NodeId,
    pub rng: Rng,
    pub profile: Profile,
    pub peers: Peers,
    /// When this node saw each peer connect.
    pub present_since: BTreeMap<NodeId, Time>,
    pub machine: StateMachine,
    pub logged: LoggedMembers,
    /// The last entry applied to `machine`.
    pub applied: Index,
    pub clock: ClusterClock,
    pub leader: Option<NodeId>,
    pub term: Term,
    /// The active configuration: the latest in the log.
    pub membership: Arc<Membership>,
    /// The latest committed configuration. Its voters may be needed until `membership` is committed too.
    pub settled: Arc<Membership>,
    /// This node may stop at any moment.
    pub leaving: bool,
    /// It will not return soon, so the cluster should stop relying on its vote.
    pub leaving_for_good: bool,
    pub config: NodeConfig,
    pub tickets: Tickets,
    pub health: Health,
    /// The latest diagnosis.
    pub trouble: Option<Trouble>,
    pub submissions: Vec<Submission>,
    pub arrivals: Vec<Arrival>,
    /// The authors of pending requests from HTTP clients.
    pub clients: BTreeMap<RequestId, Author>,
    /// For the pending requests that commit a contributor's upload.
    pub proofs: BTreeMap<RequestId, Proofs>,
    pub forwarding: Forwarding,
    pub reservation: Reservation,
    /// See [`Request::HoldWrites`](crate::api::Request::HoldWrites).
    pub holds_writes: bool,
}

/// What gossip has found out about the members.
#[derive(Debug, Default)]
pub(super) struct Health {
    /// Members that reported a full store.
    pub full: BTreeSet<NodeId>,
    /// Members that are connected but do not respond, which only the leader knows, and those that are `avoided`.
    pub unresponsive: BTreeSet<NodeId>,
    /// Members whose disks do not answer.
    pub stalled: BTreeSet<NodeId>,
    /// The same, unless the cluster cannot do without them.
    pub avoided: BTreeSet<NodeId>,
    /// Members that recently lost log entries.
    pub lost_entries: BTreeMap<NodeId, LostEntries>,
    /// As the current leader or an earlier one has reported it.
    pub redundancy: Redundancy,
    /// Members whose clocks differ from most others.
    pub wrong_clocks: BTreeSet<NodeId>,
}

impl Env {
    pub fn new(
        me: NodeId,
        profile: Profile,
        config: NodeConfig,
        membership: Arc<Membership>,
        mut rng: Rng,
        now: Time,
    ) -> Env {
        Env {
            now,
            me,
            tickets: Tickets::new(&mut rng),
            rng,
            profile,
            peers: Peers::new(),
            present_since: BTreeMap::new(),
            clients: BTreeMap::new(),
            proofs: BTreeMap::new(),
            machine: StateMachine::default(),
            logged: LoggedMembers::default(),
            applied: Index::ZERO,
            clock: ClusterClock::default(),
            leader: None,
            term: Term::default(),
            settled: membership.clone(),
            membership,
            config,
            leaving: false,
            leaving_for_good: false,
            health: Health::default(),
            trouble: None,
            submissions: Vec::new(),
            arrivals: Vec::new(),
            forwarding: Forwarding::default(),
            reservation: Reservation::default(),
            holds_writes: false,
        }
    }

    pub fn is_online(&self, node: NodeId) -> bool {
        node == self.me || self.peers.contains_key(&node)
    }

    /// The cluster's time, if this node leads.
    pub fn stamp(&self) -> Time {
        self.clock.stamp(self.now)
    }

    /// Advances the cluster clock after entries were applied.
    pub fn time_applied(&mut self) {
        let leads = self.leader == Some(self.me);
        self.clock.applied(self.machine.state().now, self.now, leads);
    }

    /// The profile of a connected node, including this one.
    pub fn profile_of(&self, node: NodeId) -> Option<&Profile> {
        if node == self.me { Some(&self.profile) } else { self.peers.get(&node) }
    }

    /// A node's program, from its profile or else from the replicated state.
    pub fn program_of(&self, node: NodeId) -> Option<&Program> {
        let said = self.profile_of(node).map(|profile| &profile.program);
        said.or_else(|| self.machine.state().programs.get(node))
    }

    /// A node's machine, from its profile or else from its member record.
    pub fn machine_of(&self, node: NodeId) -> Machine {
        let said = self.profile_of(node).map(|profile| (profile.kind, profile.domain));
        let remembered =
            || self.machine.state().members.get(&node).map(|record| (record.kind, record.domain));
        let (kind, domain) = said.or_else(remembered).unwrap_or((Kind::Tab, 0));
        Machine::of(node, kind, domain)
    }

    /// Drops what was kept for a request that has ended.
    pub fn forget_request(&mut self, id: RequestId) {
        self.clients.remove(&id);
        self.proofs.remove(&id);
    }

    pub fn acting(&mut self) -> Acting<'_> {
        Acting(self)
    }

    pub fn observing(&mut self) -> Observing<'_> {
        Observing(self)
    }

    pub fn context<'a>(&'a mut self, ready: &'a mut Ready) -> Context<'a> {
        Context {
            now: self.now,
            me: self.me,
            rng: &mut self.rng,
            profile: &self.profile,
            peers: &self.peers,
            state: self.machine.state(),
            applied: self.applied,
            machine: &self.machine,
            clock: &self.clock,
            leader: self.leader,
            term: self.term,
            membership: &self.membership,
            full: &self.health.full,
            unresponsive: &self.health.unresponsive,
            stalled: &self.health.avoided,
            holds_writes: self.holds_writes,
            config: &self.config,
            tickets: &mut self.tickets,
            ready,
            submissions: &mut self.submissions,
            arrivals: &mut self.arrivals,
            proofs: &mut self.proofs,
        }
    }
}

/// May issue commands and messages, but changes nothing that the node knows.
pub(super) struct Acting<'a>(&'a mut Env);

impl Acting<'_> {
    pub fn rng(&mut self) -> &mut Rng {
        &mut self.0.rng
    }

    pub fn ticket(&mut self) -> Ticket {
        self.0.tickets.next()
    }

    /// Proposes a command that no client waits for.
    pub fn submit(&mut self, command: Command) {
        self.0.submissions.push(Submission { command, request: None });
    }

    pub fn forwarding(&mut self) -> &mut Forwarding {
        &mut self.0.forwarding
    }

    /// Whether the command may be proposed. If the room has to be reserved first, that is requested.
    pub fn admits(&mut self, command: &Command) -> bool {
        let is_held = self.holds_writes && command.is_for_members();
        let may_apply = self.machine.is_converted() || command.converts();
        !is_held && may_apply && self.0.reservation.admits(command, &self.0.config)
    }

    pub fn context<'a>(&'a mut self, ready: &'a mut Ready) -> Context<'a> {
        self.0.context(ready)
    }
}

/// May change only the members' [`Health`].
pub(super) struct Observing<'a>(&'a mut Env);

impl Observing<'_> {
    pub fn health(&mut self) -> &mut Health {
        &mut self.0.health
    }
}

impl Deref for Acting<'_> {
    type Target = Env;

    fn deref(&self) -> &Env {
        self.0
    }
}

impl Deref for Observing<'_> {
    type Target = Env;

    fn deref(&self) -> &Env {
        self.0
    }
}

impl Ready {
    /// Sends a small message without waiting for the log to be persisted.
    pub(super) fn control(&mut self, to: NodeId, message: &PeerMessage) {
        self.send_now.push(Outgoing { to, class: Class::Control, frame: message.to_frame(Bytes::new()) });
    }
}

/// A command to be proposed.
#[derive(Debug)]
pub(super) struct Submission {
    pub command: Command,
    /// The request to answer once it is applied: with the command's document or job, or with `Done`.
    pub request: Option<RequestId>,
}

/// What a client has said about its upload.
#[derive(Clone, Debug)]
pub(crate) struct Details {
    pub upload: Box<catalogue::Upload>,
    pub rights: catalogue::Rights,
}

/// An upload whose blocks are stored, and whose commit is to be planned.
#[derive(Debug)]
pub(super) struct Arrival {
    pub request: RequestId,
    pub text: NewText,
    pub details: Details,
}

/// Issues correlation ids that are unique across a node's components, so that each response has one owner.
#[derive(Debug)]
pub(super) struct Tickets(u64);

impl Tickets {
    /// Starts at a random number, so that responses from before a restart match nothing.
    pub fn new(rng: &mut Rng) -> Tickets {
        Tickets(rng.next_u64() >> 1)
    }

    pub fn next(&mut self) -> Ticket {
        self.0 += 1;
        Ticket(self.0)
    }
}

impl Context<'_> {
    pub fn is_leader(&self) -> bool {
        self.leader == Some(self.me)
    }

    pub fn is_online(&self, node: NodeId) -> bool {
        node == self.me || self.peers.contains_key(&node)
    }

    /// The profile of a connected node, including this one.
    pub fn profile_of(&self, node: NodeId) -> Option<&Profile> {
        if node == self.me { Some(self.profile) } else { self.peers.get(&node) }
    }

    /// Whether a node is a connected server with the room's secret. Others may share a slow link, and get no calls.
    pub fn is_own_server(&self, node: NodeId) -> bool {
        self.profile_of(node).is_some_and(|profile| {
            profile.kind == Kind::Server && profile.eligibility > crate::wire::session::Eligibility::Never
        })
    }

    /// The cluster time: exact on the leader, estimated elsewhere.
    pub fn cluster_time(&self) -> Time {
        if self.is_leader() { self.clock.stamp(self.now) } else { self.clock.estimate(self.now) }
    }

    /// Whether this node or a connected one may do everything in the room.
    pub fn manages(&self, node: NodeId) -> bool {
        let profile = if node == self.me { Some(self.profile) } else { self.peers.get(&node) };
        profile.is_some_and(|profile| profile.permission == Permission::Manage)
    }

    /// Sends a message without waiting for the log to be persisted.
    pub fn send(&mut self, to: NodeId, message: &PeerMessage, class: Class, bulk: Bytes) {
        debug_assert_ne!(to, self.me, "a node does not talk to itself over the network");
        self.ready.send_now.push(Outgoing { to, class, frame: message.to_frame(bulk) });
    }

    pub fn control(&mut self, to: NodeId, message: &PeerMessage) {
        self.send(to, message, Class::Control, Bytes::new());
    }

    pub fn block(&mut self, operation: BlockOp) {
        self.ready.blocks.push(operation);
    }

    pub fn compute(&mut self, task: ComputeTask) {
        self.ready.compute.push(task);
    }

    pub fn cancel(&mut self, task: Ticket) {
        self.ready.call_off.push(task);
    }

    pub fn reply(&mut self, id: RequestId, result: Result<Reply, RequestError>) {
        self.ready.replies.push((id, result));
    }

    pub fn event(&mut self, event: Event) {
        self.ready.events.push(event);
    }

    pub fn submit(&mut self, command: Command, request: Option<RequestId>) {
        self.submissions.push(Submission { command, request });
    }
}
