//! The leader's side of proposals: tracks the requester of each command until it is applied, and of each ReadIndex.

use crate::consensus::Consensus;
use crate::context::Acting;
use crate::contract::Ticket;
use crate::state_machine::{Outcome, Stamped};
use crate::wire::peer::{Ask, ForwardError, Verdict};
use base::ids::NodeId;
use base::limits;
use raft::{Index, Position, ProposeError, ReadError, ReadOutcome, ReadToken, Term};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub(crate) struct LeaderRequests {
    writes: BTreeMap<Index, (Term, Requester)>,
    reads: BTreeMap<ReadToken, Requester>,
    /// Deduplicates retries of pending requests.
    asked: BTreeSet<Requester>,
}

/// The requesting node, possibly this one, and its ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Requester {
    pub node: NodeId,
    pub ticket: Ticket,
}

impl LeaderRequests {
    /// Timestamps and proposes a command, or starts a ReadIndex. On success, a verdict follows later.
    pub fn take(
        &mut self,
        env: &mut Acting<'_>,
        consensus: &mut Consensus,
        requester: Requester,
        ask: Ask,
    ) -> Result<(), ForwardError> {
        if self.asked.contains(&requester) {
            return Ok(());
        }
        if self.writes.len() + self.reads.len() >= 2 * limits::REQUESTS_WAITING_MAX {
            return Err(ForwardError::Busy);
        }
        match ask {
            Ask::Apply(command) | Ask::ApplyProven(command, _) => {
                if !env.admits(&command) {
                    return Err(ForwardError::Busy);
                }
                let bytes = Stamped { at: env.stamp(), by: requester.node, command }.encode();
                for entry in &consensus.raft.propose(env.now, [bytes.into()]).map_err(not_proposed)? {
                    self.writes.insert(entry.index, (entry.term, requester));
                }
            }
            Ask::ReadIndex if !env.machine.is_converted() => return Err(ForwardError::Busy),
            Ask::ReadIndex => {
                let token = ReadToken(env.ticket().0);
                self.reads.insert(token, requester);
                consensus.raft.read(env.now, token);
            }
        }
        self.asked.insert(requester);
        Ok(())
    }

    /// Returns the verdict for an applied entry. A different term means that the proposal was overwritten.
    pub fn applied(&mut self, position: Position, outcome: Option<Outcome>) -> Option<(Requester, Verdict)> {
        let (term, requester) = self.writes.remove(&position.index)?;
        self.asked.remove(&requester);
        let verdict = match outcome {
            Some(outcome) if term == position.term => Verdict::Applied { index: position.index, outcome },
            _ => Verdict::Failed(ForwardError::NotLeader { leader: None }),
        };
        Some((requester, verdict))
    }

    pub fn confirmed(&mut self, outcome: ReadOutcome) -> Option<(Requester, Verdict)> {
        let requester = self.reads.remove(&outcome.token)?;
        self.asked.remove(&requester);
        let verdict = match outcome.result {
            Ok(index) => Verdict::ReadAt { index },
            Err(ReadError::NotLeader { leader }) => Verdict::Failed(ForwardError::NotLeader { leader }),
            Err(ReadError::Busy) => Verdict::Failed(ForwardError::Busy),
        };
        Some((requester, verdict))
    }

    /// Fails all requests with an unknown outcome: their entries may still be committed.
    pub fn leadership_lost(&mut self) -> Vec<(Requester, Verdict)> {
        self.asked.clear();
        let writes = std::mem::take(&mut self.writes).into_values().map(|(_, requester)| requester);
        let reads = std::mem::take(&mut self.reads).into_values();
        writes.chain(reads).map(|requester| (requester, Verdict::Failed(ForwardError::Unknown))).collect()
    }
}

fn not_proposed(error: ProposeError) -> ForwardError {
    match error {
        ProposeError::NotLeader { leader } => ForwardError::NotLeader { leader },
        ProposeError::Busy | ProposeError::Transferring => ForwardError::Busy,
        // Senders check the size first, so this peer has a different limit. Its request will time out.
        ProposeError::TooLarge { .. } => ForwardError::Busy,
    }
}
