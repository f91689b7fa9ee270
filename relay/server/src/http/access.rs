//! Extractors that check a request's room and token against the route's permission. [`super::origin`] runs first.

use super::client::Client;
use super::error::{ApiError, ApiResult};
use super::{AppState, LinkEnd, Shared, origin, redirect};
use crate::driver::NodeHandle;
use crate::quotas::{self, Contributor, UploadPermit};
use crate::room_host::RoomError;
use api::code;
use axum::extract::{ConnectInfo, FromRequestParts, RawPathParams};
use axum::http::request::Parts;
use axum::http::{Extensions, HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use base::ids::{NodeId, RoomName};
use catalogue::Rights;
use node::sight::Sight;
use node::state_machine::{Author, Job};
use node::wire::identity::RoomToken;
use node::wire::invitation::{Credential, Denial, Permission};
use node::wire::lineage::Validity;
use relay::broker::Caller;
use relay::os;
use rooms::{Purpose, Status, Unserved};
use std::collections::HashMap;
use std::fmt::Display;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::ops::Deref;
use std::str::FromStr;
use words::Mode;

/// Names the cluster of a room whose members are all offline, so that a starting node can look for its data.
pub const CLUSTER_HEADER: HeaderName = HeaderName::from_static("wordraft-cluster");

const WHOLE_LINK: &str = "use the whole link, with the part after #";

/// A route's state, and the permission that it requires.
pub struct Scope {
    pub state: AppState,
    pub required: Permission,
    /// The names of the query parameters of each method.
    pub parameters: HashMap<Method, Vec<String>>,
    /// The names of those that are Boolean.
    pub booleans: Vec<String>,
}

impl Deref for Scope {
    type Target = AppState;

    fn deref(&self) -> &AppState {
        &self.state
    }
}

/// An authorised request, with the node that serves it.
#[derive(Clone)]
pub struct Access {
    /// It has only the texts, jobs and keys that this link sees.
    pub node: NodeHandle,
    pub room: RoomName,
    /// `/api/v1/rooms/ROOM`
    pub base: String,
    pub permission: Permission,
    /// The client, if it has identified itself.
    pub client: Option<Client>,
    /// The request came through a proxy, which will time out on a slow response.
    pub is_proxied: bool,
    pub from: IpAddr,
    pub is_kept_room: bool,
    /// It has the relay's secret, so it may learn of other rooms.
    pub is_operator: bool,
}

impl FromRequestParts<Shared> for Access {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &Shared) -> ApiResult<Access> {
        let room: RoomName = path_parameter(parts, 0).await?;
        let (node, permission) = admit(state, &room, &parts.headers).await?;
        // Clients drop their token when redirected to another address, so the leader would refuse all but its own user.
        if is_own_user(&parts.extensions) {
            redirect::to_leader(&node, parts).await?;
        }
        let client = Client::read(&parts.headers, node.id())?;
        let sight = Sight::of(permission, client.as_ref().and_then(Client::proven_id));
        Ok(Access {
            node: node.for_client(client.as_ref().map(|client| client.author.clone())).with_sight(sight),
            base: format!("/api/v1/rooms/{room}"),
            is_kept_room: room != state.room && is_kept(state, &room),
            is_operator: Operator::check(state, &parts.headers).is_ok(),
            room,
            permission,
            client,
            is_proxied: origin::is_proxied(parts.version, &parts.headers),
            from: source(&parts.extensions),
        })
    }
}

/// Whether a request is from the system user who runs this server, and who needs no secret here.
pub(super) fn is_own_user(extensions: &Extensions) -> bool {
    extensions.get() == Some(&Caller::OwnUser)
}

/// The address that a request came from.
pub fn source(extensions: &Extensions) -> IpAddr {
    extensions
        .get::<ConnectInfo<SocketAddr>>()
        .map_or(Ipv4Addr::UNSPECIFIED.into(), |ConnectInfo(from)| from.ip())
}

impl Access {
    fn proven_id(&self) -> Option<NodeId> {
        self.client.as_ref().and_then(Client::proven_id)
    }

    /// Managers need no permit.
    pub async fn admit_upload(&self) -> ApiResult<Option<UploadPermit<'static>>> {
        if self.permission == Permission::Manage {
            return Ok(None);
        }
        let contributor = self.proven_id().map_or(Contributor::Address(self.from), Contributor::Client);
        quotas::CONTRIBUTED.admit(contributor).await.map(Some)
    }

    /// Whether its questions may start the counts that they need. In a kept room, a link to a result has to outlast the next text.
    pub async fn may_count(&self, mode: Mode) -> bool {
        let is_allowed = self.may_read()
            || (matches!(mode, Mode::Words | Mode::Unicode) || self.is_opened_by_room(mode).await)
                && (self.is_kept_room || self.has_private_round().await);
        self.permission >= Permission::Contribute
            || is_allowed && self.node.limit_implicit_counts().await.is_ok()
    }

    /// Whether a view-only link may use these rules because a manager has chosen them for the room. Rules that can take a whole clause for
    /// a word stay closed.
    pub async fn is_opened_by_room(&self, mode: Mode) -> bool {
        let has_options = mode.is_words() && mode != Mode::Words;
        !self.may_read() && has_options && self.node.word_rules(None).await.is_ok_and(|rules| rules == mode)
    }

    /// A manager's count then includes hand-ins, so it is of no use to a viewer.
    async fn has_private_round(&self) -> bool {
        let rounds = self.node.rounds().await.unwrap_or_default();
        rounds.iter().any(|round| round.state != catalogue::RoundState::Revealed)
    }

    /// Whether the client may see passages.
    pub fn may_read(&self) -> bool {
        self.permission >= Permission::Read
    }

    /// Contributors change and delete only what they have added.
    pub fn rights(&self) -> Rights {
        if self.permission == Permission::Manage { Rights::All } else { Rights::Own(self.proven_id()) }
    }

    pub fn check_own(&self, by: Option<&Author>) -> ApiResult<()> {
        if self.rights().cover_member(by.map(|by| by.id)) {
            return Ok(());
        }
        let message = "this link is for contributing: it changes and deletes only what was added with the same wordraft-client-key";
        Err(not_permitted(message))
    }

    /// Refuses n-grams and sentence-long tokens to view-only clients, who could reconstruct a text from them.
    pub fn check_passages(&self, are_shown: bool) -> ApiResult<()> {
        let message = "this view-only link shows single words, in the modes words and unicode or with the room's options, and windows of 100, 500 or 1,000 words";
        if are_shown && !self.may_read() { Err(view_only(message)) } else { Ok(()) }
    }

    pub fn check_analysis(&self, reveals_order: bool) -> ApiResult<()> {
        let message = "this view-only link cannot use phrases, parts of texts, regular expressions or lists of lemmas or frequencies";
        if reveals_order && !self.may_read() { Err(view_only(message)) } else { Ok(()) }
    }

    /// A search can select a single row, whose words a view-only link must not see apart from the others.
    pub fn check_mentioning(&self, search: Option<&str>) -> ApiResult<()> {
        let message = "this view-only link cannot select texts by a search";
        if search.is_some() && !self.may_read() { Err(view_only(message)) } else { Ok(()) }
    }

    pub fn check_table(&self, job: &Job) -> ApiResult<()> {
        self.check_passages(job.shows_passages())
    }

    /// A handle that sees all, for storing a file and reporting on that file alone. Without a key, a contributor owns nothing, and would
    /// not see its own temporary text.
    pub fn uploader(&self) -> NodeHandle {
        self.node.clone().with_sight(Sight::Manager)
    }
}

/// An authorised request that needs no node.
pub struct Permit(pub RoomName);

impl FromRequestParts<Shared> for Permit {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &Shared) -> ApiResult<Permit> {
        let room: RoomName = path_parameter(parts, 0).await?;
        check(state, &room, &parts.headers).await.map(|_| Permit(room))
    }
}

/// A request about all rooms, which needs the relay's secret.
pub struct Operator;

impl FromRequestParts<Shared> for Operator {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &Shared) -> ApiResult<Operator> {
        Operator::check(state, &parts.headers)
    }
}

impl Operator {
    pub fn check(state: &AppState, headers: &HeaderMap) -> ApiResult<Operator> {
        let Some(token) = &state.token else { return Ok(Operator) };
        match shown(headers)? {
            Credential::Member(_) => check_secret(token, headers).map(|()| Operator),
            Credential::Invitation(_) => {
                Err(not_permitted("this link is for one room only")
                    .hint("use the link with the relay's secret"))
            }
        }
    }
}

/// A request for metrics, with the room's secret or with the token for metrics alone.
pub struct MetricsReader {
    /// The token is not an invitation.
    pub is_operator: bool,
}

impl FromRequestParts<Shared> for MetricsReader {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &Shared) -> ApiResult<MetricsReader> {
        let Some(token) = &state.token else { return Ok(MetricsReader { is_operator: true }) };
        let hint = "send the token for metrics that is made from the room's secret";
        let checked = shown(&parts.headers).and_then(|shown| match &shown {
            Credential::Member(given) if token.metrics().admits(given) => Ok(true),
            _ => check_permission(token, &shown, &state.room, state)
                .map(|_| matches!(shown, Credential::Member(_))),
        });
        checked.map(|is_operator| MetricsReader { is_operator }).map_err(|error| error.hint(hint))
    }
}

/// Authorises a request, and picks the node that serves it.
async fn admit(state: &Scope, room: &RoomName, headers: &HeaderMap) -> ApiResult<(NodeHandle, Permission)> {
    let permission = check(state, room, headers).await?;
    if let Some(hub) = state.hub.as_ref().filter(|_| *room == state.room) {
        hub.until_founding_delay_ends(room).await;
    }
    node_in(state, room).await.map(|node| (node, permission)).map_err(|error| {
        let cluster = state.hub.as_ref().and_then(|hub| hub.cluster_of(room));
        match cluster.and_then(|cluster| HeaderValue::from_str(&cluster.to_string()).ok()) {
            Some(cluster) => error.header(CLUSTER_HEADER, cluster),
            None => error,
        }
    })
}

/// The node that answers for the main room.
pub(super) async fn node(state: &AppState) -> Option<NodeHandle> {
    node_in(state, &state.room).await.ok()
}

pub(super) async fn node_in(state: &AppState, room: &RoomName) -> ApiResult<NodeHandle> {
    let Some(rooms) = &state.rooms else {
        return NodeHandle::best_of(&state.nodes).cloned().ok_or_else(|| no_member(room));
    };
    rooms.node(room, Purpose::Use).await.map_err(|error| match error {
        RoomError::Unserved(Unserved::Empty) => no_member(room),
        error => error.into(),
    })
}

pub(super) fn is_kept(state: &AppState, room: &RoomName) -> bool {
    state.rooms.as_ref().is_some_and(|rooms| rooms.read(|rooms| rooms.index().label(room).is_some()))
}

pub(super) fn no_member(room: &RoomName) -> ApiError {
    ApiError::new(
        StatusCode::SERVICE_UNAVAILABLE,
        code::NO_NODE,
        format!("no member is in room \"{room}\" to answer"),
    )
    .hint("open its link in a browser, or start `wordraft node --relay LINK`")
}

async fn check(state: &Scope, room: &RoomName, headers: &HeaderMap) -> ApiResult<Permission> {
    // Clients without a link to the room do not learn that it exists.
    let has_link = |token: &RoomToken| {
        shown(headers).is_ok_and(|shown| token.permission_of(&shown, room, os::now()) != Err(Denial::Wrong))
    };
    if *room != state.room && !state.token.as_ref().is_none_or(has_link) {
        return Err(not_served(state, room));
    }

    check_room(state, room).await?;
    match &state.token {
        Some(token) => check_permission(token, &shown(headers)?, room, state),
        None => Ok(Permission::Manage),
    }
}

/// Fails unless this server can answer for the room.
pub(super) async fn check_room(state: &AppState, room: &RoomName) -> ApiResult<()> {
    if *room == state.room {
        return Ok(());
    }
    let Some(rooms) = &state.rooms else { return Err(not_served(state, room)) };
    match rooms.look_up(room).await? {
        None => Err(not_served(state, room)),
        Some(Status::Deleted) => {
            let error = ApiError::new(StatusCode::NOT_FOUND, code::ROOM_DELETED, base::ROOM_DELETED);
            Err(error.hint("ask the person who sent you its link"))
        }
        Some(_) => Ok(()),
    }
}

fn not_served(state: &AppState, room: &RoomName) -> ApiError {
    ApiError::not_found(format!("this address does not serve room \"{room}\""))
        .hint(format!("check the link; the main room here is \"{}\"", state.room))
}

/// Accepts only the room's secret, and no invitation.
pub fn check_secret(token: &RoomToken, headers: &HeaderMap) -> ApiResult<()> {
    match shown(headers)? {
        Credential::Member(given) if token.admits(&given) => Ok(()),
        _ => Err(wrong_secret()),
    }
}

/// The credential in the `Authorization` header.
pub(super) fn shown(headers: &HeaderMap) -> ApiResult<Credential> {
    let Some(given) = headers.get(header::AUTHORIZATION) else {
        return Err(ApiError::new(StatusCode::UNAUTHORIZED, "secret_needed", "the room requires its secret")
            .hint(WHOLE_LINK)
            .header(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer")));
    };
    credential(given).ok_or_else(wrong_secret)
}

fn credential(given: &HeaderValue) -> Option<Credential> {
    Credential::from_text(bearer(given)?)
}

/// The token in an `Authorization` header.
pub(super) fn bearer(given: &HeaderValue) -> Option<&str> {
    let (scheme, credential) = given.to_str().ok()?.split_once(' ')?;
    // The scheme is case-insensitive, and followed by one or more spaces (RFC 9110, 11.1).
    scheme.eq_ignore_ascii_case("Bearer").then(|| credential.trim_start_matches(' '))
}

/// Returns the validity of the invitation in the `Authorization` header, if there is one. This does not verify it.
pub fn validity(headers: &HeaderMap) -> Option<Validity> {
    credential(headers.get(header::AUTHORIZATION)?)?.validity()
}

/// The credential's permission, if it suffices for the route.
fn check_permission(
    token: &RoomToken,
    shown: &Credential,
    room: &RoomName,
    scope: &Scope,
) -> ApiResult<Permission> {
    let verified = token.permission_of(shown, room, os::now());
    if verified.is_ok()
        && let Some(link) = shown.validity()
    {
        check_not_revoked(link, scope)?;
    }
    match verified {
        Ok(permission) if permission >= scope.required => Ok(permission),
        Ok(Permission::View) => Err(view_only("this link is view-only")),
        Ok(Permission::Read) => Err(view_only("this link is read-only")),
        Ok(_) => {
            Err(not_permitted("this link is for contributing: only those who manage the room may do this"))
        }
        Err(Denial::Expired(until)) => Err(LinkEnd::Expired(until).into()),
        Err(Denial::Wrong) => Err(wrong_secret()),
    }
}

fn check_not_revoked(link: Validity, state: &AppState) -> ApiResult<()> {
    let revoked = state.revoked_links();
    if !revoked.are_known() {
        let message = "this server has yet to hear from a relay which links are revoked";
        let error = ApiError::new(StatusCode::SERVICE_UNAVAILABLE, code::NOT_READY, message);
        return Err(error.hint("try again in a moment, or use the address of a relay"));
    }
    if revoked.include(link.lineage) { Err(LinkEnd::Revoked.into()) } else { Ok(()) }
}

pub(super) fn not_permitted(message: &str) -> ApiError {
    ApiError::new(StatusCode::FORBIDDEN, "not_permitted", message).hint("ask a person who manages the room")
}

fn view_only(message: &str) -> ApiError {
    // Clients depend on this code, which predates the term "view-only".
    ApiError::new(StatusCode::FORBIDDEN, "only_watches", message)
        .hint("ask the person who sent it for a link to contribute")
}

fn wrong_secret() -> ApiError {
    ApiError::new(StatusCode::FORBIDDEN, code::WRONG_SECRET, "the secret is wrong").hint(WHOLE_LINK)
}

/// Parses a path parameter by its position: 0 is the room. A malformed one results in 404.
pub async fn path_parameter<T: FromStr<Err: Display>>(parts: &mut Parts, position: usize) -> ApiResult<T> {
    let parameters = RawPathParams::from_request_parts(parts, &()).await;
    let parameters = parameters.map_err(|rejection| ApiError::bad_request(rejection.body_text()))?;
    let (_, text) = parameters.iter().nth(position).unwrap_or_default();
    text.parse().map_err(|error: T::Err| ApiError::not_found(error.to_string()))
}

/// The identifier that follows the room in the path.
pub struct Id<T>(pub T);

impl<T: FromStr<Err: Display>> FromRequestParts<Shared> for Id<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &Shared) -> ApiResult<Id<T>> {
        path_parameter(parts, 1).await.map(Id)
    }
}
