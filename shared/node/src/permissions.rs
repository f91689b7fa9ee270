//! Contributors add texts, have them counted, and take back what they have added. The relay says by which permission it has let a
//! member in, and every other member holds it to that.

use super::context::Env;
use crate::program::Level;
use crate::state_machine::{Author, Command, Rejection};
use crate::wire::invitation::Permission;
use crate::wire::session::Eligibility;
use base::ids::{DocumentId, JobId, NodeId};
use raft::Message;

/// Whether `from` may bring this into the log.
pub(super) fn check(env: &Env, from: NodeId, command: &Command) -> Result<(), Rejection> {
    if manages(env, from) {
        return Ok(());
    }
    let state = env.machine.state();
    let is_own = |by: Option<&Author>| match by {
        Some(by) if by.id == from => Ok(()),
        _ => Err(Rejection::NotPermitted),
    };
    // What is not there yet may be somebody else's.
    let document = |id: &DocumentId| {
        let document = state.documents.get(id).ok_or(Rejection::NoDocument(*id))?;
        is_own(document.by.as_ref())
    };
    let job = |id: &JobId| is_own(state.jobs.get(id).ok_or(Rejection::NoJob(*id))?.by.as_ref());
    match command {
        Command::AddDocument { .. }
        | Command::AddText { .. }
        | Command::SubmitJob { .. }
        | Command::SubmitJobOf { .. }
        | Command::OpenSession => Ok(()),
        Command::DeleteDocument { id } => document(id),
        Command::SetFields { texts, .. } => texts.keys().try_for_each(document),
        Command::CancelJob { id } | Command::ForgetJob { id } => job(id),
        _ => Err(Rejection::NotPermitted),
    }
}

pub(super) fn manages(env: &Env, node: NodeId) -> bool {
    env.profile_of(node).is_some_and(|profile| profile.permission == Permission::Manage)
}

/// Whoever joined by invitation never stands for election, leads nobody, and knows of no later term than others.
pub(super) fn is_forged(env: &Env, from: NodeId, message: &Message) -> bool {
    let is_of_candidates = matches!(
        message,
        Message::PreVote { .. }
            | Message::Vote { .. }
            | Message::Append { .. }
            | Message::Heartbeat { .. }
            | Message::Snapshot { .. }
            | Message::TimeoutNow { .. }
    );
    let is_invited = env.peers.get(&from).is_some_and(|profile| profile.eligibility == Eligibility::Never);
    // One that has founded the room votes until somebody with the secret comes, and a new member knows of no voters. Leaders with earlier
    // programs gave votes to everybody.
    let may_vote = env.membership.voters.is_empty()
        || env.membership.is_voter(from)
        || env.settled.is_voter(from)
        || env.machine.state().programs.level() < Level::RETENTION;
    is_invited && !may_vote && (is_of_candidates || message.term() > env.term)
}
