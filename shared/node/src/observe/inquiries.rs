//! Asks every member directly for its view. Unlike gossip, this finds members that are cut off from the leader.

use crate::api::{MemberAnswer, Reply};
use crate::context::{Acting, Env};
use crate::contract::{Ready, RequestId, Ticket};
use crate::wire::peer::{Gossip, OwnView, PeerMessage};
use base::ids::NodeId;
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet};

/// A member that has not answered by then is left out of the reply.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(crate) struct Inquiries {
    open: BTreeMap<Ticket, Inquiry>,
}

#[derive(Debug)]
struct Inquiry {
    request: RequestId,
    asked_at: Time,
    ends_at: Time,
    awaited: BTreeSet<NodeId>,
    answers: Vec<MemberAnswer>,
}

impl Inquiries {
    pub fn len(&self) -> usize {
        self.open.len()
    }

    pub fn ask(&mut self, env: &mut Acting<'_>, request: RequestId, own: OwnView, ready: &mut Ready) {
        let ticket = env.ticket();
        let members = env.peers.iter().filter(|(_, seen)| !seen.observer);
        let awaited: BTreeSet<NodeId> = members.map(|(node, _)| *node).collect();
        for node in &awaited {
            ready.control(*node, &PeerMessage::Gossip(Gossip::Ask(ticket)));
        }
        let answers = vec![MemberAnswer { node: env.me, after: Duration::ZERO, view: own }];
        let ends_at = env.now + env.config.timeout_scale().of(ANSWER_TIME_MAX);
        self.open.insert(ticket, Inquiry { request, asked_at: env.now, ends_at, awaited, answers });
    }

    pub fn answered(&mut self, env: &Env, from: NodeId, ticket: Ticket, view: OwnView) {
        if let Some(inquiry) = self.open.get_mut(&ticket)
            && inquiry.awaited.remove(&from)
        {
            let after = env.now.since(inquiry.asked_at);
            inquiry.answers.push(MemberAnswer { node: from, after, view });
        }
    }

    pub fn advance(&mut self, now: Time, ready: &mut Ready) {
        let ended = |_: &Ticket, inquiry: &mut Inquiry| inquiry.awaited.is_empty() || inquiry.ends_at <= now;
        for (_, Inquiry { request, answers, .. }) in self.open.extract_if(.., ended) {
            ready.replies.push((request, Ok(Reply::Answers(answers))));
        }
    }

    pub fn abandon(&mut self, id: RequestId) {
        self.open.retain(|_, inquiry| inquiry.request != id);
    }

    pub fn deadline(&self) -> Option<Time> {
        self.open.values().map(|inquiry| inquiry.ends_at).min()
    }
}
