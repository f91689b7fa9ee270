//! Routes for the trash, which has the texts that the program has removed by itself.

use super::access::Access;
use super::body::{Buffered, json};
use super::error::{ApiError, ApiResult};
use super::query::{NoParameters, Query};
use api::{TrashChange, TrashChanged, TrashList, TrashReason, TrashedView};
use axum::Json;
use axum::body::Bytes;
use base::ids::DocumentId;
use base::time::{Duration, Time};
use catalogue::{BATCH_MAX, Edit, Rights, TrashPage, TrashedText, Why};
use serde::Deserialize;
use std::collections::BTreeSet;
use utoipa::IntoParams;

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Paging {
    /// The cursor of the previous page
    #[param(pattern = "^[0-9]{1,18}-[a-z2-7]{16}$")]
    cursor: Option<String>,
}

fn cursor_after(text: &TrashedText) -> String {
    format!("{}-{}", text.since.since(Time::ZERO).as_micros(), text.id)
}

fn parse_cursor(cursor: &str) -> Option<(Time, DocumentId)> {
    let (micros, id) = cursor.split_once('-')?;
    Some((Time::ZERO + Duration::from_micros(micros.parse().ok()?), id.parse().ok()?))
}

fn view(text: TrashedText) -> TrashedView {
    let reason = match text.why {
        Why::FileMissing => TrashReason::FileMissing,
        Why::LeftFile => TrashReason::LeftFile,
        Why::Overwritten => TrashReason::Overwritten,
        Why::OldVersion => TrashReason::OldVersion,
    };
    let TrashedText { id, name, bytes, added_at, since, is_earlier_version, .. } = text;
    TrashedView { id, name, bytes, added_at, removed_at: since, reason, earlier_version: is_earlier_version }
}

/// List the trash
///
/// It has what a project has removed, such as the text of a missing file. A text that a person deletes is erased at once.
#[utoipa::path(
    get, path = "/trash", tag = "texts", operation_id = "list_trash",
    params(Paging),
    responses((status = 200, body = TrashList)),
)]
pub async fn list(access: Access, Query(Paging { cursor }): Query<Paging>) -> ApiResult<Json<TrashList>> {
    let invalid =
        || ApiError::bad_request("the cursor is invalid").hint("use the cursor of the previous page");
    let after = cursor.map(|cursor| parse_cursor(&cursor).ok_or_else(invalid)).transpose()?;

    let TrashPage { days, total, texts, has_more } = access.node.trash(after).await?;
    let cursor = texts.last().filter(|_| has_more).map(cursor_after);
    Ok(Json(TrashList { days, total, texts: texts.into_iter().map(view).collect(), cursor }))
}

/// Restore or erase texts in the trash, or set how long it keeps them
#[utoipa::path(
    patch, path = "/trash", tag = "texts", operation_id = "change_trash",
    request_body = TrashChange,
    responses(
        (status = 200, body = TrashChanged),
        (status = 409, description = "`conflict`: the limit on documents is reached"),
    ),
)]
pub async fn change(
    access: Access,
    _: NoParameters,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<Json<TrashChanged>> {
    let TrashChange { mut restore, mut erase, days } =
        json(body, r#"send {"restore":["ID"]}, {"erase":["ID"]} or {"days":7}"#)?;
    let edit = |edit| access.node.edit(edit, Rights::All);

    let mut restored = BTreeSet::from_iter(access.node.change_trashed_rows(&mut restore, true).await?);
    for batch in restore.chunks(BATCH_MAX) {
        // A version comes back with its text.
        let texts = batch.iter().copied().filter(|id| !restored.contains(id)).collect();
        restored.extend(edit(Edit::Recover(texts)).await?.recovered);
    }
    let mut erased = access.node.change_trashed_rows(&mut erase, false).await?;
    for batch in erase.chunks(BATCH_MAX) {
        erased.extend(edit(Edit::Erase(batch.to_vec())).await?.erased);
    }
    if let Some(days) = days {
        edit(Edit::KeepTrashFor { days }).await?;
    }
    Ok(Json(TrashChanged { restored: restored.into_iter().collect(), erased }))
}

/// Empty the trash
#[utoipa::path(
    delete, path = "/trash", tag = "texts", operation_id = "empty_trash",
    responses((status = 200, body = TrashChanged)),
)]
pub async fn empty(access: Access, _: NoParameters) -> ApiResult<Json<TrashChanged>> {
    // It goes from the latest to the oldest, so a text that arrives meanwhile stays.
    let mut texts = Vec::new();
    let mut after = None;
    loop {
        let page = access.node.trash(after).await?.texts;
        let Some(last) = page.last() else { break };
        after = Some((last.since, last.id));
        texts.extend(page.iter().map(|text| text.id));
    }

    let mut erased = access.node.change_trashed_rows(&mut texts, false).await?;
    for batch in texts.chunks(BATCH_MAX) {
        erased.extend(access.node.edit(Edit::Erase(batch.to_vec()), Rights::All).await?.erased);
    }
    Ok(Json(TrashChanged { restored: Vec::new(), erased }))
}
