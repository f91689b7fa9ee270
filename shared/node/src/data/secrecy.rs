//! What is sent to a member that does not manage the room. See `SECURITY.md`.
//!
//! Such a member has the whole log, and with it the hash of every block. So the sender decides, and it sends only what it knows to be
//! shared. The member cannot make a block shared by naming it, since that takes a [proof](crate::wire::proof).

use super::blocks::inventory::Held;
use crate::compute::TaskOutput;
use crate::context::Context;
use crate::contract::BlockName;
use crate::state_machine::{Author, BlockRef, Document, Job, JobState, StateMachine};
use crate::wire::peer::{Manifest, TaskFailure, TaskMessage};
use crate::wire::proof::Proofs;
use base::ids::{DocumentId, Hash, NodeId};
use catalogue::Place;
use raft::Index;
use std::collections::BTreeSet;

/// Whether a member may have every block. An invited founder votes until a manager joins, and the room has no other place for them.
pub(crate) fn is_entrusted(context: &Context<'_>, node: NodeId) -> bool {
    context.manages(node) || context.membership.is_voter(node)
}

/// Whether every member may have a text. Earlier versions were theirs to read once, but the drafts of a hand-in never were.
pub(crate) fn is_shared(machine: &StateMachine, text: &Document) -> bool {
    let catalogue = machine.catalogue();
    let is_private_hand_in = matches!(catalogue.place_of(text.id), Place::HandIn { .. })
        && (catalogue.is_unrevealed(text.id) || !catalogue.is_current(text.id));
    (text.expires_at.is_none() || text.is_sample()) && !is_private_hand_in
}

/// Whether a member that is not entrusted may have the text or row with this id.
pub(crate) fn may_read(machine: &StateMachine, node: NodeId, id: DocumentId) -> bool {
    machine.text_or_table(id).is_some_and(|text| is_shared(machine, text) || is_own_temporary(text, node))
}

/// Whether every member may take part in a job of these texts and rows.
pub(crate) fn are_shared(machine: &StateMachine, texts: &[DocumentId]) -> bool {
    texts.iter().all(|id| machine.text_or_table(*id).is_some_and(|text| is_shared(machine, text)))
}

/// Takes the proofs off a worker's answer. A range counts as failed if a member that is not entrusted has not proven all its blocks.
pub(crate) fn checked_answer(context: &Context<'_>, worker: NodeId, answer: TaskMessage) -> TaskMessage {
    let (attempt, reduced, proofs) = match answer {
        TaskMessage::Finished { attempt, output: TaskOutput::Reduced(reduced) } => {
            (attempt, reduced, Proofs::default())
        }
        TaskMessage::FinishedProven { attempt, reduced, proofs } => (attempt, reduced, proofs),
        other => return other,
    };

    if is_entrusted(context, worker) || reduced.table.iter().all(|block| proofs.has(block.hash)) {
        TaskMessage::Finished { attempt, output: TaskOutput::Reduced(reduced) }
    } else {
        let failure = TaskFailure::Unable("the result names blocks without their proofs".to_owned());
        TaskMessage::Failed { attempt, failure }
    }
}

fn is_shared_answer(machine: &StateMachine, answer: &Document) -> bool {
    answer.is_answer_about(&|text| are_shared(machine, &[text]))
}

fn may_see_job(machine: &StateMachine, node: NodeId, job: &Job) -> bool {
    is_by(job.by.as_ref(), node) || are_shared(machine, &job.documents)
}

fn is_by(author: Option<&Author>, node: NodeId) -> bool {
    author.is_some_and(|author| author.id == node)
}

fn is_own_temporary(text: &Document, node: NodeId) -> bool {
    text.expires_at.is_some() && is_by(text.by.as_ref(), node)
}

/// The blocks of a text, or those of a table's current version.
fn blocks_of<'a>(machine: &'a StateMachine, text: &'a Document) -> &'a [BlockRef] {
    machine.table(text.id).map_or(&text.blocks, |(_, manifest)| &manifest.blocks)
}

/// Decides which blocks a member may fetch.
#[derive(Debug, Default)]
pub(crate) struct Secrecy {
    /// The blocks of the shared texts and of the saved answers about them, as of the entry `listed_at`.
    shared: BTreeSet<Hash>,
    listed_at: Index,
}

impl Secrecy {
    /// `held` is what this member knows of its own copy.
    pub fn allows(
        &mut self,
        context: &Context<'_>,
        node: NodeId,
        name: BlockName,
        held: Option<&Held>,
    ) -> bool {
        if is_entrusted(context, node) {
            return true;
        }

        let may_see = |job: &Job| may_see_job(context.machine, node, job);
        let BlockName::Content(hash) = name else {
            let job_of = |manifest| match manifest {
                Manifest::Partials(job) => context.state.jobs.get(&job),
                Manifest::Document(_) | Manifest::Table(_) => None,
            };
            return held.is_some_and(|held| held.manifests().filter_map(job_of).any(may_see));
        };
        if self.is_shared_block(context, hash) {
            return true;
        }

        let has_block = |blocks: &[BlockRef]| blocks.iter().any(|block| block.hash == hash);
        let is_in_result =
            |job: &&Job| matches!(&job.state, JobState::Done(result) if has_block(&result.table));
        let mut own = context.state.documents.values().filter(|text| is_own_temporary(text, node));
        context.state.jobs.values().filter(is_in_result).any(may_see)
            || own.any(|text| has_block(blocks_of(context.machine, text)))
    }

    /// A block that was shared once has no secret to keep, so the list is renewed only if it lacks the block.
    fn is_shared_block(&mut self, context: &Context<'_>, hash: Hash) -> bool {
        if !self.shared.contains(&hash) && self.listed_at != context.applied {
            self.shared.clear();
            self.listed_at = context.applied;
            for text in context.state.documents.values().filter(|text| is_shared(context.machine, text)) {
                self.shared.extend(blocks_of(context.machine, text).iter().map(|block| block.hash));
            }
            for answer in context.machine.saved_answers().filter(|it| is_shared_answer(context.machine, it)) {
                self.shared.extend(answer.blocks.iter().map(|block| block.hash));
            }
        }
        self.shared.contains(&hash)
    }
}
