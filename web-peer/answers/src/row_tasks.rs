//! Finds, describes and restores stored rows for the page, which holds none of them.

use super::link::{NodeLink, unexpected};
use api::DocumentView;
use api::naming::NameIndex;
use base::ids::DocumentId;
use bridge::import::RowTask;
use corpus::storage::Standing;
use node::api::ErrorCode;
use node::state_machine::TextFields;
use questions::fields::normalised;
use rows::{RowSet, rows_of};
use std::collections::{BTreeMap, BTreeSet};
use stored::tables::{ColumnCache, describe_rows, make_current};
use stored::{Catalogue, ServiceResult, request_error};

/// Takes a [`RowTask`], and returns the rows that it has found. Both are JSON.
pub async fn run(node: &NodeLink, cache: &ColumnCache, task: &str) -> ServiceResult<String> {
    let task = serde_json::from_str(task).map_err(|_| unexpected())?;
    let catalogue = Catalogue::read(node, cache).await?;

    let mut found = Vec::new();
    match task {
        RowTask::Find(cells) => found = find(&catalogue, &cells),
        RowTask::WithVersions(rows) => {
            let plan = catalogue.deletion(&Vec::from_iter(rows.iter().map(ToString::to_string)))?;
            let in_sets = plan.rows.iter().flat_map(RowSet::rows);
            let ids: Vec<DocumentId> = plan.earlier.into_iter().chain(plan.current).chain(in_sets).collect();
            return Ok(serde_json::to_string(&ids).expect("ids are JSON"));
        }
        RowTask::Describe(changes) => {
            for (table, changes) in by_table(&catalogue, changes)? {
                describe_rows(node, cache, table, &changes).await?;
            }
        }
        RowTask::Restore { row, is_manager } => {
            // Given a row that counts, `make_current` would let its whole table replace others.
            if is_earlier_version(&catalogue, row)? {
                make_current(node, cache, &[row].into(), node.rights(is_manager).await?).await?;
            }
        }
    }
    Ok(serde_json::to_string(&found).expect("rows are JSON"))
}

fn find(catalogue: &Catalogue, cells: &[String]) -> Vec<DocumentView> {
    let compose = |name: &str| if name.is_ascii() { name.to_owned() } else { normalised(name) };
    let names = NameIndex::new(cells.iter().map(String::as_str), compose);
    let ids: BTreeSet<DocumentId> = cells.iter().filter_map(|cell| cell.trim().parse().ok()).collect();

    let list = &catalogue.tables.rows;
    let mut found = Vec::new();
    for (slot, standing) in (0..).zip(list.standings()) {
        if *standing != Standing::Gone && (ids.contains(&list.id(slot)) || names.may_name(&list.name(slot))) {
            found.push(catalogue.row_view(slot));
        }
    }
    found
}

type Changes = Vec<(DocumentId, TextFields)>;

/// Leaves out the rows of tables that were deleted meanwhile.
fn by_table(catalogue: &Catalogue, changes: Changes) -> ServiceResult<BTreeMap<DocumentId, Changes>> {
    let mut tables = BTreeMap::<DocumentId, Changes>::new();
    for (row, fields) in changes {
        if let Some(table) = table_of(catalogue, row)? {
            let fields = fields.iter().map(|(name, value)| (normalised(name), normalised(value))).collect();
            tables.entry(table).or_default().push((row, fields));
        }
    }
    Ok(tables)
}

fn is_earlier_version(catalogue: &Catalogue, row: DocumentId) -> ServiceResult<bool> {
    let list = &catalogue.tables.rows;
    let standing = table_of(catalogue, row)?.and(list.find(row)).map(|slot| list.standings()[slot as usize]);
    match standing {
        Some(Standing::Gone) | None => {
            Err(request_error(ErrorCode::NotFound, "there is no such row", "it may have been deleted"))
        }
        Some(standing) => Ok(standing == Standing::EarlierVersion),
    }
}

/// Fails if that table cannot be read now.
fn table_of(catalogue: &Catalogue, row: DocumentId) -> ServiceResult<Option<DocumentId>> {
    let tables = &catalogue.tables;
    let all = tables.stored.iter().map(|table| &table.text).chain(&tables.unreadable);
    let Some(table) = all.map(|text| text.id).find(|table| rows_of(*table).contains(&row)) else {
        return Ok(None);
    };
    tables.check_readable(table)?;
    Ok(Some(table))
}
