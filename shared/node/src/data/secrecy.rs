//! What is sent to a member that does not manage the room. See `SECURITY.md`.
//!
//! Such a member has the whole log, and with it the hash of every block. So the sender decides, and it sends only what it knows to be
//! shared.

use super::blocks::inventory::Held;
use crate::context::Context;
use crate::contract::BlockName;
use crate::state_machine::{Author, BlockRef, Document, Job, JobState, StateMachine};
use crate::wire::peer::Manifest;
use base::ids::{DocumentId, Hash, NodeId};
use base::time::Time;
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

/// Whether one of these blocks belongs only to texts, saved answers or results that a member may not read.
///
/// The member knows the hashes from its log. If it added a text with these hashes, that would be shared, and so would their blocks.
/// A block stays private while it is being erased, which `now`, the cluster's time, decides.
pub(crate) fn has_private_block(
    machine: &StateMachine,
    now: Time,
    node: NodeId,
    hashes: impl Iterator<Item = Hash>,
) -> bool {
    let hashes: BTreeSet<Hash> = hashes.collect();
    if hashes.is_empty() {
        return false;
    }

    let state = machine.state();
    let candidates = machine.indexes().temporary_texts().chain(machine.catalogue().all_hand_ins());
    let texts =
        candidates.filter(|id| !may_read(machine, node, *id)).filter_map(|id| machine.stored_text(id));
    let answers = machine.saved_answers().filter(|answer| !is_shared_answer(machine, answer));
    let mut private: BTreeSet<Hash> = texts
        .chain(answers)
        .flat_map(|it| blocks_of(machine, it))
        .map(|block| block.hash)
        .filter(|hash| hashes.contains(hash))
        .collect();

    let is_private_result = |hash: &&Hash| {
        machine.indexes().results_with(**hash).any(|job| !may_see_job(machine, node, &state.jobs[&job]))
    };
    private.extend(hashes.iter().filter(is_private_result));
    private.extend(machine.lingering_blocks(now, node).filter(|hash| hashes.contains(hash)));
    if private.is_empty() {
        return false;
    }

    // A manager may have counted a file, and also stored it.
    for text in state.documents.values().filter(|text| may_read(machine, node, text.id)) {
        for block in blocks_of(machine, text) {
            private.remove(&block.hash);
        }
    }
    !private.is_empty()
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
