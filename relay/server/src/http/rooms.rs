//! Routes that list, create, download and delete rooms.

use super::Shared;
use super::access::{Access, Operator, Permit, is_kept};
use super::body::{Buffered, json};
use super::description::Binary;
use super::documents::attachment;
use super::error::{ApiError, ApiResult};
use super::query::{NoParameters, Query};
use super::room_problems::{self, Audience};
use crate::room_host::{RoomError, RoomHost};
use api::{KeptView, NewRoom, ROOM_TITLE_MAX, RoomList, RoomView, code};
use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use base::ids::RoomName;
use futures_util::future::join_all;
use rooms::{Label, NotCreated, Phase, Rooms};
use serde::Deserialize;
use std::cmp::Reverse;
use std::sync::Arc;
use utoipa::IntoParams;

pub(super) fn kept(state: &Shared) -> ApiResult<&Arc<RoomHost>> {
    let error = || ApiError::not_found("this server is a node, not a relay").hint("use the link of a relay");
    state.rooms.as_ref().ok_or_else(error)
}

async fn view(state: &Shared, room: &RoomName) -> RoomView {
    let label = |rooms: &Rooms| Some((rooms.index().label(room)?.clone(), rooms.phase(room)));
    let Some((host, (label, phase))) = state.rooms.as_ref().and_then(|host| Some((host, host.read(label)?)))
    else {
        return RoomView { room: room.to_string(), name: room.to_string(), kept: None, warning: None };
    };

    let Label { created_at, used_at, name, texts, bytes, .. } = label;
    let current = if phase.answers() { host.size(room).await } else { None };
    let (texts, bytes) = current.unwrap_or((texts, bytes));
    let kept = KeptView { created_at, used_at, texts, bytes, awake: phase != Phase::Sleeping };
    let warning = room_problems::of_room(state, room).map(|problem| problem.message);
    RoomView { room: room.to_string(), name, kept: Some(kept), warning }
}

/// List the rooms that the relays keep
///
/// The main room is not among them. No room is woken.
#[utoipa::path(
    get, path = "/api/v1/rooms", tag = "rooms", operation_id = "list_rooms",
    responses((status = 200, body = RoomList)),
)]
pub async fn list(_: Operator, _: NoParameters, State(state): State<Shared>) -> ApiResult<Json<RoomList>> {
    kept(&state)?.check_known()?;
    let ids: Vec<RoomName> =
        kept(&state)?.read(|rooms| rooms.index().labels().map(|(room, _)| room.clone()).collect());
    let mut rooms = join_all(ids.iter().map(|room| view(&state, room))).await;
    rooms.sort_by_key(|room| Reverse(room.kept.as_ref().map(|kept| kept.used_at)));
    Ok(Json(RoomList { rooms, rooms_max: kept(&state)?.read(Rooms::rooms_max) }))
}

/// Create a room that the relays keep
#[utoipa::path(
    post, path = "/api/v1/rooms", tag = "rooms", operation_id = "create_room", request_body = NewRoom,
    responses(
        (status = 201, body = RoomView),
        (status = 409, description = "`conflict`: the relay has reached its limit of rooms"),
        (status = 413, description = "`too_large`"),
        (status = 507, description = "`storage_full`"),
    ),
)]
pub async fn create(
    _: Operator,
    _: NoParameters,
    State(state): State<Shared>,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<(StatusCode, Json<RoomView>)> {
    let NewRoom { name } = json(body, r#"send {"name":"Class 7b"}"#)?;
    let name = name.trim().to_owned();
    if name.is_empty() || name.chars().count() > ROOM_TITLE_MAX || name.contains(char::is_control) {
        let message = format!("a room's name is one line of 1 to {ROOM_TITLE_MAX} characters");
        return Err(ApiError::bad_request(message).hint("choose another name"));
    }
    let room = kept(&state)?.create(name).await?;
    Ok((StatusCode::CREATED, Json(view(&state, &room).await)))
}

/// Show a room's name, without waking it
#[utoipa::path(
    get, path = "", tag = "rooms", operation_id = "show_room",
    responses((status = 200, body = RoomView)),
)]
pub async fn show(
    Permit(room): Permit,
    _: NoParameters,
    State(state): State<Shared>,
    headers: HeaderMap,
) -> Json<RoomView> {
    let mut view = view(&state, &room).await;
    if room == state.room
        && let Some(node) = crate::driver::NodeHandle::best_of(&state.nodes)
        && let Some(mut measures) = node.measures().await
    {
        let audience = Audience::of(Operator::check(&state, &headers).is_ok());
        let worst = room_problems::of_all(&state, &mut measures.quorum, audience).into_iter().next();
        view.warning = worst.map(|problem| problem.message);
    }
    Json(view)
}

/// Delete a kept room, with its texts, results and keys
#[utoipa::path(
    delete, path = "", tag = "rooms", operation_id = "delete_room",
    responses(
        (status = 204, description = "A majority of the relays has deleted the room. Those that are offline delete it when they return"),
        (status = 409, description = "`conflict`: it is the main room, or only its members store it"),
        (status = 507, description = "`storage_full`"),
    ),
)]
pub async fn remove(
    Permit(room): Permit,
    _: NoParameters,
    State(state): State<Shared>,
) -> ApiResult<StatusCode> {
    let rooms = kept(&state)?;
    if !is_kept(&state, &room) {
        let message = format!("\"{room}\" is the main room, or only its members store it");
        return Err(ApiError::conflict(message).hint("delete its texts instead"));
    }
    rooms.delete(&room).await?;
    Ok(StatusCode::NO_CONTENT)
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct DownloadParameters {
    /// Leave out the texts with lost parts, and name them in the archive's file `MISSING.txt`. Otherwise the download breaks off.
    partial: Option<bool>,
}

/// Download the texts and their fields
///
/// A zip archive. Adding it to a room restores the texts with their names and fields.
#[utoipa::path(
    get, path = "/download", tag = "rooms", operation_id = "download_room", params(DownloadParameters),
    responses(
        (status = 200, body = Binary, content_type = "application/octet-stream"),
        (status = 413, description = "`too_large`: there are too many texts for one archive"),
    ),
)]
pub async fn download(
    access: Access,
    Query(DownloadParameters { partial }): Query<DownloadParameters>,
) -> ApiResult<Response> {
    let file = [(header::CONTENT_DISPOSITION, attachment(&format!("{}.zip", access.room)))];
    let archive = Body::from_stream(access.node.archive(partial.unwrap_or_default()).await?);
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], file, archive).into_response())
}

impl From<RoomError> for ApiError {
    fn from(error: RoomError) -> ApiError {
        let (status, code, hint) = match error {
            RoomError::NotCreated(NotCreated::TooMany(0)) => {
                (StatusCode::CONFLICT, code::CONFLICT, "its operator has set --nodes or --rooms-max to 0")
            }
            RoomError::NotCreated(NotCreated::TooMany(_)) => (
                StatusCode::CONFLICT,
                code::CONFLICT,
                "delete a room, or ask its operator to raise --rooms-max",
            ),
            RoomError::NotCreated(NotCreated::TooFewRelays { .. }) | RoomError::NoMajority => (
                StatusCode::SERVICE_UNAVAILABLE,
                code::NO_QUORUM,
                "start the other relays. If one will not return, use `wordraft relays remove`",
            ),
            RoomError::Undecided => (StatusCode::SERVICE_UNAVAILABLE, code::UNKNOWN_OUTCOME, "try again"),
            RoomError::Unknown => (
                StatusCode::SERVICE_UNAVAILABLE,
                code::NO_NODE,
                "ask another relay, or try again in a moment",
            ),
            RoomError::Unserved(_) => (
                StatusCode::SERVICE_UNAVAILABLE,
                code::NO_NODE,
                "try again later, or start `wordraft node --relay LINK --http ADDRESS` and ask there",
            ),
            RoomError::NotCreated(NotCreated::Failed(_) | NotCreated::Unfinished) | RoomError::Asleep(_) => {
                (StatusCode::SERVICE_UNAVAILABLE, code::NO_NODE, "try again in a moment")
            }
            RoomError::Unsaved(_) => {
                (StatusCode::INSUFFICIENT_STORAGE, "storage_full", "check the relay's disk")
            }
        };
        ApiError::new(status, code, error.to_string()).hint(hint)
    }
}
