//! What a project's room knows of its folder.

use crate::cli::client::{self, Client};
use crate::cli::failure::Failure;
use crate::cli::link::Link;
use crate::cli::rooms;
use api::client::{Method, Request};
use api::{FileView, FolderView, MovedFile, ProjectChange, ProjectChanged, ProjectView};
use base::ids::RoomName;
use catalogue::{Edit, File, Move};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Known {
    pub folder: Option<FolderView>,
    /// By their paths.
    pub files: BTreeMap<String, File>,
}

pub async fn read(client: &Client) -> Result<Known, api::Error> {
    let mut known = Known::default();
    let mut request = Request::get("project");
    loop {
        let page: ProjectView = client.fetch(request).await?;
        known.folder = page.folder;
        for FileView { path, digest, options, complete, missing } in page.files {
            known
                .files
                .insert(path, File { content: digest, options, is_complete: complete, is_missing: missing });
        }
        let Some(cursor) = page.cursor else { return Ok(known) };
        request = Request::get("project").query(&[("cursor", cursor)]);
    }
}

/// The room that follows this folder, among those that are called after it.
pub async fn find(relay: &Link, title: &str, folder: &FolderView) -> Result<Option<RoomName>, Failure> {
    for room in rooms::called_after(relay, title).await? {
        let followed = read(&client::of(&relay.to_room(room.clone()))?).await?.folder;
        if followed
            .is_some_and(|followed| (followed.path, followed.computer) == (folder.path, folder.computer))
        {
            return Ok(Some(room));
        }
    }
    Ok(None)
}

/// Returns the number of texts that have gone to the trash.
pub async fn change(client: &Client, change: ProjectChange) -> Result<usize, api::Error> {
    let changed: ProjectChanged = client.fetch(Request::new(Method::PATCH, "project").json(&change)).await?;
    Ok(changed.trashed)
}

/// The request for one of a [difference's edits](catalogue::project::Difference::edits).
pub fn request_for(edit: Edit) -> ProjectChange {
    let mut change = ProjectChange::default();
    match edit {
        Edit::MoveFiles(moves) => {
            change.moved = moves
                .into_iter()
                .map(|Move { from, to, content }| MovedFile { from, to, digest: content })
                .collect()
        }
        Edit::MissFiles(paths) => change.missing = paths,
        Edit::ReturnFiles(paths) => change.returned = paths,
        other => unreachable!("a difference has no {other:?}"),
    }
    change
}
