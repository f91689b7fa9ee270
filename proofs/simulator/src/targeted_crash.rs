//! Crashes triggered by Raft state transitions.
//!
//! Randomly timed faults rarely hit the millisecond between a promise and its write, or between a new leader's first
//! entry and its replication. A series of short-lived leaders reproduces Figure 3.7 of the dissertation: divergent log
//! tails, one of which spreads again under a later leader.

use base::ids::NodeId;
use base::rng::Rng;
use base::time::Duration;
use node::Inspection;
use raft::{Index, Position, Term};

/// A series of crashes, each with its trigger. The previous victim restarts when the next one crashes.
#[derive(Clone, Copy, Debug)]
pub struct TargetedCrash {
    plan: Plan,
    moment: Moment,
    deaths: u64,
    fallen: Option<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Plan {
    /// Any member crashes, and restarts while the same exchange is still in progress.
    Anybody,
    /// A power failure, after which members restart at different times.
    Everybody,
    /// Leaders crash early in their terms, and return when their successor crashes.
    Succession,
}

/// The transition that triggers a crash.
#[derive(Clone, Copy, Debug)]
enum Moment {
    /// It entered a new term, and may have voted.
    EntersTerm,
    /// It appended or replaced entries.
    ChangesLog,
    /// It took another configuration.
    ChangesMembers,
    /// It won an election, and has not yet replicated its first entry.
    Wins,
    /// It leads, and has advanced its commit index.
    Commits,
}

/// The part of a node's Raft state in which transitions are detected.
#[derive(Clone, Copy, Debug)]
pub struct RaftState {
    term: Term,
    last: Position,
    membership: Index,
    leads: bool,
    commit: Index,
}

impl TargetedCrash {
    pub fn draw(rng: &mut Rng) -> TargetedCrash {
        let plan =
            [Plan::Anybody, Plan::Everybody, Plan::Succession, Plan::Succession][rng.below(4) as usize];
        // Start with a commit of the current leader, rather than waiting for an election.
        let moment = if plan == Plan::Succession { Moment::Commits } else { plan.draw_moment(rng) };
        TargetedCrash { plan, moment, deaths: 1 + rng.below(30), fallen: None }
    }

    pub fn strikes(&self, before: RaftState, after: RaftState) -> bool {
        match self.moment {
            Moment::EntersTerm => after.term > before.term,
            Moment::ChangesLog => after.last != before.last,
            Moment::ChangesMembers => after.membership != before.membership,
            Moment::Wins => after.leads && !before.leads,
            Moment::Commits => after.leads && after.commit > before.commit,
        }
    }

    pub fn is_power_cut(&self) -> bool {
        self.plan == Plan::Everybody
    }

    /// How long a victim is away, at most.
    pub fn down(&self, rng: &mut Rng) -> Duration {
        let longest = match self.plan {
            Plan::Anybody => 200,
            Plan::Everybody => 1_000,
            Plan::Succession => 5_000,
        };
        rng.between(Duration::from_millis(5), Duration::from_millis(longest))
    }

    pub fn fallen(&self) -> Option<NodeId> {
        self.fallen
    }

    /// The rest of the series, after `node` has crashed.
    pub fn next(self, node: NodeId, rng: &mut Rng) -> Option<TargetedCrash> {
        let deaths = self.deaths - 1;
        (deaths > 0).then(|| TargetedCrash {
            moment: self.plan.draw_moment(rng),
            deaths,
            fallen: Some(node),
            ..self
        })
    }
}

impl Plan {
    fn draw_moment(self, rng: &mut Rng) -> Moment {
        let moments: &[Moment] = match self {
            Plan::Anybody => &[
                Moment::EntersTerm,
                Moment::ChangesLog,
                Moment::ChangesMembers,
                Moment::Wins,
                Moment::Commits,
            ],
            Plan::Everybody => {
                &[Moment::EntersTerm, Moment::ChangesLog, Moment::ChangesMembers, Moment::Commits]
            }
            Plan::Succession => &[Moment::Wins, Moment::Commits],
        };
        moments[rng.below(moments.len() as u64) as usize]
    }
}

impl RaftState {
    pub fn of(seen: &Inspection) -> RaftState {
        let raft = &seen.raft;
        RaftState {
            term: raft.term,
            last: raft.last,
            membership: raft.membership_index,
            leads: raft.is_leader(),
            commit: raft.commit,
        }
    }
}
