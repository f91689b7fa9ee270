//! Routes by which a program keeps a room equal to a folder. It uploads the files with `replace=project`.

use super::access::Access;
use super::body::{Buffered, json};
use super::error::{ApiError, ApiResult};
use super::query::{NoParameters, Query};
use api::{AdoptedFile, FileView, FolderView, MovedFile, ProjectChange, ProjectChanged, ProjectView};
use axum::Json;
use axum::body::Bytes;
use base::limits;
use catalogue::project::Difference;
use catalogue::{Answer, BATCH_MAX, Edit, File, Folder, Move, Reading, Rights};
use serde::Deserialize;
use std::collections::BTreeSet;
use utoipa::IntoParams;

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Paging {
    /// The cursor of the previous page
    cursor: Option<String>,
}

/// List the files of the room's project
#[utoipa::path(
    get, path = "/project", tag = "texts", operation_id = "show_project",
    params(Paging),
    responses(
        (status = 200, body = ProjectView),
    ),
)]
pub async fn show(access: Access, Query(Paging { cursor }): Query<Paging>) -> ApiResult<Json<ProjectView>> {
    let Answer::Files { folder, files, has_more } =
        access.node.read_catalogue(catalogue::Query::Files { after: cursor }).await?
    else {
        return Err(ApiError::defect("the node did not list the files"));
    };

    let view = |(path, file): (String, File)| FileView {
        path,
        digest: file.content,
        options: file.options,
        complete: file.is_complete,
        missing: file.is_missing,
    };
    Ok(Json(ProjectView {
        folder: folder.map(|Folder { path, computer, options }| FolderView { path, computer, options }),
        cursor: files.last().filter(|_| has_more).map(|(path, _)| path.clone()),
        files: files.into_iter().map(view).collect(),
    }))
}

/// Report changes in the project's folder
///
/// None of them erases a text.
#[utoipa::path(
    patch, path = "/project", tag = "texts", operation_id = "change_project",
    request_body = ProjectChange,
    responses(
        (status = 200, body = ProjectChanged),
        (status = 409, description = "`conflict`: the room follows another folder, or a text is being counted"),
    ),
)]
pub async fn change(
    access: Access,
    _: NoParameters,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<Json<ProjectChanged>> {
    let change: ProjectChange = json(body, r#"send {"missing":["letters/a.txt"]}"#)?;
    check(&change)?;

    let mut trashed = 0;
    for edit in edits(change) {
        trashed += access.node.edit(edit, Rights::All).await?.trashed;
    }
    Ok(Json(ProjectChanged { trashed }))
}

fn check(change: &ProjectChange) -> ApiResult<()> {
    let sources: BTreeSet<&String> = change.moved.iter().map(|file| &file.from).collect();
    let targets: BTreeSet<&String> = change.moved.iter().map(|file| &file.to).collect();
    if sources.len().min(targets.len()) < change.moved.len() {
        return Err(
            ApiError::bad_request("two moves begin or end at the same path").hint("send each file once")
        );
    }

    let mut stored = targets.into_iter().chain(change.adopted.iter().map(|file| &file.path));
    if stored.any(|path| path.len() > limits::DOCUMENT_NAME_BYTES_MAX) {
        let message = format!("a path has at most {} bytes", limits::DOCUMENT_NAME_BYTES_MAX);
        return Err(ApiError::bad_request(message).hint("shorten it"));
    }
    Ok(())
}

fn edits(ProjectChange { folder, moved, missing, returned, adopted }: ProjectChange) -> Vec<Edit> {
    let follow =
        folder.map(|FolderView { path, computer, options }| Edit::Follow(Folder { path, computer, options }));
    let moved =
        moved.into_iter().map(|MovedFile { from, to, digest }| Move { from, to, content: digest }).collect();
    let mut edits = Vec::from_iter(follow);
    edits.extend(Difference { moved, missing, returned, unread: Vec::new() }.edits());

    for AdoptedFile { path, digest, options, documents } in adopted {
        let reading = Reading { path, content: digest, options };
        edits.extend(
            documents
                .chunks(BATCH_MAX)
                .map(|texts| Edit::Adopt { reading: reading.clone(), texts: texts.to_vec() }),
        );
        edits.push(Edit::FinishFile(reading));
    }
    edits
}
