//! Routes by which a teacher opens, closes and reveals rounds, and the tokens and codes that lead pupils to them.

use super::Shared;
use super::access::{Access, Id, node_in};
use super::body::{Buffered, json};
use super::error::{ApiError, ApiResult};
use super::joining::{expiry, lineage, open_door, uncached};
use super::query::NoParameters;
use crate::api::view::round_state;
use api::{HandInToken, NewRound, ROUNDS_MAX, RoundChange, RoundList, RoundView, WriterList};
use axum::Json;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse;
use base::ids::RoomName;
use base::time::Time;
use catalogue::{Edit, ROUND_NAME_MAX, Round, RoundKey, RoundState};
use node::wire::identity::RoomToken;
use node::wire::lineage::Lineage;
use relay::os;
use rooms::Door;
use std::time::Instant;

/// Hexadecimal digits, for as many bits as an invitation has.
const TAG_DIGITS: usize = 24;

/// The hexadecimal digits of a round's key, with which its tags begin.
const KEY_DIGITS: usize = 16;

/// Without a secret, a token only names a round, and works only for the server's own user.
pub(super) fn token(
    secret: Option<&RoomToken>,
    room: &RoomName,
    round: u32,
    key: Option<RoundKey>,
    until: u64,
    lineage: Lineage,
) -> HandInToken {
    let tag = key.map(|RoundKey(key)| format!("{key:0KEY_DIGITS$x}")).unwrap_or_default();
    let mut token = HandInToken { room: room.to_string(), round, until, lineage, tag };
    if let Some(secret) = secret {
        let proof = secret.tag(token.to_string().as_bytes()).to_text();
        token.tag += &proof[..TAG_DIGITS];
    }
    token
}

pub(super) fn has_proof(token: &HandInToken) -> bool {
    token.tag.len() >= TAG_DIGITS
}

/// The key that a token claims. The rounds of release 0.4.0 have none.
pub(super) fn key_in(token: &HandInToken) -> Option<RoundKey> {
    let digits = token.tag.get(..KEY_DIGITS).filter(|_| token.tag.len() % TAG_DIGITS == KEY_DIGITS)?;
    u64::from_str_radix(digits, 16).ok().map(RoundKey)
}

fn seconds(until: Option<Time>) -> u64 {
    until.map_or(0, |until| until.as_millis() / 1000)
}

/// The token that a code gives, if it is that of an open round behind this door.
pub(super) async fn token_for_code(
    state: &Shared,
    room: &RoomName,
    door: Door,
    is_code: impl Fn(String) -> bool,
) -> ApiResult<Option<HandInToken>> {
    // Comparing the codes of all possible rounds wakes no room for a wrong guess.
    let secret = state.token.as_ref();
    let now = os::now();
    let has_code = |number: &u32| door.round_code(secret, room, *number, now).is_some_and(&is_code);
    let Some(number) = (1..=ROUNDS_MAX).find(has_code) else { return Ok(None) };

    let rounds = node_in(state, room).await?.rounds().await?;
    let round = rounds.iter().find(|round| round.number == number && round.state == RoundState::Open);
    let until = seconds(door.links_until().map(|until| until.time()));
    Ok(round.map(|round| token(secret, room, number, round.key, until, door.opened_by())))
}

/// Neither the token nor the code outlasts the link that asks.
fn view(state: &Shared, room: &RoomName, headers: &HeaderMap, round: Round) -> RoundView {
    let secret = state.token.as_ref();
    let door = open_door(state, room, headers).filter(|_| round.state == RoundState::Open);
    RoundView {
        round: round.number,
        token: token(secret, room, round.number, round.key, seconds(expiry(headers)), lineage(headers))
            .to_string(),
        code: door.and_then(|door| door.round_code(secret, room, round.number, os::now())),
        name: round.name,
        state: round_state(round.state),
    }
}

/// List the rounds of hand-ins
#[utoipa::path(
    get, path = "/rounds", tag = "rooms", operation_id = "list_rounds",
    responses((status = 200, body = RoundList)),
)]
pub async fn list(
    access: Access,
    _: NoParameters,
    State(state): State<Shared>,
    headers: HeaderMap,
) -> ApiResult<impl IntoResponse> {
    let rounds = access.node.rounds().await?.into_iter().rev();
    Ok(uncached(RoundList {
        rounds: rounds.map(|round| view(&state, &access.room, &headers, round)).collect(),
    }))
}

/// Open a round of hand-ins
///
/// With its token, a pupil can add and correct one text, and read no other until the round is revealed.
#[utoipa::path(
    post, path = "/rounds", tag = "rooms", operation_id = "open_round", request_body = NewRound,
    responses(
        (status = 201, body = RoundView),
        (status = 409, description = "`conflict`: the name is taken, or the room has 200 rounds"),
        (status = 413, description = "`too_large`"),
    ),
)]
pub async fn open(
    access: Access,
    _: NoParameters,
    State(state): State<Shared>,
    headers: HeaderMap,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<(StatusCode, Json<RoundView>)> {
    let NewRound { name } = json(body, r#"send {"name":"My holidays"}"#)?;
    let name = name.trim();
    if name.is_empty() || name.chars().count() > ROUND_NAME_MAX || name.contains(char::is_control) {
        let message = format!("a round's name is one line of 1 to {ROUND_NAME_MAX} characters");
        return Err(ApiError::bad_request(message).hint("choose another name"));
    }

    let round = access.node.open_round(name, RoundKey(u64::from_le_bytes(os::random_bytes()))).await?;
    Ok((StatusCode::CREATED, Json(view(&state, &access.room, &headers, round))))
}

/// Close, reveal or reopen a round
#[utoipa::path(
    patch, path = "/rounds/{round}", tag = "rooms", operation_id = "change_round",
    params(("round" = u32, Path, description = "The round's number")),
    request_body = RoundChange,
    responses((status = 200, body = RoundView), (status = 413, description = "`too_large`")),
)]
pub async fn change(
    access: Access,
    _: NoParameters,
    Id(number): Id<u32>,
    State(state): State<Shared>,
    headers: HeaderMap,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<Json<RoundView>> {
    let change: RoundChange = json(body, r#"send {"state":"closed"}, or "revealed" or "open""#)?;
    let wanted = match change.state {
        api::RoundState::Open => RoundState::Open,
        api::RoundState::Closed => RoundState::Closed,
        api::RoundState::Revealed => RoundState::Revealed,
    };
    let round = access.node.change_round(Edit::SetRound { number, state: wanted }).await?;
    Ok(Json(view(&state, &access.room, &headers, round)))
}

/// List the pupils who are still writing
///
/// They have asked this relay about the round in the last two minutes, and have not handed in.
#[utoipa::path(
    get, path = "/rounds/{round}/writers", tag = "rooms", operation_id = "list_writers",
    params(("round" = u32, Path, description = "The round's number")),
    responses((status = 200, body = WriterList)),
)]
pub async fn writers(
    access: Access,
    _: NoParameters,
    Id(number): Id<u32>,
    State(state): State<Shared>,
) -> ApiResult<impl IntoResponse> {
    let round = access.node.round(number).await?;
    Ok(uncached(state.writers.of(&(access.room, round.number), Instant::now())))
}
