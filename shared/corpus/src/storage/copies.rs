//! Lists the rows that are in several tables, so that they count once. Their import has recorded which they are.

use super::{RowList, Slot, Standing};
use base::ids::DocumentId;
use rows::row_id;
use std::cmp::Reverse;

/// One of a set of equal rows. The sets are listed one after another, each with the preferred row first.
#[derive(Clone, Copy, Debug)]
pub struct Copy {
    /// The same for the whole set. That row may have been deleted.
    pub original: DocumentId,
    pub slot: Slot,
}

pub fn find(list: &RowList) -> Vec<Copy> {
    let current =
        |id: DocumentId| list.find(id).filter(|slot| list.standings()[*slot as usize] == Standing::Current);

    let mut copies = Vec::new();
    for table in list.tables().iter().map(|source| &source.table) {
        for (serial, original) in table.copies.iter().flat_map(|run| run.pairs()) {
            for id in [row_id(table.id, serial), original] {
                copies.extend(current(id).map(|slot| Copy { original, slot }));
            }
        }
    }

    // A row with typed fields is preferred, and then the latest.
    copies.sort_by_cached_key(|&Copy { original, slot }| {
        (original, !has_typed_fields(list, slot), Reverse(list.tables()[list.table_of(slot)].added_at), slot)
    });
    copies.dedup_by_key(|copy| copy.slot);
    copies
}

fn has_typed_fields(list: &RowList, slot: Slot) -> bool {
    let (table, row) = list.row(slot);
    table.columns(row).typed.iter().any(|(_, column)| column.code(row.position as usize) > 0)
}
