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
use node::api::{ErrorCode, Reply, Request};
use rows::{Likeness, Pairing, Table, Tally};

/// If the `draft` is a new table of a project, compares the rows of its `file` with those of all other tables, for the planner.
pub(super) async fn add_resemblance<C: Cluster>(
    cluster: &C,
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

    for listed in &tables.trashed {
        let table = read_trashed(cluster, listed).await?;
        if table.as_ref().is_none_or(has_typed_rows) {
            found.with_typed_rows.push(listed.id);
        }

        // The table that has had this very place comes first. One that counts comes next, since its rows would count twice.
        let Some(theirs) = table.map(|table| Likeness::of(table.digests())) else { continue };
        let has_had_place = listed.place == place;
        let agrees = own.shares_rows_with(&theirs) || has_had_place && own.content == theirs.content;
        if agrees && (has_had_place || found.table.is_none() && !is_copy) {
            found.table = Some(listed.id);
        }
    }
    Ok(())
}

fn has_typed_rows(table: &Table) -> bool {
    table.groups.iter().any(|group| !group.columns.typed.is_empty())
}

/// Settles a doubt of the project. A missing file that has only one candidate needs no `successor`. Returns notes on fields that were lost.
pub async fn answer_doubt<C: Cluster>(
    cluster: &C,
    cache: &ColumnCache,
    doubt: DocumentId,
    mut decision: Decision,
) -> ServiceResult<Vec<String>> {
    let Reply::Catalogue(Answer::Doubts(open)) =
        cluster.send(Request::ReadCatalogue { query: Query::Doubts }).await?
    else {
        return Err(unexpected_reply());
    };
    let missing = open.doubts.iter().find(|open| open.id == doubt && open.kind == DoubtKind::MissingFile);

    // The rows go first. If the answer itself is then lost, the doubt stays open and can be answered again.
    let mut tally = Tally::default();
    if let (Some(missing), Decision::Yes(successor)) = (missing, &mut decision) {
        if let [(only, _)] = missing.candidates[..] {
            successor.get_or_insert(only);
        }
        let successor = successor.ok_or_else(|| {
            let message = format!("no single new file is certain to be meant for {}", missing.name);
            request_error(ErrorCode::BadRequest, message, "name the one that is its new version")
        })?;
        tally = pass_on_rows(cluster, cache, doubt, successor).await?;
    }

    let edit = Box::new(Edit::Answer { doubt, decision });
    let Reply::Edited(report) = cluster.send(Request::Edit { edit, rights: Rights::All }).await? else {
        return Err(unexpected_reply());
    };
    Ok(api::notes_on_fields(&[], &report.fields_left_behind).into_iter().chain(notes_on(&tally)).collect())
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
