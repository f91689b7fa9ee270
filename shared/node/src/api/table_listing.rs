//! The tables of a room, as a listing of its texts carries them.

use crate::state_machine::{BlockRef, StateMachine};
use base::ids::DocumentId;
use base::time::{Duration, Time};
use catalogue::{Place, StoredTable};
use rows::{CopiedRows, RowEdit, RowSet};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The tables of a room. [`Reply::Texts`](crate::api::Reply::Texts) has them encoded, so that the page needs no code
/// for them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TableListing {
    pub tables: Vec<ListedTable>,
    /// The tables in the trash, which return if a file has their rows.
    pub trashed: Vec<ListedTable>,
    /// The stamp of the latest edit of a row.
    pub last_edit: u64,
    /// The cluster's time.
    pub now: Time,
    pub trash_period: Duration,
    /// The texts that were read as transcripts.
    pub transcripts: BTreeSet<DocumentId>,
    /// See [`catalogue::Catalogue::uncompared`].
    pub uncompared: BTreeSet<DocumentId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ListedTable {
    pub id: DocumentId,
    pub stored: StoredTable,
    pub blocks: Vec<BlockRef>,
    pub place: Place,
    pub edits: Vec<(DocumentId, RowEdit)>,
    pub deleted: Vec<RowSet>,
    pub copies: Vec<CopiedRows>,
}

impl ListedTable {
    /// Whether its blocks lack any change.
    pub fn has_edits(&self) -> bool {
        !self.edits.is_empty() || !self.deleted.is_empty()
    }

    /// Its edits, with one for each row of its large deletions. No row is deleted twice.
    pub fn all_edits(&self) -> Vec<(DocumentId, RowEdit)> {
        let mut deleted: Vec<DocumentId> = self.deleted.iter().flat_map(RowSet::rows).collect();
        deleted.sort_unstable();
        deleted.dedup();

        let mut edits = self.edits.clone();
        edits.retain(|(row, _)| deleted.binary_search(row).is_err());
        edits
            .extend(deleted.into_iter().map(|row| (row, RowEdit { is_deleted: true, ..RowEdit::default() })));
        edits
    }
}

impl TableListing {
    pub(crate) fn of(machine: &StateMachine, now: Time) -> TableListing {
        let catalogue = machine.catalogue();
        let mut tables = Vec::new();
        let mut trashed = Vec::new();
        for id in catalogue.tables() {
            let Some((stored, manifest)) = machine.table(id) else { continue };
            let list = if catalogue.why_trashed(id).is_some() { &mut trashed } else { &mut tables };
            list.push(ListedTable {
                id,
                stored: stored.clone(),
                blocks: manifest.blocks.clone(),
                place: catalogue.place_of(id).clone(),
                edits: catalogue.edits_of(id).map(|(row, edit)| (*row, edit.clone())).collect(),
                deleted: catalogue.deleted_sets(id).cloned().collect(),
                copies: catalogue.copied_rows(id).to_vec(),
            });
        }
        TableListing {
            tables,
            trashed,
            last_edit: catalogue.last_edit(),
            now,
            trash_period: catalogue.trash_period(),
            transcripts: catalogue.transcripts().clone(),
            uncompared: catalogue.uncompared().collect(),
        }
    }

    pub fn encode(&self) -> bytes::Bytes {
        base::codec::encode(0, self).into()
    }

    pub fn decode(bytes: &[u8]) -> Option<TableListing> {
        base::codec::decode(0, bytes, bytes.len()).ok()
    }
}
