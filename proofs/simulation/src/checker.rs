//! Safety invariants, checked after every input.
//!
//! These are election safety, log matching, leader completeness and state machine safety (Figure 3.2 of Ongaro's
//! dissertation). Each node is compared with a global log of all entries seen committed anywhere.

use crate::disk::Disk;
use base::ids::{ClusterId, Hash, NodeId, RoomName};
use node::Inspection;
use raft::{Entry, Index, Payload, Role, Term};
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Violation {
    #[error("election safety: {first:?} and {second:?} both lead term {term:?}")]
    TwoLeaders { term: Term, first: NodeId, second: NodeId },
    #[error(
        "state machine safety: {node:?} has another entry committed at {index:?} than a member before it"
    )]
    OtherEntry { node: NodeId, index: Index },
    #[error("leader completeness: {node:?} leads term {term:?} without the entry committed at {index:?}")]
    IncompleteLeader { node: NodeId, term: Term, index: Index },
    #[error("election safety: {node:?} votes for {first:?} and for {second:?} in term {term:?}")]
    TwoVotes { node: NodeId, term: Term, first: NodeId, second: NodeId },
    #[error("election safety: {node:?} voted for {candidate:?} in term {term:?}, and its disk does not know")]
    ForgottenVote { node: NodeId, term: Term, candidate: NodeId },
    #[error(
        "durability: {node:?} acknowledged entries up to {index:?} in term {term:?}, and its disk has fewer"
    )]
    ForgottenEntries { node: NodeId, term: Term, index: Index },
    #[error("{node:?} took back its commit index, from {before:?} to {after:?}")]
    CommitWentBack { node: NodeId, before: Index, after: Index },
    #[error("members disagree about the state after {index:?}")]
    OtherState { index: Index },
    #[error("{memory:?} has no disk and votes beside {disk:?}, which has one")]
    MemoryVotes { memory: NodeId, disk: NodeId },
    #[error("durability: the stores of {node:?} have lost {what}, which they had acknowledged")]
    Lost { node: NodeId, what: String },
    #[error("{node:?} has stored something in a room that may be given to another cluster")]
    Unreserved { node: NodeId },
    #[error("the room was reserved for {cluster:?} before a majority of the relays had recorded that")]
    Unrecorded { cluster: ClusterId },
    #[error("{cluster:?} is the second cluster in the room that has acknowledged something")]
    TwoClusters { cluster: ClusterId },
    #[error("{node:?} is refused for good, although its cluster has the room's data")]
    RoomLost { node: NodeId },
    #[error("block {block:?} of an acknowledged text is on no disk any more")]
    TextLost { block: Hash },
    #[error("one machine has got {votes} of {voters} votes, although they were spread over three machines")]
    MachineMajority { votes: usize, voters: usize },
    #[error("{to:?} got a frame in the name of {from:?}, which did not send it")]
    Forged { from: NodeId, to: NodeId },
    #[error("a relay keeps the earlier connection of {node:?}, although it knows of a later one")]
    TwoSeats { node: NodeId },
    #[error("the kept room {0} {1}")]
    Room(RoomName, RoomViolation),
    #[error("{node:?} gave up: {message}")]
    Fatal { node: NodeId, message: String },
    #[error("{node:?} does not start from what its disk holds: {message}")]
    NoStart { node: NodeId, message: String },
    #[error("{0}")]
    Workload(String),
    #[error("keys: {0}")]
    Keys(String),
    #[error("keys: {0}")]
    NotLinearizable(Box<linearizability::Violation>),
    #[error("the cluster did not recover; it still lacks {0}")]
    NoRecovery(String),
    #[error("progress: {0}")]
    TooSlow(String),
    #[error("the cluster is still busy after {steps} events")]
    Livelock { steps: u64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RoomViolation {
    #[error("is denied by a relay, although its creation was acknowledged")]
    Denied,
    #[error("is deleted, although no client has requested that")]
    Destroyed,
    #[error("was deleted before a majority of the relays had recorded that")]
    DeletedAlone,
    #[error("has acknowledged an essay that only one of three relays had")]
    WroteAlone,
    #[error("lacks an acknowledged essay, or has one whose deletion was acknowledged")]
    WrongEssays,
    #[error("has lost its majority or an essay with a disk that it could supposedly lose")]
    Wiped,
    #[error("has gone to a recovered copy, although its other voters were well")]
    Taken,
}

/// One checker per cluster: a founder that crashes before it notifies the relay can leave an orphaned cluster.
#[derive(Default)]
pub struct Checkers {
    by_cluster: BTreeMap<Option<ClusterId>, Checker>,
}

/// An entry, as far as it has to be compared.
type Known = (Term, Hash);

#[derive(Default)]
struct Checker {
    leaders: BTreeMap<Term, NodeId>,
    /// The global log, with the term in which each entry was first seen committed. That is the committing leader's
    /// term, because a node is checked before its messages arrive.
    committed: BTreeMap<Index, (Known, Term)>,
    /// The last observed commit index of each running process.
    commits: BTreeMap<NodeId, Index>,
    digests: BTreeMap<Index, u64>,
}

impl Checkers {
    /// Forgets the commit index of a restarted node.
    pub fn started(&mut self, node: NodeId) {
        for checker in self.by_cluster.values_mut() {
            checker.commits.remove(&node);
        }
    }

    pub fn committed(&self) -> usize {
        self.by_cluster.values().map(|checker| checker.committed.len()).sum()
    }

    pub fn check(&mut self, node: NodeId, seen: &Inspection, disk: &Disk) -> Result<(), Violation> {
        self.by_cluster.entry(disk.issued_cluster()).or_default().check(node, seen, disk)
    }
}

impl Checker {
    fn check(&mut self, node: NodeId, seen: &Inspection, disk: &Disk) -> Result<(), Violation> {
        self.check_commit(node, seen, disk)?;
        self.check_leader(node, seen, disk)?;
        self.check_state(seen)
    }

    fn check_commit(&mut self, node: NodeId, seen: &Inspection, disk: &Disk) -> Result<(), Violation> {
        let after = seen.raft.commit;
        let before = self.commits.insert(node, after).unwrap_or_default();
        if after < before {
            return Err(Violation::CommitWentBack { node, before, after });
        }
        for entry in disk.entries(before.next(), after) {
            let (first, _) =
                *self.committed.entry(entry.index).or_insert_with(|| (known(entry), seen.raft.term));
            if first != known(entry) {
                return Err(Violation::OtherEntry { node, index: entry.index });
            }
        }
        Ok(())
    }

    /// A new leader's log is compared once, when it is first seen to lead.
    fn check_leader(&mut self, node: NodeId, seen: &Inspection, disk: &Disk) -> Result<(), Violation> {
        let term = seen.raft.term;
        if seen.raft.role != Role::Leader {
            return Ok(());
        }
        let leader = *self.leaders.entry(term).or_insert(node);
        if leader != node {
            return Err(Violation::TwoLeaders { term, first: leader, second: node });
        }
        if seen.raft.ready {
            return Ok(());
        }
        if let Some((index, _)) = self.owed_by(term).next_back()
            && index > seen.raft.last.index
        {
            return Err(Violation::IncompleteLeader { node, term, index });
        }
        let own: BTreeMap<Index, &Entry> =
            disk.entries(seen.raft.first, seen.raft.last.index).map(|entry| (entry.index, entry)).collect();
        for (index, expected) in self.owed_by(term) {
            if own.get(&index).is_some_and(|entry| known(entry) != expected) {
                return Err(Violation::IncompleteLeader { node, term, index });
            }
        }
        Ok(())
    }

    /// Entries committed in terms before `term` (§3.6.3). The commit term matters, not the entry's: a frozen leader of
    /// a term in between need not have the entry.
    fn owed_by(&self, term: Term) -> impl DoubleEndedIterator<Item = (Index, Known)> {
        let earlier = self.committed.iter().filter(move |(_, (_, committed_in))| *committed_in < term);
        earlier.map(|(index, (known, _))| (*index, *known))
    }

    fn check_state(&mut self, seen: &Inspection) -> Result<(), Violation> {
        let known = *self.digests.entry(seen.applied).or_insert(seen.digest);
        if known != seen.digest {
            return Err(Violation::OtherState { index: seen.applied });
        }
        Ok(())
    }
}

fn known(entry: &Entry) -> Known {
    let hash = match &entry.payload {
        Payload::Noop => Hash::of(b"noop"),
        Payload::Command(command) => Hash::of(command),
        Payload::Membership(membership) => Hash::of(format!("{membership:?}").as_bytes()),
    };
    (entry.term, hash)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_must_have_every_entry_committed_in_an_earlier_term() {
        let mut checker = Checker::default();
        let of_term_6 = (Term::new(6), Hash::of(b"noop"));
        checker.committed.insert(Index::new(1), (of_term_6, Term::new(6)));
        checker.committed.insert(Index::new(2), (of_term_6, Term::new(8)));
        let owed = |term| checker.owed_by(Term::new(term)).map(|(index, _)| index.get()).collect::<Vec<_>>();
        assert_eq!((owed(6), owed(7), owed(8), owed(9)), (vec![], vec![1], vec![1], vec![1, 2]));
    }
}
