//! Applies committed entries and snapshots to the state machine, and reports the resulting changes.

use crate::program::{Level, Program};
use crate::state_machine::{Change, JobState, Outcome, Stamped, State, StateMachine};
use base::codec::DecodeError;
use base::ids::{DocumentId, JobId, NodeId};
use base::time::Time;
use raft::{Entry, Index, Payload, Position, Snapshot};
use std::collections::BTreeSet;

/// The result of applying one committed entry.
#[derive(Debug)]
pub(crate) struct Applied {
    pub position: Position,
    /// When its leader proposed it.
    pub at: Time,
    /// The author's name; `None` for the leader's own housekeeping.
    pub by: Option<String>,
    /// `None` if the entry is not a command.
    pub outcome: Option<Outcome>,
    pub changes: Vec<Change>,
    /// Whether it asks to forget a job. Other commands forget jobs only to make room.
    pub forgets_job: bool,
}

/// A fatal error: continuing would make this replica diverge.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReplicaError {
    #[error("entry {index} of the log cannot be read: {source}")]
    Entry { index: Index, source: Unreadable },
    #[error("the snapshot at {index} cannot be read: {source}")]
    Snapshot { index: Index, source: Unreadable },
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Unreadable {
    #[error("it needs version {theirs} and this program reads up to {ours}: update the program of this node")]
    OtherVersion { ours: u8, theirs: u8 },
    #[error(
        "it needs level {needed} and this program speaks up to {spoken}: update the program of this node"
    )]
    OtherLevel { needed: Level, spoken: Level },
    #[error("{0}")]
    Other(DecodeError),
}

impl From<DecodeError> for Unreadable {
    fn from(error: DecodeError) -> Unreadable {
        match error {
            DecodeError::Version { ours, theirs } => Unreadable::OtherVersion { ours, theirs },
            other => Unreadable::Other(other),
        }
    }
}

/// Applies one entry. An unreadable entry is never skipped: the node must halt.
pub(crate) fn apply(
    machine: &mut StateMachine,
    program: &Program,
    entry: &Entry,
) -> Result<Applied, ReplicaError> {
    let mut applied = Applied {
        position: entry.position(),
        at: Time::ZERO,
        by: None,
        outcome: None,
        changes: Vec::new(),
        forgets_job: false,
    };
    if let Payload::Command(bytes) = &entry.payload {
        let stamped = Stamped::decode(bytes).map_err(Unreadable::from).and_then(|stamped| {
            check(program, stamped.command.level())?;
            Ok(stamped)
        });
        let stamped = stamped.map_err(|source| ReplicaError::Entry { index: entry.index, source })?;
        applied.at = stamped.at;
        applied.by = stamped.command.is_for_members().then(|| machine.author_of(&stamped).name);
        applied.forgets_job = stamped.command.forgets_job();
        applied.outcome = Some(machine.apply(stamped, &mut applied.changes));
    }
    Ok(applied)
}

/// Replaces the state with a snapshot and returns the differences.
pub(crate) fn install(
    machine: &mut StateMachine,
    program: &Program,
    snapshot: &Snapshot,
) -> Result<Vec<Change>, ReplicaError> {
    let index = snapshot.meta.last.index;
    let restored = StateMachine::restore(&snapshot.data).map_err(Unreadable::from).and_then(|restored| {
        check(program, restored.state().programs.level())?;
        Ok(restored)
    });
    let restored = restored.map_err(|source| ReplicaError::Snapshot { index, source })?;
    let mut changes = difference(machine.state(), restored.state());
    let [before, after] = [machine.catalogue(), restored.catalogue()];
    for id in after.tables() {
        if before.table(id) != after.table(id)
            || before.edits_of(id).ne(after.edits_of(id))
            || before.deleted_sets(id).ne(after.deleted_sets(id))
            || before.copied_rows(id) != after.copied_rows(id)
        {
            changes.push(Change::DocumentRenamed(id));
        }
    }

    let is_identified = |id: &&DocumentId| machine.identities().get(id) != restored.identities().get(id);
    let identified: Vec<DocumentId> =
        restored.state().documents.keys().filter(is_identified).copied().collect();
    if !identified.is_empty() {
        changes.push(Change::DocumentsDescribed(identified));
    }
    *machine = restored;
    Ok(changes)
}

fn check(program: &Program, needed: Level) -> Result<(), Unreadable> {
    match program.to {
        spoken if needed > spoken => Err(Unreadable::OtherLevel { needed, spoken }),
        _ => Ok(()),
    }
}

fn difference(before: &State, after: &State) -> Vec<Change> {
    let added = after.documents.values().filter_map(|text| match before.documents.get(&text.id) {
        Some(known) => (known.name != text.name).then_some(Change::DocumentRenamed(text.id)),
        None => Some(Change::DocumentAdded(text.id)),
    });
    let removed = (before.documents.keys().filter(|id| !after.documents.contains_key(id)))
        .map(|id| Change::DocumentRemoved(*id));
    let is_described = |id: &&DocumentId| before.fields.all().get(id) != after.fields.all().get(id);
    let described: Vec<DocumentId> = after.documents.keys().filter(is_described).copied().collect();
    let described = (!described.is_empty()).then_some(Change::DocumentsDescribed(described));
    let runs =
        |state: &State, id: &JobId| state.jobs.get(id).is_some_and(|job| job.state == JobState::Running);
    let is_submitted = |id: &&JobId| !before.jobs.contains_key(id) || (runs(after, id) && !runs(before, id));
    let submitted = after.jobs.keys().filter(is_submitted).map(|id| Change::JobSubmitted(*id));
    let is_deleted = |state: &State, id: &JobId| {
        matches!(state.jobs.get(id).map(|job| &job.state), Some(JobState::Deleted(_)))
    };
    let deleted = (before.jobs.keys().filter(|id| is_deleted(after, id) && !is_deleted(before, id)))
        .map(|id| Change::ResultDeleted(*id));
    let started_or_known = before.jobs.keys().filter(|id| runs(before, id) && !runs(after, id));
    let ended_unseen = after.jobs.keys().filter(|id| !before.jobs.contains_key(id) && !runs(after, id));
    let ended = started_or_known.chain(ended_unseen).map(|id| Change::JobEnded(*id));
    let forgotten =
        (before.jobs.keys().filter(|id| !after.jobs.contains_key(id))).map(|id| Change::JobForgotten(*id));
    let nodes =
        before.members.keys().chain(after.members.keys().filter(|id| !before.members.contains_key(id)));
    let members = nodes
        .filter(|id| before.members.get(id) != after.members.get(id))
        .map(|id| Change::MemberChanged(*id));
    let quarantined = (after.quarantined.iter())
        .filter(|(node, _)| !before.quarantined.contains(*node))
        .map(|(node, _)| Change::Quarantined(node));
    let pardoned = (before.quarantined.iter())
        .filter(|(node, _)| !after.quarantined.contains(*node))
        .map(|(node, _)| Change::Pardoned(node));
    let policies = (before.policies.iter().chain(after.policies.iter()).map(|(node, _)| node))
        .collect::<BTreeSet<NodeId>>()
        .into_iter()
        .filter(|node| before.policies.get(*node) != after.policies.get(*node))
        .map(Change::PolicyChanged);
    let level = after.programs.level();
    let raised = (level > before.programs.level()).then_some(Change::LevelRaised(level));
    let jobs = submitted.chain(ended).chain(deleted).chain(forgotten);
    let judged = quarantined.chain(pardoned).chain(policies);
    added.chain(removed).chain(described).chain(jobs).chain(members).chain(judged).chain(raised).collect()
}
