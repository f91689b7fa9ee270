//! What the replicated state has of a table. The order of fields is part of the snapshot format.

use crate::labels::Label;
use base::ids::DocumentId;
use base::time::Time;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

/// The values of a row's fields, by name.
pub type Values = BTreeMap<String, String>;

/// What a room's download says of a table, besides its name and its rows.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DownloadedTable {
    /// The table's id in the room that was downloaded.
    pub id: DocumentId,
    pub label: Label,
    /// The fields that all its rows have.
    pub fields: Values,
    /// The name of the room's word rules, unless they were the standard ones.
    pub word_rules: Option<String>,
}

/// The rows of a table share this much of its id.
const PREFIX_BYTES: usize = 6;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TableRecord {
    pub label: Label,
    /// The headers of the columns that have become its texts.
    pub text_columns: Vec<String>,
    /// By their serials.
    pub groups: Vec<GroupRecord>,
    /// Serials are never used again.
    pub last_serial: u32,
    /// The number of current rows in its blocks, without later edits. Release 0.5.0 also counted their earlier versions.
    pub rows: u32,
    /// The size of the rows that count.
    pub bytes: u64,
    /// The number of versions that were imported.
    pub imports: u32,
    /// When the oldest row of its trash went there.
    pub trashed_since: Option<Time>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GroupRecord {
    /// The serial from which the offsets of its rows count. Those of the next group's rows begin after its own.
    pub first: u32,
    /// Its blocks follow those of the previous group: first those with texts, and then those with columns.
    pub text_blocks: u32,
    pub column_blocks: u32,
    /// Added to the number of each row, so that a row that is inserted above them changes no block.
    pub shift: i32,
    pub added_at: Time,
}

impl TableRecord {
    /// The index of each group's first block, and at last the number of all.
    pub fn block_starts(&self) -> Vec<u32> {
        let mut starts = Vec::with_capacity(self.groups.len() + 1);
        let mut next = 0u32;
        for group in &self.groups {
            starts.push(next);
            next = next.saturating_add(group.text_blocks).saturating_add(group.column_blocks);
        }
        starts.push(next);
        starts
    }

    /// The index of the group that would have this serial. Only its columns say whether the row still exists.
    pub fn group_of(&self, serial: u32) -> Option<usize> {
        let index = self.groups.partition_point(|group| group.first <= serial).checked_sub(1)?;
        (serial <= self.last_serial).then_some(index)
    }
}

impl GroupRecord {
    /// `start` is the index of its first block.
    pub fn texts_from(&self, start: u32) -> Range<usize> {
        start as usize..(start + self.text_blocks) as usize
    }

    pub fn columns_from(&self, start: u32) -> Range<usize> {
        let first = self.texts_from(start).end;
        first..first + self.column_blocks as usize
    }
}

/// Consecutive rows of a table that are copies of consecutive rows of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopiedRows {
    /// The serial of the first of these rows.
    pub first: u32,
    pub rows: u32,
    /// The table of the originals. They are no copies themselves, and may have been deleted.
    pub table: DocumentId,
    /// The serial of the first original.
    pub original: u32,
}

impl CopiedRows {
    /// The serial of each row, with the id of its original.
    pub fn pairs(self) -> impl Iterator<Item = (u32, DocumentId)> {
        (0..self.rows).map(move |at| (self.first + at, row_id(self.table, self.original + at)))
    }

    /// Joins single rows into runs, sorted by their serials.
    pub fn joined(mut rows: Vec<CopiedRows>) -> Vec<CopiedRows> {
        rows.sort_unstable_by_key(|row| row.first);
        rows.dedup_by(|next, run| {
            let continues = next.table == run.table
                && next.first == run.first + run.rows
                && next.original == run.original + run.rows;
            if continues {
                run.rows += next.rows;
            }
            continues
        });
        rows
    }
}

/// What people have done to a row since its group was written. Applying it twice changes nothing.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RowEdit {
    /// Rises with each edit in the room, so that a rewritten group can say which edits it has.
    pub stamp: u64,
    pub is_deleted: bool,
    pub name: Option<String>,
    /// An empty value clears a field.
    pub fields: Values,
}

/// The table itself has the serial 0.
pub fn row_id(table: DocumentId, serial: u32) -> DocumentId {
    let mut bytes = *table.as_bytes();
    for (byte, mask) in bytes[PREFIX_BYTES..].iter_mut().zip(serial.to_be_bytes()) {
        *byte ^= mask;
    }
    DocumentId::from_bytes(bytes)
}

pub fn serial_of(table: DocumentId, row: DocumentId) -> u32 {
    let end = |id: DocumentId| u32::from_be_bytes(std::array::from_fn(|at| id.as_bytes()[PREFIX_BYTES + at]));
    end(table) ^ end(row)
}

/// The ids that belong to the same table as this one, that of the table included.
pub fn rows_of(id: DocumentId) -> RangeInclusive<DocumentId> {
    let with_end = |end: u8| {
        let mut bytes = *id.as_bytes();
        bytes[PREFIX_BYTES..].fill(end);
        DocumentId::from_bytes(bytes)
    };
    with_end(0)..=with_end(u8::MAX)
}

pub fn is_in_table(table: DocumentId, row: DocumentId) -> bool {
    table != row && table.as_bytes()[..PREFIX_BYTES] == row.as_bytes()[..PREFIX_BYTES]
}
