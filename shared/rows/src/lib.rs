//! The rows of tables, stored in groups. See `docs/decisions/0021-row-groups.md`.
//!
//! A *group* has about a megabyte of rows in two parts, each of which is stored in blocks of its own:
//!
//! - [`Texts`], which is all that a holder needs to count or search them.
//! - [`Columns`], which has everything else: names, cells, typed fields, and which rows no longer count.
//!
//! The replicated state has a [`TableRecord`] with the list of groups, and the [`RowEdit`]s that are not in the blocks yet. A [`Table`] is
//! the sum of all that. A new version of it is made by [`Pairing`].

mod builder;
mod column;
mod columns;
pub mod labels;
mod likeness;
mod overridden;
mod pairing;
mod records;
mod row_set;
mod strings;
mod table;
#[cfg(test)]
mod tests;
mod texts;
mod varint;

pub use builder::{Builder, Cell, NewGroup};
pub use column::Column;
pub use columns::{Columns, Digest, Retired, is_same_name, retired_offsets};
pub use likeness::Likeness;
pub use overridden::{Original, Overridden};
pub use pairing::{Leaving, Paired, Pairing, Tally};
pub use records::{
    CopiedRows, DownloadedTable, GroupRecord, RowEdit, TableRecord, Values, is_in_table, row_id, rows_of,
    serial_of,
};
pub use row_set::RowSet;
pub use strings::{Dictionary, Strings};
pub use table::{Group, Row, Table, numbered_name};
pub use texts::{ROW_END, Texts, TextsWriter};

/// A group is full with this much text, or with this much in its columns. With its index, the text then fits into one block.
pub const GROUP_BYTES: usize = base::limits::CHUNK_BYTES - (32 << 10);

/// A block that cannot be decoded. Blocks are verified by their hashes, so its writer was faulty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Malformed;

impl std::fmt::Display for Malformed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a block of a table cannot be read")
    }
}

impl std::error::Error for Malformed {}

/// The first byte of both parts of a group.
const FORMAT: u8 = 1;
