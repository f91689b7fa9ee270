//! The relays of a cluster: their state, what is wrong with them, and removing one.

use super::Shared;
use super::access::{Id, Permit};
use super::error::{ApiError, ApiResult};
use super::query::Query;
use crate::mesh::problem;
use axum::extract::State;
use axum::http::StatusCode;
use base::ids::{RelayId, RoomName};
use node::api::{ClusterView, Problem, ProblemCode, TroubleCode};
use relay::broker::hub::Hub;
use relay::broker::{MeshStatus, RelayState, RelayStatus};
use serde::Deserialize;
use utoipa::IntoParams;

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Removal {
    /// Remove it although half of the relays or more are away. If they are still running, both sides can found the same new room
    #[param(default = false)]
    #[serde(default)]
    force: bool,
}

/// Remove a relay that will not return
///
/// Only in the relays' main room. The others do this themselves after seven days, or when a new relay has its address.
#[utoipa::path(
    delete, path = "/cluster/relays/{relay}", tag = "cluster", operation_id = "remove_relay",
    params(("relay" = RelayId, Path, description = "The relay's id"), Removal),
    responses(
        (status = 204, description = "The relay was removed"),
        (status = 409, description = "`conflict`: it is running, or half of the relays or more are away"),
    ),
)]
pub async fn remove(
    Permit(room): Permit,
    Id(relay): Id<RelayId>,
    Query(Removal { force }): Query<Removal>,
    State(state): State<Shared>,
) -> ApiResult<StatusCode> {
    // An invitation is for one room, and relays serve all.
    if room != state.room {
        let message = format!("relays are managed in the main room, {}", state.room);
        return Err(ApiError::new(StatusCode::FORBIDDEN, "not_permitted", message));
    }
    let hub =
        state.hub.as_ref().filter(|hub| hub.mesh_status(&room).relays.iter().any(|it| it.relay == relay));
    let hub = hub.ok_or_else(|| ApiError::not_found(format!("this server knows no relay {relay}")))?;
    if !force && !hub.mesh_status(&room).may_remove() {
        let message = "half of the relays or more are away, and may be working without this one";
        return Err(ApiError::conflict(message)
            .hint("ask another relay. If you know that they are lost for good, add --force (force=true)"));
    }
    if hub.remove_relay(relay) {
        return Ok(StatusCode::NO_CONTENT);
    }
    Err(ApiError::conflict("that relay is running").hint("stop it first"))
}

fn is_away(relay: &&RelayStatus) -> bool {
    matches!(relay.state, RelayState::Away(_))
}

fn name(relay: &RelayStatus) -> String {
    relay.address.clone().unwrap_or_else(|| relay.relay.to_string())
}

/// `is_founded`: the room has a cluster.
pub fn problems(status: &MeshStatus, is_founded: bool) -> Vec<Problem> {
    let two_clusters = status.relays.iter().filter_map(|relay| {
        let message = format!("The relay {} has another cluster in this room, {}.", name(relay), relay.rival?);
        let remedy = "Both are intact, and exchange nothing. Back up the one to give up, stop all of its relays, and start them with empty folders.";
        Some(problem(ProblemCode::TwoClusters, message, remedy))
    });
    two_clusters.chain(founding_waits(status, is_founded)).chain(relays_away(status)).collect()
}

fn founding_waits(status: &MeshStatus, is_founded: bool) -> Option<Problem> {
    if status.can_decide {
        return None;
    }
    let mut missing: Vec<String> = status.relays.iter().filter(is_away).map(name).collect();
    missing.extend(status.unreached.iter().cloned());
    missing.sort();
    missing.dedup();
    let (missing, remedy) = match (missing.join(", "), status.relays.len()) {
        (none, 1) if none.is_empty() => (
            "another relay, since its folder is empty and its --join names only itself".to_owned(),
            "Name the other relays in --join. If this is the only one, leave --join out.",
        ),
        (missing, _) => (
            if missing.is_empty() { "the relays in another's --join".to_owned() } else { missing },
            "Start the other relays. If they are running, the log of this one says why it cannot link to them.",
        ),
    };
    let what = if is_founded { "new room" } else { "cluster" };
    let message = format!("No {what} can be founded yet: this relay waits for {missing}.");
    Some(problem(ProblemCode::FoundingWaits, message, remedy))
}

fn relays_away(status: &MeshStatus) -> Option<Problem> {
    let away: Vec<String> = status.relays.iter().filter(is_away).map(name).collect();
    let message = match away.as_slice() {
        [] => return None,
        [one] => format!("The relay {one} is away."),
        all if all.len() + 1 == status.relays.len() => {
            format!("This relay is linked to none of {} others.", all.len())
        }
        several => format!("The relays {} are away.", several.join(", ")),
    };
    let remedy =
        "Start it, or check the network. If a relay will not return, use `wordraft relays remove ADDRESS`.";
    Some(problem(ProblemCode::RelayAway, message, remedy))
}

/// Corrects the diagnosis of a node in this relay, which knows nothing of relays.
pub fn explain(view: &mut ClusterView, hub: &Hub, room: &RoomName) {
    let Some(code) = view.trouble_code else { return };
    let status = hub.mesh_status(room);
    let is_apart = |relay: &RelayStatus| !matches!(relay.state, RelayState::Here | RelayState::Linked);
    let better = match code {
        TroubleCode::NotConnected => not_admitted(&status, hub, room),
        TroubleCode::NoMajority if status.relays.iter().any(is_apart) => problem(
            ProblemCode::NoMajority,
            view.trouble.clone().unwrap_or_default(),
            "Nothing is lost, and the cluster may be working at other relays: run `wordraft status` there. Start them, or check the network and their --join. Only if their disks are lost for good, follow \"When the majority is lost\" in the manual.",
        ),
        _ => return,
    };
    (view.trouble, view.remedy) = (Some(better.message.clone()), better.remedy.clone());
    if let Some(problem) = view.problems.iter_mut().find(|problem| problem.code == code.into()) {
        *problem = better;
    }
}

fn not_admitted(status: &MeshStatus, hub: &Hub, room: &RoomName) -> Problem {
    match hub.cluster_of(room) {
        Some(cluster) if hub.is_founded(room) && !hub.has_members(room) => problem(
            ProblemCode::RoomClaimed,
            format!("The room belongs to an earlier cluster, {cluster}, of which no member is connected."),
            "Start its servers, and it continues with all data. To give it up, start the relays with empty folders.",
        ),
        _ if !status.can_decide => problem(
            ProblemCode::NotConnected,
            "This relay's node cannot join before the relay is linked to the others.",
            "Start all relays in --join at the same time, without waiting for one to be ready.",
        ),
        _ => problem(
            ProblemCode::NotConnected,
            "This relay's node is joining the room.",
            "This takes a few seconds.",
        ),
    }
}
