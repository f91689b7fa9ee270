//! Only for wordraft's own crates. Any release may change or remove these items.

pub use catalogue;

use crate::Node;
use crate::data::blocks::holdings;
use crate::state_machine::{BlockRef, Document, Job, Origin, Retention, StateMachine, TextFields};
use base::ids::{DocumentId, Hash};
use catalogue::Catalogue;
use catalogue::released::is_own_field;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const FINGERPRINT_DIGITS: usize = 12;

/// The upload that a [commit](crate::state_machine::Command::Commit) ends.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Uploaded {
    New(NewText),
    /// The stored `text` has the same blocks, so the upload's own id is never used.
    Repeated {
        upload: DocumentId,
        text: DocumentId,
    },
}

/// A text whose blocks are stored.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewText {
    pub id: DocumentId,
    pub name: String,
    pub blocks: Vec<BlockRef>,
    pub retention: Retention,
    pub origin: Option<Origin>,
}

/// Every block that must be kept: those of the texts, the trash and the results. One that several of them share is repeated.
pub fn live_blocks(machine: &StateMachine) -> impl Iterator<Item = BlockRef> {
    holdings::manifests(machine).flat_map(|manifest| holdings::refs_of(machine, manifest)).copied()
}

/// The texts in the trash and outside it.
pub fn stored_texts(machine: &StateMachine) -> impl Iterator<Item = &Document> {
    machine.stored_texts(None).filter_map(|id| machine.stored_text(id))
}

pub fn catalogue_of(machine: &StateMachine) -> &Catalogue {
    machine.catalogue()
}

/// Whether nothing has been stored, in the catalogue either.
pub fn is_unused(machine: &StateMachine) -> bool {
    machine.is_unused()
}

pub fn machine_of(node: &Node) -> &StateMachine {
    &node.env.machine
}

/// For a job that lists the text's id: whether it has counted this text. An id that follows from a client's key is free again some
/// time after its text was deleted, and a job can outlast that.
pub fn has_read(job: &Job, text: &Document) -> bool {
    text.added_at <= job.submitted_at
}

/// Changes with the content, the name or a field of any of these texts, but not with their ids. Equal texts in another room have the
/// same. Saved answers store it, so it must stay as it is.
pub fn fingerprint(
    texts: &mut dyn Iterator<Item = &Document>,
    fields: &BTreeMap<DocumentId, TextFields>,
) -> String {
    let mut hashes = Vec::new();
    for text in texts {
        let mut bytes: Vec<u8> = text.blocks.iter().flat_map(|block| *block.hash.as_bytes()).collect();
        let own = fields.get(&text.id).into_iter().flatten().filter(|(name, _)| is_own_field(name));
        for part in own.flat_map(|(name, value)| [name, value]).chain([&text.name]) {
            bytes.push(0);
            bytes.extend_from_slice(part.as_bytes());
        }
        hashes.push(*Hash::of(&bytes).as_bytes());
    }

    hashes.sort_unstable();
    Hash::of(hashes.as_flattened()).to_string()[..FINGERPRINT_DIGITS].to_owned()
}
