//! Routes by which others get into a room: invitations and join codes.

use super::Shared;
use super::access::{Permit, not_permitted, shown, source, validity};
use super::body::{Buffered, json};
use super::error::{ApiError, ApiResult};
use super::query::{NoParameters, Query};
use super::rooms::kept;
use super::rounds::token_for_code;
use api::{InvitationList, JoinCode, JoinRequest, Joined};
use axum::Json;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{Extensions, HeaderMap, header};
use axum::response::IntoResponse;
use base::ids::{Hash, RoomName};
use base::time::Time;
use node::wire::invitation::{Credential, Invitation, Permission};
use node::wire::lineage::{Lineage, LinkId};
use node::wire::minute::Minute;
use relay::os;
use rooms::{Door, normalised_code};
use serde::{Deserialize, Serialize};
use std::num::NonZeroU8;
use std::time::Duration;
use utoipa::IntoParams;

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Lifetime {
    /// Let them expire after this many days. By default, they last as long as the link that asks
    #[param(value_type = Option<u8>, minimum = 1, maximum = 255)]
    days: Option<NonZeroU8>,
    /// Let them expire at this time, in seconds since 1970
    #[param(minimum = 0, maximum = 4294967295_u32, format = Int64)]
    until: Option<u32>,
}

pub(super) fn expiry(headers: &HeaderMap) -> Option<Time> {
    validity(headers)?.until.map(Minute::time)
}

/// The lineage of the link that asks.
pub(super) fn lineage(headers: &HeaderMap) -> Lineage {
    validity(headers).map(|link| link.lineage).unwrap_or_default()
}

/// Returns the lineage of a new invitation, which has a random id.
fn derived_from(parent: Lineage) -> ApiResult<Lineage> {
    parent.child(LinkId(os::random_bytes())).map_err(|error| not_permitted(&error.to_string()))
}

pub(super) fn uncached(answer: impl Serialize) -> impl IntoResponse {
    ([(header::CACHE_CONTROL, "no-store")], Json(answer))
}

/// Make invitations to this room
///
/// One for each permission that the link has. Each is new, and can be revoked without the others. None lasts longer than the link,
/// or opens another room. A contributor's invitation to contribute is that link itself.
#[utoipa::path(
    get, path = "/invitations", tag = "rooms", operation_id = "list_invitations", params(Lifetime),
    responses((status = 200, body = InvitationList)),
)]
pub async fn invitations(
    Permit(room): Permit,
    Query(Lifetime { days, until }): Query<Lifetime>,
    State(state): State<Shared>,
    headers: HeaderMap,
) -> ApiResult<impl IntoResponse> {
    let Some(token) = &state.token else { return Ok(uncached(InvitationList::default())) };
    let wanted = days.map(|days| os::now() + Duration::from_hours(24 * u64::from(days.get())));
    let until = until.map(|seconds| Time::ZERO + Duration::from_secs(seconds.into()));
    let until = wanted.into_iter().chain(until).chain(expiry(&headers)).min().and_then(Minute::from_time);
    let credential = shown(&headers)?;
    let own = credential.permission();
    let permissions = Permission::BY_ACCESS.into_iter().filter(|permission| *permission <= own);
    let mut invitations = Vec::new();
    for permission in permissions {
        let invitation = match &credential {
            // With a derived link, a contributor could join as a member whose removal spares the original.
            Credential::Invitation(invitation) if [own, permission] == [Permission::Contribute; 2] => {
                invitation.clone()
            }
            _ => Invitation::issue(token, &room, permission, until, derived_from(lineage(&headers))?),
        };
        invitations.push(invitation.to_string());
    }
    Ok(uncached(InvitationList { invitations }))
}

/// A door closes when the link that has opened it is revoked.
fn is_open(state: &Shared, door: Door) -> bool {
    door.open_until(os::now()).is_some() && !state.revoked_links().include(door.opened_by())
}

/// Whether the door is open, and its code gives no invitation that outlasts the link that asks.
fn is_open_to(state: &Shared, door: Door, headers: &HeaderMap) -> bool {
    is_open(state, door) && !door.outlasts(expiry(headers))
}

/// The room's door, if it is open to the link that asks.
pub(super) fn open_door(state: &Shared, room: &RoomName, headers: &HeaderMap) -> Option<Door> {
    let door = state.rooms.as_ref()?.read(|rooms| rooms.index().doors().get(room).copied());
    door.filter(|door| is_open_to(state, *door, headers))
}

fn current_code(state: &Shared, room: &RoomName, headers: &HeaderMap) -> ApiResult<JoinCode> {
    kept(state)?;
    let now = os::now();
    let code = |door: Door| JoinCode {
        code: door.code(state.token.as_ref(), room, now),
        until: door.open_until(now),
    };
    Ok(open_door(state, room, headers).map(code).unwrap_or_default())
}

/// Show the join code
#[utoipa::path(
    get, path = "/code", tag = "rooms", operation_id = "show_code",
    responses((status = 200, body = JoinCode)),
)]
pub async fn code(
    Permit(room): Permit,
    _: NoParameters,
    State(state): State<Shared>,
    headers: HeaderMap,
) -> ApiResult<impl IntoResponse> {
    current_code(&state, &room, &headers).map(uncached)
}

/// Open the door: make a join code, unless there is one
///
/// It works for an hour, at every relay. A code whose invitations would outlast the link that asks is replaced.
#[utoipa::path(
    put, path = "/code", tag = "rooms", operation_id = "open_door",
    responses((status = 200, body = JoinCode), (status = 507, description = "`storage_full`")),
)]
pub async fn open(
    Permit(room): Permit,
    _: NoParameters,
    State(state): State<Shared>,
    headers: HeaderMap,
) -> ApiResult<Json<JoinCode>> {
    // A code is of no use if this link can have no descendants.
    derived_from(lineage(&headers))?;
    kept(&state)?.change_door(&room, |door| {
        let is_open = door.is_some_and(|door| is_open_to(&state, door, &headers));
        (!is_open).then(|| Door::opened(door, validity(&headers), os::now()))
    })?;
    current_code(&state, &room, &headers).map(Json)
}

/// Close the door: revoke the join code
///
/// Those who have joined keep their links.
#[utoipa::path(
    delete, path = "/code", tag = "rooms", operation_id = "close_door",
    responses((status = 200, body = JoinCode), (status = 507, description = "`storage_full`")),
)]
pub async fn close(
    Permit(room): Permit,
    _: NoParameters,
    State(state): State<Shared>,
) -> ApiResult<Json<JoinCode>> {
    kept(&state)?.change_door(&room, |door| Some(Door::closed(door, os::now())))?;
    Ok(Json(JoinCode::default()))
}

/// Exchange a join code for an invitation
///
/// Each use gives a new invitation. The code of a round gives that round's token instead. All relays together check 100 codes a second. Further requests wait.
#[utoipa::path(
    post, path = "/api/v1/join", tag = "rooms", operation_id = "join_room", request_body = JoinRequest,
    responses(
        (status = 200, body = Joined),
        (status = 404, description = "`not_found`: the code is wrong, or has expired"),
        (status = 413, description = "`too_large`"),
    ),
)]
pub async fn join(
    _: NoParameters,
    State(state): State<Shared>,
    extensions: Extensions,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<Json<Joined>> {
    let code = normalised_code(&json::<JoinRequest>(body, r#"send {"code":"BCDF-GHJK"}"#)?.code).ok_or_else(
        || {
            ApiError::bad_request("a code has eight letters, without vowels or digits")
                .hint("check it, and try again")
        },
    )?;
    let (rooms, token) = (kept(&state)?, state.token.as_ref());
    let relays = state.hub.as_ref().map_or(1, |hub| hub.mesh_status(&state.room).relays.len());
    let turn = rooms.turns.wait(source(&extensions), relays).await;
    turn.ok_or_else(|| ApiError::busy("too many people are entering codes").hint("try again in a moment"))?;
    // The time that it takes to compare hashes says nothing about the codes.
    let is_it = |own: String| Hash::of(own.as_bytes()) == Hash::of(code.as_bytes());
    let doors = rooms.read(|rooms| rooms.index().doors().clone());
    for (room, door) in doors.into_iter().filter(|(_, door)| is_open(&state, *door)) {
        let joined = Joined { room: room.to_string(), ..Joined::default() };
        if door.code(token, &room, os::now()).is_some_and(is_it) {
            let lineage = derived_from(door.opened_by())?;
            let invitation =
                |token| Invitation::issue(token, &room, Permission::Contribute, door.links_until(), lineage);
            return Ok(Json(Joined {
                invitation: token.map(|token| invitation(token).to_string()),
                ..joined
            }));
        }
        if let Some(hand_in) = token_for_code(&state, &room, door, is_it).await? {
            return Ok(Json(Joined { hand_in: Some(hand_in.to_string()), ..joined }));
        }
    }

    rooms.check_known()?;
    let error = ApiError::not_found("this code is wrong, or no longer works because the door was closed");
    Err(error.hint("check it, or ask for a new one"))
}
