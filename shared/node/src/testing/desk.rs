//! A node's environment without the node, for testing single components message by message.

use crate::context::{Context, Env};
use crate::state_machine::{BlockRef, Command, JobOptions, Outcome, Retention, Stamped, StateMachine};
use crate::wire::peer::PeerMessage;
use crate::wire::session::Profile;
use crate::{NodeConfig, Ready};
use base::ids::{DocumentId, Hash, JobId, Kind, NodeId};
use base::rng::Rng;
use base::time::{Duration, Time};
use bytes::Bytes;
use raft::{Membership, Term};
use std::sync::Arc;
use words::Mode;

pub(crate) struct Desk {
    pub env: Env,
    pub ready: Ready,
}

pub(crate) fn node(n: u8) -> NodeId {
    NodeId::from_bytes([n; 10])
}

pub(crate) fn add_empty_text(machine: &mut StateMachine, id: DocumentId) {
    let command =
        Command::AddDocument { id, name: String::new(), blocks: Vec::new(), retention: Retention::Keep };
    machine.apply(Stamped { at: Time::ZERO, by: node(0), command }, &mut Vec::new());
}

fn profile(n: u8) -> Profile {
    let name = format!("node {n}");
    Profile { domain: n.into(), ..Profile::new(name, Kind::Server) }
}

impl Desk {
    /// Node 0 as the leader in term 1, with `others` more servers as members.
    pub fn leader_of(others: u8) -> Desk {
        let membership = Arc::new(Membership::of_voters((0..=others).map(node)));
        let mut env = Env {
            peers: (1..=others).map(|n| (node(n), profile(n))).collect(),
            leader: Some(node(0)),
            term: Term::new(1),
            machine: StateMachine::empty(),
            ..Env::new(
                node(0),
                profile(0),
                NodeConfig::default(),
                membership,
                Rng::from_u64(7),
                Time::from_millis(1000),
            )
        };
        env.reservation.confirmed();
        Desk { env, ready: Ready::default() }
    }

    pub fn context(&mut self) -> Context<'_> {
        self.env.context(&mut self.ready)
    }

    pub fn pass(&mut self, duration: Duration) {
        self.env.now = self.env.now + duration;
    }

    /// Drains the sent messages, in order.
    pub fn sent(&mut self) -> Vec<(NodeId, PeerMessage, Bytes)> {
        let sent = self.ready.send_now.drain(..).map(|outgoing| {
            let message = PeerMessage::from_frame(&outgoing.frame).expect("a frame of this node");
            (outgoing.to, message, outgoing.frame.bulk)
        });
        sent.collect()
    }

    pub fn apply(&mut self, command: Command) {
        let stamped = Stamped { at: self.env.now, by: self.env.me, command };
        assert_eq!(self.env.machine.apply(stamped, &mut Vec::new()), Outcome::Done);
    }

    /// Adds a document with one task per block, and a job that counts it.
    pub fn job(&mut self, n: u8, blocks: u8) -> (DocumentId, JobId) {
        self.verified_job(n, blocks, 1)
    }

    /// Like `job`, with each task run by `verify` members.
    pub fn verified_job(&mut self, n: u8, blocks: u8, verify: u8) -> (DocumentId, JobId) {
        let (document, job) = (DocumentId::from_bytes([n; 10]), JobId::from_bytes([n; 10]));
        let task_bytes = self.env.config.task_bytes as u32;
        let blocks = (0..blocks).map(|block| BlockRef { hash: Hash::of(&[n, block]), bytes: task_bytes });
        let (name, retention) = (String::new(), Retention::Keep);
        self.apply(Command::AddDocument { id: document, name, blocks: blocks.collect(), retention });
        let options = JobOptions { mode: Mode::Ascii, top: 3, verify };
        self.apply(Command::SubmitJob { id: job, documents: vec![document], options });
        (document, job)
    }
}
