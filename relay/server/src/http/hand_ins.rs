//! The only routes that a pupil's token opens.

use super::Shared;
use super::access::{self, Permit, path_parameter};
use super::body::text;
use super::client::Client;
use super::description::Binary;
use super::documents::{ByteRange, content_of};
use super::error::{ApiError, ApiResult};
use super::joining::uncached;
use super::keep_alive;
use super::query::{NoParameters, Query};
use super::rounds::{has_proof, key_in, token};
use super::writers::Writers;
use crate::driver::NodeHandle;
use crate::quotas::{self, Contributor};
use crate::service::HandIn;
use api::{HAND_IN_BYTES_MAX, HandInToken, HandInView, code};
use axum::Json;
use axum::body::Body;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use base::ids::{DocumentId, Hash, RoomName};
use bytes::{Bytes, BytesMut};
use catalogue::{Round, RoundState};
use futures_util::{Stream, StreamExt as _};
use node::state_machine::Author;
use node::wire::identity::RoomToken;
use questions::fields::normalised;
use relay::os;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Instant;
use utoipa::IntoParams;

/// In characters.
const TITLE_MAX: usize = 150;

/// A request with a round's token, or from someone who manages the room.
pub struct Pupil {
    node: NodeHandle,
    room: RoomName,
    writers: Arc<Writers>,
    round: Round,
    /// Set if the request has a key. One key is a different author in each round.
    author: Option<Author>,
    /// Whether the request has a name. Otherwise its author has a placeholder.
    is_named: bool,
    is_proxied: bool,
}

impl FromRequestParts<Shared> for Pupil {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &Shared) -> ApiResult<Pupil> {
        let room: RoomName = path_parameter(parts, 0).await?;
        let given =
            parts.headers.get(header::AUTHORIZATION).and_then(access::bearer).and_then(HandInToken::parse);
        match &given {
            Some(given) => {
                // A relay on loopback had no secret before release 0.6.0, so its tokens have no proof. They still work for its own user.
                let needs_no_proof = access::is_own_user(&parts.extensions) && !has_proof(given);
                let secret = state.token.as_ref().filter(|_| !needs_no_proof);
                check_token(secret, given, &room, path_parameter(parts, 1).await?)?;
                if state.revoked_links().include(given.lineage) {
                    return Err(super::revocation::LinkEnd::Revoked.into());
                }
                access::check_room(state, &room).await?;
            }
            None => _ = Permit::from_request_parts(parts, state).await?,
        }

        let node = access::node_in(state, &room).await?;
        let round = node.round(path_parameter(parts, 1).await?).await?;
        // After a backup was restored, another round can have the number of a lost one.
        if given.is_some_and(|given| key_in(&given) != round.key) {
            return Err(wrong_link());
        }

        let client = Client::read(&parts.headers, node.id())?;
        let author = client.and_then(|client| client.in_round(round.number));
        let author = author.map(|author| Author { name: normalised(&author.name), ..author });
        let is_proxied = super::origin::is_proxied(parts.version, &parts.headers);
        let is_named = parts.headers.contains_key(super::NAME_HEADER);
        let writers = state.writers.clone();
        Ok(Pupil {
            node: node.for_client(author.clone()),
            room,
            writers,
            round,
            author,
            is_named,
            is_proxied,
        })
    }
}

fn wrong_link() -> ApiError {
    ApiError::new(StatusCode::FORBIDDEN, code::WRONG_SECRET, "this link does not open the round")
        .hint("use the whole link, or ask for a new one")
}

fn check_token(
    secret: Option<&RoomToken>,
    given: &HandInToken,
    room: &RoomName,
    round: u32,
) -> ApiResult<()> {
    // The time that it takes to compare hashes says nothing about the tokens.
    let hash = |token: &HandInToken| Hash::of(token.to_string().as_bytes());
    if hash(given) != hash(&token(secret, room, round, key_in(given), given.until, given.lineage)) {
        return Err(wrong_link());
    }
    if (1..=os::now().as_millis() / 1000).contains(&given.until) {
        return Err(ApiError::new(StatusCode::FORBIDDEN, "expired", "this link has expired")
            .hint("ask for a new one"));
    }
    Ok(())
}

impl Pupil {
    /// Pupils share browsers, so a key without a name identifies no pupil.
    fn identity(&self) -> Option<catalogue::Pupil> {
        let author = self.author.as_ref().filter(|_| self.is_named)?;
        Some(catalogue::Pupil::new(author.id, &author.name))
    }

    async fn view(&self) -> ApiResult<HandInView> {
        Ok(self.node.hand_ins(&self.round, self.identity().as_ref()).await?)
    }

    /// Tells the teacher whether this pupil is still writing.
    fn note_progress(&self, view: &HandInView) {
        let Some(author) = &self.author else { return };
        let round = (self.room.clone(), self.round.number);
        if view.own.is_none() && view.state == api::RoundState::Open {
            self.writers.note(round, author.id, self.is_named.then_some(author.name.clone()), Instant::now());
        } else {
            self.writers.forget(round, author.id);
        }
    }
}

fn check_open(round: &Round) -> ApiResult<()> {
    if round.state == RoundState::Open {
        return Ok(());
    }
    Err(ApiError::conflict("this round is closed").hint("ask your teacher to reopen it"))
}

/// Show a round to a pupil
///
/// The round's token opens this route too. The headers `wordraft-client` and `wordraft-client-key` together say which text is the
/// pupil's own. Until there is one, the teacher sees that name among those who are still writing.
#[utoipa::path(
    get, path = "/rounds/{round}/texts", tag = "rooms", operation_id = "list_hand_ins",
    params(("round" = u32, Path, description = "The round's number")),
    responses((status = 200, body = HandInView)),
)]
pub async fn list(_: NoParameters, pupil: Pupil) -> ApiResult<impl IntoResponse> {
    let view = pupil.view().await?;
    pupil.note_progress(&view);
    Ok(uncached(view))
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct HandInParameters {
    /// The file name. Its extension helps to detect the format. Without it, UTF-8 is stored as it is
    #[param(max_length = 150)]
    name: Option<String>,
    /// The text's title. By default, the file name
    #[param(max_length = 150)]
    title: Option<String>,
}

/// One line, in which a slash makes no folder.
fn tidy(name: Option<String>) -> ApiResult<Option<String>> {
    let name = name.unwrap_or_default().replace(char::is_control, " ").replace('/', "∕");
    if name.chars().count() > TITLE_MAX {
        let message = format!("a title or file name has at most {TITLE_MAX} characters");
        return Err(ApiError::bad_request(message).hint("shorten it"));
    }
    Ok(Some(name.trim().to_owned()).filter(|name| !name.is_empty()))
}

/// Hand in a text, or correct it
///
/// The round's token opens this route too. `wordraft-client` names the text's author. It replaces the text with the same name and the
/// same `wordraft-client-key`, which stays as an earlier version.
#[utoipa::path(
    post, path = "/rounds/{round}/texts", tag = "rooms", operation_id = "hand_in",
    params(("round" = u32, Path, description = "The round's number"), HandInParameters),
    request_body(
        content = inline(Binary), content_type = "application/octet-stream",
        description = "The file", example = json!("one two two"),
    ),
    responses(
        (status = 200, body = HandInView),
        (status = 202, body = HandInView, description = "Sent instead of 200 through a proxy, if storing takes longer than 15 s"),
        (status = 409, description = "`conflict`: the round is closed"),
        (status = 413, description = "`too_large`: the file or its text has more than 32 MiB"),
        (status = 415, description = "`unreadable_file`: the hint says what to do"),
        (status = 507, description = "`storage_full`"),
    ),
)]
pub async fn add(
    Query(parameters): Query<HandInParameters>,
    pupil: Pupil,
    body: Body,
) -> ApiResult<Response> {
    let Some(identity) = pupil.identity() else {
        let error = ApiError::bad_request("a hand-in needs a name and a key");
        return Err(error.hint("send the headers wordraft-client and wordraft-client-key"));
    };
    check_open(&pupil.round)?;
    let file = tidy(parameters.name)?;
    let title = tidy(parameters.title)?
        .or_else(|| file.clone())
        .unwrap_or_else(|| node::authorship::UNTITLED.to_owned());
    let permit = quotas::CONTRIBUTED.admit(Contributor::Client(identity.browser)).await?;

    let is_proxied = pupil.is_proxied;
    let add = |reading| async move {
        let _permit = permit;
        let content = whole(text(body, reading)).await?;
        let text = match HandIn::typed(&content).filter(|_| file.is_none()) {
            Some(text) => text,
            None => pupil.node.read_hand_in::<ApiError>(file.unwrap_or_default(), content).await?,
        };
        pupil.node.hand_in(&pupil.round, identity, &title, text).await?;

        let view = pupil.view().await?;
        pupil.note_progress(&view);
        Ok(Json(view).into_response())
    };
    Ok(keep_alive::answer_change(is_proxied, add).await)
}

async fn whole(file: impl Stream<Item = ApiResult<Bytes>>) -> ApiResult<Bytes> {
    let mut file = std::pin::pin!(file);
    let mut content = BytesMut::new();
    while let Some(piece) = file.next().await {
        content.extend_from_slice(&piece?);
        if content.len() as u64 > HAND_IN_BYTES_MAX {
            return Err(too_large());
        }
    }
    Ok(content.freeze())
}

fn too_large() -> ApiError {
    let message = format!("a hand-in has at most {} MiB", HAND_IN_BYTES_MAX >> 20);
    ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, code::TOO_LARGE, message).hint("paste its text instead")
}

/// Read a text of a round
///
/// The round's token opens this route too: for the text of the pupil whom `wordraft-client` and `wordraft-client-key` name, and
/// for all once the round is revealed.
#[utoipa::path(
    get, path = "/rounds/{round}/texts/{document}", tag = "rooms", operation_id = "read_hand_in",
    params(
        ("round" = u32, Path, description = "The round's number"),
        ("document" = DocumentId, Path, description = "The text's id"),
    ),
    responses((status = 200, body = inline(Binary), content_type = "application/octet-stream")),
)]
pub async fn content(_: NoParameters, pupil: Pupil, mut parts: Parts) -> ApiResult<Response> {
    let id: DocumentId = path_parameter(&mut parts, 2).await?;
    let HandInView { own, others, .. } = pupil.view().await?;

    // The same answer whether or not the text exists.
    if !own.iter().chain(&others).any(|text| text.id == id) {
        return Err(ApiError::not_found("this round shows you no such text").hint("reload the page"));
    }
    content_of(pupil.node, id, ByteRange::default()).await
}
