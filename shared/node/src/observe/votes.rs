//! Records who voted for this node, so that it can tell the others how it became leader. Raft itself forgets the votes once they are
//! a majority, and no other member sees them.

use crate::context::Env;
use crate::wire::peer::Votes;
use base::ids::NodeId;
use raft::{Message, Role};

#[derive(Debug, Default)]
pub(crate) struct VoteRecord {
    /// Of this node's latest campaign, or as the leader has reported them.
    votes: Votes,
    is_unsent: bool,
}

impl VoteRecord {
    /// Notes a message before Raft processes it. `env` may lag behind `role`, since one input can have several votes.
    pub fn see(&mut self, env: &Env, role: Role, from: NodeId, message: &Message) {
        let Message::VoteResponse { term, granted: true } = *message else { return };
        if term != env.term
            || !env.membership.is_voter(from)
            || env.leader.is_some_and(|leader| leader != env.me)
        {
            return;
        }
        if self.votes.term != term.get() {
            let asked = env.membership.members().into_iter();
            let asked = asked.filter(|node| *node != env.me && env.membership.is_voter(*node)).collect();
            self.votes = Votes { term: term.get(), asked, ..Votes::default() };
        }
        let Votes { granted, late, .. } = &mut self.votes;
        if !granted.contains(&from) && !late.contains(&from) {
            if role == Role::Leader { late } else { granted }.push(from);
            self.is_unsent = true;
        }
    }

    /// Stores the leader's report.
    pub fn heard(&mut self, votes: Votes) {
        (self.votes, self.is_unsent) = (votes, false);
    }

    /// The votes for the current leader, if known.
    pub fn current(&self, env: &Env) -> Option<&Votes> {
        Some(&self.votes).filter(|votes| env.leader.is_some() && votes.term == env.term.get())
    }

    /// As the leader: returns the votes if they have changed since the last call.
    pub fn take_unsent(&mut self, env: &Env) -> Option<Votes> {
        let has_news = env.leader == Some(env.me) && std::mem::take(&mut self.is_unsent);
        self.current(env).filter(|_| has_news).cloned()
    }
}
