//! A cluster node: Raft, the state machine, the autopilot, the scheduler and block replication behind [`Node::handle`].
//!
//! The crate is sans-IO: a driver supplies the network, storage, time and randomness. The same deterministic code
//! therefore runs in a browser tab, on a server and in the simulator.
//!
//! `handle` dispatches the input to a component, processes Raft's output until none is left, and then publishes events.
//! The node routes the communication between its components.

pub mod api;
pub mod authorship;
mod chores;
pub mod compute;
mod config;
mod consensus;
mod context;
mod contract;
mod data;
mod dispatch;
mod edits;
mod errors;
mod fingerprint;
mod forwarding;
pub mod founding;
pub mod identities;
mod inputs;
mod measures;
mod membership;
pub mod naming;
mod observe;
mod permissions;
mod proposals;
pub mod recording;
mod requests;
pub mod safety;
mod settle;
pub mod sight;
mod sorting;
pub mod state_machine;
mod steps;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
pub mod wire;

pub use crate::compute::{Function, TaskOutput};
pub use crate::naming::friendly_name;
pub use chores::Chores;
#[cfg(feature = "mutations")]
pub use config::Mutation;
pub use config::NodeConfig;
pub use contract::*;
pub use data::blocks::holdings::live_blocks;
pub use fingerprint::fingerprint;
pub use measures::Measures;
pub use membership::autopilot::AutopilotConfig;
pub use observe::voting_status::{NoVote, VotingStatus};
pub use session::program;
pub use store::{self as storage, block};

use crate::state_machine::State;
use crate::wire::peer::OwnView;
use crate::wire::session::Profile;
use api::{ClusterView, Trouble};
use base::ids::{ClusterId, NodeId};
use base::rng::{Rng, Seed};
use base::time::Time;
use chores::Erasure;
use consensus::Consensus;
use context::{Env, Peers};
use data::DataPlane;
use edits::Edits;
use membership::bootstrap::Bootstrap;
use membership::leader::{Blocking, LeaderDuties};
use membership::takeover::Takeover;
use membership::transfer::MembershipRequests;
use observe::diagnosis::{self, CommitWatchdog};
use observe::gossip::{self, Gossip};
use observe::inquiries::Inquiries;
use observe::names::LoggedMembers;
use observe::terms::Terms;
use observe::timeline::Timeline;
use observe::view::{self, ViewInputs, ViewPublisher};
use proposals::Proposals;
use proposals::at_leader::LeaderRequests;
use raft::Index;
use requests::Requests;
use safety::{Joining, Safety};

/// A cluster member, or a node that is joining.
#[derive(Debug)]
pub struct Node {
    env: Env,
    connected: bool,
    /// The peers at the time this node lost its connection; `None` before it first connects.
    peers_before_disconnect: Option<Peers>,
    /// The reason why this node cannot join its room.
    refused: Option<String>,
    /// Set after a fatal error, such as an unreadable log entry. All further input is ignored.
    halted: bool,
    /// It has started with an empty store.
    is_new: bool,
    /// What it has lacked since its start. Once it has had everything, this stays `None`.
    joining: Option<Joining>,
    frames_ignored: u64,
    consensus: Consensus,
    /// The last entry that the snapshot in progress covers.
    snapshot_index: Index,
    slice_at: Time,
    /// The deadline that the driver was last given.
    due_at: Option<Time>,
    bootstrap: Bootstrap,
    leader_requests: LeaderRequests,
    proposals: Proposals,
    requests: Requests,
    edits: Edits,
    membership_requests: MembershipRequests,
    duties: LeaderDuties,
    blocking: Blocking,
    takeover: Takeover,
    gossip: Gossip,
    inquiries: Inquiries,
    terms: Terms,
    timeline: Timeline,
    watchdog: CommitWatchdog,
    view_publisher: ViewPublisher,
    data: DataPlane,
    erasure: Erasure,
}

/// The reason why a node cannot start from its stored state.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    #[error(transparent)]
    Raft(#[from] raft::NewError),
}

/// A node's internal state, for invariant checkers.
#[derive(Clone, Debug, PartialEq)]
pub struct Inspection {
    pub raft: raft::Status,
    pub applied: Index,
    /// Digest of the replicated state at `applied`.
    pub digest: u64,
}

impl Node {
    /// Restores a node from `stored`. `seed` must differ between runs, or ids and election timeouts would collide.
    pub fn new(
        me: NodeId,
        profile: Profile,
        config: NodeConfig,
        stored: Stored,
        seed: Seed,
        now: Time,
    ) -> Result<Node, NodeError> {
        let mut rng = Rng::new(seed);
        let logged = LoggedMembers::read(&stored.raft);
        let erasure = Erasure::new(&stored.raft, now);
        let mut consensus = Consensus::new(me, &config.raft, stored.raft, rng.fork(), now)?;
        let mut profile = inputs::within_limits(profile);
        profile.voters = consensus.status().membership.voters.clone();
        profile.votes = profile.voters.contains(&me);
        consensus.raft.set_priority(inputs::priority_of(&profile));
        let data = DataPlane::new(stored.blocks, config.store_bytes_max, now);
        let membership = consensus.status().membership.clone();
        let env = Env {
            logged,
            term: consensus.status().term,
            ..Env::new(me, profile, config, membership.clone(), rng, now)
        };
        Ok(Node {
            env,
            connected: false,
            peers_before_disconnect: None,
            refused: None,
            halted: false,
            is_new: stored.cluster.is_none(),
            joining: Some(Joining::Vote),
            frames_ignored: 0,
            consensus,
            snapshot_index: Index::ZERO,
            slice_at: now,
            due_at: None,
            bootstrap: Bootstrap::new(stored.cluster),
            leader_requests: LeaderRequests::default(),
            proposals: Proposals::default(),
            requests: Requests::default(),
            edits: Edits::default(),
            membership_requests: MembershipRequests::default(),
            duties: LeaderDuties::default(),
            blocking: Blocking::default(),
            takeover: Takeover::default(),
            gossip: Gossip::default(),
            inquiries: Inquiries::default(),
            terms: Terms::default(),
            timeline: Timeline::new(membership),
            watchdog: CommitWatchdog::default(),
            view_publisher: ViewPublisher::default(),
            data,
            erasure,
        })
    }

    /// Processes one input and fills `ready` with all resulting work for the driver.
    pub fn handle(&mut self, now: Time, input: Input, ready: &mut Ready) {
        ready.clear();
        if self.halted {
            return;
        }
        self.allow_for_stall(now);
        self.env.now = self.env.now.max(now);
        self.take(input, ready);
        self.consensus.raft.tick(self.env.now);
        self.settle(ready);
        let applied = self.env.applied;
        self.advance(ready);
        self.settle(ready);
        // A leader that stops waiting for its second disk commits within this input.
        if self.env.applied != applied && !self.halted {
            self.advance(ready);
            self.settle(ready);
        }
        self.show(ready);
        ready.replies.iter().for_each(|(id, _)| self.env.forget_request(*id));
        ready.deadline = self.deadline();
        self.due_at = ready.deadline.as_ref().map(|deadline| deadline.at.max(self.env.now));
    }

    /// A missed deadline shows that the machine is busy. After a suspension, in contrast, the others have moved on.
    fn allow_for_stall(&mut self, now: Time) {
        let config = &self.env.config;
        let delay = now.since(self.due_at.unwrap_or(now));
        if delay >= config.raft.heartbeat_interval / 4
            && delay < config.timeout_scale().of(base::limits::SUSPENSION_MIN)
        {
            self.consensus.raft.stalled(now, delay);
        }
    }

    pub fn id(&self) -> NodeId {
        self.env.me
    }

    /// Exposes internal state to checkers. A driver must not act on it.
    pub fn inspect(&self) -> Inspection {
        Inspection {
            raft: self.consensus.status().clone(),
            applied: self.env.applied,
            digest: self.env.machine.digest(),
        }
    }

    /// Exposes the consensus core to observers. A driver must not act on it.
    pub fn raft(&self) -> &raft::Raft {
        &self.consensus.raft
    }

    /// The replicated state as applied here.
    pub fn state(&self) -> &State {
        self.env.machine.state()
    }

    /// The state machine as applied here.
    pub fn machine(&self) -> &state_machine::StateMachine {
        &self.env.machine
    }

    /// The encoded [`TableListing`](api::TableListing) as applied here, for a driver that lists texts without a leader.
    pub fn applied_tables(&self) -> bytes::Bytes {
        api::TableListing::of(&self.env.machine, self.env.clock.estimate(self.env.now)).encode()
    }

    /// This node's cluster, once it has been admitted to one.
    pub fn cluster(&self) -> Option<ClusterId> {
        self.bootstrap.cluster()
    }

    /// The profile that this node presents to its relay.
    pub fn introduction(&self) -> &Profile {
        &self.env.profile
    }

    /// Since when this node has seen each other member connected. A member's [trial period](NoVote::OnTrial) starts then.
    pub fn connected_since(&self) -> impl Iterator<Item = (NodeId, Time)> + '_ {
        self.env.present_since.iter().map(|(node, since)| (*node, *since))
    }

    /// What the cluster can lose now.
    pub fn safety(&self) -> Safety {
        Safety::of(&self.env, self.data.incomplete())
    }

    /// The number of unreadable or invalid frames since startup.
    pub fn frames_ignored(&self) -> u64 {
        self.frames_ignored
    }

    /// Runs the timer-driven work, after any input.
    fn advance(&mut self, ready: &mut Ready) {
        self.consensus.raft.set_priority(self.priority());
        self.consensus.raft.set_election_timeout_floor(self.election_timeout_floor());
        if self.slice_deadline().is_some_and(|due| due <= self.env.now) {
            self.encode_slice(ready);
        }
        self.requests.advance(&mut self.env.context(ready));
        self.duties.advance(&mut self.env.acting(), &mut self.consensus);
        if self.data.tick(&mut self.env.context(ready)) {
            self.view_publisher.touch();
        }
        if self.gossip.advance(&mut self.env.observing(), &self.consensus, &self.data, &self.duties, ready) {
            self.view_publisher.touch();
        }
        self.inquiries.advance(self.env.now, ready);
        self.do_chores();
        if let Some(cluster) =
            self.bootstrap.cluster().filter(|_| self.connected && self.bootstrap.is_confirmed())
        {
            self.takeover.check(&mut self.env.acting(), cluster, self.consensus.status().last, ready);
        }
    }

    fn show(&mut self, ready: &mut Ready) {
        self.bootstrap.announce(&self.consensus, ready);
        self.env.reservation.ask(self.env.now, ready);
        self.blocking.update(&self.env, ready);
        self.announce_profile(ready);
        self.timeline.update(&self.env, self.connected, ready);
        self.watchdog.update(self.env.now, self.consensus.status());
        let now = self.env.now;
        if self.view_publisher.is_due(now) {
            self.env.trouble = self.diagnosis();
            if self.env.machine.is_converted() {
                self.joining = self.joining.and_then(|_| self.safety().joining(&self.env, self.is_new));
            }
            let view = self.cluster_view();
            self.view_publisher.show(view, now + self.env.config.view_interval, ready);
        }
    }

    /// Sends the level and voters to the relay, which rejects outdated programs and keeps the room for durable voters.
    fn announce_profile(&mut self, ready: &mut Ready) {
        let level = self.env.machine.state().programs.level().max(self.env.profile.level);
        let Env { membership, profile, me, .. } = &mut self.env;
        if self.connected && (level, &membership.voters) != (profile.level, &profile.voters) {
            profile.level = level;
            profile.voters = membership.voters.clone();
            profile.votes = profile.voters.contains(me);
            ready.to_relay.push(RelayNotice::Profile(self.env.profile.clone()));
        }
    }

    /// Why there is no leader, or no progress; `None` while all is well.
    pub fn diagnosis(&self) -> Option<Trouble> {
        diagnosis::diagnose(&self.env, &self.view_inputs(&self.consensus.raft.status()))
    }

    /// The cluster as this node sees it, for another member.
    fn own_view(&self) -> OwnView {
        let trouble = self.diagnosis();
        OwnView {
            leader: self.env.leader,
            status: gossip::own_status(&self.env, &self.consensus, &self.data),
            trouble: trouble.as_ref().map(Trouble::to_string).unwrap_or_default(),
            missing: if let Some(Trouble::NoMajority(lack)) = trouble { lack.missing } else { Vec::new() },
        }
    }

    fn cluster_view(&self) -> ClusterView {
        view::cluster_view(&self.env, &self.view_inputs(&self.consensus.raft.status()))
    }

    fn view_inputs<'a>(&'a self, raft: &'a raft::Status) -> ViewInputs<'a> {
        ViewInputs {
            cluster: self.bootstrap.cluster(),
            connected: self.connected,
            refused: self.refused.as_deref(),
            raft,
            own: gossip::own_status(&self.env, &self.consensus, &self.data),
            statuses: &self.gossip.statuses,
            machines: &self.gossip.machines,
            votes: self.gossip.votes.current(&self.env),
            terms: self.terms.starts(),
            stuck_since: self.watchdog.stuck_since,
            busy_since: self.proposals.busy_since(),
            stalled_since: self.gossip.stalls.own_since,
            lags: &self.gossip.lags,
            incomplete: self.data.incomplete(),
        }
    }

    fn deadline(&self) -> Option<Deadline> {
        let parts = [
            (self.consensus.deadline(), DeadlineReason::Raft),
            (self.slice_deadline(), DeadlineReason::Raft),
            (self.erasure.log_due, DeadlineReason::Raft),
            (self.duties.deadline(), DeadlineReason::Autopilot),
            (self.proposals.deadline(), DeadlineReason::Request),
            (self.requests.deadline(), DeadlineReason::Request),
            (self.membership_requests.deadline(self.env.leader), DeadlineReason::Request),
            (self.gossip.deadline(), DeadlineReason::Gossip),
            (self.inquiries.deadline(), DeadlineReason::Request),
            (self.takeover.deadline(), DeadlineReason::Autopilot),
            (self.view_publisher.deadline(), DeadlineReason::Gossip),
        ];
        let own = parts.into_iter().filter_map(|(at, reason)| Some(Deadline { at: at?, reason }));
        own.chain(self.data.deadline()).min_by_key(|deadline| deadline.at)
    }
}
