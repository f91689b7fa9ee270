//! Raft metrics since the node started. They are for monitoring only and affect no decision.

use base::histogram::Histogram;
use base::ids::NodeId;
use base::time::Time;
use raft::{Index, Membership, Message, Round, Status, Term};
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(crate) struct Tally {
    pub leaders: u64,
    /// The latest term whose leader is counted.
    led: Term,
    pub committed: EntryCounter,
    pub applied: EntryCounter,
    pub round_trips: RoundTrips,
}

/// Counts entries as an index advances, except those loaded at startup or covered by a snapshot.
#[derive(Debug, Default)]
pub(crate) struct EntryCounter {
    last: Index,
    pub entries: u64,
}

/// Heartbeat round-trip times, with one sample in flight per voter. A response to a later round also ends the sample, so
/// a lost message counts as a long wait.
#[derive(Debug, Default)]
pub(crate) struct RoundTrips {
    asked: BTreeMap<NodeId, (Term, Round, Time)>,
    pub took: Histogram,
}

impl Tally {
    pub fn new(status: &Status) -> Tally {
        let mut tally = Tally::default();
        tally.skip(status.last.index);
        tally
    }

    pub fn skip(&mut self, last: Index) {
        for passed in [&mut self.committed, &mut self.applied] {
            passed.last = passed.last.max(last);
        }
    }

    pub fn update(&mut self, status: &Status) {
        self.committed.reach(status.commit);
        self.applied.reach(status.delivered);
        if status.leader.is_some() && status.term > self.led {
            self.led = status.term;
            self.leaders += 1;
        }
    }
}

impl EntryCounter {
    fn reach(&mut self, last: Index) {
        self.entries += last.get().saturating_sub(self.last.get());
        self.last = self.last.max(last);
    }
}

impl RoundTrips {
    pub fn ask(&mut self, voters: &Membership, messages: &[(NodeId, Message)], now: Time) {
        for (to, message) in messages {
            // Round 0 gets no response.
            if let Message::Heartbeat { term, round, .. } = message
                && *round != Round::default()
                && voters.is_voter(*to)
            {
                let asked = self.asked.entry(*to).or_insert((*term, *round, now));
                if asked.0 != *term {
                    *asked = (*term, *round, now);
                }
            }
        }
    }

    pub fn answered(&mut self, from: NodeId, message: &Message, now: Time) {
        let Message::HeartbeatResponse { term, round } = message else { return };
        if let Some((asked_in, asked, at)) = self.asked.get(&from).copied()
            && asked_in == *term
            && asked <= *round
        {
            self.asked.remove(&from);
            self.took.record(now.since(at));
        }
    }

    /// Discards the pending sample of a peer that has reconnected.
    pub fn forget(&mut self, peer: NodeId) {
        self.asked.remove(&peer);
    }
}
