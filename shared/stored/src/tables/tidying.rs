//! Takes deleted rows and outdated fields out of the blocks of their tables.
//!
//! A group is written again before its old blocks can go. Where the members lack the space for all changed groups at once, the edits go
//! into the blocks in batches, each of which frees the space for the next.

use super::changes::{Effect, change_table, contended};
use super::loading::{fold_edits, read_unedited};
use super::writing::{ATTEMPTS_MAX, Draft, Writer};
use super::{ColumnCache, Listing, StoredTable, Tables};
use crate::cluster::unexpected_reply;
use crate::{Catalogue, Cluster, ServiceResult, migrate};
use base::ids::DocumentId;
use base::limits;
use base::time::Time;
use catalogue::Rights;
use node::api::{ListedTable, Reply, Request, RoleView, TableListing};
use rows::{Retired, Table};
use std::collections::BTreeSet;

/// Even a full store has space for a batch of this size while it deletes the blocks that earlier ones have replaced.
const BATCH_BYTES_MIN: u64 = limits::OVERDRAFT_BYTES / 4;

fn is_untidy(listing: &TableListing, table: &ListedTable) -> bool {
    let has_old_trash =
        table.stored.record.trashed_since.is_some_and(|since| since + listing.trash_period <= listing.now);
    has_old_trash || table.has_edits()
}

/// Whether any blocks have deleted rows, outdated fields, or rows whose time in the trash is over. An earlier release may also have
/// left tables to compare.
pub fn needs_tidying(listing: &TableListing) -> bool {
    !listing.uncompared.is_empty() || listing.tables.iter().any(|table| is_untidy(listing, table))
}

/// Writes those blocks again.
pub async fn tidy<C: Cluster>(cluster: &C, cache: &ColumnCache) -> ServiceResult<()> {
    let listing = Listing::read(cluster).await?.tables;
    let mut outcome = Ok(());
    if !listing.uncompared.is_empty() {
        outcome = migrate::record_comparisons(cluster, cache).await;
    }

    let is_over = |_, since: Time| since + listing.trash_period <= listing.now;
    // One table that cannot be written must not hold up the others.
    for table in listing.tables.iter().filter(|table| is_untidy(&listing, table)) {
        outcome = erase(cluster, cache, table, &is_over).await.and(outcome);
    }
    outcome
}

/// Chooses rows in the trash, by their ids and the times since which they are there.
pub(super) type TrashChoice<'a> = &'a (dyn Fn(DocumentId, Time) -> bool + Sync);

/// Writes a table's edits into its blocks, and takes the `chosen` rows out of them.
pub(super) async fn erase<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    table: &ListedTable,
    chosen: TrashChoice<'_>,
) -> ServiceResult<()> {
    let bytes: u64 = table.blocks.iter().map(|block| u64::from(block.bytes)).sum();
    if bytes > BATCH_BYTES_MIN {
        let batch_bytes = BATCH_BYTES_MIN.max(free_bytes(cluster).await? / 2);
        if bytes > batch_bytes {
            write_batches(cluster, cache, table.id, chosen, batch_bytes).await?;
        }
    }

    let empty_trash = |_: &Tables, table: &mut Table| {
        delete_trashed(table, &trashed_among(table, chosen));
        Ok(())
    };
    change_table(cluster, cache, (table.id, Rights::All, Effect::Erases), empty_trash).await.map(drop)
}

fn trashed_among(table: &Table, chosen: TrashChoice<'_>) -> Vec<DocumentId> {
    let id_if_chosen = |(row, how)| match how {
        Retired::Trashed { since, .. } => Some(table.id_of(row)).filter(|id| chosen(*id, since)),
        Retired::Deleted | Retired::Replaced(_) => None,
    };
    table.retired().filter_map(id_if_chosen).collect()
}

fn delete_trashed(table: &mut Table, rows: &[DocumentId]) {
    for id in rows {
        if let Some(row) = table.find(*id) {
            table.retire(row, Some(Retired::Deleted));
        }
    }
}

/// The space of the fullest voter, as far as it is known.
async fn free_bytes<C: Cluster>(cluster: &C) -> ServiceResult<u64> {
    let Reply::Cluster(view) = cluster.send(Request::Cluster).await? else { return Err(unexpected_reply()) };
    let voters = view.members.iter().filter(|member| member.online && member.role != RoleView::Learner);
    Ok(voters.flat_map(|voter| [voter.store.room, voter.disk_free]).flatten().min().unwrap_or(u64::MAX))
}

/// Writes all batches but the last. That one is an ordinary version, which lets the state drop the edits.
async fn write_batches<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    id: DocumentId,
    chosen: TrashChoice<'_>,
    batch_bytes: u64,
) -> ServiceResult<()> {
    let mut last_written = None;
    let mut conflicts = 0;
    while conflicts < ATTEMPTS_MAX {
        let tables = Catalogue::read(cluster, cache).await?.tables;
        let Some(earlier) = tables.position(id).map(|at| &tables.stored[at]) else { return Ok(()) };
        let mut table = read_unedited(cluster, &earlier.listed, cache).await?;
        table.name.clone_from(&earlier.text.name);

        let mut edits = earlier.listed.all_edits();
        let mut trashed = trashed_among(&table, chosen);
        let mut rows: Vec<DocumentId> = edits.iter().map(|(row, _)| row).chain(&trashed).copied().collect();
        rows.retain(|row| Some(*row) > last_written);
        rows.sort_unstable();
        let Some(length) = batch_length(earlier, &table, &rows, batch_bytes) else { return Ok(()) };

        let batch = rows[0]..=rows[length - 1];
        edits.retain(|(row, _)| batch.contains(row));
        trashed.retain(|row| batch.contains(row));
        fold_edits(&mut table, &earlier.listed.place, &edits);
        delete_trashed(&mut table, &trashed);

        let mut writer = Writer::open_erasure(cluster, &table.name).await?;
        let draft = Draft { is_batch: true, ..Draft::changed(earlier, table) };
        match writer.commit(&tables, draft).await? {
            Some(_) => last_written = Some(*batch.end()),
            None => conflicts += 1,
        }
    }
    Err(contended())
}

/// The number of rows whose groups fit into a batch, and those of one group at least. `None` if all of them fit.
fn batch_length(stored: &StoredTable, table: &Table, rows: &[DocumentId], batch_bytes: u64) -> Option<usize> {
    let mut groups = BTreeSet::new();
    let mut bytes = 0;
    rows.iter().position(|row| {
        let Some(row) = table.find(*row).filter(|row| groups.insert(row.group)) else { return false };
        let chunks = stored.text_chunks(row.group as usize).chain(stored.column_chunks(row.group as usize));
        bytes += chunks.map(|chunk| u64::from(stored.listed.blocks[chunk].bytes)).sum::<u64>();
        bytes > batch_bytes && groups.len() > 1
    })
}
