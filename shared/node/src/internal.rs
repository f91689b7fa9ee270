//! Only for wordraft's own crates. Any release may change or remove these items.

pub use crate::authorship::hand_ins::UNTITLED;
pub use crate::sources::tables::{column_of, may_be_one_table};
pub use {catalogue, rows};

use crate::Node;
use crate::data::blocks::holdings;
use crate::state_machine::{BlockRef, Document, Job, Origin, Retention, StateMachine, TextFields};
use base::ids::{DocumentId, Hash};
use base::time::{Duration, Time};
use catalogue::released::is_own_field;
use catalogue::{Catalogue, Place, StoredTable, TableVersion};
use rows::RowEdit;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const FINGERPRINT_DIGITS: usize = 12;

/// The upload that a [commit](crate::state_machine::Command::Commit) ends.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "a command has it in a box")]
pub enum Uploaded {
    New(NewText),
    /// The stored `text` has the same blocks, so the upload's own id is never used.
    Repeated {
        upload: DocumentId,
        text: DocumentId,
    },
    /// The text is the hidden manifest of a table, with all its blocks.
    Table(NewText, TableVersion),
}

impl Uploaded {
    /// The text that it adds.
    pub(crate) fn new_text(&self) -> Option<DocumentId> {
        match self {
            Uploaded::New(text) => Some(text.id),
            Uploaded::Table(_, version) if version.earlier.is_none() => Some(version.table),
            Uploaded::Table(..) | Uploaded::Repeated { .. } => None,
        }
    }
}

/// The tables of a room. [`Reply::Texts`](crate::api::Reply::Texts) has them encoded, so that the page needs no code
/// for them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TableListing {
    pub tables: Vec<ListedTable>,
    /// Those in the trash, which return if their files do.
    pub trashed: Vec<(DocumentId, Place)>,
    /// The stamp of the latest edit of a row.
    pub last_edit: u64,
    /// The cluster's time.
    pub now: Time,
    pub trash_period: Duration,
    /// The texts that were read as transcripts.
    pub transcripts: BTreeSet<DocumentId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ListedTable {
    pub id: DocumentId,
    pub stored: StoredTable,
    pub blocks: Vec<BlockRef>,
    pub place: Place,
    pub edits: Vec<(DocumentId, RowEdit)>,
}

impl TableListing {
    pub(crate) fn of(machine: &StateMachine, now: Time) -> TableListing {
        let catalogue = machine.catalogue();
        let mut tables = Vec::new();
        let mut trashed = Vec::new();
        for id in catalogue.tables() {
            if catalogue.why_trashed(id).is_some() {
                trashed.push((id, catalogue.place_of(id).clone()));
                continue;
            }
            let Some((stored, manifest)) = machine.table(id) else { continue };
            tables.push(ListedTable {
                id,
                stored: stored.clone(),
                blocks: manifest.blocks.clone(),
                place: catalogue.place_of(id).clone(),
                edits: catalogue.edits_of(id).map(|(row, edit)| (*row, edit.clone())).collect(),
            });
        }
        TableListing {
            tables,
            trashed,
            last_edit: catalogue.last_edit(),
            now,
            trash_period: catalogue.trash_period(),
            transcripts: catalogue.transcripts().clone(),
        }
    }

    pub fn encode(&self) -> bytes::Bytes {
        base::codec::encode(0, self).into()
    }

    pub fn decode(bytes: &[u8]) -> Option<TableListing> {
        base::codec::decode(0, bytes, bytes.len()).ok()
    }
}

/// The encoded [`TableListing`] of what a node has applied, for a driver that lists texts without a leader.
pub fn applied_tables(node: &Node) -> bytes::Bytes {
    TableListing::of(&node.env.machine, node.env.clock.estimate(node.env.now)).encode()
}

/// Whether a listed text stands for a table. It then has the size of the table's blocks, but only the catalogue has those.
pub fn is_table(text: &Document) -> bool {
    text.blocks.is_empty() && text.bytes > 0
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

/// The table whose blocks this hidden text lists, or else the text itself.
pub fn shown_text<'a>(machine: &'a StateMachine, text: &'a Document) -> &'a Document {
    let catalogue = machine.catalogue();
    let table =
        catalogue.tables().find(|id| catalogue.table(*id).is_some_and(|table| table.manifest == text.id));
    table.and_then(|id| machine.stored_text(id)).unwrap_or(text)
}

/// The number of texts outside the trash. A table stands for its rows.
pub fn count_texts(machine: &StateMachine) -> u64 {
    let catalogue = machine.catalogue();
    let texts_in = |id: &DocumentId| {
        let Some(table) = catalogue.table(*id) else { return 1 };
        let deleted = catalogue.edits_of(*id).filter(|(_, edit)| edit.is_deleted).count();
        u64::from(table.record.rows).saturating_sub(deleted as u64)
    };
    machine.state().documents.keys().map(texts_in).sum()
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
