//! Authorization of peers. Contributors may add texts, count those that they may read, and change or delete only what they added. The relay
//! attests each member's permission, and the other members enforce it.

use super::context::Env;
use crate::data::secrecy;
use crate::state_machine::{Author, Command, Rejection, StateMachine, Uploaded};
use crate::wire::invitation::Permission;
use crate::wire::peer::Ask;
use crate::wire::proof::Proofs;
use crate::wire::session::Eligibility;
use base::collections::set_of;
use base::ids::{DocumentId, JobId, NodeId};
use catalogue::Step;
use raft::Message;

/// Checks that `from` may ask for this.
pub(super) fn check(env: &Env, from: NodeId, ask: &Ask) -> Result<(), Rejection> {
    if manages(env, from) {
        return Ok(());
    }

    let (command, proofs) = match ask {
        Ask::ReadIndex => return Ok(()),
        Ask::Apply(command) => (command, &Proofs::default()),
        Ask::ApplyProven(command, proofs) => (command, proofs),
    };
    check_ownership(env, from, command)?;
    check_possession(&env.machine, command, proofs)
}

fn check_ownership(env: &Env, from: NodeId, command: &Command) -> Result<(), Rejection> {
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
        Command::SubmitJob { documents, .. }
        | Command::SubmitJobOf { documents, .. }
        | Command::SubmitJobOnRows { documents, .. } => {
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

/// Checks that a contributor has the bytes of each block that it names, unless the block is in the table that it changes.
fn check_possession(machine: &StateMachine, command: &Command, proofs: &Proofs) -> Result<(), Rejection> {
    // Only the owner of an existing table has been checked.
    let version = if let Command::Commit { uploaded: Some(uploaded), .. } = command
        && let Uploaded::Table(_, version) = &**uploaded
        && version.earlier.is_some()
    {
        Some(version)
    } else {
        None
    };
    let current = version.and_then(|version| machine.table(version.table)).map(|(_, manifest)| manifest);
    let kept = set_of(current.iter().flat_map(|manifest| &manifest.blocks).map(|block| block.hash));
    if command.blocks().iter().all(|block| proofs.has(block.hash) || kept.contains(&block.hash)) {
        return Ok(());
    }

    // An honest contributor may have built on a version that was replaced meanwhile. A conflict makes it plan again.
    let is_outdated = version.is_some_and(|version| version.earlier != current.map(|manifest| manifest.id));
    Err(if is_outdated { Rejection::KeyConflict { current: None } } else { Rejection::NotPermitted })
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
