//! The state of the simulated operator. `world::operating` carries out its [procedures](crate::procedures).

use crate::kept::RoomsBackup;
use crate::procedures::{Procedure, Setup, Step};
use base::ids::NodeId;
use base::rng::Rng;
use base::time::Time;
use bytes::Bytes;
use node::api::{Reply, RequestError};
use node::state_machine::{StateMachine, Version};
use node::{BlockName, RequestId};
use raft::{Index, Status};
use simulation::checker::Violation;
use std::collections::{BTreeMap, VecDeque};

/// Request ids from here on belong to the operator.
const FIRST_REQUEST: u64 = 1 << 50;

pub struct Operator {
    /// `None`: this run has no operator.
    pub setup: Option<Setup>,
    /// A separate generator, so that other runs are unaffected.
    pub rng: Rng,
    /// The pauses between faults are so many times longer than usual, or maintenance would hardly ever be safe.
    pub calm: u32,
    /// No fault strikes before this time.
    pub spared_until: Time,
    /// No relay fails during the current procedure.
    pub spares_relays: bool,
    pub procedure: Option<Procedure>,
    pub steps: VecDeque<Step>,
    pub completed: BTreeMap<Procedure, u64>,
    pub question: Option<Question>,
    pub backup: Option<Backup>,
    /// The machine with a second cluster. Clients stay away from it.
    pub rival: Option<usize>,
    /// The machine of each server that a relay has ever run.
    pub hosts: BTreeMap<NodeId, usize>,
    /// The first commit index at which no machine had a majority of the votes.
    pub spread_at: Option<Index>,
    requests: u64,
}

/// A command that waits for its answer.
pub struct Question {
    pub id: RequestId,
    pub node: NodeId,
    pub asked_at: Time,
    /// The latest version of a key that clients had seen by then.
    pub version: Version,
    pub answer: Option<Reply>,
}

#[derive(Clone)]
pub struct Backup {
    pub machine: StateMachine,
    pub index: Index,
    pub blocks: Vec<(BlockName, Bytes)>,
    pub rooms: RoomsBackup,
}

impl Operator {
    pub fn of_seed(seed: u64, is_present: bool) -> Operator {
        let mut rng = Rng::from_u64(seed.rotate_left(48));
        Operator {
            setup: is_present.then(|| Setup::draw(&mut rng)),
            calm: if is_present { [2, 4, 8][rng.below(3) as usize] } else { 1 },
            rng,
            spared_until: Time::ZERO,
            spares_relays: false,
            procedure: None,
            steps: VecDeque::new(),
            completed: BTreeMap::new(),
            question: None,
            backup: None,
            rival: None,
            hosts: BTreeMap::new(),
            spread_at: None,
            requests: 0,
        }
    }

    pub fn is_present(&self) -> bool {
        self.setup.is_some()
    }

    pub fn next_request(&mut self) -> RequestId {
        self.requests += 1;
        RequestId(FIRST_REQUEST + self.requests)
    }

    pub fn has_sent(id: RequestId) -> bool {
        id.0 >= FIRST_REQUEST
    }

    /// A question that has failed is asked again.
    pub fn answered(&mut self, id: RequestId, result: Result<Reply, RequestError>) {
        if let Some(question) = self.question.take_if(|question| question.id == id) {
            self.question = result.ok().map(|reply| Question { answer: Some(reply), ..question });
        }
    }

    /// Checks that no machine gets a majority of the votes once they are spread. `raft` is of any member of the room's cluster.
    pub fn check_votes(&mut self, raft: &Status) -> Result<(), Violation> {
        let voters = &raft.membership.voters;
        if !self.is_present() || !raft.is_settled() || voters.is_empty() {
            return Ok(());
        }
        let on = |machine: usize| voters.iter().filter(|it| self.hosts.get(it) == Some(&machine)).count();
        let hosts = voters.iter().filter_map(|voter| self.hosts.get(voter));
        let votes = hosts.map(|machine| on(*machine)).max().unwrap_or(1);
        if votes <= voters.len() / 2 {
            self.spread_at.get_or_insert(raft.commit);
        } else if self.spread_at.is_some_and(|index| index < raft.commit) {
            return Err(Violation::MachineMajority { votes, voters: voters.len() });
        }
        Ok(())
    }
}
