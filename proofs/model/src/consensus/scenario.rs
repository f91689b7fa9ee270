//! A cluster's initial state and the bounds on its exploration.

use base::ids::NodeId;
use base::time::Duration;
use bytes::Bytes;
use raft::{
    AppendOutcome, Config, Entry, HardState, Index, Membership, MembershipChange, Message, Payload, Round,
    Stored, Term,
};
use std::sync::Arc;

/// Much longer than all other delays; see "Time" in the module documentation.
pub const ELECTION_TIMEOUT: Duration = Duration::from_secs(3600);

/// Maximum pending writes per member. Without a bound, duplicated messages would create unlimited write barriers.
pub const WRITES_MAX: usize = 2;

/// How many times each kind of event may occur.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Budget {
    pub commands: u8,
    pub crashes: u8,
    /// Disks that turn slow.
    pub slow_disks: u8,
    /// Reports, true or false, that the leader disconnected.
    pub notices: u8,
    /// Times that a leader receives nothing for an election timeout.
    pub silences: u8,
    /// Vote requests that arrive after leader stickiness has expired.
    pub late_votes: u8,
    pub heartbeats: u8,
    pub reads: u8,
}

#[derive(Clone, Debug)]
pub struct Scenario {
    /// The initial disk of each member, in order.
    pub disks: Vec<Stored>,
    pub config: Config,
    /// The members that may campaign in each successive term after `term`. There are no elections beyond these.
    pub stands: Vec<Vec<usize>>,
    /// The highest initial term.
    pub term: u64,
    /// Whether pre-votes and their responses go through the network. If not, they reach all non-leaders immediately,
    /// with stickiness expired.
    pub pre_votes_travel: bool,
    /// Whether heartbeats and their responses are delivered. If not, only commit announcements are.
    pub heartbeats_travel: bool,
    /// Whether vote refusals and stale-term rejections are delivered.
    pub denials_travel: bool,
    /// Members that may crash, and whose disks may turn slow.
    pub troubled: Vec<usize>,
    pub budget: Budget,
    /// Membership changes for the current leader to propose, in order.
    pub changes: Vec<MembershipChange>,
}

impl Scenario {
    /// A new cluster whose initial configuration consists of `voters`.
    pub fn new(members: u8, voters: &[u8]) -> Scenario {
        Scenario::from_disks((1..=members).map(|_| disk(voters, &[1], 1)).collect())
    }

    pub fn from_disks(disks: Vec<Stored>) -> Scenario {
        let config = Config {
            election_timeout: ELECTION_TIMEOUT,
            heartbeat_interval: Duration::from_micros(1),
            prompt_delay: Duration::from_micros(1),
            timeout_doublings_max: 0,
            ..Config::default()
        };
        let term = disks.iter().map(|disk| disk.hard_state.term.get()).max().unwrap_or_default();
        Scenario {
            config,
            stands: Vec::new(),
            term,
            pre_votes_travel: false,
            heartbeats_travel: false,
            denials_travel: false,
            troubled: (0..disks.len()).collect(),
            budget: Budget::default(),
            changes: Vec::new(),
            disks,
        }
    }

    /// Adds a term in which these members may campaign.
    pub fn stand(mut self, members: &[u8]) -> Scenario {
        self.stands.push(indexes(members));
        self
    }

    /// Only these members may crash or have slow disks.
    pub fn trouble(self, members: &[u8]) -> Scenario {
        Scenario { troubled: indexes(members), ..self }
    }

    pub fn term_max(&self) -> u64 {
        self.term + self.stands.len() as u64
    }

    /// Whether this member may campaign in the term after `term`.
    pub fn may_stand(&self, index: usize, term: u64) -> bool {
        let stands = term.checked_sub(self.term).and_then(|since| self.stands.get(since as usize));
        stands.is_some_and(|stands| stands.contains(&index))
    }

    pub fn is_lost(&self, message: &Message) -> bool {
        let beats = match message {
            Message::Heartbeat { round, .. } => *round != Round::default(),
            Message::HeartbeatResponse { .. } => true,
            _ => false,
        };
        let denies = match message {
            Message::VoteResponse { granted, .. } => !granted,
            Message::AppendResponse { outcome: AppendOutcome::Rejected { previous, .. }, .. } => {
                *previous == Index::ZERO
            }
            _ => false,
        };
        (beats && !self.heartbeats_travel) || (denies && !self.denials_travel)
    }

    pub fn arrives_at_once(&self, message: &Message) -> bool {
        !self.pre_votes_travel && matches!(message, Message::PreVote { .. } | Message::PreVoteResponse { .. })
    }

    pub fn budget(self, budget: Budget) -> Scenario {
        Scenario { budget, ..self }
    }

    pub fn change_to(mut self, voters: &[u8]) -> Scenario {
        let voters = voters.iter().copied().map(n).collect();
        self.changes.push(MembershipChange { voters, ..MembershipChange::default() });
        self
    }
}

fn indexes(members: &[u8]) -> Vec<usize> {
    members.iter().map(|number| usize::from(*number) - 1).collect()
}

/// The id of the member with this number, counting from one.
pub fn n(number: u8) -> NodeId {
    NodeId::from_bytes([number; 10])
}

/// A disk with a log of these terms; the first entry is the configuration of these voters.
pub fn disk(voters: &[u8], terms: &[u64], term: u64) -> Stored {
    let membership = Arc::new(Membership::of_voters(voters.iter().copied().map(n)));
    let payload_at = |offset: usize| match offset {
        0 => Payload::Membership(membership.clone()),
        _ => Payload::Command(Bytes::from(format!("{}@{}", offset + 1, terms[offset]))),
    };
    let entries = terms.iter().enumerate().map(|(offset, term)| Entry {
        term: Term::new(*term),
        index: Index::new(offset as u64 + 1),
        payload: payload_at(offset),
    });
    let hard_state = HardState { term: Term::new(term), vote: None };
    Stored { hard_state, snapshot: None, entries: entries.collect() }
}
