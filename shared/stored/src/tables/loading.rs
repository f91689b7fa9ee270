//! Reads the list of texts, and the columns of the tables in it.

use super::doubts::Summary;
use super::{StoredTable, Tables, malformed};
use crate::chosen::AllFields;
use crate::cluster::{joined, read_each, unexpected_reply};
use crate::{Catalogue, Cluster, ServiceResult, migrate};
use base::ids::{DocumentId, Hash};
use catalogue::Place;
use corpus::storage::{RowList, SourceTable};
use node::api::{ErrorCode, ListedTable, Reply, Request, RequestError, TableListing};
use node::identities::Identities;
use node::state_machine::{BlockRef, Document};
use parking_lot::Mutex;
use rows::{Columns, Group, RowEdit, Table};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Where tables change faster than they can be read, they count as unreadable in the end.
const ATTEMPTS_MAX: usize = 5;

/// What was read of a room's tables.
#[derive(Debug, Default)]
pub struct ColumnCache {
    /// The decoded columns of the tables that were read last, by the hashes of their blocks.
    columns: Mutex<BTreeMap<Vec<Hash>, Arc<Columns>>>,
    /// The summaries of tables in the trash, by their manifests.
    pub(super) trashed: Mutex<BTreeMap<DocumentId, Arc<Summary>>>,
}

impl ColumnCache {
    pub fn clear(&self) {
        self.columns.lock().clear();
        self.trashed.lock().clear();
    }
}

/// The texts of a room as its node lists them. It takes no block to make one.
#[derive(Debug)]
pub struct Listing {
    pub version: u64,
    /// By id. A table is one of them.
    pub texts: Vec<Document>,
    pub fields: AllFields,
    pub identities: Identities,
    pub tables: TableListing,
}

impl Listing {
    pub fn of(reply: Reply) -> ServiceResult<Listing> {
        let Reply::Texts { version, documents, fields, identities, tables } = reply else {
            return Err(unexpected_reply());
        };
        let tables = TableListing::decode(&tables).ok_or_else(unexpected_reply)?;
        Ok(Listing { version, texts: documents, fields, identities, tables })
    }

    pub async fn read<C: Cluster>(cluster: &C) -> ServiceResult<Listing> {
        Listing::of(cluster.send(Request::ListTexts).await?)
    }

    /// Reads the columns that the cache lacks. If it `may_give_up`, the result is `None` once a block is missing and the texts have changed.
    async fn load<C: Cluster>(
        self,
        cluster: &C,
        cache: &ColumnCache,
        may_give_up: bool,
    ) -> ServiceResult<Option<Catalogue>> {
        let Listing { version, mut texts, mut fields, mut identities, tables: listing } = self;
        let mut stubs: Vec<Document> = texts.extract_if(.., |text| text.is_table()).collect();
        let mut tables = Tables {
            trashed: listing.trashed,
            last_edit: listing.last_edit,
            now: listing.now,
            ..Tables::default()
        };

        let mut known = BTreeMap::new();
        let mut sources = Vec::new();
        for listed in listing.tables {
            let Some(at) = stubs.iter().position(|text| text.id == listed.id) else { continue };
            let starts = listed.stored.record.block_starts();
            let mut stored =
                StoredTable { text: stubs.swap_remove(at), listed, has_revived_rows: false, starts };
            let own = fields.remove(&stored.text.id).unwrap_or_default();
            match read_columns(cluster, &stored.listed, cache).await {
                Ok(columns) => {
                    let mut table =
                        table_of(&stored.listed, columns.iter().map(|(_, columns)| columns.clone()));
                    table.name.clone_from(&stored.text.name);
                    table.fields = own;
                    stored.has_revived_rows =
                        fold_edits(&mut table, &stored.listed.place, &stored.listed.all_edits());

                    let text_columns = stored.listed.stored.record.text_columns.clone();
                    let source =
                        SourceTable { table, text_columns, added_at: stored.text.added_at, path: None };
                    sources.push(source);
                    known.extend(columns);
                    tables.stored.push(stored);
                }
                Err(error) if is_lost(&error) => {
                    // A later version may have taken the place of the blocks. Each search for an erased block can take many seconds.
                    if may_give_up
                        && cluster.send(Request::GetTextsVersion).await? != Reply::TextsVersion(version)
                    {
                        cache.columns.lock().append(&mut known);
                        return Ok(None);
                    }
                    tables.unreadable.push(stored.text);
                }
                Err(error) => return Err(error),
            }
        }

        *cache.columns.lock() = known;
        tables.comparisons = migrate::compare(
            &listing.uncompared,
            (&tables.stored, &mut sources),
            (&texts, &fields),
            &mut identities,
        );
        tables.rows = Arc::new(RowList::new(sources));
        Ok(Some(Catalogue {
            version,
            texts,
            fields: Arc::new(fields),
            identities: Arc::new(identities),
            tables: Arc::new(tables),
            transcripts: listing.transcripts,
            ..Catalogue::default()
        }))
    }
}

impl Catalogue {
    /// Has every change that was acknowledged before the call.
    pub async fn read<C: Cluster>(cluster: &C, cache: &ColumnCache) -> ServiceResult<Catalogue> {
        let mut attempt = 1;
        loop {
            let listing = Listing::read(cluster).await?;
            if let Some(catalogue) = listing.load(cluster, cache, attempt < ATTEMPTS_MAX).await? {
                return Ok(catalogue);
            }
            attempt += 1;
        }
    }
}

/// Those of each group, with their key in the cache.
async fn read_columns<C: Cluster>(
    cluster: &C,
    table: &ListedTable,
    cache: &ColumnCache,
) -> ServiceResult<Vec<(Vec<Hash>, Arc<Columns>)>> {
    let record = &table.stored.record;
    let starts = record.block_starts();
    let blocks_of = |group: usize| &table.blocks[record.groups[group].columns_from(starts[group])];
    let mut groups = Vec::new();
    let mut missing = Vec::new();
    let mut blocks: Vec<BlockRef> = Vec::new();
    for group in 0..record.groups.len() {
        let key: Vec<Hash> = blocks_of(group).iter().map(|block| block.hash).collect();
        let known = cache.columns.lock().get(&key).cloned();
        if known.is_none() {
            missing.push(group);
            blocks.extend(blocks_of(group));
        }
        groups.push((key, known.unwrap_or_default()));
    }

    let mut next = 0;
    let mut pieces = Vec::new();
    let decode = |piece| {
        pieces.push(piece);
        let (key, columns) = &mut groups[missing[next]];
        if pieces.len() == key.len() {
            *columns = Arc::new(Columns::decode(&joined(std::mem::take(&mut pieces))).map_err(malformed)?);
            next += 1;
        }
        Ok(())
    };
    read_each(cluster, &blocks, decode).await?;
    Ok(groups)
}

/// A table as its blocks have it, without its name and its own fields.
fn table_of(listed: &ListedTable, columns: impl Iterator<Item = Arc<Columns>>) -> Table {
    let record = &listed.stored.record;
    let groups = record.groups.iter().zip(columns).map(|(record, columns)| Group {
        record: *record,
        columns,
        is_changed: false,
    });
    let groups: Vec<Group> = groups.collect();

    Table {
        withdrawn: groups.first().map(|first| first.columns.withdrawn.clone()).unwrap_or_default(),
        groups,
        copies: listed.copies.clone(),
        last_serial: record.last_serial,
        ..Table::new(listed.id, String::new())
    }
}

/// Applies changes that a table's blocks lack. Returns whether an earlier version counts again.
pub(super) fn fold_edits(table: &mut Table, place: &Place, edits: &[(DocumentId, RowEdit)]) -> bool {
    if matches!(place, Place::Project { .. }) {
        table.withdraw(edits);
    }
    table.fold(edits)
}

/// Reads a table as its blocks have it.
pub(super) async fn read_unedited<C: Cluster>(
    cluster: &C,
    listed: &ListedTable,
    cache: &ColumnCache,
) -> ServiceResult<Table> {
    let columns = read_columns(cluster, listed, cache).await?;
    Ok(table_of(listed, columns.into_iter().map(|(_, columns)| columns)))
}

fn is_lost(error: &RequestError) -> bool {
    matches!(error.code, ErrorCode::NotFound | ErrorCode::Internal)
}

/// Reads the rows of a table in the trash. The result is `None` if one of its blocks is lost.
pub(super) async fn read_trashed<C: Cluster>(
    cluster: &C,
    listed: &ListedTable,
) -> ServiceResult<Option<Table>> {
    let mut table = match read_unedited(cluster, listed, &ColumnCache::default()).await {
        Err(error) if is_lost(&error) => return Ok(None),
        table => table?,
    };
    fold_edits(&mut table, &listed.place, &listed.all_edits());
    Ok(Some(table))
}
