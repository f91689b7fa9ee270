//! Authorization of peers. Contributors may add texts, count those that they may read, and change or delete only what they added. The relay
//! attests each member's permission, and the other members enforce it.

use super::context::Env;
use crate::data::secrecy;
use crate::state_machine::{Author, Command, Rejection, Stamped, Uploaded};
use crate::wire::invitation::Permission;
use crate::wire::session::Eligibility;
use base::ids::{DocumentId, Hash, JobId, NodeId};
use catalogue::Step;
use raft::{Entry, Message, Payload};
use std::collections::BTreeSet;

/// Checks that `from` may propose this command.
pub(super) fn check(env: &Env, from: NodeId, command: &Command) -> Result<(), Rejection> {
    if manages(env, from) {
        return Ok(());
    }
    let hashes = command.blocks().iter().map(|block| block.hash);
    if secrecy::has_private_block(&env.machine, env.clock.stamp(env.now), from, hashes) {
        let reason = "the room has this text already, but not for this link: ask a person who manages the room to add it";
        return Err(Rejection::Invalid(reason.to_owned()));
    }

    let state = env.machine.state();
    let is_own = |by: Option<&Author>| match by {
        Some(by) if by.id == from => Ok(()),
        _ => Err(Rejection::NotPermitted),
    };
    // Reject unknown ids: another member's document may be committed first.
    let document = |id: &DocumentId| {
        let document = env.machine.text_or_table(*id).ok_or(Rejection::NoDocument(*id))?;
        is_own(document.by.as_ref())
    };
    let job = |id: &JobId| is_own(state.jobs.get(id).ok_or(Rejection::NoJob(*id))?.by.as_ref());
    match command {
        Command::AddDocument { .. } | Command::AddText { .. } | Command::OpenSession => Ok(()),
        Command::SubmitJob { documents, .. } | Command::SubmitJobOf { documents, .. } => {
            let hidden = documents.iter().find(|id| !secrecy::may_read(&env.machine, from, **id));
            hidden.map_or(Ok(()), |id| Err(Rejection::NoDocument(*id)))
        }
        Command::DeleteDocument { id }
        | Command::DeleteDocumentOnly { id }
        | Command::RenameDocument { id, .. } => document(id),
        Command::DeleteTexts { ids, rows, .. } => {
            ids.iter().chain(rows.iter().map(|set| &set.table)).try_for_each(document)
        }
        Command::SetFields { texts, .. } => texts.keys().try_for_each(document),
        Command::Commit { uploaded, commit, .. } => {
            let new = uploaded.as_deref().and_then(Uploaded::new_text);
            let saves_answer = matches!(uploaded.as_deref(), Some(Uploaded::SavedAnswer { .. }));
            if saves_answer || !commit.steps.iter().all(Step::is_for_contributors) {
                return Err(Rejection::NotPermitted);
            }

            // A contributor's text can be an earlier version of someone else's.
            let mut texts: Vec<DocumentId> = commit.steps.iter().flat_map(Step::texts).collect();
            for text in commit.steps.iter().filter(|step| step.changes_source()).flat_map(Step::texts) {
                texts.extend(env.machine.catalogue().versions_of(text).pop());
            }
            if let Some(Uploaded::Table(_, version)) = uploaded.as_deref() {
                texts.push(version.table);
            }
            texts.iter().filter(|id| Some(**id) != new).try_for_each(document)
        }
        Command::CancelJob { id } | Command::ForgetJob { id } => job(id),
        _ => Err(Rejection::NotPermitted),
    }
}

/// Whether a contributor's command has to wait, because it shares a block with another member's entry that is still `unapplied`.
///
/// The contributor may have that entry already, and only the state says whether the block is private.
pub(super) fn is_early(
    env: &Env,
    from: NodeId,
    command: &Command,
    unapplied: impl FnOnce() -> Vec<Entry>,
) -> bool {
    if manages(env, from) || command.blocks().is_empty() {
        return false;
    }

    let hashes: BTreeSet<Hash> = command.blocks().iter().map(|block| block.hash).collect();
    unapplied().iter().any(|entry| {
        let Payload::Command(bytes) = &entry.payload else { return false };
        let Ok(Stamped { by, command, .. }) = Stamped::decode(bytes) else { return false };
        by != from && command.blocks().iter().any(|block| hashes.contains(&block.hash))
    })
}

pub(super) fn manages(env: &Env, node: NodeId) -> bool {
    env.profile_of(node).is_some_and(|profile| profile.permission == Permission::Manage)
}

/// Whether an invited member is campaigning, acting as leader or raising the term, which it never legitimately does.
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
    // Exceptions: a new member knows no voters yet, an invited founder votes until a member with the secret joins, and
    // an old log may have promoted any member.
    let may_vote = env.membership.voters.is_empty()
        || env.membership.is_voter(from)
        || env.settled.is_voter(from)
        || !env.machine.rules().keeps_guests_from_voting;
    is_invited && !may_vote && (is_of_candidates || message.term() > env.term)
}
