//! The tables of a room: reading their columns, and writing their versions. See `docs/decisions/0021-row-groups.md`.
//!
//! A version is planned from the table as it was read, and its commit names that. If another one came first, it is planned again.

mod changes;
mod doubts;
mod fitting;
mod import;
mod loading;
mod rivals;
mod tidying;
mod trash;
mod writing;

pub use changes::{describe_rows, make_current};
pub use doubts::answer_doubt;
pub use import::{FromDownload, Import, Imported, NewTable};
pub use loading::{ColumnCache, Listing};
pub use tidying::{needs_tidying, tidy};
pub use trash::{change_trash, trashed_rows};

use crate::cluster::read_joined;
use crate::{Cluster, ServiceResult, request_error};
use base::ids::{DocumentId, Hash};
use base::time::Time;
use bytes::Bytes;
use catalogue::migrate::Comparison;
use corpus::storage::{Numbering, RecentLists, RowList, Shown, Slot, Standing};
use node::api::{ErrorCode, ListedTable, RequestError};
use node::state_machine::{BlockRef, Body, Document};
use rows::labels::Label;
use rows::{Malformed, Retired, Texts};
use std::sync::Arc;

/// A change to so many rows of a table is an edit for each in the replicated state. The fields of more go straight into the blocks, and
/// their deletion is one [`rows::RowSet`].
pub const EDITED_ROWS_MAX: usize = 200;

#[derive(Debug, Default)]
pub struct Tables {
    /// In the order of the tables in `rows`.
    pub stored: Vec<StoredTable>,
    pub rows: Arc<RowList>,
    /// Those of whose columns a block cannot be read now.
    pub unreadable: Vec<Document>,
    /// They are here so that they go with the catalogue, and no deleted word stays in them.
    pub(crate) recent_lists: RecentLists,
    /// Their columns are read only when a project has a new table.
    trashed: Vec<ListedTable>,
    /// The comparison of old tables that this reader has made, and that the room has yet to [record](crate::migrate).
    pub(crate) comparisons: Vec<(DocumentId, Comparison)>,
    /// The stamp of the latest edit that `rows` has.
    last_edit: u64,
    now: Time,
}

#[derive(Clone, Debug)]
pub struct StoredTable {
    /// The text that stands for it.
    pub text: Document,
    pub listed: ListedTable,
    /// Whether a deletion has let an earlier version count. A job sees that only after [`tidy`].
    pub has_revived_rows: bool,
    /// The index of each group's first block.
    starts: Vec<u32>,
}

impl StoredTable {
    pub fn label(&self) -> &Label {
        &self.listed.stored.record.label
    }

    /// The indexes of the blocks that have a group's texts.
    pub fn text_chunks(&self, group: usize) -> std::ops::Range<usize> {
        self.listed.stored.record.groups[group].texts_from(self.starts[group])
    }

    fn column_chunks(&self, group: usize) -> std::ops::Range<usize> {
        self.listed.stored.record.groups[group].columns_from(self.starts[group])
    }
}

pub(crate) fn malformed(error: Malformed) -> RequestError {
    request_error(ErrorCode::Internal, error.to_string(), "delete the table, and add its file again")
}

impl Tables {
    pub fn position(&self, table: DocumentId) -> Option<usize> {
        self.stored.iter().position(|stored| stored.text.id == table)
    }

    fn table(&self, id: DocumentId) -> Option<&rows::Table> {
        self.position(id).map(|at| &self.rows.tables()[at].table)
    }

    /// The number of times that a file was read into a table.
    fn imports_of(&self, id: DocumentId) -> Option<u32> {
        self.position(id).map(|at| self.stored[at].listed.stored.record.imports)
    }

    /// The ids of all tables outside the trash.
    fn ids(&self) -> Vec<DocumentId> {
        self.texts().map(|text| text.id).collect()
    }

    /// A change must not take a table that cannot be read for one that does not exist.
    pub fn check_readable(&self, table: DocumentId) -> ServiceResult<()> {
        let Some(table) = self.unreadable.iter().find(|text| text.id == table) else { return Ok(()) };
        let message = format!("parts of the table {} are on no connected member", table.name);
        Err(request_error(
            ErrorCode::NotReady,
            message,
            "start the members that have them, or delete the table",
        ))
    }

    /// The texts that stand for all tables outside the trash.
    pub(crate) fn texts(&self) -> impl Iterator<Item = &Document> {
        self.stored.iter().map(|stored| &stored.text).chain(&self.unreadable)
    }

    /// Whether the rows of a table may have changed since `before`.
    pub(crate) fn differs(&self, before: &Tables, table: DocumentId) -> bool {
        let [now, then] = [self, before].map(|tables| Some(&tables.stored[tables.position(table)?].listed));
        now != then
    }

    /// The tables that are seen, with the earlier rows only of those that `have_versions`. `None` if that hides nothing.
    pub(crate) fn without_hidden(
        &self,
        is_seen: &dyn Fn(&Document) -> bool,
        have_versions: &dyn Fn(&Document) -> bool,
    ) -> Option<Tables> {
        let hides_rows = |(number, table): (usize, &StoredTable)| {
            !have_versions(&table.text)
                && self.rows.standings()[self.rows.slots_of_table(number)].contains(&Standing::EarlierVersion)
        };
        if self.texts().all(is_seen) && !self.stored.iter().enumerate().any(hides_rows) {
            return None;
        }

        let shown = |table: &Document| if have_versions(table) { Shown::All } else { Shown::CurrentRows };
        Some(self.restricted(&|table| is_seen(table).then(|| shown(table))))
    }

    /// The same tables without the names and fields of their rows.
    pub(crate) fn without_fields(&self) -> Tables {
        self.restricted(&|_| Some(Shown::Texts))
    }

    fn restricted(&self, shows: &dyn Fn(&Document) -> Option<Shown>) -> Tables {
        Tables {
            stored: self.stored.iter().filter(|table| shows(&table.text).is_some()).cloned().collect(),
            rows: Arc::new(self.rows.restricted(&|table| shows(&self.stored[table].text))),
            unreadable: self.unreadable.iter().filter(|table| shows(table).is_some()).cloned().collect(),
            ..Tables::default()
        }
    }

    /// The `selected` rows among other texts, which are sorted by name.
    pub fn in_order(&self, selected: &[bool], texts: &[Document]) -> Numbering {
        let texts: Vec<_> = texts.iter().map(|text| (text.name.as_str(), Some(text.id))).collect();
        Numbering::new(&self.rows, selected, &texts)
    }

    /// The blocks with the texts of a group, by its number in `rows`.
    pub fn text_blocks(&self, group: usize) -> &[BlockRef] {
        let (table, group) = self.rows.place_of(group);
        &self.stored[table].listed.blocks[self.stored[table].text_chunks(group)]
    }

    /// A row as a text. Its one block only stands for its content, and cannot be read: see [`Tables::read_row`].
    pub fn document(&self, slot: Slot) -> Document {
        let (table, row) = self.rows.row(slot);
        let bytes = self.rows.length(slot);
        let mut hash = [0; 32];
        hash[..8].copy_from_slice(&table.columns(row).digests[row.position as usize].text.to_le_bytes());

        let of_table = &self.stored[self.rows.table_of(slot)].text;
        Document {
            id: table.id_of(row),
            name: table.name_of(row),
            bytes: bytes.into(),
            blocks: vec![BlockRef { hash: Hash::from_bytes(hash), bytes }],
            added_at: table.groups[row.group as usize].record.added_at,
            expires_at: of_table.expires_at,
            origin: of_table.origin.clone(),
            by: of_table.by.clone(),
            body: Body::Text,
        }
    }

    /// The current version of an earlier one. A row that has left its table has that table's id.
    pub fn successor(&self, slot: Slot) -> Option<DocumentId> {
        let mut latest = None;
        let mut next = Some(slot);
        for _ in 0..self.rows.len() {
            let Some(slot) =
                next.filter(|slot| self.rows.standings()[*slot as usize] == Standing::EarlierVersion)
            else {
                break;
            };
            let (table, row) = self.rows.row(slot);
            let Some(Retired::Replaced(successor)) = table.retirement(row) else { break };
            latest = Some(successor);
            next = self.rows.find(successor);
        }
        latest
    }

    /// A row's text, from the encoded texts of its group.
    pub fn row_in(&self, slot: Slot, group: &Bytes) -> ServiceResult<Bytes> {
        let texts = Texts::decode(group).map_err(malformed)?;
        let position = self.rows.row(slot).1.position as usize;
        if position >= texts.len() {
            return Err(malformed(Malformed));
        }
        Ok(group.slice_ref(texts.row(position)))
    }

    pub async fn read_row<C: Cluster>(&self, cluster: &C, slot: Slot) -> ServiceResult<Bytes> {
        self.row_in(slot, &self.read_group(cluster, self.rows.group_of(slot)).await?)
    }

    /// The encoded [`Texts`] of a group.
    pub async fn read_group<C: Cluster>(&self, cluster: &C, group: usize) -> ServiceResult<Bytes> {
        read_joined(cluster, self.text_blocks(group)).await
    }
}
