use super::*;
use crate::state_machine::{KeyChange, SessionId};
use crate::testing::desk::{Desk, node};
use crate::wire::peer::{PeerMessage, Proposal};
use base::ids::DocumentId;
use base::time::Duration;
use bytes::Bytes;
use std::collections::VecDeque;

/// Not yet applied locally.
const SESSION: SessionId = SessionId::FIRST;

/// A node that follows node 1.
struct Story {
    desk: Desk,
    consensus: Consensus,
    proposals: Proposals,
    leader_requests: LeaderRequests,
}

impl Story {
    fn new() -> Story {
        let mut desk = Desk::leader_of(2);
        desk.env.leader = Some(node(1));
        let env = &mut desk.env;
        let (rng, now) = (env.rng.fork(), env.now);
        let consensus = Consensus::new(env.me, &env.config.raft, raft::Stored::default(), rng, now).unwrap();
        Story { desk, consensus, proposals: Proposals::default(), leader_requests: LeaderRequests::default() }
    }

    fn advance(&mut self) -> Vec<Finished> {
        let env = &mut self.desk.env.acting();
        self.proposals.advance(env, &mut self.consensus, &mut self.leader_requests, Index::ZERO)
    }

    fn put(&mut self, request: u64, bytes: usize) {
        let change = KeyChange::put("k".parse().unwrap(), Bytes::from(vec![b'v'; bytes]));
        self.proposals.call(&mut self.desk.env.acting(), RequestId(request), Change::Key(change));
    }

    /// Lets the leader open the requested session, and returns the requests that follow.
    fn session_opens(&mut self) -> Vec<Ticket> {
        self.advance();
        let [opening] = self.asked()[..] else { panic!("a session comes first") };
        self.receive_verdict(node(1), opening, Outcome::Opened(SESSION));
        self.asked()
    }

    /// The requests sent to the leader.
    fn asked(&mut self) -> Vec<Ticket> {
        self.asks().into_iter().map(|(ticket, _)| ticket).collect()
    }

    fn asks(&mut self) -> Vec<(Ticket, Ask)> {
        let Desk { env, ready } = &mut self.desk;
        std::mem::take(&mut env.forwarding).send(&mut env.context(ready));
        let asks = self.desk.sent().into_iter().flat_map(|(to, message, _)| match message {
            PeerMessage::Proposal(Proposal::Ask(asks)) if to == node(1) => asks,
            other => panic!("{other:?}"),
        });
        asks.collect()
    }

    fn receive_verdict(&mut self, from: NodeId, ticket: Ticket, outcome: Outcome) -> usize {
        let verdict = Verdict::Applied { index: Index::ZERO, outcome };
        self.proposals.receive_verdict(from, ticket, verdict, self.desk.env.now);
        self.advance().len()
    }
}

#[test]
fn only_the_member_that_was_asked_is_believed() {
    let mut story = Story::new();
    let command = Command::DeleteDocument { id: DocumentId::from_bytes([1; 10]) };
    story.proposals.write(&mut story.desk.env.acting(), Submission { command, request: Some(RequestId(1)) });
    assert_eq!(story.advance().len(), 0, "on its way");
    let ticket = *story.proposals.open.keys().next().expect("just opened");
    assert_eq!(story.receive_verdict(node(2), ticket, Outcome::Done), 0, "a lie");
    assert_eq!(story.receive_verdict(node(1), ticket, Outcome::Done), 1);
}

#[test]
fn values_go_to_the_leader_in_portions_and_are_repeated_less_and_less() {
    const CALLS: u64 = 40;
    let mut story = Story::new();
    for request in 0..CALLS {
        story.put(request, limits::VALUE_BYTES_MAX);
    }
    let portion = story.session_opens();
    assert_eq!(portion.len(), limits::FORWARDED_BYTES_MAX.div_ceil(limits::VALUE_BYTES_MAX));

    story.put(CALLS, 0);
    story.advance();
    let [small] = story.asked()[..] else { panic!("what has no value waits for none") };
    assert_eq!(story.receive_verdict(node(1), small, Outcome::Done), 1);

    for seconds in [1, 2, 4] {
        story.desk.pass(Duration::from_secs(seconds) - Duration::from_millis(1));
        story.advance();
        assert_eq!(story.asked(), [], "each has {seconds} s");
        story.desk.pass(Duration::from_millis(1));
        story.advance();
        assert_eq!(story.asked(), portion);
    }

    let mut on_their_way = VecDeque::from(portion);
    let mut finished = 0;
    while let Some(ticket) = on_their_way.pop_front() {
        finished += story.receive_verdict(node(1), ticket, Outcome::Done);
        on_their_way.extend(story.asked());
    }
    assert_eq!(finished as u64, CALLS);
    assert_eq!((story.proposals.forwarded, story.proposals.held.len(), story.proposals.len()), (0, 0, 0));
}

#[test]
fn a_node_that_becomes_the_leader_holds_nothing_back() {
    let mut story = Story::new();
    for request in 0..8 {
        story.put(request, limits::VALUE_BYTES_MAX);
    }
    story.session_opens();
    assert!(!story.proposals.held.is_empty());
    story.desk.env.leader = Some(node(0));
    story.proposals.leader_changed(&story.desk.env);
    story.advance();
    assert_eq!((story.proposals.forwarded, story.proposals.held.len()), (0, 0));
}

#[test]
fn a_call_that_finds_no_session_may_have_happened_and_is_not_made_in_another() {
    let mut story = Story::new();
    story.put(1, 1);
    let [call] = story.session_opens()[..] else { panic!("the call") };
    let verdict = Verdict::Applied { index: Index::ZERO, outcome: Outcome::Rejected(Rejection::NoSession) };
    story.proposals.receive_verdict(node(1), call, verdict, story.desk.env.now);
    let finished = story.advance();
    let [Finished::Call { result: Ok(outcome), .. }] = &finished[..] else { panic!("{finished:?}") };
    assert_eq!(
        *outcome,
        Outcome::Rejected(Rejection::NoSession),
        "which is an unknown outcome to whoever asked"
    );
    assert_eq!(story.asked(), []);
}

#[test]
fn a_disconnected_node_opens_a_new_session() {
    let mut story = Story::new();
    story.put(1, 1);
    let [call] = story.session_opens()[..] else { panic!("the call") };
    assert_eq!(story.receive_verdict(node(1), call, Outcome::Done), 1);

    story.put(2, 1);
    assert_eq!((story.advance().len(), story.asked().len()), (0, 1), "the same session");
    story.proposals.disconnected(&story.desk.env);
    assert_eq!((story.advance().len(), story.asked().len()), (0, 1), "that call again, in its place");
    story.put(3, 1);
    assert_eq!(story.session_opens().len(), 1, "another session, and then the call");
}

#[test]
fn a_call_under_way_keeps_its_place_when_its_node_is_cut_off() {
    let mut story = Story::new();
    story.put(0, 1);
    let mut asked = story.session_opens();
    let mut sent = Vec::new();
    for request in 1..=limits::SESSION_ANSWERS_MAX as u64 {
        let [call] = asked[..] else { panic!("the call before") };
        assert_eq!(story.receive_verdict(node(1), call, Outcome::Done), 1);
        story.put(request, 1);
        story.advance();
        sent = story.asks();
        asked = vec![sent[0].0];
    }
    let (_, Ask::Apply(Command::ChangeKey { call, .. })) = &sent[0] else { panic!("{sent:?}") };
    assert_eq!(call.lowest_open, call.sequence, "all others are answered");
    story.proposals.disconnected(&story.desk.env);
    story.advance();
    assert_eq!(story.asks(), sent, "or the state would take it for one that is too far ahead");
}
