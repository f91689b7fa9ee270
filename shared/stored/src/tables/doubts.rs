//! The part of a [project's doubts](catalogue::doubts) that needs the blocks of tables: which table a new one resembles, and the typed
//! values that an answer passes on.

use super::changes::{Effect, change_table};
use super::import::notes_on;
use super::loading::read_trashed;
use super::writing::Draft;
use super::{ColumnCache, Listing, Tables};
use crate::cluster::unexpected_reply;
use crate::{Cluster, ServiceResult, request_error};
use base::ids::DocumentId;
use catalogue::doubts::{Decision, DoubtKind};
use catalogue::{Answer, Edit, Home, Place, Query, Rights};
use node::api::{ErrorCode, ListedTable, Reply, Request};
use rows::{Likeness, Pairing, Table, Tally};
use std::sync::Arc;

/// If the `draft` is a new table of a project, compares the rows of its `file` with those of all other tables, for the planner.
pub(super) async fn add_resemblance<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    tables: &Tables,
    file: &Pairing,
    draft: &mut Draft<'_>,
) -> ServiceResult<()> {
    let Some(Home::Project { reading, part, resemblance: found }) = &mut draft.home else { return Ok(()) };
    found.compared = tables.ids();
    if draft.earlier.is_some() || tables.stored.is_empty() && tables.trashed.is_empty() {
        return Ok(());
    }
    let own = file.likeness();
    let place = Place::Project { path: reading.path.clone(), part: part.clone() };

    // A copy counts once in any case, so it has no rival.
    let is_copy = !draft.table.copies.is_empty();

    // Tables that arrive together are no versions of each other.
    let mut counting = tables.stored.iter().zip(tables.rows.tables()).filter(|(stored, source)| {
        !is_copy
            && stored.text.expires_at.is_none()
            && stored.listed.place.path() != place.path()
            && own.shares_rows_with(&Likeness::of(source.table.digests()))
    });
    found.table = counting.next().map(|(stored, _)| stored.text.id);

    let mut agreeing = Vec::new();
    cache
        .trashed
        .lock()
        .retain(|manifest, _| tables.trashed.iter().any(|it| it.stored.manifest == *manifest));
    for listed in &tables.trashed {
        let theirs = summary_of(cluster, cache, listed).await?;
        if theirs.as_ref().is_none_or(|theirs| theirs.has_typed_rows) {
            found.with_typed_rows.push(listed.id);
        }

        let Some(theirs) = theirs else { continue };
        if listed.place == place && own.agrees_with(&theirs.likeness) {
            found.table = Some(listed.id);
        } else if listed.place.path() != place.path() && own.shares_rows_with(&theirs.likeness) {
            agreeing.push(listed.id);
        }
    }

    // A table from another place continues only if nothing else can be meant. Otherwise its typed fields raise a doubt.
    if let [only] = agreeing[..]
        && !is_copy
    {
        found.table.get_or_insert(only);
    }
    Ok(())
}

/// What the comparison needs of a table in the trash, where it does not change.
#[derive(Debug)]
pub(super) struct Summary {
    likeness: Likeness,
    has_typed_rows: bool,
}

/// The result is `None` if one of the table's blocks is lost.
async fn summary_of<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    listed: &ListedTable,
) -> ServiceResult<Option<Arc<Summary>>> {
    let known = cache.trashed.lock().get(&listed.stored.manifest).cloned();
    if known.is_some() {
        return Ok(known);
    }

    let Some(table) = read_trashed(cluster, listed).await? else { return Ok(None) };
    let summary =
        Arc::new(Summary { likeness: Likeness::of(table.digests()), has_typed_rows: has_typed_rows(&table) });
    cache.trashed.lock().insert(listed.stored.manifest, summary.clone());
    Ok(Some(summary))
}

fn has_typed_rows(table: &Table) -> bool {
    table.groups.iter().any(|group| !group.columns.typed.is_empty())
}

/// Settles a doubt of the project. A missing file that has only one candidate needs no successor. Returns notes on fields that were lost.
pub async fn answer_doubt<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    doubt: DocumentId,
    mut decision: Decision,
) -> ServiceResult<Vec<String>> {
    if decision == Decision::Yes(None) {
        decision = Decision::Yes(only_successor(cluster, doubt).await?);
    }

    // The rows go first. If the answer itself is then lost, the doubt stays open and can be answered again.
    let mut tally = Tally::default();
    if let Decision::Yes(Some(successor)) = decision {
        tally = pass_on_rows(cluster, cache, doubt, successor).await?;
    }

    let edit = Box::new(Edit::Answer { doubt, decision });
    let Reply::Edited(report) = cluster.send(Request::Edit { edit, rights: Rights::All }).await? else {
        return Err(unexpected_reply());
    };
    Ok(api::notes_on_fields(&[], &report.fields_left_behind).into_iter().chain(notes_on(&tally)).collect())
}

/// The one candidate of a doubt about a missing file. Any other doubt needs none.
async fn only_successor<C: Cluster>(cluster: &C, doubt: DocumentId) -> ServiceResult<Option<DocumentId>> {
    let Reply::Catalogue(Answer::Doubts(open)) =
        cluster.send(Request::ReadCatalogue { query: Query::Doubts }).await?
    else {
        return Err(unexpected_reply());
    };
    let missing = open.doubts.iter().find(|open| open.id == doubt && open.kind == DoubtKind::MissingFile);
    let Some(missing) = missing else { return Ok(None) };
    if let [(only, _)] = missing.candidates[..] {
        return Ok(Some(only));
    }

    let message = format!("no single new file is certain to be meant for {}", missing.name);
    Err(request_error(ErrorCode::BadRequest, message, "name the one that is its new version"))
}

/// Gives the rows of a project's table the typed values of a `missing` one. Nothing happens if either is no such table.
async fn pass_on_rows<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    missing: DocumentId,
    successor: DocumentId,
) -> ServiceResult<Tally> {
    let listing = Listing::read(cluster).await?.tables;
    let is_of_project =
        listing.tables.iter().any(|table| table.id == successor && table.place.path().is_some());
    let Some(listed) = listing.trashed.iter().find(|table| table.id == missing && is_of_project) else {
        return Ok(Tally::default());
    };
    let old = read_trashed(cluster, listed).await?.ok_or_else(|| {
        let message = "parts of the missing table are on no connected member";
        request_error(ErrorCode::NotReady, message, "start the members that have them")
    })?;

    let inherit = |_: &Tables, table: &mut Table| {
        let mut tally = Tally::default();
        Pairing::inherit(table, &old, &mut tally);
        Ok(tally)
    };
    let tally = change_table(cluster, cache, (successor, Rights::All, Effect::Keeps), inherit).await?;
    Ok(tally.unwrap_or_default())
}
