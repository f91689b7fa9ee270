//! Batches the requests forwarded to the leader, and its verdicts, into as few messages per input as possible.

use super::context::Context;
use super::contract::Ticket;
use super::proposals::at_leader::Requester;
use crate::wire::peer::{Ask, PeerMessage, Proposal, Verdict};
use base::codec;
use base::ids::NodeId;
use base::limits;
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(super) struct Forwarding {
    asks: Batches<Ask>,
    verdicts: Batches<Verdict>,
    /// Members that may stop.
    released: Vec<NodeId>,
}

impl Forwarding {
    pub fn ask(&mut self, leader: NodeId, ticket: Ticket, ask: Ask) {
        self.asks.add(leader, ticket, ask);
    }

    pub fn answer(&mut self, requester: Requester, verdict: Verdict) {
        self.verdicts.add(requester.node, requester.ticket, verdict);
    }

    pub fn release(&mut self, leaver: NodeId) {
        self.released.push(leaver);
    }

    pub fn send(self, context: &mut Context<'_>) {
        let asks = self.asks.into_messages().map(|(to, batch)| (to, Proposal::Ask(batch)));
        let verdicts = self.verdicts.into_messages().map(|(to, batch)| (to, Proposal::Answer(batch)));
        let released = self.released.into_iter().map(|to| (to, Proposal::MayLeave));
        for (to, proposal) in asks.chain(verdicts).chain(released) {
            context.control(to, &PeerMessage::Proposal(proposal));
        }
    }
}

/// Each member's batches in order, one per message.
#[derive(Debug)]
struct Batches<T>(BTreeMap<NodeId, Vec<Batch<T>>>);

#[derive(Debug)]
struct Batch<T> {
    lines: Vec<(Ticket, T)>,
    bytes: usize,
}

impl<T> Default for Batches<T> {
    fn default() -> Batches<T> {
        Batches(BTreeMap::new())
    }
}

impl<T: Serialize> Batches<T> {
    fn add(&mut self, to: NodeId, ticket: Ticket, what: T) {
        let line = (ticket, what);
        let bytes = codec::encoded_bytes(&line);
        let batches = self.0.entry(to).or_default();
        let has_space = |batch: &&mut Batch<T>| {
            batch.lines.len() < limits::FORWARD_BATCH_MAX
                && batch.bytes + bytes <= limits::FORWARD_BATCH_BYTES
        };
        match batches.last_mut().filter(has_space) {
            Some(batch) => {
                batch.bytes += bytes;
                batch.lines.push(line);
            }
            None => batches.push(Batch { bytes, lines: vec![line] }),
        }
    }

    fn into_messages(self) -> impl Iterator<Item = (NodeId, Vec<(Ticket, T)>)> {
        self.0.into_iter().flat_map(|(to, batches)| batches.into_iter().map(move |batch| (to, batch.lines)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state_machine::{Call, Command, KeyChange, Outcome, Sequence, SessionId};
    use crate::testing::desk::{Desk, node};
    use bytes::Bytes;
    use raft::Index;

    fn put(bytes: usize) -> Ask {
        let change = KeyChange::put("k".parse().unwrap(), vec![b'v'; bytes].into());
        let first = Sequence::new(1);
        let call = Call { session: SessionId::default(), sequence: first, lowest_open: first };
        Ask::Apply(Command::ChangeKey { call, change })
    }

    /// The recipient and size of each batch.
    fn sent(forwarding: Forwarding) -> Vec<(NodeId, usize)> {
        let mut desk = Desk::leader_of(3);
        forwarding.send(&mut desk.env.context(&mut desk.ready));
        let sent = desk.sent().into_iter().map(|(to, message, _)| match message {
            PeerMessage::Proposal(Proposal::Ask(lines)) => (to, lines.len()),
            PeerMessage::Proposal(Proposal::Answer(lines)) => (to, lines.len()),
            other => panic!("{other:?}"),
        });
        sent.collect()
    }

    #[test]
    fn each_member_gets_one_message_of_a_kind() {
        let mut forwarding = Forwarding::default();
        for ticket in 0..100 {
            forwarding.ask(node(1), Ticket(ticket), put(10));
            let requester = Requester { node: node(1 + ticket as u8 % 2), ticket: Ticket(ticket) };
            forwarding.answer(requester, Verdict::Applied { index: Index::ZERO, outcome: Outcome::Done });
        }
        assert_eq!(sent(forwarding), [(node(1), 100), (node(1), 50), (node(2), 50)]);
        assert_eq!(sent(Forwarding::default()), []);
    }

    #[test]
    fn a_batch_has_a_largest_number_of_lines_that_holds_for_its_reader_too() {
        let mut forwarding = Forwarding::default();
        for ticket in 0..=limits::FORWARD_BATCH_MAX as u64 {
            forwarding.ask(node(1), Ticket(ticket), Ask::ReadIndex);
        }
        assert_eq!(sent(forwarding), [(node(1), limits::FORWARD_BATCH_MAX), (node(1), 1)]);

        let of = |lines| {
            let asks = vec![(Ticket(0), Ask::ReadIndex); lines];
            PeerMessage::from_frame(&PeerMessage::Proposal(Proposal::Ask(asks)).to_frame(Bytes::new()))
        };
        assert!(of(limits::FORWARD_BATCH_MAX).is_ok());
        assert!(of(limits::FORWARD_BATCH_MAX + 1).is_err());
    }

    #[test]
    fn batches_are_bounded_and_a_larger_item_is_sent_alone() {
        let mut forwarding = Forwarding::default();
        for (ticket, bytes) in [10, limits::FORWARD_BATCH_BYTES, 10, limits::FORWARD_BATCH_BYTES - 200, 10]
            .into_iter()
            .enumerate()
        {
            forwarding.ask(node(1), Ticket(ticket as u64), put(bytes));
        }
        assert_eq!(sent(forwarding), [(node(1), 1), (node(1), 1), (node(1), 3)]);
    }
}
