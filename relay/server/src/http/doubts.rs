//! Routes for the doubts that a project leaves open in its room.

use super::access::Access;
use super::body::{Buffered, json};
use super::error::{ApiError, ApiResult};
use super::query::NoParameters;
use api::{DoubtAnswer, DoubtAnswered, DoubtCandidate, DoubtList, DoubtReason, DoubtView};
use axum::Json;
use axum::body::Bytes;
use catalogue::doubts::{Decision, DoubtKind, OpenDoubt, OpenDoubts};
use catalogue::{Answer, Query};

fn question(OpenDoubt { kind, name, candidates, .. }: &OpenDoubt) -> String {
    match (kind, &candidates[..]) {
        (DoubtKind::MissingFile, [(_, new)]) if new == name => {
            format!(
                "{name} was deleted with its typed fields, and is back with other content. Is that its new version?"
            )
        }
        (DoubtKind::MissingFile, [(_, new)]) => {
            format!("{name} is gone, and has typed fields. Is {new} its new version?")
        }
        (DoubtKind::MissingFile, []) => {
            format!("{name} is gone, and has typed fields. Is another file its new version?")
        }
        (DoubtKind::MissingFile, [(_, likeliest), ..]) => {
            format!(
                "{name} is gone, and has typed fields. Is one of the new files, such as {likeliest}, its new version?"
            )
        }
        (DoubtKind::SecondExport, [(_, rival), ..]) => {
            format!(
                "{name} has many of the rows of {rival}, and does not count yet. Does it replace {rival}? If not, both count."
            )
        }
        (DoubtKind::SecondExport, []) | (DoubtKind::DeletedTable, _) => {
            format!(
                "{name} was deleted or replaced in the room, and its file has changed. Should all its rows count again?"
            )
        }
    }
}

fn view(doubt: OpenDoubt) -> DoubtView {
    let question = question(&doubt);
    let kind = match doubt.kind {
        DoubtKind::MissingFile => DoubtReason::MissingFile,
        DoubtKind::SecondExport => DoubtReason::SecondExport,
        DoubtKind::DeletedTable => DoubtReason::DeletedTable,
    };
    let candidates = doubt.candidates.into_iter().map(|(id, name)| DoubtCandidate { id, name }).collect();
    DoubtView { id: doubt.id, kind, question, name: doubt.name, candidates }
}

/// List the open doubts of the room's project
#[utoipa::path(
    get, path = "/project/doubts", tag = "texts", operation_id = "list_doubts",
    responses((status = 200, body = DoubtList)),
)]
pub async fn list(access: Access, _: NoParameters) -> ApiResult<Json<DoubtList>> {
    let Answer::Doubts(OpenDoubts { total, doubts }) = access.node.read_catalogue(Query::Doubts).await?
    else {
        return Err(ApiError::defect("the node did not list the doubts"));
    };
    Ok(Json(DoubtList { total, doubts: doubts.into_iter().map(view).collect() }))
}

/// Answer a doubt of the room's project
///
/// A table that does not count yet is stored when the project next looks at its folder.
#[utoipa::path(
    patch, path = "/project/doubts", tag = "texts", operation_id = "answer_doubt",
    request_body = DoubtAnswer,
    responses(
        (status = 200, body = DoubtAnswered),
        (status = 409, description = "`conflict`: others keep changing the table"),
    ),
)]
pub async fn answer(
    access: Access,
    _: NoParameters,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<Json<DoubtAnswered>> {
    let DoubtAnswer { id, yes, successor } = json(body, r#"send {"id":"ID","yes":true}"#)?;
    let decision = if yes { Decision::Yes(successor) } else { Decision::No };

    Ok(Json(DoubtAnswered { answered: 1, notes: access.node.answer_doubt(id, decision).await? }))
}

/// Answer no to all doubts about missing files
///
/// Their texts then expire from the trash as usual.
#[utoipa::path(
    delete, path = "/project/doubts", tag = "texts", operation_id = "dismiss_doubts",
    responses((status = 200, body = DoubtAnswered)),
)]
pub async fn dismiss(access: Access, _: NoParameters) -> ApiResult<Json<DoubtAnswered>> {
    Ok(Json(DoubtAnswered { answered: access.node.dismiss_missing().await?, notes: Vec::new() }))
}
