//! The rows in the trash. Their tables have them, so the catalogue's list lacks them.

use super::changes::{Effect, change_table};
use super::tidying::erase;
use super::{ColumnCache, Tables};
use crate::{Cluster, ServiceResult};
use base::ids::DocumentId;
use base::time::Time;
use catalogue::{BATCH_MAX, Rights, TrashPage, TrashedText, Why};
use rows::{Retired, Row, Table, is_in_table};
use std::collections::BTreeSet;

/// Adds them to a page of the trash, which begins `after` this text.
pub fn trashed_rows(tables: &Tables, after: Option<(Time, DocumentId)>, page: &mut TrashPage) {
    let mut rows: Vec<((Time, DocumentId), &Table, Row, bool)> = Vec::new();
    for table in tables.rows.tables().iter().map(|source| &source.table) {
        for (row, how) in table.retired() {
            if let Retired::Trashed { since, successor } = how {
                rows.push(((since, table.id_of(row)), table, row, successor.is_some()));
            }
        }
    }
    page.total += rows.len();
    rows.retain(|(key, ..)| after.is_none_or(|after| *key < after));
    rows.sort_unstable_by_key(|(key, ..)| std::cmp::Reverse(*key));

    for ((since, id), table, row, has_successor) in rows.into_iter().take(BATCH_MAX + 1) {
        page.texts.push(TrashedText {
            id,
            name: table.name_of(row),
            bytes: table.columns(row).lengths[row.position as usize].into(),
            added_at: table.groups[row.group as usize].record.added_at,
            since,
            why: if has_successor { Why::Overwritten } else { Why::LeftFile },
            is_earlier_version: has_successor,
        });
    }
    page.texts.sort_unstable_by_key(|text| std::cmp::Reverse((text.since, text.id)));
    page.has_more |= page.texts.len() > BATCH_MAX;
    page.texts.truncate(BATCH_MAX);
}

/// Restores or erases those of the `ids` that are rows in the trash. They are removed from the list, and returned.
pub async fn change_trash<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    tables: &Tables,
    ids: &mut Vec<DocumentId>,
    restores: bool,
) -> ServiceResult<Vec<DocumentId>> {
    for table in tables.unreadable.iter().filter(|table| ids.iter().any(|id| is_in_table(table.id, *id))) {
        tables.check_readable(table.id)?;
    }

    let mut changed = Vec::new();
    for (source, stored) in tables.rows.tables().iter().zip(&tables.stored) {
        let id = source.table.id;
        let is_trashed =
            |table: &Table, row: Row| matches!(table.retirement(row), Some(Retired::Trashed { .. }));
        let is_own = |row: &mut DocumentId| {
            is_in_table(id, *row) && source.table.find(*row).is_some_and(|row| is_trashed(&source.table, row))
        };
        let own: Vec<DocumentId> = ids.extract_if(.., is_own).collect();
        if own.is_empty() {
            continue;
        }

        let restore = |_: &Tables, table: &mut Table| {
            let mut rows: Vec<Row> = own.iter().filter_map(|row| table.find(*row)).collect();
            rows.retain(|row| is_trashed(table, *row));
            table.recover(&rows);
            Ok(())
        };
        if restores {
            change_table(cluster, cache, (id, Rights::All, Effect::Changes), restore).await?;
        } else {
            let chosen = BTreeSet::from_iter(own.iter().copied());
            erase(cluster, cache, &stored.listed, &|row, _| chosen.contains(&row)).await?;
        }
        changed.extend(own);
    }
    Ok(changed)
}
