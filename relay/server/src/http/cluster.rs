//! Routes for the cluster as a whole: status, members, leadership, links and backups.

use super::access::{Access, Id, Permit};
use super::body::{Buffered, json};
use super::description::Binary;
use super::error::{ApiError, ApiResult};
use super::idempotency::IdempotencyKey;
use super::query::{NoParameters, Query};
use super::room_problems::{self, Audience};
use super::{Shared, relays, revocation};
use crate::api::{ClusterView, LinkList, MemberList, PolicyChange, RelayView, Transfer};
use crate::backup::{Backup, collect};
use crate::driver::{NodeEnd, NodeHandle};
use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{HeaderName, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use base::ids::NodeId;
use futures_util::StreamExt as _;
use node::api::{Problem, ProblemCode};
use node::state_machine::MemberPolicy;
use node::wire::session::{Eligibility, Refusal};
use relay::entrance::{Entrance, Origin};
use serde::Deserialize;
use std::convert::Infallible;
use utoipa::IntoParams;

const LOG: &str = "relay::server::backup";

/// Show the cluster as this node sees it
#[utoipa::path(
    get, path = "/cluster", tag = "cluster", operation_id = "show_cluster",
    responses((status = 200, body = ClusterView)),
)]
pub async fn show(
    access: Access,
    State(state): State<Shared>,
    _: NoParameters,
) -> ApiResult<Json<ClusterView>> {
    Ok(Json(complete(access.node.cluster().await?, &access, &state).await))
}

/// Adds what only this server knows to a node's view: the relays, and its own problems.
pub async fn complete(mut view: node::api::ClusterView, access: &Access, state: &Shared) -> ClusterView {
    let room = &access.room;
    state.hub.iter().for_each(|hub| relays::explain(&mut view, hub, room));
    let mut view = ClusterView::new(view, &access.node.connected_since().await);
    let mut own = Vec::new();
    // The relays' settings are not the business of other rooms.
    if *room == state.room {
        for node in state.nodes.iter().filter(|node| node.has_ended()) {
            own.push(node_stopped(node, &node.ended().await));
        }
        own.extend(state.mesh.iter().flat_map(|mesh| mesh.problems()));
        own.extend(room_problems::of_all(state, &mut view.quorum, Audience::of(access.is_operator)));
    } else {
        // The room's own node reports the other kinds.
        own.extend(
            room_problems::of_room(state, room).filter(|problem| problem.code == ProblemCode::NodeStopped),
        );
    }
    let mesh = state.hub.as_ref().map(|hub| hub.mesh_status(room));
    own.extend(mesh.iter().flat_map(|mesh| relays::problems(mesh, view.cluster.is_some())));
    let relays = mesh.into_iter().flat_map(|mesh| mesh.relays).map(RelayView::from).collect();
    let warnings = view.warning.into_iter().chain(own.iter().map(|problem| problem.message.clone()));
    let warning = Some(warnings.collect::<Vec<_>>().join(" ")).filter(|warning| !warning.is_empty());
    let problems = own.into_iter().chain(view.problems).collect();
    ClusterView { warning, problems, relays, ..view }
}

pub(crate) fn node_stopped(node: &NodeHandle, end: &NodeEnd) -> Problem {
    let (why, remedy) = match end {
        NodeEnd::Refused(Refusal::OtherCluster { node, room }) => (
            format!("its data belongs to cluster {node}, and the room to cluster {room}"),
            Some(
                "To let it join the room's cluster, stop that relay, and start it with an empty folder. Keep the old folder if you need its data.",
            ),
        ),
        // The other messages include their remedy.
        end => (end.to_string(), None),
    };
    Problem {
        code: ProblemCode::NodeStopped,
        member: Some(node.id()),
        message: format!("{}, a node of this relay, has stopped: {why}.", node.profile().name),
        remedy: remedy.map(str::to_owned),
    }
}

/// Show the cluster as each member sees it
///
/// Asks every connected member, and waits up to two seconds for the answers.
#[utoipa::path(
    get, path = "/cluster/members", tag = "cluster", operation_id = "ask_members",
    responses((status = 200, body = MemberList)),
)]
pub async fn members(access: Access, _: NoParameters) -> ApiResult<Json<MemberList>> {
    let answers = access.node.ask_members().await?;
    Ok(Json(MemberList::new(access.node.cluster().await?, &answers)))
}

/// Transfer leadership
///
/// Without a body, the most up-to-date voter takes over. Returns the cluster under its new leader.
#[utoipa::path(
    post, path = "/cluster/transfer", tag = "cluster", operation_id = "transfer_leadership",
    params(IdempotencyKey),
    request_body(content = Option<Transfer>, description = "The new leader"),
    responses(
        (status = 200, body = ClusterView),
        (status = 409, description = "`conflict`: the member is offline, or there is no other voter"),
        (status = 413, description = "`too_large`"),
    ),
)]
pub async fn transfer(
    access: Access,
    _: NoParameters,
    key: IdempotencyKey,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<Json<ClusterView>> {
    let wanted: Option<Transfer> = match body {
        Ok(body) if body.is_empty() => None,
        body => json(body, r#"send {"to":"NODE"}, or nothing"#)?,
    };
    let Transfer { to } = wanted.unwrap_or_default();
    if key.is_given() && to.is_none() {
        let message = "a transfer with an Idempotency-Key must name the new leader";
        return Err(ApiError::bad_request(message).hint(r#"send {"to":"NODE"}"#));
    }
    access.node.transfer_leadership(to).await?;
    let view = ClusterView::new(access.node.cluster().await?, &access.node.connected_since().await);
    Ok(Json(view))
}

/// Pardon a member
///
/// Ends the quarantine of a member that returned a wrong count.
#[utoipa::path(
    delete, path = "/cluster/members/{node}/quarantine", tag = "cluster", operation_id = "pardon_member",
    params(("node" = NodeId, Path, description = "The member's id")),
    responses(
        (status = 204, description = "The member gets tasks again"),
        (status = 409, description = "`conflict`: a member cannot pardon itself"),
    ),
)]
pub async fn pardon(access: Access, Id(node): Id<NodeId>, _: NoParameters) -> ApiResult<StatusCode> {
    access.node.pardon(node).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Set whether a member votes, or block it
///
/// `voter`: it votes as soon as it has caught up, in preference to others of its kind. `non_voter`: it never votes.
/// `blocked`: it is removed, and the invitation with which it has joined is revoked. `null` (the default): the leader decides.
#[utoipa::path(
    put, path = "/cluster/members/{node}/policy", tag = "cluster", operation_id = "set_member_policy",
    params(("node" = NodeId, Path, description = "The member's id")),
    request_body = PolicyChange,
    responses(
        (status = 204, description = "The policy is set"),
        (status = 409, description = "`conflict`: a member cannot block itself, or its invitation cannot be revoked"),
        (status = 413, description = "`too_large`"),
        (status = 507, description = "`storage_full`"),
    ),
)]
pub async fn set_policy(
    access: Access,
    Id(node): Id<NodeId>,
    _: NoParameters,
    State(state): State<Shared>,
    Buffered(body): Buffered<Json<PolicyChange>>,
) -> ApiResult<StatusCode> {
    let hint = r#"send {"policy":"blocked"} with Content-Type: application/json; others are "voter", "non_voter" and null"#;
    let Json(PolicyChange { policy }) = body.map_err(|error| error.hint(hint))?;
    // The view does not say how a member has joined while it is offline.
    let is_guest =
        state.hub.as_ref().is_some_and(|hub| !revocation::links_of(hub, &access.room, node).is_empty());
    let is_of_relay = |member: &node::api::MemberView| {
        member.node == node
            && !is_guest
            && member.kind == base::ids::Kind::Server
            && member.eligibility != Some(Eligibility::Never)
    };
    if access.is_kept_room && policy.is_some() && access.node.cluster().await?.members.iter().any(is_of_relay)
    {
        return Err(
            ApiError::conflict("this member keeps the room for a relay").hint("choose another member")
        );
    }

    let blocks = policy == Some(MemberPolicy::Blocked);
    if blocks && state.hub.is_none() {
        check_has_secret(&access, node).await?;
    }
    access.node.set_policy(node, policy).await?;
    if blocks && let Some(hub) = &state.hub {
        revocation::revoke_links_of(hub, &access.room, node).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Only a relay can revoke an invitation, so another server must not block a member that may have one.
async fn check_has_secret(access: &Access, node: NodeId) -> ApiResult<()> {
    let view = access.node.cluster().await?;
    let member = view.members.iter().find(|member| member.node == node);
    if member.is_some_and(|member| member.eligibility > Some(Eligibility::Never)) {
        return Ok(());
    }
    let message = "this server is a node, and cannot revoke the member's invitation";
    Err(ApiError::conflict(message).hint("use the link of a relay"))
}

/// Remove a member that will not return
#[utoipa::path(
    delete, path = "/cluster/members/{node}", tag = "cluster", operation_id = "remove_member",
    params(("node" = NodeId, Path, description = "The member's id")),
    responses(
        (status = 204, description = "The member was removed"),
        (status = 409, description = "`conflict`: it is online, or too few voters would be left"),
    ),
)]
pub async fn remove(access: Access, Id(node): Id<NodeId>, _: NoParameters) -> ApiResult<StatusCode> {
    access.node.remove_member(node).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List the links to this room
///
/// One for each address of the relay, the best first. They contain no secret or invitation: add that after the `#`.
#[utoipa::path(
    get, path = "/links", tag = "cluster", operation_id = "list_links",
    responses((status = 200, body = LinkList)),
)]
pub async fn links(Permit(room): Permit, _: NoParameters, State(state): State<Shared>) -> Json<LinkList> {
    let public = matches!(state.entrance.place, Origin::Known(_));
    let entrance = Entrance { room, ..state.entrance.clone() };
    let at = |origin| Entrance { place: Origin::Known(origin), ..entrance.clone() }.links(None);
    let relays = state.hub.iter().flat_map(|hub| hub.addresses()).flat_map(at).collect();
    Json(LinkList { links: entrance.links(None), public, relays })
}

/// The estimated size of a backup.
pub const BYTES_HEADER: HeaderName = HeaderName::from_static("wordraft-bytes");

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct BackupParameters {
    /// Skip data that no member has, and list it in the manifest, instead of failing
    #[param(default = false)]
    #[serde(default)]
    incomplete: bool,
    /// Include the rooms that the relays keep. This needs the main room and the relay's secret
    #[param(default = false)]
    #[serde(default)]
    rooms: bool,
}

/// Download a backup of the cluster
///
/// If the backup cannot be finished, the file ends with the reason, and `wordraft restore` rejects it.
#[utoipa::path(
    get, path = "/backup", tag = "cluster", operation_id = "take_backup",
    params(BackupParameters),
    responses((
        status = 200, body = Binary, content_type = "application/octet-stream",
        headers(("wordraft-bytes" = u64, description = "The estimated size in bytes")),
    )),
)]
pub async fn backup(
    access: Access,
    Query(parameters): Query<BackupParameters>,
    State(state): State<Shared>,
) -> ApiResult<Response> {
    let rooms = state.rooms.clone().filter(|_| parameters.rooms);
    if parameters.rooms && (rooms.is_none() || access.room != state.room || !access.is_operator) {
        let message = "a backup of all rooms needs a relay's main room, and its secret";
        return Err(
            ApiError::bad_request(message).hint("use the link that the relay prints, or leave out rooms")
        );
    }

    // A backup job that is older than the rooms would otherwise show its gap only at a restore.
    let kept = state.rooms.as_ref().map_or(0, |rooms| rooms.judgement().rooms);
    if kept > 0 && !parameters.rooms && access.room == state.room {
        tracing::warn!(target: LOG, rooms = kept, "a backup omits the kept rooms: use the relay's secret with `wordraft backup` 0.3 or later, or with rooms=true");
    }

    let Backup { bytes, pieces } = collect(access.node, rooms, parameters.incomplete).await?;
    let file = [
        (header::CONTENT_TYPE, "application/octet-stream"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"wordraft.backup\""),
    ];
    Ok(([(BYTES_HEADER, bytes)], file, Body::from_stream(pieces.map(Ok::<_, Infallible>))).into_response())
}
