//! What the parts of a node share while one input is handled.

use super::api::{Event, Reply, RequestError, Trouble};
use super::config::NodeConfig;
use super::consensus::clock::ClusterClock;
use super::contract::{BlockOp, ComputeTask, Outgoing, Ready, RequestId, Ticket};
use super::forwarding::Forwarding;
use super::membership::machines::Machine;
use super::membership::reservation::Reservation;
use super::observe::names::LoggedMembers;
use crate::state_machine::{Author, Command, State, StateMachine};
use crate::wire::peer::{LostEntries, PeerMessage};
use crate::wire::session::{Class, Profile};
use base::ids::{Kind, NodeId};
use base::rng::Rng;
use base::time::Time;
use bytes::Bytes;
use raft::{Index, Membership, Term};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Everybody else who is connected to the room right now.
pub(super) type Peers = BTreeMap<NodeId, Profile>;

/// Handed from part to part: what they may know, and where they leave what has to be done.
pub(super) struct Context<'a> {
    pub now: Time,
    pub me: NodeId,
    pub rng: &'a mut Rng,
    pub profile: &'a Profile,
    pub peers: &'a Peers,
    /// The replicated state as applied here, up to this entry.
    pub state: &'a State,
    pub applied: Index,
    pub clock: &'a ClusterClock,
    pub leader: Option<NodeId>,
    pub term: Term,
    /// The configuration in force here.
    pub membership: &'a Membership,
    /// Members that said to have no room.
    pub full: &'a BTreeSet<NodeId>,
    /// As the leader: members that are connected and say nothing.
    pub unresponsive: &'a BTreeSet<NodeId>,
    pub config: &'a NodeConfig,
    pub tickets: &'a mut Tickets,
    pub ready: &'a mut Ready,
    /// Commands on their way into the log; the node proposes or forwards them when the input has been handled.
    pub submissions: &'a mut Vec<Submission>,
}

/// The node's side of a [`Context`]: what it lends out while one part is at work.
#[derive(Debug)]
pub(super) struct Env {
    pub now: Time,
    pub me: NodeId,
    pub rng: Rng,
    pub profile: Profile,
    pub peers: Peers,
    /// Since when they are connected, as far as this node has seen.
    pub present_since: BTreeMap<NodeId, Time>,
    pub machine: StateMachine,
    pub logged: LoggedMembers,
    /// The last entry that `machine` has taken in.
    pub applied: Index,
    pub clock: ClusterClock,
    pub leader: Option<NodeId>,
    pub term: Term,
    /// The newest in the log, which is the one in force.
    pub membership: Arc<Membership>,
    /// The newest that is known to be committed: until `membership` is too, decisions may need its voters.
    pub settled: Arc<Membership>,
    /// This node may be gone any moment.
    pub leaving: bool,
    /// And it does not come back soon, so the others should do without its vote.
    pub leaving_for_good: bool,
    pub config: NodeConfig,
    pub tickets: Tickets,
    /// Members that said to have no room.
    pub full: BTreeSet<NodeId>,
    /// As the leader: members that are connected and say nothing.
    pub unresponsive: BTreeSet<NodeId>,
    /// Members that have lost entries of their logs lately.
    pub lost_entries: BTreeMap<NodeId, LostEntries>,
    /// What was wrong at the latest look.
    pub trouble: Option<Trouble>,
    pub submissions: Vec<Submission>,
    /// Who has sent open requests, where it is a client of this node's HTTP interface.
    pub clients: BTreeMap<RequestId, Author>,
    pub forwarding: Forwarding,
    pub reservation: Reservation,
}

impl Env {
    pub fn is_online(&self, node: NodeId) -> bool {
        node == self.me || self.peers.contains_key(&node)
    }

    /// The cluster's time, if this node leads.
    pub fn stamp(&self) -> Time {
        self.clock.stamp(self.now)
    }

    /// The state has moved on, and with it the cluster's time.
    pub fn time_applied(&mut self) {
        let leads = self.leader == Some(self.me);
        self.clock.applied(self.machine.state().now, self.now, leads);
    }

    /// Of whoever is connected, this node included.
    pub fn profile_of(&self, node: NodeId) -> Option<&Profile> {
        if node == self.me { Some(&self.profile) } else { self.peers.get(&node) }
    }

    /// As the node says itself, or as the cluster remembers.
    pub fn machine_of(&self, node: NodeId) -> Machine {
        let said = self.profile_of(node).map(|profile| (profile.kind, profile.domain));
        let remembered =
            || self.machine.state().members.get(&node).map(|record| (record.kind, record.domain));
        let (kind, domain) = said.or_else(remembered).unwrap_or((Kind::Tab, 0));
        Machine::of(node, kind, domain)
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
            clock: &self.clock,
            leader: self.leader,
            term: self.term,
            membership: &self.membership,
            full: &self.full,
            unresponsive: &self.unresponsive,
            config: &self.config,
            tickets: &mut self.tickets,
            ready,
            submissions: &mut self.submissions,
        }
    }
}

/// A command that a part wants in the log.
#[derive(Debug)]
pub(super) struct Submission {
    pub command: Command,
    /// Who is answered when it has been applied: with the document or job that the command names, or `Done`.
    pub request: Option<RequestId>,
}

/// One source of tickets for all parts of a node, so that an answer finds its one owner.
#[derive(Debug)]
pub(super) struct Tickets(u64);

impl Tickets {
    /// Each run of a node begins somewhere else: an answer to the run before must find no owner.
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

    /// The cluster's time as it should be at the leader.
    pub fn cluster_time(&self) -> Time {
        if self.is_leader() { self.clock.stamp(self.now) } else { self.clock.estimate(self.now) }
    }

    /// Sends a message that promises nothing about this node's log.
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
