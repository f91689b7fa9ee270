//! Versions of a table that need no file: edits that go into its blocks, and rows that take the place of others.

use super::import::have_same_columns;
use super::writing::{ATTEMPTS_MAX, Draft, Writer};
use super::{ColumnCache, Tables};
use crate::{Catalogue, Cluster, ServiceResult, request_error};
use api::OtherVersions;
use base::ids::DocumentId;
use base::paths::are_alike;
use catalogue::Rights;
use corpus::storage::Standing;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{FIELDS_MAX, Retention, TextFields};
use questions::fields::is_same_field;
use rows::{Leaving, Pairing, Retired, RowEdit, Table, Tally, is_in_table};
use std::collections::BTreeSet;

/// What a change does to the rows that count.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Effect {
    Keeps,
    Changes,
    /// It keeps them, and only takes out what was deleted.
    Erases,
}

/// Commits what `change` makes of a table, and returns its result. `None` if there is no such table.
pub(super) async fn change_table<C: Cluster, T>(
    cluster: &C,
    cache: &ColumnCache,
    (id, rights, effect): (DocumentId, Rights, Effect),
    change: impl Fn(&Tables, &mut Table) -> ServiceResult<T>,
) -> ServiceResult<Option<T>> {
    let mut writer: Option<Writer<C>> = None;
    let mut result = None;
    for _ in 0..ATTEMPTS_MAX {
        let catalogue = Catalogue::read(cluster, cache).await?;
        if writer.as_mut().is_some_and(|writer| writer.has_won(&catalogue)) {
            return Ok(result);
        }
        let tables = &*catalogue.tables;
        tables.check_readable(id)?;
        let Some(at) = tables.position(id) else { return Ok(None) };
        let earlier = &tables.stored[at];

        let mut table = tables.rows.tables()[at].table.clone();
        result = Some(change(tables, &mut table)?);
        let has_other_copies = table.copies != tables.rows.tables()[at].table.copies;
        if !earlier.listed.has_edits()
            && !has_other_copies
            && !table.groups.iter().any(|group| group.is_changed)
        {
            return Ok(result);
        }

        let writer = match (&mut writer, effect) {
            (Some(writer), _) => writer,
            (None, Effect::Erases) => writer.insert(Writer::open_erasure(cluster, &table.name).await?),
            (None, Effect::Keeps | Effect::Changes) => {
                writer.insert(Writer::open(cluster, &table.name, Retention::Keep, rights, None).await?)
            }
        };
        let draft = Draft { has_other_rows: effect == Effect::Changes, ..Draft::changed(earlier, table) };
        if writer.commit(tables, draft).await?.is_some() {
            return Ok(result);
        }
    }
    Err(contended())
}

pub(super) fn contended() -> RequestError {
    request_error(ErrorCode::Conflict, "others keep changing the table", "try again")
}

/// Sets fields of many rows of a table, in its blocks. The table's own id stands for all its rows.
pub async fn describe_rows<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    table: DocumentId,
    changes: &[(DocumentId, TextFields)],
) -> ServiceResult<()> {
    let describe = |tables: &Tables, table: &mut Table| {
        // An edit that grows before the commit is applied again as a whole, and would bring back its earlier values. So an edit that is
        // in the way goes into the blocks first.
        let edits = tables.position(table.id).map_or(&[][..], |at| &tables.stored[at].listed.edits);
        if changes.iter().any(|(id, fields)| overrides(fields, edits_of(edits, table.id, *id))) {
            return Ok(false);
        }

        for (id, fields) in changes {
            let rows = if *id == table.id { table.rows().collect() } else { Vec::from_iter(table.find(*id)) };
            for (name, value) in fields {
                rows.iter().for_each(|row| table.set_typed(*row, name, value));
            }
        }
        check_number_of_fields(table).map(|()| true)
    };

    for _ in 0..ATTEMPTS_MAX {
        if change_table(cluster, cache, (table, Rights::All, Effect::Keeps), describe).await? != Some(false) {
            return Ok(());
        }
    }
    Err(contended())
}

/// The edits of a row, or all of them if `id` is that of the table. They are sorted by their rows.
fn edits_of(edits: &[(DocumentId, RowEdit)], table: DocumentId, id: DocumentId) -> &[(DocumentId, RowEdit)] {
    if id == table {
        return edits;
    }
    edits.binary_search_by_key(&id, |(row, _)| *row).map_or(&[], |at| &edits[at..=at])
}

fn overrides(fields: &TextFields, edits: &[(DocumentId, RowEdit)]) -> bool {
    let mut typed = edits.iter().flat_map(|(_, edit)| &edit.fields);
    typed.any(|(name, value)| fields.iter().any(|(own, new)| is_same_field(own, name) && new != value))
}

fn check_number_of_fields(table: &Table) -> ServiceResult<()> {
    for group in table.groups.iter().filter(|group| group.is_changed) {
        let columns = &group.columns;
        let may_have_too_many = columns.cells.len() + columns.typed.len() + table.fields.len() > FIELDS_MAX;
        let has_too_many = |row: usize| {
            let is_typed = columns
                .typed
                .iter()
                .any(|(_, column)| column.get(row).is_some_and(|value| !value.is_empty()));
            is_typed && columns.fields(row, &table.fields).len() > FIELDS_MAX
        };
        if may_have_too_many && (0..columns.len()).any(has_too_many) {
            return Err(request_error(
                ErrorCode::BadRequest,
                format!("a text has at most {FIELDS_MAX} fields"),
                "leave some out",
            ));
        }
    }
    Ok(())
}

/// Lets the rows of the table `new` replace those of `old`.
pub(super) async fn supersede<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    [old, new]: [DocumentId; 2],
    (rights, leaving): (Rights, Leaving),
    tally: &mut Tally,
) -> ServiceResult<()> {
    // The fields go first. If the second commit is lost, both tables count and nothing is missing.
    let inherit = |tables: &Tables, table: &mut Table| {
        tables.check_readable(old)?;
        let mut tally = Tally::default();
        if let Some(old) = tables.table(old) {
            Pairing::inherit(table, old, &mut tally);
        }
        Ok(tally)
    };
    let inherited = change_table(cluster, cache, (new, rights, Effect::Keeps), inherit).await?;
    tally.add(inherited.unwrap_or_default());

    let retire = |tables: &Tables, table: &mut Table| {
        tables.check_readable(new)?;
        let mut tally = Tally::default();
        if let Some(new) = tables.table(new) {
            Pairing::supersede(table, new, leaving, &mut tally);
        }
        Ok(tally)
    };
    let retired = change_table(cluster, cache, (old, rights, Effect::Changes), retire).await?;
    tally.add(retired.unwrap_or_default());
    Ok(())
}

/// Restores those of the `chosen` rows that are earlier versions. The tables of the others replace their namesakes.
pub async fn make_current<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    chosen: &BTreeSet<DocumentId>,
    rights: Rights,
) -> ServiceResult<OtherVersions> {
    let tables = Catalogue::read(cluster, cache).await?.tables;
    let is_chosen = |table: DocumentId| chosen.range(rows::rows_of(table)).next().is_some();
    for table in tables.unreadable.iter().filter(|table| is_chosen(table.id)) {
        tables.check_readable(table.id)?;
    }

    let mut tally = Tally::default();
    for stored in tables.stored.iter().filter(|stored| is_chosen(stored.text.id)) {
        let id = stored.text.id;
        let slots = chosen.range(rows::rows_of(id)).filter_map(|row| Some((*row, tables.rows.find(*row)?)));
        let earlier =
            slots.filter(|(_, slot)| tables.rows.standings()[*slot as usize] == Standing::EarlierVersion);
        let earlier: Vec<_> = earlier.map(|(row, slot)| (row, tables.successor(slot))).collect();
        if !earlier.is_empty() {
            tally.replaced.extend(restore(cluster, cache, (id, rights), &earlier, &tables).await?);
            continue;
        }

        let is_rival = |other: &&super::StoredTable| {
            !is_chosen(other.text.id)
                && other.text.expires_at.is_none()
                && are_alike(&other.text.name, &stored.text.name)
                && have_same_columns(other, stored.label(), &stored.listed.stored.record.text_columns)
                && rights.cover_member(other.text.by.as_ref().map(|by| by.id))
        };
        let rivals: Vec<DocumentId> =
            tables.stored.iter().filter(is_rival).map(|other| other.text.id).collect();
        for rival in rivals {
            supersede(cluster, cache, [rival, id], (rights, Leaving::UnlessMost), &mut tally).await?;
        }
    }
    Ok(OtherVersions::of_texts(tally.replaced, tally.kept))
}

/// `earlier` are rows of one table, each with its current version. Returns the rows that they have replaced.
async fn restore<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    (id, rights): (DocumentId, Rights),
    earlier: &[(DocumentId, Option<DocumentId>)],
    tables: &Tables,
) -> ServiceResult<Vec<DocumentId>> {
    let restore = |_: &Tables, table: &mut Table| {
        let rows: Vec<_> = earlier.iter().filter_map(|(row, _)| table.find(*row)).collect();
        Ok(table.restore(&rows).into_iter().map(|row| table.id_of(row)).collect::<Vec<_>>())
    };
    let mut replaced =
        change_table(cluster, cache, (id, rights, Effect::Changes), restore).await?.unwrap_or_default();

    let others: Vec<DocumentId> =
        tables.stored.iter().map(|other| other.text.id).filter(|other| *other != id).collect();
    for other in others {
        let own = earlier.iter().filter_map(|(row, current)| {
            Some((*row, current.filter(|current| is_in_table(other, *current))?))
        });
        let own: Vec<(DocumentId, DocumentId)> = own.collect();
        if own.is_empty() {
            continue;
        }
        let retire = |_: &Tables, table: &mut Table| {
            for (restored, current) in &own {
                if let Some(row) = table.find(*current).filter(|row| table.retirement(*row).is_none()) {
                    table.retire(row, Some(Retired::Replaced(*restored)));
                }
            }
            Ok(())
        };
        change_table(cluster, cache, (other, rights, Effect::Changes), retire).await?;
        replaced.extend(own.iter().map(|(_, current)| current));
    }
    Ok(replaced)
}
